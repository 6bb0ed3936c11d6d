//! `shopnode invite`: gives the owner a new link. It needs the stopped node's files instead of an API key, which is often
//! lost together with the link.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use net::Isolated;
use shop::staff::{ResetMember, by_email};
use shop::user::Scopes;
use shopnode_app::staff::invitation::Secret;
use shopnode_base::clock::{SystemClock, random};
use shopnode_base::config::Config;
use shopnode_base::data_dir::{DataDir, DataDirError};
use shopnode_base::exit_error::ExitError;
use shopnode_base::identity::Identity;
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::first_commands::run;
use shopnode_cluster::replica::{Replica, fresh_copy};
use shopnode_telemetry::Metrics;

use crate::node::unfinished_recovery;
use crate::node::upgrade::old_data::OldData;
use crate::subcommands::arguments::InviteArguments;
use crate::subcommands::directory_owner::become_owner;
use crate::subcommands::init::{first_commands, summary};
use crate::subcommands::load_config::load_config;

/// How long the node may take to apply its log: as long as at any start after a crash.
const READY_WITHIN: Duration = Duration::from_secs(600);
const VOTERS_WITHIN: Duration = Duration::from_secs(10);

/// Prints a new link for a staff member, or for a new owner.
///
/// # Errors
/// When the node runs, is not its cluster's only voter, or cannot be opened.
pub fn invite(arguments: &InviteArguments) -> Result<()> {
    become_owner(&arguments.data)?;
    let (root, config) = load_config(Some(&arguments.data), arguments.config.as_deref())?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().worker_threads(1).build()?;
    let secret = runtime.block_on(within(&root, &config, &arguments.email))?;
    println!("{}", secret.link(&summary::link_base(&config)));
    eprintln!(
        "the link works once, for 7 days; start the node with: {}",
        summary::start_command(&root, &config)
    );
    if let Some(advice) = summary::advice(&config) {
        eprintln!("{advice}");
    }
    Ok(())
}

async fn within(root: &Path, config: &Config, email: &str) -> Result<Secret> {
    let with_key = format!("`shopctl staff reset {email}` with an API key");
    let directory = match DataDir::open(root) {
        Err(error @ DataDirError::InUse(_)) => {
            let text =
                format!("another process uses {}: stop the node first, or run {with_key}", root.display());
            bail!(ExitError { code: error.code(), text })
        }
        opened => opened?,
    };
    unfinished_recovery::check(root)?;
    ensure!(!fresh_copy::is_requested(root), "this node waits for a copy of the state: run {with_key}");
    let identity = Identity::load(root)?;
    let metrics = Metrics::new()?;
    let store = Replica::open_store(config, &directory).await?;
    ensure!(
        OldData::of(&store, identity.node)?.is_none(),
        "the data in {} is not upgraded yet: start the node, stop it once it is ready, and run this command again",
        root.display()
    );
    let clock = SystemClock::start();
    let transport = Arc::new(Isolated);
    let replica =
        Replica::start(store, config, &identity, &directory, transport, clock, Arc::new(clock), &metrics)
            .await?;
    let invited = async {
        ensure!(
            voters(&replica).await == [identity.node],
            "this node cannot change the shop without other nodes: start it, and run {with_key}"
        );
        replica.ready(READY_WITHIN).await?;
        // The link expires by this clock, however long the shop was off.
        replica.host.confirm_clock();
        submit(&replica, email).await
    };
    let invited = invited.await;
    replica.close().await;
    invited
}

/// Returns the voters, which raft reports a moment after its start. A node that has joined and never run knows none.
async fn voters(replica: &Replica) -> Vec<u64> {
    let deadline = Instant::now() + VOTERS_WITHIN;
    while replica.host.status().members.is_empty() && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    replica.host.status().members.iter().filter(|member| member.voter).map(|member| member.id).collect()
}

async fn submit(replica: &Replica, email: &str) -> Result<Secret> {
    let found = by_email(&replica.store.view().in_scope(STORE), email)?;
    let Some((id, _)) = found else {
        let secret = first_commands::invite_owner(&replica.proposer, email).await?;
        eprintln!("invited {email} as a new owner");
        return Ok(secret);
    };
    let secret = Secret::from(random::<32>()?);
    let reset = ResetMember { by: Scopes::EVERY, id, secret_sha256: secret.sha256(), mail: None };
    run(&replica.proposer, reset).await?;
    eprintln!("invited {email} again; earlier links and sessions no longer work");
    Ok(secret)
}
