//! Deleted and unused images, from active version 12.

use shop::catalog::{
    CreateProduct, DeleteImage, DeleteOriginals, ExpireImages, RecordImageUpload, image_url, removed_images,
};
use shop::cluster::RaiseActiveVersion;
use storage::BlobHash;

use crate::Entry;
use crate::script::{Player, content, fill, set_up};

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    // The audit trail names this image by its hash, and its test takes a run of equal bytes for a secret.
    let deleted = BlobHash::of(b"deleted").0;
    for to in 8..=12 {
        player.refused(DeleteImage { hashes: vec![deleted] }, "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.6.0".into() });
    }
    player.ok(RecordImageUpload { hash: deleted, copy: None, is_new: true, is_media: false });
    // 2 is deleted as its original. 3 expires with its original 4. 5 and 6 are in use.
    for (byte, copy) in [(2, Some(deleted)), (3, None), (4, Some([3; 32])), (5, None), (6, None)] {
        player.ok(RecordImageUpload { hash: [byte; 32], copy, is_new: true, is_media: false });
    }
    player.ok(DeleteImage { hashes: vec![deleted] });
    player.ok(DeleteOriginals { of: deleted, originals: vec![[2; 32]] });
    player.now_ms += 32 * DAY_MS;
    let mut pictured = content("pictured", 500);
    pictured.images = vec![image_url(BlobHash([6; 32]))];
    player.ok(CreateProduct { content: pictured });
    for _ in 0..2 {
        player.ok(ExpireImages { named: vec![[5; 32]], unnamed: vec![[3; 32], [6; 32], [4; 32]] });
        player.now_ms += 3 * DAY_MS;
    }
    player.ok(RecordImageUpload { hash: deleted, copy: None, is_new: false, is_media: false });
    let removed = removed_images(&player.view()).expect("the images");
    assert_eq!(Vec::from_iter(removed.iter().map(|hash| hash.0[0])), [2, 3, 4]);
    player.into_entries()
}
