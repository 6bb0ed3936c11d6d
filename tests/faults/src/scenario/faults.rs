//! The faults. Most last until the next healing, so that they overlap.

use std::time::Duration;

use anyhow::Result;
use reqwest::Method;
use serde_json::json;

use super::Scenario;
use super::operator::State;
use crate::disk::{CAPACITY, Command, Failing, Survivors};
use crate::platform::{MACHINES, Noise, Platform};

/// The reserve of a disk, below which the shop rejects orders, is larger than this.
const LITTLE_ROOM: u64 = CAPACITY >> 10;
/// The least time of an `fsync` while all disks stall.
const STALL: Duration = Duration::from_secs(4);
/// How long PayPal remembers the key of a capture.
const PAYPAL_KEYS: Duration = Duration::from_secs(6 * 3_600);
const DAY_MS: u64 = 86_400_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The process dies, and the kernel keeps what it has written.
    Crash,
    Restart,
    Pause,
    PowerCut,
    /// The power fails at a chosen change of the disk, which may be one of the recovery.
    PowerCutWhileWriting,
    /// All machines lose power at once.
    Blackout,
    SlowDisk,
    FullDisk,
    DiskError,
    FlippedBit,
    Isolation,
    OneWayCut,
    /// Two groups reach each other only through one node.
    Bridge,
    NoisyNetwork,
    ProviderErrors,
    ProviderOutage,
    OddWebhooks,
    LeaderTransfer,
    Compaction,
    NodeAdded,
    NodeRemoved,
    ClockJump,
    /// A blackout that lasts until unpaid orders have expired.
    LongBlackout,
    Upgrade,
    /// These two last, while the shop must go on selling.
    LostMachine,
    HangingDisk,
}

impl Fault {
    pub const ALL: [Fault; 26] = {
        use Fault::*;
        [
            Crash,
            Restart,
            Pause,
            PowerCut,
            PowerCutWhileWriting,
            Blackout,
            SlowDisk,
            FullDisk,
            DiskError,
            FlippedBit,
            Isolation,
            OneWayCut,
            Bridge,
            NoisyNetwork,
            // The first seed that is dealt these has enough nodes to spare one.
            LostMachine,
            HangingDisk,
            OddWebhooks,
            LeaderTransfer,
            Compaction,
            NodeAdded,
            // Each seed gets two of these in turn.
            LongBlackout,
            ClockJump,
            NodeRemoved,
            Upgrade,
            ProviderErrors,
            ProviderOutage,
        ]
    };
    pub const OF_DISKS: [Fault; 7] = {
        use Fault::*;
        [PowerCut, PowerCutWhileWriting, Blackout, SlowDisk, FullDisk, DiskError, FlippedBit]
    };
    /// These need the simulation's clocks, or its shops at an earlier active version.
    pub const ONLY_SIMULATED: [Fault; 5] =
        [Fault::LostMachine, Fault::HangingDisk, Fault::ClockJump, Fault::LongBlackout, Fault::Upgrade];

    pub fn name(self) -> String {
        format!("{self:?}")
    }

    fn may_end_a_node(self) -> bool {
        use Fault::*;
        matches!(self, Crash | Restart | NodeRemoved) || (Fault::OF_DISKS.contains(&self) && self != SlowDisk)
    }
}

impl<P: Platform> Scenario<P> {
    /// Counts the fault if it had an effect.
    pub(super) async fn strike(&mut self, fault: Fault) -> Result<()> {
        let leader = if self.random.chance(600) { self.leader().await? } else { None };
        let any = self.pick(&self.members());
        let mut machine = leader.unwrap_or(any);
        if self.spared == Some(machine) && fault.may_end_a_node() {
            machine = self.pick(&self.unspared());
        }
        self.say(format!("{fault:?} at machine {machine}"));
        // Clients lose the responses to charges by their choice of card. Refunds have no such choice.
        self.providers
            .control(json!({"faults": [{"fault": "drop_after", "on": "refund", "times": 4}]}))
            .await?;
        self.providers.services.lose_responses();
        let has_struck = self.cause(fault, machine).await?;
        self.trade.count(&fault.name(), has_struck.into());
        self.wait_between(300, 2_500).await
    }

