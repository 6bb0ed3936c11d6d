//! `shopctl customer`: lists, shows, changes, exports and erases customers.

mod application;
mod set;
mod view;

use serde_json::{Value, json};
use shop::ids::{ClientId, CustomerId};
use shop::private::Private;
use shop::time::Timestamp;
use shopnode_api_types::pricing::read_time;
use shopnode_api_types::user::{
    CustomerSort, CustomerView, CustomersQuery, Erasure, GuestsQuery, PrivacyRequest,
};
use shopnode_api_types::{Cursor, Limit, Reference, merge_patch};
use shopnode_files::import::ContentKind;
use shopnode_operations::{self as op, Operation};

use super::product::ImportContent;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Counting, Paging};

/// The maximum number of pages of orders in an export.
const MAX_PAGES: usize = 1_000;

/// List, show, change, export and erase customers
#[derive(Debug, clap::Subcommand)]
pub enum Customer {
    /// List, search or count customers, newest first
    List {
        #[command(flatten)]
        filters: CustomerFilters,
        #[command(flatten)]
        counting: Counting,
        /// Add each customer's number of orders and amount spent
        #[arg(long)]
        purchases: bool,
    },
    /// List the customers with a value in their metadata
    Find {
        /// Metadata key and its exact value, e.g. erp_id=4711
        #[arg(value_name = "KEY=VALUE", value_parser = set::pair)]
        entry: (String, String),
        /// Search the metadata that customers can set, not the internal metadata
        #[arg(long)]
        public: bool,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show one customer with their addresses
    Get {
        /// Email address or customer id
        id: Reference<CustomerId>,
    },
    /// List or search buyers without an account, by their latest orders
    Guests {
        /// Search by name, company, email address or postal code
        #[arg(long, short = 'q', value_name = "WORDS")]
        search: Option<String>,
    },
    /// Create a customer who can sign in to the shop
    Create {
        /// Email address
        email: String,
        #[command(flatten)]
        fields: set::Fields,
    },
    Set(set::Set),
    #[command(subcommand)]
    Application(application::Application),
    /// Import customers from Shopify's export, with their marketing consent
    ///
    /// No email is sent. This cannot be undone.
    Import(ImportContent),
    /// Print all data about a customer, with all their orders, as one JSON document
    ///
    /// Use it to answer a data subject access request.
    Export {
        /// Email address or customer id
        id: Reference<CustomerId>,
        /// Export everything under the email address, including drafts and orders placed as a guest
        #[arg(long)]
        all: bool,
    },
    /// Erase a customer's personal data, also from their orders, and keep the orders
    ///
    /// This cannot be undone, and unshipped units can no longer be delivered.
    Erase {
        /// Email address or customer id
        id: Reference<CustomerId>,
        /// Erase everything under the email address, including drafts and orders placed as a guest
        #[arg(long)]
        all: bool,
        /// Do not ask or warn
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Debug, clap::Args)]
pub struct CustomerFilters {
    /// Search by name, company, email address or postal code
    #[arg(long, short = 'q', value_name = "WORDS")]
    search: Option<String>,
    /// Only customers with this email address
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// Only customers that this API client created
    #[arg(long, value_name = "ID")]
    client: Option<ClientId>,
    /// Only customers whose default address is in this country, e.g. DE
    #[arg(long, value_name = "CODE")]
    country: Option<String>,
    /// Only customers created at or after this time, e.g. 2026-01-31 (00:00 UTC) or 2026-01-31T09:00:00+01:00
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    from: Option<Timestamp>,
    /// Only customers created before this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Timestamp>,
    /// Only customers last changed at or after this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    updated_from: Option<Timestamp>,
    /// Only customers last changed before this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    updated_until: Option<Timestamp>,
    /// Sort by created_at or updated_at. A leading minus sorts in descending order (default: -created_at)
    #[arg(long, value_name = "FIELD", allow_hyphen_values = true, value_parser = word::<CustomerSort>)]
    sort: Option<CustomerSort>,
}

impl CustomerFilters {
    pub fn query(self) -> CustomersQuery {
        CustomersQuery {
            q: self.search.map(Private),
            email: self.email.map(Private),
            client_id: self.client,
            country: self.country,
            created_from: self.from,
            created_before: self.until,
            updated_from: self.updated_from,
            updated_before: self.updated_until,
            sort: self.sort,
            ..CustomersQuery::default()
        }
    }
}

impl Customer {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { filters, counting, purchases } => {
                let filters = CustomersQuery { purchases: purchases.then_some(true), ..filters.query() };
                let query = |limit, cursor, count| CustomersQuery { limit, cursor, count, ..filters.clone() };
                paging::list_or_count(context, &op::ListCustomers.at([]), counting, query, view::list).await
            }
            Self::Find { entry: (key, value), public, paging } => {
                let query = |limit: Option<Limit>, cursor: Option<Cursor>| json!({"key": key, "value": value, "internal": !public, "limit": limit, "cursor": cursor});
                paging::list(context, &op::FindCustomersByMetadata.at([]), paging, query, view::list).await
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetAnyCustomer.at([&id]), &()).await?;
                context.output.answer(&answer.body, view::one)
            }
            Self::Application(application) => application.run(context).await,
            Self::Set(verb) => verb.run(context).await,
            Self::Import(verb) => verb.run(context, ContentKind::Customers).await,
            Self::Guests { search } => {
                let query = GuestsQuery { q: search.map(Private), email: None };
                let answer = context.client.get(&op::ListGuests.at([]), &query).await?;
                context.output.answer(&answer.body, view::guests)
            }
            Self::Create { email, fields } => {
                let body = merge_patch(json!({"email": email}), fields.patch()?.unwrap_or_else(|| json!({})));
                let answer = context.client.change(&op::AddCustomer.at([]), Payload::json(&body)?).await?;
                context.changed(&answer, |new: &CustomerView| {
                    (format!("created customer {}", new.id), view::one(new))
                })
            }
            Self::Export { id, all: false } => export(context, &id.to_string()).await,
            Self::Export { id, all: true } => {
                let answer = context.client.get(&op::ExportPerson.at([]), &person(&id)).await?;
                let document: Value = output::read(&answer.body)?;
                context.output.line(&if context.output.is_json() {
                    document.to_string()
                } else {
                    format!("{document:#}")
                })
            }
            Self::Erase { id, all: false, yes } => erase(context, id, yes).await,
            Self::Erase { id, all: true, yes } => erase_all(context, &id, yes).await,
        }
    }
}

