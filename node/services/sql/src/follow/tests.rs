use std::ops::ControlFlow;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rusqlite::Connection;
use shop::actor::Caller;
use shop::catalog::fixtures::{create, with_variants};
use shop::catalog::{Backorder, Content, DeleteProduct, Products, SkuRecord, Skus, Status, UpdateProduct};
use shop::ids::CustomerId;
use shop::order::testing::{Desk, lines, sku};
use shop::order::{CancelOrder, FulfilOrder, PlaceOrder, Tracking};
use shop::user::fixtures::create_customer;
use shop::user::{Address, EraseCustomer};
use shop::{Code, EntryInfo, Shop};
use storage::{MemoryEngine, Read, Store};
use tokio::sync::watch;

use crate::check::Report;
use crate::testing::{Bench, patience, put_index, replica};
use crate::{Error, Lane, Phase, ReadModel, Replica};

type Log = [(EntryInfo, Vec<u8>)];

/// A node that applies a log.
struct Node {
    store: Arc<Store>,
    shop: Shop,
    applied: usize,
}

impl Node {
    fn at(log: &Log, applied: usize) -> Node {
        let store = Arc::new(Store::open(Arc::new(MemoryEngine::new())).unwrap());
        let mut node = Node { store, shop: Shop::default(), applied: 0 };
        node.apply(log, applied);
        node
    }

    fn apply(&mut self, log: &Log, until: usize) {
        for entries in log[self.applied..until].chunks(3) {
            let mut txn = self.store.begin();
            for (entry, payload) in entries {
                self.shop.apply(&mut txn, entry, payload).unwrap();
            }
            self.applied += entries.len();
            put_index(&mut txn, self.applied as u64);
            self.store.commit(txn).unwrap();
        }
    }

    fn install(&mut self, other: &Node) {
        let mut incoming = self.store.receive().unwrap();
        let mut reader = other.store.export().unwrap().reader(&[]).unwrap();
        while let Some(frame) = reader.next_frame().unwrap() {
            incoming.push(&frame).unwrap();
        }
        let position = |txn: &mut storage::Txn<'_>| {
            put_index(txn, other.applied as u64);
            Ok(())
        };
        self.store.install(incoming.finish().unwrap(), position).unwrap();
        self.shop = Shop::default();
        self.applied = other.applied;
    }

    fn start(&self, directory: &Path) -> ReadModel {
        ReadModel::start(directory.join("sql"), replica(&self.store)).unwrap()
    }
}

async fn check(model: &ReadModel) -> Report {
    model.check(patience()).await.unwrap().run(|_| ControlFlow::Continue(())).await.unwrap()
}

/// Returns the number of rebuilds that the model needed to match the state.
async fn assert_matches(model: &ReadModel) -> u64 {
    let report = check(model).await;
    assert_eq!((report.examples, report.records), (vec![], report.total));
    model.status().rebuilds
}

fn order_of(customer: CustomerId, name: &str, wanted: &[(&str, u32)]) -> PlaceOrder {
    let mut order = PlaceOrder { customer: Some(customer), ..lines(wanted) };
    order.personal.0.email = format!("{name}@example.com");
    order.personal.0.shipping_address = Some(Address {
        name: format!("Ada {name}"),
        line1: format!("1 {name} Street"),
        city: "Berlin".into(),
        country: "DE".into(),
        ..Address::default()
    });
    order
}

fn delete_product(desk: &mut Desk, name: &str) {
    let Some(SkuRecord { product: id, .. }) = desk.harness.view().get::<Skus>(&sku(name)).unwrap() else {
        return;
    };
    let product = desk.harness.view().get::<Products>(&id).unwrap().unwrap();
    let content = Content { status: Status::Archived, ..product.content() };
    desk.harness.ok(UpdateProduct { id, if_revision: product.revision, content });
    desk.harness.ok(DeleteProduct { id, if_revision: None });
}

