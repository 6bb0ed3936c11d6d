//! Decodes large images row by row, and makes them smaller on the way. The decoders of `image` need memory for all pixels.

mod jpeg;
mod jpeg_bits;
mod jpeg_scan;
mod png;
#[cfg(test)]
mod tests;
mod webp;

use image::DynamicImage;
use shop::catalog::ImageType;

use crate::scale::Unscaled;

/// Returns the pixels in a size that is not larger, without turning them. `None` for a JPEG file with irregular headers.
pub(super) fn resized(
    file: &[u8],
    size: (u32, u32),
    has_alpha: bool,
) -> Result<Option<DynamicImage>, Unscaled> {
    match ImageType::of(file) {
        Some(ImageType::Jpeg) => Ok(jpeg::Decoder::open(file).map(|jpeg| jpeg.resized(size)).transpose()?),
        Some(ImageType::Png) => png::resized(file, size).map(Some),
        Some(ImageType::Webp) => webp::resized(file, size, has_alpha).map(Some),
        _ => Err(Unscaled::Kind),
    }
}

/// Converts as in ITU-T T.871, section 7. The two colour differences are centred on zero.
#[inline]
fn rgb(luma: f32, blue: f32, red: f32) -> [u8; 3] {
    let luma = luma + 0.5;
    [
        (luma + 1.402 * red) as u8,
        (luma - 0.344_136 * blue - 0.714_136 * red) as u8,
        (luma + 1.772 * blue) as u8,
    ]
}

fn damaged(cause: impl ToString) -> Unscaled {
    Unscaled::Damaged(std::io::Error::other(cause.to_string()).into())
}
