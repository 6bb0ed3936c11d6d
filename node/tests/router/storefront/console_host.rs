//! The console on a host name of its own.

use serde_json::json;
use shop::oauth::SHOPCTL;
use shop::staff::{self, AcceptInvitation, InviteMember};
use shop::user::Scopes;
use shop::{Outcome, Private};

use super::{Shop, between, has};

const CONSOLE: &str = "https://admin.shop.example";
const OWN_PAGE: &str = "sec-fetch-site: same-origin";
const FORM: &str = "content-type: application/x-www-form-urlencoded";

impl Shop {
    pub(super) async fn with_console_host() -> Shop {
        Shop::with(|config| config.http.console_url = CONSOLE.parse().ok()).await
    }

    pub(super) fn cookie_of_owner(&self) -> String {
        let personal = Private(staff::Personal { email: "eve@example.com".into(), name: None });
        let by = Scopes::EVERY;
        let role = "owner".into();
        let secret_sha256 = [1; 32];
        self.harness.run(InviteMember { by, personal, role, secret_sha256, mail: None });
        let joined = self.harness.run(AcceptInvitation {
            secret_sha256,
            password_hash: "hash".into(),
            sealed_totp: vec![1],
            step: 1,
            recovery_codes: Vec::new(),
            user_agent: Private("Browser".into()),
        });
        let Outcome::Staff(staff::Outcome::SignedIn { session, .. }) = joined else { panic!("{joined:?}") };
        format!("cookie: __Host-staff={}", self.harness.app.keys.staff.session_token(session))
    }
}

#[tokio::test]
async fn staff_s_cookie_counts_only_in_the_console_s_own_requests() {
    let shop = Shop::with_console_host().await;
    let harness = &shop.harness;
    let cookie = shop.cookie_of_owner();
    let read = format!("GET {CONSOLE}/admin/v1/settings");
    harness.call(&read, &[&cookie, OWN_PAGE], "").await.expect(200);
    harness
        .call(&read, &[&cookie, "sec-fetch-site: same-site", "sec-fetch-dest: empty"], "")
        .await
        .expect(401);
    harness.call("GET /admin/v1/settings", &[&cookie, OWN_PAGE], "").await.expect(401);
    harness.admin("GET /admin/v1/settings", &[], "").await.expect(200);
    has(harness.call("GET /", &[&cookie], "").await.header("set-cookie"), &["__Host-staff=;", "Max-Age=0"]);

    let invite = format!("POST {CONSOLE}/admin/v1/staff");
    let body = r#"{"email": "a@example.com", "role": "owner"}"#;
    let from_shop = harness.call(&invite, &[&cookie, "origin: https://shop.example"], body).await;
    assert_eq!(from_shop.verdict().1, "cross_site");
    let invited = harness.call(&invite, &[&cookie, &format!("origin: {CONSOLE}")], body).await.expect(201);
    assert!(invited["url"].as_str().unwrap().starts_with(CONSOLE));
    let sign_in = json!({"email": "eve@example.com", "password": "correct horse battery", "code": "123456"});
    has(&harness.call("POST /admin/v1/session", &[OWN_PAGE], &sign_in.to_string()).await.text, &[CONSOLE]);
}

#[tokio::test]
async fn each_host_serves_only_its_own_pages() {
    let shop = Shop::with_console_host().await;
    let get = async |url: &str| shop.harness.call(&format!("GET {url}"), &["accept: text/html"], "").await;
    let script =
        format!("/assets/theme/{}", between(&get("/products/tea").await.text, "src=\"/assets/theme/", "\""));
    for path in ["/products/tea", "/de/products/tea", &script] {
        get(path).await;
        has(get(path).await.header("cache-status"), &["hit"]);
        assert_eq!(
            get(&format!("{CONSOLE}{path}")).await.header("location"),
            format!("https://shop.example{path}")
        );
    }
    for path in ["/console/nothing", "/assets/nothing", "/device", "/oauth/authorize"] {
        let page = get(&format!("{CONSOLE}{path}")).await.text;
        assert!(page.contains("<h1>") && !page.contains("/assets/theme/"), "{path}: {page}");
    }
    assert_eq!(get(&format!("{CONSOLE}{}", shop.tea["images"][0].as_str().unwrap())).await.status, 200);
    assert_eq!(
        get("/console/orders?q=Müller").await.header("location"),
        format!("{CONSOLE}/console/orders?q=M%C3%BCller")
    );
    assert_eq!(get(&format!("{CONSOLE}/")).await.header("location"), "/console");
    assert_eq!(get("/console/orders?q=1").await.header("location"), format!("{CONSOLE}/console/orders?q=1"));
    has(&get("https://backend.example/console").await.text, &["Host header"]);
    shop.harness.call("POST /console/login", &[OWN_PAGE, FORM], "").await.expect(404);
}

#[tokio::test]
async fn staff_sign_in_for_apps_at_the_console() {
    let shop = Shop::with_console_host().await;
    let harness = &shop.harness;
    let cookie = shop.cookie_of_owner();
    let begin = format!("client_id={SHOPCTL}&scope=%2A");
    let device = harness.call("POST /oauth/device_authorization", &[FORM], &begin).await.expect(200);
    let authorize = format!(
        "/oauth/authorize?{begin}&redirect_uri=http://127.0.0.1:4000/callback&response_type=code&code_challenge={}&code_challenge_method=S256",
        "A".repeat(43)
    );
    let device = format!("/device?user_code={}", device["user_code"].as_str().unwrap());
    for path in [authorize.as_str(), &device, "/oauth/logout"] {
        let moved = harness.call(&format!("GET {path}"), &[&cookie], "").await;
        assert!(moved.header("location").starts_with(CONSOLE), "{moved:?}");
        let page = harness.call(&format!("GET {}", moved.header("location")), &[&cookie], "").await;
        assert!(
            page.text.contains("name=\"answer\"") || page.header("location").contains("callback?code="),
            "{page:?}"
        );
    }
}

#[tokio::test]
async fn the_console_s_links_open_a_closed_storefront_while_the_session_lasts() {
    let shop = Shop::with_console_host().await;
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "password"})).await;
    let mut browser = shop.browser();
    let cookie = shop.cookie_of_owner();
    let link = shop.harness.call(&format!("GET {CONSOLE}/products/tea"), &[&cookie, OWN_PAGE], "").await;
    browser.get(&link.header("location").replace("&next", "x&next")).await;
    assert_eq!(browser.get("/products/tea").await.status, 303);
    assert_eq!(browser.get(link.header("location")).await.header("location"), "/products/tea");
    browser.page("/products/tea").await;
    shop.harness
        .call(&format!("DELETE {CONSOLE}/admin/v1/session"), &[&cookie, OWN_PAGE], "")
        .await
        .expect(204);
    assert_eq!(browser.get("/products/tea").await.status, 303);
}

#[tokio::test]
async fn the_home_page_s_test_order_reaches_the_checkout() {
    let shop = Shop::with_console_host().await;
    let mut browser = shop.browser();
    let cookie = shop.cookie_of_owner();
    let home = shop.harness.call(&format!("GET {CONSOLE}/console"), &[&cookie, OWN_PAGE], "").await;
    let home = home.text.replace("&#x2f;", "/");
    let click = format!("GET {CONSOLE}/cart/{}", between(&home, "href=\"/cart/", "\""));
    let moved = shop.harness.call(&click, &[&cookie, OWN_PAGE], "").await;
    assert_eq!(browser.get(moved.header("location")).await.header("location"), "/checkout");
}
