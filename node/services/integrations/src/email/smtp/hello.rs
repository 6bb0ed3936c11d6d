//! Finds the name that the node uses towards mail servers: the host's full name, or its address if it has none
//! (RFC 5321, section 4.1.1.1). Many servers refuse a client whose name is a single word.

use std::fs;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use lettre::transport::smtp::extension::ClientId;
use tokio::net::{UdpSocket, lookup_host};

use crate::email::address::ascii_domain;

/// The file with the host's name, on Linux.
const HOST_NAME: &str = "/proc/sys/kernel/hostname";
/// The file with the host's full name, if the name itself is short: `hosts(5)`.
const HOSTS: &str = "/etc/hosts";

/// Reads a configured name: a domain, or an address in brackets. `None` if it is neither.
pub(super) fn read(written: &str) -> Option<ClientId> {
    let literal = written.strip_circumfix('[', ']');
    match literal {
        Some(literal) => {
            let v6 = literal.strip_prefix("IPv6:").map(|address| address.parse().map(ClientId::Ipv6));
            v6.unwrap_or_else(|| literal.parse().map(ClientId::Ipv4)).ok()
        }
        None => ascii_domain(written).filter(|name| is_domain(name)).map(ClientId::Domain),
    }
}

/// Returns the host's full name, if it has one.
pub(super) fn of_host() -> Option<ClientId> {
    let name = fs::read_to_string(HOST_NAME).ok()?;
    full_name(name.trim(), &fs::read_to_string(HOSTS).unwrap_or_default()).map(ClientId::Domain)
}

fn full_name(name: &str, hosts: &str) -> Option<String> {
    let is_full = |name: &&str| is_domain(name) && name.contains('.') && !name.starts_with("localhost.");
    let of_line = |line: &str| {
        let names = line.split('#').next().unwrap_or_default().split_whitespace().skip(1);
        let is_this_host = names.clone().any(|other| other == name);
        names.filter(|_| is_this_host).find(is_full).map(str::to_owned)
    };
    Some(name).filter(is_full).map(str::to_owned).or_else(|| hosts.lines().find_map(of_line))
}

fn is_domain(name: &str) -> bool {
    let label = |label: &str| {
        (1..=63).contains(&label.len())
            && !label.starts_with('-')
            && !label.ends_with('-')
            && label.bytes().all(|byte| byte == b'-' || byte.is_ascii_alphanumeric())
    };
    name.len() <= 253 && name.split('.').all(label)
}

/// Returns the address that this host uses towards a server. It sends nothing: the kernel names the address.
pub(super) async fn address_towards(server: (&str, u16)) -> ClientId {
    let address = match lookup_host(server).await.ok().and_then(|mut found| found.next()) {
        Some(server) => own_address(server).await.ok(),
        None => None,
    };
    match address {
        Some(SocketAddr::V6(own)) => ClientId::Ipv6(*own.ip()),
        Some(SocketAddr::V4(own)) => ClientId::Ipv4(*own.ip()),
        None => ClientId::Ipv4(Ipv4Addr::LOCALHOST),
    }
}

async fn own_address(server: SocketAddr) -> std::io::Result<SocketAddr> {
    let any: SocketAddr = match server {
        SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
        SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
    };
    let socket = UdpSocket::bind(any).await?;
    socket.connect(server).await?;
    socket.local_addr()
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::{address_towards, full_name, read};

    #[test]
    fn a_configured_name_is_a_domain_or_an_address_in_brackets() {
        let check = |written, expect: Option<&str>| {
            assert_eq!(read(written).map(|name| name.to_string()).as_deref(), expect, "{written}");
        };
        check("shop.example.com", Some("shop.example.com"));
        check("shop.müller.example", Some("shop.xn--mller-kva.example"));
        check("[192.0.2.1]", Some("[192.0.2.1]"));
        check("[IPv6:2001:db8::1]", Some("[IPv6:2001:db8::1]"));
        for none in
            ["", "a b", "shop.example\r\nMAIL", "[shop]", "[2001:db8::1]", "-a.example", "shop_1.example"]
        {
            check(none, None);
        }
    }

    #[test]
    fn a_short_name_is_completed_from_the_hosts_file() {
        let hosts = "127.0.0.1 localhost localhost.localdomain\n# 127.0.1.1 old.example shop-1\n\
                     127.0.1.1 shop-1.example.com shop-1 # this host\n10.0.0.2 db.example.com db\n";
        let check =
            |name, expect: Option<&str>| assert_eq!(full_name(name, hosts).as_deref(), expect, "{name}");
        check("shop-1", Some("shop-1.example.com"));
        check("node.example.org", Some("node.example.org"));
        check("localhost", None);
        check("shop-2", None);
        check("", None);
    }

    #[tokio::test]
    async fn without_a_name_it_is_the_address_towards_the_server() {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = server.local_addr().unwrap().port();
        assert_eq!(address_towards(("127.0.0.1", port)).await.to_string(), "[127.0.0.1]");
    }
}
