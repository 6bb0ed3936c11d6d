//! Finds free ports on this machine.

use std::io;
use std::net::{SocketAddr, TcpListener, UdpSocket};

use anyhow::{Context, Result};

/// Returns one address for each node, with consecutive ports from `first` on. Fails if another server uses one of them.
/// Without this check, a second shop on that port would answer in place of the node that cannot start.
pub fn one_after_the_other(first: SocketAddr, count: u8) -> Result<Vec<SocketAddr>> {
    let address = |number: u8| {
        let port = first.port().checked_add(u16::from(number));
        let port = port.with_context(|| format!("not enough ports for {count} nodes starting at {first}"))?;
        let http = SocketAddr::new(first.ip(), port);
        TcpListener::bind(http)
            .map(|_| http)
            .with_context(|| format!("cannot listen on {http}: choose another address with --http"))
    };
    (0..count).map(address).collect()
}

/// Returns a UDP address of this machine that was free a moment ago.
///
/// # Errors
/// When there is no free port.
pub fn free_udp() -> io::Result<SocketAddr> {
    UdpSocket::bind("127.0.0.1:0")?.local_addr()
}

/// As [`free_udp`], for TCP.
pub fn free_tcp() -> io::Result<SocketAddr> {
    TcpListener::bind("127.0.0.1:0")?.local_addr()
}
