//! Black-box tests: they run real `shopnode` processes on loopback, and use HTTP, files and signals only.
//!
//! This crate owns the harness. It never looks into a process, and ends only processes that it has started.
//! Only `damage` opens the state of a stopped node, to damage it.

pub mod api;
pub mod apps;
pub mod authenticator;
pub mod backups;
pub mod browser;
pub mod buyers;
pub mod cluster;
pub mod collector;
pub mod damage;
pub mod dev;
pub mod disk;
pub mod front;
pub mod history;
pub mod hung_thread;
pub mod network;
pub mod node;
pub mod orders;
pub mod ports;
pub mod processor;
pub mod shopctl;
pub mod soak;
pub mod staff;
pub mod turn;
pub mod wait;

pub use api::{Answer, Api};
pub use buyers::{Buyers, Shopping};
pub use cluster::{Cluster, Program};
pub use collector::Collector;
pub use dev::Dev;
pub use node::Node;

/// Keeps a node from resolving or requesting the URLs of imported images.
const NO_OUTBOUND: (&str, &str) = ("SHOPNODE_OUTBOUND__ENABLED", "false");
/// Keeps a node that shares this machine's network from asking the real VIES, which is the default.
const NO_VIES: (&str, &str) = ("SHOPNODE_CLUSTER__IGNORE_CONFIG", "tax.vies_url");
/// The port for Kafka stays closed, because another test could take it while a node is down.
const NO_KAFKA: (&str, &str) = ("SHOPNODE_KAFKA__LISTEN", "");
