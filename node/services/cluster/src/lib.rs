//! This node's part of the cluster: its replica of the shop, the messages between nodes, joining and membership.
//!
//! The HTTP side of the node uses it through the traits in [`services`].

pub mod alerts;
pub mod autopilot;
pub mod clock_skew;
pub mod disk_reserve;
pub mod enrolment;
pub mod floating;
pub mod health;
pub mod membership;
pub mod peers;
pub mod replica;
pub mod services;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
