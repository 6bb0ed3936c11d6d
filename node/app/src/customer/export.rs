//! Exports all data about a customer, for a data subject access request.

use serde::{Deserialize, Serialize};
use shop::ids::{ClientId, CustomerId, SessionId};
use shop::oauth::Person;
use shop::order::queries::{OwnedKey, list_of_owner};
use shop::order::{MAX_CLAIMED, unclaimed};
use shop::passkey::{Owner, passkeys_of};
use shop::user::{Customer, OutsideAccount, Scope, changes_of, customer, outside_accounts, sessions_of};
use shop::{Code, Private, Timestamp};
use shopnode_api_types::invoice::InvoiceView;
use shopnode_api_types::oauth::GrantedAppView;
use shopnode_api_types::order::{OrderView, UnclaimedOrderView};
use shopnode_api_types::passkey::PasskeyView;
use shopnode_api_types::returns::ReturnView;
use shopnode_api_types::user::{CustomerView, SessionView};
use shopnode_api_types::withdrawal::WithdrawalView;
use shopnode_api_types::{Cursor, Limit, Page};
use shopnode_gateway::{Call, Problem, ReadResult};
use storage::{Fault, View};
use utoipa::{IntoParams, ToSchema};

use super::apps::apps_of_person;
use super::customer_not_found;
use crate::returns::returns_of_all;

/// The query of `GET /admin/v1/customers/{id}/export`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ExportQuery {
    /// The number of orders on a page.
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}

const MAX_PAST_ORDERS: usize = 1_000;

/// All data that the shop stores about a customer.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CustomerExport {
    pub customer: CustomerView,
    /// One page of the customer's orders.
    pub orders: Page<OrderView>,
    /// The returns of those orders.
    #[serde(default)]
    pub returns: Vec<ReturnView>,
    /// The invoices and credit notes of these orders. They outlast an erasure until their `keep_until`.
    pub invoices: Vec<InvoiceView>,
    /// The withdrawals from the orders on this page.
    #[serde(default)]
    pub withdrawals: Vec<WithdrawalView>,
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
    /// The newest orders (at most 1,000) that were imported from another system.
    #[serde(default)]
    pub past_orders: Vec<shop::past_order::PastOrder>,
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
            returns: returns_of_all(view, &orders.data)?,
            invoices: invoices_of(view, &orders.data)?,
            withdrawals: crate::withdrawals::of_buyer(view, orders.data.iter().map(|order| order.id), now)?,
            orders,
            past_orders: shop::past_order::queries::list(view, Some(id), None, None, MAX_PAST_ORDERS)?.items,
            sessions: sessions.map(|(id, session)| SessionView::of(id, &session, nobody)).collect(),
            passkeys: passkeys.iter().map(|(id, passkey)| PasskeyView::of(*id, passkey)).collect(),
            outside_accounts: accounts
                .map(|(_, OutsideAccount { issuer, linked_at })| OutsideAccountExport { issuer, linked_at })
                .collect(),
            apps: apps_of_person(view, Person::Customer(id), now)?,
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

pub(super) fn invoices_of(view: &View<'_>, orders: &[OrderView]) -> Result<Vec<InvoiceView>, Fault> {
    let mut views = Vec::new();
    for order in orders {
        let documents = shop::invoice::queries::of_order(view, order.id)?;
        views.extend(documents.iter().map(|(id, invoice)| InvoiceView::of(*id, invoice)));
    }
    Ok(views)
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

/// Returns all data about a customer, with one page of their orders.
///
/// # Errors
/// `forbidden` without the scope `orders:read`, `not_found`, and as [`Call::read`].
pub async fn export_customer(
    call: &Call,
    id: CustomerId,
    query: ExportQuery,
) -> Result<ReadResult<CustomerExport>, Problem> {
    call.require(Scope::OrdersRead)?;
    let after: Option<OwnedKey> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let now = call.app.clock.now();
    let seen = call.read(move |view| {
        let found = customer(view, id, None)?.ok_or_else(customer_not_found)?;
        let orders = orders_of(view, found.owner, id, after, limit)?;
        Ok(CustomerExport::of(view, id, &found, orders, now)?)
    });
    seen.await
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
