//! States and provinces, with their codes and names. Apply reads these lists, so a change needs a new active version.
//!
//! Those of the USA and Canada have taxes of their own, and an area stores their code. Elsewhere it stores what was typed.
//! `regions.txt` has the other regions that the checkout offers, each with its names and its ISO 3166-2 code. It is derived from
//! Google's Address Data Service (CC BY 4.0), as `google-i18n-address` 3.1.1 distributes it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The countries in which shoppers type their region.
const TYPED: [&str; 11] = ["AS", "CR", "FM", "HN", "IQ", "MH", "MP", "PF", "PG", "PW", "VI"];

/// Words that people add to a region's name or leave out, by country.
const SUFFIXES: [(&str, &[&str]); 2] = [
    ("CN", &["SHENG", "SHI", "PROVINCE", "省", "市"]),
    ("JP", &["KEN", "FU", "TO", "PREFECTURE", "県", "府", "都"]),
];

/// Returns a name without each suffix that it ends in.
fn stems<'a>(country: &str, name: &'a str) -> impl Iterator<Item = &'a str> {
    let of_country = SUFFIXES.into_iter().filter(move |(known, _)| *known == country);
    of_country.flat_map(|(_, suffixes)| suffixes).filter_map(move |suffix| name.strip_suffix(*suffix))
}

static NAMES: LazyLock<BTreeMap<(&str, &str), &str>> = LazyLock::new(|| {
    let mut all = BTreeMap::new();
    for (country, regions) in include_str!("regions.txt").lines().filter_map(|line| line.split_once(' ')) {
        for names in regions.split(' ') {
            let spellings = names.split(':').flat_map(|name| stems(country, name).chain([name]));
            all.extend(spellings.map(|name| ((country, name), names)));
        }
    }
    all
});

const US: &str = "\
    AL:ALABAMA AK:ALASKA AZ:ARIZONA AR:ARKANSAS CA:CALIFORNIA CO:COLORADO CT:CONNECTICUT DE:DELAWARE \
    DC:DISTRICTOFCOLUMBIA FL:FLORIDA GA:GEORGIA HI:HAWAII ID:IDAHO IL:ILLINOIS IN:INDIANA IA:IOWA \
    KS:KANSAS KY:KENTUCKY LA:LOUISIANA ME:MAINE MD:MARYLAND MA:MASSACHUSETTS MI:MICHIGAN MN:MINNESOTA \
    MS:MISSISSIPPI MO:MISSOURI MT:MONTANA NE:NEBRASKA NV:NEVADA NH:NEWHAMPSHIRE NJ:NEWJERSEY \
    NM:NEWMEXICO NY:NEWYORK NC:NORTHCAROLINA ND:NORTHDAKOTA OH:OHIO OK:OKLAHOMA OR:OREGON \
    PA:PENNSYLVANIA RI:RHODEISLAND SC:SOUTHCAROLINA SD:SOUTHDAKOTA TN:TENNESSEE TX:TEXAS UT:UTAH \
    VT:VERMONT VA:VIRGINIA WA:WASHINGTON WV:WESTVIRGINIA WI:WISCONSIN WY:WYOMING AS:AMERICANSAMOA \
    GU:GUAM MP:NORTHERNMARIANAISLANDS PR:PUERTORICO VI:VIRGINISLANDS AA:ARMEDFORCESAMERICAS \
    AE:ARMEDFORCESEUROPE AP:ARMEDFORCESPACIFIC";
const CA: &str = "\
    AB:ALBERTA BC:BRITISHCOLUMBIA BC:COLOMBIEBRITANNIQUE MB:MANITOBA NB:NEWBRUNSWICK NB:NOUVEAUBRUNSWICK \
    NL:NEWFOUNDLANDANDLABRADOR NS:NOVASCOTIA NT:NORTHWESTTERRITORIES NU:NUNAVUT ON:ONTARIO \
    PE:PRINCEEDWARDISLAND QC:QUEBEC SK:SASKATCHEWAN YT:YUKON";

/// Returns whether the country's regions are listed here.
pub(super) fn are_listed(country: &str) -> bool {
    matches!(country, "US" | "CA")
}

/// Returns the code of a region that is given in capitals without spaces: `NY`, `USNY` or `NEWYORK`.
pub(super) fn code(country: &str, region: &str) -> Option<&'static str> {
    let regions = if country == "US" { US } else { CA };
    let mut regions = regions.split(' ').filter_map(|entry| entry.split_once(':'));
    let is_meant = |(code, name): &(&str, &str)| {
        [*code, *name].contains(&region) || region.strip_prefix(country) == Some(code)
    };
    regions.find(is_meant).map(|(code, _)| code)
}

/// Returns all names of a region in `regions.txt`, such as `OKINAWA:47:沖縄県`.
pub(super) fn names<'a>(country: &'a str, region: &'a str) -> Option<&'a str> {
    if region.is_empty() || are_listed(country) {
        return None;
    }
    let find = |name: &'a str| NAMES.get(&(country, name)).copied();
    find(region)
        .or_else(|| find(region.strip_prefix(country)?))
        .or_else(|| stems(country, region).find_map(find))
}

/// Returns whether an address from the checkout can have this region.
pub(super) fn is_offered(country: &str, region: &str) -> bool {
    are_listed(country) || TYPED.contains(&country) || names(country, region).is_some()
}
