//! `[mirror]`: the live copy in PostgreSQL.

use serde::{Deserialize, Serialize};

use super::problems::Problems;
use super::{SecretFile, unset};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mirror {
    #[serde(with = "unset")]
    pub postgres_file: Option<SecretFile>,
    #[serde(with = "unset")]
    pub root_file: Option<SecretFile>,
    pub schema: String,
    pub personal: bool,
}

impl Default for Mirror {
    fn default() -> Self {
        Self { postgres_file: None, root_file: None, schema: "shop".to_owned(), personal: false }
    }
}

impl Mirror {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        let is_plain = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_');
        if !(1..=63).contains(&self.schema.len()) || !self.schema.bytes().all(is_plain) {
            problems.value("mirror.schema", "must have 1 to 63 lower-case letters, digits and underscores");
        }
    }
}
