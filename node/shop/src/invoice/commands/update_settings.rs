use serde::{Deserialize, Serialize};

use crate::calendar::UtcOffsets;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::invoice::{
    Counter, Counters, Event, InvoiceSettings, Invoicing, InvoicingTable, IssueOn, Kind, NumberKind, Series,
    check_seller, invoicing,
};
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};
use crate::storefront::storefront;
use crate::version::PARCEL_LIMIT_SINCE;

/// Replaces the settings of invoices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateInvoiceSettings {
    pub if_revision: Option<u64>,
    pub settings: InvoiceSettings,
    /// Where the current series of invoices starts, such as after the last number from another system.
    pub next_invoice_number: Option<u64>,
    pub next_credit_note_number: Option<u64>,
}

impl Execute for UpdateInvoiceSettings {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = invoicing(&*ctx.tx)?;
        if self.if_revision.is_some_and(|revision| revision != before.revision) {
            let detail = format!("the invoice settings are at revision {}", before.revision);
            return Err(Rejection::new(Code::PreconditionFailed, detail).into());
        }
        if let Some(number) = &self.settings.company.number {
            check_company_number(ctx, number)?;
        }
        let today = UtcOffsets::read(&*ctx.tx)?.date(ctx.now);
        for (kind, next) in
            [(Kind::Invoice, self.next_invoice_number), (Kind::CreditNote, self.next_credit_note_number)]
        {
            let series = Series::of(&self.settings, kind, today, false);
            if series.0.starts_with(Series::TEST) {
                let detail =
                    detail!("only the numbers of test orders start with {prefix}", prefix = Series::TEST);
                return Err(
                    Rejection::at(Code::InvalidValue, format!("/{}_prefix", kind.as_str()), detail).into()
                );
            }
            let counter = series.counter(&*ctx.tx)?;
            let Some(next) = next.filter(|next| *next != counter.next) else { continue };
            if counter.is_used {
                let detail = format!(
                    "the series continues with {}, and must have no gap: change the prefix to start a new series",
                    series.number(counter.next)
                );
                let pointer = format!("/next_{}_number", kind.as_str());
                return Err(Rejection::at(Code::Conflict, pointer, detail).into());
            }
            ctx.tx.put::<Counters>(&series.0, &Counter { next, is_used: false })?;
        }
        let after = Invoicing {
            settings: self.settings.clone(),
            since: if before.settings.issue_on == IssueOn::Never { ctx.now } else { before.since },
            updated_at: ctx.now,
            revision: before.revision + 1,
        };
        ctx.tx.put::<InvoicingTable>(&(), &after)?;
        if ctx.active_version >= PARCEL_LIMIT_SINCE
            && before.settings.exchange_rates != self.settings.exchange_rates
        {
            crate::pricing::rules_changed(ctx)?;
        }
        check_seller(&*ctx.tx)?;
        ctx.emit(crate::Event::Invoice(Event::SettingsUpdated { revision: after.revision }));
        Ok(Outcome::Done)
    }
}

fn check_company_number(ctx: &Ctx<'_, '_>, number: &str) -> Result<(), Halt> {
    let address = storefront(&*ctx.tx)?.settings.identity.address;
    if let Some(kind) = address.and_then(|address| NumberKind::of(&address.country))
        && let Some(count) = kind.digits()
        && kind.read(number).is_none()
    {
        let detail = detail!(
            "this is not a valid {name} number: check its {count} digits, and enter nothing else",
            name = kind.name(),
            count
        );
        return Err(Rejection::at(Code::InvalidValue, "/company/number", detail).into());
    }
    Ok(())
}
