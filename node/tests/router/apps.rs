//! A person signs in for an app, as a browser and an app see it. The names of the modules are those of the OpenID Foundation's
//! conformance suite; `docs/apps.md` lists them.

use std::sync::atomic::Ordering;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use shop::Outcome;
use shop::ids::{CustomerId, OrderId, SessionId, StaffId};
use shop::oauth::{Person, SHOPCTL};
use shop::private::Private;
use shop::staff::{self, AcceptInvitation, AssignRole, InviteMember, SetStanding};
use shop::user::{
    self, Address, EraseCustomer, Personal, RequestSignInCode, RevokeClient, Scopes, SignIn, UpdateCustomer,
};
use shopnode_gateway::testing::TestResponse;
use shopnode_pages::apps::parameters::{Parameters, encoded};

use crate::Harness;

const ISSUER: &str = "https://shop.example";
const CALLBACK: &str = "https://app.example/cb";
const BYE: &str = "https://app.example/bye";
const ALL: &str = "openid profile email address phone offline_access account";

/// A shop with a partner's app, and a browser.
struct Shop {
    harness: Harness,
    client: String,
    secret: String,
    customer: Option<CustomerId>,
    /// The session cookie of the browser.
    cookie: String,
}

impl Shop {
    async fn new() -> Self {
        Self::with(json!({"redirect_uris": [CALLBACK], "post_logout_redirect_uris": [BYE], "own": true, "requires_pkce": false}))
            .await
    }

    async fn with(app: Value) -> Self {
        let harness = Harness::with(|config| {
            config.http.public_url = Some(format!("{ISSUER}/").parse().unwrap());
            config.mail.smtp_url = Some("smtp://mail.example".parse().unwrap());
        });
        let body = json!({"name": "Loyalty card", "scopes": ALL.split(' ').collect::<Vec<_>>(), "app": app});
        let made = harness.admin("POST /admin/v1/clients", &[], &body.to_string()).await.expect(201);
        let text = |name: &str| made[name].as_str().unwrap_or_default().to_owned();
        let client = text("client_id");
        let secret = text("client_secret");
        Self { client, secret, harness, customer: None, cookie: String::new() }
    }

    /// Signs the customer in to the browser, which gets a new session.
    fn sign_in(&mut self) {
        let email = Private("ada@example.com".to_owned());
        let address = [1; 32];
        let device = [2; 16];
        let tag = [3; 32];
        self.harness.run(RequestSignInCode { address, device, is_known: true, tag, mail: vec![4] });
        let signed_in = SignIn { address, device, tag, email, user_agent: Private("Browser".into()) };
        let Outcome::User(user::Outcome::SignedIn { customer, session }) = self.harness.run(signed_in) else {
            panic!("nobody is signed in")
        };
        self.customer = Some(customer);
        self.cookie = format!("cookie: __Host-shop={}", self.session(session));
    }

    fn session(&self, id: SessionId) -> String {
        self.harness.app.keys.sign_in.session_token(id)
    }

    async fn browse(&self, line: &str) -> TestResponse {
        let fields = [self.cookie.as_str()];
        self.harness.call(line, if self.cookie.is_empty() { &[] } else { &fields }, "").await
    }

    /// Sends a form of the shop's own pages.
    async fn press(&self, path: &str, form: &str) -> TestResponse {
        let fields =
            ["content-type: application/x-www-form-urlencoded", "sec-fetch-site: same-origin", &self.cookie];
        self.harness.call(&format!("POST {path}"), &fields, form).await
    }

    fn request(&self, more: &str) -> String {
        let client = &self.client;
        let uri = encoded(CALLBACK);
        format!("client_id={client}&redirect_uri={uri}&response_type=code&state=s%201{more}")
    }

    async fn authorize(&self, more: &str) -> TestResponse {
        self.browse(&format!("GET /oauth/authorize?{}", self.request(more))).await
    }

    /// Returns the parameters with which the browser goes back to the app.
    async fn back(&self, more: &str) -> Parameters {
        back(&self.authorize(more).await)
    }

    async fn token(&self, form: &str) -> TestResponse {
        let basic = STANDARD.encode(format!("{}:{}", self.client, self.secret));
        let fields =
            ["content-type: application/x-www-form-urlencoded", &format!("authorization: Basic {basic}")];
        self.harness.call("POST /oauth/token", &fields, form).await
    }

    async fn redeem(&self, code: &str) -> TestResponse {
        self.token(&format!("grant_type=authorization_code&code={code}&redirect_uri={}", encoded(CALLBACK)))
            .await
    }

    /// Returns the tokens after a whole sign-in.
    async fn tokens(&self, more: &str) -> Value {
        let code = self.back(more).await.get("code").unwrap().to_owned();
        self.redeem(&code).await.expect(200)
    }

    /// Signs a new manager in to the browser.
    fn join(&mut self) -> StaffId {
        let personal = Private(staff::Personal { email: "eve@example.com".into(), name: None });
        let by = Scopes::EVERY;
        let role = "manager".into();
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
        let Outcome::Staff(staff::Outcome::SignedIn { member, session }) = joined else {
            panic!("nobody has joined")
        };
        self.cookie = format!("cookie: __Host-staff={}", self.harness.app.keys.staff.session_token(session));
        member
    }

    async fn userinfo(&self, method: &str, tokens: &Value) -> TestResponse {
        let bearer = format!("authorization: Bearer {}", tokens["access_token"].as_str().unwrap());
        self.harness.call(&format!("{method} /oauth/userinfo"), &[&bearer], "").await
    }
}

fn back(answer: &TestResponse) -> Parameters {
    assert_eq!(answer.status, 303, "{}", answer.text);
    let location = answer.header("location");
    let (uri, query) = location.split_once('?').unwrap_or((location, ""));
    assert!([CALLBACK, BYE].contains(&uri), "{location}");
    Parameters::read(query).unwrap()
}

fn claims(tokens: &Value) -> Value {
    let body = tokens["id_token"].as_str().unwrap().split('.').nth(1).unwrap();
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(body).unwrap()).unwrap()
}

fn error(answer: TestResponse) -> String {
    answer.expect(400)["error"].as_str().unwrap().to_owned()
}

