//! Tells the neighbours that an address has moved to this machine.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddrV6};
use std::os::fd::AsRawFd;

use bytes::BufMut;
use socket2::{Domain, Protocol, Socket, Type};

use super::netlink::Link;

pub(super) fn announce(address: IpAddr, link: &Link) -> io::Result<()> {
    match (address, link.mac) {
        (IpAddr::V4(address), Some(mac)) => broadcast_arp(&arp_announcement(address, mac), link.index),
        (IpAddr::V6(address), Some(mac)) => advertise(address, mac, link.index),
        (_, None) => Ok(()),
    }
}

/// RFC 5227, section 2.3.
fn arp_announcement(address: Ipv4Addr, mac: [u8; 6]) -> Vec<u8> {
    let mut packet = Vec::new();
    packet.put_u16(libc::ARPHRD_ETHER);
    packet.put_u16(libc::ETH_P_IP as u16);
    packet.put_u8(mac.len() as u8);
    packet.put_u8(address.octets().len() as u8);
    packet.put_u16(libc::ARPOP_REQUEST);
    for sender_then_target in [mac, [0; 6]] {
        packet.put_slice(&sender_then_target);
        packet.put_slice(&address.octets());
    }
    packet
}

#[expect(unsafe_code, reason = "socket2 has no safe form of a link-layer address")]
fn broadcast_arp(packet: &[u8], link: u32) -> io::Result<()> {
    let socket = Socket::new(Domain::PACKET, Type::DGRAM.nonblocking(), None)?;
    let to = libc::sockaddr_ll {
        sll_family: libc::AF_PACKET as u16,
        sll_protocol: (libc::ETH_P_ARP as u16).to_be(),
        sll_ifindex: link as i32,
        sll_hatype: 0,
        sll_pkttype: 0,
        sll_halen: 6,
        sll_addr: [0xff; 8],
    };
    let to_bytes = size_of_val(&to) as libc::socklen_t;
    // SAFETY: sendto(2) only reads the packet and the address, which both have the given lengths.
    let sent = unsafe {
        libc::sendto(
            socket.as_raw_fd(),
            packet.as_ptr().cast(),
            packet.len(),
            0,
            (&raw const to).cast(),
            to_bytes,
        )
    };
    if sent < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Sends an unsolicited neighbour advertisement (RFC 4861, sections 4.4 and 7.2.6). The kernel adds the checksum.
fn advertise(address: Ipv6Addr, mac: [u8; 6], link: u32) -> io::Result<()> {
    const ADVERTISEMENT: u8 = 136;
    const OVERRIDE: u8 = 0x20;
    const TARGET_MAC_OPTION: [u8; 2] = [2, 1];
    const ALL_NODES: Ipv6Addr = Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 0, 1);
    let mut packet = vec![ADVERTISEMENT, 0, 0, 0, OVERRIDE, 0, 0, 0];
    packet.put_slice(&address.octets());
    packet.put_slice(&TARGET_MAC_OPTION);
    packet.put_slice(&mac);
    let socket = Socket::new(Domain::IPV6, Type::RAW.nonblocking(), Some(Protocol::ICMPV6))?;
    socket.set_multicast_hops_v6(255)?;
    // This machine would take its own advertisement for a conflict.
    socket.set_multicast_loop_v6(false)?;
    socket.send_to(&packet, &SocketAddrV6::new(ALL_NODES, 0, 0, link).into()).map(drop)
}
