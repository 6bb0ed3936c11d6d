//! Tests of backups in a bucket, with a server and a connection that fail.

pub mod server;
mod wire;

use std::io::Read;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use shopnode_base::config::{S3, SecretFile};

use super::{Bucket, RetryPolicy};
use crate::error::BackupError;
use crate::name::Name;
use crate::store::BackupStore;
use server::{Fault, Server};

const CREDENTIALS: &str = "aws_access_key_id = AKIA1\naws_secret_access_key = canary\n";
const MIB: usize = 1024 * 1024;

pub fn settings(home: &Path, endpoint: &str) -> S3 {
    let file = home.join("credentials");
    if !file.exists() {
        let mut options = std::fs::OpenOptions::new();
        let mut out = options.write(true).create_new(true).mode(0o600).open(&file).unwrap();
        std::io::Write::write_all(&mut out, CREDENTIALS.as_bytes()).unwrap();
    }
    S3 {
        url: Some("s3://shop/nightly".parse().unwrap()),
        endpoint: Some(endpoint.parse().unwrap()),
        credentials_file: Some(SecretFile::new(file.to_string_lossy())),
        ..S3::default()
    }
}

fn bucket(settings: &S3) -> Bucket {
    Bucket::open(settings.url.as_ref().unwrap(), settings, RetryPolicy::Request).unwrap()
}

/// Opens the bucket as a backup does. The deadlines of a request are too short for parts of 16 MiB.
fn at(port: u16) -> (tempfile::TempDir, Bucket) {
    with_policy(port, RetryPolicy::Job)
}

fn with_policy(port: u16, policy: RetryPolicy) -> (tempfile::TempDir, Bucket) {
    let home = tempfile::tempdir().unwrap();
    let settings = settings(home.path(), &format!("http://127.0.0.1:{port}"));
    let bucket = Bucket::open(settings.url.as_ref().unwrap(), &settings, policy).unwrap();
    (home, bucket)
}

fn name(index: u64) -> Name {
    Name::fresh("2027-01-31T10:20:30Z", index)
}

/// Returns bytes of which no two parts are equal.
fn bytes(length: usize) -> Vec<u8> {
    // Of whole runs: 40 MiB byte by byte take seconds without optimisation.
    let mut bytes = Vec::with_capacity(length);
    for run in 0..length.div_ceil(4_099) {
        bytes.resize(length.min((run + 1) * 4_099), (run ^ (run >> 8)) as u8);
    }
    bytes
}

/// Writes in pieces, as a backup does.
fn add(bucket: &Bucket, name: &Name, bytes: &[u8]) -> Result<(), BackupError> {
    bucket.add(&name.file(), |out, what| {
        bytes
            .chunks(65_552)
            .try_for_each(|piece| out.write_all(piece))
            .map_err(BackupError::io("write", what))
    })
}

pub async fn off<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    tokio::task::spawn_blocking(work).await.unwrap()
}

#[tokio::test]
async fn an_object_appears_whole_and_is_read_back_in_ranges() {
    let (server, port) = Server::start().await;
    let (_home, bucket) = at(port);
    off(move || {
        let wanted = bytes(40 * MIB + 5);
        add(&bucket, &name(7), &wanted).unwrap();
        let calls = std::mem::take(&mut server.stored().calls);
        assert_eq!(calls.iter().filter(|kind| *kind == "part").count(), 3);
        let mut read = Vec::new();
        bucket.find(&name(7)).unwrap().download().unwrap().read_to_end(&mut read).unwrap();
        assert!(read == wanted);
        assert_eq!(server.stored().calls.iter().filter(|kind| *kind == "get").count(), 6);
        assert_eq!(bucket.find(&name(8)).err().unwrap().code(), "backup_unknown");

        // An upload that stops early never appears, and its parts are removed.
        let failed = bucket.add(&name(8).file(), |out, _| {
            out.write_all(&wanted).unwrap();
            Err::<(), _>(BackupError::Stopped)
        });
        assert_eq!(failed.unwrap_err().code(), "backup_stopped");
        assert!(server.stored().uploads.is_empty());
        assert_eq!(server.stored().objects.len(), 1);
    })
    .await;
}

#[tokio::test]
async fn a_range_may_come_with_the_status_200() {
    let (server, port) = Server::start().await;
    let (_home, bucket) = at(port);
    server.stored().is_rclone = true;
    off(move || {
        let wanted = bytes(MIB);
        let mut read = Vec::new();
        add(&bucket, &name(7), &wanted).unwrap();
        bucket.find(&name(7)).unwrap().download().unwrap().read_to_end(&mut read).unwrap();
        assert!(read == wanted);
    })
    .await;
}

#[tokio::test]
async fn lists_have_pages_and_old_backups_go() {
    let (server, port) = Server::start().await;
    let (_home, bucket) = at(port);
    off(move || {
        for index in 1..=5 {
            add(&bucket, &name(index), b"x").unwrap();
        }
        for other in
            ["nightly/deeper/20270131t102030z-000000000009.shopbackup", "nightly/notes.txt", "nightlyx"]
        {
            server.stored().objects.insert(other.to_owned(), "x".into());
        }
        let backups = BackupStore::bucket(bucket);
        backups.check().unwrap();
        let names = |before: Option<&Name>| -> Vec<Name> {
            backups.list(before, 2).unwrap().into_iter().map(|stored| stored.name).collect()
        };
        assert_eq!(names(None), [name(5), name(4)]);
        assert_eq!(names(Some(&name(4))), [name(3), name(2)]);
        backups.prune(2, |_| true, |_| false).unwrap();
        assert_eq!(names(Some(&name(5))), [name(4)]);
        assert_eq!(server.stored().objects.len(), 5);
    })
    .await;
}

