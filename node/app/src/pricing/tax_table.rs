//! Replaces the tax table.

use shop::Code;
use shop::pricing::tax::{TaxProvider, TaxTable};
use shopnode_api_types::pricing::set_tax;
use shopnode_gateway::{Call, CommandResult, Problem};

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
    call.execute(set_tax(table, call.app.health.active_version())?, fingerprint).await
}
