//! ID tokens: what an app learns about a sign-in (OpenID Connect Core, section 2). They are signed with RS256, which every client
//! understands. They open nothing here.

use aws_lc_rs::encoding::{AsDer, Pkcs8V1Der};
use aws_lc_rs::rsa::{KeyPair, KeySize};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use jsonwebtoken::jwk::{self, AlgorithmParameters};
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation, decode, decode_header, encode};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use shop::Timestamp;
use shop::oauth::{AddIdTokenKey, IdTokenKey};
use shopnode_api_types::oauth::Jwk;
use shopnode_base::secrets::{SealError, SealKey};
use zeroize::Zeroizing;

/// How long an ID token is good: an hour. Apps read it once, when the person signs in.
pub const LIFETIME_S: u64 = 60 * 60;
/// How long a new key is published before it signs, so that apps can fetch it. The first key signs at once.
const ANNOUNCED_MILLIS: u64 = 10 * 60 * 1_000;

/// The claims of an ID token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdClaims {
    pub iss: String,
    pub sub: String,
    pub aud: String,
    pub exp: u64,
    pub iat: u64,
    /// When the person signed in.
    pub auth_time: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nonce: Option<String>,
}

/// The keys of the state, in no order.
pub type Keys = Vec<(String, IdTokenKey)>;

/// Creates a key. It takes a moment, so call it on a blocking thread.
///
/// # Errors
/// When the key cannot be created or sealed.
pub fn new_key(seal: &SealKey) -> Result<AddIdTokenKey, SealError> {
    let refused = |_| SealError::Refused;
    let pair = KeyPair::generate(KeySize::Rsa2048).map_err(refused)?;
    let pkcs8: Pkcs8V1Der<'_> = pair.as_der().map_err(refused)?;
    // The library reads a private key in this form, and returns the one that it signs with (RFC 8017, appendix A.1.2).
    let mut pem = Zeroizing::new(String::from("-----BEGIN PRIVATE KEY-----\n"));
    let text = Zeroizing::new(STANDARD.encode(pkcs8.as_ref()));
    for line in text.as_bytes().chunks(64) {
        pem.push_str(&String::from_utf8_lossy(line));
        pem.push('\n');
    }
    pem.push_str("-----END PRIVATE KEY-----\n");
    let key = EncodingKey::from_rsa_pem(pem.as_bytes()).map_err(|_| SealError::Refused)?;
    let public = jwk::Jwk::from_encoding_key(&key, Algorithm::RS256).map_err(|_| SealError::Refused)?;
    let AlgorithmParameters::RSA(public) = public.algorithm else { return Err(SealError::Refused) };
    let bytes = |text: &str| URL_SAFE_NO_PAD.decode(text).map_err(|_| SealError::Refused);
    let key_id = thumbprint(&public.n, &public.e);
    let sealed_private_key = seal.seal(&place(&key_id), key.as_bytes())?;
    Ok(AddIdTokenKey { modulus: bytes(&public.n)?, exponent: bytes(&public.e)?, key_id, sealed_private_key })
}

