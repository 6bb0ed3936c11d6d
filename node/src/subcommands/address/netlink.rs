//! The four requests of rtnetlink(7) that the service needs.

use std::io::{self, Read};
use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use netlink_packet_core::{
    Emitable, NLM_F_ACK, NLM_F_CREATE, NLM_F_DUMP, NLM_F_REPLACE, NLM_F_REQUEST, NetlinkBuffer,
    NetlinkMessage, NlasIterator, Parseable,
};
use netlink_packet_route::address::{AddressAttribute, AddressCacheInfo, AddressFlags, AddressMessage};
use netlink_packet_route::link::{LinkFlags, LinkHeader, LinkLayerType, LinkMessage};
use netlink_packet_route::{AddressFamily, RouteNetlinkMessage};
use socket2::{Socket, Type};

const ALIGNMENT: usize = 4;
/// The size of `struct ifinfomsg`.
const LINK_HEADER_BYTES: usize = 16;
const DATAGRAM_BYTES: usize = 64 << 10;
const RESPONSE_LIMIT: Duration = Duration::from_millis(500);

pub(super) struct Link {
    pub index: u32,
    pub name: String,
    pub is_running: bool,
    /// `None` unless it is an Ethernet interface.
    pub mac: Option<[u8; 6]>,
}

pub(super) struct Address {
    pub link: u32,
    pub network: IpNet,
    pub lifetime_s: u32,
}

pub(super) fn links() -> io::Result<Vec<Link>> {
    let messages = request(RouteNetlinkMessage::GetLink(LinkMessage::default()), NLM_F_DUMP)?;
    Ok(messages.iter().filter_map(|message| link(message)).collect())
}

pub(super) fn addresses() -> io::Result<Vec<Address>> {
    let messages = request(RouteNetlinkMessage::GetAddress(AddressMessage::default()), NLM_F_DUMP)?;
    Ok(messages.iter().filter_map(|message| address(message)).collect())
}

/// Adds an address, or renews its lifetime.
///
/// The kernel does not choose it as the source of outgoing traffic: in IPv4 it has no network, and in IPv6 it is
/// deprecated (RFC 6724, section 5, rule 3). The lease replaces duplicate address detection, which takes a second.
pub(super) fn add(address: IpAddr, link: u32, lifetime_s: u32) -> io::Result<()> {
    let mut lifetimes = AddressCacheInfo::default();
    lifetimes.ifa_valid = lifetime_s;
    let mut message = describe(address, link);
    message.attributes.push(AddressAttribute::CacheInfo(lifetimes));
    message.attributes.push(AddressAttribute::Flags(AddressFlags::NoDad | AddressFlags::NoPrefixRoute));
    request(RouteNetlinkMessage::NewAddress(message), NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE).map(drop)
}

/// Removes an address, unless it has expired already.
pub(super) fn remove(address: IpAddr, link: u32) -> io::Result<()> {
    match request(RouteNetlinkMessage::DelAddress(describe(address, link)), NLM_F_ACK) {
        Err(error) if error.kind() != io::ErrorKind::AddrNotAvailable => Err(error),
        _ => Ok(()),
    }
}

fn describe(address: IpAddr, link: u32) -> AddressMessage {
    let mut message = AddressMessage::default();
    message.header.family = if address.is_ipv4() { AddressFamily::Inet } else { AddressFamily::Inet6 };
    message.header.prefix_len = IpNet::from(address).prefix_len();
    message.header.index = link;
    message.attributes = vec![AddressAttribute::Local(address), AddressAttribute::Address(address)];
    message
}

/// Decodes only two attributes. `LinkMessage` decodes dozens, and fails if a newer kernel has changed one.
fn link(message: &[u8]) -> Option<Link> {
    let header = LinkHeader::parse(message).ok()?;
    let attributes = message.get(LINK_HEADER_BYTES..)?;
    let value = |kind| {
        let found = NlasIterator::new(attributes).ok()?.find(|found| found.kind_bare() == kind)?;
        Some(found.value().to_vec())
    };
    let mac = value(libc::IFLA_ADDRESS).filter(|_| header.link_layer_type == LinkLayerType::Ether);
    Some(Link {
        index: header.index,
        name: String::from_utf8_lossy(&value(libc::IFLA_IFNAME)?).trim_end_matches('\0').to_owned(),
        is_running: header.flags.contains(LinkFlags::Running),
        mac: mac.and_then(|mac| mac.try_into().ok()),
    })
}

fn address(message: &[u8]) -> Option<Address> {
    let AddressMessage { header, attributes, .. } = AddressMessage::parse(message).ok()?;
    let mut address = None;
    let mut lifetime_s = u32::MAX;
    for attribute in attributes {
        match attribute {
            AddressAttribute::Local(local) => address = Some(local),
            // On a point-to-point link, this is the other end.
            AddressAttribute::Address(other) => address = address.or(Some(other)),
            AddressAttribute::CacheInfo(lifetimes) => lifetime_s = lifetimes.ifa_valid,
            _ => {}
        }
    }
    Some(Address { link: header.index, network: IpNet::new(address?, header.prefix_len).ok()?, lifetime_s })
}

/// Sends a request to the kernel, and returns the bodies of its responses.
fn request(message: RouteNetlinkMessage, flags: u16) -> io::Result<Vec<Vec<u8>>> {
    let mut socket = Socket::new(libc::AF_NETLINK.into(), Type::RAW, Some(libc::NETLINK_ROUTE.into()))?;
    socket.set_read_timeout(Some(RESPONSE_LIMIT))?;
    let mut message = NetlinkMessage::from(message);
    message.header.flags = NLM_F_REQUEST | flags;
    let mut datagram = Vec::new();
    message.emit(&mut datagram).map_err(io::Error::other)?;
    socket.send(&datagram)?;

    let mut bodies = Vec::new();
    let mut datagram = vec![0; DATAGRAM_BYTES];
    loop {
        let length = socket.read(&mut datagram)?;
        let mut rest = &datagram[..length];
        while !rest.is_empty() {
            let response = NetlinkBuffer::new(rest).map_err(io::Error::other)?;
            // Both start with a negated error number, or with 0.
            if matches!(response.message_type().into(), libc::NLMSG_DONE | libc::NLMSG_ERROR) {
                let code = response.payload().first_chunk().ok_or(io::ErrorKind::InvalidData)?;
                return match i32::from_ne_bytes(*code) {
                    0 => Ok(bodies),
                    code => Err(io::Error::from_raw_os_error(code.saturating_neg())),
                };
            }
            bodies.push(response.payload().to_vec());
            rest = rest.get((response.length() as usize).next_multiple_of(ALIGNMENT)..).unwrap_or_default();
        }
    }
}
