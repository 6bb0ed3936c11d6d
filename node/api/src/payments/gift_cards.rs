//! Routes for gift cards. Shoppers pay with them as with any other provider.

use axum::response::Response;
use http::StatusCode;
use shop::ids::GiftCardId;
use shop::payment::gift_card;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::payment::gift_card::{
    GiftBalanceView, GiftCardInput, GiftCardView, GiftCardsQuery, GiftCodeInput, GiftDetailsInput,
    GiftResendInput, RenewalInput, hash_of, test_obstacle,
};
use shopnode_app::payments::gift_cards::{
    disable_card, find_card, issue_card, renew_card, resend_card, set_card_details,
};
use shopnode_gateway::{
    Call, Empty, Field, Json, MaybeJson, PathId, Policy, Problem, Query, Routes, optional_revision, routes,
};

pub fn routes(routes: Routes) -> Routes {
    let shows_a_code = Policy::only(Scope::PaymentsWrite).key_required().recent();
    routes
        .add(routes!(issue), shows_a_code)
        .add(routes!(renew), shows_a_code)
        .add(routes!(resend), shows_a_code)
        .add(routes!(list), Policy::only(Scope::PaymentsRead))
        .add(routes!(get), Policy::only(Scope::PaymentsRead))
        .add(routes!(disable), Policy::only(Scope::PaymentsWrite))
        .add(routes!(put_details), Policy::only(Scope::PaymentsWrite).looks_at(&[Field::Revision]))
        .add(routes!(balance), Policy::guest_or(Scope::OrdersPlace))
}

/// Issues a gift card. Its code is returned only in this response, and can be emailed.
///
/// A staff member without `staff:write` can issue and renew cards up to a total of `refund_limit_minor` in 24 hours.
#[utoipa::path(
    post, path = "/admin/v1/gift-cards", tag = "payments", operation_id = "issue_gift_card",
    request_body = GiftCardInput,
    responses((status = 201, description = "The card with its code", body = GiftCardView))
)]
async fn issue(call: Call, body: Json<GiftCardInput>) -> Result<Response, Problem> {
    let (done, view) = issue_card(&call, body.value, body.fingerprint).await?;
    done.created(&format!("/admin/v1/gift-cards/{}", view.id), &view)
}

/// Gives a gift card a new code and re-enables it.
///
/// The new code is returned only in this response. The old code becomes invalid.
#[utoipa::path(
    post, path = "/admin/v1/gift-cards/{id}/renew", tag = "payments", operation_id = "renew_gift_card",
    params(("id" = GiftCardId, Path)),
    request_body = Option<RenewalInput>,
    responses((status = 200, description = "The card with its new code", body = GiftCardView))
)]
async fn renew(
    call: Call,
    PathId(id): PathId<GiftCardId>,
    body: MaybeJson<RenewalInput>,
) -> Result<Response, Problem> {
    let (done, view) = renew_card(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)
}

/// Emails a gift card that an order bought again, optionally to a corrected address.
///
/// The card gets a new code, which only the email contains. The old code becomes invalid.
#[utoipa::path(
    post, path = "/admin/v1/gift-cards/{id}/resend", tag = "payments", operation_id = "resend_gift_card",
    params(("id" = GiftCardId, Path)),
    request_body = Option<GiftResendInput>,
    responses((status = 200, description = "The card", body = GiftCardView))
)]
async fn resend(
    call: Call,
    PathId(id): PathId<GiftCardId>,
    body: MaybeJson<GiftResendInput>,
) -> Result<Response, Problem> {
    let (done, view) = resend_card(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)
}

/// Lists the gift cards.
///
/// With `ending`, a page can be empty and still have a next page.
#[utoipa::path(
    get, path = "/admin/v1/gift-cards", tag = "payments", operation_id = "list_gift_cards",
    params(GiftCardsQuery),
    responses((status = 200, description = "Gift cards", body = Page<GiftCardView>))
)]
async fn list(call: Call, Query(query): Query<GiftCardsQuery>) -> Result<Response, Problem> {
    call.read(move |view| Ok(query.cards(view)?)).await?.answer()
}

/// Returns a gift card.
#[utoipa::path(
    get, path = "/admin/v1/gift-cards/{id}", tag = "payments", operation_id = "get_gift_card",
    params(("id" = GiftCardId, Path)),
    responses((status = 200, description = "The card", body = GiftCardView))
)]
async fn get(call: Call, PathId(id): PathId<GiftCardId>) -> Result<Response, Problem> {
    find_card(&call, id).await?.answer()
}

/// Replaces the customer and the note of a gift card.
///
/// To avoid overwriting another change, send `details_revision` as `If-Match: "rREVISION"`.
#[utoipa::path(
    put, path = "/admin/v1/gift-cards/{id}/details", tag = "payments", operation_id = "put_gift_card_details",
    params(("id" = GiftCardId, Path)),
    request_body = GiftDetailsInput,
    responses((status = 200, description = "The card", body = GiftCardView))
)]
async fn put_details(
    call: Call,
    PathId(id): PathId<GiftCardId>,
    body: Json<GiftDetailsInput>,
) -> Result<Response, Problem> {
    let expected = optional_revision(&call.headers)?;
    let (done, view) = set_card_details(&call, id, body.value, expected, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)
}

/// Disables a gift card until it is renewed.
#[utoipa::path(
    post, path = "/admin/v1/gift-cards/{id}/disable", tag = "payments", operation_id = "disable_gift_card",
    params(("id" = GiftCardId, Path)),
    request_body = Option<Empty>,
    responses((status = 200, description = "The card with its remaining balance", body = GiftCardView))
)]
async fn disable(
    call: Call,
    PathId(id): PathId<GiftCardId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    let (done, view) = disable_card(&call, id, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)
}

/// Returns the balance of a gift card.
///
/// The request is read-only. The code is sent in the body to keep it out of logs.
#[utoipa::path(
    post, path = "/store/v1/gift-cards/balance", tag = "store", operation_id = "get_gift_card_balance",
    request_body = GiftCodeInput,
    responses((status = 200, description = "The balance", body = GiftBalanceView))
)]
async fn balance(call: Call, body: Json<GiftCodeInput>) -> Result<Response, Problem> {
    let (hash, now) = (hash_of(body.value.code.reveal(), "/code")?, call.app.clock.now());
    let of_test = test_obstacle(body.value.code.reveal(), call.app.providers());
    let seen = call.read_records(|view| {
        let (id, card) = gift_card::by_code(view, &hash, "/code")?;
        Ok(GiftBalanceView {
            id,
            balance: card.balance,
            expires_at: card.expires_at,
            obstacle: card.obstacle(now).or_else(|| of_test.map(str::to_owned)),
        })
    });
    seen.await?.answer()
}
