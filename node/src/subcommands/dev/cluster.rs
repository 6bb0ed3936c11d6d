//! Creates, starts, watches and stops the nodes of a development shop.

use std::future::Future;
use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};
use shopnode_base::data_dir::{make_directory, write_private};
use shopnode_base::identity::Identity;

use super::api::Api;
use super::child::Child;
use super::file::NodeEntry;
use super::home::Home;
use super::ports;
use super::settings::{Settings, cluster_address, kafka_address};
use crate::node::shutdown::Shutdown;
use crate::subcommands::arguments::JoinArguments;
use crate::subcommands::init::{Founding, found};
use crate::subcommands::join;

/// The limit for a node to become ready. After that, its log contains the reason.
const READY_WITHIN: Duration = Duration::from_secs(60);
/// The time between two checks of a condition.
const CHECK_EVERY: Duration = Duration::from_millis(10);
/// The time after which a caught-up learner may vote. On one machine it needs no longer trial.
const STABLE_MS: u64 = 200;

/// The running nodes, in the order in which they joined.
pub struct Cluster {
    nodes: Vec<RunningNode>,
    http: reqwest::Client,
    /// Whether the nodes log only warnings.
    quiet: bool,
    /// Settings of this start, which the nodes' files do not keep.
    environment: Vec<(&'static str, String)>,
}

struct RunningNode {
    http: SocketAddr,
    child: Child,
    /// Whether `dev` has reported that the node ended by itself.
    is_told: bool,
}

impl Cluster {
    pub fn new(quiet: bool, environment: Vec<(&'static str, String)>) -> Result<Cluster> {
        let http = reqwest::Client::builder()
            .tls_certs_only([])
            .timeout(Duration::from_secs(5))
            .no_proxy()
            .build()?;
        Ok(Cluster { nodes: Vec::new(), http, quiet, environment })
    }

    /// Starts a node on each address: first those that the directory already has, then new ones. Returns when all are
    /// ready and the right number of them votes.
    pub async fn open(
        &mut self,
        home: &Home,
        addresses: &[SocketAddr],
        settings: &Settings<'_>,
        founding: &Founding,
        shutdown: &Shutdown,
    ) -> Result<()> {
        let mut to_join = Vec::new();
        for (number, http) in (1..).zip(addresses) {
            let (data, is_new) = home.node(number);
            if !is_new {
                settings.update(&data, *http)?;
                self.run(&data, *http)?;
            } else if number == 1 {
                let text = settings.of_new(&data, *http, ports::free_udp()?)?;
                let founded = found(&data, &text, founding).await?;
                home.keep_admin_token(&founded.admin_key)?;
                self.run(&data, *http)?;
            } else {
                to_join.push((data, *http));
            }
        }
        self.ready(shutdown).await?;
        if !to_join.is_empty() {
            self.trust_new_nodes(home).await?;
        }
        for (data, http) in to_join {
            let text = settings.of_new(&data, http, ports::free_udp()?)?;
            self.join(home, &data, &text).await?;
            self.run(&data, http)?;
            self.ready(shutdown).await?;
        }
        self.enough_voters(home, shutdown).await
    }

    fn run(&mut self, data: &Path, http: SocketAddr) -> Result<()> {
        self.nodes.push(RunningNode {
            http,
            child: Child::run(data, self.quiet, &self.environment)?,
            is_told: false,
        });
        Ok(())
    }

    async fn join(&self, home: &Home, data: &Path, text: &str) -> Result<()> {
        let made = self.api(home)?.post("/admin/v1/cluster/tokens", &json!({})).await?;
        let token = made["token"].as_str().context("the first node returned no join token")?;
        let first = self.nodes.first().context("there is no first node")?;
        make_directory(data)?;
        // `join` keeps a configuration that is already in place.
        write_private(&data.join("config.toml"), text.as_bytes())?;
        let arguments = JoinArguments {
            peer: cluster_address(first.child.data())?,
            token: token.to_owned(),
            data: data.to_path_buf(),
            http: None,
            cluster: None,
            zone: None,
            skip_address_check: false,
            https: Default::default(),
        };
        // `enrol_here` starts its own runtime, so it needs a blocking thread.
        let joined = tokio::task::spawn_blocking(move || join::enrol_here(&arguments));
        joined.await?.with_context(|| format!("{} cannot join", data.display()))?;
        Ok(())
    }

    async fn trust_new_nodes(&self, home: &Home) -> Result<()> {
        let api = self.api(home)?;
        let path = "/admin/v1/cluster/autopilot";
        let mut autopilot = api.get(path).await?;
        autopilot["stable_ms"] = STABLE_MS.into();
        api.put(path, &autopilot).await?;
        Ok(())
    }

    /// Waits until every running node is ready.
    async fn ready(&mut self, shutdown: &Shutdown) -> Result<()> {
        for place in 0..self.nodes.len() {
            let ready = format!("http://{}/readyz", self.nodes[place].http);
            self.until("a node is ready", shutdown, |http| {
                let request = http.get(&ready);
                async move { request.send().await.is_ok_and(|answer| answer.status().is_success()) }
            })
            .await?;
        }
        Ok(())
    }

    async fn enough_voters(&mut self, home: &Home, shutdown: &Shutdown) -> Result<()> {
        let wanted = voters_of(self.nodes.len());
        let admin = home.admin_token()?;
        let url = format!("http://{}/admin/v1/cluster", self.first()?);
        self.until("enough nodes vote", shutdown, |http| {
            let request = http.get(&url).bearer_auth(&admin);
            async move {
                let Ok(answer) = request.send().await else { return false };
                let Ok(cluster) = answer.json::<Value>().await else { return false };
                let nodes = cluster["nodes"].as_array().into_iter().flatten();
                nodes.filter(|node| node["role"] == "voter").count() >= wanted
            }
        })
        .await
    }

    /// Waits until the condition holds. Fails if a node ends or the time runs out.
    async fn until<F: Future<Output = bool>>(
        &mut self,
        what: &str,
        shutdown: &Shutdown,
        is_so: impl Fn(&reqwest::Client) -> F,
    ) -> Result<()> {
        let deadline = Instant::now() + READY_WITHIN;
        while !is_so(&self.http).await {
            for node in &mut self.nodes {
                if let Some(how) = node.child.has_ended() {
                    bail!("{} {how} before the shop was ready; see its log above", node.child);
                }
            }
            ensure!(!shutdown.has_begun(), "stopped before the shop was ready");
            let limit = READY_WITHIN.as_secs();
            ensure!(
                Instant::now() < deadline,
                "timed out after {limit} s waiting until {what}; see the log above"
            );
            tokio::time::sleep(CHECK_EVERY).await;
        }
        Ok(())
    }

    /// Returns a client of the running nodes with the admin's key.
    pub fn api(&self, home: &Home) -> Result<Api> {
        Ok(Api::new(
            self.http.clone(),
            self.nodes.iter().map(|node| node.http).collect(),
            home.admin_token()?,
        ))
    }

    fn first(&self) -> Result<SocketAddr> {
        Ok(self.nodes.first().context("there is no node")?.http)
    }

    /// Returns the entries of the nodes in `dev.json`.
    pub fn entries(&self) -> Result<Vec<NodeEntry>> {
        let entry = |node: &RunningNode| {
            Ok(NodeEntry {
                id: Identity::load(node.child.data())?.node,
                http: format!("http://{}", node.http),
                cluster: cluster_address(node.child.data())?,
                kafka: kafka_address(node.child.data())?,
                pid: node.child.pid(),
                data: node.child.data().to_path_buf(),
            })
        };
        self.nodes.iter().map(entry).collect()
    }

    /// Waits for the shutdown. A node that ends before is not restarted: a developer who kills it wants to see the
    /// effect.
    pub async fn watch(&mut self, shutdown: &Shutdown) {
        while !shutdown.has_begun() {
            for node in self.nodes.iter_mut().filter(|node| !node.is_told) {
                if let Some(how) = node.child.has_ended() {
                    let data = node.child.data().display();
                    eprintln!(
                        "shopnode dev: {} {how}; restart it with: shopnode run --data {data}",
                        node.child
                    );
                    node.is_told = true;
                }
            }
            tokio::select! {
                () = shutdown.begun() => {}
                () = tokio::time::sleep(CHECK_EVERY * 10) => {}
            }
        }
    }

    /// Stops all nodes at once, so that no node takes over work from another that is stopping too.
    pub async fn stop(&mut self) {
        futures::future::join_all(self.nodes.iter_mut().map(|node| node.child.stop())).await;
    }
}

/// Returns how many of the nodes vote. An even number of voters survives no more failures than one voter fewer.
fn voters_of(nodes: usize) -> usize {
    const MOST: usize = 5;
    let odd = if nodes.is_multiple_of(2) { nodes.saturating_sub(1) } else { nodes };
    odd.min(MOST)
}

#[cfg(test)]
mod tests {
    use super::voters_of;

    #[test]
    fn an_odd_number_votes_and_never_more_than_five() {
        assert_eq!([1, 2, 3, 4, 5, 6, 9].map(voters_of), [1, 1, 3, 3, 5, 5, 5]);
    }
}
