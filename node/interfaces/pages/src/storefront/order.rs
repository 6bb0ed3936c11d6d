//! An order's page, and paying for the order. The page's address has the order's token, so the link in an email opens it.

use std::time::Duration;

use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::header::{HeaderValue, REFRESH};
use serde::Serialize;
use shop::actor::Caller;
use shop::bill::Bill;
use shop::catalog::FilledField;
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::Invoice;
use shop::order::{Deliveries, Order, Status, Tracking, queries};
use shop::payment::{Attempt, NextAction, Provider, RefundCause, State, is_wanted};
use shop::{Code, Money, Timestamp};
use shopnode_api_types::order::LineInput;
use shopnode_api_types::settings::time_zone;
use shopnode_app::invoices::documents_for;
use shopnode_app::invoices::files::pdf_of;
use shopnode_app::orders::old_links::{blank_buyer, hides_buyer};
use shopnode_app::orders::waiting::wait_while;
use shopnode_app::orders::{cancel_order, cancel_payment, pay_order};
use shopnode_app::payments::returning::look_up_session;
use shopnode_auth::ORDER_TOKEN;
use shopnode_gateway::{Call, Problem, ReadResult, signed_in_customer, url_value};
use shopnode_theme::{PaymentDue, address};

use super::bill::{Amount, BillView, other_refunds};
use super::cart::{self, OwnCart, remember};
use super::content::not_found;
use super::downloads::{self, LineFiles};
use super::payment::{PaymentMethod, methods};
use super::summary::{Line, pickup_place};
use super::tags::purchase;
use super::visit::{Head, Visit};
use super::{line_fields, returns};
use crate::form::Form;
use crate::progress::headline;
use crate::response::see_other;

/// How long a request waits for the payment provider.
const PROVIDER_WAIT: Duration = Duration::from_secs(5);
const WEBHOOK_WAIT: Duration = Duration::from_millis(1_500);
/// In a rush, buyers queue for the provider's rate limit. Their page reloads this often, and for this long.
const RELOAD_AFTER_S: u64 = 2;
const RELOAD_FOR_MILLIS: u64 = 10 * 60 * 1_000;

/// How far the payment of an order is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Payment {
    /// There is nothing to do on this page.
    Settled,
    /// The shopper has to choose how to pay.
    Needed,
    /// The same, after an attempt that did not succeed.
    Failed,
    /// The same, for the difference after an edit.
    Balance,
    /// The provider's page waits for the shopper.
    Started,
    /// The shop waits for the provider.
    Checking,
    /// The shopper has paid with a method that takes days.
    Clearing,
}

impl Payment {
    fn of(order: &Order) -> Payment {
        let is_declined = |attempt: &Attempt| attempt.state == State::Declined;
        let is_arranged = |attempt: &Attempt| {
            attempt.provider == Provider::Manual
                || (attempt.capabilities().reserves_money
                    && matches!(attempt.state, State::Authorized | State::Capturing))
        };
        let is_further = !order.edits.is_empty()
            && is_wanted(order)
            && order.open_attempt().is_none_or(|(_, attempt)| !is_arranged(attempt));
        match order.open_attempt() {
            _ if order.status != Status::PendingPayment && !is_further => Payment::Settled,
            Some((_, attempt)) if attempt.is_clearing() => Payment::Clearing,
            Some(_) if provider_page(order).is_some() => Payment::Started,
            Some(_) => Payment::Checking,
            None if order.latest_attempt().map(|(_, attempt)| attempt).is_some_and(is_declined) => {
                Payment::Failed
            }
            None if is_further => Payment::Balance,
            None => Payment::Needed,
        }
    }
}

/// Returns whether the order's latest payment was declined, and no other has begun.
pub fn has_failed_payment(order: &Order) -> bool {
    Payment::of(order) == Payment::Failed
}

fn provider_page(order: &Order) -> Option<&str> {
    let (_, attempt) = order.open_attempt().filter(|(_, attempt)| attempt.state == State::RequiresAction)?;
    match &attempt.next_action {
        Some(NextAction::Redirect { url }) if !order.cancel_wanted => Some(url.reveal().as_str())
            .filter(|url| url.starts_with("https://") || url.starts_with("http://")),
        _ => None,
    }
}

