use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::shipping::{Shipping, ShippingTable};
use crate::pricing::{check_areas, rules, tax};
use crate::providers::connection;
use crate::rejection::Halt;
use crate::{Code, Rejection, detail};

/// Replaces the shipping table. Orders keep their method and its price.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetShipping {
    pub table: ShippingTable,
}

impl Execute for SetShipping {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = ctx.tx.get::<Shipping>(&())?.unwrap_or_default();
        let mut table = ShippingTable { revision: before.revision, ..self.table.clone() };
        if table != before {
            table.revision = super::next_revision(before.revision, self.table.revision)?;
            check_services(ctx, &table, &before)?;
            let stored = before.methods.iter().flat_map(|method| &method.zone);
            for (at, method) in table.methods.iter().enumerate() {
                check_areas(ctx, format_args!("/methods/{at}/zone"), &method.zone, &stored)?;
            }
            tax::check_categories(
                &*ctx.tx,
                ctx.active_version,
                table.methods.iter().map(|method| method.tax_category.as_ref()),
                before.methods.iter().filter_map(|method| method.tax_category.as_ref()),
                |at| format!("/methods/{at}/tax_category"),
            )?;
            ctx.tx.put::<Shipping>(&(), &table)?;
            rules::changed(ctx)?;
        }
        Ok(Outcome::Done)
    }
}

/// Checks only new services, so that the table stays editable when a carrier has changed.
fn check_services(ctx: &Ctx<'_, '_>, table: &ShippingTable, before: &ShippingTable) -> Result<(), Halt> {
    for (at, method) in table.methods.iter().enumerate() {
        let Some(service) = &method.service else { continue };
        if before.methods.iter().any(|old| old.service == method.service) {
            continue;
        }
        let detail = match connection(&*ctx.tx, service.connection.as_str())?.and_then(|found| found.shipping)
        {
            None => detail!("no connected carrier has this name: connect it first"),
            Some(rules) if service.needs_point && !rules.has_pickup_points => {
                detail!("this carrier has no pickup points")
            }
            Some(_) => continue,
        };
        return Err(
            Rejection::at(Code::InvalidValue, format!("/methods/{at}/service/connection"), detail).into()
        );
    }
    Ok(())
}
