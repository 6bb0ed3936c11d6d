//! Answers a privacy request for an email address, whether or not it has an account.

use shop::calendar::Date;
use shop::cart::{self, CheckoutState, ItemInputs};
use shop::ids::{CartId, CustomerId, OrderId};
use shop::order::{self, EraseOrders, Order, Status, drafts};
use shop::pagination::each;
use shop::payment::gift_card_details;
use shop::subscriber::{EmailKey, EraseSubscriber};
use shop::tables::rules::OfAddress;
use shop::user::{self, EraseMentions, Filter, Mention, Scope, normalize_email};
use shop::withdrawal::EraseWithdrawals;
use shop::{Code, Private, Timestamp};
use shopnode_api_types::Limit;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::user::{
    CustomerExport, Erasure, ExportQuery, PrivacyExport, PrivacyRequest, StaffNote,
};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::{Lane, lists};
use storage::{Fault, View};

use super::export::{AboutOrders, export_customer};
use super::mentions::Mentions;
use super::{carts, erase_customer, load_customer, own_data};
use crate::drafts::draft_view;
use crate::imports::erasure::{erase_previews, personal_previews};
use crate::invoices::retention::invoices_kept_until;
use crate::orders::undelivered::check_delivered;
use crate::withdrawals;

/// The most orders of one guest or customer that a request handles.
const MAX_ORDERS: usize = 5_000;
const BATCH_SIZE: u16 = 100;

/// The records of one person.
#[derive(Default)]
struct Records {
    email: String,
    customers: Vec<CustomerId>,
    /// The orders with the address that belong to none of these customers.
    guest_orders: Vec<OrderId>,
    has_more_orders: bool,
}

impl Records {
    async fn find(call: &Call, request: PrivacyRequest) -> Result<Records, Problem> {
        let email = normalize_email(request.email.reveal());
        let email = email.map_err(|error| Problem::at(Code::InvalidValue, "/email", error.to_string()))?;
        let filter = Filter { email: Some(email.clone()), ..Filter::default() };
        let customers = call.read(move |view| {
            let all = each(|after, limit| user::customers(view, &filter, after, limit));
            Ok(all.map(|found| found.map(|(id, _)| id)).collect::<Result<Vec<CustomerId>, Fault>>()?)
        });
        let customers = customers.await?.value;
        // The state's index lacks the orders that API clients have placed for guests.
        let guest = email.clone();
        let ids = customers.clone();
        call.await_read_model().await?;
        let local = call.local();
        let orders =
            local.query(Lane::Quick, move |db| lists::orders_with_email(db, &guest, &ids, MAX_ORDERS));
        let (guest_orders, has_more_orders) = orders.await?.value;
        Ok(Records { email, customers, guest_orders, has_more_orders })
    }
}

/// Returns all data under an email address.
///
/// # Errors
/// `forbidden` without the scope `orders:view`, `invalid_value`, `limit_reached`, and as [`Call::query`].
pub async fn export_person(
    call: &Call,
    request: PrivacyRequest,
) -> Result<ReadResult<PrivacyExport>, Problem> {
    call.require(Scope::OrdersView)?;
    let records = Records::find(call, request).await?;
    let mentions = Mentions::find(call, &records.email, MAX_ORDERS).await?;
    export(call, records, mentions).await
}

/// Returns all data about a customer who has no email address to look up.
///
/// # Errors
/// `limit_reached`, and as [`export_customer`].
pub async fn export_without_email(call: &Call, id: CustomerId) -> Result<PrivacyExport, Problem> {
    let records = Records { customers: vec![id], ..Records::default() };
    Ok(export(call, records, Mentions::default()).await?.value)
}

