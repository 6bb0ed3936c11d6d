//! Replaces the shipping table.

use shop::pricing::shipping::{Shipping, ShippingTable};
use shop::{Code, detail};
use shopnode_api_types::pricing::set_shipping;
use shopnode_gateway::{Call, CommandResult, Problem};
use storage::Read;

use super::survey::survey;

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
            && let Some(sku) = survey(&call.app).await?.weightless
        {
            let detail = detail!(
                "shipping cannot depend on the weight while {sku} has none: first give a weight to every published variant that is shipped, or 0 if it does not count",
                sku
            );
            return Err(Problem::new(Code::InvalidValue, detail));
        }
    }
    call.execute(command, fingerprint).await
}
