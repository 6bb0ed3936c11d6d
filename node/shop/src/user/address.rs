//! Postal addresses.

use serde::{Deserialize, Serialize};

use crate::extended::extended;

/// A shipping or billing address. Personal data: store it inside [`crate::private::Private`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(remote = "Self")]
#[serde(deny_unknown_fields)]
pub struct Address {
    /// The recipient's name.
    #[schema(min_length = 1, max_length = 200, example = "Ada")]
    pub name: String,
    /// The street and number. It must not be empty, except in a pickup order from the built-in storefront, which
    /// may also lack the city.
    #[schema(max_length = 200, example = "1 Main St")]
    pub line1: String,
    #[schema(max_length = 200)]
    pub line2: Option<String>,
    /// The city. Empty for city-states such as Singapore.
    #[schema(max_length = 200, example = "Berlin")]
    pub city: String,
    /// The state, province or county, in countries whose addresses have one.
    #[schema(max_length = 200)]
    pub region: Option<String>,
    /// The postal code. Some countries do not use postal codes.
    #[schema(max_length = 32, example = "10115")]
    pub postal_code: Option<String>,
    /// The upper-case ISO 3166-1 alpha-2 code. Forms such as `de`, `DEU` and `UK` are also accepted.
    #[schema(pattern = "^[A-Z]{2}$", example = "DE")]
    pub country: String,
    /// The phone number, in this country's national format or with a country code. SMS messages are sent to
    /// it.
    #[schema(max_length = 32, example = "030 901820")]
    pub phone: Option<String>,
    #[schema(max_length = 200)]
    #[serde(default, skip_serializing_if = "crate::extended::is_default")]
    pub company: Option<String>,
    /// The district of the city, in countries whose addresses need one: bairro, colonia, ward, suburb.
    #[schema(max_length = 200)]
    #[serde(default, skip_serializing_if = "crate::extended::is_default")]
    pub district: Option<String>,
}

extended!(Address: name line1 line2 city region postal_code country [phone: company district] => json Self);
