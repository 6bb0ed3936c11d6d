mod check_pre_orders;
mod enqueue;
mod index_statuses;
mod list_pre_orders;
mod queue_reminders;
mod report;
mod retry;
mod set_mailed_findings;
mod trim;
mod update_settings;

crate::commands! {
    "notification":
    "enqueue" => enqueue::Enqueue { adds_data: false, audited: false, restore: Discard },
    "report" => report::Report { adds_data: false, audited: false, restore: Discard },
    "trim" => trim::TrimNotifications { adds_data: false, audited: false, restore: Discard },
    "retry" => retry::RetryNotification { adds_data: false, audited: true, restore: Discard, summary: "sent an email again" },
    "index_statuses" => index_statuses::IndexStatuses { adds_data: false, audited: false, restore: Discard },
    "set_mailed_findings" => set_mailed_findings::SetMailedFindings { adds_data: false, audited: false, restore: Discard, since: 8 },
    "queue_reminders" => queue_reminders::QueueReminders { adds_data: false, audited: false, restore: Discard, since: 9 },
    "update_settings" => update_settings::UpdateEmailSettings { adds_data: false, audited: true, restore: Discard, since: 9, summary: "changed the email settings" },
    "list_pre_orders" => list_pre_orders::ListPreOrders { adds_data: false, audited: false, restore: Discard, since: 11 },
    "check_pre_orders" => check_pre_orders::CheckPreOrders { adds_data: false, audited: false, restore: Discard, since: 11 },
}

pub use enqueue::Item;
pub use report::Delivery;
