//! The last step before a handler. It validates a request against the policy of its route.

use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::extract::{Request, State};
use axum::handler::Handler;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodFilter, MethodRouter, on};
use futures::future::BoxFuture;
use http::{HeaderMap, HeaderName, HeaderValue, Uri};
use shop::Code;
use shop::settings::Hidden;
use shopnode_auth::Principal;
use shopnode_base::terms::Consistency;
use shopnode_operations::query::query_names;
use shopnode_operations::{Description, Policy, Route};

use super::guard::OwnersOnly;
use super::hygiene::ClientAddress;
use super::internal::Internal;
use super::limits::Deadline;
use super::observe::Arrival;
use super::{authorize, cache, idempotency};
use crate::handler::call::{Authorized, Call};
use crate::handler::erased::{Erased, Methods};
use crate::handler::own_writes::OwnWrites;
use crate::handler::problem::Problem;
use crate::handler::response;
use crate::handler::standing::{self, Standing};
use crate::state::app::App;

pub const CONSISTENCY: HeaderName = HeaderName::from_static("consistency");
pub const MIN_INDEX: HeaderName = HeaderName::from_static("shopnode-min-index");

/// The template of a route's path, for metrics and logs.
#[derive(Debug, Clone)]
pub struct RouteName(pub Arc<str>);

/// Why a caller was not authenticated. Routes of the shop answer with it.
#[derive(Debug, Clone)]
pub struct RefusedCaller(pub Problem);

/// The rules that a request to one route must meet.
struct Contract {
    app: App,
    policy: Policy,
    name: RouteName,
    /// The query parameters that the document lists.
    query: Vec<String>,
}

type OperationHandler =
    Arc<dyn Fn(Call, Request) -> BoxFuture<'static, Result<Response, Problem>> + Send + Sync>;

/// What answers a request that has met the contract.
enum Target {
    /// It is called directly, because each layer of axum clones and boxes its service and copies the request.
    Operation(OperationHandler),
    /// A page may have layers of its own.
    Page(Next),
}

/// Collects routes.
pub struct Routes {
    router: Router<App>,
    app: App,
}

impl Routes {
    pub fn new(app: &App) -> Self {
        let router = Router::new().fallback(crate::upstream::answer);
        Self { router, app: app.clone() }
    }

    /// Adds an operation of the API.
    #[must_use]
    pub fn operation(self, route: Route, description: &Description, handler: OperationHandler) -> Self {
        let Route { method, path, policy } = route;
        let filter = MethodFilter::try_from(method.clone()).unwrap_or(MethodFilter::GET);
        let query = query_names(route, description);
        let contract = Contract { app: self.app.clone(), policy, name: RouteName(path.into()), query };
        let contract = Arc::new(contract);
        let admitted = Erased(Arc::new(move |request: Request, _: App| -> BoxFuture<'static, Response> {
            Box::pin(admit(Arc::clone(&contract), request, Target::Operation(Arc::clone(&handler))))
        }));
        self.add(path, on(filter, admitted))
    }

    /// Adds a page for people, which the OpenAPI document does not list. `query` has the parameters that it reads. A busy node
    /// passes no page on to another one, because only the node that the browser asked writes the page of an error.
    #[must_use]
    pub fn page(self, path: &str, query: &[&str], methods: Methods, policy: Policy) -> Self {
        self.page_named(path, path, query, methods, policy)
    }

    /// As [`Routes::page`], for one of several paths that share a `name` in metrics and logs.
    #[must_use]
    pub fn page_named(
        self,
        name: &str,
        path: &str,
        query: &[&str],
        methods: Methods,
        policy: Policy,
    ) -> Self {
        let query = query.iter().map(|name| (*name).to_owned()).collect();
        let policy = policy.stateless();
        let contract = Contract { app: self.app.clone(), policy, name: RouteName(name.into()), query };
        self.add(path, methods.0.route_layer(from_fn_with_state(Arc::new(contract), admit_page)))
    }

    fn add(mut self, path: &str, router: MethodRouter<App>) -> Self {
        self.router = self.router.route(path, router);
        self
    }

    /// Adds the storefront: `pages` adds those that each language has below its own prefix too, and `unmatched` gets the requests
    /// that no route matches, without a [`Call`].
    #[must_use]
    pub fn storefront<T: 'static>(
        self,
        pages: impl Fn(Routes) -> Routes,
        unmatched: impl Handler<T, App>,
    ) -> Self {
        let translated = pages(Routes::new(&self.app)).router.fallback(unmatched);
        let mut routes = pages(self);
        routes.router = routes.router.fallback(super::translated::handler(translated, routes.app.clone()));
        routes
    }

    pub fn into_router(self) -> Router<App> {
        self.router
    }
}

