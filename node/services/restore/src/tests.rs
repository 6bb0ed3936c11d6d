//! Tests that write a whole shop to a backup and restore it, and that read damaged backups.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use net::Isolated;
use shop::catalog::CreateCategory;
use shop::invoice::{InvoiceSettings, UpdateInvoiceSettings, invoicing};
use shop::job::{CreateJob, JobKind, JobStatus};
use shop::user::{self, CreateApiKey, RevokeApiKey, Scopes};
use shop::{Actor, Command, Outcome, broker, tables};
use shopnode_backup::open::OpenBackup;
use shopnode_backup::{
    BackupError, BackupOrigin, CapturedState, Manifest, Passphrase, Source, Strength, create,
};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::{Config, SHIPPED};
use shopnode_base::data_dir::DataDir;
use shopnode_base::identity::Identity;
use shopnode_base::node_info::node_info;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::Replica;
use shopnode_telemetry::Metrics;
use storage::{BlobHash, BlobStore, MAX_BLOB_BYTES, MemoryEngine, Read, Scope, Store};
use zeroize::Zeroizing;

use crate::{Origin, Restoring};

/// A cheap key: these tests do not depend on its cost.
const LIGHT: Strength = Strength { memory_kib: 32, passes: 1, lanes: 1 };
const LIMIT: Duration = Duration::from_secs(20);

pub fn passphrase(text: &str) -> Passphrase {
    Passphrase::new(Zeroizing::new(text.to_owned())).unwrap()
}

fn right() -> Passphrase {
    passphrase("correct horse battery")
}

fn restoring(file: &Path, root: &Path) -> Restoring {
    let from = Origin::File { source: Source::File(file.to_owned()), margin: 10_000 };
    let text = SHIPPED.to_owned();
    Restoring {
        from,
        root: root.to_owned(),
        text,
        passphrase: right(),
        is_rehearsal: false,
        wants_key: false,
        revives_revoked: true,
        republishes: false,
        ignores_running_shop: false,
    }
}

fn origin() -> BackupOrigin {
    BackupOrigin {
        cluster: "shop".to_owned(),
        cluster_id: "old".to_owned(),
        node: 3,
        active_version: 1,
        created_at: "2027-01-31T00:00:00Z".to_owned(),
    }
}

pub async fn open(root: &Path) -> (DataDir, Replica) {
    open_with(root, SystemClock::start()).await
}

async fn open_with(root: &Path, clock: SystemClock) -> (DataDir, Replica) {
    let directory = match DataDir::is_initialised(root) {
        true => DataDir::open(root).unwrap(),
        false => {
            let directory = DataDir::create(root).unwrap();
            directory.finish().unwrap();
            directory
        }
    };
    let config = Config::default();
    let metrics = Metrics::new().unwrap();
    let replica =
        Replica::open(&config, &Identity::FIRST, &directory, Arc::new(Isolated), clock, &metrics).await;
    let replica = replica.unwrap();
    replica.bootstrap(node_info(&config)).await.unwrap();
    replica.ready(LIMIT).await.unwrap();
    (directory, replica)
}

pub fn category(slug: &str) -> Command {
    CreateCategory { slug: slug.parse().unwrap(), title: slug.to_owned(), details: Box::default() }.into()
}

fn write(store: &Store, seal: &SealKey, to: &Path) -> Manifest {
    let captured = CapturedState::of(store, |view| raft::applied_index(view)).unwrap();
    let mut file = std::fs::File::create(to).unwrap();
    create(&captured, &origin(), seal, &right(), LIGHT, &mut file, "it", |_| true).unwrap()
}

