use super::*;
use crate::actor::Caller;
use crate::email::{Kind, Notification};
use crate::ids::{OrderId, WithdrawalId};
use crate::lease::Fence;
use crate::order::testing::{Desk, fence, lines};
use crate::order::{CancelUnits, EraseOrders, FulfilOrder, OpenLedgers, Status};
use crate::returns::{self, CancelReturn, RequestReturn, WantedLine};
use crate::{Code, Private, VERSIONS, outbox};

const DAY: u64 = model::DAY_MILLIS;

/// Returns a shop with the paid order 1001 of three teas and a pot, and the buyer's address.
fn shop() -> (Desk, OrderId, String) {
    let mut desk = Desk::new();
    desk.harness.active_version = VERSIONS.most;
    let order = desk.place(lines(&[("TEA-1", 3), ("POT-1", 1)]));
    desk.pay(order);
    let email = desk.order(order).personal.unwrap().0.email;
    (desk, order, email)
}

fn declare(desk: &mut Desk, contract: Contract, email: &str, lines: &[(u16, u32)]) -> WithdrawalId {
    let declaration =
        Private(Declaration { email: email.into(), lines: lines.to_vec(), ..Declaration::default() });
    match desk.harness.ok(DeclareWithdrawal { declaration, contract }) {
        crate::Outcome::Withdrawal(Outcome::Declared(id)) => id,
        other => panic!("{other:?}"),
    }
}

fn get(desk: &Desk, id: WithdrawalId) -> Withdrawal {
    queries::get(&desk.harness.view(), id).unwrap().unwrap()
}

fn ship(order: OrderId, lines: &[(u16, u32)]) -> FulfilOrder {
    FulfilOrder::new(order, lines.to_vec())
}

fn acknowledgements(desk: &Desk) -> usize {
    let due = outbox::due::<Notification>(&desk.harness.view(), desk.harness.now(), 999).unwrap();
    due.iter().filter(|(_, mail)| matches!(mail.kind, Kind::WithdrawalReceived(_))).count()
}

#[test]
fn number_and_address_hold_the_order_back_and_move_no_money() {
    let (mut desk, order, email) = shop();
    desk.harness.ok(ship(order, &[(0, 2)]));
    let id = declare(&mut desk, Contract::Number(Some(1001)), &email, &[]);
    let found = desk.order(order);
    assert_eq!((found.status, found.refunding(), acknowledgements(&desk)), (Status::Open, 0, 1));
    assert_eq!((found.returns[0].status, found.returns[0].units(0)), (returns::Status::Approved, 2));
    assert_eq!(unshipped(&get(&desk, id), &found), [(0, 1), (1, 1)]);
    for wanted in [&[][..], &[(1, 1)]] {
        assert_eq!(desk.harness.refused(ship(order, wanted)).code, Code::Conflict);
    }

    assert_eq!(found.payout_of_canceling(&[(0, 1), (1, 1)]).refunded(), 999 + 4500);
    desk.harness.ok(CancelWithdrawn { id });
    assert_eq!(desk.order(order).refunding(), 999 + 4500);
    assert_eq!(desk.harness.refused(CancelWithdrawn { id }).code, Code::Conflict);
    assert!(get(&desk, id).is_open(), "the return is still to arrive");
    desk.harness.ok(CancelReturn { id: get(&desk, id).returns[0], caller: Caller::Staff, message: None });
    assert_eq!(get(&desk, id).resolved.unwrap().resolution, Resolution::Settled);
}

#[test]
fn an_order_of_version_9_learns_of_its_withdrawal() {
    let mut desk = Desk::new();
    desk.harness.active_version = 9;
    let order = desk.place(lines(&[("TEA-1", 1)]));
    desk.pay(order);
    declare(&mut desk, Contract::Number(Some(1001)), "ada@example.com", &[]);
    assert!(!desk.order(order).has_withdrawal);
    desk.harness.active_version = 10;
    desk.harness.ok(OpenLedgers { fence: fence(), orders: 150 });
    assert!(desk.order(order).has_withdrawal);
}

#[test]
fn a_number_alone_changes_nothing_until_staff_accept() {
    let (mut desk, order, _) = shop();
    let before = desk.order(order);
    let id = declare(&mut desk, Contract::Number(Some(1001)), "other@example.com", &[]);
    assert_eq!((desk.order(order), get(&desk, id).order), (before, Some((order, Proof::Number))));
    assert_eq!(may_ship(&desk.harness.view(), order, &desk.order(order)).unwrap(), [3, 1]);
    assert_eq!(desk.harness.refused(CancelWithdrawn { id }).code, Code::Conflict);
    assert_eq!(
        desk.harness.refused(AcceptWithdrawal { id, order, lines: vec![(0, 4)] }).code,
        Code::InvalidValue
    );
    desk.harness.ok(AcceptWithdrawal { id, order, lines: vec![] });
    desk.harness.ok(CancelWithdrawn { id });
    assert_eq!((desk.order(order).status, get(&desk, id).is_open()), (Status::Canceled, false));
    desk.harness.ok(EraseOrders { orders: vec![order] });
    assert_eq!(get(&desk, id).declaration, None);
}

