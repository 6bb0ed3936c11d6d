//! Ordering by pasting SKUs and quantities.

use serde_json::json;

use super::{Browser, Shop, between, euros, has};

pub(super) const PATH: &str = "/cart/quick-order";

async fn open() -> Shop {
    let shop = Shop::with(|config| config.rate_limit.enabled = false).await;
    for sku in ["BOLT", "BOLT 10", "NUT M8", "4711", "12", "007", "A,B", "PIPE 3/4\"", "BOX"] {
        shop.sell(
            json!({"title": format!("Item {sku}"), "variants": [{"sku": sku, "prices": [euros(100)]}]}),
        )
        .await;
    }
    let draft = json!({"title": "Secret", "status": "draft", "variants": [{"sku": "SECRET", "prices": [euros(100)]}]});
    shop.admin("POST /admin/v1/products", draft).await;
    shop
}

fn cart(browser: &Browser<'_>) -> String {
    let Some(cookie) = browser.cookies.get(shopnode_gateway::cookies::CART) else { return String::new() };
    let id = cookie.split('.').next().unwrap().parse().unwrap();
    let found = browser.shop.harness.app.read_now(|view| Ok(shop::cart::queries::get(view, id)?));
    let items = found.unwrap().value.unwrap().items;
    Vec::from_iter(items.iter().map(|item| format!("{}={}", item.sku, item.quantity))).join(" ")
}

#[tokio::test]
async fn a_list_is_read_as_people_paste_it() {
    let shop = open().await;
    for (text, expected) in [
        ("TEA\t2\r\nRed-M\t3\t\r\n\t\r\n", "TEA=2 Red-M=3"),
        ("tea,2\nred\u{2011}m; 3\rTEA\u{a0}4", "TEA=6 Red-M=3"),
        ("\u{feff}\"SKU\",\"Quantity\"\n\"A,B\",\"12.0\"\n\"PIPE 3/4\"\"\",1", "A,B=12 PIPE 3/4\"=1"),
        ("sep=;\nMenge;Name;Art.-Nr.;Preis\n12,00;\"a;b\";4711;3,50\n0;;TEA;8", "4711=12"),
        ("SKU\tName\tQty\nBOX\tBox\t\n\tTeas\t\nTEA\tTea\t2\nGONE\tOld\t0", "TEA=2"),
        ("BOX\t\nNUT M8;\nTEA 2;", "TEA=2"),
        (&format!("TEA 2\n{}BOX 1", "TEA 0\n".repeat(600)), "TEA=2 BOX=1"),
        ("Qty SKU\n12 4711", "4711=12"),
        ("| SKU | Qty |\n|---|---|\n| TEA | 2 |", "TEA=2"),
        ("NUT M8 5\nBOLT 10 3\nBOLT;10\nA,B,2", "NUT M8=5 BOLT 10=3 BOLT=10 A,B=2"),
        ("4711 12\n12 4711\n007,1", "4711=12 12=4711 007=1"),
        ("> 2 x TEA\n- BOX x3\n• 4× NUT M8\nBOLT - 5 pcs.\nRed-M: 6", "TEA=2 BOX=3 NUT M8=4 BOLT=5 Red-M=6"),
        ("TEA\t1 000\nBOX;1'200\nBOLT\t1,000.00\n12;1.000,00", "TEA=1000 BOX=1200 BOLT=1000 12=1000"),
    ] {
        let mut browser = shop.browser();
        let sent = browser.post(PATH, &[("items", text)]).await;
        assert_eq!(cart(&browser), expected, "{text}: {}", between(&sent.text, "", "<form method"));
    }
}

