//! Private files and their uploads, from active version 10.

use shop::catalog::{
    AddUploadPiece, BeginUpload, CancelUpload, CompleteUpload, CreateProduct, DeleteFile, FILE_PIECE_BYTES,
    Slug, file_checksum,
};
use shop::cluster::RaiseActiveVersion;
use shop::ids::UploadId;

use crate::Entry;
use crate::script::{Player, content, fill, set_up};

pub fn play() -> Vec<Entry> {
    let key = || "guide".parse::<Slug>().expect("a slug");
    let [first, second, third, fourth] = [1, 2, 3, 4].map(|byte| UploadId([byte; 16]));
    let begin = |id, replace| BeginUpload {
        id,
        key: key(),
        name: "Guide.pdf".into(),
        bytes: FILE_PIECE_BYTES + 9,
        replace,
    };
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10] {
        player.refused(begin(first, false), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let mut content = content("guide", 900);
    content.variants[0].details.downloads = vec![key()];
    player.refused(CreateProduct { content: content.clone() }, "invalid_value");
    for id in [first, second] {
        let hash = [id.0[0]; 32];
        let piece = |number, bytes| AddUploadPiece { id, number, bytes, hash };
        let complete = || CompleteUpload { id, checksum: file_checksum(&[hash, hash]).0 };
        player.ok(begin(id, id == second));
        player.refused(piece(0, 9), "not_found");
        player.refused(piece(3, 9), "not_found");
        player.refused(piece(1, 9), "invalid_value");
        player.ok(piece(2, 9));
        player.refused(complete(), "conflict");
        player.ok(CancelUpload { id, if_expired: true });
        player.ok(piece(1, FILE_PIECE_BYTES));
        player.refused(CompleteUpload { id, checksum: hash }, "conflict");
        player.ok(complete());
    }
    player.ok(CreateProduct { content });
    player.refused(begin(third, false), "already_exists");
    player.ok(begin(third, true));
    player.ok(begin(fourth, true));
    player.refused(CancelUpload { id: third, if_expired: false }, "not_found");
    player.ok(CancelUpload { id: fourth, if_expired: false });
    player.ok(DeleteFile { key: key() });
    player.refused(DeleteFile { key: key() }, "not_found");
    player.into_entries()
}
