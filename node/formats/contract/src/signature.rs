//! Signatures by Standard Webhooks 1.0 (<https://www.standardwebhooks.com>).

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use shop::Timestamp;

/// How far the time of a signature may be from the receiver's.
pub const TOLERANCE_SECONDS: u64 = 300;

/// Returns the key in a secret: `whsec_` and 24 to 64 bytes in Base64.
pub fn key(secret: &str) -> Option<Vec<u8>> {
    let key = STANDARD_NO_PAD.decode(secret.trim().strip_prefix("whsec_")?.trim_end_matches('=')).ok()?;
    (24..=64).contains(&key.len()).then_some(key)
}

/// Returns the headers of a request, with a signature for each key. `id` is new for each request.
pub fn headers(
    keys: &[impl AsRef<[u8]>],
    id: &str,
    now: Timestamp,
    body: &[u8],
) -> [(&'static str, String); 4] {
    let seconds = now.millis() / 1_000;
    let macs = keys.iter().filter_map(|key| mac(key.as_ref(), id, seconds, body));
    let signatures =
        Vec::from_iter(macs.map(|mac| format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes()))));
    [
        ("content-type", "application/json".to_owned()),
        ("webhook-id", id.to_owned()),
        ("webhook-timestamp", seconds.to_string()),
        ("webhook-signature", signatures.join(" ")),
    ]
}

/// Returns whether a request has a recent signature of this key. `header` returns the value of a header.
pub fn verify<'a>(key: &[u8], header: impl Fn(&str) -> Option<&'a str>, now: Timestamp, body: &[u8]) -> bool {
    let seconds = header("webhook-timestamp").and_then(|text| text.parse::<u64>().ok());
    let recent = seconds.filter(|seconds| seconds.abs_diff(now.millis() / 1_000) <= TOLERANCE_SECONDS);
    let Some(mac) = recent.and_then(|seconds| mac(key, header("webhook-id")?, seconds, body)) else {
        return false;
    };
    let signatures = header("webhook-signature").unwrap_or_default().split(' ');
    signatures
        .filter_map(|signature| STANDARD.decode(signature.strip_prefix("v1,")?).ok())
        .any(|signature| mac.clone().verify_slice(&signature).is_ok())
}

fn mac(key: &[u8], id: &str, seconds: u64, body: &[u8]) -> Option<Hmac<Sha256>> {
    Some(
        Hmac::<Sha256>::new_from_slice(key).ok()?.chain_update(format!("{id}.{seconds}.")).chain_update(body),
    )
}