#[tokio::test]
async fn a_doubtful_line_is_named_and_nothing_is_added() {
    let shop = open().await;
    for (lines, cause) in [
        (&["TEA\t1,000", "TEA;1.000", "TEA 1,500"][..], "thousands or decimals"),
        (&["TEA 1.5", "TEA -2", "TEA 10001", "TEA", "NUT M8"], "whole number"),
        (&["BOLT 10", "12 x 4711"], "several ways"),
        (&["TEA,1,000", "TEA 2 500", "TEA\t2\t500", "TEA 2 boxes", "TEA 2 BOX 3", "Dear Ada,"], "header row"),
        (&["NONE 1", "SECRET 1", "7 1", "4712 12"], "No item with this SKU"),
        (&["BOX 10000"], "at most 10"),
    ] {
        for line in lines {
            let mut browser = shop.browser();
            let text = format!("\nBOX 1\n{line}");
            let sent = browser.post(PATH, &[("items", &text)]).await;
            assert_eq!((sent.status.as_u16(), cart(&browser)), (422, String::new()), "{line}");
            has(
                between(&sent.text, "id=\"items-error\"", "</form>"),
                &[&format!("Line 3: {line}"), cause, &format!(">\n{text}</textarea>")],
            );
        }
    }
    for (text, error) in [
        ("SKU,Qty\nTEA,1,000", "Line 2: TEA"),
        ("SKU,Name,Qty\nBOX,Box,1\nTEA,2", "Line 3: TEA"),
        ("BOX 1\nTEA 1.5;", "Line 2: TEA"),
        (&"TEA 0\n".repeat(5_001), "Line 5001: TEA"),
        ("<b> 1", "Line 1: &lt;b&gt; 1"),
        (&"TEA 1\n".repeat(501), "Line 501: TEA"),
    ] {
        has(&shop.browser().post(PATH, &[("items", text)]).await.text, &[error]);
    }
}

#[tokio::test]
async fn a_list_is_one_command_and_sending_it_again_doubles_nothing() {
    let shop = open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    for (text, expected) in [("BOX 2\nBOLT 3", "TEA=1 BOX=2 BOLT=3"), ("BOX 2\nBOLT 0", "TEA=1 BOX=2")] {
        let before = shop.harness.core.applied_now();
        assert_eq!(browser.post(PATH, &[("items", text)]).await.header("location"), "/cart");
        assert_eq!((cart(&browser).as_str(), shop.harness.core.applied_now()), (expected, before + 1));
    }
}

#[tokio::test]
async fn only_members_paste_and_their_rules_are_named() {
    let shop = super::subscribers::open().await;
    let rule = json!({"group": "trade", "min_quantity": 12, "max_quantity": 60, "step": 6});
    for (sku, details) in [
        ("CASE", json!({})),
        (
            "RING",
            json!({"line_fields": [{"key": "name", "label": "Name", "type": "text", "required": true}]}),
        ),
        ("SOON", json!({"available_from": "2999-01-01T00:00:00Z"})),
    ] {
        let variant = json!({"sku": sku, "prices": [euros(100)], "details": {"quantity_rules": [rule]}});
        shop.sell(json!({"title": sku, "details": details, "variants": [variant]})).await;
    }
    shop.admin(
        "PATCH /admin/v1/settings",
        json!({"hidden_from_public": "products", "wholesale_groups": ["trade"]}),
    )
    .await;
    let mut ada = crate::pages::Browser::signed_in(&shop.harness, "ada@example.com").await;
    let known = ada.send(PATH, &[("items", "CASE 1")]).await;
    let unknown = ada.send(PATH, &[("items", "NONE 1")]).await;
    assert_eq!((known.status.as_u16(), known.text), (403, unknown.text));
    shop.admin("PATCH /admin/v1/customers/ada@example.com", json!({"terms": {"group": "trade"}})).await;
    has(&ada.page("/cart").await, &[PATH]);
    for (text, cause) in [
        ("CASE 6", "minimum quantity of this item is 12"),
        ("CASE 13", "multiples of 6"),
        ("CASE 60\nCASE 6", "at most 60"),
        ("RING 12", "needs further details"),
        ("SOON 12", "not on sale yet"),
    ] {
        has(&ada.send(PATH, &[("items", text)]).await.text, &[cause]);
    }
    assert_eq!(ada.send(PATH, &[("items", "CASE 5\nCASE 7")]).await.status, 303);
}
