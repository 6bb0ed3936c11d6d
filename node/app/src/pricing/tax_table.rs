//! Replaces the tax table.

use shop::pricing::tax::{Importer, Tax, TaxProvider, TaxTable};
use shop::version::PARCEL_LIMIT_SINCE;
use shop::{Code, Command, pricing};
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
    mut table: TaxTable,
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
    let active_version = call.app.health.active_version();
    table.uk_importer = table.uk_importer.or(before.as_ref().and_then(|before| before.uk_importer));
    // A shop that was registered before 0.6.0 may import its parcels itself, so a finding asks it instead.
    let was_registered = before.as_ref().is_some_and(TaxTable::sends_parcels_to_britain);
    if table.sends_parcels_to_britain() && !was_registered && active_version >= PARCEL_LIMIT_SINCE {
        table.uk_importer.get_or_insert(Importer::Buyer);
    }
    let command = set_tax(table, active_version)?;
    if let Some(table) = &command.table {
        let used = used_tax_categories(&call.app).await?;
        table.check_new_gaps(before.as_ref(), &used, call.app.clock.now())?;
    }
    let done = call.execute(command, fingerprint).await?;
    crate::invoices::settings::issue_waiting(call, done.index).await?;
    Ok(done)
}

/// Refuses an undo whose old table lacks rates that the shop needs by now.
pub(crate) async fn check_undo(call: &Call, commands: &[Command]) -> Result<(), Problem> {
    for command in commands {
        if let Command::Pricing(pricing::Command::SetTax(set)) = command
            && let Some(table) = &set.table
        {
            let current = call.read_records(|view| Ok(view.get::<Tax>(&())?)).await?.value;
            let used = used_tax_categories(&call.app).await?;
            table
                .check_new_gaps(current.as_ref(), &used, call.app.clock.now())
                .map_err(|gap| Problem::new(Code::Conflict, gap.detail))?;
        }
    }
    Ok(())
}
