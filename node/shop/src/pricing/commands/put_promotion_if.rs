use serde::{Deserialize, Serialize};
use storage::Read;

use super::PutPromotion;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::outcome::Outcome;
use crate::pricing::promotion::Promotions;
use crate::rejection::{Halt, check_revision};

/// Creates or replaces a promotion, unless somebody else has done so meanwhile.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutPromotionIf {
    /// A promotion that does not exist has revision 0.
    pub revision: u64,
    pub put: PutPromotion,
}

impl Execute for PutPromotionIf {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let name = &self.put.promotion.name;
        let revision = ctx.tx.get::<Promotions>(name)?.map_or(Ok(0), |current| current.revision())?;
        check_revision(Some(self.revision), revision, format_args!("promotion {name}"))?;
        self.put.execute(ctx)
    }
}
