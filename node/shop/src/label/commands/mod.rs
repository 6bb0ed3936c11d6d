//! The commands of labels.

mod acknowledge;
mod cancel;
mod refresh;
mod report;
mod request;

crate::commands! {
    "label":
    "request" => request::RequestLabel { adds_data: false, audited: true, restore: Discard, since: 10, summary: "ordered a shipping label" },
    "cancel" => cancel::CancelLabel { adds_data: false, audited: true, restore: Discard, since: 10, summary: "canceled a shipping label" },
    "refresh" => refresh::RefreshLabel { adds_data: false, audited: false, restore: Discard, since: 10 },
    "report" => report::ReportLabel { adds_data: false, audited: false, restore: Discard, since: 10 },
    "acknowledge" => acknowledge::AcknowledgeLabel { adds_data: false, audited: true, restore: Discard, since: 11, summary: "marked a shipping label as handled" },
}

pub use report::Report;
