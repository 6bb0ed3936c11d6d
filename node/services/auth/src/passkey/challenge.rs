//! Challenges: sealed bytes that only this shop can make. They contain their purpose, time and browser, so no node stores any, and
//! any node can check the response.

use shop::Timestamp;
use shop::passkey::CHALLENGE_MILLIS;
use shopnode_base::secrets::{SealError, SealKey};

use super::{Ceremony, People, Refusal};

/// The version of the form. Browsers keep a challenge for minutes, while another node may run another release.
const VERSION: u8 = 1;

/// A challenge of this shop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Challenge {
    pub made_at: Timestamp,
}

/// What a challenge is made for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Purpose {
    pub ceremony: Ceremony,
    pub people: People,
    /// The browser that asks: the id of its cookie, or of the session in which it adds a passkey.
    pub browser: [u8; 16],
}

impl Purpose {
    /// Returns the place to which the bytes are sealed.
    fn place(self) -> &'static str {
        match (self.ceremony, self.people) {
            (Ceremony::SignIn, People::Customers) => "passkey/sign-in/customers",
            (Ceremony::SignIn, People::Staff) => "passkey/sign-in/staff",
            (Ceremony::Registration, People::Customers) => "passkey/registration/customers",
            (Ceremony::Registration, People::Staff) => "passkey/registration/staff",
        }
    }
}

impl Challenge {
    /// Returns a new challenge. Its random nonce has 12 bytes, and nobody without the key can make one.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn make(seal: &SealKey, purpose: Purpose, now: Timestamp) -> Result<Vec<u8>, SealError> {
        let plain = [&[VERSION][..], &now.millis().to_be_bytes(), &purpose.browser].concat();
        seal.seal(purpose.place(), &plain)
    }

    /// Opens the challenge in a response.
    ///
    /// # Errors
    /// `Challenge` when it is not one of this shop for this purpose, `Expired` when it is too old.
    pub fn open(seal: &SealKey, purpose: Purpose, challenge: &[u8], now: Timestamp) -> Result<Self, Refusal> {
        let plain = seal.open(purpose.place(), challenge).map_err(|_| Refusal::Challenge)?;
        let made_at = match plain.split_first_chunk::<9>() {
            Some(([VERSION, millis @ ..], browser)) if browser == purpose.browser => {
                Timestamp::from_millis(u64::from_be_bytes(*millis))
            }
            _ => return Err(Refusal::Challenge),
        };
        if now.since(made_at) >= CHALLENGE_MILLIS {
            return Err(Refusal::Expired);
        }
        Ok(Self { made_at })
    }
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;
    use shop::passkey::CHALLENGE_MILLIS;
    use shopnode_base::secrets::SealKey;

    use super::{Challenge, Purpose};
    use crate::passkey::{Ceremony, People, Refusal};

    #[test]
    fn a_challenge_is_good_for_its_purpose_and_browser_and_a_while() {
        let [seal, other] = [(); 2].map(|()| SealKey::create(tempfile::tempdir().unwrap().path()).unwrap());
        let purpose = Purpose { ceremony: Ceremony::SignIn, people: People::Customers, browser: [7; 16] };
        let now = Timestamp::from_millis(1_795_359_600_500);
        let challenge = Challenge::make(&seal, purpose, now).unwrap();
        assert_ne!(Challenge::make(&seal, purpose, now).unwrap(), challenge);
        let open = |purpose, after: u64| Challenge::open(&seal, purpose, &challenge, now.plus_millis(after));
        assert_eq!(open(purpose, CHALLENGE_MILLIS - 1), Ok(Challenge { made_at: now }));
        assert_eq!(open(purpose, CHALLENGE_MILLIS), Err(Refusal::Expired));
        for wrong in [
            Purpose { ceremony: Ceremony::Registration, ..purpose },
            Purpose { people: People::Staff, ..purpose },
            Purpose { browser: [8; 16], ..purpose },
        ] {
            assert_eq!(open(wrong, 0), Err(Refusal::Challenge), "{wrong:?}");
        }
        assert_eq!(Challenge::open(&other, purpose, &challenge, now), Err(Refusal::Challenge));
        for cut in 0..challenge.len() {
            assert_eq!(Challenge::open(&seal, purpose, &challenge[..cut], now), Err(Refusal::Challenge));
        }
    }
}
