//! A cart's life: filled, changed, placed, forgotten.

use crate::actor::{Actor, Caller};
use crate::cart::{
    AddItem, Cart, CartRecipients, ChangeItem, CreateCart, EraseCarts, ItemInputs, Outcome, RemoveItem,
    ReplaceItems, TrimCarts, queries,
};
use crate::codes::Code;
use crate::ids::{CartId, ClientId, CustomerId};
use crate::money::Currency;
use crate::order::testing::{Desk, fence, lines, sku};
use crate::order::{LineRequest, Recipient, Wanted};
use crate::private::Private;
use crate::version::ERASED_INPUT_CARTS_SINCE;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

pub(super) fn line(name: &str, quantity: u32) -> LineRequest {
    LineRequest { sku: sku(name), quantity, recipient: None, fields: Default::default() }
}

fn cart(outcome: crate::Outcome) -> (CartId, Cart) {
    match outcome {
        crate::Outcome::Cart(Outcome::Cart(id, cart)) => (id, cart),
        other => panic!("no cart: {other:?}"),
    }
}

pub(super) fn create(desk: &mut Desk, owner: Option<ClientId>) -> CartId {
    cart(desk.harness.ok(CreateCart { owner, currency: Currency::EUR, items: vec![line("TEA-1", 1)] })).0
}

#[test]
fn items_are_added_changed_and_removed_under_revisions() {
    let mut desk = Desk::new();
    let id = create(&mut desk, None);
    let caller = Caller::Shopper(None);
    let add = |revision, item| AddItem { cart: id, caller, revision, item };
    assert_eq!(desk.harness.refused(add(Some(2), line("TEA-1", 1))).code, Code::PreconditionFailed);
    let (_, found) = cart(desk.harness.ok(add(Some(1), line("TEA-1", 2))));
    assert_eq!((found.revision, found.items.len(), found.items[0].quantity), (2, 1, 3));
    let (_, found) = cart(desk.harness.ok(add(None, line("POT-1", 1))));
    let pot = found.items[1].id;
    let change = |quantity| ChangeItem { cart: id, caller, revision: None, item: pot, quantity };
    assert_eq!(desk.harness.refused(change(0)).code, Code::InvalidValue);
    assert_eq!(desk.harness.refused(change(10_001)).code, Code::InvalidValue);
    let (_, found) = cart(desk.harness.ok(change(5)));
    assert_eq!(found.items[1].quantity, 5);
    let items = vec![line("CUP-1", 1), line("POT-1", 1), line("CUP-1", 1)];
    let (_, found) = cart(desk.harness.ok(ReplaceItems { cart: id, caller, revision: None, items }));
    assert_eq!((found.items.len(), found.items[0].quantity, found.items[1].id), (2, 2, pot));
    let remove = || RemoveItem { cart: id, caller, revision: None, item: pot };
    desk.harness.ok(remove());
    assert_eq!(desk.harness.refused(remove()).code, Code::NotFound);
}

#[test]
fn bounds_and_strangers_are_refused() {
    let mut desk = Desk::new();
    let id = create(&mut desk, None);
    let caller = Caller::Shopper(None);
    let add = |item| AddItem { cart: id, caller, revision: None, item };
    assert_eq!(desk.harness.refused(add(line("NONE-1", 1))).code, Code::SkuNotSellable);
    assert_eq!(desk.harness.refused(add(line("TEA-1", 10_000))).code, Code::InvalidValue);
    assert_eq!(desk.harness.refused(add(line("TEA-1", 0))).code, Code::InvalidValue);
    let items = vec![line("TEA-1", 1); 501];
    let many = ReplaceItems { cart: id, caller, revision: None, items };
    assert_eq!(desk.harness.refused(many).code, Code::InvalidValue);
}

#[test]
fn carts_of_others_are_not_there() {
    let mut desk = Desk::new();
    let owner = ClientId([1; 16]);
    let id = create(&mut desk, Some(owner));
    let add = |caller| AddItem { cart: id, caller, revision: None, item: line("TEA-1", 1) };
    for caller in [Caller::Shopper(None), Caller::Shopper(Some(ClientId([2; 16])))] {
        assert_eq!(desk.harness.refused(add(caller)).code, Code::NotFound);
    }
    let mut place = lines(&[]);
    place.wanted = Wanted::Cart { cart: id, revision: None };
    assert_eq!(desk.harness.refused(place.clone()).code, Code::NotFound);
    place.owner = Some(owner);
    desk.place(place);
    assert_eq!(desk.harness.refused(add(Caller::Shopper(Some(owner)))).code, Code::Conflict);
}

#[test]
fn forgotten_carts_are_trimmed_and_placed_ones_sooner() {
    let mut desk = Desk::new();
    let old = create(&mut desk, None);
    let placed = create(&mut desk, None);
    let mut place = lines(&[]);
    place.wanted = Wanted::Cart { cart: placed, revision: Some(1) };
    desk.place(place);
    desk.harness.pass_millis(8 * DAY_MILLIS);
    let young = create(&mut desk, None);
    let trim = |desk: &mut Desk| match desk.harness.ok(TrimCarts { fence: fence(), after: None }) {
        crate::Outcome::Cart(Outcome::Trimmed { removed, next }) => (removed, next),
        other => panic!("{other:?}"),
    };
    assert_eq!(trim(&mut desk), (1, None));
    desk.harness.pass_millis(23 * DAY_MILLIS);
    assert_eq!(trim(&mut desk), (1, None));
    let left = |id| queries::get(&desk.harness.view(), id).unwrap().is_some();
    assert_eq!((left(old), left(placed), left(young)), (false, false, true));
}

#[test]
fn a_cart_remembers_the_customer_who_has_made_it() {
    let mut desk = Desk::new();
    desk.harness.active_version = 8;
    let customer = CustomerId([7; 16]);
    desk.harness.actor = Actor::Customer(customer);
    let own = create(&mut desk, None);
    desk.harness.actor = Actor::Guest;
    let other = create(&mut desk, None);
    let of = |desk: &Desk, id| queries::customer(&desk.harness.view(), id).unwrap();
    assert_eq!((of(&desk, own), of(&desk, other)), (Some(customer), None));
    desk.harness.pass_millis(40 * DAY_MILLIS);
    desk.harness.ok(TrimCarts { fence: fence(), after: None });
    assert_eq!(of(&desk, own), None);
}

#[test]
fn a_cart_with_inputs_and_no_checkout_is_erased_once_the_version_is_raised() {
    let mut desk = Desk::new();
    let id = create(&mut desk, None);
    let item = queries::get(&desk.harness.view(), id).unwrap().unwrap().items[0].id;
    let recipients = vec![(item, Private(Recipient::default()))];
    desk.write::<CartRecipients>(&id, &ItemInputs { recipients, ..ItemInputs::default() });
    for (version, stays) in [(ERASED_INPUT_CARTS_SINCE - 1, true), (ERASED_INPUT_CARTS_SINCE, false)] {
        desk.harness.active_version = version;
        desk.harness.ok(EraseCarts { carts: vec![id] });
        assert_eq!(queries::get(&desk.harness.view(), id).unwrap().is_some(), stays);
    }
}
