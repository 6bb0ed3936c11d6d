use serde::{Deserialize, Serialize};

use crate::actor::Caller;
use crate::cart::CartPrices;
use crate::cart::commands::replace_items::items;
use crate::cart::record::{load, save};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::CartId;
use crate::money::Currency;
use crate::order::LineRequest;
use crate::outcome::Outcome;
use crate::rejection::Halt;

/// Replaces the currency and the items of a guest's cart. A new cart would lack its checkout and its earlier order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefillCart {
    pub cart: CartId,
    pub currency: Currency,
    pub items: Vec<LineRequest>,
}

impl Execute for RefillCart {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut cart = load(ctx, self.cart, Caller::Shopper(None), None)?;
        if cart.currency != self.currency {
            cart.currency = self.currency;
            ctx.tx.delete::<CartPrices>(&self.cart)?;
        }
        cart.items = items(ctx, self.cart, &cart.items, &self.items)?;
        save(ctx, self.cart, cart)
    }
}
