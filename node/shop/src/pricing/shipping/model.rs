//! The records of shipping. They are stored by position: append only.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::catalog::Slug;
use crate::money::Money;
use crate::pricing::Area;
use crate::table;

table!(
    /// The shipping table: one record. Without it, shipping is free to anywhere.
    Shipping: () => ShippingTable,
    audit: Whole(|()| "shipping".into()), secrets: None, files: None, personal: None;
);

/// The shop's shipping configuration. If it has no methods, shipping is free to any destination.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ShippingTable {
    /// Incremented on every change. An update that specifies a revision is rejected unless it matches the
    /// current one.
    pub revision: Option<u64>,
    /// Whether `free_from` and subtotal tiers use the subtotal after discounts. If false, a discount code
    /// never causes an order to lose free shipping.
    pub thresholds_after_discounts: bool,
    pub methods: Vec<ShippingMethod>,
    /// The tracking URL of each carrier, with `{number}` as a placeholder for the tracking number.
    pub carriers: BTreeMap<String, String>,
}

storage::versioned!(ShippingTable, 1);

/// A shipping method for one zone and one currency. Methods for other zones or currencies can have the same
/// name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShippingMethod {
    pub name: Slug,
    /// The title displayed to shoppers.
    pub title: Option<String>,
    /// The areas that the method delivers to. An address is offered only the methods that match it most
    /// specifically.
    #[serde(default)]
    pub zone: Vec<Area>,
    /// The pickup location, as an alternative to `zone`. Tax is calculated for this location.
    pub pickup_at: Option<Area>,
    #[serde(default)]
    pub basis: ShippingBasis,
    /// The price below the first tier.
    pub price: Money,
    #[serde(default)]
    pub tiers: Vec<ShippingTier>,
    /// The minimum subtotal for free shipping.
    pub free_from: Option<Money>,
    pub min_grams: Option<u32>,
    pub max_grams: Option<u32>,
    pub min_days: Option<u16>,
    pub max_days: Option<u16>,
    /// The tax category of the shipping charge. If unset, the location's standard rate determines how
    /// shipping is taxed.
    pub tax_category: Option<Slug>,
    /// The address that shoppers see for `pickup_at`, on one line.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub pickup_address: Option<String>,
    /// The service with which labels are bought.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub service: Option<CarrierService>,
}

/// A service of a connected carrier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CarrierService {
    /// The name of the connection.
    pub connection: Slug,
    /// The code in the carrier's list of services.
    #[schema(min_length = 1, max_length = 200)]
    pub code: String,
    /// Whether the buyer has to choose a pickup point.
    #[serde(default)]
    pub needs_point: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ShippingBasis {
    #[default]
    Flat,
    /// Tier thresholds are weights in grams.
    Weight,
    /// Tier thresholds are subtotals in minor units.
    Subtotal,
    /// Prices are per unit, and tier thresholds are quantities.
    Units,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShippingTier {
    pub from: i64,
    pub price: Money,
}

/// A shipping method available for a cart, with its price before promotions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ShippingOption {
    pub method: Slug,
    pub title: Option<String>,
    pub is_pickup: bool,
    pub price: Money,
    pub free_from: Option<Money>,
    pub min_days: Option<u16>,
    pub max_days: Option<u16>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_address: Option<String>,
    /// Whether an order with this method needs a `pickup_point`. Omitted if false.
    #[serde(default, skip_serializing_if = "crate::extended::is_default")]
    pub needs_point: bool,
}

/// The shipping cost, in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ShippingCharge {
    pub method: Slug,
    pub title: Option<String>,
    pub is_pickup: bool,
    pub price: i64,
    /// The price of the cheapest delivery option that was offered.
    pub standard_price: i64,
    pub discount: i64,
    pub tax: i64,
    pub total: i64,
    /// The method's `pickup_address` when the order was placed.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub pickup_address: Option<String>,
    /// The method's `service` when the order was placed.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub service: Option<CarrierService>,
}

impl ShippingCharge {
    pub fn needs_point(&self) -> bool {
        self.service.as_ref().is_some_and(|service| service.needs_point)
    }

    /// Returns what the shopper paid beyond the cheapest delivery, with tax.
    pub fn surcharge(&self) -> i64 {
        let paid = self.price - self.discount;
        crate::pricing::arithmetic::half_up(self.total, (paid - self.standard_price).max(0), paid)
    }
}

impl ShippingMethod {
    pub fn needs_point(&self) -> bool {
        self.service.as_ref().is_some_and(|service| service.needs_point)
    }

    pub(super) fn carries(&self, grams: i64) -> bool {
        self.min_grams.is_none_or(|least| grams >= least.into())
            && self.max_grams.is_none_or(|most| grams <= most.into())
    }
}

impl ShippingTable {
    /// Returns whether the weight of a cart decides on a method or its price.
    pub fn uses_weight(&self) -> bool {
        self.methods.iter().any(|method| {
            method.basis == ShippingBasis::Weight || method.min_grams.is_some() || method.max_grams.is_some()
        })
    }

    /// Returns the link to a shipment, if the carrier has a template.
    pub fn tracking_url(&self, carrier: &str, number: &str) -> Option<String> {
        let (_, template) = self.carriers.iter().find(|(name, _)| name.eq_ignore_ascii_case(carrier))?;
        let escape = |byte: u8| {
            if byte.is_ascii_alphanumeric() { char::from(byte).to_string() } else { format!("%{byte:02X}") }
        };
        let number: String = number.bytes().filter(|byte| *byte != b' ').map(escape).collect();
        Some(template.replace("{number}", &number)).filter(|url| url.len() <= 512)
    }
}