async fn export(
    call: &Call,
    records: Records,
    mut mentions: Mentions,
) -> Result<ReadResult<PrivacyExport>, Problem> {
    let Records { email, customers: ids, guest_orders, has_more_orders } = records;
    if has_more_orders || mentions.has_more {
        return Err(too_many());
    }
    let mut customers = Vec::new();
    for id in &ids {
        customers.push(whole_customer(call, *id).await?);
    }
    let asking = call.clone();
    call.read(move |view| {
        let now = asking.app.clock.now();
        // Other people's drafts may lack an address too.
        let address = (!email.is_empty()).then_some(email.as_str());
        let mut export = PrivacyExport { email: Private(email.clone()), customers, ..Default::default() };
        for table in OfAddress::ALL {
            match table {
                OfAddress::Orders => {
                    add_guest_orders(&mut export, view, &guest_orders, now)?;
                    let card_owners = if asking.principal.has(Scope::PaymentsView) { &ids[..] } else { &[] };
                    add_notes(&mut export, view, card_owners)?;
                }
                OfAddress::Drafts => {
                    for (id, draft) in drafts::of_person(view, &ids, address)? {
                        export.drafts.push(own_data::draft(draft_view(&asking, view, id, draft)));
                    }
                }
                OfAddress::CartCheckouts => {
                    add_carts(&mut export, view, cart::queries::of_person(view, &ids, address)?)?
                }
                OfAddress::CartRecipients => export.gift_card_recipients.append(&mut mentions.recipients),
                OfAddress::Withdrawals => {
                    for entry in mentions.withdrawals.drain(..) {
                        let listed = export.customers.iter().flat_map(|customer| &customer.withdrawals);
                        if !listed.chain(&export.withdrawals).any(|other| other.id == entry.0) {
                            let found = withdrawals::view_of(view, entry, now)?;
                            export.withdrawals.push(own_data::without_order(found));
                        }
                    }
                }
                OfAddress::Subscribers | OfAddress::Notices => {
                    export.subscription = crate::subscribers::of_person(view, address)?
                }
                // They were read above, page by page.
                OfAddress::Customers => {}
                // These would disclose codes, or other people's data.
                OfAddress::AccountMails | OfAddress::Views | OfAddress::Items => {}
            }
        }
        Ok(export)
    })
    .await
}

fn add_guest_orders(
    export: &mut PrivacyExport,
    view: &View<'_>,
    ids: &[OrderId],
    now: Timestamp,
) -> Result<(), Fault> {
    for id in ids {
        export.guest_orders.extend(order::queries::get(view, *id)?.map(|order| own_data::order(*id, &order)));
    }
    let AboutOrders { returns, invoices, meta_purchases, withdrawals } =
        AboutOrders::of(view, &export.guest_orders, None, now)?;
    export.guest_returns = returns;
    export.guest_invoices = invoices;
    export.guest_meta_purchases = meta_purchases;
    export.withdrawals = withdrawals;
    Ok(())
}

/// Adds what staff have noted on the exported orders, and on the gift cards of some customers.
fn add_notes(export: &mut PrivacyExport, view: &View<'_>, customers: &[CustomerId]) -> Result<(), Fault> {
    let in_accounts = export.customers.iter().flat_map(|customer| &customer.orders.data);
    for OrderView { id, .. } in in_accounts.chain(&export.guest_orders) {
        let own = order::notes::notes(view, *id)?.notes.into_iter();
        export.notes.extend(own.map(|note| StaffNote { about: id.to_string(), text: note.text }));
    }
    for customer in customers {
        for card in gift_card_details::cards_of(view, *customer)? {
            let note = gift_card_details::get(view, card)?.details.note;
            export.notes.extend(note.map(|text| StaffNote { about: card.to_string(), text }));
        }
    }
    Ok(())
}

fn add_carts(export: &mut PrivacyExport, view: &View<'_>, carts: Vec<CartId>) -> Result<(), Fault> {
    for id in carts {
        let typed = CheckoutState::of(view, id)?.input.into_inner().fields;
        let ItemInputs { recipients, fields } = ItemInputs::of(view, id)?;
        let messages = recipients.into_iter().filter_map(|(_, Private(recipient))| recipient.message);
        export.cart_gift_messages.extend(messages.map(Private));
        export.checkouts.extend((!typed.is_empty()).then_some(Private(typed)));
        export.cart_fields.extend(fields.into_values());
    }
    Ok(())
}