/// Returns whether the provider has yet to create the page on which the shopper pays.
fn awaits_provider_page(order: &Order, now: Timestamp) -> bool {
    is_wanted(order)
        && order.open_attempt().is_some_and(|(_, attempt)| {
            attempt.hosted.is_some()
                && attempt.object.is_none()
                && now.since(attempt.created_at) < RELOAD_FOR_MILLIS
        })
}

#[derive(Serialize)]
struct OrderPage {
    head: Head,
    number: u64,
    /// The day in the shop's time zone.
    placed_on: String,
    /// The name of a text in `[progress]`.
    progress: &'static str,
    payment: Payment,
    payment_methods: Vec<PaymentMethod>,
    /// The last day of a payment link. Such an order has no cart to return to.
    #[serde(skip_serializing_if = "Option::is_none")]
    reserved_until: Option<String>,
    /// Whether the order is not confirmed yet, so that the shopper can cancel it.
    may_cancel: bool,
    /// How to make an offline payment.
    payment_due: Option<PaymentDue>,
    shipments: Vec<Shipment>,
    /// Present if the order has files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    downloads: Vec<LineFiles>,
    /// Invoices and credit notes, oldest first.
    documents: Vec<Document>,
    /// The day of the last withdrawal that the buyer is known to have declared.
    withdrawn_on: Option<String>,
    /// The withdrawal function for this order, if the shop has it.
    withdrawal_url: Option<String>,
    returns: Vec<returns::Shown>,
    may_return: bool,
    lines: Vec<Line>,
    bill: BillView,
    /// Only money that has left the shop, or is on a gift card.
    refunded: Option<Money>,
    /// Present if a refund has not been sent, or went to the other order of an exchange.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    other_refunds: Vec<Amount>,
    /// Whether a refund returns an overpayment. Omitted otherwise.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    was_overpaid: bool,
    /// Null after the personal data was erased, or if the link is old.
    email: Option<String>,
    /// Whether the link is too old to show the buyer and the invoices. Omitted otherwise.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_buyer_hidden: bool,
    /// Empty unless the order is picked up.
    pickup_place: Vec<String>,
    shipping_address: Vec<String>,
    billing_address: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    checkout_fields: Vec<FilledField>,
    /// The name of a text in `[problem]`.
    problem: Option<&'static str>,
}

#[derive(Serialize)]
struct Document {
    kind: shop::invoice::Kind,
    number: String,
    date: String,
    total: Money,
    /// The path of the PDF.
    url: String,
}

#[derive(Serialize)]
struct Shipment {
    shipped_on: String,
    delivered_on: Option<String>,
    /// What the carrier has reported of a parcel that is not delivered yet.
    parcel_status: Option<shop::label::ParcelStatus>,
    tracking: Option<Tracking>,
    /// The quantity and the title of each line.
    lines: Vec<(u32, String)>,
}

#[derive(Serialize)]
struct LeavePage<'a> {
    head: Head,
    url: &'a str,
    /// Whether a connected provider has yet to create its page. Omitted otherwise.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    may_change_payment: bool,
}

/// A line of which the shopper can choose up to `quantity` units.
#[derive(Serialize)]
pub(super) struct Choice {
    #[serde(flatten)]
    line: Line,
    pub position: u16,
    pub chosen: u32,
    /// The chosen reason for a return, which may be empty. Null where none is asked for.
    pub reason: Option<String>,
}

/// An order whose link the visitor has.
pub(super) struct Opened {
    visit: Visit,
    /// A call with the order's token.
    pub call: Call,
    pub id: OrderId,
    pub order: Order,
    /// Whether the link is too old to show the buyer and the invoices.
    is_buyer_hidden: bool,
    /// The page's path without the language.
    path: String,
}

/// Returns a call that may use a new order as its guest does.
pub fn with_token(call: &Call, order: OrderId) -> Call {
    let token = HeaderValue::try_from(call.app.keys.guests.for_order(order));
    call.with_header(ORDER_TOKEN, token.unwrap_or(HeaderValue::from_static("")))
}

pub(super) type Link = Path<(String, String)>;

