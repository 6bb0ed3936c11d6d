//! Tests that a writer notices what happens to its files in a bucket. The simulation does so for a directory.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft::{ArchivedEntry, Position};
use shop::Timestamp;
use shop::catalog::{DeletedImages, ImageDeletion};
use shopnode_base::config::{Config, SecretFile};
use shopnode_base::data_dir::write_private;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use storage::{BlobHash, BlobStore, MemoryEngine, Store};
use zeroize::Zeroizing;

use super::{ArchiveWriter, Checker, FailedTest, History, Inventory, Point, Review, Until};
use crate::bucket::tests::server::Server;
use crate::bucket::tests::{off, settings};
use crate::{BackupService, RetryPolicy};

/// A cluster with a backup at index 0, and one segment for each index from 1 to 5.
struct Cluster {
    writer: ArchiveWriter,
    checker: Checker,
    home: tempfile::TempDir,
}

impl Cluster {
    fn new(port: u16, id: &str, seal: u8) -> Cluster {
        let home = tempfile::tempdir().unwrap();
        let mut config = Config::default();
        let passphrase = home.path().join("passphrase");
        write_private(&passphrase, b"correct horse battery").unwrap();
        config.backup.passphrase_file = Some(SecretFile::new(passphrase.to_string_lossy()));
        config.backup.has_test_keys = true;
        config.backup.s3 = settings(home.path(), &format!("http://127.0.0.1:{port}"));
        let seal = Arc::new(SealKey::from_bytes(Zeroizing::new([seal; 32])));
        let service = Arc::new(BackupService::new(&config, home.path(), seal, id.to_owned(), 1).unwrap());
        let writer = ArchiveWriter::open(&service, id, RetryPolicy::Request, Inventory::default()).unwrap();
        assert!(!writer.add_configuration().unwrap());
        let cluster = Cluster { writer, checker: Checker::default(), home };
        cluster.back_up();
        (1..=5).for_each(|index| cluster.add(index));
        cluster
    }

    fn back_up(&self) {
        self.back_up_state(&state_without(&[]), Vec::new());
    }

    fn back_up_state(&self, state: &Store, images: Vec<BlobHash>) -> Point {
        let files = BlobStore::open(self.home.path()).unwrap();
        let now = Timestamp::from_millis(0);
        self.writer.add_backup(state, images, (&files, &|_| Ok(None)), now, || true).unwrap()
    }

    /// Backs up a shop that has deleted these images.
    fn back_up_without(&self, deleted: &[u8]) -> Point {
        self.back_up_state(&state_without(deleted), Vec::from_iter(self.writer.images().unwrap()))
    }

    fn remove_backups_before(&self, kept: Point) {
        let timeline = &self.writer.timeline;
        for backup in timeline.backups().unwrap().into_iter().filter(|backup| *backup < kept) {
            timeline.store.remove(&[timeline.backup_path(backup)]).unwrap();
        }
    }

    fn add_images(&self, names: &[u8]) {
        for hash in pieces(names) {
            self.writer.add_image(hash, hash.0.to_vec()).unwrap();
        }
    }

    /// Prunes for a shop that has deleted these images, and returns those that are left.
    fn prune_images(&self, deleted: &[u8]) -> BTreeSet<BlobHash> {
        self.writer.prune_images(&state_without(deleted), &|| true).unwrap();
        self.writer.timeline.images().unwrap()
    }

    fn add(&self, index: u64) {
        let blank = [&[0; 16][..], &index.to_be_bytes(), &[0, 0, 0, 2, 1, 0]].concat();
        let entries = ArchivedEntry::decode_all(blank.into()).unwrap();
        let position = Position { index, now_ms: index, digest: 0 };
        self.writer.add_segment(1, entries, position, &[]).unwrap();
    }

    /// Checks repeatedly, and returns the first error.
    fn check(&mut self, times: usize) -> Option<String> {
        (0..times)
            .find_map(|_| self.checker.check(&self.writer, &|| true).err())
            .map(|error| error.to_string())
    }
}

#[tokio::test]
async fn a_check_is_one_request_and_any_of_them_finds_an_emptied_bucket() {
    let (server, port) = Server::start().await;
    off(move || {
        let mut cluster = Cluster::new(port, "a", 1);
        server.stored().calls.clear();
        assert_eq!(cluster.check(12), None);
        assert_eq!(server.stored().calls, ["list"; 12]);
        server.stored().objects.clear();
        assert!((0..4).all(|_| cluster.check(1).is_some()));
        assert_eq!(cluster.writer.survey().unwrap().backup, None);
        server.stored().is_locked = true;
        assert!(cluster.writer.add_configuration().unwrap(), "the bucket keeps versions");
    })
    .await;
}

