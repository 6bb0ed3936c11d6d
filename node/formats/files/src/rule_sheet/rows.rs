//! The columns of each kind of file.

use serde::{Deserialize, Serialize};
use shop::catalog::Sku;
use shop::pricing::PriceRule;
use shop::pricing::promotion::Promotion;
use shop::pricing::shipping::ShippingMethod;
use shop::pricing::tax::TaxRate;
use shopnode_api_types::Checks;
use shopnode_api_types::pricing::{check_price_rule, check_shipping_method, read_promotion, read_tax_rate};

use super::Kind::{self, Area, Category, EndTime, List, Money, Text, Tier, Time, Truth, Weight, Whole, Word};
use super::{Column, Row};

/// One price rule of a variant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceRow {
    pub sku: Sku,
    pub rule: PriceRule,
}

impl Row for PriceRow {
    const KEY: &'static [&'static str] = &["sku", "list"];
    const CONDITIONS: &'static [&'static str] = &["price", "from", "until", "min_quantity", "group", "areas"];
    const COLUMNS: &'static [Column] = &[
        ("sku", "/sku", Kind::Sku),
        ("list", "/rule/list", Word),
        ("price", "/rule/price", Money),
        ("from", "/rule/from", Time),
        ("until", "/rule/until", EndTime),
        ("min_quantity", "/rule/min_quantity", Whole),
        ("group", "/rule/group", Word),
        ("areas", "/rule/areas", List(&Area)),
    ];

    fn check(&mut self, checks: &mut Checks) {
        check_price_rule(&self.rule, checks, "/rule");
    }
}

impl Row for TaxRate {
    const KEY: &'static [&'static str] = &["area"];
    const CONDITIONS: &'static [&'static str] = &["category", "name", "from"];
    const COLUMNS: &'static [Column] = &[
        ("area", "/area", Area),
        ("category", "/category", Category),
        ("name", "/name", Text),
        ("percent", "/percent", Text),
        ("from", "/from", Time),
        ("shipping", "/shipping", Word),
        ("regional", "/regional", Truth),
    ];

    fn check(&mut self, checks: &mut Checks) {
        read_tax_rate(self, checks, "");
    }
}

impl Row for ShippingMethod {
    const KEY: &'static [&'static str] = &["name"];
    const CONDITIONS: &'static [&'static str] = &["zone", "pickup_at", "price", "min_grams", "max_grams"];
    const COLUMNS: &'static [Column] = &[
        ("name", "/name", Word),
        ("title", "/title", Text),
        ("zone", "/zone", List(&Area)),
        ("pickup_at", "/pickup_at", Area),
        ("basis", "/basis", Word),
        ("price", "/price", Money),
        ("tiers", "/tiers", List(&Tier("price", &Money))),
        ("free_from", "/free_from", Money),
        ("min_grams", "/min_grams", Weight),
        ("max_grams", "/max_grams", Weight),
        ("min_days", "/min_days", Whole),
        ("max_days", "/max_days", Whole),
        ("tax_category", "/tax_category", Word),
        ("pickup_address", "/pickup_address", Text),
        ("carrier", "/service/connection", Word),
        ("service", "/service/code", Text),
        ("needs_point", "/service/needs_point", Truth),
    ];

    fn check(&mut self, checks: &mut Checks) {
        check_shipping_method(self, checks, "");
    }
}

impl Row for Promotion {
    const KEY: &'static [&'static str] = &["name"];
    const CONDITIONS: &'static [&'static str] = &[];
    const COLUMNS: &'static [Column] = &[
        ("name", "/name", Word),
        ("title", "/title", Text),
        ("code", "/code", Text),
        ("paused", "/paused", Truth),
        ("kind", "/kind", Word),
        ("percent", "/percent", Text),
        ("amounts", "/amounts", List(&Money)),
        ("tiers", "/tiers", List(&Tier("percent", &Text))),
        ("skus", "/products/skus", List(&Text)),
        ("categories", "/products/categories", List(&Word)),
        ("tags", "/products/tags", List(&Text)),
        ("buy", "/buy", Whole),
        ("get", "/get", Whole),
        ("get_skus", "/get_products/skus", List(&Text)),
        ("get_categories", "/get_products/categories", List(&Word)),
        ("get_tags", "/get_products/tags", List(&Text)),
        ("max_sets", "/max_sets", Whole),
        ("not_on_reduced", "/not_on_reduced", Truth),
        ("min_subtotals", "/min_subtotals", List(&Money)),
        ("min_quantity", "/min_quantity", Whole),
        ("groups", "/groups", List(&Word)),
        ("areas", "/areas", List(&Area)),
        ("first_order", "/first_order", Truth),
        ("from", "/from", Time),
        ("until", "/until", EndTime),
        ("combines_with", "/combines_with", List(&Word)),
        ("max_uses", "/max_uses", Whole),
        ("max_uses_per_customer", "/max_uses_per_customer", Whole),
        ("guests", "/guests", Word),
        ("excluded_skus", "/excluded/skus", List(&Text)),
        ("excluded_categories", "/excluded/categories", List(&Word)),
        ("excluded_tags", "/excluded/tags", List(&Text)),
        ("shipping_methods", "/shipping_methods", List(&Word)),
        ("single_use_codes", "/single_use_codes", Truth),
    ];

    fn check(&mut self, checks: &mut Checks) {
        read_promotion(self, checks, "");
    }
}
