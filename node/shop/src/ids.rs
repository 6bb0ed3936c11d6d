//! Typed identifiers: a prefix and 26 characters of Crockford base32 of a UUIDv7 (RFC 9562, section 5.7) made from the
//! command's stamp, so that keys of new things are time-ordered.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest, Sha256};

use crate::time::Timestamp;

const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
const ENCODED_LEN: usize = 26;

/// Makes the ids of one command. Every replica derives the same ids from the leader's seed.
#[derive(Debug)]
pub struct IdSource {
    now: Timestamp,
    seed: [u8; 16],
    count: u32,
    keeps_order: bool,
}

impl IdSource {
    pub fn new(now: Timestamp, seed: [u8; 16]) -> Self {
        Self { now, seed, count: 0, keeps_order: false }
    }

    /// Makes the first 4,096 ids ascend: the counter replaces 12 of their random bits (RFC 9562, section 6.2).
    pub(crate) fn keep_order(&mut self) {
        self.keeps_order = true;
    }

    /// A UUIDv7: 48 bits of Unix milliseconds, 74 bits drawn from the seed and a per-command counter.
    pub fn next_uuid(&mut self) -> [u8; 16] {
        let mut hash = Sha256::new();
        hash.update(self.seed);
        hash.update(self.count.to_be_bytes());
        let digest = hash.finalize();
        let mut uuid = [0; 16];
        uuid.copy_from_slice(&digest[..16]);
        uuid[..6].copy_from_slice(&self.now.millis().to_be_bytes()[2..]);
        if self.keeps_order {
            uuid[6..8].copy_from_slice(&self.count.to_be_bytes()[2..]);
        }
        self.count += 1;
        uuid[6] = 0x70 | (uuid[6] & 0x0f);
        uuid[8] = 0x80 | (uuid[8] & 0x3f);
        uuid
    }
}

/// The error for a text that is not an id of the expected kind.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("expected `{prefix}` and 26 characters of lower-case Crockford base32")]
pub struct ParseIdError {
    prefix: &'static str,
}

/// Writes the 26 characters after the prefix into `text`, which is 26 characters longer than the prefix.
fn encode<'a>(prefix: &str, bytes: &[u8; 16], text: &'a mut [u8]) -> &'a str {
    let (head, digits) = text.split_at_mut(prefix.len());
    head.copy_from_slice(prefix.as_bytes());
    let mut value = u128::from_be_bytes(*bytes);
    for slot in digits.iter_mut().rev() {
        *slot = ALPHABET[(value & 31) as usize];
        value >>= 5;
    }
    // Prefix and alphabet are ASCII.
    std::str::from_utf8(text).unwrap_or_default()
}

/// Returns whether a text has the form of an id, of whatever kind.
pub fn is_id(text: &str) -> bool {
    text.split_once('_').is_some_and(|(prefix, rest)| prefix.len() == 3 && decode(rest).is_some())
}

fn decode(text: &str) -> Option<[u8; 16]> {
    if text.len() != ENCODED_LEN {
        return None;
    }
    let mut value: u128 = 0;
    for (position, byte) in text.bytes().enumerate() {
        let digit = ALPHABET.iter().position(|candidate| *candidate == byte)? as u128;
        // 26 characters carry 130 bits: the first may only be 0..=7.
        if position == 0 && digit > 7 {
            return None;
        }
        value = (value << 5) | digit;
    }
    Some(value.to_be_bytes())
}

