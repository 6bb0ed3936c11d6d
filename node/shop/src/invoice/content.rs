//! Copies what a document says from its order.

use storage::{Fault, ReadBytes};

use crate::bill::converted_discount;
use crate::calendar::{Date, UtcOffsets};
use crate::catalog::LineFieldType;
use crate::ctx::Ctx;
use crate::invoice::{Buyer, Kind, Line, LineKind, Note, PaymentMeans, Seller, Tax, TaxGroup};
use crate::ledger::{Posting, Subject};
use crate::order::{Deliveries, Delivery, Order, Personal};
use crate::payment::offline::{OfflineKind, OfflineTerms};
use crate::payment::{self, Attempt, Destination, Provider, RefundState, State};
use crate::pricing::{Area, Percent, spread};
use crate::private::Private;
use crate::settings::settings;
use crate::time::Timestamp;
use crate::user::Address;
use crate::version::{BILL_SINCE, RATE_CHANGES_SINCE};

/// Returns the buyer, and the country of the delivery.
pub(super) fn buyer(personal: &Personal) -> (Option<Private<Buyer>>, Option<String>) {
    // An invoice is kept for years, so it has nothing that it does not need.
    let postal =
        |address: &Option<Address>| address.clone().map(|address| Address { phone: None, ..address });
    let shipping_address = postal(&personal.shipping_address);
    let address = postal(&personal.billing_address).or_else(|| shipping_address.clone());
    let shipping_address = personal.pickup_point.as_ref().map(|point| point.address()).or(shipping_address);
    let destination = shipping_address.as_ref().or(address.as_ref()).map(|address| address.country.clone());
    let company = personal.details.company.clone();
    let vat_id = personal.details.vat_id.clone();
    let email = personal.email.clone();
    let purchase_order = personal.details.purchase_order.clone();
    let mut checkout_fields = personal.checkout_fields().to_vec();
    checkout_fields.retain(|field| field.kind != LineFieldType::PurchaseOrder);
    let buyer = Buyer {
        email,
        company,
        vat_id,
        address,
        shipping_address,
        purchase_order,
        checkout_fields,
        line_fields: Default::default(),
    };
    (Some(Private(buyer)), destination)
}

/// Returns the date of supply of an order that has nothing to ship: the day on which it was first paid or invoiced.
pub(super) fn supplied_without_shipment(
    read: &dyn ReadBytes,
    order: &Order,
    offsets: &UtcOffsets,
    invoiced_on: Date,
) -> Result<Option<Date>, Fault> {
    // Most orders have a shipping method, which saves reading the catalog.
    let has_method = order.pricing.as_ref().is_some_and(|pricing| pricing.shipping.is_some());
    if has_method || Deliveries::of(read, order)?.of_order() != Delivery::Nothing {
        return Ok(None);
    }
    let paid = order.attempts.iter().rfind(|attempt| attempt.captured > 0);
    Ok(Some(paid.map_or(invoiced_on, |attempt| offsets.date(attempt.updated_at).min(invoiced_on))))
}

/// Says whether the items of the postings are goods or services. Without items, it says that of the whole order.
pub(super) fn supply(read: &dyn ReadBytes, order: &Order, postings: &[Posting]) -> Result<Note, Fault> {
    let Deliveries(all) = Deliveries::of(read, order)?;
    let items = Vec::from_iter(postings.iter().filter_map(|posting| match posting.subject {
        Subject::Item(position) => all.get(usize::from(position)).copied(),
        Subject::Shipping | Subject::Goodwill => None,
    }));
    let items = if items.is_empty() { all } else { items };
    Ok(match items.iter().filter(|delivery| **delivery == Delivery::Nothing).count() {
        0 => Note::Goods,
        services if services == items.len() => Note::Services,
        _ => Note::GoodsAndServices,
    })
}

