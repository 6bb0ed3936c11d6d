//! Passkeys: with one, a customer or a staff member signs in without a code or a password (Web
//! Authentication, Level 3).
//!
//! 1. [`AddPasskey`] stores the public key of a passkey that the node has verified.
//! 2. The node makes a challenge, and stores nothing.
//! 3. The authenticator signs the challenge. The node verifies this *assertion* with the public key.
//! 4. The command that opens a session calls [`judge`]: every node decides alike whether the assertion counts. An assertion opens
//!    one session only. [`SignInWithPasskey`] does so for customers, and `staff::SignInWithoutPassword` for staff.
//!
//! The state holds public keys only. The node makes and checks the challenges (`node/services/auth/src/passkey/`).

mod assertion;
mod commands;
mod event;
mod model;
mod outcome;
mod owner;

pub use assertion::{Assertion, CHALLENGE_MILLIS, UsedAssertion, UsedAssertions, Verdict, judge, mark_used};
pub use commands::*;
pub use event::Event;
pub use model::{
    MAX_NAME_CHARS, MAX_PASSKEYS, Passkey, Passkeys, PasskeysByCredential, parties, passkeys_of, remove_all,
};
pub use outcome::Outcome;
pub use owner::Owner;
