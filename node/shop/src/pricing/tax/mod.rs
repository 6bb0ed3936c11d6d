//! Tax on what discounts have left of goods and shipping. `place.rs` finds the rates, and `amounts.rs` rounds.

mod amounts;
mod corrections;
mod customs;
mod defaults;
mod gaps;
mod id;
mod model;
mod outside;
pub(super) mod parcel;
mod place;
mod presets;
pub mod problems;
mod rate_change;
mod system;
pub mod transactions;

pub use corrections::Correction;
pub use customs::needs_customs;
pub(crate) use gaps::check_categories;
pub use gaps::{Gaps, list_areas};
pub use id::{TaxId, TaxIdKind};
pub use model::{
    Exemption, Importer, Registration, ShippingTax, Tax, TaxLine, TaxProvider, TaxRate, TaxReason, TaxTable,
    VatCheck, VatResult, VatTerritory,
};
pub use outside::{ExternalTax, TaxRequest, Taxable};
pub use place::vat_country;
pub use presets::Preset;
pub(crate) use rate_change::rerate;
pub use system::TaxSystem;

use self::amounts::Part;
use super::arithmetic::spread;
use super::shipping::ShippingMethod;
use super::{Area, Basket, Priced, PricedLine};
use crate::catalog::Slug;
use crate::codes::Code;
use crate::rejection::Rejection;

/// How the goods of one category are taxed in a cart.
#[derive(Debug)]
struct Treatment<'a> {
    category: Option<&'a Slug>,
    is_goods: bool,
    reason: TaxReason,
    charged: Vec<&'a TaxRate>,
    /// The rates that a gross price contains, if they are not the charged ones.
    contained: Option<Vec<&'a TaxRate>>,
}

/// The treatments that a cart needs, each found once.
struct Treatments<'a> {
    table: &'a TaxTable,
    basket: &'a Basket<'a>,
    pickup_at: Option<&'a Area>,
    /// Whether the buyer pays the tax on goods at the border.
    is_imported: bool,
    found: Vec<Treatment<'a>>,
}

/// Adds tax to the lines and to shipping.
pub(super) fn charge(
    table: &TaxTable,
    basket: &Basket<'_>,
    method: Option<&ShippingMethod>,
    is_imported: bool,
    priced: &mut Priced,
) {
    let is_gross = table.prices_include_tax && !table.net_currencies.contains(&basket.currency);
    priced.breakdown.prices_include_tax = is_gross;
    priced.breakdown.vat_check.clone_from(&basket.checkout.vat_check);
    let pickup_at = method.and_then(|method| method.pickup_at.as_ref());
    let mut treatments = Treatments { table, basket, pickup_at, is_imported, found: Vec::new() };

    let mut parts = Vec::with_capacity(basket.items.len() * 2);
    for (at, (item, line)) in basket.items.iter().zip(&priced.breakdown.lines).enumerate() {
        let treatment = match item.is_gift_card {
            true => treatments.of_gift_cards(),
            false => treatments.find(item.details.tax_category.as_ref(), item.details.needs_shipping),
        };
        parts.push(Part::new(Some(at), line.total, is_gross, treatment));
    }
    priced.obstacles.extend(treatments.unclear_address());
    treatments.require_address(method.is_some(), &mut priced.obstacles);
    if table.provider != TaxProvider::Own && outside::apply(&treatments, method, priced) {
        return;
    }
    if let Some((method, charge)) = method.zip(priced.breakdown.shipping.as_ref()) {
        for (treatment, amount) in
            treatments.of_shipping(method, charge.total, &parts, &priced.breakdown.lines)
        {
            parts.push(Part::new(None, amount, is_gross && !table.net_shipping, treatment));
        }
    }
    amounts::charge(parts, &treatments.found, table.round_per_line, &mut priced.breakdown);
}

