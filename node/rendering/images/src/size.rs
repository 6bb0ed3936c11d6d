//! Reads the size of an image from its header.

use image::metadata::Orientation;
use shop::catalog::{ImageSize, ImageType};

use super::{jpeg, png, webp};

/// Returns the size at which an image is displayed; `None` if the file does not say.
pub fn displayed_size(file: &[u8]) -> Option<ImageSize> {
    let (width, height) = match ImageType::of(file)? {
        ImageType::Jpeg => {
            jpeg::header(file).map(|header| upright((header.width, header.height), jpeg::exif(file)))?
        }
        ImageType::Png => {
            png::header(file).map(|header| upright((header.width, header.height), png::exif(file)))?
        }
        // The logical screen (GIF89a, section 18).
        ImageType::Gif => (little(file, 6, 2)?, little(file, 8, 2)?),
        ImageType::Webp => {
            webp::header(file).map(|header| upright((header.width, header.height), webp::exif(file)))?
        }
        ImageType::Avif => avif(file)?,
    };
    (width > 0 && height > 0).then_some(ImageSize { width, height })
}

fn upright((width, height): (u32, u32), exif: Option<&[u8]>) -> (u32, u32) {
    use Orientation::{Rotate90, Rotate90FlipH, Rotate270, Rotate270FlipH};
    match exif.and_then(Orientation::from_exif_chunk) {
        Some(Rotate90 | Rotate90FlipH | Rotate270 | Rotate270FlipH) => (height, width),
        _ => (width, height),
    }
}

pub(super) fn little(bytes: &[u8], at: usize, length: usize) -> Option<u32> {
    Some(bytes.get(at..at + length)?.iter().rev().fold(0, |number, byte| (number << 8) | u32::from(*byte)))
}

fn big(bytes: &[u8], at: usize, length: usize) -> Option<u32> {
    Some(bytes.get(at..at + length)?.iter().fold(0, |number, byte| (number << 8) | u32::from(*byte)))
}

/// Reads the extent and the rotation of the primary item (ISO/IEC 23008-12, sections 6.5 and 9.3). Tiles and thumbnails
/// have other extents.
fn avif(file: &[u8]) -> Option<(u32, u32)> {
    let meta = find(file, b"meta")?.get(4..)?;
    let primary = find(meta, b"pitm")?;
    let primary = big(primary, 4, if *primary.first()? == 0 { 2 } else { 4 })?;
    let properties = find(meta, b"iprp")?;
    let all = find(properties, b"ipco")?;
    let mut size = None;
    let mut is_turned = false;
    for number in associated(find(properties, b"ipma")?, primary)? {
        match number.checked_sub(1).and_then(|index| boxes(all).nth(index as usize)) {
            Some((b"ispe", data)) => size = big(data, 4, 4).zip(big(data, 8, 4)),
            Some((b"irot", data)) => is_turned = data.first().is_some_and(|quarters| quarters & 1 == 1),
            _ => {}
        }
    }
    size.map(|(width, height)| if is_turned { (height, width) } else { (width, height) })
}

/// Returns the numbers of an item's properties, from 1.
fn associated(ipma: &[u8], item: u32) -> Option<Vec<u32>> {
    let id_bytes = if *ipma.first()? == 0 { 2 } else { 4 };
    let (number_bytes, mask) = if ipma.get(3)? & 1 == 0 { (1, 0x7f) } else { (2, 0x7fff) };
    let mut rest = ipma.get(8..)?;
    loop {
        let count = usize::from(*rest.get(id_bytes)?);
        let (numbers, after) = rest.get(id_bytes + 1..)?.split_at_checked(count * number_bytes)?;
        if big(rest, 0, id_bytes)? == item {
            return numbers
                .chunks(number_bytes)
                .map(|number| Some(big(number, 0, number_bytes)? & mask))
                .collect();
        }
        rest = after;
    }
}

