//! `shopnode archive`: shows what a destination holds, with nothing but its passphrase.

use std::fmt::Write as _;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, bail, ensure};
use shop::{Timestamp, audit, tables};
use shopnode_backup::archive::{Contents, History, Plan, Point, Until};
use shopnode_backup::{BackupError, BackupStore, Bucket, Passphrase, RetryPolicy, Source};
use shopnode_base::config::{BucketUrl, SecretFile, Storage};
use shopnode_base::data_dir::make_directory;
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::compaction::segments::open_state;
use shopnode_restore::{report, with_code};
use storage::{Read, Span, View};
use tempfile::TempDir;
use tokio::signal::unix::{SignalKind, signal};

use super::arguments::{ArchiveArguments, BucketArguments};

#[derive(Debug, clap::Subcommand)]
pub enum Archive {
    /// List the shops, and the spans of time for which there are files
    List(ArchiveArguments),
    /// List what staff and API clients have changed, newest first, to find the moment before a mistake
    Audit {
        /// Leave out the changes after this time, such as 2027-01-31T13:05:00+01:00
        #[arg(long, value_name = "TIME")]
        until: Option<Timestamp>,
        /// The maximum number of changes
        #[arg(long, value_name = "N", default_value_t = 100)]
        limit: usize,
        #[command(flatten)]
        archive: ArchiveArguments,
    },
    /// Print the settings of the old nodes that differ from the defaults, with user info and queries in URLs masked
    Config(ArchiveArguments),
}

/// What `--from` names.
pub(super) enum Place {
    File(Source),
    Destination(Contents),
}

impl Archive {
    pub fn run(&self) -> Result<()> {
        let (Self::List(arguments) | Self::Config(arguments) | Self::Audit { archive: arguments, .. }) = self;
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().worker_threads(1).build()?;
        let _entered = runtime.enter();
        let passphrase = read_passphrase(&arguments.passphrase_file)?;
        let Place::Destination(contents) = open(&arguments.from, &arguments.bucket, &passphrase)? else {
            bail!(
                "--from {} is no directory or prefix: name the one that contains `archive`",
                arguments.from
            );
        };
        let wanted = arguments.timeline.as_deref();
        let plan = |until| choose(&contents, &passphrase, wanted, until);
        let text = match self {
            Self::List(_) => {
                let (text, has_read) = list(&contents, &passphrase, wanted)?;
                ensure!(has_read, "no timeline can be read\n{}", text.trim_end());
                text
            }
            Self::Audit { until, limit, .. } => read_state(
                &scratch_directory()?,
                &plan(until.map_or(Until::End, Until::Time))?,
                &passphrase,
                |view, _| changes(view, *limit),
            )?,
            Self::Config(_) => configurations(&contents, &plan(Until::End)?, &passphrase)?,
        };
        match std::io::stdout().write_all(text.as_bytes()) {
            Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(error.into()),
            _ => Ok(()),
        }
    }
}

pub(super) fn read_passphrase(files: &[PathBuf]) -> Result<Passphrase> {
    let mut all = Vec::new();
    for file in files {
        all.push(Passphrase::read(&SecretFile::new(file.to_string_lossy())).map_err(with_code)?);
    }
    let last = all.pop().context("--passphrase-file is missing")?;
    Ok(last.with_others(all))
}

/// Must be called in a runtime, and blocks.
pub(super) fn open(from: &str, bucket: &BucketArguments, passphrase: &Passphrase) -> Result<Place> {
    let store = if BucketUrl::is_meant(from) {
        let url: BucketUrl = from.parse().with_context(|| from.to_owned())?;
        let bucket = Bucket::open(&url, &bucket.settings(), RetryPolicy::Job).map_err(with_code)?;
        if let Some(object) = bucket.object() {
            return Ok(Place::File(Source::Object(object)));
        }
        BackupStore::bucket(bucket)
    } else if Path::new(from).is_dir() {
        BackupStore::existing_directory(from.as_ref())
    } else {
        return Ok(Place::File(Source::File(from.into())));
    };
    Contents::read(&store, passphrase).map(Place::Destination).map_err(with_code)
}

/// Finds the timeline with the point. If there are several shops, the error describes them.
pub(super) fn choose(
    contents: &Contents,
    passphrase: &Passphrase,
    wanted: Option<&str>,
    until: Until,
) -> Result<Plan> {
    match contents.plan(wanted, until) {
        Err(error @ BackupError::SeveralShops) => {
            Err(anyhow!("{}\n{}", with_code(error), list(contents, passphrase, None)?.0.trim_end()))
        }
        plan => plan.map_err(with_code),
    }
}

