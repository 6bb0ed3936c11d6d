//! A shop for the tests of orders and payments.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::new_without_default,
    reason = "test support"
)]

use storage::{Read, Scope};

use crate::catalog::commands::fixtures::tea;
use crate::catalog::{Backorder, CreateProduct, Sku};
use crate::ids::{LocationId, OrderId, PaymentId};
use crate::inventory::{self, CreateLocation, Levels, SetStock, Stock};
use crate::lease::{AcquireLease, Fence};
use crate::money::{Currency, Money};
use crate::order::{self, LineRequest, Order, Orders, Personal, PlaceOrder, Wanted};
use crate::outcome::Outcome;
use crate::payment::{
    self, Call, CaptureMode, Choice, MarkSending, NextAction, Observe, Operation, PaymentReport,
    PaymentStatus, Provider, RefundReport, RefundStatus, Report, ReportRefused, Source,
};
use crate::private::Private;
use crate::rejection::Rejection;
use crate::settings::{Settings, UpdateSettings};
use crate::testing::{Harness, STORE};

/// The queue whose lease the test's worker holds.
pub const QUEUE: &str = "payments";

/// A bench with a catalogue and stock: 10 of `TEA-1` at 9.99 EUR, 10 of `POT-1` at 45.00 EUR, none of `CUP-1`, which
/// takes backorders, at 5.00 EUR.
pub struct Desk {
    pub harness: Harness,
    pub location: LocationId,
}

impl Desk {
    pub fn new() -> Self {
        let mut harness = Harness::new();
        harness.ok(AcquireLease { queue: QUEUE.into(), holder: 1 });
        let outcome = harness.ok(CreateLocation { name: "Main".into() });
        let Outcome::Inventory(inventory::Outcome::LocationCreated(location)) = outcome else {
            panic!("no location: {outcome:?}")
        };
        let mut desk = Self { harness, location: location.id };
        desk.sell("TEA-1", 999, 10, Backorder::Refuse);
        desk.sell("POT-1", 4500, 10, Backorder::Refuse);
        desk.sell("CUP-1", 500, 0, Backorder::Allow);
        desk
    }

    /// Publishes a product with this SKU, and sets its stock.
    pub fn sell(&mut self, name: &str, price: i64, on_hand: i64, backorder: Backorder) {
        let mut content = tea(&name.to_ascii_lowercase(), name);
        content.variants[0].prices = vec![Money::new(price, Currency::EUR)];
        content.variants[0].backorder = backorder;
        self.harness.ok(CreateProduct { content });
        self.harness.ok(SetStock { sku: sku(name), location: None, on_hand, if_on_hand: None });
    }

    /// Changes the SKU of a product's only variant.
    pub fn rename(&mut self, old: &str, new: &str) {
        let id = crate::catalog::sku(&self.harness.view(), &sku(old)).unwrap().unwrap().product;
        let product = crate::catalog::product(&self.harness.view(), id).unwrap().unwrap();
        let mut content = product.content();
        content.variants[0].sku = sku(new);
        let replaces = Some((id, product.revision));
        let renamed = vec![(sku(old), sku(new))];
        self.harness.ok(crate::catalog::SaveProduct {
            replaces,
            content,
            stock: Vec::new(),
            renamed,
            unchanged: Vec::new(),
        });
    }

    /// Writes a record directly, without a command.
    pub fn write<T: storage::Table>(&mut self, key: &T::Key, value: &T::Value) {
        let mut tx = self.harness.store.begin();
        tx.set_scope(Scope(STORE));
        tx.put::<T>(key, value).unwrap();
        self.harness.store.commit(tx).unwrap();
    }

    pub fn settings(&mut self, change: impl FnOnce(&mut Settings)) {
        let mut settings = Settings::default();
        change(&mut settings);
        self.harness.ok(UpdateSettings { if_revision: None, settings });
    }

    pub fn try_place(&mut self, command: PlaceOrder) -> Result<OrderId, Rejection> {
        match self.harness.run(command)? {
            Outcome::Order(order::Outcome::Order(id, _)) => Ok(id),
            other => panic!("no order: {other:?}"),
        }
    }

    pub fn place(&mut self, command: PlaceOrder) -> OrderId {
        self.try_place(command).unwrap()
    }

    pub fn order(&self, id: OrderId) -> Order {
        self.harness.view().get::<Orders>(&id).unwrap().unwrap()
    }

    /// Returns the levels at the only location.
    pub fn levels(&self, name: &str) -> Levels {
        self.harness.view().get::<Stock>(&(sku(name), self.location)).unwrap().unwrap_or_default().levels
    }

    /// Commits that a call is about to be made.
    pub fn send(&mut self, payment: PaymentId, operation: Operation, sequence: u16) {
        self.harness.ok(MarkSending { fence: fence(), call: Call { payment, operation, sequence } });
    }

    /// Reports the sandbox's response about a payment.
    pub fn see(&mut self, payment: PaymentId, status: PaymentStatus) -> payment::Outcome {
        self.see_by(payment, status, Source::Answer)
    }

    pub fn see_by(&mut self, payment: PaymentId, status: PaymentStatus, source: Source) -> payment::Outcome {
        let order = self.order(payment.order());
        let amount = payment::queries::attempt(&order, payment).unwrap().amount;
        self.observe(report(payment, status, amount), source)
    }

    pub fn observe(&mut self, report: Report, source: Source) -> payment::Outcome {
        let fence = (source != Source::Webhook).then(fence);
        match self.harness.ok(Observe { fence, provider: Provider::Sandbox, source, report }) {
            Outcome::Payment(outcome) => outcome,
            other => panic!("no payment: {other:?}"),
        }
    }