#[tokio::test]
async fn what_fails_for_a_while_is_tried_again() {
    let (server, port) = Server::start().await;
    let cut = wire::breaking_once(port, 20 * MIB as u64).await;
    let (_home, bucket) = at(cut);
    off(move || {
        for kind in ["begin", "part", "complete", "list", "get"] {
            server.fail(kind, 1, 503, "SlowDown");
        }
        let wanted = bytes(33 * MIB);
        add(&bucket, &name(1), &wanted).unwrap();
        // The client sent the third part again, after a server error and after the connection broke in its
        // middle.
        let parts = server.stored().calls.iter().filter(|kind| *kind == "part").count();
        assert!(parts >= 4, "{parts}");
        assert_eq!(bucket.list("").unwrap().files.len(), 1);
        let mut read = Vec::new();
        bucket.find(&name(1)).unwrap().download().unwrap().read_to_end(&mut read).unwrap();
        assert!(read == wanted);

        // The server completed the upload, and answered with an error.
        let fault =
            Fault { kind: "complete", times: 1, status: 500, code: "InternalError", done_all_the_same: true };
        server.stored().faults.push(fault);
        add(&bucket, &name(2), b"x").unwrap();
        assert_eq!(bucket.list("").unwrap().files.len(), 2);
    })
    .await;
}

#[tokio::test]
async fn what_fails_for_good_leaves_nothing_and_says_why() {
    let (server, port) = Server::start().await;
    // A job would go on trying for minutes.
    let (home, bucket) = with_policy(port, RetryPolicy::Request);
    off(move || {
        for kind in ["part", "complete"] {
            server.fail(kind, 100, 503, "SlowDown");
            let error = add(&bucket, &name(1), &bytes(17 * MIB)).unwrap_err();
            assert_eq!(error.code(), "backup_bucket_busy", "{error}");
            assert!(!format!("{error} {error:?}").contains("canary"));
            server.stored().faults.clear();
            assert!(server.stored().uploads.is_empty() && server.stored().objects.is_empty());
        }
        for (code, status, expect) in [
            ("AccessDenied", 403, "backup_bucket_denied"),
            ("InvalidAccessKeyId", 403, "backup_bucket_credentials"),
            ("RequestTimeTooSkewed", 403, "backup_bucket_clock"),
            ("AuthorizationHeaderMalformed", 400, "backup_bucket_region"),
        ] {
            server.fail("list", 1, status, code);
            assert_eq!(bucket.check().unwrap_err().code(), expect);
        }
        bucket.check().unwrap();

        let mut elsewhere = settings(home.path(), &format!("http://127.0.0.1:{port}"));
        elsewhere.url = Some("s3://nowhere".parse().unwrap());
        assert_eq!(super::tests::bucket(&elsewhere).check().unwrap_err().code(), "backup_bucket_unknown");
        elsewhere.endpoint = Some("http://127.0.0.1:1".parse().unwrap());
        assert_eq!(super::tests::bucket(&elsewhere).check().unwrap_err().code(), "backup_bucket_unreachable");
    })
    .await;
}

#[tokio::test]
async fn an_object_that_changes_while_it_is_read_is_not_read_on() {
    let (server, port) = Server::start().await;
    let (_home, bucket) = at(port);
    off(move || {
        add(&bucket, &name(1), &bytes(MIB)).unwrap();
        let mut download = bucket.find(&name(1)).unwrap().download().unwrap();
        add(&bucket, &name(1), &bytes(MIB - 1)).unwrap();
        let error = download.read_to_end(&mut Vec::new()).map_err(BackupError::io("read", "it")).unwrap_err();
        assert_eq!(error.code(), "backup_bucket_changed", "{error}");
        drop(server);
    })
    .await;
}

#[tokio::test]
async fn only_a_server_with_a_trusted_certificate_is_talked_to() {
    let (server, port) = Server::start().await;
    let (port, authority) = wire::tls(port).await;
    let home = tempfile::tempdir().unwrap();
    let mut settings = settings(home.path(), &format!("https://localhost:{port}"));
    off(move || {
        let error = bucket(&settings).check().unwrap_err();
        assert_eq!(error.code(), "backup_bucket_tls", "{error}");
        assert!(server.stored().calls.is_empty());
        let file = home.path().join("ca.pem");
        std::fs::write(&file, "nothing\n").unwrap();
        settings.ca_file = Some(file.to_string_lossy().into_owned());
        let refused = Bucket::open(settings.url.as_ref().unwrap(), &settings, RetryPolicy::Request);
        assert_eq!(refused.unwrap_err().code(), "backup_io");
        std::fs::write(&file, format!("\u{feff}{authority}")).unwrap();
        add(&bucket(&settings), &name(1), b"x").unwrap();
        assert_eq!(server.stored().objects.len(), 1);
    })
    .await;
}

#[tokio::test]
async fn a_bucket_with_object_lock_takes_backups() {
    let (server, port) = Server::start().await;
    server.stored().is_locked = true;
    let home = tempfile::tempdir().unwrap();
    let settings = settings(home.path(), &format!("http://127.0.0.1:{port}"));
    off(move || {
        add(&bucket(&settings), &name(1), b"x").unwrap();
        bucket(&settings).put("archive/piece", b"x".to_vec()).unwrap();
        let without_checksums = bucket(&S3 { checksums: false, ..settings });
        add(&without_checksums, &name(2), b"x").unwrap_err();
        without_checksums.put("archive/other", b"x".to_vec()).unwrap_err();
        assert_eq!(server.stored().objects.len(), 2);
    })
    .await;
}
