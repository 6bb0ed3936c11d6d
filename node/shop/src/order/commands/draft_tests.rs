//! Tests of draft orders, from their content to the orders that they become.

use crate::actor::Caller;
use crate::codes::Code;
use crate::ids::{DraftId, OrderId, PaymentId};
use crate::inventory::Levels;
use crate::money::{Currency, Money};
use crate::order::drafts::{self, DraftContent};
use crate::order::testing::{Desk, card, fence, lines, sku};
use crate::order::{
    self, Agreement, CancelOrder, CancelUnits, DeleteDraft, DraftDiscount, DraftLine, ExpireOrder,
    FulfilOrder, PlaceDraft, RequestPayment, SaveDraft, Settlement, Status,
};
use crate::outcome::Outcome;
use crate::payment::{CaptureMode, OpenAttempt, Operation, PaymentStatus};
use crate::user::{self, Address, CreateCustomer, EraseCustomer};
use crate::version::VERSIONS;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

fn euros(amount: i64) -> Option<Money> {
    Some(Money::new(amount, Currency::EUR))
}

/// Two teas at 8.00 instead of 9.99, and three engravings at 5.00, less 10 %, with 4.00 for shipping.
fn content() -> DraftContent {
    let tea = DraftLine {
        recipient: None,
        fields: Default::default(),
        sku: Some(sku("TEA-1")),
        quantity: 2,
        unit_price: euros(800),
        title: None,
        needs_shipping: None,
        tax_category: None,
    };
    let title = Some("Engraving".to_owned());
    let engraving = DraftLine { sku: None, quantity: 3, unit_price: euros(500), title, ..tea.clone() };
    let discount = Some(DraftDiscount { percent: "10".parse().ok(), amount: None, title: None });
    let mut personal = lines(&[]).personal;
    personal.0.shipping_address = Some(Address { country: "DE".into(), ..Address::default() });
    DraftContent {
        agreement: Agreement {
            replaced: None,
            overrides_quantity_rules: false,
            kept: Default::default(),
            currency: Currency::EUR,
            lines: vec![tea, engraving],
            discount,
            shipping_price: euros(400),
        },
        customer: None,
        personal,
        checkout: Default::default(),
    }
}

fn desk() -> Desk {
    let mut desk = Desk::new();
    desk.harness.active_version = VERSIONS.most;
    desk
}

fn save(desk: &mut Desk, content: DraftContent) -> DraftId {
    match desk.harness.ok(SaveDraft { id: None, if_revision: None, content: Box::new(content) }) {
        Outcome::Order(order::Outcome::Draft { id, .. }) => id,
        other => panic!("{other:?}"),
    }
}

fn placing(id: DraftId, settlement: Settlement) -> PlaceDraft {
    PlaceDraft {
        id,
        if_revision: 1,
        expected_total: euros(3_190),
        settlement,
        vat_check: None,
        outside_tax: None,
    }
}

fn place(desk: &mut Desk, settlement: Settlement) -> (DraftId, OrderId) {
    let id = save(desk, content());
    desk.harness.ok(placing(id, settlement));
    (id, drafts::order_of(&desk.harness.view(), id).unwrap().unwrap())
}

#[test]
fn a_draft_becomes_one_order_that_is_held_for_days() {
    let mut desk = desk();
    let (id, order) = place(&mut desk, Settlement::Link { days: 7, send_email: true });
    let placed = desk.order(order);
    assert_eq!((placed.totals.subtotal, placed.totals.discount, placed.totals.shipping), (3_100, 310, 400));
    let last_day = placed.created_at.plus_millis(7 * DAY_MILLIS).to_string();
    assert_eq!(placed.link_ends_at().unwrap().to_string(), format!("{}T23:59:59.999Z", &last_day[..10]));
    assert_eq!(desk.levels("TEA-1"), Levels::new(10, 2, 0));

    assert_eq!(desk.harness.refused(placing(id, Settlement::Paid)).code, Code::Conflict);
    assert_eq!(desk.harness.refused(DeleteDraft { id, if_revision: None }).code, Code::Conflict);
    desk.harness.ok(RequestPayment { order, days: 1, send_email: false });
    assert_eq!(desk.order(order).link_ends_at(), placed.link_ends_at());
    assert_eq!(desk.harness.refused(ExpireOrder { fence: fence(), order }).code, Code::Conflict);

    let choice = card(CaptureMode::Automatic);
    desk.harness.ok(OpenAttempt { order, caller: Caller::Shopper(None), choice });
    desk.send(PaymentId::of(order, 1), Operation::Authorize, 1);
    desk.see(PaymentId::of(order, 1), PaymentStatus::Captured);
    assert_eq!(desk.order(order).status, Status::Open);
    assert_eq!(
        desk.harness.refused(RequestPayment { order, days: 1, send_email: true }).code,
        Code::Conflict
    );
}

