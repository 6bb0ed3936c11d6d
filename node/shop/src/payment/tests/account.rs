//! An order for the tests of its balance: books at 107.00 (7 %), lamps at 119.00 and mugs at 20.00 (19 %), and shipping at 4.90.

use crate::ids::{OrderId, PaymentId, RefundId};
use crate::invoice::IssueOn;
use crate::invoice::tests::{buy, german_tax, sell, shop, to_berlin};
use crate::order::testing::{Desk, dashboard_refund};
use crate::order::{self, AdjustOrder, AdjustmentKind, ExemptionProof, Order};
use crate::payment::gift_card::GiftCode;
use crate::payment::{
    ClassifyRefund, Dispute, DisputeStatus, ObserveDispute, Provider, RefundClass, RefundOrigin,
    RefundReport, RefundState, Report, Source,
};
use crate::returns::{
    CreateReturn, Exchange, Handling, NewGiftCard, Plan, Receipt, ReturnRefund, WantedLine,
};
use crate::{Currency, Money, Rejection, VERSIONS};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    Card,
    GiftCard,
    /// For a mug.
    Exchange,
}

pub struct Bought {
    pub desk: Desk,
    pub id: OrderId,
}

impl Bought {
    pub fn new(lines: &[(&str, u32)]) -> Self {
        Self::at_version(VERSIONS.most, lines)
    }

    pub fn at_version(version: u32, lines: &[(&str, u32)]) -> Self {
        let mut desk = shop(IssueOn::Payment, german_tax(true));
        desk.harness.active_version = version;
        for (name, price, category) in
            [("BOOK", 10_700, Some("reduced")), ("LAMP", 11_900, None), ("CUP", 2_000, None)]
        {
            sell(&mut desk, name, price, category);
        }
        let id = buy(&mut desk, to_berlin(lines));
        Self { desk, id }
    }

    pub fn ship(mut self, lines: &[(u16, u32)]) -> Self {
        crate::invoice::tests::ship(&mut self.desk, self.id, lines);
        self
    }

    pub fn order(&self) -> Order {
        self.desk.order(self.id)
    }

    pub fn payment(&self) -> PaymentId {
        PaymentId::of(self.id, 1)
    }

    /// Reports a refund from the dashboard, twice.
    pub fn hear(&mut self, amount: i64) -> RefundId {
        let id = RefundId::of(self.id, self.order().refunds.len() as u8 + 1);
        self.report(&dashboard_refund(self.payment(), &format!("re_{}", id.ordinal()), amount));
        id
    }

    pub fn report(&mut self, report: &RefundReport) {
        for _ in 0..2 {
            self.desk.observe(Report::Refund(report.clone()), Source::Webhook);
        }
    }

    pub fn answer(&mut self, refund: RefundId, class: RefundClass) {
        self.desk.harness.ok(ClassifyRefund { refund, class });
    }

    pub fn dispute(&mut self, amount: i64, status: DisputeStatus) {
        let payment = self.payment();
        let amount = Money::new(amount, Currency::EUR);
        let dispute =
            Dispute { object: "dp_1".into(), status, amount, reason: "general".into(), respond_by: None };
        let payment_object = format!("obj_{payment}");
        self.desk.harness.ok(ObserveDispute {
            provider: Provider::Sandbox,
            payment: Some(payment),
            payment_object,
            dispute,
        });
    }

    /// Takes back one unit of a line, and returns the preview that it was entered with.
    pub fn take_back(&mut self, line: u16, way: Way) -> Result<Plan, Rejection> {
        let order = self.order();
        let exchange = (way == Way::Exchange).then(|| Exchange {
            lines: vec![serde_json::from_value(serde_json::json!({"sku": "MUG", "quantity": 1})).unwrap()],
            shipping: 0,
            settlement: order::Settlement::Link { days: 7, send_email: false },
            expected_total: None,
            vat_check: None,
            outside_tax: None,
        });
        let mut command = CreateReturn {
            order: self.id,
            lines: vec![WantedLine { line, quantity: 1, reason: None, note: None }],
            receipt: Some(Receipt { lines: Vec::new(), restock: true, location: None }),
            refund: Some(ReturnRefund { exchange, ..ReturnRefund::default() }),
            message: None,
        };
        let harness = &mut self.desk.harness;
        let plan = Handling::Create(command.clone()).plan(&order, 0, harness.now(), harness.active_version);
        if let (Ok(plan), Some(refund), Way::GiftCard) = (&plan, &mut command.refund, way) {
            let code = GiftCode { hash: format!("{:064}", order.returns.len()), ending: "WXYZ".into() };
            refund.gift_card = Some(NewGiftCard { code, amount: plan.refund(), mail: None });
        }
        harness.run(command)?;
        Ok(plan.unwrap())
    }

    pub fn adjustment(&self, kind: AdjustmentKind) -> AdjustOrder {
        AdjustOrder { order: self.id, kind, note: None, expected: None, if_revision: None }
    }

    pub fn tax_correction(&self) -> AdjustOrder {
        self.adjustment(AdjustmentKind::TaxCorrection(ExemptionProof::Certificate))
    }

    /// Returns the minor units that the shop itself has given back, or is about to.
    pub fn given_back(&self) -> i64 {
        let refunds = self.order().refunds.into_iter();
        let own = refunds.filter(|it| it.origin != RefundOrigin::Provider && it.state != RefundState::Failed);
        own.map(|refund| refund.amount).sum()
    }

    /// Returns what the order's invoices and credit notes add up to.
    pub fn invoiced(&self) -> i64 {
        self.desk.documents(self.id).iter().map(|it| it.kind.sign() * it.total().amount).sum()
    }
}
