//! Gives an empty volume its node. The process may be killed at any point: the next start continues or starts over.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::net::ToSocketAddrs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use net::JoinError;
use shopnode_base::config::{Config, SHIPPED, SecretFileError, is_loopback, text_with};
use shopnode_base::data_dir::{DataDir, DataDirError, write_private};
use shopnode_base::node_info::node_name;
use shopnode_cluster::enrolment::address_check::ADDRESS_UNREACHABLE;
use shopnode_cluster::enrolment::token::JoinTokenText;

use super::environment::{Environment, Token};
use super::volume::Volume;
use crate::subcommands::arguments::{InitArguments, JoinArguments};
use crate::subcommands::errors::in_full;
use crate::subcommands::init::{self, summary};
use crate::subcommands::join::{Failed, Joined, enrol_here};

const RETRY_EVERY: Duration = Duration::from_secs(1);
/// The number of a name's addresses that one attempt tries.
const MAX_ADDRESSES: usize = 16;

pub fn create_or_join(volume: &Volume, environment: &Environment) -> Result<()> {
    let text = text_with(SHIPPED, &environment.settings()?).map_err(anyhow::Error::msg)?;
    let config = Config::parse(&text, Path::new("config.toml"), std::env::vars())?;
    let is_first = environment.first_node == Some(node_name(&config));
    match (&environment.join, &environment.token) {
        (Some(_), _) if is_first => create(volume, environment),
        (Some(peer), Some(token)) => join(volume, environment, &config, peer, token),
        (Some(_), None) => bail!(
            "SHOPNODE_JOIN needs SHOPNODE_JOIN_TOKEN or SHOPNODE_JOIN_TOKEN_FILE: create a token with `shopctl \
             token create`"
        ),
        (None, Some(_)) => bail!("a join token needs SHOPNODE_JOIN: set it to the cluster address of a node"),
        // The variables outlive the volume, so they cannot show that the shop is new.
        (None, None) if config.http.public_url.is_some() => bail!(
            "{} has no node: if the shop exists, mount its volume there or restore a backup; to create a shop, \
             run `shopnode container create` once in this container, with SHOPNODE_OWNER set",
            volume.0.display()
        ),
        (None, None) => create(volume, environment),
    }
}

/// Creates the shop in a directory that no node runs from, so that the next start can delete what a crash has left.
pub fn create(volume: &Volume, environment: &Environment) -> Result<()> {
    let node = volume.node();
    let unfinished = volume.0.join("node.unfinished");
    if node.read_dir().is_ok_and(|mut files| files.next().is_some()) {
        if let Err(error @ DataDirError::LostFormat(_)) = DataDir::open(&node) {
            return Err(error.into());
        }
        bail!(
            "{} has files but no complete node: to continue a join, set SHOPNODE_JOIN again; to create a shop, \
             move the directory away",
            node.display()
        );
    }
    if environment.owner.is_none() {
        bail!(
            "{} has no node: to create a shop, set SHOPNODE_OWNER to your email address; to join one, set \
             SHOPNODE_JOIN; if the shop exists, mount its volume there",
            volume.0.display()
        );
    }
    if unfinished.exists() {
        fs::remove_dir_all(&unfinished).with_context(|| format!("cannot remove {}", unfinished.display()))?;
    }
    let founded =
        init::create(&environment.arguments(unfinished.clone())).context("cannot create the shop")?;
    let link = founded.invitation.iter().map(|link| summary::owner(&founded.config, link));
    let password = founded.storefront_password.iter();
    let password =
        password.map(|text| format!("\nthe storefront's password until you open the shop: {text}\n"));
    // Logs are collected and widely read, so the secrets stay in the volume.
    write_private(&volume.welcome(), link.chain(password).collect::<String>().as_bytes())?;
    write_private(&volume.admin_key(), format!("{}\n", founded.admin_key).as_bytes())?;
    fs::rename(&unfinished, &node)
        .and_then(|()| File::open(&volume.0)?.sync_all())
        .with_context(|| format!("cannot move {} to {}", unfinished.display(), node.display()))?;
    eprintln!(
        "created the shop; for the owner's link, run in this container: cat {}",
        volume.welcome().display()
    );
    Ok(())
}

