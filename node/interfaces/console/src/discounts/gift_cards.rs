//! The list of gift cards, and the page of one.

use std::collections::BTreeMap;

use axum::response::Response;
use serde_json::{Value, json};
use shop::calendar::Calendar;
use shop::ids::{CustomerId, GiftCardId};
use shop::order::queries;
use shop::payment::gift_card::has_expired;
use shop::user::{Scope, customer};
use shop::{Code, Private, detail};
use shopnode_api_types::order::OrderView;
use shopnode_api_types::payment::gift_card::{
    GiftCardView, GiftCardsQuery, GiftDetailsInput, GiftResendInput,
};
use shopnode_api_types::user::CustomerView;
use shopnode_api_types::{Limit, Reference, Sort};
use shopnode_app::names::{Place, resolve};
use shopnode_app::payments::gift_cards::{
    disable_card, find_card, list_cards, resend_card, set_card_details,
};
use shopnode_gateway::{PathId, Problem, expected_revision};

use crate::history;
use crate::kit::{Form, Page, Screen, done};
use crate::orders::order_screen;

const ROWS: u16 = 50;
const ORDERS: usize = 20;
const ENDING_CHARS: usize = 4;

pub fn path(id: GiftCardId) -> String {
    format!("/console/gift-cards/{id}")
}

/// A client that is not staff sees only its own customers and orders.
fn sees_all(page: &Page, scope: Scope) -> bool {
    page.may(scope) && page.call.principal.is_staff()
}

/// Returns those of the customers that the member may see, by id.
pub fn customers(
    page: &Page,
    ids: impl IntoIterator<Item = CustomerId>,
) -> Result<BTreeMap<String, CustomerView>, Problem> {
    let found = page.call.app.read_now(|view| {
        let mut found = BTreeMap::new();
        for id in ids.into_iter().filter(|_| sees_all(page, Scope::CustomersRead)) {
            found.extend(
                customer(view, id, None)?
                    .map(|record| (id.to_string(), CustomerView::for_staff(id, &record))),
            );
        }
        Ok(found)
    });
    Ok(found?.value)
}

/// Returns the customer whose email address is in the field `_customer`.
pub async fn chosen_customer(page: &Page, form: &Form) -> Result<Option<CustomerId>, Problem> {
    let email = form.text("_customer");
    if email.is_empty() || !sees_all(page, Scope::CustomersRead) {
        return Ok(None);
    }
    match resolve(&form.call, Reference::Name(email.to_owned()), Place::Field("/_customer")).await {
        Err(problem) if problem.code() == Code::InvalidValue => {
            Err(Problem::at(Code::InvalidValue, "/_customer", detail!("no customer has this email address")))
        }
        other => other.map(Some),
    }
}

/// Adds what the API's view leaves to its reader.
fn shown(page: &Page, card: &GiftCardView) -> Result<Value, Problem> {
    let app = &page.call.app;
    let calendar = app.read_now(|view| Ok(Calendar::at(view, app.health.active_version())?))?.value;
    let mut shown = json!(card);
    shown["is_expired"] =
        card.expires_at.is_some_and(|end| has_expired(&calendar, end, app.clock.now())).into();
    shown["valid_until"] = json!(card.expires_at.map(|end| end.minus_millis(1)));
    Ok(shown)
}

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let found = async {
        // Staff may paste the whole code.
        let ending = page
            .parameter("q")
            .map(|code| code.chars().skip(code.chars().count().saturating_sub(ENDING_CHARS)).collect());
        let query = GiftCardsQuery {
            limit: Limit::new(ROWS),
            sort: Some(Sort::NewestFirst),
            ending,
            ..page.query(&["q"])?
        };
        let asked_for = query.customer_id;
        let list = list_cards(&page.call, query).await?.value;
        let customers =
            customers(&page, list.data.iter().filter_map(|card| card.customer_id).chain(asked_for))?;
        let cards = list.data.iter().map(|card| shown(&page, card)).collect::<Result<Vec<_>, _>>()?;
        Ok::<_, Problem>(
            json!({"list": {"data": cards, "next_cursor": list.next_cursor}, "customers": customers}),
        )
    };
    page.list("discounts/gift_cards.html", found.await)
}

pub async fn show(page: Page, PathId(id): PathId<GiftCardId>) -> Result<Screen, Problem> {
    screen(&page, &find_card(&page.call, id).await?.value).await
}

pub async fn screen(page: &Page, card: &GiftCardView) -> Result<Screen, Problem> {
    let count = if sees_all(page, Scope::OrdersView) { ORDERS } else { 0 };
    let ids = Vec::from_iter(card.orders.iter().rev().copied().take(count));
    let orders = page.call.app.read_local(move |view| {
        let mut orders = Vec::new();
        for id in ids {
            orders.extend(queries::get(view, id)?.map(|order| OrderView::of(id, &order)));
        }
        Ok(orders)
    });
    let orders = orders.await?.value;
    let entries = history::recent(page, &card.id.to_string()).await?;
    let bought_in = card.bought_in.filter(|_| count > 0);
    let bought_in = page
        .call
        .app
        .read_now(|view| Ok(bought_in.map(|id| queries::get(view, id)).transpose()?.flatten()))?;
    let content = json!({
        "bought_in": bought_in.value.map(|order| order.number),
        "card": shown(page, card)?, "orders": orders, "entries": entries,
        "customer": customers(page, card.customer_id)?.values().next(),
    });
    Ok(page.show("discounts/gift_card.html", content))
}

pub async fn save(page: Page, PathId(id): PathId<GiftCardId>, form: Form) -> Response {
    let saved = async {
        let mut customer_id = find_card(&form.call, id).await?.value.customer_id;
        let is_changed = form.changes()?.iter().any(|change| change.name == "_customer");
        if is_changed && sees_all(&page, Scope::CustomersRead) {
            customer_id = chosen_customer(&page, &form).await?;
        }
        let input = GiftDetailsInput { customer_id, note: Some(Private(form.text("note").to_owned())) };
        set_card_details(&form.call, id, input, expected_revision(&form.call.headers)?, form.fingerprint)
            .await?;
        Ok(done(path(id), "saved"))
    };
    form.submit(saved, show(page.clone(), PathId(id))).await
}

pub async fn disable(page: Page, PathId(id): PathId<GiftCardId>, form: Form) -> Response {
    let disabled = async {
        disable_card(&form.call, id, form.fingerprint).await?;
        Ok(done(path(id), "disabled"))
    };
    form.submit(disabled, show(page, PathId(id))).await
}

/// Resends a card from the page of the order that bought it.
pub async fn resend(page: Page, PathId(id): PathId<GiftCardId>, form: Form) -> Result<Response, Problem> {
    let order = find_card(&page.call, id).await?.value.bought_in;
    let order = order.ok_or_else(|| Problem::new(Code::NotFound, "no order has bought this gift card"))?;
    let sent = async {
        let input = GiftResendInput { to: Some(Private(form.text("to").to_owned())) };
        resend_card(&form.call, id, input, form.fingerprint).await?;
        Ok(done(format!("/console/orders/{order}"), "resent"))
    };
    Ok(form.submit(sent, order_screen(page, order)).await)
}
