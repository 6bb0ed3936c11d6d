//! The ledger of an order from another system. Its export has neither the time nor the lines of a refund, so a refund counts on
//! the day of the order, and for no product.

use shop::ids::ProductId;
use shop::past_order::{PastLine, PastOrder};
use shop::pricing::{half_up, spread};
use shopnode_api_types::report::TaxGroup;

use super::{Amounts, Entry, Kind, Ledger, tax_figures};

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
        let products =
            products.into_iter().map(|(product, amounts)| (Some(product), amounts.figures(Kind::Sale, 0)));
        let entry = |kind, amounts: Amounts, shipping, products| Entry {
            at: order.created_at,
            services: Vec::new(),
            figures: amounts.figures(kind, shipping),
            products,
            taxes: vec![tax_figures(kind, amounts.net, amounts.tax)],
            promotions: Vec::from_iter(order.discount_code.as_deref().map(|code| (code, amounts.discounts))),
        };
        let other = (other != Amounts::default()).then(|| (None, other.figures(Kind::Sale, shipping)));
        let mut entries = vec![entry(Kind::Sale, sale, shipping, products.chain(other).collect())];
        if order.refunded.amount > 0 {
            let net = net_of(order.refunded.amount);
            let refund = Amounts { net, tax: order.refunded.amount - net, ..Amounts::default() };
            entries.push(entry(Kind::Refund, refund, 0, vec![(None, refund.figures(Kind::Refund, 0))]));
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
