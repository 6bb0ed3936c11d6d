//! The pipeline of a request through the gateway, outermost step first.

use axum::Router;
use axum::body::{Body, HttpBody};
use axum::extract::{Request, State};
use axum::response::{IntoResponse, Response};
use http::header::{CONNECTION, CONTENT_LENGTH, HeaderValue, SET_COOKIE};
use http::{Method, StatusCode, Version};
use tower::ServiceExt;

use crate::cache::Found;
use crate::connection::listener::Channel;
use crate::handler::problem::Problem;
use crate::state::app::App;
use crate::steps::compress::{Compression, compress};
use crate::steps::cors::Sharing;
use crate::steps::local_cookies::LocalCookies;
use crate::steps::route::RefusedCaller;
use crate::steps::{
    authenticate, cache, challenge, closed_shop, console_host, guard, https, hygiene, limits, observe,
    policy_host, rate_limit, waiting_room,
};
use crate::traffic::Landing;
use crate::upstream;

/// The rest of a body up to this size has already arrived when the node answers, and the server skips it.
const SMALL_BODY_BYTES: u64 = 8 * 1024;

/// Answers every request, also when a step fails. Cheap to clone.
///
/// The steps are functions that are called one after the other. They are not layers of `tower`, because a layer
/// clones all inner layers for every request.
#[derive(Debug, Clone)]
pub struct Pipeline {
    app: App,
    /// The routes. `route::admit` wraps each of them, checks the scope, and validates the request against the policy.
    routes: Router,
}

impl Pipeline {
    pub fn new(app: App) -> Self {
        Self { routes: (app.routes)(&app).with_state(app.clone()), app }
    }

