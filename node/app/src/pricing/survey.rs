//! Reads what the rules of tax and shipping need to know about all variants.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use shop::catalog::{Sku, Skus, Slug};
use shop::tables::SKUS;
use shopnode_gateway::{App, Problem};
use storage::{Read, Span, TableDigest};

/// The survey of the variants with this digest. Alerts ask every few seconds, and a catalogue can be large.
static LAST_READ: Mutex<Option<(TableDigest, Survey)>> = Mutex::new(None);

#[derive(Clone, Default)]
pub(crate) struct Survey {
    pub tax_categories: BTreeSet<Slug>,
    /// The first variant that is for sale and shipped, and has no weight.
    pub weightless: Option<Sku>,
    /// The number of all such variants.
    pub weightless_count: u32,
}

pub(crate) async fn survey(app: &App) -> Result<Survey, Problem> {
    let current = app.read_now(|view| Ok(view.digests().table(SKUS)))?.value;
    let last = LAST_READ.lock().unwrap_or_else(PoisonError::into_inner).clone();
    if let Some((_, survey)) = last.filter(|(digest, _)| *digest == current) {
        return Ok(survey);
    }
    let read = app.read_local(|view| {
        let mut survey = Survey::default();
        for entry in view.scan::<Skus>(Span::all()) {
            let (sku, record) = entry?;
            if record.sellable && record.details.lacks_weight() {
                survey.weightless.get_or_insert(sku);
                survey.weightless_count += 1;
            }
            survey.tax_categories.extend(record.details.tax_category);
        }
        Ok((view.digests().table(SKUS), survey))
    });
    let (digest, survey) = read.await?.value;
    *LAST_READ.lock().unwrap_or_else(PoisonError::into_inner) = Some((digest, survey.clone()));
    Ok(survey)
}
