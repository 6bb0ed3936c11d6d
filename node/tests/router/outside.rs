//! Tests how customers sign in with an outside provider. The provider of the test signs whatever the test wants.

use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex};

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use axum::routing::{get, post};
use axum::{Json, Router};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode};
use reqwest::Url;
use serde_json::{Value, json};
use shopnode_base::config::{Config, SecretFile};
use shopnode_gateway::testing::TestResponse;
use tokio::net::TcpListener;

use super::pages::{Browser, harness_with, mailed_code};
use crate::Harness;

/// A provider on this machine.
pub struct Provider {
    pub issuer: String,
    /// The claims of the next ID token.
    claims: Arc<Mutex<Value>>,
}

impl Provider {
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let issuer = format!("http://{}", listener.local_addr().unwrap());
        let pair = Ed25519KeyPair::generate().unwrap();
        let key = EncodingKey::from_ed_der(pair.to_pkcs8v1().unwrap().as_ref());
        let metadata = json!({
            "issuer": issuer, "authorization_endpoint": format!("{issuer}/authorize"),
            "token_endpoint": format!("{issuer}/token"), "jwks_uri": format!("{issuer}/keys"),
        });
        let x = URL_SAFE_NO_PAD.encode(pair.public_key());
        let keys = json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "x": x, "kid": "1", "use": "sig"}]});
        let claims = Arc::new(Mutex::new(Value::Null));
        let wanted = Arc::clone(&claims);
        let token = move || async move {
            let mut header = Header::new(Algorithm::EdDSA);
            header.kid = Some("1".to_owned());
            let claims = wanted.lock().unwrap().clone();
            Json(json!({"token_type": "Bearer", "id_token": encode(&header, &claims, &key).unwrap()}))
        };
        let router = Router::new()
            .route("/.well-known/openid-configuration", get(move || async move { Json(metadata) }))
            .route("/keys", get(move || async move { Json(keys) }))
            .route("/token", post(token));
        tokio::spawn(async move { axum::serve(listener, router).await });
        Self { issuer, claims }
    }

    /// Returns a shop that knows the provider, and the directory with the secret.
    fn shop(&self) -> (Harness, tempfile::TempDir) {
        self.shop_with(|config, issuer, secret| {
            config.sign_in.issuer = Some(issuer);
            config.sign_in.name = Some("Example".to_owned());
            config.sign_in.client_id = Some("shop".to_owned());
            config.sign_in.client_secret_file = Some(secret);
        })
    }

    /// Returns a shop whose settings have the provider's issuer and the file with the secret, and the directory of the file.
    pub fn shop_with(&self, set: impl FnOnce(&mut Config, Url, SecretFile)) -> (Harness, tempfile::TempDir) {
        let directory = tempfile::tempdir().unwrap();
        let secret = directory.path().join("secret");
        std::fs::write(&secret, "s").unwrap();
        std::fs::set_permissions(&secret, std::fs::Permissions::from_mode(0o600)).unwrap();
        let secret = SecretFile::new(secret.to_str().unwrap());
        let harness = harness_with(|config| set(config, self.issuer.parse().unwrap(), secret));
        (harness, directory)
    }

    /// Signs in at the provider as `person`, and returns to the shop. `change` changes the claims.
    async fn visit(
        &self,
        browser: &mut Browser<'_>,
        person: &str,
        now_s: u64,
        change: impl FnOnce(&mut Value),
    ) -> TestResponse {
        let path = "/login/provider?next=%2Faccount%2Forders";
        self.visit_from(browser, path, person, now_s, change).await
    }

    /// As [`Provider::visit`], from another page.
    pub async fn visit_from(
        &self,
        browser: &mut Browser<'_>,
        path: &str,
        person: &str,
        now_s: u64,
        change: impl FnOnce(&mut Value),
    ) -> TestResponse {
        let back = format!("{}/back", path.split('?').next().unwrap());
        let sent = browser.open(path).await;
        assert_eq!(sent.status, 303, "{}", sent.text);
        let url: Url = sent.header("location").parse().unwrap();
        let parameter =
            |name: &str| url.query_pairs().find(|(found, _)| found == name).unwrap().1.into_owned();
        assert_eq!(parameter("redirect_uri"), format!("https://shop.example{back}"));
        assert_eq!(parameter("code_challenge_method"), "S256");
        let mut claims = json!({
            "iss": self.issuer, "aud": "shop", "sub": person, "nonce": parameter("nonce"),
            "iat": now_s, "exp": now_s + 60, "email": "ada@example.com",
        });
        change(&mut claims);
        *self.claims.lock().unwrap() = claims;
        browser.open(&format!("{back}?code=c&state={}", parameter("state"))).await
    }
}

