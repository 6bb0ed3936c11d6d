//! The rules for money at versions 8 and 9: refunds with a purpose, limits of cards and of staff, disputes, paying later.

use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::email::{Enqueue, Item, Kind, QueueReminders};
use shop::ids::{OrderId, PaymentId};
use shop::inventory::SetStock;
use shop::lease::{Fence, TakeLease};
use shop::order::{CancelUnits, EditOrder, ExpireOrder, FulfilOrder, LineRequest, PlaceOrder};
use shop::payment::gift_card::GiftCode;
use shop::payment::offline::{BankAccount, OfflineKind, OfflineMethod};
use shop::payment::{
    Choice, Dispute, DisputeStatus, IssueGiftCard, IssueRefund, ManualPayers, MarkPaid, ObserveDispute,
    Provider, RefundItems, RefundOrder, RefundReason,
};
use shop::settings::{Settings, UpdateSettings};
use shop::storefront::{StorefrontSettings, UpdateStorefront};
use shop::{Actor, Currency, Money};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, content, fence, lines, order, pay, placed, set_up};
use crate::staff::joined;

/// The amount that [`pay`] reports: three units at 9.33.
const TOTAL: i64 = 2_799;

fn buy(sku: &str, provider: Provider, method: &str) -> PlaceOrder {
    let payment = Some(Choice { provider, method: method.into(), capture: None });
    PlaceOrder { payment, ..order(lines(&[(sku, 3)]), None) }
}

fn place(player: &mut Player, provider: Provider, method: &str) -> OrderId {
    placed(player.play(buy("tea-1", provider, method), Dedupe::Request))
}

fn gift_card(hash: &str, amount: i64) -> IssueGiftCard {
    let code = GiftCode { hash: hash.into(), ending: "H6WN".into() };
    IssueGiftCard { code, amount: Money::new(amount, Currency::EUR), expires_at: None }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    for (name, price) in [("tea", TOTAL / 3), ("crumb", 10)] {
        player.ok(shop::catalog::CreateProduct { content: content(name, price) });
        let sku = format!("{name}-1").parse().expect("a SKU");
        player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    }
    let settings = Settings { manual_payments: true, ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings: settings.clone() });
    player.ok(RaiseActiveVersion { to: 8, program: "0.2.0".into() });
    let (support, _, _) = joined(&mut player, 1, "support");
    player.sender = Some((Actor::Staff(support), None));
    refund_and_cancel(&mut player, "at 8");
    player.ok(gift_card("large", 100_000));
    player.ok(buy("crumb-1", Provider::Sandbox, "card_ok"));

    player.ok(RaiseActiveVersion { to: 9, program: "0.3.0".into() });
    let order = refund_and_cancel(&mut player, "at 9");
    let items = RefundItems { lines: vec![(0, 1)], shipping: 0 };
    player.ok(RefundOrder { order, amount: None, items: items.clone() });
    player.refused(RefundOrder { order, amount: None, items }, "invalid_value");
    player.refused(gift_card("larger", 20_000), "gift_card_limit_exceeded");
    player.refused(buy("crumb-1", Provider::Sandbox, "card_ok"), "amount_not_chargeable");
    dispute(&mut player);
    edit_and_refund(&mut player);

    let manual_payments_for = Some(ManualPayers::Customers);
    let settings = Settings { manual_payments_for, manual_payment_days: Some(1), ..settings };
    player.ok(UpdateSettings { if_revision: None, settings });
    let [unpaid, paid, _waiting] = [(); 3].map(|()| place(&mut player, Provider::Manual, ""));
    player.ok(MarkPaid { order: paid });
    player.refused(ExpireOrder { fence: fence(), order: unpaid }, "conflict");
    player.now_ms += DAY_MILLIS;
    player.ok(ExpireOrder { fence: fence(), order: unpaid });
    player.ok(gift_card("larger", 20_000));
    player.sender = Some((Actor::Guest, None));
    player.refused(buy("tea-1", Provider::Manual, ""), "provider_not_enabled");
    player.sender = None;
    prepay(&mut player);
    player.into_entries()
}

