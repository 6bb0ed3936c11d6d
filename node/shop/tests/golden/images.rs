use shop::Timestamp;
use shop::catalog::{ImageDeletion, NewImage};

use crate::{check, value};

#[test]
fn images() {
    let image = NewImage { due_at: Timestamp::from_millis(1_800_000_000_000), copy: Some([7; 32]) };
    let found = vec![
        value("NewImage", &image),
        value("ImageDeletion expired", &ImageDeletion::Expired),
        value("ImageDeletion awaiting originals", &ImageDeletion::AwaitsOriginals),
        value("ImageDeletion by staff", &ImageDeletion::ByStaff),
    ];
    check("images", found);
}
