//! Gift cards: a way to pay, never a discount. The command that pays also lowers the balance, so no card pays more than it
//! has, under any load. Each refund of such a payment goes back to its card.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Since};

use crate::calendar::Calendar;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{AccountMailId, GiftCardId, OrderId};
use crate::ledger;
use crate::money::Money;
use crate::order::record::Draft;
use crate::order::{Order, payment_id};
use crate::outcome::Outcome;
use crate::payment::settle::{give_back, refundable, settle};
use crate::payment::{
    self, Attempt, CaptureMode, Provider, RefundCause, State, card_limits, gift_card_history, gift_card_limit,
};
use crate::providers::health::stripe_health;
use crate::providers::{connections, stripe};
use crate::rejection::{Halt, Rejection};
use crate::table;
use crate::time::Timestamp;
use crate::user::{AccountMail, AccountMails};
use crate::version::{BALANCE_SINCE, PROVIDER_MINIMUM_SINCE};

/// The maximum number of orders that a card lists.
const MAX_ORDERS: usize = 100;
/// How long the email with a code is tried: 7 days.
const EMAIL_MILLIS: u64 = 7 * 24 * 3_600_000;
/// How long a card stays valid at least after a refund to it.
const REFUND_DAYS: u32 = 90;
/// How long a webhook shows that the card processor is in use: 30 days.
const IN_USE_MILLIS: u64 = 30 * 24 * 3_600_000;

table!(
    /// Gift cards. They are never deleted, because refunds go back to them.
    GiftCards: GiftCardId => GiftCard,
    audit: Redacted(|id| id.to_string(), |card| card.code.hash.clear()),
    secrets: Keep("a code spends only the copy's balance"), files: None, personal: None;

    /// Gift cards by the hash of each code that they have or had.
    GiftCardsByCode: String => GiftCardId,
    audit: None, secrets: Keep("a code spends only the copy's balance"), files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GiftCard {
    pub code: GiftCode,
    /// What it had at first.
    pub amount: Money,
    pub balance: Money,
    /// See [`has_expired`].
    pub expires_at: Option<Timestamp>,
    pub is_disabled: bool,
    /// The latest 100 orders that it has paid for. Their payments have the amounts.
    pub orders: Vec<OrderId>,
    /// Set if an order has bought the card.
    #[serde(with = "Since::<9>")]
    pub purchase: Option<Purchase>,
    /// Whether the card was issued for a return of a test order.
    #[serde(with = "Since::<10>")]
    pub is_test_refund: bool,
    /// The minor units that the card has paid for orders which a restore has discarded.
    #[serde(with = "Since::<12>")]
    pub discarded: i64,
}

storage::versioned!(GiftCard, 1);

/// The order that has bought a card, and what has become of its payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Purchase {
    pub order: OrderId,
    /// The position of the line.
    pub line: u16,
    /// Whether the order was paid with test money.
    pub is_test: bool,
    /// The minor units that refunds and lost disputes have taken off the balance.
    pub revoked: i64,
    /// Whether the card is disabled only until a dispute is won.
    pub is_suspended: bool,
}

/// What the shop keeps of a card's code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GiftCode {
    /// Its SHA-256, in hexadecimal.
    pub hash: String,
    /// Its last four characters.
    pub ending: String,
}

impl GiftCard {
    pub(crate) fn new(code: GiftCode, amount: Money, expires_at: Option<Timestamp>) -> Self {
        Self {
            code,
            amount,
            balance: amount,
            expires_at,
            is_disabled: false,
            orders: Vec::new(),
            purchase: None,
            is_test_refund: false,
            discarded: 0,
        }
    }

    /// Returns whether the card holds test money.
    pub fn is_test(&self) -> bool {
        self.is_test_refund || self.purchase.is_some_and(|purchase| purchase.is_test)
    }

    /// Returns the minor units that have left the balance without a payment.
    pub fn taken_back(&self) -> i64 {
        self.purchase.map_or(0, |purchase| purchase.revoked) + self.discarded
    }

    /// Returns the purchase, or rejects a card that staff have issued.
    pub fn bought(&self) -> Result<Purchase, Rejection> {
        let detail = "no order has bought this gift card: renew it to email a new code";
        self.purchase.ok_or_else(|| Rejection::new(Code::Conflict, detail))
    }

    /// Applies a decision of staff, which the end of a dispute does not undo.
    pub(crate) fn with_disabled(self, is_disabled: bool) -> Self {
        let purchase = self.purchase.map(|purchase| Purchase { is_suspended: false, ..purchase });
        Self { is_disabled, purchase, ..self }
    }

