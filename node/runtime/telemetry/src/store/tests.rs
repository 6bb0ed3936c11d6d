use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use shopnode_base::config::Telemetry;

use super::{Condition, DAY_US, Found, Kind, Query, Store, Test, Wanted, block, lock, text_of};
use crate::Metrics;

/// A store without a thread: the test says when it writes.
pub struct Kept {
    pub store: Arc<Store>,
    home: tempfile::TempDir,
}

impl Kept {
    pub fn new(settings: &Telemetry) -> Kept {
        let home = tempfile::tempdir().unwrap();
        Kept { store: Store::new(home.path(), settings, Metrics::new().unwrap()).unwrap(), home }
    }

    pub fn find(&self, query: &Query) -> Found {
        self.write();
        self.store.search_until(query, Instant::now() + Duration::from_secs(600)).unwrap()
    }

    /// Returns one field of each record that is found.
    pub fn values(&self, query: &Query, field: &str) -> Vec<String> {
        let value =
            |record: &str| text_of(&serde_json::from_str::<Value>(record).unwrap()[field]).into_owned();
        self.find(query).records.iter().map(|(_, record)| value(record)).collect()
    }

    fn write(&self) {
        self.store.write_waiting(true, 0).unwrap();
    }

    fn log(&self, time_us: u64, message: &str) {
        self.store.append_object(Kind::Logs, time_us, &json!({"message": message}));
    }

    fn messages(&self) -> Vec<String> {
        self.values(&Query::newest(Kind::Logs, 10_000), "message")
    }

    fn files(&self) -> Vec<PathBuf> {
        fs::read_dir(self.home.path().join("telemetry/logs"))
            .unwrap()
            .map(|file| file.unwrap().path())
            .collect()
    }

    fn dropped(&self, reason: &str) -> u64 {
        self.store.metrics.telemetry.dropped.with_label_values(&["logs", reason]).get()
    }
}

fn small() -> Telemetry {
    Telemetry { keep_mb: 1, ..Telemetry::default() }
}

#[test]
fn a_search_finds_what_reading_all_records_finds() {
    let kept = Kept::new(&small());
    let mut random = StdRng::seed_from_u64(18);
    let mut all = Vec::new();
    for number in 0..5_000u64 {
        // As with spans, the order of writing is only roughly that of the times.
        let time_us = (number + random.random_range(0..300)) * 10_000 + number;
        let order = random.random_range(0..40);
        let took = random.random_range(0..100);
        let record =
            json!({"order": format!("ord_{order}"), "took": took, "sku": format!("6\" Pan {took}.\tB")});
        kept.store.append_object(Kind::Spans, time_us, &record);
        all.push((time_us, order, took));
        if random.random_ratio(1, 60) {
            kept.write();
        }
    }
    assert!(lock(&kept.store.segments[Kind::Spans as usize]).list().unwrap().len() > 1);
    all.sort_unstable();
    type Expected = fn(i32, i32) -> bool;
    let cases: [(Condition, Expected); 7] = [
        (Condition::equals("order", "ord_3"), |order, _| order == 3),
        (Condition { is_negated: true, ..Condition::equals("order", "ord_3") }, |order, _| order != 3),
        (Condition::equals("sku", "6\" Pan 7."), |_, took| took == 7),
        (Condition::equals("request_id", ""), |_, _| true),
        (Condition::mentions("6\" pAN 7."), |_, took| took == 7),
        (Condition::of("order", Test::Matches("_1.$".into())), |order, _| (10..20).contains(&order)),
        (Condition::of("took", Test::Between(5.0, 9.0)), |_, took| (5..=9).contains(&took)),
    ];
    for (condition, is_meant) in cases {
        let since_us = all[random.random_range(0..1_000)].0;
        let until_us = all[random.random_range(4_000..5_000)].0;
        let meant = all
            .iter()
            .filter(|(at, order, took)| (since_us..until_us).contains(at) && is_meant(*order, *took));
        let meant: Vec<u64> = meant.map(|(time_us, ..)| *time_us).collect();
        let find = |wanted| {
            kept.find(&Query {
                kind: Kind::Spans,
                since_us,
                until_us,
                conditions: vec![condition.clone()],
                wanted,
            })
        };
        let times = |wanted| find(wanted).records.into_iter().map(|(time_us, _)| time_us).collect::<Vec<_>>();
        assert_eq!(times(Wanted::Oldest(20)), meant[..20], "{condition:?}");
        assert!(times(Wanted::Newest(20)).iter().eq(meant.iter().rev().take(20)), "{condition:?}");
        let counts = find(Wanted::Counts { by: Vec::new(), step_us: u64::MAX }).counts;
        assert_eq!(counts[0].records, meant.len() as u64, "{condition:?}");
    }
    assert!(kept.store.search_until(&Query::newest(Kind::Spans, 1), Instant::now()).unwrap().is_cut);
}

