//! Prices the lines that staff add to an order: at today's prices and tax rates, for the order's buyer and addresses.

use storage::{Fault, Read, ReadBytes};

use super::promotion::{Candidate, Promotion, PromotionStatus, Promotions};
use super::quote::Labels;
use super::tax::{Exemption, TaxReason, parcel};
use super::{
    Area, Basket, Breakdown, Checkout, Item, Occasion, Priced, PricedLine, Rules, Shopper, price, requote,
};
use crate::catalog::SkuRecord;
use crate::codes::Code;
use crate::detail;
use crate::money::Money;
use crate::order::{Line, LineRequest, Order, totals};
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;
use crate::version::{KEPT_EXEMPTION_SINCE, REQUOTE_SINCE};

/// Adds the lines to the order's totals and breakdown, and returns their amounts. The caller appends the lines themselves.
pub(crate) fn add_lines(
    read: &dyn ReadBytes,
    rules: &Rules,
    occasion: Occasion,
    order: &mut Order,
    lines: &[(&LineRequest, &SkuRecord)],
) -> Result<Vec<PricedLine>, Halt> {
    let refuse = |detail: &str| Err(Rejection::at(Code::Conflict, "/add", detail).into());
    let Some(personal) = order.personal.as_ref().map(|personal| personal.reveal()) else {
        return refuse("the order's addresses are erased, so no item can be added");
    };
    let mut stored = order.pricing.as_deref().cloned().unwrap_or_else(|| plain(&order.lines));
    let [shipping, billing] = personal.places();
    let methods = || rules.shipping.iter().flat_map(|table| &table.methods);
    let pickup = stored.shipping.as_ref().filter(|charge| charge.is_pickup).and_then(|charge| {
        methods().filter(|method| method.name == charge.method).find_map(|method| method.pickup_at.as_ref())
    });
    let destination = pickup.or(shipping.as_ref());
    let has_goods = lines.iter().any(|(_, record)| record.details.needs_shipping);
    if has_goods && destination.is_none() && (methods().next().is_some() || rules.expects_live_rates) {
        return refuse("the order has no shipping address, so only items without shipping can be added");
    }
    let terms = match Shopper::of(read, order.owner, order.customer) {
        Ok(shopper) => shopper.terms,
        Err(Halt::Rejected(_)) if occasion.active_version >= REQUOTE_SINCE => requote::terms_of(read, order)?,
        Err(Halt::Rejected(_)) => Default::default(),
        Err(fault) => return Err(fault),
    };
    let promotions = lasting_promotions(read, &stored)?;
    let products = lines.iter().map(|(_, record)| record.product);
    let labels = Labels::read(
        read,
        rules,
        occasion.now,
        occasion.active_version,
        order.currency,
        promotions.iter(),
        products,
    )?;
    let items = lines.iter().map(|(line, record)| {
        let (categories, tags) = labels.of(record.product);
        let base_price = record.price_in(order.currency).map_or(0, |price| price.amount);
        Item {
            sku: &line.sku,
            quantity: line.quantity,
            base_price,
            surcharge: record.terms.surcharge,
            details: &record.details,
            is_gift_card: record.is_gift_card,
            categories,
            tags,
        }
    });
    let correction = corrected_as(order).filter(|_| occasion.active_version >= KEPT_EXEMPTION_SINCE);
    let everywhere = [Exemption { area: Area::default(), certificate: None, until: None }];
    let checkout = Checkout { vat_check: stored.vat_check.clone(), ..Checkout::default() };
    let basket = Basket {
        now: occasion.now,
        active_version: occasion.active_version,
        currency: order.currency,
        items: items.collect(),
        destination,
        // Pricing falls back to the destination, but the buyer does not live at a place of pickup.
        residence: billing.as_ref().or(pickup.and(shipping.as_ref())),
        group: stored.group.as_ref(),
        exemptions: if correction.is_some() { &everywhere[..] } else { &terms.tax_exemptions[..] },
        checkout: &checkout,
    };
    let candidates = Vec::from_iter(promotions.iter().map(|promotion| Candidate { promotion, barred: None }));
    let is_imported = is_export(order, &stored);
    let without_shipping = Rules {
        tax: rules.tax.clone(),
        kept: rules.kept.clone(),
        is_imported: Some(is_imported),
        ..Rules::default()
    };
    let Priced { totals: added, mut breakdown, obstacles, tax_question, .. } =
        price(&basket, &without_shipping, &candidates).map_err(|refused| refused.of_lines_in("/add"))?;
    // The provider has one calculation for each order, and its reports would lack these lines.
    if stored.tax_calculation.is_some() || tax_question.is_some() {
        return refuse(detail!(
            "items cannot be added while Stripe Tax calculates the tax: place a separate order"
        ));
    }
    obstacles.into_iter().next().map_or(Ok(()), Err)?;
    for line in breakdown.lines.iter_mut().filter(|line| line.tax_reason == Some(TaxReason::ExemptCustomer)) {
        line.tax_reason = correction.or(line.tax_reason);
    }
    let has_tax = |pricing: &Breakdown| pricing.lines.iter().any(|line| line.tax_reason.is_some());
    if has_tax(&stored) && has_tax(&breakdown) && stored.prices_include_tax != breakdown.prices_include_tax {
        return refuse("the shop has switched between gross and net prices since: place a separate order");
    }
    order.totals = order.totals.plus(added).ok_or_else(|| totals::too_large(0).of_lines_in("/add"))?;
    let priced = merge(&mut stored, breakdown);
    order.pricing = stored.for_order();
    Ok(priced)
}

