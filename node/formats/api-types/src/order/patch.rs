use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::ids::OrderId;
use shop::order::{Order, UpdateDetails};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::user::{BuyerDetails, InternalDetails};
use utoipa::ToSchema;

use crate::user::{check_internal_details, read_buyer_details};
use crate::{Checks, from_value, merge_patch};

/// The fields that `PATCH /admin/v1/orders/{id}` can change with a merge patch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderPatch {
    #[schema(value_type = BuyerDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: Private<BuyerDetails>,
    #[schema(value_type = InternalDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub internal: Private<InternalDetails>,
}

impl OrderPatch {
    /// Returns the command for a patch of the order that was read at this revision.
    pub fn command(order: OrderId, current: &Order, patch: Value) -> Result<UpdateDetails, Rejection> {
        let before = current
            .personal
            .as_ref()
            .map(|Private(personal)| json!({"details": personal.details, "internal": personal.internal}));
        let Self { details, internal } = from_value(merge_patch(before.unwrap_or_else(|| json!({})), patch))?;
        let mut checks = Checks::new();
        let details = Private(read_buyer_details(details.into_inner(), &mut checks));
        check_internal_details(internal.reveal(), &mut checks);
        if !shop::extended::is_default(&internal.reveal().marketing) {
            checks.fail("/internal/marketing", "consent belongs to a customer, not to an order");
        }
        checks.finish()?;
        Ok(UpdateDetails { order, if_revision: current.revision, details, internal })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::order::testing::{Desk, lines};
    use storage::since::needed_version;

    use super::OrderPatch;

    #[test]
    fn only_internal_details_wait_for_version_9() {
        let mut desk = Desk::new();
        let id = desk.place(lines(&[("TEA-1", 1)]));
        let needs = |patch| needed_version(&OrderPatch::command(id, &desk.order(id), patch).unwrap());
        assert!(needs(json!({"details": {"tags": ["rush"]}})) < 9);
        assert_eq!(needs(json!({"internal": {"tags": ["rush"]}})), 9);
    }
}
