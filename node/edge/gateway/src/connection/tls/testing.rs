//! Certificate files for tests.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;

use rcgen::{CertificateParams, CertifiedKey, KeyPair, date_time_ymd};
use shopnode_base::config::{SecretFile, Tls};

pub const HOST: &str = "shop.example";

/// Returns a self-signed certificate for [`HOST`]. It is valid from the first day of one year to that of another.
pub fn issue(from: i32, until: i32) -> CertifiedKey<KeyPair> {
    let signing_key = KeyPair::generate().unwrap();
    let mut params = CertificateParams::new([HOST.to_owned()]).unwrap();
    params.not_before = date_time_ymd(from, 1, 1);
    params.not_after = date_time_ymd(until, 1, 1);
    CertifiedKey { cert: params.self_signed(&signing_key).unwrap(), signing_key }
}

/// A directory with the two files that the configuration names.
pub struct Files {
    directory: tempfile::TempDir,
}

impl Files {
    pub fn of(issued: &CertifiedKey<KeyPair>) -> Files {
        let files = Files { directory: tempfile::tempdir().unwrap() };
        files.put(issued);
        files
    }

    pub fn put(&self, issued: &CertifiedKey<KeyPair>) {
        self.write("tls.crt", &issued.cert.pem());
        self.write("tls.key", &issued.signing_key.serialize_pem());
    }

    pub fn write(&self, name: &str, text: &str) {
        let file = self.path(name);
        std::fs::write(&file, text).unwrap();
        std::fs::set_permissions(file, PermissionsExt::from_mode(0o600)).unwrap();
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub fn settings(&self) -> Tls {
        let file = |name: &str| Some(SecretFile::new(self.path(name).to_str().unwrap()));
        Tls { certificate_file: file("tls.crt"), key_file: file("tls.key"), ..Tls::default() }
    }
}
