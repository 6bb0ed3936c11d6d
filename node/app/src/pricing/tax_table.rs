//! Replaces the tax table.

use shop::Code;
use shop::pricing::tax::{Tax, TaxProvider, TaxTable};
use shopnode_api_types::pricing::set_tax;
use shopnode_gateway::{Call, CommandResult, Problem};
use storage::Read;

use super::tax_categories::used_tax_categories;

/// Checks the table, and stores it.
///
/// # Errors
/// `invalid_value`, `conflict` for another revision than the current one, and as [`Call::execute`].
pub async fn put_tax_table(
    call: &Call,
    table: TaxTable,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    if table.provider != TaxProvider::Own && call.app.stripe().is_none() {
        return Err(Problem::at(
            Code::InvalidValue,
            "/provider",
            "Stripe Tax requires a Stripe account: connect one, or set `payments.stripe.key_file` on every node",
        ));
    }
    let before = call.read_records(|view| Ok(view.get::<Tax>(&())?)).await?.value;
    let command = set_tax(table, call.app.health.active_version())?;
    if let Some(table) = &command.table {
        let used = used_tax_categories(&call.app).await?;
        table.check_new_gaps(before.as_ref(), &used, call.app.clock.now())?;
    }
    call.execute(command, fingerprint).await
}
