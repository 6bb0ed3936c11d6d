//! Creates secrets for clients. The secret for a request with an `Idempotency-Key` is derived from the hash of
//! that key. The same request therefore gets the same secret again, on any node, and no node stores it.

use shop::command::Dedupe;
use shopnode_base::clock::{NoRandomness, random};
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};
use zeroize::Zeroizing;

/// Creates secrets of 256 bits.
#[derive(Debug, Clone)]
pub struct DerivedSecret(DerivedKey);

impl DerivedSecret {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: &SealKey) -> Result<Self, SealError> {
        Ok(Self(seal.derive(Purpose::MintedSecret)?))
    }

    /// Returns the secret for a request: the same for the same idempotency key and body, or a random one for a
    /// request without a key.
    ///
    /// # Errors
    /// When the operating system gives no randomness.
    pub fn secret(&self, dedupe: &Dedupe) -> Result<Zeroizing<[u8; 32]>, NoRandomness> {
        match dedupe {
            Dedupe::Key { scope, fingerprint } => {
                let message = [scope.as_slice(), fingerprint.as_slice()].concat();
                Ok(Zeroizing::new(self.0.sign(&message)))
            }
            Dedupe::Request | Dedupe::Idempotent => Ok(Zeroizing::new(random::<32>()?)),
        }
    }
}

#[cfg(test)]
mod tests {
    use shop::command::Dedupe;
    use shopnode_base::secrets::SealKey;

    use super::DerivedSecret;

    #[test]
    fn a_repeated_request_gets_the_same_secret() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = DerivedSecret::new(&SealKey::create(directory.path()).unwrap()).unwrap();
        let of = |scope, fingerprint| *secrets.secret(&Dedupe::Key { scope, fingerprint }).unwrap();
        assert_eq!(of([1; 32], [2; 32]), of([1; 32], [2; 32]));
        assert_ne!(of([1; 32], [2; 32]), of([2; 32], [2; 32]));
        assert_ne!(of([1; 32], [2; 32]), of([1; 32], [1; 32]));
        assert_ne!(*secrets.secret(&Dedupe::Request).unwrap(), *secrets.secret(&Dedupe::Request).unwrap());
    }
}
