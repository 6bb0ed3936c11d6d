//! Checks lines against the quantity rules of their variants, and the limits per customer of their products.

use storage::{Fault, ReadBytes};

use crate::catalog::{Quantities, Sku, SkuRecord, Slug};
use crate::ids::{CustomerId, ProductId};
use crate::inventory::queries::orderable_units;
use crate::order::{LineRequest, customer_units};
use crate::pricing::{Proof, Shopper};
use crate::{Code, Rejection, detail};

/// For whom quantities are checked.
#[derive(Debug, Clone, Copy, Default)]
pub struct Buyer<'a> {
    pub customer: Option<CustomerId>,
    pub group: Option<&'a Slug>,
    /// In an edit or an exchange, the units that the customer gives up. Staff can swap one unit of a pack, so the
    /// variants' rules do not apply then.
    pub replaced: Option<&'a [(ProductId, u32)]>,
}

/// The rule that a line breaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Violation {
    Minimum(u32),
    Maximum(u32),
    Step(u32),
    NoCustomer { limit: u32 },
    Limit { limit: u32, left: u32 },
}

impl<'a> Buyer<'a> {
    pub fn of(shopper: &'a Shopper<'_>) -> Self {
        let customer = shopper.customer.filter(|_| shopper.proof != Proof::Nobody);
        Self { customer, group: shopper.terms.group.as_ref(), replaced: None }
    }

    /// Returns how many more units of a product its limit allows. A guest would have all of them after signing in.
    pub fn left(&self, read: &dyn ReadBytes, record: &SkuRecord) -> Result<Option<u32>, Fault> {
        let Some(limit) = record.terms.max_per_customer else { return Ok(None) };
        let counted = self.customer.map(|id| customer_units::of(read, id, record.product)).transpose()?;
        Ok(Some(limit.saturating_sub(counted.unwrap_or(0))))
    }

    /// As [`orderable_units`].
    pub fn stock(&self, read: &dyn ReadBytes, sku: &Sku, record: &SkuRecord) -> Result<Option<u32>, Fault> {
        orderable_units(read, sku, record.backorder, &record.details, self.group)
    }

    /// Returns the rule that a variant breaks in an order of these lines.
    pub fn violation<'r>(
        &self,
        read: &dyn ReadBytes,
        record: &SkuRecord,
        lines: impl Iterator<Item = (u32, &'r SkuRecord)>,
    ) -> Result<Option<Violation>, Fault> {
        if !record.has_quantity_rules() {
            return Ok(None);
        }
        let (of_variant, of_product) = units(record, lines);
        let replaced = self.replaced.into_iter().flatten().filter(|(product, _)| *product == record.product);
        let added = of_product.saturating_sub(replaced.map(|(_, units)| units).sum());
        let rule = if self.replaced.is_some() {
            Quantities::ANY
        } else {
            Quantities::of(&record.details, self.group)
        };
        Ok(match record.terms.max_per_customer.zip(self.left(read, record)?).filter(|_| added > 0) {
            // Signing in comes first, because the customer's group may have other rules.
            Some((limit, _)) if self.customer.is_none() => Some(Violation::NoCustomer { limit }),
            Some((limit, left)) if added > left => Some(Violation::Limit { limit, left }),
            _ if of_variant < rule.min => Some(Violation::Minimum(rule.min)),
            _ if rule.max.is_some_and(|max| of_variant > max) => rule.max.map(Violation::Maximum),
            _ => (!of_variant.is_multiple_of(rule.step)).then_some(Violation::Step(rule.step)),
        })
    }

    /// Returns the quantities that one line can have beside the `others`.
    pub fn choices<'r>(
        &self,
        read: &dyn ReadBytes,
        record: &SkuRecord,
        others: impl Iterator<Item = (u32, &'r SkuRecord)>,
    ) -> Result<Quantities, Fault> {
        if !record.has_quantity_rules() {
            return Ok(Quantities::ANY);
        }
        let (of_variant, of_product) = units(record, others);
        let rule = Quantities::of(&record.details, self.group);
        // Six mugs with six different names are a pack of six.
        let can_be_split = record.terms.has_line_fields || record.is_gift_card;
        let own = if can_be_split { Quantities::ANY } else { rule };
        let left = self.left(read, record)?.map(|left| left.saturating_sub(of_product));
        Ok(own.up_to(rule.max.map(|max| max.saturating_sub(of_variant))).up_to(left))
    }

    /// Returns a rejection for each line that breaks a rule.
    pub(super) fn obstacles(
        &self,
        read: &dyn ReadBytes,
        lines: &[(&LineRequest, &SkuRecord)],
    ) -> Result<Vec<Rejection>, Fault> {
        let mut obstacles = Vec::new();
        for (position, (line, record)) in lines.iter().enumerate() {
            let all = lines.iter().map(|(line, record)| (line.quantity, *record));
            if let Some(violation) = self.violation(read, record, all)? {
                obstacles.push(violation.rejection(&line.sku).and(format!("/lines/{position}/quantity")));
            }
        }
        Ok(obstacles)
    }
}

/// Returns the units that lines have of a variant, and of its product.
fn units<'r>(record: &SkuRecord, lines: impl Iterator<Item = (u32, &'r SkuRecord)>) -> (u32, u32) {
    let mut of_variant = 0_u32;
    let mut of_product = 0_u32;
    for (units, other) in lines.filter(|(_, other)| other.product == record.product) {
        of_product = of_product.saturating_add(units);
        if other.variant == record.variant {
            of_variant = of_variant.saturating_add(units);
        }
    }
    (of_variant, of_product)
}

impl SkuRecord {
    pub fn has_quantity_rules(&self) -> bool {
        self.terms.max_per_customer.is_some() || !self.details.quantity_rules.is_empty()
    }
}

impl Violation {
    /// The codes with which an order is rejected for one.
    pub const CODES: [Code; 5] = [
        Code::QuantityBelowMinimum,
        Code::QuantityAboveMaximum,
        Code::QuantityNotMultiple,
        Code::CustomerRequired,
        Code::CustomerLimitExceeded,
    ];

    fn rejection(self, sku: &Sku) -> Rejection {
        let (code, detail) = match self {
            Self::Minimum(min) => {
                (Code::QuantityBelowMinimum, detail!("the minimum quantity of {sku} is {min}", sku, min))
            }
            Self::Maximum(max) => {
                (Code::QuantityAboveMaximum, detail!("the maximum quantity of {sku} is {max}", sku, max))
            }
            Self::Step(step) => (
                Code::QuantityNotMultiple,
                detail!("the quantity of {sku} must be a multiple of {step}", sku, step),
            ),
            Self::NoCustomer { limit } => (
                Code::CustomerRequired,
                detail!(
                    "the limit for {sku} is {limit} per customer, so a guest cannot order it",
                    sku,
                    limit
                ),
            ),
            Self::Limit { limit, left } => (
                Code::CustomerLimitExceeded,
                detail!(
                    "the limit for {sku} is {limit} per customer, over all variants and orders: this customer has {left} left",
                    sku,
                    limit,
                    left
                ),
            ),
        };
        Rejection::new(code, detail)
    }
}
