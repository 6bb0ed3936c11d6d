use serde::{Deserialize, Serialize};
use shop::catalog::{Category, CreateCategory, Slug, UpdateCategory};
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::ToSchema;

use crate::Checks;

/// The body of `POST /admin/v1/categories`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CategoryInput {
    #[schema(min_length = 1, max_length = 100, example = "Tea")]
    pub title: String,
    /// The category's name in URLs. If omitted, it is derived from the title.
    #[serde(default)]
    #[schema(min_length = 1, max_length = 100, example = "tea")]
    pub slug: Option<String>,
}

impl CategoryInput {
    /// Returns the command that creates the category.
    pub fn command(self) -> Result<CreateCategory, Rejection> {
        let mut checks = Checks::new();
        checks.line("/title", &self.title, 1..=100);
        let slug = match &self.slug {
            Some(slug) => checks.parse("/slug", slug),
            None => Slug::derive(&self.title),
        };
        match slug {
            Some(slug) => {
                checks.finish().map(|()| CreateCategory { slug, title: self.title, details: Box::default() })
            }
            None => {
                if self.slug.is_none() {
                    checks.fail("/slug", "cannot derive a slug from a title without letters: specify `slug`");
                }
                checks.finish()?;
                Err(Rejection::at(shop::Code::InvalidValue, "/slug", "a slug is required"))
            }
        }
    }
}

/// The body of `PATCH /admin/v1/categories/{slug}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CategoryPatch {
    #[schema(min_length = 1, max_length = 100)]
    pub title: String,
}

impl CategoryPatch {
    /// Returns the command that changes the category. `if_revision` comes from `If-Match`.
    pub fn command(self, slug: Slug, if_revision: Option<u64>) -> Result<UpdateCategory, Rejection> {
        let mut checks = Checks::new();
        checks.line("/title", &self.title, 1..=100);
        checks.finish()?;
        Ok(UpdateCategory { slug, if_revision, title: self.title, details: None })
    }
}

/// A category as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CategoryView {
    pub slug: Slug,
    pub title: String,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub revision: u64,
}

impl CategoryView {
    /// Makes the view of a category.
    pub fn of(slug: Slug, category: &Category) -> Self {
        let Category { title, created_at, updated_at, revision, .. } = category.clone();
        Self { slug, title, created_at, updated_at, revision }
    }
}

#[cfg(test)]
mod tests {
    use super::CategoryInput;

    #[test]
    fn a_slug_is_derived_or_checked() {
        let check = |title: &str, slug: Option<&str>, expect: Result<&str, &str>| {
            let input = CategoryInput { title: title.into(), slug: slug.map(str::to_owned) };
            let found = input.command();
            let found = found.as_ref().map(|c| c.slug.as_str()).map_err(|r| r.errors[0].pointer.as_str());
            assert_eq!(found, expect);
        };
        check("Green Tea", None, Ok("green-tea"));
        check("Green Tea", Some("gt"), Ok("gt"));
        check("Green Tea", Some("G T"), Err("/slug"));
        check("!", None, Err("/slug"));
        check("", Some("gt"), Err("/title"));
    }
}
