//! Checks that invoices have the numbers which the seller's country requires.

use shop::detail;
use shop::invoice::{InvoiceSettings, seller};
use shop::pricing::tax::{Tax, TaxIdKind, TaxSystem};
use shop::settings::SetupStep;
use storage::{Fault, Read, View};

use super::{Gap, gap, gap_at, path};

pub(super) fn gaps(view: &View<'_>, settings: &InvoiceSettings) -> Result<Vec<Gap>, Fault> {
    let (Ok((seller, _)), Some(table)) = (seller(view, settings)?, view.get::<Tax>(&())?) else {
        return Ok(Vec::new());
    };
    let Some(system) = TaxSystem::of(&seller.address.country) else { return Ok(Vec::new()) };
    let lacks = |kind: TaxIdKind| {
        let registered = table.registrations.iter().map(|known| &known.number);
        registered.chain([&seller.vat_id, &seller.tax_number]).flatten().all(|id| kind.read(id).is_none())
    };
    if lacks(system.id) {
        return Ok(gap(detail!(
            "invoices need your valid tax ID, in the form {example}",
            example = system.id.example()
        )));
    }
    let mut seats = table.registrations.iter().map(|known| &known.area).chain([&table.home]);
    Ok(match system.regional_id {
        Some((region, kind)) if lacks(kind) && seats.any(|seat| seat.region() == region) => {
            let detail = detail!(
                "invoices need your number in {region}, in the form {example}: enter it as a registration",
                region,
                example = kind.example()
            );
            gap_at(path(SetupStep::Tax), detail)
        }
        _ => Vec::new(),
    })
}
