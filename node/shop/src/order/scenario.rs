//! Seeded shops that mix the product rules with promotions, and the steps of an order in them.
//!
//! It only makes commands, so tests of pages and emails can apply them too.

#![allow(clippy::unwrap_used, reason = "test support")]

#[cfg(test)]
mod oracles;
pub mod products;

use serde_json::json;
use sha2::{Digest, Sha256};

use self::products::{SKUS, eur, line, of};
use crate::catalog::commands::fixtures::upload_file;
use crate::ids::{CustomerId, OrderId};
use crate::invoice::testing::address;
use crate::order::testing::{edit, lines, refund, sku};
use crate::order::{
    CancelUnits, EditOrder, FulfilOrder, LineRequest, Order, PlaceOrder, RecordPayment, Settlement, Wanted,
};
use crate::payment::{Choice, IssueRefund, Provider};
use crate::pricing::{PutPromotion, SetPrices, SetShipping, SetTax};
use crate::returns::{CreateReturn, Exchange, Receipt, ReturnRefund, WantedLine};
use crate::settings::{Settings, UpdateSettings};
use crate::{Command, Currency, Private};

pub struct Scenario {
    state: [u8; 32],
    codes: Vec<String>,
}

#[derive(Debug, Clone)]
pub enum Step {
    Edit(EditOrder),
    Cancel(CancelUnits),
    Refund(IssueRefund),
    Pay(RecordPayment),
    Ship(FulfilOrder),
    Return(CreateReturn),
    Exchange(CreateReturn),
    /// A sale begins or ends.
    Reprice(SetPrices),
}

impl Scenario {
    pub fn new(seed: u64) -> Self {
        Self { state: Sha256::digest(seed.to_le_bytes()).into(), codes: Vec::new() }
    }

    /// Returns the commands that fill a new shop with a location. The last one creates the buyer.
    pub fn setup(&mut self) -> Vec<Command> {
        let offline_methods = of(json!([{"id": "invoice", "kind": "invoice", "title": "Invoice"}]));
        let settings = Settings { manual_payments: true, offline_methods, ..Settings::default() };
        let tax = json!({"home": "DE", "prices_include_tax": self.one_in(2), "rates": [
            {"area": "DE", "name": "VAT", "percent": "19"},
            {"area": "DE", "name": "VAT", "percent": "7", "category": "reduced"},
        ]});
        let shipping =
            json!({"methods": [{"name": "post", "title": "Post", "zone": ["DE"], "price": eur(490)}]});
        let mut commands = vec![
            UpdateSettings { if_revision: None, settings }.into(),
            SetTax { table: of(tax) }.into(),
            SetShipping { table: of(shipping) }.into(),
        ];
        commands.extend(upload_file("guide").into_iter().map(Command::Catalog));
        commands.extend(products::all().map(Command::from));
        commands.push(self.sale().into());
        for mut promotion in products::promotions() {
            if self.one_in(3) {
                promotion.combines_with.retain(|_| !self.one_in(4));
                self.codes.extend(promotion.code.clone());
                // The order is rejected if its code has nothing to reduce.
                promotion.not_on_reduced = promotion.code.is_none() && self.one_in(5);
                commands.push(PutPromotion { promotion }.into());
            }
        }
        commands.push(products::buyer(self.one_in(2)).into());
        commands
    }

    /// Returns an order on invoice that the shop accepts.
    pub fn order(&mut self, customer: CustomerId) -> PlaceOrder {
        let mut wanted = Vec::new();
        for _ in 0..=self.below(3) {
            let name = self.pick(&SKUS);
            wanted.push(self.line(name));
        }
        wanted.extend(self.one_in(5).then(|| line("GUIDE", 1, &[])));
        let mut order = on_invoice(customer, wanted);
        order.checkout.codes.clone_from(&self.codes);
        order
    }

    /// Returns a step that suits the order. The shop may still reject it.
    pub fn step(&mut self, id: OrderId, order: &Order) -> Step {
        let position = self.below(order.lines.len() as u32) as u16;
        let sold = &order.lines[usize::from(position)];
        let unshipped = self.some_of(position, sold.outstanding());
        let shipped = self.some_of(position, sold.shipped().saturating_sub(order.refunded_units(position)));
        let related =
            Vec::from_iter(SKUS.into_iter().filter(|name| sold.sku.as_str().starts_with(&name[..3])));
        let name = if self.one_in(4) { self.pick(&SKUS) } else { self.pick(&related) };
        let mut new = self.line(name);
        if let Some((_, units)) = shipped.or(unshipped).filter(|_| self.one_in(2)) {
            new.quantity = units;
        }
        match (self.below(12), shipped, unshipped) {
            (0, ..) => Step::Reprice(self.sale()),
            (1 | 2, ..) if order.due() > 0 => Step::Pay(self.payment(id, order)),
            (1 | 2 | 9, _, Some(units)) if order.due() <= 0 => Step::Refund(refund(id, &[], &[units])),
            (3 | 4, Some(units), _) => Step::Return(take_back(id, units, None)),
            (5..=8, Some(units), _) => Step::Exchange(take_back(id, units, Some(new))),
            (3..=5, _, Some(_)) => {
                let lines = Vec::from_iter(unshipped.filter(|_| !self.one_in(3)));
                Step::Ship(FulfilOrder::new(id, lines))
            }
            (1 | 6, _, Some(units)) => self.removal(id, units),
            _ => {
                let remove = unshipped.filter(|_| !self.one_in(3));
                Step::Edit(EditOrder { add: vec![new], ..edit(id, &[], remove.as_slice()) })
            }
        }
    }

