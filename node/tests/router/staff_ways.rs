//! Tests how staff join and sign in without a password: with passkeys, and with accounts at the company's provider.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use shop::staff::by_email;
use shopnode_auth::passkey::testing::{Answer as Signed, Authenticator, VERIFIED};
use shopnode_auth::totp::code_at;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_gateway::testing::TestResponse;

use super::outside::Provider;
use super::pages::{Browser, harness_with};
use super::sign_in::{OWN_PAGE, cookie};
use super::staff::invited;
use crate::Harness;

const ORIGIN: &str = "https://shop.example";
const ADA: &str = "ada@example.com";
const JOIN: &str = "PUT /admin/v1/staff/invitation/passkey";
const PASSKEYS: &str = "/admin/v1/staff/me/passkeys";
const START: &str = "/console/login/provider?next=%2Fconsole%2Faccount%2Fsessions";

fn bytes(value: &Value) -> Vec<u8> {
    URL_SAFE_NO_PAD.decode(value.as_str().unwrap()).unwrap()
}

/// A member who has joined with a passkey.
struct Member {
    authenticator: Authenticator,
    /// The cookie of the first session.
    session: String,
    codes: Vec<String>,
}

async fn joined(harness: &Harness, email: &str) -> Member {
    let invitation = invited(harness, email, "support").await;
    let asked = json!({"invitation": invitation}).to_string();
    let shown = harness.call("POST /admin/v1/staff/invitation", &[], &asked).await.expect(200);
    let options = &shown["passkey"];
    assert_eq!(options["authenticatorSelection"]["userVerification"], "required");
    let mut authenticator = Authenticator::new(-7);
    authenticator.user_handle = bytes(&options["user"]["id"]);
    let good = Signed::to_create(&bytes(&options["challenge"]), ORIGIN);
    let body = |answer: &Signed| {
        json!({"invitation": invitation, "credential": authenticator.created(answer)}).to_string()
    };
    let unverified = Signed { flags: good.flags & !VERIFIED, ..good.clone() };
    let refused = harness.call(JOIN, &[OWN_PAGE], &body(&unverified)).await;
    assert_eq!(refused.verdict(), (422, "passkey_refused".into()));
    assert_eq!(harness.call(JOIN, &[], &body(&good)).await.verdict(), (403, "cross_site".into()));
    let answer = harness.call(JOIN, &[OWN_PAGE], &body(&good)).await;
    let session = cookie(&answer, "__Host-staff=");
    let view = answer.expect(201);
    assert!(view["session"]["session_token"].is_null(), "no script reads the session");
    let codes = view["recovery_codes"].as_array().unwrap().iter();
    let codes = codes.map(|code| code.as_str().unwrap().to_owned()).collect();
    Member { authenticator, session, codes }
}

/// Signs in with a passkey, in a browser that has these cookies.
async fn sign_in(harness: &Harness, member: &Member, cookies: &str) -> TestResponse {
    let asked = harness.call("POST /admin/v1/session/passkey/options", &[OWN_PAGE], "").await;
    let browser = format!("{}; {cookies}", cookie(&asked, "__Host-passkey"));
    let options = asked.expect(200);
    assert_eq!(options["userVerification"], "required");
    let answer = Signed::to_get(&bytes(&options["challenge"]), ORIGIN);
    let body = json!({"credential": member.authenticator.got(&answer)}).to_string();
    harness.call("POST /admin/v1/session/passkey", &[&browser, OWN_PAGE], &body).await
}