/// Returns the lines of a posting: its units at the price that the buyer paid, and any difference as a line of its own.
/// A mug of 14.90 that is returned for 9.90 gives a line of 14.90 and a deduction of 5.00.
///
/// `invoiced` is what the order's earlier documents add up to.
pub(super) fn lines(
    ctx: &Ctx<'_, '_>,
    order: &Order,
    kind: Kind,
    posting: &Posting,
    invoiced: &[Posting],
    groups: &[Posting],
) -> Vec<Line> {
    let whole = line(order, posting, groups);
    let Subject::Item(position) = posting.subject else { return vec![whole] };
    let before =
        invoiced.iter().find(|known| known.subject == posting.subject && known.class == posting.class);
    let other_units =
        before.map_or(0, |known| known.units) - if kind == Kind::CreditNote { posting.units } else { 0 };
    let Some(units) = at_full_price(order, position, posting, other_units) else { return vec![whole] };
    let converted = billed_discount(ctx, order, position, whole.quantity);
    let as_billed = |line: Line| match converted {
        Some(discount) => Line { unit_price: None, discount, ..line },
        None => line,
    };
    let rest = posting.total() - units.total();
    // The units of a line differ by one minor unit if its total is not divisible.
    if rest.abs() <= 1 {
        return vec![as_billed(whole)];
    }
    // A return deducts from its own credit note. What the shop kept shows again when the invoice is replaced.
    let is_deducted = |at: Timestamp| match kind {
        Kind::Invoice => rest > 0,
        Kind::CreditNote if rest < 0 => at == ctx.now,
        Kind::CreditNote => before == Some(posting),
    };
    let returns = order.returns.iter().filter(|one| one.lines.iter().any(|line| line.line == position));
    let settlements = returns.filter_map(|one| one.settlement.as_ref());
    let deducted: i64 = settlements.filter(|it| is_deducted(it.at)).map(|it| it.deduction).sum();
    let difference = Line {
        kind: if rest.abs() <= deducted + 1 { LineKind::Deduction } else { LineKind::Item },
        quantity: 0,
        unit_price: None,
        discount: 0,
        net: posting.net - units.net,
        tax: posting.tax() - units.tax(),
        ..whole
    };
    if posting.units == 0 {
        vec![difference]
    } else {
        vec![as_billed(line(order, &units, groups)), difference]
    }
}

/// Returns the discount that the order's bill has for some units, if their price is no longer the one that was listed.
fn billed_discount(ctx: &Ctx<'_, '_>, order: &Order, position: u16, units: u32) -> Option<i64> {
    let pricing = order.pricing.as_deref().filter(|_| ctx.active_version >= BILL_SINCE)?;
    let priced = pricing.lines.get(usize::from(position))?;
    if pricing.prices_include_tax {
        return converted_discount(pricing, priced, units);
    }
    let quantity = order.lines.get(usize::from(position))?.quantity;
    let is_rerated = ctx.active_version >= RATE_CHANGES_SINCE && priced.tax_in_prices != 0;
    is_rerated.then(|| priced.value(units.min(quantity), 0, quantity).discount)
}

/// Returns what the units of a posting cost when they were ordered, after discounts. `other_units` of the line come
/// before them. `None`: the order no longer says it, because its tax has changed.
fn at_full_price(order: &Order, position: u16, posting: &Posting, other_units: i64) -> Option<Posting> {
    let item = order.lines.get(usize::from(position))?;
    let units = u32::try_from(posting.units).ok()?;
    let Some(pricing) = &order.pricing else {
        return Some(Posting { net: item.unit_price * posting.units, ..posting.clone() });
    };
    let priced = pricing
        .lines
        .get(usize::from(position))
        .filter(|priced| priced.tax_reason == posting.class.reason)?;
    let taken = item.quantity.saturating_sub(order.priced_units(item)) + u32::try_from(other_units).ok()?;
    let value = priced.value(units, taken.min(item.quantity.checked_sub(units)?), item.quantity);
    Some(Posting { net: value.total - value.tax, taxes: vec![value.tax], ..posting.clone() })
}

pub(super) fn line(order: &Order, posting: &Posting, groups: &[Posting]) -> Line {
    let pricing = order.pricing.as_deref();
    let mut line = Line {
        kind: LineKind::Goodwill,
        sku: None,
        title: String::new(),
        options: String::new(),
        quantity: u32::try_from(posting.units).unwrap_or(0),
        unit_price: None,
        discount: 0,
        net: posting.net,
        tax: posting.tax(),
        group: groups.iter().position(|group| group.class == posting.class).unwrap_or(0) as u16,
    };
    match posting.subject {
        Subject::Goodwill => {}
        Subject::Shipping => {
            line.kind = LineKind::Shipping;
            line.title =
                pricing.and_then(|pricing| pricing.shipping.as_ref()?.title.clone()).unwrap_or_default();
        }
        Subject::Item(position) => {
            let Some(item) = order.lines.get(usize::from(position)) else { return line };
            line.kind = LineKind::Item;
            line.sku = (!item.is_custom()).then(|| item.sku.clone());
            line.title = item.title.clone();
            line.options = item.options.clone();
            let priced = pricing.and_then(|pricing| pricing.lines.get(usize::from(position)));
            let is_gross = pricing.is_some_and(|pricing| pricing.prices_include_tax);
            let has_other_tax = is_gross
                && priced.is_some_and(|priced| {
                    priced.tax_in_prices != priced.tax || priced.tax_reason != posting.class.reason
                });
            let discount =
                item.unit_price * posting.units - if is_gross { posting.total() } else { posting.net };
            if line.quantity > 0 && !has_other_tax && discount >= 0 {
                line.unit_price = Some(item.unit_price);
                line.discount = discount;
            }
        }
    }
    line
}