impl<'a> Treatments<'a> {
    fn place(&self, is_goods: bool) -> &'a Area {
        self.basket.deciding_place(is_goods, self.pickup_at).map_or(&self.table.home, |(area, _)| area)
    }

    /// Returns the position of the treatment of gift cards. They can buy goods at any rate, so they are multi-purpose
    /// vouchers, whose sale is not taxed (Article 30b(2) of Directive 2006/112/EC).
    fn of_gift_cards(&mut self) -> usize {
        let reason = TaxReason::GiftCard;
        self.found.iter().position(|known| known.reason == reason).unwrap_or_else(|| {
            self.found.push(Treatment {
                category: None,
                is_goods: false,
                reason,
                charged: Vec::new(),
                contained: None,
            });
            self.found.len() - 1
        })
    }

    /// Returns the position of a category's treatment.
    fn find(&mut self, category: Option<&'a Slug>, is_goods: bool) -> usize {
        let is_same = |known: &Treatment<'_>| {
            known.category == category && known.is_goods == is_goods && known.reason != TaxReason::GiftCard
        };
        if let Some(at) = self.found.iter().position(is_same) {
            return at;
        }
        let table = self.table;
        let [place, home] =
            [self.place(is_goods), &table.home].map(|area| table.locate(area, self.basket.active_version));
        let rates =
            |place| table.rates(self.basket.now, self.basket.active_version, place, category, is_goods);
        let mut reason = match category.map(Slug::as_str) {
            Some("exempt") => TaxReason::ExemptGoods,
            Some("zero") => TaxReason::ZeroRated,
            _ if is_goods && self.is_imported => TaxReason::Export,
            _ => table.reason(self.basket, &place, is_goods),
        };
        let (charged, keeps_net) = match reason {
            TaxReason::Destination => (rates(&place), table.same_net),
            TaxReason::Origin => (rates(&home), false),
            TaxReason::Export | TaxReason::NotRegistered => (Vec::new(), table.same_net),
            TaxReason::IntraCommunitySupply | TaxReason::ReverseCharge | TaxReason::ExemptCustomer => {
                (Vec::new(), true)
            }
            TaxReason::ExemptGoods
            | TaxReason::ZeroRated
            | TaxReason::NoRate
            | TaxReason::GiftCard
            | TaxReason::OutsideProvider => (Vec::new(), false),
        };
        if charged.is_empty() && matches!(reason, TaxReason::Destination | TaxReason::Origin) {
            reason = TaxReason::NoRate;
        }
        let contained =
            keeps_net.then(|| rates(&home)).filter(|home| amounts::sum(home) != amounts::sum(&charged));
        self.found.push(Treatment { category, is_goods, reason, charged, contained });
        self.found.len() - 1
    }

    /// Divides the price of shipping among treatments.
    fn of_shipping(
        &mut self,
        method: &'a ShippingMethod,
        price: i64,
        lines: &[Part],
        priced: &[PricedLine],
    ) -> Vec<(usize, i64)> {
        let own = self.find(method.tax_category.as_ref(), true);
        let Treatment { charged, contained, .. } = &self.found[own];
        let rate = charged.iter().chain(contained.iter().flatten()).next();
        let mut values = vec![0; self.found.len()];
        let goods = lines.iter().zip(priced).filter(|(part, _)| self.found[part.treatment].is_goods);
        let are_free = goods.clone().all(|(part, _)| part.amount == 0);
        for (part, line) in goods {
            values[part.treatment] += if are_free { line.subtotal } else { part.amount };
        }
        match rate.map(|rate| rate.shipping).unwrap_or_default() {
            _ if price == 0 => Vec::new(),
            _ if method.tax_category.is_some() => vec![(own, price)],
            ShippingTax::Exempt => Vec::new(),
            ShippingTax::AsGoods if values.iter().any(|value| *value > 0) => {
                spread(price, &values).into_iter().enumerate().filter(|(_, share)| *share > 0).collect()
            }
            ShippingTax::AsGoods | ShippingTax::Taxed => vec![(own, price)],
        }
    }

    /// Refuses an address without the postal code or region that its tax depends on.
    fn require_address(&self, has_shipping: bool, obstacles: &mut Vec<Rejection>) {
        for Treatment { category, is_goods, reason, .. } in &self.found {
            let is_untaxed =
                matches!(reason, TaxReason::ExemptGoods | TaxReason::ZeroRated | TaxReason::GiftCard);
            if (!is_untaxed || (*is_goods && has_shipping))
                && let Some((area, Some(address))) = self.basket.deciding_place(*is_goods, self.pickup_at)
                && let Some(missing) = self.table.missing(self.basket, area, *category, *is_goods)
            {
                address.require(missing, "the tax", obstacles);
            }
        }
    }

    /// Refuses an address whose tax depends on a part that it does not name.
    fn unclear_address(&self) -> Option<Rejection> {
        let mut taxed = self.found.iter().filter(|treatment| treatment.reason != TaxReason::GiftCard);
        let (place, part, detail) = taxed.find_map(|treatment| {
            let place = self.place(treatment.is_goods);
            let is_local =
                |rate: &TaxRate| !rate.area.postal_code().is_empty() && rate.area.region() == place.region();
            if place.lacks_region() && self.table.taxes_in_country(place.country()) {
                return Some((
                    place,
                    "region",
                    "the tax depends on the state or province: expected its name or code, like NY",
                ));
            }
            let is_typed = [self.basket.destination, self.basket.residence].contains(&Some(place));
            let lacks_code = is_typed
                && place.country() == "US"
                && place.postal_code().is_empty()
                && !treatment.charged.is_empty();
            (lacks_code && self.table.rates.iter().any(is_local)).then_some((
                place,
                "postal_code",
                "the tax depends on the ZIP code",
            ))
        })?;
        let address =
            if Some(place) == self.basket.destination { "shipping_address" } else { "billing_address" };

        Some(Rejection::at(Code::InvalidValue, format!("/{address}/{part}"), detail))
    }
}
