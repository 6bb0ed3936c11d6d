//! Tests XOAUTH2 against a token endpoint and a mail server that refuse what Microsoft's and Google's refuse.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::routing::post;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::{HeaderMap, StatusCode};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::Instant;

use super::{MAX_IDLE, mail, pass};
use crate::configured;
use crate::email::{MailError, Mailer};

const USER: &str = "shop@example.com";
/// It has characters that a form must encode.
const SECRET: &str = "canary~+&=%";
const LIFETIME: Duration = Duration::from_secs(3_599);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Vendor {
    Microsoft,
    Google,
}

struct Provider {
    vendor: Vendor,
    /// The valid access tokens, and when each expires.
    tokens: BTreeMap<String, Instant>,
    issued: usize,
    refresh_token: String,
    /// Whether each refresh token is valid once, as RFC 6749, section 6, allows.
    rotates: bool,
    /// A response that replaces that of the token endpoint.
    fault: Option<(StatusCode, Value)>,
    mechanisms: &'static str,
    delivered: usize,
}

type Shared = Arc<Mutex<Provider>>;

async fn token(
    State(provider): State<Shared>,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, Json<Value>) {
    let mut provider = provider.lock().unwrap();
    if let Some((status, answer)) = provider.fault.clone() {
        return (status, Json(answer));
    }
    let url = reqwest::Url::parse(&format!("http://form/?{body}")).unwrap();
    let form: BTreeMap<_, _> = url.query_pairs().collect();
    let field = |name: &str| form.get(name).map_or("", |value| &**value);
    let refusal = match (provider.vendor, field("grant_type")) {
        _ if headers["content-type"] != "application/x-www-form-urlencoded" => Some((400, "invalid_request")),
        _ if (field("client_id"), field("client_secret")) != ("app", SECRET) => Some((401, "invalid_client")),
        (Vendor::Microsoft, "client_credentials") if field("scope").is_empty() => {
            Some((400, "invalid_request"))
        }
        (Vendor::Microsoft, "client_credentials") => {
            (!field("scope").ends_with("/.default")).then_some((400, "invalid_scope"))
        }
        (Vendor::Google, "refresh_token") if !["", "https://mail.google.com/"].contains(&field("scope")) => {
            Some((400, "invalid_scope"))
        }
        (_, "refresh_token") => {
            (field("refresh_token") != provider.refresh_token).then_some((400, "invalid_grant"))
        }
        _ => Some((400, "unsupported_grant_type")),
    };
    if let Some((status, error)) = refusal {
        return (
            StatusCode::from_u16(status).unwrap(),
            Json(json!({"error": error, "error_description": USER})),
        );
    }
    provider.issued += 1;
    let token = format!("canary{}.{}", provider.issued, "x".repeat(1_500));
    // Microsoft issues tokens for its other services too, and its mail server refuses those.
    if provider.vendor == Vendor::Google || field("scope") == "https://outlook.office365.com/.default" {
        provider.tokens.insert(token.clone(), Instant::now() + LIFETIME);
    }
    let mut answer = json!({"token_type": "Bearer", "expires_in": LIFETIME.as_secs(), "access_token": token});
    if provider.rotates {
        provider.refresh_token.push('+');
        answer["refresh_token"] = json!(provider.refresh_token);
    }
    (StatusCode::OK, Json(answer))
}

impl Provider {
    fn authenticate(&self, argument: &str) -> &'static str {
        let Some(encoded) = argument.strip_prefix("XOAUTH2 ") else {
            return "535 5.7.139 Authentication unsuccessful, basic authentication is disabled";
        };
        let Ok(Ok(text)) = BASE64_STANDARD.decode(encoded).map(String::from_utf8) else {
            return "501 5.5.2 Cannot decode response";
        };
        let token = text.strip_prefix(&format!("user={USER}\x01auth=Bearer "));
        let expires = token.and_then(|token| self.tokens.get(token.strip_suffix("\x01\x01")?));
        match self.vendor {
            _ if expires.is_some_and(|expires| Instant::now() < *expires) => "235 2.7.0 Accepted",
            Vendor::Microsoft => "535 5.7.3 Authentication unsuccessful",
            // {"status":"401"}
            Vendor::Google => "334 eyJzdGF0dXMiOiI0MDEifQ==",
        }
    }
}

