//! What differs between the callers who read a product in the store API.

use shop::catalog::Product;
use shop::pricing::{Goods, Member};

use super::ProductView;

/// The prices that a caller gets.
#[derive(Debug, Clone)]
pub enum Prices {
    Hidden,
    Public,
    Own(Box<Member>),
}

impl ProductView {
    /// Adapts the [public](ProductView::public) view of `product`.
    #[must_use]
    pub fn for_viewer(mut self, product: &Product, prices: &Prices) -> Self {
        match prices {
            Prices::Hidden => self.hide_prices(),
            Prices::Public => {}
            Prices::Own(member) => self.add_terms(product, member),
        }
        self
    }

    fn hide_prices(&mut self) {
        self.prices_hidden = true;
        self.details.line_fields.iter_mut().for_each(|field| field.surcharge.clear());
        for variant in &mut self.variants {
            variant.prices.clear();
            variant.current_prices.clear();
            variant.details.compare_at.clear();
            variant.details.price_rules.clear();
        }
    }

    fn add_terms(&mut self, product: &Product, member: &Member) {
        for (shown, variant) in self.variants.iter_mut().zip(&product.variants) {
            let details = &variant.details;
            let is_gift_card = product.details.is_gift_card;
            let goods = Goods { sku: &variant.sku, details, is_gift_card };
            shown.customer_prices =
                variant.prices.iter().flat_map(|base| member.prices(goods, *base)).collect();
            shown.details.quantity_rules.clone_from(&details.quantity_rules);
            shown
                .details
                .quantity_rules
                .retain(|rule| rule.group.is_none() || rule.group == member.terms.group);
        }
    }
}
