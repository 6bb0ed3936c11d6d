//! Step 1: limits the size, the duration and the number of requests. A request over a limit is rejected before any
//! other step.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::body::HttpBody;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use http::Uri;
use http::header::{CONTENT_LENGTH, COOKIE};
use shop::Code;
use shopnode_files::import::MAX_FILE_BYTES;
use tokio::sync::OwnedSemaphorePermit;

use super::balance::NODE;
use super::load::{Importance, is_measured};
use super::observe::Arrival;
use super::waiting_room::is_in_crowd;
use crate::handler::problem::Problem;
use crate::handler::reader::is_page;
use crate::state::app::App;

/// The peak number of requests that are served at once. The next one is answered `overloaded`. The number is high enough to
/// keep the disk busy with group commits. Under load, `load.rs` allows fewer.
pub const MAX_CONCURRENT_REQUESTS: usize = 1024;
/// The longest request target.
pub const URI_BYTES: usize = 8 * 1024;
/// The largest body of any route: a file of products. Most routes allow less.
pub const LARGEST_BODY_BYTES: u64 = MAX_FILE_BYTES;
/// How long the upload of such a file may take. Callers without permission are rejected before they send it.
pub const UPLOAD_TIME: Duration = Duration::from_secs(600);

/// How long before the request's deadline its body has to be complete.
pub const BODY_MARGIN: Duration = Duration::from_millis(500);

/// The time by which a request must be answered.
#[derive(Debug, Clone, Copy)]
pub struct Deadline(pub std::time::Instant);

/// Lets a request with a body take [`UPLOAD_TIME`], once routing has shown that it is for the storefront.
#[derive(Debug, Clone, Default)]
pub struct Upload(Arc<AtomicBool>);