#[test]
fn the_rest_of_an_order_ships_and_any_cancellation_settles_the_withdrawn_units() {
    let (mut desk, order, email) = shop();
    let own = Contract::Order(order, Caller::Shopper(None));
    let tea = declare(&mut desk, own, &email, &[(0, 1)]);
    let pot = declare(&mut desk, own, &email, &[(1, 1)]);
    assert_eq!(desk.harness.refused(ship(order, &[(0, 2), (0, 1)])).code, Code::Conflict);
    desk.harness.ok(ship(order, &[(0, 1)]));
    desk.harness.ok(CancelUnits { order, lines: vec![(0, 1)] });
    assert!(!get(&desk, tea).is_open());
    desk.harness.ok(ShipWithdrawn { id: pot });
    let found = desk.order(order);
    assert_eq!((found.returns[0].units(1), found.returns[0].withdrawn_at), (1, Some(pot.created_at())));
    assert!(get(&desk, pot).is_open());
    desk.harness.ok(ship(order, &[]));
}

#[test]
fn a_late_withdrawal_waits_for_staff_and_then_includes_a_requested_return() {
    let (mut desk, order, email) = shop();
    desk.harness.ok(ship(order, &[]));
    let lines = vec![WantedLine { line: 1, quantity: 1, reason: None, note: None }];
    desk.harness.ok(RequestReturn { order, caller: Caller::Shopper(None), lines });
    desk.harness.pass_millis(23 * DAY);
    let id = declare(&mut desk, Contract::Number(Some(1001)), &email, &[]);
    assert_eq!((get(&desk, id).is_accepted, acknowledgements(&desk)), (false, 1));
    desk.harness.ok(AcceptWithdrawal { id, order, lines: vec![] });
    let states = Vec::from_iter(desk.order(order).returns.iter().map(|one| (one.status, one.withdrawn_at)));
    assert_eq!(states, [(returns::Status::Approved, Some(id.created_at())); 2]);
}

#[test]
fn signing_in_proves_only_the_accounts_address() {
    let (mut desk, ..) = shop();
    let eve = crate::user::commands::fixtures::create_customer(&mut desk.harness, None, "eve@example.com");
    desk.harness.actor = crate::Actor::Customer(eve);
    for (email, is_trusted) in [("eve@example.com", true), ("other@example.com", false)] {
        let id = declare(&mut desk, Contract::Number(None), email, &[]);
        assert_eq!(get(&desk, id).has_trusted_address, is_trusted);
    }
}

#[test]
fn strangers_get_few_emails_and_their_records_are_deleted_only_once_resolved() {
    let (mut desk, _, email) = shop();
    let unknown = Contract::Number(Some(7));
    let ids = Vec::from_iter((0..5).map(|_| declare(&mut desk, unknown, "victim@example.com", &[])));
    assert_eq!(acknowledgements(&desk), 3);
    for at in 0..30 {
        declare(&mut desk, unknown, &format!("{at}@example.com"), &[]);
    }
    assert_eq!(acknowledgements(&desk), 20);
    declare(&mut desk, Contract::Number(Some(1001)), &email, &[]);
    assert_eq!(acknowledgements(&desk), 21, "a buyer is acknowledged all the same");

    desk.harness.ok(ResolveWithdrawal { id: ids[0], resolution: Resolution::Dismissed, note: None });
    desk.harness.lease("retention");
    for (days, left) in [(179, 5), (2, 4)] {
        desk.harness.pass_millis(days * DAY);
        desk.harness.ok(TrimWithdrawals { fence: Fence { queue: "retention".into(), epoch: 1 } });
        let all = queries::list(&desk.harness.view(), None, 100).unwrap().items;
        let theirs = all.iter().filter(|(_, found)| queries::is_declared_by(found, "victim@example.com"));
        assert_eq!(theirs.count(), left);
    }
}

#[test]
fn a_business_waits_for_review_and_declining_ends_its_return() {
    let (mut desk, _, email) = shop();
    let mut place = lines(&[("TEA-1", 2)]);
    place.personal.0.details.company = Some("Tea Rooms Ltd".into());
    let order = desk.place(place);
    desk.pay(order);
    desk.harness.ok(ship(order, &[]));
    let id = declare(&mut desk, Contract::Number(Some(1002)), &email, &[]);
    assert_eq!(
        (get(&desk, id).is_accepted, desk.order(order).returns.len(), acknowledgements(&desk)),
        (false, 0, 1)
    );

    desk.harness.ok(AcceptWithdrawal { id, order, lines: Vec::new() });
    desk.harness.ok(ResolveWithdrawal { id, resolution: Resolution::Declined, note: None });
    let found = desk.order(order);
    assert_eq!((found.returns[0].status, found.has_withdrawal), (returns::Status::Rejected, false));
}

#[test]
fn declaring_again_does_not_undo_a_decline() {
    let (mut desk, _, email) = shop();
    for is_accepted in [true, false] {
        let id = declare(&mut desk, Contract::Number(Some(1001)), &email, &[]);
        assert_eq!(get(&desk, id).is_accepted, is_accepted);
        desk.harness.ok(ResolveWithdrawal { id, resolution: Resolution::Declined, note: None });
    }
}