    /// Disables a bought card when a dispute begins, and enables it again when the dispute ends well.
    pub(crate) fn suspend(&mut self, is_disputed: bool) {
        let Some(purchase) = &mut self.purchase else { return };
        let changes = if is_disputed { !self.is_disabled } else { purchase.is_suspended };
        if changes {
            self.is_disabled = is_disputed;
            purchase.is_suspended = is_disputed;
        }
    }

    /// Takes up to `most` minor units off a bought card, and returns how many. A card that loses its last one is disabled.
    pub(crate) fn revoke(&mut self, most: i64) -> i64 {
        let Some(purchase) = &mut self.purchase else { return 0 };
        let taken = most.min(self.balance.amount);
        self.balance.amount -= taken;
        purchase.revoked += taken;
        if taken > 0 && self.balance.amount == 0 {
            self.is_disabled = true;
            purchase.is_suspended = false;
        }
        taken
    }

    /// Returns why the card pays for nothing now.
    pub fn obstacle(&self, calendar: &Calendar, now: Timestamp) -> Option<String> {
        match self.expires_at {
            _ if self.is_disabled => Some("this gift card is disabled".to_owned()),
            Some(at) if has_expired(calendar, at, now) => Some(format!("this gift card expired at {at}")),
            _ => (self.balance.amount == 0).then(|| "this gift card is used up".to_owned()),
        }
    }
}

/// Returns whether a card's last day is over. That is the day just before `expires_at`, which its holder was told without a time.
pub fn has_expired(calendar: &Calendar, expires_at: Timestamp, now: Timestamp) -> bool {
    calendar.last_moment(expires_at.minus_millis(1)) < now
}

/// Returns the card whose code has this hash, or rejects the member at `pointer`.
pub fn by_code(read: &dyn ReadBytes, hash: &str, pointer: &str) -> Result<(GiftCardId, GiftCard), Halt> {
    if let Some(id) = read.get::<GiftCardsByCode>(&hash.to_owned())?
        && let Some(card) = read.get::<GiftCards>(&id)?.filter(|card| card.code.hash == hash)
    {
        return Ok((id, card));
    }
    Err(Rejection::at(Code::GiftCardNotUsable, pointer, "no gift card has this code").into())
}

/// Stores a card that has a new code.
pub(crate) fn store_with_new_code(
    ctx: &mut Ctx<'_, '_>,
    id: GiftCardId,
    card: GiftCard,
) -> Result<Outcome, Halt> {
    if let Some(at) = card.expires_at
        && has_expired(&Calendar::of(ctx)?, at, ctx.now)
    {
        return Err(Rejection::at(
            Code::InvalidValue,
            "/expires_at",
            "the gift card's expiry time must be in the future",
        )
        .into());
    }
    // The code follows from the request, whose response is kept for some days only.
    if ctx.tx.contains::<GiftCardsByCode>(&card.code.hash)? {
        let detail = "this request has already generated a code: use a new Idempotency-Key";
        return Err(Rejection::new(Code::Conflict, detail).into());
    }
    // A renewed card counts with all that it had at first, because refunds can restore that.
    gift_card_limit::count(ctx, card.amount)?;
    ctx.tx.insert::<GiftCardsByCode>(&card.code.hash, &id)?;
    ctx.tx.put::<GiftCards>(&id, &card)?;
    Ok(Outcome::Payment(payment::Outcome::GiftCard(id, card)))
}

/// Queues the email with a card's code, as a node has sealed it.
pub(crate) fn queue_mail(ctx: &mut Ctx<'_, '_>, sealed: Vec<u8>) -> Result<(), Halt> {
    let id = AccountMailId::fresh(&mut ctx.ids);
    let expires_at = ctx.now.plus_millis(EMAIL_MILLIS);
    Ok(ctx.tx.insert::<AccountMails>(&id, &AccountMail { sealed, expires_at })?)
}

/// Returns a card, or rejects with `not_found`.
pub fn get(read: &dyn ReadBytes, id: GiftCardId) -> Result<GiftCard, Halt> {
    let missing = || Rejection::new(Code::NotFound, format!("there is no gift card {id}")).into();
    read.get::<GiftCards>(&id)?.ok_or_else(missing)
}

/// Returns how much a card with this balance pays. If that is not all that is due, it leaves the [`minimum_payment`].
pub fn payable(balance: i64, due: i64, minimum: i64) -> i64 {
    if balance < due { balance.min(due - minimum).max(0) } else { due }
}

/// Returns the smallest part of `due` that the shop is sure to be able to charge.
///
/// The state does not show a card processor in the configuration file, apart from its webhooks. So the result is never
/// below the minimum of cards.
pub fn minimum_payment(
    read: &dyn ReadBytes,
    active_version: u32,
    now: Timestamp,
    due: Money,
) -> Result<i64, Fault> {
    let of_cards = card_limits::rule(active_version, due.currency).map_or(0, |rule| rule.minimum);
    if active_version < PROVIDER_MINIMUM_SINCE || is_known_to_take_cards(read, now)? {
        return Ok(of_cards);
    }
    let offered = connections(read)?.into_iter().filter(|connection| connection.is_offered);
    let lowest = offered.filter_map(|it| Some(it.payments?.charging(due)?.minimum)).min();
    Ok(lowest.unwrap_or(0).max(of_cards))
}

