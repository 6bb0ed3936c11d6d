//! A file is previewed, imported and undone, and a change is undone. Then the imports expire.

use shop::audit::UndoChange;
use shop::catalog::UpsertProducts;
use shop::cluster::RaiseActiveVersion;
use shop::ids::{ApiKeyId, JobId};
use shop::import::{AddItems, CreateImport, Item, Step, TrimImports, UndoStep};
use shop::job::{CreateJob, FinishJob, JobKind, JobStatus};
use shop::lease::{Fence, TakeLease};
use shop::{Actor, Command, Outcome, broker};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, content, fill, set_up};

fn creation(kind: JobKind, dry_run: bool, follows: Option<JobId>) -> CreateImport {
    let job = CreateJob { kind, node: 1, dry_run, total: 1 };
    CreateImport { job, name: Some("tea.csv".into()), options: "{}".into(), follows }
}

fn create(player: &mut Player, kind: JobKind, dry_run: bool, follows: Option<JobId>) -> JobId {
    match player.ok(creation(kind, dry_run, follows)) {
        Outcome::Broker(broker::Outcome::Job { id }) => id,
        other => panic!("{other:?}"),
    }
}

fn priced(amount: i64) -> Command {
    UpsertProducts { products: vec![content("sencha", amount)] }.into()
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.refused(creation(JobKind::ProductImport, true, None), "level_too_low");
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    player.sender = Some((Actor::ApiKey(ApiKeyId([1; 16])), None));
    let finish = |id| FinishJob { id, status: JobStatus::Completed, detail: None };

    let preview = create(&mut player, JobKind::ProductImport, true, None);
    let items = vec![(0, Item::Piece(b"SKU,Price".to_vec())), (0, Item::Preview("{}".into()))];
    player.ok(AddItems { id: preview, items });
    player.refused(creation(JobKind::ProductImport, false, Some(preview)), "conflict");
    player.ok(finish(preview));

    let id = create(&mut player, JobKind::ProductImport, false, Some(preview));
    player.ok(Step { id, command: Box::new(priced(1_500)), revisions: Vec::new() });
    player.ok(finish(id));
    create(&mut player, JobKind::ImportUndo, false, Some(id));
    player.ok(UndoStep { id, number: 0, commands: vec![priced(1_099)] });
    player.ok(UndoStep { id, number: 0, commands: vec![priced(1)] });
    player.ok(UndoChange { commands: vec![priced(1_500)] });

    player.ok(TakeLease { queue: "retention".into(), holder: 1, after_epoch: 0 });
    for days in [2, 0, 30] {
        player.now_ms += days * DAY_MILLIS;
        player.ok(TrimImports { fence: Fence { queue: "retention".into(), epoch: 1 } });
    }
    player.into_entries()
}
