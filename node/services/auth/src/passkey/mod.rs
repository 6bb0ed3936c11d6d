//! The relying party of passkeys: it creates challenges, and verifies authenticator responses. It follows the steps of Web
//! Authentication, Level 3 (<https://www.w3.org/TR/webauthn-3/>): section 7.1 for a new passkey, 7.2 for a sign-in.
//! `node/shop/src/passkey/` decides whether a verified answer counts.
//!
//! - `party.rs` has the steps of both ceremonies.
//! - `challenge.rs` seals what a node must know later into the challenge itself, so no node stores any.
//! - `authenticator_data.rs`, `cbor.rs` and `public_key.rs` read what authenticators write.
//!
//! The shop asks for no attestation and ignores what it gets (section 7.1, step 24, allows that).

mod authenticator_data;
mod cbor;
mod challenge;
mod party;
mod public_key;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

use shop::passkey::Owner;

pub use challenge::{Challenge, Purpose};
pub use party::{Ceremony, NewPasskey, RelyingParty, Signed};
pub use public_key::ALGORITHMS;

/// The people who sign in with passkeys of their own. A challenge for one kind is worth nothing for the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum People {
    Customers,
    Staff,
}

impl People {
    pub fn of(owner: Owner) -> Self {
        match owner {
            Owner::Customer(_) => Self::Customers,
            Owner::Staff(_) => Self::Staff,
        }
    }

    /// Returns whether the authenticator has to verify the person, by a PIN or a fingerprint. For staff a passkey replaces two
    /// factors.
    pub fn must_be_verified(self) -> bool {
        self == Self::Staff
    }
}

/// Why a response of an authenticator is refused. Only the log has the reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("the client data cannot be read")]
    ClientData,
    #[error("the client data belongs to a different ceremony")]
    Ceremony,
    #[error("the challenge was not issued by this shop, or was issued for a different browser or purpose")]
    Challenge,
    #[error("the challenge has expired")]
    Expired,
    #[error("the page has a different origin")]
    Origin,
    #[error("the page was embedded in a cross-origin frame")]
    Framed,
    #[error("the attestation object or the authenticator data cannot be read")]
    Malformed,
    #[error("the passkey is for another relying party")]
    OtherParty,
    #[error("the authenticator did not confirm user presence")]
    NotPresent,
    #[error("the authenticator did not verify the user")]
    NotVerified,
    #[error("the authenticator flags are inconsistent")]
    Flags,
    #[error("the response contains no new credential")]
    NoCredential,
    #[error("the public key's algorithm or format is not supported")]
    PublicKey,
    #[error("the signature is invalid")]
    Signature,
    #[error("the user handle is missing, or does not identify a user who can sign in here")]
    UserHandle,
    #[error("the user has no such passkey")]
    Unknown,
}
