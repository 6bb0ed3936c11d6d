//! The fields that the addresses of each country have, and their order.
//!
//! `countries/addresses.txt` is derived from Google's Address Data Service (CC BY 4.0), as `google-i18n-address` 3.1.1
//! distributes it. A line has the country, its fields in order, those that are required, what a region is called, and the
//! regions. The fields are `D` (district), `C` (city), `S` (region) and `Z` (postal code).

use std::collections::BTreeMap;
use std::sync::LazyLock;

use shop::user::Address;
use shopnode_languages::Texts;

static FORMATS: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| {
    include_str!("countries/addresses.txt").lines().filter_map(|line| line.split_once('|')).collect()
});

/// How countries write postal codes that have several parts: `9` is a digit, `A` a letter, and `?` either. Issued documents show
/// them, so a change needs a new `shop::invoice::Rendering`.
const POSTAL_FORMS: [(&[&str], &[&str]); 12] = [
    (&["BR"], &["99999-999"]),
    (&["CA"], &["A9A 9A9"]),
    (&["CZ", "GR", "SE", "SK"], &["999 99"]),
    (&["GB", "GG", "GI", "IM", "JE", "XI"], &["A9 9AA", "A?? 9AA", "AA9? 9AA"]),
    (&["IE"], &["A9? ????"]),
    (&["JP"], &["999-9999"]),
    (&["LT", "LV"], &["AA-9999", "AA-99999"]),
    (&["MT"], &["AAA 9999"]),
    (&["NL"], &["9999 AA"]),
    (&["PL"], &["99-999"]),
    (&["PT"], &["9999-999"]),
    (&["US", "PR"], &["99999-9999"]),
];

/// The part of an address that follows the street.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AddressFormat {
    fields: &'static str,
    required: &'static str,
    /// What a region is called, such as `state` or `prefecture`.
    pub region_name: &'static str,
    regions: &'static str,
}

impl AddressFormat {
    pub fn of(country: &str) -> Self {
        let line = FORMATS.get(country).copied();
        let mut columns = line.unwrap_or("ZC|C").split('|');
        let [fields, required, region_name, regions] = [(); 4].map(|()| columns.next().unwrap_or_default());
        Self { fields, required, region_name, regions }
    }

    /// Returns the names of the fields as in the API, and whether each is required. The API needs a city everywhere but in
    /// city-states.
    pub fn fields(&self, country: &str) -> Vec<(&'static str, bool)> {
        let needs_city = !shop::input::is_city(country);
        let field = |letter| match letter {
            'D' => ("district", self.required.contains(letter)),
            'S' => ("region", self.required.contains(letter)),
            'Z' => ("postal_code", self.required.contains(letter)),
            _ => ("city", needs_city),
        };
        let city = (needs_city && !self.fields.contains('C')).then_some('C');
        self.fields.chars().chain(city).map(field).collect()
    }

    /// Returns the value and the name of each region. It is empty if the region is typed, or not asked for.
    pub fn regions(&self) -> impl Iterator<Item = (&'static str, &'static str)> + use<> {
        self.regions.split_terminator(';').map(|region| region.split_once('=').unwrap_or((region, region)))
    }

    /// Returns the value of the region that has this value or name, in any letter case.
    pub fn find_region(&self, text: &str) -> Option<&'static str> {
        let is_text = |known: &str| {
            known.chars().flat_map(char::to_lowercase).eq(text.chars().flat_map(char::to_lowercase))
        };
        self.regions().find(|(value, name)| is_text(value) || is_text(name)).map(|(value, _)| value)
    }
}

/// Returns a postal code in its country's form, if it fits one.
fn postal_form(country: &str, typed: &str) -> Option<String> {
    let (_, forms) = POSTAL_FORMS.iter().find(|(countries, _)| countries.contains(&country))?;
    forms.iter().find_map(|form| {
        let mut rest = typed.chars().filter(|c| c.is_alphanumeric()).map(|c| c.to_ascii_uppercase());
        let fill = |model| match model {
            '9' => rest.next().filter(char::is_ascii_digit),
            'A' => rest.next().filter(char::is_ascii_alphabetic),
            '?' => rest.next(),
            sign => Some(sign),
        };
        let written = form.chars().map(fill).collect::<Option<String>>()?;
        rest.next().is_none().then_some(written)
    })
}

/// Returns the lines of an address as they stand on an envelope.
pub fn lines(address: &Address, texts: &Texts) -> Vec<String> {
    let typed = address.postal_code.as_deref();
    let written = typed.and_then(|typed| postal_form(&address.country, typed));
    lines_with_code(address, written.as_deref().or(typed), texts)
}

/// As [`lines`], with exactly this postal code.
pub fn lines_with_code(address: &Address, code: Option<&str>, texts: &Texts) -> Vec<String> {
    let format = AddressFormat::of(&address.country);
    let city = Some(address.city.as_str());
    let region = address.region.as_deref();
    let is_code_first = format.fields.starts_with('Z');
    let place = if is_code_first { [code, city, region] } else { [city, region, code] };
    let place = place.into_iter().flatten().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ");
    let lines = [
        Some(address.name.as_str()),
        address.company.as_deref(),
        Some(&address.line1),
        address.line2.as_deref(),
        address.district.as_deref(),
        Some(&place),
        Some(texts.country(&address.country)),
    ];
    lines.into_iter().flatten().filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// Returns the lines of a pickup point, with the recipient's post number.
pub fn point_lines(point: &shop::order::PickupPoint, texts: &Texts) -> Vec<String> {
    let number =
        point.post_number.iter().map(|number| format!("{} {number}", texts.get("field", "post_number")));
    lines(&point.address(), texts).into_iter().chain(number).collect()
}

#[cfg(test)]
mod tests {
    use shop::pricing::Area;

    use super::{AddressFormat, FORMATS, postal_form};

    #[test]
    fn a_postal_code_is_written_in_its_country_s_form() {
        for (country, typed, written) in [
            ("NL", "1012ab", Some("1012 AB")),
            ("CA", "h3z-2y7", Some("H3Z 2Y7")),
            ("GB", "sw1a1aa", Some("SW1A 1AA")),
            ("JP", "〒9000001", Some("900-0001")),
            ("GB", "BFPO 61", None),
            ("PL", "009501", None),
        ] {
            assert_eq!(postal_form(country, typed).as_deref(), written);
        }
    }

    #[test]
    fn an_area_can_name_exactly_the_regions_of_the_checkout() {
        for country in FORMATS.keys() {
            let format = AddressFormat::of(country);
            let is_known = |region: &str| {
                let area = Area::place(country, Some(region), None);
                !area.region().is_empty() && !area.has_unknown_region()
            };
            // The Pacific states that the US Postal Service serves are no regions of the USA.
            let is_state = |region: &str| *country == "US" && ["FM", "MH", "PW"].contains(&region);
            assert!(format.regions().all(|(region, _)| is_known(region) || is_state(region)), "{country}");
            assert_eq!(
                is_known("Atlantis"),
                format.fields.contains('S') && format.regions.is_empty(),
                "{country}"
            );
        }
    }

    #[test]
    fn a_country_decides_the_fields_and_their_order() {
        let fields = |country| AddressFormat::of(country).fields(country);
        assert_eq!(fields("DE"), [("postal_code", true), ("city", true)]);
        assert_eq!(fields("US"), [("city", true), ("region", true), ("postal_code", true)]);
        assert!(fields("IE").contains(&("postal_code", false)));
        assert!(fields("HK").iter().all(|(name, _)| *name != "postal_code"));
        assert!(AddressFormat::of("US").regions().any(|region| region == ("NY", "New York")));
    }
}
