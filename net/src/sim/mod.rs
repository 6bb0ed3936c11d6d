//! A simulated network in memory. It delays every message, loses some, and can be cut, all by one seed. On a
//! single-threaded runtime with paused time, the same seed repeats the same run.
//!
//! Calls are lost like datagrams: the caller waits until its deadline. Channels behave like streams over a
//! lossy path: a lost frame arrives later and in order, unless the path stays cut.
//!
//! [`PacketNetwork`] simulates only the links, under the real transport.

mod channel;
mod link;
mod packets;
mod random;
mod transport;
mod world;

pub use link::{Direction, Link};
pub use packets::PacketNetwork;
pub use random::Random;
pub use transport::SimTransport;
pub use world::{SimNetwork, SimStats};
