//! Finds free ports of this machine for the servers of tests.

use std::hash::{BuildHasher, RandomState};
use std::net::TcpListener;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::sync::{Mutex, PoisonError};

use anyhow::{Result, bail};

/// The first port. It is below those that the system gives to outgoing connections. One of these could take a
/// server's port before the server starts, or while it restarts.
const FIRST: u16 = 10_000;
const BEHIND_LAST: u16 = 32_000;

/// A Unix socket for each port that was returned, held as long as this process lives. So tests that run at
/// the same time get different ports.
static HELD: Mutex<Vec<UnixListener>> = Mutex::new(Vec::new());

/// Returns a port for this process alone.
pub fn free_port() -> Result<u16> {
    free_ports(1)
}

/// Returns the first of `count` consecutive ports for this process alone.
pub fn free_ports(count: u16) -> Result<u16> {
    for _ in 0..1_000 {
        let drawn = RandomState::new().hash_one(()) % u64::from(BEHIND_LAST - FIRST - count);
        let first = FIRST + drawn as u16;
        let held: Option<Vec<_>> = (first..first + count).map(hold).collect();
        if let Some(held) = held {
            HELD.lock().unwrap_or_else(PoisonError::into_inner).extend(held);
            return Ok(first);
        }
    }
    bail!("no {count} ports in a row are free")
}

fn hold(port: u16) -> Option<UnixListener> {
    let name = SocketAddr::from_abstract_name(format!("shopnode-test-port-{port}")).ok()?;
    let held = UnixListener::bind_addr(&name).ok()?;
    // Other servers of this machine do not use these sockets.
    TcpListener::bind(("127.0.0.1", port)).is_ok().then_some(held)
}

#[cfg(test)]
mod tests {
    use super::{BEHIND_LAST, free_ports, hold};

    #[test]
    fn a_port_is_given_away_once() {
        let first = free_ports(3).unwrap();
        assert!((first..first + 3).all(|port| hold(port).is_none()));
        let begins = std::fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range").unwrap();
        let begins: u16 = begins.split_whitespace().next().unwrap().parse().unwrap();
        assert!(BEHIND_LAST <= begins, "outgoing connections get ports from {begins} on");
    }
}
