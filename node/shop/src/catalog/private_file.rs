//! Private files, which buyers download. The state has only the hashes of a file's pieces. The bytes bypass the log, and each
//! node keeps exactly the pieces that a file or an upload names.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use storage::{BlobHash, Fault, Read, ReadBytes, Since, Span};

use crate::catalog::{Content, Product, Slug};
use crate::ids::UploadId;
use crate::{Code, Halt, Rejection, Timestamp, detail, table, tables};

/// The length of each piece but the last. Stored files rely on it.
pub const FILE_PIECE_BYTES: u64 = 4 << 20;
pub const MAX_PRIVATE_FILE_BYTES: u64 = 2_000_000_000;
/// How long an upload waits for its next piece.
pub(super) const UPLOAD_LIFETIME_MS: u64 = 3_600_000;

table!(
    /// Private files by key.
    PrivateFiles: Slug => PrivateFile,
    audit: Redacted(|key| format!("files/{key}"), |file| {
        file.pieces.clear();
        file.upload.0 = [0; 16];
    }),
    secrets: None, files: Private(|file| file.pieces), personal: None;

    /// Uploads that are not complete. A key has at most one.
    FileUploads: UploadId => FileUpload,
    audit: None, secrets: None,
    files: Uploading(|upload| upload.pieces.into_values().collect()), personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrivateFile {
    /// The name under which a browser saves it.
    pub name: String,
    pub bytes: u64,
    /// The SHA-256 of each piece.
    pub pieces: Vec<[u8; 32]>,
    /// The upload that brought this content.
    pub upload: UploadId,
    pub updated_at: Timestamp,
    /// When the key got its first content. A replacement keeps it. `None` for a file from before active version 12.
    #[serde(default, with = "Since::<12>")]
    pub created_at: Option<Timestamp>,
}

storage::versioned!(PrivateFile, 1);

impl PrivateFile {
    /// Returns whether its key meant this file at that time, and not one that was deleted since.
    pub fn existed_at(&self, time: Timestamp) -> bool {
        self.created_at.is_none_or(|created| created <= time)
    }

    pub fn hashes(&self) -> impl Iterator<Item = BlobHash> {
        self.pieces.iter().copied().map(BlobHash)
    }
}

/// Identifies a file's content: the SHA-256 of the hashes of its pieces.
pub fn file_checksum(pieces: &[[u8; 32]]) -> BlobHash {
    BlobHash::of(pieces.as_flattened())
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileUpload {
    pub key: Slug,
    pub name: String,
    pub bytes: u64,
    /// The hashes by the number of their piece, from 1. A piece is named here before any node stores it.
    pub pieces: BTreeMap<u32, [u8; 32]>,
    pub expires_at: Timestamp,
}

storage::versioned!(FileUpload, 1);

impl FileUpload {
    pub fn piece_count(&self) -> u32 {
        self.bytes.div_ceil(FILE_PIECE_BYTES) as u32
    }

    /// Returns the hashes of all pieces, or rejects an upload that lacks one.
    pub fn all_pieces(&self) -> Result<Vec<[u8; 32]>, Rejection> {
        let piece = |number| self.pieces.get(&number).copied().ok_or_else(|| part_missing(number));
        (1..=self.piece_count()).map(piece).collect()
    }
}

pub fn part_missing(number: u32) -> Rejection {
    Rejection::new(Code::Conflict, detail!("part {number} of the file is missing: send it again", number))
}

pub fn private_file(read: &dyn ReadBytes, key: &Slug) -> Result<Option<PrivateFile>, Fault> {
    read.get::<PrivateFiles>(key)
}

pub fn file_upload(read: &dyn ReadBytes, id: UploadId) -> Result<FileUpload, Halt> {
    let ended = || detail!("this upload has expired, or was canceled or replaced: upload the file again");
    read.get::<FileUploads>(&id)?.ok_or_else(|| Rejection::new(Code::NotFound, ended()).into())
}

/// Returns the pieces of all complete files.
pub fn file_pieces(read: &dyn ReadBytes) -> Result<BTreeSet<BlobHash>, Fault> {
    tables::pieces(read, |table| table.has_private_files)
}

/// Returns the keys of the files that have a piece which is lacking.
pub fn incomplete_files(read: &dyn ReadBytes, lacks: &dyn Fn(BlobHash) -> bool) -> Result<Vec<Slug>, Fault> {
    let mut keys = Vec::new();
    for record in read.scan::<PrivateFiles>(Span::all()) {
        let (key, file) = record?;
        keys.extend(file.hashes().any(lacks).then_some(key));
    }
    Ok(keys)
}

/// Checks that the files exist which a product did not have before.
pub(super) fn check_downloads(
    read: &dyn ReadBytes,
    before: Option<&Product>,
    content: &Content,
    pointer: &str,
) -> Result<(), Halt> {
    let earlier = before.into_iter().flat_map(|product| &product.variants);
    let mut known: BTreeSet<&Slug> = earlier.flat_map(|variant| &variant.details.downloads).collect();
    for (at, variant) in content.variants.iter().enumerate() {
        for (number, key) in variant.details.downloads.iter().enumerate() {
            if known.insert(key) && !read.contains::<PrivateFiles>(key)? {
                let pointer = format!("{pointer}/variants/{at}/details/downloads/{number}");
                let detail = detail!("there is no file {key}: upload it first", key = key.as_str());
                return Err(Rejection::at(Code::InvalidValue, pointer, detail).into());
            }
        }
    }
    Ok(())
}
