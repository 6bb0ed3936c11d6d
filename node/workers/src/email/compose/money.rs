//! The sentences about an order's money, for each way to pay.

use shop::event::Event;
use shop::ids::RefundId;
use shop::payment::gift_card::{GiftCard, GiftCards};
use shop::payment::{
    self, Attempt, DisputeStatus, Intent, Provider, Refund, RefundCause, RefundState, State, queries,
};
use shopnode_integrations::email::templates::OrderMail;
use storage::{Fault, Read};

use super::Facts;

impl Facts<'_> {
    /// Says what the customer has paid.
    pub(super) fn paid(&self) -> Result<Vec<String>, Fault> {
        if self.order.totals.total == 0 {
            return Ok(vec!["There is nothing to pay.".to_owned()]);
        }
        let sentence = |attempt: &Attempt| {
            let amount = self.money(attempt.captured);
            Ok(match attempt.provider {
                Provider::Sandbox | Provider::Stripe => format!("We have charged {amount} to your card."),
                Provider::Manual => format!("We have received your payment of {amount}."),
                Provider::GiftCard => {
                    format!("You paid {amount} with {}.", name(self.gift_card(attempt)?.as_ref()))
                }
            })
        };
        // A reopened order may have payments that went back when it ended.
        let is_returned = |ordinal: u8, attempt: &Attempt| {
            let refunds = self.order.refunds.iter().filter(|refund| refund.payment.ordinal() == ordinal);
            refunds.map(|refund| refund.amount).sum::<i64>() >= attempt.captured
        };
        let kept =
            (1..).zip(&self.order.attempts).filter(|(ordinal, attempt)| !is_returned(*ordinal, attempt));
        kept.map(|(_, attempt)| sentence(attempt)).collect()
    }

    /// Says what is authorized and will be captured.
    pub(super) fn reserved(&self) -> Option<String> {
        let (_, attempt) = self.order.open_attempt().filter(|_| payment::is_wanted(self.order))?;
        let charge = match (attempt.state, attempt.intent) {
            (State::Authorized | State::Capturing, Some(Intent::Capture(amount))) => amount,
            (State::Authorized | State::Capturing, None) => attempt.authorized.min(self.order.due()),
            _ => return None,
        };
        let part = if charge == attempt.authorized {
            "it".to_owned()
        } else {
            format!("{} of it", self.money(charge))
        };
        Some(format!(
            "{} is reserved on your card. We will charge {part} later.",
            self.money(attempt.authorized)
        ))
    }

    /// Adds what is due by a manual payment, and how to pay it.
    pub(super) fn ask_for_payment(&self, mail: &mut OrderMail) {
        let Some(due) = self.order.manual_payment_due() else { return };
        let mut sentence =
            format!("{due} is due. Please quote order number {} when you pay.", self.order.number);
        if let Some(deadline) = self.order.pay_by() {
            let minute = deadline.to_string().chars().take(16).collect::<String>().replace('T', " ");
            sentence.push_str(&format!(
                " We will cancel the order if your payment has not arrived by {minute} UTC."
            ));
        }
        mail.instructions.clone_from(&self.settings.payment_instructions);
        if mail.instructions.is_none() {
            sentence.push_str(" If we have not agreed on how you pay, please contact us.");
        }
        mail.paragraphs.push(sentence);
    }

    /// Returns whether the order was canceled because its manual payment was late.
    pub(super) fn is_overdue(&self) -> bool {
        self.order
            .attempts
            .last()
            .is_some_and(|attempt| attempt.failure.as_deref() == Some(payment::DEADLINE_PASSED))
    }

    /// Says what becomes of a payment that was still open when the order was canceled.
    pub(super) fn not_collected(&self) -> Option<String> {
        let attempt = self.order.attempts.last().filter(|attempt| attempt.captured == 0)?;
        let sentence = match attempt.provider {
            Provider::Manual => {
                "You do not need to pay. If you have already sent the money, please contact us."
            }
            _ if attempt.authorized > 0 => {
                "We have not charged your card, and we release the amount reserved on it."
            }
            _ => return None,
        };
        Some(sentence.to_owned())
    }

    /// Says what the refunds of this command return, and where to.
    pub(super) fn new_refunds(&self) -> Result<Vec<String>, Fault> {
        let refunds = self.created_refunds().filter_map(|id| Some((id, queries::refund(self.order, id)?)));
        refunds.map(|(id, refund)| Ok(self.refund(id, refund)?.1)).collect()
    }

    /// Returns whether the money of a refund is known to have left the shop, and the sentence about it.
    pub(super) fn refund(&self, id: RefundId, refund: &Refund) -> Result<(bool, String), Fault> {
        let amount = self.money(refund.amount);
        let (to, is_sent) = match queries::attempt(self.order, refund.payment) {
            Some(attempt) if attempt.provider == Provider::GiftCard => {
                let card = self.gift_card(attempt)?;
                let advice = match card.as_ref().and_then(|card| card.obstacle(self.at)) {
                    Some(_) if card.as_ref().is_some_and(|card| card.balance.amount > 0) => {
                        "The card is no longer valid: please contact us to renew it."
                    }
                    _ => "Keep its code.",
                };
                return Ok((true, format!("{amount} is back on {}. {advice}", name(card.as_ref()))));
            }
            // Below active version 9, such a refund succeeds in the command that creates it, before anybody sends it.
            Some(attempt) if attempt.provider == Provider::Manual => {
                ("you", !self.events.is_empty() && self.created_refunds().all(|created| created != id))
            }
            Some(attempt) if refund.state != RefundState::Succeeded && is_charged_back(attempt) => {
                let sentence = format!(
                    "We cannot refund {amount} to your card while you dispute the payment with your bank."
                );
                return Ok((false, sentence));
            }
            _ => ("your card", true),
        };
        Ok(match refund.state {
            RefundState::Succeeded if is_sent => (true, format!("We have refunded {amount} to {to}.")),
            RefundState::Failed => {
                (false, format!("Our refund of {amount} to {to} has failed. Please contact us."))
            }
            _ => (false, format!("We will refund {amount} to {to}.")),
        })
    }

    fn created_refunds(&self) -> impl Iterator<Item = RefundId> {
        self.events.iter().filter_map(|event| match event {
            Event::Payment(payment::Event::RefundCreated { refund_id, .. })
                if refund_id.order() == self.id =>
            {
                Some(*refund_id)
            }
            _ => None,
        })
    }

    fn gift_card(&self, attempt: &Attempt) -> Result<Option<GiftCard>, Fault> {
        attempt.method.parse().map_or(Ok(None), |id| self.view.get::<GiftCards>(&id))
    }
}

/// Returns whether the bank has yet to decide on a chargeback. The provider refuses refunds meanwhile.
fn is_charged_back(attempt: &Attempt) -> bool {
    attempt
        .disputes
        .iter()
        .any(|dispute| matches!(dispute.status, DisputeStatus::NeedsResponse | DisputeStatus::UnderReview))
}

fn name(card: Option<&GiftCard>) -> String {
    card.map_or_else(
        || "your gift card".to_owned(),
        |card| format!("your gift card ending in {}", card.code.ending),
    )
}

/// Says why money goes back. For an order that was never confirmed, no other email does.
pub(super) fn reason(refund: &Refund, number: u64) -> String {
    match refund.cause {
        RefundCause::Requested => format!("This refund is for order {number}."),
        RefundCause::OrderCanceled => format!("Order {number} is canceled."),
        RefundCause::UnitsCanceled => format!("This refund is for the canceled part of order {number}."),
        RefundCause::PaidTwice => format!("We received more than the total of order {number}."),
        RefundCause::OrderExpired => {
            format!("Order {number} has expired, because it was not paid in full in time.")
        }
        RefundCause::LateMoney => {
            format!("Your payment arrived after order {number} had ended, so we cannot fulfill it.")
        }
    }
}
