use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::tax::{Tax, TaxTable};
use crate::pricing::{check_areas, rules};
use crate::rejection::Halt;

/// Replaces the tax table. Orders keep their tax, unless a scheduled rate begins before their tax point.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetTax {
    /// `None`: the shop charges no tax.
    pub table: Option<TaxTable>,
}

impl Execute for SetTax {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = ctx.tx.get::<Tax>(&())?;
        let current = before.as_ref().and_then(|before| before.revision);
        if before == self.table.clone().map(|table| TaxTable { revision: current, ..table }) {
            return Ok(Outcome::Done);
        }
        if let Some(table) = &self.table {
            let revision = super::next_revision(current, table.revision)?;
            let stored = before.iter().flat_map(TaxTable::areas);
            for (at, rate) in table.rates.iter().enumerate() {
                check_areas(ctx, format_args!("/rates/{at}/area"), [&rate.area], &stored)?;
            }
            for (at, registration) in table.registrations.iter().enumerate() {
                check_areas(ctx, format_args!("/registrations/{at}/area"), [&registration.area], &stored)?;
            }
            ctx.tx.put::<Tax>(&(), &TaxTable { revision, ..table.clone() })?;
        } else {
            ctx.tx.delete::<Tax>(&())?;
        }
        crate::invoice::check_seller(&*ctx.tx)?;
        rules::changed(ctx)?;
        Ok(Outcome::Done)
    }
}
