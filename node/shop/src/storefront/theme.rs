//! Themes: files that replace or extend those of the built-in theme. They are in the state, so every node can render
//! them as soon as it has applied their publication, and every backup has them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::table;
use crate::time::Timestamp;

/// The SHA-256 hash of a file's content.
pub type FileHash = [u8; 32];

table!(
    /// Themes by number, from 1. A theme never changes.
    Themes: u32 => Theme,
    audit: Whole(|key| format!("themes/{key}")), secrets: None, files: None, personal: None;

    /// The files of all themes.
    ThemeFiles: FileHash => ThemeFile,
    audit: None, secrets: None, files: Public, personal: None;

    /// The theme that shoppers see: one record.
    LiveThemeTable: () => LiveTheme,
    audit: Whole(|()| "themes/live".into()), secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Theme {
    /// The files by path.
    pub files: BTreeMap<String, FileHash>,
    pub created_at: Timestamp,
}

storage::versioned!(Theme, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThemeFile {
    pub bytes: Vec<u8>,
    pub added_at: Timestamp,
}

storage::versioned!(ThemeFile, 1);

/// In both fields, `None` is the built-in theme.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveTheme {
    pub number: Option<u32>,
    /// The themes that were live before, the latest last.
    pub earlier: Vec<Option<u32>>,
}

storage::versioned!(LiveTheme, 1);

pub fn live_theme(read: &dyn ReadBytes) -> Result<LiveTheme, Fault> {
    Ok(read.get::<LiveThemeTable>(&())?.unwrap_or_default())
}

pub fn theme(read: &dyn ReadBytes, number: u32) -> Result<Option<Theme>, Fault> {
    read.get::<Themes>(&number)
}

/// Returns all themes, oldest first. [`AddTheme`](super::AddTheme) limits their number.
pub fn themes(read: &dyn ReadBytes) -> Result<Vec<(u32, Theme)>, Fault> {
    read.scan::<Themes>(Span::all()).collect()
}