/// `oidcc-server`, `-server-client-secret-post`, `-alternate-happy-flow`, `-idtoken-signature`, `-userinfo-get`,
/// `-userinfo-post-header`
#[tokio::test]
async fn a_whole_sign_in() {
    let mut shop = Shop::new().await;
    let to_login = shop.authorize("&scope=openid&nonce=n1").await;
    assert_eq!((to_login.status.as_u16(), &to_login.header("location")[..12]), (303, "/login?next="));
    shop.sign_in();
    let next = Parameters::read(to_login.header("location").split_once('?').unwrap().1).unwrap();
    let back = back(&shop.browse(&format!("GET {}", next.get("next").unwrap())).await);
    assert_eq!((back.get("state"), back.get("iss")), (Some("s 1"), Some(ISSUER)));

    let tokens = shop.redeem(back.get("code").unwrap()).await.expect(200);
    assert_eq!((&tokens["token_type"], &tokens["scope"]), (&json!("Bearer"), &json!("openid")));
    assert!(tokens["refresh_token"].is_null());
    let claims = claims(&tokens);
    let sub = shop.customer.unwrap().to_string();
    assert_eq!((&claims["iss"], &claims["aud"]), (&json!(ISSUER), &json!(shop.client)));
    assert_eq!((&claims["sub"], &claims["nonce"]), (&json!(sub), &json!("n1")));
    let header = tokens["id_token"].as_str().unwrap().split('.').next().unwrap();
    let header: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(header).unwrap()).unwrap();
    let keys = shop.browse("GET /.well-known/jwks.json").await.expect(200);
    let key = keys["keys"].as_array().unwrap().iter().find(|key| key["kid"] == header["kid"]).unwrap();
    assert_eq!((&header["alg"], &key["kty"]), (&json!("RS256"), &json!("RSA")));
    for method in ["GET", "POST"] {
        assert_eq!(shop.userinfo(method, &tokens).await.expect(200), json!({"sub": sub}));
    }

    // The parameters in another order, and the secret in the form.
    let client = &shop.client;
    let secret = &shop.secret;
    let line = format!(
        "GET /oauth/authorize?scope=email%20openid&response_type=code&redirect_uri={}&client_id={client}",
        encoded(CALLBACK)
    );
    let back = crate::apps::back(&shop.browse(&line).await);
    let form = format!(
        "client_secret={secret}&redirect_uri={}&client_id={client}&code={}&grant_type=authorization_code",
        encoded(CALLBACK),
        back.get("code").unwrap()
    );
    let fields = ["content-type: application/x-www-form-urlencoded"];
    let tokens = shop.harness.call("POST /oauth/token", &fields, &form).await.expect(200);
    assert_eq!(tokens["scope"], "openid email");
}

/// `oidcc-ensure-post-request-succeeds`, `-response-type-missing`, `-ensure-registered-redirect-uri`, `-request-uri-unsigned`,
/// `-unsigned-request-object`, `-ensure-request-object-with-redirect-uri`, `-ensure-request-without-nonce`,
/// `-ensure-request-with-valid-pkce`, `-ensure-request-with-unknown-parameter`, `-display-page`, `-display-popup`, `-ui-locales`,
/// `-claims-locales`, `-ensure-request-with-acr-values`
#[tokio::test]
async fn requests_of_every_kind_are_answered_where_they_may_be() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let fields = ["content-type: application/x-www-form-urlencoded", "sec-fetch-site: cross-site"];
    let posted = shop.harness.call("POST /oauth/authorize", &fields, &shop.request("&scope=openid")).await;
    assert_eq!(posted.status, 303);
    assert!(back(&shop.browse(&format!("GET {}", posted.header("location"))).await).get("code").is_some());
    for more in [
        "",
        "&unknown=1",
        "&display=page",
        "&display=popup",
        "&ui_locales=se",
        "&claims_locales=se",
        "&login_hint=ada%40example.com",
        "&acr_values=1%202",
    ] {
        assert!(shop.back(&format!("&scope=openid{more}")).await.get("code").is_some(), "{more}");
    }
    for (more, expect) in [
        ("&scope=openid&request=x", "request_not_supported"),
        ("&scope=openid&request_uri=https%3A%2F%2Fapp.example%2Fr", "request_uri_not_supported"),
        ("", "invalid_scope"),
    ] {
        let back = shop.back(more).await;
        assert_eq!(
            (back.get("error"), back.get("state"), back.get("code")),
            (Some(expect), Some("s 1"), None)
        );
    }
    let query = shop.request("&scope=openid");
    let missing =
        back(&shop.browse(&format!("GET /oauth/authorize?{}", query.replace("response_type", "x"))).await);
    assert_eq!(missing.get("error"), Some("invalid_request"));
    // The browser must not go to an address that is not registered.
    for wrong in [
        query.replace("app.example", "evil.example").replace("app%2Eexample", "evil%2Eexample"),
        query.replace("client_id=cli_0", "client_id=cli_1"),
        query.replace("redirect_uri", "x"),
        format!("{query}&client_id={}", shop.client),
        String::new(),
    ] {
        let refused = shop.browse(&format!("GET /oauth/authorize?{wrong}")).await;
        assert_eq!((refused.status.as_u16(), refused.header("location")), (400, ""), "{wrong}");
    }

    let verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
    let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(verifier));
    let pkce = format!("&scope=openid&code_challenge={challenge}&code_challenge_method=S256");
    let code = shop.back(&pkce).await.get("code").unwrap().to_owned();
    assert_eq!(error(shop.redeem(&code).await), "invalid_grant");
    let form = format!("grant_type=authorization_code&code={code}&redirect_uri={}", encoded(CALLBACK));
    assert_eq!(error(shop.token(&format!("{form}&code_verifier=wrong")).await), "invalid_grant");
    shop.token(&format!("{form}&code_verifier={verifier}")).await.expect(200);
}

/// `oidcc-scope-profile`, `-scope-email`, `-scope-address`, `-scope-phone`, `-scope-all`, `-claims-essential`
#[tokio::test]
async fn claims_come_as_the_scopes_say() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let home = Address {
        name: "Ada".into(),
        line1: "1 Main St".into(),
        line2: None,
        city: "Berlin".into(),
        region: None,
        postal_code: Some("10115".into()),
        country: "DE".into(),
        phone: None,
        company: None,
        district: None,
    };
    let personal = Private(Personal {
        email: "ada@example.com".into(),
        name: Some("Ada".into()),
        phone: Some("+4930901820".into()),
        addresses: vec![home],
        details: Default::default(),
        internal: Default::default(),
        terms: Default::default(),
    });
    shop.harness.run(UpdateCustomer { id: shop.customer.unwrap(), client: None, if_revision: 1, personal });
    let tokens = shop.tokens("&scope=openid%20profile%20email%20address%20phone").await;
    let seen = shop.userinfo("GET", &tokens).await.expect(200);
    assert_eq!((&seen["name"], &seen["email"]), (&json!("Ada"), &json!("ada@example.com")));
    assert_eq!((&seen["address"]["country"], &seen["phone_number"]), (&json!("DE"), &json!("+4930901820")));
    let tokens = shop.tokens("&scope=openid%20email&claims=%7B%22userinfo%22%3A%7B%7D%7D").await;
    let seen = shop.userinfo("GET", &tokens).await.expect(200);
    assert_eq!((&seen["email_verified"], &seen["name"]), (&json!(true), &Value::Null));
    let essential = "%7B%22userinfo%22%3A%7B%22name%22%3A%7B%22essential%22%3Atrue%7D%7D%7D";
    let tokens = shop.tokens(&format!("&scope=openid&claims={essential}")).await;
    let seen = shop.userinfo("GET", &tokens).await.expect(200);
    assert_eq!((&seen["name"], &seen["email"]), (&json!("Ada"), &Value::Null));
}

