//! `shopnode restore`: finds the backup or the point that the arguments name, restores it, and prints the summary.

use anyhow::{Result, bail};
use shopnode_backup::Passphrase;
use shopnode_backup::archive::Until;
use shopnode_restore::{Origin, Restoring};
use tokio::task::block_in_place;

use crate::subcommands::archive::{self, Place};
use crate::subcommands::arguments::RestoreArguments;
use crate::subcommands::init;
use crate::subcommands::load_config::load_config;

/// Creates the data directory of the new cluster's first node.
///
/// # Errors
/// When the backup cannot be used, or the directory contains files already.
pub fn restore(arguments: &RestoreArguments) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().worker_threads(1).build()?;
    let text = init::configuration(&arguments.founding())?;
    let root = arguments.data.clone();
    let passphrase = archive::read_passphrase(&arguments.passphrase_file)?;
    let summary = runtime.block_on(async {
        let from = block_in_place(|| origin(arguments, &passphrase))?;
        Restoring {
            from,
            root,
            text,
            passphrase,
            is_rehearsal: arguments.rehearse,
            wants_key: arguments.new_admin_key,
            revives_revoked: arguments.revive_revoked,
            republishes: arguments.republish,
            ignores_running_shop: arguments.ignore_running_shop,
        }
        .run()
        .await
    })?;
    for line in &summary.lines {
        eprintln!("{line}");
    }
    if let Some(key) = &summary.admin_key {
        eprintln!("a new admin key follows; it is shown only once");
        println!("{key}");
    }
    if let Err(error) = load_config(Some(&arguments.data), None) {
        eprintln!("warning: the node cannot start yet, because {error}");
    }
    eprintln!("start the node with: shopnode run --data {}", arguments.data.display());
    Ok(())
}

/// Finds what the arguments name. Must be called in a runtime, and blocks.
fn origin(arguments: &RestoreArguments, passphrase: &Passphrase) -> Result<Origin> {
    let until = arguments.until.map(Until::Time).or(arguments.until_index.map(Until::Index));
    match archive::open(&arguments.from, &arguments.bucket, passphrase)? {
        Place::File(source) if until.is_some() || arguments.timeline.is_some() => {
            bail!("{source} is one backup: to choose a point, pass its directory or prefix to --from")
        }
        Place::File(source) => Ok(Origin::File { source, margin: arguments.margin }),
        Place::Destination(contents) => {
            let plan = archive::choose(
                &contents,
                passphrase,
                arguments.timeline.as_deref(),
                until.unwrap_or(Until::End),
            )?;
            Ok(Origin::Archive { plan: Box::new(plan), margin: arguments.margin })
        }
    }
}
