use shop::email::Kind;
use shop::ids::{OrderId, ReturnId, WithdrawalId};
use shop::withdrawal::{
    Changed, Declaration, Event, OfOrder, Outcome, Proof, Resolution, Resolved, Withdrawal,
};
use shop::{Private, Timestamp, returns};

use crate::{check, event, part, sixteen, value};

#[test]
fn withdrawal() {
    let id = WithdrawalId(sixteen(1));
    let order = OrderId(sixteen(2));
    let changed = || Changed {
        withdrawal_id: id,
        order_id: Some(order),
        proof: Some(Proof::Email),
        resolution: Some(Resolution::Declined),
    };
    let declaration = Declaration {
        name: "Ada".into(),
        email: "ada@example.com".into(),
        contract: "#1001".into(),
        items: Some("The pot".into()),
        lines: vec![(1, 2)],
        language: Some("de".into()),
    };
    let at = Timestamp::from_millis(70_000);
    let note = Some(Private("Twice".into()));
    let record = Withdrawal {
        declaration: Some(Private(declaration)),
        order: Some((order, Proof::Staff)),
        is_accepted: true,
        keeps: vec![(0, 3)],
        returns: vec![ReturnId::of(order, 1)],
        is_acknowledged: false,
        has_trusted_address: false,
        resolved: Some(Resolved { at, resolution: Resolution::Dismissed, note }),
    };
    let mut golden = vec![
        value("Withdrawal", &record),
        value("OfOrder", &OfOrder(vec![id])),
        part("outcome withdrawal declared", &shop::Outcome::Withdrawal(Outcome::Declared(id))),
        part("notification kind withdrawal_received", &Kind::WithdrawalReceived(id)),
        part("notification kind new_withdrawal", &Kind::NewWithdrawal(id, 70_001)),
        part("notification kind return_closed", &Kind::Return(2, returns::Status::Closed)),
        part("notification kind new_return", &Kind::NewReturn(2, 70_001)),
    ];
    let events = [Event::Declared(changed()), Event::Accepted(changed()), Event::Resolved(changed())];
    golden.extend(events.map(|found| event(shop::Event::Withdrawal(found))));
    check("withdrawal", golden);
}
