//! What staff have agreed on with a buyer: own prices, lines that are no product, a discount, and the price of shipping.
//!
//! An agreement replaces records and rules before the order is priced, so tax and totals follow as for any other order.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::since::is_omitted;
use storage::{Fault, Read, ReadBytes, Since};
use utoipa::ToSchema;

use crate::catalog::{Backorder, LineFieldValues, LineFields, Sku, SkuRecord, Skus, Slug, VariantDetails};
use crate::ids::{LocationId, ProductId, VariantId};
use crate::inventory::Allocation;
use crate::money::{Currency, Money};
use crate::order::{Line, LineRequest, Recipient};
use crate::pricing::promotion::{Promotion, PromotionKind, Selection};
use crate::pricing::shipping::{ShippingBasis, ShippingMethod, ShippingTable};
use crate::pricing::{Area, Checkout, KeptPrice, Percent, Rules};
use crate::private::Private;
use crate::user::Address;

const NO_PRODUCT: ProductId = ProductId([0; 16]);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Agreement {
    pub currency: Currency,
    pub lines: Vec<DraftLine>,
    pub discount: Option<DraftDiscount>,
    pub shipping_price: Option<Money>,
    /// As [`Rules::kept`]. Only an exchange sets it, and its agreement is never stored.
    #[serde(skip)]
    pub kept: BTreeMap<usize, KeptPrice>,
    /// As [`Buyer::replaced`](super::quantities::Buyer::replaced), also only in an exchange.
    #[serde(skip)]
    pub replaced: Option<Vec<(ProductId, u32)>>,
    #[serde(default, with = "Since::<10>")]
    pub overrides_quantity_rules: bool,
}

/// A product, or a custom line, which has no `sku` and no stock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DraftLine {
    pub sku: Option<Sku>,
    #[schema(minimum = 1, maximum = 10000, example = 2)]
    pub quantity: u32,
    /// Replaces the product's price and surcharges. It includes tax if the shop's prices do. Required for a custom line.
    pub unit_price: Option<Money>,
    /// Only for a custom line, which requires it.
    #[schema(min_length = 1, max_length = 200)]
    pub title: Option<String>,
    /// Only for a custom line. Defaults to true.
    pub needs_shipping: Option<bool>,
    /// Only for a custom line: `zero`, `exempt`, or a category in the tax table. Defaults to the standard rate.
    pub tax_category: Option<Slug>,
    #[serde(default, with = "Since::<9>", skip_serializing_if = "is_omitted")]
    #[schema(value_type = Option<Recipient>)]
    pub recipient: Option<Private<Recipient>>,
    #[serde(default, with = "Since::<10>", skip_serializing_if = "is_omitted")]
    pub fields: LineFieldValues,
}

/// A discount on all lines, with either `percent` or `amount`. It replaces all promotions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DraftDiscount {
    pub percent: Option<Percent>,
    pub amount: Option<Money>,
    /// The reason, which the buyer sees.
    #[schema(min_length = 1, max_length = 100)]
    pub title: Option<String>,
}

impl Agreement {
    pub(super) fn requests(&self) -> Vec<LineRequest> {
        let request = |line: &DraftLine| LineRequest {
            sku: line.sku.clone().unwrap_or_else(Sku::of_custom_line),
            quantity: line.quantity,
            recipient: line.recipient.clone(),
            fields: line.fields.clone(),
        };
        self.lines.iter().map(request).collect()
    }

    /// Returns the record by which each line is priced; `None` for an unknown SKU.
    pub(super) fn records(&self, read: &dyn ReadBytes) -> Result<Vec<Option<SkuRecord>>, Fault> {
        let record = |line: &DraftLine| {
            let mut record = match &line.sku {
                Some(sku) => read.get::<Skus>(sku)?,
                None => Some(line.custom_record()),
            };
            if let Some((record, price)) = record.as_mut().zip(line.unit_price) {
                record.prices = vec![price];
                record.details.price_rules.clear();
            }
            Ok(record)
        };
        self.lines.iter().map(record).collect()
    }

    /// Records which part of each agreed price is for fields. A promotion with a fixed price leaves that part alone, and an edit
    /// that removes a field gives it back.
    pub(super) fn separate_surcharges(
        &self,
        read: &dyn ReadBytes,
        records: &mut [Option<SkuRecord>],
    ) -> Result<(), Fault> {
        let mut definitions = LineFields::default();
        for (line, record) in self.lines.iter().zip(records) {
            let Some((record, price)) = record.as_mut().zip(line.unit_price) else { continue };
            let filled = definitions.fill(read, record, &line.fields, Some(self.currency))?;
            record.terms.surcharge = filled.surcharge.min(price.amount);
            record.prices = vec![Money::new(price.amount - record.terms.surcharge, price.currency)];
        }
        Ok(())
    }

