//! Reads the rows of a PNG file from top to bottom. An interlaced file gets one reader for each of its passes.

use std::io::Cursor;

use image::DynamicImage;
use png::{Decoder, Reader, Transformations};
use shopnode_resize::RowResizer;

use super::damaged;
use crate::scale::Unscaled;

/// The first column, the first row, and the distances between the columns and between the rows of each pass (PNG
/// specification, section 8.1).
const ADAM7: &[[usize; 4]] =
    &[[0, 0, 8, 8], [4, 0, 8, 8], [0, 4, 4, 8], [2, 0, 4, 4], [0, 2, 2, 4], [1, 0, 2, 2], [0, 1, 1, 2]];
const ONE_PASS: &[[usize; 4]] = &[[0, 0, 1, 1]];

pub(super) fn resized(file: &[u8], to: (u32, u32)) -> Result<DynamicImage, Unscaled> {
    let header = open(file, 0)?;
    let from = header.info().size();
    let width = from.0 as usize;
    let height = from.1 as usize;
    let channels = header.output_color_type().0.samples();
    let mut readers = Vec::new();
    let mut earlier_rows = 0;
    for &pass @ [left, top, _, down] in if header.info().interlaced { ADAM7 } else { ONE_PASS } {
        if left < width && top < height {
            readers.push((pass, open(file, earlier_rows)?));
            earlier_rows += (height - top).div_ceil(down);
        }
    }
    let is_transparent_grey = channels == 2;
    let mut resizer = RowResizer::new(if is_transparent_grey { 4 } else { channels }, from, to);
    let mut row = vec![0; width * channels];
    for y in 0..height {
        for ([left, _, across, _], reader) in
            readers.iter_mut().filter(|([_, top, _, down], _)| y % down == *top)
        {
            let pixels =
                reader.next_row().map_err(damaged)?.ok_or_else(|| damaged("rows are missing"))?.data();
            // A full row is copied in one piece.
            let piece = if pixels.len() == row.len() { row.len() } else { channels };
            for (place, pixel) in
                row.chunks_exact_mut(piece).skip(*left).step_by(*across).zip(pixels.chunks_exact(piece))
            {
                place.copy_from_slice(pixel);
            }
        }
        if is_transparent_grey {
            let pixels = row.as_chunks().0.iter().map(|&[grey, alpha]| [grey, grey, grey, alpha]);
            resizer.push(Vec::from_iter(pixels).as_flattened())?;
        } else {
            resizer.push(&row)?;
        }
    }
    Ok(resizer.finish()?)
}

fn open(file: &[u8], skipped_rows: usize) -> Result<Reader<Cursor<&[u8]>>, Unscaled> {
    let mut decoder = Decoder::new(Cursor::new(file));
    decoder.set_transformations(Transformations::normalize_to_color8());
    decoder.set_ignore_iccp_chunk(true);
    decoder.set_ignore_text_chunk(true);
    let mut reader = decoder.read_info().map_err(damaged)?;
    for _ in 0..skipped_rows {
        reader.next_row().map_err(damaged)?;
    }
    Ok(reader)
}
