use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use shop::ids::{OrderId, PaymentId};
use shop::order::notes::Note;
use shop::order::{AddNote, RecordPayment};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::{Currency, Money, detail, input};
use utoipa::ToSchema;

use crate::Checks;
use crate::pricing::{Bound, ShopZone};

pub(super) const MAX_NOTE_BYTES: usize = 2_000;

/// The body of `POST /admin/v1/orders/{id}/notes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NoteInput {
    /// At most 2,000 bytes.
    #[schema(value_type = String, min_length = 1)]
    pub text: Private<String>,
}

impl NoteInput {
    pub fn command(self, order: OrderId) -> Result<AddNote, Rejection> {
        let mut checks = Checks::new();
        let text = self.text.reveal().trim();
        if text.is_empty() {
            checks.fail("/text", detail!("a note needs a text"));
        }
        checks.prose("/text", text, MAX_NOTE_BYTES);
        checks.finish()?;
        Ok(AddNote { order, text: Private(text.to_owned()) })
    }
}

/// A note that only staff can read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NoteView {
    pub id: u32,
    /// The id of a staff member, a client or an API key.
    pub author: String,
    /// Null if the author was removed.
    pub author_name: Option<String>,
    /// For a note about a payment, its reference.
    #[schema(value_type = String)]
    pub text: Private<String>,
    /// The payment that the note records.
    pub payment_id: Option<PaymentId>,
    /// The date on which that payment arrived.
    pub received_on: Option<String>,
    /// Whether nothing of the order ships until the note is deleted. A restore writes such a note.
    #[serde(default)]
    pub is_hold: bool,
    pub created_at: Timestamp,
}

impl NoteView {
    pub fn of(note: Note, author_name: Option<String>) -> Self {
        let Note { id, author, at, text, receipt, is_hold } = note;
        let payment_id = receipt.as_ref().map(|receipt| receipt.payment);
        let received_on = receipt.and_then(|receipt| receipt.received_on);
        Self {
            id,
            author: author.to_string(),
            author_name,
            text,
            payment_id,
            received_on,
            is_hold,
            created_at: at,
        }
    }
}

/// The body of `POST /admin/v1/orders/{id}/mark-paid`. The reference and the date are kept as a note.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MarkPaidInput {
    /// The amount that arrived. Defaults to all that is due. What is missing stays due, and an excess becomes a refund to
    /// send. With an amount, the order can also be paid or canceled already.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
    /// With `false`, an amount above what is due is rejected with `amount_exceeded`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_excess: Option<bool>,
    /// The reference on the bank statement or the receipt.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 200)]
    pub reference: Option<Private<String>>,
    /// The date on which the money arrived. The payment counts on that day.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date, example = "2027-01-31")]
    pub received_on: Option<String>,
}

impl MarkPaidInput {
    /// Makes the command for an order in `currency`. `zone` is the shop's time zone.
    pub fn command(
        self,
        order: OrderId,
        currency: Currency,
        zone: &TimeZone,
        now: Timestamp,
    ) -> Result<RecordPayment, Rejection> {
        let amount = crate::payment::minor("/amount", self.amount, currency)?;
        let mut checks = Checks::new();
        let reference = input::line(self.reference.unwrap_or_default().reveal());
        checks.line("/reference", &reference, 0..=200);
        // The latest date anywhere on earth.
        let latest = now.plus_millis(14 * 60 * 60 * 1_000).to_string();
        let is_date =
            |text: &str| text.parse::<jiff::civil::Date>().is_ok_and(|date| date.to_string() == text);
        match self.received_on.as_deref() {
            Some(text) if !is_date(text) || text < "2000" => {
                checks.fail("/received_on", input::refused(text, "expected a date, such as 2027-01-31"));
            }
            Some(text) if text > latest.as_str() => {
                checks.fail("/received_on", detail!("the date is in the future"))
            }
            _ => {}
        }
        checks.finish()?;
        let received_at =
            self.received_on.as_deref().and_then(|day| end_of(day, zone)).map(|end| end.min(now));
        Ok(RecordPayment {
            order,
            reference: Private(reference),
            received_on: self.received_on,
            received_at,
            amount,
            rejects_excess: self.allow_excess == Some(false),
        })
    }
}

/// Returns the last millisecond of a day, so that a payment comes after an order of the same day.
fn end_of(day: &str, zone: &TimeZone) -> Option<Timestamp> {
    Some(ShopZone::from(zone.clone()).bound_of(day.parse().ok()?, Bound::End).minus_millis(1))
}

#[cfg(test)]
mod tests {
    use jiff::tz::{TimeZone, offset};
    use shop::Currency;
    use shop::ids::OrderId;

    use super::MarkPaidInput;

    #[test]
    fn a_transfer_counts_on_the_day_it_was_received() {
        let zone = TimeZone::fixed(offset(13));
        let now = "2027-01-02T03:00:00.000Z";
        for (day, expected) in [("2026-12-30", "2026-12-30T10:59:59.999Z"), ("2027-01-02", now)] {
            let input = MarkPaidInput { received_on: Some(day.into()), ..MarkPaidInput::default() };
            let command =
                input.command(OrderId([1; 16]), Currency::EUR, &zone, now.parse().unwrap()).unwrap();
            assert_eq!(command.received_at, Some(expected.parse().unwrap()));
        }
    }
}
