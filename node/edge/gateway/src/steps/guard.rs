//! The guard: evaluates the operators' rules, and limits addresses whose requests are all rejected. It judges
//! method, path, header fields and address, and never what people write.
//!
//! The rules are in the replicated state. Each node compares its copy with the state once a second.

mod countries;
mod rule;
mod score;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use arc_swap::ArcSwap;
use axum::extract::Request;
use http::header::AUTHORIZATION;
use http::{HeaderMap, Method, StatusCode};
use shop::Code;
use shop::guard::{GuardAction, GuardRule, WaitingRoom, is_reserved};
use shop::user::Scopes;
use tracing::field::display;

pub use countries::Countries;
use shopnode_auth::Principal;

use super::authenticate::authenticate;
use super::hygiene::ClientAddress;
use super::observe::Arrival;
use super::rate_limit::{self, RouteClass};
use super::translated::without_language;
use crate::handler::problem::Problem;
use crate::state::app::App;
use rule::{Asked, Rule, decoded};
use score::Score;

/// How often a node compares its rules with the state.
const COMPARE_EVERY_MS: u64 = 1_000;
/// The name of the score among the rules, in logs and metrics. No rule can have it, because of the capital letter.
const SCORE: &str = "Score";
/// The routes that change the rules, by their beginning.
const GUARD_ROUTES: &str = "/admin/v1/guard/";
/// The route at which staff sign in.
const SIGN_IN: &str = "/admin/v1/session";

/// Marks a sign-in that a rule blocks, unless it is an owner's.
#[derive(Debug, Clone, Copy)]
pub struct OwnersOnly;

/// The rules as this node asks them, and what it remembers of addresses.
pub struct Guard {
    started: Instant,
    rules: ArcSwap<Rules>,
    /// When to compare the rules with the state again, in milliseconds after the start.
    compare_at_ms: AtomicU64,
    countries: Countries,
    /// `None` if the configuration switches all limits off.
    score: Option<Score>,
}

#[derive(Default)]
struct Rules {
    revision: u64,
    rules: Vec<Rule>,
    waiting_room: Option<WaitingRoom>,
}

impl Guard {
    pub fn new(countries: Countries, has_limits: bool) -> Self {
        Self {
            started: Instant::now(),
            rules: ArcSwap::default(),
            compare_at_ms: AtomicU64::new(0),
            countries,
            score: has_limits.then(Score::new).flatten(),
        }
    }

    /// Returns whether this node was given a file of countries.
    pub fn knows_countries(&self) -> bool {
        !self.countries.is_empty()
    }

    /// Asks these rules from now on. A rule that has only changed its action keeps what it has counted.
    pub fn replace(&self, guard: &shop::guard::Guard) {
        let before = self.rules.load();
        if before.revision == guard.revision {
            return;
        }
        let rules = guard.rules.iter().filter_map(|rule| {
            let known = before.rules.iter().find(|known| known.rule.differs_in_action_only(rule));
            Rule::new(rule, known)
        });
        let rules = rules.collect();
        let waiting_room = guard.waiting_room;
        self.rules.store(Arc::new(Rules { revision: guard.revision, rules, waiting_room }));
    }

    /// Returns the waiting room, if the shop has one at the moment.
    pub fn waiting_room(&self) -> Option<WaitingRoom> {
        self.rules.load().waiting_room
    }

    /// Returns how many requests of the last hour this node refused by a rule, or would have refused.
    pub fn refused_last_hour(&self, rule: &GuardRule) -> u64 {
        let rules = self.rules.load();
        let known = rules.rules.iter().find(|known| known.rule == *rule);
        known.map_or(0, |known| known.refused_last_hour(self.minute()))
    }

    /// Returns the country of an address, and the rules that are for a request. It counts nothing.
    pub fn test(
        &self,
        app: &App,
        method: &Method,
        path: &str,
        headers: &HeaderMap,
        address: ClientAddress,
    ) -> (Option<&str>, Vec<GuardRule>) {
        let country = self.countries.find(address.0);
        let page = decoded(without_language(app, path).unwrap_or(path));
        let asked = Asked { method, path, page, authority: None, headers, address: address.0, country };
        let rules = self.rules.load();
        let found = rules.rules.iter().filter(|rule| rule.is_for(&asked));
        let found = found.map(|rule| rule.rule.clone()).collect();
        (country, found)
    }

    /// Notes the response to a request of an address whose refusals count.
    pub fn answered(&self, address: ClientAddress, status: StatusCode) {
        if let Some(score) = &self.score {
            score.answered(address.into(), status, Instant::now());
        }
    }

    fn minute(&self) -> u64 {
        self.started.elapsed().as_secs() / 60
    }

