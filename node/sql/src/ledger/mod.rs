//! The ledger of an order: an entry for its sale, and one for each addition, refund or cancellation. `docs/reports.md` has
//! the rules.
//!
//! An entry is the difference between two rounded states of the order, so all entries add up to the cent.

mod history;
mod parts;
mod past;
#[cfg(test)]
mod tests;

use shop::Timestamp;
use shop::ids::ProductId;
use shop::order::{Line, Order};
use shop::pricing::promotion::PromotionStatus;
use shop::pricing::{Breakdown, spread};
use shopnode_api_types::report::{SalesFigures, TaxFigures, TaxGroup};

use self::history::Taken;
use self::parts::Part;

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
    pub fn of(order: &'a Order, placed_at: Timestamp, country: Option<&str>) -> Option<Self> {
        if !history::is_sale(order) || order.lines.iter().all(Line::is_gift_card) {
            return None;
        }
        let (parts, groups) = parts::of(order, country);
        let history = history::of(order, &parts);
        let book = Book { order, parts: &parts, groups: groups.len() };
        let mut entries = vec![book.entry(Kind::Sale, placed_at, &history.unsold, &history::all(&parts))];
        let mut before = &history.unsold;
        for (kind, at, after) in &history.steps {
            let (from, to) = if *kind == Kind::Addition { (after, before) } else { (before, after) };
            entries.push(book.entry(*kind, placed_at.max(*at), from, to));
            before = after;
        }
        Some(Ledger { groups, entries })
    }
}

struct Book<'a, 'b> {
    order: &'a Order,
    parts: &'b [Part],
    groups: usize,
}

impl<'a> Book<'a, '_> {
    /// Returns the entry for what lies between two states.
    fn entry(&self, kind: Kind, at: Timestamp, from: &[Taken], to: &[Taken]) -> Entry<'a> {
        let (discounts, promotions) = self.discounts(kind, from, to);
        let (mut whole, mut products) = (Amounts::default(), Vec::<(ProductId, Amounts)>::new());
        let mut taxes = vec![(0, 0); self.groups];
        for (position, part) in self.parts.iter().enumerate().filter(|(_, part)| !part.is_gift_card) {
            let (from, to) = (from[position], to[position]);
            let between = |first, last| {
                let tax = part.tax_in(last) - part.tax_in(first);
                Amounts {
                    units: to.units - from.units,
                    discounts: discounts[position],
                    net: last - first - tax,
                    tax,
                }
            };
            whole.add(between(from.amount, to.amount), 1);
            if let Some(line) = self.order.lines.get(position) {
                match products.iter_mut().find(|(product, _)| *product == line.product) {
                    Some((_, amounts)) => amounts.add(between(from.named, to.named), 1),
                    None => products.push((line.product, between(from.named, to.named))),
                }
            }
            for (amount, sign) in [(to.amount, 1), (from.amount, -1)] {
                for levy in part.levies_in(amount) {
                    if let Some((net, tax)) = taxes.get_mut(levy.group) {
                        (*net, *tax) = (*net + sign * levy.net, *tax + sign * levy.tax);
                    }
                }
            }
        }
        let mut other = whole;
        products.iter().for_each(|(_, amounts)| other.add(*amounts, -1));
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
            promotions,
        }
    }

    /// Returns the discount on each part, and that of each promotion. A refund has none.
    fn discounts(&self, kind: Kind, unsold: &[Taken], to: &[Taken]) -> (Vec<i64>, Vec<(&'a str, i64)>) {
        let mut of_parts = vec![0; self.parts.len()];
        let Some(Breakdown { lines, promotions, shipping, .. }) = self.order.pricing.as_deref() else {
            return (of_parts, Vec::new());
        };
        let mut of_promotions = vec![0; promotions.len()];
        if kind == Kind::Sale {
            of_promotions = promotions.iter().map(|promotion| promotion.amount).collect();
            of_parts[self.parts.len() - 1] = shipping.as_ref().map_or(0, |charge| charge.discount);
            for (position, (priced, line)) in lines.iter().zip(&self.order.lines).enumerate() {
                let lost = priced.value(unsold[position].units as u32, 0, line.quantity).discount.max(0);
                of_parts[position] = priced.discount - lost;
                let weights: Vec<i64> = priced.discounts.iter().map(|share| share.amount).collect();
                for (share, lost) in priced.discounts.iter().zip(spread(lost, &weights)) {
                    if let Some(amount) = of_promotions.get_mut(usize::from(share.promotion)) {
                        *amount -= lost;
                    }
                }
            }
        }
        if kind == Kind::Addition {
            for (position, priced) in lines.iter().enumerate().filter(|(at, _)| unsold[*at] != to[*at]) {
                of_parts[position] = priced.discount;
                for share in &priced.discounts {
                    if let Some(amount) = of_promotions.get_mut(usize::from(share.promotion)) {
                        *amount += share.amount;
                    }
                }
            }
        }
        let applied = promotions
            .iter()
            .zip(of_promotions)
            .filter(|(result, _)| result.status == PromotionStatus::Applied);
        (of_parts, applied.map(|(result, amount)| (result.name.as_str(), amount)).collect())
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
        let (Amounts { units, discounts, net, tax }, none) = (self, SalesFigures::default());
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
