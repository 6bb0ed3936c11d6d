//! Reads what the rules of tax and shipping need to know about all variants.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use shop::catalog::{Sku, Skus, Slug};
use shop::tables::SKUS;
use shopnode_gateway::{App, Problem};
use storage::{Read, Span, TableDigest};

const SKUS_PER_READ: usize = 1_000;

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
    let before = digest(app)?;
    let last = LAST_READ.lock().unwrap_or_else(PoisonError::into_inner).clone();
    if let Some((_, survey)) = last.filter(|(digest, _)| *digest == before) {
        return Ok(survey);
    }
    let mut survey = Survey::default();
    let mut after: Option<Sku> = None;
    loop {
        let read = app.read_local(move |view| {
            let skus = view.scan::<Skus>(after.as_ref().map_or_else(Span::all, Span::after));
            Ok(skus.take(SKUS_PER_READ).collect::<Result<Vec<_>, _>>()?)
        });
        let skus = read.await?.value;
        after = skus.get(SKUS_PER_READ - 1).map(|(sku, _)| sku.clone());
        for (sku, record) in skus {
            if record.sellable && record.details.lacks_weight() {
                survey.weightless.get_or_insert(sku);
                survey.weightless_count += 1;
            }
            survey.tax_categories.extend(record.details.tax_category);
        }
        if after.is_none() {
            break;
        }
    }
    if digest(app)? == before {
        *LAST_READ.lock().unwrap_or_else(PoisonError::into_inner) = Some((before, survey.clone()));
    }
    Ok(survey)
}

fn digest(app: &App) -> Result<TableDigest, Problem> {
    Ok(app.read_now(|view| Ok(view.digests().table(SKUS)))?.value)
}
