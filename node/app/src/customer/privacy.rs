//! Answers a privacy request for an email address, whether or not it has an account.

use shop::calendar::Date;
use shop::cart::{self, CheckoutState, EraseCarts};
use shop::ids::{CustomerId, OrderId};
use shop::order::{self, DeleteDraft, EraseOrders, drafts};
use shop::payment::gift_card_details;
use shop::user::{self, Filter, Scope, normalize_email};
use shop::withdrawal::{EraseWithdrawals, queries::unmatched_of};
use shop::{Code, Private};
use shopnode_api_types::Limit;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::user::{
    CustomerExport, Erasure, ExportQuery, PrivacyExport, PrivacyRequest, StaffNote,
};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::{Lane, lists};

use super::erase_customer;
use super::export::{export_customer, invoices_of};
use crate::drafts::draft_view;
use crate::invoices::retention::invoices_kept_until;
use crate::returns::returns_of_all;
use crate::withdrawals;

/// The most orders of one guest or customer that a request handles.
const MAX_ORDERS: usize = 5_000;
const BATCH_SIZE: u16 = 100;

/// The records of one person.
struct Records {
    email: String,
    customers: Vec<CustomerId>,
    guest_orders: Vec<OrderId>,
    has_more_orders: bool,
}

impl Records {
    async fn find(call: &Call, request: PrivacyRequest) -> Result<Records, Problem> {
        let email = normalize_email(request.email.reveal());
        let email = email.map_err(|error| Problem::at(Code::InvalidValue, "/email", error.to_string()))?;
        let filter = Filter { email: Some(email.clone()), ..Filter::default() };
        let customers =
            call.read(move |view| Ok(user::customers(view, &filter, None, BATCH_SIZE.into())?)).await?;
        let customers = customers.value.items.into_iter().map(|(id, _)| id).collect();
        // The state's index lacks the orders that API clients have placed for guests.
        let guest = email.clone();
        let (guest_orders, has_more_orders) =
            call.query(Lane::Quick, move |db| lists::guest_orders(db, &guest, MAX_ORDERS)).await?.value;
        Ok(Records { email, customers, guest_orders, has_more_orders })
    }
}

/// Returns all data under an email address.
///
/// # Errors
/// `forbidden` without the scope `orders:read`, `invalid_value`, `limit_reached`, and as [`Call::query`].
pub async fn export_person(
    call: &Call,
    request: PrivacyRequest,
) -> Result<ReadResult<PrivacyExport>, Problem> {
    call.require(Scope::OrdersRead)?;
    let Records { email, customers: ids, guest_orders, has_more_orders } =
        Records::find(call, request).await?;
    if has_more_orders {
        return Err(too_many());
    }
    let mut customers = Vec::new();
    for id in &ids {
        customers.push(whole_customer(call, *id).await?);
    }
    let asking = call.clone();
    call.read(move |view| {
        let mut orders = Vec::new();
        for id in guest_orders {
            orders.extend(order::queries::get(view, id)?.map(|order| OrderView::for_staff(id, &order)));
        }
        let mut notes = Vec::new();
        for OrderView { id, .. } in customers.iter().flat_map(|customer| &customer.orders.data).chain(&orders)
        {
            let own = order::notes::notes(view, *id)?.notes.into_iter();
            notes.extend(own.map(|note| StaffNote { about: id.to_string(), text: note.text }));
        }
        for customer in ids.iter().filter(|_| asking.principal.has(Scope::PaymentsRead)) {
            for card in gift_card_details::cards_of(view, *customer)? {
                let note = gift_card_details::get(view, card)?.details.note;
                notes.extend(note.map(|text| StaffNote { about: card.to_string(), text }));
            }
        }
        let now = asking.app.clock.now();
        let mut withdrawals = withdrawals::of_buyer(view, orders.iter().map(|order| order.id), now)?;
        for entry in unmatched_of(view, &email)? {
            withdrawals.push(withdrawals::view_of(view, entry, now)?);
        }
        let drafts = drafts::of_person(view, &ids, Some(&email))?.into_iter();
        let drafts = drafts.map(|(id, draft)| draft_view(&asking, view, id, draft)).collect();
        let mut checkouts = Vec::new();
        for id in cart::queries::of_person(view, &ids, Some(&email))? {
            let fields = CheckoutState::of(view, id)?.input.into_inner().fields;
            checkouts.extend((!fields.is_empty()).then_some(Private(fields)));
        }
        let guest_invoices = invoices_of(view, &orders)?;
        let guest_returns = returns_of_all(view, &orders)?;
        Ok(PrivacyExport {
            email: Private(email),
            customers,
            guest_orders: orders,
            guest_returns,
            guest_invoices,
            drafts,
            checkouts,
            withdrawals,
            notes,
        })
    })
    .await
}