fn verify(
    path: &Path,
    passphrase: &Passphrase,
    mut progress: impl FnMut(u64) -> bool,
) -> Result<Manifest, BackupError> {
    shopnode_backup::verify(&Source::File(path.to_path_buf()), passphrase, |read, _| progress(read))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_shop_is_the_same_shop_in_another_cluster() {
    let home = tempfile::tempdir().unwrap();
    let old = home.path().join("old");
    let new = home.path().join("new");
    let file = home.path().join("x.shopbackup");
    let (directory, replica) = open(&old).await;
    let seal = SealKey::create(&directory.secrets()).unwrap();
    for at in 0..300 {
        let reply = replica.proposer.run(Actor::System, category(&format!("tea-{at}"))).await.unwrap();
        assert!(reply.result.is_ok());
    }
    for kind in [JobKind::Backup, JobKind::ProductImport] {
        let job = CreateJob { kind, node: 3, dry_run: false, total: 0 };
        replica.proposer.run(Actor::System, job.into()).await.unwrap();
    }
    // The shop keeps selling while the backup is written.
    let store = replica.store.clone();
    let path = file.clone();
    let key = seal.bytes().to_owned();
    let captured = CapturedState::of(&store, |view| raft::applied_index(view)).unwrap();
    let digest = store.digest();
    let counters = shop::apply::read_counters(&store.view().in_scope(STORE)).unwrap();
    let mut more = 0;
    let blobs = Arc::new(BlobStore::open(&directory.blobs()).unwrap());
    let images = [vec![7; MAX_BLOB_BYTES], vec![8; 70_000], vec![9]];
    for image in &images {
        blobs.put(image).unwrap();
    }
    let captured = captured.with(&blobs);
    let writing = tokio::task::spawn_blocking(move || {
        let mut out = std::fs::File::create(&path).unwrap();
        create(&captured, &origin(), &seal, &right(), LIGHT, &mut out, "it", |_| true).unwrap()
    });
    while !writing.is_finished() || more == 0 {
        replica.proposer.run(Actor::System, category(&format!("later-{more}"))).await.unwrap();
        more += 1;
    }
    let manifest = writing.await.unwrap();
    assert_eq!(manifest.digest, digest.to_string());
    assert_ne!(store.digest(), digest);
    assert_eq!(verify(&file, &right(), |_| true).unwrap(), manifest);
    replica.close().await;

    let summary = restoring(&file, &new).run().await.unwrap().lines.remove(0);
    let expected = format!("restored {} records of shop as of index {} ", manifest.records, manifest.index);
    assert!(summary.starts_with(&expected), "{summary}");
    assert_eq!(std::fs::read(new.join("secrets/seal.key")).unwrap(), key);
    let blobs = BlobStore::open(&new.join("blobs")).unwrap();
    for image in &images {
        assert_eq!(blobs.get(BlobHash::of(image)).unwrap().as_ref(), Some(image));
    }
    assert_eq!(blobs.list(None, 10).len(), images.len());
    let (_directory, replica) = open(&new).await;
    let restored = replica.store.digest();
    for (prefix, table) in digest.tables().filter(|(prefix, _)| *prefix >= 0x20) {
        // The restored cluster ends the running job, which gives an event and a record. The nodes of the
        // cluster are its own.
        let own = [tables::NODES, tables::JOIN_TOKENS, tables::AUTHORITIES];
        let differs =
            own.contains(&prefix) || [tables::JOBS, tables::EVENTS, tables::REPLIES].contains(&prefix);
        assert!(differs || restored.table(prefix) == table, "{prefix:02x}");
    }
    assert_eq!(restored.table(tables::JOIN_TOKENS).count, 0);
    let jobs = shop::job::jobs(&replica.store.view().in_scope(STORE), None, 10).unwrap();
    let status = |kind| jobs.items.iter().find(|(_, job)| job.kind == kind).unwrap().1.status;
    assert_eq!(status(JobKind::ProductImport), JobStatus::Failed);
    assert_eq!(status(JobKind::Backup), JobStatus::Completed, "this very backup has not failed");
    // The announcement lies ahead of a consumer that has read the discarded events.
    let seq = counters.next_seq + 1_000_000;
    let batch = replica.store.view().in_scope(STORE).get::<broker::Events>(&seq).unwrap().unwrap();
    let announcement = broker::Event::Restored { index: manifest.index, last_seq: counters.next_seq - 1 };
    assert_eq!(batch.events, [shop::Event::Broker(announcement)]);
    assert_eq!(batch.counters.next_order_number, counters.next_order_number + 10_000);
    // The log continues after the backup's index, and the shop sells.
    assert!(replica.host.status().applied_index > manifest.index);
    let again = replica.proposer.run(Actor::System, category("tea-7")).await.unwrap();
    assert_eq!(again.result.unwrap_err().code, shop::Code::AlreadyExists);
    assert!(again.index > manifest.index);
    let new_one = replica.proposer.run(Actor::System, category("later-0")).await.unwrap();
    assert!(new_one.result.is_ok());
    replica.close().await;
    drop((replica, _directory));
    let (_directory, replica) = open(&new).await;
    assert!(replica.store.scrub().unwrap().is_clean());
    replica.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_of_any_age_is_restored() {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("old.shopbackup");
    let long_ago = SystemClock::ahead_by(-420 * 86_400_000);
    let (directory, replica) = open_with(&home.path().join("old"), long_ago).await;
    let seal = SealKey::create(&directory.secrets()).unwrap();
    replica.proposer.run(Actor::System, category("tea")).await.unwrap();
    write(&replica.store, &seal, &file);
    replica.close().await;

    let new = home.path().join("new");
    restoring(&file, &new).run().await.unwrap();
    let (_directory, replica) = open_with(&new, SystemClock::start().assume_synchronized(false)).await;
    let again = replica.proposer.run(Actor::System, category("tea")).await.unwrap();
    assert_eq!(again.result.unwrap_err().code, shop::Code::AlreadyExists);
    replica.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_starts_a_new_series_and_keeps_what_a_later_one_beside_it_has_revoked() {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("first.shopbackup");
    let (directory, replica) = open(&home.path().join("old")).await;
    let seal = SealKey::create(&directory.secrets()).unwrap();
    replica.raise_offline(shop::VERSIONS.most).await.unwrap();
    let run =
        async |command: Command| replica.proposer.run(Actor::System, command).await.unwrap().result.unwrap();
    let invoices = UpdateInvoiceSettings {
        if_revision: None,
        settings: InvoiceSettings::default(),
        next_invoice_number: None,
        next_credit_note_number: None,
    };
    run(invoices.into()).await;
    let key = CreateApiKey {
        name: "leaked".to_owned(),
        client: None,
        secret_sha256: [1; 32],
        scopes: Scopes::EVERY,
        expires_at: None,
    };
    let Outcome::User(user::Outcome::ApiKey { id }) = run(key.into()).await else { panic!("no key") };
    write(&replica.store, &seal, &file);
    run(RevokeApiKey { id }.into()).await;
    run(category("later")).await;
    write(&replica.store, &seal, &home.path().join("second.shopbackup"));
    replica.close().await;
    let apart = tempfile::tempdir().unwrap();
    let alone = apart.path().join("first.shopbackup");
    std::fs::copy(&file, &alone).unwrap();

    for (file, is_revoked) in [(file, true), (alone, false)] {
        let new = file.with_file_name("new");
        // Neither has an archive beside it.
        let refused = Restoring { revives_revoked: false, ..restoring(&file, &new) }.run().await.unwrap_err();
        assert!(refused.to_string().contains("--revive-revoked") && !new.exists(), "{refused}");
        restoring(&file, &new).run().await.unwrap();
        let (_directory, restored) = open(&new).await;
        let key = user::api_key(&restored.store.view().in_scope(STORE), id).unwrap().unwrap();
        assert_eq!(key.revoked_at.is_some(), is_revoked);
        let settings = invoicing(&restored.store.view().in_scope(STORE)).unwrap().settings;
        assert!(settings.invoice_prefix.starts_with("INV-{year}-R"), "{}", settings.invoice_prefix);
        let again = restored.proposer.run(Actor::System, category("later")).await.unwrap();
        assert!(again.result.is_ok(), "the state is that of the file");
        restored.close().await;
    }
}

/// Earlier programs write all backups in this version.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_without_images_is_one_of_the_first_version() {
    let home = tempfile::tempdir().unwrap();
    let old = home.path().join("old");
    let new = home.path().join("new");
    let file = home.path().join("x");
    let (directory, replica) = open(&old).await;
    let seal = SealKey::create(&directory.secrets()).unwrap();
    let blobs = Arc::new(BlobStore::open(&directory.blobs()).unwrap());
    let captured = CapturedState::of(&replica.store, |view| raft::applied_index(view)).unwrap().with(&blobs);
    let mut out = std::fs::File::create(&file).unwrap();
    let manifest = create(&captured, &origin(), &seal, &right(), LIGHT, &mut out, "it", |_| true).unwrap();
    replica.close().await;
    let mut opened = OpenBackup::open(&Source::File(file.clone()), &right()).unwrap();
    assert_eq!(opened.manifest, manifest);
    assert_eq!((opened.has_images, opened.next_blob().unwrap()), (false, None));
    restoring(&file, &new).run().await.unwrap();
    assert_eq!(std::fs::read_dir(new.join("blobs")).unwrap().count(), 0);
}

/// Returns a small backup of several chunks.
fn small() -> (tempfile::TempDir, PathBuf, Vec<u8>) {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(Arc::new(MemoryEngine::new())).unwrap();
    let mut txn = store.begin();
    for at in 0..40u8 {
        use shop::settings::SettingsTable;
        let settings =
            shop::settings::Settings { store_name: "x".repeat(6_000), ..shop::settings::Settings::default() };
        txn.set_scope(Scope(at.into()));
        txn.put::<SettingsTable>(&(), &settings).unwrap();
    }
    store.commit(txn).unwrap();
    let seal = SealKey::create(home.path()).unwrap();
    let path = home.path().join("x.shopbackup");
    write(&store, &seal, &path);
    let bytes = std::fs::read(&path).unwrap();
    assert!(bytes.len() > 3 * 65_552, "{} bytes", bytes.len());
    (home, path, bytes)
}

fn refused(path: &Path, bytes: &[u8], code: &str) {
    std::fs::write(path, bytes).unwrap();
    let error = verify(path, &right(), |_| true).expect_err("it is damaged");
    assert_eq!(error.code(), code, "{error}");
}

#[test]
fn a_wrong_passphrase_and_a_file_that_is_no_backup_give_different_errors() {
    let (_home, path, bytes) = small();
    assert!(verify(&path, &right(), |_| true).is_ok());
    let error = verify(&path, &passphrase("another passphrase"), |_| true).unwrap_err();
    assert_eq!(error.code(), "backup_passphrase");
    assert_eq!(
        Passphrase::new(Zeroizing::new("short".to_owned())).err().unwrap().code(),
        "backup_passphrase_weak"
    );
    assert_eq!(verify(&path, &right(), |_| false).unwrap_err().code(), "backup_stopped");
    let mut newer = bytes.clone();
    newer[9] = 3;
    refused(&path, &newer, "backup_version");
    refused(&path, b"PK\x03\x04 some archive", "backup_not_one");
    refused(&path, b"", "backup_not_one");
}

/// Earlier versions read the byte-order mark of a passphrase file as a part of the passphrase.
#[test]
fn a_backup_of_a_passphrase_with_a_mark_is_opened_without_it() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(Arc::new(MemoryEngine::new())).unwrap();
    let path = home.path().join("x");
    let captured = CapturedState::of(&store, |_| Ok(0)).unwrap();
    let seal = SealKey::create(home.path()).unwrap();
    let mut file = std::fs::File::create(&path).unwrap();
    let marked = passphrase("\u{feff}correct horse battery");
    create(&captured, &origin(), &seal, &marked, LIGHT, &mut file, "it", |_| true).unwrap();
    verify(&path, &right(), |_| true).unwrap();
    verify(&path, &passphrase("another passphrase"), |_| true).unwrap_err();
}

#[test]
fn every_flipped_bit_and_every_cut_is_noticed() {
    let (_home, path, bytes) = small();
    let head = bytes.len() % 65_552;
    for at in (10..bytes.len()).step_by(4_999).chain(10..70).chain([head, bytes.len() - 1]) {
        let mut damaged = bytes.clone();
        damaged[at] ^= 0x10;
        std::fs::write(&path, &damaged).unwrap();
        let error = verify(&path, &right(), |_| true).expect_err("a bit is flipped");
        let expected = ["backup_damaged", "backup_truncated"];
        assert!(expected.contains(&error.code()), "byte {at}: {error}");
    }
    // At the end of a chunk, so that all remaining chunks are whole.
    let start = bytes.windows(65_552).len() - 1;
    let chunks = start / 65_552 + 1;
    for cut in [20, 100, bytes.len() - 65_552, bytes.len() - 1, bytes.len() - 65_600] {
        std::fs::write(&path, &bytes[..cut]).unwrap();
        let error = verify(&path, &right(), |_| true).expect_err("it is cut off");
        assert!(["backup_damaged", "backup_truncated"].contains(&error.code()), "{cut}: {error}");
    }
    assert!(chunks >= 3);
}

#[test]
fn chunks_cannot_be_left_out_moved_or_lost_at_the_end() {
    let (_home, path, bytes) = small();
    let manifest_bytes = u32::from_be_bytes([bytes[10], bytes[11], bytes[12], bytes[13]]) as usize;
    let head = 14 + manifest_bytes + 1 + 12 + 16 + 7 + 16 + 32;
    let (head, chunks) = bytes.split_at(head);
    let chunks: Vec<&[u8]> = chunks.chunks(65_552).collect();
    let with = |order: &[usize]| {
        let mut file = head.to_vec();
        order.iter().for_each(|at| file.extend_from_slice(chunks[*at]));
        file
    };
    let all: Vec<usize> = (0..chunks.len()).collect();
    assert_eq!(with(&all), bytes);
    refused(&path, &with(&all[..all.len() - 1]), "backup_truncated");
    refused(&path, &with(&all[..1]), "backup_truncated");
    refused(&path, head, "backup_damaged");
    refused(&path, &with(&[&[1, 0], &all[2..]].concat()), "backup_damaged");
    refused(&path, &with(&[&[0], &all[2..]].concat()), "backup_damaged");
    refused(&path, &with(&[&all[..], &all[1..]].concat()), "backup_damaged");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_that_cannot_be_used_leaves_no_node() {
    let (home, path, bytes) = small();
    let restore = async |passphrase| {
        let root = home.path().join("new");
        let restoring = Restoring { passphrase, ..restoring(&path, &root) };
        let error = format!("{:#}", restoring.run().await.unwrap_err());
        assert!(!DataDir::is_initialised(&root));
        let _ = std::fs::remove_dir_all(root);
        error
    };
    assert!(restore(passphrase("another passphrase")).await.contains("[backup_passphrase]"));
    std::fs::write(&path, &bytes[..bytes.len() - 65_552]).unwrap();
    assert!(restore(right()).await.contains("[backup_"));
}

/// A copy in place of the link would hide all later changes of the machine's configuration from the node.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_linked_configuration_stays_a_link() {
    let home = tempfile::tempdir().unwrap();
    let old = home.path().join("old");
    let new = home.path().join("new");
    let file = home.path().join("x");
    let (directory, replica) = open(&old).await;
    write(&replica.store, &SealKey::create(&directory.secrets()).unwrap(), &file);
    replica.close().await;
    let managed = home.path().join("shopnode.toml");
    std::fs::write(&managed, SHIPPED).unwrap();
    std::fs::create_dir(&new).unwrap();
    std::os::unix::fs::symlink(&managed, new.join("config.toml")).unwrap();

    restoring(&file, &new).run().await.unwrap();
    assert!(DataDir::is_initialised(&new));
    assert_eq!(std::fs::read_link(new.join("config.toml")).ok(), Some(managed));
}
