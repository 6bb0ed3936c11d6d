//! Routes for gift cards. Shoppers pay with them as with any other provider.

use axum::response::Response;
use http::StatusCode;
use shop::calendar::Calendar;
use shop::payment::gift_card;
use shopnode_api_types::payment::gift_card::{GiftBalanceView, GiftCodeInput, hash_of, test_obstacle};
use shopnode_app::payments::gift_cards::{
    disable_card, find_card, issue_card, list_cards, renew_card, resend_card, set_card_details,
};
use shopnode_gateway::{Call, Json, Problem, optional_revision};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::IssueGiftCard, async |call, body| {
        let (done, view) = issue_card(&call, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/gift-cards/{}", view.id), &view)
    });
    api.add(op::RenewGiftCard, async |call, (id, body)| {
        let (done, view) = renew_card(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::ResendGiftCard, async |call, (id, body)| {
        let (done, view) = resend_card(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::ListGiftCards, async |call, query| list_cards(&call, query).await?.answer());
    api.add(op::GetGiftCard, async |call, id| find_card(&call, id).await?.answer());
    api.add(op::PutGiftCardDetails, async |call, (id, body)| {
        let expected = optional_revision(&call.headers)?;
        let (done, view) = set_card_details(&call, id, body.value, expected, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::DisableGiftCard, async |call, (id, body)| {
        let (done, view) = disable_card(&call, id, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::GetGiftCardBalance, balance);
}

async fn balance(call: Call, body: Json<GiftCodeInput>) -> Result<Response, Problem> {
    let hash = hash_of(body.value.code.reveal(), "/code")?;
    let now = call.app.clock.now();
    let of_test = test_obstacle(body.value.code.reveal(), call.app.providers());
    let seen = call.read_records(|view| {
        let (id, card) = gift_card::by_code(view, &hash, "/code")?;
        let calendar = Calendar::at(view, call.app.health.active_version())?;
        Ok(GiftBalanceView {
            id,
            balance: card.balance,
            expires_at: card.expires_at,
            obstacle: card.obstacle(&calendar, now).or_else(|| of_test.map(str::to_owned)),
        })
    });
    seen.await?.answer()
}
