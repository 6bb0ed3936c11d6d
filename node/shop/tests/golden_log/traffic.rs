//! From active version 12, nodes commit their counts of traffic.

use shop::cluster::RaiseActiveVersion;
use shop::traffic::{RecordTraffic, TrafficDay, TrafficDays};
use storage::{Read, Span};

use crate::Entry;
use crate::script::{Player, fill, set_up};

const DAY: &str = "2099-01-01";

fn record(day: &str, counters: u64, visits: u64) -> RecordTraffic {
    let totals = TrafficDay([("ad\t\t".to_owned(), [visits, 0, 0, 0])].into());
    RecordTraffic { day: day.to_owned(), counters, totals }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=12 {
        player.refused(record(DAY, 1, 1), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.6.0".into() });
    }
    // The next command deletes this day.
    player.ok(record("2001-01-01", 1, 9));
    for (counters, visits) in [(1, 2), (1, 5), (1, 5), (1, 3), (2, 1)] {
        player.ok(record(DAY, counters, visits));
    }
    let stored = player.view().scan::<TrafficDays>(Span::all()).collect::<Result<Vec<_>, _>>();
    let expected = [record(DAY, 1, 5), record(DAY, 2, 1)].map(|it| ((it.day, it.counters), it.totals));
    assert_eq!(stored.expect("the table"), expected);
    player.into_entries()
}
