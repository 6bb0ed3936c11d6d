//! Reads the state on blocking threads. Queries of a few records run on the calling thread. The number of queries at
//! once stays below the size of the blocking pool.

use std::sync::Arc;

use shop::Code;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use storage::View;

use super::problem::Problem;
use super::reading::{AnyReading, AnyValue, Reading};
use crate::handler::response::ReadResult;
use crate::state::app::App;

pub(super) type AnyQuery = Box<dyn FnOnce(&View<'_>) -> Result<AnyValue, Problem> + Send>;

/// Hides the types of a query. See [`Reading`].
pub(super) fn erase<T: Send + 'static>(
    query: impl FnOnce(&View<'_>) -> Result<T, Problem> + Send + 'static,
) -> AnyQuery {
    Box::new(move |view| Ok(Box::new(query(view)?)))
}

/// The most lines of a cart or an order that are read on the calling thread.
const FEW_LINES: usize = 8;

impl App {
    /// Runs one bounded query on the current state of this node.
    ///
    /// # Errors
    /// The errors of `query`.
    pub fn read_local<T, Q>(&self, query: Q) -> Reading<'_, T>
    where
        T: Send + 'static,
        Q: FnOnce(&View<'_>) -> Result<T, Problem> + Send + 'static,
    {
        Reading::new(self.read_any(erase(query)))
    }

    fn read_any(&self, query: AnyQuery) -> AnyReading<'_> {
        Box::pin(self.run_blocking(query))
    }

    /// Runs a query that reads a few records for each line of a cart or an order. Only a long one is worth another thread.
    ///
    /// # Errors
    /// The errors of `query`.
    pub async fn read_lines<T, Q>(&self, lines: usize, query: Q) -> Result<ReadResult<T>, Problem>
    where
        T: Send + 'static,
        Q: FnOnce(&View<'_>) -> Result<T, Problem> + Send + 'static,
    {
        if lines <= FEW_LINES { self.read_now(query) } else { self.read_local(query).await }
    }

    pub(super) async fn run_blocking(&self, query: AnyQuery) -> Result<ReadResult<AnyValue>, Problem> {
        let stopping = || Problem::new(Code::NotReady, "the node is stopping").retry_after(1);
        let turn = Arc::clone(&self.reads).acquire_owned().await.map_err(|_| stopping())?;
        let core = Arc::clone(&self.core);
        let span = tracing::Span::current();
        let task = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            span.in_scope(|| run_query(&*core, query))
        });
        task.await.map_err(|error| match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            Err(_) => stopping(),
        })?
    }

    /// Reads a few records by their keys from the current state of this node, on the calling thread.
    ///
    /// # Errors
    /// The errors of `query`.
    pub fn read_now<T>(
        &self,
        query: impl FnOnce(&View<'_>) -> Result<T, Problem>,
    ) -> Result<ReadResult<T>, Problem> {
        run_query(&*self.core, query)
    }
}

/// Runs a query on one consistent view of the state.
pub(crate) fn run_query<T>(
    core: &dyn Core,
    query: impl FnOnce(&View<'_>) -> Result<T, Problem>,
) -> Result<ReadResult<T>, Problem> {
    let (view, index) = open_view(core)?;
    Ok(ReadResult { value: query(&view)?, index })
}

/// Returns a view of the shop and its index. It is apart from [`run_query`], which is compiled for each query.
fn open_view(core: &dyn Core) -> Result<(View<'_>, u64), Problem> {
    let view = core.store().view();
    let index = core.applied_index(&view)?;
    Ok((view.in_scope(STORE), index))
}
