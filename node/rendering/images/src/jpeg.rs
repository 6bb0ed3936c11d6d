//! The segments of a JPEG file (ITU-T T.81, annex B): those that decoders need, and those that only describe the photo.

use image::metadata::Orientation;

use super::uploaded::{Header, exif_with};

pub(super) const SOI: [u8; 2] = [0xff, 0xd8];
pub(super) const EOI: u8 = 0xd9;
pub(super) const SOS: u8 = 0xda;
pub(super) const SOF2: u8 = 0xc2;
const APP0: u8 = 0xe0;
const APP1: u8 = 0xe1;
const APP2: u8 = 0xe2;
pub(super) const APP14: u8 = 0xee;
const APP15: u8 = 0xef;
const COM: u8 = 0xfe;
const EXIF: &[u8] = b"Exif\0\0";
const PROFILE: &[u8] = b"ICC_PROFILE\0";

/// The most scans of an image that is scaled. Progressive images have about ten, and each takes time for all pixels.
const MAX_SCANS: u32 = 64;

pub(super) struct Segment<'a> {
    pub marker: u8,
    /// All bytes from the marker to the next one.
    whole: &'a [u8],
    /// The bytes after the length.
    pub data: &'a [u8],
    /// The compressed pixels after the header of a scan.
    pub coded: &'a [u8],
}

impl Segment<'_> {
    /// Returns whether a decoder needs this application segment: JFIF, a colour profile, or Adobe's colour transform.
    fn is_needed(&self) -> bool {
        match self.marker {
            APP0 => self.data.starts_with(b"JFIF\0"),
            APP2 => self.data.starts_with(PROFILE),
            APP14 => self.data.starts_with(b"Adobe"),
            _ => false,
        }
    }
}

/// Returns the first segment and the bytes after it; `None` if no marker is there, or the segment is cut off.
pub(super) fn first(file: &[u8]) -> Option<(Segment<'_>, &[u8])> {
    // Any number of fill bytes may precede a marker.
    let fill = file.iter().take_while(|byte| **byte == 0xff).count();
    let marker = *file.get(fill).filter(|_| fill > 0)?;
    let mut end = fill + 1;
    let mut data: &[u8] = &[];
    if marker != EOI {
        let length = usize::from(u16::from_be_bytes(*file.get(end..)?.first_chunk()?));
        data = file.get(end + 2..end + length)?;
        end += length;
    }
    let header_end = end;
    if marker == SOS {
        end += scan_length(&file[end..]);
    }
    let (whole, rest) = file.split_at(end);
    Some((Segment { marker, whole, data, coded: &whole[header_end..] }, rest))
}

/// Returns the length of the compressed pixels, which end at the next marker. A restart marker and a zero after 0xff belong
/// to them.
fn scan_length(file: &[u8]) -> usize {
    let ends = |pair: &[u8]| pair[0] == 0xff && !matches!(pair[1], 0x00 | 0xd0..=0xd7);
    file.windows(2).position(ends).unwrap_or(file.len())
}

/// Reads the header; `None` if the file has none.
pub fn header(file: &[u8]) -> Option<Header> {
    let mut rest = file.strip_prefix(&SOI)?;
    let mut frame = None;
    let mut has_profile = false;
    let mut scans = 0;
    while let Some((segment, after)) = first(rest) {
        match segment.marker {
            EOI => break,
            SOS => scans += 1,
            APP2 => has_profile |= segment.data.starts_with(PROFILE),
            // Huffman tables, an extension, and arithmetic conditioning have numbers between those of the frames.
            0xc4 | 0xc8 | 0xcc => {}
            0xc0..=0xcf => frame = Some((segment.marker, *segment.data.first_chunk::<6>()?)),
            _ => {}
        }
        rest = after;
    }
    if scans == 0 {
        return None;
    }
    let (marker, [_, height_high, height_low, width_high, width_low, channels]) = frame?;
    let width = u16::from_be_bytes([width_high, width_low]);
    let height = u16::from_be_bytes([height_high, height_low]);
    // The decoder holds all coefficients of an image with several scans, two bytes each.
    let has_coefficients = marker == SOF2 || scans > 1;
    let pixel_bytes = u64::from(channels) * if has_coefficients { 3 } else { 1 };
    Some(Header {
        width: width.into(),
        height: height.into(),
        pixel_bytes,
        // Browsers convert the colours of a press with its profile. The decoder here would ignore the profile.
        can_scale: scans <= MAX_SCANS && (channels < 4 || !has_profile),
    })
}

/// Returns the Exif block, if the file has one.
pub fn exif(file: &[u8]) -> Option<&[u8]> {
    let segments = std::iter::successors(first(file.strip_prefix(&SOI)?), |(_, rest)| first(rest));
    segments
        .filter(|(segment, _)| segment.marker == APP1)
        .find_map(|(segment, _)| segment.data.strip_prefix(EXIF))
}

/// Returns the file without metadata and without what follows the image, such as a video; `None` if it is damaged.
pub fn without_metadata(file: &[u8]) -> Option<Vec<u8>> {
    let mut rest = file.strip_prefix(&SOI)?;
    let mut kept = Vec::with_capacity(file.len());
    kept.extend(SOI);
    while !rest.is_empty() {
        let (segment, after) = first(rest)?;
        match segment.marker {
            APP1 => kept.extend(segment.data.strip_prefix(EXIF).and_then(turned).unwrap_or_default()),
            APP0..=APP15 | COM if !segment.is_needed() => {}
            _ => kept.extend(segment.whole),
        }
        if segment.marker == EOI {
            break;
        }
        rest = after;
    }
    Some(kept)
}

/// Returns a segment with the orientation of `exif`; `None` if the image is upright.
fn turned(exif: &[u8]) -> Option<Vec<u8>> {
    let orientation = Orientation::from_exif_chunk(exif)?;
    let data = [EXIF, &exif_with(orientation)].concat();
    let length = (data.len() as u16 + 2).to_be_bytes();
    (orientation != Orientation::NoTransforms).then(|| [&[0xff, APP1][..], &length, &data].concat())
}
