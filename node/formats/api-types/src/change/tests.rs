use serde_json::{Value, json};
use shop::catalog::fixtures::with_variants;

use super::RecordChange;
use super::subject::{product_document, products_to_compare};

fn fields(before: &Value, after: &Value) -> Value {
    json!(RecordChange::new("product", String::new(), String::new(), before, after).fields)
}

#[test]
fn a_new_variant_shows_only_its_price_and_money_is_one_field() {
    let price = |amount| json!({"amount": amount, "currency": "EUR"});
    let before = json!({"variants": {"A": {"details": {"cost": price(1)}}}});
    let new = json!({"prices": [price(3)], "backorder": "refuse"});
    let after = json!({"variants": {"A": {"details": {"cost": price(2)}}, "B": new}});
    let expected = json!([
        {"path": ["variants", "A", "details", "cost"], "before": price(1), "after": price(2)},
        {"path": ["variants", "B", "prices"], "before": null, "after": [price(3)]},
    ]);
    assert_eq!(fields(&before, &after), expected);
}

#[test]
fn a_comparison_of_products_needs_only_the_variants_that_differ() {
    let mut before = with_variants(9);
    before.variants[2].sku = "currency".parse().unwrap();
    let mut repriced = before.clone();
    repriced.variants[2].prices[0].amount = 1;
    repriced.variants[7].prices[0].amount = 2;
    let mut reordered = repriced.clone();
    reordered.variants.swap(0, 1);
    for (after, needed) in [(repriced, 2), (reordered, 9)] {
        let [old, new] = products_to_compare(before.clone(), after.clone());
        assert_eq!(new["variants"].as_object().unwrap().len(), needed);
        assert_eq!(fields(&old, &new), fields(&product_document(before.clone()), &product_document(after)));
    }
}

#[test]
fn a_long_text_is_cut_around_its_difference() {
    let text = |word| json!({"body": format!("{} {word} {}", "ä".repeat(900), "z".repeat(900))});
    let found = fields(&text("old"), &text("new"));
    for (side, word) in [("before", " old "), ("after", " new ")] {
        let excerpt = found[0][side].as_str().unwrap();
        assert!(excerpt.contains(word) && excerpt.chars().count() == 302, "{excerpt}");
    }
}

#[test]
fn a_shorter_list_shows_only_the_removed_item() {
    let austria = json!({"area": "AT"});
    let belgium = json!({"area": "BE"});
    let found = fields(&json!({"rates": [austria, belgium]}), &json!({"rates": [belgium]}));
    assert_eq!(found, json!([{"path": ["rates"], "before": austria, "after": null}]));
}
