//! Routes for promotions and price rules. Reading them needs `catalog:write` too: storefronts have `catalog:read`, and
//! must not learn codes.

use axum::response::Response;
use serde_json::Value;
use shop::Code;
use shop::catalog::Slug;
use shop::pricing::DeletePromotion;
use shop::pricing::promotion::{Promotion, Promotions, uses};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::pricing::put_promotion;
use shopnode_api_types::pricing::{PricesInput, PromotionView, RulesQuery, VariantPrices};
use shopnode_gateway::{Call, Json, PathId, Policy, Problem, Query, Routes};
use storage::Read;
use utoipa_axum::routes;

use super::zone::{read_in_zone, with_zone};

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::CatalogWrite);
    routes
        .add(routes!(list), policy)
        .add(routes!(get), policy)
        .add(routes!(put), policy)
        .add(routes!(delete), policy)
        .add(routes!(list_prices), policy)
        .add(routes!(put_prices), policy)
}

/// Lists the promotions by name.
#[utoipa::path(
    get, path = "/admin/v1/promotions", tag = "pricing", operation_id = "list_promotions",
    params(RulesQuery),
    responses((status = 200, description = "Promotions", body = Page<PromotionView>))
)]
async fn list(call: Call, Query(query): Query<RulesQuery>) -> Result<Response, Problem> {
    let seen = call.read(move |view| Ok(query.promotions(view)?)).await?;
    with_zone(&call, seen.answer()?).await
}

/// Returns a promotion and its usage.
#[utoipa::path(
    get, path = "/admin/v1/promotions/{name}", tag = "pricing", operation_id = "get_promotion",
    params(("name" = Slug, Path)),
    responses((status = 200, description = "The promotion", body = PromotionView))
)]
async fn get(call: Call, PathId(name): PathId<Slug>) -> Result<Response, Problem> {
    let seen = call.read_records(|view| {
        let missing = || Problem::new(Code::NotFound, format!("promotion {name} not found"));
        Ok(PromotionView {
            promotion: view.get::<Promotions>(&name)?.ok_or_else(missing)?,
            uses: uses::of(view, &name)?,
        })
    });
    let response = seen.await?.answer()?;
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
    Ok(call.execute(put_promotion(promotion)?, body.fingerprint).await?.no_content())
}

/// Deletes a promotion. Orders keep their discounts.
#[utoipa::path(
    delete, path = "/admin/v1/promotions/{name}", tag = "pricing", operation_id = "delete_promotion",
    params(("name" = Slug, Path)),
    responses((status = 204, description = "The promotion was deleted"))
)]
async fn delete(call: Call, PathId(name): PathId<Slug>) -> Result<Response, Problem> {
    Ok(call.execute(DeletePromotion { name }, call.no_body()).await?.no_content())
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
