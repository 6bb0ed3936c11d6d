use shop::broker::{
    CommitOffsets, CreateTopic, Event, Group, JoinGroup, LeaveGroup, Offset, Outcome, Position, PublishEvent,
    ResetOffset, Topic, TrimEvents,
};
use shop::guard::{
    Buyer, EnterDraw, Guard, GuardAction, GuardHeader, GuardRule, SaleStart, SetGuardRules, SetWaitingRoom,
    UsedTicket, WaitingRoom,
};
use shop::idempotency::{TrimReplies, TrimRepliesByEpoch};
use shop::ids::JobId;
use shop::job::{CreateJob, FinishJob, Job, JobError, JobKind, JobStatus, Progress, ReportJob};
use shop::lease::{AcquireLease, Fence, Lease, TakeLease};
use shop::settings::{Settings, UpdateSettings};
use shop::{Currency, Timestamp};

use crate::{check, command, event, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const JOB: JobId = JobId([1; 16]);

fn fence() -> Fence {
    Fence { queue: "retention".into(), epoch: 300 }
}

fn position() -> Position {
    Position { topic: "orders".into(), partition: 7, seq: 70_000 }
}

fn settings() -> Settings {
    Settings {
        store_name: "Tea".into(),
        currency: Currency::EUR,
        hold_minutes: 30,
        payment_deadline_minutes: 60,
        automatic_capture: true,
        manual_payments: false,
        cart_days: 14,
        event_days: 365,
        updated_at: AT,
        revision: 2,
        ..Settings::default()
    }
}

fn progress() -> Progress {
    Progress { total: 9, done: 8, created: 3, updated: 2, unchanged: 1, failed: 2 }
}

fn errors() -> Vec<JobError> {
    vec![JobError { row: 7, column: "Variant Price".into(), detail: "no number".into() }]
}

fn guard_rule(action: GuardAction) -> GuardRule {
    GuardRule {
        name: "bots".into(),
        action,
        method: Some("GET".into()),
        path: Some("/store".into()),
        header: Some(GuardHeader { name: "User-Agent".into(), value: "bot".into() }),
        network: Some("203.0.113.0/24".into()),
        country: Some("DE".into()),
        per_minute: Some(300),
    }
}

#[test]
fn broker() {
    let topic = Topic { partitions: 8, retention_days: Some(90), created_at: AT };
    let job = Job {
        kind: JobKind::ProductImport,
        node: 3,
        dry_run: true,
        status: JobStatus::Failed,
        progress: progress(),
        errors: errors(),
        detail: Some("interrupted".into()),
        created_at: AT,
        updated_at: AT,
        finished_at: Some(AT),
    };
    let group = Group { epoch: 4, members: vec!["a".into(), "b".into()], created_at: AT, updated_at: AT };
    let published = Event::Published {
        topic: "acme".into(),
        kind: "acme.seen.v1".into(),
        key: "k".into(),
        data: "{\"n\":1}".into(),
    };
    let status = |status| FinishJob { id: JOB, status, detail: None };
    let golden = vec![
        command(AcquireLease { queue: "payments".into(), holder: 3 }),
        command(CreateTopic { name: "acme".into(), partitions: 8, retention_days: Some(90) }),
        command(PublishEvent {
            topic: "acme".into(),
            kind: "acme.seen.v1".into(),
            key: "k".into(),
            data: "{\"n\":1}".into(),
        }),
        command(JoinGroup { group: "g".into(), member: "a".into() }),
        command(LeaveGroup { group: "g".into(), member: "a".into() }),
        command(CommitOffsets { group: "g".into(), epoch: 4, positions: vec![position()] }),
        command(ResetOffset { group: "g".into(), position: position() }),
        command(TrimReplies { fence: fence(), keys: vec![[2; 32]] }),
        command(UpdateSettings { if_revision: Some(1), settings: settings() }),
        command(CreateJob { kind: JobKind::ProductImport, node: 3, dry_run: true, total: 9 }),
        command(ReportJob { id: JOB, progress: progress(), errors: errors() }),
        command(status(JobStatus::Completed)),
        command(TrimEvents { fence: fence(), below: 70_000 }),
        part("job kind backup", &JobKind::Backup),
        part("job kind backup verification", &JobKind::BackupVerification),
        part("job kind test restore", &JobKind::TestRestore),
        command(TakeLease { queue: "payments-3".into(), holder: 2, after_epoch: 300 }),
        command(TrimRepliesByEpoch { fence: fence(), keys: vec![(300, [2; 32])] }),
        part("job running", &JobStatus::Running),
        part("job failed", &JobStatus::Failed),
        event(shop::Event::Broker(published)),
        event(shop::Event::Broker(Event::TopicCreated { topic: "acme".into() })),
        event(shop::Event::Broker(Event::SettingsUpdated { revision: 2 })),
        event(shop::Event::Broker(Event::JobCompleted { job: JOB, status: JobStatus::Completed })),
        event(shop::Event::Broker(Event::Restored { index: 300, last_seq: 70_000 })),
        part("outcome lease", &shop::Outcome::from(Outcome::Lease(4))),
        part(
            "outcome topic",
            &shop::Outcome::from(Outcome::Topic { name: "acme".into(), topic: topic.clone() }),
        ),
        part("outcome published", &shop::Outcome::from(Outcome::Published { seq: 70_000 })),
        part("outcome membership", &shop::Outcome::from(Outcome::Membership { epoch: 4 })),
        part("outcome settings", &shop::Outcome::from(Outcome::Settings(settings()))),
        part("outcome job", &shop::Outcome::from(Outcome::Job { id: JobId(sixteen(1)) })),
        part("outcome trimmed", &shop::Outcome::from(Outcome::Trimmed { removed: 900, more: true })),
        value("Topic", &topic),
        value("Group", &group),
        value("Offset", &Offset { seq: 70_000, updated_at: AT }),
        value("Lease", &Lease { holder: 3, epoch: 4, acquired_at: AT }),
        value("Settings", &settings()),
        value(
            "Settings payment_instructions",
            &Settings { payment_instructions: Some("IBAN".into()), ..settings() },
        ),
        value("Job", &job),
        command(SetGuardRules { if_revision: 300, rules: vec![guard_rule(GuardAction::Log)] }),
        part("guard action limit", &GuardAction::Limit),
        part("guard action block", &GuardAction::Block),
        command(SetWaitingRoom { admitted_per_minute: Some(600), ..Default::default() }),
        value(
            "Guard",
            &Guard {
                rules: vec![guard_rule(GuardAction::Limit)],
                waiting_room: Some(WaitingRoom { admitted_per_minute: 600, opened_at: AT, start: None }),
                updated_at: AT,
                revision: 2,
                ..Guard::default()
            },
        ),
        command(EnterDraw {}),
        part("sale start", &SaleStart { at: AT, entrants: 3, admitted_per_minute: 600 }),
        value("UsedTicket", &UsedTicket { buyer: Buyer { customer: None, cart: None }, used_at: AT }),
    ];
    check("broker", golden);
}
