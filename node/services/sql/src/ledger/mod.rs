//! Turns the entries of an order's [ledger](shop::ledger) into the figures of the reports. It only adds postings up.
//!
//! A sale has the postings "2 mugs, 25.04 + 4.76" and "shipping, 4.12 + 0.78". They become one order with two units, `sales` of
//! 25.04 for the mug, `shipping` of 4.12 for no product, and 29.16 + 5.54 under VAT at 19 %.

mod changes;
mod groups;
mod past;
#[cfg(test)]
pub(crate) mod steps;
#[cfg(test)]
mod tests;

use shop::Timestamp;
use shop::ids::ProductId;
use shop::ledger::{self, Posting, Reason, Subject};
use shop::order::{Line, Order};
use shop::pricing::promotion::PromotionStatus;
use shop::pricing::spread;
use shopnode_api_types::report::{SalesFigures, TaxFigures, TaxGroup};

use self::changes::balance_of_goods;
pub(crate) use self::changes::{Change, Share, changes, refund_of};
use self::groups::Groups;
pub(crate) use self::groups::document_group;

pub(crate) struct Ledger<'a> {
    pub groups: Vec<TaxGroup>,
    /// The sale comes first.
    pub entries: Vec<Entry<'a>>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Entry<'a> {
    pub at: Timestamp,
    pub figures: SalesFigures,
    /// They add up to `figures`, except for the number of orders. `None` has shipping, and refunds that name no line.
    pub products: Vec<(Option<ProductId>, SalesFigures)>,
    /// The figures of each of the ledger's groups.
    pub taxes: Vec<TaxFigures>,
    /// The position of a group, and how the net amount and the tax of its services change.
    pub services: Vec<(usize, [i64; 2])>,
    /// The order's promotions, each with its discount.
    pub promotions: Vec<(&'a str, i64)>,
}

impl<'a> Ledger<'a> {
    /// Returns `None` if the order is not a sale.
    pub fn of(order: &'a Order, recorded: &[ledger::Entry]) -> Option<Self> {
        let all = changes(order, recorded);
        if all.is_empty() || order.lines.iter().all(Line::is_gift_card) {
            return None;
        }
        let mut groups = Groups::of(order);
        let mut entries = Vec::new();
        for change in all.iter().filter(|change| sells(change) || !change.goods.is_empty()) {
            let mut entry = Entry::of(order, change, &mut groups);
            if order.has_services() {
                let [before, after] = [change.position, change.position + 1]
                    .map(|end| ledger::services(order, &balance_of_goods(order, &recorded[..end])));
                for posting in ledger::difference(&before, after) {
                    let taxes = groups.taxes_of(&posting).into_iter();
                    entry.services.extend(taxes.map(|(group, tax)| (group, [posting.net, tax])));
                }
            }
            entries.push(entry);
        }
        entries.iter_mut().for_each(|entry| entry.taxes.resize(groups.all.len(), TaxFigures::default()));
        Some(Ledger { groups: groups.all, entries })
    }
}

/// The lines that an edit adds are sold too, but are no further order.
fn sells(change: &Change<'_>) -> bool {
    matches!(change.reason, Reason::Sale | Reason::ItemsAdded)
}

impl<'a> Entry<'a> {
    fn of(order: &'a Order, change: &Change<'_>, groups: &mut Groups<'_>) -> Self {
        let is_new = change.reason == Reason::Sale;
        let mut discounts = Discounts::of(order);
        let on_shipping = if is_new { discounts.add_shipping() } else { 0 };
        let mut other = SalesFigures { discounts: on_shipping, ..SalesFigures::default() };
        let mut products = Vec::<(Option<ProductId>, SalesFigures)>::new();
        let mut taxes = Vec::<TaxFigures>::new();
        for posting in change.goods.iter() {
            let mut figures = sales_figures(posting, change.refunded);
            if let Subject::Item(position) = posting.subject
                && let Some(line) = order.lines.get(usize::from(position))
            {
                if sells(change) {
                    figures.discounts = discounts.add_units(position, line, posting.units);
                }
                match products.iter_mut().find(|(product, _)| *product == Some(line.product)) {
                    Some((_, sum)) => *sum = plus(*sum, figures),
                    None => products.push((Some(line.product), figures)),
                }
            } else {
                if sells(change) || posting.subject == Subject::Shipping {
                    figures.shipping = std::mem::take(&mut figures.sales);
                }
                other = plus(other, figures);
            }
            for (group, tax) in groups.taxes_of(posting) {
                taxes.resize(taxes.len().max(group + 1), TaxFigures::default());
                let more = change.refunded.tax_figures(posting.net, tax);
                taxes[group] = TaxFigures::of(sum(taxes[group].values(), more.values()));
            }
        }
        products.push((None, other));
        products.retain(|(_, figures)| *figures != SalesFigures::default());
        let whole =
            products.iter().fold(SalesFigures::default(), |whole, (_, figures)| plus(whole, *figures));
        let orders = i64::from(is_new);
        products.iter_mut().for_each(|(_, figures)| figures.orders = orders);
        Entry {
            at: change.at,
            figures: SalesFigures { orders, ..whole },
            products,
            taxes,
            promotions: discounts.by_promotion(),
            services: Vec::new(),
        }
    }
}

/// What each promotion of an order has taken off the things that one entry sells.
struct Discounts<'a> {
    order: &'a Order,
    amounts: Vec<i64>,
}

