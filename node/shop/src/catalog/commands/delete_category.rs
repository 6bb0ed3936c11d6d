use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::catalog::{Categories, Event, ProductsByCategory, Slug};
use crate::command::Execute;
use crate::pricing::collections;
use crate::pricing::promotion::references;
use crate::rejection::check_revision;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Deletes a category that no product names. Its subcategories become top-level ones.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteCategory {
    pub slug: Slug,
    /// Rejected with `precondition_failed` if it is not the current revision; `None` accepts any.
    pub if_revision: Option<u64>,
}

impl Execute for DeleteCategory {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let slug = &self.slug;
        let Some(category) = ctx.tx.get::<Categories>(slug)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no category {slug}")).into());
        };
        check_revision(self.if_revision, category.revision, format_args!("category {slug}"))?;
        let first = ctx.tx.scan(Span::<ProductsByCategory>::prefix(slug)).next().transpose()?;
        if let Some(((_, _, product), _)) = first {
            let detail =
                format!("product {product} is in category {slug}: move the category's products first");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        references::keep_excluded(ctx, slug)?;
        collections::changed(ctx, &category.details)?;
        ctx.tx.delete::<Categories>(slug)?;
        ctx.emit(crate::Event::Catalog(Event::CategoryDeleted { category: slug.clone() }));
        Ok(Outcome::Done)
    }
}
