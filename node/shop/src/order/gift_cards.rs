//! Gift cards that an order buys. Each unit of such a line becomes one card, which is worth the unit's price.
//!
//! A card is issued once the whole order is captured. From then on, [`reconcile`] keeps the cards from being worth more
//! than the money that the shop has kept for them.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::codes::Code;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{GiftCardId, OrderId};
use crate::money::Money;
use crate::order::{self, GiftCardsChanged, Line, Order, Status};
use crate::payment::gift_card::{self, GiftCard, GiftCards};
use crate::payment::{Attempt, CreditSource, RefundCause, RefundOrigin, gift_card_history};
use crate::rejection::{Halt, Rejection};
use crate::tables::Present;
use crate::user::is_same_email;
use crate::{Detail, detail, table};

/// The maximum number of gift cards in one order. One command issues them all.
pub const MAX_GIFT_CARDS: u32 = 50;

table!(
    /// Orders whose gift cards are paid and not issued yet: the worker's queue.
    GiftCardsToIssue: OrderId => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// Who gets a gift card. Only for lines of gift card products.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = GiftCardRecipient)]
pub struct Recipient {
    #[schema(max_length = 100)]
    pub name: Option<String>,
    /// Where the code is sent. Defaults to the order's email address.
    #[schema(format = "email", max_length = 254)]
    pub email: Option<String>,
    /// Plain text for the email.
    #[schema(max_length = 500)]
    pub message: Option<String>,
}

impl Recipient {
    /// Returns whether the recipient has this normalised address.
    pub fn has_email(&self, email: &str) -> bool {
        self.email.as_deref().is_some_and(|own| is_same_email(own, email))
    }
}

impl Line {
    /// Returns whether the line buys gift cards. Such a line is never shipped: its `shipped` units are the issued cards.
    pub fn is_gift_card(&self) -> bool {
        self.gift_cards.is_some()
    }

    /// Returns the cards that were issued for the line.
    pub fn issued_cards(&self) -> &[GiftCardId] {
        self.gift_cards.as_deref().unwrap_or_default()
    }
}

impl Order {
    pub fn has_gift_cards(&self) -> bool {
        self.lines.iter().any(Line::is_gift_card)
    }

    /// Returns the lines that buy gift cards, with their positions.
    pub fn gift_card_lines(&self) -> impl Iterator<Item = (u16, &Line)> {
        (0..=u16::MAX).zip(&self.lines).filter(|(_, line)| line.is_gift_card())
    }

    /// Returns whether anything other than gift cards and downloads has shipped.
    pub fn any_goods_shipped(&self) -> bool {
        self.lines.iter().any(|line| line.needs_fulfilment() && line.shipped() > 0)
    }

    /// Returns whether all that is left to deliver are gift cards and downloads.
    pub fn all_goods_shipped(&self) -> bool {
        self.lines.iter().all(|line| !line.needs_fulfilment() || line.outstanding() == 0)
    }

    /// Returns what the buyer has entered for a line of gift cards.
    pub fn recipient(&self, line: u16) -> Option<&Recipient> {
        self.personal.as_ref()?.reveal().recipients.get(&line)
    }

    /// Returns whether a line's cards went to somebody who was erased since. Only an erasure stores an empty recipient.
    pub fn is_recipient_erased(&self, line: u16) -> bool {
        self.recipient(line) == Some(&Recipient::default())
            && self.lines.get(usize::from(line)).is_some_and(|line| line.outstanding() == 0)
    }

    /// Returns the address to which the cards of a line go; `None` once the order or the recipient is erased.
    pub fn gift_card_address(&self, line: u16) -> Option<&str> {
        if self.is_recipient_erased(line) {
            return None;
        }
        let buyer = self.personal.as_ref()?.reveal().email.as_str();
        Some(self.recipient(line).and_then(|recipient| recipient.email.as_deref()).unwrap_or(buyer))
    }

    /// Returns whether the order has gift cards that can be issued now.
    pub fn has_gift_cards_due(&self) -> bool {
        self.gift_card_lines().any(|(_, line)| line.outstanding() > 0)
            && self.status == Status::Open
            && !self.cancel_wanted
            && self.personal.is_some()
            && self.is_paid()
            && !is_disputed(self)
            && self.gift_card_lines().all(|(position, _)| self.refunded_amount(position) == 0)
            && kept(self) >= self.gift_card_lines().map(|(_, line)| line.total).sum()
    }
}

/// Returns the oldest orders whose gift cards are to be issued.
pub fn to_issue(read: &dyn ReadBytes, limit: usize) -> Result<Vec<OrderId>, Fault> {
    read.scan::<GiftCardsToIssue>(Span::all()).take(limit).map(|entry| entry.map(|(id, _)| id)).collect()
}

/// Rejects more gift cards than one order can have.
pub(crate) fn check_units(units: impl Iterator<Item = u32>, pointer: &str) -> Result<(), Rejection> {
    if units.fold(0, u32::saturating_add) > MAX_GIFT_CARDS {
        return Err(Rejection::at(Code::InvalidValue, pointer, too_many_gift_cards()));
    }
    Ok(())
}

/// Returns the detail by which a page knows this rejection, which has no code of its own.
pub fn too_many_gift_cards() -> Detail {
    detail!("an order can have at most {most} gift cards", most = MAX_GIFT_CARDS)
}

/// Returns the rejection of a recipient on a line that is no gift card.
pub(crate) fn needless_recipient(line: &str) -> Rejection {
    Rejection::at(Code::InvalidValue, format!("{line}/recipient"), "only a gift card can have a recipient")
}

/// What [`reconcile`] needs to know of an order as it was loaded.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Before {
    has_cards_due: bool,
    is_disputed: bool,
    cancel_wanted: bool,
    refunds: usize,
    credits: usize,
}

