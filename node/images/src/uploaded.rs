//! What a node does with an image before it stores it. No pixel is decoded for that.

use bytes::Bytes;
use shop::catalog::ImageType;

use super::{jpeg, png};

/// The most pixels of an image. Browsers of shoppers have to hold all of them.
const MAX_PIXELS: u64 = 100_000_000;

/// The properties of a JPEG or PNG file that decide whether a node can scale it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    pub width: u32,
    pub height: u32,
    /// The memory that scaling needs for each pixel.
    pub pixel_bytes: u64,
    /// Whether the scaled image would look the same.
    pub can_scale: bool,
}

impl Header {
    /// Reads the header of an image; `None` for other formats and for damaged files.
    pub fn of(file: &[u8]) -> Option<Header> {
        match ImageType::of(file)? {
            ImageType::Jpeg => jpeg::header(file),
            ImageType::Png => png::header(file),
            ImageType::Webp | ImageType::Gif | ImageType::Avif => None,
        }
    }

    pub fn pixels(&self) -> u64 {
        u64::from(self.width) * u64::from(self.height)
    }
}

/// Removes the metadata of a JPEG or PNG file: phones write there where a photo was taken. Pixels, colours and orientation
/// stay. Other formats and damaged files stay as they are.
///
/// # Errors
/// The reason why the shop does not take the image.
pub fn accept(file: Bytes) -> Result<Bytes, String> {
    let Some(header) = Header::of(&file) else { return Ok(file) };
    if header.pixels() > MAX_PIXELS {
        return Err(format!(
            "the image has {} × {} pixels; the maximum is {} million",
            header.width,
            header.height,
            MAX_PIXELS / 1_000_000
        ));
    }
    let kept = match ImageType::of(&file) {
        Some(ImageType::Jpeg) => jpeg::without_metadata(&file),
        _ => png::without_metadata(&file),
    };
    Ok(kept.map_or(file, Bytes::from))
}

/// Returns an Exif block with nothing but the orientation (CIPA DC-008, section 4.6).
pub(super) fn exif_with(orientation: image::metadata::Orientation) -> [u8; 26] {
    let mut block = *b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\0\0\0\0\0\0\0";
    block[19] = orientation.to_exif();
    block
}
