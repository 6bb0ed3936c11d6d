//! Finds the places where a tax category has no rate. Pricing takes the standard rate there, so that an older shop keeps
//! selling. No change may open a further gap.

use std::collections::{BTreeMap, BTreeSet};

use storage::{Read, ReadBytes};

use super::{Tax, TaxProvider, TaxTable};
use crate::catalog::Slug;
use crate::pricing::Area;
use crate::time::Timestamp;
use crate::version::{TAX_GAPS_SINCE, VERSIONS};
use crate::{Code, Halt, Rejection, detail};

const MAX_LISTED: usize = 8;

/// The areas that each category lacks a rate for.
pub type Gaps = BTreeMap<Slug, BTreeSet<Area>>;

impl TaxTable {
    /// Returns the categories that have a rate somewhere.
    pub fn categories(&self) -> BTreeSet<Slug> {
        self.rates.iter().filter_map(|rate| rate.category.clone()).collect()
    }

    /// Returns the areas in which the shop charges a standard rate, and one of these categories has no rate.
    pub fn gaps(&self, categories: &BTreeSet<Slug>, now: Timestamp) -> Gaps {
        let standard = self.rates.iter().filter(|rate| rate.category.is_none() && self.charges(rate));
        let taxed = BTreeSet::from_iter(standard.map(|rate| &rate.area));
        let mut gaps = Gaps::new();
        for category in categories.iter().filter(|category| self.needs_rates(category)) {
            let own = self.rates.iter().filter(|rate| {
                rate.category.as_ref() == Some(category) && rate.from.is_none_or(|from| from <= now)
            });
            let own = BTreeSet::from_iter(own.map(|rate| &rate.area));
            let lacking = taxed.difference(&own).copied().filter(|area| !self.is_covered(area, &own));
            let lacking = BTreeSet::from_iter(lacking.cloned());
            if !lacking.is_empty() {
                gaps.insert(category.clone(), lacking);
            }
        }
        gaps
    }

    /// Rejects a table with a gap that the shop does not have yet. `used` has the categories of variants and shipping methods.
    pub fn check_new_gaps(
        &self,
        before: Option<&Self>,
        used: &BTreeSet<Slug>,
        now: Timestamp,
    ) -> Result<(), Rejection> {
        let known = before.map(|before| before.gaps(&(&before.categories() | used), now)).unwrap_or_default();
        for (category, mut areas) in self.gaps(&(&self.categories() | used), now) {
            areas.retain(|area| known.get(&category).is_none_or(|known| !known.contains(area)));
            if !areas.is_empty() {
                let detail = detail!(
                    "the tax category {category} has no rate for {areas}: add the rates, or choose a preset or the standard rate under Missing rates or with `shopctl tax fill`",
                    category,
                    areas = list_areas(&areas)
                );
                return Err(Rejection::at(Code::InvalidValue, "/rates", detail));
            }
        }
        Ok(())
    }

    /// Stripe Tax has its own codes, and `zero` and `exempt` are never taxed.
    fn needs_rates(&self, category: &Slug) -> bool {
        self.provider == TaxProvider::Own && !matches!(category.as_str(), "zero" | "exempt")
    }

    /// Spain's rates cover its provinces, and not the Canary Islands.
    fn is_covered(&self, area: &Area, by: &BTreeSet<&Area>) -> bool {
        let place = self.locate(area, VERSIONS.most);
        let is_outside = self.is_outside(&place, true);
        by.iter().any(|wider| {
            place.fit(wider).is_some()
                && (!is_outside || self.is_outside(&self.locate(wider, VERSIONS.most), true))
        })
    }
}

/// Names the first areas.
pub fn list_areas(areas: &BTreeSet<Area>) -> String {
    let mut names = Vec::from_iter(areas.iter().take(MAX_LISTED).map(Area::to_string));
    if areas.len() > MAX_LISTED {
        names.push("…".to_owned());
    }
    names.join(", ")
}

/// Rejects the first category that the tax table does not know, unless it is `stored` in the record already.
///
/// A known category needs no further check: a table gets no new gap, and `shopctl doctor` reports the old ones. `categories`
/// has the category of each item of a list, and `pointer` gives its place in the request.
pub(crate) fn check_categories<'a>(
    read: &dyn ReadBytes,
    active_version: u32,
    categories: impl Iterator<Item = Option<&'a Slug>>,
    stored: impl Iterator<Item = &'a Slug>,
    pointer: impl Fn(usize) -> String,
) -> Result<(), Halt> {
    let stored = BTreeSet::from_iter(stored);
    let named = categories.enumerate().filter_map(|(at, category)| Some((at, category?)));
    let new = Vec::from_iter(named.filter(|(_, category)| !stored.contains(category)));
    if new.is_empty() || active_version < TAX_GAPS_SINCE {
        return Ok(());
    }
    let Some(table) = read.get::<Tax>(&())? else { return Ok(()) };
    let known = table.categories();
    for (at, category) in new {
        if table.needs_rates(category) && !known.contains(category) {
            let detail = detail!(
                "the tax category {category} has no rates: add them in the tax settings first, or with `shopctl tax fill`",
                category
            );
            return Err(Rejection::at(Code::InvalidValue, pointer(at), detail).into());
        }
    }
    Ok(())
}
