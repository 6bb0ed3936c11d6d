//! Finds the interface for each floating address.

use std::net::IpAddr;

use anyhow::{Context, Result, ensure};
use shopnode_base::config::Floating;
use shopnode_cluster::floating::lease::HOLD;

use super::netlink::{self, Address, Link};

/// This machine's interfaces and their addresses at one moment.
pub(super) struct Interfaces {
    links: Vec<Link>,
    addresses: Vec<Address>,
}

impl Interfaces {
    pub(super) fn read() -> Result<Interfaces> {
        Ok(Interfaces {
            links: netlink::links().context("cannot list the interfaces")?,
            addresses: netlink::addresses().context("cannot list the addresses")?,
        })
    }

    /// Returns each floating address with its interface, or why this machine cannot hold it.
    pub(super) fn place(&self, settings: &Floating) -> Result<Vec<(IpAddr, &Link)>> {
        let place =
            |address: &IpAddr| Ok((*address, self.link_for(*address, settings.interface.as_deref())?));
        settings.addresses.iter().map(place).collect()
    }

    /// Removes the floating addresses, also those that an earlier process has added.
    pub(super) fn remove(&self, settings: &Floating) -> Result<()> {
        for found in self.addresses.iter().filter(|found| is_leased(found)) {
            let address = found.network.addr();
            if settings.addresses.contains(&address) {
                netlink::remove(address, found.link).with_context(|| format!("cannot remove {address}"))?;
            }
        }
        Ok(())
    }

    fn link_for(&self, address: IpAddr, name: Option<&str>) -> Result<&Link> {
        let own = || self.addresses.iter().filter(|found| !is_leased(found));
        ensure!(
            own().all(|found| found.network.addr() != address),
            "{address} is one of the machine's own addresses: remove it from the interface, or choose an unused one"
        );
        let link = match name {
            Some(name) => self.links.iter().find(|link| link.name == name).with_context(|| {
                format!("there is no interface {name}: correct floating.interface")
            })?,
            None => own()
                .filter(|found| found.network.contains(&address))
                .max_by_key(|found| found.network.prefix_len())
                .and_then(|found| self.links.iter().find(|link| link.index == found.link))
                .with_context(|| {
                    format!("{address} is in none of the machine's networks: correct it, or set floating.interface")
                })?,
        };
        ensure!(link.is_running, "the interface {} is down or has no carrier", link.name);
        Ok(link)
    }
}

/// Returns whether an address looks like one that this service adds. It never touches others.
fn is_leased(address: &Address) -> bool {
    u64::from(address.lifetime_s) <= HOLD.as_secs()
        && address.network.prefix_len() == address.network.max_prefix_len()
}

#[cfg(test)]
mod tests {
    use super::{Address, Interfaces, Link};

    #[test]
    fn an_address_goes_to_the_interface_of_its_network() {
        let link = |index| Link { index, name: format!("eth{index}"), is_running: index != 3, mac: None };
        let address = |(link, network, lifetime_s): (u32, &str, u32)| Address {
            link,
            network: network.parse().unwrap(),
            lifetime_s,
        };
        let addresses =
            [(1, "10.0.0.1/8", 600), (2, "10.2.0.1/24", 600), (2, "10.2.0.9/32", 2), (3, "fd00::1/64", 600)];
        let interfaces =
            Interfaces { links: [1, 2, 3].map(link).into(), addresses: addresses.map(address).into() };
        let check = |address: &str, name: Option<&str>, expect: &str| {
            let found = interfaces.link_for(address.parse().unwrap(), name);
            let found = found.map_or_else(|error| error.to_string(), |link| link.name.clone());
            assert!(found.contains(expect), "{found}");
        };
        check("10.0.0.9", None, "eth1");
        check("10.2.0.9", None, "eth2");
        check("192.0.2.9", Some("eth2"), "eth2");
        check("192.0.2.9", None, "none of the machine's networks");
        check("10.0.0.9", Some("eth7"), "no interface");
        check("10.0.0.1", None, "own addresses");
        check("fd00::9", None, "no carrier");
    }
}
