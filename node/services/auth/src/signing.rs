//! The keys that sign access tokens: Ed25519 (RFC 8032, RFC 8037). The replicated state holds the private key
//! encrypted. The public key is published in a JSON Web Key Set (RFC 7517).

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{DecodingKey, EncodingKey};
use sha2::{Digest, Sha256};
use shopnode_api_types::oauth::Jwk;
use shopnode_base::secrets::{SealError, SealKey};
use zeroize::Zeroizing;

use super::token_cache::TokenCache;

/// A new key, in the form that a command may carry.
#[derive(Debug, Clone)]
pub struct NewSigningKey {
    /// The JWK thumbprint (RFC 7638), base64url.
    pub id: String,
    pub public: [u8; 32],
    /// The private key in PKCS #8, encrypted and bound to [`place`].
    pub sealed: Vec<u8>,
}

/// Creates a signing key.
///
/// # Errors
/// When the key cannot be created or encrypted.
pub fn new_signing_key(seal: &SealKey) -> Result<NewSigningKey, SealError> {
    let pair = Ed25519KeyPair::generate().map_err(|_| SealError::Refused)?;
    let pkcs8 = pair.to_pkcs8v1().map_err(|_| SealError::Refused)?;
    let mut public = [0; 32];
    public.copy_from_slice(pair.public_key().as_ref());
    let id = thumbprint(&public);
    let sealed = seal.seal(&place(&id), pkcs8.as_ref())?;
    Ok(NewSigningKey { id, public, sealed })
}

/// Returns the name that the encryption of a private key is bound to.
fn place(id: &str) -> String {
    format!("signing-key/{id}")
}

/// The shop's signing keys, decrypted.
#[derive(Default)]
pub struct SigningKeys {
    newest: Option<(String, EncodingKey)>,
    public: Vec<(String, [u8; 32])>,
    /// The tokens that these keys have verified. The cache is dropped with the keys, so a retired key has
    /// verified nothing.
    verified: TokenCache,
}

impl std::fmt::Debug for SigningKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SigningKeys").field("public", &self.public).finish_non_exhaustive()
    }
}

impl SigningKeys {
    /// Reads the keys of the state, oldest first: `(id, public, sealed)`. If `signs`, the last one signs.
    ///
    /// # Errors
    /// When this node's seal key cannot decrypt the last one.
    pub fn open(
        keys: Vec<(String, [u8; 32], Vec<u8>)>,
        signs: bool,
        seal: &SealKey,
    ) -> Result<Self, SealError> {
        let newest = match keys.last().filter(|_| signs) {
            Some((id, _, sealed)) => {
                let pkcs8: Zeroizing<Vec<u8>> = seal.open(&place(id), sealed)?;
                Some((id.clone(), EncodingKey::from_ed_der(&pkcs8)))
            }
            None => None,
        };
        let public = keys.into_iter().map(|(id, public, _)| (id, public)).collect();
        Ok(Self { newest, public, verified: TokenCache::default() })
    }

    /// Returns the key that signs, and its id.
    pub fn signer(&self) -> Option<(&str, &EncodingKey)> {
        self.newest.as_ref().map(|(id, key)| (id.as_str(), key))
    }

    /// Returns the key that verifies signatures of the key `id`.
    pub fn verifier(&self, id: &str) -> Option<DecodingKey> {
        let (_, public) = self.public.iter().find(|(known, _)| known == id)?;
        DecodingKey::from_ed_components(&URL_SAFE_NO_PAD.encode(public)).ok()
    }

    /// Returns the tokens that these keys have verified.
    pub(crate) fn verified(&self) -> &TokenCache {
        &self.verified
    }

    /// Returns the public keys in their published form.
    pub fn published(&self) -> Vec<Jwk> {
        self.public.iter().map(|(id, public)| Jwk::of(id, public)).collect()
    }
}

/// Returns the thumbprint of RFC 7638: the hash of the required members, in lexicographic order, without white
/// space.
fn thumbprint(public: &[u8; 32]) -> String {
    let canonical = format!(r#"{{"crv":"Ed25519","kty":"OKP","x":"{}"}}"#, URL_SAFE_NO_PAD.encode(public));
    URL_SAFE_NO_PAD.encode(Sha256::digest(canonical.as_bytes()))
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use shopnode_base::secrets::SealKey;

    use super::{SigningKeys, new_signing_key, thumbprint};

    /// RFC 8037, appendix A.3.
    #[test]
    fn the_thumbprint_is_that_of_the_standard() {
        let public = URL_SAFE_NO_PAD.decode("11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo").unwrap();
        let public = public.try_into().unwrap();
        assert_eq!(thumbprint(&public), "kPrK_qmxVWaYVA9wwBF6Iuo3vVzz7TxHCTwXBygrS4k");
    }

    #[test]
    fn a_key_opens_only_where_it_was_sealed() {
        let directory = tempfile::tempdir().unwrap();
        let seal = SealKey::create(directory.path()).unwrap();
        let one = new_signing_key(&seal).unwrap();
        let two = new_signing_key(&seal).unwrap();
        let keys =
            vec![(one.id.clone(), one.public, one.sealed), (two.id.clone(), two.public, two.sealed.clone())];
        let keys = SigningKeys::open(keys, true, &seal).unwrap();
        assert_eq!(keys.signer().unwrap().0, two.id, "the newest signs");
        assert!(keys.verifier(&one.id).is_some(), "the older one is still good for checking");
        assert_eq!(keys.published().len(), 2);
        assert!(SigningKeys::open(vec![(one.id, one.public, two.sealed)], true, &seal).is_err());
    }
}
