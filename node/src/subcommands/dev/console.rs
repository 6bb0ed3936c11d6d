//! The link that signs a browser in to the console.
//!
//! The nodes know nothing about it. This process listens on loopback, invites a staff member with the admin's key at the
//! first visit, signs in as any client would, and hands the session to the browser. That works because cookies are not
//! bound to a port (RFC 6265, section 8.5).

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use anyhow::{Context, Result, anyhow};
use axum::Router;
use axum::extract::State;
use axum::http::header::{CACHE_CONTROL, HOST, SET_COOKIE};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde_json::{Value, json};
use shop::staff::{OWNER, SESSION_MILLIS};
use shopnode_auth::totp;
use shopnode_base::clock::{random, wall_us};
use shopnode_gateway::cookies::{STAFF, STAFF_DEVICE, set_cookie};
use shopnode_gateway::steps::local_cookies::LocalCookies;
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio_util::task::AbortOnDropHandle;

use super::CONSOLE_HOST;
use super::api::{Api, text};

const EMAIL: &str = "developer@example.com";
/// The device's cookie outlasts the session, because the console holds a form only for a browser that it knows.
const DEVICE_COOKIE_S: u64 = 30 * 24 * 60 * 60;

/// The server behind the link. Dropping it stops the server.
pub struct ConsoleLink {
    pub url: String,
    _server: Option<AbortOnDropHandle<std::io::Result<()>>>,
}

/// The staff member's credentials. They are kept only in memory.
struct Member {
    api: Api,
    password: String,
    recovery_codes: Vec<String>,
}

impl ConsoleLink {
    /// Starts the server. If the shop is not on loopback, the cookie cannot reach it, so the link is its sign-in page.
    pub async fn start(api: Api, shop: SocketAddr, has_own_host: bool) -> Result<Self> {
        let ip = if shop.ip().is_unspecified() { Ipv4Addr::LOCALHOST.into() } else { shop.ip() };
        if !ip.is_loopback() {
            return Ok(Self { url: format!("http://{shop}/console/login"), _server: None });
        }
        let listener = TcpListener::bind((ip, 0)).await.context("cannot listen for the console's link")?;
        // The secret path keeps out other users of this machine, and pages in the browser.
        let path = format!("/{}", secret()?);
        let url = match listener.local_addr()? {
            address if has_own_host => format!("http://{CONSOLE_HOST}:{}{path}", address.port()),
            address => format!("http://{address}{path}"),
        };
        let member = Member { api, password: secret()?, recovery_codes: Vec::new() };
        let router = Router::new().route(&path, get(visit)).with_state(Arc::new((ip, Mutex::new(member))));
        let server = tokio::spawn(axum::serve(listener, router).into_future());
        Ok(Self { url, _server: Some(AbortOnDropHandle::new(server)) })
    }
}

async fn visit(State(state): State<Arc<(IpAddr, Mutex<Member>)>>, headers: HeaderMap) -> Response {
    let (ip, member) = &*state;
    let signed_in = async {
        let mut member = member.lock().await;
        let (api, node) = member.api.ready_node().await?;
        let session = member.sign_in(&api).await?;
        let mut cookies = HeaderMap::new();
        for (name, pointer, seconds) in [
            (STAFF, "/session_token", SESSION_MILLIS / 1_000),
            (STAFF_DEVICE, "/device_token", DEVICE_COOKIE_S),
        ] {
            let cookie = set_cookie(name, text(&session, pointer)?, seconds)
                .map_err(|_| anyhow!("the token is not a cookie"))?;
            cookies.append(SET_COOKIE, cookie);
        }
        LocalCookies::default().add_copies(&mut cookies);
        // The cookie belongs to the host name that the browser used.
        let console = match headers.get(HOST).and_then(|host| host.to_str().ok()?.split(':').next()) {
            Some(name @ ("localhost" | CONSOLE_HOST)) => format!("http://{name}:{}/console", node.port()),
            _ => format!("http://{}/console", SocketAddr::new(*ip, node.port())),
        };
        anyhow::Ok((cookies, [(CACHE_CONTROL, "no-store")], Redirect::to(&console)))
    };
    match signed_in.await {
        Ok(response) => response.into_response(),
        Err(error) => {
            (StatusCode::BAD_GATEWAY, format!("Cannot sign in as {EMAIL}: {error:#}\n")).into_response()
        }
    }
}

impl Member {
    /// Returns a new session with its tokens.
    async fn sign_in(&mut self, api: &Api) -> Result<Value> {
        // A one-time password could be used only once in 30 seconds.
        if let Some(code) = self.recovery_codes.pop() {
            let credentials =
                json!({"email": EMAIL, "password": self.password, "code": code, "wants_token": true});
            // This fails if the user has changed the member's credentials.
            if let Ok(session) = api.anonymous().post("/admin/v1/session", &credentials).await {
                return Ok(session);
            }
        }
        let known = api.get(&format!("/admin/v1/staff?email={EMAIL}")).await?;
        let invited = match text(&known, "/data/0/id") {
            Ok(id) => api.post(&format!("/admin/v1/staff/{id}/reset"), &json!({})).await?,
            Err(_) => {
                api.post("/admin/v1/staff", &json!({"email": EMAIL, "name": "Developer", "role": OWNER}))
                    .await?
            }
        };
        let api = api.anonymous();
        let path = "/admin/v1/staff/invitation";
        let link = text(&invited, "/url")?;
        let invitation = api.post(path, &json!({"invitation": link})).await?;
        let code = totp::code_at(&from_base32(text(&invitation, "/totp/secret")?), wall_us() / 1_000_000);
        let accepted =
            json!({"invitation": link, "password": self.password, "code": code, "wants_token": true});
        let joined = api.put(path, &accepted).await?;
        self.recovery_codes = serde_json::from_value(joined["recovery_codes"].clone())?;
        Ok(joined["session"].clone())
    }
}

fn secret() -> Result<String> {
    Ok(format!("{:032x}", u128::from_be_bytes(random()?)))
}

/// Decodes base32 (RFC 4648, section 6).
fn from_base32(text: &str) -> Vec<u8> {
    let digits = text
        .bytes()
        .filter_map(|letter| b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".iter().position(|known| *known == letter));
    let bits: Vec<u8> =
        digits.flat_map(|digit| (0..5).rev().map(move |bit| u8::from((digit >> bit) & 1 == 1))).collect();
    bits.as_chunks::<8>().0.iter().map(|bits| bits.iter().fold(0, |byte, bit| (byte << 1) | bit)).collect()
}
