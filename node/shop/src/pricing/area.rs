//! Parts of the world, for rates, zones and markets.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use storage::Since;

use super::postal::{self, Extent};
use super::regions;
use crate::input;
use crate::user::Address;

/// A country (`DE`), a region (`US-CA`), the postal codes with a prefix (`ES/35`, `US-CA/900`, `GB/PA6`) or in a range
/// (`DE/25980-25999`), or everywhere (`*`).
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, utoipa::ToSchema)]
#[schema(value_type = String, example = "DE")]
pub struct Area(Parts);

/// An empty part stands for any.
#[derive(Debug, Clone, Default, Eq, Serialize, Deserialize)]
struct Parts {
    country: [u8; 2],
    region: String,
    postal: String,
    #[serde(with = "Since::<9>")]
    extent: Extent,
}

/// The order of the fields, byte by byte. Most parts are empty, and `memcmp` is slow for these on processors with AVX-512.
impl Ord for Parts {
    fn cmp(&self, other: &Self) -> Ordering {
        let by_bytes = |ours: &str, theirs: &str| ours.bytes().cmp(theirs.bytes());
        (self.country.cmp(&other.country))
            .then_with(|| by_bytes(&self.region, &other.region))
            .then_with(|| by_bytes(&self.postal, &other.postal))
            .then_with(|| self.extent.cmp(&other.extent))
    }
}

impl PartialOrd for Parts {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Parts {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Area {
    /// Returns the smallest area that the parts of an address name. A state that does not exist is left out.
    pub fn place(country: &str, region: Option<&str>, postal_code: Option<&str>) -> Self {
        let mut region = plain(region.unwrap_or_default());
        if regions::are_listed(country) {
            region = regions::code(country, &region).unwrap_or_default().to_owned();
        }
        // People write the country before the code: `D-27498`, `FI-22100`.
        let postal = postal_code.unwrap_or_default();
        let is_country = |text: &str| text.bytes().all(|byte| byte.is_ascii_alphabetic());
        let postal =
            postal.split_once('-').filter(|(first, _)| is_country(first)).map_or(postal, |(_, code)| code);
        let postal = postal
            .split_once(' ')
            .filter(|(first, _)| [country, &region].contains(first))
            .map_or(postal, |(_, code)| code);
        Self(Parts {
            country: country.as_bytes().try_into().unwrap_or_default(),
            region,
            postal: plain(postal),
            extent: Extent::Prefix,
        })
    }

    pub fn of(address: &Address) -> Self {
        Self::place(&address.country, address.region.as_deref(), address.postal_code.as_deref())
    }

    /// Returns the country's code, or `*`.
    pub fn country(&self) -> &str {
        if self.is_everywhere() { "*" } else { std::str::from_utf8(&self.0.country).unwrap_or("*") }
    }

    pub fn region(&self) -> &str {
        &self.0.region
    }

    /// Returns the same name for every spelling of a known region.
    pub fn standard_region(&self) -> &str {
        let names = regions::names(self.country(), self.region());
        names.and_then(|names| names.split(':').next()).unwrap_or(self.region())
    }

    /// Returns the code of a US territory, which is both a country (`PR`) and a state (`US-PR`).
    pub(super) fn us_territory(&self) -> Option<&str> {
        let code = if self.has_country("US") { self.region() } else { self.country() };
        matches!(code, "AS" | "GU" | "MP" | "PR" | "VI").then_some(code)
    }

    pub fn postal_code(&self) -> &str {
        &self.0.postal
    }

    /// Returns the postal code without the letters that people write before its digits.
    pub(crate) fn bare_postal_code(&self) -> &str {
        super::postal::bare(self.country(), self.postal_code())
    }

    pub(super) fn extent(&self) -> &Extent {
        &self.0.extent
    }

    pub(super) fn has_country(&self, code: &str) -> bool {
        self.0.country == code.as_bytes()
    }

    /// Returns whether the area has a postal code that no address in its country can have.
    pub fn is_impossible(&self) -> bool {
        !self.0.postal.is_empty() && !postal::is_possible(self.country(), &self.0.postal, &self.0.extent)
    }

    /// Returns whether the area has a region that the checkout does not offer.
    pub fn has_unknown_region(&self) -> bool {
        !self.0.region.is_empty() && !regions::is_offered(self.country(), self.region())
    }

    pub fn is_everywhere(&self) -> bool {
        self.0.country == [0; 2]
    }

    /// Returns whether taxes here depend on a state or province that is not known.
    pub fn lacks_region(&self) -> bool {
        regions::are_listed(self.country()) && self.0.region.is_empty()
    }

