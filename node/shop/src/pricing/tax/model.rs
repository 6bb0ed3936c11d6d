//! The records of tax. They are stored by position: append only.

use serde::{Deserialize, Serialize};

use super::defaults;
use crate::catalog::Slug;
use crate::money::Currency;
use crate::pricing::{Area, Percent};
use crate::table;
use crate::time::Timestamp;

table!(
    /// The tax table: one record. Without it, the shop charges no tax.
    Tax: () => TaxTable,
    audit: Whole(|()| "tax".into()), secrets: None, files: None, personal: None;
);

/// Where the shop charges tax, and how much.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaxTable {
    /// Incremented on every change. An update that specifies a revision is rejected unless it matches the
    /// current one.
    pub revision: Option<u64>,
    /// The shop's location. The shop is registered for tax in this country or, in the USA, in this state.
    pub home: Area,
    /// The shop's own VAT id. If set, VIES returns a consultation number for each check.
    pub vat_id: Option<String>,
    pub prices_include_tax: bool,
    /// Currencies whose prices exclude tax, even though prices in other currencies include it.
    #[serde(default)]
    pub net_currencies: Vec<Currency>,
    /// Whether shipping prices exclude tax, even though product prices include it.
    #[serde(default)]
    pub net_shipping: bool,
    /// Whether tax-inclusive prices vary with the destination's tax rate. If false, consumers pay the same
    /// price everywhere.
    #[serde(default)]
    pub same_net: bool,
    /// Whether tax is rounded per line. If false, it is rounded once per rate, as EN 16931 and Japan require.
    #[serde(default)]
    pub round_per_line: bool,
    /// Whether consumers in other EU member states pay their own country's rate. Mandatory above 10,000 EUR a
    /// year.
    #[serde(default)]
    pub one_stop_shop: bool,
    #[serde(default)]
    pub provider: TaxProvider,
    /// Additional areas in which the shop charges tax.
    #[serde(default)]
    pub registrations: Vec<Registration>,
    /// The tax rates. Defaults to the standard rates of the EU, GB, CH, CA, AU, NZ and JP.
    #[serde(default = "defaults::rates")]
    pub rates: Vec<TaxRate>,
    /// The EU VAT territory. Defaults to the current territory.
    #[serde(default = "defaults::eu")]
    pub eu: VatTerritory,
    /// Who pays VAT at the border on a parcel above 135 GBP from abroad to Great Britain. An update without it keeps
    /// the current value, and a new registration there starts with `buyer`. Until it is set, the shop charges VAT.
    #[serde(default, with = "storage::Since::<12>", skip_serializing_if = "storage::since::is_omitted")]
    pub uk_importer: Option<Importer>,
}

storage::versioned!(TaxTable, 1);

/// Who imports a parcel.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Importer {
    /// The shop charges no VAT at the checkout.
    Buyer,
    /// The shop delivers with duty paid, or from stock in the country, and charges VAT at the checkout.
    Seller,
}

/// The VAT territory of the EU.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VatTerritory {
    pub members: Vec<Area>,
    /// Parts of member states that are outside the territory.
    pub except: Vec<Area>,
    /// Areas that are part of the territory for goods only.
    pub for_goods: Vec<Area>,
}

/// Who calculates the tax.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TaxProvider {
    /// The shop, using its own rates.
    #[default]
    Own,
    /// The external tax provider. If it does not respond, the order is rejected.
    Outside,
    /// The external tax provider, falling back to the shop's own rates if it does not respond.
    OutsideOrOwn,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Registration {
    pub area: Area,
    pub number: Option<String>,
    pub from: Option<Timestamp>,
}

/// A tax rate. The most specific area applies. Rates with different names in that area are all charged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaxRate {
    pub area: Area,
    /// The product tax category. Null for the standard rate. A category needs a rate wherever the shop
    /// charges tax.
    pub category: Option<Slug>,
    /// The name of the tax on invoices.
    pub name: String,
    pub percent: Percent,
    /// The time at which this rate replaces the previous rate with the same name.
    pub from: Option<Timestamp>,
    /// How shipping is taxed in this area. Applies to standard rates only.
    #[serde(default)]
    pub shipping: ShippingTax,
    /// Whether the rate is charged only if the shop is located or registered in this specific region.
    #[serde(default)]
    pub regional: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ShippingTax {
    /// Shipping is allocated to the goods in proportion to their value, and taxed at their rates.
    #[default]
    AsGoods,
    /// At the standard rate.
    Taxed,
    Exempt,
}

/// A customer's tax exemption.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Exemption {
    pub area: Area,
    pub certificate: Option<String>,
    pub until: Option<Timestamp>,
}

/// The result of checking the buyer's VAT id with VIES. Tax is charged unless the id is valid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct VatCheck {
    /// The country that issued the id (ISO 3166-1).
    pub country: String,
    pub result: VatResult,
    pub at: Timestamp,
    /// The VIES consultation number, which proves that the check was made.
    pub consultation_number: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum VatResult {
    Valid,
    Invalid,
    /// VIES did not respond. The merchant can check the id later and refund the tax.
    Unavailable,
}

/// The tax at one rate, in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TaxLine {
    pub name: String,
    pub percent: Percent,
    /// The jurisdiction that levies the tax.
    pub area: Area,
    /// The amount excluding tax.
    pub net: i64,
    pub amount: i64,
}

/// The reason for a line's tax treatment. New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TaxReason {
    /// At the rate of the place of delivery.
    Destination,
    /// At the shop's home rate, for a sale to another member state.
    Origin,
    IntraCommunitySupply,
    ReverseCharge,
    Export,
    NotRegistered,
    ExemptCustomer,
    ExemptGoods,
    ZeroRated,
    /// The table has no rate for this place and time.
    NoRate,
    OutsideProvider,
    /// A gift card is a means of payment. Tax is charged on what it buys.
    GiftCard,
}
