//! The order as a form has shown it. A form that moves its money or stock is refused if the order has changed since.

use serde_json::{Value, json};
use shop::Timestamp;
use shop::ids::OrderId;
use shop::order::queries;
use shop::precondition::{Precondition, Resource};
use shop::user::Scope;
use shopnode_api_types::order::OrderView;
use shopnode_app::orders::history::timeline;
use shopnode_gateway::{Call, Problem};

#[derive(Clone, Copy)]
pub(super) struct SeenOrder {
    id: OrderId,
    revision: u64,
    updated_at: Timestamp,
}

impl SeenOrder {
    /// Reads the field `_order`, which `ui.form` writes.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split(' ');
        Some(Self {
            id: parts.next()?.parse().ok()?,
            revision: parts.next()?.parse().ok()?,
            updated_at: parts.next()?.parse().ok()?,
        })
    }

    pub fn precondition(self) -> Precondition {
        Precondition { resource: Resource::Order(self.id), revisions: vec![self.revision] }
    }

    /// Returns the order with the steps of its history that the form has not shown; null if it has not changed.
    pub async fn changes(self, call: &Call) -> Result<Value, Problem> {
        call.require(Scope::OrdersView)?;
        let seen = call.read(move |view| {
            let changed = queries::get(view, self.id)?.filter(|order| order.revision != self.revision);
            let Some(order) = changed else { return Ok(Value::Null) };
            let mut steps = timeline(view, self.id, &order)?;
            steps.retain(|step| step.at > self.updated_at);
            Ok(json!({"order": OrderView::for_staff(self.id, &order), "steps": steps}))
        });
        Ok(seen.await?.value)
    }
}
