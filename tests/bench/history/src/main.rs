//! Writes shipped orders into the state of a stopped node, several times faster than its API takes them.
//!
//! The shop's own commands place, pay and ship each order, as a service client, so the audit trail records them. What would
//! have expired by now is left out: the commands have no idempotency keys, and their events are trimmed in the same commit.
//! No log has these commands, so the node must be the only one of its cluster.

#[path = "../../generator/words.rs"]
mod words;

use std::path::PathBuf;

use anyhow::{Result, anyhow, bail, ensure};
use clap::Parser;
use shop::broker::{self, TrimEvents};
use shop::command::Dedupe;
use shop::ids::{ClientId, RequestId};
use shop::lease::{AcquireLease, Fence, lease};
use shop::order::{self, FulfilOrder, LineRequest, Personal, PlaceOrder, Tracking, Wanted};
use shop::payment::{Choice, MarkPaid, Provider};
use shop::user::Address;
use shop::{Actor, Command, Currency, EntryInfo, Envelope, Outcome, Private, Shop};
use shopnode_base::clock::wall_us;
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::compaction::segments::open_state;
use storage::Txn;

use crate::words::{mixed, word, words};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const ORDERS_PER_COMMIT: usize = 64;
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// The orders are spread evenly between these ages. All are older than the retention of events.
const OLDEST_MILLIS: u64 = 85 * DAY_MILLIS;
const NEWEST_MILLIS: u64 = 35 * DAY_MILLIS;
/// The audit trail is keyed by log index, and the node's log never gets this far.
const FIRST_INDEX: u64 = 1 << 40;
const QUEUE: &str = "retention";

#[derive(Parser)]
#[command(about = "Writes shipped orders into the state of a stopped node")]
struct Cli {
    /// The node's directory `state`.
    #[arg(long)]
    state: PathBuf,
    #[arg(long)]
    orders: u64,
    /// The number of SKUs, named BENCH-0 and so on.
    #[arg(long, value_parser = clap::value_parser!(u64).range(3..))]
    skus: u64,
}

fn main() -> Result<()> {
    let Cli { state, orders, skus } = Cli::parse();
    let store = open_state(&state, &Default::default())?;
    ensure!(!store.wants_blocks(), "the node has not finished its first compaction: run it for longer");
    let active_version = raft::active_version(&store.view())?;
    let mut log = Log { shop: Shop::default(), index: FIRST_INDEX, random: 1, active_version };
    let now = wall_us() / 1_000;

    let mut tx = store.begin();
    log.apply(&mut tx, now, AcquireLease { queue: QUEUE.into(), holder: 1 })?;
    let fence = Fence { queue: QUEUE.into(), epoch: lease(&tx, QUEUE)?.map_or(0, |lease| lease.epoch) };
    store.commit(tx)?;

    for first in (0..orders).step_by(ORDERS_PER_COMMIT) {
        let mut tx = store.begin();
        for number in (first..orders).take(ORDERS_PER_COMMIT) {
            let at = now - OLDEST_MILLIS + (OLDEST_MILLIS - NEWEST_MILLIS) * number / orders;
            log.sell(&mut tx, at, skus)?;
            if (number + 1).is_multiple_of(500_000) {
                eprintln!("  {} orders, {} MB", number + 1, store.size_bytes()? >> 20);
            }
        }
        // At a time when the events of the catalogue, which come first, have expired too.
        let trim = TrimEvents { fence: fence.clone(), below: u64::MAX };
        while let Outcome::Broker(broker::Outcome::Trimmed { more: true, .. }) =
            log.apply(&mut tx, now + NEWEST_MILLIS, trim.clone())?
        {}
        store.commit(tx)?;
    }
    Ok(store.close()?)
}

/// Gives commands their indexes and seeds, as a leader does.
struct Log {
    shop: Shop,
    index: u64,
    random: u64,
    active_version: u32,
}

impl Log {
    fn sell(&mut self, tx: &mut Txn<'_>, at: u64, skus: u64) -> Result<()> {
        let place = purchase(&mut self.random, skus)?;
        let Outcome::Order(order::Outcome::Order(order, _)) = self.apply(tx, at, place)? else {
            bail!("placing an order returned no order");
        };
        self.apply(tx, at, MarkPaid { order })?;
        let number = mixed(&mut self.random).to_string();
        let tracking = Tracking { carrier: "DHL".into(), number, url: None };
        self.apply(tx, at, FulfilOrder { tracking: Some(tracking), ..FulfilOrder::new(order, Vec::new()) })
            .map(drop)
    }

    fn apply(&mut self, tx: &mut Txn<'_>, now_ms: u64, command: impl Into<Command>) -> Result<Outcome> {
        self.index += 1;
        let mut id = || {
            (u128::from(mixed(&mut self.random)) << 64 | u128::from(mixed(&mut self.random))).to_be_bytes()
        };
        let envelope = Envelope {
            store: STORE.0,
            request: RequestId(id()),
            actor: Actor::Client(ClientId([1; 16])),
            trace: None,
            dedupe: Dedupe::Idempotent,
            command: command.into(),
            address: None,
            tracestate: None,
            precondition: None,
            authority: None,
        };
        let entry = EntryInfo { index: self.index, now_ms, seed: id(), active_version: self.active_version };
        let reply = self.shop.apply_envelope(tx, &entry, &envelope)?;
        reply.result.map_err(|rejection| anyhow!("{}: {}", envelope.command.name(), rejection.detail))
    }
}

/// Returns an order of three lines, one from each third of the SKUs, for a buyer with a made-up name and address.
fn purchase(random: &mut u64, skus: u64) -> Result<PlaceOrder> {
    let line = |third| {
        let sku = format!("BENCH-{}", third * (skus / 3) + mixed(random) % (skus / 3)).parse()?;
        Ok(LineRequest { sku, quantity: 1, recipient: None, fields: Default::default() })
    };
    let lines = (0..3).map(line).collect::<Result<_>>()?;
    let name = words(random, 2, 100_000);
    let house = mixed(random) % 200;
    let email = format!("{}{house}@example.com", name.replace(' ', "."));
    let address = Address {
        name,
        line1: format!("{} {house}", word(random, 5_000)),
        line2: None,
        city: word(random, 3_000),
        region: None,
        postal_code: Some((30_000 + mixed(random) % 5_000).to_string()),
        country: "DE".into(),
        phone: None,
        company: None,
        district: None,
    };
    Ok(PlaceOrder {
        wanted: Wanted::Lines { currency: Currency::EUR, lines },
        owner: None,
        customer: None,
        personal: Private(Personal {
            email,
            shipping_address: Some(address),
            billing_address: None,
            phone: None,
            recipients: Default::default(),
            pickup_point: None,
            fields: None,
            details: Default::default(),
            internal: Default::default(),
        }),
        expected_total: None,
        payment: Some(Choice { provider: Provider::Manual, method: String::new(), capture: None }),
        checkout: Default::default(),
    })
}