impl Before {
    pub(crate) fn of(order: &Order) -> Self {
        Self {
            has_cards_due: order.has_gift_cards_due(),
            is_disputed: is_disputed(order),
            cancel_wanted: order.cancel_wanted,
            refunds: order.refunds.len(),
            credits: order.credits().len(),
        }
    }

    /// Returns whether somebody has just asked for money to go back. What a provider reports cannot be refused.
    fn is_request(self, order: &Order) -> bool {
        if order.cancel_wanted && !self.cancel_wanted {
            return true;
        }
        if order.account.is_some() {
            return order
                .credits()
                .iter()
                .skip(self.credits)
                .any(|credit| credit.source != CreditSource::Provider);
        }
        let sent =
            order.refunds.iter().skip(self.refunds).filter(|refund| refund.origin == RefundOrigin::Shop);
        let mut causes = sent.map(|refund| refund.cause);
        let is_adopted =
            order.refunds.get(self.refunds).is_some_and(|refund| refund.origin == RefundOrigin::Provider);
        !is_adopted
            && causes.any(|cause| matches!(cause, RefundCause::Requested | RefundCause::UnitsCanceled))
    }
}

/// Brings the queue and the issued cards in line with a changed order. Rejects a refund or a cancellation that would
/// return money which the cards have spent.
pub(crate) fn reconcile(
    ctx: &mut Ctx<'_, '_>,
    id: OrderId,
    order: &Order,
    before: Before,
) -> Result<(), Halt> {
    match (before.has_cards_due, order.has_gift_cards_due()) {
        (false, true) => ctx.tx.insert::<GiftCardsToIssue>(&id, &Present)?,
        (true, false) => _ = ctx.tx.delete::<GiftCardsToIssue>(&id)?,
        (false, false) | (true, true) => {}
    }
    let mut stored = Vec::new();
    for card in order.lines.iter().flat_map(Line::issued_cards) {
        stored.push((*card, gift_card::get(&*ctx.tx, *card)?));
    }
    if stored.is_empty() {
        return Ok(());
    }
    // The fullest go first, so that cards in use stay in use.
    stored.sort_by_key(|(card, found)| Reverse((found.balance.amount, *card)));
    let mut cards = Vec::from_iter(stored.iter().map(|(_, card)| card.clone()));

    let lost: i64 = order.attempts.iter().map(Attempt::lost).sum();
    let spent = take_back(order, &mut cards) - lost;
    if spent > 0 && before.is_request(order) {
        let detail = detail!(
            "{spent} of this would be for gift cards that are already spent: refund a smaller amount",
            spent = Money::new(spent, order.currency)
        );
        return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
    }
    if is_disputed(order) != before.is_disputed {
        cards.iter_mut().for_each(|card| card.suspend(!before.is_disputed));
    }

    let mut gift_card_ids = Vec::new();
    let mut amount = Money::new(0, order.currency);
    for ((card, old), new) in stored.iter().zip(&cards).filter(|((_, old), new)| old != *new) {
        gift_card_history::record(ctx, *card, old)?;
        ctx.tx.put::<GiftCards>(card, new)?;
        if new.balance != old.balance {
            gift_card_ids.push(*card);
            amount.amount += old.balance.amount - new.balance.amount;
        }
    }
    if !gift_card_ids.is_empty() {
        let changed = GiftCardsChanged { order_id: id, number: order.number, gift_card_ids, amount };
        ctx.emit(Event::Order(order::Event::GiftCardsRevoked(changed)));
    }
    Ok(())
}

/// Takes off the cards what is no longer paid for. Returns the minor units that their balances do not cover.
fn take_back(order: &Order, cards: &mut [GiftCard]) -> i64 {
    let mut short = 0;
    for (position, _) in order.gift_card_lines() {
        let is_of_line = |card: &GiftCard| card.purchase.is_some_and(|purchase| purchase.line == position);
        let of_line = Vec::from_iter(cards.iter_mut().filter(|card| is_of_line(card)));
        let issued = of_line.iter().map(|card| card.amount.amount).sum();
        short += revoke(of_line, order.refunded_amount(position).min(issued));
    }
    // A refund that names no gift card is for the other lines first.
    let issued: i64 = cards.iter().map(|card| card.amount.amount).sum();
    let paid = if order.cancel_wanted { 0 } else { kept(order).max(0) };
    short.max(revoke(cards.iter_mut().collect(), issued - paid))
}

/// Lowers balances until the cards have lost `total` minor units since they were issued. Returns what is missing.
fn revoke(cards: Vec<&mut GiftCard>, total: i64) -> i64 {
    let revoked: i64 = cards.iter().filter_map(|card| card.purchase).map(|purchase| purchase.revoked).sum();
    cards.into_iter().fold((total - revoked).max(0), |missing, card| missing - card.revoke(missing))
}

/// Returns the minor units that were paid, and are neither refunded, credited nor lost in a dispute.
fn kept(order: &Order) -> i64 {
    let paid: i64 = order.attempts.iter().map(|attempt| attempt.settled() - attempt.lost()).sum();
    let kept = paid - order.refunding();
    if order.account.is_some() { kept.min(order.sale()) } else { kept }
}

fn is_disputed(order: &Order) -> bool {
    order.disputes().any(|dispute| dispute.status.is_adverse())
}