#[tokio::test]
async fn a_lost_or_cut_segment_ends_what_is_claimed_until_it_is_written_again() {
    let (server, port) = Server::start().await;
    off(move || {
        let mut cluster = Cluster::new(port, "a", 1);
        let key = server.stored().objects.keys().find(|key| key.ends_with("-4.shoplog")).unwrap().clone();
        let reach = |cluster: &Cluster| cluster.writer.survey().unwrap().reach.unwrap().index;
        for is_lost in [false, true] {
            server.stored().objects.insert(key.clone(), "cut".into());
            if is_lost {
                server.stored().objects.remove(&key);
                assert_eq!(cluster.writer.timeline.spans(9).unwrap()[0].to.index, 3);
            }
            assert!(cluster.check(6).unwrap().contains(&key));
            assert_eq!(reach(&cluster), 3);
            cluster.add(4);
            assert_eq!((reach(&cluster), cluster.check(6)), (5, None));
        }
    })
    .await;
}

#[tokio::test]
async fn a_backup_under_another_passphrase_does_not_count_and_is_not_overwritten() {
    let (_server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        let before = cluster.writer.service.passphrase_fingerprint();
        write_private(&cluster.home.path().join("passphrase"), b"correct horse batery").unwrap();
        assert_ne!(cluster.writer.service.passphrase_fingerprint(), before);
        let survey = cluster.writer.survey().unwrap();
        assert!(survey.backup.is_none() && survey.fault.unwrap().contains("wrong passphrase"));
        cluster.back_up();
        assert!(cluster.writer.survey().unwrap().backup.is_some());
        assert_eq!(cluster.writer.timeline.backups().unwrap().len(), 2);
    })
    .await;
}

#[tokio::test]
async fn other_shops_and_other_clusters_of_this_shop_are_told_apart() {
    let (_server, port) = Server::start().await;
    off(move || {
        let [mut own, old, _staging] =
            [("a", 1), ("b", 1), ("c", 2)].map(|(id, seal)| Cluster::new(port, id, seal));
        assert_eq!(own.check(1), None);
        old.add(6);
        assert_eq!(own.check(4), None);
        let seen = own
            .checker
            .others
            .values()
            .map(|other| (other.is_same_shop, other.changed_at().unwrap().millis()));
        assert_eq!(Vec::from_iter(seen), [(true, 6), (false, 5)]);
    })
    .await;
}

#[tokio::test]
async fn an_earlier_timeline_of_the_shop_expires_and_another_shop_stays() {
    let (server, port) = Server::start().await;
    off(move || {
        let [own, old, _other] =
            [("a", 1), ("b", 1), ("c", 2)].map(|(id, seal)| Cluster::new(port, id, seal));
        old.writer.add_image(BlobHash([1; 32]), vec![1]).unwrap();
        old.back_up();
        let files_on = |day: u64| {
            own.writer.prune(Timestamp::from_millis(day * 86_400_000), || true).unwrap();
            let stored = server.stored();
            ["archive/a", "archive/b", "archive/c"]
                .map(|start| stored.objects.keys().filter(|key| key.contains(start)).count())
        };
        // Each has its settings, a backup and five segments.
        assert_eq!(files_on(1), [7, 9, 7]);
        // Its first backup is that of January, which is kept until the end of April.
        assert_eq!(files_on(110), [7, 9, 7]);
        assert_eq!(files_on(125), [7, 0, 7]);
    })
    .await;
}

#[tokio::test]
async fn a_shop_counts_as_running_only_if_it_changes_during_the_restore() {
    let (_server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        let plan = History::of(cluster.writer.timeline.clone()).unwrap().plan(Until::End).unwrap();
        assert_eq!(plan.running_timeline(Timestamp::from_millis(0)), None);
        let began_at = Timestamp::from_millis(6);
        cluster.add(6);
        assert_eq!(plan.running_timeline(began_at), None, "a late upload is no sign of life");
        cluster.add(7);
        assert_eq!(plan.running_timeline(began_at), Some("a"));
    })
    .await;
}

