//! Price reductions, tax corrections and write-offs.

use serde::{Deserialize, Serialize};
use shop::ids::OrderId;
use shop::ledger::Reason;
use shop::order::{AdjustOrder, Adjustment, AdjustmentKind, AdjustmentPlan, ExemptionProof, Order};
use shop::pricing::tax::VatCheck;
use shop::{Code, Currency, Money, Private, Rejection, Timestamp, detail};
use utoipa::ToSchema;

use super::note::MAX_NOTE_BYTES;
use crate::Checks;
use crate::payment::{PayoutView, PlannedRefund, minor};
use crate::user::read_vat_id;

/// The body of `POST /admin/v1/orders/{id}/adjustments`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderAdjustmentInput {
    pub reason: OrderAdjustmentReason,
    /// What a price reduction takes off, including tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
    /// The zero-based index of the line whose price is reduced. By default, the whole order is reduced in proportion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u16>,
    /// Why the buyer owes no tax. Required for a tax correction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proof: Option<ExemptionProofKind>,
    /// For the proof `vat_id`. Defaults to the order's VAT ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub vat_id: Option<Private<String>>,
    /// A note for staff, such as the number of a certificate. At most 2,000 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub note: Option<Private<String>>,
    /// The `amount` of the preview. The request is rejected with `total_changed` if the amount would be different.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_amount: Option<Money>,
    /// The request is rejected with `precondition_failed` unless the order has this revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_revision: Option<u64>,
}

/// A tax correction takes off all tax and keeps the net prices. A write-off gives up all that is unpaid.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OrderAdjustmentReason {
    #[default]
    PriceReduction,
    TaxCorrection,
    WriteOff,
}

/// VIES checks a VAT ID. Staff check an exemption certificate or a proof of export themselves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ExemptionProofKind {
    VatId,
    Certificate,
    Export,
}

impl OrderAdjustmentInput {
    /// Returns the VAT ID that VIES must check, if any.
    pub fn vat_id_to_check(&self, order: &Order) -> Result<Option<String>, Rejection> {
        if (self.reason, self.proof)
            != (OrderAdjustmentReason::TaxCorrection, Some(ExemptionProofKind::VatId))
        {
            return Ok(None);
        }
        let mut checks = Checks::new();
        let typed = read_vat_id(&mut checks, "/vat_id", self.vat_id.as_ref().map(|id| id.reveal().as_str()));
        checks.finish()?;
        Ok(typed.or_else(|| order.personal.as_ref()?.reveal().details.vat_id.clone()))
    }

    /// `checked` is [`Self::vat_id_to_check`] with the response of VIES.
    pub fn command(
        self,
        order: OrderId,
        currency: Currency,
        checked: Option<(String, VatCheck)>,
    ) -> Result<AdjustOrder, Rejection> {
        self.check()?;
        let missing = |pointer: &str, detail: &str| Rejection::at(Code::InvalidValue, pointer, detail);
        let kind = match self.reason {
            OrderAdjustmentReason::PriceReduction => {
                let amount = minor("/amount", self.amount, currency)?;
                let amount =
                    amount.ok_or_else(|| missing("/amount", detail!("a price reduction needs an amount")))?;
                AdjustmentKind::PriceReduction { line: self.line, amount }
            }
            OrderAdjustmentReason::TaxCorrection => AdjustmentKind::TaxCorrection(match self.proof {
                Some(ExemptionProofKind::VatId) => {
                    let (id, check) = checked
                        .ok_or_else(|| missing("/vat_id", detail!("the order has no VAT ID: enter one")))?;
                    ExemptionProof::VatId { id: Private(id), check }
                }
                Some(ExemptionProofKind::Certificate) => ExemptionProof::Certificate,
                Some(ExemptionProofKind::Export) => ExemptionProof::Export,
                None => return Err(missing("/proof", detail!("a tax correction needs a proof"))),
            }),
            OrderAdjustmentReason::WriteOff => AdjustmentKind::WriteOff,
        };
        let note = self.note.map(|note| note.reveal().trim().to_owned()).filter(|note| !note.is_empty());
        let expected = minor("/expected_amount", self.expected_amount, currency)?;
        Ok(AdjustOrder { order, kind, note: note.map(Private), expected, if_revision: self.if_revision })
    }

    /// An ignored field could cost money: a write-off with an amount would still give up everything.
    fn check(&self) -> Result<(), Rejection> {
        let mut checks = Checks::new();
        for (pointer, is_set) in [("/amount", self.amount.is_some()), ("/line", self.line.is_some())] {
            if is_set && self.reason != OrderAdjustmentReason::PriceReduction {
                checks.fail(pointer, "only a price reduction has this field");
            }
        }
        if self.proof.is_some() && self.reason != OrderAdjustmentReason::TaxCorrection {
            checks.fail("/proof", "only a tax correction has this field");
        }
        if self.vat_id.is_some() && self.proof != Some(ExemptionProofKind::VatId) {
            checks.fail("/vat_id", "only a tax correction with the proof `vat_id` has this field");
        }
        if let Some(note) = &self.note {
            checks.prose("/note", note.reveal().trim(), MAX_NOTE_BYTES);
        }
        checks.finish()
    }
}

/// What an adjustment would do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderAdjustmentPreview {
    /// What comes off the order, including tax.
    pub amount: Money,
    /// The part that lowers what is due.
    pub credit: Money,
    /// The part that an earlier refund or a dispute has returned already, or may have.
    pub refunded_before: Money,
    /// The refunds for the rest.
    pub refunds: Vec<PlannedRefund>,
    /// The sum of `refunds`. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<Money>,
    /// What goes back only if a refund at the provider was goodwill, or if a dispute is won. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Money>,
    /// What does not go back, because an earlier refund or a lost dispute has returned it. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub covered: Option<Money>,
    /// The order's revision, for `if_revision`.
    pub revision: u64,
}

impl OrderAdjustmentPreview {
    pub fn of(order: &Order, plan: &AdjustmentPlan, payout: PayoutView) -> Self {
        let money = |amount| Money::new(amount, order.currency);
        Self {
            amount: money(plan.amount),
            credit: money(plan.credit),
            refunded_before: money(plan.refunded_before),
            refunds: payout.refunds,
            sent: payout.sent,
            waiting: payout.waiting,
            covered: payout.covered,
            revision: order.revision,
        }
    }
}

/// A price reduction, a tax correction or a write-off.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderAdjustmentView {
    pub reason: Reason,
    /// What staff took off, including tax.
    pub amount: Money,
    /// The zero-based index of the line that a price reduction names.
    pub line: Option<u16>,
    pub created_at: Timestamp,
}

impl OrderAdjustmentView {
    pub(super) fn all(order: &Order) -> impl Iterator<Item = Self> {
        order.adjustments.iter().map(move |Adjustment { at, reason, amount, credit, .. }| Self {
            reason: *reason,
            amount: Money::new(*amount, order.currency),
            line: credit.lines.first().filter(|_| *reason == Reason::PriceReduction).map(|line| line.line),
            created_at: *at,
        })
    }
}
