//! Tests what the old and the new passphrase open of an archive that spans a change.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use raft::Position;
use shop::cluster::{ChangeSharedConfig, shared_config};
use shop::{Actor, Timestamp};
use shopnode_backup::archive::{ArchiveWriter, Contents, Inventory, MAX_SEGMENT_BYTES, Restored, Until};
use shopnode_backup::{BackupError, BackupService, BackupStore, PASSPHRASE_SETTING, RetryPolicy, Source};
use shopnode_base::config::shared::{Edit, changes};
use shopnode_base::config::{Config, SHIPPED, SecretFile};
use shopnode_base::data_dir::write_private;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::Replica;
use storage::{BlobHash, BlobStore, MemoryEngine, Store, View};
use tokio::task::block_in_place;

use crate::tests::{category, open, passphrase};
use crate::unknown::Unknown;
use crate::{Origin, Restoring};

const OLD: &str = "correct horse battery";
const NEW: &str = "another long passphrase";

async fn store_passphrase(replica: &Replica, seal: &SealKey, text: &str) {
    let stored = shared_config(&replica.store.view().in_scope(STORE)).unwrap();
    let edits = BTreeMap::from([(PASSPHRASE_SETTING, Edit::Secret(text.as_bytes()))]);
    let command = ChangeSharedConfig { if_revision: None, changes: changes(&stored, &edits, seal).unwrap() };
    replica.proposer.run(Actor::System, command.into()).await.unwrap().result.unwrap();
}

fn back_up(writer: &ArchiveWriter, replica: &Replica, files: &BlobStore) -> u64 {
    let images = Vec::from_iter(writer.images().unwrap());
    let now = Timestamp::from_millis(0);
    writer.add_backup(&replica.store, images, (files, &|_| Ok(None)), now, || true).unwrap().index
}

/// Changes the shop, archives the log after the index `archived`, and returns its new end.
async fn go_on(writer: &ArchiveWriter, replica: &Replica, archived: u64) -> u64 {
    replica.proposer.run(Actor::System, category(&format!("tea-{archived}"))).await.unwrap().result.unwrap();
    let position = Position::of(&replica.store.view()).unwrap();
    let entries = block_in_place(|| replica.host.read_log(archived + 1..=position.index, MAX_SEGMENT_BYTES));
    writer.add_segment(1, entries.unwrap().unwrap(), position, &[]).unwrap().0.index
}

