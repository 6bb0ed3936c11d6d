//! Sales. They have no record of their own: a sale is the price rules that share a name and a period.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::{Code, Timestamp};
use shopnode_api_types::catalog::{MAX_CHANGED_PRODUCTS, ProductView};
use shopnode_api_types::pricing::{PromotionState, PromotionsQuery};
use shopnode_gateway::Problem;
use shopnode_sql::Lane;
use shopnode_sql::lists::{Sale, SalesQuery, sales};

use crate::kit::{Page, keyed};

const MAX_SALES: usize = 100;

fn state(from: Option<Timestamp>, until: Option<Timestamp>, now: Timestamp) -> PromotionState {
    match (from, until) {
        (_, Some(until)) if until <= now => PromotionState::Ended,
        (Some(from), _) if now < from => PromotionState::Scheduled,
        _ => PromotionState::Active,
    }
}

fn row(sale: &Sale, now: Timestamp) -> Value {
    json!({
        "rule": {"list": sale.list, "from": sale.from, "until": sale.until, "price": sale.lowest},
        "highest": sale.highest, "state": state(sale.from, sale.until, now),
        "count": sale.product_count, "products": sale.products,
    })
}

/// Returns the sales that match the filters of the list of discounts. Only its first page has any.
pub async fn matching(page: &Page, query: &PromotionsQuery, now: Timestamp) -> Result<Value, Problem> {
    let name = match query.q.as_deref() {
        Some(words) => Slug::derive(words).map(|name| name.to_string()),
        None => Some(String::new()),
    };
    let mut found = Vec::new();
    let mut problem = None;
    if let Some(name) = name.filter(|_| query.cursor.is_none()) {
        let query = SalesQuery {
            name,
            state: query.state,
            now,
            currency: page.settings.currency,
            most_sales: MAX_SALES + 1,
            most_products: MAX_CHANGED_PRODUCTS,
        };
        match page.call.query(Lane::Quick, move |db| sales(db, &query)).await {
            Ok(read) => found = read.value,
            // The other discounts are listed while the read model is not ready.
            Err(refused) if matches!(refused.code(), Code::ReadModelUnavailable | Code::IndexNotReached) => {
                problem = Some(keyed(refused.detail()));
            }
            Err(refused) => return Err(refused),
        }
    }
    let rows = Vec::from_iter(found.iter().take(MAX_SALES).map(|sale| row(sale, now)));
    let is_partial = found.len() > MAX_SALES;
    Ok(json!({"rows": rows, "is_partial": is_partial, "problem": problem, "most": MAX_CHANGED_PRODUCTS}))
}

/// Returns the running and the scheduled sales of a product, each in its first currency.
pub fn of_product(product: &ProductView, now: Timestamp) -> Value {
    let mut found = BTreeMap::new();
    for rule in product.variants.iter().flat_map(|variant| &variant.details.price_rules) {
        if !rule.is_public() || state(rule.from, rule.until, now) == PromotionState::Ended {
            continue;
        }
        let sale = found.entry((&rule.list, rule.from, rule.until)).or_insert_with(|| Sale {
            list: rule.list.clone(),
            from: rule.from,
            until: rule.until,
            lowest: rule.price,
            highest: rule.price.amount,
            product_count: 1,
            products: vec![product.id],
        });
        if sale.lowest.currency == rule.price.currency {
            sale.lowest.amount = sale.lowest.amount.min(rule.price.amount);
            sale.highest = sale.highest.max(rule.price.amount);
        }
    }
    json!(Vec::from_iter(found.values().take(MAX_SALES).map(|sale| row(sale, now))))
}
