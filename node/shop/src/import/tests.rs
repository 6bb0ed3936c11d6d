use storage::{Read, Span};

use super::{
    AddItems, CreateImport, IMPORT_KEPT_MILLIS, Imports, Item, Items, PREVIEW_KEPT_MILLIS, Part, Step,
    TrimImports, UndoStep, WrittenKey, queries,
};
use crate::catalog::UpsertProducts;
use crate::catalog::commands::fixtures::tea;
use crate::ids::JobId;
use crate::inventory::queries::stock_of;
use crate::inventory::{AdjustStock, CreateLocation, SetStock};
use crate::job::{CreateJob, FinishJob, JobKind, JobStatus};
use crate::lease::Fence;
use crate::testing::Harness;
use crate::{Code, Command, Outcome, broker, tables};

fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = 9;
    harness.ok(CreateLocation { name: "Main".into() });
    harness
}

fn creation(dry_run: bool, follows: Option<JobId>) -> CreateImport {
    let job = CreateJob { kind: JobKind::ProductImport, node: 1, dry_run, total: 1 };
    CreateImport { job, name: None, options: "{}".into(), follows }
}

fn create(harness: &mut Harness, dry_run: bool, follows: Option<JobId>) -> JobId {
    match harness.ok(creation(dry_run, follows)) {
        Outcome::Broker(broker::Outcome::Job { id }) => id,
        other => panic!("{other:?}"),
    }
}

fn step(id: JobId, command: impl Into<Command>) -> Step {
    Step { id, command: Box::new(command.into()), revisions: Vec::new() }
}

#[test]
fn a_step_keeps_a_product_that_has_changed_since_it_was_read() {
    let mut harness = harness();
    harness.active_version = 12;
    let id = create(&mut harness, false, None);
    let titled = |title: &str, revision: u64| {
        let mut content = tea("tea", "TEA-1");
        content.title = title.to_owned();
        Step { revisions: vec![revision], ..step(id, UpsertProducts { products: vec![content] }) }
    };
    harness.ok(titled("Tea", 0));
    for _ in 0..2 {
        harness.ok(titled("Sencha", 1));
    }
    for stale in [0, 1] {
        assert_eq!(harness.refused(titled("Matcha", stale)).code, Code::Conflict);
    }
}

#[test]
fn a_repeated_step_is_recorded_once_and_undone_once() {
    let mut harness = harness();
    let id = create(&mut harness, false, None);
    let sku = "TEA-1".parse().unwrap();
    for _ in 0..2 {
        harness.ok(step(id, UpsertProducts { products: vec![tea("tea", "TEA-1")] }));
        let sku = "TEA-1".parse().unwrap();
        harness.ok(step(id, SetStock { sku, location: None, on_hand: 7, if_on_hand: None }));
    }
    let items = queries::items(&harness.view(), id, Part::Changes, None, 10).unwrap().items;
    let table = |(_, item): &(u32, Item)| match item {
        Item::Written(written) if written.before.is_none() => written.table,
        other => panic!("{other:?}"),
    };
    let written: Vec<u8> = items.iter().map(table).collect();
    assert_eq!(written, [tables::CATEGORIES, tables::PRODUCTS, tables::STOCK]);

    let back = AdjustStock { sku: "TEA-1".parse().unwrap(), location: None, by: -3, reason: None };
    for _ in 0..2 {
        harness.ok(UndoStep { id, number: 2, commands: vec![back.clone().into()] });
    }
    assert_eq!(stock_of(&harness.view(), &sku).unwrap()[0].row.levels.on_hand, 4);
    assert_eq!(harness.refused(step(id, creation(false, None))).code, Code::InvalidValue);
}

#[test]
fn a_product_that_fills_more_than_half_a_record_is_imported_again() {
    let mut harness = harness();
    harness.active_version = 12;
    let id = create(&mut harness, false, None);
    for letter in ["a", "b"] {
        let mut content = tea("tea", "TEA-1");
        content.description = letter.repeat(600_000);
        harness.ok(step(id, UpsertProducts { products: vec![content] }));
    }
    let view = harness.view();
    let items = queries::items(&view, id, Part::Changes, None, 10).unwrap().items;
    let [_, (_, Item::Written(created)), (number, changed)] = items.as_slice() else { panic!("other items") };
    assert!(matches!(changed, Item::Written(written) if written.before == created.after));
    assert!(queries::item(&view, id, Part::Changes, *number).unwrap().as_ref() == Some(changed));
}

#[test]
fn the_key_of_a_write_is_read_without_its_records() {
    let mut harness = harness();
    let id = create(&mut harness, false, None);
    harness.ok(step(id, UpsertProducts { products: vec![tea("tea", "TEA-1"), tea("mate", "MATE-1")] }));
    let view = harness.view();
    let Some(Item::Written(written)) = queries::item(&view, id, Part::Changes, 1).unwrap() else {
        panic!("another item")
    };
    let keys = Vec::from_iter(queries::written_keys(&view, id, 1..2).map(Result::unwrap));
    assert_eq!(keys, [(1, Some(WrittenKey { table: written.table, key: written.key }))]);
}

#[test]
fn only_one_job_follows_another_unless_it_fails() {
    let mut harness = harness();
    let preview = create(&mut harness, true, None);
    assert_eq!(harness.refused(creation(false, Some(preview))).code, Code::Conflict);
    harness.ok(FinishJob { id: preview, status: JobStatus::Completed, detail: None });
    let first = create(&mut harness, false, Some(preview));
    assert_eq!(harness.refused(creation(false, Some(preview))).code, Code::Conflict);
    harness.ok(FinishJob { id: first, status: JobStatus::Failed, detail: None });
    let second = create(&mut harness, false, Some(preview));
    assert_eq!(queries::import(&harness.view(), preview).unwrap().unwrap().next, Some(second));
}

#[test]
fn a_preview_is_kept_for_a_day_and_an_import_for_30() {
    let mut harness = harness();
    harness.lease("retention");
    let import = create(&mut harness, false, None);
    let preview = create(&mut harness, true, None);
    harness.ok(AddItems { id: preview, items: (0..150).map(|at| (at, Item::Piece(vec![1]))).collect() });
    harness.ok(step(import, UpsertProducts { products: vec![tea("tea", "TEA-1")] }));
    let mut left_after = |millis| {
        harness.pass_millis(millis);
        for _ in 0..3 {
            harness.ok(TrimImports { fence: Fence { queue: "retention".into(), epoch: 1 } });
        }
        let view = harness.view();
        assert_eq!(queries::first_expired(&view, harness.now()).unwrap(), None);
        (view.scan::<Imports>(Span::all()).count(), view.scan::<Items>(Span::all()).count())
    };
    assert_eq!(left_after(0), (2, 152));
    assert_eq!(left_after(PREVIEW_KEPT_MILLIS), (1, 2));
    assert_eq!(left_after(IMPORT_KEPT_MILLIS), (0, 0));
}
