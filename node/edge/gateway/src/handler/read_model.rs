//! Reads the read model, as fresh as the caller asked.

use std::time::Instant;

use shop::Code;
use shopnode_base::terms::Consistency;
use shopnode_sql::schema::Rights;
use shopnode_sql::{Connection, Error, Lane, Snapshot};

use super::call::Call;
use super::problem::Problem;
use super::reading::{AnyReading, AnyValue, Reading};
use super::response::ReadResult;

type AnyQuery = Box<dyn FnOnce(&mut Connection) -> Result<AnyValue, Error> + Send>;

impl Call {
    /// Returns which tables and columns the caller may read.
    pub fn rights(&self) -> Rights {
        Rights { scopes: self.principal.scopes(), is_staff: self.principal.is_staff() }
    }

    /// Opens a snapshot of the read model. Unless the consistency is local, it has every change that was acknowledged before.
    ///
    /// # Errors
    /// As [`Call::read`]. `read_model_unavailable` during a rebuild.
    pub async fn snapshot(&self, lane: Lane) -> Result<Snapshot, Problem> {
        self.snapshot_by(lane, self.freshness_deadline(lane == Lane::Catalog)).await
    }

    /// Returns how long the request waits for the read model.
    ///
    /// A rush of orders leaves it up to a minute behind, and a retry would only wait for the same work. A caller in a hurry
    /// gives up early, and so does any while the model is not ready, so that another node can respond. A download cannot move there.
    fn freshness_deadline(&self, is_in_a_hurry: bool) -> Instant {
        let waits = self.policy.is_download || (!is_in_a_hurry && self.app.read_model.is_ready());
        if waits { self.long_deadline() } else { self.read_deadline() }
    }

    async fn snapshot_by(&self, lane: Lane, deadline: Instant) -> Result<Snapshot, Problem> {
        let model = &self.app.read_model;
        let index = self.wanted_index().await?;
        if lane != Lane::Catalog || model.status().catalog_index < Some(index) {
            model.reach(index, deadline).await?;
        }
        Ok(model.snapshot(lane, self.read_deadline()).await?)
    }

    /// Waits until the read model is as fresh as the caller asked, for up to two thirds of the request's time. Queries of
    /// [`Call::local`] then wait neither for newer orders nor for this request's own commands.
    ///
    /// # Errors
    /// As [`Call::snapshot`].
    pub async fn await_read_model(&self) -> Result<(), Problem> {
        let index = self.wanted_index().await?;
        Ok(self.app.read_model.reach(index, self.long_deadline()).await?)
    }

    fn long_deadline(&self) -> Instant {
        let now = Instant::now();
        now + self.deadline.saturating_duration_since(now) * 2 / 3
    }

    async fn wanted_index(&self) -> Result<u64, Problem> {
        let core = &self.app.core;
        core.barrier(self.consistency, self.min_index, self.read_deadline()).await?;
        let is_local = self.consistency == Consistency::Local;
        Ok(if is_local { self.min_index.unwrap_or(0) } else { core.applied() })
    }

    /// Runs a query on a [snapshot](Call::snapshot), on a blocking thread.
    ///
    /// # Errors
    /// As [`Call::snapshot`], and the errors of `query`.
    pub fn query<T, Q>(&self, lane: Lane, query: Q) -> Reading<'_, T>
    where
        T: Send + 'static,
        Q: FnOnce(&mut Connection) -> Result<T, Error> + Send + 'static,
    {
        self.query_by(lane, self.freshness_deadline(lane == Lane::Catalog), query)
    }

    fn query_by<T, Q>(&self, lane: Lane, deadline: Instant, query: Q) -> Reading<'_, T>
    where
        T: Send + 'static,
        Q: FnOnce(&mut Connection) -> Result<T, Error> + Send + 'static,
    {
        Reading::new(self.query_any(lane, deadline, Box::new(move |db| Ok(Box::new(query(db)?)))))
    }

    /// As [`Call::query`], for a caller that can do without the read model. Returns `None` while it is behind or is rebuilt.
    ///
    /// # Errors
    /// The other errors of [`Call::query`].
    pub async fn try_query<T, Q>(&self, lane: Lane, query: Q) -> Result<Option<ReadResult<T>>, Problem>
    where
        T: Send + 'static,
        Q: FnOnce(&mut Connection) -> Result<T, Error> + Send + 'static,
    {
        match self.query_by(lane, self.freshness_deadline(true), query).await {
            Ok(found) => Ok(Some(found)),
            Err(problem) if matches!(problem.code(), Code::ReadModelUnavailable | Code::IndexNotReached) => {
                Ok(None)
            }
            Err(problem) => Err(problem),
        }
    }

    fn query_any(&self, lane: Lane, deadline: Instant, query: AnyQuery) -> AnyReading<'_> {
        Box::pin(async move {
            let snapshot = self.snapshot_by(lane, deadline).await?;
            let index = snapshot.index();
            Ok(ReadResult { value: snapshot.run_erased(self.deadline, query).await?, index })
        })
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        match error {
            Error::Rejected(rejection) if rejection.code.status() == 503 => {
                Problem::from(rejection).retry_after(1)
            }
            Error::Rejected(rejection) => rejection.into(),
            Error::State(fault) => fault.into(),
            Error::Sqlite(_) | Error::Io(_) => {
                tracing::error!(%error, "a query of the read model failed");
                Problem::new(Code::Internal, "a query of the read model failed")
            }
        }
    }
}