#[tokio::test]
async fn a_survey_finds_the_last_proof_after_the_time_was_set_back() {
    let (_server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        let timeline = &cluster.writer.timeline;
        for proof in [Point { index: 1, at: day(300) }, Point { index: 2, at: day(1) }] {
            timeline.store.put(&timeline.proof_path(proof), b"proof".to_vec()).unwrap();
        }
        assert_eq!(cluster.writer.survey().unwrap().proven_at, Some(day(1)));
    })
    .await;
}

#[tokio::test]
async fn a_survey_finds_the_last_failed_test() {
    let (_server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        assert_eq!(cluster.writer.failed_test().unwrap(), None);
        let failed =
            |millis| FailedTest { ended_at: Timestamp::from_millis(millis), cause: "no room".to_owned() };
        cluster.writer.add_failed_test(&failed(7)).unwrap();
        cluster.writer.add_failed_test(&failed(8)).unwrap();
        assert_eq!(cluster.writer.survey().unwrap().failed_test, Some(failed(8)));
    })
    .await;
}

#[tokio::test]
async fn an_abandoned_timeline_is_reported_until_it_is_moved_away() {
    let (server, port) = Server::start().await;
    off(move || {
        let mut cluster = Cluster::new(port, "a", 1);
        cluster.writer.timeline.name = "a-2".to_owned();
        cluster.writer.inventory = Inventory::default();
        cluster.add(1);
        assert_eq!(cluster.check(2), None);
        assert_eq!(cluster.checker.abandoned.as_deref(), Some("a"));
        server.stored().objects.retain(|key, _| !key.contains("archive/a/"));
        assert_eq!(cluster.check(2), None);
        assert_eq!(cluster.checker.abandoned, None);
    })
    .await;
}

fn pieces(names: &[u8]) -> BTreeSet<BlobHash> {
    names.iter().map(|name| BlobHash([*name; 32])).collect()
}

#[tokio::test]
async fn a_private_file_stays_as_long_as_a_backup_or_the_log_needs_it() {
    let (_server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        let writer = &cluster.writer;
        // The indexes 10, 20 and 30 have backups.
        for (index, names) in [(10, &[1, 2][..]), (15, &[3]), (20, &[2]), (25, &[4]), (30, &[5])] {
            writer.add_files(index, &pieces(names), &|hash| Ok(Some(hash.0.to_vec()))).unwrap();
        }
        let left = |backups: &[u64], log| {
            let backups = backups.iter().map(|index| Point { index: *index, at: Timestamp::from_millis(0) });
            writer.prune_files(&Vec::from_iter(backups), log, &|| true).unwrap();
            writer.timeline.hashes_in("files").unwrap()
        };
        assert_eq!(left(&[10, 20, 30], 10), pieces(&[1, 2, 3, 4, 5]));
        assert_eq!(left(&[10, 20, 30], 20), pieces(&[1, 2, 4, 5]));
        assert_eq!(left(&[20, 30], 30), pieces(&[2, 5]));
        assert_eq!(left(&[40], 40), pieces(&[]));
    })
    .await;
}

#[tokio::test]
async fn a_backup_does_not_count_while_a_piece_of_its_files_is_lost() {
    let (server, port) = Server::start().await;
    off(move || {
        let mut cluster = Cluster::new(port, "a", 1);
        cluster.writer.add_files(0, &pieces(&[1]), &|_| Ok(Some(vec![1]))).unwrap();
        assert!(cluster.writer.survey().unwrap().backup.is_some());
        server.stored().objects.retain(|key, _| !key.contains("/files/"));
        assert!(cluster.check(6).unwrap().contains("/files/"));
        assert_eq!(cluster.writer.survey().unwrap().backup, None);
    })
    .await;
}

/// Returns the state of a shop that has deleted these images.
fn state_without(deleted: &[u8]) -> Store {
    let state = Store::open(Arc::new(MemoryEngine::new())).unwrap();
    set_deleted(&state, deleted, true);
    state
}

fn set_deleted(state: &Store, images: &[u8], is_deleted: bool) {
    let mut tx = state.begin();
    tx.set_scope(STORE);
    for hash in pieces(images) {
        if is_deleted {
            tx.put::<DeletedImages>(&hash.0, &ImageDeletion::ByStaff).unwrap();
        } else {
            tx.delete::<DeletedImages>(&hash.0).unwrap();
        }
    }
    state.commit(tx).unwrap();
}

