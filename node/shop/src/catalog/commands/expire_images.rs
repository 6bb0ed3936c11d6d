use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::image_removal::{DAY_MILLIS, due_after, keep_named, renew};
use crate::catalog::{DeletedImages, ImageDeletion, NewImage, NewImages};
use crate::command::Execute;
use crate::{Ctx, Halt, Outcome};

/// Reports a node's search of the state for the uploads that are due.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpireImages {
    pub named: Vec<[u8; 32]>,
    /// Originals come after their copies.
    pub unnamed: Vec<[u8; 32]>,
}

impl Execute for ExpireImages {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let now = ctx.now;
        for hash in &self.named {
            keep_named(ctx.tx, *hash, now)?;
        }
        for hash in &self.unnamed {
            // A write that has named it during the search has renewed it.
            let Some(image) = ctx.tx.get::<NewImages>(hash)?.filter(|image| image.due_at <= now) else {
                continue;
            };
            if let Some(copy) = image.copy
                && !ctx.tx.contains::<DeletedImages>(&copy)?
            {
                renew(ctx.tx, *hash, now)?;
            } else if ctx.tx.contains::<DeletedImages>(hash)? {
                ctx.tx.delete::<NewImages>(hash)?;
            } else {
                ctx.tx.put::<DeletedImages>(hash, &ImageDeletion::Expired)?;
                ctx.tx.put::<NewImages>(hash, &NewImage { due_at: due_after(now, DAY_MILLIS), ..image })?;
            }
        }
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use storage::{BlobHash, Read};

    use super::{DAY_MILLIS, ExpireImages};
    use crate::catalog::commands::fixtures::{create, tea};
    use crate::catalog::{Content, DeletedImages, RecordImageUpload, image_url, removed_images};
    use crate::testing::Harness;

    const HASH: [u8; 32] = [7; 32];

    fn uploaded(is_new: bool) -> Harness {
        let mut harness = Harness::new();
        harness.active_version = 12;
        harness.ok(RecordImageUpload { hash: HASH, copy: None, is_new, is_media: false });
        harness
    }

    /// Returns whether the image is served, and whether its file is kept.
    fn expire(harness: &mut Harness, after_days: u64) -> (bool, bool) {
        harness.pass_millis(after_days * DAY_MILLIS);
        harness.ok(ExpireImages { named: Vec::new(), unnamed: vec![HASH] });
        let view = harness.view();
        (!view.contains::<DeletedImages>(&HASH).unwrap(), removed_images(&view).unwrap().is_empty())
    }

    fn name(harness: &mut Harness, slug: &str) {
        create(harness, Content { description: image_url(BlobHash(HASH)), ..tea(slug, slug) });
    }

    #[test]
    fn only_a_new_upload_expires_and_its_file_goes_later() {
        let mut harness = uploaded(true);
        assert_eq!(expire(&mut harness, 29), (true, true));
        assert_eq!(expire(&mut harness, 3), (false, true));
        assert_eq!(expire(&mut harness, 0), (false, true));
        assert_eq!(expire(&mut harness, 3), (false, false));
        assert_eq!(expire(&mut uploaded(false), 99), (true, true));
    }

    #[test]
    fn a_write_during_the_search_or_just_after_it_keeps_the_image() {
        let mut harness = uploaded(true);
        harness.pass_millis(32 * DAY_MILLIS);
        name(&mut harness, "during");
        assert_eq!(expire(&mut harness, 0), (true, true));
        assert_eq!(expire(&mut harness, 32), (false, true));
        name(&mut harness, "after");
        assert_eq!(expire(&mut harness, 3), (true, true));
    }
}
