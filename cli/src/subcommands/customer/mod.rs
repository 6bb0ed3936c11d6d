//! `shopctl customer`: lists, shows, changes, exports and erases customers.

mod application;
mod set;
mod view;

use serde_json::{Value, json};
use shop::ids::{ClientId, CustomerId};
use shopnode_api_types::Reference;
use shopnode_api_types::pricing::{Bound, date_or_time};
use shopnode_api_types::user::{CustomerSort, Erasure};
use shopnode_operations::{self as op, Operation};

use self::set::Fields;
use super::input::word;
use super::product::{CONTENT_FILE, import_file};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{COUNTING, PAGING};
use crate::verb::{Arguments, Request, Verb};

/// The maximum number of pages of orders in an export.
const MAX_PAGES: usize = 1_000;

const CUSTOMER: Arguments = arguments! {
    /// Email address or customer id
    id: Reference<CustomerId> => path,
};

pub const NOUN: Verb = noun! {
    /// List, show, change, export and erase customers
    "customer":

    /// List, search or count customers, newest first
    "list"(
        ..CUSTOMER_FILTERS,
        ..COUNTING,
        /// Add each customer's number of orders and amount spent
        --purchases: bool => "purchases",
    ) => list(op::ListCustomers, &view::LIST);
    /// List the customers with a value in their metadata
    "find"(
        /// Metadata key and its exact value, e.g. erp_id=4711
        entry "KEY=VALUE": Pair = set::pair,
        /// Search the metadata that customers can set, not the internal metadata
        --public: bool [Sends("false")] => "internal",
        ..PAGING,
    ) => list(op::FindCustomersByMetadata, &view::LIST).with("internal", "true") via find(entry);
    /// Show one customer with their addresses
    "get"(..CUSTOMER) => read(op::GetAnyCustomer).shows(&[view::ONE]);
    /// List or search buyers without an account, by their latest orders
    "guests"(
        /// Search by name, company, email address or postal code
        --search "WORDS": Option<String> [Short('q')] => "q",
    ) => read(op::ListGuests).shows(&[view::GUESTS.of("data")]);
    /// Create a customer who can sign in to the shop
    "create"(
        /// Email address
        email: String => "email",
        ..fields: Fields,
    ) => change(op::AddCustomer).says("created customer {id}").shows(&[view::ONE]) via set::create(fields);
    /// Change a customer's contact details, addresses, group, tax exemptions, tags or note
    ///
    /// An empty value, such as --group '', clears a field.
    "set"(
        ..CUSTOMER,
        /// New email address. It ends the customer's sessions
        --email "ADDRESS": Option<String> => "email",
        ..fields: Fields,
    ) => change(op::PatchAnyCustomer).if_match().says("updated customer {$id}") via set::change(fields);
    ..application::NOUN;
    /// Import customers from Shopify's export, with their marketing consent
    ///
    /// No email is sent. This cannot be undone.
    "import"(..CONTENT_FILE) => change(op::ImportProducts).with("kind", "customers") via import_file("items");
    /// Print all data about a customer, with all their orders, as one JSON document
    ///
    /// Use it to answer a data subject access request.
    "export"(
        ..CUSTOMER,
        /// Export everything under the email address, including drafts and orders placed as a guest
        --all: bool,
    ) => read(op::ExportCustomer) via export(all);
    /// Erase a customer's personal data, also from their orders, and keep the orders
    ///
    /// This cannot be undone. Ship or cancel paid orders first.
    "erase"(
        /// Email address or customer id
        id: Reference<CustomerId>,
        /// Erase everything under the email address, including drafts and orders placed as a guest
        --all: bool,
        /// Do not ask or warn
        --yes: bool,
    ) => run(erase(id, all, yes));
};

pub const CUSTOMER_FILTERS: Arguments = arguments! {
    /// Search by name, company, email address or postal code
    --search "WORDS": Option<String> [Short('q')] => "q",
    /// Only customers with this email address
    --email "ADDRESS": Option<String> => "email",
    /// Only customers that this API client created
    --client "ID": Option<ClientId> => "client_id",
    /// Only customers whose default address is in this country, e.g. DE
    --country "CODE": Option<String> => "country",
    /// Only customers created from this day or time on, e.g. 2026-01-31 or 2026-01-31T09:00:00+01:00
    --from "TIME": Option<String> [Day(Bound::Start)] = date_or_time => "created_at[gte]",
    /// Only customers created up to and including this day, or before this time
    --until "TIME": Option<String> [Day(Bound::End)] = date_or_time => "created_at[lt]",
    /// Only customers last changed from this day or time on
    --updated_from "TIME": Option<String> [Day(Bound::Start)] = date_or_time => "updated_at[gte]",
    /// Only customers last changed up to and including this day, or before this time
    --updated_until "TIME": Option<String> [Day(Bound::End)] = date_or_time => "updated_at[lt]",
    /// Sort by created_at or updated_at. A leading minus sorts in descending order (default: -created_at)
    --sort "FIELD": Option<CustomerSort> [Hyphen] = word => "sort",
};

type Pair = (String, String);

async fn find(mut request: Request<'_>, (key, value): Pair) -> Result<(), Failure> {
    request.set(&["key"], key.into());
    request.set(&["value"], value.into());
    request.finish().await
}

async fn export(request: Request<'_>, all: bool) -> Result<(), Failure> {
    let context = request.context;
    let document = if all {
        output::read(
            &context.client.get(&op::ExportPerson.at([]), &json!({"email": request.id()})).await?.body,
        )?
    } else {
        join_pages(request).await?
    };
    context.output.line(&if context.output.is_json() {
        document.to_string()
    } else {
        format!("{document:#}")
    })
}

/// Joins the pages of the API's export, which differ only in their orders.
async fn join_pages(mut request: Request<'_>) -> Result<Value, Failure> {
    let mut orders = Vec::new();
    request.set(&["limit"], json!(100));
    for _ in 0..MAX_PAGES {
        let mut document: Value = output::read(&request.send().await?.body)?;
        let cursor = document["orders"]["next_cursor"].clone();
        let Some(Value::Array(page)) = document.pointer_mut("/orders/data") else {
            return Err(Failure::Unreadable("the export has no list of orders".into()));
        };
        orders.append(page);
        if cursor.is_null() {
            *page = orders;
            return Ok(document);
        }
        request.set(&["cursor"], cursor);
    }
    Err(Failure::Failed(format!("the customer has more than {MAX_PAGES} pages of orders")))
}

async fn erase(context: &Context, given: Reference<CustomerId>, all: bool, yes: bool) -> Result<(), Failure> {
    if all {
        return erase_all(context, &given, yes).await;
    }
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

async fn erase_all(context: &Context, given: &Reference<CustomerId>, yes: bool) -> Result<(), Failure> {
    if !yes {
        context.doubt(&format!("erasing everything about {given} cannot be undone"), "Erase it?").await?;
    }
    let person = Payload::json(&json!({"email": given}))?;
    let answer = context.client.change(&op::ErasePerson.at([]), person).await?;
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
