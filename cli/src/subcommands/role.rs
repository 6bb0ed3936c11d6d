//! `shopctl role`: the permissions of staff members.

use shopnode_api_types::Page;
use shopnode_api_types::staff::{RoleScopes, RoleView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::client::Grant;
use crate::subcommands::lookup::Lookup;
use crate::table::{Cell, Table};

/// Create, list and delete staff roles
#[derive(Debug, clap::Subcommand)]
pub enum Role {
    /// List built-in and custom roles
    List,
    Get(Lookup),
    /// Create a role, or change its scopes. Changes take effect immediately
    Create {
        /// Role name: lowercase letters, digits and -, e.g. night-shift
        name: String,
        #[command(flatten)]
        grant: Grant,
    },
    /// Delete a role that is not assigned to anyone
    Delete {
        name: String,
    },
}

impl Role {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Get(lookup) => lookup.run(context, &op::ListRoles.at([])).await,
            Self::List => {
                let answer = context.client.get(&op::ListRoles.at([]), &()).await?;
                context.output.answer(&answer.body, |page: &Page<RoleView>| vec![table(&page.data)])
            }
            Self::Create { name, grant } => {
                let body = Payload::json(&RoleScopes { scopes: grant.scopes()? })?;
                let answer = context.client.change(&op::PutRole.at([&name]), body).await?;
                context.ended(&answer, &format!("saved the role {name}"))
            }
            Self::Delete { name } => {
                let answer = context.client.change(&op::DeleteRole.at([&name]), Payload::Nothing).await?;
                context.ended(&answer, &format!("deleted the role {name}"))
            }
        }
    }
}

fn table(roles: &[RoleView]) -> Table {
    let mut table = Table::new(&["NAME", "MADE BY", "SCOPES"]);
    for role in roles {
        let maker = if role.is_built_in { "shopnode" } else { "the shop" };
        table.row(vec![Cell::text(&role.name), Cell::text(maker), Cell::of(role.scopes)]);
    }
    table
}
