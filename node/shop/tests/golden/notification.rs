use shop::Timestamp;
use shop::email::pre_orders::{Awaited, PreOrderCheck};
use shop::email::{
    CheckPreOrders, Delivery, Enqueue, Event, IndexProgress, IndexStatuses, Item, Kind, ListPreOrders,
    MailedFindings, Notification, QueueReminders, Report, RetryNotification, SetMailedFindings, State,
    TrimNotifications,
};
use shop::ids::{OrderId, ProductId};
use shop::lease::Fence;
use shop::outbox::Position;

use crate::{check, command, event, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const ORDER: OrderId = OrderId([1; 16]);
const SEQ: u64 = 70_000;

fn fence() -> Fence {
    Fence { queue: "notifications".into(), epoch: 4 }
}

fn reason() -> String {
    "550".into()
}

#[test]
fn notification() {
    let item = |seq, kind| Item { seq, kind, order: ORDER };
    let notification = |state| Notification {
        kind: Kind::Shipped(3),
        order: OrderId(sixteen(1)),
        created_at: AT,
        tries: 300,
        state,
    };
    let results = vec![
        (SEQ, Delivery::Sent),
        (SEQ + 1, Delivery::Failed { reason: reason() }),
        (SEQ + 2, Delivery::Retry { at: AT }),
    ];
    let told = shop::Event::Notification;
    let findings = MailedFindings([("disk_low".into(), Some(2)), ("backup_old".into(), None)].into());
    let golden = vec![
        command(Enqueue { fence: fence(), up_to: SEQ, items: vec![item(SEQ, Kind::Confirmed)] }),
        command(Report { fence: fence(), results }),
        command(TrimNotifications { fence: fence(), seqs: vec![SEQ, 1], ended_before: AT }),
        command(RetryNotification { seq: SEQ }),
        command(IndexStatuses { fence: fence(), notifications: 300 }),
        event(told(Event::Sent { order: ORDER, kind: Kind::Confirmed, seq: SEQ })),
        event(told(Event::Failed { order: ORDER, kind: Kind::Refunded(2), seq: SEQ, reason: reason() })),
        event(told(Event::Retried { order: ORDER, kind: Kind::Shipped(3), seq: SEQ })),
        part("notification kind confirmed", &Kind::Confirmed),
        part("notification kind shipped", &Kind::Shipped(3)),
        part("notification kind refunded", &Kind::Refunded(2)),
        part("notification kind canceled", &Kind::Canceled),
        part("notification kind adjusted", &Kind::Adjusted),
        part("notification kind edited", &Kind::Edited(2)),
        part("notification kind partly_canceled", &Kind::PartlyCanceled),
        part("delivery sent", &Delivery::Sent),
        part("delivery failed", &Delivery::Failed { reason: reason() }),
        part("delivery retry", &Delivery::Retry { at: AT }),
        value("Notification pending", &notification(State::Pending { next_at: AT })),
        value("Notification sent", &notification(State::Sent { at: AT })),
        value("Notification failed", &notification(State::Failed { at: AT, reason: reason() })),
        value("Position", &Position(SEQ)),
        value("IndexProgress up_to", &IndexProgress::UpTo(SEQ)),
        value("IndexProgress complete", &IndexProgress::Complete),
        value("MailedFindings", &findings),
        value("SentEmails", &shop::email::SentEmails { kinds: vec![Kind::Confirmed], restored_at: AT }),
        command(SetMailedFindings { fence: fence(), findings }),
        command(QueueReminders { fence: fence(), sends_mail: true }),
        event(told(Event::Queued { order: ORDER, kind: Kind::NewOrder(70_001), seq: SEQ })),
        part("notification kind payment_reminder", &Kind::PaymentReminder),
        part("notification kind payment_under_way", &Kind::PaymentUnderWay),
        part("notification kind payment_link", &Kind::PaymentLink),
        part("notification kind payment_failed", &Kind::PaymentFailed(2)),
        part("notification kind expired", &Kind::Expired),
        part("notification kind payment_received", &Kind::PaymentReceived(2)),
        part("notification recipient", &shop::email::recipient_key("Ada@example.com")),
        command(ListPreOrders { fence: fence(), orders: 150 }),
        command(CheckPreOrders { fence: fence(), sends_mail: true }),
        part("notification kind pre_order_moved", &Kind::PreOrderMoved(ProductId(sixteen(2)))),
        part("notification kind download_released", &Kind::DownloadReleased(ProductId(sixteen(2)))),
        value(
            "Awaited",
            &Awaited {
                dates: ["2027-04-01".parse().unwrap()].into(),
                files: [300].into(),
                has_unshipped_units: true,
            },
        ),
        value("PreOrderCheck", &PreOrderCheck { after: Some(ORDER) }),
        value(
            "Edition",
            &shop::order::downloads::Edition {
                keys: vec!["guide".parse().unwrap()],
                at: Timestamp::from_millis(1),
            },
        ),
    ];
    check("notification", golden);
}
