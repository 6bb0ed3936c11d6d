//! Routes for promotions and price rules. Reading them needs `catalog:write` too: storefronts have `catalog:read`, and
//! must not learn codes.

use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, IF_MATCH};
use serde_json::Value;
use shop::Code;
use shop::catalog::Slug;
use shop::pricing::drop_ended_rules;
use shop::pricing::promotion::Promotion;
use shopnode_api_types::IfMatch;
use shopnode_api_types::pricing::PricesInput;
use shopnode_app::pricing::promotions::{self, codes_csv, delete_promotion, find_promotion, save_promotion};
use shopnode_gateway::{Call, INDEX, Json, Problem, expected_revision};
use shopnode_operations as op;

use super::last_change::{RuleKind, with_last_change};
use super::zone::{read_in_zone, with_zone};
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListPromotions, async |call, query| {
        let response = promotions::list_promotions(&call, query).await?.answer()?;
        let response = with_last_change(&call, RuleKind::Promotions, response).await?;
        with_zone(&call, response).await
    });
    api.add(op::GetPromotion, async |call, name| {
        let response = find_promotion(&call, &name).await?.answer()?;
        with_zone(&call, response).await
    });
    api.add(op::PutPromotion, |call, (name, body)| put(call, name, body));
    api.add(op::DeletePromotion, async |call, name| Ok(delete_promotion(&call, name).await?.no_content()));
    api.add(op::GeneratePromotionCodes, async |call, (name, body)| {
        let (done, codes) = promotions::generate_codes(&call, name, &body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &codes)
    });
    api.add(op::ExportPromotionCodes, async |call, name| {
        let csv = codes_csv(&call, &name).await?;
        let headers = [(CONTENT_TYPE, "text/csv; charset=utf-8"), (CACHE_CONTROL, "no-store")];
        Ok((headers, [(INDEX, csv.index.to_string())], csv.value).into_response())
    });
    api.add(op::DeletePromotionCodes, async |call, name| {
        Ok(promotions::delete_codes(&call, name).await?.no_content())
    });
    api.add(op::ListPrices, async |call, query| {
        let seen = call.read(move |view| Ok(query.prices(view)?)).await?;
        with_zone(&call, seen.answer()?).await
    });
    api.add(op::PutPrices, async |call, body| {
        let mut prices: PricesInput = read_in_zone(&call, body.value).await?;
        for variant in &mut prices.variants {
            drop_ended_rules(&mut variant.rules, call.app.health.shop_time());
        }
        Ok(call.execute(prices.command()?, body.fingerprint).await?.no_content())
    });
}

async fn put(call: Call, name: Slug, body: Json<Value>) -> Result<Response, Problem> {
    let promotion: Promotion = read_in_zone(&call, body.value).await?;
    if promotion.name != name {
        return Err(Problem::at(
            Code::InvalidValue,
            "/name",
            format!("the name must match the promotion in the path: {name}"),
        ));
    }
    let expected =
        if call.headers.contains_key(IF_MATCH) { expected_revision(&call.headers)? } else { IfMatch::Any };
    Ok(save_promotion(&call, promotion, expected, body.fingerprint).await?.no_content())
}
