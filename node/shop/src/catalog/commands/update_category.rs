use serde::{Deserialize, Serialize};
use storage::{Read, Since};

use crate::catalog::{Categories, CategoryDetails, Event, Outcome, Slug, save};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::pricing::collections;
use crate::rejection::{Halt, Rejection, check_revision};

/// Changes the title and the details of a category.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateCategory {
    pub slug: Slug,
    /// Rejected with `precondition_failed` if it is not the current revision; `None` accepts any.
    pub if_revision: Option<u64>,
    pub title: String,
    /// `None` keeps the details.
    #[serde(with = "Since::<9>")]
    pub details: Option<Box<CategoryDetails>>,
}

impl Execute for UpdateCategory {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Some(mut category) = ctx.tx.get::<Categories>(&self.slug)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no category {}", self.slug)).into());
        };
        check_revision(self.if_revision, category.revision, format_args!("category {}", self.slug))?;
        let details = self.details.as_ref().unwrap_or(&category.details).clone();
        if details.parent != category.details.parent {
            save::check_parent(ctx, &self.slug, details.parent.as_ref())?;
        }
        if category.title != self.title || category.details != details {
            collections::changed(ctx, &category.details)?;
            collections::changed(ctx, &details)?;
            category.details = details;
            category.title.clone_from(&self.title);
            category.revision += 1;
            category.updated_at = ctx.now;
            ctx.tx.put::<Categories>(&self.slug, &category)?;
            let slug = self.slug.clone();
            let revision = category.revision;
            ctx.emit(crate::Event::Catalog(Event::CategoryUpdated { category: slug, revision }));
        }
        Ok(Outcome::Category { slug: self.slug.clone(), category }.into())
    }
}

#[cfg(test)]
mod tests {
    use super::UpdateCategory;
    use crate::catalog::CreateCategory;
    use crate::testing::Harness;

    #[test]
    fn a_title_changes_once() {
        let mut harness = Harness::new();
        let slug: crate::catalog::Slug = "tea".parse().unwrap();
        let command =
            UpdateCategory { slug: slug.clone(), if_revision: Some(1), title: "Teas".into(), details: None };
        assert_eq!(harness.refused(command.clone()).code.as_str(), "not_found");
        harness.ok(CreateCategory { slug, title: "Tea".into(), details: Box::default() });
        harness.ok(command.clone());
        assert_eq!(harness.refused(command.clone()).code.as_str(), "precondition_failed");
        let before = harness.store.digest();
        harness.ok(UpdateCategory { if_revision: None, ..command });
        assert_eq!(before, harness.store.digest());
    }
}
