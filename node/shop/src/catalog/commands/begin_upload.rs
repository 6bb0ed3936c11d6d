use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::catalog::private_file::UPLOAD_LIFETIME_MS;
use crate::catalog::{FileUpload, FileUploads, MAX_PRIVATE_FILE_BYTES, PrivateFiles, Slug};
use crate::command::Execute;
use crate::ids::UploadId;
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

const MAX_UPLOADS: usize = 100;

/// Begins the upload of a private file, and ends an earlier upload with the same key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BeginUpload {
    pub id: UploadId,
    pub key: Slug,
    pub name: String,
    pub bytes: u64,
    /// Whether a file may have the key already.
    pub replace: bool,
}

impl Execute for BeginUpload {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if !(1..=MAX_PRIVATE_FILE_BYTES).contains(&self.bytes) {
            return Err(Rejection::at(Code::InvalidValue, "/bytes", "the file is empty or too large").into());
        }
        if !self.replace && ctx.tx.contains::<PrivateFiles>(&self.key)? {
            let key = self.key.as_str();
            let detail = detail!("a file has the key {key} already: replace it, or choose another key", key);
            return Err(Rejection::at(Code::AlreadyExists, "/key", detail).into());
        }
        let open = ctx.tx.scan::<FileUploads>(Span::all()).collect::<Result<Vec<_>, _>>()?;
        if let Some((earlier, _)) = open.iter().find(|(_, upload)| upload.key == self.key) {
            ctx.tx.delete::<FileUploads>(earlier)?;
        } else if open.len() >= MAX_UPLOADS {
            let detail = detail!("too many uploads are unfinished: each expires an hour after its last part");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let upload = FileUpload {
            key: self.key.clone(),
            name: self.name.clone(),
            bytes: self.bytes,
            pieces: BTreeMap::new(),
            expires_at: ctx.now.plus_millis(UPLOAD_LIFETIME_MS),
        };
        ctx.tx.put::<FileUploads>(&self.id, &upload)?;
        Ok(Outcome::Done)
    }
}
