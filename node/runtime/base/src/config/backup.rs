//! `[backup]`: the place of this node's backups, and their passphrase.

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::bucket_url::BucketUrl;
use super::problems::Problems;
use super::secret_file::SecretFile;
use super::server::check_url;
use super::{Config, unset};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Backup {
    /// The directory for backups. A request cannot name another one.
    #[serde(with = "unset")]
    pub directory: Option<String>,
    /// Whether another program copies that directory to another machine, so that it may be on the node's own disk.
    pub directory_is_copied: bool,
    /// One line: the passphrase that encrypts the backups.
    #[serde(with = "unset")]
    pub passphrase_file: Option<SecretFile>,
    /// The number of backups to keep. After a new backup, the node removes older ones beyond this number. 0: it removes
    /// none.
    pub keep: u32,
    /// Whether the log is archived.
    pub continuous: bool,
    /// The time between two uploads of the log.
    pub upload_every_s: u64,
    /// The time between two scheduled backups. 0: only those that the archived log needs.
    pub every_hours: u32,
    /// The time for which all scheduled backups and the archived log are kept. 0: forever.
    pub keep_days: u32,
    /// The number of weeks whose first scheduled backup is kept.
    pub keep_weeks: u32,
    /// The number of months whose first scheduled backup is kept.
    pub keep_months: u32,
    /// The size up to which the log keeps entries that are not archived yet.
    pub max_lag_mb: u64,
    /// The time between two test restores. 0: none.
    pub prove_every_hours: u32,
    pub s3: S3,
    /// Whether the node is a copy from `restore --rehearse`. Its data directory says so, and no setting.
    #[serde(skip)]
    pub is_rehearsal: bool,
    /// Whether the keys of new backups are quick to derive, and so to guess. Only the code of tests can set it.
    #[serde(skip)]
    pub has_test_keys: bool,
}

/// A bucket on an S3-compatible server, instead of a directory.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct S3 {
    #[serde(with = "unset")]
    pub url: Option<BucketUrl>,
    /// The server. Unset: AWS.
    #[serde(with = "unset")]
    pub endpoint: Option<Url>,
    pub region: String,
    /// Whether the URL has the bucket in its path and not in its host name.
    pub path_style: bool,
    /// The credentials file, in the format of the AWS tools.
    #[serde(with = "unset")]
    pub credentials_file: Option<SecretFile>,
    /// A file with certificates (PEM) to trust in addition to the system's.
    #[serde(with = "unset")]
    pub ca_file: Option<String>,
    /// Whether uploads have an `x-amz-checksum-sha256`.
    pub checksums: bool,
}

impl Default for Backup {
    fn default() -> Backup {
        Backup {
            directory: None,
            directory_is_copied: false,
            passphrase_file: None,
            keep: 14,
            continuous: true,
            upload_every_s: 1,
            every_hours: 24,
            keep_days: 7,
            keep_weeks: 4,
            keep_months: 3,
            max_lag_mb: 1024,
            prove_every_hours: 168,
            s3: S3::default(),
            is_rehearsal: false,
            has_test_keys: false,
        }
    }
}

impl Default for S3 {
    fn default() -> S3 {
        S3 {
            url: None,
            endpoint: None,
            region: "us-east-1".to_owned(),
            path_style: true,
            credentials_file: None,
            ca_file: None,
            checksums: true,
        }
    }
}

impl Config {
    /// Returns the configuration without everything by which a copy of a shop could act as the shop.
    #[must_use]
    pub fn for_rehearsal(mut self) -> Config {
        let Config { backup, payments, mail, sms, tax, sign_in, staff_sign_in, .. } = Config::default();
        self.workers.enabled = false;
        self.http.tls.acme.enabled = false;
        self.payments.stripe = payments.stripe;
        Config {
            backup: Backup { is_rehearsal: true, ..backup },
            mail,
            sms,
            tax,
            sign_in,
            staff_sign_in,
            ..self
        }
    }

    /// Returns whether the node writes to a backup destination by itself.
    pub fn archives(&self) -> bool {
        let Backup { directory, s3, continuous, every_hours, .. } = &self.backup;
        (directory.is_some() || s3.url.is_some()) && (*continuous || *every_hours > 0) && self.workers.enabled
    }
}

impl Backup {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("backup.keep", self.keep, 0..=10_000);
        problems.range("backup.upload_every_s", self.upload_every_s, 1..=3_600);
        problems.range("backup.every_hours", self.every_hours, 0..=8_760);
        problems.range("backup.keep_days", self.keep_days, 0..=3_650);
        problems.range("backup.keep_weeks", self.keep_weeks, 0..=520);
        problems.range("backup.keep_months", self.keep_months, 0..=240);
        problems.range("backup.max_lag_mb", self.max_lag_mb, 8..=65_536);
        problems.range("backup.prove_every_hours", self.prove_every_hours, 0..=8_760);
        if self.directory.as_ref().is_some_and(|directory| !directory.starts_with('/')) {
            problems.value("backup.directory", "is not an absolute path");
        }
        self.s3.check(problems);
        let place = match (&self.directory, &self.s3.url) {
            (Some(_), Some(_)) => {
                problems.value("backup.s3.url", "and backup.directory are mutually exclusive: set only one");
                return;
            }
            (_, Some(_)) => "backup.s3.url",
            (_, None) => "backup.directory",
        };
        // The cluster's passphrase may be for the directories of other nodes.
        let is_shared = self.passphrase_file.as_ref().is_some_and(SecretFile::is_shared);
        if !is_shared && (self.directory.is_some() || self.s3.url.is_some()) != self.passphrase_file.is_some()
        {
            problems.value(place, "and backup.passphrase_file must be set together: set both or neither");
        }
    }
}

impl S3 {
    fn check(&self, problems: &mut Problems<'_>) {
        check_url("backup.s3.endpoint", self.endpoint.as_ref(), problems);
        let word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        if !(1..=64).contains(&self.region.len()) || !self.region.bytes().all(word) {
            problems.value("backup.s3.region", "must be a region name, such as eu-central-1");
        }
        if self.url.is_some() && self.credentials_file.is_none() {
            problems.value("backup.s3.credentials_file", "is required when backup.s3.url is set");
        }
    }
}