#[tokio::test]
async fn new_prices_do_not_make_the_other_rows_of_a_product_again() {
    let mut bench = Bench::new();
    let mut content = with_variants(4);
    content.variants.remove(1);
    content.slug = "wide".parse().unwrap();
    content.tags = vec!["green".into()];
    let (id, _) = create(&mut bench.desk.harness, content.clone());
    bench.catch_up().await;

    content.variants[1].prices[0].amount = 1;
    bench.desk.harness.ok(UpdateProduct { id, if_revision: 1, content: content.clone() });
    bench.catch_up().await;
    assert_matches(&bench.model).await;

    // Whoever compares this row repairs it.
    let db = crate::testing::connect(&bench.model.shared.file());
    db.execute_batch("UPDATE admin_product_tags SET tag = 'wrong' WHERE tag = 'green'").unwrap();
    content.variants[1].prices[0].amount = 2;
    bench.desk.harness.ok(UpdateProduct { id, if_revision: 2, content: content.clone() });
    bench.catch_up().await;
    assert_eq!(check(&bench.model).await.examples, [format!("admin_product_tags: the rows of {id} differ")]);

    content.variants[1].options = vec!["sack".into()];
    bench.desk.harness.ok(UpdateProduct { id, if_revision: 3, content });
    bench.catch_up().await;
    assert_matches(&bench.model).await;
}

/// Returns a log of random commands. Some are rejected.
fn history(random: &mut StdRng, steps: usize) -> Vec<(EntryInfo, Vec<u8>)> {
    let mut desk = Desk::new();
    let mut customers = vec![create_customer(&mut desk.harness, None, "first@example.com")];
    let mut orders = vec![desk.place(lines(&[("CUP-1", 1)]))];
    let mut skus = vec!["TEA-1".to_owned()];
    for step in 0..steps {
        let customer = *customers.choose(random).unwrap();
        let order = *orders.choose(random).unwrap();
        let name = skus.choose(random).unwrap().clone();
        match random.random_range(0..10) {
            0 => {
                skus.push(format!("NEW-{step}"));
                desk.sell(&skus[skus.len() - 1], 100, 20, Backorder::Refuse);
            }
            1 => delete_product(&mut desk, &name),
            2 => customers.push(create_customer(&mut desk.harness, None, &format!("{step}@example.com"))),
            3 => drop(desk.harness.run(EraseCustomer { id: customer, client: None, orders_after: None })),
            4 => drop(desk.harness.run(CancelOrder { order, caller: Caller::Staff })),
            5 => {
                let tracking = Some(Tracking { carrier: "DHL".into(), number: step.to_string(), url: None });
                drop(desk.harness.run(FulfilOrder { tracking, ..FulfilOrder::new(order, vec![(0, 1)]) }));
            }
            kind => {
                let placed = desk.try_place(order_of(customer, "Lovelace", &[(&name, 2), ("CUP-1", 1)]));
                orders.extend(placed.ok().inspect(|&order| {
                    if kind > 6 {
                        desk.pay(order)
                    }
                }));
            }
        }
    }
    desk.harness.log
}

#[tokio::test]
async fn every_row_equals_its_record_after_crashes_and_snapshots() {
    for seed in 0..6 {
        let mut random = StdRng::seed_from_u64(seed);
        let directory = tempfile::tempdir().unwrap();
        let log = history(&mut random, 100);
        let mut node = Node::at(&log, 0);
        let mut model = node.start(directory.path());
        while node.applied < log.len() {
            let before = node.applied;
            let next = log.len().min(node.applied + random.random_range(1..30));
            match random.random_range(0..5) {
                0 => node.install(&Node::at(&log, next)),
                // The state on disk may be older or newer than the rows.
                1 | 2 => {
                    node.apply(&log, next);
                    drop(model);
                    node = Node::at(&log, random.random_range(before.saturating_sub(20)..=next));
                    model = node.start(directory.path());
                    node.apply(&log, next);
                }
                _ => node.apply(&log, next),
            }
            if random.random_bool(0.6) || next == log.len() {
                assert_matches(&model).await;
            }
        }
    }
}