/// Returns all data about a customer, with all their orders.
async fn whole_customer(call: &Call, id: CustomerId) -> Result<CustomerExport, Problem> {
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
        whole.meta_purchases.extend(more.meta_purchases);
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

/// What an erasure would reach besides accounts and drafts.
pub struct Overview {
    /// The last day on which invoices would still name the person.
    pub kept_until: Option<Date>,
    /// Whether orders outside the person's accounts have the address.
    pub has_orders: bool,
    pub has_mentions: bool,
    /// Whether the address has a subscription or notices.
    pub has_used_forms: bool,
    pub has_previews: bool,
}

/// # Errors
/// `invalid_value`, and as [`Call::query`].
pub async fn overview(call: &Call, request: PrivacyRequest) -> Result<Overview, Problem> {
    let Records { email, customers, guest_orders, .. } = Records::find(call, request).await?;
    let has_previews = !personal_previews(call).await?.is_empty();
    let mentions = Mentions::find(call, &email, 1).await?;
    Ok(Overview {
        has_orders: !guest_orders.is_empty(),
        has_mentions: mentions.count() > mentions.from_forms,
        has_used_forms: mentions.from_forms > 0,
        has_previews,
        kept_until: invoices_kept_until(call, customers, guest_orders).await?,
    })
}

/// Erases all personal data under an email address. If it stops half-way, the same request erases the rest.
///
/// # Errors
/// `invalid_value`, `conflict` while a paid order is still to be shipped, and as [`Call::query`] and [`erase_customer`].
pub async fn erase_person(call: &Call, request: PrivacyRequest) -> Result<Erasure, Problem> {
    let records = Records::find(&call.linearizable(), request).await?;
    check_delivered(call, records.customers.clone(), records.guest_orders.clone()).await?;
    let kept_until =
        invoices_kept_until(call, records.customers.clone(), records.guest_orders.clone()).await?;
    Ok(Erasure { invoices_kept_until: kept_until.map(|day| day.to_string()), ..erase(call, records).await? })
}

/// Erases these customers and orders, and whatever else has the address.
async fn erase(call: &Call, records: Records) -> Result<Erasure, Problem> {
    let Records { email, customers, guest_orders, has_more_orders } = records;
    carts::erase_of_address(call, email.clone()).await?;
    let ids = customers.clone();
    let address = email.clone();
    let drafts = call.read(move |view| Ok(drafts::of_person(view, &ids, Some(&address))?)).await?.value;
    for (id, _) in &drafts {
        // Unlike a plain deletion of the draft, a restore repeats this.
        call.execute_further(EraseMentions::new(&email, vec![Mention::Draft(*id)])).await?;
    }
    for orders in guest_orders.chunks(BATCH_SIZE.into()) {
        call.execute_further(EraseOrders { orders: orders.to_vec() }).await?;
    }
    for id in &customers {
        erase_customer(&call.follow_up()?, *id, None).await?;
    }
    erase_previews(call).await?;
    // This comes last, so that it finds only what the person's own records have not taken with them.
    let mentions = erase_mentions(&call.linearizable(), &email).await?;
    if has_more_orders || mentions.has_more {
        let detail = "this address has too many orders to erase in one request: repeat it to erase the rest";
        return Err(Problem::new(Code::OutcomeUnknown, detail).retry_after(1));
    }
    Ok(Erasure {
        customers: customers.len() as u64,
        guest_orders: guest_orders.len() as u64,
        drafts: drafts.len() as u64,
        other_records: Some(mentions.count() as u64).filter(|count| *count > 0),
        invoices_kept_until: None,
    })
}

pub(super) fn awaits_shipment(order: &Order) -> bool {
    matches!(order.status, Status::PendingPayment | Status::Open) && !order.all_shipped()
}

/// Erases what a signed-in customer's proven address has outside of accounts. Returns the last day on which invoices name them.
pub(super) async fn erase_other_roles(call: &Call, id: CustomerId) -> Result<Option<Date>, Problem> {
    let request = PrivacyRequest { email: Private(load_customer(call, id).await?.1.email) };
    let Records { email, guest_orders, has_more_orders, .. } =
        Records::find(&call.linearizable(), request).await?;
    if has_more_orders {
        return Err(Problem::new(
            Code::LimitReached,
            "this address has too many orders: ask the shop to erase your data",
        ));
    }
    let kept_until = invoices_kept_until(call, vec![id], guest_orders.clone()).await?;
    let mut records = Records { email, ..Records::default() };
    for some in guest_orders.chunks(BATCH_SIZE.into()) {
        let some = some.to_vec();
        // Anybody can order with any address. Such an order must neither block the erasure nor lose its delivery.
        let finished = call.read(move |view| {
            let mut orders = Vec::new();
            for id in some {
                if order::queries::get(view, id)?.is_some_and(|order| !awaits_shipment(&order)) {
                    orders.push(id);
                }
            }
            Ok(orders)
        });
        records.guest_orders.extend(finished.await?.value);
    }
    erase(call, records).await?;
    Ok(kept_until)
}

/// Returns what it has erased.
async fn erase_mentions(call: &Call, email: &str) -> Result<Mentions, Problem> {
    let mentions = Mentions::find(call, email, MAX_ORDERS).await?;
    for some in mentions.withdrawals.chunks(BATCH_SIZE.into()) {
        call.execute_further(EraseWithdrawals { ids: some.iter().map(|(id, _)| *id).collect() }).await?;
    }
    if mentions.from_forms > 0 {
        call.execute_further(EraseSubscriber { email: EmailKey::of(email) }).await?;
    }
    for some in mentions.records.chunks(BATCH_SIZE.into()) {
        call.execute_further(EraseMentions::new(email, some.to_vec())).await?;
    }
    Ok(mentions)
}
