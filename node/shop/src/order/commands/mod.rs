//! The commands of orders.

mod add_note;
mod adjust;
mod anonymize;
mod cancel;
mod cancel_units;
mod cancel_with_options;
mod claim;
mod claim_by_postal_code;
mod correct_contact;
mod correct_fields;
mod delete_draft;
mod delete_note;
mod deliver;
mod edit;
mod erase;
mod expire;
mod fulfil;
mod index_guest_orders;
mod issue_gift_cards;
mod list_old;
mod open_ledgers;
mod place;
mod place_draft;
mod record_payment;
mod request_payment;
mod resend_email;
mod resend_gift_card;
mod resend_invoice;
mod save_draft;
mod send_reminder;
mod set_tracking;
mod update_details;

crate::commands! {
    "order":
    "place" => place::PlaceOrder { adds_data: true, audited: false, restore: Discard },
    "cancel" => cancel::CancelOrder { adds_data: false, audited: true, restore: Discard, summary: "canceled an order" },
    "fulfil" => fulfil::FulfilOrder { adds_data: false, audited: true, restore: Discard, summary: "shipped an order" },
    "deliver" => deliver::DeliverFulfilment { adds_data: false, audited: true, restore: Discard, summary: "marked an order as delivered" },
    "expire" => expire::ExpireOrder { adds_data: false, audited: false, restore: Discard },
    "erase" => erase::EraseOrders { adds_data: false, audited: true, restore: Repeat, erases: true, summary: "erased an order's personal data" },
    "cancel_units" => cancel_units::CancelUnits { adds_data: false, audited: true, restore: Discard, since: 8, summary: "canceled items" },
    "claim" => claim::ClaimOrder { adds_data: false, audited: false, restore: Discard, since: 8 },
    "index_guest_orders" => index_guest_orders::IndexGuestOrders { adds_data: false, audited: false, restore: Discard, since: 8 },
    "claim_by_postal_code" => claim_by_postal_code::ClaimByPostalCode { adds_data: false, audited: false, restore: Discard, since: 8 },
    "update_details" => update_details::UpdateDetails { adds_data: true, audited: true, restore: Discard, since: 8, summary: "changed an order's details" },
    "save_draft" => save_draft::SaveDraft { adds_data: true, audited: true, restore: Discard, since: 9, summary: "saved a draft order" },
    "delete_draft" => delete_draft::DeleteDraft { adds_data: false, audited: true, restore: Discard, since: 9, summary: "deleted a draft order" },
    "place_draft" => place_draft::PlaceDraft { adds_data: true, audited: true, restore: Discard, since: 9, summary: "placed a draft order" },
    "request_payment" => request_payment::RequestPayment { adds_data: false, audited: true, restore: Discard, since: 9, summary: "requested a payment" },
    "add_note" => add_note::AddNote { adds_data: true, audited: true, restore: Discard, since: 9, summary: "added an order note" },
    "delete_note" => delete_note::DeleteNote { adds_data: false, audited: true, restore: Repeat, since: 9, summary: "deleted an order note" },
    "record_payment" => record_payment::RecordPayment { adds_data: false, audited: true, restore: Discard, since: 9, summary: "recorded a payment" },
    "cancel_with_options" => cancel_with_options::CancelWithOptions { adds_data: false, audited: true, restore: Discard, since: 9, summary: "canceled an order" },
    "correct_contact" => correct_contact::CorrectContact { adds_data: false, audited: true, restore: Compare, since: 9, summary: "corrected an order's contact details" },
    "set_tracking" => set_tracking::SetTracking { adds_data: false, audited: true, restore: Discard, since: 9, summary: "changed a tracking number" },
    "resend_email" => resend_email::ResendEmail { adds_data: true, audited: true, restore: Discard, since: 9, summary: "sent an email again" },
    "edit" => edit::EditOrder { adds_data: true, audited: true, restore: Discard, since: 9, summary: "edited an order" },
    "issue_gift_cards" => issue_gift_cards::IssueGiftCards { adds_data: false, audited: false, restore: Discard, since: 9 },
    "resend_gift_card" => resend_gift_card::ResendGiftCard { adds_data: true, audited: true, restore: Compare, since: 9, summary: "sent a gift card again" },
    "resend_invoice" => resend_invoice::ResendInvoice { adds_data: true, audited: true, restore: Discard, since: 9, summary: "sent an invoice again" },
    "send_reminder" => send_reminder::SendReminder { adds_data: false, audited: true, restore: Discard, since: 10, summary: "sent a payment reminder" },
    "adjust" => adjust::AdjustOrder { adds_data: false, audited: true, restore: Discard, since: 10, summary: "reduced an order's amount" },
    "open_ledgers" => open_ledgers::OpenLedgers { adds_data: false, audited: false, restore: Discard, since: 10 },
    "correct_fields" => correct_fields::CorrectFields { adds_data: true, audited: true, restore: Discard, since: 10, summary: "corrected an order's fields" },
    "list_old" => list_old::ListOldOrders { adds_data: false, audited: false, restore: Discard, since: 12 },
    "anonymize" => anonymize::AnonymizeOrders { adds_data: false, audited: false, restore: Repeat, erases: true, since: 12, summary: "anonymized old orders" },
}

#[cfg(test)]
mod draft_tests;
#[cfg(test)]
mod place_tests;
#[cfg(test)]
mod staff_tests;

pub use adjust::{AdjustmentKind, AdjustmentPlan, ExemptionProof};
pub(crate) use adjust::{tax_correction, write_off};
pub(crate) use cancel_units::take_out;
pub use claim_by_postal_code::MAX_CLAIMED;
pub use correct_contact::Contact;
pub use edit::EditPlan;
pub use erase::erase;
pub use issue_gift_cards::SealedCode;
pub use open_ledgers::{LedgersOpened, ledgers_are_opened};
pub use place::{LineRequest, Wanted};
pub use place_draft::Settlement;
pub use request_payment::MAX_LINK_DAYS;
