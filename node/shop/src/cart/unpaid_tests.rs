//! Of the orders of one cart, at most one keeps money.

use storage::{Read, Span};

use super::tests::{create, line};
use super::unpaid::without_holds;
use super::{
    AddItem, CartCheckouts, CartsByEmail, CheckoutInput, ResumeCart, SaveCheckout, TrimCarts, queries,
};
use crate::actor::Caller;
use crate::codes::Code;
use crate::ids::{CartId, OrderId, PaymentId};
use crate::inventory::CreateLocation;
use crate::inventory::queries::availability;
use crate::order::testing::{Desk, fence, hosted, lines, session, sku};
use crate::order::{EraseOrders, ExpireOrder, PlaceOrder, Status, Wanted};
use crate::payment::{CaptureMode, Operation, PaymentStatus, Source};
use crate::private::Private;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

fn place(cart: CartId) -> PlaceOrder {
    let payment = Some(hosted(CaptureMode::Automatic));
    PlaceOrder { wanted: Wanted::Cart { cart, revision: None }, payment, ..lines(&[]) }
}

fn see(desk: &mut Desk, order: OrderId, status: PaymentStatus) {
    desk.harness.ok(session(PaymentId::of(order, 1), status, 999, Source::Answer));
}

/// Returns a cart whose shopper has come back from the provider's page.
fn resumed() -> (Desk, CartId, OrderId) {
    let mut desk = Desk::new();
    desk.harness.active_version = 10;
    let cart = create(&mut desk, None);
    let order = desk.place(place(cart));
    desk.send(PaymentId::of(order, 1), Operation::Authorize, 1);
    see(&mut desk, order, PaymentStatus::RequiresAction);
    desk.harness.ok(ResumeCart { cart });
    (desk, cart, order)
}

#[test]
fn an_order_is_replaced_only_after_its_payment_has_ended_and_late_money_goes_back() {
    for status in [Status::Canceled, Status::Expired] {
        let (mut desk, cart, first) = resumed();
        assert_eq!(desk.harness.refused(place(cart)).code, Code::PaymentInProgress);
        see(&mut desk, first, PaymentStatus::Canceled);
        if status == Status::Expired {
            desk.harness.pass_millis(DAY_MILLIS);
            desk.harness.ok(ExpireOrder { fence: fence(), order: first });
        }
        desk.place(place(cart));
        see(&mut desk, first, PaymentStatus::Captured);
        let first = desk.order(first);
        let levels = desk.levels("TEA-1");
        assert_eq!((first.status, first.refunding(), levels.held, levels.committed), (status, 999, 1, 0));
    }
}

#[test]
fn a_payment_in_another_tab_leaves_only_what_was_added() {
    for status in [PaymentStatus::Captured, PaymentStatus::Processing] {
        let (mut desk, cart, first) = resumed();
        desk.harness.ok(AddItem {
            cart,
            caller: Caller::Shopper(None),
            revision: None,
            item: line("POT-1", 1),
        });
        see(&mut desk, first, status);
        assert_eq!(desk.harness.refused(place(cart)).code, Code::CartChanged);
        desk.harness.ok(ResumeCart { cart });
        let second = desk.place(place(cart));
        assert_eq!((desk.order(second).totals.total, desk.order(first).cancel_wanted), (4_500, false));
    }
}

#[test]
fn held_stock_is_available_to_its_own_cart_with_several_locations() {
    let (mut desk, cart, _) = resumed();
    desk.harness.ok(CreateLocation { name: "Second".into() });
    let view = desk.harness.view();
    let units =
        |cart| availability(&without_holds(&view, cart).unwrap(), &sku("TEA-1")).unwrap().unwrap().units;
    assert_eq!((units(Some(cart)), units(None)), (10, 9));
}

#[test]
fn the_input_goes_with_the_cart_and_with_its_order() {
    for is_erased in [false, true] {
        let (mut desk, cart, order) = resumed();
        for email in ["ada@example.org", "ada@example.com"] {
            let input = CheckoutInput { email: Some(email.into()), ..CheckoutInput::default() };
            desk.harness.ok(SaveCheckout { cart, input: Some(Private(input)), sealed_codes: None });
            assert_eq!(queries::of_person(&desk.harness.view(), &[], Some(email)).unwrap(), [cart]);
        }
        if is_erased {
            desk.harness.ok(EraseOrders { orders: vec![order] });
        } else {
            desk.harness.pass_millis(31 * DAY_MILLIS);
            desk.harness.ok(TrimCarts { fence: fence(), after: None });
        }
        let view = desk.harness.view();
        assert_eq!(view.scan::<CartCheckouts>(Span::all()).count(), 0);
        assert_eq!(view.scan::<CartsByEmail>(Span::all()).count(), 0);
    }
}