#[tokio::test]
async fn a_passkey_is_all_that_a_member_needs() {
    let harness = harness_with(|_| {});
    let ada = joined(&harness, ADA).await;
    let me = harness.call("GET /admin/v1/staff/me", &[&ada.session], "").await.expect(200);
    assert_eq!(me["signs_in_with"], json!({"has_password": false, "passkeys": 1, "accounts": []}));

    // To sign in again in the same browser proves who the member is, and replaces the session.
    let again = sign_in(&harness, &ada, ada.session.strip_prefix("cookie: ").unwrap()).await;
    let session = cookie(&again, "__Host-staff=");
    again.expect(201);
    assert_eq!(harness.call("GET /admin/v1/staff/me", &[&ada.session], "").await.status, 401);

    let fields = [&session[..], OWN_PAGE];
    let list = harness.call(&format!("GET {PASSKEYS}"), &fields, "").await.expect(200);
    let path = format!("{PASSKEYS}/{}", list["data"][0]["id"].as_str().unwrap());
    let renamed = harness.call(&format!("PATCH {path}"), &fields, r#"{"name": "Key ring"}"#).await;
    assert_eq!(renamed.status, 204, "{}", renamed.text);
    let remove = format!("DELETE {path}");
    assert_eq!(harness.call(&remove, &fields, "").await.verdict(), (409, "last_way_in".into()));

    // A first password comes with an authenticator app.
    let found = by_email(&harness.core.store().view().in_scope(STORE), ADA).unwrap().unwrap().1;
    let totp = harness.app.keys.staff.next_totp(&found.credentials.unwrap().sealed_totp);
    let now_s = harness.app.clock.now_ms() / 1_000;
    let alone = json!({"password": "correct horse battery"});
    let refused =
        harness.call("PUT /admin/v1/staff/me/password", &fields, &alone.to_string()).await.expect(422);
    assert_eq!(refused["errors"][0]["pointer"], "/code");
    let both = json!({"password": "correct horse battery", "code": code_at(totp.as_slice(), now_s)});
    let set = harness.call("PUT /admin/v1/staff/me/password", &fields, &both.to_string()).await;
    assert_eq!(set.status, 204, "{}", set.text);
    assert_eq!(harness.call(&remove, &fields, "").await.status, 204);
    assert_eq!(sign_in(&harness, &ada, "a=b").await.verdict(), (422, "passkey_refused".into()));
    let typed = json!({
        "email": ADA, "password": "correct horse battery", "code": code_at(totp.as_slice(), now_s + 30), "wants_token": true,
    });
    harness.call("POST /admin/v1/session", &[], &typed.to_string()).await.expect(201);
}

#[tokio::test]
async fn a_recovery_code_is_enough_only_without_a_password() {
    let harness = harness_with(|_| {});
    let ada = joined(&harness, ADA).await;
    let typed = |email: &str, code: &str| {
        json!({"email": email, "password": "", "code": code, "wants_token": true}).to_string()
    };
    let send = async |body: String| harness.call("POST /admin/v1/session", &[], &body).await;
    send(typed(ADA, &ada.codes[0])).await.expect(201);
    let used = send(typed(ADA, &ada.codes[0])).await.expect(422);
    let unknown = send(typed("nobody@example.com", &ada.codes[1])).await.expect(422);
    for refused in [&used, &unknown] {
        assert_eq!(
            (&refused["code"], &refused["errors"][0]["pointer"]),
            (&json!("sign_in_failed"), &json!("/code"))
        );
    }
    let by_app = send(typed(ADA, "123456")).await.expect(422);
    assert_eq!(
        (&by_app["code"], &by_app["errors"][0]["pointer"]),
        (&json!("invalid_value"), &json!("/password"))
    );
    assert!(Browser::new(&harness).page("/console/login?recovery").await.contains("name=\"factor\""));
}

/// Returns the address in a page that leads to the provider for an errand.
fn intent(page: &str) -> String {
    // Templates write a slash as a character reference.
    let page = page.replace("&#x2f;", "/");
    let begin = page.find("/console/login/provider?errand=").unwrap_or_else(|| panic!("{page}"));
    page[begin..].split('"').next().unwrap().to_owned()
}

#[tokio::test]
async fn only_invited_members_get_in_with_the_company_s_account() {
    let provider = Provider::start().await;
    let (harness, _directory) = provider.shop_with(|config, issuer, secret| {
        let staff = &mut config.staff_sign_in;
        staff.issuer = Some(issuer);
        staff.client_secret_file = Some(secret);
        staff.only = true;
        staff.name = Some("Example".to_owned());
        staff.client_id = Some("shop".to_owned());
    });
    let now_s = harness.app.clock.now_ms() / 1_000;
    let invitation = invited(&harness, ADA, "support").await;
    // The provider says that it is ada's address. The shop does not ask for it.
    let mut stranger = Browser::new(&harness);
    let refused = provider.visit_from(&mut stranger, START, "ada", now_s, |_| {}).await;
    assert!(
        refused.status == 422 && refused.text.contains("not linked to a staff member"),
        "{}",
        refused.text
    );

    let mut browser = Browser::new(&harness);
    let second = browser.send("/console/invitation", &[("code", invitation.as_str())]).await.text;
    assert!(!second.contains("name=\"password\""), "{second}");
    let joined = provider.visit_from(&mut browser, &intent(&second), "ada", now_s, |_| {}).await;
    assert_eq!(
        (joined.status.as_u16(), joined.text.matches("<li><code>").count()),
        (200, 10),
        "{}",
        joined.text
    );
    assert!(browser.page("/console/account").await.contains(ADA));

    let mut other = Browser::new(&harness);
    let old = |claims: &mut Value| claims["auth_time"] = json!(now_s - 3_600);
    assert_eq!(provider.visit_from(&mut other, START, "ada", now_s, old).await.status, 422);
    let arrived = provider.visit_from(&mut other, START, "ada", now_s, |_| {}).await;
    assert_eq!((arrived.status.as_u16(), arrived.header("location")), (303, "/console/account/sessions"));
    let typed =
        json!({"email": ADA, "password": "correct horse battery", "code": "123456", "wants_token": true});
    let by_password = harness.call("POST /admin/v1/session", &[], &typed.to_string()).await;
    assert_eq!(by_password.verdict(), (403, "forbidden".into()));
    let code = joined.text.split("<li><code>").nth(1).unwrap().split('<').next().unwrap();
    let by_code = json!({"email": ADA, "password": "", "code": code, "wants_token": true}).to_string();
    harness.call("POST /admin/v1/session", &[], &by_code).await.expect(201);

    // Disabled in the shop means out, whatever the provider says.
    let list = harness.admin("GET /admin/v1/staff", &[], "").await.expect(200);
    let disable = format!("POST /admin/v1/staff/{}/disable", list["data"][0]["id"].as_str().unwrap());
    assert_eq!(harness.admin(&disable, &[], "").await.status, 204);
    assert_eq!(provider.visit_from(&mut other, START, "ada", now_s, |_| {}).await.status, 422);
    assert_eq!(other.open("/console/account").await.status, 303);
}

#[tokio::test]
async fn a_member_adds_an_account_in_the_session_in_which_it_began() {
    let provider = Provider::start().await;
    let (harness, _directory) = provider.shop_with(|config, issuer, secret| {
        let staff = &mut config.staff_sign_in;
        staff.issuer = Some(issuer);
        staff.client_secret_file = Some(secret);
        staff.name = Some("Example".to_owned());
        staff.client_id = Some("shop".to_owned());
    });
    let now_s = harness.app.clock.now_ms() / 1_000;
    let mut browser = Browser::new(&harness);
    let invitation = invited(&harness, ADA, "support").await;
    let second = browser.send("/console/invitation", &[("code", invitation.as_str())]).await.text;
    provider.visit_from(&mut browser, &intent(&second), "ada", now_s, |_| {}).await;
    let list = browser.page("/console/account/passkeys").await;
    let add = intent(&list);
    // Another browser has the link, and an account of its own.
    let mut other = Browser::new(&harness);
    assert_eq!(provider.visit_from(&mut other, &add, "eve", now_s, |_| {}).await.status, 401);
    let added = provider.visit_from(&mut browser, &add, "ada-2", now_s, |_| {}).await;
    assert_eq!((added.status.as_u16(), added.header("location")), (303, "/console/account/passkeys"));

    let list = browser.page("/console/account/passkeys").await;
    let accounts: Vec<&str> = list.split("name=\"account\" value=\"").skip(1).collect();
    assert_eq!(accounts.len(), 2, "{list}");
    let ids = accounts.iter().map(|rest| rest.split('"').next().unwrap());
    let statuses = [303, 409];
    for (id, status) in ids.zip(statuses) {
        let removed = browser.send("/console/account/unlink", &[("account", id)]).await;
        assert_eq!(removed.status, status, "{}", removed.text);
    }
    assert_eq!(browser.open("/console/login/provider?errand=x").await.status, 422);
}
