use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::Skus;
use crate::command::Execute;
use crate::ids::OrderId;
use crate::order::record::{Draft, erased};
use crate::order::{self, Corrected, Order, lifecycle};
use crate::payment::gift_card_limit;
use crate::pricing::tax::{TaxProvider, TaxReason};
use crate::pricing::{Area, Basket, Checkout, Item, Priced, PricedLine, price};
use crate::private::Private;
use crate::rejection::check_revision;
use crate::user::{Address, has_email, is_same_email_at};
use crate::version::{HOME_RATE_ADDRESSES_SINCE, NEW_LINKS_SINCE, RESENT_LINKS_SINCE, SAME_TAX_SINCE};
use crate::{Code, Ctx, Detail, Event, Halt, Outcome, Rejection, detail};

/// Corrects how the customer is reached. An order's amounts never change with it, so an address that is taxed
/// differently is rejected. So is one for which only amounts may differ, unless `keep_amounts` is set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CorrectContact {
    pub order: OrderId,
    pub if_revision: u64,
    pub contact: Private<Contact>,
    pub keep_amounts: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contact {
    pub email: String,
    pub phone: Option<String>,
    pub shipping_address: Option<Address>,
    pub billing_address: Option<Address>,
}

/// The places of the shipping address and of the billing address.
type Places = [Option<Area>; 2];

impl Execute for CorrectContact {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        check_revision(Some(self.if_revision), draft.order.revision, format_args!("order {}", self.order))?;
        let Some(Private(mut personal)) = draft.order.personal.clone() else {
            return Err(erased(&draft.order).into());
        };
        let Contact { email, phone, shipping_address, billing_address } = self.contact.reveal().clone();
        if personal.shipping_address.is_some() && shipping_address.is_none() {
            let detail = detail!("a shipping address can be corrected, but not removed");
            return Err(Rejection::at(Code::InvalidValue, "/shipping_address", detail).into());
        }
        if shipping_address != personal.shipping_address {
            draft.order.check_no_label_requested()?;
        }
        let before = personal.places();
        let corrected = order::Personal {
            shipping_address: shipping_address.clone(),
            billing_address: billing_address.clone(),
            ..personal.clone()
        };
        let after = corrected.places();
        if let Some((point, address)) = personal.pickup_point.as_ref().zip(shipping_address.as_ref())
            && point.country != address.country
        {
            let detail = detail!("the address must stay in the country of the order's pickup point");
            return Err(Rejection::at(Code::InvalidValue, "/shipping_address/country", detail).into());
        }
        if before != after && (!self.keep_amounts || ctx.active_version >= SAME_TAX_SINCE) {
            check_amounts(ctx, &draft.order, &before, &after, self.keep_amounts)?;
        }
        let is_new_email = !is_same_email_at(&email, &personal.email, ctx.active_version);
        if is_new_email {
            gift_card_limit::count_new_address(ctx, &draft.order)?;
            end_link(ctx, &mut draft, &email)?;
        }
        let fields = [
            ("email", email != personal.email),
            ("phone", phone != personal.phone),
            ("shipping_address", shipping_address != personal.shipping_address),
            ("billing_address", billing_address != personal.billing_address),
        ];
        let fields = fields.into_iter().filter(|(_, is_changed)| *is_changed);
        let fields: Vec<String> = fields.map(|(name, _)| name.to_owned()).collect();
        if !fields.is_empty() {
            personal.email = email;
            personal.phone = phone;
            personal.shipping_address = shipping_address;
            personal.billing_address = billing_address;
            draft.order.personal = Some(Private(personal));
            let corrected = Corrected { order_id: self.order, number: draft.order.number, fields };
            ctx.emit(Event::Order(order::Event::Corrected(corrected)));
            if is_new_email && draft.order.resends_payment_link(ctx.active_version) {
                lifecycle::emit(ctx, &draft, order::Event::PaymentRequested);
            }
            draft.save(ctx)?;
        }
        Ok(Outcome::Done)
    }
}

impl Order {
    /// Returns whether a corrected email address gets a new payment link. After a restore, the order may be paid already.
    pub fn resends_payment_link(&self, active_version: u32) -> bool {
        active_version >= RESENT_LINKS_SINCE && self.link_ends_at().is_some() && self.restore_hold.is_none()
    }
}

/// Ends the link that the old address has received. Whoever had it may have claimed the order, and an account shows the
/// current link. So the claim ends too, unless the account has the new address.
fn end_link(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, email: &str) -> Result<(), Halt> {
    if ctx.active_version < NEW_LINKS_SINCE {
        return Ok(());
    }
    let order = &mut draft.order;
    order.link_generation = order.link_generation.saturating_add(1);
    if let Some(customer) = order.customer
        && order.is_claimed
        && !has_email(&*ctx.tx, customer, email)?
    {
        order.customer = None;
        order.is_claimed = false;
    }
    Ok(())
}

