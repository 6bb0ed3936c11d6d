//! Writes an object in parts of one size. A few parts are in flight while the next one is filled.

use std::io::{self, Write};

use object_store::{MultipartUpload, ObjectStoreExt};
use tokio::task::JoinSet;

use super::Object;
use super::error::{BucketError, Reason};

/// The size of a part. S3 accepts 5 MiB to 5 GiB.
const PART_BYTES: usize = 16 * 1024 * 1024;
/// The most parts that S3 accepts. It limits a backup to 156 GiB.
const MAX_PARTS: usize = 10_000;
/// The most parts in flight. With the part being filled, this limits memory to 48 MiB.
const MAX_PARTS_IN_FLIGHT: usize = 2;

/// An upload. Write to it, then complete or abort it. Writing blocks while too many parts are in flight.
pub(super) struct Upload {
    object: Object,
    upload: Box<dyn MultipartUpload>,
    part: Vec<u8>,
    sent_bytes: u64,
    sent_parts: usize,
    in_flight: JoinSet<object_store::Result<()>>,
}

impl Upload {
    pub(super) fn begin(object: Object) -> Result<Upload, BucketError> {
        let bucket = &object.bucket;
        let upload = bucket.wait("write", &object.url, bucket.store.put_multipart(&object.path))?;
        let part = Vec::with_capacity(PART_BYTES);
        let in_flight = JoinSet::new();
        Ok(Upload { object, upload, part, sent_bytes: 0, sent_parts: 0, in_flight })
    }

    /// Sends the last part and makes the object appear.
    pub(super) fn complete(&mut self) -> Result<(), BucketError> {
        if !self.part.is_empty() || self.sent_parts == 0 {
            self.send_part()?;
        }
        self.wait_for_fewer_than(1)?;
        let bucket = self.object.bucket.clone();
        let url = self.object.url.clone();
        let Err(error) = bucket.wait("complete", &url, self.upload.complete()) else { return Ok(()) };
        // After a lost answer, the repeated call finds no such upload, because the object is complete. The
        // object's size proves it.
        match bucket.wait("look up", &url, bucket.store.head(&self.object.path)) {
            Ok(found) if found.size == self.sent_bytes => Ok(()),
            _ => Err(error),
        }
    }

    /// Removes the parts already sent. The bucket's lifecycle rule removes those that this call cannot reach.
    pub(super) fn abort(&mut self) {
        self.in_flight.abort_all();
        let bucket = self.object.bucket.clone();
        let url = self.object.url.clone();
        let ended = bucket.wait("abort the upload of", &url, async {
            // A part that arrives after the abort would stay.
            while self.in_flight.join_next().await.is_some() {}
            self.upload.abort().await
        });
        if let Err(error) = ended {
            tracing::warn!(%error, "parts of a failed backup remain in the bucket");
        }
    }

    fn send_part(&mut self) -> Result<(), BucketError> {
        if self.sent_parts == MAX_PARTS {
            return Err(BucketError::new(
                "write",
                &self.object.url,
                Reason::TooLarge(PART_BYTES * MAX_PARTS),
            ));
        }
        self.wait_for_fewer_than(MAX_PARTS_IN_FLIGHT)?;
        let part = std::mem::replace(&mut self.part, Vec::with_capacity(PART_BYTES));
        self.sent_bytes += part.len() as u64;
        self.sent_parts += 1;
        let sending = self.upload.put_part(part.into());
        self.in_flight.spawn_on(sending, &self.object.bucket.runtime);
        Ok(())
    }

    fn wait_for_fewer_than(&mut self, count: usize) -> Result<(), BucketError> {
        while self.in_flight.len() >= count {
            let bucket = &self.object.bucket;
            let in_flight = &mut self.in_flight;
            bucket.wait("write", &self.object.url, async {
                match in_flight.join_next().await {
                    None => Ok(()),
                    Some(Ok(sent)) => sent,
                    Some(Err(error)) => Err(object_store::Error::JoinError { source: error }),
                }
            })?;
        }
        Ok(())
    }
}

impl Write for Upload {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.part.len() == PART_BYTES {
            self.send_part().map_err(io::Error::other)?;
        }
        let taken = bytes.len().min(PART_BYTES - self.part.len());
        self.part.extend_from_slice(&bytes[..taken]);
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
