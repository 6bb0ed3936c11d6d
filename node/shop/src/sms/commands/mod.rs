mod begin;
mod enqueue;
mod report;
mod retry;
mod trim;

crate::commands! {
    "sms":
    "enqueue" => enqueue::EnqueueMessages { adds_data: false, audited: false },
    "begin" => begin::BeginMessages { adds_data: false, audited: false },
    "report" => report::ReportMessages { adds_data: false, audited: false },
    "retry" => retry::RetryMessage { adds_data: false, audited: true },
    "trim" => trim::TrimMessages { adds_data: false, audited: false },
}

pub use begin::MAX_BEGUN;
pub use enqueue::Item;
pub use report::{Ended, Finding};