    fn unspared(&self) -> Vec<usize> {
        self.members().into_iter().filter(|machine| Some(*machine) != self.spared).collect()
    }

    pub(super) fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        from[self.random.below(from.len() as u64) as usize]
    }

    fn millis(&mut self, from: u64, to: u64) -> Duration {
        Duration::from_millis(self.random.between(from, to))
    }

    async fn cause(&mut self, fault: Fault, machine: usize) -> Result<bool> {
        let others: Vec<usize> = self.members().into_iter().filter(|other| *other != machine).collect();
        let is_up = self.slots[machine].state == State::Up;
        match fault {
            Fault::Crash if is_up => self.kill(machine)?,
            Fault::Restart if is_up => {
                // A node handles the signal once it serves.
                self.recover().await?;
                self.platform.stop(machine)?;
                self.slots[machine].state = State::Stopping;
            }
            Fault::Pause if is_up => {
                let length = self.millis(100, 6_000);
                self.platform.pause(machine, length).await?;
            }
            Fault::PowerCut => self.cut_power(&[machine])?,
            Fault::PowerCutWhileWriting => {
                if self.random.chance(400) {
                    self.kill(machine)?;
                }
                let changes = self.random.below(40);
                return self.fail_disk(machine, Command::LosePowerAfter { changes }, true).await;
            }
            Fault::Blackout => self.cut_power(&self.unspared())?,
            Fault::LongBlackout => {
                self.cut_power(&self.members())?;
                let length = self.millis(31 * 60_000, 90 * 60_000);
                self.platform.skip(length);
                // Only once, because the shop's own idempotency keys last a day.
                if self.connects && self.began.elapsed() < PAYPAL_KEYS && self.random.chance(500) {
                    self.platform.skip(PAYPAL_KEYS);
                    self.trade.count("blackout beyond PayPal's keys", 1);
                }
            }
            Fault::SlowDisk if is_up => {
                let time =
                    if self.random.chance(500) { self.millis(20, 300) } else { self.millis(1_000, 6_000) };
                self.slow_down(machine, time)?;
                // Shared storage stalls for all. Commands then outlast their requests, and still commit.
                if self.random.chance(500) {
                    for member in self.members() {
                        self.slow_down(member, time.max(STALL))?;
                    }
                }
            }
            Fault::FullDisk => {
                let bytes = if self.random.chance(300) { LITTLE_ROOM } else { self.random.below(20_000) };
                return self.fail_disk(machine, Command::SetFree { bytes }, false).await;
            }
            Fault::DiskError => {
                let failing = self.pick(&[Failing::Reads, Failing::Writes, Failing::Syncs]);
                // Without a reboot, data whose sync has failed looks written until a later power cut damages the file.
                let reboots = failing == Failing::Syncs && self.suspect != Some(machine);
                return self.fail_disk(machine, Command::Fail(failing), reboots).await;
            }
            Fault::FlippedBit => return self.flip_bit(machine).await,
            Fault::Isolation if !others.is_empty() => self.cut(&[machine], &others, true)?,
            Fault::OneWayCut if !others.is_empty() => {
                let one = [machine];
                let some = &others[..self.random.between(1, others.len() as u64) as usize];
                if self.random.chance(500) {
                    self.cut(&one, some, false)?
                } else {
                    self.cut(some, &one, false)?
                }
            }
            Fault::Bridge if others.len() >= 2 => {
                let (near, far) = others[1..].split_at((others.len() - 1) / 2);
                self.cut(&[&[machine], near].concat(), far, true)?;
            }
            Fault::NoisyNetwork if !others.is_empty() => {
                let loss_per_mille = self.random.between(10, 300);
                let duplicates_per_mille = self.random.between(10, 300);
                let max_delay = self.millis(2, 250);
                self.platform.set_noise(Noise { loss_per_mille, duplicates_per_mille, max_delay })?;
            }
            Fault::ProviderErrors => {
                let kinds = [
                    "slow",
                    "drop_before",
                    "drop_after",
                    "error_before",
                    "error_after",
                    "rate_limit",
                    "error_kept",
                ];
                // The last one takes the shop up to 20 minutes.
                let kinds = &kinds[..kinds.len() - usize::from(!self.platform.skip(Duration::ZERO))];
                let mut fault = || {
                    let on = self.pick(&["any", "make", "create", "capture", "cancel", "refund"]);
                    json!({"fault": self.pick(kinds), "on": on, "times": self.random.between(1, 2), "delay_ms": 5_000})
                };
                let faults = [fault(), fault(), fault(), fault()];
                self.providers.services.disturb(&mut self.random);
                self.providers
                    .control(json!({"faults": faults, "latency_ms": self.random.below(600)}))
                    .await?;
            }
            Fault::ProviderOutage => _ = self.providers.is_down.send_replace(true),
            Fault::OddWebhooks => {
                let mode = self.pick(&["deliver", "hold"]);
                let order = self.pick(&["in_order", "reversed"]);
                let webhooks =
                    json!({"mode": mode, "order": order, "copies": 2, "delay_ms": self.random.below(3_000)});
                self.providers.control(json!({"webhooks": webhooks})).await?;
            }
            Fault::LeaderTransfer => return self.try_once("/admin/v1/cluster/leader/transfer").await,
            Fault::Compaction => {
                self.recover().await?;
                let view = self.view().await?;
                return self
                    .try_once(&format!("/admin/v1/cluster/nodes/{}/compact", self.node(&view, machine)["id"]))
                    .await;
            }
            Fault::NodeAdded => {
                let Some(free) = (0..MACHINES).find(|free| self.slots[*free].state == State::Empty) else {
                    return Ok(false);
                };
                self.recover().await?;
                self.add(free).await?;
            }
            // A damaged node needs two others. So does a spared one, to meet every fault.
            Fault::NodeRemoved
                if others.len() > if self.suspect.or(self.spared).is_some() { 2 } else { 0 } =>
            {
                self.recover().await?;
                // The others have had no time to copy these by themselves.
                self.trade.upload().await?;
                self.promote_a_learner(&others).await?;
                return self.remove(machine).await;
            }
            Fault::ClockJump if self.random.chance(400) => self.leap_far(machine)?,
            Fault::ClockJump => {
                let most_ms = self.pick(&[5_000, 120_000, 3 * 3_600_000]);
                self.platform.set_clock(machine, self.random.between(0, 2 * most_ms) as i64 - most_ms as i64);
                self.slots[machine].has_wrong_clock = true;
                if self.random.chance(700) {
                    self.kill(machine)?;
                    self.start(machine)?;
                }
            }
            Fault::Upgrade if self.is_old => {
                self.recover().await?;
                // The destination may be down, and the raise is what must meet the faults.
                let body = json!({"without_backup": true});
                self.is_old =
                    self.insist(Method::POST, "/admin/v1/cluster/upgrade/finalize", body).await?.status
                        != 200;
                return Ok(!self.is_old);
            }
            Fault::LostMachine => self.lose_machine(machine).await?,
            Fault::HangingDisk => self.hang_disks(machine).await?,
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Restarts one node, or all, with a clock that is wrong by more than a certificate lasts.
    fn leap_far(&mut self, machine: usize) -> Result<()> {
        let length_ms = self.far_leap_ms();
        let ahead_ms = self.pick(&[length_ms, -length_ms]);
        // All clocks leap ahead only in `wrong_year.rs`.
        let strikes_all = ahead_ms < 0 && self.random.chance(500);
        let machines = if strikes_all { self.members() } else { vec![machine] };
        self.restart_with_clocks(&machines, ahead_ms)
    }

    pub(super) fn far_leap_ms(&mut self) -> i64 {
        self.random.between(40 * DAY_MS, 730 * DAY_MS) as i64
    }

    pub(super) fn restart_with_clocks(&mut self, machines: &[usize], ahead_ms: i64) -> Result<()> {
        self.say(format!("the clocks of {machines:?} leap by {ahead_ms} ms"));
        for &machine in machines {
            self.platform.set_clock(machine, ahead_ms);
            self.slots[machine].has_wrong_clock = true;
            self.kill(machine)?;
            self.start(machine)?;
        }
        Ok(())
    }

    /// Promotes by hand, as an operator does who moves the shop to another machine.
    async fn promote_a_learner(&mut self, machines: &[usize]) -> Result<()> {
        let view = self.view().await?;
        let mut nodes = machines.iter().map(|machine| self.node(&view, *machine));
        if let Some(learner) = nodes.find(|node| node["role"] == "learner") {
            self.try_once(&format!("/admin/v1/cluster/nodes/{}/promote", learner["id"])).await?;
        }
        Ok(())
    }

    /// Sends an admin's request, which other faults may keep from succeeding.
    async fn try_once(&self, path: &str) -> Result<bool> {
        Ok(self.trade.any_node()?.post(path, &json!({})).await.is_ok_and(|response| response.status < 300))
    }

    pub(super) fn slow_down(&mut self, machine: usize, sync_time: Duration) -> Result<()> {
        self.slots[machine].had_slow_disk = true;
        self.platform.set_sync_time(machine, Some(sync_time))
    }

    pub(super) fn cut(&mut self, from: &[usize], to: &[usize], is_both_ways: bool) -> Result<()> {
        for (from, to) in from.iter().flat_map(|from| to.iter().map(|to| (*from, *to))) {
            self.platform.cut(from, to)?;
            if is_both_ways {
                self.platform.cut(to, from)?;
            }
        }
        Ok(())
    }

    fn cut_power(&mut self, machines: &[usize]) -> Result<()> {
        machines.iter().try_for_each(|machine| self.kill(*machine))?;
        for machine in machines {
            let survivors = self.pick(&[Survivors::None, Survivors::First, Survivors::Scattered]);
            let unsynced = self.disks.command(*machine, Command::LosePower(survivors))?.count;
            self.say(format!(
                "machine {machine} loses power with {unsynced} unsynced changes; survivors: {survivors:?}"
            ));
            self.trade.count("power cut", 1);
            self.trade.count("unsynced change", unsynced);
        }
        Ok(())
    }

    /// Lets a disk fail for a while. Returns whether an operation has failed.
    async fn fail_disk(&mut self, machine: usize, failure: Command, reboots: bool) -> Result<bool> {
        self.say(format!("{failure:?}"));
        self.disks.command(machine, failure)?;
        self.start(machine)?;
        self.slots[machine].is_failing = true;
        self.wait_between(1_500, 6_000).await?;
        let has_failed = self.disks.command(machine, Command::Repair)?.count > 0;
        if reboots {
            self.cut_power(&[machine])?;
        } else if has_failed {
            // It may be about to exit. A node that goes on must work.
            self.wait(Duration::from_secs(1)).await?;
            let node = self.trade.nodes.borrow()[&machine].clone();
            if !node.get("/readyz").await.is_ok_and(|response| response.status == 200) {
                self.kill(machine)?;
            }
        }
        // A node whose background thread has met the error exits at its next write.
        self.slots[machine].is_failing = has_failed && self.slots[machine].state == State::Up;
        Ok(has_failed)
    }

    async fn flip_bit(&mut self, any: usize) -> Result<bool> {
        self.recover().await?;
        let view = self.view().await?;
        if self.members().iter().filter(|member| self.node(&view, **member)["role"] == "voter").count() < 3 {
            return Ok(false);
        }
        let machine = *self.suspect.get_or_insert(any);
        // A node that runs has most of its files in memory.
        if self.random.chance(700) {
            self.kill(machine)?;
        }
        let part = self.pick(&["/state/", "/state/", "/wal/", "/sql/"]);
        let flipped = self.disks.command(machine, Command::Flip(part.to_owned()))?.flipped;
        self.say(format!("flipped on machine {machine}: {flipped:?}"));
        // The bit may have been in an acknowledged entry, so the others must stay up until this node has it again.
        self.recover().await.map(|()| flipped.is_some())
    }
}
