//! Runs seeds of the simulation. Each gets a new process, because killed threads keep their memory.

use std::fs::File;
use std::num::NonZero;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Context, Result, anyhow};
use net::sim::{Link, Random};
use serde::{Deserialize, Serialize};
use tracing_subscriber::filter::{EnvFilter, FilterExt, filter_fn};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::prelude::*;

use crate::disk::Disks;
use crate::os;
use crate::platform::{Simulated, links};
use crate::scenario::{self, Counts, DestinationFault, Fault, Plan};

const FAULTS_PER_SEED: usize = 6;
/// One in this many seeds ends with two restores.
const SEEDS_PER_DISASTER: u64 = 3;
/// One in this many ends with a wrong year.
const SEEDS_PER_WRONG_YEAR: u64 = 5;
/// The planted bugs that only a restore reveals.
const BUGS_OF_RESTORES: [&str; 2] = ["archive-not-checked", "lost-charge-not-reported"];
/// The planted bugs that need a plan which few seeds draw. They always get their short plan.
const BUGS_OF_RARE_PLANS: [&str; 4] =
    ["claim-ignores-files", "membership-ignores-files", "ready-without-progress", "votes-ignore-distance"];
/// The planted bugs that only the connected services reveal.
const BUGS_OF_SERVICES: [&str; 3] =
    ["capture-without-stock", "label-bought-twice", "refund-after-key-lapsed"];
/// A seed takes seconds of CPU time, but may wait long for them at a low priority. It is checked this often, and ended if it
/// hangs or spins: if it has not run since the last check, or has used this much CPU time.
const REAL_LIMIT: Duration = Duration::from_secs(200);
/// Only one thread runs at a time, and the process is short. So one large heap saves system calls and page faults.
const ALLOCATOR: &str = "glibc.malloc.arena_max=1:glibc.malloc.top_pad=0x4000000:glibc.malloc.hugetlb=1:\
    glibc.malloc.mmap_threshold=0x2000000:glibc.malloc.trim_threshold=0x40000000:glibc.malloc.tcache_count=1000";
const DISKS: &str = "disks";

#[derive(Debug, Serialize, Deserialize)]
pub struct Report {
    pub counts: Counts,
    /// A hash of every switch of threads and of every datagram.
    pub trace: u64,
    pub simulated: Duration,
}

/// The report of a seed, or the promise that it has broken.
pub type Outcome = Result<Report, String>;

/// Runs jobs on all processors, until one returns `false`.
pub fn in_parallel<T>(
    jobs: impl Iterator<Item = T> + Send,
    run: impl Fn(T) -> Result<bool> + Sync,
) -> Result<()> {
    let jobs = Mutex::new(jobs);
    let goes_on = AtomicBool::new(true);
    let work = |processor| {
        os::pin(processor);
        while let Some(job) =
            jobs.lock().ok().and_then(|mut jobs| jobs.next()).filter(|_| goes_on.load(Ordering::Relaxed))
        {
            let result = run(job);
            goes_on.fetch_and(matches!(result, Ok(true)), Ordering::Relaxed);
            result?;
        }
        Ok(())
    };
    std::thread::scope(|scope| {
        let processors = std::thread::available_parallelism().map_or(1, NonZero::get);
        let workers: Vec<_> = (0..processors).map(|processor| scope.spawn(move || work(processor))).collect();
        workers
            .into_iter()
            .try_for_each(|worker| worker.join().map_err(|_| anyhow!("a worker has panicked"))?)
    })
}

