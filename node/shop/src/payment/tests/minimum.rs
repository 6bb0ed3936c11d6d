//! What a gift card leaves for another provider to charge.

use crate::actor::Caller;
use crate::ids::OrderId;
use crate::order::PlaceOrder;
use crate::order::testing::{Desk, lines};
use crate::payment::gift_card::GiftCode;
use crate::payment::{Choice, CurrencyRule, IssueGiftCard, OpenAttempt, Provider, Rules};
use crate::providers::health::StripeSignal;
use crate::providers::{
    Account, Connection, ReportStripe, SetConnection, SetStripe, StripeAccount, StripeConnection,
};
use crate::{Currency, Money};

/// Each connection has a minimum, and is offered or not.
fn shop(version: u32, connections: &[(i64, bool)]) -> Desk {
    let mut desk = Desk::new();
    desk.harness.active_version = version;
    for &(minimum, is_offered) in connections {
        let account = Account { is_live: true, ..Account::default() };
        let mut connection =
            Connection::new(format!("from-{minimum}").parse().unwrap(), "extension", "Bank", account);
        let currencies = vec![CurrencyRule { currency: Currency::EUR, minimum, step: 1 }];
        connection.payments = Some(Rules { currencies, ..Rules::default() });
        connection.is_offered = is_offered;
        desk.harness.ok(SetConnection { if_revision: None, connection: Box::new(connection) });
    }
    desk
}

/// Pays an order of 19.98 with a gift card of 19.78. Returns the order, and what it has due.
fn place(desk: &mut Desk) -> (OrderId, i64) {
    let code = GiftCode { hash: "card".into(), ending: "WXYZ".into() };
    desk.harness.ok(IssueGiftCard { code, amount: Money::new(1_978, Currency::EUR), expires_at: None });
    let payment = Some(Choice { provider: Provider::GiftCard, method: "card".into(), capture: None });
    let order = desk.place(PlaceOrder { payment, ..lines(&[("TEA-1", 2)]) });
    (order, desk.order(order).due())
}

#[test]
fn the_only_provider_can_charge_the_rest_from_version_11() {
    for (version, expect) in [(10, (50, false)), (11, (100, true))] {
        let mut desk = shop(version, &[(100, true)]);
        let (order, due) = place(&mut desk);
        let choice = Choice { provider: Provider::Connected, method: "from-100".into(), capture: None };
        let paying = desk.harness.run(OpenAttempt { order, caller: Caller::Staff, choice });
        assert_eq!((due, paying.is_ok()), expect);
    }
}

#[test]
fn the_lowest_minimum_that_is_offered_for_the_order_counts() {
    let rest = |connections: &[(i64, bool)]| place(&mut shop(11, connections)).1;
    assert_eq!(rest(&[]), 50);
    assert_eq!(rest(&[(1, true)]), 50);
    assert_eq!(rest(&[(100, true), (1_000, true)]), 100);
    assert_eq!(rest(&[(100, false), (1_000, true)]), 1_000);
    assert_eq!(rest(&[(5_000, true)]), 50);
}

#[test]
fn a_shop_that_takes_cards_leaves_only_their_minimum() {
    let mut desk = shop(11, &[(1_000, true)]);
    let account = StripeAccount { id: "acct_1".into(), name: None, is_live: true };
    let connection = Some(StripeConnection {
        account,
        sealed_key: vec![1],
        sealed_webhook_secret: None,
        publishable_key: None,
    });
    desk.harness.ok(SetStripe { if_revision: 0, connection, is_overridden: false });
    assert_eq!(place(&mut desk).1, 50);

    for (days_since_webhook, rest) in [(29, 50), (31, 1_000)] {
        let mut desk = shop(11, &[(1_000, true)]);
        desk.harness.ok(ReportStripe { signal: StripeSignal::Event });
        desk.harness.pass_millis(days_since_webhook * 24 * 3_600_000);
        assert_eq!(place(&mut desk).1, rest);
    }
}
