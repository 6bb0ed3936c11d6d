//! Exports all data about a customer, for a data subject access request.

use shop::ids::{ClientId, CustomerId, SessionId};
use shop::oauth::Person;
use shop::order::queries::{OwnedKey, list_of_owner};
use shop::pagination::each;
use shop::passkey::{Owner, passkeys_of};
use shop::past_order::queries as past_orders;
use shop::tables::rules::{OfCustomer, OfOrder};
use shop::user::{
    Customer, EmailChange, OutsideAccount, Scope, changes_of, customer, outside_accounts, sessions_of,
};
use shop::{Code, Timestamp};
use shopnode_api_types::invoice::InvoiceView;
use shopnode_api_types::meta::MetaPurchaseExport;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::passkey::PasskeyView;
use shopnode_api_types::returns::ReturnView;
use shopnode_api_types::user::{
    CustomerExport, CustomerView, EarlierEmail, ExportQuery, OutsideAccountExport, SessionView,
};
use shopnode_api_types::withdrawal::WithdrawalView;
use shopnode_api_types::{Cursor, Page};
use shopnode_gateway::{Call, Problem, ReadResult};
use storage::{Fault, View};

use super::apps::apps_of_person;
use super::orders::all_unclaimed;
use super::{customer_not_found, own_data};
use crate::providers::meta::purchases_of;
use crate::returns::returns_of_all;

fn export_of(
    view: &View<'_>,
    id: CustomerId,
    found: &Customer,
    orders: Page<OrderView>,
    now: Timestamp,
) -> Result<CustomerExport, Fault> {
    let email =
        found.personal.as_ref().and_then(|personal| personal.reveal().email_address()).map(String::as_str);
    let unclaimed_orders = match email {
        Some(email) => all_unclaimed(view, email)?,
        None => Vec::new(),
    };
    let about = AboutOrders::of(view, &orders.data, email, now)?;
    let mut export = CustomerExport {
        customer: CustomerView::for_staff(id, found),
        orders,
        returns: about.returns,
        invoices: about.invoices,
        meta_purchases: about.meta_purchases,
        withdrawals: about.withdrawals,
        subscription: crate::subscribers::of_person(view, email)?,
        unclaimed_orders,
        business_application: None,
        past_orders: Vec::new(),
        sessions: Vec::new(),
        passkeys: Vec::new(),
        outside_accounts: Vec::new(),
        apps: Vec::new(),
        earlier_emails: Vec::new(),
    };
    add_records(&mut export, view, id, now)?;
    Ok(export)
}

fn add_records(
    export: &mut CustomerExport,
    view: &View<'_>,
    id: CustomerId,
    now: Timestamp,
) -> Result<(), Fault> {
    for table in OfCustomer::ALL {
        match table {
            OfCustomer::Applications => export.business_application = super::applications::view_of(view, id)?,
            OfCustomer::Consents => export.apps = apps_of_person(view, Person::Customer(id), now)?,
            OfCustomer::PastOrders => {
                let all = each(|before, limit| past_orders::list(view, Some(id), None, before, limit));
                export.past_orders = all.collect::<Result<_, _>>()?;
            }
            OfCustomer::Sessions => {
                // No session of the customer sends this request.
                let nobody = SessionId([0; 16]);
                let open = sessions_of(view, id)?.into_iter().filter(|(_, session)| now < session.expires_at);
                export.sessions = open.map(|(id, session)| SessionView::of(id, &session, nobody)).collect();
            }
            OfCustomer::Passkeys => {
                let all = passkeys_of(view, Owner::Customer(id))?;
                export.passkeys = all.iter().map(|(id, passkey)| PasskeyView::of(*id, passkey)).collect();
            }
            OfCustomer::OutsideAccountsByCustomer => {
                for (_, OutsideAccount { issuer, linked_at }) in outside_accounts(view, id)? {
                    export.outside_accounts.push(OutsideAccountExport { issuer, linked_at });
                }
            }
            OfCustomer::EmailChanges => {
                for (id, EmailChange { from: email, .. }) in changes_of(view, id)? {
                    export.earlier_emails.push(EarlierEmail { email, changed_at: id.created_at() });
                }
            }
            // They come in pages.
            OfCustomer::Orders => {}
            // A privacy request adds these.
            OfCustomer::CartCheckouts | OfCustomer::Drafts | OfCustomer::GiftCardDetails => {}
        }
    }
    Ok(())
}

/// What other tables have about some orders.
#[derive(Default)]
pub(super) struct AboutOrders {
    pub returns: Vec<ReturnView>,
    pub invoices: Vec<InvoiceView>,
    pub meta_purchases: Vec<MetaPurchaseExport>,
    pub withdrawals: Vec<WithdrawalView>,
}

impl AboutOrders {
    pub fn of(
        view: &View<'_>,
        orders: &[OrderView],
        email: Option<&str>,
        now: Timestamp,
    ) -> Result<Self, Fault> {
        let mut about = Self::default();
        for table in OfOrder::ALL {
            match table {
                OfOrder::ReturnTexts => about.returns = returns_of_all(view, orders)?,
                OfOrder::Invoices => about.invoices = invoices_of(view, orders)?,
                OfOrder::Purchases => about.meta_purchases = purchases_of(view, orders)?,
                OfOrder::Withdrawals => about.withdrawals = own_data::withdrawals(view, orders, email, now)?,
                // A privacy request adds these.
                OfOrder::CartCheckouts | OfOrder::OrderNotes => {}
            }
        }
        Ok(about)
    }
}

fn invoices_of(view: &View<'_>, orders: &[OrderView]) -> Result<Vec<InvoiceView>, Fault> {
    let mut views = Vec::new();
    for order in orders {
        let documents = shop::invoice::queries::of_order(view, order.id)?;
        views.extend(documents.iter().map(|(id, invoice)| InvoiceView::of(*id, invoice)));
    }
    Ok(views)
}

/// Returns all data about a customer, with one page of their orders.
///
/// # Errors
/// `forbidden` without the scope `orders:view`, `not_found`, and as [`Call::read`].
pub async fn export_customer(
    call: &Call,
    id: CustomerId,
    query: ExportQuery,
) -> Result<ReadResult<CustomerExport>, Problem> {
    call.require(Scope::OrdersView)?;
    let after: Option<OwnedKey> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let now = call.app.clock.now();
    let seen = call.read(move |view| {
        let found = customer(view, id, None)?.ok_or_else(customer_not_found)?;
        let orders = orders_of(view, found.owner, id, after, limit)?;
        Ok(export_of(view, id, &found, orders, now)?)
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
    let mut data = Vec::new();
    let mut after = after;
    for placer in placers {
        let found = list_of_owner(view, placer, Some(id), false, after.take(), limit - data.len())?;
        data.extend(
            found.items.iter().map(|(order, found)| (placer, *order, own_data::order(*order, found))),
        );
        if found.next.is_some() || data.len() == limit {
            let next = data.last().map(|(placer, order, _)| Cursor::at(&(*placer, Some(id), *order)));
            return Ok(Page { data: data.into_iter().map(|(_, _, view)| view).collect(), next_cursor: next });
        }
    }
    Ok(Page { data: data.into_iter().map(|(_, _, view)| view).collect(), next_cursor: None })
}
