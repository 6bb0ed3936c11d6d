//! Public keys as authenticators write them: `COSE_Key` (RFC 9052, section 7, and RFC 9053). An authenticator writes the algorithm
//! into the key (section 5.8.5 of Web Authentication).

use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1, ED25519, ParsedPublicKey, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents,
};

use super::{Refusal, cbor};

/// The accepted algorithms, the preferred one first: ES256, EdDSA with Ed25519, and RS256, which Windows Hello uses.
pub const ALGORITHMS: [i32; 3] = [ES256, EDDSA, RS256];
const ES256: i32 = -7;
const EDDSA: i32 = -8;
const RS256: i32 = -257;

/// The most bytes of a key. One of RS256 with 8,192 bits has about 1,050.
const MAX_BYTES: usize = 1_200;

/// The labels of a key's members. Their meaning depends on the type of the key.
const TYPE: i32 = 1;
const ALGORITHM: i32 = 3;
const CURVE_OR_MODULUS: i32 = -1;
const X_OR_EXPONENT: i32 = -2;
const Y: i32 = -3;

const TYPE_OKP: i32 = 1;
const TYPE_EC2: i32 = 2;
const TYPE_RSA: i32 = 3;
const CURVE_P256: i32 = 1;
const CURVE_ED25519: i32 = 6;

/// Reads a key of one of the [`ALGORITHMS`].
///
/// # Errors
/// `PublicKey` when it has another algorithm, or is no key.
pub fn read(bytes: &[u8]) -> Result<ParsedPublicKey, Refusal> {
    parse(bytes).ok_or(Refusal::PublicKey)
}

fn parse(bytes: &[u8]) -> Option<ParsedPublicKey> {
    let key = cbor::only(bytes).filter(|_| bytes.len() <= MAX_BYTES)?;
    let number = |label: i32| i32::try_from(cbor::member(&key, label)?.as_integer()?).ok();
    let bytes = |label: i32| cbor::member(&key, label)?.as_bytes().map(Vec::as_slice);
    let kind = (number(TYPE)?, number(ALGORITHM)?);
    match kind {
        (TYPE_EC2, ES256) if number(CURVE_OR_MODULUS) == Some(CURVE_P256) => {
            let x: &[u8; 32] = bytes(X_OR_EXPONENT)?.try_into().ok()?;
            let y: &[u8; 32] = bytes(Y)?.try_into().ok()?;
            // An uncompressed point (SEC 1, section 2.3.3).
            ParsedPublicKey::new(&ECDSA_P256_SHA256_ASN1, [&[4][..], x, y].concat()).ok()
        }
        (TYPE_OKP, EDDSA) if number(CURVE_OR_MODULUS) == Some(CURVE_ED25519) => {
            let x: &[u8; 32] = bytes(X_OR_EXPONENT)?.try_into().ok()?;
            ParsedPublicKey::new(&ED25519, x).ok()
        }
        (TYPE_RSA, RS256) => {
            let key = RsaPublicKeyComponents { n: bytes(CURVE_OR_MODULUS)?, e: bytes(X_OR_EXPONENT)? };
            key.to_parsed_public_key(&RSA_PKCS1_2048_8192_SHA256).ok()
        }
        _ => None,
    }
}