    /// Compares the rules with the state if it is time. A state that cannot be read leaves them as they are.
    fn keep_up(&self, app: &App) {
        let now_ms = self.started.elapsed().as_millis() as u64;
        let due_ms = self.compare_at_ms.load(Ordering::Relaxed);
        let next_ms = now_ms + COMPARE_EVERY_MS;
        let is_mine = now_ms >= due_ms
            && self
                .compare_at_ms
                .compare_exchange(due_ms, next_ms, Ordering::Relaxed, Ordering::Relaxed)
                .is_ok();
        if is_mine && let Ok(seen) = app.read_now(|view| Ok(shop::guard::guard(view)?)) {
            self.replace(&seen.value);
        }
    }
}

/// Returns the address of a request if its refusals count. Callers with credentials have limits of their own. A proxy on
/// this machine that is not in `http.trusted_proxies` speaks for all customers. A page's missing images are not its visitor's fault.
pub fn scored(request: &Request) -> Option<ClientAddress> {
    let address = request.extensions().get::<ClientAddress>().copied();
    let path = request.uri().path();
    let is_scored = !request.headers().contains_key(AUTHORIZATION)
        && !is_reserved(path)
        && RouteClass::of(request.method(), path) != RouteClass::Asset;
    address.filter(|address| is_scored && !address.0.is_loopback())
}

/// As [`admit`], but no rule keeps an owner or the admin's key from changing the rules, or an owner from signing in for
/// that. For a blocked sign-in it returns the refusal, which is the response unless the sign-in succeeds.
///
/// # Errors
/// As [`admit`].
pub async fn admit_owners(app: &App, request: &mut Request) -> Result<Option<Problem>, Problem> {
    app.guard.keep_up(app);
    let path = request.uri().path();
    let may_lock_out = path.starts_with(GUARD_ROUTES)
        && app.guard.rules.load().rules.iter().any(|rule| rule.rule.reaches(path));
    let is_sign_in = path == SIGN_IN && request.method() == Method::POST;
    // Boxed, because its future is large and few requests need it.
    if may_lock_out
        && Box::pin(authenticate(app, request)).await.is_ok()
        && request.extensions().get::<Principal>().is_some_and(|caller| caller.scopes().covers(Scopes::EVERY))
    {
        return Ok(None);
    }
    match admit(app, request) {
        Err(refusal) if is_sign_in && refusal.code() == Code::RefusedByRule => {
            request.extensions_mut().insert(OwnersOnly);
            Ok(Some(refusal))
        }
        admitted => admitted.map(|()| None),
    }
}

/// Asks the score and the rules about a request.
///
/// # Errors
/// `refused_by_rule` or `rate_limited` when a rule refuses the request. `rate_limited` when its address has only
/// collected refusals, and sends too many requests.
pub fn admit(app: &App, request: &Request) -> Result<(), Problem> {
    let guard = &app.guard;
    guard.keep_up(app);
    let score = guard.score.as_ref().zip(scored(request));
    if let Some((score, address)) = score
        && let Err(status) = score.charge(address.into(), Instant::now())
    {
        decided(app, request, SCORE, GuardAction::Limit, address);
        return Err(rate_limit::refused(status));
    }
    let rules = guard.rules.load();
    let Some(address) = request.extensions().get::<ClientAddress>().copied() else { return Ok(()) };
    if rules.rules.is_empty() {
        return Ok(());
    }
    let method = request.method();
    let path = request.uri().path();
    let headers = request.headers();
    let country = guard.countries.find(address.0);
    let page = decoded(without_language(app, path).unwrap_or(path));
    let authority = request.uri().authority().map(|authority| authority.as_str());
    let asked = Asked { method, path, page, authority, headers, address: address.0, country };
    for rule in rules.rules.iter().filter(|rule| rule.is_for(&asked)) {
        let over = rule.charge(address.into(), &asked);
        if over.is_ok() {
            continue;
        }
        rule.count(guard.minute());
        decided(app, request, &rule.rule.name, rule.rule.action, address);
        match (rule.rule.action, over) {
            (GuardAction::Log, _) | (_, Ok(())) => {}
            (_, Err(Some(status))) => return Err(rate_limit::refused(status)),
            (_, Err(None)) => {
                return Err(Problem::new(
                    Code::RefusedByRule,
                    "the request was blocked by one of the shop's guard rules",
                ));
            }
        }
    }
    Ok(())
}

/// Counts a decision. The log has it with the request's id, also if the request is answered from the cache, outside of a span.
fn decided(app: &App, request: &Request, rule: &str, action: GuardAction, address: ClientAddress) {
    let action = action.as_str();
    app.metrics.http.guarded(rule, action);
    let request_id = request.extensions().get::<Arrival>().map(|arrival| display(arrival.id));
    tracing::info!(request_id, rule, action, client = %address.0, "a guard rule matched");
}
