//! The stored entries, and their sums.
//!
//! An order has a sale of two mugs (25.04 + 4.76), a payment of 29.80, and a return of one mug (−12.52 − 2.38). Its
//! [`balance`] is one mug at 12.52 + 2.38. The payment has no part in it: money changes no tax.

use serde::{Deserialize, Serialize};

use crate::ledger::{Posting, Subject, post, total};
use crate::order::{Line, Order};
use crate::pricing::tax::TaxReason;
use crate::time::Timestamp;

/// An entry has either postings or money.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// When it counts. A sale counts when it was placed, and a transfer when it was received.
    pub at: Timestamp,
    pub reason: Reason,
    /// How the sale has changed.
    pub postings: Vec<Posting>,
    pub money: Option<Movement>,
}

// Append-only.
/// Why an entry was made. New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = LedgerReason)]
pub enum Reason {
    Sale,
    ItemsAdded,
    Cancellation,
    Return,
    PriceReduction,
    TaxCorrection,
    WriteOff,
    Payment,
    Refund,
    Dispute,
    RateChange,
}

/// Money that has moved because of a payment, a refund or a dispute.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Movement {
    /// The ordinal of the refund, or else of the payment.
    pub ordinal: u8,
    /// Minor units. They are positive if the shop gets them, as when a refund fails or a dispute is won.
    pub amount: i64,
}

impl Entry {
    pub(super) fn of_sale(at: Timestamp, reason: Reason, postings: Vec<Posting>) -> Self {
        Self { at, reason, postings, money: None }
    }

    pub(super) fn of_money(at: Timestamp, reason: Reason, ordinal: u8, amount: i64) -> Self {
        Self { at, reason, postings: Vec::new(), money: Some(Movement { ordinal, amount }) }
    }
}

/// Returns what the sale is worth after these entries, by subject and class.
pub fn balance(entries: &[Entry]) -> Vec<Posting> {
    let mut sums = Vec::new();
    entries.iter().flat_map(|entry| &entry.postings).for_each(|posting| post(&mut sums, posting, 1));
    sums
}

/// Removes sold gift cards from a balance. They become revenue only when they are spent.
pub fn without_gift_cards(order: &Order, mut balance: Vec<Posting>) -> Vec<Posting> {
    balance.retain(|posting| match posting.subject {
        Subject::Item(position) => !order.lines.get(usize::from(position)).is_some_and(Line::is_gift_card),
        Subject::Shipping | Subject::Goodwill => posting.class.reason != Some(TaxReason::GiftCard),
    });
    // Without a tax table, cards and goods share a class. Goodwill beyond the goods was for the cards.
    let for_cards = (-total(&balance)).max(0);
    if let Some(goodwill) = balance.iter_mut().find(|posting| posting.subject == Subject::Goodwill) {
        goodwill.net += for_cards;
    }
    balance
}