/// Rejects an edit that takes a parcel to Great Britain across the limit that has decided its VAT.
pub(crate) fn check_parcel(
    rules: &Rules,
    now: Timestamp,
    before: &Order,
    after: &Order,
) -> Result<(), Rejection> {
    let (Some(table), Some(pricing), Some(personal)) = (&rules.tax, &before.pricing, &before.personal) else {
        return Ok(());
    };
    let [destination, _] = personal.reveal().places();
    let is_pickup = pricing.shipping.as_ref().is_some_and(|charge| charge.is_pickup);
    let is_imported = is_export(before, pricing);
    let is_taxed = pricing.lines.iter().any(|line| line.tax_reason == Some(TaxReason::Destination));
    let has_limit = destination.is_some_and(|area| table.limits_parcels_to(&area))
        && (is_imported || is_taxed)
        && !is_pickup
        && corrected_as(before).is_none();
    if !has_limit {
        return Ok(());
    }
    let is_above = |order: &Order| {
        parcel::is_above_limit(
            Money::new(value_of_goods(order, before.lines.len()), order.currency),
            &rules.exchange_rates,
            now,
        )
    };
    // The limit has not decided for an order from before the merchant's choice.
    if is_above(before)? == is_imported && is_above(after)? != is_imported {
        let detail = detail!(
            "the parcel would cross the UK's limit of 135 GBP, which changes its VAT: place a separate order"
        );
        return Err(Rejection::new(Code::Conflict, detail));
    }
    Ok(())
}

fn is_export(order: &Order, pricing: &Breakdown) -> bool {
    let mut lines = order.lines.iter().zip(&pricing.lines);
    lines.any(|(line, priced)| !line.is_service && priced.tax_reason == Some(TaxReason::Export))
}

/// Returns what the goods that stay in the order cost without tax. The lines from `first_new` on have no stock yet.
fn value_of_goods(order: &Order, first_new: usize) -> i64 {
    let goods = (0..=u16::MAX).zip(&order.lines).filter(|(_, line)| !line.is_service && !line.is_gift_card());
    let values = goods.map(|(position, line)| {
        let units = if usize::from(position) < first_new { order.priced_units(line) } else { line.quantity };
        order.charged_for(position, units, 0)
    });
    values.map(|value| value.total - value.tax).sum()
}

/// Returns why staff have freed the order from tax. A VAT ID is left out, because the order keeps its check.
fn corrected_as(order: &Order) -> Option<TaxReason> {
    let exemptions = order.adjustments.iter().flat_map(|adjustment| &adjustment.exemptions);
    exemptions
        .map(|(_, reason)| *reason)
        .find(|reason| matches!(reason, TaxReason::ExemptCustomer | TaxReason::Export))
}

/// Returns the breakdown that an order leaves out if no rule had a say.
fn plain(lines: &[Line]) -> Breakdown {
    let line = |line: &Line| {
        let subtotal = line.unit_price * i64::from(line.quantity);
        PricedLine { unit_price: line.unit_price, subtotal, total: subtotal, ..PricedLine::default() }
    };
    Breakdown { lines: lines.iter().map(line).collect(), ..Breakdown::default() }
}

/// Returns the order's promotions for lines without a [kept price](super::KeptPrice).
fn lasting_promotions(read: &dyn ReadBytes, stored: &Breakdown) -> Result<Vec<Promotion>, Fault> {
    let mut lasting = Vec::new();
    for result in stored.promotions.iter().filter(|result| result.status == PromotionStatus::Applied) {
        lasting.extend(read.get::<Promotions>(&result.name)?.and_then(Promotion::for_further_units));
    }
    Ok(lasting)
}

/// Appends the lines of `added`, and returns them with their shares as positions in `stored`.
fn merge(stored: &mut Breakdown, added: Breakdown) -> Vec<PricedLine> {
    let mut taxes = Vec::with_capacity(added.taxes.len());
    for tax in added.taxes {
        let known = stored.taxes.iter().position(|known| {
            (known.percent, &known.name, &known.area) == (tax.percent, &tax.name, &tax.area)
        });
        taxes.push(known.unwrap_or(stored.taxes.len()) as u16);
        match known {
            Some(at) => {
                stored.taxes[at].net += tax.net;
                stored.taxes[at].amount += tax.amount;
            }
            None => stored.taxes.push(tax),
        }
    }
    let promotions = Vec::from_iter(added.promotions.iter().map(|result| stored.add_promotion(result)));
    let mut lines = added.lines;
    for line in &mut lines {
        line.taxes.iter_mut().for_each(|share| share.tax = taxes[usize::from(share.tax)]);
        line.discounts
            .iter_mut()
            .for_each(|share| share.promotion = promotions[usize::from(share.promotion)]);
    }
    stored.prices_include_tax |= added.prices_include_tax;
    stored.lines.extend_from_slice(&lines);
    lines
}
