//! The fields of the checkout's addresses. The country decides which there are.

use std::collections::BTreeSet;

use serde::Serialize;
use shop::pricing::tax::TaxSystem;
use shop::user::Address;
use shopnode_api_types::user::{PostalCodeError, has_country_prefix, lacks_house_number};
use shopnode_theme::Prepared;
use shopnode_theme::address::AddressFormat;
use storage::Fault;

use super::draft::Draft;
use crate::form::Form;
use crate::storefront::summary::home_country;
use crate::storefront::visit::{Dependencies, Visit};

/// What the names of an address's fields start with.
pub const MAIN: &str = "";
pub const BILLING: &str = "billing_";
/// The text that asks for a house number, and the hidden field which says that the shopper has been asked.
pub const HOUSE_NUMBER: &str = "house_number";
/// All fields of an address but the country.
const TYPED: [&str; 9] =
    ["name", "line1", "line2", "company", "district", "city", "region", "postal_code", "phone"];

#[derive(Debug, Serialize)]
pub struct Field<Text = &'static str> {
    name: String,
    /// The name of a text in `[field]`.
    label: String,
    value: String,
    /// A token of the HTML standard, section 4.10.18.7.
    autocomplete: String,
    is_required: bool,
    /// Whether the label says that the field can stay empty.
    is_optional: bool,
    /// The name of a text in `[wrong]`.
    error: Option<&'static str>,
    /// The values and labels to choose from. Empty if the value is typed.
    choices: Vec<(Text, Text)>,
}

impl Field {
    pub fn of(draft: &Draft, name: &str, autocomplete: &str) -> Field {
        Field {
            name: name.to_owned(),
            label: name.trim_start_matches(BILLING).to_owned(),
            value: draft.form.text(name).to_owned(),
            autocomplete: autocomplete.to_owned(),
            is_required: false,
            is_optional: name != "code",
            error: draft.errors.iter().find(|(field, _)| field == name).map(|(_, text)| *text),
            choices: Vec::new(),
        }
    }

    pub fn required(self) -> Field {
        Field { is_required: true, is_optional: false, ..self }
    }

    /// Shoppers share a field without choices while it has neither a value nor an error.
    pub fn prepared(&self, visit: &Visit) -> Result<Prepared, Fault> {
        let Field { name, label, value, autocomplete, is_required, is_optional, error, choices } = self;
        if !value.is_empty() || error.is_some() || !choices.is_empty() {
            return Ok(Prepared::of(self));
        }
        let key = format!("empty {name} {label} {autocomplete} {is_required} {is_optional}");
        visit.part(&visit.app.response_cache.address_forms, &key, &mut Dependencies::default(), |_| {
            Ok(Prepared::of(self))
        })
    }
}

#[derive(Debug, Serialize)]
pub struct AddressFields {
    country: Prepared,
    name: Field,
    line1: Field,
    /// The second line and the company.
    extras: Vec<Prepared>,
    /// The postal code, city and region, as the country has them.
    place: Vec<Field>,
    phone: Prepared,
    has_extras: bool,
    /// Whether the street, an extra or the place has a value or an error.
    has_street: bool,
    is_filled: bool,
}

impl AddressFields {
    /// Shoppers share the fields of an address in which only the country is set.
    pub fn of(visit: &Visit, draft: &Draft, prefix: &str) -> Result<Prepared, Fault> {
        let read = || AddressFields::read(visit, draft, prefix).map(|fields| Prepared::of(&fields));
        let is_typed = |name: &str| draft.form.optional(&[prefix, name].concat()).is_some();
        if !draft.errors.is_empty() || TYPED.into_iter().any(is_typed) {
            return read();
        }
        let country = draft.form.text(&[prefix, "country"].concat());
        let Draft { currency, is_delivered, delivery, .. } = draft;
        let name = format!(
            "{prefix}{country} {currency} {is_delivered} {} {}",
            delivery.is_pickup, delivery.needs_phone
        );
        visit.part(&visit.app.response_cache.address_forms, &name, &mut Dependencies::default(), |_| read())
    }

