//! The commands of payments: first those of shoppers and staff, then those of workers and webhooks.

mod cancel_attempt;
mod classify_refund;
mod disable_gift_card;
mod give_back_within_limit;
mod give_gift_card;
mod index_failed_refunds;
mod index_states;
mod issue_gift_card;
mod issue_refund;
mod mark_paid;
mod mark_refund_sent;
mod mark_sending;
mod observe;
mod observe_connected;
mod observe_dispute;
mod observe_session;
mod of_call;
mod open_attempt;
mod quarantine;
mod record_steps;
mod refund_order;
mod renew_gift_card;
mod report_absent;
mod report_kept_error;
mod report_no_answer;
mod report_refused;
mod request_capture;
mod request_refund;
mod request_void;
mod resolve_unmatched;
mod reverse_payment;
mod set_gift_card_details;

crate::commands! {
    "payment":
    "open_attempt" => open_attempt::OpenAttempt { adds_data: false, audited: false, restore: Discard },
    "request_capture" => request_capture::RequestCapture { adds_data: false, audited: true, restore: Discard, summary: "captured a payment" },
    "request_void" => request_void::RequestVoid { adds_data: false, audited: true, restore: Discard, summary: "voided a payment" },
    "request_refund" => request_refund::RequestRefund { adds_data: false, audited: true, restore: Discard, summary: "made a refund" },
    "mark_paid" => mark_paid::MarkPaid { adds_data: false, audited: true, restore: Discard, summary: "marked an order as paid" },
    "resolve_unmatched" => resolve_unmatched::ResolveUnmatched { adds_data: false, audited: true, restore: Discard, summary: "resolved an unmatched payment" },
    "mark_sending" => mark_sending::MarkSending { adds_data: false, audited: false, restore: Discard },
    "observe" => observe::Observe { adds_data: false, audited: false, restore: Discard },
    "report_no_answer" => report_no_answer::ReportNoAnswer { adds_data: false, audited: false, restore: Discard },
    "report_refused" => report_refused::ReportRefused { adds_data: false, audited: false, restore: Discard },
    "report_absent" => report_absent::ReportAbsent { adds_data: false, audited: false, restore: Discard },
    "index_states" => index_states::IndexStates { adds_data: false, audited: false, restore: Discard },
    "report_kept_error" => report_kept_error::ReportKeptError { adds_data: false, audited: false, restore: Discard, since: 8 },
    "index_failed_refunds" => index_failed_refunds::IndexFailedRefunds { adds_data: false, audited: false, restore: Discard, since: 8 },
    "give_back_within_limit" => give_back_within_limit::GiveBackWithinLimit { adds_data: false, audited: true, restore: Discard, since: 8, summary: "gave money back" },
    "issue_gift_card" => issue_gift_card::IssueGiftCard { adds_data: true, audited: true, restore: Discard, since: 8, summary: "issued a gift card" },
    "disable_gift_card" => disable_gift_card::DisableGiftCard { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "disabled a gift card" },
    "renew_gift_card" => renew_gift_card::RenewGiftCard { adds_data: false, audited: true, restore: Compare, since: 8, summary: "renewed a gift card" },
    "refund_order" => refund_order::RefundOrder { adds_data: false, audited: true, restore: Discard, since: 8, summary: "made a refund" },
    "mark_refund_sent" => mark_refund_sent::MarkRefundSent { adds_data: false, audited: true, restore: Discard, since: 9, summary: "marked a refund as sent" },
    "observe_dispute" => observe_dispute::ObserveDispute { adds_data: false, audited: false, restore: Discard, since: 9 },
    "observe_session" => observe_session::ObserveSession { adds_data: false, audited: false, restore: Discard, since: 9 },
    "cancel_attempt" => cancel_attempt::CancelAttempt { adds_data: false, audited: false, restore: Discard, since: 9 },
    "give_gift_card" => give_gift_card::GiveGiftCard { adds_data: true, audited: true, restore: Compare, since: 9, summary: "issued or renewed a gift card" },
    "set_gift_card_details" => set_gift_card_details::SetGiftCardDetails { adds_data: true, audited: true, restore: Discard, since: 9, summary: "changed a gift card" },
    "issue_refund" => issue_refund::IssueRefund { adds_data: false, audited: true, restore: Discard, since: 9, summary: "made a refund" },
    "record_steps" => record_steps::RecordSteps { adds_data: false, audited: false, restore: Discard, since: 9 },
    "observe_connected" => observe_connected::ObserveConnected { adds_data: false, audited: false, restore: Discard, since: 10 },
    "reverse" => reverse_payment::ReversePayment { adds_data: false, audited: true, restore: Discard, since: 11, summary: "reversed a payment" },
    "classify_refund" => classify_refund::ClassifyRefund { adds_data: false, audited: true, restore: Discard, since: 11, summary: "classified a refund" },
}

pub use give_back_within_limit::LimitedCommand;
pub use give_gift_card::GivenCard;
pub use issue_refund::RefundPlan;
pub use record_steps::{MAX_RECORDED_STEPS, RecordedStep, TracedStep};