    /// Compares country, region and the plain prefix. From active version 9 on, `Place` compares addresses.
    pub(super) fn contains(&self, place: &Self) -> bool {
        let area = &self.0;
        let place = &place.0;
        (area.country == place.country || self.is_everywhere())
            && (area.region.is_empty() || area.region == place.region)
            && (area.postal.is_empty() || place.postal.starts_with(&area.postal))
    }
}

/// Returns a text in capitals, without spaces and punctuation. It uses no tables of Unicode, because apply calls it.
fn plain(text: &str) -> String {
    let letters = text.chars().filter(|c| c.is_ascii_alphanumeric() || !c.is_ascii());
    letters.map(|c| if matches!(c, 'é' | 'É') { 'E' } else { c.to_ascii_uppercase() }).collect()
}

impl FromStr for Area {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.trim() == "*" {
            return Ok(Self::default());
        }
        let (land, postal) = text.split_once('/').unwrap_or((text, ""));
        let (country, region) = land.split_once('-').unwrap_or((land, ""));
        let area = input::country(country).map(|country| Self::place(country, Some(region), None));
        let is_one = text.len() <= 64 && !text.contains([',', ';', '|']) && !postal.contains('/');
        let area = area.filter(|area| is_one && area.region().is_empty() == region.is_empty());
        let mut area = area.ok_or_else(|| {
            input::refused(text, "expected a country, a region or a postal prefix, like DE, US-CA or ES/35")
        })?;
        let plain = |code: &str| Self::place(area.country(), Some(region), Some(code)).0.postal;
        let read = postal::read(area.country(), postal, plain).map_err(|why| input::refused(text, why))?;
        (area.0.postal, area.0.extent) = read;
        Ok(area)
    }
}

impl fmt::Display for Area {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.country())?;
        let Parts { region, postal, extent, .. } = &self.0;
        if !region.is_empty() {
            write!(f, "-{region}")?;
        }
        match extent {
            Extent::Prefix if postal.is_empty() => Ok(()),
            Extent::Prefix => write!(f, "/{postal}"),
            Extent::Sector => {
                let (district, sector) =
                    postal.split_at_checked(postal.len().saturating_sub(1)).unwrap_or((postal, ""));
                write!(f, "/{district} {sector}")
            }
            Extent::Through(last) => {
                write!(f, "/{postal}{}{last}", postal::range_sign(self.country(), postal, last))
            }
        }
    }
}

impl Serialize for Area {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        if out.is_human_readable() { out.collect_str(self) } else { self.0.serialize(out) }
    }
}

impl<'de> Deserialize<'de> for Area {
    fn deserialize<D: Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
        if source.is_human_readable() {
            return String::deserialize(source)?.parse().map_err(D::Error::custom);
        }
        Parts::deserialize(source).map(Self)
    }
}

#[cfg(test)]
mod tests {
    use super::Area;

    #[test]
    fn an_area_is_written_so_that_it_reads_back() {
        for (typed, written) in [
            ("de/D-25980 – 25999", "DE/25980-25999"),
            ("DE/D-25980", "DE/25980"),
            ("LV/LV-1001-LV-1099", "LV/1001-1099"),
            ("PL/00-950", "PL/00950"),
            ("PL/00-001-00-999", "PL/00001-00999"),
            ("PL/80..84", "PL/80..84"),
            ("PT/9000-001", "PT/9000001"),
            ("PT/9000-9499", "PT/9000-9499"),
            ("US-CA/90012-1234", "US-CA/900121234"),
            ("SE/620 00...624 99", "SE/62000-62499"),
            ("CA/K1A-0B1", "CA/K1A0B1"),
            ("CA/X0A-X0G", "CA/X0A-X0G"),
            ("GB/pa20-49", "GB/PA20-PA49"),
            ("GB/PA6 7", "GB/PA6 7"),
            ("GB/PA 67", "GB/PA67"),
            ("GB/EH14 5", "GB/EH145"),
            ("GB/SW1A 1AA", "GB/SW1A1AA"),
        ] {
            let area: Area = typed.parse().unwrap();
            assert_eq!((area.to_string().as_str(), area.is_impossible()), (written, false), "{typed}");
            assert_eq!(storage::decode::<Area>(&storage::encode(&area).unwrap()).unwrap(), area);
            assert_eq!(written.parse(), Ok(area));
        }
    }

    #[test]
    fn a_code_that_no_address_has_is_noticed() {
        for typed in ["DE/259800", "DE/Sylt", "GB/PA20PA49", "GB/123"] {
            assert!(typed.parse::<Area>().unwrap().is_impossible(), "{typed}");
        }
    }
}
