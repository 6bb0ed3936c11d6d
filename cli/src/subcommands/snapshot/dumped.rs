//! Remembers what `dump` wrote, so that it is known whether a file or the shop's record has changed since.

use std::collections::BTreeMap;

use serde_json::json;
use sha2::{Digest, Sha256};

use super::directory::Directory;

const FILE: &str = ".shopctl-hashes";

/// The hash of each text, by its file.
pub struct Dumped(BTreeMap<String, String>);

impl Dumped {
    /// Without a readable list, no text counts as dumped, which only adds checks.
    pub fn read(directory: &Directory) -> Self {
        let hashes = directory.text(FILE).ok().and_then(|text| serde_json::from_str(&text).ok());
        Self(hashes.unwrap_or_default())
    }

    pub fn write(directory: &Directory, texts: &BTreeMap<String, String>) -> Result<(), String> {
        let hashes = BTreeMap::from_iter(texts.iter().map(|(file, text)| (file, hash(text))));
        directory.write(FILE, format!("{:#}\n", json!(hashes)).as_bytes())
    }

    pub fn has(&self, file: &str, text: &str) -> bool {
        self.0.get(file) == Some(&hash(text))
    }
}

/// Git may change the ends of lines.
fn hash(text: &str) -> String {
    Sha256::digest(text.replace('\r', "")).iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}