#[test]
fn custom_lines_are_shipped_and_canceled_without_stock() {
    let mut desk = desk();
    let (_, order) = place(&mut desk, Settlement::Paid);
    desk.harness.ok(CancelUnits { order, lines: vec![(1, 1)] });
    assert_eq!(desk.order(order).refunding(), 450);
    desk.harness.ok(FulfilOrder::new(order, vec![(0, 2)]));
    assert_eq!(desk.order(order).status, Status::Open);
    desk.harness.ok(FulfilOrder::new(order, Vec::new()));
    assert_eq!(desk.order(order).status, Status::Completed);

    let (_, later) = place(&mut desk, Settlement::Later { method: None });
    assert_eq!((desk.order(later).status, desk.order(later).is_paid()), (Status::Open, false));
    desk.harness.ok(CancelOrder { order: later, caller: Caller::Staff });
    assert_eq!(desk.levels("TEA-1"), Levels::new(8, 0, 0));
    assert_eq!(crate::inventory::queries::stock_of(&desk.harness.view(), &sku("-")).unwrap().len(), 0);
}

#[test]
fn a_draft_that_cannot_be_placed_stays() {
    let mut desk = desk();
    let mut refused = |change: fn(&mut DraftContent), settlement| {
        let mut content = content();
        change(&mut content);
        let id = save(&mut desk, content);
        let code = desk.harness.refused(placing(id, settlement)).code;
        assert!(drafts::open(&desk.harness.view(), id, Some(1)).is_ok());
        code
    };
    assert_eq!(refused(|content| content.personal.0.email.clear(), Settlement::Paid), Code::InvalidValue);
    assert_eq!(refused(|content| content.agreement.discount = None, Settlement::Paid), Code::TotalChanged);
    let sold_out = |content: &mut DraftContent| {
        let tea = &mut content.agreement.lines[0];
        tea.quantity = 16;
        tea.unit_price = euros(100);
    };
    assert_eq!(refused(sold_out, Settlement::Paid), Code::OutOfStock);
    assert_eq!(refused(|_| {}, Settlement::Link { days: 0, send_email: false }), Code::InvalidValue);
    assert_eq!(desk.levels("TEA-1"), Levels::new(10, 0, 0));
}

#[test]
fn erasing_a_customer_deletes_their_drafts() {
    let mut desk = desk();
    let personal = crate::private::Private(user::Personal {
        email: "ada@example.com".into(),
        name: None,
        phone: None,
        addresses: Vec::new(),
        details: Default::default(),
        terms: Default::default(),
        internal: Default::default(),
    });
    let outcome = desk.harness.ok(CreateCustomer { owner: None, personal });
    let Outcome::User(user::Outcome::Customer { id, .. }) = outcome else { panic!("{outcome:?}") };
    let own = DraftContent { customer: Some(id), ..content() };
    let kept = save(&mut desk, content());
    save(&mut desk, own.clone());
    desk.harness.ok(EraseCustomer { id, client: None, orders_after: None });
    let left = drafts::list(&desk.harness.view(), None, 10).unwrap().items;
    assert_eq!(Vec::from_iter(left.iter().map(|(id, _)| *id)), [kept]);
    let again = SaveDraft { id: None, if_revision: None, content: Box::new(own) };
    assert_eq!(desk.harness.refused(again).code, Code::NotFound);
}

#[test]
fn a_draft_with_a_buyer_is_old_after_a_period_and_a_year() {
    let mut desk = desk();
    let mut without_buyer = content();
    without_buyer.personal.0.email.clear();
    without_buyer.personal.0.shipping_address = None;
    for content in [content(), without_buyer] {
        desk.harness.ok(SaveDraft { id: None, if_revision: None, content: Box::new(content) });
    }
    for (period, days, expected) in
        [(None, 4_000, 0), (Some(90), 364, 0), (Some(90), 366, 1), (Some(730), 729, 0), (Some(730), 731, 1)]
    {
        desk.settings(|settings| settings.anonymize_unpaid_after_days = period);
        let now = desk.harness.now().plus_millis(days * DAY_MILLIS);
        let old = order::retention::old_drafts(&desk.harness.view(), now).unwrap();
        assert_eq!(old.len(), expected, "{period:?} after {days} days");
    }
}
