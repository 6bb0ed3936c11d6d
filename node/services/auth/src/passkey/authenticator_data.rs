//! Authenticator data (section 6.1): the SHA-256 of the relying party's id, flags, the signature counter, and for a new passkey
//! its id and public key.

use super::{Refusal, cbor};

const USER_PRESENT: u8 = 0x01;
const USER_VERIFIED: u8 = 0x04;
const BACKUP_ELIGIBLE: u8 = 0x08;
const BACKED_UP: u8 = 0x10;
const HAS_CREDENTIAL: u8 = 0x40;
const HAS_EXTENSIONS: u8 = 0x80;
/// The longest id of a credential (section 7.1, step 25).
const MAX_CREDENTIAL_BYTES: usize = 1_023;

#[derive(Debug, PartialEq, Eq)]
pub struct AuthenticatorData<'a> {
    pub party_hash: &'a [u8; 32],
    flags: u8,
    pub counter: u32,
    pub credential: Option<Credential<'a>>,
}

/// A new credential.
#[derive(Debug, PartialEq, Eq)]
pub struct Credential<'a> {
    pub id: &'a [u8],
    /// The bytes of its `COSE_Key`.
    pub public_key: &'a [u8],
}

impl<'a> AuthenticatorData<'a> {
    /// # Errors
    /// `Malformed` when bytes are missing or left over.
    pub fn read(bytes: &'a [u8]) -> Result<Self, Refusal> {
        Self::parse(bytes).ok_or(Refusal::Malformed)
    }

    fn parse(bytes: &'a [u8]) -> Option<Self> {
        let (party_hash, rest) = bytes.split_first_chunk::<32>()?;
        let (&flags, rest) = rest.split_first()?;
        let (counter, mut rest) = rest.split_first_chunk::<4>()?;
        let mut credential = None;
        if flags & HAS_CREDENTIAL != 0 {
            // The first 16 bytes name the authenticator's model.
            let (length, after) = rest.get(16..)?.split_first_chunk::<2>()?;
            let length = usize::from(u16::from_be_bytes(*length));
            let (id, after) = after.split_at_checked(length).filter(|_| length <= MAX_CREDENTIAL_BYTES)?;
            let (_, left) = cbor::first(after)?;
            credential = Some(Credential { id, public_key: &after[..after.len() - left.len()] });
            rest = left;
        }
        if flags & HAS_EXTENSIONS != 0 {
            let (extensions, left) = cbor::first(rest)?;
            extensions.as_map()?;
            rest = left;
        }
        let counter = u32::from_be_bytes(*counter);
        rest.is_empty().then_some(Self { party_hash, flags, counter, credential })
    }

    pub fn is_present(&self) -> bool {
        self.flags & USER_PRESENT != 0
    }

    pub fn is_verified(&self) -> bool {
        self.flags & USER_VERIFIED != 0
    }

    pub fn is_backed_up(&self) -> bool {
        self.flags & BACKED_UP != 0
    }

    /// Returns whether the flags fit together: only what may be backed up is.
    pub fn are_flags_possible(&self) -> bool {
        !self.is_backed_up() || self.flags & BACKUP_ELIGIBLE != 0
    }
}
