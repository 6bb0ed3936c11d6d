//! Gives a new node the cluster's configuration, and the local settings that go with it.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context, Result};
use shop::cluster::SharedValue;
use shopnode_base::config::shared::{SharedConfigCopy, is_shareable};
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
    let Inheritance { shared, model } = inheritance;
    let mut settings = Vec::new();
    let has_acme = shared.get("http.tls.acme.enabled") == Some(&SharedValue::Text(true.to_string()));
    let is_public = shared.get("http.public_url").is_some() || !model.floating_addresses.is_empty();
    // Otherwise this node would serve plain HTTP on the port for HTTPS.
    let has_own_tls = |key: &String| key == "http.tls.certificate_file" || key == "http.tls.acme.enabled";
    let lacks_tls = model.own_keys.iter().any(has_own_tls) && !has_acme && !own.http.is_tls();
    if is_public && !lacks_tls && arguments.http.is_none() && own.http.listen == Http::default().listen {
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
pub(super) fn warnings(config: &Config, model: &ModelNode) -> Vec<String> {
    let id = model.id;
    let keys = model.own_keys.iter().map(String::as_str);
    let missing = keys.filter(|key| !config.sources.keys.contains_key(*key));
    let (shareable, local): (Vec<_>, Vec<_>) = missing.partition(|key| is_shareable(key));
    let adopt = format!("run `shopctl config adopt {id}`, and restart this node once it is ready");
    [(shareable, adopt.as_str()), (local, "complete this node's file before you start it")]
        .into_iter()
        .filter(|(keys, _)| !keys.is_empty())
        .map(|(keys, advice)| format!("node {id} sets {} only for itself: {advice}", keys.join(", ")))
        .collect()
}

#[cfg(test)]
mod tests {
    use clap::{Args, Command, FromArgMatches};

    use super::{Config, Inheritance, JoinArguments, settings, warnings};

    #[test]
    fn the_port_for_https_is_not_inherited_without_a_certificate() {
        let matches = JoinArguments::augment_args(Command::new("join"))
            .get_matches_from(["join", "a:1", "--token", "t"]);
        let arguments = JoinArguments::from_arg_matches(&matches).unwrap();
        let own = Config::default();
        let keys = |inheritance: &Inheritance| {
            Vec::from_iter(settings(&arguments, &own, inheritance).unwrap().into_iter().map(|(key, _)| key))
        };
        let mut inheritance = Inheritance::default();
        inheritance.model.listen = "0.0.0.0:443".parse().ok();
        inheritance.model.floating_addresses.push("192.0.2.1".into());
        assert_eq!(keys(&inheritance), ["http.listen", "floating.addresses"]);
        inheritance.model.own_keys.push("http.tls.certificate_file".into());
        assert_eq!(keys(&inheritance), ["floating.addresses"]);
        assert!(warnings(&own, &inheritance.model)[0].contains("http.tls.certificate_file"));
    }
}