/// Joins, and waits for as long as the token or the cluster is missing: containers start in any order.
fn join(
    volume: &Volume,
    environment: &Environment,
    config: &Config,
    peer: &str,
    token: &Token,
) -> Result<()> {
    if config.cluster.is_unreachable() || !is_loopback(peer) && config.cluster.is_for_this_machine() {
        bail!(
            "the other nodes cannot reach this one: set SHOPNODE_CLUSTER__LISTEN to 0.0.0.0:7080, and \
             SHOPNODE_CLUSTER__ADVERTISE to the HOST:PORT that leads to that port"
        );
    }
    let arguments = environment.arguments(volume.node());
    let mut reported = String::new();
    loop {
        match attempt(&arguments, peer, token)? {
            Attempt::Joined(joined) => {
                eprintln!("joined {} as node {}", joined.cluster_name, joined.node);
                return Ok(());
            }
            Attempt::TooEarly(reason) if reason != reported => {
                eprintln!("waiting to join: {reason}");
                reported = reason;
            }
            Attempt::TooEarly(_) => {}
        }
        std::thread::sleep(RETRY_EVERY);
    }
}

enum Attempt {
    Joined(Joined),
    TooEarly(String),
}

fn attempt(arguments: &InitArguments, peer: &str, token: &Token) -> Result<Attempt> {
    let (variable, token) = match token {
        Token::Text(text) => ("SHOPNODE_JOIN_TOKEN", Ok(text.clone())),
        Token::File(file) => ("SHOPNODE_JOIN_TOKEN_FILE", file.read_line()),
    };
    let token = match token {
        Err(error) if is_not_written_yet(&error) => {
            return Ok(Attempt::TooEarly(format!("{variable}: {error}")));
        }
        read => read.context(variable)?,
    };
    token.parse::<JoinTokenText>().context(variable)?;
    let addresses = match peer.to_socket_addrs() {
        Ok(addresses) => addresses,
        Err(error) if error.kind() == ErrorKind::InvalidInput => {
            bail!("SHOPNODE_JOIN: expected HOST:PORT, such as 10.0.0.1:7080")
        }
        Err(error) => return Ok(Attempt::TooEarly(format!("{peer}: {error}"))),
    };
    // The name of a Kubernetes service has the address of every pod: also of this one, and of others that wait.
    let mut reasons = Vec::new();
    for address in addresses.take(MAX_ADDRESSES) {
        let joined = enrol_here(&JoinArguments {
            peer: address.to_string(),
            token: token.to_string(),
            data: arguments.data.clone(),
            http: arguments.http,
            cluster: None,
            zone: None,
            skip_address_check: false,
            https: arguments.https.clone(),
        });
        match joined {
            Err(error) if is_temporary(&error) => reasons.push(in_full(&error)),
            joined => return joined.map(Attempt::Joined),
        }
    }
    reasons.sort();
    Ok(Attempt::TooEarly(reasons.join("; ")))
}

fn is_not_written_yet(error: &SecretFileError) -> bool {
    match error {
        SecretFileError::Unreadable { source, .. } => source.kind() == ErrorKind::NotFound,
        other => matches!(other, SecretFileError::Shape { found: "empty", .. }),
    }
}

fn is_temporary(error: &anyhow::Error) -> bool {
    match error.downcast_ref::<Failed>() {
        Some(Failed::Exchange { source }) => {
            matches!(source, JoinError::Unreachable { .. } | JoinError::Busy { .. } | JoinError::Lost { .. })
        }
        // The name of a new pod takes a while to resolve.
        Some(Failed::Refused { code, .. }) => code == ADDRESS_UNREACHABLE,
        other => matches!(other, Some(Failed::Unavailable { .. })),
    }
}
