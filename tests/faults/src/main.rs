//! Runs a shop through seeded faults, and checks its promises. See `docs/testing.md`.

mod disk;
mod invariants;
mod os;
mod platform;
mod providers;
mod scenario;
mod services;
mod simulation;
mod trade;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Mutex;
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Result, anyhow, bail, ensure};
use clap::{Args, Parser};
use net::sim::{Link, Random};
use shopnode_tests::disk::leave_the_machines_mounts;
use shopnode_tests::network::with_network;

use crate::disk::Disks;
use crate::platform::Real;
use crate::scenario::{Counts, DestinationFault, Fault, Plan};
use crate::simulation::in_parallel;

/// The planted bugs: the name, the invariants that may reveal it, and the seeds that this may take.
const BUGS: [(&str, &[&str], u64); 26] = [
    ("ack-before-fsync", &["no_write_lost", "fresh_reads", "digests_agree", "its disk is intact"], 10),
    ("apply-reads-the-clock", &["digests_agree", "no_gaps", "fresh_reads", "repeated_keys"], 10),
    ("archive-not-checked", &["claim_restorable"], 10),
    ("cancellation-not-refunded", &["money_conserved"], 10),
    ("capture-without-stock", &["captures_held"], 10),
    ("charge-under-new-key", &["one_charge"], 10),
    ("claim-ignores-files", &["files_readable"], 10),
    ("gift-card-not-credited", &["gift_cards_conserved"], 10),
    ("held-code-not-counted", &["codes_conserved"], 10),
    ("held-units-not-counted", &["limits_hold"], 10),
    ("key-applied-twice", &["repeated_keys"], 10),
    ("label-bought-twice", &["one_label"], 10),
    ("lost-charge-not-reported", &["charges_accounted"], 10),
    ("membership-ignores-files", &["files_readable"], 10),
    ("read-model-skips-changes", &["read_model_agrees"], 10),
    ("ready-without-progress", &["ready_sells"], 10),
    ("refund-after-key-lapsed", &["one_charge"], 10),
    ("refund-paid-twice", &["balance_kept"], 10),
    ("refund-under-new-key", &["one_charge"], 10),
    ("rejection-takes-a-number", &["no_gaps"], 10),
    ("revocation-not-checked", &["revocation_holds"], 10),
    ("stale-lease-read", &["fresh_reads"], 20),
    ("stock-not-checked", &["stock_conserved"], 10),
    ("unknown-reported-as-failed", &["no_write_lost"], 10),
    ("votes-ignore-distance", &["majority_sells"], 10),
    ("worker-ignores-fence", &["one_email"], 60),
];

/// Runs a shop through seeded faults, and checks its promises. Needs root.
#[derive(Parser)]
enum Command {
    /// Simulate many seeds
    Sim {
        /// The default is the fewest that are dealt every fault of the destination for backups
        #[arg(long, default_value_t = 14)]
        seeds: u64,
        /// The first seed
        #[arg(long, default_value_t = 0)]
        from: u64,
        /// Also run this many of them a second time, and compare the traces
        #[arg(long, default_value_t = 2)]
        twice: u64,
        #[arg(long)]
        bug: Option<String>,
    },
    /// Simulate one seed, and show its log
    Replay {
        seed: u64,
        #[arg(long)]
        bug: Option<String>,
        /// Use only the nodes and faults that the bug needs
        #[arg(long, requires = "bug")]
        short: bool,
        /// As telemetry.log_filter
        #[arg(long, default_value = "info,openraft=error")]
        log: String,
    },
    /// Check that the simulation finds each planted bug
    Planted {
        /// Try short runs first, and leave out the two that can take more than 10 seeds
        #[arg(long)]
        quick: bool,
    },
    /// Break the disks under real processes, and check the acknowledged orders after each fault
    Disk {
        #[arg(long, default_value_t = 5)]
        power_cuts: u64,
        #[command(flatten)]
        processes: Processes,
    },
    /// Cause overlapping faults of all kinds under real processes
    Chaos {
        #[arg(long, default_value_t = 5)]
        minutes: u64,
        #[command(flatten)]
        processes: Processes,
    },
    #[command(hide = true)]
    Simulate {
        seed: u64,
        #[arg(long)]
        bug: Option<String>,
        #[arg(long)]
        short: bool,
    },
}

#[derive(Args)]
struct Processes {
    /// Chooses the faults and the requests, but not their timing
    #[arg(long, default_value_t = 0)]
    seed: u64,
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=5))]
    nodes: u8,
    /// The binary to test (default: shopnode beside this program)
    #[arg(long)]
    program: Option<PathBuf>,
    /// Put the machines so far apart, on links with 20 Mbit/s and 1% loss
    #[arg(long, value_name = "MS")]
    round_trip: Option<u64>,
    /// Never end the first node, and check that its memory and descriptors level off
    #[arg(long)]
    spare_one: bool,
}