/// Describes each timeline. Also returns whether any of them could be read.
fn list(contents: &Contents, passphrase: &Passphrase, wanted: Option<&str>) -> Result<(String, bool)> {
    let scratch = scratch_directory()?;
    let mut text = String::new();
    let mut has_read = false;
    for (number, shop) in (1_usize..).zip(&contents.shops) {
        let shown = Vec::from_iter(
            shop.iter().rev().filter(|history| wanted.is_none_or(|name| history.timeline.name == name)),
        );
        if !shown.is_empty() {
            writeln!(text, "shop {number}")?;
        }
        for history in shown {
            let History { timeline, backups, .. } = history;
            let summary = read_state(&scratch, &history.plan(Until::End)?, passphrase, |view, point| {
                let name = shop::settings::settings(view)?.store_name;
                let orders = view.digests().table(tables::ORDERS).count;
                Ok(format!("{name:?}, orders: {orders}, read at {point}"))
            });
            has_read |= summary.is_ok();
            let summary = summary.unwrap_or_else(|error| format!("cannot be read: {error:#}"));
            writeln!(text, "  timeline {}\n    {summary}", timeline.name)?;
            let spans = timeline.spans(usize::MAX).map_err(with_code)?;
            for span in spans.iter().rev() {
                writeln!(text, "    files from {} to {}", span.from, span.to)?;
            }
            for (point, source) in backups {
                if !spans.iter().any(|span| (span.from.index..=span.to.index).contains(&point.index)) {
                    writeln!(text, "    a file at {point}: {source}")?;
                }
            }
        }
    }
    ensure!(!text.is_empty(), "--timeline names none of the timelines: leave it out to list them");
    writeln!(text, "spans come from file names: a file may be damaged, or need another passphrase")?;
    Ok((text, has_read))
}

fn changes(view: &View<'_>, limit: usize) -> Result<String> {
    let mut text = format!("{:>10}  {:24}  {:30}  {:28}  OBJECTS\n", "INDEX", "TIME", "ACTOR", "COMMAND");
    for record in view.scan::<audit::Trail>(Span::all().reversed()).take(limit) {
        let (index, entry) = record?;
        let at = entry.at.to_string();
        let actor = entry.actor.to_string();
        let first = entry.objects.first().cloned().unwrap_or_default();
        let more = if entry.records > 1 { format!(" ({} records)", entry.records) } else { String::new() };
        writeln!(
            text,
            "{index:>10}  {at:24}  {actor:30}  {:28}  {}{more}",
            entry.command,
            first.escape_debug()
        )?;
    }
    eprintln!("to undo a change and all after it, restore with --until-index and its index minus 1");
    eprintln!("add --republish if it hid or deleted products, pages or articles");
    eprintln!("this does not undo what erases data or takes a right away: a restore repeats such changes");
    Ok(text)
}

fn configurations(contents: &Contents, plan: &Plan, passphrase: &Passphrase) -> Result<String> {
    let name = &plan.timeline.name;
    let mut text = String::new();
    for history in contents.shops.iter().flatten().filter(|history| history.timeline.name == *name) {
        let nodes = history.keyring(passphrase).and_then(|keyring| history.timeline.configurations(&keyring));
        for (node, settings) in nodes.map_err(with_code)? {
            writeln!(text, "# node {node}\n{settings}")?;
        }
    }
    ensure!(!text.is_empty(), "timeline {name} has no settings: nodes archive them since release 0.4.0");
    Ok(text)
}

/// Restores as much of a point as the archive reaches into a temporary directory, and reads it.
fn read_state(
    scratch: &TempDir,
    plan: &Plan,
    passphrase: &Passphrase,
    read: impl FnOnce(&View<'_>, Point) -> Result<String>,
) -> Result<String> {
    let home = tempfile::tempdir_in(scratch.path())?;
    let store = Arc::new(open_state(&home.path().join("state"), &Storage::default())?);
    let mut progress = report::progress("replaying the log", plan.end.index);
    let point = match plan.restore_state(passphrase, store.clone(), None, &mut progress) {
        Err(BackupError::Incomplete { cause, last }) => {
            eprintln!("warning: {cause}");
            last
        }
        restored => restored.map_err(with_code)?.point,
    };
    read(&store.view().in_scope(STORE), point)
}

/// Creates a private directory for decrypted states. From then on, SIGINT and SIGTERM remove it and end the process, so a
/// command may create only one. Must be called in a runtime.
#[expect(
    clippy::disallowed_methods,
    reason = "the command only reads, and may be blocked on its destination"
)]
fn scratch_directory() -> Result<TempDir> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    // /tmp is often in memory, and too small.
    let parent = std::env::var_os("TMPDIR").unwrap_or_else(|| "/var/tmp".into());
    let scratch = tempfile::Builder::new().prefix("shopnode-archive-").tempdir_in(parent);
    let scratch = scratch.context("cannot create a temporary directory: set TMPDIR")?;
    let path = scratch.path().to_owned();
    make_directory(&path)?;
    tokio::spawn(async move {
        let code = tokio::select! {
            Some(()) = interrupt.recv() => 130,
            Some(()) = terminate.recv() => 143,
            else => return,
        };
        // The replay may add a file meanwhile.
        if (0..3).all(|_| std::fs::remove_dir_all(&path).is_err()) && path.exists() {
            eprintln!("warning: cannot remove the decrypted data in {}", path.display());
        }
        std::process::exit(code);
    });
    Ok(scratch)
}
