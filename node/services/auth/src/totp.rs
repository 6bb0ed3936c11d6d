//! Codes of authenticator apps: TOTP (RFC 6238) with HMAC-SHA-1, 6 digits and steps of 30 seconds. Many apps know nothing else.

use aws_lc_rs::hmac;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

/// The length of a secret: that of the hash (RFC 4226, section 4).
pub const SECRET_BYTES: usize = 20;

const STEP_SECONDS: u64 = 30;
const DIGITS: u32 = 6;
/// The steps around the present one whose codes are good, because phones' clocks differ (RFC 6238, section 5.2).
const TOLERANCE: u64 = 1;
/// The alphabet of base32 (RFC 4648, section 6).
const BASE32: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

/// Returns the newest time step whose code this is, or `None` if the code is wrong or too old.
pub fn step_of(secret: &[u8], code: u32, now_s: u64) -> Option<u64> {
    let now = now_s / STEP_SECONDS;
    let steps = now.saturating_sub(TOLERANCE)..=now + TOLERANCE;
    steps.rev().find(|step| truncated(secret, *step) % 10_u32.pow(DIGITS) == code)
}

/// Returns the number behind the code of a time step (RFC 4226, section 5.3).
fn truncated(secret: &[u8], step: u64) -> u32 {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret);
    let tag = hmac::sign(&key, &step.to_be_bytes());
    let offset = usize::from(tag.as_ref().last().copied().unwrap_or_default() & 0x0f);
    let mut word = [0; 4];
    word.copy_from_slice(&tag.as_ref()[offset..offset + 4]);
    u32::from_be_bytes(word) & 0x7fff_ffff
}

/// Returns a secret as people type it into an app.
pub fn base32(secret: &[u8]) -> String {
    let mut text = String::with_capacity(secret.len().div_ceil(5) * 8);
    for chunk in secret.chunks(5) {
        let mut bytes = [0; 8];
        bytes[3..3 + chunk.len()].copy_from_slice(chunk);
        let bits = u64::from_be_bytes(bytes);
        let letters = (chunk.len() * 8).div_ceil(5);
        text.extend((0..letters).map(|place| char::from(BASE32[(bits >> (35 - 5 * place)) as usize & 31])));
    }
    text
}

/// Returns the address that an app reads from a QR code, in the form of Google Authenticator's wiki, "Key Uri Format".
pub fn address(secret: &[u8], issuer: &str, account: &str) -> String {
    // A colon separates both.
    let plain = issuer.replace(':', " ");
    let issuer = utf8_percent_encode(&plain, NON_ALPHANUMERIC);
    let account = utf8_percent_encode(account, NON_ALPHANUMERIC);
    format!("otpauth://totp/{issuer}:{account}?secret={}&issuer={issuer}", base32(secret))
}

/// Returns the code that an app shows.
pub fn code_at(secret: &[u8], now_s: u64) -> String {
    format!("{:06}", truncated(secret, now_s / STEP_SECONDS) % 10_u32.pow(DIGITS))
}

#[cfg(test)]
mod tests {
    use super::{address, base32, code_at, step_of, truncated};

    const SECRET: &[u8] = b"12345678901234567890";

    /// The table in appendix B of RFC 6238 has codes of 8 digits.
    #[test]
    fn the_codes_are_those_of_the_standard() {
        for (seconds, code) in [
            (59, 94_287_082),
            (1_111_111_109, 7_081_804),
            (1_111_111_111, 14_050_471),
            (1_234_567_890, 89_005_924),
            (2_000_000_000, 69_279_037),
            (20_000_000_000, 65_353_130),
        ] {
            assert_eq!(truncated(SECRET, seconds / 30) % 100_000_000, code, "{seconds}");
        }
        assert_eq!(code_at(SECRET, 1_111_111_109), "081804");
    }

    #[test]
    fn a_code_is_good_one_step_early_and_late() {
        let code = 81_804;
        let step = 1_111_111_109 / 30;
        let begin = step * 30;
        for now in [begin - 30, begin, begin + 29, begin + 59] {
            assert_eq!(step_of(SECRET, code, now), Some(step), "{now}");
        }
        for now in [begin - 31, begin + 60, 0] {
            assert_eq!(step_of(SECRET, code, now), None, "{now}");
        }
        assert_eq!(step_of(SECRET, code + 1, begin), None);
    }

    /// The examples of RFC 4648, section 10, without padding.
    #[test]
    fn secrets_are_written_in_base32() {
        let expected = ["", "MY", "MZXQ", "MZXW6", "MZXW6YQ", "MZXW6YTB", "MZXW6YTBOI"];
        for (length, text) in expected.into_iter().enumerate() {
            assert_eq!(base32(&b"foobar"[..length]), text);
        }
        assert_eq!(
            address(SECRET, "Tea: & Co", "ada@example.com"),
            "otpauth://totp/Tea%20%20%26%20Co:ada%40example%2Ecom?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ\
             &issuer=Tea%20%20%26%20Co"
        );
    }
}