async fn converse(provider: Shared, stream: TcpStream) -> std::io::Result<()> {
    let (read, mut write) = stream.into_split();
    let mut lines = BufReader::new(read).lines();
    let mut reply = "220 ready".to_owned();
    let mut is_known = false;
    write.write_all(b"220 ready\r\n").await?;
    while let Some(line) = lines.next_line().await? {
        let (verb, argument) = line.split_once(' ').unwrap_or((&line, ""));
        reply = match (&reply[..3], verb) {
            ("354", ".") => {
                provider.lock().unwrap().delivered += 1;
                "250 2.0.0 OK".to_owned()
            }
            ("354", _) => continue,
            ("334", "") => "535 5.7.8 Username and Password not accepted".to_owned(),
            ("334", _) => "501 5.5.2 Cannot decode response".to_owned(),
            (_, "EHLO") => format!("250-ready\r\n250 AUTH {}", provider.lock().unwrap().mechanisms),
            (_, "AUTH") => provider.lock().unwrap().authenticate(argument).to_owned(),
            (_, "QUIT") => "221 2.0.0 Bye".to_owned(),
            _ if !is_known => "530 5.7.57 Client not authenticated to send mail".to_owned(),
            (_, "DATA") => "354 Go ahead".to_owned(),
            _ => "250 2.1.0 OK".to_owned(),
        };
        is_known |= reply.starts_with("235");
        write.write_all(format!("{reply}\r\n").as_bytes()).await?;
    }
    Ok(())
}

/// Starts a provider, and a mailer that is configured for it with these further keys and files.
async fn start(vendor: Vendor, keys: &str, files: &[(&str, &str)]) -> (Shared, Arc<Mailer>) {
    let provider = Arc::new(Mutex::new(Provider {
        vendor,
        tokens: BTreeMap::new(),
        issued: 0,
        refresh_token: "1//canary".to_owned(),
        rotates: false,
        fault: None,
        mechanisms: "LOGIN XOAUTH2",
        delivered: 0,
    }));
    let http = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let smtp = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut text = format!(
        "smtp_url = 'smtp://{}'\nsmtp_tls = 'none'\nsmtp_user = '{USER}'\n\
         [oauth]\ntoken_url = 'http://{}/token'\nclient_id = 'app'\n{keys}\n",
        smtp.local_addr().unwrap(),
        http.local_addr().unwrap()
    );
    let directory = tempfile::tempdir().unwrap();
    for (key, secret) in files {
        let path = directory.path().join(key);
        std::fs::write(&path, format!("{secret}\n")).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
        text.push_str(&format!("{key} = '{}'\n", path.display()));
    }
    let router = axum::Router::new().route("/token", post(token)).with_state(provider.clone());
    tokio::spawn(async move { axum::serve(http, router).await });
    let served = provider.clone();
    tokio::spawn(async move {
        while let Ok((stream, _)) = smtp.accept().await {
            tokio::spawn(converse(served.clone(), stream));
        }
    });
    let server = configured::mail_server(&toml::from_str(&text).unwrap()).unwrap().unwrap();
    (provider, Arc::new(Mailer::new(&server).unwrap()))
}

async fn usual(vendor: Vendor) -> (Shared, Arc<Mailer>) {
    let files = [("client_secret_file", SECRET), ("refresh_token_file", "1//canary")];
    start(vendor, "", if vendor == Vendor::Google { &files } else { &files[..1] }).await
}

/// Returns the failure of a mail, which must hold back all mail and show nothing secret or personal.
async fn failure(mailer: &Mailer) -> String {
    let error = mailer.send(&mail()).await.unwrap_err();
    assert!(matches!(error, MailError::Unavailable { .. }), "{error}");
    let shown = format!("{error} {error:?} {mailer:?}");
    assert!(!shown.contains("canary") && !shown.contains(USER), "{shown}");
    error.to_string()
}

