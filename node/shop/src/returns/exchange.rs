//! The new order of an exchange. It is priced like a draft, and goes to the buyer and the address of the first order.

use serde::{Deserialize, Serialize};
use storage::ReadBytes;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{OrderId, ReturnId};
use crate::money::Money;
use crate::order::drafts::DraftContent;
use crate::order::record::{Draft, erased};
use crate::order::{
    self, Agreement, DraftLine, Order, OrderFields, Personal, PlaceOrder, Settlement, Status,
};
use crate::outcome::Outcome;
use crate::pricing::shipping::ShippingMethod;
use crate::pricing::tax::{ExternalTax, VatCheck};
use crate::pricing::{Change, Checkout, KeptPrice, Replaced, Rules};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::user::{BuyerDetails, InternalDetails};
use crate::version::{KEPT_PRICES_SINCE, TEST_MONEY_SINCE};
use crate::{Timestamp, detail, payment};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exchange {
    pub lines: Vec<DraftLine>,
    /// The price of shipping them, in minor units.
    pub shipping: i64,
    /// How the customer pays what the return does not cover.
    pub settlement: Settlement,
    /// The total of the new order that staff were shown.
    pub expected_total: Option<Money>,
    pub vat_check: Option<VatCheck>,
    pub outside_tax: Option<ExternalTax>,
}

impl Exchange {
    /// The place of an exchange in a request.
    pub const POINTER: &str = "/refund/exchange";

    /// Returns the new order without a payment. It is quoted or executed, and never proposed.
    /// `received` is the return that pays for it.
    pub fn order(
        &self,
        read: &dyn ReadBytes,
        rules: &Rules,
        first: &Order,
        received: Option<ReturnId>,
        now: Timestamp,
        active_version: u32,
    ) -> Result<PlaceOrder, Halt> {
        let received = received.filter(|_| active_version >= KEPT_PRICES_SINCE);
        let replaced = received.map(|id| replaced_by(first, id)).unwrap_or_default();
        let given_up = Vec::from_iter(
            replaced
                .iter()
                .filter_map(|back| Some((first.lines.get(usize::from(back.line))?.product, back.units))),
        );
        let mut lines = self.lines.clone();
        let change = Change { order: first, rules, now, active_version, is_exchange: true };
        let kept = KeptPrice::find(read, change, replaced, &mut lines, |line| match line {
            DraftLine { sku: Some(sku), unit_price: None, quantity, fields, .. } => {
                Some((&*sku, &*fields, quantity))
            }
            _ => None,
        })
        .map_err(Self::locate)?;
        let personal = first.personal.as_ref().ok_or_else(|| erased(first))?.reveal().clone();
        let BuyerDetails { company, vat_id, language, purchase_order, .. } = personal.details;
        let details = BuyerDetails { company, vat_id, language, purchase_order, ..BuyerDetails::default() };
        let charge = first.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
        let mut methods = rules.shipping.iter().flat_map(|table| &table.methods);
        // The parcel goes to the same pickup point while the method has that service, and otherwise to the buyer's address.
        let is_same = |method: &&ShippingMethod| {
            charge.is_some_and(|charge| {
                method.name == charge.method && (!method.needs_point() || method.service == charge.service)
            })
        };
        let method = methods.find(is_same);
        let point_service =
            method.and_then(|method| method.service.clone()).filter(|service| service.needs_point);
        let content = DraftContent {
            agreement: Agreement {
                currency: first.currency,
                lines,
                kept,
                replaced: Some(given_up),
                overrides_quantity_rules: false,
                discount: None,
                shipping_price: (charge.is_some() || self.shipping > 0)
                    .then(|| Money::new(self.shipping, first.currency)),
            },
            customer: first.customer,
            personal: Private(Personal {
                details,
                internal: InternalDetails::default(),
                recipients: Default::default(),
                pickup_point: personal.pickup_point.filter(|_| point_service.is_some()),
                fields: OrderFields { checkout: first.checkout_fields().to_vec(), ..OrderFields::default() }
                    .boxed(),
                ..personal
            }),
            checkout: Checkout {
                codes: Vec::new(),
                ticket: None,
                point_service,
                shipping_method: method.map(|method| method.name.clone()),
                vat_check: self.vat_check.clone(),
                outside_tax: self.outside_tax.clone(),
                waives_withdrawal: false,
                advice: Vec::new(),
            },
        };
        Ok(PlaceOrder { expected_total: self.expected_total, ..content.order() })
    }

    /// Moves the places of a rejection of the new order to where a request has the exchange.
    pub fn locate(halt: Halt) -> Halt {
        halt.within(Self::POINTER)
    }

    /// Places the new order. Returns it with its total.
    pub(super) fn place(
        &self,
        ctx: &mut Ctx<'_, '_>,
        first: &Order,
        from: ReturnId,
    ) -> Result<(OrderId, i64), Halt> {
        let rules = ctx.rules.get(&*ctx.tx)?;
        let new = self.order(&*ctx.tx, &rules, first, Some(from), ctx.now, ctx.active_version)?;
        match new.execute(ctx).map_err(Self::locate)? {
            // The card would outlive a dispute of the first order's payment.
            Outcome::Order(order::Outcome::Order(_, order)) if order.has_gift_cards() => {
                let detail = detail!("an exchange cannot buy a gift card: refund to a gift card instead");
                Err(Self::locate(Rejection::at(Code::InvalidValue, "/lines", detail).into()))
            }
            Outcome::Order(order::Outcome::Order(id, order)) => Ok((id, order.totals.total)),
            _ => Err(Rejection::new(Code::Internal, "the exchange has not become an order").into()),
        }
    }

    /// Pays `amount` minor units of the new order with the value of a return, and arranges for the rest.
    pub(crate) fn pay(
        &self,
        ctx: &mut Ctx<'_, '_>,
        (from, first): (ReturnId, &Order),
        new: OrderId,
        amount: i64,
    ) -> Result<(), Halt> {
        let mut draft = Draft::load(ctx, new)?;
        draft.order.exchange_of = Some(from);
        draft.order.is_test_exchange =
            ctx.active_version >= TEST_MONEY_SINCE && draft.order.totals.total == 0 && first.is_test();
        payment::pay_with_return(ctx, &mut draft, from, amount, first.is_test())?;
        if draft.save(ctx)?.1.status == Status::PendingPayment {
            self.settlement.apply(ctx, new).map_err(Self::locate)?;
        }
        Ok(())
    }
}

/// Returns the units that a received return refunds.
fn replaced_by(order: &Order, id: ReturnId) -> Vec<Replaced> {
    let lines = order.returns.get(id.position()).into_iter().flat_map(|one| &one.lines);
    Vec::from_iter(lines.filter_map(|returned| {
        let line = returned.line;
        let units = order.units_to_refund(id.position(), returned.line);
        (units > 0).then(|| Replaced { line, units, value: payment::value_of(order, line, units) })
    }))
}
