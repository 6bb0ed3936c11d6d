//! The quantities that pages offer. Any other is changed to a valid one, and the cart says so: a link, an older theme, or
//! a form without its script cannot know the rule.

use serde::Serialize;
use shop::cart::unpaid::without_holds;
use shop::catalog::{Quantities, Sku, SkuRecord, Variant, sku};
use shop::ids::CartId;
use shop::order::MAX_QUANTITY;
use shop::order::quantities::Buyer;
use shop::pricing::Shopper;
use shopnode_api_types::cart::{CartView, ItemView};
use shopnode_api_types::order::LineInput;
use shopnode_gateway::{Call, Problem};

use super::offer::Offered;
use super::product::VariantState;
use super::visit::Visit;

/// The cart's page, with the notice that a quantity differs from what was asked for.
pub const ADJUSTED: &str = "/cart?adjusted=1";

/// The attributes of a field for a quantity, and its rule in words.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct QuantityField {
    min: u32,
    pub max: u32,
    step: u32,
    hint: String,
}

impl QuantityField {
    fn new(visit: &Visit, choices: Quantities, rule: Quantities, limit: Option<u32>) -> Self {
        let parts = [
            ("step", Some(rule.step).filter(|step| *step > 1)),
            ("min", Some(rule.min).filter(|min| *min > rule.step)),
            ("max", rule.max),
            ("limit", limit),
        ];
        let say = |(name, count): (&str, Option<u32>)| {
            count.map(|count| visit.text("quantity", name).replace("{number}", &count.to_string()))
        };
        let hint = Vec::from_iter(parts.into_iter().filter_map(say)).join(" ");
        Self {
            min: choices.min,
            max: choices.fit(MAX_QUANTITY).unwrap_or(choices.min),
            step: choices.step,
            hint,
        }
    }

    /// Returns `None` if any quantity can be ordered. The page may be shared, so earlier orders do not count here.
    pub fn of_variant(offered: &Offered<'_>, variant: &Variant) -> Option<Self> {
        let product = &offered.product.details;
        let rule = Quantities::of(&variant.details, offered.visit.group());
        let limit = product.max_per_customer;
        let can_be_split = product.is_gift_card || !product.line_fields.is_empty();
        let choices = if can_be_split { Quantities::ANY.up_to(rule.max) } else { rule };
        (rule != Quantities::ANY || limit.is_some())
            .then(|| Self::new(offered.visit, choices.up_to(limit), rule, limit))
    }

    pub fn of_item(visit: &Visit, record: &SkuRecord, choices: Quantities) -> Self {
        Self::new(
            visit,
            choices,
            Quantities::of(&record.details, visit.group()),
            record.terms.max_per_customer,
        )
    }

    /// Returns the field that all of these variants have.
    fn common<'a>(mut variants: impl Iterator<Item = &'a VariantState>) -> Option<Self> {
        let first = &variants.next()?.quantity_field;
        first.clone().filter(|_| variants.all(|other| other.quantity_field == *first))
    }
}

/// The rules on a product's page.
#[derive(Serialize)]
pub struct QuantityRules {
    /// Null unless all variants have the same. Without a script, the field has to take the quantities of each.
    field: Option<QuantityField>,
    /// Null unless the variants that match the choice have the same.
    chosen: Option<QuantityField>,
    max_per_customer: Option<u32>,
}

impl QuantityRules {
    pub fn of(offered: &Offered<'_>, all: &[VariantState], matching: &[&VariantState]) -> Option<Self> {
        all.iter().any(|variant| variant.quantity_field.is_some()).then(|| Self {
            field: QuantityField::common(all.iter()),
            chosen: QuantityField::common(matching.iter().copied()),
            max_per_customer: offered.product.details.max_per_customer,
        })
    }

    pub fn min(&self) -> u32 {
        self.chosen.as_ref().map_or(1, |field| field.min)
    }
}

/// Returns the units to add to the cart for `wanted`, or else the name of a text in `[problem]`.
pub async fn to_add(
    call: &Call,
    cart: Option<&CartView>,
    added: &Sku,
    wanted: u32,
) -> Result<Result<u32, &'static str>, Problem> {
    let found = call.app.read_now(|view| Ok(sku(view, added)?))?.value;
    let Some(record) = found.filter(SkuRecord::has_quantity_rules) else { return Ok(Ok(wanted)) };
    let items = cart.iter().flat_map(|cart| &cart.items).filter(|item| item.sellable);
    let held: u32 = items.clone().filter(|item| item.sku == *added).map(|item| item.quantity).sum();
    let others =
        Vec::from_iter(items.filter(|item| item.sku != *added).map(|item| (item.quantity, item.sku.clone())));
    let id = cart.map(|cart| cart.id);
    let customer = call.principal.customer();
    let added = added.clone();
    let found = call.app.read_lines(others.len(), move |view| {
        let read = without_holds(view, id)?;
        let mut lines = Vec::new();
        for (units, other) in &others {
            lines.extend(sku(view, other)?.map(|other| (*units, other)));
        }
        let shopper = Shopper::of(view, None, customer)?;
        let buyer = Buyer::of(&shopper);
        let choices = buyer.choices(&read, &record, lines.iter().map(|(units, other)| (*units, other)))?;
        Ok(match choices.within(buyer.stock(&read, &added, &record)?, held).fit(held + wanted) {
            Some(sum) if sum > held => Ok(sum - held),
            _ if Quantities::of(&record.details, buyer.group).fit(held + 1) > Some(held) => {
                Err("customer_limit")
            }
            _ => Err("maximum"),
        })
    });
    Ok(found.await?.value)
}

/// Gives the items valid quantities, and returns whether any has changed. An item that has none stays, so that the cart
/// can say why.
pub async fn fit_all(call: &Call, cart: Option<CartId>, items: &mut [LineInput]) -> Result<bool, Problem> {
    let wanted = Vec::from_iter(items.iter().map(|item| (item.quantity, item.sku.clone())));
    let customer = call.principal.customer();
    let found = call.app.read_lines(items.len(), move |view| {
        let read = without_holds(view, cart)?;
        let shopper = Shopper::of(view, None, customer)?;
        let mut earlier = Vec::<(u32, SkuRecord)>::new();
        let mut changes = Vec::new();
        for (at, (units, name)) in wanted.into_iter().enumerate() {
            let Some(record) = sku(view, &name)?.filter(SkuRecord::has_quantity_rules) else { continue };
            let others = earlier.iter().map(|(units, other)| (*units, other));
            let buyer = Buyer::of(&shopper);
            let choices = buyer.choices(&read, &record, others)?;
            let valid = choices.within(buyer.stock(&read, &name, &record)?, 0).fit(units).unwrap_or(units);
            changes.extend((valid != units).then_some((at, valid)));
            earlier.push((valid, record));
        }
        Ok(changes)
    });
    let changes = found.await?.value;
    for &(at, valid) in &changes {
        items[at].quantity = valid;
    }
    Ok(!changes.is_empty())
}

/// Returns the next valid quantity below an item's, or else 0.
pub fn less(item: &ItemView) -> u32 {
    let fewer = item.quantity.saturating_sub(1);
    item.quantities.unwrap_or(Quantities::ANY).up_to(Some(fewer)).fit(fewer).unwrap_or(0)
}