#[tokio::test]
async fn one_token_serves_all_mail_and_is_renewed_before_it_expires() {
    for vendor in [Vendor::Microsoft, Vendor::Google] {
        let (provider, mailer) = usual(vendor).await;
        let letter = mail();
        let counts = async || {
            futures::future::try_join_all((0..4).map(|_| mailer.send(&letter))).await.unwrap();
            let provider = provider.lock().unwrap();
            (provider.issued, provider.delivered)
        };
        assert_eq!(counts().await, (1, 4));
        pass(LIFETIME / 2).await;
        assert_eq!(counts().await, (1, 8));
        pass(LIFETIME / 2 - Duration::from_secs(120)).await;
        assert_eq!(counts().await, (2, 12));
    }
}

#[tokio::test]
async fn a_revoked_token_is_replaced_at_the_next_try() {
    for (vendor, reply) in [(Vendor::Microsoft, "535 5.7.3"), (Vendor::Google, "535 5.7.8")] {
        let (provider, mailer) = usual(vendor).await;
        mailer.send(&mail()).await.unwrap();
        provider.lock().unwrap().tokens.clear();
        pass(MAX_IDLE).await;
        assert!(failure(&mailer).await.ends_with(&format!("mail_authentication (reply {reply})")));
        mailer.send(&mail()).await.unwrap();
    }
}

#[tokio::test]
async fn a_new_refresh_token_replaces_the_old_one() {
    let (provider, mailer) = usual(Vendor::Google).await;
    provider.lock().unwrap().rotates = true;
    for _ in 0..3 {
        mailer.send(&mail()).await.unwrap();
        pass(LIFETIME).await;
    }
    assert_eq!(provider.lock().unwrap().issued, 3);
}

#[tokio::test]
async fn a_wrong_setting_is_named_and_loses_no_mail() {
    let secret = ("client_secret_file", SECRET);
    for (vendor, keys, files, code) in [
        (Vendor::Microsoft, "", &[("client_secret_file", "canary")][..], "mail_oauth_client_refused"),
        (Vendor::Microsoft, "scope = 'SMTP.Send'", &[secret], "mail_oauth_scope_refused"),
        (
            Vendor::Microsoft,
            "scope = 'https://graph.microsoft.com/.default'",
            &[secret],
            "mail_authentication",
        ),
        (Vendor::Google, "", &[secret, ("refresh_token_file", "canary")], "mail_oauth_grant_refused"),
        (Vendor::Google, "", &[secret], "mail_oauth_grant_refused"),
    ] {
        let error = failure(&start(vendor, keys, files).await.1).await;
        assert!(error.contains(code), "{keys} {files:?}: {error}");
    }
}

#[tokio::test]
async fn a_provider_that_fails_holds_mail_back() {
    let (provider, mailer) = usual(Vendor::Microsoft).await;
    for (status, answer, code) in [
        (503, json!("down"), "mail_oauth_unavailable"),
        (429, json!({"error": "temporarily_unavailable"}), "mail_oauth_unavailable"),
        (404, json!(null), "mail_oauth_request_refused"),
        (200, json!({"token_type": "Bearer"}), "mail_oauth_response_invalid"),
        (200, json!({"access_token": "a\u{1}b"}), "mail_oauth_response_invalid"),
        (200, json!({"access_token": "x".repeat(100_000)}), "mail_oauth_response_invalid"),
    ] {
        provider.lock().unwrap().fault = Some((StatusCode::from_u16(status).unwrap(), answer));
        let error = failure(&mailer).await;
        assert!(error.contains(code), "{status}: {error}");
    }
    provider.lock().unwrap().fault = None;
    provider.lock().unwrap().mechanisms = "PLAIN LOGIN";
    assert!(failure(&mailer).await.contains("mail_server_lacks_xoauth2"));
    provider.lock().unwrap().mechanisms = "XOAUTH2";
    mailer.send(&mail()).await.unwrap();
}
