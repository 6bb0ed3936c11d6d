use shop::ids::{JobId, StaffId};
use shop::import::{Import, Item, Written};
use shop::job::JobError;
use shop::{Actor, Timestamp};

use crate::{check, sixteen, value};

#[test]
fn import() {
    let import = Import {
        actor: Actor::Staff(StaffId(sixteen(1))),
        name: Some("products.csv".into()),
        options: "{}".into(),
        expires_at: Timestamp::from_millis(1_795_359_600_500),
        next: Some(JobId(sixteen(2))),
        written: 300,
        left: 2,
    };
    let written = Written { table: 0x40, key: vec![1, 2], before: None, after: Some(vec![1, 3]) };
    let error = JobError { row: 300, column: "Price".into(), detail: "expected a number".into() };
    let golden = vec![
        value("Import", &import),
        value("Item of a file", &Item::Piece(vec![1, 200])),
        value("Item of a preview", &Item::Preview("{}".into())),
        value("Item of a change", &Item::Written(written)),
        value("Item of an error", &Item::Error(error)),
    ];
    check("import", golden);
}