    /// Returns the shop's rules with the agreed discount and price of shipping.
    pub(super) fn rules(
        &self,
        shop: &Rules,
        checkout: &Checkout,
        destination: Option<&Address>,
        active_version: u32,
    ) -> Rules {
        let method = checkout.shipping_method.as_ref();
        let mut rules = Rules { kept: self.kept.clone(), ..shop.clone() };
        // An exchange has its own price of shipping, even if that is nothing.
        rules.expects_live_rates &= self.replaced.is_none();
        if let Some(discount) = &self.discount {
            rules.automatic = Vec::from_iter(discount.promotion());
        }
        if let Some(price) = self.shipping_price {
            let mut known = shop.shipping.iter().flat_map(|table| &table.methods);
            let known = known.find(|known| Some(&known.name) == method);
            let in_zone =
                || shop.shipping.as_ref()?.service_for(method?, &Area::of(destination?), active_version);
            let service = checkout.point_service.as_ref().or_else(in_zone).cloned();
            let flat = at_flat_price(known, price, destination);
            let methods = Vec::from_iter(flat.map(|flat| ShippingMethod { service, ..flat }));
            rules.shipping = Some(ShippingTable { methods, ..ShippingTable::default() });
        }
        rules
    }
}

/// Returns a method that serves the destination, whatever its zones and weights are.
fn at_flat_price(
    known: Option<&ShippingMethod>,
    price: Money,
    destination: Option<&Address>,
) -> Option<ShippingMethod> {
    let pickup_at = known.and_then(|known| known.pickup_at.clone());
    let country =
        destination.filter(|_| pickup_at.is_none()).and_then(|address| address.country.parse().ok());
    Some(ShippingMethod {
        name: known.map(|known| known.name.clone()).or_else(|| "shipping".parse().ok())?,
        title: known.and_then(|known| known.title.clone()),
        zone: Vec::from_iter(country),
        pickup_at,
        service: None,
        pickup_address: known.and_then(|known| known.pickup_address.clone()),
        basis: ShippingBasis::Flat,
        price,
        tiers: Vec::new(),
        free_from: None,
        min_grams: None,
        max_grams: None,
        min_days: None,
        max_days: None,
        tax_category: known.and_then(|known| known.tax_category.clone()),
    })
}

impl DraftLine {
    fn custom_record(&self) -> SkuRecord {
        SkuRecord {
            product: NO_PRODUCT,
            variant: VariantId([0; 16]),
            title: self.title.clone().unwrap_or_default(),
            options: String::new(),
            sellable: true,
            is_gift_card: false,
            terms: Default::default(),
            prices: Vec::new(),
            backorder: Backorder::Allow,
            details: VariantDetails {
                needs_shipping: self.needs_shipping.unwrap_or(true),
                tax_category: self.tax_category.clone(),
                ..VariantDetails::default()
            },
        }
    }
}

impl DraftDiscount {
    fn promotion(&self) -> Option<Promotion> {
        Some(Promotion {
            name: "agreed-discount".parse().ok()?,
            title: self.title.clone(),
            code: None,
            paused: false,
            kind: if self.amount.is_some() {
                PromotionKind::OrderAmount
            } else {
                PromotionKind::OrderPercentage
            },
            percent: self.percent,
            amounts: Vec::from_iter(self.amount),
            tiers: Vec::new(),
            buy: None,
            get: None,
            get_products: Selection::default(),
            max_sets: None,
            products: Selection::default(),
            not_on_reduced: false,
            min_subtotals: Vec::new(),
            min_quantity: None,
            groups: Vec::new(),
            areas: Vec::new(),
            first_order: false,
            from: None,
            until: None,
            combines_with: Vec::new(),
            max_uses: None,
            max_uses_per_customer: None,
            guests: None,
            excluded: Selection::default(),
            shipping_methods: Vec::new(),
            single_use_codes: false,
        })
    }
}

impl Line {
    /// Returns whether the line is no product.
    pub fn is_custom(&self) -> bool {
        self.product == NO_PRODUCT
    }

    fn has_stock(&self) -> bool {
        !self.is_custom() && !self.is_gift_card()
    }

    /// Returns the units that the line needs from the stock.
    pub(crate) fn stock_units(&self) -> u32 {
        if self.has_stock() { self.quantity } else { 0 }
    }

    /// Records a claim of [`Line::stock_units`]. A line without stock counts its units like any other, at no location.
    pub(crate) fn allocate(&mut self, claimed: Vec<Allocation>) {
        self.allocations = match self.has_stock() {
            false => vec![Allocation { location: LocationId::NOWHERE, quantity: self.quantity, shipped: 0 }],
            true => claimed,
        };
    }
}