/// Runs a seed in a new process. With a `log` filter, the nodes' logs go to standard error.
pub fn run(seed: u64, bug: Option<&str>, is_short: bool, log: Option<&str>) -> Result<Outcome> {
    let home = tempfile::Builder::new().prefix("shopnode-test-").tempdir()?;
    let _disks = Disks::mount(&home.path().join(DISKS), seed, UNIX_EPOCH + os::EPOCH)?;
    let output = home.path().join("output");
    let errors = home.path().join("errors");
    let mut command = Command::new("/proc/self/exe");
    command.args(["simulate", &seed.to_string()]).args(bug.into_iter().flat_map(|bug| ["--bug", bug]));
    command.args(is_short.then_some("--short"));
    command.current_dir(&home).env_clear().env("RUST_LOG", log.unwrap_or("off")).stdin(Stdio::null());
    // Nothing here uses the system's certificates, and each node would read all of them.
    command.env("SSL_CERT_FILE", "/dev/null");
    command.env("GLIBC_TUNABLES", ALLOCATOR);
    let stderr = if log.is_some() { Stdio::inherit() } else { File::create(&errors)?.into() };
    let mut child = command.stdout(File::create(&output)?).stderr(stderr).spawn()?;
    let mut checked = Instant::now();
    let mut used_before = Duration::ZERO;
    let status = loop {
        match child.try_wait()? {
            Some(status) => break status,
            None if checked.elapsed() > REAL_LIMIT => {
                let used = cpu_time(child.id())?;
                if used == used_before || used > REAL_LIMIT {
                    child.kill()?;
                }
                checked = Instant::now();
                used_before = used;
            }
            None => std::thread::sleep(Duration::from_millis(50)),
        }
    };
    if let Ok(outcome) = serde_json::from_slice(&std::fs::read(output)?) {
        return Ok(outcome);
    }
    let errors = std::fs::read_to_string(errors).unwrap_or_default();
    let last: Vec<&str> = errors.lines().rev().take(3).collect();
    Ok(Err(format!("the simulation has ended with {status}: {last:?}")))
}

/// Adds `utime` and `stime` of proc_pid_stat(5), which count hundredths of a second.
fn cpu_time(process: u32) -> Result<Duration> {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat"))?;
    let fields = stat.rsplit_once(')').context("the process has no name")?.1.split_whitespace();
    let ticks = fields.skip(11).take(2).map(str::parse::<u64>).sum::<Result<u64, _>>()?;
    Ok(Duration::from_millis(10 * ticks))
}