impl<'a> Discounts<'a> {
    fn of(order: &'a Order) -> Self {
        Self { order, amounts: vec![0; order.pricing.as_ref().map_or(0, |pricing| pricing.promotions.len())] }
    }

    fn add(&mut self, promotion: u16, amount: i64) {
        if let Some(sum) = self.amounts.get_mut(usize::from(promotion)) {
            *sum += amount;
        }
    }

    /// Adds what the promotions have beyond their lines, and returns the discount on shipping.
    fn add_shipping(&mut self) -> i64 {
        let Some(pricing) = &self.order.pricing else { return 0 };
        (0..).zip(&pricing.promotions).for_each(|(at, promotion)| self.add(at, promotion.amount));
        pricing
            .lines
            .iter()
            .flat_map(|line| &line.discounts)
            .for_each(|share| self.add(share.promotion, -share.amount));
        pricing.shipping.as_ref().map_or(0, |charge| charge.discount)
    }

    /// Adds the discount on the last units of a line, and returns it.
    fn add_units(&mut self, position: u16, line: &Line, units: i64) -> i64 {
        let priced = self.order.pricing.as_ref().and_then(|pricing| pricing.lines.get(usize::from(position)));
        let Some(priced) = priced else { return 0 };
        let unsold =
            priced.value(line.quantity.saturating_sub(units as u32), 0, line.quantity).discount.max(0);
        let weights = Vec::from_iter(priced.discounts.iter().map(|share| share.amount));
        for (share, unsold) in priced.discounts.iter().zip(spread(unsold, &weights)) {
            self.add(share.promotion, share.amount - unsold);
        }
        priced.discount - unsold
    }

    fn by_promotion(self) -> Vec<(&'a str, i64)> {
        let all = self.order.pricing.iter().flat_map(|pricing| &pricing.promotions).zip(self.amounts);
        let applied = all.filter(|(result, _)| result.status == PromotionStatus::Applied);
        applied.map(|(result, amount)| (result.name.as_str(), amount)).collect()
    }
}

fn sales_figures(posting: &Posting, refunded: Share) -> SalesFigures {
    let TaxFigures { sales, refunds, net, tax, .. } = refunded.tax_figures(posting.net, posting.tax());
    let refunded_units = -refunded.of(posting.units);
    let units = posting.units + refunded_units;
    SalesFigures {
        units,
        refunded_units,
        sales,
        refunds,
        net,
        tax,
        total: net + tax,
        ..SalesFigures::default()
    }
}

fn plus(one: SalesFigures, other: SalesFigures) -> SalesFigures {
    SalesFigures::of(sum(one.values(), other.values()))
}

fn sum<const N: usize>(one: [i64; N], other: [i64; N]) -> [i64; N] {
    std::array::from_fn(|at| one[at] + other[at])
}
