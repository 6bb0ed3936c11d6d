//! An authorized request, as its handler uses it: who sends it, what it asks for, and how to read the state and
//! submit commands.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use axum::extract::FromRequestParts;
use futures::future::BoxFuture;
use http::request::Parts;
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use shop::audit;
use shop::command::Dedupe;
use shop::ids::RequestId;
use shop::input::{correct_skus, names_skus};
use shop::precondition::Precondition;
use shop::user::Scope;
use shop::{Actor, Code, Command, Envelope, Rejection, Reply};
use shopnode_api_types::IfMatch;
use shopnode_auth::Principal;
use shopnode_base::terms::{Consistency, READ_TIMEOUT, STORE, SUBMIT_TIMEOUT};
use shopnode_operations::Policy;
use shopnode_telemetry::{current_trace, tracestate_for_command};
use storage::View;

use super::own_writes::OwnWrites;
use super::problem::Problem;
use super::read::{AnyQuery, erase, run_query};
use super::reading::{AnyReading, Reading};
use super::standing::Standing;
use crate::handler::response::{CommandResult, ReadResult};
use crate::state::app::App;
use crate::steps::authorize::check_rights;
use crate::steps::hygiene::ClientAddress;
use crate::steps::idempotency::{dedupe, is_random};
use crate::steps::observe::{record_order, record_wanted};
use crate::steps::rate_limit::RouteClass;
use crate::steps::route::CONSISTENCY;
use crate::viewer::Viewer;

/// A command on its way. The future is boxed by a function without type parameters, so it is compiled once, and the
/// callers' futures hold no command.
pub type Executing<'a> = BoxFuture<'a, Result<CommandResult, Problem>>;

/// An authorized request. Clones share the same data.
#[derive(Debug, Clone)]
pub struct Call(Arc<Authorized>);

/// The data of an authorized request.
#[derive(Debug, Clone)]
pub struct Authorized {
    pub app: App,
    pub principal: Principal,
    pub request: RequestId,
    pub deadline: Instant,
    pub method: Method,
    pub path: String,
    /// The address of the client.
    pub address: IpAddr,
    /// Whether the request comes from a private network, and not through a proxy.
    pub is_internal: bool,
    /// The header fields after [`hygiene`](crate::steps::hygiene).
    pub headers: HeaderMap,
    /// Whether a rule of the guard blocks this sign-in, unless it is an owner's.
    pub is_for_owners_only: bool,
    pub(crate) policy: Policy,
    pub(crate) consistency: Consistency,
    pub(crate) min_index: Option<u64>,
    pub(crate) own_writes: Option<Arc<OwnWrites>>,
    pub(crate) standing: Option<Arc<Standing>>,
    /// Whether `own_writes` takes the place of `consistency`.
    pub(crate) reads_own_writes: bool,
    pub(crate) key: Option<String>,
    pub(crate) viewer: OnceLock<Viewer>,
    pub(crate) precondition: Option<Box<Precondition>>,
}

impl From<Authorized> for Call {
    fn from(authorized: Authorized) -> Self {
        Call(Arc::new(authorized))
    }
}

impl std::ops::Deref for Call {
    type Target = Authorized;
    fn deref(&self) -> &Authorized {
        &self.0
    }
}

impl<S: Sync> FromRequestParts<S> for Call {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let call = parts.extensions.get::<Call>().cloned();
        call.ok_or_else(|| Problem::new(Code::Internal, "the route has no policy"))
    }
}

impl Call {
    /// Returns the policy of the route.
    pub fn policy(&self) -> Policy {
        self.policy
    }

