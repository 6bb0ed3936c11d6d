//! Nodes as real processes, each in a network namespace of its own.

use std::fs::OpenOptions;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use net::sim::{Link, Random};
use shopnode_tests::dev::signal;
use shopnode_tests::network::{Machine, Network};
use tokio::net::TcpListener;

use super::{Exit, MACHINES, Noise, Platform, relay};
use crate::disk::{self, Disks};

pub struct Real {
    program: PathBuf,
    logs: PathBuf,
    disks: Disks,
    machines: Vec<Machine>,
    nodes: [Option<Child>; MACHINES],
}

impl Real {
    pub fn new(program: &Path, logs: &Path, disks: Disks, mut network: Network) -> Result<Real> {
        let machines = (0..MACHINES).map(|_| network.machine()).collect::<Result<_>>()?;
        Ok(Real {
            program: program.to_owned(),
            logs: logs.to_owned(),
            disks,
            machines,
            nodes: Default::default(),
        })
    }

    /// Puts a lasting link between each two machines.
    pub fn spread(&self, link: Link, seed: u64) -> Result<()> {
        relay::start(&self.machines, link, Random::new(seed))
    }

    fn command(&self, machine: usize, arguments: &[&str]) -> Command {
        let mut command = self.machines[machine].command(&self.program);
        command.args(arguments).arg("--data").arg(self.disks.data(machine)).stdin(Stdio::null());
        command
    }

    /// Returns the standard output.
    async fn execute(&self, machine: usize, arguments: &[&str]) -> Result<String> {
        let output = tokio::process::Command::from(self.command(machine, arguments))
            .kill_on_drop(true)
            .output()
            .await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?.trim().to_owned())
    }

    fn log(&self, machine: usize) -> PathBuf {
        self.logs.join(format!("machine-{machine}.log"))
    }

    fn signal(&self, machine: usize, number: i32) -> Result<()> {
        Ok(signal(self.process_id(machine).context("the node is not running")? as i32, number)?)
    }
}

impl Platform for Real {
    fn addresses(&self, machine: usize) -> (String, String) {
        let address = self.machines[machine].address;
        (format!("{address}:8080"), format!("{address}:7080"))
    }

    fn listen(&self, port: u16) -> Result<Vec<TcpListener>> {
        self.machines.iter().map(|machine| machine.listen(port)).collect()
    }

    async fn init(&mut self, machine: usize, _: u32) -> Result<String> {
        self.execute(machine, &["init"]).await
    }

    async fn join(&mut self, machine: usize, peer: usize, token: &str) -> Result<()> {
        self.execute(machine, &["join", &self.addresses(peer).1, "--token", token]).await.map(drop)
    }

    async fn rejoin(&mut self, machine: usize) -> Result<()> {
        self.execute(machine, &["rejoin"]).await.map(drop)
    }

    async fn restore(&mut self, machine: usize, from: &Path, passphrase: &Path) -> Result<()> {
        let [from, passphrase] = [from, passphrase].map(Path::to_string_lossy);
        self.execute(machine, &["restore", "--from", &from, "--passphrase-file", &passphrase]).await.map(drop)
    }

    fn start(&mut self, machine: usize) -> Result<()> {
        let log = OpenOptions::new().append(true).create(true).open(self.log(machine))?;
        // As under systemd, a node that needs a copy of the state exits, and does not restart by itself.
        let mut command = self.command(machine, &["run"]);
        command.env("NOTIFY_SOCKET", self.logs.join("no-socket")).stdout(log.try_clone()?).stderr(log);
        self.nodes[machine] = Some(command.spawn()?);
        Ok(())
    }

    fn process_id(&self, machine: usize) -> Option<u32> {
        self.nodes[machine].as_ref().map(Child::id)
    }

    fn stop(&mut self, machine: usize) -> Result<()> {
        self.signal(machine, libc::SIGTERM)
    }

    fn kill(&mut self, machine: usize) -> Result<()> {
        let Some(mut node) = self.nodes[machine].take() else { return Ok(()) };
        node.kill()?;
        Ok(node.wait().map(drop)?)
    }

    fn exit(&mut self, machine: usize) -> Result<Option<Exit>> {
        let Some(status) = self.nodes[machine].as_mut().map(Child::try_wait).transpose()?.flatten() else {
            return Ok(None);
        };
        self.nodes[machine] = None;
        let log = std::fs::read_to_string(self.log(machine))?;
        let reason =
            log.rsplit_once("\nshopnode: ").filter(|_| status.code() == Some(1)).map(|(_, reason)| reason);
        match reason {
            _ if status.success() => Ok(Some(Ok(()))),
            Some(reason) => Ok(Some(Err(reason.trim().to_owned()))),
            None => anyhow::bail!("the node on machine {machine} has ended without a reason: {status}"),
        }
    }

    async fn pause(&mut self, machine: usize, length: Duration) -> Result<()> {
        self.signal(machine, libc::SIGSTOP)?;
        tokio::time::sleep(length).await;
        self.signal(machine, libc::SIGCONT)
    }

    fn cut(&mut self, from: usize, to: usize) -> Result<()> {
        self.machines[to].refuse_from(&self.machines[from])
    }

    /// Only loses datagrams, because not every kernel has `netem`.
    fn set_noise(&mut self, noise: Noise) -> Result<()> {
        self.machines.iter().try_for_each(|machine| machine.lose_datagrams(noise.loss_per_mille))
    }

    fn heal(&mut self) -> Result<()> {
        self.machines.iter().try_for_each(Machine::heal)
    }

    fn set_sync_time(&mut self, machine: usize, time: Option<Duration>) -> Result<()> {
        self.disks.command(machine, disk::Command::SetSyncTime(time.unwrap_or_default())).map(drop)
    }
}

impl Drop for Real {
    fn drop(&mut self) {
        (0..MACHINES).for_each(|machine| _ = self.kill(machine));
    }
}