    /// Returns one of the ways to remove units that have not shipped.
    fn removal(&mut self, order: OrderId, units: (u16, u32)) -> Step {
        match self.below(3) {
            0 => Step::Cancel(CancelUnits { order, lines: vec![units] }),
            1 => Step::Refund(refund(order, &[], &[units])),
            _ => Step::Edit(edit(order, &[], &[units])),
        }
    }

    /// Pays all that is due, or a part.
    fn payment(&mut self, id: OrderId, order: &Order) -> RecordPayment {
        let part = 1 + i64::from(self.below(order.due().max(1) as u32));
        RecordPayment {
            order: id,
            reference: Private(String::new()),
            received_on: None,
            received_at: None,
            rejects_excess: true,
            amount: self.one_in(2).then_some(part),
        }
    }

    fn sale(&mut self) -> SetPrices {
        let sale = [("BAG-L", 2_999), ("RING-S", 3_999), ("TEA-G", 549)].map(|(name, price)| {
            let rule = self.one_in(3).then(|| of(json!({"list": "sale", "price": eur(price)})));
            (sku(name), Vec::from_iter(rule))
        });
        SetPrices { variants: sale.into(), list: of(json!("sale")) }
    }

    fn line(&mut self, name: &str) -> LineRequest {
        let quantity = match name {
            "TEA-G" | "TEA-B" => self.pick(&[1, 7, 20, 90, 100]),
            "CLIP" => self.pick(&[6, 18, 3_000]),
            "GUIDE" => 1,
            _ => self.pick(&[1, 2, 3, 10]),
        };
        let fields = ["engraving", "wrap"].into_iter().filter(|_| name.starts_with("RING") && self.one_in(2));
        line(name, quantity, &Vec::from_iter(fields))
    }

    fn some_of(&mut self, position: u16, units: u32) -> Option<(u16, u32)> {
        (units > 0).then(|| (position, if self.one_in(3) { units } else { 1 + self.below(units) }))
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u32) as usize]
    }

    fn one_in(&mut self, cases: u32) -> bool {
        self.below(cases) == 0
    }

    fn below(&mut self, end: u32) -> u32 {
        self.state = Sha256::digest(self.state).into();
        u32::from_le_bytes(*self.state.first_chunk().unwrap()) % end
    }
}

pub fn on_invoice(customer: CustomerId, wanted: Vec<LineRequest>) -> PlaceOrder {
    let mut order = lines(&[]);
    order.wanted = Wanted::Lines { currency: Currency::EUR, lines: wanted };
    order.customer = Some(customer);
    order.personal.0.shipping_address = Some(address("Ada", "DE", "10115"));
    order.payment = Some(Choice { provider: Provider::Manual, method: "invoice".into(), capture: None });
    order
}

/// Makes a return that is settled at once, by a refund or by an exchange for `new`.
pub fn take_back(order: OrderId, (line, quantity): (u16, u32), new: Option<LineRequest>) -> CreateReturn {
    let exchange = new.map(|new| Exchange {
        lines: of(json!([{"sku": new.sku, "quantity": new.quantity, "fields": new.fields}])),
        shipping: 0,
        settlement: Settlement::Later { method: None },
        expected_total: None,
        vat_check: None,
        outside_tax: None,
    });
    CreateReturn {
        order,
        lines: vec![WantedLine { line, quantity, reason: None, note: None }],
        receipt: Some(Receipt { lines: Vec::new(), restock: true, location: None }),
        refund: Some(ReturnRefund { exchange, ..ReturnRefund::default() }),
        message: None,
    }
}

impl Step {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Edit(_) => "edit",
            Self::Cancel(_) => "cancel",
            Self::Refund(_) => "refund",
            Self::Pay(_) => "pay",
            Self::Ship(_) => "ship",
            Self::Return(_) => "return",
            Self::Exchange(_) => "exchange",
            Self::Reprice(_) => "reprice",
        }
    }
}

impl From<Step> for Command {
    fn from(step: Step) -> Self {
        match step {
            Step::Edit(command) => command.into(),
            Step::Cancel(command) => command.into(),
            Step::Refund(command) => command.into(),
            Step::Pay(command) => command.into(),
            Step::Ship(command) => command.into(),
            Step::Return(command) | Step::Exchange(command) => command.into(),
            Step::Reprice(command) => command.into(),
        }
    }
}
