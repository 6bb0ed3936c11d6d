//! Makes a smaller copy of a JPEG or PNG file: upright, without metadata, in the same format and the same colours.

use std::io::Cursor;

use fast_image_resize::pixels::{U8, U8x3, U8x4};
use fast_image_resize::{IntoImageView, IntoImageViewMut, PixelTrait, ResizeError, Resizer};
use image::codecs::jpeg::{JpegDecoder, JpegEncoder};
use image::codecs::png::{CompressionType, FilterType, PngDecoder, PngEncoder};
use image::metadata::Orientation;
use image::{DynamicImage, ImageDecoder, ImageEncoder, ImageError, Limits};
use shop::catalog::ImageType;

use super::uploaded::Header;

/// The most memory that one image may need.
const MAX_BYTES: u64 = 256 << 20;
/// The quality of scaled JPEG files, out of 100.
const QUALITY: u8 = 80;

/// The reason why shoppers get an image as it was uploaded.
#[derive(Debug, thiserror::Error)]
pub enum Unscaled {
    #[error("images of this type are not scaled")]
    Kind,
    #[error("scaling the image needs too much memory")]
    Memory,
    #[error("the scaled image is not smaller than the original")]
    Small,
    #[error("the image cannot be decoded: {0}")]
    Damaged(#[from] ImageError),
    #[error("the image cannot be resized: {0}")]
    Resize(#[from] ResizeError),
}

/// Returns a copy of the image that has at most `max_bytes`, in the largest of a few widths.
///
/// # Errors
/// The reason why there is none.
pub fn shrink(file: &[u8], max_bytes: usize) -> Result<Vec<u8>, String> {
    for width in [2_560, 1_920, 1_280, 960] {
        match scale(file, width) {
            Ok(scaled) if scaled.len() <= max_bytes => return Ok(scaled),
            Ok(_) | Err(Unscaled::Small) => {}
            Err(why) => return Err(why.to_string()),
        }
    }
    Err("scaling does not make it small enough".to_owned())
}

/// Returns the image in a width, in pixels.
///
/// # Errors
/// The reason why the image stays as it was uploaded. An image is never enlarged.
pub fn scale(file: &[u8], width: u32) -> Result<Vec<u8>, Unscaled> {
    let header = Header::of(file).filter(|header| header.can_scale).ok_or(Unscaled::Kind)?;
    if header.pixels().saturating_mul(header.pixel_bytes) > MAX_BYTES {
        return Err(Unscaled::Memory);
    }
    let is_jpeg = ImageType::of(file) == Some(ImageType::Jpeg);
    let mut decoder: Box<dyn ImageDecoder + '_> = if is_jpeg {
        Box::new(JpegDecoder::new(Cursor::new(file))?)
    } else {
        let mut limits = Limits::default();
        limits.max_alloc = Some(MAX_BYTES);
        Box::new(PngDecoder::with_limits(Cursor::new(file), limits)?)
    };
    // A damaged file may have a second header.
    if decoder.total_bytes() > MAX_BYTES {
        return Err(Unscaled::Memory);
    }
    let (orientation, profile) = (decoder.orientation()?, decoder.icc_profile()?);
    let size = scaled_size(decoder.dimensions(), orientation, width).ok_or(Unscaled::Small)?;
    let mut scaled = resize(DynamicImage::from_decoder(decoder)?, size)?;
    scaled.apply_orientation(orientation);
    let mut bytes = Vec::new();
    if is_jpeg {
        write(&scaled, JpegEncoder::new_with_quality(&mut bytes, QUALITY), profile)?;
    } else {
        let (compression, filter) = (CompressionType::Default, FilterType::Adaptive);
        write(&scaled, PngEncoder::new_with_quality(&mut bytes, compression, filter), profile)?;
    }
    Ok(bytes)
}

/// Returns the size to which the stored pixels are scaled, so that the upright image has this width; `None` if it is not
/// wider.
fn scaled_size(stored: (u32, u32), orientation: Orientation, width: u32) -> Option<(u32, u32)> {
    // The Exif orientations from 5 on exchange width and height.
    let is_on_its_side = orientation.to_exif() >= 5;
    let (from, other) = if is_on_its_side { (stored.1, stored.0) } else { stored };
    if from <= width {
        return None;
    }
    let other = (u64::from(other) * u64::from(width)).div_ceil(u64::from(from)).max(1) as u32;
    Some(if is_on_its_side { (other, width) } else { (width, other) })
}

/// Returns the image in another size, with 8 bits for each channel. Transparent grey is resized as colour, because the
/// library's code for each type of pixel takes long to compile.
fn resize(image: DynamicImage, size: (u32, u32)) -> Result<DynamicImage, ResizeError> {
    Ok(match (image.color().has_color(), image.color().has_alpha()) {
        (true, true) => resize_pixels::<U8x4>(&image.into_rgba8().into(), size)?,
        (true, false) => resize_pixels::<U8x3>(&image.into_rgb8().into(), size)?,
        (false, true) => resize_pixels::<U8x4>(&image.into_rgba8().into(), size)?.into_luma_alpha8().into(),
        (false, false) => resize_pixels::<U8>(&image.into_luma8().into(), size)?,
    })
}

fn resize_pixels<P: PixelTrait>(
    image: &DynamicImage,
    (width, height): (u32, u32),
) -> Result<DynamicImage, ResizeError> {
    let mut scaled = DynamicImage::new(width, height, image.color());
    let views = image.image_view::<P>().zip(scaled.image_view_mut::<P>());
    let (source, mut target) = views.ok_or(ResizeError::PixelTypesAreDifferent)?;
    Resizer::new().resize_typed(&source, &mut target, None)?;
    drop(target);
    Ok(scaled)
}

/// Writes the image with the colour profile of the uploaded file, because its pixels still have those colours.
fn write(
    image: &DynamicImage,
    mut encoder: impl ImageEncoder,
    profile: Option<Vec<u8>>,
) -> Result<(), ImageError> {
    if let Some(profile) = profile {
        encoder.set_icc_profile(profile).map_err(ImageError::Unsupported)?;
    }
    image.write_with_encoder(encoder)
}