/// Prices the order for both addresses by today's rules, so that only the address makes a difference.
fn check_amounts(
    ctx: &Ctx<'_, '_>,
    order: &Order,
    before: &Places,
    after: &Places,
    keep_amounts: bool,
) -> Result<(), Halt> {
    let rules = ctx.rules.get(&*ctx.tx)?;
    let mut variants = Vec::new();
    for line in &order.lines {
        let sku = line.current_sku(&*ctx.tx)?;
        variants.push(ctx.tx.get::<Skus>(&sku)?.map(|record| record.details).unwrap_or_default());
    }
    let pricing = order.pricing.as_deref();
    let checkout = Checkout {
        shipping_method: pricing.and_then(|pricing| Some(pricing.shipping.as_ref()?.method.clone())),
        vat_check: pricing.and_then(|pricing| pricing.vat_check.clone()),
        ..Checkout::default()
    };
    let price_for = |[destination, residence]: &Places| {
        let items = order.lines.iter().zip(&variants).map(|(line, details)| Item {
            sku: &line.sku,
            quantity: line.quantity,
            base_price: line.unit_price,
            surcharge: 0,
            details,
            is_gift_card: line.is_gift_card(),
            categories: &[],
            tags: &[],
        });
        let basket = Basket {
            now: ctx.now,
            active_version: ctx.active_version,
            currency: order.currency,
            items: items.collect(),
            destination: destination.as_ref(),
            residence: residence.as_ref(),
            group: None,
            exemptions: &[],
            checkout: &checkout,
        };
        price(&basket, &rules, &[])
    };
    let old = price_for(before)?;
    let new = price_for(after)?;
    let is_incomplete =
        |found: &&Rejection| found.code == Code::InvalidValue && !old.obstacles.contains(found);
    if let Some(incomplete) = new.obstacles.iter().find(is_incomplete) {
        return Err(incomplete.clone().into());
    }
    let has_same_reasons = reasons(&old, ctx.active_version) == reasons(&new, ctx.active_version);
    if ctx.active_version >= SAME_TAX_SINCE && !(has_same_reasons && has_same_rates(&old, &new)) {
        let pointer = if before[0] == after[0] { "/billing_address" } else { "/shipping_address" };
        let detail =
            detail!("this address is taxed differently: cancel or refund the order, and place a new one");
        return Err(Rejection::at(Code::Conflict, pointer, detail).into());
    }
    if keep_amounts {
        return Ok(());
    }
    let shipping = |priced: &Priced| priced.breakdown.shipping.as_ref().map(|charge| charge.price);
    let cause = if shipping(&old).is_some() && shipping(&new).is_none() {
        detail!("the order's shipping method does not deliver to this address")
    } else if shipping(&old) != shipping(&new) {
        detail!("shipping to this address has a different price")
    } else if old.breakdown.taxes != new.breakdown.taxes || !has_same_reasons {
        detail!("this address is taxed differently")
    } else if before[0] != after[0] && pricing.is_some_and(|pricing| pricing.live_rate().is_some()) {
        detail!("the order's live shipping rate was for the old address")
    } else if rules.tax.as_ref().is_some_and(|table| table.provider != TaxProvider::Own) {
        detail!("the tax provider may tax this address differently")
    } else {
        return Ok(());
    };
    let detail = detail!(
        "{cause}: confirm that the amounts stay as they are, or cancel and order again",
        cause = Detail::from(cause)
    );
    Err(Rejection::at(Code::Conflict, "/keep_amounts", detail).into())
}

/// Returns why each line is taxed. The shop's own tax on a sale to another member state is the same as at home.
fn reasons(priced: &Priced, active_version: u32) -> Vec<Option<TaxReason>> {
    let reason = |line: &PricedLine| match line.tax_reason {
        Some(TaxReason::Origin) if active_version >= HOME_RATE_ADDRESSES_SINCE => {
            Some(TaxReason::Destination)
        }
        other => other,
    };
    priced.breakdown.lines.iter().map(reason).collect()
}

/// Returns whether each line is taxed in the same place and at the same rates. Amounts do not count, because they change
/// with the price of shipping.
fn has_same_rates(old: &Priced, new: &Priced) -> bool {
    let mut lines = old.breakdown.lines.iter().zip(&new.breakdown.lines);
    // Only the provider knows its local rates. Within a state, staff decide, so that they can correct a postal code.
    if let (Some(before), Some(after)) = (&old.tax_question, &new.tax_question) {
        let before = &before.place;
        let after = &after.place;
        let taxes_by_state = matches!(before.country(), "US" | "CA");
        return before.country() == after.country() && (!taxes_by_state || before.region() == after.region());
    }
    let rates = |priced: &Priced, line: &PricedLine| {
        let taxes = line.taxes.iter().filter_map(|share| priced.breakdown.taxes.get(usize::from(share.tax)));
        Vec::from_iter(
            taxes.map(|tax| (tax.area.country().to_owned(), tax.area.region().to_owned(), tax.percent)),
        )
    };
    lines.all(|(before, after)| rates(old, before) == rates(new, after))
}
