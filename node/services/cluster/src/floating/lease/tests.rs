//! Runs the lease with lost, late and repeated messages, partitions, restarts, drifting clocks and changes of voters.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft::Electorate;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::time::Instant;

use super::{Ballot, Claim, Claimant, HOLD, KERNEL_DELAY, PROMISE, ROUND_LIMIT, Voter};

const NODES: usize = 5;
const STEP: Duration = Duration::from_millis(50);

/// Every other electorate is joint. Those before and after it have majorities that do not overlap.
fn electorate(index: u64) -> Electorate {
    let voters = |first: u64| (0..3).map(|place| (2 * first + place) % NODES as u64).collect();
    let voters = (index / 2..=index.div_ceil(2)).map(voters).collect();
    Electorate { index, members: (0..NODES as u64).collect(), voters }
}

#[derive(Clone)]
enum Message {
    Claim(Claim),
    Grant(Ballot),
    Release(Ballot),
}

struct Machine {
    now: Instant,
    step: Duration,
    side: bool,
    electorate: Electorate,
    voter: Voter,
    claimant: Claimant,
    /// When its kernel removes the address at the latest.
    address_until: Instant,
}

struct World {
    random: StdRng,
    step: u64,
    machines: Vec<Machine>,
    /// Sender, receiver and message, by the step of their arrival.
    network: BTreeMap<u64, Vec<(usize, usize, Message)>>,
}

impl World {
    fn new(seed: u64) -> World {
        let mut random = StdRng::seed_from_u64(seed);
        let now = Instant::now();
        let machines = (0..NODES as u64).map(|node| Machine {
            now,
            step: STEP.mul_f64(random.random_range(0.98..1.02)),
            side: false,
            electorate: electorate(0),
            voter: Voter::default(),
            claimant: Claimant::new(node, 0),
            address_until: now,
        });
        World { machines: machines.collect(), random, step: 0, network: BTreeMap::new() }
    }

    fn send(&mut self, from: usize, to: usize, message: &Message) {
        for (chance, most_steps) in [(0.97, 2), (0.01, 120)] {
            if self.machines[from].side == self.machines[to].side && self.random.random_bool(chance) {
                let arrival = self.step + self.random.random_range(1..=most_steps);
                self.network.entry(arrival).or_default().push((from, to, message.clone()));
            }
        }
    }

    fn receive(&mut self, from: usize, to: usize, message: Message) {
        let Machine { now, voter, claimant, address_until, .. } = &mut self.machines[to];
        match message {
            Message::Claim(claim) if voter.grant(&claim, *now) => {
                self.send(to, from, &Message::Grant(claim.ballot));
            }
            Message::Grant(ballot) if claimant.count(ballot, from as u64, *now) => {
                *address_until = claimant.holds_until(*now).unwrap() + KERNEL_DELAY;
            }
            Message::Release(ballot) => voter.release(ballot, *now),
            Message::Claim(_) | Message::Grant(_) => {}
        }
    }

    fn newest_electorate(&self) -> Electorate {
        electorate(self.machines.iter().map(|machine| machine.electorate.index).max().unwrap())
    }

    /// As in Raft, the next electorate appears only after a quorum has the newest one.
    fn next_electorate(&self) -> Electorate {
        let newest = self.newest_electorate();
        let informed = (0..).zip(&self.machines).filter(|(_, machine)| machine.electorate == newest);
        let informed: BTreeSet<u64> = informed.map(|(node, _)| node).collect();
        if newest.is_quorum(&informed) { electorate(newest.index + 1) } else { newest }
    }

