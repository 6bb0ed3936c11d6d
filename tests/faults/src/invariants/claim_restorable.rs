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

/// `orders` were acknowledged before the claim.
pub fn check(claim: &Value, orders: &[Value], restored: &Evidence) -> Result<()> {
    let unsaved_since = Option::<Timestamp>::deserialize(&claim["unsaved_since"])?;
    for order in orders {
        let placed_at = Timestamp::deserialize(&order["created_at"])?;
        let is_restored = restored.orders.iter().any(|restored| restored["id"] == order["id"]);
        ensure!(
            is_restored || unsaved_since.is_some_and(|since| since <= placed_at),
            "claim_restorable: despite {claim}, this is lost: {order}"
        );
    }
    Ok(())
}