#[test]
fn the_oldest_records_go_first_by_size_and_by_age() {
    let kept = Kept::new(&small());
    let mut random = StdRng::seed_from_u64(1);
    for number in 1..=300 {
        let noise: String = (0..128).map(|_| format!("{:032x}", random.random::<u128>())).collect();
        kept.log(number, &noise);
        kept.write();
        assert!(kept.files().iter().map(|file| fs::metadata(file).unwrap().len()).sum::<u64>() <= 1 << 19);
    }
    let left = kept.find(&Query::newest(Kind::Logs, 1_000)).records;
    assert!(
        left.len() > 100 && left.iter().map(|(time_us, _)| *time_us).eq((1..=300).rev().take(left.len()))
    );
    kept.store.write_waiting(true, 7 * DAY_US).unwrap();
    assert_eq!(kept.messages().len(), left.len());
    kept.store.write_waiting(true, 7 * DAY_US + 301).unwrap();
    kept.log(8 * DAY_US, "new");
    assert_eq!(kept.messages(), ["new"]);
}

#[test]
fn a_stuck_full_or_broken_disk_drops_and_counts() {
    let kept = Kept::new(&Telemetry::default());
    // The writer holds this lock while it waits for the disk.
    let stuck = lock(&kept.store.segments[Kind::Logs as usize]);
    (0..1_000).for_each(|number| kept.log(number, &"x".repeat(8_000)));
    drop(stuck);
    assert!(kept.dropped("flood") > 400);
    assert_eq!(kept.messages().len() as u64 + kept.dropped("flood"), 1_000);

    kept.log(1, "no room");
    kept.store.write_waiting(false, 0).unwrap();
    let directory = kept.home.path().join("telemetry");
    fs::remove_dir_all(&directory).unwrap();
    fs::write(&directory, "").unwrap();
    kept.log(2, "no directory");
    assert!(kept.store.write_waiting(true, 0).is_err());
    fs::remove_file(&directory).unwrap();
    kept.log(3, "well again");
    assert_eq!((kept.messages(), kept.dropped("disk")), (vec!["well again".to_owned()], 2));
}

#[test]
fn a_restart_keeps_all_but_a_damaged_end() {
    let damages: [fn(&mut Vec<u8>); 2] =
        [|bytes| bytes.truncate(bytes.len() - 1), |bytes| *bytes.iter_mut().nth_back(9).unwrap() ^= 1];
    for damage in damages {
        let mut kept = Kept::new(&small());
        for (time_us, message) in [(1, "whole"), (2, "damaged")] {
            kept.log(time_us, message);
            kept.write();
        }
        let mut bytes = fs::read(&kept.files()[0]).unwrap();
        damage(&mut bytes);
        fs::write(&kept.files()[0], bytes).unwrap();
        kept.store = Store::new(kept.home.path(), &small(), Metrics::new().unwrap()).unwrap();
        kept.log(3, "after");
        assert_eq!(kept.messages(), ["after", "whole"]);
    }
}

#[test]
fn the_bytes_of_a_block_never_change() {
    let bytes = block::encode(b"{\"time_us\":258,\"order\":\"ord_1\"}\n");
    let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    let head = "01 0201000000000000 0201000000000000 0a000000 22000000 20000000";
    let records = "f0117b2274696d655f7573223a3235382c226f72646572223a226f72645f31227d0a";
    assert_eq!(hex, format!("{head} 08802000004100040110 {records} bf1ee6d3").replace(' ', ""));
    let read = block::blocks(&bytes).next().unwrap();
    assert!(read.may_have("ord_1") && !read.may_have("ord_2"));
}

#[test]
fn a_text_is_sought_in_values_alone() {
    let kept = Kept::new(&small());
    for (time_us, message) in [(1043, "paid"), (2, "a message about 1043")] {
        kept.store.append_object(Kind::Logs, time_us, &json!({"time_us": time_us, "message": message}));
    }
    for text in ["message", "1043"] {
        let query = Query { conditions: vec![Condition::mentions(text)], ..Query::newest(Kind::Logs, 10) };
        assert_eq!(kept.values(&query, "message"), ["a message about 1043"]);
    }
}
