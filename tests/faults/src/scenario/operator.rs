//! Does what a service manager and an admin do, by the manual: restarts nodes, and repairs those that refuse to start.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_base::data_dir::write_private;
use shopnode_tests::api::{Answer, answer};
use tokio::time::{Instant, sleep};

use super::Scenario;
use crate::disk::{Command, Survivors};
use crate::platform::{MACHINES, Platform};
use crate::providers::webhook_url;
use crate::trade::text;

/// How long a cluster without faults may take until all of its nodes serve, or until it accepts a request.
pub(super) const RECOVER_WITHIN: Duration = Duration::from_secs(120);
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// What is known of a machine.
#[derive(Debug, Default, Clone)]
pub struct Slot {
    pub state: State,
    /// Whether its disk fails now, so that its node may exit.
    pub is_failing: bool,
    pub has_wrong_clock: bool,
    pub had_slow_disk: bool,
    /// The times that its node has exited since it last served.
    exits: u32,
}

#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub enum State {
    /// It is no member.
    #[default]
    Empty,
    Up,
    Stopping,
    Down,
    /// Its files are damaged, and its node has exited with this advice.
    Broken(String),
}

impl<P: Platform> Scenario<P> {
    pub(super) fn members(&self) -> Vec<usize> {
        (0..MACHINES).filter(|machine| self.slots[*machine].state != State::Empty).collect()
    }

    /// Lets time pass. Fails as soon as a promise is broken, or a node exits without a cause.
    pub(super) async fn wait(&mut self, length: Duration) -> Result<()> {
        let end = Instant::now() + length;
        loop {
            self.trade.history.borrow_mut().violation.take().map_or(Ok(()), Err)?;
            (0..MACHINES).try_for_each(|machine| self.notice_exit(machine))?;
            match end.saturating_duration_since(Instant::now()) {
                Duration::ZERO => return Ok(()),
                left => sleep(left.min(LOOK_EVERY)).await,
            }
        }
    }

    pub(super) async fn wait_between(&mut self, from_ms: u64, to_ms: u64) -> Result<()> {
        let length = Duration::from_millis(self.random.between(from_ms, to_ms));
        self.wait(length).await
    }

    pub(super) async fn until(
        &mut self,
        what: &str,
        limit: Duration,
        mut is_done: impl AsyncFnMut(&mut Self) -> Result<bool>,
    ) -> Result<()> {
        let began = Instant::now();
        while !is_done(self).await? {
            ensure!(began.elapsed() < limit, "waited {limit:?} for {what}: {:?}", self.slots);
            self.wait(2 * LOOK_EVERY).await?;
        }
        Ok(())
    }

    fn notice_exit(&mut self, machine: usize) -> Result<()> {
        let Some(exit) = self.platform.exit(machine)? else { return Ok(()) };
        self.say(format!("machine {machine} has exited: {exit:?}"));
        let slot = &mut self.slots[machine];
        slot.state = match exit {
            Ok(()) if slot.state == State::Stopping => State::Down,
            Err(_) if slot.is_failing => State::Down,
            Err(advice) if self.suspect == Some(machine) => State::Broken(advice),
            exit => bail!("the node on machine {machine} has exited, although its disk is intact: {exit:?}"),
        };
        Ok(())
    }

    pub(super) fn start(&mut self, machine: usize) -> Result<()> {
        if self.slots[machine].state == State::Down {
            self.platform.start(machine)?;
            self.slots[machine].state = State::Up;
            self.slots[machine].is_failing = false;
        }
        Ok(())
    }

    pub(super) fn kill(&mut self, machine: usize) -> Result<()> {
        self.notice_exit(machine)?;
        if matches!(self.slots[machine].state, State::Up | State::Stopping) {
            self.platform.kill(machine)?;
            self.slots[machine].state = State::Down;
        }
        Ok(())
    }

    /// Ends all faults, and starts the nodes that are down.
    pub(super) async fn heal(&mut self) -> Result<()> {
        self.platform.heal()?;
        self.providers.is_down.send_replace(false);
        self.providers.services.heal();
        // A prompt webhook would repair most lost responses before the shop repeats its call.
        let delay_ms = if self.random.chance(750) { 2_000 } else { 0 };
        let webhooks = json!({"mode": "deliver", "order": "in_order", "copies": 1, "delay_ms": delay_ms});
        let url = webhook_url(&self.platform, self.members()[0]);
        let calm = json!({"clear_faults": true, "latency_ms": 0, "slow_delay_ms": 4_000, "webhook_url": url, "webhooks": webhooks, "release": "reversed"});
        self.providers.control(calm).await?;
        for machine in self.members() {
            self.platform.set_sync_time(machine, None)?;
            self.platform.set_clock(machine, 0);
            // A node keeps the time that it has started with.
            if std::mem::take(&mut self.slots[machine].has_wrong_clock) {
                self.kill(machine)?;
            }
            self.start(machine)?;
        }
        Ok(())
    }

    /// Heals, repairs a broken node, and waits until every member serves.
    pub(super) async fn recover(&mut self) -> Result<()> {
        self.heal().await?;
        self.until_all_serve().await
    }

    pub(super) async fn until_all_serve(&mut self) -> Result<()> {
        self.until("all nodes to serve", RECOVER_WITHIN, async |scenario| {
            let mut all_serve = true;
            for machine in scenario.members() {
                if let State::Broken(advice) = scenario.slots[machine].state.clone() {
                    scenario.repair(machine, &advice).await?;
                }
                scenario.start(machine)?;
                let node = scenario.trade.nodes.borrow()[&machine].clone();
                all_serve &= node.get("/readyz").await.is_ok_and(|response| response.status == 200);
            }
            Ok(all_serve)
        })
        .await?;
        self.slots.iter_mut().for_each(|slot| slot.exits = 0);
        Ok(())
    }

