//! `shopctl location`: lists, creates and changes the places that hold stock.

use serde_json::json;
use shop::ids::LocationId;
use shopnode_api_types::inventory::LocationView;
use shopnode_api_types::{Page, Reference};
use shopnode_operations::{self as op, Operation};

use super::input::{Patch, pair};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::lookup::Lookup;
use crate::table::{Cell, Table};

/// List, create, change and close the locations that hold stock
#[derive(Debug, clap::Subcommand)]
pub enum Location {
    /// List the locations in the order in which orders take stock from them
    List,
    Get(Lookup),
    /// Create a location
    Create {
        name: String,
        #[command(flatten)]
        address: AddressFields,
    },
    /// Change a location's name or address
    Set {
        /// Location name or id
        location: Reference<LocationId>,
        /// New name
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        address: AddressFields,
    },
    /// Close an empty location, so that it takes no more stock
    Close {
        /// Location name or id
        location: Reference<LocationId>,
    },
    /// Reopen a closed location
    Reopen {
        /// Location name or id
        location: Reference<LocationId>,
    },
}

#[derive(Debug, clap::Args)]
pub struct AddressFields {
    /// A field of the address: name, line1, line2, postal_code, city, region, country or phone, e.g. city=Berlin
    #[arg(long, value_name = "FIELD=VALUE", value_parser = pair)]
    address: Vec<(String, String)>,
}

impl AddressFields {
    fn with_name(self, name: Option<String>) -> Patch {
        let mut patch = Patch(json!({}));
        patch.set(&["name"], name);
        self.address.into_iter().for_each(|(field, value)| patch.set(&["address", &field], Some(value)));
        patch
    }
}

impl Location {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let (location, patch, verb) = match self {
            Self::Get(lookup) => return lookup.run(context, &op::ListLocations.at([])).await,
            Self::List => {
                let answer = context.client.get(&op::ListLocations.at([]), &()).await?;
                return context
                    .output
                    .answer(&answer.body, |page: &Page<LocationView>| vec![table(&page.data)]);
            }
            Self::Create { name, address } => (None, address.with_name(Some(name)).0, "created"),
            Self::Set { location, name, address } => {
                (Some(location), address.with_name(name).finish()?, "updated")
            }
            Self::Close { location } => (Some(location), json!({"is_closed": true}), "closed"),
            Self::Reopen { location } => (Some(location), json!({"is_closed": false}), "reopened"),
        };
        let body = Payload::json(&patch)?;
        let answer = match location {
            Some(location) => {
                context.client.change_if(&op::PatchLocation.at([&location]), body, None).await?
            }
            None => context.client.change(&op::CreateLocation.at([]), body).await?,
        };
        context.changed(&answer, |location: &LocationView| {
            (format!("{verb} the location {}", location.name), vec![table(std::slice::from_ref(location))])
        })
    }
}

fn table(locations: &[LocationView]) -> Table {
    let mut table = Table::new(&["ID", "NAME", "STATE", "CITY"]);
    for location in locations {
        let state = match (location.is_default, location.is_closed) {
            (true, _) => "default",
            (_, true) => "closed",
            _ => "open",
        };
        let city = location.address.as_ref().map(|address| &address.city);
        table.row(vec![
            Cell::of(location.id),
            Cell::text(&location.name),
            Cell::text(state),
            Cell::maybe(city),
        ]);
    }
    table
}