    fn read(visit: &Visit, draft: &Draft, prefix: &str) -> Result<AddressFields, Fault> {
        let section = if prefix == MAIN && draft.is_delivered { "shipping" } else { "billing" };
        let is_pickup = prefix == MAIN && draft.delivery.is_pickup;
        let field = |name: &str, token: &str, is_required: bool| {
            debug_assert!(name == "country" || TYPED.contains(&name), "other shoppers would see {name}");
            let is_required = is_required && (!is_pickup || ["country", "name"].contains(&name));
            let field = Field::of(draft, &format!("{prefix}{name}"), &format!("{section} {token}"));
            // A browser would not send the form while a folded field is required.
            Field { is_required: is_required && prefix == MAIN, is_optional: !is_required, ..field }
        };
        let country = field("country", "country", true);
        let format = AddressFormat::of(&country.value);
        let place = |(name, is_required)| match name {
            "region" => Field {
                label: if format.region_name.is_empty() { name } else { format.region_name }.to_owned(),
                choices: format.regions().collect(),
                ..field(name, "address-level1", is_required)
            },
            "city" => field(name, "address-level2", is_required),
            "district" => {
                Field { label: "neighbourhood".to_owned(), ..field(name, "address-level3", is_required) }
            }
            _ => field(name, "postal-code", is_required),
        };
        let extras = [field("line2", "address-line2", false), field("company", "organization", false)];
        let place: Vec<Field> = format.fields(&country.value).into_iter().map(place).collect();
        let line1 = field("line1", "address-line1", true);
        let has_street = place
            .iter()
            .chain(&extras)
            .chain([&line1])
            .any(|field| !field.value.is_empty() || field.error.is_some());
        let mut phone = field("phone", "tel", prefix == MAIN && draft.delivery.needs_phone);
        // The usual text offers to leave the field empty.
        if phone.is_required && phone.error == Some("phone") {
            phone.error = Some("value");
        }
        Ok(AddressFields {
            name: field("name", "name", true),
            line1,
            has_street,
            has_extras: extras.iter().any(|field| !field.value.is_empty()),
            extras: extras.iter().map(|field| field.prepared(visit)).collect::<Result<_, _>>()?,
            place,
            phone: phone.prepared(visit)?,
            is_filled: is_filled(&draft.form, prefix),
            country: country_field(visit, draft.currency, country, section == "billing" || is_pickup)?,
        })
    }
}

/// Adds the countries to choose from. The list is long, so shoppers share it whatever else they have typed.
fn country_field(
    visit: &Visit,
    currency: shop::Currency,
    field: Field,
    takes_any: bool,
) -> Result<Prepared, Fault> {
    let key = format!(
        "{} {} {} {:?} {currency} {takes_any}",
        field.name, field.autocomplete, field.value, field.error
    );
    visit.part(&visit.app.response_cache.address_forms, &key, &mut Dependencies::default(), |_| {
        let served = served_countries(visit, currency);
        // The list always has the country for which the page is priced.
        let offered = visit.frame.texts.countries().iter().filter(|country| {
            takes_any || country.code == field.value || served.is_empty() || served.contains(&*country.code)
        });
        let choices = offered.map(|country| (&*country.code, &*country.name)).collect();
        Ok(Prepared::of(&Field::<&str> { choices, ..field }))
    })
}

/// Returns the countries that the shop delivers to, or none if it takes any address. That includes a shop without shipping
/// methods, one that only offers pickup, and one with live rates.
fn served_countries(visit: &Visit, currency: shop::Currency) -> BTreeSet<&str> {
    let methods = visit.rules.shipping.iter().flat_map(|table| &table.methods);
    let areas = methods.filter(|method| method.price.currency == currency).flat_map(|method| &method.zone);
    if visit.rules.has_live_rates() || areas.clone().any(|area| area.is_everywhere()) {
        return BTreeSet::new();
    }
    areas.map(|area| area.country()).collect()
}

/// Returns the form with a country in each address: the shop's own, or the first that it delivers to.
pub fn with_countries(visit: &Visit, currency: shop::Currency, mut form: Form) -> Form {
    let all = visit.frame.texts.countries().iter().map(|country| country.code.as_str());
    let mut preferred = home_country(visit).into_iter().chain(["DE"]).chain(all);
    let served = served_countries(visit, currency);
    let mut fallback =
        preferred.find(|country| served.is_empty() || served.contains(*country)).unwrap_or("DE");
    for name in ["country", "billing_country"] {
        fallback = shop::input::country(form.text(name)).unwrap_or(fallback);
        form = form.with(name, fallback);
    }
    form
}

