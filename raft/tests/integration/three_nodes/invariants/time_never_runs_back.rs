//! The time of the commands never decreases along the log, although the nodes' clocks differ by seconds.

use raft::Host;

use crate::three_nodes::journal::lines;

pub fn check(host: &Host) {
    let mut last = 0;
    for (index, line) in lines(host) {
        assert!(line.now_ms >= last, "at index {index}");
        last = line.now_ms;
    }
}
