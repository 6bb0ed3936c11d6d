//! Simulates draft pricing rules on past orders.

use std::sync::Arc;

use shop::order::queries::{self, Filter};
use shop::pricing::simulation::Simulated;
use shopnode_api_types::Cursor;
use shopnode_api_types::pricing::{SimulationInput, SimulationView};
use shopnode_gateway::{Call, Problem, ReadResult};

/// An open view delays new orders, so each prices only a few old ones.
const ORDERS_IN_A_VIEW: usize = 50;
const VIEWS: usize = 40;

/// Prices a bounded number of past orders with the current rules and with a draft, and returns the differences.
///
/// # Errors
/// `invalid_value`, `invalid_parameter`, and as [`Call::read`].
pub async fn run_simulation(
    call: &Call,
    input: SimulationInput,
) -> Result<ReadResult<SimulationView>, Problem> {
    let filter = Filter { from: input.from, until: input.until, ..Filter::default() };
    let now = input.at.unwrap_or_else(|| call.app.clock.now());
    let mut after = input.cursor.as_ref().map(Cursor::key).transpose()?;
    let ReadResult { value: today, index } = call.read_records(|view| Ok(call.app.rules.get(view)?)).await?;
    let active_version = call.app.health.active_version();
    let draft = Arc::new(input.draft(&today, active_version)?);
    let mut result = Simulated::default();
    for _ in 0..VIEWS {
        let today = Arc::clone(&today);
        let draft = Arc::clone(&draft);
        let step = call.app.read_local(move |view| {
            let found = queries::list(view, filter, after, ORDERS_IN_A_VIEW)?;
            for (_, order) in &found.items {
                result.compare(view, order, [&today, &draft], now, active_version)?;
            }
            Ok((result, found.next))
        });
        (result, after) = step.await?.value;
        if after.is_none() {
            break;
        }
    }
    Ok(ReadResult { value: SimulationView { result, next_cursor: after.as_ref().map(Cursor::at) }, index })
}
