//! Every node's state has each acknowledged command at its acknowledged index, whatever has crashed since.

use raft::Host;

use crate::three_nodes::journal::line;

/// An acknowledgement that a client has received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acknowledged {
    pub index: u64,
    pub command: Vec<u8>,
}

pub fn check(host: &Host, acknowledged: &[Acknowledged]) {
    for ack in acknowledged {
        let found = line(host, ack.index).map(|line| line.command);
        assert_eq!(found.as_ref(), Some(&ack.command), "at index {}", ack.index);
    }
}