#[tokio::test]
async fn a_deleted_image_stays_until_no_backup_has_it() {
    let (_server, port) = Server::start().await;
    off(move || {
        let mut cluster = Cluster::new(port, "a", 1);
        cluster.add_images(&[1, 2, 3, 4]);
        let second = cluster.back_up_without(&[1, 2, 3]);
        assert_eq!(cluster.prune_images(&[1, 2, 3]), pieces(&[1, 2, 3, 4]), "the first backup may show them");
        // The second image is back for one backup, and the third after the last one.
        cluster.back_up_without(&[1, 3]);
        let last = cluster.back_up_without(&[1, 2, 3]);
        cluster.remove_backups_before(second);
        assert_eq!(cluster.prune_images(&[1, 2]), pieces(&[2, 3, 4]));
        cluster.remove_backups_before(last);
        assert_eq!(cluster.prune_images(&[1, 2]), pieces(&[3, 4]));
        assert_eq!(cluster.writer.timeline.points("deleted-images", "").unwrap(), [last]);
        assert_eq!(cluster.check(6), None, "a removed image is no loss");
        assert_eq!(cluster.writer.survey().unwrap().backup, Some(last));
    })
    .await;
}

#[tokio::test]
async fn a_removed_image_that_is_uploaded_again_is_archived_and_watched_again() {
    let (server, port) = Server::start().await;
    off(move || {
        let mut cluster = Cluster::new(port, "a", 1);
        cluster.add_images(&[1, 2]);
        let remembered = cluster.writer.images().unwrap();
        cluster.remove_backups_before(cluster.back_up_without(&[1]));
        assert_eq!(cluster.prune_images(&[1]), pieces(&[2]));
        assert_eq!(cluster.writer.still_archived(remembered), pieces(&[2]));
        cluster.add_images(&[1]);
        assert_eq!(cluster.prune_images(&[]), pieces(&[1, 2]));
        assert_eq!(cluster.writer.images().unwrap(), pieces(&[1, 2]));
        let path = cluster.writer.timeline.image_path(BlobHash([1; 32]));
        server.stored().objects.retain(|key, _| !key.ends_with(&path));
        assert!(cluster.check(6).unwrap().contains(&path));
    })
    .await;
}

#[tokio::test]
async fn an_image_stays_if_it_is_uploaded_during_the_pruning_or_a_list_is_damaged() {
    let (server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        cluster.add_images(&[1, 2]);
        cluster.remove_backups_before(cluster.back_up_without(&[1, 2]));
        let state = state_without(&[1, 2]);
        let uploads = || {
            set_deleted(&state, &[2], false);
            true
        };
        cluster.writer.prune_images(&state, &uploads).unwrap();
        assert_eq!(cluster.writer.images().unwrap(), pieces(&[2]));
        let list = server.stored().objects.keys().find(|key| key.contains("deleted-images")).unwrap().clone();
        server.stored().objects.insert(list, "cut".into());
        assert_eq!(cluster.prune_images(&[1, 2]), pieces(&[2]));
    })
    .await;
}

fn day(number: u64) -> Timestamp {
    Timestamp::from_millis(number * 86_400_000)
}

fn review(cluster: &Cluster, now: Timestamp) -> Review {
    cluster.writer.service.review_backups(now);
    cluster.writer.service.last_review()
}

#[tokio::test]
async fn an_earlier_backup_that_is_cut_or_gone_is_reported_until_that_is_settled() {
    let (server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        let newest = cluster.back_up_without(&[]);
        cluster.writer.update_receipts(newest, day(1)).unwrap();
        let lost_on = |number| review(&cluster, day(number)).lost;
        assert!(lost_on(1).is_empty());
        let first = |folder: &str| server.stored().objects.keys().find(|key| key.contains(folder)).cloned();
        let backup = first("/backups/0").unwrap();
        let receipt = first("/receipts/").unwrap();
        let whole = server.stored().objects.insert(backup.clone(), "cut".into()).unwrap();
        cluster.writer.update_receipts(newest, day(1)).unwrap();
        let lost = lost_on(1);
        assert!(lost.len() == 1 && lost[0].file.ends_with(&backup) && lost[0].receipt.ends_with(&receipt));
        server.stored().objects.insert(backup.clone(), whole);
        assert!(lost_on(1).is_empty(), "it was copied back");
        server.stored().objects.remove(&backup);
        assert_eq!(lost_on(110), lost, "the first backup of January is kept until the end of April");
        assert!(lost_on(125).is_empty());
        server.stored().objects.remove(&receipt);
        assert!(lost_on(1).is_empty(), "the loss was accepted");
    })
    .await;
}