macro_rules! id {
    ($(#[$doc:meta])* $name:ident, $prefix:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, utoipa::ToSchema)]
        #[schema(value_type = String, pattern = "^[a-z]{3}_[0-7][0-9a-hjkmnp-tv-z]{25}$")]
        pub struct $name(pub [u8; 16]);

        impl $name {
            pub const PREFIX: &'static str = $prefix;

            /// The lowest id that can be made at `at`: where a period of time begins in a table under these
            /// ids.
            pub fn least_at(at: Timestamp) -> Self {
                let mut bytes = [0; 16];
                bytes[..6].copy_from_slice(&at.millis().to_be_bytes()[2..]);
                Self(bytes)
            }

            /// Returns when the id was made, from the stamp inside it.
            pub fn created_at(&self) -> Timestamp {
                let mut millis = [0; 8];
                millis[2..].copy_from_slice(&self.0[..6]);
                Timestamp::from_millis(u64::from_be_bytes(millis))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(encode($prefix, &self.0, &mut [0; $prefix.len() + ENCODED_LEN]))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }

        impl FromStr for $name {
            type Err = ParseIdError;
            fn from_str(text: &str) -> Result<Self, ParseIdError> {
                text.strip_prefix($prefix).and_then(decode).map(Self).ok_or(ParseIdError { prefix: $prefix })
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                if serializer.is_human_readable() {
                    let mut text = [0; $prefix.len() + ENCODED_LEN];
                    serializer.serialize_str(encode($prefix, &self.0, &mut text))
                } else {
                    self.0.serialize(serializer)
                }
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                if deserializer.is_human_readable() {
                    let text = String::deserialize(deserializer)?;
                    text.parse().map_err(serde::de::Error::custom)
                } else {
                    <[u8; 16]>::deserialize(deserializer).map(Self)
                }
            }
        }

        // As the value of an index.
        storage::versioned!($name, 1);

        impl storage::Key for $name {
            fn encode(&self, out: &mut Vec<u8>) {
                self.0.encode(out)
            }
            fn decode(input: &mut &[u8]) -> Result<Self, storage::Fault> {
                <[u8; 16] as storage::Key>::decode(input).map(Self)
            }
        }
    };
}

macro_rules! fresh {
    ($($name:ident),*) => {
        $(impl $name {
            pub fn fresh(source: &mut IdSource) -> Self {
                Self(source.next_uuid())
            }
        })*
    };
}

/// Declares an id that belongs to an order. The last byte of an order's id is 0. Its payment attempts and
/// refunds share the other fifteen bytes and count from 1 in the last. So either id leads to its order
/// without an index. An order has at most 255 of each.
macro_rules! of_order {
    ($($name:ident),*) => {
        $(impl $name {
            pub fn of(order: OrderId, ordinal: u8) -> Self {
                let mut bytes = order.0;
                bytes[15] = ordinal;
                Self(bytes)
            }
            pub fn order(&self) -> OrderId {
                let mut bytes = self.0;
                bytes[15] = 0;
                OrderId(bytes)
            }
            pub fn ordinal(&self) -> u8 {
                self.0[15]
            }
        })*
    };
}

id!(
    /// An order.
    OrderId,
    "ord_"
);
id!(
    /// A payment attempt of an order.
    PaymentId,
    "pay_"
);
id!(
    /// A refund of an order.
    RefundId,
    "ref_"
);
id!(
    /// A fulfilment (shipment) of an order.
    FulfilmentId,
    "ful_"
);
id!(
    /// A return of units of an order.
    ReturnId,
    "ret_"
);
id!(
    /// A shipping label of an order.
    LabelId,
    "lbl_"
);
id!(
    /// A product.
    ProductId,
    "prd_"
);
id!(
    /// A product variant, which has a SKU.
    VariantId,
    "var_"
);
id!(
    /// A cart.
    CartId,
    "car_"
);
id!(
    /// A line of a cart.
    CartItemId,
    "itm_"
);
id!(
    /// A draft order.
    DraftId,
    "dft_"
);
id!(
    /// A customer.
    CustomerId,
    "cus_"
);
id!(
    /// An API client (OAuth 2 client).
    ClientId,
    "cli_"
);
id!(
    /// An API key.
    ApiKeyId,
    "key_"
);
id!(
    /// A stock location.
    LocationId,
    "loc_"
);
id!(
    /// A long-running job.
    JobId,
    "job_"
);
id!(
    /// An upload of a private file.
    UploadId,
    "upl_"
);
id!(
    /// A request to the API; also the dedupe key of commands without an idempotency key.
    RequestId,
    "req_"
);
id!(
    /// A provider's event or object that does not match any order.
    UnmatchedId,
    "unm_"
);
id!(
    /// An email notification.
    NotificationId,
    "ntf_"
);
id!(
    /// A token that lets a machine join the cluster.
    JoinTokenId,
    "tok_"
);
id!(
    /// A sign-in code that the shop sends by email.
    SignInCodeId,
    "sic_"
);
id!(
    /// An email about an account, such as one with a sign-in code.
    AccountMailId,
    "aml_"
);
id!(
    /// A customer's session.
    SessionId,
    "ses_"
);
id!(
    /// A staff member.
    StaffId,
    "stf_"
);
id!(
    /// A staff member's session.
    StaffSessionId,
    "sts_"
);
id!(
    /// A user's grant to an app, which is also the family of its refresh tokens.
    GrantId,
    "grt_"
);
id!(
    /// A declaration of withdrawal.
    WithdrawalId,
    "wdr_"
);
id!(
    /// A subscriber to the newsletter.
    SubscriberId,
    "sub_"
);
id!(
    /// An email that a visitor has asked for.
    NoticeId,
    "ntc_"
);
id!(
    /// A passkey.
    PasskeyId,
    "pky_"
);
id!(
    /// A gift card.
    GiftCardId,
    "gft_"
);
id!(
    /// An invoice or a credit note.
    InvoiceId,
    "inv_"
);
id!(
    /// An event, as identified in the API.
    EventId,
    "evt_"
);
id!(
    /// An order that was imported from another system.
    PastOrderId,
    "pas_"
);
id!(
    /// A webhook endpoint.
    WebhookId,
    "whk_"
);

/// Declares an id that is made from a time and a place in a sequence, so that ids sort as the sequence does.
macro_rules! in_sequence {
    ($($name:ident),*) => {
        $(impl $name {
            pub fn of(at: Timestamp, seq: u64) -> Self {
                let mut bytes = Self::least_at(at).0;
                bytes[8..].copy_from_slice(&seq.to_be_bytes());
                bytes[6] = 0x70;
                // The two variant bits; 2^62 is never reached.
                bytes[8] |= 0x80;
                Self(bytes)
            }
        })*
    };
}

in_sequence!(EventId, InvoiceId);

impl EventId {
    /// Returns the event's number in the feed.
    pub fn seq(&self) -> u64 {
        u128::from_be_bytes(self.0) as u64 & (u64::MAX >> 2)
    }
}

fresh!(
    ProductId,
    VariantId,
    CartId,
    CartItemId,
    DraftId,
    CustomerId,
    ClientId,
    ApiKeyId,
    LocationId,
    JobId,
    UnmatchedId,
    NotificationId,
    JoinTokenId,
    SignInCodeId,
    SessionId,
    StaffId,
    StaffSessionId,
    GrantId,
    PasskeyId,
    WithdrawalId,
    SubscriberId,
    NoticeId,
    AccountMailId,
    GiftCardId,
    WebhookId
);
of_order!(PaymentId, RefundId, FulfilmentId, ReturnId, LabelId);

impl OrderId {
    pub fn fresh(source: &mut IdSource) -> Self {
        let mut uuid = source.next_uuid();
        uuid[15] = 0;
        Self(uuid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_round_trips_and_sorts_by_time() {
        let mut early = IdSource::new(Timestamp::from_millis(1_000), [7; 16]);
        let mut late = IdSource::new(Timestamp::from_millis(1_001), [0; 16]);
        let a = OrderId::fresh(&mut early);
        let b = OrderId::fresh(&mut late);
        assert!(a < b && a.to_string() < b.to_string());
        assert_eq!(a.to_string().parse::<OrderId>(), Ok(a));
        assert_eq!(a.created_at().millis(), 1_000);
        assert!(a.to_string().parse::<PaymentId>().is_err());
        assert!("ord_8zzzzzzzzzzzzzzzzzzzzzzzzz".parse::<OrderId>().is_err());
    }

    #[test]
    fn a_payment_leads_to_its_order() {
        let order = OrderId::fresh(&mut IdSource::new(Timestamp::from_millis(5), [1; 16]));
        let payment = PaymentId::of(order, 3);
        assert_eq!((payment.order(), payment.ordinal()), (order, 3));
    }

    #[test]
    fn ids_are_uuid_version_7_and_differ_within_a_command() {
        let mut source = IdSource::new(Timestamp::from_millis(9), [3; 16]);
        let a = source.next_uuid();
        let b = source.next_uuid();
        assert_ne!(a, b);
        assert_eq!((a[6] >> 4, a[8] >> 6), (7, 2));
    }
}
