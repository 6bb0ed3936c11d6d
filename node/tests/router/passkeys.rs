//! Tests how customers add passkeys and sign in with them, with an authenticator of the test.

use std::sync::atomic::Ordering;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use shopnode_auth::passkey::testing::{Answer as Signed, Authenticator, PRESENT};
use shopnode_gateway::testing::TestResponse;

use super::sign_in::{OWN_PAGE, browser, cookie, harness};
use crate::Harness;

const ORIGIN: &str = "https://shop.example";
const SIGN_IN: &str = "POST /store/v1/session/passkey";
const SIGN_IN_OPTIONS: &str = "POST /store/v1/session/passkey/options";
const PASSKEYS: &str = "/store/v1/me/passkeys";

fn bytes(value: &Value) -> Vec<u8> {
    URL_SAFE_NO_PAD.decode(value.as_str().unwrap()).unwrap()
}

/// Adds a passkey in a session. Returns its authenticator and its id.
async fn added(harness: &Harness, session: &str, algorithm: i32) -> (Authenticator, String) {
    let fields = [session, OWN_PAGE, "user-agent: Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0"];
    let options = harness.call(&format!("POST {PASSKEYS}/options"), &fields, "").await.expect(200);
    let mut authenticator = Authenticator::new(algorithm);
    authenticator.user_handle = bytes(&options["user"]["id"]);
    let answer = Signed::to_create(&bytes(&options["challenge"]), ORIGIN);
    let body = json!({"credential": authenticator.created(&answer)}).to_string();
    let made = harness.call(&format!("POST {PASSKEYS}"), &fields, &body).await.expect(201);
    (authenticator, made["id"].as_str().unwrap().to_owned())
}

/// Requests a challenge. Returns a good answer to it, and the browser's cookie.
async fn challenged(harness: &Harness) -> (Signed, String) {
    let asked = harness.call(SIGN_IN_OPTIONS, &[OWN_PAGE], "").await;
    let browser = cookie(&asked, "__Host-passkey");
    let options = asked.expect(200);
    assert_eq!(
        (&options["rpId"], &options["userVerification"]),
        (&json!("shop.example"), &json!("preferred"))
    );
    (Signed::to_get(&bytes(&options["challenge"]), ORIGIN), browser)
}

async fn send(
    harness: &Harness,
    browser: &str,
    authenticator: &Authenticator,
    answer: &Signed,
) -> TestResponse {
    let body = json!({"credential": authenticator.got(answer)}).to_string();
    harness.call(SIGN_IN, &[browser, OWN_PAGE], &body).await
}

#[tokio::test]
async fn a_customer_adds_a_passkey_and_signs_in_with_it() {
    let harness = harness();
    let session = browser(&harness, "ada@example.com").await;
    let (authenticator, id) = added(&harness, &session, -7).await;
    let list = harness.call(&format!("GET {PASSKEYS}"), &[&session], "").await.expect(200);
    assert_eq!(
        (&list["data"][0]["name"], &list["data"][0]["is_backed_up"]),
        (&json!("Firefox, Linux"), &json!(true))
    );
    let again =
        harness.call(&format!("POST {PASSKEYS}/options"), &[&session, OWN_PAGE], "").await.expect(200);
    assert_eq!(bytes(&again["excludeCredentials"][0]["id"]), authenticator.credential);
    assert_eq!(again["user"]["name"], "ada@example.com");

    let digest = harness.core.store_digest();
    let (answer, browser) = challenged(&harness).await;
    assert_eq!(harness.core.store_digest(), digest, "a challenge writes nothing");
    let signed_in = send(&harness, &browser, &authenticator, &answer).await;
    let new_session = cookie(&signed_in, "__Host-shop");
    let view = signed_in.expect(201);
    assert!(view["session_token"].is_null(), "no script reads the session");
    let me = harness.call("GET /store/v1/me", &[&new_session], "").await.expect(200);
    assert_eq!(me["email"], "ada@example.com");
    let repeated = send(&harness, &browser, &authenticator, &answer).await;
    assert_eq!(cookie(&repeated, "__Host-shop"), new_session, "an assertion opens one session");

    let path = format!("{PASSKEYS}/{id}");
    let name = r#"{"name": "Key ring"}"#;
    let renamed = harness.call(&format!("PATCH {path}"), &[&new_session, OWN_PAGE], name).await;
    assert_eq!(renamed.status, 204, "{}", renamed.text);
    let list = harness.call(&format!("GET {PASSKEYS}"), &[&session], "").await.expect(200);
    assert_eq!(list["data"][0]["name"], "Key ring");
    assert!(list["data"][0]["last_used_at"].is_string());
    assert_eq!(harness.call(&format!("DELETE {path}"), &[&session, OWN_PAGE], "").await.status, 204);
    let (answer, browser) = challenged(&harness).await;
    let refused = send(&harness, &browser, &authenticator, &answer).await;
    assert_eq!(refused.verdict(), (422, "passkey_refused".into()));
}

