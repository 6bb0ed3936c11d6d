//! What a page tells services about products. It has nothing about the visitor.

use serde_json::{Value, json};
use shop::Money;
use shop::catalog::Variant;
use shop::ids::OrderId;
use shop::order::Order;
use shopnode_api_types::cart::CartView;
use shopnode_theme::format::{Escaped, decimal};

use crate::storefront::offer::Offered;
use crate::storefront::summary::Line;

/// The parameters of an event in the names of Google Analytics. Amounts are decimal strings.
#[derive(Debug, Clone)]
pub struct Report {
    pub kind: &'static str,
    parameters: Value,
}

impl Report {
    pub fn of_product(offered: &Offered<'_>, variant: &Variant, price: Money) -> Report {
        let item = item(variant.sku.as_str(), offered.title(), &offered.options(variant), price, 1);
        Report { kind: "view_item", parameters: json!({"currency": price.currency, "items": [item]}) }
    }

    /// `lines` describes the cart's items.
    pub fn of_cart(cart: &CartView, lines: &[Line]) -> Report {
        let items = cart.items.iter().zip(lines).filter_map(|(stored, line)| {
            Some(item(stored.sku.as_str(), &line.title, &line.options, line.price?, line.quantity))
        });
        Report {
            kind: "cart",
            parameters: json!({"currency": cart.currency, "items": Vec::from_iter(items)}),
        }
    }

    pub fn of_order(id: OrderId, order: &Order) -> Report {
        let money = |amount| Money::new(amount, order.currency);
        let items = order.lines.iter().map(|line| {
            item(line.sku.as_str(), &line.title, &line.options, money(line.unit_price), line.quantity)
        });
        let [value, tax, shipping] = [order.totals.total, order.totals.tax, order.totals.shipping]
            .map(|amount| decimal(money(amount)));
        let parameters = json!({
            "transaction_id": id, "currency": order.currency, "value": value, "tax": tax, "shipping": shipping,
            "items": Vec::from_iter(items),
        });
        Report { kind: "purchase", parameters }
    }

    pub fn html(&self) -> String {
        let json = self.parameters.to_string();
        format!("<data hidden data-report=\"{}\" value=\"{}\"></data>", self.kind, Escaped(&json))
    }
}

fn item(sku: &str, title: &str, options: &str, price: Money, quantity: u32) -> Value {
    json!({"item_id": sku, "item_name": title, "item_variant": options, "price": decimal(price), "quantity": quantity})
}