/// Returns the type and the content of each box (ISO/IEC 14496-12, section 4.2).
fn boxes(mut rest: &[u8]) -> impl Iterator<Item = (&[u8; 4], &[u8])> {
    std::iter::from_fn(move || {
        let (whole, after) = rest.split_at_checked(big(rest, 0, 4)? as usize)?;
        rest = after;
        whole.get(4..)?.split_first_chunk()
    })
}

fn find<'a>(within: &'a [u8], kind: &[u8; 4]) -> Option<&'a [u8]> {
    boxes(within).find(|(found, _)| *found == kind).map(|(_, data)| data)
}

#[cfg(test)]
mod tests {
    use image::codecs::jpeg::JpegEncoder;
    use image::metadata::Orientation;
    use image::{ExtendedColorType, ImageEncoder};

    use super::displayed_size;
    use crate::png::chunk;
    use crate::uploaded::exif_with;

    fn check(file: &[u8], expect: (u32, u32)) {
        assert_eq!(displayed_size(file).map(|size| (size.width, size.height)), Some(expect), "{file:?}");
        assert_eq!(displayed_size(&file[..9]), None);
        // No file that is cut off makes the reader panic.
        (0..file.len()).for_each(|end| _ = displayed_size(&file[..end]));
    }

    fn boxed(kind: &[u8; 4], parts: &[&[u8]]) -> Vec<u8> {
        let data = parts.concat();
        [&(data.len() as u32 + 8).to_be_bytes()[..], kind, &data].concat()
    }

    #[test]
    fn each_format_has_a_size_that_respects_its_orientation() {
        let turned = exif_with(Orientation::Rotate90);
        let mut jpeg = Vec::new();
        let mut encoder = JpegEncoder::new(&mut jpeg);
        encoder.set_exif_metadata(turned.to_vec()).unwrap();
        encoder.write_image(&[0; 6], 3, 2, ExtendedColorType::L8).unwrap();
        check(&jpeg, (2, 3));

        let png =
            [&b"\x89PNG\r\n\x1a\n"[..], &chunk(b"IHDR", &[0, 0, 1, 0, 0, 0, 0, 2, 8, 0, 0, 0, 0])].concat();
        check(&png, (256, 2));
        check(&[png, chunk(b"eXIf", &turned)].concat(), (2, 256));

        check(b"GIF89a\x00\x01\x02\x00", (256, 2));
        check(b"RIFF\0\0\0\0WEBPVP8 \x0a\0\0\0\0\0\0\x9d\x01\x2a\x00\x01\x02\x00", (256, 2));
        check(b"RIFF\0\0\0\0WEBPVP8L\x05\0\0\0\x2f\xff\x40\0\0", (256, 2));
        let extended = b"RIFF\0\0\0\0WEBPVP8X\x0a\0\0\0\x08\0\0\0\xff\0\0\x01\0\0";
        check(extended, (256, 2));
        check(&[&extended[..], b"EXIF\x1a\0\0\0", &turned].concat(), (2, 256));

        // Item 1 is a thumbnail. Item 2 has the second extent, and is turned by a quarter.
        let extent = |width: u8| boxed(b"ispe", &[&[0, 0, 0, 0, 0, 0, 0, width, 0, 0, 0, 2]]);
        let all = boxed(b"ipco", &[&extent(9), &extent(200), &boxed(b"irot", &[&[1]])]);
        let associations = boxed(b"ipma", &[&[0, 0, 0, 0, 0, 0, 0, 2], &[0, 1, 1, 1], &[0, 2, 2, 2, 0x83]]);
        let primary = boxed(b"pitm", &[&[0, 0, 0, 0, 0, 2]]);
        let properties = boxed(b"iprp", &[&all, &associations]);
        check(
            &[boxed(b"ftyp", &[b"avif\0\0\0\0"]), boxed(b"meta", &[&[0; 4], &primary, &properties])].concat(),
            (2, 200),
        );
    }
}