/// Joins the pages of the API's export, which differ only in their orders.
async fn export(context: &Context, id: &str) -> Result<(), Failure> {
    let mut orders = Vec::new();
    let mut cursor = Value::Null;
    for _ in 0..MAX_PAGES {
        let query = json!({"limit": 100, "cursor": cursor});
        let answer = context.client.get(&op::ExportCustomer.at([&id]), &query).await?;
        let mut document: Value = output::read(&answer.body)?;
        cursor = document["orders"]["next_cursor"].clone();
        let Some(Value::Array(page)) = document.pointer_mut("/orders/data") else {
            return Err(Failure::Unreadable("the export has no list of orders".into()));
        };
        orders.append(page);
        if cursor.is_null() {
            *page = orders;
            let text = if context.output.is_json() { document.to_string() } else { format!("{document:#}") };
            return context.output.line(&text);
        }
    }
    Err(Failure::Failed(format!("the customer has more than {MAX_PAGES} pages of orders")))
}

async fn erase(context: &Context, given: Reference<CustomerId>, yes: bool) -> Result<(), Failure> {
    let mut id = given.to_string();
    // The erasure removes the email address, so only the id can repeat a request whose response was lost.
    if matches!(given, Reference::Name(_)) {
        match context.client.get(&op::GetAnyCustomer.at([&id]), &()).await {
            Ok(answer) => id = output::read::<output::Identified>(&answer.body)?.id,
            // Some keys may only change customers.
            Err(Failure::Refused(refusal)) if refusal.status == 403 => {}
            Err(failure) => return Err(failure),
        }
    }
    if !yes {
        context.doubt(&format!("erasing customer {id} cannot be undone"), "Erase the customer?").await?;
    }
    let answer = context.client.change(&op::EraseCustomer.at([&id]), Payload::Nothing).await?;
    let kept = invoices_kept(answer.invoices_kept_until.as_deref());
    context.ended(&answer, &format!("erased the personal data of customer {id}{kept}"))
}

/// Returns the end of the sentence that reports an erasure.
pub(super) fn invoices_kept(until: Option<&str>) -> String {
    let says = |day| format!("; invoices keep the name and address until {}", output::clean(day));
    until.map(says).unwrap_or_default()
}

fn person(given: &Reference<CustomerId>) -> PrivacyRequest {
    PrivacyRequest { email: Private(given.to_string()) }
}

async fn erase_all(context: &Context, given: &Reference<CustomerId>, yes: bool) -> Result<(), Failure> {
    if !yes {
        context.doubt(&format!("erasing everything about {given} cannot be undone"), "Erase it?").await?;
    }
    let answer = context.client.change(&op::ErasePerson.at([]), Payload::json(&person(given))?).await?;
    context.changed(&answer, |erasure: &Erasure| {
        let Erasure { customers, guest_orders, drafts, other_records, invoices_kept_until } = erasure;
        let others = other_records.map(|count| format!(", and the person in {count} other records"));
        let others = others.unwrap_or_default();
        let kept = invoices_kept(invoices_kept_until.as_deref());
        (
            format!(
                "erased {customers} customers, {guest_orders} guest orders and {drafts} drafts{others}{kept}"
            ),
            Vec::new(),
        )
    })
}
