//! Replaces the shipping table.

use shop::pricing::shipping::{Shipping, ShippingTable};
use shop::{Code, detail};
use shopnode_api_types::pricing::set_shipping;
use shopnode_gateway::{Call, CommandResult, Problem};
use storage::Read;

use super::survey::{Survey, survey};

/// Checks the table, and stores it.
///
/// # Errors
/// `invalid_value`, also if it begins to depend on weights that variants lack, and as [`Call::execute`].
pub async fn put_shipping_table(
    call: &Call,
    table: ShippingTable,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let command = set_shipping(table)?;
    if command.table.uses_weight() {
        let before = call.read_records(|view| Ok(view.get::<Shipping>(&())?)).await?.value;
        if !before.is_some_and(|before| before.uses_weight())
            && let Survey { weightless: Some(sku), weightless_count: count, .. } = survey(&call.app).await?
        {
            let detail = detail!(
                "shipping cannot depend on the weight while {sku} has none ({count} without a weight in all): first give a weight to every published variant that is shipped, or 0 if it does not count",
                sku,
                count
            );
            return Err(Problem::new(Code::InvalidValue, detail));
        }
    }
    call.execute(command, fingerprint).await
}
