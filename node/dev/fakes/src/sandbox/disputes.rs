//! Opens and decides disputes on demand, as the cardholder and the bank do.
//!
//! Source: <https://docs.stripe.com/api/disputes/object>.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::store::{App, Intent};
use super::webhooks::Notice;

/// How long the merchant has for a response.
const RESPONSE_S: i64 = 14 * 24 * 60 * 60;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Status {
    WarningNeedsResponse,
    WarningUnderReview,
    WarningClosed,
    NeedsResponse,
    UnderReview,
    Won,
    Lost,
    AppealNeedsResponse,
    AppealUnderReview,
    /// Stands for a value that Stripe adds later, which it also sends under older API versions.
    AddedLater,
}

impl Status {
    fn is_closed(self) -> bool {
        matches!(self, Status::WarningClosed | Status::Won | Status::Lost)
    }

    /// Returns whether the charge can be refunded: the bank has not taken its money.
    pub(super) fn allows_refunds(self) -> bool {
        matches!(
            self,
            Status::WarningNeedsResponse | Status::WarningUnderReview | Status::WarningClosed | Status::Won
        )
    }
}

/// The dispute of a charge, over all that was captured.
#[derive(Clone, Copy)]
pub(super) struct Dispute {
    pub status: Status,
    created_s: i64,
}

/// The member `dispute` of a control request.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Change {
    payment_intent: String,
    status: Status,
}

/// Opens the dispute of a payment or changes its status, and sends the webhook.
pub(super) fn change(app: &App, change: &Change) -> Result<(), &'static str> {
    let mut store = app.store();
    let status = change.status;
    let intent =
        store.intents.get_mut(&change.payment_intent).ok_or("dispute.payment_intent does not exist")?;
    let charge = intent.charge.as_mut().filter(|charge| charge.captured > 0);
    let charge = charge.ok_or("only a captured payment can be disputed")?;
    let is_appeal = matches!(status, Status::AppealNeedsResponse | Status::AppealUnderReview);
    let kind = match (charge.dispute, status.is_closed()) {
        (None, true) => return Err("the payment has no dispute to close"),
        (Some(dispute), _) if is_appeal && dispute.status == Status::Lost => "charge.dispute.updated",
        (Some(dispute), _) if dispute.status.is_closed() => return Err("the dispute is closed"),
        (None, false) => "charge.dispute.created",
        (Some(_), false) => "charge.dispute.updated",
        (Some(_), true) => "charge.dispute.closed",
    };
    let created_s = charge.dispute.map_or_else(|| app.now_s(), |dispute| dispute.created_s);
    charge.dispute = Some(Dispute { status, created_s });
    let notice = object(intent).map(|object| Notice { kind, object });
    drop(store);
    app.announce(notice.into_iter().collect());
    Ok(())
}

/// Returns the dispute of a payment, if it has one.
pub(super) fn object(intent: &Intent) -> Option<Value> {
    let charge = intent.charge.as_ref()?;
    let Dispute { status, created_s } = charge.dispute?;
    Some(json!({
        "id": charge.id.replacen("ch_", "du_", 1),
        "object": "dispute",
        "amount": charge.captured,
        "charge": charge.id,
        "created": created_s,
        "currency": intent.currency,
        "evidence_details": {"due_by": created_s + RESPONSE_S},
        "is_charge_refundable": status.allows_refunds(),
        "livemode": false,
        // As at Stripe, a dispute does not get the payment's metadata.
        "metadata": {},
        "payment_intent": intent.id,
        "reason": "fraudulent",
        "status": status,
    }))
}
