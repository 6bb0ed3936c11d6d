//! Routes for promotions and price rules. Reading them needs `catalog:write` too: storefronts have `catalog:read`, and
//! must not learn codes.

use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, IF_MATCH};
use serde_json::Value;
use shop::Code;
use shop::catalog::Slug;
use shop::pricing::promotion::Promotion;
use shop::user::Scope;
use shopnode_api_types::pricing::{
    CodesInput, GeneratedCodes, PricesInput, PromotionView, PromotionsQuery, RulesQuery, VariantPrices,
};
use shopnode_api_types::{IfMatch, Page};
use shopnode_app::pricing::promotions::{self, codes_csv, delete_promotion, find_promotion, save_promotion};
use shopnode_gateway::{
    Call, Field, INDEX, Json, PathId, Policy, Problem, Query, Routes, expected_revision, routes,
};

use super::zone::{read_in_zone, with_zone};

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::CatalogWrite);
    routes
        .add(routes!(list), policy)
        .add(routes!(get), policy)
        .add(routes!(put), policy.looks_at(&[Field::Revision]))
        .add(routes!(delete), policy)
        .add(routes!(generate_codes), policy)
        .add(routes!(export_codes), policy)
        .add(routes!(delete_codes), policy)
        .add(routes!(list_prices), policy)
        .add(routes!(put_prices), policy)
}

/// Lists the promotions by name.
///
/// With a filter, a page can be empty and still have a next page.
#[utoipa::path(
    get, path = "/admin/v1/promotions", tag = "pricing", operation_id = "list_promotions",
    params(PromotionsQuery),
    responses((status = 200, description = "Promotions", body = Page<PromotionView>))
)]
async fn list(call: Call, Query(query): Query<PromotionsQuery>) -> Result<Response, Problem> {
    let now = call.app.clock.now();
    let seen = call.read(move |view| Ok(query.promotions(view, now)?)).await?;
    with_zone(&call, seen.answer()?).await
}

/// Returns a promotion and its usage.
#[utoipa::path(
    get, path = "/admin/v1/promotions/{name}", tag = "pricing", operation_id = "get_promotion",
    params(("name" = Slug, Path)),
    responses((status = 200, description = "The promotion", body = PromotionView))
)]
async fn get(call: Call, PathId(name): PathId<Slug>) -> Result<Response, Problem> {
    let response = find_promotion(&call, &name).await?.answer()?;
    with_zone(&call, response).await
}

/// Creates or replaces a promotion.
///
/// The usage recorded under its name is preserved. If the shop has set `time_zone`, `from` and `until` also accept a
/// date, or a time without an offset.
#[utoipa::path(
    put, path = "/admin/v1/promotions/{name}", tag = "pricing", operation_id = "put_promotion",
    params(("name" = Slug, Path)),
    request_body = Promotion,
    responses((status = 204, description = "The promotion applies from the next order on"))
)]
async fn put(call: Call, PathId(name): PathId<Slug>, body: Json<Value>) -> Result<Response, Problem> {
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

/// Deletes a promotion with its single-use codes. Orders keep their discounts.
#[utoipa::path(
    delete, path = "/admin/v1/promotions/{name}", tag = "pricing", operation_id = "delete_promotion",
    params(("name" = Slug, Path)),
    responses((status = 204, description = "The promotion was deleted"))
)]
async fn delete(call: Call, PathId(name): PathId<Slug>) -> Result<Response, Problem> {
    Ok(delete_promotion(&call, name).await?.no_content())
}

/// Generates codes for a promotion with `single_use_codes`.
///
/// Each code is valid for one order. A promotion can have up to 100,000.
#[utoipa::path(
    post, path = "/admin/v1/promotions/{name}/codes", tag = "pricing", operation_id = "generate_promotion_codes",
    params(("name" = Slug, Path)),
    request_body = CodesInput,
    responses((status = 200, description = "The new codes", body = GeneratedCodes))
)]
async fn generate_codes(
    call: Call,
    PathId(name): PathId<Slug>,
    body: Json<CodesInput>,
) -> Result<Response, Problem> {
    let (done, codes) = promotions::generate_codes(&call, name, &body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &codes)
}

/// Exports the single-use codes of a promotion as CSV.
///
/// The status of a code is `unused`, `held` by an unpaid order, or `used`.
#[utoipa::path(
    get, path = "/admin/v1/promotions/{name}/codes", tag = "pricing", operation_id = "export_promotion_codes",
    params(("name" = Slug, Path)),
    responses((status = 200, description = "The file", body = String, content_type = "text/csv"))
)]
async fn export_codes(call: Call, PathId(name): PathId<Slug>) -> Result<Response, Problem> {
    let csv = codes_csv(&call, &name).await?;
    let headers = [(CONTENT_TYPE, "text/csv; charset=utf-8"), (CACHE_CONTROL, "no-store")];
    Ok((headers, [(INDEX, csv.index.to_string())], csv.value).into_response())
}

/// Deletes all single-use codes of a promotion. Orders keep their discounts.
#[utoipa::path(
    delete, path = "/admin/v1/promotions/{name}/codes", tag = "pricing", operation_id = "delete_promotion_codes",
    params(("name" = Slug, Path)),
    responses((status = 204, description = "The codes were deleted"))
)]
async fn delete_codes(call: Call, PathId(name): PathId<Slug>) -> Result<Response, Problem> {
    Ok(promotions::delete_codes(&call, name).await?.no_content())
}

/// Lists the variants that have price rules.
///
/// A page can be empty and still have a next page.
#[utoipa::path(
    get, path = "/admin/v1/prices", tag = "pricing", operation_id = "list_prices",
    params(RulesQuery),
    responses((status = 200, description = "Variants", body = Page<VariantPrices>))
)]
async fn list_prices(call: Call, Query(query): Query<RulesQuery>) -> Result<Response, Problem> {
    let seen = call.read(move |view| Ok(query.prices(view)?)).await?;
    with_zone(&call, seen.answer()?).await
}

/// Replaces the price rules of variants: sales, quantity pricing and price lists.
///
/// If the shop has set `time_zone`, `from` and `until` also accept a date, or a time without an offset.
#[utoipa::path(
    put, path = "/admin/v1/prices", tag = "pricing", operation_id = "put_prices",
    request_body = PricesInput,
    responses((status = 204, description = "The price rules apply from the next order on"))
)]
async fn put_prices(call: Call, body: Json<Value>) -> Result<Response, Problem> {
    let prices: PricesInput = read_in_zone(&call, body.value).await?;
    Ok(call.execute(prices.command()?, body.fingerprint).await?.no_content())
}
