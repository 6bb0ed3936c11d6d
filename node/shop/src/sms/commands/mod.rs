mod begin;
mod enqueue;
mod report;
mod retry;
mod trim;

crate::commands! {
    "sms":
    "enqueue" => enqueue::EnqueueMessages { adds_data: false, audited: false, restore: Discard },
    "begin" => begin::BeginMessages { adds_data: false, audited: false, restore: Discard },
    "report" => report::ReportMessages { adds_data: false, audited: false, restore: Discard },
    "retry" => retry::RetryMessage { adds_data: false, audited: true, restore: Discard, summary: "sent an SMS message again" },
    "trim" => trim::TrimMessages { adds_data: false, audited: false, restore: Discard },
}

pub use begin::MAX_BEGUN;
pub use enqueue::Item;
pub use report::{Ended, Finding};
