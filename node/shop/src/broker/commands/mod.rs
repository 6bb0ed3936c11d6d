//! The commands of the broker, one file each.

mod commit_kafka_offsets;
mod commit_offsets;
mod create_topic;
mod join_group;
mod leave_group;
mod publish_event;
mod reset_offset;
mod trim_events;

use crate::{guard, idempotency, job, lease, providers, settings};

// Released logs store the commands of most of these modules in this enum, so they stay in its list.
crate::commands! {
    "broker":
    "acquire_lease" => lease::AcquireLease { adds_data: false, audited: false, restore: Discard },
    "create_topic" => create_topic::CreateTopic { adds_data: true, audited: true, restore: Discard, summary: "created an event topic" },
    "publish_event" => publish_event::PublishEvent { adds_data: true, audited: false, restore: Discard },
    "join_group" => join_group::JoinGroup { adds_data: false, audited: false, restore: Discard },
    "leave_group" => leave_group::LeaveGroup { adds_data: false, audited: false, restore: Discard },
    "commit_offsets" => commit_offsets::CommitOffsets { adds_data: false, audited: false, restore: Discard },
    "reset_offset" => reset_offset::ResetOffset { adds_data: false, audited: true, restore: Discard, summary: "moved an event consumer" },
    "trim_replies" => idempotency::TrimReplies { adds_data: false, audited: false, restore: Discard },
    "update_settings" => settings::UpdateSettings { adds_data: false, audited: true, restore: Repeat, summary: "changed the shop's settings" },
    "create_job" => job::CreateJob { adds_data: true, audited: true, restore: Discard, summary: "started an import or another job" },
    "report_job" => job::ReportJob { adds_data: false, audited: false, restore: Discard },
    "finish_job" => job::FinishJob { adds_data: false, audited: false, restore: Discard },
    "trim_events" => trim_events::TrimEvents { adds_data: false, audited: false, restore: Discard },
    "take_lease" => lease::TakeLease { adds_data: false, audited: false, restore: Discard },
    "trim_replies_by_epoch" => idempotency::TrimRepliesByEpoch { adds_data: false, audited: false, restore: Discard },
    "set_guard_rules" => guard::SetGuardRules { adds_data: false, audited: true, restore: Discard, since: 8, summary: "changed the guard rules" },
    "set_waiting_room" => guard::SetWaitingRoom { adds_data: false, audited: true, restore: Discard, since: 8, summary: "changed the waiting room" },
    "set_stripe" => providers::SetStripe { adds_data: false, audited: true, restore: Repeat, since: 9, summary: "changed the Stripe connection" },
    "set_mail_server" => providers::SetMailServer { adds_data: false, audited: true, restore: Repeat, since: 9, summary: "changed the mail server" },
    "commit_kafka_offsets" => commit_kafka_offsets::CommitKafkaOffsets { adds_data: false, audited: false, restore: Discard, since: 9, summary: "moved a Kafka consumer" },
    "report_stripe" => providers::ReportStripe { adds_data: false, audited: false, restore: Discard, since: 10 },
    "enter_draw" => guard::EnterDraw { adds_data: false, audited: false, restore: Discard, since: 10 },
    "set_connection" => providers::SetConnection { adds_data: false, audited: true, restore: Repeat, since: 10, summary: "saved a connection" },
    "remove_connection" => providers::RemoveConnection { adds_data: false, audited: true, restore: Repeat, since: 10, summary: "removed a connection" },
    "report_connection" => providers::ReportConnection { adds_data: false, audited: false, restore: Discard, since: 10 },
}
