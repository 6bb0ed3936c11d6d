//! The withdrawal function, and returns on an order's page.

use serde_json::{Value, json};
use shop::storefront::PublishTheme;

use super::{Shop, between, has};

const LINK: &str = "href=\"/withdrawal\">Withdraw from contract here";

impl Shop {
    /// Returns the page and the API's path of a paid order of one tea.
    pub(super) async fn paid_order(&self) -> (String, String) {
        let mut browser = self.browser();
        browser.add_tea().await;
        let checkout = browser.page("/checkout").await;
        let placed = browser.check_out("/checkout", &checkout, &[]).await;
        let page = placed.header("location").trim_end_matches("/pay").to_owned();
        let order = format!("/admin/v1/orders/{}", between(&page, "/orders/", "/"));
        self.admin(&format!("POST {order}/mark-paid"), json!({})).await;
        (page, order)
    }

    async fn read(&self, path: &str) -> Value {
        self.harness.admin(&format!("GET {path}"), &[], "").await.expect(200)
    }

    /// Returns the texts of the emails of a kind, newest first.
    pub(super) async fn emails(&self, kind: &str) -> Vec<String> {
        let mut texts = Vec::new();
        for mail in self.read("/admin/v1/notifications").await["data"].as_array().unwrap() {
            if mail["kind"] == kind {
                let found = self.read(&format!("/admin/v1/notifications/{}/text", mail["cause_seq"])).await;
                texts.push(found["text"].as_str().unwrap().to_owned());
            }
        }
        texts
    }
}

#[tokio::test]
async fn every_footer_has_the_link_until_it_is_switched_off() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    for path in ["/", "/checkout"] {
        assert_eq!(browser.page(path).await.matches(LINK).count(), 1, "{path}");
    }
    has(&browser.page("/de").await, &["href=\"/de/withdrawal\">Vertrag widerrufen<"]);
    let number = shop.push(&[("parts/footer.html", "<footer>Ours</footer>")]);
    shop.harness.run(PublishTheme { number: Some(number) });
    has(&browser.page("/cart").await, &["<footer>Ours", LINK]);
    assert_eq!(browser.page("/checkout").await.matches(LINK).count(), 1);

    shop.admin("PATCH /admin/v1/storefront", json!({"access": "password"})).await;
    has(&browser.page("/de/withdrawal").await, &[">Widerruf bestätigen</button>"]);
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "open", "withdrawal_function": "off"})).await;
    assert!(!browser.page("/cart").await.contains("/withdrawal"));
    assert_eq!(browser.get("/withdrawal").await.status, 404);
}

#[tokio::test]
async fn the_public_form_tells_nothing_and_only_staff_move_money() {
    let shop = Shop::open().await;
    shop.admin("PATCH /admin/v1/settings", json!({"time_zone": "Europe/Berlin"})).await;
    let (_, order) = shop.paid_order().await;
    let mut browser = shop.browser();
    let mut pages = Vec::new();
    for contract in ["#4711", "#1001", "#1001"] {
        let form = [
            ("nonce", "n"),
            ("name", "Ada win.example"),
            ("email", "Ada@example.com"),
            ("contract", contract),
        ];
        let page = browser.post("/withdrawal", &form).await.text;
        has(&page, &["We have received your withdrawal", "(Europe"]);
        pages.push(page.replace(between(&page, "Received on", "Full name"), "").replace(contract, ""));
    }
    assert_eq!(pages[0], pages[1]);
    let empty_part =
        [("name", "Ada"), ("email", "ada@example.com"), ("contract", "1001"), ("extent", "part")];
    assert_eq!(browser.post("/withdrawal", &empty_part).await.status, 422);

    let emails = shop.emails("withdrawal_received").await;
    assert_eq!(
        (emails.len(), shop.emails("new_withdrawal").await.len()),
        (2, 2),
        "a second click counts once"
    );
    has(&emails[0], &["Order: #1001", "Name: Ada win. example", "(Europe/Berlin)"]);
    assert!(!emails[1].contains("4711") && !emails[1].contains("Ada"), "{}", emails[1]);
    let found = shop.read("/admin/v1/withdrawals").await["data"][0].clone();
    assert_eq!((&found["proof"], &found["cancel_refund"]["amount"]), (&json!("email"), &json!(1_290)));
    assert_eq!(shop.read(&order).await["status"], "open");
    let shipped =
        shop.harness.admin(&format!("POST {order}/fulfilments"), &["idempotency-key: s"], "{}").await;
    assert_eq!(shipped.status, 409);

    let cancel = format!("POST /admin/v1/withdrawals/{}/cancel-items", found["id"].as_str().unwrap());
    assert_eq!(shop.harness.admin(&cancel, &["idempotency-key: c"], "{}").await.status, 204);
    assert_eq!(shop.read(&order).await["refunds"][0]["amount"]["amount"], 1_290);
    let open = shop.read("/admin/v1/withdrawals?status=open").await;
    assert_eq!(
        (&open["data"][0]["declaration"]["contract"], &open["data"][1]),
        (&json!("#4711"), &Value::Null)
    );
    shop.admin("POST /admin/v1/privacy/erase", json!({"email": "ada@example.com"})).await;
    assert!(!shop.read("/admin/v1/withdrawals").await.to_string().contains("Ada"));
}

#[tokio::test]
async fn a_guest_requests_and_cancels_a_return_and_then_withdraws() {
    let shop = Shop::open().await;
    let (page, order) = shop.paid_order().await;
    let mut browser = shop.browser();
    assert!(!browser.page(&page).await.contains("Return items"));
    shop.admin(&format!("POST {order}/fulfilments"), json!({})).await;
    let form = format!("{page}/return");
    has(&browser.post(&form, &[("units-0", "0")]).await.text, &["Choose a quantity"]);
    has(&browser.post(&form, &[("units-0", "2")]).await.text, &["Check the quantities"]);
    let requested = browser.post(&form, &[("units-0", "1"), ("reason-0", "damaged")]).await;
    assert_eq!(requested.header("location"), format!("{page}#returns"));
    let shown = browser.page(&page).await;
    has(&shown, &["Return 1001-R1", "We are reviewing your request", "1 × <bdi>Tea</bdi>"]);
    browser
        .post(
            &format!("{page}/cancel-return"),
            &[("return", between(&shown, "name=\"return\" value=\"", "\""))],
        )
        .await;

    let form = format!("{page}/withdrawal");
    has(&browser.page(&form).await, &["value=\"Ada\"", "value=\"ada@example.com\""]);
    let typed = [("name", "Ada"), ("email", "ada@example.com"), ("extent", "part"), ("units-0", "1")];
    has(&browser.post(&form, &typed).await.text, &["We have received your withdrawal", "1 × Tea"]);
    has(
        &browser.page(&page).await,
        &["This return is canceled", "You withdrew on", "1001-R2 in the parcel", "Weg 1"],
    );
    has(&shop.emails("withdrawal_received").await[0], &["these items: 1 x Tea", "Order: 1001"]);
}