impl Upload {
    pub fn allow(&self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Checks the limits, and gives the request a deadline.
pub async fn limit(app: &App, mut request: Request, next: impl AsyncFnOnce(Request) -> Response) -> Response {
    if let Err(problem) = check_size(app, &request) {
        return problem.into_response();
    }
    // Probes always pass, so that an operator can examine an overloaded node.
    let importance = Importance::of(&request);
    let is_measured = is_measured(&request, importance);
    let timeout = Duration::from_millis(app.http.request_timeout_ms);
    let slot = if is_probe(request.uri()) {
        None
    } else {
        let mut slot = enter(app, importance);
        if slot.is_none() && is_page(request.uri().path()) && is_in_crowd(app, request.headers()) {
            slot = Box::pin(app.overflow.wait(importance, timeout / 2, move || enter(app, importance))).await;
        }
        if slot.is_none() {
            return shed(app, importance).into_response();
        }
        slot
    };
    let turn = if slot.is_some() { app.load.wait_for_turn(importance).await } else { None };
    let mut timeout = if is_file(&request) { timeout.max(UPLOAD_TIME) } else { timeout };
    let start =
        request.extensions().get::<Arrival>().map_or_else(std::time::Instant::now, |arrival| arrival.at);
    request.extensions_mut().insert(Deadline(start + timeout));
    let upload = (app.storefront.is_some() && !request.body().is_end_stream()).then(Upload::default);
    if let Some(upload) = &upload {
        request.extensions_mut().insert(upload.clone());
    }
    let mut answer = pin!(next(request));
    let mut answered = tokio::time::timeout(timeout, &mut answer).await;
    if answered.is_err() && upload.is_some_and(|upload| upload.0.load(Ordering::Relaxed)) {
        // Slow uploads must not take the places of orders. The storefront has a limit of its own.
        drop((slot, turn));
        timeout = UPLOAD_TIME;
        answered = tokio::time::timeout_at((start + timeout).into(), answer).await;
    }
    match answered {
        Ok(response) => {
            // Another node's response says how loaded that node is.
            if is_measured && response.status().is_success() && !response.headers().contains_key(NODE) {
                let now = std::time::Instant::now();
                app.load.note(now.saturating_duration_since(start), in_flight(app), now);
            }
            response
        }
        Err(_) => {
            let detail = format!("the request timed out after {} ms", timeout.as_millis());
            Problem::new(Code::GatewayTimeout, detail).into_response()
        }
    }
}

/// Takes a place among the requests in flight, if there is one for requests of this importance.
fn enter(app: &App, importance: Importance) -> Option<OwnedSemaphorePermit> {
    let slot = app.admission.clone().try_acquire_owned().ok();
    slot.filter(|_| app.load.admits(importance, in_flight(app), std::time::Instant::now()))
}

fn shed(app: &App, importance: Importance) -> Problem {
    app.metrics.http.shed(importance.as_str());
    let detail = "this node is overloaded: too many requests are in flight";
    Problem::new(Code::Overloaded, detail)
        .retry_after(app.load.retry_after(importance, std::time::Instant::now()))
}

/// Returns how many requests this node works on. Those that wait for another node are no load here.
fn in_flight(app: &App) -> usize {
    let waiting = usize::try_from(app.metrics.balance.waiting.get()).unwrap_or(0);
    (MAX_CONCURRENT_REQUESTS - app.admission.available_permits()).saturating_sub(waiting)
}

/// The routes that accept large files, and those that may take as long to prepare one. Sending it has no deadline.
const FILE_ROUTES: [&str; 10] = [
    "/admin/v1/images",
    "/admin/v1/media",
    "/admin/v1/files/",
    "/admin/v1/file-uploads/",
    "/console/products/images",
    "/admin/v1/imports",
    "/admin/v1/exports/",
    "/console/imports",
    "/console/exports/",
    "/console/login/confirm",
];

/// A larger form probably has a photo. The console reads no such form from a stranger.
const SMALL_FORM_BYTES: u64 = 256 << 10;

/// Returns whether a request may take [`UPLOAD_TIME`].
fn is_file(request: &Request) -> bool {
    let path = request.uri().path();
    let is_large_form = path.starts_with("/console/")
        && declared_length(request).is_some_and(|length| length > SMALL_FORM_BYTES);
    is_large_form || FILE_ROUTES.iter().any(|start| path.starts_with(start))
}

fn declared_length(request: &Request) -> Option<u64> {
    request.headers().get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}

fn is_probe(uri: &Uri) -> bool {
    matches!(uri.path(), "/livez" | "/readyz" | "/metrics")
}

/// Checks the size of the header fields, the target and the body.
///
/// # Errors
/// `headers_too_large`, `body_too_large`.
pub fn check_size(app: &App, request: &Request) -> Result<(), Problem> {
    let headers = request.headers();
    let bytes: usize = headers.iter().map(|(name, value)| name.as_str().len() + value.len() + 4).sum();
    let most_bytes = app.http.header_limit_bytes as usize;
    let most_fields = app.http.header_limit_count as usize;
    // In HTTP/2 a browser sends each cookie in a field of its own (RFC 9113, section 8.2.3). Together they count as one.
    let fields = headers.len() - headers.get_all(COOKIE).iter().skip(1).count();
    if bytes > most_bytes || fields > most_fields {
        let detail = format!("headers are limited to {most_bytes} bytes and {most_fields} fields");
        return Err(Problem::new(Code::HeadersTooLarge, detail));
    }
    let target = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
    if target > URI_BYTES {
        return Err(Problem::new(
            Code::HeadersTooLarge,
            format!("the request target exceeds {URI_BYTES} bytes"),
        ));
    }
    if declared_length(request).is_some_and(|length| length > LARGEST_BODY_BYTES) {
        return Err(Problem::new(
            Code::BodyTooLarge,
            format!("the request body exceeds {LARGEST_BODY_BYTES} bytes"),
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::is_file;

    #[test]
    fn a_console_form_with_a_photo_has_the_time_of_an_upload() {
        for (path, length, expected) in [
            ("/console/products/new", "25000000", true),
            ("/console/theme", "2000000", true),
            ("/console/products/new", "2000", false),
            ("/store/v1/orders", "1000000", false),
            ("/admin/v1/images", "2000", true),
        ] {
            let request = http::Request::post(path).header("content-length", length);
            assert_eq!(is_file(&request.body(Body::empty()).unwrap()), expected, "{path} {length}");
        }
    }
}
