//! Finds when a customer was last erased. The trail lacks those who have closed their own account.

use std::time::{Duration, Instant};

use shop::Timestamp;
use shop::user::Customers;
use shopnode_gateway::{App, Problem};
use shopnode_sql::{Lane, lists};
use storage::{Fault, Read, Span, View};

/// How long an import waits for the read model.
const QUERY_WITHIN: Duration = Duration::from_secs(1);
const MAX_CUSTOMERS: usize = 2_000_000;

/// A client's customers do not count, because imports never create them. Without the read model, this reads all customers.
pub(super) async fn last_erasure(app: &App) -> Result<Option<Timestamp>, Problem> {
    if let Ok(last) = in_read_model(app).await {
        return Ok(last);
    }
    Ok(app.read_local(|view| Ok(in_state(view)?)).await?.value)
}

async fn in_read_model(app: &App) -> Result<Option<Timestamp>, Problem> {
    let deadline = Instant::now() + QUERY_WITHIN;
    let index = app.read_now(|_| Ok(()))?.index;
    app.read_model.reach(index, deadline).await?;
    let snapshot = app.read_model.snapshot(Lane::Quick, deadline).await?;
    Ok(snapshot.run(deadline, |db| lists::last_erasure(db)).await?)
}

fn in_state(view: &View<'_>) -> Result<Option<Timestamp>, Fault> {
    let mut last = None;
    for row in view.scan::<Customers>(Span::all()).take(MAX_CUSTOMERS) {
        let (_, customer) = row?;
        if customer.owner.is_none() {
            last = last.max(customer.erased_at);
        }
    }
    Ok(last)
}
