//! Attempts at a connected provider. They are [hosted](super::Hosted), and always captured at once and in full.
//!
//! Such a provider may be unable to close its page, and may not respond at all. So the shop gives an attempt up by itself,
//! unless a capture is in flight or money is clearing. If money can still arrive, it then *watches* the attempt: it keeps
//! looking it up, and [settles](super::settle) late money.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Since, Span};

use crate::codes::Code;
use crate::ctx::Ctx;
use crate::detail;
use crate::event::Event;
use crate::money::Money;
use crate::order::queries::load;
use crate::order::record::Draft;
use crate::order::{Order, OrdersByStatus, Status, payment_id};
use crate::payment::settle::settle;
use crate::payment::step::is_quiet;
use crate::payment::{
    self, Answer, Attempt, CaptureMode, Choice, Hosted, Operation, PaymentWork, Provider, Rules, State,
    hosted, is_wanted,
};
use crate::providers::{Account, Connection, connection};
use crate::rejection::{Halt, Rejection};
use crate::restore::LastRestore;
use crate::time::Timestamp;

/// How long the shop tries to create a page. The buyer is waiting, and can then pay in another way.
const CREATE_MILLIS: u64 = 2 * 60 * 1_000;
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// How long an attempt is watched at most. A bank transfer stays open for about two weeks.
pub const WATCH_MILLIS: u64 = 30 * DAY_MILLIS;
/// The most orders that a change of a connection reads.
const MAX_ORDERS: usize = 10_000;
/// The failure code of a call that its provider failed to execute under every key.
pub(super) const PROVIDER_FAILED: &str = "provider_failed";

/// The part of an attempt that concerns its connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Connected {
    pub title: String,
    pub account: Account,
    /// The connection's rules when the attempt began, with only the order's currency.
    pub rules: Rules,
    pub is_watched: bool,
    #[serde(with = "Since::<11>")]
    pub transaction: Option<Transaction>,
}

/// A provider's record of the money of a payment, if it keeps that apart from the payment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transaction {
    /// The id on the merchant's statements and on the buyer's receipt, at most 255 bytes.
    pub id: String,
    /// The provider's code for why it is pending, at most 64 bytes of ASCII.
    pub pending_reason: Option<String>,
    /// Whether it stays pending until the merchant acts at the provider.
    pub awaits_merchant: bool,
}

impl Attempt {
    /// Returns the name of its connection.
    pub fn connection(&self) -> Option<&str> {
        self.connected.as_ref().map(|_| self.method.as_str())
    }

    /// Returns the name of its connection, or else of its provider.
    pub fn provider_name(&self) -> &str {
        self.connection().unwrap_or(self.provider.as_str())
    }

    /// Returns what people call its connection, such as `PayPal`.
    pub fn provider_title(&self) -> Option<&str> {
        self.connected.as_ref().map(|connected| connected.title.as_str())
    }

    pub fn transaction(&self) -> Option<&Transaction> {
        self.connected.as_ref()?.transaction.as_ref()
    }

    /// Returns whether the money arrives only after the merchant has acted at the provider.
    pub fn awaits_merchant(&self) -> bool {
        self.is_clearing() && self.transaction().is_some_and(|transaction| transaction.awaits_merchant)
    }

    pub(super) fn rules(&self) -> Option<&Rules> {
        self.connected.as_ref().map(|connected| &connected.rules)
    }

    /// Returns whether it was given up, and money may still arrive.
    pub fn is_watched(&self) -> bool {
        self.connected.as_ref().is_some_and(|connected| connected.is_watched)
    }

    pub(super) fn watch(&mut self, is_watched: bool) {
        if let Some(connected) = &mut self.connected {
            connected.is_watched = is_watched;
        }
    }

    /// Returns whether it has a page on which the buyer can move money without the shop.
    pub(super) fn has_payable_page(&self) -> bool {
        self.object.is_some()
            && (!self.capabilities().shop_captures || storage::planted!("capture-without-stock"))
    }

