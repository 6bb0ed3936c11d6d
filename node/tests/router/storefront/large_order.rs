//! The life of an order of 500 lines. Positions above 255 do not fit into the byte that they once had.

use serde_json::json;
use shop::ids::OrderId;
use shop::order::CancelUnits;
use shopnode_gateway::testing::TestResponse;
use shopnode_theme::format::encoded;
use shopnode_workers::email::testing::emails;

use super::subscribers::get;
use super::{Shop, between, euros, has, quick_order};
use crate::console_forms::owner;
use crate::pages::Browser;

/// As long as a SKU can be.
fn sku(line: usize) -> String {
    format!("PART-{line:059}")
}

/// Line `n` costs `10 * (n + 1)` cents, and has 10 units in stock.
async fn open(title: &str) -> Shop {
    let shop = Shop::with(|config| {
        config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok();
        config.rate_limit.enabled = false;
    })
    .await;
    let variant = |line: usize| json!({"sku": sku(line), "options": {"Size": format!("No{line}")}, "prices": [euros(10 * (line as i64 + 1))]});
    for first in (0..500).step_by(10) {
        let variants = Vec::from_iter((first..first + 10).map(variant));
        shop.sell(json!({"title": title, "slug": format!("part-{first}"), "options": ["Size"], "images": shop.tea["images"], "variants": variants})).await;
    }
    (0..500).for_each(|line| shop.stock(&sku(line), 10));
    shop
}

