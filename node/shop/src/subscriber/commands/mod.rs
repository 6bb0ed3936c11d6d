mod confirm;
mod erase;
mod import;
mod release;
mod report;
mod request_stock_notice;
mod send_message;
mod sign_up;
mod suppress;
mod trim;
mod unsubscribe;

crate::commands! {
    "subscriber":
    "sign_up" => sign_up::SignUp { adds_data: true, audited: false, restore: Discard, since: 10 },
    "confirm" => confirm::ConfirmSubscription { adds_data: false, audited: false, restore: Discard, since: 10 },
    "unsubscribe" => unsubscribe::Unsubscribe { adds_data: false, audited: true, restore: Repeat, since: 10, summary: "unsubscribed an address" },
    "erase" => erase::EraseSubscriber { adds_data: false, audited: true, restore: Repeat, erases: true, since: 10, summary: "erased a subscriber" },
    "request_stock_notice" => request_stock_notice::RequestStockNotice { adds_data: true, audited: false, restore: Discard, since: 10 },
    "send_message" => send_message::SendContactMessage { adds_data: true, audited: false, restore: Discard, since: 10 },
    "release" => release::ReleaseStockNotices { adds_data: false, audited: false, restore: Discard, since: 10 },
    "report" => report::ReportNotices { adds_data: false, audited: false, restore: Discard, since: 10 },
    "trim" => trim::TrimNotices { adds_data: false, audited: false, restore: Discard, since: 10 },
    "import" => import::ImportSubscriber { adds_data: true, audited: true, restore: Discard, since: 11, summary: "imported a subscriber" },
    "suppress" => suppress::SuppressAddress { adds_data: true, audited: true, restore: Repeat, since: 11, summary: "suppressed an address" },
}