    /// Makes the sandbox's report about a payment of the whole amount.
    pub fn payment_report(&self, payment: PaymentId, status: PaymentStatus) -> PaymentReport {
        let order = self.order(payment.order());
        let amount = payment::queries::attempt(&order, payment).unwrap().amount;
        match report(payment, status, amount) {
            Report::Payment(report) => report,
            Report::Refund(_) => unreachable!(),
        }
    }

    /// Reports that the sandbox rejected a call.
    pub fn refuse(&mut self, payment: PaymentId, operation: Operation, sequence: u16) {
        let call = Call { payment, operation, sequence };
        self.harness.ok(ReportRefused { fence: fence(), call, code: "refused".into() });
    }

    /// Sends the order's first payment, and reports it captured.
    pub fn pay(&mut self, order: OrderId) {
        let payment = PaymentId::of(order, 1);
        self.send(payment, Operation::Authorize, 1);
        self.see(payment, PaymentStatus::Captured);
    }
}

pub fn sku(name: &str) -> Sku {
    name.parse().unwrap()
}

pub fn fence() -> Fence {
    Fence { queue: QUEUE.into(), epoch: 1 }
}

/// Makes a guest's order of these SKUs and quantities, paid by a card in the sandbox.
pub fn lines(wanted: &[(&str, u32)]) -> PlaceOrder {
    let line = |(name, quantity): &(&str, u32)| LineRequest {
        sku: sku(name),
        quantity: *quantity,
        recipient: None,
        fields: Default::default(),
    };
    PlaceOrder {
        wanted: Wanted::Lines { currency: Currency::EUR, lines: wanted.iter().map(line).collect() },
        owner: None,
        customer: None,
        personal: Private(Personal {
            recipients: Default::default(),
            pickup_point: None,
            fields: None,
            email: "ada@example.com".into(),
            shipping_address: None,
            billing_address: None,
            details: Default::default(),
            internal: Default::default(),
            phone: None,
        }),
        expected_total: None,
        payment: Some(card(CaptureMode::Automatic)),
        checkout: Default::default(),
    }
}

/// Makes an edit that adds these SKUs and quantities, and removes units of these lines.
pub fn edit(order: OrderId, add: &[(&str, u32)], remove: &[(u16, u32)]) -> order::EditOrder {
    let add = add
        .iter()
        .map(|(name, quantity)| LineRequest {
            sku: sku(name),
            quantity: *quantity,
            recipient: None,
            fields: Default::default(),
        })
        .collect();
    order::EditOrder { order, add, remove: remove.to_vec(), expected_total: None, if_revision: None }
}

/// Makes a refund of units of these lines.
pub fn refund(order: OrderId, shipped: &[(u16, u32)], unshipped: &[(u16, u32)]) -> payment::IssueRefund {
    let items = payment::RefundItems { lines: shipped.to_vec(), shipping: 0 };
    payment::IssueRefund {
        refund: payment::RefundOrder { order, amount: None, items },
        unshipped: unshipped.to_vec(),
        restock: None,
        reason: None,
        expected: None,
        if_revision: None,
    }
}

pub fn card(capture: CaptureMode) -> Choice {
    Choice { provider: Provider::Sandbox, method: "card_ok".into(), capture: Some(capture) }
}

/// Makes the sandbox's report about a payment. The sandbox's id for it is `obj_` and the payment's id.
pub fn report(payment: PaymentId, status: PaymentStatus, amount: i64) -> Report {
    let authorized = matches!(status, PaymentStatus::Authorized | PaymentStatus::Captured);
    Report::Payment(PaymentReport {
        payment: Some(payment),
        object: format!("obj_{payment}"),
        status,
        amount: Money::new(amount, Currency::EUR),
        authorized: if authorized { amount } else { 0 },
        captured: if status == PaymentStatus::Captured { amount } else { 0 },
        next_action: (status == PaymentStatus::RequiresAction)
            .then(|| NextAction::Redirect { url: Private("https://bank.example/3ds".into()) }),
        failure: (status == PaymentStatus::Declined).then(|| "card_declined".into()),
        capture_before: None,
        card_country: None,
        is_test: false,
    })
}

pub fn hosted(capture: CaptureMode) -> Choice {
    Choice { method: payment::HOSTED_METHOD.into(), ..card(capture) }
}

/// Makes the sandbox's report about a session. Its id is `cs_` and the payment's id.
pub fn session(
    payment: PaymentId,
    status: PaymentStatus,
    amount: i64,
    source: Source,
) -> payment::ObserveSession {
    let session = format!("cs_{payment}");
    let Report::Payment(mut report) = report(payment, status, amount) else { unreachable!() };
    if matches!(status, PaymentStatus::RequiresAction | PaymentStatus::Canceled) {
        report.object = session.clone();
    }
    payment::ObserveSession { fence: None, provider: Provider::Sandbox, source, session, report }
}

/// Makes the sandbox's report about a refund.
pub fn refund_report(refund: crate::ids::RefundId, status: RefundStatus, amount: i64) -> Report {
    Report::Refund(RefundReport {
        payment: None,
        refund: Some(refund),
        object: format!("obj_{refund}"),
        status,
        amount: Money::new(amount, Currency::EUR),
        failure: (status == RefundStatus::Failed).then(|| "expired_card".into()),
    })
}

/// Returns the report of a refund from the provider's dashboard.
pub fn dashboard_refund(payment: PaymentId, object: &str, amount: i64) -> RefundReport {
    RefundReport {
        refund: None,
        object: object.to_owned(),
        status: RefundStatus::Succeeded,
        amount: Money::new(amount, Currency::EUR),
        failure: None,
        payment: Some((payment, format!("obj_{payment}"))),
    }
}
