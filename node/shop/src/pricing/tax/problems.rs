//! Recent problems with Stripe Tax and VIES. They are stored so that every node reports them as findings.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::ctx::Ctx;
use crate::table;
use crate::time::Timestamp;

/// A problem is reported until it has not occurred for a day.
const REPORTED_MILLIS: u64 = 24 * 60 * 60 * 1_000;
const MAX_ORDERS: usize = 20;
const MAX_DETAIL_CHARS: usize = 200;

table!(
    /// The latest run of each kind of problem, by the kind's position.
    TaxProblems: u8 => TaxProblem,
    audit: None, secrets: None, files: None, personal: None;
);

/// Append-only: its position is a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TaxProblemKind {
    /// An order was taxed at the shop's own rates, because the provider's calculation was missing.
    Fallback,
    /// The provider refused a calculation for a reason that only the merchant can fix.
    CalculationRefused,
    /// The shop has stopped recording an order's tax at the provider.
    TransactionFailed,
    /// VIES does not know the shop's own VAT id.
    RequesterInvalid,
    /// VIES has blocked the shop's IP address.
    ViesBlocked,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxProblem {
    pub kind: TaxProblemKind,
    pub since: Timestamp,
    pub last_at: Timestamp,
    pub count: u64,
    /// The service's latest error.
    pub detail: String,
    /// The numbers of the latest affected orders.
    pub orders: Vec<u64>,
}

storage::versioned!(TaxProblem, 1);

impl TaxProblem {
    fn is_recent(&self, now: Timestamp) -> bool {
        now.since(self.last_at) < REPORTED_MILLIS
    }
}

/// Returns the problems of the last day.
pub fn recent(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<TaxProblem>, Fault> {
    let all = read.scan::<TaxProblems>(Span::all()).collect::<Result<Vec<_>, _>>()?;
    Ok(all.into_iter().map(|(_, problem)| problem).filter(|problem| problem.is_recent(now)).collect())
}

pub(crate) fn note(
    ctx: &mut Ctx<'_, '_>,
    kind: TaxProblemKind,
    detail: &str,
    order: Option<u64>,
) -> Result<(), Fault> {
    let key = kind as u8;
    let now = ctx.now;
    let earlier = ctx.tx.get::<TaxProblems>(&key)?.filter(|problem| problem.is_recent(now));
    let (since, count, mut orders) =
        earlier.map_or((now, 0, Vec::new()), |problem| (problem.since, problem.count, problem.orders));
    orders.extend(order);
    orders.drain(..orders.len().saturating_sub(MAX_ORDERS));
    let problem = TaxProblem { kind, since, last_at: now, count: count + 1, detail: bounded(detail), orders };
    ctx.tx.put::<TaxProblems>(&key, &problem)
}

pub(crate) fn bounded(detail: &str) -> String {
    detail.chars().take(MAX_DETAIL_CHARS).collect()
}
