//! From active version 10, older orders get their ledgers, and staff adjust older and new orders.

use serde_json::{from_value, json};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::{OrderId, PaymentId};
use shop::inventory::SetStock;
use shop::invoice::IssueOn;
use shop::invoice::testing::{address, settings};
use shop::order::{AdjustOrder, AdjustmentKind, ExemptionProof, FulfilOrder, OpenLedgers, RecordPayment};
use shop::payment::{Choice, Dispute, DisputeStatus, ObserveDispute, Provider};
use shop::pricing::SetTax;
use shop::settings::{Settings, UpdateSettings};
use shop::storefront::{StorefrontSettings, UpdateStorefront};
use shop::{Currency, Money};

use crate::Entry;
use crate::script::{Player, fence, fill, lines, order, pay, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = open_shop();
    let [disputed, older] = [(); 2].map(|()| sell(&mut player, Provider::Sandbox));
    lose_dispute(&mut player, disputed);
    player.refused(adjust(older, AdjustmentKind::WriteOff), "level_too_low");
    player.ok(RaiseActiveVersion { to: 10, program: "0.4.0".into() });
    for orders in [1, 150, 150] {
        player.ok(OpenLedgers { fence: fence(), orders });
    }

    let [paid, unpaid] = [Provider::Sandbox, Provider::Manual].map(|provider| sell(&mut player, provider));
    for order in [older, paid, unpaid] {
        for line in [Some(1), None] {
            player.ok(adjust(order, AdjustmentKind::PriceReduction { line, amount: 100 }));
        }
        player.ok(adjust(order, AdjustmentKind::TaxCorrection(ExemptionProof::Certificate)));
    }
    player.refused(adjust(paid, AdjustmentKind::WriteOff), "conflict");
    player.ok(adjust(unpaid, AdjustmentKind::WriteOff));
    player.ok(RecordPayment {
        order: unpaid,
        reference: Default::default(),
        received_on: None,
        received_at: None,
        amount: Some(1000),
        rejects_excess: false,
    });
    lose_dispute(&mut player, paid);
    player.into_entries()
}

fn open_shop() -> Player {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let sku = "assam-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let manual = Settings { manual_payments: true, ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings: manual });
    let mut storefront = StorefrontSettings::default();
    storefront.identity.address =
        Some(shop::user::Address { line1: "5 Market Square".into(), ..address("Tea Ltd", "DE", "20095") });
    storefront.identity.vat_id = Some("DE123456788".into());
    player.ok(UpdateStorefront { if_revision: None, settings: Box::new(storefront), password: None });
    let table = from_value(json!({"home": "DE", "prices_include_tax": true})).expect("a table");
    player.ok(SetTax { table });
    player.ok(settings(|settings| settings.issue_on = IssueOn::Shipment));
    player
}

/// Places and ships an order. A manual payment stays open.
fn sell(player: &mut Player, provider: Provider) -> OrderId {
    let mut place = order(lines(&[("sencha-1", 1), ("assam-1", 2)]), None);
    if provider == Provider::Manual {
        place.payment = Some(Choice { provider, method: String::new(), capture: None });
    }
    let order = placed(player.play(place, Dedupe::Request));
    if provider == Provider::Sandbox {
        pay(player, order);
    }
    player.ok(FulfilOrder::new(order, Vec::new()));
    order
}

fn adjust(order: OrderId, kind: AdjustmentKind) -> AdjustOrder {
    AdjustOrder { order, kind, note: None, expected: None, if_revision: None }
}

fn lose_dispute(player: &mut Player, order: OrderId) {
    let status = DisputeStatus::Lost;
    let amount = Money::new(500, Currency::EUR);
    player.ok(ObserveDispute {
        provider: Provider::Sandbox,
        payment: Some(PaymentId::of(order, 1)),
        payment_object: "pi_1".into(),
        dispute: Dispute {
            object: "du_1".into(),
            status,
            amount,
            reason: "general".into(),
            respond_by: None,
        },
    });
}