/// `oidcc-prompt-login`, `-prompt-none-logged-in`, `-max-age-10000`, `-id-token-hint`, `-prompt-none-not-logged-in`
#[tokio::test]
async fn an_app_chooses_whether_the_person_signs_in_again() {
    let mut shop = Shop::new().await;
    assert_eq!(shop.back("&scope=openid&prompt=none").await.get("error"), Some("login_required"));
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid").await;
    let hint = tokens["id_token"].as_str().unwrap();
    for more in ["&prompt=none", "&max_age=10000", &format!("&prompt=none&id_token_hint={hint}")] {
        let again = claims(&shop.tokens(&format!("&scope=openid{more}")).await);
        let first = claims(&tokens);
        assert_eq!((&again["sub"], &again["auth_time"]), (&first["sub"], &first["auth_time"]), "{more}");
    }
    let other = shop.back("&scope=openid&prompt=none&id_token_hint=x.y.z").await;
    assert_eq!(other.get("error"), Some("login_required"));

    let to_login = shop.authorize("&scope=openid&prompt=login").await;
    assert_eq!(&to_login.header("location")[..12], "/login?next=");
    let next = Parameters::read(to_login.header("location").split_once('?').unwrap().1).unwrap();
    let next = format!("GET {}", next.get("next").unwrap());
    let unchanged = shop.browse(&next).await;
    assert_eq!(&unchanged.header("location")[..12], "/login?next=", "the old sign-in is not enough");
    tokio::time::sleep(std::time::Duration::from_millis(5)).await;
    shop.sign_in();
    assert!(back(&shop.browse(&next).await).get("code").is_some());
}

#[tokio::test]
async fn a_browser_without_fetch_metadata_is_not_redirected_to_an_app_after_a_form() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let line = format!("GET /oauth/authorize?{}", shop.request("&scope=openid"));
    for (site, status) in [(ISSUER, 200), ("https://app.example", 303)] {
        let response = shop.harness.call(&line, &[&shop.cookie, &format!("referer: {site}/login")], "").await;
        assert_eq!(response.status, status);
    }
}

/// `oidcc-codereuse`, `-codereuse-30seconds`
#[tokio::test]
async fn a_code_is_good_once_and_its_second_use_ends_the_tokens() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let code = shop.back("&scope=openid%20offline_access").await.get("code").unwrap().to_owned();
    let tokens = shop.redeem(&code).await.expect(200);
    shop.userinfo("GET", &tokens).await.expect(200);
    assert_eq!(error(shop.redeem(&code).await), "invalid_grant");
    assert_eq!(shop.userinfo("GET", &tokens).await.status, 401);
    let refresh = tokens["refresh_token"].as_str().unwrap();
    assert_eq!(
        error(shop.token(&format!("grant_type=refresh_token&refresh_token={refresh}")).await),
        "invalid_grant"
    );
}

/// `oidcc-refresh-token`
#[tokio::test]
async fn refresh_tokens_rotate_and_are_one_app_s() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid%20email%20offline_access").await;
    let refresh = |tokens: &Value| {
        format!("grant_type=refresh_token&refresh_token={}", tokens["refresh_token"].as_str().unwrap())
    };
    let second = shop.token(&refresh(&tokens)).await.expect(200);
    assert_ne!(second["refresh_token"], tokens["refresh_token"]);
    assert_eq!(claims(&second)["sub"], claims(&tokens)["sub"]);
    let lost = shop.token(&refresh(&tokens)).await.expect(200);
    assert_eq!(lost["refresh_token"], second["refresh_token"], "a lost answer is repeated");
    let narrow = shop.token(&format!("{}&scope=openid", refresh(&second))).await.expect(200);
    assert_eq!(narrow["scope"], "openid");
    assert_eq!(error(shop.token(&format!("{}&scope=account", refresh(&narrow))).await), "invalid_scope");
    // If the refused request had used the token up, this one would be too old.
    let repeated = shop.token(&refresh(&second)).await.expect(200);
    assert_eq!(repeated["refresh_token"], narrow["refresh_token"]);

    let other = json!({"name": "other", "scopes": ["openid"], "app": {"redirect_uris": []}}).to_string();
    let other = shop.harness.admin("POST /admin/v1/clients", &[], &other).await.expect(201);
    let id = other["client_id"].as_str().unwrap();
    let secret = other["client_secret"].as_str().unwrap();
    let form = format!("{}&client_id={id}&client_secret={secret}", refresh(&narrow));
    let fields = ["content-type: application/x-www-form-urlencoded"];
    assert_eq!(error(shop.harness.call("POST /oauth/token", &fields, &form).await), "invalid_grant");

    assert_eq!(error(shop.token(&refresh(&tokens)).await), "invalid_grant", "an old token was copied");
    assert_eq!(shop.userinfo("GET", &narrow).await.status, 401, "and ends all others");
}

/// `oidcc-discovery-endpoint-verification`, `oidcc-rp-initiated-logout-discovery-endpoint-verification`, `oidcc-idtoken-unsigned`
#[tokio::test]
async fn the_metadata_says_what_the_server_does() {
    let shop = Shop::new().await;
    let seen = shop.browse("GET /.well-known/openid-configuration").await;
    assert_eq!(seen.header("content-type"), "application/json");
    let metadata = seen.expect(200);
    assert_eq!(metadata["issuer"], ISSUER);
    for (name, value) in metadata.as_object().unwrap() {
        let is_address = name.ends_with("_endpoint") || name.ends_with("_uri");
        assert!(!is_address || value.as_str().unwrap().starts_with("https://shop.example/"), "{name}");
    }
    assert_eq!(metadata["response_types_supported"], json!(["code"]));
    assert_eq!(metadata["id_token_signing_alg_values_supported"], json!(["RS256"]));
    assert_eq!(
        (&metadata["request_parameter_supported"], &metadata["request_uri_parameter_supported"]),
        (&json!(false), &json!(false))
    );
    assert_eq!(shop.browse("GET /.well-known/oauth-authorization-server").await.json(), metadata);
}