#[tokio::test]
async fn two_tabs_of_a_browser_sign_in_with_either_challenge() {
    let harness = harness();
    let (authenticator, _) = added(&harness, &browser(&harness, "ada@example.com").await, -8).await;
    let (first, browser) = challenged(&harness).await;
    let asked = harness.call(SIGN_IN_OPTIONS, &[&browser, OWN_PAGE], "").await;
    assert_eq!(cookie(&asked, "__Host-passkey"), browser);
    let second = Signed::to_get(&bytes(&asked.json()["challenge"]), ORIGIN);
    for answer in [first, second] {
        send(&harness, &browser, &authenticator, &answer).await.expect(201);
    }
}

type Change = fn(&mut Signed);

#[tokio::test]
async fn whatever_is_wrong_gets_one_answer_and_opens_nothing() {
    let harness = harness();
    let (ada, _) = added(&harness, &browser(&harness, "ada@example.com").await, -7).await;
    let (mut eve, _) = added(&harness, &browser(&harness, "eve@example.com").await, -7).await;
    let (good, browser) = challenged(&harness).await;
    let (_, other_browser) = challenged(&harness).await;
    let digest = harness.core.store_digest();
    let mut answers = Vec::new();
    let changes: [Change; 7] = [
        |answer| answer.challenge[20] ^= 1,
        |answer| answer.challenge = b"an invented challenge".to_vec(),
        |answer| answer.origin = "https://evil.example".into(),
        |answer| answer.party = "evil.example".into(),
        |answer| answer.kind = "webauthn.create",
        |answer| answer.flags &= !PRESENT,
        |answer| answer.trailing = vec![0; 9],
    ];
    for change in changes {
        let mut answer = good.clone();
        change(&mut answer);
        answers.push(send(&harness, &browser, &ada, &answer).await);
    }
    answers.push(send(&harness, &other_browser, &ada, &good).await);
    answers.push(send(&harness, "cookie: a=b", &ada, &good).await);
    // Eve signs with her own key, and says that she is ada.
    let handle = std::mem::replace(&mut eve.user_handle, ada.user_handle.clone());
    answers.push(send(&harness, &browser, &eve, &good).await);
    let credential = std::mem::replace(&mut eve.credential, ada.credential.clone());
    answers.push(send(&harness, &browser, &eve, &good).await);
    eve.user_handle = vec![2; 17];
    answers.push(send(&harness, &browser, &eve, &good).await);
    eve.user_handle = handle;
    eve.credential = credential;
    for answer in &answers {
        assert_eq!(answer.verdict(), (422, "passkey_refused".into()), "{}", answer.text);
        assert_eq!(answer.json()["detail"], answers[0].json()["detail"]);
        assert!(!answer.headers.contains_key("set-cookie"));
    }
    let body = json!({"credential": ada.got(&good)}).to_string();
    let foreign = harness.call(SIGN_IN, &[&browser], &body).await;
    assert_eq!(foreign.verdict(), (403, "cross_site".into()));
    assert_eq!(harness.core.store_digest(), digest);
    send(&harness, &browser, &eve, &good).await.expect(201);
}

