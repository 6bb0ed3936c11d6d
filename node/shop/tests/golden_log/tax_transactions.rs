//! A tax provider's calculations become transactions and reversals from version 9 on, and its problems are stored.

use serde_json::{from_value, json};
use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::inventory::SetStock;
use shop::order::{CancelOrder, CancelUnits, PlaceOrder};
use shop::payment::{Choice, MarkPaid, Provider, RefundItems, RefundOrder};
use shop::pricing::tax::problems::TaxProblemKind;
use shop::pricing::tax::transactions::TaxCallError;
use shop::pricing::tax::{ExternalTax, TaxRequest, Taxable};
use shop::pricing::{Area, ReportTaxCall, ReportTaxProblem, SetShipping, SetTax};
use shop::settings::{Settings, UpdateSettings};
use shop::{Currency, Money};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, fence, fill, lines, order, placed, set_up};

/// Returns an order of three units at 10.99 with free shipping, a tax of 3.30, and a delivery fee.
fn calculated(fee: i64) -> PlaceOrder {
    let taxable = |amount, quantity| Taxable { amount, quantity, is_gross: false, category: None };
    let question = TaxRequest {
        currency: Currency::EUR,
        place: Area::place("DE", None, Some("10115")),
        lines: vec![taxable(3297, 3)],
        shipping: taxable(0, 1),
        is_delivered: true,
    };
    let tax = json!({"name": "VAT", "percent": "10", "area": "DE", "net": 3297, "amount": 330 + fee});
    let mut order = order(lines(&[("sencha-1", 3)]), None);
    order.payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    order.expected_total = Some(Money::new(3627 + fee, Currency::EUR));
    order.checkout.outside_tax = Some(ExternalTax {
        id: "taxcalc_1".into(),
        question: question.hash(),
        lines: vec![330],
        shipping: 0,
        taxes: vec![from_value(tax).expect("a tax")],
        shipping_excess: fee,
    });
    order
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.2.0".into() });
    let sku = "sencha-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    player.ok(UpdateSettings {
        if_revision: None,
        settings: Settings { manual_payments: true, ..Settings::default() },
    });
    let tax = json!({"home": "DE", "prices_include_tax": false, "provider": "outside_or_own"});
    player.ok(SetTax { table: from_value(tax).expect("a table") });
    let post = json!({"name": "post", "zone": ["*"], "price": {"amount": 0, "currency": "EUR"}});
    player.ok(SetShipping { table: from_value(json!({"methods": [post]})).expect("a table") });
    let fallback = PlaceOrder { expected_total: None, checkout: Default::default(), ..calculated(0) };
    let problem = ReportTaxProblem { kind: TaxProblemKind::ViesBlocked, detail: "IP_BLOCKED".into() };
    player.ok(fallback.clone());
    player.refused(problem.clone(), "level_too_low");
    let earlier = placed(Ok(player.ok(calculated(0))));

    player.ok(RaiseActiveVersion { to: 9, program: "0.3.0".into() });
    player.ok(MarkPaid { order: earlier });
    player.ok(fallback);
    player.ok(problem);
    let report =
        |order, number, failures, result| ReportTaxCall { fence: fence(), order, number, failures, result };
    let refusal = TaxCallError { detail: "status 400".into(), is_refusal: true, is_stored: true };
    let order = placed(Ok(player.ok(calculated(28))));
    player.ok(MarkPaid { order });
    player.ok(report(order, 0, 0, Err(refusal.clone())));
    player.ok(CancelUnits { order, lines: vec![(0, 1)] });
    player.ok(report(order, 0, 1, Ok("tax_1".into())));
    player.ok(report(order, 1, 0, Ok("tax_2".into())));
    player.ok(RefundOrder { order, amount: Some(500), items: Default::default() });
    player.ok(report(order, 2, 0, Ok("tax_3".into())));
    player.ok(RefundOrder { order, amount: None, items: RefundItems { lines: Vec::new(), shipping: 10 } });
    player.ok(CancelOrder { order, caller: Caller::Staff });

    let order = placed(Ok(player.ok(calculated(0))));
    player.ok(MarkPaid { order });
    player.ok(CancelOrder { order, caller: Caller::Staff });
    player.ok(report(order, 0, 0, Ok("tax_4".into())));
    player.ok(report(order, 1, 0, Ok("tax_5".into())));

    let order = placed(Ok(player.ok(calculated(0))));
    player.ok(MarkPaid { order });
    player.now_ms += 3 * DAY_MILLIS;
    player.ok(report(order, 0, 0, Err(refusal)));
    player.into_entries()
}
