//! Nodes in this process, on the simulated operating system. Each runs the code of the real subcommands.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use net::sim::{Direction, Random};
use shopnode::node::{Node, open_files};
use shopnode::subcommands::arguments::{JoinArguments, RejoinArguments, RestoreArguments};
use shopnode::subcommands::run::{Ending, serve};
use shopnode::subcommands::{init, join, rejoin, restore};
use shopnode_base::config::Config;
use shopnode_telemetry::Metrics;
use tokio::net::TcpListener;
use tokio::sync::oneshot::{self, error::TryRecvError};
use tokio_util::sync::CancellationToken;

use super::links::Links;
use super::{Exit, MACHINES, Noise, Platform};
use crate::disk::{Command, Disks};
use crate::os::{self, ProcessId};

const QUIET: Noise =
    Noise { loss_per_mille: 0, duplicates_per_mille: 0, max_delay: Duration::from_micros(100) };
/// Ten times what NTP tolerates.
const MAX_DRIFT_PPM: u64 = 5_000;

pub struct Simulated {
    disks: Disks,
    /// The usual time of an `fsync` on each machine.
    sync_times: [Duration; MACHINES],
    nodes: [Option<Running>; MACHINES],
}

struct Running {
    process: ProcessId,
    stop: CancellationToken,
    ended: oneshot::Receiver<Result<Ending>>,
}

impl Simulated {
    pub fn new(disks: Disks, links: &Links, random: &mut Random) -> Result<Simulated> {
        let sync_times = [(); MACHINES].map(|()| Duration::from_micros(200 << random.below(8)));
        let mut platform = Simulated { disks, sync_times, nodes: Default::default() };
        for machine in 0..MACHINES {
            let drift_ppm = random.between(0, 2 * MAX_DRIFT_PPM) as i32 - MAX_DRIFT_PPM as i32;
            os::with(|world| world.machines[machine].drift_ppm = drift_ppm);
            platform.set_sync_time(machine, None)?;
        }
        for ((one, other), link) in links {
            let directions = [(*one, *other), (*other, *one)].map(|path| (path, Direction::new(*link)));
            os::with(|world| world.network.links.extend(directions));
        }
        platform.heal()?;
        Ok(platform)
    }

    /// Starts a process, which gets its data directory.
    fn spawn<T: Send + 'static>(
        &self,
        machine: usize,
        main: impl FnOnce(PathBuf) -> Result<T> + Send + 'static,
    ) -> Result<(ProcessId, oneshot::Receiver<Result<T>>)> {
        // The process before it still has its files open and locked.
        self.disks.command(machine, Command::Remount)?;
        let (sender, ended) = oneshot::channel();
        let data = self.disks.data(machine);
        Ok((os::spawn(machine, move || _ = sender.send(main(data))), ended))
    }

    async fn execute<T: Send + 'static>(
        &self,
        machine: usize,
        main: impl FnOnce(PathBuf) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let (process, ended) = self.spawn(machine, main)?;
        let result = ended.await;
        os::with(|world| world.kill(process));
        result?
    }

    fn running(&self, machine: usize) -> Result<&Running> {
        self.nodes[machine].as_ref().context("the node is not running")
    }
}

/// Runs the main future of a process. As at a real exit, nothing waits for its other tasks.
fn block_on<T>(main: impl Future<Output = Result<T>>) -> Result<T> {
    Box::leak(Box::new(tokio::runtime::Builder::new_current_thread().enable_all().build()?)).block_on(main)
}

async fn run(data: &Path, stop: CancellationToken) -> Result<Ending> {
    let mut config = Config::load(&data.join("config.toml"), std::env::vars())?;
    config.backup.has_test_keys = true;
    open_files::fit(&mut config);
    let node = Node::open(config, data, &[], Metrics::new()?).await?;
    let stopping = Arc::clone(&node);
    tokio::spawn(async move {
        stop.cancelled().await;
        stopping.shutdown.begin();
    });
    serve(node, data, None).await
}

impl Platform for Simulated {
    fn addresses(&self, machine: usize) -> (String, String) {
        (format!("127.0.0.1:808{machine}"), format!("127.0.0.1:708{machine}"))
    }

