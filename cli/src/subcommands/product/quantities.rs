//! `shopctl product quantities`: sets quantity rules and the limit per customer.

use serde_json::{Value, json};
use shop::catalog::{QuantityRule, Sku, Slug};
use shop::ids::ProductId;
use shopnode_api_types::Reference;
use shopnode_api_types::catalog::{ProductView, VariantView};
use shopnode_operations::{self as op, Operation};

use super::view;
use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::input::Patch;
use crate::table::{Cell, Table};

/// Set a product's minimum, maximum, pack size or limit per customer. `none` removes a value
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("rule").args(["min", "max", "step"]).multiple(true))]
pub struct Quantities {
    /// Product slug or id for all variants, or the SKU of one variant
    id: Reference<ProductId>,
    /// Minimum quantity in an order
    #[arg(long, value_name = "N", value_parser = quantity)]
    min: Option<Quantity>,
    /// Maximum quantity in an order
    #[arg(long, value_name = "N", value_parser = quantity)]
    max: Option<Quantity>,
    /// Sell in multiples of this number
    #[arg(long, value_name = "N", value_parser = quantity)]
    step: Option<Quantity>,
    /// Change this customer group's rule, which replaces the rule for everyone
    #[arg(long, requires = "rule", conflicts_with = "max_per_customer")]
    group: Option<Slug>,
    /// Limit for each customer, over all variants and orders
    #[arg(long, value_name = "N", value_parser = quantity)]
    max_per_customer: Option<Quantity>,
}

#[derive(Debug, Clone, Copy)]
struct Quantity(Option<u32>);

fn quantity(text: &str) -> Result<Quantity, &'static str> {
    let number = (!matches!(text, "" | "none")).then(|| text.parse()).transpose();
    number.map(Quantity).map_err(|_| "expected a whole number, or `none`")
}

impl Quantities {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let answer = context.client.get(&op::GetProduct.at([&self.id]), &()).await?;
        let product: ProductView = output::read(&answer.body)?;
        let mut patch = Patch::of(None)?;
        patch.set(&["details", "max_per_customer"], self.max_per_customer.map(|limit| json!(limit.0)));
        if self.min.or(self.max).or(self.step).is_some() {
            let only = self.only(&product)?;
            let received: Value = output::read(&answer.body)?;
            let mut variants =
                Vec::from_iter(product.variants.iter().map(|variant| self.variant(variant, only)));
            for (at, variant) in variants.iter_mut().enumerate() {
                let stored = &received["variants"][at]["details"]["quantity_rules"];
                let rules = &mut variant["details"]["quantity_rules"];
                *rules = keep_unknown::<Vec<QuantityRule>>(stored, &*rules)?;
            }
            patch.set(&["variants"], Some(variants));
        }
        let body = Payload::json(&patch.finish()?)?;
        let answer = context
            .client
            .change_if(&op::PatchProduct.at([&product.id]), body, Some(product.revision))
            .await?;
        context.changed(&answer, |product: &ProductView| {
            (format!("updated the product {}", product.slug), view::one(product))
        })
    }

    /// Returns the SKU if the argument names one variant.
    fn only<'a>(&self, product: &'a ProductView) -> Result<Option<&'a Sku>, Failure> {
        let name = self.id.to_string();
        if name == product.id.to_string() || name == product.slug.as_str() {
            return Ok(None);
        }
        match product.variants.iter().find(|variant| variant.sku.as_str() == name) {
            Some(variant) => Ok(Some(&variant.sku)),
            None => Err(Failure::Usage(format!(
                "{name}: use the exact SKU for one variant, or {} for all",
                product.slug
            ))),
        }
    }

    /// A patch replaces the list of variants. Details that it omits keep their values.
    fn variant(&self, variant: &VariantView, only: Option<&Sku>) -> Value {
        let mut rules = variant.details.quantity_rules.clone();
        if only.is_none_or(|sku| *sku == variant.sku) {
            let at = rules.iter().position(|rule| rule.group == self.group);
            let old = at.map(|at| rules.remove(at)).unwrap_or_default();
            let [min_quantity, max_quantity, step] =
                [(self.min, old.min_quantity), (self.max, old.max_quantity), (self.step, old.step)]
                    .map(|(new, old)| new.map_or(old, |new| new.0));
            if min_quantity.or(max_quantity).or(step).is_some() {
                let rule = QuantityRule { group: self.group.clone(), min_quantity, max_quantity, step };
                rules.insert(at.unwrap_or(rules.len()), rule);
            }
        }
        json!({
            "sku": variant.sku, "options": variant.options, "prices": variant.prices, "backorder": variant.backorder,
            "details": {"quantity_rules": rules},
        })
    }
}

/// Makes the tables of a product's limit and rules, if it has any.
pub fn tables(product: &ProductView) -> impl Iterator<Item = Table> {
    let mut rules = None;
    for variant in &product.variants {
        for rule in &variant.details.quantity_rules {
            let mut row = vec![Cell::of(&variant.sku), Cell::maybe(rule.group.as_ref())];
            row.extend([rule.min_quantity, rule.max_quantity, rule.step].map(Cell::maybe));
            rules.get_or_insert_with(|| Table::new(&["SKU", "GROUP", "MIN", "MAX", "STEP"])).row(row);
        }
    }
    let limit = product.details.max_per_customer;
    limit.map(|limit| Table::details([("limit per customer", Cell::of(limit))])).into_iter().chain(rules)
}
