//! Faults that last, alone, while each node is watched. The shop must sell without waiting for them to heal.

use std::time::Duration;

use anyhow::Result;
use tokio::task::spawn_local;

use super::Scenario;
use super::operator::{RECOVER_WITHIN, State};
use crate::invariants::{each, majority_sells, ready_sells};
use crate::platform::Platform;

const LENGTH: Duration = Duration::from_secs(10);

/// The counts that show that the checks had something to check.
pub const OBSERVED: [&str; 3] = [LARGE_IMPORT, SALE, UNREADY];
const LARGE_IMPORT: &str = "large import";
const SALE: &str = "sale during a lasting fault";
const UNREADY: &str = "unready during a lasting fault";

impl<P: Platform> Scenario<P> {
    /// Takes one machine away during a large import.
    pub(super) async fn lose_machine(&mut self, machine: usize) -> Result<()> {
        let (machine, others, has_majority) = self.single_out(machine).await?;
        if let Some(other) = others.first() {
            let node = self.trade.nodes.borrow()[other].clone();
            self.trade.count(LARGE_IMPORT, self.trade.import_at(&node).await.is_ok().into());
        }
        let how = self.pick(&["killed", "isolated", "deaf", "mute"]);
        self.say(format!("machine {machine} is {how}"));
        match how {
            "killed" => self.kill(machine)?,
            "deaf" => self.cut(&others, &[machine], false)?,
            _ => self.cut(&[machine], &others, how == "isolated")?,
        }
        self.observe(if has_majority { &others } else { &[] }).await
    }

    /// Lets `fsync` hang on one machine, or on all but that one.
    pub(super) async fn hang_disks(&mut self, machine: usize) -> Result<()> {
        let (machine, others, has_majority) = self.single_out(machine).await?;
        let is_one = others.is_empty() || self.random.chance(700);
        let hanging = if is_one { vec![machine] } else { others.clone() };
        self.say(format!("the disks of machines {hanging:?} hang"));
        hanging.iter().try_for_each(|machine| self.slow_down(*machine, LENGTH))?;
        self.observe(if is_one && has_majority { &others } else { &[] }).await
    }

    /// Ends all other faults. Returns the machine to strike, the others, and whether those have a majority.
    async fn single_out(&mut self, machine: usize) -> Result<(usize, Vec<usize>, bool)> {
        for member in self.members() {
            // It may still stop or exit, or wait for a slow disk.
            let slot = &mut self.slots[member];
            if std::mem::take(&mut slot.had_slow_disk) || slot.is_failing || slot.state == State::Stopping {
                self.kill(member)?;
            }
        }
        self.recover().await?;
        // A damaged node may exit at any time.
        let machine = self.suspect.unwrap_or(machine);
        let members = self.members();
        let has_majority = members.len() >= 3;
        if has_majority {
            self.until("three voters", RECOVER_WITHIN, async |scenario| {
                let view = scenario.view().await?;
                Ok(each(&view, "nodes").filter(|node| node["role"] == "voter").count() >= 3)
            })
            .await?;
            // A node shows a change of voters before it is committed.
            self.wait(Duration::from_secs(2)).await?;
        }
        Ok((machine, members.into_iter().filter(|other| *other != machine).collect(), has_majority))
    }

    async fn observe(&mut self, majority: &[usize]) -> Result<()> {
        let nodes = self.trade.nodes.borrow().clone();
        let observers = Vec::from_iter(nodes.into_iter().map(|(machine, node)| {
            let trade = self.trade.clone();
            (machine, spawn_local(async move { trade.observe(&node, LENGTH).await }))
        }));
        self.wait(LENGTH).await?;
        for (machine, observer) in observers {
            let seen = observer.await?;
            if majority.contains(&machine) {
                majority_sells::check(machine, &seen)?;
                self.trade.count(SALE, seen.sales.len() as u64);
            }
            ready_sells::check(machine, &seen)?;
            self.trade.count(UNREADY, (!seen.unready.is_empty()).into());
        }
        self.heal().await
    }
}
