//! Parts of the world, for rates, zones and markets.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::regions;
use crate::typed;
use crate::user::Address;

/// A country (`DE`), a region (`US-CA`), the postal codes with a beginning (`ES/35`, `US-CA/900`), or everywhere (`*`).
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema), schema(value_type = String, example = "DE"))]
pub struct Area(Parts);

/// An empty part stands for any.
#[derive(Debug, Clone, Default, Eq, Serialize, Deserialize)]
struct Parts {
    country: [u8; 2],
    region: String,
    postal: String,
}

/// The order of the fields, byte by byte. Most parts are empty, and `memcmp` is slow for these on processors with AVX-512.
impl Ord for Parts {
    fn cmp(&self, other: &Self) -> Ordering {
        let by_bytes = |ours: &str, theirs: &str| ours.bytes().cmp(theirs.bytes());
        (self.country.cmp(&other.country))
            .then_with(|| by_bytes(&self.region, &other.region))
            .then_with(|| by_bytes(&self.postal, &other.postal))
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

    pub fn postal_code(&self) -> &str {
        &self.0.postal
    }

    pub fn is_everywhere(&self) -> bool {
        self.0.country == [0; 2]
    }

    /// Returns whether taxes here depend on a state or province that is not known.
    pub fn lacks_region(&self) -> bool {
        regions::are_listed(self.country()) && self.0.region.is_empty()
    }

    pub fn contains(&self, place: &Self) -> bool {
        let (area, place) = (&self.0, &place.0);
        (area.country == place.country || self.is_everywhere())
            && (area.region.is_empty() || area.region == place.region)
            && (area.postal.is_empty() || place.postal.starts_with(&area.postal))
    }

    pub fn is_in(&self, areas: &[Self]) -> bool {
        areas.iter().any(|area| area.contains(self))
    }

    /// Orders the areas that contain one place: the most specific is the greatest.
    pub(crate) fn specificity(&self) -> (usize, bool, bool) {
        (self.0.postal.len(), !self.0.region.is_empty(), !self.is_everywhere())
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
        let area = typed::country(country).map(|country| Self::place(country, Some(region), Some(postal)));
        let is_one = text.len() <= 64 && !text.contains([',', ';', '|']) && !postal.contains('/');
        let area = area.filter(|area| is_one && area.region().is_empty() == region.is_empty());
        area.ok_or_else(|| {
            typed::refused(text, "expected a country, a region or a postal prefix, like DE, US-CA or ES/35")
        })
    }
}

impl fmt::Display for Area {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.country())?;
        let parts = [('-', &self.0.region), ('/', &self.0.postal)];
        parts
            .iter()
            .filter(|(_, part)| !part.is_empty())
            .try_for_each(|(sign, part)| write!(f, "{sign}{part}"))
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
