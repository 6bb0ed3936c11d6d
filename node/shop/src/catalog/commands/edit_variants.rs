use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::{Sku, Skus, VariantEdits};
use crate::command::Execute;
use crate::inventory::SetStock;
use crate::money::{Currency, Money};
use crate::rejection::Refusals;
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// Changes prices and stock of the variants of any products: all of them or none. Each change compares only its own value,
/// so other changes of the same product are no conflict.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EditVariants {
    pub prices: Vec<PriceEdit>,
    pub stock: Vec<SetStock>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceEdit {
    pub sku: Sku,
    pub currency: Currency,
    pub is_compare_at: bool,
    /// `None` removes the price.
    pub amount: Option<i64>,
    /// Rejected with `precondition_failed` if the variant has another amount. `Some(None)` expects no price.
    pub if_amount: Option<Option<i64>>,
}

impl Execute for EditVariants {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut changed = VariantEdits::default();
        let mut refusals = Refusals::default();
        for (at, edit) in self.prices.iter().enumerate() {
            refusals.note("/prices", at, edit.apply(ctx, &mut changed))?;
        }
        for (at, count) in self.stock.iter().enumerate() {
            refusals.note("/stock", at, count.execute(ctx))?;
        }
        refusals.finish()?;
        for (id, product) in changed.into_products() {
            product.save(ctx, id)?;
        }
        Ok(Outcome::Done)
    }
}

impl PriceEdit {
    fn apply(&self, ctx: &Ctx<'_, '_>, changed: &mut VariantEdits) -> Result<(), Halt> {
        let missing = || Rejection::at(Code::NotFound, "/sku", format!("there is no SKU {}", self.sku));
        let id = ctx.tx.get::<Skus>(&self.sku)?.ok_or_else(missing)?.product;
        let variant = changed.variant(ctx, id, &self.sku)?.ok_or_else(missing)?;
        let prices = if self.is_compare_at { &mut variant.details.compare_at } else { &mut variant.prices };
        let place = prices.iter().position(|price| price.currency == self.currency);
        if self.if_amount.is_some_and(|expected| expected != place.map(|at| prices[at].amount)) {
            let detail = detail!("the price has changed meanwhile");
            return Err(Rejection::at(Code::PreconditionFailed, "/if_amount", detail).into());
        }
        match (place, self.amount) {
            (Some(at), Some(amount)) => prices[at].amount = amount,
            (Some(at), None) => _ = prices.remove(at),
            (None, amount) => prices.extend(amount.map(|amount| Money::new(amount, self.currency))),
        }
        if prices.len() > crate::catalog::MAX_PRICES {
            return Err(Rejection::at(
                Code::LimitReached,
                "/currency",
                "the variant has too many currencies",
            )
            .into());
        }
        Ok(())
    }
}
