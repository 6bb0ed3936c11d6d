//! The machines on which a scenario runs: simulated ones, or real processes in network namespaces.

pub mod links;
mod real;
mod relay;
mod simulated;

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use tokio::net::TcpListener;

pub use self::real::Real;
pub use self::simulated::Simulated;

pub const MACHINES: usize = 5;

/// How a node has ended by itself. `Err` has its last words.
pub type Exit = Result<(), String>;

/// A poor network between all nodes.
#[derive(Debug, Clone, Copy, Default)]
pub struct Noise {
    pub loss_per_mille: u64,
    pub duplicates_per_mille: u64,
    pub max_delay: Duration,
}

/// A machine is a number below [`MACHINES`]. Its data directory has a configuration before any command runs.
pub trait Platform {
    /// Returns a machine's addresses for clients and for other nodes.
    fn addresses(&self, machine: usize) -> (String, String);
    /// Returns the sockets that receive what nodes send to this port of their loopback address.
    fn listen(&self, port: u16) -> Result<Vec<TcpListener>>;

    /// `shopnode init`. Returns the admin key.
    async fn init(&mut self, machine: usize, active_version: u32) -> Result<String>;
    /// `shopnode join`.
    async fn join(&mut self, machine: usize, peer: usize, token: &str) -> Result<()>;
    /// `shopnode rejoin`.
    async fn rejoin(&mut self, machine: usize) -> Result<()>;
    /// `shopnode restore`, to the end of the archive.
    async fn restore(&mut self, machine: usize, from: &Path, passphrase: &Path) -> Result<()>;
    /// `shopnode run`.
    fn start(&mut self, machine: usize) -> Result<()>;
    /// Asks the node to shut down.
    fn stop(&mut self, machine: usize) -> Result<()>;
    fn kill(&mut self, machine: usize) -> Result<()>;
    fn exit(&mut self, machine: usize) -> Result<Option<Exit>>;
    /// Stops the node's threads for `length`.
    async fn pause(&mut self, machine: usize, length: Duration) -> Result<()>;

    fn cut(&mut self, from: usize, to: usize) -> Result<()>;
    fn set_noise(&mut self, noise: Noise) -> Result<()>;
    /// Removes all cuts and noise.
    fn heal(&mut self) -> Result<()>;
    /// `None` is a healthy disk.
    fn set_sync_time(&mut self, machine: usize, time: Option<Duration>) -> Result<()>;

    /// Returns `None` in a simulation.
    fn process_id(&self, _machine: usize) -> Option<u32> {
        None
    }
    /// Does nothing outside a simulation.
    fn set_clock(&mut self, _machine: usize, _ahead_ms: i64) {}
    /// Lets time pass at once, on all machines. Returns `false` outside a simulation.
    fn skip(&mut self, _length: Duration) -> bool {
        false
    }
}
