//! The ledger of an order from another system. Its export has neither the time nor the lines of a refund, so a refund counts on
//! the day of the order, and for no product.

use shop::ids::ProductId;
use shop::past_order::{PastLine, PastOrder};
use shop::pricing::{half_up, spread};
use shopnode_api_types::report::{SalesFigures, TaxGroup};

use super::{Entry, Ledger, Share};

/// What is sold.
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

    /// `shipping` is the part of the net amount that is not for products.
    fn figures(self, shipping: i64) -> SalesFigures {
        let Amounts { units, discounts, net, tax } = self;
        let (sales, total) = (net - shipping, net + tax);
        SalesFigures {
            orders: 1,
            units,
            discounts,
            sales,
            shipping,
            net,
            tax,
            total,
            ..SalesFigures::default()
        }
    }
}

impl<'a> Ledger<'a> {
    /// Returns `None` if the order is not a sale.
    pub fn of_past(order: &'a PastOrder) -> Option<Self> {
        if !order.is_sale() {
            return None;
        }
        let total = order.total.amount;
        let tax = order.tax.amount;
        let net_of = |gross: i64| half_up(gross.min(total), total - tax, total);
        let goods =
            if order.prices_include_tax { net_of(order.subtotal.amount) } else { order.subtotal.amount };
        let goods = goods.min(total - tax);
        let units = order.lines.iter().map(|line| i64::from(line.quantity)).sum();
        let sale = Amounts { units, discounts: order.discount.amount, net: total - tax, tax };
        let (products, other) = share(order, sale, goods);
        let shipping = sale.net - goods;
        let products = products.into_iter().map(|(product, amounts)| (Some(product), amounts.figures(0)));
        let entry = |figures: SalesFigures, refunded: Share, products| Entry {
            at: order.created_at,
            services: Vec::new(),
            figures,
            products,
            taxes: vec![refunded.tax_figures(figures.net, figures.tax)],
            promotions: Vec::from_iter(order.discount_code.as_deref().map(|code| (code, figures.discounts))),
        };
        let other = (other != Amounts::default()).then(|| (None, other.figures(shipping)));
        let mut entries = vec![entry(sale.figures(shipping), Share::NONE, products.chain(other).collect())];
        if order.refunded.amount > 0 {
            let (refunds, total) = (net_of(order.refunded.amount), -order.refunded.amount);
            let refund = SalesFigures {
                refunds,
                net: -refunds,
                tax: total + refunds,
                total,
                ..SalesFigures::default()
            };
            entries.push(entry(refund, Share::ALL, vec![(None, refund)]));
        }
        let group = TaxGroup {
            country: order.country.clone(),
            reason: Some("imported".to_owned()),
            ..TaxGroup::default()
        };
        Some(Ledger { groups: vec![group], entries })
    }
}

/// Shares a sale among the known products by the value of their lines, and returns the rest too.
fn share(order: &PastOrder, sale: Amounts, goods: i64) -> (Vec<(ProductId, Amounts)>, Amounts) {
    let value = |line: &PastLine| line.unit_price.amount.saturating_mul(line.quantity.into());
    // The limit keeps the sum of 500 lines in range.
    let values: Vec<i64> = order.lines.iter().map(|line| value(line).min(i64::MAX >> 10)).collect();
    let nets = spread(goods, &values);
    let discounts = spread(sale.discounts, &values);
    let taxes = spread(sale.tax, &[&nets[..], &[sale.net - goods]].concat());
    let mut products = Vec::<(ProductId, Amounts)>::new();
    let mut other = sale;
    for (at, line) in order.lines.iter().enumerate() {
        let Some(product) = line.product_id else { continue };
        let amounts =
            Amounts { units: line.quantity.into(), discounts: discounts[at], net: nets[at], tax: taxes[at] };
        other.add(amounts, -1);
        match products.iter_mut().find(|(known, _)| *known == product) {
            Some((_, sum)) => sum.add(amounts, 1),
            None => products.push((product, amounts)),
        }
    }
    (products, other)
}
