//! How much of something a variant holds, and its price per kilogram, litre or metre (Directive 98/6/EC).

use serde::{Deserialize, Serialize};

/// The net content of a variant. The storefront shows a unit price for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NetContent {
    /// A whole number: use 750 `ml` for 0.75 litres.
    #[schema(minimum = 1, example = 250)]
    pub quantity: u32,
    pub unit: Unit,
}

/// Stored by position: append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ContentUnit)]
pub enum Unit {
    Mg,
    G,
    Kg,
    Ml,
    L,
    Mm,
    Cm,
    M,
    Cm2,
    M2,
    Item,
}

impl Unit {
    /// Returns the unit as in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Mg => "mg",
            Self::G => "g",
            Self::Kg => "kg",
            Self::Ml => "ml",
            Self::L => "l",
            Self::Mm => "mm",
            Self::Cm => "cm",
            Self::M => "m",
            Self::Cm2 => "cm2",
            Self::M2 => "m2",
            Self::Item => "item",
        }
    }

    /// Returns the unit of the unit price, and how many of this unit it has.
    pub const fn base(self) -> (Self, u32) {
        match self {
            Self::Mg => (Self::Kg, 1_000_000),
            Self::G => (Self::Kg, 1_000),
            Self::Ml => (Self::L, 1_000),
            Self::Mm => (Self::M, 1_000),
            Self::Cm => (Self::M, 100),
            Self::Cm2 => (Self::M2, 10_000),
            Self::Kg | Self::L | Self::M | Self::M2 | Self::Item => (self, 1),
        }
    }
}

impl NetContent {
    /// Returns the price of one [base unit](Unit::base), rounded half up. Both prices are in minor units.
    pub fn unit_price(self, price: i64) -> Option<i64> {
        let scaled = i128::from(price) * i128::from(self.unit.base().1);
        let quantity = i128::from(self.quantity);
        (2 * scaled + quantity).checked_div(2 * quantity)?.try_into().ok()
    }
}

#[cfg(test)]
mod tests {
    use super::{NetContent, Unit};

    #[test]
    fn a_unit_price_is_per_base_unit() {
        let price = |quantity, unit, price| NetContent { quantity, unit }.unit_price(price);
        assert_eq!(price(250, Unit::G, 499), Some(1_996));
        assert_eq!(price(750, Unit::Ml, 1_000), Some(1_333));
        assert_eq!(price(2, Unit::Item, 5), Some(3));
        assert_eq!(price(0, Unit::L, 100), None);
        assert_eq!(price(1, Unit::Mg, i64::MAX), None);
    }
}
