//! Connected services, as the API takes and shows them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::Timestamp;
use shop::advice::{AdviceSettings, OnFailure};
use shop::catalog::Slug;
use shop::providers::{Account, Connection, Failure};
use utoipa::ToSchema;

/// A connected payment provider, carrier or extension, without its credentials.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConnectionView {
    pub name: Slug,
    /// `paypal`, `sendcloud` or `extension`.
    pub adapter: String,
    /// What shoppers and staff see.
    pub title: String,
    pub account: Account,
    /// Whether it gets new payments, labels and requests for advice. Work that has begun continues either way.
    pub offered: bool,
    /// Whether it gets names, street addresses, email addresses and phone numbers.
    pub personal_data: bool,
    /// The adapter's own values, such as an extension's `url`.
    pub settings: BTreeMap<String, String>,
    /// Null unless it takes payments.
    pub payments: Option<shop::payment::Rules>,
    /// Null unless it sells labels.
    pub shipping: Option<shop::label::Rules>,
    /// Null unless it gives advice at the checkout.
    pub advice: Option<AdviceSettings>,
    /// The last failure of each kind of call.
    pub failures: BTreeMap<String, Failure>,
    pub revision: u64,
    pub updated_at: Timestamp,
}

impl From<Connection> for ConnectionView {
    fn from(stored: Connection) -> Self {
        Self {
            name: stored.name,
            adapter: stored.adapter,
            title: stored.title,
            account: stored.account,
            offered: stored.is_offered,
            personal_data: stored.sees_personal_data,
            settings: stored.settings,
            payments: stored.payments,
            shipping: stored.shipping,
            advice: stored.advice,
            failures: stored.failures,
            revision: stored.revision,
            updated_at: stored.updated_at,
        }
    }
}

/// The fields to update. An omitted field is kept.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ConnectionPatch {
    /// 1 to 60 characters.
    pub title: Option<String>,
    pub offered: Option<bool>,
    /// A connection that takes payments or sells labels cannot be offered without.
    pub personal_data: Option<bool>,
    /// Only for an extension that gives advice.
    pub on_failure: Option<OnFailure>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ExtensionInput {
    /// 1 to 40 of the characters `a` to `z`, `0` to `9` and `-`. It cannot be changed.
    #[schema(example = "mollie")]
    pub name: String,
    /// Gets every call. The rules for webhook endpoints apply, and it has no query.
    pub url: String,
    /// Whether it gets names, street addresses, email addresses and phone numbers. Payments and labels need them.
    #[serde(default)]
    pub personal_data: bool,
    /// A signing secret that the extension already has: `whsec_` and 24 to 64 bytes in Base64. By default, the shop generates one.
    #[schema(value_type = Option<String>)]
    pub secret: Option<shop::Private<String>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExtensionCreated {
    pub name: Slug,
    /// Signs calls and callbacks. It is not shown again. Null if the request had one.
    #[schema(value_type = Option<String>)]
    pub secret: Option<shop::Private<String>>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ExtensionRefresh {
    /// A new URL. It is stored only if the manifest can be read there.
    pub url: Option<String>,
}
