//! Claims the lease while this node is fit for it, and tells the address service.

use std::time::Duration;

use futures::StreamExt;
use shopnode_api_types::cluster::FloatingCondition;
use shopnode_base::clock;
use shopnode_base::config::{Config, Floating, Http};
use shopnode_telemetry::Metrics;
use tokio::time::{Instant, sleep, sleep_until};

use super::lease::{Claimant, ROUND_LIMIT};
use super::service::{self, Report};
use crate::peers::Peers;

const RENEW_EVERY: Duration = Duration::from_millis(250);
/// A first claim ends sooner than a renewal, because it keeps other nodes from theirs.
const CLAIM_LIMIT: Duration = Duration::from_millis(300);
/// Nodes claim a free lease in turns of this length, so that they do not split the vote.
const TURN: Duration = Duration::from_millis(80);
/// The shortest pause after a failed claim. The other nodes have their turns meanwhile.
const RETRY_AFTER: Duration = Duration::from_millis(400);
/// How long a handover waits for a moment without requests.
const LULL_LIMIT: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Readiness {
    Ready,
    /// The node works, but is draining or has no certificate yet.
    LastResort,
    Unready,
    Stopping,
}

/// This node as a possible holder of the floating address.
pub struct Holder {
    peers: Peers,
    metrics: Metrics,
    settings: Floating,
    listen_problem: Option<String>,
    claimant: Claimant,
    retry_at: Instant,
    /// The last report of the address service.
    report: Report,
    condition: FloatingCondition,
}

impl Holder {
    /// Returns `None` if this node must never hold the address.
    pub fn new(config: &Config, peers: Peers, metrics: Metrics) -> Option<Holder> {
        let settings = config.floating.clone();
        let mut addresses: Vec<String> = settings.addresses.iter().map(ToString::to_string).collect();
        addresses.sort();
        (settings.is_on() && !config.backup.is_rehearsal).then(|| Holder {
            listen_problem: listen_problem(&settings, &config.http),
            claimant: Claimant::new(peers.node(), peers.started_ms()),
            retry_at: Instant::now(),
            report: Report::default(),
            condition: FloatingCondition { node: peers.node(), addresses, ..FloatingCondition::default() },
            peers,
            metrics,
            settings,
        })
    }

    /// Runs until the node stops and has given the address up.
    pub async fn run(mut self, readiness: impl Fn() -> Readiness) {
        self.instruct(None).await;
        loop {
            let began = Instant::now();
            let readiness = readiness();
            self.step(readiness).await;
            self.publish(readiness);
            if readiness == Readiness::Stopping {
                return;
            }
            let mut next = began + RENEW_EVERY;
            let turn = self.next_turn();
            if turn > began {
                next = next.min(turn);
            }
            tokio::select! {
                () = sleep_until(next) => {}
                () = self.peers.lease_released() => {}
            }
        }
    }

    async fn step(&mut self, readiness: Readiness) {
        let holds = self.holds_until().is_some();
        if (holds || self.next_turn() <= Instant::now()) && self.wants(readiness).await {
            self.claim().await;
            return self.instruct(self.holds_until()).await;
        }
        if holds && readiness != Readiness::Unready && self.problem().is_none() {
            self.await_lull().await;
        }
        self.instruct(None).await;
    }

    async fn wants(&self, readiness: Readiness) -> bool {
        if self.is_eligible(readiness) {
            return true;
        }
        // Such a holder is better than none: the first certificate and an undrain both need the address.
        let is_other = |other: &FloatingCondition| other.is_eligible && other.node != self.peers.node();
        matches!(readiness, Readiness::Ready | Readiness::LastResort)
            && self.problem().is_none()
            && !self.peers.floating_conditions().await.iter().any(is_other)
    }

    fn is_eligible(&self, readiness: Readiness) -> bool {
        readiness == Readiness::Ready && self.problem().is_none() && self.report.command_error.is_none()
    }

    fn problem(&self) -> Option<&String> {
        self.listen_problem.as_ref().or(self.report.problem.as_ref())
    }

    fn holds_until(&self) -> Option<Instant> {
        self.claimant.holds_until(Instant::now())
    }

