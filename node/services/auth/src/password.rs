//! Hashes client secrets with argon2id (RFC 9106). Hashing costs much memory and time by design, so it runs off
//! the async threads, and only a few hashes run at once. An unknown client costs the same as a known one.

use std::sync::Arc;
use std::time::Duration;

use argon2::Argon2;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use shopnode_base::clock::random;
use shopnode_telemetry::Redacted;
use tokio::sync::Semaphore;
use zeroize::Zeroizing;

/// The most hashes at once. Each takes a core and 19 MiB: the minimum of OWASP's Password Storage Cheat Sheet,
/// and the default of the crate `argon2`.
const MAX_CONCURRENT_HASHES: usize = 2;
/// The peak number of requests that wait for their turn; one more is refused.
const WAITING: usize = 64;
/// Each hash for a stranger is followed by a pause of this length for each request that had a place then.
const STRANGERS_REST: Duration = Duration::from_millis(50);
/// With their pauses, the last of them waits for 13 seconds.
const STRANGERS_WAITING: usize = 16;

/// Why a secret could not be hashed or checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PasswordError {
    #[error("too many secrets are being verified concurrently")]
    Busy,
    #[error("the hash could not be computed")]
    Failed,
}

/// Hashes and verifies secrets.
#[derive(Debug, Clone)]
pub struct Passwords {
    running: Arc<Semaphore>,
    waiting: Arc<Semaphore>,
    places: usize,
    rest: Duration,
}

impl Default for Passwords {
    fn default() -> Self {
        Self::new(MAX_CONCURRENT_HASHES, WAITING, Duration::ZERO)
    }
}

impl Passwords {
    fn new(at_once: usize, places: usize, rest: Duration) -> Self {
        Self {
            running: Arc::new(Semaphore::new(at_once)),
            waiting: Arc::new(Semaphore::new(places)),
            places,
            rest,
        }
    }

    /// Returns turns that come the more slowly the more requests wait, so that a flood of guesses does not delay orders.
    pub fn for_strangers() -> Self {
        Self::new(1, STRANGERS_WAITING, STRANGERS_REST)
    }

    /// Returns the hash of a secret as a PHC string.
    ///
    /// # Errors
    /// When too many requests wait, or the hash cannot be computed.
    pub async fn hash(&self, secret: Redacted<String>) -> Result<String, PasswordError> {
        self.in_turn(move || hash_now(secret.reveal())).await?
    }

    /// Returns whether `secret` matches `hash`. Without a hash it returns false, after the same work.
    ///
    /// # Errors
    /// When too many requests wait.
    pub async fn verify(
        &self,
        secret: Redacted<String>,
        hash: Option<String>,
    ) -> Result<bool, PasswordError> {
        self.in_turn(move || {
            let Some(text) = hash.map(Zeroizing::new) else {
                drop(std::hint::black_box(hash_now(secret.reveal())));
                return false;
            };
            PasswordHash::new(&text).is_ok_and(|hash| {
                Argon2::default().verify_password(secret.reveal().as_bytes(), &hash).is_ok()
            })
        })
        .await
    }

    async fn in_turn<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, PasswordError> {
        let _place = self.waiting.try_acquire().map_err(|_| PasswordError::Busy)?;
        let turn = Arc::clone(&self.running).acquire_owned().await.map_err(|_| PasswordError::Failed)?;
        let rest = self.rest * (self.places - self.waiting.available_permits()) as u32;
        let (answer, done) = tokio::sync::oneshot::channel();
        tokio::task::spawn_blocking(move || {
            // The task holds the permit, not the request: a client that disconnects does not make room for
            // another hash.
            let _turn = turn;
            let _ = answer.send(work());
            std::thread::sleep(rest);
        });
        done.await.map_err(|_| PasswordError::Failed)
    }
}

fn hash_now(secret: &str) -> Result<String, PasswordError> {
    let salt = random::<16>().map_err(|_| PasswordError::Failed)?;
    let hash = Argon2::default().hash_password_with_salt(secret.as_bytes(), &salt);
    hash.map(|hash| hash.to_string()).map_err(|_| PasswordError::Failed)
}

#[cfg(test)]
mod tests {
    use shopnode_telemetry::Redacted;

    use super::Passwords;

    #[tokio::test]
    async fn only_the_secret_itself_is_right() {
        let passwords = Passwords::default();
        let secret = Redacted::new("a secret".to_owned());
        let hash = passwords.hash(secret.clone()).await.unwrap();
        assert!(hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{hash}");
        assert!(passwords.verify(secret.clone(), Some(hash.clone())).await.unwrap());
        assert!(!passwords.verify(Redacted::new("guess".to_owned()), Some(hash)).await.unwrap());
        assert!(!passwords.verify(secret.clone(), None).await.unwrap());
        assert!(!passwords.verify(secret, Some("no hash".to_owned())).await.unwrap());
    }
}