#[tokio::test]
async fn an_account_elsewhere_signs_in_after_one_mailed_code() {
    let provider = Provider::start().await;
    let (harness, _directory) = provider.shop();
    let now_s = harness.app.clock.now_ms() / 1_000;
    let mut browser = Browser::new(&harness);
    assert!(browser.page("/login?next=%2Fx").await.contains("provider?next=%2Fx"));
    let known = provider.visit(&mut browser, "ada", now_s, |_| {}).await;
    assert!(known.status == 200 && known.text.contains("value=\"ada@example.com\""), "{}", known.text);
    assert_eq!(browser.open("/account").await.status, 303, "nobody is signed in yet");
    browser.send("/login", &[("email", "ada@example.com"), ("next", "/account/orders")]).await;
    let code = mailed_code(&harness);
    let signed_in =
        browser.send("/login/code", &[("code", code.as_str()), ("next", "/account/orders")]).await;
    assert_eq!((signed_in.status.as_u16(), signed_in.header("location")), (303, "/account/orders"));
    // Templates write a slash as a character reference.
    let list = browser.page("/account/passkeys").await.replace("&#x2f;", "/");
    assert!(list.contains(&provider.issuer), "{list}");

    let mut other = Browser::new(&harness);
    let arrived = provider.visit(&mut other, "ada", now_s, |_| {}).await;
    assert_eq!((arrived.status.as_u16(), arrived.header("location")), (303, "/account/orders"));
    assert!(other.page("/account").await.contains("ada@example.com"));

    let list = other.page("/account/passkeys").await;
    let id = list.split("name=\"account\" value=\"").nth(1).unwrap().split('"').next().unwrap();
    assert_eq!(other.send("/account/unlink", &[("account", id)]).await.status, 303);
    let mut third = Browser::new(&harness);
    assert_eq!(provider.visit(&mut third, "ada", now_s, |_| {}).await.status, 200, "it is nobody's again");
}

type Change = fn(&mut Value);

#[tokio::test]
async fn a_token_with_one_thing_wrong_signs_nobody_in() {
    let provider = Provider::start().await;
    let (harness, _directory) = provider.shop();
    let now_s = harness.app.clock.now_ms() / 1_000;
    let changes: [Change; 9] = [
        |claims| claims["nonce"] = json!("other"),
        |claims| claims["nonce"] = Value::Null,
        |claims| claims["aud"] = json!("another-shop"),
        |claims| claims["aud"] = json!(["shop", "another-shop"]),
        |claims| claims["azp"] = json!("another-shop"),
        |claims| claims["iss"] = json!("https://evil.example"),
        |claims| claims["exp"] = json!(1),
        |claims| claims["iat"] = json!(9_999_999_999_u64),
        |claims| claims["sub"] = json!(""),
    ];
    for (number, change) in changes.into_iter().enumerate() {
        let mut browser = Browser::new(&harness);
        let refused = provider.visit(&mut browser, "ada", now_s, change).await;
        assert_eq!(refused.status, 422, "{number}: {}", refused.text);
    }
    let mut browser = Browser::new(&harness);
    let good = provider.visit(&mut browser, "ada", now_s, |_| {}).await;
    assert_eq!(good.status, 200, "{}", good.text);
    // Another browser has not begun this sign-in.
    for path in ["?code=c&state=x", "?error=access_denied&state=x", "", "?code=c"] {
        for browser in [&mut browser, &mut Browser::new(&harness)] {
            assert_eq!(browser.open(&format!("/login/provider/back{path}")).await.status, 422, "{path}");
        }
    }
}
