//! The fields of `areas.html`: a place is chosen by its name, and postal codes narrow it down.

use std::collections::{BTreeMap, BTreeSet};

use shop::pricing::Area;
use shop::{Detail, detail};

/// What the choice `EU` stands for.
const EU: &str = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK";

/// Adds the controls `NAME:place`, `NAME:postal` and `NAME:second:place` to the field `NAME`, which has an area on each line.
pub(super) fn gather(values: &mut BTreeMap<String, String>, name: &str) {
    let Some(place) = values.remove(&format!("{name}:place")) else { return };
    let postal = values.remove(&format!("{name}:postal")).unwrap_or_default();
    let codes = postal.split([',', ';']).map(str::trim).filter(|code| !code.is_empty());
    let mut added: Vec<_> = codes.map(|code| format!("{place}/{code}")).collect();
    if added.is_empty() {
        let places = if place == "EU" { EU } else { &place };
        added.extend(places.split_terminator(' ').map(str::to_owned));
    }
    added.extend(values.remove(&format!("{name}:second:place")).filter(|second| !second.is_empty()));
    let ticked = values.remove(name).unwrap_or_default();
    let mut known = BTreeSet::new();
    let all = ticked.lines().chain(added.iter().map(String::as_str)).filter(|area| known.insert(*area));
    values.insert(name.to_owned(), Vec::from_iter(all).join("\n"));
}

/// Checks one area, and returns it as the API writes it.
pub(super) fn read(text: &str) -> Result<String, Detail> {
    if text.contains('\n') {
        return Err(detail!("enter only one postal code or range").into());
    }
    let (place, postal) = text.split_once('/').unwrap_or((text, ""));
    if !postal.is_empty() && matches!(place, "" | "*" | "EU") {
        return Err(detail!("the postal code \"{postal}\" needs one country or state", postal));
    }
    let area: Area = text.parse()?;
    // A code of only punctuation would silently stand for the whole country.
    if area.is_impossible() || area.postal_code().is_empty() != postal.is_empty() {
        return Err(detail!("no postal code of this country starts with \"{postal}\"", postal));
    }
    Ok(area.to_string())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{gather, read};

    #[test]
    fn a_choice_is_added_once_to_the_ticked_areas() {
        let gathered = |place: &str, postal: &str| {
            let sent = [("zone", "DE"), ("zone:place", place), ("zone:postal", postal)];
            let mut values = BTreeMap::from(sent.map(|(name, value)| (name.to_owned(), value.to_owned())));
            gather(&mut values, "zone");
            values.remove("zone").unwrap()
        };
        assert_eq!(gathered("", ""), "DE");
        assert_eq!(gathered("ES", "35, 38,"), "DE\nES/35\nES/38");
        assert_eq!(gathered("EU", "").lines().count(), 27);
    }

    #[test]
    fn postal_codes_must_fit_one_place() {
        assert_eq!(read("DE/25980 - 25999").unwrap(), "DE/25980-25999");
        for wrong in ["/35", "EU/35", "*/35", "DE/Sylt", "DE/?", "ES/35\nES/38"] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }
}
