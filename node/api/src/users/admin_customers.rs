//! Routes for all customers, for staff.

use axum::response::Response;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::ids::{ClientId, CustomerId, SessionId};
use shop::oauth::Person;
use shop::order::queries::{OwnedKey, list_of_owner};
use shop::order::{MAX_CLAIMED, unclaimed};
use shop::passkey::{Owner, passkeys_of};
use shop::user::{
    Customer, OutsideAccount, Scope, changes_of, customer, customers, outside_accounts, sessions_of,
};
use shop::{Code, Private, Timestamp};
use shopnode_api_types::oauth::GrantedAppView;
use shopnode_api_types::order::{OrderView, UnclaimedOrderView};
use shopnode_api_types::passkey::PasskeyView;
use shopnode_api_types::user::{CustomerPatch, CustomerView, CustomersQuery, SessionView};
use shopnode_api_types::{Cursor, Limit, Page};
use shopnode_gateway::{Call, Json, Policy, Problem, Query, Routes, expected_revision};
use storage::{Fault, View};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::apps::apps;
use super::customers::{erase_whole, missing};
use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::CustomersRead))
        .add(routes!(get), Policy::staff(Scope::CustomersRead))
        .add(routes!(export), Policy::staff(Scope::CustomersRead))
        .add(routes!(patch), Policy::staff(Scope::CustomersWrite).conditional())
        .add(routes!(erase), Policy::staff(Scope::CustomersWrite))
}

/// Lists customers.
#[utoipa::path(
    get, path = "/admin/v1/customers", tag = "customers", operation_id = "list_customers",
    params(CustomersQuery),
    responses((status = 200, description = "Customers", body = Page<CustomerView>))
)]
async fn list(call: Call, Query(query): Query<CustomersQuery>) -> Result<Response, Problem> {
    let (filter, after, limit) = query.read()?;
    let seen = call.read(move |view| {
        Ok(Page::of(customers(view, &filter, after, limit)?, |(id, customer)| {
            CustomerView::for_staff(id, &customer)
        }))
    });
    seen.await?.answer()
}

/// Returns a customer.
#[utoipa::path(
    get, path = "/admin/v1/customers/{id}", tag = "customers", operation_id = "get_any_customer",
    params(Named<CustomerId>),
    responses((status = 200, description = "The customer", body = CustomerView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call, Named(id): Named<CustomerId>) -> Result<Response, Problem> {
    let seen = call
        .read(move |view| Ok(CustomerView::for_staff(id, &customer(view, id, None)?.ok_or_else(missing)?)))
        .await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// The query of `GET /admin/v1/customers/{id}/export`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ExportQuery {
    /// The number of orders on a page.
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}

/// All data that the shop stores about a customer.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CustomerExport {
    pub customer: CustomerView,
    /// One page of the customer's orders.
    pub orders: Page<OrderView>,
    /// The devices on which the customer is signed in.
    pub sessions: Vec<SessionView>,
    pub passkeys: Vec<PasskeyView>,
    pub outside_accounts: Vec<OutsideAccountExport>,
    /// The apps that may use the customer's account.
    pub apps: Vec<GrantedAppView>,
    /// The email addresses that the customer had within the last 7 days.
    pub earlier_emails: Vec<EarlierEmail>,
    /// The newest guest orders (at most 100) that were placed with the customer's email address. They are not assigned
    /// to any customer, so erasing the customer does not erase them.
    pub unclaimed_orders: Vec<UnclaimedOrderView>,
}

/// An identity provider account that the customer signs in with.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OutsideAccountExport {
    #[schema(example = "https://accounts.example.com")]
    pub issuer: String,
    pub linked_at: Timestamp,
}

/// A previous email address of the customer.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct EarlierEmail {
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    pub changed_at: Timestamp,
}

