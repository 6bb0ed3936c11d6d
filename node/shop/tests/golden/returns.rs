use shop::ids::{GiftCardId, OrderId, ReturnId};
use shop::order::{Hold, Status as OrderStatus};
use shop::payment::{Destination, Purpose, RefundedLine};
use shop::returns::texts::Texts;
use shop::returns::{
    Changed, Event, Line, Origin, Outcome, Reason, Return, ReturnSettings, Settlement, Status, StoredSettings,
};
use shop::{Private, Timestamp};

use crate::order::order;
use crate::{check, event, part, sixteen, value};

#[test]
fn returns() {
    let id = ReturnId::of(OrderId(sixteen(1)), 2);
    let at = Timestamp::from_millis(70_000);
    let card = GiftCardId(sixteen(2));
    let new = OrderId(sixteen(3));
    let lines = vec![RefundedLine { line: 1, quantity: 2, amount: 300, is_removed: false }];
    let mut returned = order(OrderStatus::Completed, Hold::Committed);
    returned.exchange_of = Some(id);
    returned.returns.push(Return {
        status: Status::Closed,
        origin: Origin::Withdrawal,
        lines: vec![Line { line: 1, quantity: 4, reason: Some(Reason::Other), received: 3, restocked: 2 }],
        withdrawn_at: Some(at),
        created_at: at,
        updated_at: at,
        received_at: Some(at),
        earlier_refunds: 1,
        settlement: Some(Settlement {
            at,
            credit: Purpose { lines, ..Purpose::default() },
            refunds: 1..3,
            deduction: 50,
            gift_card: Some(card),
            exchange: Some(new),
            withheld: Purpose::default(),
        }),
    });
    let texts = Texts {
        notes: vec![(1, Private("Cracked".into()))],
        messages: vec![(Status::Approved, Private("Sorry".into()))],
    };
    let settings = ReturnSettings {
        window_days: 300,
        address: Some("Dock 1".into()),
        instructions: Some("Pack it".into()),
    };
    let changed = Changed {
        return_id: id,
        order_number: 1001,
        status: Status::Canceled,
        is_withdrawal: true,
        is_passing: false,
    };
    let mut withdrawn = shop::order::Order { has_withdrawal: true, ..returned.clone() };
    if let Some(settlement) = &mut withdrawn.returns[0].settlement {
        settlement.withheld.shipping = 490;
    }
    let golden = vec![
        value("Texts", &texts),
        value("StoredSettings", &StoredSettings { settings, revision: 300 }),
        part("outcome return", &shop::Outcome::Return(Outcome::Return(id, returned))),
        part("refund destinations", &[Destination::GiftCard(card), Destination::Order(new)]),
        part("outcome return of a withdrawn order", &shop::Outcome::Return(Outcome::Return(id, withdrawn))),
        part("refund origin exchange", &shop::payment::RefundOrigin::Exchange),
        part("return statuses", &Status::ALL),
        part("return reasons", &Reason::ALL),
        event(shop::Event::Return(Event::Changed(changed))),
        event(shop::Event::Return(Event::SettingsUpdated { revision: 300 })),
    ];
    check("returns", golden);
}