pub(super) fn group(order: &Order, seller: &Seller, sum: &Posting) -> TaxGroup {
    let tax = |(at, &amount): (&u16, &i64)| {
        match order.pricing.as_ref().and_then(|pricing| pricing.taxes.get(usize::from(*at))) {
            Some(rate) => {
                Tax { name: rate.name.clone(), percent: rate.percent, area: rate.area.clone(), amount }
            }
            // An external provider has charged it without naming it.
            None => Tax {
                name: "Tax".into(),
                percent: Percent::between(amount.abs(), sum.net.abs()),
                area: Area::place(&seller.address.country, None, None),
                amount,
            },
        }
    };
    let taxes = sum.class.taxes.iter().zip(&sum.taxes).map(tax).collect();
    TaxGroup { reason: sum.class.reason, net: sum.net, taxes, services: Default::default() }
}

/// Returns how much of an invoice is paid, by provider. The order's money pays for its other documents first.
pub(super) fn paid(order: &Order, others: i64, total: i64) -> Vec<(Provider, i64)> {
    let ways = by_provider(order.attempts.iter().map(|attempt| (attempt.provider, attempt.settled())));
    let amounts = Vec::from_iter(ways.iter().map(|(_, amount)| *amount));
    let paid = (amounts.iter().sum::<i64>() - order.explained_refunds() - others).clamp(0, total);
    by_provider(ways.into_iter().map(|(provider, _)| provider).zip(spread(paid, &amounts)))
}

/// Returns how much of an invoice's open amount is authorized. An authorization covers the other documents first.
pub(super) fn authorized(order: &Order, others: i64, open: i64) -> i64 {
    let held = order.attempts.iter().filter(|attempt| {
        attempt.provider != Provider::Manual && matches!(attempt.state, State::Authorized | State::Capturing)
    });
    let held: i64 = held.map(|attempt| attempt.authorized).sum();
    let paid = order.attempts.iter().map(Attempt::settled).sum::<i64>() - order.explained_refunds();
    (held - (others - paid).max(0)).min(open).max(0)
}

/// Returns the means of the open payment, or else of the last one that succeeded.
pub(super) fn payment_means(order: &Order) -> PaymentMeans {
    let open = order.open_attempt().map(|(_, attempt)| attempt);
    let attempt = open.or_else(|| order.attempts.iter().rfind(|attempt| attempt.captured > 0));
    match attempt.map(|attempt| (attempt.provider, attempt.offline.as_deref())) {
        Some((Provider::Sandbox | Provider::Stripe | Provider::Connected, _)) => PaymentMeans::Online,
        Some((_, Some(OfflineTerms { kind: OfflineKind::CashOnDelivery, .. }))) => PaymentMeans::Cash,
        Some((_, Some(OfflineTerms { account: Some(account), .. }))) => {
            PaymentMeans::Transfer(account.clone())
        }
        _ => PaymentMeans::Other,
    }
}

/// Returns how much of a credit note the refunds from position `first` on give back, by provider.
pub(super) fn refunded(order: &Order, first: usize, mut total: i64) -> Vec<(Provider, i64)> {
    let refunds = order.refunds.iter().skip(first).rev();
    let refunds = refunds.filter(|refund| refund.purpose.is_some() && refund.state != RefundState::Failed);
    by_provider(refunds.filter_map(|refund| {
        let part = refund.amount.min(total);
        total -= part;
        match refund.destination {
            Some(Destination::GiftCard(_)) => Some((Provider::GiftCard, part)),
            // It is set off against the invoice of the exchange.
            Some(Destination::Order(_)) => None,
            Some(Destination::Transfer) => Some((Provider::Manual, part)),
            None => Some((payment::queries::attempt(order, refund.payment)?.provider, part)),
        }
    }))
}

fn by_provider(amounts: impl Iterator<Item = (Provider, i64)>) -> Vec<(Provider, i64)> {
    let mut sums: Vec<(Provider, i64)> = Vec::new();
    for (provider, amount) in amounts.filter(|(_, amount)| *amount > 0) {
        match sums.iter_mut().find(|(known, _)| *known == provider) {
            Some((_, sum)) => *sum += amount,
            None => sums.push((provider, amount)),
        }
    }
    sums
}

/// Returns the deadline and the instructions of the order's open manual payment.
pub(super) fn terms(
    read: &dyn ReadBytes,
    order: &Order,
) -> Result<(Option<Timestamp>, Option<String>), Fault> {
    let Some((_, attempt)) = order.open_attempt().filter(|(_, attempt)| attempt.provider == Provider::Manual)
    else {
        return Ok((None, None));
    };
    let Some(terms) = &attempt.offline else {
        return Ok((attempt.act_until, settings(read)?.payment_instructions));
    };
    let mut lines = vec![terms.title.clone()];
    lines.extend(terms.instructions.clone());
    if let Some(account) = &terms.account {
        // The names of national numbers need the invoice's language, so the document adds them from `payment_means`.
        lines.push(account.holder.clone());
        lines.extend((!account.iban.is_empty()).then(|| format!("IBAN {}", account.iban)));
        lines.extend(account.bic.as_ref().map(|bic| format!("BIC {bic}")));
    }
    Ok((attempt.act_until, Some(lines.join("\n"))))
}
