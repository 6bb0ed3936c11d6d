//! The rules about the shop's time, and about what each node knows of its own clock.

use shopnode_api_types::cluster::{ClockView, ClocksView, FindingView};

use super::{DAY_MS, MINUTE_MS, finding};

/// A smaller error does not matter to dates or prices.
const MAX_ERROR_MS: u64 = MINUTE_MS;

pub(super) fn apply(clocks: &ClocksView) -> Vec<FindingView> {
    let mut findings = Vec::from_iter(clocks.clocks.iter().filter_map(stepped));
    // The leader's clock sets the shop's time. A follower that differs from it is the finding `clocks_apart`.
    if let Some(leader) = clocks.clocks.iter().find(|clock| Some(clock.node) == clocks.leader) {
        findings.extend(refused(leader).or_else(|| shop_ahead(leader)).or_else(|| doubted(leader)));
    }
    findings
}

fn stepped(clock: &ClockView) -> Option<FindingView> {
    let stepped_ms = clock.stepped_ms.filter(|stepped_ms| stepped_ms.unsigned_abs() > MAX_ERROR_MS)?;
    let direction = if stepped_ms > 0 { "behind" } else { "ahead of" };
    let span = span(stepped_ms.unsigned_abs());
    let cause = format!("node {} is {span} {direction} its machine's clock", clock.node);
    Some(finding("clock_stepped", Some(clock.node), cause, "date && systemctl restart shopnode"))
}

fn refused(leader: &ClockView) -> Option<FindingView> {
    let ahead_ms = leader.ahead_ms.filter(|_| leader.refused == Some(true))?;
    let cause = format!(
        "the shop rejects all changes: the clock of node {} is {} ahead of the last one, and nothing confirms it",
        leader.node,
        span(ahead_ms.unsigned_abs())
    );
    Some(finding("clock_refused", Some(leader.node), cause, "shopctl clock list"))
}

fn shop_ahead(leader: &ClockView) -> Option<FindingView> {
    let behind_ms = leader.ahead_ms?.min(0).unsigned_abs();
    let cause = format!("the shop's time is {} ahead of the clock of node {}", span(behind_ms), leader.node);
    (behind_ms > MAX_ERROR_MS).then(|| finding("shop_time_ahead", None, cause, "shopctl clock rewind"))
}

fn doubted(leader: &ClockView) -> Option<FindingView> {
    let cause = "the time has leaped by days, and no clock is synchronized: cancellations and deletions wait"
        .to_owned();
    (leader.doubted == Some(true)).then(|| finding("time_doubted", None, cause, "shopctl clock list"))
}

fn span(millis: u64) -> String {
    if millis >= 2 * DAY_MS {
        format!("{} days", (millis + DAY_MS / 2) / DAY_MS)
    } else {
        format!("{} min", millis / MINUTE_MS)
    }
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;

    use super::{ClockView, ClocksView, MAX_ERROR_MS, apply};

    fn check(change: impl FnOnce(&mut ClockView), expect: &[&str]) {
        let mut clock = ClockView {
            node: 1,
            votes: true,
            time: None,
            ahead_ms: Some(0),
            agreed: None,
            synchronized: Some(false),
            refused: Some(false),
            doubted: Some(false),
            stepped_ms: Some(0),
        };
        change(&mut clock);
        let clocks = ClocksView { shop_time: Timestamp::default(), leader: Some(1), clocks: vec![clock] };
        assert_eq!(Vec::from_iter(apply(&clocks).into_iter().map(|finding| finding.code)), expect);
    }

    #[test]
    fn each_fault_of_a_single_clock_is_a_finding() {
        let most = MAX_ERROR_MS as i64;
        check(|clock| clock.ahead_ms = Some(100 * most), &[]);
        check(|clock| clock.ahead_ms = Some(-most), &[]);
        check(|clock| clock.ahead_ms = Some(-most - 1), &["shop_time_ahead"]);
        check(|clock| clock.stepped_ms = Some(most), &[]);
        check(|clock| clock.stepped_ms = Some(most + 1), &["clock_stepped"]);
        check(|clock| clock.stepped_ms = Some(-most - 1), &["clock_stepped"]);
        check(|clock| clock.refused = Some(true), &["clock_refused"]);
        check(|clock| clock.doubted = Some(true), &["time_doubted"]);
    }
}
