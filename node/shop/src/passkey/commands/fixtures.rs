//! Passkeys that tests begin with.

use crate::ids::PasskeyId;
use crate::passkey::{AddPasskey, Assertion, Outcome, Owner};
use crate::private::Private;
use crate::testing::Harness;

/// Returns the command that adds a passkey. A small number replaces the credential's id.
pub fn add(owner: Owner, credential: u8) -> AddPasskey {
    AddPasskey {
        owner,
        credential: vec![credential; 16],
        party: "shop.example".into(),
        public_key: vec![1],
        counter: 0,
        is_backed_up: true,
        transports: vec!["internal".into()],
        name: Private("Phone".into()),
    }
}

/// Adds a passkey.
pub fn added(harness: &mut Harness, owner: Owner, credential: u8) -> PasskeyId {
    match harness.ok(add(owner, credential)) {
        crate::Outcome::Passkey(Outcome::Added { id }) => id,
        other => panic!("{other:?}"),
    }
}

/// Returns an assertion for a challenge that a node makes now. A small number replaces the challenge.
pub fn assertion(
    harness: &Harness,
    owner: Owner,
    passkey: PasskeyId,
    challenge: u8,
    counter: u32,
) -> Assertion {
    Assertion {
        owner,
        passkey,
        counter,
        is_backed_up: true,
        challenged_at: harness.now(),
        challenge: [challenge; 32],
    }
}
