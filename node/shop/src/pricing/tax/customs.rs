//! Decides whether a parcel needs a customs declaration. Apply does this, so a change needs a new active version.

use super::defaults;
use crate::pricing::Area;
use crate::pricing::place::Place;
use crate::version::STRUCTURED_ADDRESSES_SINCE;

/// Returns whether goods leave their VAT area. The Canary Islands are outside that of Spain, for example.
pub fn needs_customs(from: &Area, to: &Area) -> bool {
    let eu = defaults::eu();
    let [from, to] = [from, to].map(|area| Place::new(area, STRUCTURED_ADDRESSES_SINCE).for_tax(|| false));
    let is_outside = |place: &Place<'_>| place.outside_territory(true).is_some() || place.is_in(&eu.except);
    let is_in_eu =
        |place: &Place<'_>| place.is_in(&eu.for_goods) || place.is_in(&eu.members) && !is_outside(place);
    let is_domestic = from.country() == to.country()
        && from.outside_territory(true) == to.outside_territory(true)
        && is_outside(&from) == is_outside(&to);
    !(is_domestic || is_in_eu(&from) && is_in_eu(&to))
}
