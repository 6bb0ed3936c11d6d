//! Turns the entries of an order's [ledger](shop::ledger) into the figures of the reports. It only adds postings up.
//!
//! A sale has the postings "2 mugs, 25.04 + 4.76" and "shipping, 4.12 + 0.78". They become one order with two units, `sales` of
//! 25.04 for the mug, `shipping` of 4.12 for no product, and 29.16 + 5.54 under VAT at 19 %.

mod groups;
mod past;
#[cfg(test)]
mod steps;
#[cfg(test)]
mod tests;

use std::borrow::Cow;

use shop::Timestamp;
use shop::ids::ProductId;
use shop::ledger::{self, Posting, Reason, Subject};
use shop::order::{Line, Order};
use shop::pricing::promotion::PromotionStatus;
use shop::pricing::spread;
use shopnode_api_types::report::{SalesFigures, TaxFigures, TaxGroup};

use self::groups::Groups;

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

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Sale,
    /// The sale of the lines that an edit adds. It is no further order.
    Addition,
    Refund,
}

impl<'a> Ledger<'a> {
    /// Returns `None` if the order is not a sale.
    pub fn of(order: &'a Order, recorded: &[ledger::Entry]) -> Option<Self> {
        if recorded.iter().all(|entry| entry.postings.is_empty())
            || order.lines.iter().all(Line::is_gift_card)
        {
            return None;
        }
        let mut groups = Groups::of(order);
        let mut entries = Vec::new();
        for (position, entry) in recorded.iter().enumerate().filter(|(_, entry)| !entry.postings.is_empty()) {
            let goods = |end: usize| ledger::without_gift_cards(order, ledger::balance(&recorded[..end]));
            let postings = match order.has_gift_cards() {
                true => Cow::Owned(ledger::difference(&goods(position), goods(position + 1))),
                false => Cow::Borrowed(&entry.postings[..]),
            };
            let kind = match entry.reason {
                Reason::Sale => Kind::Sale,
                Reason::ItemsAdded => Kind::Addition,
                _ if postings.is_empty() => continue,
                _ => Kind::Refund,
            };
            let mut entry = Entry::of(order, kind, entry.at, &postings, &mut groups);
            if order.has_services() {
                let [before, after] =
                    [position, position + 1].map(|end| ledger::services(order, &goods(end)));
                for change in ledger::difference(&before, after) {
                    let taxes = groups.taxes_of(&change).into_iter();
                    entry.services.extend(taxes.map(|(group, tax)| (group, [change.net, tax])));
                }
            }
            entries.push(entry);
        }
        entries.iter_mut().for_each(|entry| entry.taxes.resize(groups.all.len(), TaxFigures::default()));
        Some(Ledger { groups: groups.all, entries })
    }
}

impl<'a> Entry<'a> {
    fn of(
        order: &'a Order,
        kind: Kind,
        at: Timestamp,
        postings: &[Posting],
        groups: &mut Groups<'_>,
    ) -> Self {
        let sign = if kind == Kind::Refund { -1 } else { 1 };
        let mut discounts = Discounts::of(order);
        let on_shipping = if kind == Kind::Sale { discounts.add_shipping() } else { 0 };
        let mut other = Amounts { discounts: on_shipping, ..Amounts::default() };
        let mut products = Vec::<(ProductId, Amounts)>::new();
        let mut taxes = Vec::<(i64, i64)>::new();
        for posting in postings {
            let mut amounts =
                Amounts { units: posting.units, discounts: 0, net: posting.net, tax: posting.tax() };
            if let Subject::Item(position) = posting.subject
                && let Some(line) = order.lines.get(usize::from(position))
            {
                amounts.discounts =
                    if kind == Kind::Refund { 0 } else { discounts.add_units(position, line, posting.units) };
                let known = products.iter().position(|(product, _)| *product == line.product);
                let at = known.unwrap_or(products.len());
                products.extend(known.is_none().then_some((line.product, Amounts::default())));
                products[at].1.add(amounts, sign);
            } else {
                other.add(amounts, sign);
            }
            for (group, tax) in groups.taxes_of(posting) {
                taxes.resize(taxes.len().max(group + 1), (0, 0));
                taxes[group] = (taxes[group].0 + sign * posting.net, taxes[group].1 + sign * tax);
            }
        }
        let mut whole = other;
        products.iter().for_each(|(_, amounts)| whole.add(*amounts, 1));
        let products = products.into_iter().map(|(product, amounts)| (Some(product), amounts, 0));
        let products = products
            .chain([(None, other, other.net)])
            .filter(|(_, amounts, _)| *amounts != Amounts::default())
            .map(|(product, amounts, shipping)| (product, amounts.figures(kind, shipping)));
        Entry {
            at,
            figures: whole.figures(kind, other.net),
            products: products.collect(),
            taxes: taxes.into_iter().map(|(net, tax)| tax_figures(kind, net, tax)).collect(),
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

fn tax_figures(kind: Kind, net: i64, tax: i64) -> TaxFigures {
    match kind {
        Kind::Sale | Kind::Addition => {
            TaxFigures { sales: net, sales_tax: tax, net, tax, ..TaxFigures::default() }
        }
        Kind::Refund => {
            TaxFigures { refunds: net, refunds_tax: tax, net: -net, tax: -tax, ..TaxFigures::default() }
        }
    }
}

/// What is sold, or taken back.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Amounts {
    units: i64,
    discounts: i64,
    net: i64,
    tax: i64,
}

impl Amounts {
    fn add(&mut self, other: Amounts, sign: i64) {
        self.units += sign * other.units;
        self.discounts += sign * other.discounts;
        self.net += sign * other.net;
        self.tax += sign * other.tax;
    }

    /// `shipping` is the part of a sale's net amount that is not for products.
    fn figures(self, kind: Kind, shipping: i64) -> SalesFigures {
        let Amounts { units, discounts, net, tax } = self;
        let none = SalesFigures::default();
        let figures = match kind {
            Kind::Sale | Kind::Addition => SalesFigures {
                orders: (kind == Kind::Sale).into(),
                units,
                discounts,
                sales: net - shipping,
                shipping,
                net,
                tax,
                ..none
            },
            Kind::Refund => {
                SalesFigures { refunded_units: units, refunds: net, net: -net, tax: -tax, ..none }
            }
        };
        SalesFigures { total: figures.net + figures.tax, ..figures }
    }
}