    /// Passes a request through all steps.
    pub async fn answer(&self, mut request: Request) -> Response {
        if let Some(targets) = self.app.balancer.relay.targets_for(&request)
            && let Some(response) = Box::pin(targets.relay(&self.app, &mut request)).await
        {
            return response;
        }
        let has_two_hosts = self.app.http.console_url.is_some();
        // A write's `Origin` may be compared with its `Host`.
        if has_two_hosts || !request.method().is_safe() {
            console_host::add_host(&mut request);
        }
        let local_cookies = LocalCookies::restore(&self.app.http, &mut request);
        let other_host = policy_host::other_host(&self.app.public_base, &request);
        let may_have_tags =
            has_two_hosts && !console_host::is_console_host(&self.app.http, request.headers());
        let stale_cookie = may_have_tags.then(|| console_host::stale_cookie(request.headers())).flatten();
        let design_token = crate::visit::design_token(request.uri()).map(str::to_owned);
        let is_head = request.method() == Method::HEAD;
        let compression = Compression::of(request.headers());
        let version = request.version();
        let is_large = is_large(request.body());
        let channel = request.extensions().get::<Channel>().copied();
        let sharing = Sharing::of(&self.app, request.uri().path(), request.headers()).await;
        let is_closed = closed_shop::closes(&self.app, &request);
        let mut answer = match cache::find(&self.app, &request).filter(|_| !is_closed) {
            Some(found) if cache::is_for_caller(&self.app, request.headers(), request.uri().path()).await => {
                self.answer_from_cache(request, found).await
            }
            // Its future is large. A hit neither allocates nor copies it.
            _ => Box::pin(self.answer_anew(request, &sharing)).await,
        };
        sharing.mark(answer.headers_mut());
        closed_shop::mark(&self.app, is_closed, answer.headers_mut());
        if let Some(token) = design_token {
            crate::visit::keep_design_token(&token, answer.headers_mut());
        }
        if may_have_tags {
            console_host::hide_address(answer.headers_mut());
        }
        if let Some(cookie) = stale_cookie {
            answer.headers_mut().append(SET_COOKIE, cookie);
        }
        if let Some(cookies) = local_cookies {
            cookies.add_copies(answer.headers_mut());
        }
        if let Some(host) = other_host {
            policy_host::add(&host, answer.headers_mut());
        }
        if version <= Version::HTTP_11 && leaves_body(answer.status(), is_large) {
            answer.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
        https::add_hsts(channel, self.app.http.tls.hsts_max_age_s, answer.headers_mut());
        if compression.applies_to(&answer) {
            answer = Box::pin(compress(answer)).await;
        }
        if is_head { without_body(answer) } else { answer }
    }

    async fn answer_anew(&self, request: Request, sharing: &Sharing) -> Response {
        // Names the request, writes problems, logs, counts, and survives panics.
        observe::observe(&self.app, request, async |request| match sharing.preflight(&request) {
            Some(answer) => answer,
            None => limits::limit(&self.app, request, async |request| self.admit(request).await).await,
        })
        .await
    }

    async fn answer_from_cache(&self, mut request: Request, found: Found) -> Response {
        match cache::answer(&self.app, &mut request, found).await {
            Ok(answer) => {
                if let Some(landing) = Landing::of(&self.app, &request) {
                    landing.record(&self.app, &answer);
                }
                answer
            }
            // A refusal is named and logged as others are.
            Err(problem) => {
                Box::pin(observe::observe(&self.app, request, async move |_| problem.into_response())).await
            }
        }
    }

    /// Answers a read that another node has passed on. That node has done the steps before authentication.
    pub async fn answer_peer(&self, request: Request) -> Response {
        self.authenticate_and_route(request).await.unwrap_or_else(Problem::into_response)
    }

    async fn admit(&self, mut request: Request) -> Response {
        if let Err(problem) = hygiene::clean(&self.app, &mut request) {
            return problem.into_response();
        }
        if let Some(answer) = challenge::answer(&self.app, &request) {
            return answer;
        }
        if let Some(answer) = https::redirect(&self.app, &request) {
            return answer;
        }
        let scored = guard::scored(&request);
        let refusal = match guard::admit_owners(&self.app, &mut request).await {
            Ok(refusal) => refusal,
            Err(problem) => return problem.into_response(),
        };
        let admitted =
            waiting_room::admit(&self.app, &request).and_then(|()| rate_limit::admit(&self.app, &request));
        let counted = match admitted {
            Ok(counted) => counted,
            Err(problem) => return problem.into_response(),
        };
        let landing = Landing::of(&self.app, &request);
        let mut response = self.authenticate_and_route(request).await.unwrap_or_else(Problem::into_response);
        if let Some(refusal) = refusal.filter(|_| !response.status().is_success()) {
            return refusal.into_response();
        }
        if let Some(status) = counted {
            rate_limit::add_headers(&status, response.headers_mut());
        }
        if let Some(landing) = landing {
            landing.record(&self.app, &response);
        }
        if let Some(address) = scored {
            self.app.guard.answered(address, response.status());
        }
        response
    }

    async fn authenticate_and_route(&self, mut request: Request) -> Result<Response, Problem> {
        if console_host::is_misdirected(&self.app.http, &request) {
            return Box::pin(console_host::redirect(
                &self.app,
                request.method(),
                request.uri(),
                request.headers(),
            ))
            .await;
        }
        let counted = match authenticate::authenticate(&self.app, &mut request).await {
            Ok(counted) => counted,
            // The request may be for the storefront. The shop's routes still refuse it.
            Err(problem) if upstream::takes_refused(&self.app, request.headers()) => {
                request.extensions_mut().insert(RefusedCaller(problem));
                None
            }
            Err(problem) => return Err(problem),
        };
        if closed_shop::is_public(&request) && closed_shop::closes(&self.app, &request) {
            Box::pin(closed_shop::admit(&self.app, request.headers())).await?;
        }
        waiting_room::admit_with_token(&self.app, &request)?;
        let mut response = if upstream::has_error_page(&self.app, request.uri().path()) {
            Box::pin(upstream::answer(State(self.app.clone()), request)).await
        } else {
            self.routes.clone().oneshot(request).await.unwrap_or_else(|never| match never {})
        };
        if let Some(status) = counted {
            rate_limit::add_headers(&status, response.headers_mut());
        }
        Ok(response)
    }
}

fn is_large(body: &Body) -> bool {
    !body.is_end_stream() && body.size_hint().upper().is_none_or(|bytes| bytes > SMALL_BODY_BYTES)
}

/// Returns whether the server may leave a part of the body unread. It then closes the connection, and has to announce
/// that (RFC 9112, section 9.6). Otherwise the client would send its next request into a closed connection.
fn leaves_body(status: StatusCode, is_large: bool) -> bool {
    matches!(status, StatusCode::PAYLOAD_TOO_LARGE | StatusCode::REQUEST_TIMEOUT)
        || is_large && (status.is_client_error() || status.is_server_error())
}

/// Turns a response to a GET into the response to a HEAD: it keeps the length and drops the body (RFC 9110, section
/// 9.3.2). The HTTP/2 server would send the body.
fn without_body(answer: Response) -> Response {
    let (mut parts, body) = answer.into_parts();
    if let Some(length) = body.size_hint().exact().filter(|length| *length > 0) {
        parts.headers.entry(CONTENT_LENGTH).or_insert_with(|| length.into());
    }
    Response::from_parts(parts, Body::empty())
}