    /// Returns when this node may claim the lease. Lower ids come first, and the previous claimant last.
    fn next_turn(&self) -> Instant {
        let Some(promise) = self.peers.lease_promise() else { return self.retry_at };
        let rank = |node| (node == promise.ballot.node, node);
        let members = self.peers.electorate().members;
        let ahead = members.into_iter().filter(|node| rank(*node) < rank(self.peers.node())).count();
        // The first turn waits a little, because the promises of other voters may end later.
        self.retry_at.max(promise.until + TURN / 4 + TURN * ahead as u32)
    }

    async fn claim(&mut self) {
        let claim = self.claimant.claim(self.peers.electorate(), Instant::now());
        let limit = if claim.is_renewal { ROUND_LIMIT } else { CLAIM_LIMIT };
        let mut answers = self.peers.claim_lease(&claim, Instant::now() + limit);
        while let Some(answer) = answers.next().await {
            if let Ok(Some(voter)) = answer
                && self.claimant.count(claim.ballot, voter, Instant::now())
            {
                return;
            }
        }
        let jitter_ms = clock::random().map_or(0, u8::from_le_bytes);
        self.retry_at = Instant::now() + RETRY_AFTER + Duration::from_millis(jitter_ms.into());
    }

    /// A request in flight loses its response with the address. An idle connection is merely opened again.
    async fn await_lull(&self) {
        let deadline = Instant::now() + LULL_LIMIT;
        while self.metrics.http.in_flight.get() > 0 && Instant::now() < deadline {
            sleep(Duration::from_millis(1)).await;
        }
    }

    /// Tells the address service what to do. Unless it confirms a removal, a successor has to wait for the kernel.
    async fn instruct(&mut self, until: Option<Instant>) {
        let socket = &self.settings.socket;
        self.report = service::request(socket, until).await.unwrap_or_else(|error| Report {
            problem: Some(format!("shopnode-address does not respond at {}: {error}", socket.display())),
            ..Report::default()
        });
        if self.report.is_released
            && let Some(ballot) = self.claimant.release()
        {
            self.peers.release_lease(ballot, Instant::now() + CLAIM_LIMIT).await;
        }
    }

    fn publish(&mut self, readiness: Readiness) {
        let problem = self.problem().or(self.report.command_error.as_ref()).cloned();
        if problem.is_some() && problem != self.condition.problem {
            tracing::warn!(problem, "the floating address has a problem on this machine");
        }
        let is_holder = self.holds_until().is_some() && self.problem().is_none();
        match (self.condition.is_holder, is_holder) {
            (false, true) => tracing::info!("this node holds the floating address"),
            (true, false) => tracing::info!(?readiness, "this node no longer holds the floating address"),
            _ => {}
        }
        self.condition.is_holder = is_holder;
        self.condition.is_eligible = self.is_eligible(readiness);
        self.condition.problem = problem;
        self.peers.set_floating_condition(self.condition.clone());
    }
}

/// Returns why connections to a floating address would be refused. A proxy on this machine may accept them instead.
fn listen_problem(settings: &Floating, http: &Http) -> Option<String> {
    if !http.trusted_proxies.is_empty() {
        return None;
    }
    if http.public_base().starts_with("https:") && !http.is_tls() {
        let advice =
            "set http.listen and [http.tls] as on the other nodes, or list a proxy in http.trusted_proxies";
        return Some(format!("http.public_url needs HTTPS, which this node does not serve: {advice}"));
    }
    let listen = http.listen;
    let mut addresses = settings.addresses.iter();
    let missed =
        addresses.find(|address| !listen.ip().is_unspecified() || listen.is_ipv4() && address.is_ipv6())?;
    let any = if missed.is_ipv4() { "0.0.0.0" } else { "[::]" };
    Some(format!(
        "http.listen is {listen}, which does not include {missed}: use {any}, with the same port and certificate on all nodes"
    ))
}

#[cfg(test)]
mod tests {
    use super::{Floating, Http, listen_problem};

    #[test]
    fn only_a_node_that_serves_the_public_url_can_hold_the_address() {
        let settings = Floating { addresses: vec![[192, 0, 2, 1].into()], ..Floating::default() };
        let mut http = Http::default();
        assert!(listen_problem(&settings, &http).unwrap().contains("does not include"));
        http.listen = ([0; 4], 443).into();
        http.public_url = "https://shop.example".parse().ok();
        assert!(listen_problem(&settings, &http).unwrap().contains("needs HTTPS"));
        http.tls.acme.enabled = true;
        assert_eq!(listen_problem(&settings, &http), None);
    }
}
