//! Tests how customers add passkeys and sign in with them, with an authenticator of the test.

use std::sync::atomic::Ordering;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use shopnode_auth::passkey::testing::{Answer as Signed, Authenticator, PRESENT};
use shopnode_gateway::testing::Answer;

use super::sign_in::{OWN_PAGE, bench, browser, cookie};
use crate::Bench;

const ORIGIN: &str = "https://shop.example";
const SIGN_IN: &str = "POST /store/v1/session/passkey";
const SIGN_IN_OPTIONS: &str = "POST /store/v1/session/passkey/options";
const PASSKEYS: &str = "/store/v1/me/passkeys";

fn bytes(value: &Value) -> Vec<u8> {
    URL_SAFE_NO_PAD.decode(value.as_str().unwrap()).unwrap()
}

/// Adds a passkey in a session. Returns its authenticator and its id.
async fn added(bench: &Bench, session: &str, algorithm: i32) -> (Authenticator, String) {
    let fields = [session, OWN_PAGE, "user-agent: Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0"];
    let options = bench.call(&format!("POST {PASSKEYS}/options"), &fields, "").await.expect(200);
    let mut authenticator = Authenticator::new(algorithm);
    authenticator.user_handle = bytes(&options["user"]["id"]);
    let answer = Signed::to_create(&bytes(&options["challenge"]), ORIGIN);
    let body = json!({"credential": authenticator.created(&answer)}).to_string();
    let made = bench.call(&format!("POST {PASSKEYS}"), &fields, &body).await.expect(201);
    (authenticator, made["id"].as_str().unwrap().to_owned())
}

/// Requests a challenge. Returns a good answer to it, and the browser's cookie.
async fn challenged(bench: &Bench) -> (Signed, String) {
    let asked = bench.call(SIGN_IN_OPTIONS, &[OWN_PAGE], "").await;
    let browser = cookie(&asked, "__Host-passkey");
    let options = asked.expect(200);
    assert_eq!(
        (&options["rpId"], &options["userVerification"]),
        (&json!("shop.example"), &json!("preferred"))
    );
    (Signed::to_get(&bytes(&options["challenge"]), ORIGIN), browser)
}

async fn send(bench: &Bench, browser: &str, authenticator: &Authenticator, answer: &Signed) -> Answer {
    let body = json!({"credential": authenticator.got(answer)}).to_string();
    bench.call(SIGN_IN, &[browser, OWN_PAGE], &body).await
}

#[tokio::test]
async fn a_customer_adds_a_passkey_and_signs_in_with_it() {
    let bench = bench();
    let session = browser(&bench, "ada@example.com").await;
    let (authenticator, id) = added(&bench, &session, -7).await;
    let list = bench.call(&format!("GET {PASSKEYS}"), &[&session], "").await.expect(200);
    assert_eq!(
        (&list["data"][0]["name"], &list["data"][0]["is_backed_up"]),
        (&json!("Firefox, Linux"), &json!(true))
    );
    let again = bench.call(&format!("POST {PASSKEYS}/options"), &[&session, OWN_PAGE], "").await.expect(200);
    assert_eq!(bytes(&again["excludeCredentials"][0]["id"]), authenticator.credential);
    assert_eq!(again["user"]["name"], "ada@example.com");

    let digest = bench.core.store_digest();
    let (answer, browser) = challenged(&bench).await;
    assert_eq!(bench.core.store_digest(), digest, "a challenge writes nothing");
    let signed_in = send(&bench, &browser, &authenticator, &answer).await;
    let new_session = cookie(&signed_in, "__Host-shop");
    let view = signed_in.expect(201);
    assert!(view["session_token"].is_null(), "no script reads the session");
    let me = bench.call("GET /store/v1/me", &[&new_session], "").await.expect(200);
    assert_eq!(me["email"], "ada@example.com");
    let repeated = send(&bench, &browser, &authenticator, &answer).await;
    assert_eq!(cookie(&repeated, "__Host-shop"), new_session, "an assertion opens one session");

    let path = format!("{PASSKEYS}/{id}");
    let name = r#"{"name": "Key ring"}"#;
    let renamed = bench.call(&format!("PATCH {path}"), &[&new_session, OWN_PAGE], name).await;
    assert_eq!(renamed.status, 204, "{}", renamed.text);
    let list = bench.call(&format!("GET {PASSKEYS}"), &[&session], "").await.expect(200);
    assert_eq!(list["data"][0]["name"], "Key ring");
    assert!(list["data"][0]["last_used_at"].is_string());
    assert_eq!(bench.call(&format!("DELETE {path}"), &[&session, OWN_PAGE], "").await.status, 204);
    let (answer, browser) = challenged(&bench).await;
    let refused = send(&bench, &browser, &authenticator, &answer).await;
    assert_eq!(refused.verdict(), (422, "passkey_refused".into()));
}

#[tokio::test]
async fn two_tabs_of_a_browser_sign_in_with_either_challenge() {
    let bench = bench();
    let (authenticator, _) = added(&bench, &browser(&bench, "ada@example.com").await, -8).await;
    let (first, browser) = challenged(&bench).await;
    let asked = bench.call(SIGN_IN_OPTIONS, &[&browser, OWN_PAGE], "").await;
    assert_eq!(cookie(&asked, "__Host-passkey"), browser);
    let second = Signed::to_get(&bytes(&asked.json()["challenge"]), ORIGIN);
    for answer in [first, second] {
        send(&bench, &browser, &authenticator, &answer).await.expect(201);
    }
}

type Change = fn(&mut Signed);

