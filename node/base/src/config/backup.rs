//! `[backup]`: the place of this node's backups, and their passphrase.

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::bucket_url::BucketUrl;
use super::problems::Problems;
use super::secret_file::SecretFile;
use super::server::check_url;
use super::unset;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Backup {
    /// The directory for backups. A request cannot name another one.
    #[serde(with = "unset")]
    pub directory: Option<String>,
    /// One line: the passphrase that encrypts the backups.
    #[serde(with = "unset")]
    pub passphrase_file: Option<SecretFile>,
    /// The number of backups to keep. After a new backup, the node removes older ones beyond this number. 0: it removes
    /// none.
    pub keep: u32,
    pub s3: S3,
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
        Backup { directory: None, passphrase_file: None, keep: 14, s3: S3::default() }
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

impl Backup {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("backup.keep", self.keep, 0..=10_000);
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
        if (self.directory.is_some() || self.s3.url.is_some()) != self.passphrase_file.is_some() {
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
