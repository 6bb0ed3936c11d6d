use shop::actor::Caller;
use shop::cart::ItemInputs;
use shop::catalog::LineFieldValues;
use shop::ids::{
    CartId, CartItemId, ClientId, CustomerId, FulfilmentId, LocationId, OrderId, PaymentId, ProductId,
    VariantId,
};
use shop::inventory::Allocation;
use shop::lease::Fence;
use shop::order::history::{OrderHistory, PastMessage, PastStep};
use shop::order::notes::{Note, Notes, Receipt, RestoreHold};
use shop::order::{
    CancelOptions, CancelOrder, CancelReason, CancelUnits, ClaimByPostalCode, ClaimOrder, CorrectFields,
    Corrected, DeliverFulfilment, Delivered, EmailResent, EraseOrders, Event, ExpireOrder, FulfilOrder,
    Fulfilment, Hold, IndexGuestOrders, Line, LineRequest, Order, OrderChanged, Outcome, Personal,
    PlaceOrder, Placed, Shipped, Status, Totals, Tracking, TrackingChanged, UnitsCanceled, Wanted,
};
use shop::payment::{CaptureMode, Choice, Provider};
use shop::user::Address;
use shop::{Currency, Money, Private, Timestamp};

use crate::payment::{attempt, refund};
use crate::{check, command, event, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const ORDER: OrderId = OrderId([1; 16]);

fn personal() -> Private<Personal> {
    let address = Address {
        name: "Ada".into(),
        line1: "1 Main St".into(),
        line2: None,
        city: "Berlin".into(),
        region: None,
        postal_code: Some("10115".into()),
        country: "DE".into(),
        phone: None,
        company: None,
        district: None,
    };
    Private(Personal {
        recipients: Default::default(),
        pickup_point: None,
        fields: None,
        email: "ada@example.com".into(),
        shipping_address: Some(address),
        billing_address: None,
        details: Default::default(),
        internal: Default::default(),
        phone: None,
    })
}

pub fn internal() -> shop::user::InternalDetails {
    serde_json::from_str(r#"{"tags": ["rush"], "metadata": {"erp": 7}}"#).expect("internal details")
}

fn draft() -> shop::order::drafts::DraftOrder {
    let agreement = r#"{
        "currency": "EUR",
        "lines": [
            {"sku": "TEA-1", "quantity": 2},
            {"title": "Engraving", "quantity": 1, "unit_price": {"amount": 500, "currency": "EUR"}, "needs_shipping": false, "tax_category": "exempt"}
        ],
        "discount": {"percent": "10", "title": "Regular"},
        "shipping_price": {"amount": 400, "currency": "EUR"}
    }"#;
    let content = shop::order::drafts::DraftContent {
        agreement: serde_json::from_str(agreement).expect("an agreement"),
        customer: Some(CustomerId(sixteen(3))),
        personal: personal(),
        checkout: Default::default(),
    };
    shop::order::drafts::DraftOrder { content, revision: 2, updated_at: AT }
}

fn tracking() -> Tracking {
    Tracking { carrier: "DHL".into(), number: "1".into(), url: Some("https://dhl.example/1".into()) }
}

/// Makes an order with a value in every field.
pub fn order(status: Status, hold: Hold) -> Order {
    Order {
        number: 1001,
        status,
        revision: 7,
        owner: Some(ClientId(sixteen(2))),
        customer: Some(CustomerId(sixteen(3))),
        cart: Some(CartId(sixteen(4))),
        currency: Currency::EUR,
        lines: vec![Line {
            sku: "TEA-1".parse().expect("a SKU"),
            product: ProductId(sixteen(5)),
            variant: VariantId(sixteen(6)),
            title: "Green tea".into(),
            options: "100 g".into(),
            quantity: 2,
            unit_price: 999,
            subtotal: 1998,
            discount: 1,
            tax: 2,
            total: 1999,
            allocations: vec![Allocation { location: LocationId(sixteen(7)), quantity: 2, shipped: 1 }],
            is_service: false,
            downloads: Vec::new(),
            gift_cards: None,
            ships_from: None,
        }],
        totals: Totals { subtotal: 1998, discount: 1, tax: 2, shipping: 3, total: 2002 },
        hold,
        cancel_wanted: true,
        cancel_reason: None,
        attempts: vec![attempt()],
        refunds: vec![refund()],
        fulfilments: vec![Fulfilment {
            lines: vec![(0, 1)],
            tracking: Some(tracking()),
            shipped_at: AT,
            delivered_at: Some(AT),
        }],
        history: vec![5, 70_000],
        created_at: AT,
        updated_at: AT,
        personal: Some(personal()),
        pricing: None,
        promotion_uses: Vec::new(),
        edits: Vec::new(),
        returns: Vec::new(),
        exchange_of: None,
        has_withdrawal: false,
        restore_hold: None,
        paid_lines: 0,
        is_confirmation_due: false,
        account: None,
        withdrawal_waived_at: None,
        location_evidence: None,
        labels: Vec::new(),
        guest_holds: Vec::new(),
        limited_products: Default::default(),
        is_claimed: false,
        link_generation: 0,
        adjustments: Vec::new(),
        ledger: Vec::new(),
        is_test_exchange: false,
    }
}

fn place(wanted: Wanted) -> PlaceOrder {
    PlaceOrder {
        wanted,
        owner: Some(ClientId(sixteen(2))),
        customer: Some(CustomerId(sixteen(3))),
        personal: personal(),
        expected_total: Some(Money::new(1998, Currency::EUR)),
        payment: Some(Choice {
            provider: Provider::Stripe,
            method: "pm_1".into(),
            capture: Some(CaptureMode::Manual),
        }),
        checkout: Default::default(),
    }
}

#[test]
fn orders() {
    let lines = vec![LineRequest {
        sku: "TEA-1".parse().expect("a SKU"),
        quantity: 2,
        recipient: None,
        fields: Default::default(),
    }];
    let told = || OrderChanged { order_id: ORDER, number: 1001 };
    let tell = |told| event(shop::Event::Order(told));
    let fulfilment_id = FulfilmentId::of(ORDER, 1);
    let placed = Placed {
        order_id: ORDER,
        number: 1001,
        total: Money::new(1998, Currency::EUR),
        lines: 1,
        customer_id: Some(CustomerId(sixteen(3))),
    };
    let from_cart = place(Wanted::Cart { cart: CartId(sixteen(4)), revision: Some(2) });
    let open = order(Status::Open, Hold::Committed);
    let reason = Some(CancelReason::Fraud);
    let receipt = Some(Receipt { payment: PaymentId::of(ORDER, 1), received_on: Some("2027-01-31".into()) });
    let note = Note {
        id: 2,
        author: shop::Actor::System,
        at: AT,
        text: Private("Ada".into()),
        receipt,
        is_hold: false,
    };
    let hold = Note { receipt: None, is_hold: true, ..note.clone() };
    let ended_downloads = vec![(1, shop::order::downloads::Access::Refunded)];
    let restore_hold = Some(Box::new(RestoreHold { ended_downloads }));
    let golden = vec![
        command(place(Wanted::Lines { currency: Currency::EUR, lines })),
        part("place from a cart", &shop::Command::from(from_cart)),
        command(CancelOrder { order: ORDER, caller: Caller::Staff }),
        command(FulfilOrder { tracking: Some(tracking()), ..FulfilOrder::new(ORDER, vec![(0, 1)]) }),
        command(DeliverFulfilment { fulfilment: fulfilment_id }),
        command(ExpireOrder { fence: Fence { queue: "payments".into(), epoch: 4 }, order: ORDER }),
        command(EraseOrders { orders: vec![ORDER] }),
        command(shop::order::UpdateDetails {
            order: OrderId(sixteen(1)),
            if_revision: 2,
            details: crate::pricing::example("/buyer"),
            internal: Default::default(),
        }),
        part(
            "order.update_details internal",
            &shop::order::UpdateDetails {
                order: ORDER,
                if_revision: 2,
                details: Default::default(),
                internal: Private(internal()),
            },
        ),
        part("order personal internal", &Personal { internal: internal(), ..personal().into_inner() }),
        command(CancelUnits { order: ORDER, lines: vec![(0, 300)] }),
        command(ClaimOrder { order: ORDER, customer: CustomerId(sixteen(6)), has_token: true }),
        command(IndexGuestOrders { fence: Fence { queue: "retention".into(), epoch: 4 }, orders: 150 }),
        command(ClaimByPostalCode {
            customer: CustomerId(sixteen(6)),
            orders: vec![ORDER],
            postal_code: Private("10115".into()),
        }),
        tell(Event::Placed(placed)),
        tell(Event::Confirmed(told())),
        tell(Event::CancelRequested(told())),
        tell(Event::Canceled(told())),
        tell(Event::Expired(told())),
        tell(Event::Completed(told())),
        tell(Event::Reopened(told())),
        tell(Event::Shipped(Shipped { order_id: ORDER, number: 1001, fulfilment_id, units: 3 })),
        tell(Event::Delivered(Delivered { order_id: ORDER, number: 1001, fulfilment_id })),
        tell(Event::Erased(told())),
        tell(Event::UnitsCanceled(UnitsCanceled { order_id: ORDER, number: 1001, units: 3 })),
        command(shop::order::EditOrder {
            order: ORDER,
            add: vec![LineRequest {
                sku: "TEA-1".parse().expect("a SKU"),
                quantity: 2,
                recipient: None,
                fields: Default::default(),
            }],
            remove: vec![(0, 1)],
            expected_total: Some(open.total()),
            if_revision: Some(7),
        }),
        tell(Event::Edited(shop::order::Edited {
            order_id: ORDER,
            number: 1001,
            edit: 1,
            added_units: 2,
            removed_units: 3,
            total: open.total(),
            due: open.total(),
        })),
        part(
            "edit",
            &shop::order::Edit {
                at: AT,
                added: 1..2,
                removed: vec![shop::payment::RefundedLine {
                    line: 0,
                    quantity: 1,
                    amount: 5,
                    is_removed: true,
                }],
                refunds: 2..3,
                paid: 4,
                written_off: 3,
            },
        ),
        part("outcome order", &shop::Outcome::Order(Outcome::Order(ORDER, open.clone()))),
        part("outcome claimed", &shop::Outcome::Order(Outcome::Claimed(vec![(ORDER, 1001, AT)]))),
        tell(Event::PaymentRequested(told())),
        tell(Event::PrepaymentRequested(told())),
        part("event of a prepaid order", &shop::Event::Order(Event::Prepaid(told()))),
        part(
            "outcome draft",
            &shop::Outcome::Order(Outcome::Draft { id: shop::ids::DraftId(sixteen(7)), revision: 2 }),
        ),
        value("DraftOrder", &draft()),
        command(CorrectFields { order: ORDER, line: Some(1), values: field_values(), if_revision: Some(2) }),
        value(
            "ItemInputs",
            &ItemInputs { fields: [(CartItemId(sixteen(5)), field_values())].into(), ..Default::default() },
        ),
        value("OrderId", &ORDER),
        value("Order open", &open),
        value("Order pending", &order(Status::PendingPayment, Hold::Active { expires_at: AT })),
        value("Order completed", &order(Status::Completed, Hold::Committed)),
        value("Order canceled", &order(Status::Canceled, Hold::Released)),
        value("Order expired", &order(Status::Expired, Hold::Expired)),
        tell(Event::CancelOptions(CancelOptions {
            order_id: ORDER,
            number: 1001,
            reason,
            notify: true,
            restock: false,
        })),
        tell(Event::Corrected(Corrected { order_id: ORDER, number: 1001, fields: vec!["email".into()] })),
        tell(Event::TrackingChanged(TrackingChanged {
            order_id: ORDER,
            number: 1001,
            fulfilment_id,
            notify: true,
        })),
        tell(Event::EmailResent(EmailResent { order_id: ORDER, number: 1001, original_seq: Some(5) })),
        tell(Event::Label(
            shop::label::Change::Tracked,
            shop::label::Changed {
                order_id: ORDER,
                number: 1001,
                label_id: shop::ids::LabelId::of(ORDER, 2),
                parcel_status: Some(shop::label::ParcelStatus::Delivered),
            },
        )),
        tell(Event::FulfilmentCanceled(Shipped { order_id: ORDER, number: 1001, fulfilment_id, units: 2 })),
        value("Order with a reason", &Order { cancel_reason: reason, ..open.clone() }),
        value("Order on hold", &Order { restore_hold, ..open.clone() }),
        value("Notes", &Notes { last_id: 3, notes: vec![note] }),
        value("Notes with a hold", &Notes { last_id: 3, notes: vec![hold] }),
        value("ViewQuery", &shop::views::ViewQuery("country=DE".into())),
        part("keys of statuses", &Status::ALL.map(Status::key)),
        part("payment id", &PaymentId::of(ORDER, 3)),
        value("OrderHistory", &history()),
        value("RetentionCursor", &shop::order::retention::RetentionCursor(ORDER)),
    ];
    check("order", golden);
}

fn history() -> OrderHistory {
    let confirmed = Event::Confirmed(OrderChanged { order_id: ORDER, number: 1001 });
    let step = PastStep {
        index: 300,
        at: AT,
        request: shop::ids::RequestId(sixteen(2)),
        actor: shop::Actor::Guest,
        events: vec![(70_000, shop::Event::Order(confirmed))],
    };
    let mail = PastMessage {
        seq: 70_000,
        kind: shop::email::Kind::Confirmed,
        created_at: AT,
        tries: 2,
        state: shop::email::State::Sent { at: AT },
    };
    let text = PastMessage {
        seq: 70_001,
        kind: shop::sms::Kind::Shipped(1),
        created_at: AT,
        tries: 1,
        state: shop::sms::State::Failed { at: AT, reason: "blocked".into() },
    };
    OrderHistory { steps: vec![step], mails: vec![mail], texts: vec![text], queued: vec![70_002] }
}

fn field_values() -> LineFieldValues {
    serde_json::from_str(r#"{"name": "Ada", "wrap": true}"#).expect("values")
}