/// Sends a form of the console with all its inputs, as a browser does.
pub(super) async fn submit(
    browser: &mut Browser<'_>,
    page: &str,
    name: &str,
    typed: &[(&str, &str)],
) -> TestResponse {
    let attribute = |tag: &str, name: &str| {
        let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
        Some(rest.split('"').next()?.replace("&quot;", "\"").replace("&#x2f;", "/"))
    };
    let id = format!("id=\"form-{name}\"");
    let form = page.split("<form").find(|form| form.contains(&id)).unwrap().split("</form>").next().unwrap();
    let mut fields =
        Vec::from_iter(typed.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    for tag in form.split('<').filter(|tag| tag.starts_with("input") || tag.starts_with("select")) {
        let is_sent =
            tag.contains(" checked") || !(tag.contains("\"checkbox\"") || tag.contains("\"radio\""));
        let name = attribute(tag, "name").filter(|name| is_sent && typed.iter().all(|(own, _)| own != name));
        fields.extend(name.map(|name| (name, attribute(tag, "value").unwrap_or_default())));
    }
    let names = Vec::from_iter(fields.iter().map(|(name, _)| encoded(name).to_string()));
    let pairs =
        Vec::from_iter(names.iter().zip(&fields).map(|(name, (_, value))| (name.as_str(), value.as_str())));
    browser.send(&attribute(form, "action").unwrap(), &pairs).await
}

#[tokio::test]
async fn it_is_pasted_bought_shipped_refunded_and_returned() {
    let shop = open(&"Long title ".repeat(18)).await;
    shop.admin("PATCH /admin/v1/storefront", json!({"identity": {"vat_id": "DE123456789"}})).await;
    shop.admin("PATCH /admin/v1/invoice-settings", json!({"issue_on": "payment"})).await;
    let mut ada = shop.browser();
    let list = String::from_iter((0..500).map(|line| format!("{}\t5\r\n", sku(line))));
    assert_eq!(ada.post(quick_order::PATH, &[("items", &list)]).await.status, 303);
    has(&ada.post(quick_order::PATH, &[("items", "TEA 1")]).await.text, &["Your cart is full"]);
    let cart = ada.page("/cart").await;
    let last = between(cart.split_once("No499").unwrap().1, "name=\"item\" value=\"", "\"");
    assert_eq!(ada.post("/cart/change", &[("item", last), ("quantity", "5")]).await.status, 303);
    ada.get("/discount/WELCOME").await;
    let checkout = ada.page("/checkout").await;
    let placed = ada.check_out("/checkout", &checkout, &[]).await;
    let link = placed.header("location").trim_end_matches("/pay");
    let id = between(link, "/orders/", "/");
    let api = format!("POST /admin/v1/orders/{id}");
    let console = format!("/console/orders/{id}");
    shop.admin(&format!("{api}/mark-paid"), json!({})).await;

    let invoice = get(&shop, "invoices").await["data"][0].take();
    assert_eq!(invoice["total"], euros(5 * 9 * (1..=500).sum::<i64>()));
    let document = format!("GET /admin/v1/invoices/{}", invoice["id"].as_str().unwrap());
    assert_eq!(
        shop.harness.admin(&format!("{document}/pdf"), &[], "").await.header("content-type"),
        "application/pdf"
    );
    has(&shop.harness.admin(&format!("{document}/xml"), &[], "").await.text, &[&sku(499)]);
    let (mut staff, _) = owner(&shop.harness, "owner@example.com").await;
    for path in
        [format!("/console/orders/print?orders={id}"), format!("{console}/items"), format!("{console}/price")]
    {
        has(&staff.page(&path).await, &["No499"]);
    }
    let two = json!([{"line": 300, "quantity": 1}, {"line": 499, "quantity": 1}]);
    shop.admin(&format!("{api}/fulfilments"), json!({"lines": two})).await;
    let page = staff.page(&console).await;
    assert_eq!(submit(&mut staff, &page, "ship", &[]).await.status, 303);

    shop.admin(&format!("{api}/refunds"), json!({"lines": two})).await;
    shop.admin(&format!("{api}/returns"), json!({"lines": two, "receive": {}, "refund": {}})).await;
    for (form, first, second) in
        [("refund", "shipped/=300", "shipped/=499"), ("return", "units/=300", "units/=499")]
    {
        let page = staff.page(&format!("{console}/{form}")).await;
        let preview = submit(&mut staff, &page, form, &[(first, "1"), (second, "1")]).await.text;
        let amount = between(&preview, "name=\"_confirmed\" value=\"", "\"");
        assert_eq!(submit(&mut staff, &preview, form, &[("_confirmed", amount)]).await.status, 303, "{form}");
    }
    let order = get(&shop, &format!("orders/{id}")).await;
    let refunds = Vec::from_iter(order["refunds"].as_array().unwrap().iter().map(|refund| &refund["amount"]));
    assert_eq!(refunds, [&euros(9 * (301 + 500)); 4]);

    has(&ada.page(&format!("{link}/withdrawal")).await, &["units-499"]);
    has(&ada.page(&format!("{link}/return")).await, &["units-499"]);
    let all = Vec::from_iter((0..500).map(|line| format!("units-{line}=1&reason-{line}=not_as_described")));
    assert_eq!(ada.send(&format!("POST {link}/return"), &all.join("&")).await.status, 303);
    has(&ada.page(link).await, &["No499"]);
    let app = &shop.harness.app;
    let sent = app.read_now(|view| Ok(emails(view, app.clock.now()))).unwrap().value;
    has(&sent.iter().find(|email| email.subject.ends_with("confirmed")).unwrap().html, &["No499"]);
}

#[tokio::test]
async fn an_order_without_room_to_grow_is_refused() {
    let shop = open(&"🔩".repeat(200)).await;
    let lines = Vec::from_iter((0..500).map(|line| json!({"sku": sku(line), "quantity": 1})));
    let address =
        json!({"name": "Ada", "line1": "Weg 3", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let body =
        json!({"currency": "EUR", "email": "ada@example.com", "lines": lines, "shipping_address": address})
            .to_string();
    has(
        &shop.harness.admin("POST /store/v1/orders", &["idempotency-key: a"], &body).await.text,
        &["split it"],
    );
}

#[test]
fn a_released_command_keeps_its_bytes_whichever_line_it_names() {
    let cancel = |line| CancelUnits { order: OrderId([1; 16]), lines: vec![(line, 2)] };
    let released = storage::encode(&(OrderId([1; 16]), vec![(255_u8, 2_u32)])).unwrap();
    assert_eq!(storage::decode::<CancelUnits>(&released).unwrap(), cancel(255));
    assert_eq!(storage::encode(&cancel(255)).unwrap(), released);
    assert_eq!(storage::since::needed_version(&cancel(256)), 10);
}