/// Returns the thumbprint of RFC 7638.
fn thumbprint(n: &str, e: &str) -> String {
    let canonical = format!(r#"{{"e":"{e}","kty":"RSA","n":"{n}"}}"#);
    URL_SAFE_NO_PAD.encode(Sha256::digest(canonical.as_bytes()))
}

/// Returns the name that the sealed key is bound to.
fn place(id: &str) -> String {
    format!("id-token-key/{id}")
}

/// Returns the key that signs: the newest that apps have had time to fetch, else the oldest.
pub fn signer(keys: &[(String, IdTokenKey)], now: Timestamp) -> Option<&(String, IdTokenKey)> {
    let mut open: Vec<_> = keys.iter().filter(|(_, key)| key.retired_at.is_none()).collect();
    open.sort_by_key(|(_, key)| key.created_at);
    let is_announced = |(_, key): &&&(String, IdTokenKey)| now.since(key.created_at) >= ANNOUNCED_MILLIS;
    open.iter().rfind(is_announced).or(open.first()).copied()
}

/// Signs an ID token.
///
/// # Errors
/// When this node's seal key does not open the key, or the key is damaged.
pub fn issue(
    seal: &SealKey,
    (id, key): &(String, IdTokenKey),
    claims: &IdClaims,
) -> Result<String, SealError> {
    let private = seal.open(&place(id), &key.sealed_private_key)?;
    let mut header = Header::new(Algorithm::RS256);
    header.kid = Some(id.clone());
    encode(&header, claims, &EncodingKey::from_rsa_der(&private)).map_err(|_| SealError::Refused)
}

/// Returns the claims of an ID token that this shop has signed, also of an expired one: people sign out after lunch (OpenID
/// Connect RP-Initiated Logout, section 2).
pub fn read_hint(keys: &[(String, IdTokenKey)], issuer: &str, token: &str) -> Option<IdClaims> {
    let header = decode_header(token).ok().filter(|header| header.alg == Algorithm::RS256)?;
    let (_, key) = keys.iter().find(|(id, _)| Some(id) == header.kid.as_ref())?;
    let mut validation = Validation::new(Algorithm::RS256);
    validation.set_required_spec_claims(&["iss", "sub", "aud"]);
    validation.set_issuer(&[issuer]);
    validation.validate_aud = false;
    validation.validate_exp = false;
    let public = DecodingKey::from_rsa_raw_components(&key.modulus, &key.exponent);
    Some(decode::<IdClaims>(token, &public, &validation).ok()?.claims)
}

/// Returns whether apps still need a key: until the last token that it has signed expires.
pub fn is_published((_, key): &(String, IdTokenKey), now: Timestamp) -> bool {
    key.retired_at.is_none_or(|retired_at| now.since(retired_at) <= LIFETIME_S * 1_000)
}

/// Returns a key in its published form.
pub fn published((id, key): &(String, IdTokenKey)) -> Jwk {
    Jwk::of_rsa(id, &key.modulus, &key.exponent)
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use shop::Timestamp;
    use shop::oauth::IdTokenKey;
    use shopnode_base::secrets::SealKey;

    use super::{ANNOUNCED_MILLIS, IdClaims, issue, new_key, published, read_hint, signer, thumbprint};

    /// RFC 7638, section 3.1.
    #[test]
    fn the_thumbprint_is_that_of_the_standard() {
        let n = "0vx7agoebGcQSuuPiLJXZptN9nndrQmbXEps2aiAFbWhM78LhWx4cbbfAAtVT86zwu1RK7aPFFxuhDR1L6tSoc_BJECPebWKRXjBZCiFV4n3oknjhMstn64tZ_2W-5JsGY4Hc5n9yBXArwl93lqt7_RN5w6Cf0h4QyQ5v-65YGjQR0_FDW2QvzqY368QQMicAtaSqzs8KJZgnYb9c7d0zgdAZHzu6qMQvRL5hajrn1n91CbOpbISD08qNLyrdkt-bFTWhAI4vMQFh6WeZu0fM4lFd2NcRwr3XPksINHaQ-G_xBniIqbw0Ls1jF44-csFCur-kEgU8awapJzKnqDKgw";
        assert_eq!(thumbprint(n, "AQAB"), "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs");
    }

    fn claims() -> IdClaims {
        IdClaims {
            iss: "https://shop.example".into(),
            sub: "cus_1".into(),
            aud: "cli_1".into(),
            exp: 1,
            iat: 0,
            auth_time: 0,
            nonce: Some("n".into()),
        }
    }

    #[test]
    fn an_id_token_is_a_hint_of_its_own_shop_only() {
        let directory = tempfile::tempdir().unwrap();
        let seal = SealKey::create(directory.path()).unwrap();
        let keys = [(); 2].map(|()| {
            let made = new_key(&seal).unwrap();
            assert_eq!((made.modulus.len(), made.exponent.as_slice()), (256, &[1, 0, 1][..]));
            let key = IdTokenKey {
                modulus: made.modulus,
                exponent: made.exponent,
                sealed_private_key: made.sealed_private_key,
                created_at: Timestamp::from_millis(1),
                retired_at: None,
            };
            (made.key_id, key)
        });
        let token = issue(&seal, &keys[0], &claims()).unwrap();
        let read = |token: &str, at: usize| read_hint(&keys[at..=at], "https://shop.example", token);
        assert_eq!(read(&token, 0), Some(claims()), "it has expired, and is a hint all the same");
        assert_eq!(read(&token, 1), None);
        assert_eq!(read_hint(&keys, "https://other.example", &token), None);
        let (head, signature) = token.rsplit_once('.').unwrap();
        let (header, body) = head.split_once('.').unwrap();
        let text = String::from_utf8(URL_SAFE_NO_PAD.decode(body).unwrap()).unwrap();
        let other = URL_SAFE_NO_PAD.encode(text.replace("cus_1", "cus_2"));
        let none = URL_SAFE_NO_PAD.encode(r#"{"alg":"none","typ":"JWT"}"#);
        for wrong in [
            format!("{header}.{other}.{signature}"),
            format!("{none}.{body}."),
            format!("{head}."),
            "x".into(),
        ] {
            assert_eq!(read(&wrong, 0), None, "{wrong}");
        }
        assert_eq!(published(&keys[0]).e.as_deref(), Some("AQAB"));
    }

    #[test]
    fn a_new_key_signs_once_apps_know_it() {
        let key = |id: &str, created, retired: Option<u64>| {
            let at = Timestamp::from_millis;
            let modulus = Vec::new();
            let exponent = Vec::new();
            let sealed_private_key = Vec::new();
            let created_at = at(created);
            let retired_at = retired.map(at);
            (id.to_owned(), IdTokenKey { modulus, exponent, sealed_private_key, created_at, retired_at })
        };
        let check = |keys: &[_], now, expect: Option<&str>| {
            assert_eq!(signer(keys, Timestamp::from_millis(now)).map(|(id, _)| id.as_str()), expect, "{now}");
        };
        check(&[], 9, None);
        check(&[key("a", 5, None)], 6, Some("a"));
        let two = [key("b", 100, None), key("a", 5, None)];
        check(&two, 101, Some("a"));
        check(&two, 100 + ANNOUNCED_MILLIS, Some("b"));
        check(&[key("b", 100, None), key("a", 5, Some(101))], 102, Some("b"));
        check(&[key("a", 5, Some(101))], 102, None);
    }
}
