//! Reads the state on blocking threads. Queries of a few records run on the calling thread. An open view delays the
//! applier, so queries are short and bounded. The number of queries at once stays below the size of the blocking
//! pool.

use std::sync::Arc;

use shop::Code;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use storage::View;

use super::problem::Problem;
use crate::handler::response::ReadResult;
use crate::state::app::App;

impl App {
    /// Runs one bounded query on the current state of this node.
    ///
    /// # Errors
    /// The errors of `query`.
    pub async fn read_local<T, Q>(&self, query: Q) -> Result<ReadResult<T>, Problem>
    where
        T: Send + 'static,
        Q: FnOnce(&View<'_>) -> Result<T, Problem> + Send + 'static,
    {
        let stopping = || Problem::new(Code::NotReady, "the node is stopping").retry_after(1);
        let turn = Arc::clone(&self.reads).acquire_owned().await.map_err(|_| stopping())?;
        let core = Arc::clone(&self.core);
        let span = tracing::Span::current();
        let task = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            let _entered = span.entered();
            run_query(&*core, query)
        });
        match task.await {
            Ok(seen) => seen,
            Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            Err(_) => Err(stopping()),
        }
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
    let view = core.store().view();
    let index = core.applied_index(&view)?;
    let view = view.in_scope(STORE);
    Ok(ReadResult { value: query(&view)?, index })
}