    fn listen(&self, port: u16) -> Result<Vec<TcpListener>> {
        Ok(vec![TcpListener::from_std(std::net::TcpListener::bind(("127.0.0.1", port))?)?])
    }

    async fn init(&mut self, machine: usize, active_version: u32) -> Result<String> {
        let store_name = "Shop".to_owned();
        let owner = None;
        let founding = init::Founding {
            store_name,
            active_version,
            manual_payments: false,
            demo: false,
            owner,
            country: None,
            protects_storefront: false,
            shared: Default::default(),
        };
        let found = move |data: PathBuf| {
            block_on(init::found(&data, &std::fs::read_to_string(data.join("config.toml"))?, &founding))
        };
        Ok(self.execute(machine, found).await?.admin_key)
    }

    async fn join(&mut self, machine: usize, peer: usize, token: &str) -> Result<()> {
        let peer = self.addresses(peer).1;
        let token = token.to_owned();
        let join = |data| {
            let https = Default::default();
            join::join(&JoinArguments {
                peer,
                token,
                data,
                http: None,
                cluster: None,
                zone: None,
                skip_address_check: false,
                https,
            })
        };
        self.execute(machine, join).await
    }

    async fn rejoin(&mut self, machine: usize) -> Result<()> {
        self.execute(machine, |data| rejoin::rejoin(&RejoinArguments { data, peers: Vec::new() })).await
    }

    async fn restore(&mut self, machine: usize, from: &Path, passphrase: &Path) -> Result<()> {
        let from = from.display().to_string();
        let passphrase_file = vec![passphrase.to_owned()];
        let arguments = |data| RestoreArguments {
            from,
            passphrase_file,
            data,
            margin: 10_000,
            ..RestoreArguments::default()
        };
        self.execute(machine, |data| restore::restore(&arguments(data))).await
    }

    fn start(&mut self, machine: usize) -> Result<()> {
        let stop = CancellationToken::new();
        let stopped = stop.clone();
        let (process, ended) = self.spawn(machine, move |data| block_on(run(&data, stopped)))?;
        self.nodes[machine] = Some(Running { process, stop, ended });
        Ok(())
    }

    fn stop(&mut self, machine: usize) -> Result<()> {
        self.running(machine).map(|node| node.stop.cancel())
    }

    fn kill(&mut self, machine: usize) -> Result<()> {
        if let Some(node) = self.nodes[machine].take() {
            os::with(|world| world.kill(node.process));
        }
        Ok(())
    }

    fn exit(&mut self, machine: usize) -> Result<Option<Exit>> {
        let exit = match self.nodes[machine].as_mut().map(|node| node.ended.try_recv()) {
            None | Some(Err(TryRecvError::Empty)) => return Ok(None),
            Some(Err(TryRecvError::Closed)) => Err("it panicked".to_owned()),
            Some(Ok(Ok(Ending::Asked))) => Ok(()),
            Some(Ok(Ok(Ending::NeedsCopy))) => Err("it will fetch a copy of the state".to_owned()),
            Some(Ok(Err(error))) => Err(format!("{error:#}")),
        };
        self.kill(machine).map(|()| Some(exit))
    }

    async fn pause(&mut self, machine: usize, length: Duration) -> Result<()> {
        let process = self.running(machine)?.process;
        os::with(|world| world.pause(process, length));
        tokio::time::sleep(length).await;
        Ok(())
    }

    fn cut(&mut self, from: usize, to: usize) -> Result<()> {
        os::with(|world| world.network.cuts.insert((from, to)));
        Ok(())
    }

    fn set_noise(&mut self, noise: Noise) -> Result<()> {
        os::with(|world| world.network.noise = noise);
        Ok(())
    }

    fn heal(&mut self) -> Result<()> {
        os::with(|world| world.network.cuts.clear());
        self.set_noise(QUIET)
    }

    fn set_sync_time(&mut self, machine: usize, time: Option<Duration>) -> Result<()> {
        os::with(|world| world.machines[machine].sync_time = time.unwrap_or(self.sync_times[machine]));
        Ok(())
    }

    fn set_clock(&mut self, machine: usize, ahead_ms: i64) {
        os::with(|world| world.machines[machine].offset_ms = ahead_ms);
    }

    fn skip(&mut self, length: Duration) -> bool {
        os::with(|world| world.now += length).is_some()
    }
}
