use serde::{Deserialize, Serialize};
use storage::{Read, Since};

use crate::catalog::{Categories, CategoryDetails, Outcome, Slug, save};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};

/// Adds a category. Rejected with `already_exists` if its slug is taken.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateCategory {
    pub slug: Slug,
    pub title: String,
    #[serde(with = "Since::<9>")]
    pub details: Box<CategoryDetails>,
}

impl Execute for CreateCategory {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if ctx.tx.contains::<Categories>(&self.slug)? {
            let detail = format!("category {} already exists", self.slug);
            return Err(Rejection::at(Code::AlreadyExists, "/slug", detail).into());
        }
        let category = save::add_category(ctx, &self.slug, &self.title, self.details.clone())?;
        Ok(Outcome::Category { slug: self.slug.clone(), category }.into())
    }
}

#[cfg(test)]
mod tests {
    use super::CreateCategory;
    use crate::testing::Harness;

    #[test]
    fn a_slug_is_taken_once() {
        let mut harness = Harness::new();
        let command =
            CreateCategory { slug: "tea".parse().unwrap(), title: "Tea".into(), details: Box::default() };
        harness.ok(command.clone());
        assert_eq!(harness.refused(command).code.as_str(), "already_exists");
        assert_eq!(harness.event_kinds(), ["shopnode.category.created.v1"]);
    }
}
