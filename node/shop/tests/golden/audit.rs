use std::net::IpAddr;

use shop::audit::{Change, Entry, Kept, Operation, Retention, SetRetention, TellOperation, TrimTrail};
use shop::ids::{RequestId, StaffId};
use shop::lease::Fence;
use shop::{Actor, Timestamp};

use crate::{check, command, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);

#[test]
fn audit() {
    let entry = Entry {
        at: AT,
        until: AT.plus_millis(1),
        actor: Actor::Staff(StaffId(sixteen(1))),
        request: RequestId(sixteen(2)),
        trace: Some(sixteen(3)),
        address: Some(IpAddr::from([192, 0, 2, 7])),
        command: "catalog.update_category".into(),
        commands: 1,
        records: 300,
        objects: vec!["categories/tea".into()],
    };
    let change = Change {
        table: 0x32,
        key: vec![1, 2],
        before: Kept::Record(vec![1, 3]),
        after: Kept::Omitted,
        private: vec!["email".into()],
    };
    let golden = vec![
        command(SetRetention { days: 400 }),
        command(TrimTrail { fence: Fence { queue: "retention".into(), epoch: 1 } }),
        command(TellOperation { operation: Operation::ConfirmClock, node: Some(300) }),
        value("Entry", &entry),
        value("Entry without address", &Entry { address: None, ..entry.clone() }),
        value("Change", &change),
        value("Change of a new record", &Change { before: Kept::Absent, ..change.clone() }),
        value("Retention", &Retention { days: 400, cut_up_to: 70_000, trimmed_until: None }),
        value("Retention after a trim", &Retention { days: 400, cut_up_to: 70_000, trimmed_until: Some(AT) }),
    ];
    check("audit", golden);
}