#[tokio::test]
async fn whatever_is_wrong_gets_one_answer_and_opens_nothing() {
    let bench = bench();
    let (ada, _) = added(&bench, &browser(&bench, "ada@example.com").await, -7).await;
    let (mut eve, _) = added(&bench, &browser(&bench, "eve@example.com").await, -7).await;
    let (good, browser) = challenged(&bench).await;
    let (_, other_browser) = challenged(&bench).await;
    let digest = bench.core.store_digest();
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
        answers.push(send(&bench, &browser, &ada, &answer).await);
    }
    answers.push(send(&bench, &other_browser, &ada, &good).await);
    answers.push(send(&bench, "cookie: a=b", &ada, &good).await);
    // Eve signs with her own key, and says that she is ada.
    let handle = std::mem::replace(&mut eve.user_handle, ada.user_handle.clone());
    answers.push(send(&bench, &browser, &eve, &good).await);
    let credential = std::mem::replace(&mut eve.credential, ada.credential.clone());
    answers.push(send(&bench, &browser, &eve, &good).await);
    eve.user_handle = vec![2; 17];
    answers.push(send(&bench, &browser, &eve, &good).await);
    (eve.user_handle, eve.credential) = (handle, credential);
    for answer in &answers {
        assert_eq!(answer.verdict(), (422, "passkey_refused".into()), "{}", answer.text);
        assert_eq!(answer.json()["detail"], answers[0].json()["detail"]);
        assert!(!answer.headers.contains_key("set-cookie"));
    }
    let body = json!({"credential": ada.got(&good)}).to_string();
    let foreign = bench.call(SIGN_IN, &[&browser], &body).await;
    assert_eq!(foreign.verdict(), (403, "cross_site".into()));
    assert_eq!(bench.core.store_digest(), digest);
    send(&bench, &browser, &eve, &good).await.expect(201);
}

#[tokio::test]
async fn a_counter_that_went_back_is_refused() {
    let bench = bench();
    let (authenticator, _) = added(&bench, &browser(&bench, "ada@example.com").await, -7).await;
    let mut statuses = Vec::new();
    for counter in [5, 5, 4, 0, 6] {
        let (good, browser) = challenged(&bench).await;
        let answer = send(&bench, &browser, &authenticator, &Signed { counter, ..good }).await;
        statuses.push(answer.verdict());
    }
    let refused = (422, "passkey_refused".to_owned());
    let opened = (201, String::new());
    assert_eq!(statuses, [opened.clone(), refused.clone(), refused.clone(), refused, opened]);
}

#[tokio::test]
async fn a_passkey_needs_a_recent_sign_in() {
    let bench = bench();
    bench.core.behind_ms.store(601_000, Ordering::Relaxed);
    let old = browser(&bench, "ada@example.com").await;
    bench.core.behind_ms.store(0, Ordering::Relaxed);
    let asked = bench.call(&format!("POST {PASSKEYS}/options"), &[&old, OWN_PAGE], "").await;
    assert_eq!(asked.verdict(), (401, "recent_sign_in_needed".into()));
    assert!(asked.header("www-authenticate").contains("insufficient_user_authentication"));
    // A challenge of another session is no way around it.
    let new = browser(&bench, "ada@example.com").await;
    let fields = [&new[..], OWN_PAGE];
    let options = bench.call(&format!("POST {PASSKEYS}/options"), &fields, "").await.expect(200);
    let answer = Signed::to_create(&bytes(&options["challenge"]), ORIGIN);
    let body = json!({"credential": Authenticator::new(-7).created(&answer)}).to_string();
    let refused = bench.call(&format!("POST {PASSKEYS}"), &[&old, OWN_PAGE], &body).await;
    assert_eq!(refused.verdict(), (401, "recent_sign_in_needed".into()));
    let eve = browser(&bench, "eve@example.com").await;
    let refused = bench.call(&format!("POST {PASSKEYS}"), &[&eve, OWN_PAGE], &body).await;
    assert_eq!(refused.verdict(), (422, "passkey_refused".into()));
    bench.call(&format!("POST {PASSKEYS}"), &fields, &body).await.expect(201);
}

#[tokio::test]
async fn the_pages_list_rename_and_remove_passkeys() {
    let bench = bench();
    let session = browser(&bench, "ada@example.com").await;
    let (_, id) = added(&bench, &session, -8).await;
    let fields = [&session[..], OWN_PAGE, "content-type: application/x-www-form-urlencoded"];
    let page = async |path: &str| bench.call(&format!("GET {path}"), &[&session], "").await;
    let list = page("/account/passkeys").await;
    assert!(list.text.contains("Firefox, Linux") && list.text.contains("data-passkey-add"), "{}", list.text);
    let path = format!("/account/passkeys/{id}");
    assert!(page(&path).await.text.contains("value=\"Firefox, Linux\""));
    let refused = bench.call(&format!("POST {path}"), &fields, "passkey_name=").await;
    assert!(refused.status == 422 && refused.text.contains("passkey_name-error"), "{}", refused.text);
    let renamed = bench.call(&format!("POST {path}"), &fields, "passkey_name=Key+ring").await;
    assert_eq!((renamed.status.as_u16(), renamed.header("location")), (303, "/account/passkeys"));
    assert!(page("/account/passkeys").await.text.contains("Key ring"));
    bench.call(&format!("POST {path}/remove"), &fields, "").await;
    assert!(!page("/account/passkeys").await.text.contains("Key ring"));
    assert_eq!(page(&path).await.status, 404);
    assert!(page("/login?again").await.text.contains("data-passkey-sign-in"));

    bench.core.behind_ms.store(10 * 60 * 1_000, Ordering::Relaxed);
    let old = browser(&bench, "eve@example.com").await;
    bench.core.behind_ms.store(0, Ordering::Relaxed);
    let list = bench.call("GET /account/passkeys", &[&old], "").await;
    assert!(list.text.contains("/login?again") && !list.text.contains("data-passkey-add"), "{}", list.text);
}