    async fn repair(&mut self, machine: usize, advice: &str) -> Result<()> {
        let slot = &mut self.slots[machine];
        slot.state = State::Down;
        slot.exits += 1;
        // A node that has failed while it ran gives its advice at the next start.
        if slot.exits == 1 && !advice.contains("shopnode rejoin") {
            return Ok(());
        }
        if slot.exits <= 2
            && advice.contains("shopnode rejoin")
            && self.platform.rejoin(machine).await.is_ok()
        {
            self.trade.count("repair by a copy", 1);
            return Ok(());
        }
        ensure!(advice.contains("/data"), "the node does not say what is damaged: {advice}");
        self.trade.count("repair as a new node", 1);
        ensure!(self.remove(machine).await?, "a broken node cannot be removed");
        self.add(machine).await
    }

    /// Sends an admin's request until it has an outcome.
    pub(super) async fn insist(&mut self, method: Method, path: &str, body: Value) -> Result<Answer> {
        let trade = self.trade.clone();
        let request = self.trade.request("", method, path, body);
        let sent = tokio::task::spawn_local(async move { trade.insist(&request).await });
        self.until(path, RECOVER_WITHIN, async |_| Ok(sent.is_finished())).await?;
        sent.await?
    }

    pub(super) async fn view(&mut self) -> Result<Value> {
        self.insist(Method::GET, "/admin/v1/cluster", Value::Null).await?.expect(200)
    }

    /// Returns a machine's node in a view of the cluster.
    pub(super) fn node<'a>(&self, view: &'a Value, machine: usize) -> &'a Value {
        let address = self.platform.addresses(machine).1;
        let mut nodes = view["nodes"].as_array().into_iter().flatten();
        nodes.rfind(|node| node["cluster"] == address).unwrap_or(&Value::Null)
    }

    /// Returns the machine that some node believes to lead.
    pub(super) async fn leader(&self) -> Result<Option<usize>> {
        let request =
            self.trade.any_node()?.request(Method::GET, "/admin/v1/cluster").timeout(Duration::from_secs(1));
        let view = answer(request).await.map(|view| view.json()).unwrap_or_default();
        Ok(self
            .members()
            .into_iter()
            .find(|machine| view["leader"].is_u64() && self.node(&view, *machine)["id"] == view["leader"]))
    }

    /// Gives a machine an empty disk with a configuration.
    pub(super) fn prepare(&mut self, machine: usize) -> Result<()> {
        self.disks.command(machine, Command::Replace)?;
        let (http, cluster) = self.platform.addresses(machine);
        let data = self.disks.data(machine);
        let configuration = format!(
            "node.name = 'machine-{machine}'\nhttp.listen = '{http}'\nhttp.stop_delay_ms = 0\ncluster.listen = '{cluster}'\n\
             rate_limit.enabled = false\noutbound.enabled = {}\nstorage.recent_mb = {}\n{}",
            // An extension needs it. Only the simulation has one, and its sockets reach nothing else.
            self.connects,
            // With little room for recent records, they soon move to segments.
            [1, 64][self.random.below(2) as usize],
            self.providers.configuration
        );
        std::fs::create_dir(&data)?;
        write_private(&data.join("config.toml"), configuration.as_bytes())?;
        Ok(std::fs::File::open(data.join(".."))?.sync_all()?)
    }

    pub(super) fn enlist(&mut self, machine: usize) -> Result<()> {
        // Whatever `init` and `join` have acknowledged must be durable too.
        self.disks.command(machine, Command::LosePower(Survivors::None))?;
        let url = format!("http://{}", self.platform.addresses(machine).0);
        self.trade.nodes.borrow_mut().insert(machine, self.admin.to(&url, self.admin.token()));
        self.slots[machine] = Slot { state: State::Down, ..Slot::default() };
        self.start(machine)
    }

    pub(super) async fn add(&mut self, machine: usize) -> Result<()> {
        self.say(format!("machine {machine} joins"));
        self.prepare(machine)?;
        let token = self.insist(Method::POST, "/admin/v1/cluster/tokens", json!({})).await?.expect(201)?;
        let began = Instant::now();
        // The manual says to repeat a join that has failed.
        loop {
            let peers = self.members();
            let peer = peers[self.random.below(peers.len() as u64) as usize];
            match self.platform.join(machine, peer, text(&token, "token")).await {
                Ok(()) => return self.enlist(machine),
                Err(error) => ensure!(began.elapsed() < RECOVER_WITHIN, error.context("cannot join")),
            }
            self.wait(Duration::from_secs(1)).await?;
        }
    }

    /// Returns `false` if the cluster refuses.
    pub(super) async fn remove(&mut self, machine: usize) -> Result<bool> {
        self.say(format!("machine {machine} is removed"));
        let client = self.trade.nodes.borrow_mut().remove(&machine).context("no member")?;
        let view = self.view().await?;
        let path = format!("/admin/v1/cluster/nodes/{}", self.node(&view, machine)["id"]);
        let began = Instant::now();
        // A refusal is often about a change that is still in progress.
        while let response = self.insist(Method::DELETE, &path, Value::Null).await?
            && response.status >= 300
        {
            if began.elapsed() > RECOVER_WITHIN / 8 {
                self.say(format!("the cluster refuses: {}", response.text));
                self.trade.nodes.borrow_mut().insert(machine, client);
                return Ok(false);
            }
            self.wait(Duration::from_millis(500)).await?;
        }
        self.kill(machine)?;
        self.slots[machine] = Slot::default();
        self.suspect = self.suspect.filter(|suspect| *suspect != machine);
        Ok(true)
    }
}
