//! Reads what the rules of tax and shipping need to know about all variants.

use std::collections::BTreeSet;

use shop::catalog::{Sku, Skus, Slug};
use shop::derived::Derived;
use shopnode_gateway::{App, Problem};
use storage::{Fault, Read, ReadBytes, Span};

/// A node keeps it, because alerts ask every few seconds, and a catalogue can be large.
#[derive(Clone, Default)]
pub(crate) struct Survey {
    pub tax_categories: BTreeSet<Slug>,
    /// The first variant that is for sale and shipped, and has no weight.
    pub weightless: Option<Sku>,
    /// The number of all such variants.
    pub weightless_count: u32,
}

impl Derived for Survey {
    type Source = Skus;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut survey = Survey::default();
        for entry in read.scan::<Skus>(Span::all()) {
            let (sku, record) = entry?;
            if record.sellable && record.details.lacks_weight() {
                survey.weightless.get_or_insert(sku);
                survey.weightless_count += 1;
            }
            survey.tax_categories.extend(record.details.tax_category);
        }
        Ok(survey)
    }
}

pub(crate) async fn survey(app: &App) -> Result<Survey, Problem> {
    let reader = app.clone();
    let kept = app.read_local(move |view| Ok(reader.derived.get::<Survey>(view)?)).await?.value;
    Ok(Survey::clone(&kept))
}