/// `oidcc-rp-initiated-logout`, `-no-state`, `-bad-post-logout-redirect-uri`, `-query-added-to-post-logout-redirect-uri`,
/// `-modified-id-token-hint`, `-bad-id-token-hint`, `-no-id-token-hint`, `-no-params`, `-only-state`,
/// `-no-post-logout-redirect-uri`
#[tokio::test]
async fn an_app_signs_the_person_out_and_sends_the_browser_only_where_it_may() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid").await;
    let hint = tokens["id_token"].as_str().unwrap().to_owned();
    let bye = encoded(BYE);
    let evil = encoded("https://evil.example/");
    let modified = hint.replace(&hint[hint.len() - 10..], "AAAAAAAAAA");
    for wrong in [
        format!("id_token_hint={hint}&post_logout_redirect_uri={evil}"),
        format!("id_token_hint={hint}&post_logout_redirect_uri={bye}%3Fa%3Db"),
        format!("id_token_hint={modified}&post_logout_redirect_uri={bye}"),
        format!("id_token_hint=x&post_logout_redirect_uri={bye}"),
        format!("post_logout_redirect_uri={bye}"),
    ] {
        let refused = shop.browse(&format!("GET /oauth/logout?{wrong}")).await;
        assert_eq!((refused.status.as_u16(), refused.header("location")), (400, ""), "{wrong}");
    }
    assert!(shop.back("&scope=openid&prompt=none").await.get("code").is_some(), "nobody was signed out");

    for (state, expect) in [("&state=s%202", Some("s 2")), ("", None)] {
        let line = format!("GET /oauth/logout?id_token_hint={hint}&post_logout_redirect_uri={bye}{state}");
        let out = shop.browse(&line).await;
        assert_eq!(back(&out).get("state"), expect);
        assert!(out.header("set-cookie").starts_with("__Host-shop=; "), "{:?}", out.headers);
        assert_eq!(shop.back("&scope=openid&prompt=none").await.get("error"), Some("login_required"));
        shop.sign_in();
    }
    // Without the person's token another site could have sent the browser.
    for query in ["", "?state=x"] {
        let asked = shop.browse(&format!("GET /oauth/logout{query}")).await;
        assert_eq!(asked.status, 200);
        assert!(shop.back("&scope=openid&prompt=none").await.get("code").is_some());
        let done = shop.press("/oauth/logout", "answer=sign-out").await;
        assert_eq!((done.status.as_u16(), done.header("location")), (200, ""));
        assert_eq!(shop.back("&scope=openid&prompt=none").await.get("error"), Some("login_required"));
        shop.sign_in();
    }
    let out = shop.browse(&format!("GET /oauth/logout?id_token_hint={hint}")).await;
    assert_eq!((out.status.as_u16(), out.header("location")), (200, ""));
    assert_eq!(shop.back("&scope=openid&prompt=none").await.get("error"), Some("login_required"));
}

#[tokio::test]
async fn a_partner_s_app_needs_consent_once() {
    let mut shop = Shop::with(json!({"redirect_uris": [CALLBACK], "requires_pkce": false})).await;
    shop.sign_in();
    assert_eq!(shop.back("&scope=openid&prompt=none").await.get("error"), Some("consent_required"));
    let asked = shop.authorize("&scope=openid%20email").await;
    assert_eq!(asked.status, 200);
    for text in ["Loyalty card", "ada@example.com", "see your email address", "name=\"state\" value=\"s 1\""]
    {
        assert!(asked.text.contains(text), "{text}: {}", asked.text);
    }
    let form = shop.request("&scope=openid%20email");
    let foreign =
        ["content-type: application/x-www-form-urlencoded", "sec-fetch-site: cross-site", &shop.cookie];
    let foreign = shop.harness.call("POST /oauth/authorize", &foreign, &format!("{form}&answer=allow")).await;
    assert_eq!(foreign.verdict(), (403, "cross_site".to_owned()));
    let refused = shop.press("/oauth/authorize", &format!("{form}&answer=refuse")).await;
    assert!(refused.text.contains("error=access%5Fdenied"), "{}", refused.text);

    // A form must not lead to another site, so the page leads there.
    let allowed = shop.press("/oauth/authorize", &format!("{form}&answer=allow")).await;
    assert_eq!(allowed.status, 200);
    let (_, code) = allowed.text.split_once("code=").unwrap();
    let code = code.split(['&', '"']).next().unwrap().replace("%2D", "-").replace("%5F", "_");
    shop.redeem(&code).await.expect(200);
    assert!(shop.back("&scope=email&prompt=none").await.get("code").is_some(), "it is remembered");
    assert_eq!(shop.back("&scope=email%20account&prompt=none").await.get("error"), Some("consent_required"));
}

#[tokio::test]
async fn an_app_uses_the_account_as_far_as_the_customer_lets_it() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let bearer =
        |tokens: &Value| format!("authorization: Bearer {}", tokens["access_token"].as_str().unwrap());
    let small = bearer(&shop.tokens("&scope=openid%20email").await);
    let full = bearer(&shop.tokens("&scope=openid%20account%20offline_access").await);
    for (line, with_account) in [
        ("GET /store/v1/me", 200),
        ("GET /store/v1/me/orders", 200),
        ("GET /store/v1/me/sessions", 403),
        ("DELETE /store/v1/me", 403),
        ("GET /admin/v1/orders", 403),
    ] {
        assert_eq!(shop.harness.call(line, &[&small], "").await.status, 403, "{line}");
        assert_eq!(shop.harness.call(line, &[&full], "").await.status.as_u16(), with_account, "{line}");
    }
    let claim = format!("POST /store/v1/me/orders/{}", OrderId([1; 16]));
    assert_eq!(shop.harness.call(&claim, &[&full], "").await.verdict(), (404, "not_found".into()));
    let id = shop.customer.unwrap();
    shop.harness.run(EraseCustomer { id, client: None, orders_after: None });
    assert_eq!(
        shop.harness.call("GET /store/v1/me", &[&full], "").await.status,
        401,
        "the account has ended"
    );

    shop.sign_in();
    let tokens = shop.tokens("&scope=account").await;
    shop.harness.call("GET /store/v1/me", &[&bearer(&tokens)], "").await.expect(200);
    shop.harness.run(RevokeClient { id: shop.client.parse().unwrap() });
    assert_eq!(
        shop.harness.call("GET /store/v1/me", &[&bearer(&tokens)], "").await.status,
        401,
        "the app has ended"
    );
}