impl CustomerExport {
    fn of(
        view: &View<'_>,
        id: CustomerId,
        found: &Customer,
        orders: Page<OrderView>,
        now: Timestamp,
    ) -> Result<Self, Fault> {
        // No session of the customer sends this request.
        let nobody = SessionId([0; 16]);
        let sessions = sessions_of(view, id)?.into_iter().filter(|(_, session)| now < session.expires_at);
        let passkeys = passkeys_of(view, Owner::Customer(id))?;
        let accounts = outside_accounts(view, id)?.into_iter();
        let changes = changes_of(view, id)?.into_iter();
        let of_guests = match &found.personal {
            Some(personal) => unclaimed(view, &personal.reveal().email, None, MAX_CLAIMED)?.items,
            None => Vec::new(),
        };
        Ok(Self {
            customer: CustomerView::for_staff(id, found),
            orders,
            sessions: sessions.map(|(id, session)| SessionView::of(id, &session, nobody)).collect(),
            passkeys: passkeys.iter().map(|(id, passkey)| PasskeyView::of(*id, passkey)).collect(),
            outside_accounts: accounts
                .map(|(_, OutsideAccount { issuer, linked_at })| OutsideAccountExport { issuer, linked_at })
                .collect(),
            apps: apps(view, Person::Customer(id), now)?,
            earlier_emails: changes
                .map(|(id, change)| EarlierEmail { email: change.from, changed_at: id.created_at() })
                .collect(),
            unclaimed_orders: of_guests
                .iter()
                .map(|(id, order)| UnclaimedOrderView::of(*id, order))
                .collect(),
        })
    }
}

/// Exports all data that the shop stores about a customer, for a data subject access request.
///
/// The export includes the internal details of the customer and the orders. Also requires the scope `orders:read`.
#[utoipa::path(
    get, path = "/admin/v1/customers/{id}/export", tag = "customers", operation_id = "export_customer",
    params(Named<CustomerId>, ExportQuery),
    responses((status = 200, description = "The customer and one page of their orders", body = CustomerExport))
)]
async fn export(
    call: Call,
    Named(id): Named<CustomerId>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Problem> {
    if !call.principal.has(Scope::OrdersRead) {
        return Err(Problem::new(Code::Forbidden, "these credentials lack the scope orders:read"));
    }
    let after: Option<OwnedKey> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let now = call.app.clock.now();
    let seen = call.read(move |view| {
        let found = customer(view, id, None)?.ok_or_else(missing)?;
        let orders = orders_of(view, found.owner, id, after, limit)?;
        Ok(CustomerExport::of(view, id, &found, orders, now)?)
    });
    seen.await?.answer()
}

/// Returns a page of the customer's orders: first those that the customer's client placed, then those that staff
/// placed.
fn orders_of(
    view: &View<'_>,
    owner: Option<ClientId>,
    id: CustomerId,
    after: Option<OwnedKey>,
    limit: usize,
) -> Result<Page<OrderView>, Problem> {
    let mut placers = vec![owner];
    placers.extend(owner.map(|_| None));
    if let Some((placer, customer, _)) = after {
        let place = placers.iter().position(|known| *known == placer).filter(|_| customer == Some(id));
        let foreign =
            || Problem::new(Code::InvalidParameter, "cursor: the cursor is not valid for this list");
        placers.drain(..place.ok_or_else(foreign)?);
    }
    let (mut data, mut after) = (Vec::new(), after);
    for placer in placers {
        let found = list_of_owner(view, placer, Some(id), false, after.take(), limit - data.len())?;
        data.extend(
            found.items.iter().map(|(order, found)| (placer, *order, OrderView::for_staff(*order, found))),
        );
        if found.next.is_some() || data.len() == limit {
            let next = data.last().map(|(placer, order, _)| Cursor::at(&(*placer, Some(id), *order)));
            return Ok(Page { data: data.into_iter().map(|(_, _, view)| view).collect(), next_cursor: next });
        }
    }
    Ok(Page { data: data.into_iter().map(|(_, _, view)| view).collect(), next_cursor: None })
}

/// Erases the personal data of a customer, including in their orders.
#[utoipa::path(
    post, path = "/admin/v1/customers/{id}/erase", tag = "customers", operation_id = "erase_customer",
    params(Named<CustomerId>),
    responses((status = 204, description = "The personal data was erased"))
)]
async fn erase(call: Call, Named(id): Named<CustomerId>) -> Result<Response, Problem> {
    // Staff may erase every client's customers, also if the staff member is itself a client.
    erase_whole(&call, id, None).await
}

/// Updates a customer's group, tax exemptions, details and internal details with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/customers/{id}", tag = "customers", operation_id = "patch_any_customer",
    params(Named<CustomerId>),
    request_body(content = CustomerPatch, content_type = "application/merge-patch+json"),
    responses((status = 204, description = "The customer was updated"))
)]
async fn patch(call: Call, Named(id): Named<CustomerId>, body: Json<Value>) -> Result<Response, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| customer(view, id, None)?.ok_or_else(missing)).await?;
    let mut command = CustomerPatch::command(id, &current.value, body.value)?;
    command.if_revision = expected.revision(command.if_revision);
    Ok(call.execute(command, body.fingerprint).await?.no_content())
}
