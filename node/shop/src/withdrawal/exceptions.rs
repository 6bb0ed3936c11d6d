//! Signs that a buyer has no right to withdraw. They never refuse a withdrawal: they leave the decision to staff.

use crate::catalog::LineFieldType;
use crate::order::Order;

/// Returns whether the buyer may not be a consumer (Article 2(1)).
pub fn seems_business(order: &Order) -> bool {
    let has_group = order.pricing.as_ref().is_some_and(|pricing| pricing.group.is_some());
    let names_company = order.personal.as_ref().map(|personal| personal.reveal()).is_some_and(|buyer| {
        let address = buyer.billing_address.as_ref().or(buyer.shipping_address.as_ref());
        buyer.details.vat_id.is_some()
            || buyer.details.company.is_some()
            || address.is_some_and(|address| address.company.is_some())
    });
    has_group || names_company
}

/// Returns whether one of the withdrawn `lines` may fall under Article 16(c). Without `lines`, all are withdrawn.
pub fn seems_personalized(order: &Order, lines: &[(u16, u32)]) -> bool {
    let is_withdrawn = |position| lines.is_empty() || lines.iter().any(|(line, _)| *line == position);
    (0..).zip(&order.lines).any(|(position, line)| {
        is_withdrawn(position) && order.priced_units(line) > 0 && order.is_personalized(position)
    })
}

impl Order {
    /// Returns whether the buyer has typed a text for a line, such as an engraving. A choice among the merchant's options,
    /// such as gift wrap, does not count.
    pub fn is_personalized(&self, position: u16) -> bool {
        let fields = self.line_fields(position);
        fields.iter().any(|field| matches!(field.kind, LineFieldType::Text | LineFieldType::Textarea))
    }
}