#[tokio::test]
async fn a_lost_backup_from_before_a_restore_is_reported_until_it_would_have_expired() {
    let (_server, port) = Server::start().await;
    off(move || {
        let [old, restored, other] =
            [("a", 1), ("b", 1), ("c", 2)].map(|(id, seal)| Cluster::new(port, id, seal));
        let timeline = &old.writer.timeline;
        let backup = timeline.backups().unwrap()[0];
        old.writer.update_receipts(backup, day(1)).unwrap();
        timeline.store.remove(&[timeline.backup_path(backup)]).unwrap();
        write_private(&restored.home.path().join("passphrase"), b"another long passphrase").unwrap();
        assert_eq!(review(&restored, day(110)).lost.len(), 1);
        assert!(review(&restored, day(125)).lost.is_empty());
        assert!(review(&other, day(110)).lost.is_empty());
    })
    .await;
}

#[tokio::test]
async fn a_backup_that_expires_is_no_loss_and_takes_its_receipt_along() {
    let (server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        let newest = cluster.back_up_without(&[]);
        let receipts_on = |number| {
            cluster.writer.prune(day(number), || true).unwrap();
            assert_eq!(review(&cluster, day(number)), Review::default());
            cluster.writer.update_receipts(newest, day(number)).unwrap();
            server.stored().objects.keys().filter(|key| key.contains("/receipts/")).count()
        };
        assert_eq!(receipts_on(1), 2);
        assert_eq!(receipts_on(125), 1);
    })
    .await;
}

#[tokio::test]
async fn no_backup_expires_in_favour_of_a_damaged_one() {
    let (server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        let timeline = &cluster.writer.timeline;
        (0..3).for_each(|_| cluster.back_up());
        let all = timeline.backups().unwrap();
        let left_on = |number| {
            cluster.writer.prune(day(number), || true).unwrap();
            timeline.backups().unwrap()
        };
        // The first backup of the month, and the one from which the log is replayed.
        for backup in [all[0], all[3]] {
            let path = timeline.backup_path(backup);
            let key = server.stored().objects.keys().find(|key| key.ends_with(&path)).unwrap().clone();
            let mut bytes = server.stored().objects[&key].to_vec();
            *bytes.last_mut().unwrap() ^= 1;
            server.stored().objects.insert(key, bytes.into());
        }
        assert_eq!(left_on(110), all);
        assert_eq!(left_on(125), all[2..]);
    })
    .await;
}

#[tokio::test]
async fn a_manual_backup_of_this_shop_is_reported_once_it_outlives_the_archive() {
    let (_server, port) = Server::start().await;
    off(move || {
        let [own, restored, other] =
            [("a", 1), ("b", 1), ("c", 2)].map(|(id, seal)| Cluster::new(port, id, seal));
        let files = Arc::new(BlobStore::open(own.home.path()).unwrap());
        let state = state_without(&[]);
        let created =
            own.writer.service.create(&state, &files, |_| files.clone(), |_| Ok(1), 12, day(1), |_, _| true);
        let name = created.unwrap().0.to_string();
        assert_eq!(review(&own, day(120)).outlived, None);
        assert!(review(&own, day(126)).outlived.unwrap().contains(&name));
        assert!(review(&restored, day(126)).outlived.is_some());
        assert_eq!(review(&other, day(126)).outlived, None);
        write_private(&restored.home.path().join("passphrase"), b"another long passphrase").unwrap();
        restored.writer.service.review_backups(day(120));
        assert!(review(&restored, day(126)).outlived.is_some());
    })
    .await;
}

#[tokio::test]
async fn backups_with_a_wrong_date_make_room_for_a_new_one() {
    let (_server, port) = Server::start().await;
    off(move || {
        let cluster = Cluster::new(port, "a", 1);
        let service = &cluster.writer.service;
        let files = Arc::new(BlobStore::open(cluster.home.path()).unwrap());
        let state = state_without(&[]);
        let create = |index: u64, now: Timestamp| {
            service.create(&state, &files, |_| files.clone(), |_| Ok(index), 12, now, |_, _| true).unwrap().0
        };
        let keep = u64::from(service.settings.keep);
        for index in 1..=keep {
            create(index, day(300));
        }
        let new = create(keep + 1, day(1));
        let left = cluster.writer.timeline.store.list(None, usize::MAX).unwrap();
        assert_eq!(left.len() as u64, keep);
        assert!(left.iter().any(|stored| stored.name == new));
    })
    .await;
}
