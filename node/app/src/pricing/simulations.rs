//! Simulates draft pricing rules on past orders.

use shop::order::queries::{self, Filter};
use shop::pagination::MAX_LIMIT;
use shop::pricing::simulation::Simulated;
use shopnode_api_types::Cursor;
use shopnode_api_types::pricing::{SimulationInput, SimulationView};
use shopnode_gateway::{Call, Problem, ReadResult};

/// The most orders that one request prices.
const MAX_ORDERS: usize = 2_000;

/// Prices a bounded number of past orders with the current rules and with a draft, and returns the differences.
///
/// # Errors
/// `invalid_value`, `invalid_parameter`, and as [`Call::read`].
pub async fn run_simulation(
    call: &Call,
    input: SimulationInput,
) -> Result<ReadResult<SimulationView>, Problem> {
    let filter = Filter { from: input.from, until: input.until, ..Filter::default() };
    let now = input.at.unwrap_or_else(|| call.app.health.shop_time());
    let mut after = input.cursor.as_ref().map(Cursor::key).transpose()?;
    let ReadResult { value: today, index } = call.read_records(|view| Ok(call.app.rules.get(view)?)).await?;
    let active_version = call.app.health.active_version();
    let draft = input.draft(&today, active_version)?;
    let read = call.app.read_local(move |view| {
        let mut result = Simulated::default();
        for _ in 0..MAX_ORDERS / MAX_LIMIT {
            let found = queries::list(view, filter, after, MAX_LIMIT)?;
            for (_, order) in &found.items {
                result.compare(view, order, [&today, &draft], now, active_version)?;
            }
            after = found.next;
            if after.is_none() {
                break;
            }
        }
        Ok(SimulationView { result, next_cursor: after.as_ref().map(Cursor::at) })
    });
    Ok(ReadResult { value: read.await?.value, index })
}
