//! Gift cards in the API, and their codes.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use shop::codes::Code;
use shop::ids::{CustomerId, GiftCardId, OrderId};
use shop::input;
use shop::money::Money;
use shop::order::Recipient;
use shop::payment::IssueGiftCard;
use shop::payment::gift_card::{GiftCard, GiftCards, GiftCode};
use shop::payment::gift_card_details::{self, Details, GiftCardsByCustomer, StoredDetails};
use shop::private::Private;
use shop::rejection::{Halt, Rejection};
use shop::time::Timestamp;
use storage::{Fault, Read, ReadBytes, Span, Table};
use utoipa::{IntoParams, ToSchema};

use super::Providers;
use crate::user::read_email;
use crate::{Checks, Cursor, Limit, Page, Sort};

/// It lacks 0, O, 1 and I, which people confuse.
const ALPHABET: &[u8; 32] = b"23456789ABCDEFGHJKLMNPQRSTUVWXYZ";
/// 80 bits: nobody guesses a code.
const CODE_CHARS: usize = 16;
/// What precedes the code of a card that was bought with play money. Only a node knows whether the shop takes real money.
const TEST_PREFIX: &str = "TEST";
const MAX_TEXT_BYTES: usize = 2_000;
const MAX_MESSAGE_CHARS: usize = 500;

/// The body of `POST /admin/v1/gift-cards`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GiftCardInput {
    pub amount: Money,
    /// When the card expires. If omitted, it never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Timestamp>,
    /// The customer that the card is for. Anyone who has the code can pay with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_id: Option<CustomerId>,
    /// A note that only staff can read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub note: Option<Private<String>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<GiftEmailInput>,
}

impl GiftCardInput {
    pub fn command(self, code: GiftCode) -> Result<(IssueGiftCard, Details), Rejection> {
        let mut checks = Checks::new();
        checks.money("/amount", self.amount);
        checks.finish()?;
        let details = GiftDetailsInput { customer_id: self.customer_id, note: self.note }.read()?;
        Ok((IssueGiftCard { code, amount: self.amount, expires_at: self.expires_at }, details))
    }
}

/// An email with the card's code. The shop does not keep the address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GiftEmailInput {
    #[schema(value_type = String, format = "email")]
    pub to: Private<String>,
    /// Plain text with which the email begins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub message: Option<Private<String>>,
    /// `en` or `de`. Defaults to the storefront's first language.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
}

impl GiftEmailInput {
    /// Returns the address and the message.
    pub fn read(&self) -> Result<(String, Option<String>), Rejection> {
        let mut checks = Checks::new();
        let to = read_email(&mut checks, "/email/to", self.to.reveal());
        let message = read_text(&mut checks, "/email/message", self.message.as_ref());
        if let Some(tag) = &self.language {
            checks.language("/email/language", tag);
        }
        checks.finish().map(|()| (to, message))
    }
}

/// The body of `PUT /admin/v1/gift-cards/{id}/details`. A field that is omitted is cleared.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct GiftDetailsInput {
    pub customer_id: Option<CustomerId>,
    #[schema(value_type = Option<String>)]
    pub note: Option<Private<String>>,
}

impl GiftDetailsInput {
    pub fn read(self) -> Result<Details, Rejection> {
        let mut checks = Checks::new();
        let note = read_text(&mut checks, "/note", self.note.as_ref()).map(Private);
        checks.finish().map(|()| Details { customer: self.customer_id, note })
    }
}

fn read_text(checks: &mut Checks, pointer: &str, typed: Option<&Private<String>>) -> Option<String> {
    let text = typed.map(|text| text.reveal().trim()).filter(|text| !text.is_empty())?;
    checks.prose(pointer, text, MAX_TEXT_BYTES);
    Some(text.to_owned())
}

/// Checks the recipient of the line at `pointer`. Empty fields count as omitted.
pub(crate) fn read_recipient(
    checks: &mut Checks,
    pointer: &str,
    typed: Option<Private<Recipient>>,
) -> Option<Private<Recipient>> {
    let Recipient { name, email, message } = typed?.into_inner();
    // Browsers send line breaks as two characters, and count them as one.
    let [name, email, message] = [name, email, message]
        .map(|text| text.map(|text| text.trim().replace("\r\n", "\n")).filter(|text| !text.is_empty()));
    let at = |field: &str| format!("{pointer}/recipient/{field}");
    checks.optional_line(&at("name"), name.as_deref(), 1..=100);
    let email = email.map(|email| read_email(checks, &at("email"), &email));
    if let Some(message) = &message {
        checks.length(&at("message"), message.chars().count(), 0..=MAX_MESSAGE_CHARS, "characters");
        checks.prose(&at("message"), message, usize::MAX);
    }
    Some(Recipient { name, email, message }).filter(|read| *read != Recipient::default()).map(Private)
}

/// The body of `POST /admin/v1/gift-cards/{id}/renew`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RenewalInput {
    /// The new expiry time. If omitted, the expiry time is unchanged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<GiftEmailInput>,
}

/// The body of `POST /admin/v1/gift-cards/{id}/resend`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GiftResendInput {
    /// Replaces the recipient's address on the order line. Defaults to that address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = "email")]
    pub to: Option<Private<String>>,
}

impl GiftResendInput {
    pub fn read(self) -> Result<Option<Private<String>>, Rejection> {
        let mut checks = Checks::new();
        let to = self.to.map(|to| Private(read_email(&mut checks, "/to", to.reveal())));
        checks.finish().map(|()| to)
    }
}

/// The query parameters for listing gift cards.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct GiftCardsQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
    /// Defaults to `created_at`, oldest first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort: Option<Sort>,
    /// The last four characters of the code.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ending: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customer_id: Option<CustomerId>,
}

