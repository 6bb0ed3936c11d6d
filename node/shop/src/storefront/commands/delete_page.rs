use serde::{Deserialize, Serialize};

use crate::catalog::Slug;
use crate::command::Execute;
use crate::rejection::check_revision;
use crate::storefront::{Event, Pages, page};
use crate::{Code, Ctx, Halt, Outcome, Rejection};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletePage {
    pub slug: Slug,
    /// Rejected with `precondition_failed` if it is not the current revision; `None` accepts any.
    pub if_revision: Option<u64>,
}

impl Execute for DeletePage {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Some(before) = page(&*ctx.tx, &self.slug)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no page {}", self.slug)).into());
        };
        check_revision(self.if_revision, before.revision, format_args!("page {}", self.slug))?;
        ctx.tx.delete::<Pages>(&self.slug)?;
        ctx.emit(crate::Event::Storefront(Event::PageDeleted { page: self.slug.clone() }));
        Ok(Outcome::Done)
    }
}