#[tokio::test]
async fn an_app_ends_its_tokens_and_asks_whether_they_are_good() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let ask = async |shop: &Shop, path: &str, token: &Value| {
        let client = &shop.client;
        let secret = &shop.secret;
        let token = token.as_str().unwrap();
        let form = format!("token={token}&client_id={client}&client_secret={secret}");
        let fields = ["content-type: application/x-www-form-urlencoded"];
        shop.harness.call(&format!("POST {path}"), &fields, &form).await.expect(200)
    };
    for name in ["refresh_token", "access_token"] {
        let tokens = shop.tokens("&scope=openid%20offline_access").await;
        for name in ["refresh_token", "access_token"] {
            let seen = ask(&shop, "/oauth/introspect", &tokens[name]).await;
            assert_eq!((&seen["active"], &seen["sub"]), (&json!(true), &json!(shop.customer.unwrap())));
        }
        ask(&shop, "/oauth/revoke", &tokens[name]).await;
        ask(&shop, "/oauth/revoke", &tokens[name]).await;
        assert_eq!(shop.userinfo("GET", &tokens).await.status, 401);
        for name in ["refresh_token", "access_token"] {
            assert_eq!(ask(&shop, "/oauth/introspect", &tokens[name]).await, json!({"active": false}));
        }
    }
    assert_eq!(ask(&shop, "/oauth/introspect", &json!("nonsense")).await, json!({"active": false}));
    ask(&shop, "/oauth/revoke", &json!("nonsense")).await;
}

#[tokio::test]
async fn a_device_waits_until_the_person_lets_it_in() {
    let mut shop = Shop::new().await;
    let client = shop.client.clone();
    let secret = shop.secret.clone();
    let credentials = format!("client_id={client}&client_secret={secret}");
    let fields = ["content-type: application/x-www-form-urlencoded"];
    let begin = format!("{credentials}&scope=openid%20offline_access");
    let begun = shop.harness.call("POST /oauth/device_authorization", &fields, &begin).await.expect(200);
    let device = begun["device_code"].as_str().unwrap();
    let code = begun["user_code"].as_str().unwrap();
    let poll = format!(
        "grant_type={}&device_code={device}",
        encoded("urn:ietf:params:oauth:grant-type:device_code")
    );
    assert_eq!(error(shop.token(&poll).await), "authorization_pending");
    assert_eq!(error(shop.token(&poll).await), "slow_down");

    assert_eq!(shop.browse("GET /device").await.status, 200);
    assert_eq!(shop.browse("GET /device?user_code=BCDF-GHJK").await.status, 422);
    let path = format!("/device?user_code={}", code.to_lowercase());
    assert!(
        shop.browse(&format!("GET {path}")).await.header("location").starts_with("/login?next=%2Fdevice")
    );
    shop.sign_in();
    let asked = shop.browse(&format!("GET {path}")).await;
    assert!(asked.text.contains(code) && asked.text.contains("Loyalty card"), "{}", asked.text);
    let done = shop.press("/device", &format!("user_code={code}&answer=allow")).await;
    assert_eq!(done.header("location"), "/device?done=allow");
    assert_eq!(shop.press("/device", &format!("user_code={code}&answer=allow")).await.status, 422);

    // The device has to wait between two requests; another node has not seen it yet.
    shop.harness.app.device_polls.forget();
    let tokens = shop.token(&poll).await.expect(200);
    assert_eq!(claims(&tokens)["sub"], json!(shop.customer.unwrap()));
    assert!(tokens["refresh_token"].is_string());
}

#[tokio::test]
async fn staff_let_a_device_or_shopctl_in_only_shortly_after_they_have_signed_in() {
    let mut shop = Shop::new().await;
    shop.harness.core.behind_ms.store(16 * 60 * 1_000, Ordering::Relaxed);
    shop.join();
    shop.harness.core.behind_ms.store(0, Ordering::Relaxed);
    let fields = ["content-type: application/x-www-form-urlencoded"];
    let begin = format!("client_id={SHOPCTL}&scope=%2A");
    let begun = shop.harness.call("POST /oauth/device_authorization", &fields, &begin).await.expect(200);
    let code = begun["user_code"].as_str().unwrap();
    let asked = shop.browse(&format!("GET /device?user_code={code}")).await;
    let pressed = shop.press("/device", &format!("user_code={code}&answer=allow")).await;
    for answer in [asked, pressed] {
        let to = answer.header("location");
        assert!(to.starts_with("/console/login?next=%2Fdevice") && to.ends_with("&again=1"), "{to}");
    }
    let uri = encoded("http://127.0.0.1:4000/callback");
    let challenge = "A".repeat(43);
    let by_browser = shop
        .browse(&format!(
            "GET /oauth/authorize?{begin}&redirect_uri={uri}&response_type=code&code_challenge={challenge}&code_challenge_method=S256"
        ))
        .await;
    assert!(by_browser.header("location").ends_with("&again=1"), "{}", by_browser.header("location"));
}

#[tokio::test]
async fn a_client_s_own_token_cannot_be_revoked_alone() {
    let shop = Shop::new().await;
    let body = json!({"name": "partner", "scopes": ["orders:read"]}).to_string();
    let made = shop.harness.admin("POST /admin/v1/clients", &[], &body).await.expect(201);
    let id = made["client_id"].as_str().unwrap();
    let secret = made["client_secret"].as_str().unwrap();
    let credentials = format!("client_id={id}&client_secret={secret}");
    let fields = ["content-type: application/x-www-form-urlencoded"];
    let form = format!("grant_type=client_credentials&{credentials}");
    let issued = shop.harness.call("POST /oauth/token", &fields, &form).await.expect(200);
    let token = issued["access_token"].as_str().unwrap();
    let form = format!("token={token}&{credentials}");
    let refused = shop.harness.call("POST /oauth/revoke", &fields, &form).await;
    assert_eq!(error(refused), "unsupported_token_type");
    let form = format!("token={token}&client_id={}&client_secret={}", shop.client, shop.secret);
    shop.harness.call("POST /oauth/revoke", &fields, &form).await.expect(200);
}

