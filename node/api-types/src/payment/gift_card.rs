//! Gift cards in the API, and their codes.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use shop::codes::Code;
use shop::ids::{GiftCardId, OrderId};
use shop::input;
use shop::money::Money;
use shop::payment::IssueGiftCard;
use shop::payment::gift_card::{GiftCard, GiftCode};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::ToSchema;

use crate::Checks;

/// It lacks 0, O, 1 and I, which people confuse.
const ALPHABET: &[u8; 32] = b"23456789ABCDEFGHJKLMNPQRSTUVWXYZ";
/// 80 bits: nobody guesses a code.
const CODE_CHARS: usize = 16;

/// The body of `POST /admin/v1/gift-cards`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GiftCardInput {
    pub amount: Money,
    /// When the card expires. If omitted, it never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Timestamp>,
}

impl GiftCardInput {
    pub fn command(self, code: GiftCode) -> Result<IssueGiftCard, Rejection> {
        let mut checks = Checks::new();
        checks.money("/amount", self.amount);
        checks.finish()?;
        Ok(IssueGiftCard { code, amount: self.amount, expires_at: self.expires_at })
    }
}

/// The body of `POST /admin/v1/gift-cards/{id}/renew`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RenewalInput {
    /// The new expiry time. If omitted, the expiry time is unchanged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Timestamp>,
}

/// Returns a character of a code for each random byte.
pub(crate) fn letters(random: &[u8]) -> String {
    random.iter().map(|byte| char::from(ALPHABET[usize::from(byte % 32)])).collect()
}

/// Derives a code from a secret. Returns its display form and its stored form.
pub fn code_of(secret: &[u8; 32]) -> Result<(Private<String>, GiftCode), Rejection> {
    let groups: Vec<String> = secret[..CODE_CHARS].chunks(4).map(letters).collect();
    let code = groups.join("-");
    let kept = GiftCode { hash: hash_of(&code, "")?, ending: groups.last().cloned().unwrap_or_default() };
    Ok((Private(code), kept))
}

/// Returns the hash of a code as people type it: in any case, with or without dashes and spaces.
pub fn hash_of(code: &str, pointer: &str) -> Result<String, Rejection> {
    let code = input::code(code).to_ascii_uppercase().replace(['-', ' '], "");
    if code.len() != CODE_CHARS || !code.bytes().all(|byte| ALPHABET.contains(&byte)) {
        let detail = "a gift card code has 16 letters and digits, and never contains 0, O, 1 or I";
        return Err(Rejection::at(Code::GiftCardNotUsable, pointer, detail));
    }
    Ok(Sha256::digest(code).iter().map(|byte| format!("{byte:02x}")).collect())
}

/// A gift card, for staff.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GiftCardView {
    pub id: GiftCardId,
    /// The gift card code. Returned only when the card is issued or renewed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "7KQ2-M9XD-4TRB-H6WN")]
    pub code: Option<Private<String>>,
    /// The last four characters of the code.
    pub ending: String,
    /// The initial amount.
    pub amount: Money,
    pub balance: Money,
    /// The time from which the card can no longer be used, or null if it never expires.
    pub expires_at: Option<Timestamp>,
    pub is_disabled: bool,
    /// The last 100 orders paid with the card. See their payments for the amounts.
    pub orders: Vec<OrderId>,
    pub created_at: Timestamp,
}

impl GiftCardView {
    pub fn of(id: GiftCardId, card: GiftCard) -> Self {
        let GiftCard { code: GiftCode { ending, .. }, amount, balance, expires_at, is_disabled, orders } =
            card;
        Self {
            id,
            code: None,
            ending,
            amount,
            balance,
            expires_at,
            is_disabled,
            orders,
            created_at: id.created_at(),
        }
    }
}

/// The body of `POST /store/v1/gift-cards/balance`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GiftCodeInput {
    #[schema(value_type = String, example = "7KQ2-M9XD-4TRB-H6WN")]
    pub code: Private<String>,
}

/// A gift card, as shown to anyone who has its code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GiftBalanceView {
    pub id: GiftCardId,
    pub balance: Money,
    pub expires_at: Option<Timestamp>,
    /// The reason why the card cannot currently be used, or null if it can.
    pub obstacle: Option<String>,
}
