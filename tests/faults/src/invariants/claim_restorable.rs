//! Once the shop has had its time to notice a fault of the destination, a restore reaches the point that `doctor` claims.

use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::Value;
use shop::Timestamp;

use super::Evidence;

/// Returns whether `doctor` says what a restore would lose.
pub fn is_claim(archive: &Value) -> bool {
    archive["backup_at"].is_string() && archive["error"].is_null() && archive["proof_error"].is_null()
}

/// Returns whether `doctor` says that a restore has this order, and all before it.
pub fn covers(claim: &Value, order: &Value) -> Result<bool> {
    let unsaved_since = Option::<Timestamp>::deserialize(&claim["unsaved_since"])?;
    let placed_at = Timestamp::deserialize(&order["created_at"])?;
    Ok(unsaved_since.is_none_or(|since| since > placed_at))
}

/// `orders` were acknowledged before the claim.
pub fn check(claim: &Value, orders: &[Value], restored: &Evidence) -> Result<()> {
    for order in orders {
        let is_restored = restored.orders.iter().any(|restored| restored["id"] == order["id"]);
        ensure!(
            is_restored || !covers(claim, order)?,
            "claim_restorable: despite {claim}, this is lost: {order}"
        );
    }
    Ok(())
}