/// Three orders are to be paid in advance. One is paid, and the others get a reminder. The merchant gets a notice.
fn prepay(player: &mut Player) {
    let method = OfflineMethod {
        id: "transfer".parse().expect("a slug"),
        kind: OfflineKind::Prepayment,
        title: "Bank transfer".into(),
        instructions: None,
        account: Some(BankAccount {
            holder: "Tea".into(),
            iban: "DE02120300000000202051".into(),
            ..BankAccount::default()
        }),
        countries: Vec::new(),
        max_total: None,
        days: None,
        remind_after_days: None,
    };
    let settings = Settings { manual_payments: true, offline_methods: vec![method], ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings });
    player.refused(buy("tea-1", Provider::Manual, "other"), "invalid_value");
    let [unpaid, paid, _waiting] = [(); 3].map(|()| place(player, Provider::Manual, "transfer"));
    let ship = || FulfilOrder::new(paid, Vec::new());
    player.refused(ship(), "conflict");
    player.ok(MarkPaid { order: paid });
    player.ok(ship());

    player.ok(TakeLease { queue: "notifications".into(), holder: 1, after_epoch: 0 });
    let mails = || Fence { queue: "notifications".into(), epoch: 1 };
    let settings = StorefrontSettings { order_emails: vec!["shop@example.com".into()], ..Default::default() };
    player.ok(UpdateStorefront { if_revision: None, settings: Box::new(settings), password: None });
    let items = vec![Item { seq: 1, kind: Kind::Confirmed, order: paid }];
    player.ok(Enqueue { fence: mails(), up_to: 1, items });
    player.now_ms += 3 * DAY_MILLIS;
    player.ok(QueueReminders { fence: mails(), sends_mail: true });
    player.now_ms += 4 * DAY_MILLIS;
    player.ok(ExpireOrder { fence: fence(), order: unpaid });
}

/// Pays all but 0.30 by gift card, ships a unit, refunds an amount and cancels a unit.
fn refund_and_cancel(player: &mut Player, hash: &str) -> OrderId {
    player.ok(gift_card(hash, TOTAL - 30));
    let order = place(player, Provider::GiftCard, hash);
    player.ok(MarkPaid { order });
    player.ok(FulfilOrder::new(order, vec![(0, 1)]));
    player.ok(RefundOrder { order, amount: Some(500), items: RefundItems::default() });
    player.ok(CancelUnits { order, lines: vec![(0, 1)] });
    order
}

fn dispute(player: &mut Player) {
    let order = place(player, Provider::Sandbox, "card_ok");
    pay(player, order);
    let report = |object: &str, payment_object: &str, status| ObserveDispute {
        provider: Provider::Sandbox,
        payment: Some(PaymentId::of(order, 1)),
        payment_object: payment_object.into(),
        dispute: Dispute {
            object: object.into(),
            status,
            amount: Money::new(TOTAL, Currency::EUR),
            reason: "fraudulent".into(),
            respond_by: None,
        },
    };
    use DisputeStatus::{Lost, NeedsResponse, UnderReview, WarningNeedsResponse};
    for status in [WarningNeedsResponse, NeedsResponse, Lost, UnderReview] {
        player.ok(report("du_1", "pi_1", status));
    }
    player.refused(RefundOrder { order, amount: None, items: RefundItems::default() }, "amount_exceeded");
    player.ok(report("du_2", "pi_1", NeedsResponse));
    player.ok(report("du_3", "pi_other", NeedsResponse));
}

fn edit_and_refund(player: &mut Player) {
    let order = place(player, Provider::Manual, "");
    player.ok(MarkPaid { order });
    let edit = |sku: &str, quantity, remove| EditOrder {
        order,
        add: vec![LineRequest {
            sku: sku.parse().expect("a SKU"),
            quantity,
            recipient: None,
            fields: Default::default(),
        }],
        remove,
        expected_total: None,
        if_revision: None,
    };
    player.ok(edit("crumb-1", 1, vec![(0, 1)]));
    player.refused(edit("tea-1", 5_000, Vec::new()), "out_of_stock");
    player.ok(edit("tea-1", 2, Vec::new()));
    player.ok(MarkPaid { order });
    player.ok(FulfilOrder::new(order, vec![(0, 2)]));
    player.ok(IssueRefund {
        refund: RefundOrder { order, amount: None, items: RefundItems { lines: vec![(0, 1)], shipping: 0 } },
        unshipped: vec![(2, 1)],
        restock: Some(true),
        reason: Some(RefundReason::Returned),
        expected: Some(2 * TOTAL / 3),
        if_revision: None,
    });
}
