use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::{Sku, Skus};
use crate::command::Execute;
use crate::inventory::queries::{availability, is_orderable};
use crate::subscriber::limits::Limits;
use crate::subscriber::{Content, EmailKey, State, queries, record};
use crate::version::WHOLE_PACKS_SINCE;
use crate::{Code, Ctx, Halt, Outcome, Private, Rejection};

const LIMITS: Limits = Limits { shop_per_hour: 2_000, mailbox_per_day: 10, mailbox_total: 20 };

/// Asks for one email when a sold-out variant can be ordered again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestStockNotice {
    pub email: Private<String>,
    pub language: String,
    pub sku: Sku,
}

impl Execute for RequestStockNotice {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Some((sku, stock)) = ctx.tx.get::<Skus>(&self.sku)?.zip(availability(&*ctx.tx, &self.sku)?)
        else {
            return Err(
                Rejection::at(Code::SkuNotSellable, "/sku", format!("{} is not for sale", self.sku)).into()
            );
        };
        let has_a_pack =
            ctx.active_version < WHOLE_PACKS_SINCE || is_orderable(&*ctx.tx, &self.sku, ctx.now)?;
        if stock.orderable && has_a_pack && sku.is_on_sale(ctx.now) {
            return Err(
                Rejection::at(Code::Conflict, "/sku", format!("{} can be ordered now", self.sku)).into()
            );
        }
        let content = Content::BackInStock { product: sku.product, variant: sku.variant };
        let key = EmailKey::of(self.email.reveal());
        let earlier = queries::of_mailbox(&*ctx.tx, &key)?;
        // The limits come first, so that the outcome does not tell what an address waits for.
        LIMITS.charge_shop(ctx, &content)?;
        LIMITS.check_mailbox(&earlier, &content, ctx.now)?;
        let mut unsent = earlier.iter().filter(|(_, it)| it.state.ended_at().is_none());
        if !unsent.any(|(_, it)| it.content == content && EmailKey::of(it.email.reveal()) == key) {
            record::add_notice(ctx, &self.email, &self.language, content, State::AwaitingStock)?;
        }
        Ok(Outcome::Done)
    }
}