#[tokio::test]
async fn a_restart_rebuilds_only_an_unusable_file() {
    let log = history(&mut StdRng::seed_from_u64(1), 60);
    let directory = tempfile::tempdir().unwrap();
    let rebuilds = async |from, until| {
        let mut node = Node::at(&log, from);
        let model = node.start(directory.path());
        node.apply(&log, until);
        assert_matches(&model).await
    };
    assert_eq!(rebuilds(0, 40).await, 1, "the file is missing");
    assert_eq!(rebuilds(40, 50).await, 0, "it fits");
    assert_eq!(rebuilds(20, 60).await, 0, "it is ahead");
    assert_eq!(rebuilds(80, 80).await, 0, "it is behind");
    let file = directory.path().join("sql/shop.db");
    crate::testing::connect(&file).execute_batch("UPDATE position SET layout = 'other'").unwrap();
    assert_eq!(rebuilds(80, 80).await, 1, "it has another layout");
    std::fs::write(&file, [7; 8192]).unwrap();
    assert_eq!(rebuilds(80, 80).await, 1, "it is damaged");
}

#[tokio::test]
async fn missed_changes_deletions_and_erasures_are_caught_up_on() {
    let mut desk = Desk::new();
    let customer = create_customer(&mut desk.harness, None, "quixote@example.com");
    let order = desk.place(order_of(customer, "quixote", &[("CUP-1", 1)]));
    let skus = Vec::from_iter((0..20).map(|number| format!("NEW-{number}")));
    for name in &skus {
        desk.sell(name, 100, 20, Backorder::Refuse);
    }
    let before = desk.harness.log.len();
    desk.pay(order);
    desk.harness.ok(EraseCustomer { id: customer, client: None, orders_after: None });
    for name in skus.iter().filter(|name| name.as_str() != "NEW-10") {
        delete_product(&mut desk, name);
    }
    desk.place(lines(&[("TEA-1", 2)]));
    let log = desk.harness.log;
    for is_crash in [true, false] {
        let mut node = Node::at(&log, before);
        let later = Node::at(&log, log.len());
        let directory = tempfile::tempdir().unwrap();
        let mut model = node.start(directory.path());
        assert_eq!(assert_matches(&model).await, 1);
        if is_crash {
            drop(model);
            model = later.start(directory.path());
        } else {
            node.install(&later);
        }
        assert_eq!(assert_matches(&model).await, u64::from(!is_crash));
        assert!(model.is_ready());
        for file in std::fs::read_dir(directory.path().join("sql")).unwrap() {
            let bytes = std::fs::read(file.unwrap().path()).unwrap();
            assert!(!String::from_utf8_lossy(&bytes).contains("quixote"));
        }
    }
}

#[tokio::test]
async fn rows_that_are_behind_are_served_but_never_as_current() {
    let log = history(&mut StdRng::seed_from_u64(1), 60);
    let directory = tempfile::tempdir().unwrap();
    assert_matches(&Node::at(&log, 40).start(directory.path())).await;
    let in_a_rush = "UPDATE position SET newest = 70, digest = NULL";
    crate::testing::connect(&directory.path().join("sql/shop.db")).execute_batch(in_a_rush).unwrap();
    let mut node = Node::at(&log, 60);
    let model = node.start(directory.path());
    model.reach(40, patience()).await.unwrap();
    assert_eq!(model.snapshot(Lane::Quick, patience()).await.unwrap().index(), 40);
    let refused = model.reach(60, std::time::Instant::now()).await;
    assert!(matches!(refused, Err(Error::Rejected(why)) if why.code == Code::ReadModelUnavailable));
    node.apply(&log, 80);
    assert_eq!(assert_matches(&model).await, 0);
}

#[tokio::test]
async fn rows_that_are_ahead_of_the_state_do_not_go_back() {
    let log = history(&mut StdRng::seed_from_u64(2), 60);
    let directory = tempfile::tempdir().unwrap();
    let rows = async |model: &ReadModel| {
        let select = "SELECT sum(held + committed) || ' ' || (SELECT count(*) FROM orders) FROM stock";
        let read = |db: &mut Connection| Ok(db.query_one(select, [], |row| row.get::<_, String>(0))?);
        model.reach(80, patience()).await.unwrap();
        model.snapshot(Lane::Quick, patience()).await.unwrap().run(patience(), read).await.unwrap()
    };
    let expected = rows(&Node::at(&log, 80).start(directory.path())).await;
    let mut node = Node::at(&log, 10);
    let model = node.start(directory.path());
    node.apply(&log, 40);
    assert_eq!(rows(&model).await, expected);
    model.stop(patience().duration_since(std::time::Instant::now()));
    assert_eq!(rows(&model).await, expected);
}