fn is_known_to_take_cards(read: &dyn ReadBytes, now: Timestamp) -> Result<bool, Fault> {
    let has_webhooks = stripe_health(read)?.last_event_at.is_some_and(|at| now.since(at) < IN_USE_MILLIS);
    Ok(has_webhooks || stripe(read)?.connection.is_some())
}

/// Pays what is [`payable`], and returns the position of the attempt.
/// The caller has checked that something is due, and that no other attempt is open.
pub(crate) fn pay(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    hash: &str,
    pointer: &str,
) -> Result<usize, Halt> {
    let (id, mut card) = by_code(&*ctx.tx, hash, pointer)?;
    let currency = draft.order.currency;
    let other_currency = (card.balance.currency != currency)
        .then(|| format!("this gift card is in {}, but the order is in {currency}", card.balance.currency));
    if let Some(why) = card.obstacle(&Calendar::of(ctx)?, ctx.now).or(other_currency) {
        return Err(Rejection::at(Code::GiftCardNotUsable, pointer, why).into());
    }
    // The new card would outlive a refund or a dispute of the old one, and its expiry.
    if draft.order.has_gift_cards() {
        let detail = "an order that contains a gift card cannot be paid with a gift card";
        return Err(Rejection::at(Code::GiftCardNotUsable, pointer, detail).into());
    }
    payment::test_money::check_payment(&*ctx.tx, ctx.active_version, &draft.order, card.is_test())?;
    let due = draft.order.due();
    let minimum = minimum_payment(&*ctx.tx, ctx.active_version, ctx.now, Money::new(due, currency))?;
    let amount = payable(card.balance.amount, due, minimum);
    if amount <= 0 && amount < due {
        let [due, minimum] = [due, minimum].map(|minor| Money::new(minor, currency));
        let detail = format!(
            "this gift card does not cover {due}, and would leave less than the minimum payment of {minimum}"
        );
        return Err(Rejection::at(Code::GiftCardNotUsable, pointer, detail).into());
    }
    card.balance.amount -= amount;
    card.orders.retain(|order| *order != draft.id);
    card.orders.drain(..card.orders.len().saturating_sub(MAX_ORDERS - 1));
    card.orders.push(draft.id);
    ctx.tx.put::<GiftCards>(&id, &card)?;

    let position = draft.order.attempts.len();
    let unsent = Attempt::new(ctx.now, Provider::GiftCard, id.to_string(), CaptureMode::Automatic, amount);
    draft.order.attempts.push(Attempt {
        state: State::Captured,
        authorized: amount,
        captured: amount,
        is_test: card.is_test(),
        ..unsent
    });
    let order_id = draft.id;
    let payment_id = payment_id(draft.id, position);
    ctx.emit(Event::Payment(payment::Event::Captured {
        order_id,
        payment_id,
        amount: Money::new(amount, currency),
    }));
    settle(ctx, draft, position, amount)?;
    Ok(position)
}

/// Puts money back on the card that the attempt at `position` has used. A disabled card gets it too: staff can renew it.
pub(super) fn credit(ctx: &mut Ctx<'_, '_>, order: &Order, position: usize, amount: i64) -> Result<(), Halt> {
    let method = &order.attempts[position].method;
    let id = method.parse().map_err(|_| Rejection::new(Code::Conflict, "the payment has no gift card"))?;
    let mut card = get(&*ctx.tx, id)?;
    card.balance.amount += if storage::planted!("gift-card-not-credited") { 0 } else { amount };
    // An abandoned checkout must not prolong a card.
    let was_sold = order.ledger.iter().any(|entry| entry.reason == ledger::Reason::Sale);
    let usable_until = Calendar::of(ctx)?.after(ctx.now, REFUND_DAYS);
    if ctx.active_version >= BALANCE_SINCE && was_sold && card.expires_at.is_some_and(|at| at < usable_until)
    {
        gift_card_history::record(ctx, id, &card)?;
        card.expires_at = Some(usable_until);
    }
    Ok(ctx.tx.put::<GiftCards>(&id, &card)?)
}

/// Gives back what gift cards or a return have paid for an order that expires.
pub(crate) fn release(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
    for position in 0..draft.order.attempts.len() {
        if draft.order.attempts[position].is_store_credit() {
            give_back(ctx, draft, position, refundable(draft, position), RefundCause::OrderExpired)?;
        }
    }
    Ok(())
}
