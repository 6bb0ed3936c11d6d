//! Compresses responses, and parses which encodings a client accepts (RFC 9110, section 12.5.3).
//!
//! A cache compresses a response well, once. [`QuickGzip`] is for a response that is sent only once.

use std::io::{self, Write};

use bytes::Bytes;
use flate2::write::GzEncoder;
use flate2::{Compression, GzBuilder};
use http::HeaderMap;
use http::header::{ACCEPT_ENCODING, CONTENT_TYPE, ETAG, HeaderValue};

/// Shorter bodies fit into one packet in any case.
pub const MIN_BYTES: usize = 512;
/// Media types that compress well, by their beginnings.
const TEXT: [&str; 7] = [
    "text/",
    "application/json",
    "application/problem+json",
    "application/javascript",
    "application/xml",
    "application/atom+xml",
    "image/svg+xml",
];
/// The lowest level of gzip that adapts its Huffman codes to the text.
const QUICK_LEVEL: u32 = 2;
/// The quality at which brotli takes as long as gzip, and gives shorter answers.
const BROTLI_QUALITY: u32 = 5;
/// The window of brotli, as a power of 2. Few answers are longer.
const BROTLI_WINDOW: u32 = 20;
/// The window for bodies that fit into it, because the encoder clears twice its size. With a smaller one, the crate takes a
/// larger hash table (`ChooseHasher` in its `encode.rs`).
const BROTLI_SMALL_WINDOW: u32 = 17;
const BUFFER_BYTES: usize = 4096;

/// Returns whether a response with these fields compresses well.
pub fn is_text(headers: &HeaderMap) -> bool {
    let media = headers.get(CONTENT_TYPE).map_or(&[][..], |media| media.as_bytes());
    TEXT.iter().any(|text| media.starts_with(text.as_bytes()))
}

/// Marks the tag of a response that was compressed: a strong one promises the same bytes (RFC 9110, section 8.8.1). The
/// origin still knows the weak one.
pub fn weaken_tag(headers: &mut HeaderMap) {
    let strong = headers.get(ETAG).map(HeaderValue::as_bytes).filter(|tag| !tag.starts_with(b"W/"));
    if let Some(weak) = strong.and_then(|tag| HeaderValue::from_bytes(&[b"W/", tag].concat()).ok()) {
        headers.insert(ETAG, weak);
    }
}

/// An encoding, the preferred one first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Encoding {
    Brotli,
    Gzip,
}

impl Encoding {
    pub const ALL: [Encoding; 2] = [Encoding::Brotli, Encoding::Gzip];

    /// Returns the name in `Content-Encoding`, which also ends the entity tag.
    pub fn name(self) -> &'static str {
        match self {
            Encoding::Brotli => "br",
            Encoding::Gzip => "gzip",
        }
    }

    /// Returns whether the client takes this encoding.
    pub fn is_accepted(self, headers: &HeaderMap) -> bool {
        let fields = headers.get_all(ACCEPT_ENCODING).iter().filter_map(|field| field.to_str().ok());
        let mut of_all = false;
        for item in fields.flat_map(|field| field.split(',')) {
            let (name, parameters) = item.split_once(';').unwrap_or((item, ""));
            let weight = parameters.trim().strip_prefix("q=").and_then(|weight| weight.parse::<f32>().ok());
            let is_wanted = weight != Some(0.0);
            match name.trim() {
                name if name.eq_ignore_ascii_case(self.name()) => return is_wanted,
                "*" => of_all = is_wanted,
                _ => {}
            }
        }
        of_all
    }

    /// Compresses a body.
    ///
    /// # Errors
    /// None: memory takes all bytes.
    pub fn compress(self, body: &[u8]) -> io::Result<Bytes> {
        let mut compressed = Vec::with_capacity(body.len() / 2);
        match self {
            Encoding::Brotli => {
                let is_small = body.len() < (1 << BROTLI_SMALL_WINDOW);
                let window = if is_small { BROTLI_SMALL_WINDOW } else { BROTLI_WINDOW };
                let mut writer =
                    brotli::CompressorWriter::new(&mut compressed, BUFFER_BYTES, BROTLI_QUALITY, window);
                writer.write_all(body)?;
                // The writer ends the stream when it is dropped.
                drop(writer);
            }
            Encoding::Gzip => {
                let mut writer = GzEncoder::new(&mut compressed, Compression::default());
                writer.write_all(body)?;
                writer.finish()?;
            }
        }
        Ok(compressed.into())
    }
}

/// Compresses a body piece by piece, with little CPU time.
pub struct QuickGzip(GzEncoder<Vec<u8>>);

impl QuickGzip {
    /// The padding is the header's file name, which clients skip (RFC 1952, section 2.3.1).
    pub fn new(padding_bytes: usize) -> Self {
        let header = GzBuilder::new().filename(vec![b'a'; padding_bytes]);
        Self(header.write(Vec::new(), Compression::new(QUICK_LEVEL)))
    }

    /// Returns the bytes that a client needs to decode this piece.
    ///
    /// # Errors
    /// None: memory takes all bytes.
    pub fn compress(&mut self, piece: &[u8]) -> io::Result<Vec<u8>> {
        self.0.write_all(piece)?;
        self.0.flush()?;
        Ok(std::mem::take(self.0.get_mut()))
    }

    /// Returns the last bytes, by which a client knows that the body is complete.
    ///
    /// # Errors
    /// None: memory takes all bytes.
    pub fn finish(self) -> io::Result<Vec<u8>> {
        self.0.finish()
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use http::HeaderMap;

    use super::Encoding;

    #[test]
    fn clients_get_what_they_take() {
        let check = |field: &str, brotli: bool, gzip: bool| {
            let mut headers = HeaderMap::new();
            headers.insert("accept-encoding", field.parse().unwrap());
            let accepted = Encoding::ALL.map(|encoding| encoding.is_accepted(&headers));
            assert_eq!(accepted, [brotli, gzip], "{field}");
        };
        check("gzip, deflate, br, zstd", true, true);
        check("GZIP;q=0.5", false, true);
        check("br;q=0, *", false, true);
        check("*;q=0, gzip; q=1.0", false, true);
        check("identity", false, false);
        check("", false, false);
        assert!(!Encoding::Gzip.is_accepted(&HeaderMap::new()));
    }

    #[test]
    fn compressed_bodies_are_shorter_and_come_back_whole() {
        let body = "a product, ".repeat(5_000);
        let mut by_brotli = String::new();
        let mut by_gzip = String::new();
        let compressed = Encoding::Brotli.compress(body.as_bytes()).unwrap();
        assert!(compressed.len() < body.len() / 10);
        brotli::Decompressor::new(&compressed[..], 4096).read_to_string(&mut by_brotli).unwrap();
        let compressed = Encoding::Gzip.compress(body.as_bytes()).unwrap();
        assert!(compressed.len() < body.len() / 10);
        flate2::read::GzDecoder::new(&compressed[..]).read_to_string(&mut by_gzip).unwrap();
        assert!(by_brotli == body && by_gzip == body);
    }
}
