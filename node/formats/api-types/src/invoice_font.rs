//! The fallback fonts of invoices.

use serde::{Deserialize, Serialize};
use shop::invoice::Font;
use storage::BlobHash;
use utoipa::ToSchema;

/// A font for the characters of invoices that are not Latin, Greek or Cyrillic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceFontView {
    /// The SHA-256 of the file, in hexadecimal.
    pub id: String,
    #[schema(example = "Noto Sans Arabic Regular")]
    pub name: String,
    pub bytes: u64,
}

impl InvoiceFontView {
    pub fn of(font: &Font) -> Self {
        Self { id: BlobHash(font.hash).to_string(), name: font.name.clone(), bytes: font.bytes }
    }
}
