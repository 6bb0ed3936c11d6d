//! Private files, and their uploads.

use serde::{Deserialize, Serialize};
use shop::catalog::{BeginUpload, FileSize, MAX_PRIVATE_FILE_BYTES, PrivateFile, Sku, Slug, file_checksum};
use shop::ids::{ProductId, UploadId};
use shop::{Code, Rejection, Timestamp, detail};
pub use storage::BlobHash;
use utoipa::{IntoParams, ToSchema};

use crate::catalog::readable_slug;
use crate::{Checks, item};

/// The most files of one variant.
const MAX_DOWNLOADS: usize = 20;

/// A file that buyers download.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrivateFileView {
    /// Variants name it in `details.downloads`.
    pub key: Slug,
    /// The name under which buyers save it.
    pub name: String,
    pub bytes: u64,
    /// The SHA-256 of the binary SHA-256 hashes of its parts, in hexadecimal. It is also the ETag of the content.
    pub checksum: String,
    pub updated_at: Timestamp,
    /// The first 100 variants that have it. Returned only when a single file is retrieved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variants: Option<Vec<FileVariant>>,
    /// Whether more variants have it than `variants` lists. Returned with `variants`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variants_capped: Option<bool>,
}

impl PrivateFileView {
    pub fn of(key: Slug, file: PrivateFile) -> Self {
        let checksum = file_checksum(&file.pieces).to_string();
        Self {
            key,
            name: file.name,
            bytes: file.bytes,
            checksum,
            updated_at: file.updated_at,
            variants: None,
            variants_capped: None,
        }
    }
}

/// A variant that has a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FileVariant {
    pub product_id: ProductId,
    pub title: String,
    pub sku: Sku,
}

/// The file that an upload will bring.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UploadInput {
    /// By default, it is made from the name.
    #[serde(default)]
    pub key: Option<Slug>,
    /// The name under which buyers save it.
    #[schema(example = "Guide.pdf")]
    pub name: String,
    /// At most 2 GB.
    #[schema(example = 1)]
    pub bytes: u64,
    /// Whether to replace a file with this key, for all its buyers.
    #[serde(default)]
    pub replace: bool,
}

impl UploadInput {
    pub fn read(self, id: UploadId) -> Result<BeginUpload, Rejection> {
        let mut checks = Checks::new();
        let name = self.name.trim().to_owned();
        checks.line("/name", &name, 1..=255);
        if name.contains(['/', '\\']) {
            checks.fail("/name", detail!("a file's name cannot contain a slash"));
        }
        if self.bytes == 0 {
            checks.fail("/bytes", detail!("this file has no content"));
        } else if self.bytes > MAX_PRIVATE_FILE_BYTES {
            let limit = FileSize(MAX_PRIVATE_FILE_BYTES).to_string();
            checks.fail(
                "/bytes",
                detail!("the file is larger than {limit}: split it into several files", limit),
            );
        }
        checks.finish()?;
        let key = self.key.or_else(|| readable_slug(&name));
        let key =
            key.ok_or_else(|| Rejection::at(Code::InvalidValue, "/key", detail!("enter letters or digits")))?;
        Ok(BeginUpload { id, key, name, bytes: self.bytes, replace: self.replace })
    }
}

/// An upload that waits for its parts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UploadView {
    pub id: UploadId,
    pub key: Slug,
    /// The size of each part but the last.
    pub part_bytes: u64,
    /// The number of parts.
    pub parts: u32,
}

/// The end of an upload.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UploadCompletion {
    /// The `checksum` that the file must have.
    #[serde(default)]
    pub checksum: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct PutFileQuery {
    /// The name under which buyers save the file, such as `Guide.pdf`.
    pub name: String,
}

#[derive(Debug, Clone, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct DeleteFileQuery {
    /// Deletes the file although buyers can still download it.
    pub revoke_access: Option<bool>,
}

/// The raw bytes of a private file, or of a part.
#[derive(Debug, ToSchema)]
#[schema(value_type = String, format = Binary)]
pub struct PrivateFileBytes(pub Vec<u8>);

pub(crate) fn check_downloads(checks: &mut Checks, pointer: &str, keys: &[Slug]) {
    if keys.len() > MAX_DOWNLOADS {
        let detail = detail!(
            "a variant can have at most {limit} files: put them into a ZIP file",
            limit = MAX_DOWNLOADS
        );
        return checks.fail(pointer, detail);
    }
    for (at, key) in keys.iter().enumerate().filter(|(at, key)| keys[..*at].contains(key)) {
        checks.fail(item(pointer, at), detail!("the file {key} is listed twice", key = key.as_str()));
    }
}