/// Returns all data about a customer, with all their orders.
///
/// # Errors
/// `limit_reached`, and as [`export_customer`].
pub async fn whole_customer(call: &Call, id: CustomerId) -> Result<CustomerExport, Problem> {
    let page = |cursor| export_customer(call, id, ExportQuery { limit: Limit::new(BATCH_SIZE), cursor });
    let mut whole = page(None).await?.value;
    while let Some(cursor) = whole.orders.next_cursor.take() {
        if whole.orders.data.len() >= MAX_ORDERS {
            return Err(too_many());
        }
        let more = page(Some(cursor)).await?.value;
        whole.orders.data.extend(more.orders.data);
        whole.orders.next_cursor = more.orders.next_cursor;
        whole.returns.extend(more.returns);
        whole.invoices.extend(more.invoices);
        whole.withdrawals.extend(more.withdrawals);
    }
    Ok(whole)
}

fn too_many() -> Problem {
    let detail = format!(
        "this address has more than {MAX_ORDERS} orders: use `shopctl customer export` and `shopctl export orders`"
    );
    Problem::new(Code::LimitReached, detail)
}

/// Returns the last day on which invoices would name the person with this email address after an erasure.
///
/// # Errors
/// `invalid_value`, and as [`Call::query`].
pub async fn named_on_invoices_until(call: &Call, request: PrivacyRequest) -> Result<Option<Date>, Problem> {
    let Records { customers, guest_orders, .. } = Records::find(call, request).await?;
    invoices_kept_until(call, customers, guest_orders).await
}

/// Deletes the carts whose checkout has this email address.
async fn erase_carts(call: &Call, email: String) -> Result<(), Problem> {
    let carts = call.read(move |view| Ok(cart::queries::of_person(view, &[], Some(&email))?)).await?.value;
    let has_more = carts.len() == cart::queries::MAX_OF_EMAIL;
    if !carts.is_empty() {
        call.execute_further(EraseCarts { carts }).await?;
    }
    let detail = "this address has too many carts to erase in one request: repeat it to erase the rest";
    if has_more { Err(Problem::new(Code::OutcomeUnknown, detail).retry_after(1)) } else { Ok(()) }
}

/// Erases all personal data under an email address. If it stops half-way, the same request erases the rest.
///
/// # Errors
/// `invalid_value`, and as [`Call::query`] and [`erase_customer`].
pub async fn erase_person(call: &Call, request: PrivacyRequest) -> Result<Erasure, Problem> {
    let Records { email, customers, guest_orders, has_more_orders } = Records::find(call, request).await?;
    let kept_until = invoices_kept_until(call, customers.clone(), guest_orders.clone()).await?;
    erase_carts(call, email.clone()).await?;
    let address = email.clone();
    let unmatched = call.read(move |view| Ok(unmatched_of(view, &address)?)).await?.value;
    for some in unmatched.chunks(BATCH_SIZE.into()) {
        call.execute_further(EraseWithdrawals { ids: some.iter().map(|(id, _)| *id).collect() }).await?;
    }
    let ids = customers.clone();
    let drafts = call.read(move |view| Ok(drafts::of_person(view, &ids, Some(&email))?)).await?.value;
    for (id, _) in &drafts {
        call.execute_further(DeleteDraft { id: *id, if_revision: None }).await?;
    }
    for orders in guest_orders.chunks(BATCH_SIZE.into()) {
        call.execute_further(EraseOrders { orders: orders.to_vec() }).await?;
    }
    for id in &customers {
        erase_customer(&call.follow_up()?, *id, None).await?;
    }
    if has_more_orders {
        let detail = "this address has too many orders to erase in one request: repeat it to erase the rest";
        return Err(Problem::new(Code::OutcomeUnknown, detail).retry_after(1));
    }
    Ok(Erasure {
        customers: customers.len() as u64,
        guest_orders: guest_orders.len() as u64,
        drafts: drafts.len() as u64,
        invoices_kept_until: kept_until.map(|day| day.to_string()),
    })
}