fn admit_page(
    State(contract): State<Arc<Contract>>,
    request: Request,
    next: Next,
) -> impl Future<Output = Response> + Send {
    admit(contract, request, Target::Page(next))
}

async fn admit(contract: Arc<Contract>, mut request: Request, target: Target) -> Response {
    let name = contract.name.clone();
    let since = contract.app.core.applied();
    let conditions = match contract.policy.is_same_for_all {
        true => cache::take_conditions(&contract.app, &mut request),
        false => None,
    };
    let mut response = match (call(&contract, &request, &target), conditions) {
        (Ok(call), Some(conditions)) => {
            let key = cache::key(&request).unwrap_or_default().into_owned();
            let route = name.clone();
            let is_stateful = contract.policy.stateful;
            let asked = cache::Asked { key, route, is_stateful, conditions };
            // Its future is large, and other routes need not carry it.
            Box::pin(cache::serve(&contract.app, asked, build(&contract, call, request, target))).await
        }
        (Ok(call), None) => build(&contract, call, request, target).await,
        (Err(problem), _) => problem.into_response(),
    };
    response.extensions_mut().insert(name);
    response::add_freshness(&contract.app, since, &mut response);
    response
}

/// Lets another node answer if this one is busy or is rebuilding its read model, or calls the handler.
async fn build(contract: &Contract, call: Call, mut request: Request, target: Target) -> Response {
    let balancer = &contract.app.balancer;
    if contract.policy.stateful
        && balancer.spills()
        && let Some(read) = balancer.pass_on(&call, &request)
        && let Some(response) = Box::pin(balancer.ask(read)).await
    {
        return response;
    }
    // Only the handler knows whether the request needs the read model, and the handler consumes the request.
    let second_choice = (contract.policy.stateful && !contract.app.read_model.is_ready())
        .then(|| balancer.pass_on_to_any(&call, &request))
        .flatten();
    let since = contract.app.core.applied();
    if let Some(shown) = contract.policy.shows
        && let Err(problem) = Box::pin(check_viewer(&call, shown)).await
    {
        return problem.into_response();
    }
    if let Some(standing) = call.standing.as_ref().filter(|_| standing::acts_outside_the_log(&call))
        && let Err(problem) = Box::pin(standing.check_first(&call)).await
    {
        return problem.into_response();
    }
    request.extensions_mut().insert(call.clone());
    let mut response = match target {
        Target::Operation(handler) => {
            handler(call.clone(), request).await.unwrap_or_else(Problem::into_response)
        }
        Target::Page(next) => next.run(request).await,
    };
    if let Some(Err(problem)) = call.standing.as_ref().map(|standing| standing.check_response(&contract.app))
    {
        return problem.into_response();
    }
    if let Some(viewer) = call.viewer.get().filter(|_| contract.policy.is_same_for_all) {
        viewer.restrict_caching(&contract.app, since, response.headers_mut());
    }
    if let Some(own) = &call.own_writes {
        own.update_cookie(&contract.app, response.headers_mut());
    }
    let code = response.extensions().get::<Problem>().map(Problem::code);
    match second_choice.filter(|_| code == Some(Code::ReadModelUnavailable)) {
        Some(read) => Box::pin(balancer.ask(read)).await.unwrap_or(response),
        None => response,
    }
}

async fn check_viewer(call: &Call, shown: Hidden) -> Result<(), Problem> {
    // Asking the leader twice would slow every cart down. Quotes and orders check again, in the state that prices them.
    if call.min_index.is_some() || call.headers.contains_key(CONSISTENCY) {
        call.catch_up().await?;
    }
    call.viewer()?.require(shown)
}

