//! Issues a gift card, or gives it a new code. The code must not be in an address, so the response to the form shows it.
//! Loading that page again repeats the request, which gets the same code.

use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use shop::ids::{CustomerId, GiftCardId};
use shop::{Code, detail};
use shopnode_api_types::from_value;
use shopnode_api_types::payment::gift_card::{GiftCardInput, GiftCardView, RenewalInput};
use shopnode_api_types::pricing::{Bound, ShopZone};
use shopnode_app::payments::gift_cards::{find_card, issue_card, renew_card};
use shopnode_gateway::{PathId, Problem};

use super::choices::currencies;
use super::gift_cards::{self, chosen_customer, customers};
use crate::kit::{Form, Page, Screen};

pub async fn blank(page: Page) -> Result<Screen, Problem> {
    screen(&page, None, None).await
}

pub async fn renewal(page: Page, PathId(id): PathId<GiftCardId>) -> Result<Screen, Problem> {
    screen(&page, Some(id), None).await
}

async fn screen(page: &Page, id: Option<GiftCardId>, form: Option<&Form>) -> Result<Screen, Problem> {
    let mut card = None;
    let mut customer = page.parameter("customer").and_then(|id| id.parse::<CustomerId>().ok());
    if let Some(id) = id {
        let found = find_card(&page.call, id).await?.value;
        customer = found.customer_id;
        card = Some(found);
    }
    let content = json!({
        "card": card, "customer": customers(page, customer)?.values().next(), "currencies": currencies(page)?,
        "amount": form.and_then(|form| form.json().ok()?.get("amount").cloned()),
        "can_email": page.call.app.customers_sign_in(),
    });
    Ok(page.show("discounts/give.html", content))
}

/// Returns the form as the API's body. A card is valid until the end of its last day.
fn body(page: &Page, form: &Form) -> Result<Value, Problem> {
    let mut body = form.json()?;
    let day = form.text("_last_day");
    if !day.is_empty() {
        let end = day.parse().ok().map(|day| ShopZone::from(page.zone.clone()).bound_of(day, Bound::End));
        let refused =
            || Problem::at(Code::InvalidValue, "/_last_day", detail!("enter a date that is not in the past"));
        body["expires_at"] = json!(end.filter(|end| *end > page.call.app.clock.now()).ok_or_else(refused)?);
    }
    Ok(body)
}

pub async fn issue(page: Page, form: Form) -> Response {
    let mut given = None;
    let issued = async {
        if form.text("amount").is_empty() {
            return Err(Problem::at(Code::InvalidValue, "/amount", detail!("fill in this field")));
        }
        let input: GiftCardInput = from_value(body(&page, &form)?)?;
        let input = GiftCardInput { customer_id: chosen_customer(&page, &form).await?, ..input };
        given = Some(issue_card(&form.call, input, form.fingerprint).await?.1);
        Ok(String::new())
    };
    let refused = form.submit(issued, screen(&page, None, Some(&form))).await;
    with_code(&page, &form, given).await.unwrap_or(refused)
}

pub async fn renew(page: Page, PathId(id): PathId<GiftCardId>, form: Form) -> Response {
    let mut given = None;
    let renewed = async {
        let input: RenewalInput = from_value(body(&page, &form)?)?;
        given = Some(renew_card(&form.call, id, input, form.fingerprint).await?.1);
        Ok(String::new())
    };
    let refused = form.submit(renewed, screen(&page, Some(id), Some(&form))).await;
    with_code(&page, &form, given).await.unwrap_or(refused)
}

async fn with_code(page: &Page, form: &Form, card: Option<GiftCardView>) -> Option<Response> {
    let screen = gift_cards::screen(page, &card?).await;
    let more = json!({"sent_to": form.text("email/to"), "is_repeated": form.was_paid_before()});
    Some(screen.map(|screen| screen.and(more)).into_response())
}