    fn act(&mut self, node: usize) {
        let dice = self.random.random_range(0..1_000);
        if self.step % 400 < 10 && dice >= 700 {
            self.machines[node].electorate = self.next_electorate();
        }
        if dice >= 980 {
            self.machines[node].electorate = self.newest_electorate();
        }
        let machine = &mut self.machines[node];
        machine.now += machine.step;
        let holds = machine.claimant.holds_until(machine.now).is_some();
        // A process that has lost the lease may be frozen, and leave the address to the kernel.
        let is_idle = machine.address_until <= machine.now;
        let mut message = None;
        match dice {
            0..3 => {
                machine.voter = Voter::default();
                machine.claimant = Claimant::new(node as u64, self.step);
            }
            3..23 if machine.side || dice < 8 => machine.side = !machine.side,
            30..150 if is_idle || dice < 45 => {
                machine.address_until = machine.now;
                message = machine.claimant.release().map(Message::Release);
            }
            200..400 if holds || dice < 260 => {
                let claim = machine.claimant.claim(machine.electorate.clone(), machine.now);
                message = Some(Message::Claim(claim));
            }
            _ => {}
        }
        machine.voter.observe(&machine.electorate, machine.now);
        if let Some(message) = message {
            (0..NODES).for_each(|to| self.send(node, to, &message));
        }
    }

    /// Returns the machines that may have the address afterwards.
    fn advance(&mut self) -> Vec<usize> {
        self.step += 1;
        (0..NODES).for_each(|node| self.act(node));
        for (from, to, message) in self.network.remove(&self.step).unwrap_or_default() {
            self.receive(from, to, message);
        }
        (0..NODES).filter(|node| self.machines[*node].now < self.machines[*node].address_until).collect()
    }
}

#[test]
fn two_machines_never_have_the_address() {
    let mut history = Vec::new();
    for seed in 0..40 {
        let mut world = World::new(seed);
        for step in 0..2_000 {
            let holders = world.advance();
            assert!(holders.len() <= 1, "seed {seed}, step {step}: {holders:?}");
            history.extend(holders);
        }
    }
    history.dedup();
    assert!(history.len() > 200, "the address moved only {} times", history.len());
}

#[test]
fn a_release_frees_the_lease_at_once_unless_it_is_outdated() {
    let mut voter = Voter::default();
    voter.observe(&electorate(0), Instant::now());
    let now = Instant::now() + PROMISE;
    let mut holder = Claimant::new(0, 0);
    let rival = Claimant::new(1, 0).claim(electorate(0), now);
    holder.claim(electorate(0), now);
    let outdated = holder.release().unwrap();
    let claim = holder.claim(electorate(0), now);
    assert!(voter.grant(&claim, now));
    voter.release(outdated, now);
    assert!(!voter.grant(&rival, now));
    voter.release(holder.release().unwrap(), now);
    assert!(!voter.grant(&claim, now));
    assert!(voter.grant(&rival, now));
}

#[test]
fn late_grants_do_not_count() {
    let start = Instant::now();
    let mut claimant = Claimant::new(0, 0);
    let mut succeeds = |sent: Duration, granted: Duration| {
        let ballot = claimant.claim(electorate(0), start + sent).ballot;
        (0..2).any(|voter| claimant.count(ballot, voter, start + granted))
    };
    assert!(succeeds(Duration::ZERO, STEP));
    assert!(!succeeds(HOLD - STEP, HOLD), "a renewal after the end of the lease");
    assert!(!succeeds(HOLD, HOLD + ROUND_LIMIT));
}

#[test]
fn after_a_change_of_members_only_renewals_are_granted_at_first() {
    let mut voter = Voter::default();
    voter.observe(&electorate(0), Instant::now());
    let now = Instant::now() + PROMISE;
    voter.observe(&electorate(2), now);
    let mut claimant = Claimant::new(0, 0);
    let mut claim = |index, is_renewal| Claim { is_renewal, ..claimant.claim(electorate(index), now) };
    assert!(!voter.grant(&claim(0, true), now));
    assert!(!voter.grant(&claim(2, false), now));
    assert!(voter.grant(&claim(2, true), now));
    assert!(voter.grant(&claim(2, false), now + PROMISE));
}