fn restore(destination: &Path, text: &str, until: Until) -> Result<Restored, BackupError> {
    let passphrase = passphrase(text);
    let plan =
        Contents::read(&BackupStore::existing_directory(destination), &passphrase)?.plan(None, until)?;
    let store = Arc::new(Store::open(Arc::new(MemoryEngine::new())).unwrap());
    block_in_place(|| plan.restore(&passphrase, store, None, &mut |_| true))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_old_passphrase_opens_nothing_after_its_change_and_the_new_one_everything() {
    let home = tempfile::tempdir().unwrap();
    let destination = home.path().join("backups");
    let (directory, replica) = open(&home.path().join("old")).await;
    let seal = Arc::new(SealKey::create(&directory.secrets()).unwrap());
    let files = BlobStore::open(&directory.files()).unwrap();
    replica.raise_offline(shop::VERSIONS.most).await.unwrap();
    store_passphrase(&replica, &seal, OLD).await;
    let mut config = Config::default();
    let stored = shared_config(&replica.store.view().in_scope(STORE)).unwrap();
    config.backup.passphrase_file = SecretFile::stored(PASSPHRASE_SETTING, &stored, &seal);
    config.backup.directory = Some(destination.display().to_string());
    config.backup.has_test_keys = true;
    let start = || {
        let service =
            BackupService::new(&config, directory.root(), seal.clone(), "ab".to_owned(), 1).unwrap();
        let service = Arc::new(service.of_node(replica.store.clone(), &directory.secrets()));
        ArchiveWriter::open(&service, "ab", RetryPolicy::Request, Inventory::default()).unwrap()
    };

    let writer = start();
    writer.add_image(BlobHash::of(b"image"), b"image".to_vec()).unwrap();
    let first_backup = back_up(&writer, &replica, &files);
    let before = go_on(&writer, &replica, first_backup).await;
    // The entry with the new passphrase is archived before any restart.
    store_passphrase(&replica, &seal, NEW).await;
    let after = go_on(&writer, &replica, before).await;
    let restarted = start();
    assert_eq!(restarted.survey().unwrap().backup, None);
    back_up(&restarted, &replica, &files);
    let end = go_on(&restarted, &replica, after).await;
    replica.close().await;

    let refused = restore(&destination, OLD, Until::End).unwrap_err();
    assert!(matches!(&refused, BackupError::Incomplete { last, .. } if last.index == before), "{refused}");
    assert!(refused.to_string().contains("wrong passphrase"), "{refused}");
    for (text, is_locked) in [(OLD, true), (NEW, false)] {
        let passphrase = passphrase(text);
        let contents = Contents::read(&BackupStore::existing_directory(&destination), &passphrase).unwrap();
        let plan = contents.plan(None, Until::Index(before)).unwrap();
        assert_eq!(Unknown::of(&plan, &passphrase).unwrap().is_some(), is_locked, "{text}");
    }
    for (until, index) in [(Until::End, end), (Until::Index(before), before)] {
        let restored = restore(&destination, NEW, until).unwrap();
        assert_eq!(restored.point.index, index);
        assert!(restored.warnings.is_empty(), "{:?}", restored.warnings);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_from_before_a_change_restores_with_both_passphrases() {
    // The number of passphrases that the file needs: from version 12 on, a later backup has its key.
    for (version, needed) in [(11, 2), (12, 1)] {
        let home = tempfile::tempdir().unwrap();
        let destination = home.path().join("backups");
        let (directory, replica) = open(&home.path().join("old")).await;
        let seal = Arc::new(SealKey::create(&directory.secrets()).unwrap());
        let files = Arc::new(BlobStore::open(&directory.files()).unwrap());
        replica.raise_offline(version).await.unwrap();
        let secret = home.path().join("passphrase");
        write_private(&secret, OLD.as_bytes()).unwrap();
        let mut config = Config::default();
        config.backup.passphrase_file = Some(SecretFile::new(secret.display().to_string()));
        config.backup.directory = Some(destination.display().to_string());
        config.backup.has_test_keys = true;
        let service = BackupService::new(&config, directory.root(), seal, "ab".to_owned(), 1).unwrap();
        let service = Arc::new(service.of_node(replica.store.clone(), &directory.secrets()));
        service.remember_key();
        let index = |view: &View<'_>| raft::applied_index(view);
        let now = Timestamp::from_millis(0);
        let created =
            service.create(&replica.store, &files, |_| files.clone(), index, version, now, |_, _| true);
        let file = destination.join(format!("{}.shopbackup", created.unwrap().0));

        replica.raise_offline(12).await.unwrap();
        write_private(&secret, NEW.as_bytes()).unwrap();
        replica.proposer.run(Actor::System, category("later")).await.unwrap().result.unwrap();
        let writer = ArchiveWriter::open(&service, "ab", RetryPolicy::Request, Inventory::default()).unwrap();
        back_up(&writer, &replica, &files);
        replica.close().await;

        let restore = async |texts: &[&str]| {
            let others = Vec::from_iter(texts[1..].iter().copied().map(passphrase));
            let restoring = Restoring {
                from: Origin::File { source: Source::File(file.clone()), margin: 0 },
                root: home.path().join(texts.join("+")),
                text: SHIPPED.to_owned(),
                passphrase: passphrase(texts[0]).with_others(others),
                is_rehearsal: false,
                wants_key: false,
                revives_revoked: false,
                republishes: false,
                ignores_running_shop: false,
            };
            restoring.run().await
        };
        let both = [NEW, OLD];
        let refused = restore(&[OLD]).await.unwrap_err().to_string();
        assert!(refused.contains("a further --passphrase-file"), "{refused}");
        if needed == 2 {
            let refused = restore(&[NEW]).await.unwrap_err().to_string();
            assert!(refused.contains("each with its own --passphrase-file"), "{refused}");
        }
        restore(&both[..needed]).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_whose_timeline_has_expired_is_compared_with_a_later_one_of_its_shop() {
    for is_same_shop in [true, false] {
        let home = tempfile::tempdir().unwrap();
        let destination = home.path().join("backups");
        let (directory, replica) = open(&home.path().join("old")).await;
        let files = Arc::new(BlobStore::open(&directory.files()).unwrap());
        replica.raise_offline(12).await.unwrap();
        let secret = home.path().join("passphrase");
        write_private(&secret, OLD.as_bytes()).unwrap();
        let mut config = Config::default();
        config.backup.passphrase_file = Some(SecretFile::new(secret.display().to_string()));
        config.backup.directory = Some(destination.display().to_string());
        config.backup.has_test_keys = true;
        let service = |id: &str, seal: u8| {
            let seal = Arc::new(SealKey::from_bytes(zeroize::Zeroizing::new([seal; 32])));
            Arc::new(BackupService::new(&config, directory.root(), seal, id.to_owned(), 1).unwrap())
        };
        let index = |view: &View<'_>| raft::applied_index(view);
        let now = Timestamp::from_millis(0);
        let created =
            service("ab", 1).create(&replica.store, &files, |_| files.clone(), index, 12, now, |_, _| true);
        let file = destination.join(format!("{}.shopbackup", created.unwrap().0));

        replica.proposer.run(Actor::System, category("later")).await.unwrap().result.unwrap();
        let later = service("cd", if is_same_shop { 1 } else { 2 });
        let writer = ArchiveWriter::open(&later, "cd", RetryPolicy::Request, Inventory::default()).unwrap();
        back_up(&writer, &replica, &files);
        replica.close().await;

        let restoring = |revives_revoked: bool| Restoring {
            from: Origin::File { source: Source::File(file.clone()), margin: 0 },
            root: home.path().join(format!("new-{revives_revoked}")),
            text: SHIPPED.to_owned(),
            passphrase: passphrase(OLD),
            is_rehearsal: false,
            wants_key: false,
            revives_revoked,
            republishes: false,
            ignores_running_shop: false,
        };
        let refused = restoring(false).run().await.unwrap_err().to_string();
        if is_same_shop {
            assert!(refused.contains("no longer has this backup's timeline"), "{refused}");
            let report = restoring(true).run().await.unwrap().lines.join("\n");
            assert!(report.contains("only later states were compared"), "{report}");
        } else {
            assert!(refused.contains("nor a later one of the same shop"), "{refused}");
        }
    }
}
