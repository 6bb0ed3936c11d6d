//! Gives a new node the cluster's configuration, and the local settings that go with it.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context, Result};
use shop::cluster::SharedValue;
use shopnode_base::config::shared::SharedConfigCopy;
use shopnode_base::config::{Config, Http};
use shopnode_base::data_dir::write_private;
use shopnode_cluster::enrolment::message::{Inheritance, ModelNode};

use crate::subcommands::arguments::JoinArguments;
use crate::subcommands::init::options::{Setting, acme_ca_copy, all_interfaces};

/// Returns what the node takes over from the one through which it joins, unless it has a value of its own.
pub(super) fn settings(
    arguments: &JoinArguments,
    own: &Config,
    inheritance: &Inheritance,
) -> Result<Vec<Setting>> {
    let (Inheritance { shared, model }, mut settings) = (inheritance, Vec::new());
    let has_acme = shared.get("http.tls.acme.enabled") == Some(&SharedValue::Text(true.to_string()));
    let is_public = shared.get("http.public_url").is_some() || !model.floating_addresses.is_empty();
    if is_public && arguments.http.is_none() && own.http.listen == Http::default().listen {
        let redirect = model.redirect_listen.filter(|_| has_acme && own.http.tls.redirect_listen.is_none());
        for (key, address) in [("http.listen", model.listen), ("http.tls.redirect_listen", redirect)] {
            settings.extend(address.map(|address| (key, on_this_machine(address, own).to_string().into())));
        }
    }
    if model.acme_roots.is_some() && own.http.tls.acme.root_file.is_none() {
        let copy = std::path::absolute(acme_ca_copy(&arguments.data)).context("--data")?;
        settings.push(("http.tls.acme.root_file", copy.to_str().context("--data is not UTF-8")?.into()));
    }
    if own.floating.addresses.is_empty() && !model.floating_addresses.is_empty() {
        settings.push(("floating.addresses", model.floating_addresses.clone().into()));
    }
    Ok(settings)
}

/// Returns the address that is as reachable on this machine as `address` is on the other.
fn on_this_machine(mut address: SocketAddr, own: &Config) -> SocketAddr {
    match address.ip() {
        ip if ip.is_unspecified() && ip.is_ipv6() => address.set_ip(all_interfaces()),
        ip if ip.is_unspecified() || ip.is_loopback() => {}
        _ => address.set_ip(own.cluster.listen.ip()),
    }
    address
}

pub(super) fn save(root: &Path, inheritance: &Inheritance) -> Result<()> {
    if let Some(pem) = &inheritance.model.acme_roots {
        write_private(&acme_ca_copy(root), pem)?;
    }
    Ok(SharedConfigCopy::within(root).update(&inheritance.shared)?)
}

/// Names the settings that only the other node has.
pub(super) fn warning(config: &Config, model: &ModelNode) -> Option<String> {
    let missing = model.own_keys.iter().filter(|key| !config.sources.keys.contains_key(*key));
    let (missing, id) = (Vec::from_iter(missing.map(String::as_str)).join(", "), model.id);
    (!missing.is_empty()).then(|| {
        format!(
            "node {id} sets {missing} only for itself. To share these settings, run `shopctl config adopt {id}`, \
             and restart this node once it is ready"
        )
    })
}