    /// Returns what the caller may see of the catalogue.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn viewer(&self) -> Result<&Viewer, Problem> {
        if let Some(known) = self.viewer.get() {
            return Ok(known);
        }
        let viewer = Viewer::of(&self.app, &self.principal)?;
        Ok(self.viewer.get_or_init(|| viewer))
    }

    /// Returns the call with the rights and the body limits of another policy.
    ///
    /// # Errors
    /// `unauthenticated`, `forbidden` or `recent_sign_in_needed` if that policy does not admit the caller.
    pub fn with_policy(&self, policy: Policy) -> Result<Call, Problem> {
        check_rights(&self.app, &policy, &self.principal)?;
        Ok(Authorized { policy, ..Authorized::clone(self) }.into())
    }

    /// Checks a scope beyond the one of the route's policy.
    ///
    /// # Errors
    /// `forbidden`.
    pub fn require(&self, scope: Scope) -> Result<(), Problem> {
        let lacking = || Problem::new(Code::Forbidden, format!("these credentials lack the scope {scope}"));
        self.principal.has(scope).ok_or_else(lacking)
    }

    /// Returns the call as if the request had this header. A page gets from a cookie or a form what a client sends there.
    #[must_use]
    pub fn with_header(&self, name: HeaderName, value: HeaderValue) -> Call {
        let mut authorized = Authorized::clone(self);
        authorized.headers.insert(name, value);
        authorized.into()
    }

    /// Returns the call as if the request had this `Idempotency-Key`. A form has it in a field.
    #[must_use]
    pub fn with_key(&self, key: String) -> Call {
        Authorized { key: Some(key), ..Authorized::clone(self) }.into()
    }

    /// Returns a call whose command apply rejects unless the precondition holds. Further commands do not carry it,
    /// because the first one changes the revision.
    #[must_use]
    pub fn with_precondition(&self, precondition: Precondition) -> Call {
        Authorized { precondition: Some(Box::new(precondition)), ..Authorized::clone(self) }.into()
    }

    /// Returns the call as if the request had asked for `Consistency: linearizable`.
    #[must_use]
    pub fn linearizable(&self) -> Call {
        self.with_consistency(Consistency::Linearizable)
    }

    /// Returns a call whose reads do not ask the leader. Once the request has read, this node is as fresh as the caller asked.
    #[must_use]
    pub fn local(&self) -> Call {
        self.with_consistency(Consistency::Local)
    }

    fn with_consistency(&self, consistency: Consistency) -> Call {
        Authorized { consistency, reads_own_writes: false, ..Authorized::clone(self) }.into()
    }

    /// Returns a call whose reads have this browser's writes, but may lack the latest of others. They rarely ask the leader.
    /// A command that is made from such a read must check in apply what it relies on.
    #[must_use]
    pub fn reading_own_writes(self) -> Call {
        match &self.own_writes {
            Some(own) if !self.headers.contains_key(CONSISTENCY) => own.want_cookie(),
            _ => return self,
        }
        Authorized { reads_own_writes: true, ..Authorized::clone(&self) }.into()
    }

    /// Returns a call for a further command of this request. Under the same id, it would get the first one's outcome.
    ///
    /// # Errors
    /// As [`App::fresh_request`].
    pub fn follow_up(&self) -> Result<Call, Problem> {
        let request = self.app.fresh_request()?;
        Ok(Authorized { request, key: None, precondition: None, ..Authorized::clone(self) }.into())
    }

    /// Returns a call for one item of a batch. If the request is repeated with its key, so is each item.
    ///
    /// # Errors
    /// As [`Call::follow_up`].
    pub fn for_item(&self, item: impl std::fmt::Display) -> Result<Call, Problem> {
        let key = self.key.as_ref().map(|key| format!("{key} {item}"));
        let request = self.app.fresh_request()?;
        Ok(Authorized { request, key, precondition: None, ..Authorized::clone(self) }.into())
    }

    /// Counts a form that places or pays an order. Its path alone does not tell, because `edge.upstream` may serve the same.
    ///
    /// # Errors
    /// `rate_limited` after too many from the caller's address.
    pub fn charge_order(&self) -> Result<(), Problem> {
        self.app.rate_limits.charge_customer(ClientAddress(self.address), RouteClass::Order).map(drop)
    }

    /// Counts a link that changes something as a write.
    ///
    /// # Errors
    /// `rate_limited` after too many from the caller's address.
    pub fn charge_write(&self) -> Result<(), Problem> {
        self.app.rate_limits.charge_customer(ClientAddress(self.address), RouteClass::Write).map(drop)
    }

    /// Waits until this node's state is as fresh as the caller asked.
    ///
    /// # Errors
    /// `index_not_reached`, `no_quorum` or `not_ready` when it is not fresh enough in time.
    pub async fn catch_up(&self) -> Result<(), Problem> {
        let mut consistency = self.consistency;
        if let Some(own) = self.own_writes.as_ref().filter(|_| self.reads_own_writes) {
            // Boxed, so that the futures of all other reads stay small.
            Box::pin(own.catch_up(self)).await?;
            consistency = Consistency::Local;
        }
        Ok(self.app.core.barrier(consistency, self.min_index, self.read_deadline()).await?)
    }

    /// Runs one bounded query on a consistent view of the state, on a blocking thread. The view is as fresh as the
    /// caller asked.
    ///
    /// # Errors
    /// The errors of `query`. `index_not_reached`, `no_quorum` or `not_ready` when the state is not fresh enough in
    /// time.
    pub fn read<T, Q>(&self, query: Q) -> Reading<'_, T>
    where
        T: Send + 'static,
        Q: FnOnce(&View<'_>) -> Result<T, Problem> + Send + 'static,
    {
        Reading::new(self.read_any(erase(query)))
    }

    fn read_any(&self, query: AnyQuery) -> AnyReading<'_> {
        Box::pin(async move {
            self.catch_up().await?;
            self.app.run_blocking(query).await
        })
    }

    /// As [`Call::read`], for a query that reads a few records by their keys. It runs on the calling thread:
    /// switching threads costs more than the reads, which mostly hit the cache.
    ///
    /// # Errors
    /// As [`Call::read`].
    pub async fn read_records<T, Q>(&self, query: Q) -> Result<ReadResult<T>, Problem>
    where
        Q: FnOnce(&View<'_>) -> Result<T, Problem>,
    {
        self.catch_up().await?;
        run_query(&*self.app.core, query)
    }

    /// As [`Call::read_records`], for a record that the caller has reason to expect. With [`Call::reading_own_writes`], the leader
    /// confirms that it is missing, because a late response to another tab can set the browser's index back.
    ///
    /// # Errors
    /// As [`Call::read`].
    pub async fn find_record<T, Q>(&self, query: Q) -> Result<Option<T>, Problem>
    where
        Q: Fn(&View<'_>) -> Result<Option<T>, Problem> + Copy,
    {
        if let Some(found) = self.read_records(query).await?.value {
            return Ok(Some(found));
        }
        match &self.own_writes {
            Some(own) if self.reads_own_writes => own.distrust_cookie(),
            _ => return Ok(None),
        }
        Ok(self.read_records(query).await?.value)
    }

    /// As [`Call::read`], for data that a response shows besides the outcome. It waits until this node has applied
    /// `index`, and reads its state.
    ///
    /// # Errors
    /// As [`Call::read`].
    pub fn read_after<T, Q>(&self, index: u64, query: Q) -> Reading<'_, T>
    where
        T: Send + 'static,
        Q: FnOnce(&View<'_>) -> Result<T, Problem> + Send + 'static,
    {
        Reading::new(self.read_any_after(index, erase(query)))
    }

    fn read_any_after(&self, index: u64, query: AnyQuery) -> AnyReading<'_> {
        Box::pin(async move {
            self.app.core.barrier(Consistency::Local, Some(index), self.read_deadline()).await?;
            self.app.run_blocking(query).await
        })
    }

    /// Returns how the log recognises a repetition of this request. `fingerprint` is the hash of its body.
    pub fn dedupe(&self, fingerprint: [u8; 32]) -> Dedupe {
        match &self.key {
            Some(key) => dedupe(&self.principal, &self.method, &self.path, key, fingerprint),
            None => Dedupe::Request,
        }
    }

    /// Returns whether another sender may have chosen the same `Idempotency-Key`.
    pub fn may_share_key(&self) -> bool {
        self.principal == Principal::Guest && self.key.as_deref().is_some_and(|key| !is_random(key))
    }

    /// Returns whether a request with this `Idempotency-Key` was carried out, so that `command` would change nothing.
    ///
    /// # Errors
    /// As [`Call::read`].
    pub async fn is_repeated(&self, command: impl Into<Command>) -> Result<bool, Problem> {
        let envelope = self.envelope(self.dedupe(self.no_body()), command.into());
        self.app.core.barrier(Consistency::Linearizable, None, self.read_deadline()).await?;
        let now = self.app.clock.now();
        Ok(self.app.read_now(|view| Ok(shop::apply::is_answered(view, &envelope, now)?))?.value)
    }

    /// Submits a command. `fingerprint` is the hash of the request's body. With an `Idempotency-Key` the command is
    /// carried out at most once, and a repeated request gets the stored outcome. If the shop lacks a SKU, the command
    /// is tried with the SKU that differs only in upper and lower case.
    ///
    /// # Errors
    /// The reason why the command has no reply. A rejection is a reply.
    pub fn submit(
        &self,
        command: impl Into<Command>,
        fingerprint: [u8; 32],
    ) -> BoxFuture<'_, Result<Reply, Problem>> {
        self.submit_command(command.into(), fingerprint)
    }

    fn submit_command(
        &self,
        command: Command,
        fingerprint: [u8; 32],
    ) -> BoxFuture<'_, Result<Reply, Problem>> {
        Box::pin(self.submit_envelope(Box::new(self.envelope(self.dedupe(fingerprint), command))))
    }

    async fn submit_envelope(&self, envelope: Box<Envelope>) -> Result<Reply, Problem> {
        let _running = self.app.in_flight.begin(&envelope.dedupe)?;
        let reply = self.propose(&envelope).await?;
        record_wanted(&envelope.command, &reply);
        let lacks_sku = |refused: &Rejection| matches!(refused.code, Code::SkuNotSellable | Code::NotFound);
        if reply.result.as_ref().is_err_and(lacks_sku) && names_skus(&envelope.command) {
            return Box::pin(self.submit_corrected(envelope, reply)).await;
        }
        Ok(reply)
    }

    /// The correction comes after the rejection, so that requests with exact SKUs do not wait for it, and a new SKU is never
    /// replaced by an older one. A rejection is not stored, so the second command can use the same key.
    async fn submit_corrected(&self, mut envelope: Box<Envelope>, rejected: Reply) -> Result<Reply, Problem> {
        let corrected = self.read_after(rejected.index, move |view| {
            Ok(correct_skus(view, &mut envelope.command)?.then_some(envelope))
        });
        // If this node is behind, the client gets the rejection.
        match corrected.await.ok().and_then(|seen| seen.value) {
            Some(envelope) => self.propose(&envelope).await,
            None => Ok(rejected),
        }
    }

    async fn propose(&self, envelope: &Envelope) -> Result<Reply, Problem> {
        let is_public =
            matches!(envelope.command, Command::Catalog(_) | Command::Pricing(_) | Command::Storefront(_));
        let reply = self.send(envelope).await?;
        record_order(&reply);
        if is_public {
            // Another node may have carried it out. After the response, this node shows no old price either. If it stays
            // behind, the change is made all the same.
            let applied =
                self.app.core.barrier(Consistency::Local, Some(reply.index), self.read_deadline()).await;
            if applied.is_err() {
                tracing::warn!(index = reply.index, "this node has not applied the change yet");
            }
        }
        Ok(reply)
    }

    /// Returns the fingerprint of a body.
    pub fn fingerprint(&self, body: &[u8]) -> [u8; 32] {
        super::body::fingerprint(body)
    }

    /// Returns the fingerprint of a request without a body.
    pub fn no_body(&self) -> [u8; 32] {
        self.fingerprint(&[])
    }

    /// As [`Call::submit`], but a rejection is an error.
    ///
    /// # Errors
    /// As [`Call::submit`].
    pub fn execute(&self, command: impl Into<Command>, fingerprint: [u8; 32]) -> Executing<'_> {
        self.execute_command(command.into(), fingerprint)
    }

    fn execute_command(&self, command: Command, fingerprint: [u8; 32]) -> Executing<'_> {
        let envelope = Box::new(self.envelope(self.dedupe(fingerprint), command));
        Box::pin(async move { CommandResult::of(self.submit_envelope(envelope).await?) })
    }

    /// As [`Call::execute`], whatever `Idempotency-Key` the request has: each request is carried out.
    ///
    /// # Errors
    /// As [`Call::submit`].
    pub fn execute_without_key(&self, command: impl Into<Command>) -> Executing<'_> {
        self.execute_each_time(command.into())
    }

    fn execute_each_time(&self, command: Command) -> Executing<'_> {
        let envelope = self.envelope(Dedupe::Request, command);
        Box::pin(async move { CommandResult::of(self.propose(&envelope).await?) })
    }

    /// Executes a command that compares the revision of a resource. `with` puts the expected revision into the
    /// command. If `If-Match` lists several revisions, each is tried, the latest first, because a command holds only
    /// one. A command with another revision than the current one changes nothing.
    ///
    /// # Errors
    /// As [`Call::submit`]. `precondition_failed` when none of the revisions is the current one.
    pub async fn execute_if_match<C: Into<Command> + Clone>(
        &self,
        expected: IfMatch,
        command: C,
        fingerprint: [u8; 32],
        with: impl Fn(&mut C, Option<u64>),
    ) -> Result<CommandResult, Problem> {
        let revisions = match expected {
            IfMatch::Any => vec![None],
            IfMatch::OneOf(revisions) => revisions.into_iter().map(Some).collect(),
        };
        let mut refused = Problem::new(Code::PreconditionFailed, "If-Match specifies no revision");
        for revision in revisions {
            let mut command = command.clone();
            with(&mut command, revision);
            match self.execute(command, fingerprint).await {
                Err(problem) if problem.status() == StatusCode::PRECONDITION_FAILED => refused = problem,
                carried_out => return carried_out,
            }
        }
        Err(refused)
    }

    /// Submits another command for the same request. The command must be safe to repeat.
    ///
    /// # Errors
    /// As [`Call::submit`].
    pub fn execute_further(&self, command: impl Into<Command>) -> Executing<'_> {
        self.execute_further_as(self.principal.actor(), command)
    }

    /// As [`Call::execute_further`], for a command before the request's own. It has the same precondition.
    ///
    /// # Errors
    /// As [`Call::submit`].
    pub fn execute_before(&self, command: impl Into<Command>) -> Executing<'_> {
        self.execute_repeatable(self.principal.actor(), self.precondition.clone(), command.into())
    }

    /// As [`Call::execute_further`], for an actor that was authenticated in another way.
    ///
    /// # Errors
    /// As [`Call::submit`].
    pub fn execute_further_as(&self, actor: Actor, command: impl Into<Command>) -> Executing<'_> {
        self.execute_repeatable(actor, None, command.into())
    }

    fn execute_repeatable(
        &self,
        actor: Actor,
        precondition: Option<Box<Precondition>>,
        command: Command,
    ) -> Executing<'_> {
        let own = self.envelope(Dedupe::Idempotent, command);
        let authority = own.authority.filter(|_| actor == own.actor);
        let envelope = Envelope { actor, precondition, authority, ..own };
        Box::pin(async move { CommandResult::of(self.send(&envelope).await?) })
    }

    async fn send(&self, envelope: &Envelope) -> Result<Reply, Problem> {
        let result = self.app.core.submit(envelope, self.submit_deadline()).await;
        if let Some(own) = &self.own_writes {
            own.record(&result);
        }
        if let Some(standing) = &self.standing {
            standing.record(&envelope.command, &result);
        }
        Ok(result?)
    }

    fn envelope(&self, dedupe: Dedupe, command: Command) -> Envelope {
        let actor = self.principal.actor();
        let has_address = audit::is_recorded(actor, &command);
        let trace = current_trace();
        Envelope {
            store: STORE.0,
            request: self.request,
            actor,
            trace,
            tracestate: tracestate_for_command(trace.as_ref()),
            dedupe,
            command,
            address: has_address.then_some(self.address),
            precondition: self.precondition.clone(),
            authority: self.standing.as_ref().and_then(|standing| standing.for_command(&self.app)),
        }
    }

    pub(super) fn read_deadline(&self) -> Instant {
        self.deadline.min(Instant::now() + READ_TIMEOUT)
    }

    fn submit_deadline(&self) -> Instant {
        self.deadline.min(Instant::now() + SUBMIT_TIMEOUT)
    }
}
