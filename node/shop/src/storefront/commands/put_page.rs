use serde::{Deserialize, Serialize};

use crate::catalog::Slug;
use crate::command::Execute;
use crate::rejection::check_revision;
use crate::storefront::{Event, Page, PageContent, Pages, page};
use crate::{Ctx, Halt, Outcome};

/// Creates or replaces a content page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutPage {
    pub slug: Slug,
    /// Rejected with `precondition_failed` if it is not the current revision; `None` accepts any. A page that does not
    /// exist has revision 0.
    pub if_revision: Option<u64>,
    pub content: PageContent,
}

impl Execute for PutPage {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = page(&*ctx.tx, &self.slug)?;
        let (revision, created_at) =
            before.as_ref().map_or((0, ctx.now), |page| (page.revision, page.created_at));
        check_revision(self.if_revision, revision, format_args!("page {}", self.slug))?;
        if before.is_none_or(|before| before.content != self.content) {
            let content = self.content.clone();
            let revision = revision + 1;
            ctx.tx.put::<Pages>(&self.slug, &Page { content, created_at, updated_at: ctx.now, revision })?;
            ctx.emit(crate::Event::Storefront(Event::PageSaved { page: self.slug.clone(), revision }));
        }
        Ok(Outcome::Done)
    }
}