#[tokio::test]
async fn pages_of_apps_call_the_shop_and_those_of_others_do_not() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let ours = "origin: https://app.example";
    let allowed = |answer: &TestResponse| answer.header("access-control-allow-origin").to_owned();
    for (path, is_for_apps) in [
        ("/oauth/token", true),
        ("/oauth/userinfo", true),
        ("/.well-known/openid-configuration", true),
        ("/store/v1/me", true),
        ("/oauth/authorize", false),
        ("/admin/v1/orders", false),
    ] {
        for (origin, is_known) in
            [(ours, true), ("origin: https://evil.example", false), ("origin: null", false)]
        {
            let fields = [origin, "access-control-request-method: POST"];
            let answer = shop.harness.call(&format!("OPTIONS {path}"), &fields, "").await;
            let expect = if is_for_apps && is_known { "https://app.example" } else { "" };
            assert_eq!(allowed(&answer), expect, "{path} {origin}");
            assert_eq!(answer.status == 204, !expect.is_empty(), "{path} {origin}");
            let headers = answer.header("access-control-allow-headers");
            assert_eq!(headers.contains("Authorization"), !expect.is_empty(), "{path} {origin}");
        }
    }

    let tokens = shop.tokens("&scope=account").await;
    let bearer = format!("authorization: Bearer {}", tokens["access_token"].as_str().unwrap());
    for (fields, status, expect) in [
        ([ours, &bearer], 200, "https://app.example"),
        ([ours, "authorization: Bearer x"], 401, "https://app.example"),
        ([ours, &shop.cookie], 200, "https://app.example"),
        (["origin: https://evil.example", &bearer], 200, ""),
    ] {
        let answer = shop.harness.call("GET /store/v1/me", &fields, "").await;
        assert_eq!((answer.status.as_u16(), allowed(&answer).as_str()), (status, expect), "{fields:?}");
        assert_eq!(answer.header("vary"), "origin", "a cache keeps the answers apart");
        // Without this field a browser hides answers to requests with cookies.
        assert_eq!(answer.header("access-control-allow-credentials"), "");
    }
}

#[tokio::test]
async fn a_public_app_has_no_secret_and_always_pkce() {
    let mut shop =
        Shop::with(json!({"redirect_uris": ["http://127.0.0.1/cb"], "public": true, "own": true})).await;
    assert_eq!(shop.secret, "");
    shop.sign_in();
    let uri = encoded("http://127.0.0.1:51004/cb");
    let base = format!("client_id={}&redirect_uri={uri}&response_type=code&scope=account", shop.client);
    let refused = shop.browse(&format!("GET /oauth/authorize?{base}")).await;
    assert!(refused.header("location").starts_with("http://127.0.0.1:51004/cb?error=invalid%5Frequest"));
    let verifier = "a".repeat(43);
    let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(&verifier));
    let line = format!("GET /oauth/authorize?{base}&code_challenge={challenge}&code_challenge_method=S256");
    let answered = shop.browse(&line).await;
    let back = Parameters::read(answered.header("location").split_once('?').unwrap().1).unwrap();
    let form = format!(
        "grant_type=authorization_code&client_id={}&redirect_uri={uri}&code={}&code_verifier={verifier}",
        shop.client,
        back.get("code").unwrap()
    );
    let fields = ["content-type: application/x-www-form-urlencoded"];
    shop.harness.call("POST /oauth/token", &fields, &form).await.expect(200);
    let own = format!("grant_type=client_credentials&client_id={}", shop.client);
    assert_eq!(error(shop.harness.call("POST /oauth/token", &fields, &own).await), "unauthorized_client");
}

#[tokio::test]
async fn shopctl_is_an_app_of_staff_in_every_shop() {
    let shop = Shop::new().await;
    let line = format!(
        "GET /oauth/authorize?client_id={SHOPCTL}&redirect_uri={}&response_type=code&scope=%2A&code_challenge={}&code_challenge_method=S256",
        encoded("http://127.0.0.1:4000/callback"),
        "A".repeat(43)
    );
    let asked = shop.browse(&line).await;
    assert!(asked.header("location").starts_with("/console/login?next="), "{}", asked.text);
}

#[tokio::test]
async fn a_token_of_shopctl_does_what_the_member_s_role_allows_now() {
    let mut shop = Shop::new().await;
    let member = shop.join();
    let by = Scopes::EVERY;
    let uri = encoded("http://127.0.0.1:4000/callback");
    let verifier = "b".repeat(43);
    let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(&verifier));
    let answered = shop
        .browse(&format!(
            "GET /oauth/authorize?client_id={SHOPCTL}&redirect_uri={uri}&response_type=code&scope=%2A%20openid%20offline_access\
             &code_challenge={challenge}&code_challenge_method=S256"
        ))
        .await;
    let back = Parameters::read(answered.header("location").split_once('?').unwrap().1).unwrap();
    let code = back.get("code").unwrap();
    let form = format!(
        "grant_type=authorization_code&client_id={SHOPCTL}&redirect_uri={uri}&code={code}&code_verifier={verifier}"
    );
    let fields = ["content-type: application/x-www-form-urlencoded"];
    let tokens = shop.harness.call("POST /oauth/token", &fields, &form).await.expect(200);
    assert!(tokens["refresh_token"].is_string());

    let bearer = format!("authorization: Bearer {}", tokens["access_token"].as_str().unwrap());
    let get =
        async |path: &str| shop.harness.call(&format!("GET {path}"), &[&bearer], "").await.status.as_u16();
    assert_eq!(get("/admin/v1/orders").await, 200);
    assert_eq!(get("/admin/v1/clients").await, 403, "the role does not allow it");
    assert_eq!(get("/admin/v1/staff/me").await, 403, "it is for the member in person");
    assert_eq!(get("/admin/v1/staff").await, 200);
    let shorten = shop.harness.call("PUT /admin/v1/audit/retention", &[&bearer], r#"{"days": 90}"#).await;
    assert_eq!(shorten.verdict(), (403, "forbidden".into()), "a manager does not see the trail");
    shop.harness.run(AssignRole { by, id: member, role: "warehouse".into() });
    assert_eq!(get("/admin/v1/staff").await, 403);
    assert_eq!(shop.browse("GET /console/account").await.status, 200);
    let hint = tokens["id_token"].as_str().unwrap();
    assert_eq!(shop.browse(&format!("GET /oauth/logout?id_token_hint={hint}")).await.status, 200);
    assert_eq!(shop.browse("GET /console/account").await.status, 401, "the member is signed out");
    shop.harness.run(SetStanding { by, id: member, is_disabled: true });
    assert_eq!(get("/admin/v1/orders").await, 401);

    // A node that is behind would still send this.
    let app = &shop.harness.app;
    let command = shop::audit::SetRetention { days: 100 };
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(30);
    let late =
        app.submit_as(shop::Actor::Staff(member), app.fresh_request().unwrap(), command, deadline).await;
    assert_eq!(late.unwrap().result.unwrap_err().code, shop::Code::Forbidden);
}

