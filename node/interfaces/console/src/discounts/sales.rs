//! Sales. They have no record of their own: a sale is the price rules that share a name and a period.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::{Value, json};
use shop::Timestamp;
use shop::catalog::{Skus, Slug};
use shop::ids::ProductId;
use shop::pricing::PriceRule;
use shopnode_api_types::catalog::{MAX_CHANGED_PRODUCTS, ProductView};
use shopnode_api_types::pricing::{PromotionState, PromotionsQuery};
use storage::{Fault, Read, Span, View};

const MAX_VARIANTS: usize = 50_000;
const MAX_SALES: usize = 100;

#[derive(Serialize)]
struct Sale {
    /// The rule with the lowest price in the first currency.
    rule: PriceRule,
    /// The highest price in that currency.
    highest: i64,
    state: PromotionState,
    products: BTreeSet<ProductId>,
}

type Sales = BTreeMap<(Slug, Option<Timestamp>, Option<Timestamp>), Sale>;

fn state(rule: &PriceRule, now: Timestamp) -> PromotionState {
    match (rule.from, rule.until) {
        (_, Some(until)) if until <= now => PromotionState::Ended,
        (Some(from), _) if now < from => PromotionState::Scheduled,
        _ => PromotionState::Active,
    }
}

fn add(sales: &mut Sales, product: ProductId, rule: &PriceRule, state: PromotionState) {
    let first = || Sale { rule: rule.clone(), highest: 0, state, products: BTreeSet::new() };
    let sale = sales.entry((rule.list.clone(), rule.from, rule.until)).or_insert_with(first);
    sale.products.insert(product);
    if sale.rule.price.currency == rule.price.currency {
        sale.rule.price.amount = sale.rule.price.amount.min(rule.price.amount);
        sale.highest = sale.highest.max(rule.price.amount);
    }
}

/// Returns the sales that match the filters of the list of discounts. Only its first page has any.
pub fn matching(view: &View<'_>, query: &PromotionsQuery, now: Timestamp) -> Result<Value, Fault> {
    let words = query.q.as_deref().map(Slug::derive);
    let has_words = |name: &Slug| match &words {
        Some(words) => words.as_ref().is_some_and(|words| name.as_str().contains(words.as_str())),
        None => true,
    };
    let mut sales = Sales::new();
    let mut is_partial = false;
    for (scanned, entry) in view.scan::<Skus>(Span::all()).take_while(|_| query.cursor.is_none()).enumerate()
    {
        if scanned == MAX_VARIANTS || sales.len() >= MAX_SALES {
            is_partial = true;
            break;
        }
        let (_, record) = entry?;
        for rule in record.details.price_rules.iter().filter(|rule| rule.is_public() && has_words(&rule.list))
        {
            let state = state(rule, now);
            if query.state.is_none_or(|wanted| wanted == state) {
                add(&mut sales, record.product, rule, state);
            }
        }
    }
    Ok(
        json!({"rows": Vec::from_iter(sales.into_values()), "is_partial": is_partial, "most": MAX_CHANGED_PRODUCTS}),
    )
}

/// Returns the running and the scheduled sales of a product.
pub fn of_product(product: &ProductView, now: Timestamp) -> Value {
    let mut sales = Sales::new();
    for rule in product.variants.iter().flat_map(|variant| &variant.details.price_rules) {
        let state = state(rule, now);
        if rule.is_public() && state != PromotionState::Ended {
            add(&mut sales, product.id, rule, state);
        }
    }
    json!(Vec::from_iter(sales.into_values().take(MAX_SALES)))
}