impl GiftCardsQuery {
    /// Returns gift cards. A search by `ending` reads on until the page is full.
    pub fn cards(&self, read: &dyn ReadBytes) -> Result<Page<GiftCardView>, Halt> {
        let after = self.cursor.as_ref().map(Cursor::key).transpose()?;
        let is_reversed = self.sort == Some(Sort::NewestFirst);
        let Some(customer) = self.customer_id else {
            return self.page(read, read.scan::<GiftCards>(onward(Span::all(), after, is_reversed)));
        };
        let span = onward(Span::prefix(&customer), after.map(|after| (customer, after)), is_reversed);
        let cards = read.scan::<GiftCardsByCustomer>(span).filter_map(|entry| {
            let card = entry.and_then(|((_, id), _)| Ok(read.get::<GiftCards>(&id)?.map(|card| (id, card))));
            card.transpose()
        });
        self.page(read, cards)
    }

    /// Returns the view of a card, unless it has another ending.
    pub fn pick(
        &self,
        read: &dyn ReadBytes,
        id: GiftCardId,
        card: GiftCard,
    ) -> Result<Option<GiftCardView>, Fault> {
        let matches = self.ending.as_ref().is_none_or(|ending| card.code.ending.eq_ignore_ascii_case(ending));
        matches.then(|| GiftCardView::of(id, card).with_details(read)).transpose()
    }

    fn page(
        &self,
        read: &dyn ReadBytes,
        cards: impl Iterator<Item = Result<(GiftCardId, GiftCard), Fault>>,
    ) -> Result<Page<GiftCardView>, Halt> {
        let mut data = Vec::new();
        let mut last = None;
        for entry in cards {
            if data.len() == self.limit.unwrap_or_default().get() {
                return Ok(Page { data, next_cursor: last.as_ref().map(Cursor::at) });
            }
            let (id, card) = entry?;
            data.extend(self.pick(read, id, card)?);
            last = Some(id);
        }
        Ok(Page { data, next_cursor: None })
    }
}

fn onward<T: Table>(span: Span<T>, after: Option<T::Key>, is_reversed: bool) -> Span<T> {
    let span = if is_reversed { span.reversed() } else { span };
    match after {
        Some(after) => span.resume_after(&after),
        None => span,
    }
}

/// Returns a character of a code for each random byte.
pub(crate) fn letters(random: &[u8]) -> String {
    random.iter().map(|byte| char::from(ALPHABET[usize::from(byte % 32)])).collect()
}

/// Derives a code from a secret. Returns its display form and its stored form.
pub fn code_of(secret: &[u8; 32], is_test: bool) -> Result<(Private<String>, GiftCode), Rejection> {
    let groups: Vec<String> = secret[..CODE_CHARS].chunks(4).map(letters).collect();
    let code = if is_test { format!("{TEST_PREFIX}-{}", groups.join("-")) } else { groups.join("-") };
    let kept = GiftCode { hash: hash_of(&code, "")?, ending: groups.last().cloned().unwrap_or_default() };
    Ok((Private(code), kept))
}

/// Returns the hash of a code as people type it: in any case, with or without dashes and spaces.
pub fn hash_of(code: &str, pointer: &str) -> Result<String, Rejection> {
    let is_test = is_test_code(code);
    let code = compact(code);
    if (code.len() != CODE_CHARS && !is_test) || !code.bytes().all(|byte| ALPHABET.contains(&byte)) {
        let detail = "a gift card code has 16 letters and digits, and never contains 0, O, 1 or I";
        return Err(Rejection::at(Code::GiftCardNotUsable, pointer, detail));
    }
    Ok(Sha256::digest(code).iter().map(|byte| format!("{byte:02x}")).collect())
}

fn compact(code: &str) -> String {
    input::code(code).to_ascii_uppercase().replace(['-', ' '], "")
}

fn is_test_code(code: &str) -> bool {
    compact(code).strip_prefix(TEST_PREFIX).is_some_and(|rest| rest.len() == CODE_CHARS)
}

/// Returns why a code cannot pay in a shop with these providers. Play money must not buy what real money buys.
pub fn test_obstacle(code: &str, enabled: Providers) -> Option<&'static str> {
    (is_test_code(code) && !enabled.is_test_mode())
        .then_some("this gift card is from a test order, and the shop is no longer in test mode")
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
    #[serde(default)]
    pub customer_id: Option<CustomerId>,
    /// A note that only staff can read.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub note: Option<Private<String>>,
    /// Counts the changes of `customer_id` and `note`.
    #[serde(default)]
    pub details_revision: u64,
    /// The order that bought the card. Null if staff issued it.
    #[serde(default)]
    pub bought_in: Option<OrderId>,
    /// What refunds and lost disputes of that order have taken off the balance. Omitted if nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<Money>,
    /// Whether the card is from a test order. It pays only while the shop's card processor is in test mode.
    #[serde(default)]
    pub is_test: bool,
}

impl GiftCardView {
    pub fn of(id: GiftCardId, card: GiftCard) -> Self {
        let is_test = card.is_test();
        let GiftCard {
            code: GiftCode { ending, .. },
            amount,
            balance,
            expires_at,
            is_disabled,
            orders,
            purchase,
            ..
        } = card;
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
            customer_id: None,
            note: None,
            details_revision: 0,
            bought_in: purchase.map(|purchase| purchase.order),
            revoked: purchase
                .filter(|purchase| purchase.revoked > 0)
                .map(|purchase| Money::new(purchase.revoked, amount.currency)),
            is_test,
        }
    }

    pub fn with_details(self, read: &dyn ReadBytes) -> Result<Self, Fault> {
        let StoredDetails { details, revision } = gift_card_details::get(read, self.id)?;
        Ok(Self { customer_id: details.customer, note: details.note, details_revision: revision, ..self })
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
