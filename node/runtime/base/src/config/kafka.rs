//! `[kafka]`: the port for Kafka consumers.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

use super::problems::Problems;
use super::server::check_address;
use super::unset;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Kafka {
    #[serde(with = "unset")]
    pub listen: Option<SocketAddr>,
    #[serde(with = "unset")]
    pub advertise: Option<String>,
}

impl Kafka {
    /// Returns the address at which consumers reach this node, if the port is open.
    pub fn advertised(&self) -> Option<String> {
        self.listen.map(|listen| self.advertise.clone().unwrap_or_else(|| listen.to_string()))
    }

    pub(super) fn check(&self, has_tls: bool, problems: &mut Problems<'_>) {
        let Some(listen) = self.listen else { return };
        if !listen.ip().is_loopback() && !has_tls {
            problems.value(
                "kafka.listen",
                "needs the certificate of [http.tls], unless it is a loopback address",
            );
        }
        match &self.advertise {
            Some(address) => check_address("kafka.advertise", address, problems),
            None if listen.ip().is_unspecified() || listen.port() == 0 => {
                problems.value(
                    "kafka.listen",
                    "is not an address that consumers can connect to: set kafka.advertise",
                );
            }
            None => {}
        }
    }
}
