//! The compressed form of an envelope: a version byte, and then the plain envelope in DEFLATE (RFC 1951).

use std::io::{self, Read, Write};

use flate2::Compression;
use flate2::bufread::DeflateDecoder;
use flate2::write::DeflateEncoder;
use storage::Fault;

pub(super) const VERSION: u8 = 6;
/// An envelope has two parts, and the codec allows 1 MiB for each.
const MAX_PLAIN_BYTES: u64 = 2 << 20;

pub(super) fn compress(plain: &[u8]) -> Result<Vec<u8>, Fault> {
    let mut encoder = DeflateEncoder::new(vec![VERSION], Compression::default());
    encoder.write_all(plain).map_err(fault)?;
    encoder.finish().map_err(fault)
}

/// `body` follows the version byte.
pub(super) fn decompress(body: &[u8]) -> Result<Vec<u8>, Fault> {
    let mut plain = Vec::new();
    DeflateDecoder::new(body).take(MAX_PLAIN_BYTES).read_to_end(&mut plain).map_err(fault)?;
    Ok(plain)
}

fn fault(error: io::Error) -> Fault {
    Fault::corrupt("a compressed command", error.to_string())
}

#[cfg(test)]
mod tests {
    use super::{VERSION, decompress};
    use crate::Envelope;
    use crate::inventory::CreateLocation;
    use crate::testing::Harness;

    #[test]
    fn only_a_large_envelope_is_compressed_and_only_from_version_12() {
        let mut harness = Harness::new();
        harness.ok(CreateLocation { name: "x".repeat(100) });
        let plain = &harness.log[0].1;
        let envelope = Envelope::decode(plain).unwrap();
        assert_eq!(&envelope.encode_for_log(plain.len(), 12).unwrap(), plain);
        assert_eq!(&envelope.encode_for_log(100, 11).unwrap(), plain);
        let compressed = envelope.encode_for_log(100, 12).unwrap();
        assert!(compressed[0] == VERSION && compressed.len() < plain.len());
        assert_eq!(Envelope::decode(&compressed).unwrap(), envelope);
    }

    /// These bytes are a format on disk: a final block that is stored as it is.
    #[test]
    fn the_body_has_no_header() {
        assert_eq!(decompress(&[1, 2, 0, 0xfd, 0xff, 7, 8]).unwrap(), [7, 8]);
        assert!(decompress(&[0xff; 8]).is_err());
    }
}