fn main() -> ExitCode {
    match execute() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("FAILED: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn execute() -> Result<()> {
    let command = Command::parse();
    if !matches!(command, Command::Simulate { .. }) {
        leave_the_machines_mounts()?;
    }
    match command {
        Command::Simulate { seed, bug, short } => simulation::simulate(seed, bug.as_deref(), short),
        Command::Sim { seeds, from, twice, bug } => simulate_many(from..from + seeds, twice, bug.as_deref()),
        Command::Replay { seed, bug, short, log } => {
            os::pin(0);
            let report = simulation::run(seed, bug.as_deref(), short, Some(&log))?
                .map_err(|failure| anyhow!(failure))?;
            println!("{report:?}");
            Ok(())
        }
        Command::Planted { quick } => find_planted_bugs(quick),
        Command::Disk { power_cuts, processes } => {
            // A single node has no peers to heal from.
            let kinds =
                Fault::OF_DISKS.iter().filter(|fault| processes.nodes >= 3 || **fault != Fault::FlippedBit);
            let is_over = |counts: &Counts| counts.get("power cut").is_some_and(|cuts| *cuts >= power_cuts);
            on_processes(&processes, &kinds.copied().collect::<Vec<_>>(), true, is_over)
        }
        Command::Chaos { minutes, processes } => {
            let end = Instant::now() + Duration::from_secs(60 * minutes);
            let kinds = Fault::ALL.into_iter().filter(|fault| !Fault::ONLY_SIMULATED.contains(fault));
            on_processes(&processes, &kinds.collect::<Vec<_>>(), false, |_| Instant::now() >= end)
        }
    }
}

fn replay_command(seed: u64, bug: Option<&str>) -> String {
    let program = std::env::args().next().unwrap_or_default();
    format!("{program} replay {seed}{}", bug.map(|bug| format!(" --bug {bug}")).unwrap_or_default())
}

fn simulate_many(seeds: std::ops::Range<u64>, twice: u64, bug: Option<&str>) -> Result<()> {
    let totals = Mutex::new(Counts::new());
    let began = Instant::now();
    let actions =
        trade::ACTIONS.into_iter().chain(trade::INCIDENTS).chain(trade::CONNECTED).map(|(action, _)| action);
    let datagrams = os::Traffic::default().counts().map(|(fate, _)| fate);
    let required: Vec<String> = Fault::ALL
        .map(Fault::name)
        .into_iter()
        .chain(DestinationFault::ALL.map(DestinationFault::name))
        .chain(actions.chain(trade::CONSEQUENCES).chain(trade::CONNECTED_RESULTS).map(str::to_owned))
        .chain(trade::UPLOADS.map(str::to_owned))
        .chain([trade::REVOCATION, scenario::REWIND].map(str::to_owned))
        .chain(scenario::OBSERVED.map(str::to_owned))
        .chain(datagrams)
        .collect();
    let simulate = |seed| {
        let mut outcome = simulation::run(seed, bug, false, None)?;

        if let Some(first) =
            outcome.as_ref().ok().filter(|_| seed < seeds.start + twice).map(|report| report.trace)
        {
            let is_same = |second: &simulation::Report| second.trace == first;
            outcome = simulation::run(seed, bug, false, None)?
                .ok()
                .filter(is_same)
                .ok_or("its second run differs".to_owned());
        }
        let counts = outcome.map_or_else(
            |failure| {
                println!("seed {seed} FAILED: {failure}\n  replay: {}", replay_command(seed, bug));
                Counts::from([("failed seed".to_owned(), 1)])
            },
            |report| {
                report
                    .counts
                    .into_iter()
                    .chain([("simulated second".to_owned(), report.simulated.as_secs())])
                    .collect()
            },
        );
        let mut totals = totals.lock().map_err(|_| anyhow!("a worker has panicked"))?;
        counts
            .into_iter()
            .chain([("seed".to_owned(), 1)])
            .for_each(|(what, count)| *totals.entry(what).or_default() += count);
        if totals["seed"] % 100 == 0 {
            eprintln!("{} seeds in {:.0?}", totals["seed"], began.elapsed());
        }
        Ok(true)
    };
    in_parallel(seeds.clone(), simulate)?;
    // Whether a fault has an effect depends on the code, so a few more seeds may have to make up for one.
    let is_incomplete = || totals.lock().is_ok_and(|totals| !missing(&totals, required.clone()).is_empty());
    in_parallel((seeds.end..seeds.end + Fault::ALL.len() as u64).take_while(|_| is_incomplete()), simulate)?;
    let totals = totals.into_inner()?;
    ensure!(
        !totals.contains_key("failed seed"),
        "{} of {} seeds have failed",
        totals["failed seed"],
        totals["seed"]
    );
    summarize(&totals, required)
}

/// Prints the counts. A run in which something never happened has not tested it, and fails.
fn summarize(counts: &Counts, required: Vec<String>) -> Result<()> {
    println!(
        "{}",
        counts.iter().map(|(what, count)| format!("{what}: {count}")).collect::<Vec<_>>().join(", ")
    );
    let missing = missing(counts, required);
    ensure!(missing.is_empty(), "the run is too short, because these never happened: {}", missing.join(", "));
    Ok(())
}

fn missing(counts: &Counts, mut required: Vec<String>) -> Vec<String> {
    required.extend(
        ["accepted webhook", "paid order", "read", "unknown outcome", "unsynced change"].map(str::to_owned),
    );
    required.retain(|what| counts.get(what).is_none_or(|count| *count == 0));
    required
}

fn find_planted_bugs(is_quick: bool) -> Result<()> {
    let (short_seeds, max_seeds) = if is_quick { (4, 10) } else { (0, u64::MAX) };
    // The slowest come first.
    in_parallel(BUGS.iter().rev(), |(bug, invariants, seeds)| {
        if *seeds > max_seeds {
            println!("{bug}: left out, because it can take {seeds} seeds");
            return Ok(true);
        }
        let short = (0..short_seeds).map(|seed| (seed, true));
        for (seed, is_short) in short.chain((0..*seeds).map(|seed| (seed, false))) {
            let failure = simulation::run(seed, Some(bug), is_short, None)?.err();
            if let Some(failure) =
                failure.filter(|failure| invariants.iter().any(|name| failure.contains(name)))
            {
                let (kind, most) = if is_short { ("short seed", short_seeds) } else { ("seed", *seeds) };
                println!("{bug}: found by {kind} {seed} of {most}: {failure:.150}");
                return Ok(true);
            }
        }
        bail!("{bug} was not found within {seeds} seeds")
    })
}

/// Deals the kinds of fault in shuffled rounds, until `is_over` and each has struck.
fn on_processes(
    options: &Processes,
    kinds: &[Fault],
    heals_each: bool,
    is_over: impl Fn(&Counts) -> bool,
) -> Result<()> {
    /// The attempts at faults that have not struck when the run is otherwise over.
    const EXTRA: usize = 40;
    ensure!(!options.spare_one || options.nodes >= 3, "--spare-one needs at least three nodes");
    let program = options
        .program
        .clone()
        .map_or_else(|| Ok(std::env::current_exe()?.with_file_name("shopnode")), std::fs::canonicalize)?;
    let mut home = tempfile::Builder::new().prefix("shopnode-test-").tempdir()?;
    let now = UNIX_EPOCH + Duration::from_micros(shopnode_base::clock::wall_us());
    let (disks, _session) = Disks::mount(&home.path().join("disks"), options.seed, now)?;
    let mut random = Random::new(!options.seed);
    let mut deck = Vec::new();
    let mut extra = 0..EXTRA;
    let next_fault = |counts: &Counts| {
        if is_over(counts) {
            let mut missing = kinds
                .iter()
                .filter(|fault| counts.get(&fault.name()).is_none_or(|count| *count == 0))
                .cycle();
            return missing.nth(extra.next()?).copied();
        }
        if deck.is_empty() {
            deck = kinds.to_vec();
        }
        Some(deck.swap_remove(random.below(deck.len() as u64) as usize))
    };
    let plan = Plan {
        seed: options.seed,
        nodes: options.nodes.into(),
        is_old: false,
        connects: false,
        heals_each,
        spared: options.spare_one.then_some(0),
        disasters: Vec::new(),
        has_wrong_year: false,
    };
    let result = with_network(|network| async {
        let platform = Real::new(&program, home.path(), disks.clone(), network)?;
        if let Some(round_trip_ms) = options.round_trip {
            platform.spread(Link::new(round_trip_ms, 20, 10), options.seed)?;
        }
        let counts = tokio::task::LocalSet::new()
            .run_until(scenario::run(platform, disks, home.path(), plan, next_fault))
            .await?;
        summarize(&counts, kinds.iter().map(|fault| fault.name()).collect())
    });
    home.disable_cleanup(result.is_err());
    let again = std::env::args().collect::<Vec<_>>().join(" ");
    result.map_err(|error| {
        anyhow!("{error:#}\nlogs: {}\nagain, with other timing: {again}", home.path().display())
    })
}
