//! The merchant's fonts, for characters that the documents' own font lacks. Their bytes are stored like private files.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::storefront::FileHash;
use crate::table;

pub const MAX_FONT_BYTES: usize = 32_000_000;
/// For all fonts of one document, which a node holds in memory.
pub const MAX_ACTIVE_FONT_BYTES: u64 = 64_000_000;

table!(
    /// The fallback fonts: one record.
    FontsTable: () => Fonts,
    audit: Redacted(|()| "invoice-fonts".into(), Fonts::clear_hashes),
    secrets: None, files: Private(|fonts| fonts.0.into_iter().flat_map(|font| font.pieces).collect()), personal: None;
);

/// In the order in which they are tried.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fonts(pub Vec<Font>);

storage::versioned!(Fonts, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Font {
    pub hash: FileHash,
    /// As the file states it, such as `Noto Sans Arabic Bold`.
    pub name: String,
    pub bytes: u64,
    /// The SHA-256 of each piece.
    pub pieces: Vec<[u8; 32]>,
    /// Whether new documents name it.
    pub is_active: bool,
    /// Whether it was removed once while documents named it. It is then never deleted.
    pub is_kept: bool,
}

impl Fonts {
    pub fn read(read: &dyn ReadBytes) -> Result<Self, Fault> {
        Ok(read.get::<FontsTable>(&())?.unwrap_or_default())
    }

    pub fn active(&self) -> impl Iterator<Item = &Font> {
        self.0.iter().filter(|font| font.is_active)
    }

    /// Returns what a new document records.
    pub fn hashes(&self) -> Vec<FileHash> {
        self.active().map(|font| font.hash).collect()
    }

    pub fn get(&self, hash: &FileHash) -> Option<&Font> {
        self.0.iter().find(|font| font.hash == *hash)
    }

    fn clear_hashes(&mut self) {
        for font in &mut self.0 {
            font.hash = FileHash::default();
            font.pieces.clear();
        }
    }
}
