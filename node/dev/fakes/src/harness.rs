//! What the fakes of connected services share: the server, injected faults, a record of the traffic, and idempotency
//! keys that expire.
//!
//! Paths under `/fake/` are for tests and people. They meet no faults, and are not recorded.
//!
//! | Request | Effect |
//! | --- | --- |
//! | `POST /fake/faults` with `{"on": "POST /capture", "fault": "hold"}` | [`Server::inject`] |
//! | `GET /fake/faults` | Counts the faults that are `waiting`, and the responses that are `held` |
//! | `DELETE /fake/faults` | [`Server::release`] |
//! | `GET /fake/traffic` | [`Server::traffic`] |

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Extension, Json, Router};
use http::{StatusCode, header};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::time::Instant;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::sandbox::server::{Disconnect, accept};

const MAX_REQUEST_BYTES: usize = 1024 * 1024;
const MAX_RECORDED: usize = 500;
const MAX_WAITING: usize = 1_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// The request is not executed, and a proxy responds with 503.
    FailBefore,
    /// The request is not executed, and the response is 429 with `Retry-After: 1`.
    RateLimit,
    /// The request is executed, and the connection breaks.
    LoseResponse,
    /// The request is executed, and its response waits for [`Server::release`].
    Hold,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Planned {
    on: String,
    fault: Fault,
}

#[derive(Default)]
struct Control {
    waiting: Vec<Planned>,
    /// The clients that wait.
    held: Vec<Option<SocketAddr>>,
    released: CancellationToken,
    traffic: VecDeque<Value>,
}

type Shared = Arc<Mutex<Control>>;

/// A running fake. Dropping it stops it.
pub struct Server {
    address: SocketAddr,
    control: Shared,
    _stop_on_drop: DropGuard,
}

impl Server {
    /// Serves `router` on the current runtime.
    ///
    /// # Errors
    /// When the listener has no address.
    pub fn start(listener: TcpListener, router: Router) -> io::Result<Server> {
        let address = listener.local_addr()?;
        let control = Shared::default();
        let stop = CancellationToken::new();
        let faults = get(async |State(control): State<Shared>| Json(lock(&control).counts()))
            .post(async |State(control): State<Shared>, Json(planned): Json<Planned>| {
                lock(&control).plan(planned);
            })
            .delete(async |State(control): State<Shared>| lock(&control).release());
        let traffic = get(async |State(control): State<Shared>| Json(lock(&control).traffic.clone()));
        let own = Router::new().route("/fake/faults", faults).route("/fake/traffic", traffic);
        let router = router
            .layer(from_fn_with_state(control.clone(), intercept))
            .merge(own.with_state(control.clone()));
        tokio::spawn(accept(listener, router, stop.clone()));
        Ok(Server { address, control, _stop_on_drop: stop.drop_guard() })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    pub fn base_url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Plans a fault for the next request whose method and path contain every word of `on`, such as `POST /refund`.
    pub fn inject(&self, on: &str, fault: Fault) {
        lock(&self.control).plan(Planned { on: on.to_owned(), fault });
    }

    /// Returns how many responses were held since the last release.
    pub fn held(&self) -> usize {
        lock(&self.control).held.len()
    }

    /// Returns the address of the first client whose response is held.
    pub fn held_client(&self) -> Option<SocketAddr> {
        *lock(&self.control).held.first()?
    }

    /// Sends the held responses, and drops the faults that still wait.
    pub fn release(&self) {
        lock(&self.control).release();
    }

    /// Returns the last 500 executed requests, oldest first: `method`, `path` with its query, `headers` without
    /// `authorization`, `request`, `status` and `response`. A body that is not JSON is null.
    pub fn traffic(&self) -> Vec<Value> {
        lock(&self.control).traffic.iter().cloned().collect()
    }
}

impl Control {
    fn plan(&mut self, planned: Planned) {
        self.waiting.push(planned);
        self.waiting.truncate(MAX_WAITING);
    }

    fn strike(&mut self, line: &str) -> Option<Fault> {
        let is_meant = |planned: &Planned| planned.on.split_whitespace().all(|word| line.contains(word));
        let place = self.waiting.iter().position(is_meant)?;
        Some(self.waiting.remove(place).fault)
    }

    fn counts(&self) -> Value {
        json!({"waiting": self.waiting.len(), "held": self.held.len()})
    }

    fn hold(&mut self, client: Option<SocketAddr>) -> CancellationToken {
        self.held.push(client);
        self.released.clone()
    }

    fn release(&mut self) {
        self.waiting.clear();
        self.held.clear();
        std::mem::take(&mut self.released).cancel();
    }

    fn record(&mut self, exchange: Value) {
        if self.traffic.len() == MAX_RECORDED {
            self.traffic.pop_front();
        }
        self.traffic.push_back(exchange);
    }
}

async fn intercept(
    State(control): State<Shared>,
    Extension(disconnect): Extension<Disconnect>,
    request: Request,
    next: Next,
) -> Response {
    if request.uri().path().starts_with("/fake/") {
        return next.run(request).await;
    }
    let (head, body) = request.into_parts();
    let Ok(sent) = to_bytes(body, MAX_REQUEST_BYTES).await else {
        return StatusCode::PAYLOAD_TOO_LARGE.into_response();
    };
    let parse = |bytes: &[u8]| serde_json::from_slice::<Value>(bytes).unwrap_or_default();
    // An extension has one path, and the body names the call.
    let fault =
        lock(&control).strike(&format!("{} {} {}", head.method, head.uri.path(), parse(&sent)["type"]));
    match fault {
        Some(Fault::FailBefore) => return StatusCode::SERVICE_UNAVAILABLE.into_response(),
        Some(Fault::RateLimit) => {
            return (StatusCode::TOO_MANY_REQUESTS, [(header::RETRY_AFTER, "1")]).into_response();
        }
        _ => {}
    }
    let headers: Value = (head.headers.iter())
        .filter(|(name, _)| **name != header::AUTHORIZATION)
        .map(|(name, value)| (name.as_str(), value.to_str().unwrap_or_default()))
        .collect();
    let method = head.method.to_string();
    let path = head.uri.to_string();
    let (head, body) = next.run(Request::from_parts(head, Body::from(sent.clone()))).await.into_parts();
    let returned = to_bytes(body, usize::MAX).await.unwrap_or_default();
    lock(&control).record(json!({
        "method": method, "path": path, "headers": headers, "request": parse(&sent),
        "status": head.status.as_u16(), "response": parse(&returned),
    }));
    match fault {
        Some(Fault::LoseResponse) => return disconnect.now().await,
        Some(Fault::Hold) => {
            let released = lock(&control).hold(disconnect.client);
            released.cancelled().await;
        }
        _ => {}
    }
    Response::from_parts(head, Body::from(returned))
}

/// Results by idempotency key. After `lifetime`, a key is unknown again.
pub struct Keys<T> {
    /// A change also applies to the keys that are stored.
    pub lifetime: Duration,
    stored: BTreeMap<String, (Instant, T)>,
}

impl<T> Keys<T> {
    pub fn new(lifetime: Duration) -> Self {
        Keys { lifetime, stored: BTreeMap::new() }
    }

    pub fn get(&self, key: &str) -> Option<&T> {
        self.stored.get(key).filter(|(at, _)| at.elapsed() < self.lifetime).map(|(_, result)| result)
    }

    pub fn insert(&mut self, key: &str, result: T) {
        if self.stored.len().is_power_of_two() {
            self.stored.retain(|_, (at, _)| at.elapsed() < self.lifetime);
        }
        self.stored.insert(key.to_owned(), (Instant::now(), result));
    }
}

pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