#[tokio::test]
async fn signing_keys_are_replaced_without_signing_anybody_out() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid%20offline_access").await;
    for algorithm in ["EdDSA", "RS256"] {
        let body = json!({"algorithm": algorithm}).to_string();
        let keys = shop.harness.admin("POST /admin/v1/signing-keys", &[], &body).await.expect(201);
        let of_it: Vec<&Value> =
            keys["data"].as_array().unwrap().iter().filter(|key| key["algorithm"] == algorithm).collect();
        let signers = of_it.iter().filter(|key| key["signs"] == true).count();
        assert_eq!((of_it.len(), signers), (2, 1), "{keys}");
        shop.userinfo("GET", &tokens).await.expect(200);
    }
    let published = shop.browse("GET /.well-known/jwks.json").await.expect(200);
    assert_eq!(published["keys"].as_array().unwrap().len(), 4, "old and new ones");
    let refresh = tokens["refresh_token"].as_str().unwrap();
    shop.token(&format!("grant_type=refresh_token&refresh_token={refresh}")).await.expect(200);
}

/// `oidcc-userinfo-post-body`
#[tokio::test]
async fn userinfo_reads_the_token_in_a_form_and_no_other_route_does() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid").await;
    let form = format!("access_token={}", tokens["access_token"].as_str().unwrap());
    let fields = ["content-type: application/x-www-form-urlencoded"];
    let seen = shop.harness.call("POST /oauth/userinfo", &fields, &form).await.expect(200);
    assert_eq!(seen, json!({"sub": shop.customer.unwrap()}));
    let too_long = format!("{form}&x={}", "x".repeat(8 * 1024));
    for (path, form, expect) in [
        ("/oauth/userinfo", "", 401),
        ("/oauth/userinfo", "access_token=x", 401),
        ("/oauth/userinfo", too_long.as_str(), 400),
        // With the token it would be 403: the app may not use the account.
        ("/store/v1/me/addresses", form.as_str(), 401),
    ] {
        let refused = shop.harness.call(&format!("POST {path}"), &fields, form).await;
        assert_eq!(refused.status.as_u16(), expect, "{path} {}", refused.text);
    }
}

/// `oidcc-max-age-1`, `-login-hint`
#[tokio::test]
async fn an_old_sign_in_is_renewed_and_the_form_knows_who_is_meant() {
    let mut shop = Shop::new().await;
    let to_login = shop.authorize("&scope=openid&login_hint=ada%40example.com").await;
    let form = shop.browse(&format!("GET {}", to_login.header("location"))).await;
    assert!(form.text.contains("value=\"ada@example.com\""), "{}", form.text);

    shop.harness.core.behind_ms.store(5_000, Ordering::Relaxed);
    shop.sign_in();
    shop.harness.core.behind_ms.store(0, Ordering::Relaxed);
    let before = claims(&shop.tokens("&scope=openid&max_age=10000").await);
    let to_login = shop.authorize("&scope=openid&max_age=1").await;
    assert_eq!(&to_login.header("location")[..12], "/login?next=");
    let next = Parameters::read(to_login.header("location").split_once('?').unwrap().1).unwrap();
    shop.sign_in();
    let back = back(&shop.browse(&format!("GET {}", next.get("next").unwrap())).await);
    let after = claims(&shop.redeem(back.get("code").unwrap()).await.expect(200));
    assert!(after["auth_time"].as_u64() > before["auth_time"].as_u64(), "{before} {after}");
}

#[tokio::test]
async fn staff_ask_about_every_token_and_partners_about_their_own() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid%20offline_access").await;
    let register = async |scope: &str| {
        let body = json!({"name": "other", "scopes": [scope]}).to_string();
        shop.harness.admin("POST /admin/v1/clients", &[], &body).await.expect(201)
    };
    let staff = register("*").await;
    let partner = register("orders:read").await;
    let is_active = async |client: &Value, name: &str| {
        let text = |name: &str| client[name].as_str().unwrap();
        let token = tokens[name].as_str().unwrap();
        let form =
            format!("token={token}&client_id={}&client_secret={}", text("client_id"), text("client_secret"));
        let fields = ["content-type: application/x-www-form-urlencoded"];
        shop.harness.call("POST /oauth/introspect", &fields, &form).await.expect(200)["active"].clone()
    };
    for name in ["access_token", "refresh_token"] {
        assert_eq!(is_active(&staff, name).await, true, "{name}");
        assert_eq!(is_active(&partner, name).await, false, "{name}");
    }
    shop.harness.run(RevokeClient { id: shop.client.parse().unwrap() });
    for name in ["access_token", "refresh_token"] {
        assert_eq!(is_active(&staff, name).await, false, "the app has ended: {name}");
    }
}

#[tokio::test]
async fn a_member_of_staff_signs_out_without_a_token_too() {
    let mut shop = Shop::new().await;
    shop.join();
    assert!(shop.browse("GET /oauth/logout").await.text.contains("name=\"answer\""), "it asks first");
    assert_eq!(shop.browse("GET /console/account").await.status, 200);
    let done = shop.press("/oauth/logout", "answer=sign-out").await;
    assert!(done.header("set-cookie").starts_with("__Host-staff=; "), "{:?}", done.headers);
    assert_eq!(shop.browse("GET /console/account").await.status, 401);
}

#[tokio::test]
async fn a_code_is_only_for_the_person_of_its_session() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let ada = shop.customer.unwrap();
    let address = [5; 32];
    let device = [6; 16];
    let tag = [7; 32];
    shop.harness.run(RequestSignInCode { address, device, is_known: true, tag, mail: vec![4] });
    let email = Private("bo@example.com".to_owned());
    let signed_in = SignIn { address, device, tag, email, user_agent: Private("Browser".into()) };
    let Outcome::User(user::Outcome::SignedIn { session, .. }) = shop.harness.run(signed_in) else {
        panic!("nobody is signed in")
    };
    shop.cookie = format!("cookie: __Host-shop={}", shop.session(session));

    let keys = &shop.harness.app.keys.grants;
    let mut code = keys.open_code(shop.back("&scope=openid").await.get("code").unwrap()).unwrap();
    code.person = Person::Customer(ada);
    assert_eq!(error(shop.redeem(&keys.seal_code(&code).unwrap()).await), "invalid_grant");
}

#[tokio::test]
async fn a_code_ends_with_the_session_that_got_it() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let code = shop.back("&scope=openid%20offline_access").await.get("code").unwrap().to_owned();
    assert_eq!(shop.press("/oauth/logout", "answer=sign-out").await.status, 200);
    assert_eq!(error(shop.redeem(&code).await), "invalid_grant");
}