    fn may_still_be_captured(&self, now: Timestamp) -> bool {
        self.sent.is_some_and(|sent| sent.operation == Operation::Capture && !is_quiet(&sent, now))
    }
}

/// Returns a new attempt over what is due. `pointer` is the place of the provider in the request.
pub(super) fn open(
    ctx: &Ctx<'_, '_>,
    order: &Order,
    choice: &Choice,
    pointer: &str,
) -> Result<Attempt, Halt> {
    let refuse = |code, field: &str, detail: String| -> Halt {
        Rejection::at(code, format!("{}/{field}", pointer.trim_end_matches("/provider")), detail).into()
    };
    let offered = connection(&*ctx.tx, &choice.method)?.filter(|it| it.is_offered && it.payments.is_some());
    let Some(connection) = offered else {
        let detail = "the shop does not offer this payment method: choose another".to_owned();
        return Err(refuse(Code::ProviderNotEnabled, "method", detail));
    };
    if choice.capture == Some(CaptureMode::Manual) {
        let detail = format!("payments with {} are captured at once: leave `capture` out", connection.title);
        return Err(refuse(Code::InvalidValue, "capture", detail));
    }
    payment::test_money::check_payment(&*ctx.tx, ctx.active_version, order, !connection.account.is_live)?;
    attempt(ctx.now, &connection, order).ok_or_else(|| {
        let provider = connection.title;
        let amount = Money::new(order.due(), order.currency);
        let detail =
            detail!("{provider} cannot charge {amount}: choose another payment method", provider, amount);
        Rejection::at(Code::AmountNotChargeable, pointer, detail).into()
    })
}

/// Returns an attempt over what is due; `None` if the connection cannot charge that.
pub(super) fn attempt(now: Timestamp, connection: &Connection, order: &Order) -> Option<Attempt> {
    let rules = connection.payments.as_ref()?;
    let due = order.due();
    let currency = rules.charging(Money::new(due, order.currency))?;
    let rules = Rules { currencies: vec![currency], ..*rules };
    let amount = currency.round_down(due);
    Some(Attempt {
        waived: due - amount,
        hosted: Some(Hosted::default()),
        is_test: !connection.account.is_live,
        connected: Some(Box::new(Connected {
            title: connection.title.clone(),
            account: connection.account.clone(),
            rules,
            is_watched: false,
            transaction: None,
        })),
        ..Attempt::new(now, Provider::Connected, connection.name.to_string(), CaptureMode::Automatic, amount)
    })
}

/// Rejects with `payment_in_progress` while a payment or a refund still needs the connection.
pub(crate) fn require_no_payment(read: &dyn ReadBytes, connection: &Connection) -> Result<(), Halt> {
    let pending = read.scan::<OrdersByStatus>(Span::prefix(&Status::PendingPayment.key()));
    let in_work = read.scan::<PaymentWork>(Span::all()).map(|entry| entry.map(|(id, _)| id));
    for (count, id) in pending.map(|entry| entry.map(|((_, id), _)| id)).chain(in_work).enumerate() {
        let (_, order) = load(read, id?)?;
        let is_unfinished = |(ordinal, attempt): (u8, &Attempt)| {
            let mut refunds = order.refunds.iter().filter(|refund| refund.payment.ordinal() == ordinal);
            attempt.connection() == Some(connection.name.as_str())
                && (!attempt.state.is_final()
                    // Late test money is no loss, and must not keep a shop from going live.
                    || (attempt.is_watched() && !attempt.is_test)
                    || refunds.any(|refund| !refund.state.is_final()))
        };
        let detail = if (1..).zip(&order.attempts).any(is_unfinished) {
            detail!(
                "order {number} has an unfinished payment or refund at {provider}: stop offering the connection, and try again when it has ended",
                number = order.number,
                provider = connection.title.clone()
            )
        } else if count == MAX_ORDERS {
            detail!("too many orders are being paid: change the connection later").into()
        } else {
            continue;
        };
        return Err(Rejection::new(Code::PaymentInProgress, detail).into());
    }
    Ok(())
}

