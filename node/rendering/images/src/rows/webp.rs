//! Reads the rows of a WebP file (RFC 9649). Its decoders need a whole frame: 1.5 bytes for a lossy pixel, and 4 for a lossless
//! one. Called one by one, they at least need no copies of it.

use std::io::Cursor;

use image::DynamicImage;
use image_webp::WebPDecoder;
use image_webp::vp8::Vp8Decoder;
use shopnode_resize::RowResizer;

use super::{damaged, rgb};
use crate::scale::Unscaled;
use crate::webp::{append, chunks, header, start};

const LOSSLESS_HEADER_BYTES: usize = 5;

pub(super) fn resized(file: &[u8], to: (u32, u32), has_alpha: bool) -> Result<DynamicImage, Unscaled> {
    let chunk = |wanted: &[u8; 4]| chunks(file).find(|(kind, _)| *kind == wanted).map(|(_, data)| data);
    let from = header(file).map(|header| (header.width, header.height)).ok_or(Unscaled::Kind)?;
    let width = from.0 as usize;
    let mut resizer = RowResizer::new(if has_alpha { 4 } else { 3 }, from, to);
    let mut push = |row: &[[u8; 4]]| match has_alpha {
        true => resizer.push(row.as_flattened()),
        false => resizer.push(Vec::from_iter(row.iter().map(|&[colour @ .., _]| colour)).as_flattened()),
    };
    if let Some(coded) = chunk(b"VP8L").and_then(|data| data.get(LOSSLESS_HEADER_BYTES..)) {
        lossless(coded, from)?.as_chunks().0.chunks(width).try_for_each(push)?;
        return Ok(resizer.finish()?);
    }
    let coded = chunk(b"VP8 ").ok_or(Unscaled::Kind)?;
    let alpha = chunk(b"ALPH").map(|data| alpha(data, from)).transpose()?.unwrap_or_default();
    let frame = Vp8Decoder::decode_frame(Cursor::new(coded)).map_err(damaged)?;
    let stride = width.next_multiple_of(16);
    if frame.ybuf.len() != stride * (from.1 as usize).next_multiple_of(16) {
        return Err(damaged("its frame has another size"));
    }
    // The samples have the narrow range of video (ITU-R BT.601).
    let difference = |sample: u8| (f32::from(sample) - 128.0) * (255.0 / 224.0);
    for y in 0..from.1 as usize {
        push(&Vec::from_iter((0..width).map(|x| {
            let luma = (f32::from(frame.ybuf[y * stride + x]) - 16.0) * (255.0 / 219.0);
            let at = y / 2 * stride / 2 + x / 2;
            let [red, green, blue] = rgb(luma, difference(frame.ubuf[at]), difference(frame.vbuf[at]));
            [red, green, blue, alpha.get(y * width + x).copied().unwrap_or(u8::MAX)]
        })))?;
    }
    Ok(resizer.finish()?)
}

/// Decodes to RGBA. The header claims transparency, because the decoder would otherwise make a second copy as RGB.
fn lossless(coded: &[u8], (width, height): (u32, u32)) -> Result<Vec<u8>, Unscaled> {
    let fields = width.saturating_sub(1) | (height.saturating_sub(1) << 14) | (1 << 28);
    let mut file = start();
    append(&mut file, (b"VP8L", &[&[0x2f][..], &fields.to_le_bytes(), coded].concat()));
    let mut pixels = vec![0; width as usize * height as usize * 4];
    WebPDecoder::new(Cursor::new(file))
        .and_then(|mut decoder| decoder.read_image(&mut pixels))
        .map_err(damaged)?;
    Ok(pixels)
}

/// Decodes the transparency of a lossy image (section 2.7.1.2).
fn alpha(chunk: &[u8], size: (u32, u32)) -> Result<Vec<u8>, Unscaled> {
    let (flags, coded) = chunk.split_first().ok_or_else(|| damaged("its transparency is missing"))?;
    let mut plane = match flags & 3 {
        0 => coded.to_vec(),
        _ => lossless(coded, size)?.as_chunks().0.iter().map(|&[_, green, _, _]| green).collect(),
    };
    let width = size.0 as usize;
    for at in 1..plane.len() {
        let before = |distance: usize| i16::from(plane[at - distance]);
        let predicted = match (flags >> 2) & 3 {
            0 => break,
            _ if at < width => before(1),
            _ if at.is_multiple_of(width) => before(width),
            1 => before(1),
            2 => before(width),
            _ => (before(1) + before(width) - before(width + 1)).clamp(0, 255),
        };
        plane[at] = plane[at].wrapping_add(predicted as u8);
    }
    Ok(plane)
}
