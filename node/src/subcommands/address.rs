//! `shopnode address`: the privileged service that puts the floating addresses on this machine's interfaces.
//!
//! It takes addresses, interface and command only from the configuration file. Its node tells it nothing but a duration.
//! It never opens the data directory, and reads nothing from the network.

mod announce;
mod command;
mod interfaces;
mod netlink;

use std::fs::{self, Permissions};
use std::future::pending;
use std::os::unix::fs::{FileTypeExt, PermissionsExt};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use shopnode_base::config::{ConfigFile, Floating};
use shopnode_cluster::floating::service::{self, Report};
use tokio::net::UnixListener;
use tokio::time::{Instant, sleep_until};
use tokio_util::task::AbortOnDropHandle;

use self::command::MoveCommand;
use self::interfaces::Interfaces;
use crate::node::service_manager::ServiceManager;
use crate::node::shutdown::Shutdown;

/// How long the service still responds after SIGTERM. Its node learns of the removal, so a successor need not wait.
const STOP_DELAY: Duration = Duration::from_millis(600);
/// Announcements are repeated, because they can be lost, and a paused machine may have answered for the address since.
const ANNOUNCE_EVERY: Duration = Duration::from_secs(2);
/// How long the machine counts as unable after the kernel has refused an address. Another node takes over meanwhile.
const RETRY_AFTER: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub struct AddressArguments {
    /// The node's configuration file
    #[arg(long, value_name = "FILE", default_value = "/etc/shopnode/shopnode.toml")]
    config: PathBuf,
}

/// Serves the node until SIGTERM or SIGINT.
///
/// # Errors
/// When the configuration is invalid, or the socket cannot be used.
pub fn address(arguments: &AddressArguments) -> Result<()> {
    let config = ConfigFile::load(&arguments.config, std::env::vars())?.local()?;
    let _logs = shopnode_telemetry::install(&config.telemetry, None)?;
    if !config.floating.is_on() {
        tracing::info!("nothing to do: neither floating.addresses nor floating.command is set");
        return Ok(());
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(serve(config.floating))
}

async fn serve(settings: Floating) -> Result<()> {
    let listener = listen(&settings.socket)
        .with_context(|| format!("cannot listen on {} (floating.socket)", settings.socket.display()))?;
    let shutdown = Shutdown::new();
    shutdown.on_signals(STOP_DELAY).context("cannot listen for signals")?;
    if let Some(manager) = ServiceManager::of_process() {
        tokio::spawn(async move { manager.live(|| true).await });
    }
    let command = MoveCommand::new(&settings);
    let mut machine = Machine { settings, command, shutdown, tenure: None, refusal: None };
    while !machine.shutdown.has_begun() {
        let accepted = tokio::select! {
            accepted = listener.accept() => Some(accepted.context("cannot accept the node's connection")?.0),
            () = machine.expired() => None,
            () = machine.shutdown.begun() => None,
        };
        let Some(stream) = accepted else {
            machine.release();
            continue;
        };
        if let Err(error) = service::respond(stream, |until| machine.hold_until(until)).await {
            tracing::debug!(%error, "the node did not finish a request");
        }
    }
    machine.release();
    Ok(())
}

fn listen(path: &Path) -> Result<UnixListener> {
    if fs::symlink_metadata(path).is_ok_and(|file| file.file_type().is_socket()) {
        ensure!(UnixStream::connect(path).is_err(), "the service is already running");
        fs::remove_file(path)?;
    }
    let listener = UnixListener::bind(path)?;
    // The node's user is in this service's group.
    fs::set_permissions(path, Permissions::from_mode(0o660))?;
    Ok(listener)
}

struct Machine {
    settings: Floating,
    command: MoveCommand,
    shutdown: Shutdown,
    tenure: Option<Tenure>,
    /// When and why the addresses last could not be held.
    refusal: Option<(Instant, String)>,
}

/// An uninterrupted time in which this machine holds the addresses.
struct Tenure {
    until: Instant,
    announce_at: Instant,
    _command: AbortOnDropHandle<()>,
}

impl Machine {
    fn hold_until(&mut self, until: Instant) -> Report {
        if Instant::now() < until && !self.shutdown.is_announced() {
            match self.hold(until) {
                Ok(()) => return Report { command_error: self.command.error(), ..Report::default() },
                Err(error) => {
                    let error = format!("{error:#}");
                    tracing::error!(error, "cannot hold the floating address");
                    self.refusal = Some((Instant::now(), error));
                }
            }
        }
        self.release()
    }

    fn hold(&mut self, until: Instant) -> Result<()> {
        let interfaces = Interfaces::read()?;
        let places = interfaces.place(&self.settings)?;
        for (address, link) in &places {
            // The kernel counts whole seconds. With less left, the address keeps its earlier lifetime.
            let lifetime_s = until.saturating_duration_since(Instant::now()).as_secs() as u32;
            if lifetime_s > 0 {
                netlink::add(*address, link.index, lifetime_s)
                    .with_context(|| format!("cannot add {address} to {}", link.name))?;
            }
        }
        let now = Instant::now();
        self.tenure.take_if(|tenure| tenure.until <= now);
        if until <= now {
            // This process was paused, and another machine may have the addresses by now.
            return Interfaces::read()?.remove(&self.settings);
        }
        let tenure = self.tenure.get_or_insert_with(|| {
            tracing::info!(addresses = ?self.settings.addresses, "holding the floating address");
            Tenure { until, announce_at: now, _command: self.command.start() }
        });
        tenure.until = until;
        if tenure.announce_at <= now {
            tenure.announce_at = now + ANNOUNCE_EVERY;
            for (address, link) in places {
                // Neighbours still find the address when their caches expire.
                if let Err(error) = announce::announce(address, link) {
                    tracing::warn!(%error, %address, "cannot announce the floating address");
                }
            }
        }
        Ok(())
    }

    /// Removes the addresses, and checks whether this machine could hold them.
    fn release(&mut self) -> Report {
        if self.tenure.take().is_some() {
            tracing::info!("releasing the floating address");
        }
        let removed = Interfaces::read().and_then(|found| found.remove(&self.settings).map(|()| found));
        let is_released = removed.is_ok();
        let checked = removed.and_then(|interfaces| {
            ensure!(!self.shutdown.is_announced(), "shopnode-address is stopping");
            interfaces.place(&self.settings).map(drop)
        });
        let refusal = self.refusal.clone().filter(|(at, _)| at.elapsed() < RETRY_AFTER).map(|(_, why)| why);
        let problem = checked.err().map(|error| format!("{error:#}")).or(refusal);
        Report { is_released, problem, command_error: self.command.error() }
    }

    async fn expired(&self) {
        match &self.tenure {
            Some(tenure) => sleep_until(tenure.until).await,
            None => pending().await,
        }
    }
}