#[tokio::test]
async fn a_check_finds_wrong_missing_and_stray_rows_but_not_changes() {
    let mut bench = Bench::new();
    let order = bench.desk.place(lines(&[("TEA-1", 2)]));
    bench.catch_up().await;
    let prepared = bench.model.check(patience()).await.unwrap();
    bench.desk.pay(order);
    delete_product(&mut bench.desk, "POT-1");
    let report = prepared.run(|_| ControlFlow::Continue(())).await.unwrap();
    assert!(report.changed > 2 && report.differences == 0, "{report:?}");

    bench.catch_up().await;
    let tamper = "UPDATE orders SET total = 1; DELETE FROM stock WHERE sku = 'TEA-1';
                  INSERT INTO categories (slug) VALUES ('stray')";
    crate::testing::connect(&bench.model.shared.file()).execute_batch(tamper).unwrap();
    let expected = [
        format!("orders: the rows of {order} differ"),
        format!("stock: the rows of TEA-1 {} differ", bench.desk.location),
        "categories: 1 rows belong to no record".to_owned(),
        "catalog_listings: 1 rows differ from the tables that they are derived from".to_owned(),
        "admin_sold_out: 1 rows differ from the tables that they are derived from".to_owned(),
        "stock_values: 2 rows differ from the tables that they are derived from".to_owned(),
        "admin_stock_skus: 1 rows differ from the tables that they are derived from".to_owned(),
        "admin_row_counts: 1 rows differ from the tables that they are derived from".to_owned(),
    ];
    assert_eq!(check(&bench.model).await.examples, expected);
}

#[tokio::test]
async fn an_erased_customer_is_in_no_byte_of_any_file() {
    let mut bench = Bench::new();
    let mut random = StdRng::seed_from_u64(3);
    // Enough rows, of different sizes and written in many batches, for SQLite to split, merge and move them.
    let mut customers = Vec::new();
    for number in 0..300 {
        let name: String = (0..random.random_range(12..60)).map(|_| random.random_range('a'..='z')).collect();
        let customer = create_customer(&mut bench.desk.harness, None, &format!("{name}@example.com"));
        let order = bench.desk.place(order_of(customer, &name, &[("CUP-1", 1)]));
        if number % 10 == 0 {
            bench.catch_up().await;
        }
        bench.desk.pay(order);
        customers.push((customer, name));
    }
    let directory = bench.directory.path().join("sql");
    let bytes = || {
        let files =
            std::fs::read_dir(&directory).unwrap().map(|file| std::fs::read(file.unwrap().path()).unwrap());
        String::from_utf8_lossy(&files.collect::<Vec<_>>().concat()).into_owned()
    };
    // A small group is deleted from the word indexes, and a large one has them built again.
    for group in [&customers[..50], &customers[50..150], &customers[150..200], &customers[200..]] {
        bench.catch_up().await;
        // The search index stores only the end of a word that starts like the one before.
        let stored = |bytes: String| group.iter().filter(|(_, name)| bytes.contains(&name[4..12])).count();
        assert_eq!(stored(bytes()), group.len());
        for (id, _) in group {
            bench.desk.harness.ok(EraseCustomer { id: *id, client: None, orders_after: None });
        }
        bench.catch_up().await;
        assert_eq!(stored(bytes()), 0);
    }
}

#[tokio::test]
async fn a_full_disk_fails_requests_until_there_is_room() {
    let desk = Desk::new();
    let directory = tempfile::tempdir().unwrap();
    let has_room = Arc::new(AtomicBool::new(false));
    let room = has_room.clone();
    let replica =
        Replica { has_room: Arc::new(move || room.load(Ordering::Relaxed)), ..replica(&desk.harness.store) };
    let model = ReadModel::start(directory.path().join("sql"), replica).unwrap();
    let refused = model.reach(0, patience()).await;
    assert!(matches!(refused, Err(Error::Rejected(why)) if why.code == Code::ReadModelUnavailable));
    has_room.store(true, Ordering::Relaxed);
    model.shared.status.subscribe().wait_for(|status| status.phase == Phase::Ready).await.unwrap();
    assert_matches(&model).await;
}