fn call(contract: &Contract, request: &Request, target: &Target) -> Result<Call, Problem> {
    let extensions = request.extensions();
    if let Some(RefusedCaller(problem)) = extensions.get() {
        return Err(problem.clone());
    }
    let principal = extensions.get::<Principal>().cloned().unwrap_or(Principal::Guest);
    let missing = || Problem::new(Code::Internal, "a step of the pipeline is missing");
    let arrival = extensions.get::<Arrival>().ok_or_else(missing)?;
    let deadline = extensions.get::<Deadline>().ok_or_else(missing)?.0;
    let address = extensions.get::<ClientAddress>().ok_or_else(missing)?.0;
    authorize::check_rights(&contract.app, &contract.policy, &principal)?;
    if !contract.policy.any_query {
        refuse_unknown(request.uri(), &contract.query)?;
    }
    let headers = request.headers();
    let key = idempotency::key(headers)?;
    if contract.policy.key_required && key.is_none() {
        let detail = "this route requires an Idempotency-Key header";
        return Err(Problem::new(Code::IdempotencyKeyMissing, detail));
    }
    if contract.policy.conditional {
        crate::handler::conditional::expected_revision(headers)?;
    }
    let usual = if contract.policy.is_local { Consistency::Local } else { Consistency::Linearizable };
    let asked = consistency(headers)?.unwrap_or(usual);
    // A response that is shared with others sets no cookie.
    let own_writes = match contract.policy.is_same_for_all {
        true => None,
        false => OwnWrites::of(headers, matches!(target, Target::Page(_))),
    };
    Ok(Call::from(Authorized {
        app: contract.app.clone(),
        principal,
        request: arrival.id,
        deadline,
        method: request.method().clone(),
        path: request.uri().path().to_owned(),
        address,
        is_internal: extensions.get::<Internal>().is_some(),
        headers: headers.clone(),
        is_for_owners_only: extensions.get::<OwnersOnly>().is_some(),
        policy: contract.policy,
        consistency: standing::consistency(&contract.app, &contract.policy, asked),
        min_index: min_index(headers)?,
        own_writes: own_writes.map(Arc::new),
        standing: Standing::of(&principal).map(Arc::new),
        reads_own_writes: false,
        viewer: OnceLock::new(),
        precondition: None,
        key,
    }))
}

/// # Errors
/// `unknown_parameter` if the query has a name that is not `known`.
pub fn refuse_unknown(uri: &Uri, known: &[String]) -> Result<(), Problem> {
    for name in crate::handler::query::names(uri) {
        if !known.contains(&name) {
            let detail = if known.is_empty() {
                "this route accepts no query parameters".to_owned()
            } else {
                format!("this route accepts {}", known.join(", "))
            };
            return Err(Problem::new(Code::UnknownParameter, detail));
        }
    }
    Ok(())
}

fn consistency(headers: &HeaderMap) -> Result<Option<Consistency>, Problem> {
    match headers.get(CONSISTENCY).map(HeaderValue::as_bytes) {
        None => Ok(None),
        Some(b"linearizable") => Ok(Some(Consistency::Linearizable)),
        Some(b"lease") => Ok(Some(Consistency::Lease)),
        Some(b"local") => Ok(Some(Consistency::Local)),
        Some(_) => {
            Err(Problem::new(Code::InvalidParameter, "Consistency must be linearizable, lease or local"))
        }
    }
}

/// Returns the index of `Shopnode-Min-Index`. The state must have reached it before the node answers.
///
/// # Errors
/// `invalid_parameter` when the value is not a decimal number.
pub fn min_index(headers: &HeaderMap) -> Result<Option<u64>, Problem> {
    let Some(value) = headers.get(MIN_INDEX) else { return Ok(None) };
    let text = value.to_str().ok().filter(|text| text.bytes().all(|byte| byte.is_ascii_digit()));
    let index = text.and_then(|text| text.parse().ok());
    let invalid = || Problem::new(Code::InvalidParameter, "Shopnode-Min-Index must be a decimal number");
    index.map(Some).ok_or_else(invalid)
}
