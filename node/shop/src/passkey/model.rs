//! The passkeys of a person.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use super::Owner;
use crate::ids::PasskeyId;
use crate::private::Private;
use crate::table;
use crate::time::Timestamp;

/// The maximum number of passkeys of one person.
pub const MAX_PASSKEYS: usize = 20;
/// The maximum number of characters of a passkey's name.
pub const MAX_NAME_CHARS: usize = 60;

table!(
    /// Passkeys by owner, oldest first.
    Passkeys: (Owner, PasskeyId) => Passkey,
    audit: Compared(|(_, id)| id.to_string(), crate::audit::fields::of_passkey, |passkey| {
        passkey.credential.clear();
        passkey.public_key.clear();
        passkey.name = Private(String::new());
    }),
    secrets: Delete, files: None, personal: OfCustomer;

    /// Passkeys by the SHA-256 of the credential's id. No two people have the same credential.
    PasskeysByCredential: [u8; 32] => PasskeyId,
    audit: None, secrets: Delete, files: None, personal: Index;
);

/// A passkey. The specification calls it a *credential record*. Its id contains the time when it was added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passkey {
    /// The credential's id, which the authenticator chose: at most 1,023 bytes.
    pub credential: Vec<u8>,
    /// The domain that the passkey was made for. Browsers offer it to no other one.
    pub party: String,
    /// The public key, as the authenticator wrote it (`COSE_Key`, RFC 9052).
    pub public_key: Vec<u8>,
    /// The authenticator's signature counter at the last sign-in. Passkeys on several devices always have 0.
    pub counter: u32,
    /// Whether the passkey was backed up at its last use. Otherwise it is lost with its device.
    pub is_backed_up: bool,
    /// How the browser reaches the authenticator, such as `usb`.
    pub transports: Vec<String>,
    /// The name that the person gave it.
    pub name: Private<String>,
    /// The last sign-in, exact to a day.
    pub last_used_at: Option<Timestamp>,
}

storage::versioned!(Passkey, 1);

/// Returns the passkeys of a person, oldest first: at most [`MAX_PASSKEYS`].
pub fn passkeys_of(read: &dyn ReadBytes, owner: Owner) -> Result<Vec<(PasskeyId, Passkey)>, Fault> {
    let found = read.scan(Span::<Passkeys>::prefix(&owner)).take(MAX_PASSKEYS);
    found.map(|record| record.map(|((_, id), passkey)| (id, passkey))).collect()
}

/// Returns the domains of some passkeys.
pub fn parties(read: &dyn ReadBytes, limit: usize) -> Result<BTreeSet<String>, Fault> {
    let found = read.scan::<Passkeys>(Span::all()).take(limit);
    found.map(|record| record.map(|(_, passkey)| passkey.party)).collect()
}

/// Removes all passkeys of a person, because the account is gone or is another person's now.
pub fn remove_all(tx: &mut Txn<'_>, owner: Owner) -> Result<(), Fault> {
    for (id, passkey) in passkeys_of(tx, owner)? {
        remove(tx, owner, id, &passkey)?;
    }
    Ok(())
}

pub(super) fn remove(tx: &mut Txn<'_>, owner: Owner, id: PasskeyId, passkey: &Passkey) -> Result<(), Fault> {
    tx.delete::<Passkeys>(&(owner, id))?;
    tx.delete::<PasskeysByCredential>(&credential_key(&passkey.credential))?;
    Ok(())
}

/// Returns the key of a credential in [`PasskeysByCredential`].
pub(super) fn credential_key(credential: &[u8]) -> [u8; 32] {
    Sha256::digest(credential).into()
}