/// In a rush, a rebuild pauses between batches, and an upgrade gives up on one that shows no progress.
#[tokio::test]
async fn a_rebuild_shows_its_progress_before_its_first_flush() {
    let desk = Desk::new();
    let directory = tempfile::tempdir().unwrap();
    let status = Arc::new(OnceLock::<watch::Receiver<crate::Status>>::new());
    let shown = Arc::new(AtomicU64::new(0));
    let mut observed = replica(&desk.harness.store);
    // The rebuild looks at the disk before its scan, and reads the index after it.
    observed.has_room = Arc::new({
        let status = status.clone();
        move || {
            status.wait();
            true
        }
    });
    observed.index_of = Arc::new({
        let status = status.clone();
        let shown = shown.clone();
        move |_| {
            if let Some(status) = status.get()
                && let Phase::Rebuilding { done, .. } = status.borrow().phase
            {
                shown.store(done, Ordering::Relaxed);
            }
            Ok(0)
        }
    });
    let model = ReadModel::start(directory.path().join("sql"), observed).unwrap();
    status.set(model.shared.status.subscribe()).unwrap();
    let records = check(&model).await.total;
    assert!(records > 0);
    assert_eq!(shown.load(Ordering::Relaxed), records);
}

#[tokio::test]
async fn the_catalogue_can_be_searched_before_the_orders_are_rebuilt() {
    let mut desk = Desk::new();
    let directory = tempfile::tempdir().unwrap();
    for _ in 0..8 {
        desk.place(lines(&[("CUP-1", 1)]));
    }
    // The rebuild waits at each look at the disk: before the catalogue, and after it.
    let (go_on, gate) = std::sync::mpsc::channel();
    let gate = std::sync::Mutex::new(gate);
    let has_room =
        Arc::new(move || gate.lock().unwrap().recv_timeout(std::time::Duration::from_secs(60)).is_ok());
    let model =
        ReadModel::start(directory.path().join("sql"), Replica { has_room, ..replica(&desk.harness.store) })
            .unwrap();
    let listed = async |lane| {
        let count = |db: &mut Connection| {
            Ok(db.query_one("SELECT count(*) FROM catalog_listings", [], |row| row.get::<_, u32>(0))?)
        };
        model.snapshot(lane, patience()).await.ok()?.run(patience(), count).await.ok()
    };
    assert_eq!(listed(Lane::Catalog).await, None);
    go_on.send(()).unwrap();
    let mut status = model.shared.status.subscribe();
    status.wait_for(|status| status.catalog_index.is_some() || status.phase == Phase::Ready).await.unwrap();
    assert_eq!((listed(Lane::Catalog).await, listed(Lane::Quick).await), (Some(3), None));
    go_on.send(()).unwrap();
    assert_eq!(assert_matches(&model).await, 1);
    assert_eq!((listed(Lane::Catalog).await, listed(Lane::Quick).await), (Some(3), Some(3)));
    model.stop(std::time::Duration::ZERO);
    assert!(!model.shared.catalog_file().exists());
}

#[tokio::test]
async fn a_file_that_is_deleted_in_use_is_rebuilt() {
    let mut bench = Bench::new();
    bench.catch_up().await;
    // The follower is ready before it has opened its journal. After a change, it touches no file until the next one.
    bench.desk.place(lines(&[("CUP-1", 1)]));
    bench.catch_up().await;
    std::fs::remove_dir_all(bench.directory.path().join("sql")).unwrap();
    assert!(bench.model.snapshot(Lane::Long, patience()).await.is_err());
    bench.model.shared.status.subscribe().wait_for(|status| status.rebuilds == 2).await.unwrap();
    assert_matches(&bench.model).await;
}

#[tokio::test]
async fn unused_connections_are_closed() {
    let bench = Bench::new();
    bench.catch_up().await;
    let open = || bench.model.snapshot(Lane::Quick, patience());
    for snapshot in [open().await.unwrap(), open().await.unwrap()] {
        snapshot.run(patience(), |_| Ok(())).await.unwrap();
    }
    bench.model.shared.readers.free_unused(patience());
    assert_eq!(bench.model.shared.readers.idle().len(), 1);
}
