//! What all crates of the node share: the configuration, the clock, secrets and the data directory.

pub mod backoff;
pub mod clock;
pub mod config;
pub mod data_dir;
pub mod disk_space;
pub mod exit_error;
pub mod http_client;
pub mod identity;
pub mod language;
pub mod node_info;
pub mod peers_file;
pub mod pem;
pub mod quarantine;
pub mod secrets;
pub mod terms;
pub mod throttle;
pub mod unavailable;
pub mod user_agent;
pub mod version;