/// The read is linearizable, because others change an order: the payment provider, the workers and the staff.
pub async fn show(visit: Visit, call: Call, link: Link) -> Result<Response, Problem> {
    let Some(mut opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    // A shopper who returns from the provider often arrives before its webhook.
    if call.headers.get("sec-fetch-site").is_some_and(|site| site != "same-origin") {
        opened.wait(WEBHOOK_WAIT, &[Payment::Started, Payment::Checking]).await?;
    }
    if let Some(order) = look_up_session(&call, opened.id, &opened.order).await {
        opened.order = order;
        // The worker may have yet to capture what the buyer has approved.
        if let Ok(_place) = call.app.waiting_buyers.try_acquire() {
            opened.wait(PROVIDER_WAIT, &[Payment::Checking]).await?;
        }
    }
    let response = match purchase::detour(&visit, &opened) {
        Some(response) => response,
        None => opened.page(None).await?,
    };
    cart::with_cart_units(&call.local(), response).await
}

/// Downloads an invoice or a credit note of the order.
pub async fn invoice(
    visit: Visit,
    call: Call,
    Path((id, token, invoice)): Path<(String, String, String)>,
) -> Result<Response, Problem> {
    let opened = Opened::read(&visit, &call, Path((id, token))).await?;
    let Some((opened, invoice)) = opened.zip(invoice.parse::<InvoiceId>().ok()) else {
        return not_found(&visit).await;
    };
    let ReadResult { value: documents, index } = opened.documents().await?;
    match documents.into_iter().find(|(id, _)| *id == invoice) {
        Some((_, value)) => Ok(pdf_of(&call, ReadResult { value, index }).await?.into_response()),
        None => not_found(&visit).await,
    }
}

/// Leads to the provider's page, or else to the order's. A form cannot redirect there itself: see `response.rs`.
pub async fn continue_payment(visit: Visit, call: Call, link: Link) -> Result<Response, Problem> {
    let call = call.reading_own_writes();
    let Some(mut opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    if let Ok(_place) = call.app.waiting_buyers.try_acquire() {
        opened.wait(PROVIDER_WAIT, &[Payment::Checking]).await?;
    }
    let here = format!("{}/pay", opened.url());
    let (url, after_s) = match provider_page(&opened.order) {
        Some(url) => (url, 0),
        None if awaits_provider_page(&opened.order, visit.now) => (here.as_str(), RELOAD_AFTER_S),
        None => return purchase::expect(&visit, &opened, opened.redirect("")),
    };
    let may_change_payment = after_s > 0
        && opened.order.open_attempt().is_some_and(|(_, attempt)| !attempt.capabilities().ends_attempts);
    let mut response = visit.personal(
        StatusCode::OK,
        "pages/pay.html",
        &LeavePage { head: visit.head(&opened.path), url, may_change_payment },
    )?;
    if let Some(refresh) = url_value(&format!("{after_s}; url={url}")) {
        response.headers_mut().insert(REFRESH, refresh);
    }
    purchase::expect(&visit, &opened, response)
}

pub async fn pay(visit: Visit, call: Call, link: Link, form: Form) -> Result<Response, Problem> {
    let Some(opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    let Some(method) = opened.methods()?.into_iter().find(|method| method.value == form.text("payment"))
    else {
        return opened.page(Some("payment")).await;
    };
    if call.charge_order().is_err() {
        return opened.page(Some("too_often")).await;
    }
    match pay_order(&opened.call, opened.id, method.input, form.fingerprint()).await {
        Err(problem) if problem.status().is_server_error() => opened.page(Some("try_again")).await,
        // After a second click, the first one's payment is in progress.
        Err(problem) if !matches!(problem.code(), Code::PaymentInProgress | Code::Conflict) => {
            opened.page(Some("payment")).await
        }
        _ => Ok(opened.redirect("/pay")),
    }
}

/// Gives up the provider's page, so that the shopper can choose another method.
pub async fn change_payment(visit: Visit, call: Call, link: Link, _: Form) -> Result<Response, Problem> {
    let Some(mut opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    match cancel_payment(&opened.call, opened.id).await {
        Ok(_) => opened.wait(PROVIDER_WAIT, &[Payment::Started, Payment::Checking]).await?,
        Err(problem) if problem.status().is_server_error() => return Err(problem),
        Err(_) => {}
    }
    Ok(opened.redirect(""))
}

/// Cancels an order that is not paid, and puts its items back into the cart.
pub async fn cancel(visit: Visit, call: Call, link: Link, form: Form) -> Result<Response, Problem> {
    let Some(mut opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    if opened.order.status == Status::PendingPayment {
        cancel_order(&opened.call, opened.id, form.fingerprint()).await?;
        opened
            .wait(PROVIDER_WAIT, &[Payment::Needed, Payment::Failed, Payment::Started, Payment::Checking])
            .await?;
    }
    let has_ended = matches!(opened.order.status, Status::Canceled | Status::Expired);
    if !has_ended || opened.order.lines.iter().any(shop::order::Line::is_custom) {
        return Ok(opened.redirect(""));
    }
    let to_cart = see_other(&visit.frame.link("/cart"));
    if OwnCart::open(&call).await?.is_some_and(|cart| !cart.view.items.is_empty()) {
        return Ok(to_cart);
    }
    let skus = call.app.read_now(|view| {
        Ok(opened.order.lines.iter().map(|line| line.current_sku(view)).collect::<Result<Vec<_>, _>>()?)
    })?;
    let items =
        Vec::from_iter((0..).zip(&opened.order.lines).zip(skus.value).map(|((position, line), sku)| {
            Some(LineInput {
                sku,
                quantity: line.quantity,
                recipient: opened.order.recipient(position).cloned().map(shop::Private),
                fields: opened.order.line_values(position),
            })
        }));
    let items = line_fields::orderable(&call, items).await?;
    let to_cart =
        if items.contains(&None) { see_other(&visit.frame.link("/cart?missing=1")) } else { to_cart };
    let items = items.into_iter().flatten().collect();
    let created = cart::create(&call.follow_up()?, opened.order.currency, items).await?;
    remember(&visit, created.id, &created.cart, to_cart)
}

async fn is_signed_in_buyer(call: &Call, order: &Order) -> Result<bool, Problem> {
    let visitor = signed_in_customer(&call.app, &call.headers).await?;
    Ok(order.customer.is_some() && visitor.and_then(|visitor| visitor.customer()) == order.customer)
}

impl Opened {
    pub async fn read(
        visit: &Visit,
        call: &Call,
        Path((id, token)): Link,
    ) -> Result<Option<Opened>, Problem> {
        let (Ok(id), Ok(header)) = (id.parse::<OrderId>(), HeaderValue::from_str(&token)) else {
            return Ok(None);
        };
        let opens = |order: &Order| call.app.keys.guests.opens_order(id, order.link_generation, &token);
        let order = call.find_record(|view| Ok(queries::get(view, id)?.filter(opens))).await?;
        let Some(mut order) = order else { return Ok(None) };
        let is_buyer_hidden = hides_buyer(call, &order) && !is_signed_in_buyer(call, &order).await?;
        if is_buyer_hidden {
            blank_buyer(&mut order);
        }
        let path = format!("/orders/{id}/{token}");
        Ok(Some(Opened {
            visit: visit.clone(),
            call: call.with_header(ORDER_TOKEN, header),
            id,
            order,
            is_buyer_hidden,
            path,
        }))
    }

    /// Reads the order again until its payment is in none of these states, or the time is over.
    async fn wait(&mut self, at_most: Duration, states: &[Payment]) -> Result<(), Problem> {
        let waits = |order: &Order| states.contains(&Payment::of(order));
        wait_while(&self.call, self.id, &mut self.order, at_most, &waits).await
    }

    /// The link opens the order, whoever else the visitor is signed in as.
    async fn documents(&self) -> Result<ReadResult<Vec<(InvoiceId, Invoice)>>, Problem> {
        let id = self.id;
        let is_hidden = self.is_buyer_hidden;
        let found = self.visit.app.read_lines(self.order.lines.len(), move |view| {
            if is_hidden { Ok(Vec::new()) } else { documents_for(view, id, Caller::Staff) }
        });
        found.await
    }

    pub fn url(&self) -> String {
        format!("{}{}", self.visit.frame.root, self.path)
    }

    pub fn redirect(&self, step: &str) -> Response {
        see_other(&format!("{}{step}", self.url()))
    }

    /// Returns the lines that have some of these units, with what the form has chosen of each.
    pub async fn choices(&self, form: &Form, units: Vec<u32>) -> Result<Vec<Choice>, Problem> {
        let visit = self.visit.clone();
        let order = self.order.clone();
        let form = form.clone();
        let found = self.visit.app.read_local(move |view| {
            let mut choices = Vec::new();
            for ((position, line), quantity) in
                (0..).zip(&order.lines).zip(units).filter(|(_, units)| *units > 0)
            {
                let sku = line.current_sku(view)?;
                let shown = Line {
                    title: line.title.clone(),
                    options: line.options.clone(),
                    fields: order.line_fields(position).to_vec(),
                    quantity,
                    ..Line::default()
                };
                let field = format!("units-{position}");
                let chosen = if form.optional(&field).is_some() { form.parse(&field)? } else { 0 };
                choices.push(Choice {
                    line: shown.described(&visit, view, &sku)?,
                    position,
                    chosen,
                    reason: None,
                });
            }
            Ok(choices)
        });
        Ok(found.await?.value)
    }

    /// An API client's order is paid through that client.
    fn methods(&self) -> Result<Vec<PaymentMethod>, Problem> {
        let personal = self.order.personal.as_ref().map(|personal| personal.reveal());
        let address = personal
            .and_then(|personal| personal.shipping_address.as_ref().or(personal.billing_address.as_ref()));
        let due = Money::new(self.order.due(), self.order.currency);
        let country = address.map(|address| address.country.as_str());
        let is_download = self.order.lines.iter().all(shop::order::Line::is_download);
        let offered = methods(&self.visit, &self.call, country, due, is_download)?;
        let offered = super::checkout::advice::without_hidden(offered, self.order.pricing.as_deref());
        Ok(if self.order.owner.is_none() { offered } else { Vec::new() })
    }

    async fn page(mut self, problem: Option<&'static str>) -> Result<Response, Problem> {
        // The order may have been read again.
        if self.is_buyer_hidden {
            blank_buyer(&mut self.order);
        }
        let visit = &self.visit;
        let order = &self.order;
        let reader = visit.clone();
        let shown = order.clone();
        let id = self.id;
        // A gift card with an empty recipient would seem to have gone to the buyer.
        let shows_recipients = !self.is_buyer_hidden;
        let found = visit.app.read_lines(order.lines.len(), move |view| {
            let bill = Bill::of_order(&shown);
            let line = |(position, line): (u16, &shop::order::Line)| {
                let title = line.title.clone();
                let options = line.options.clone();
                let recipient =
                    (shows_recipients && line.is_gift_card() && !shown.is_recipient_erased(position))
                        .then(|| shop::Private(shown.recipient(position).cloned().unwrap_or_default()));
                let sku = line.current_sku(view)?;
                let ships_from = shop::catalog::release::expected_on(view, line, reader.now)?
                    .filter(|_| line.outstanding() > 0);
                Line {
                    title,
                    options,
                    quantity: shown.priced_units(line),
                    ships_from,
                    recipient,
                    fields: shown.line_fields(position).to_vec(),
                    ..Line::default()
                }
                .billed(&reader, &bill.lines[usize::from(position)], bill.currency)
                .described(&reader, view, &sku)
            };
            Ok((
                (0..).zip(&shown.lines).map(line).collect::<Result<Vec<_>, _>>()?,
                Deliveries::of(view, &shown)?.of_order(),
                shop::withdrawal::queries::of_order(view, id)?,
                downloads::of_order(&reader.app, &reader.frame.texts, view, id, &shown)?,
                bill,
            ))
        });
        let (mut lines, delivery, withdrawals, mut downloads, bill) = found.await?.value;
        for files in &mut downloads {
            files.title.clone_from(&lines[usize::from(files.position)].title);
        }
        let zone = time_zone(visit.settings.time_zone.as_deref());
        let day = |time: Timestamp| {
            let time = jiff::Timestamp::from_millisecond(time.millis().cast_signed()).unwrap_or_default();
            zone.to_datetime(time).date().to_string()
        };
        let shipment = |(ordinal, fulfilment): (u8, &shop::order::Fulfilment)| Shipment {
            parcel_status: order
                .parcel_status(ordinal)
                .filter(|_| fulfilment.delivered_at.is_none() && fulfilment.tracking.is_some()),
            shipped_on: day(fulfilment.shipped_at),
            delivered_on: fulfilment.delivered_at.map(day),
            tracking: fulfilment.tracking.clone().map(|tracking| Tracking {
                url: tracking
                    .url
                    .clone()
                    .filter(|url| url.starts_with("https://") || url.starts_with("http://")),
                ..tracking
            }),
            lines: Vec::from_iter(
                fulfilment
                    .lines
                    .iter()
                    .filter_map(|(at, units)| Some((*units, lines.get(usize::from(*at))?.name()))),
            ),
        };
        let shipments = order.shipments().map(shipment).collect();
        let seen = visit.app.read_now(|view| {
            Ok((returns::shown(visit, view, id, order, &lines)?, returns::requestable(visit, view, order)?))
        });
        let (returns, requestable) = seen?.value;
        // The footer still has the withdrawal function.
        let is_waived = (0..).take(order.lines.len()).all(|position| order.is_withdrawal_waived(position));
        // The link gives no right to an API client's order.
        let withdrawal_url =
            if order.owner.is_none() { self.url() } else { visit.frame.root.clone() } + "/withdrawal";
        lines.retain(|line| line.quantity > 0);
        let personal = order.personal.as_ref().map(|personal| personal.reveal());
        let written = |found: Option<&shop::user::Address>| {
            found.map(|found| address::lines(found, &visit.frame.texts))
        };
        let document = |(id, invoice): (InvoiceId, Invoice)| Document {
            kind: invoice.kind,
            date: invoice.date.to_string(),
            total: invoice.total(),
            url: format!("{}{}/invoices/{id}", visit.frame.root, self.path),
            number: invoice.number,
        };
        let documents = self.documents().await?.value.into_iter().map(document).collect();
        let page = OrderPage {
            head: visit.head(&self.path),
            number: order.number,
            placed_on: day(order.created_at),
            progress: headline(order, delivery),
            payment: Payment::of(order),
            payment_methods: self.methods()?,
            reserved_until: order.link_ends_at().map(day),
            may_cancel: order.status == Status::PendingPayment,
            payment_due: PaymentDue::of(&visit.frame, &visit.settings, order),
            shipments,
            downloads,
            documents,
            returns,
            may_return: requestable.iter().any(|units| *units > 0),
            withdrawal_url: (visit.frame.has_withdrawal && personal.is_some() && !is_waived)
                .then_some(withdrawal_url),
            withdrawn_on: withdrawals
                .iter()
                .rfind(|(_, it)| it.is_from_buyer())
                .map(|(id, _)| day(id.created_at())),
            lines,
            bill: BillView::of(visit, &bill, order.pricing.as_deref()),
            refunded: Some(bill.money(bill.balance.refunded)).filter(|refunded| refunded.amount > 0),
            other_refunds: other_refunds(visit, &bill),
            was_overpaid: order
                .refunds
                .iter()
                .any(|refund| refund.cause == RefundCause::PaidTwice && !refund.is_replaced()),
            email: personal.filter(|_| !self.is_buyer_hidden).map(|personal| personal.email.clone()),
            is_buyer_hidden: self.is_buyer_hidden && personal.is_some(),
            pickup_place: pickup_place(visit, order),
            shipping_address: written(personal.and_then(|personal| personal.shipping_address.as_ref()))
                .unwrap_or_default(),
            checkout_fields: Vec::from_iter(
                order
                    .checkout_fields()
                    .iter()
                    .map(|field| field.translated(|text| visit.frame.translate(text))),
            ),
            billing_address: written(personal.and_then(|personal| personal.billing_address.as_ref()))
                .unwrap_or_default(),
            problem,
        };
        let status = if problem.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
        visit.personal(status, "pages/order.html", &page)
    }
}