#[tokio::test]
async fn the_customer_sees_the_apps_and_ends_them_on_a_page() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    assert!(shop.browse("GET /account/apps").await.text.contains("No apps have access to your account"));
    let tokens = shop.tokens("&scope=openid%20offline_access").await;
    let listed = shop.browse("GET /account/apps").await;
    for text in ["Loyalty card", "stay signed in until you revoke access", &shop.client] {
        assert!(listed.text.contains(text), "{text}: {}", listed.text);
    }
    let ended = shop.press("/account/apps/end", &format!("app={}", shop.client)).await;
    assert_eq!((ended.status.as_u16(), ended.header("location")), (303, "/account/apps"));
    assert_eq!(shop.userinfo("GET", &tokens).await.status, 401);
}

#[tokio::test]
async fn pages_of_apps_can_read_the_answers_of_an_overloaded_node() {
    let shop = Shop::new().await;
    let fields = ["origin: https://app.example", "access-control-request-method: POST"];
    shop.browse("GET /store/v1/products").await.expect(200);
    let all = shop.harness.app.admission.available_permits() as u32;
    let _slots = shop.harness.app.admission.clone().acquire_many_owned(all).await.unwrap();
    for (line, status) in
        [("OPTIONS /store/v1/carts", 204), ("GET /store/v1/products", 200), ("GET /store/v1/categories", 503)]
    {
        let answer = shop.harness.call(line, &fields, "").await;
        let seen = (answer.status.as_u16(), answer.header("access-control-allow-origin"));
        assert_eq!(seen, (status, "https://app.example"), "{line}");
    }
}

#[tokio::test]
async fn a_customer_in_an_app_waits_in_the_waiting_room() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=account").await;
    let room = json!({"admitted_per_minute": 1}).to_string();
    assert!(shop.harness.admin("PUT /admin/v1/guard/waiting-room", &[], &room).await.status.is_success());
    let session = shop.cookie.split_once('=').unwrap().1;
    for token in [tokens["access_token"].as_str().unwrap(), session] {
        let bearer = format!("authorization: Bearer {token}");
        let refused = shop.harness.call("POST /store/v1/carts", &[&bearer], r#"{"currency": "EUR"}"#).await;
        assert_eq!(refused.verdict().1, "in_waiting_room");
    }
}

#[tokio::test]
async fn an_idempotency_key_does_not_hide_a_copied_refresh_token() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let refresh = async |tokens: &Value, key: &str| {
        let token = tokens["refresh_token"].as_str().unwrap();
        let client = &shop.client;
        let secret = &shop.secret;
        let form = format!(
            "grant_type=refresh_token&refresh_token={token}&client_id={client}&client_secret={secret}"
        );
        let fields = ["content-type: application/x-www-form-urlencoded", &format!("idempotency-key: {key}")];
        shop.harness.call("POST /oauth/token", &fields, &form).await
    };
    let first = shop.tokens("&scope=openid%20offline_access").await;
    let second = refresh(&first, "a").await.expect(200);
    let third = refresh(&second, "b").await.expect(200);
    assert_eq!(error(refresh(&first, "a").await), "invalid_grant");
    assert_eq!(shop.userinfo("GET", &third).await.status, 401);
}

#[tokio::test]
async fn one_request_ends_all_links_sessions_codes_and_refresh_tokens() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid%20offline_access").await;
    let code = shop.back("&scope=openid").await.get("code").unwrap().to_owned();
    let guests = shop.harness.app.keys.guests.clone();
    let order = OrderId([1; 16]);
    let link = guests.for_order(order);
    shop.browse("GET /store/v1/me").await.expect(200);

    shop.harness.admin("DELETE /admin/v1/links-and-sessions", &[], "").await.expect(204);

    assert!(!guests.opens_order(order, 0, &link));
    assert!(guests.opens_order(order, 0, &guests.for_order(order)));
    assert_eq!(shop.browse("GET /store/v1/me").await.status, 401);
    assert_eq!(error(shop.redeem(&code).await), "invalid_grant");
    let refresh_token = tokens["refresh_token"].as_str().unwrap();
    assert_eq!(shop.harness.app.keys.grants.open_refresh_token(refresh_token), None);
    shop.sign_in();
    shop.userinfo("GET", &shop.tokens("&scope=openid").await).await.expect(200);
}

#[tokio::test]
async fn a_key_that_may_be_copied_verifies_nothing_more() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid").await;
    shop.userinfo("GET", &tokens).await.expect(200);
    let keys = shop.harness.admin("GET /admin/v1/signing-keys", &[], "").await.expect(200);
    let ids = Vec::from_iter(keys["data"].as_array().unwrap().iter().map(|key| key["id"].as_str().unwrap()));
    assert_eq!(ids.len(), 2, "{keys}");
    for id in &ids {
        shop.harness.admin(&format!("DELETE /admin/v1/signing-keys/{id}"), &[], "").await.expect(204);
    }
    assert_eq!(shop.userinfo("GET", &tokens).await.status, 401);
    let published = shop.browse("GET /.well-known/jwks.json").await.text;
    assert!(ids.iter().all(|id| !published.contains(id)), "{published}");
    shop.userinfo("GET", &shop.tokens("&scope=openid").await).await.expect(200);
}

#[tokio::test]
async fn signing_out_of_all_other_devices_ends_their_apps() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    let tokens = shop.tokens("&scope=openid").await;
    shop.sign_in();
    shop.userinfo("GET", &tokens).await.expect(200);
    assert_eq!(shop.press("/account/sessions/end", "").await.status, 303);
    assert_eq!(shop.userinfo("GET", &tokens).await.status, 401);
}

#[tokio::test]
async fn a_code_costs_no_command_and_each_exchange_one() {
    let mut shop = Shop::new().await;
    shop.sign_in();
    // The first tokens make the keys that sign.
    shop.tokens("&scope=openid").await;
    let before = shop.harness.app.core.applied();
    let commands = || shop.harness.app.core.applied() - before;
    let back = shop.back("&scope=openid%20offline_access").await;
    assert_eq!(commands(), 0);
    let tokens = shop.redeem(back.get("code").unwrap()).await.expect(200);
    shop.userinfo("GET", &tokens).await.expect(200);
    shop.browse("GET /store/v1/me").await.expect(200);
    assert_eq!(commands(), 1);
    let refresh = tokens["refresh_token"].as_str().unwrap();
    shop.token(&format!("grant_type=refresh_token&refresh_token={refresh}")).await.expect(200);
    assert_eq!(commands(), 2);
    assert_eq!(shop.press("/account/sign-out", "").await.status, 303);
    assert_eq!(commands(), 3);
}