/// Is the main function of a seed's process, which starts in its home directory. Prints the outcome.
pub fn simulate(seed: u64, bug: Option<&str>, is_short: bool) -> Result<()> {
    anyhow::ensure!(bug.is_none() || cfg!(debug_assertions), "a release build has no planted bugs");
    os::end_with_parent();
    // Nodes tell each other paths, so those must be the same in every run.
    let home = Path::new("/proc/self/cwd");
    std::panic::set_hook(Box::new(|panic| {
        // `storage/src/sled.rs` catches this one.
        if !panic.location().is_some_and(|at| at.file().ends_with("/pagecache/logger.rs") && at.line() == 467)
        {
            conclude(&Err(format!("a thread {panic}")))
        }
    }));
    // Spans would cost time, and change the use of randomness with the filter.
    let filter = EnvFilter::from_default_env().and(filter_fn(|site| site.is_event()));
    let log = tracing_subscriber::fmt::layer().with_writer(std::io::stderr).with_ansi(false);
    tracing_subscriber::registry()
        .with(log.with_timer(place as fn(&mut Writer<'_>) -> _).with_filter(filter))
        .init();
    os::start(seed);
    // This thread has already seeded its hash maps from the real system.
    std::thread::scope(|scope| {
        let simulated = scope.spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let tasks = tokio::task::LocalSet::new();
            let counts = tasks.block_on(&runtime, play(seed, bug, is_short, home));
            let (trace, simulated) = os::with(|world| (world.trace(), world.now)).context("no simulation")?;
            conclude(
                &counts
                    .map(|counts| Report { counts, trace, simulated })
                    .map_err(|error| format!("{error:#}")),
            )
        });
        simulated.join().map_err(|_| anyhow!("the simulation has panicked"))?
    })
}

#[expect(clippy::disallowed_methods, reason = "the threads of the nodes never end")]
fn conclude(outcome: &Outcome) -> ! {
    println!("{}", serde_json::json!(outcome));
    std::process::exit(0)
}

/// Begins a log line with the true time and the machine.
fn place(line: &mut Writer<'_>) -> std::fmt::Result {
    let (now, machine) = os::with(|world| (world.now, world.machine())).unwrap_or_default();
    write!(line, "{:9.3} m{machine}", now.as_secs_f64())
}

fn connects(bug: Option<&str>) -> bool {
    bug.is_none_or(|bug| BUGS_OF_SERVICES.contains(&bug))
}

/// Returns a plan with only the nodes and faults that a planted bug needs.
fn short_plan(seed: u64, bug: Option<&str>) -> (Plan, Vec<Fault>) {
    use Fault::{
        Blackout, Crash, HangingDisk, LostMachine, NodeRemoved, OddWebhooks, PowerCut, Restart, SlowDisk,
    };
    let (nodes, faults, disaster) = match bug.unwrap_or_default() {
        "ack-before-fsync" => (1, vec![PowerCut; 2], None),
        "apply-reads-the-clock" | "revocation-not-checked" => (3, vec![Crash], None),
        "archive-not-checked" => (1, vec![Crash], Some(DestinationFault::PieceLost)),
        "claim-ignores-files" => (1, vec![Crash], Some(DestinationFault::Outrun)),
        "lost-charge-not-reported" => (1, vec![Crash], Some(DestinationFault::Away)),
        "membership-ignores-files" => (2, vec![NodeRemoved], None),
        "ready-without-progress" => (2, vec![Blackout, HangingDisk], None),
        // Few of the orders are refunded at the extension.
        "refund-after-key-lapsed" => (1, vec![OddWebhooks; 8], None),
        "unknown-reported-as-failed" => (3, [SlowDisk, Restart].repeat(3), None),
        "votes-ignore-distance" => (3, vec![LostMachine], None),
        _ => (1, vec![OddWebhooks, OddWebhooks, Crash], None),
    };
    (
        Plan {
            seed,
            disasters: Vec::from_iter(disaster),
            has_wrong_year: false,
            nodes,
            is_old: false,
            connects: connects(bug),
            heals_each: false,
            spared: None,
        },
        faults,
    )
}

fn full_plan(seed: u64, bug: Option<&str>, random: &mut Random) -> (Plan, Vec<Fault>) {
    // Consecutive seeds take turns, so that a few of them have every fault.
    let dealt = (0..2).map(|card| Fault::ALL[(2 * seed + card) as usize % Fault::ALL.len()]);
    let drawn = (2..FAULTS_PER_SEED).map(|_| Fault::ALL[random.below(Fault::ALL.len() as u64) as usize]);
    let mut faults: Vec<Fault> = dealt.chain(drawn).collect();
    faults.rotate_right(random.below(FAULTS_PER_SEED as u64) as usize);
    let nodes = [3, 1, 3, 2, 3, 5, 3, 4, 3, 1, 3][seed as usize % 11];
    let has_disasters = bug.map_or(seed % SEEDS_PER_DISASTER == 1, |bug| BUGS_OF_RESTORES.contains(&bug));
    let dealt_before = (seed / SEEDS_PER_DISASTER * 2) as usize % DestinationFault::ALL.len().pow(2);
    let disasters = DestinationFault::ALL
        .into_iter()
        .cycle()
        // Each round begins one further, so that every fault is sometimes the first, which meets several nodes.
        .skip(dealt_before + dealt_before / DestinationFault::ALL.len());
    let disasters = disasters.take(if has_disasters { 2 } else { 0 }).collect();
    (
        Plan {
            seed,
            disasters,
            has_wrong_year: bug.is_none() && seed % SEEDS_PER_WRONG_YEAR == 1,
            nodes,
            is_old: faults.contains(&Fault::Upgrade),
            connects: connects(bug),
            heals_each: false,
            spared: None,
        },
        faults,
    )
}

async fn play(seed: u64, bug: Option<&str>, is_short: bool, home: &Path) -> Result<Counts> {
    let mut random = Random::new(!seed);
    let is_short = is_short || bug.is_some_and(|bug| BUGS_OF_RARE_PLANS.contains(&bug));
    let (plan, faults) = if is_short { short_plan(seed, bug) } else { full_plan(seed, bug, &mut random) };
    let disks = Disks(home.join(DISKS));
    let mut faults = faults.into_iter();
    let links = match bug {
        Some("votes-ignore-distance") => links::uniform(Link::new(150, 5, 0)),
        Some(_) => links::uniform(Link::LAN),
        None => links::draw(&mut random),
    };
    eprintln!("the links of the first three machines: {:?}", &links[..3]);
    let platform = Simulated::new(disks.clone(), &links, &mut random)?;
    let next_fault = |_: &Counts| {
        // The bug waits until the shop is open, so that an invariant has to find it.
        bug.into_iter().for_each(storage::planted::plant);
        faults.next()
    };
    let mut counts = scenario::run(platform, disks, home, plan, next_fault).await?;
    os::with(|world| counts.extend(world.network.traffic.counts()));
    Ok(counts)
}
