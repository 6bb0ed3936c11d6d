//! This shop's columns that say how a product is sold: quantities, release, line fields and downloads.

use shop::catalog::{ProductDetails, QuantityRule, VariantDetails};
use shop::input::{self, code};
use shop::{Detail, Rejection, detail};
use shopnode_api_types::Checks;
use shopnode_api_types::catalog::{read_product_details, read_variant_details};

use super::Found;
use super::amount::{Decimal, units};
use super::columns::{Column, Columns, Row};
use super::notes::Notes;
use super::own::{json, keep};

/// The columns that hold for all variants.
pub(super) const OF_PRODUCT: [Column; 4] =
    [Column::MaxPerCustomer, Column::AvailableFrom, Column::ShipsFrom, Column::LineFields];

pub(super) fn read(row: &Row<'_>, decimal: Option<Decimal>, notes: &mut Notes) -> Vec<QuantityRule> {
    let [min_quantity, max_quantity, step] = [Column::MinQuantity, Column::MaxQuantity, Column::QuantityStep]
        .map(|column| row.read(column, notes, |text| quantity(text, decimal)));
    let general = QuantityRule { group: None, min_quantity, max_quantity, step };
    let for_groups = row.read(Column::GroupQuantityRules, notes, group_rules).unwrap_or_default();
    join(general, for_groups)
}

pub(crate) fn quantity(text: &str, decimal: Option<Decimal>) -> Result<u32, Detail> {
    let quantity = u32::try_from(units(&code(text), decimal)?).ok().filter(|quantity| *quantity > 0);
    quantity.ok_or_else(|| input::refused(text, detail!("expected 1 or more, or an empty cell for no rule")))
}

fn group_rules(text: &str) -> Result<Vec<QuantityRule>, Detail> {
    let rules: Vec<QuantityRule> = json(text)?;
    if rules.iter().any(|rule| rule.group.is_none()) {
        return Err(
            detail!("each rule here needs a group: the rule for everyone else has its own columns").into()
        );
    }
    Ok(rules)
}

/// Returns the rule for everyone, which has a column for each number, and the rules for groups.
pub(crate) fn split(rules: &[QuantityRule]) -> (QuantityRule, Vec<QuantityRule>) {
    let (mut general, for_groups): (Vec<_>, _) = rules.iter().cloned().partition(|rule| rule.group.is_none());
    (general.pop().unwrap_or_default(), for_groups)
}

fn join(general: QuantityRule, for_groups: Vec<QuantityRule>) -> Vec<QuantityRule> {
    (general != QuantityRule::default()).then_some(general).into_iter().chain(for_groups).collect()
}

/// Returns the column of a field, by its path in the details. Rules are named by their position, which is 0 for the
/// general one if there is one.
pub(super) fn column(path: &[&str], has_general_rule: bool) -> Option<Column> {
    Some(match path {
        ["quantity_rules", "0", "max_quantity"] if has_general_rule => Column::MaxQuantity,
        ["quantity_rules", "0", "step"] if has_general_rule => Column::QuantityStep,
        ["quantity_rules", "0", ..] if has_general_rule => Column::MinQuantity,
        ["quantity_rules", ..] => Column::GroupQuantityRules,
        _ => return Column::of_field(path.first()?),
    })
}

pub(super) fn has_general_rule(row: &Row<'_>) -> bool {
    [Column::MinQuantity, Column::MaxQuantity, Column::QuantityStep]
        .iter()
        .any(|column| !row.text(*column).is_empty())
}

impl Found {
    /// Checks that the file's rules fit each other, and the values that were kept for its missing columns.
    pub fn check_sale_rules(&self) -> Result<(), Rejection> {
        let mut checks = Checks::new();
        let product = &self.content.details;
        if product.is_gift_card {
            let ships_from = product.ships_from;
            let line_fields = product.line_fields.clone();
            let details =
                ProductDetails { is_gift_card: true, ships_from, line_fields, ..ProductDetails::default() };
            read_product_details(details, &mut checks);
        }
        for (at, variant) in self.content.variants.iter().enumerate() {
            let quantity_rules = variant.details.quantity_rules.clone();
            if !quantity_rules.is_empty() {
                let details = VariantDetails { quantity_rules, ..VariantDetails::default() };
                read_variant_details(details, &mut checks, &format!("/variants/{at}/details"));
            }
        }
        checks.finish()
    }
}

/// Keeps the values for which the file has no column.
pub(super) fn merge_variant(columns: &Columns, said: &mut VariantDetails, known: &VariantDetails) {
    let lacks = |column| !columns.has(column);
    let (mut general, mut for_groups) = split(&said.quantity_rules);
    let stored = split(&known.quantity_rules);
    keep(&mut general.min_quantity, &stored.0.min_quantity, |_, _| lacks(Column::MinQuantity));
    keep(&mut general.max_quantity, &stored.0.max_quantity, |_, _| lacks(Column::MaxQuantity));
    keep(&mut general.step, &stored.0.step, |_, _| lacks(Column::QuantityStep));
    keep(&mut for_groups, &stored.1, |_, _| lacks(Column::GroupQuantityRules));
    said.quantity_rules = join(general, for_groups);
    // The shop may have the same rules in another order.
    keep(&mut said.quantity_rules, &known.quantity_rules, |said, _| split(said) == stored);
}