/// Returns whether another cluster may have made calls for the order that this one does not know.
pub(super) fn is_restored(ctx: &Ctx<'_, '_>, order: &Order) -> Result<bool, Fault> {
    Ok(ctx.tx.get::<LastRestore>(&())?.is_some_and(|restore| order.created_at <= restore.at))
}

/// Ends an attempt that the provider has not ended. With a failure code it is declined, and otherwise canceled.
pub(super) fn give_up(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    position: usize,
    failure: Option<&str>,
) -> Result<(), Halt> {
    let is_restored = is_restored(ctx, &draft.order)?;
    let order_id = draft.id;
    let payment_id = payment_id(draft.id, position);
    let attempt = &mut draft.order.attempts[position];
    attempt.watch(is_restored || attempt.has_payable_page() || attempt.may_still_be_captured(ctx.now));
    attempt.authorized = 0;
    attempt.next_action = None;
    attempt.updated_at = ctx.now;
    if let Some(sent) = &mut attempt.sent {
        sent.answer = Answer::Pending;
        sent.touched_at = ctx.now;
        sent.tries = 0;
    }
    if let Some(code) = failure {
        attempt.state = State::Declined;
        let code = attempt.failure.get_or_insert_with(|| code.to_owned()).clone();
        let operation = Operation::Authorize;
        ctx.emit(Event::Payment(payment::Event::Failed { order_id, payment_id, operation, code }));
        hosted::allow_another_choice(ctx, &mut draft.order);
    } else {
        attempt.state = State::Canceled;
        ctx.emit(Event::Payment(payment::Event::Canceled { order_id, payment_id }));
    }
    settle(ctx, draft, position, 0)
}

/// What a call or look-up has shown about an attempt that still has no result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shown {
    /// The provider did not respond, or its payment is still pending.
    Nothing,
    /// The provider has no such payment.
    Absent,
    /// The payment is open or approved, and no money has moved.
    Unpaid,
}

/// Records a try without a result, and gives the attempt up, or stops watching it, if that is safe now.
pub(super) fn note_try(
    ctx: &mut Ctx<'_, '_>,
    mut draft: Draft,
    position: usize,
    shown: Shown,
) -> Result<(), Halt> {
    let wanted = is_wanted(&draft.order);
    let now = ctx.now;
    let attempt = &mut draft.order.attempts[position];
    let Some(sent) = &mut attempt.sent else { return Ok(()) };
    sent.note_try(now);
    let sent = *sent;
    let failure = match attempt.state {
        _ if attempt.is_watched() => {
            let waited = now.since(attempt.updated_at);
            let is_harmless = !attempt.has_payable_page() && !attempt.may_still_be_captured(now);
            let is_over = match shown {
                Shown::Nothing => false,
                // One wrong response must not end the watch.
                Shown::Absent => is_harmless || waited >= DAY_MILLIS,
                Shown::Unpaid => is_harmless,
            };
            if !is_over && waited < WATCH_MILLIS {
                return draft.save_quietly(ctx);
            }
            attempt.watch(false);
            return draft.save(ctx).map(drop);
        }
        // The provider has lost it, so no result will come to release the stock.
        _ if attempt.is_clearing()
            && shown == Shown::Absent
            && (attempt.is_test || now.since(sent.first_at) >= WATCH_MILLIS) =>
        {
            Some(PROVIDER_FAILED)
        }
        _ if attempt.is_clearing() => return draft.save_quietly(ctx),
        State::Canceling | State::Voiding => None,
        State::RequiresAction if shown == Shown::Absent => None,
        State::Sending | State::Unknown if !wanted => None,
        State::Sending | State::Unknown if now.since(sent.first_at) >= CREATE_MILLIS => Some(PROVIDER_FAILED),
        State::Capturing
            if shown != Shown::Nothing
                && (sent.answer == Answer::Refused || attempt.is_spent(&sent, now)) =>
        {
            Some(PROVIDER_FAILED)
        }
        _ => return draft.save_quietly(ctx),
    };
    give_up(ctx, &mut draft, position, failure)?;
    draft.save(ctx).map(drop)
}
