//! Checks the addresses in a form. The API only warns of a wrong postal code, but a person can correct it at once.

use shop::user::Address;
use shopnode_api_types::user::PostalCodeError;

use super::Typed;

/// Returns what is wrong with the field `name`, if it is a postal code. A place that was not changed stays as it is.
pub(super) fn postal_code_error(typed: &Typed, name: &str) -> Option<PostalCodeError> {
    let address = name.strip_suffix("postal_code")?;
    let fields = ["country", "region", "postal_code"]
        .map(|part| typed.seen.iter().find(|field| field.0.strip_prefix(address) == Some(part)));
    if !fields.into_iter().flatten().any(|field| typed.is_changed(field)) {
        return None;
    }
    let [country, region, postal_code] = fields.map(|field| field.map(|field| typed.value(field).to_owned()));
    PostalCodeError::of(&Address { country: country?, region, postal_code, ..Address::default() })
}
