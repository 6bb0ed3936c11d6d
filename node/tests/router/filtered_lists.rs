//! The lists whose candidates the read model names.

use std::time::Duration;

use serde_json::{Value, json};
use shop::Money;
use shop::payment::IssueGiftCard;
use shop::payment::gift_card::GiftCode;
use shopnode_api_types::pricing::put_promotion;

use crate::Harness;

/// Returns one field of each item, from pages of one item each. No page but the only one may be empty.
async fn listed(harness: &Harness, list: &str, pointer: &str) -> Value {
    let mut fields = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = harness.admin(&format!("GET /admin/v1/{list}&limit=1{cursor}"), &[], "").await.expect(200);
        let field = page["data"][0].pointer(pointer).cloned();
        assert!(field.is_some() || cursor.is_empty(), "{list}");
        fields.extend(field);
        let Some(next) = page["next_cursor"].as_str() else { return fields.into() };
        cursor = format!("&cursor={next}");
    }
}

fn add_promotion(harness: &Harness, name: &str, until: Option<&str>) {
    let promotion = json!({
        "name": name, "code": name, "kind": "order_percentage", "percent": "10", "max_uses": 1, "until": until,
    });
    harness.run(put_promotion(serde_json::from_value(promotion).unwrap()).unwrap());
}

#[tokio::test]
async fn a_page_is_filled_behind_candidates_that_do_not_match() {
    let harness = Harness::new();
    for number in 0..110 {
        let until = [3, 105].contains(&number).then_some("2020-01-01T00:00:00Z");
        add_promotion(&harness, &format!("off-{number:03}"), until);
    }
    let ended = listed(&harness, "promotions?status=ended", "/promotion/name").await;
    assert_eq!(ended, json!(["off-003", "off-105"]));
}

#[tokio::test]
async fn gift_cards_and_articles_keep_their_order() {
    let harness = Harness::new();
    for (amount, ending) in [(1, "ABCD"), (2, "EFGH"), (3, "ABCD")] {
        let code = GiftCode { hash: format!("{amount:064}"), ending: ending.into() };
        harness.run(IssueGiftCard {
            code,
            amount: Money::new(amount, "EUR".parse().unwrap()),
            expires_at: None,
        });
    }
    for sort in ["created_at", "-created_at"] {
        let mut expected = listed(&harness, &format!("gift-cards?sort={sort}"), "/amount/amount").await;
        expected.as_array_mut().unwrap().retain(|amount| *amount != 2);
        assert_eq!(
            listed(&harness, &format!("gift-cards?sort={sort}&ending=abcd"), "/amount/amount").await,
            expected
        );
    }
    for (slug, year, tag) in [("a", 2021, "Tea"), ("b", 2022, "Green tea"), ("c", 2020, "tea")] {
        let time = format!("{year}-01-01T00:00:00Z");
        let article = json!({"title": slug, "body": "News", "tags": [tag], "published_at": time});
        harness
            .admin(&format!("PUT /admin/v1/articles/news/{slug}"), &[], &article.to_string())
            .await
            .expect(201);
    }
    assert_eq!(listed(&harness, "articles?tag=TEA", "/slug").await, json!(["a", "c"]));
    assert_eq!(listed(&harness, "articles?tag=green", "/slug").await, json!([]));
}

#[tokio::test]
async fn the_state_answers_while_the_read_model_cannot() {
    let harness = Harness::new();
    harness.app.read_model.stop(Duration::ZERO);
    add_promotion(&harness, "spring", None);
    add_promotion(&harness, "winter", None);
    assert_eq!(listed(&harness, "promotions?q=inte", "/promotion/name").await, json!(["winter"]));
}
