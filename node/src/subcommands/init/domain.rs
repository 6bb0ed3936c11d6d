//! Finds what would keep a new node from getting its certificate.

use std::io::ErrorKind;
use std::net::{IpAddr, TcpListener, ToSocketAddrs, UdpSocket};
use std::sync::mpsc::channel;
use std::time::Duration;

use anyhow::{Result, bail};
use shopnode_base::config::{Acme, Http};
use shopnode_base::exit_error::ExitError;

const LOOKUP_LIMIT: Duration = Duration::from_secs(5);

/// Checks that the CA can issue a certificate for the name, and that the ports are free.
///
/// # Errors
/// When either is certainly not so.
pub(super) fn check(http: &Http) -> Result<()> {
    if let Some(name) = name(http).filter(|name| !name.contains('.'))
        && http.tls.acme.directory_url == Acme::default().directory_url
    {
        bail!(
            "--domain: Let's Encrypt issues no certificate for {name}: pass a full name such as \
             shop.example, or omit --domain to use the console at localhost"
        );
    }
    for address in [http.listen].into_iter().chain(http.tls.redirect_listen) {
        // Other errors need not be the node's: its service may have a privilege that this process lacks.
        if TcpListener::bind(address).is_err_and(|error| error.kind() == ErrorKind::AddrInUse) {
            let text = format!(
                "--domain needs {address}, but another process uses that port: find it with `ss -lntp` and \
                 stop it. To run behind that server instead, omit --domain, and set http.public_url and \
                 http.trusted_proxies in the configuration"
            );
            return Err(ExitError { code: "http_listen_failed", text }.into());
        }
    }
    Ok(())
}

/// Returns a warning unless the domain resolves to this machine. It is no error, because the record may follow, and a
/// cloud's public address is often not on the machine.
pub(super) fn dns_warning(http: &Http, floating: &[IpAddr]) -> Option<String> {
    let name = name(http)?;
    warning(name, &resolve(name), |address| {
        floating.contains(&address) || UdpSocket::bind((address, 0)).is_ok()
    })
}

fn name(http: &Http) -> Option<&str> {
    http.public_url.as_ref()?.domain()
}

fn resolve(name: &str) -> Vec<IpAddr> {
    let (sender, receiver) = channel();
    let name = name.to_owned();
    // The system's resolver takes no deadline.
    std::thread::spawn(move || drop(sender.send((name, 0).to_socket_addrs())));
    let found = receiver.recv_timeout(LOOKUP_LIMIT).ok().and_then(Result::ok);
    found.into_iter().flatten().map(|address| address.ip()).collect()
}

fn warning(name: &str, addresses: &[IpAddr], is_own: impl Fn(IpAddr) -> bool) -> Option<String> {
    if addresses.is_empty() {
        return Some(format!(
            "this machine finds no address for {name}. Add its DNS record before you start the node: each \
             failed order of a certificate delays the next one"
        ));
    }
    let others: Vec<_> =
        addresses.iter().filter(|address| !is_own(**address)).map(IpAddr::to_string).collect();
    (!others.is_empty()).then(|| {
        format!(
            "{name} resolves to {}, which this machine does not have. That is fine if it leads to this shop, \
             as with NAT or a load balancer. Otherwise, correct the DNS record before you start the node",
            others.join(" and ")
        )
    })
}

#[cfg(test)]
mod tests {
    use std::net::IpAddr;

    use shopnode_base::config::Http;

    use super::{check, warning};

    #[test]
    fn every_address_of_the_domain_should_be_this_machine_s() {
        let own: IpAddr = "192.0.2.1".parse().unwrap();
        let other: IpAddr = "2001:db8::1".parse().unwrap();
        let warned = |addresses: &[IpAddr]| warning("shop.example", addresses, |address| address == own);
        assert_eq!(warned(&[own]), None);
        assert!(warned(&[]).unwrap().contains("no address for shop.example"));
        assert!(warned(&[own, other]).unwrap().contains("resolves to 2001:db8::1, which"));
    }

    #[test]
    fn only_a_private_ca_certifies_a_name_without_a_dot() {
        let listen = "127.0.0.1:0".parse().unwrap();
        let mut http = Http { listen, public_url: "https://localhost".parse().ok(), ..Http::default() };
        assert!(check(&http).unwrap_err().to_string().contains("omit --domain"));
        http.tls.acme.directory_url = "https://localhost:14000/dir".parse().ok();
        check(&http).unwrap();
    }
}