#[tokio::test]
async fn a_counter_that_went_back_is_refused() {
    let harness = harness();
    let (authenticator, _) = added(&harness, &browser(&harness, "ada@example.com").await, -7).await;
    let mut statuses = Vec::new();
    for counter in [5, 5, 4, 0, 6] {
        let (good, browser) = challenged(&harness).await;
        let answer = send(&harness, &browser, &authenticator, &Signed { counter, ..good }).await;
        statuses.push(answer.verdict());
    }
    let refused = (422, "passkey_refused".to_owned());
    let opened = (201, String::new());
    assert_eq!(statuses, [opened.clone(), refused.clone(), refused.clone(), refused, opened]);
}

#[tokio::test]
async fn a_passkey_needs_a_recent_sign_in() {
    let harness = harness();
    harness.core.behind_ms.store(601_000, Ordering::Relaxed);
    let old = browser(&harness, "ada@example.com").await;
    harness.core.behind_ms.store(0, Ordering::Relaxed);
    let asked = harness.call(&format!("POST {PASSKEYS}/options"), &[&old, OWN_PAGE], "").await;
    assert_eq!(asked.verdict(), (401, "recent_sign_in_needed".into()));
    assert!(asked.header("www-authenticate").contains("insufficient_user_authentication"));
    // A challenge of another session is no way around it.
    let new = browser(&harness, "ada@example.com").await;
    let fields = [&new[..], OWN_PAGE];
    let options = harness.call(&format!("POST {PASSKEYS}/options"), &fields, "").await.expect(200);
    let answer = Signed::to_create(&bytes(&options["challenge"]), ORIGIN);
    let body = json!({"credential": Authenticator::new(-7).created(&answer)}).to_string();
    let refused = harness.call(&format!("POST {PASSKEYS}"), &[&old, OWN_PAGE], &body).await;
    assert_eq!(refused.verdict(), (401, "recent_sign_in_needed".into()));
    let eve = browser(&harness, "eve@example.com").await;
    let refused = harness.call(&format!("POST {PASSKEYS}"), &[&eve, OWN_PAGE], &body).await;
    assert_eq!(refused.verdict(), (422, "passkey_refused".into()));
    harness.call(&format!("POST {PASSKEYS}"), &fields, &body).await.expect(201);
}

#[tokio::test]
async fn the_pages_list_rename_and_remove_passkeys() {
    let harness = harness();
    let session = browser(&harness, "ada@example.com").await;
    let (_, id) = added(&harness, &session, -8).await;
    let fields = [&session[..], OWN_PAGE, "content-type: application/x-www-form-urlencoded"];
    let page = async |path: &str| harness.call(&format!("GET {path}"), &[&session], "").await;
    let list = page("/account/passkeys").await;
    assert!(list.text.contains("Firefox, Linux") && list.text.contains("data-passkey-add"), "{}", list.text);
    let path = format!("/account/passkeys/{id}");
    assert!(page(&path).await.text.contains("value=\"Firefox, Linux\""));
    let refused = harness.call(&format!("POST {path}"), &fields, "passkey_name=").await;
    assert!(refused.status == 422 && refused.text.contains("passkey_name-error"), "{}", refused.text);
    let renamed = harness.call(&format!("POST {path}"), &fields, "passkey_name=Key+ring").await;
    assert_eq!((renamed.status.as_u16(), renamed.header("location")), (303, "/account/passkeys"));
    assert!(page("/account/passkeys").await.text.contains("Key ring"));
    harness.call(&format!("POST {path}/remove"), &fields, "").await;
    assert!(!page("/account/passkeys").await.text.contains("Key ring"));
    assert_eq!(page(&path).await.status, 404);
    assert!(page("/login?again").await.text.contains("data-passkey-sign-in"));

    harness.core.behind_ms.store(10 * 60 * 1_000, Ordering::Relaxed);
    let old = browser(&harness, "eve@example.com").await;
    harness.core.behind_ms.store(0, Ordering::Relaxed);
    let list = harness.call("GET /account/passkeys", &[&old], "").await;
    assert!(list.text.contains("/login?again") && !list.text.contains("data-passkey-add"), "{}", list.text);
}
