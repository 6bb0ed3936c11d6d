use serde::{Deserialize, Serialize};

use crate::actor::Actor;
use crate::cart::commands::replace_items::items;
use crate::cart::record::remember_prices;
use crate::cart::{self, Cart, CartCustomers, Carts, State};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{CartId, ClientId};
use crate::money::Currency;
use crate::order::LineRequest;
use crate::outcome::Outcome;
use crate::rejection::Halt;

/// Creates a cart, with items or empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateCart {
    /// The client that creates the cart; `None`: a guest.
    pub owner: Option<ClientId>,
    pub currency: Currency,
    /// The items. Several lines with one SKU and input are added up.
    pub items: Vec<LineRequest>,
}

impl Execute for CreateCart {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let id = CartId::fresh(&mut ctx.ids);
        if let Actor::Customer(customer) = ctx.actor {
            ctx.tx.insert::<CartCustomers>(&id, &customer)?;
        }
        let cart = Cart {
            owner: self.owner,
            currency: self.currency,
            items: items(ctx, id, &[], &self.items)?,
            state: State::Open,
            revision: 1,
            created_at: ctx.now,
            updated_at: ctx.now,
        };
        ctx.tx.insert::<Carts>(&id, &cart)?;
        remember_prices(ctx, id, &cart)?;
        Ok(Outcome::Cart(cart::Outcome::Cart(id, cart)))
    }
}