/// Returns the form with each region as its country lists it. A browser that has filled in another country's address has
/// put the region into a field that shoppers do not see.
pub fn with_regions(mut form: Form) -> Form {
    for [country, region, autofilled] in [
        ["country", "region", "autofilled_region"],
        ["billing_country", "billing_region", "billing_autofilled_region"],
    ] {
        let format = AddressFormat::of(form.text(country));
        let found = if format.regions().next().is_some() {
            [region, autofilled].into_iter().find_map(|name| format.find_region(form.optional(name)?))
        } else {
            // A shopper who sees the field may have emptied it.
            form.optional(autofilled).filter(|_| !form.has(region))
        };
        if let Some(found) = found.map(str::to_owned) {
            form = form.with(region, found);
        }
    }
    form
}

pub fn is_filled(form: &Form, prefix: &str) -> bool {
    let names = ["name", "line1", "line2", "company", "postal_code", "city"];
    names.iter().any(|name| form.optional(&format!("{prefix}{name}")).is_some())
}

/// Reads an address. Fields that its country does not have are left over from another country.
pub fn address(form: &Form, prefix: &str) -> Address {
    let optional = |name: &str| form.optional(&format!("{prefix}{name}")).map(str::to_owned);
    let text = |name: &str| optional(name).unwrap_or_default();
    let country = text("country");
    let format = AddressFormat::of(&country);
    let local = |name: &str| {
        optional(name).filter(|_| format.fields(&country).iter().any(|(known, _)| *known == name))
    };
    let is_listed = |region: &String| {
        format.regions().next().is_none() || format.regions().any(|(known, _)| known == region)
    };
    Address {
        name: text("name"),
        line1: text("line1"),
        line2: optional("line2"),
        city: local("city").unwrap_or_default(),
        region: local("region").filter(is_listed),
        postal_code: local("postal_code"),
        phone: optional("phone"),
        company: optional("company"),
        district: local("district"),
        country,
    }
}

/// Returns the field and the name of the text, if an address's postal code does not match its country or state.
pub fn wrong_postal_code(form: &Form, prefix: &str) -> Option<(String, &'static str)> {
    let text = match PostalCodeError::of(&address(form, prefix))? {
        PostalCodeError::Format { .. } => "postal_code",
        PostalCodeError::Region => "postal_code_region",
    };
    Some((format!("{prefix}postal_code"), text))
}

/// Asks only once for a missing house number, because a few addresses have none.
pub fn doubtful_street(form: &Form, prefix: &str, address: &Address) -> Option<(String, &'static str)> {
    (lacks_house_number(address) && !form.has(HOUSE_NUMBER)).then(|| (format!("{prefix}line1"), HOUSE_NUMBER))
}

/// Finds a mistyped tax ID, if the shop knows the check digits of the buyer's country.
pub fn is_plausible_tax_id(form: &Form, typed: &str) -> bool {
    let country = form.text(if is_filled(form, BILLING) { "billing_country" } else { "country" });
    let Some(system) = TaxSystem::of(country) else { return true };
    let is_foreign = has_country_prefix(typed) && !typed.to_ascii_uppercase().starts_with(system.country);
    is_foreign || TaxSystem::knows_id(typed)
}

/// Returns the names of the required fields of an address that are empty, in the order of the page.
pub fn missing(form: &Form, prefix: &str) -> Vec<String> {
    let address = address(form, prefix);
    let local = AddressFormat::of(&address.country).fields(&address.country);
    let required =
        [("name", true), ("line1", true)].into_iter().chain(local).filter(|(_, is_required)| *is_required);
    let names =
        required.map(|(name, _)| (name == "region" && address.region.is_none(), format!("{prefix}{name}")));
    names
        .filter(|(is_unknown, name)| *is_unknown || form.optional(name).is_none())
        .map(|(_, name)| name)
        .collect()
}
