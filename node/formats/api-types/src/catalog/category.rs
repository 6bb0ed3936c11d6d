use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::catalog::{
    Category, CategoryDetails, Condition, CreateCategory, MAX_DESCRIPTION_BYTES, Slug, UpdateCategory,
};
use shop::input::refused;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::ToSchema;

use super::{check_seo, is_image_url, read_html, read_html_translations};
use crate::{Checks, from_body, item, member, merge_patch};

/// The most products that can be picked by hand for a category.
pub const MAX_PICKED_PRODUCTS: usize = 1_000;
const MAX_CONDITIONS: usize = 60;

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
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: CategoryDetails,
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
        let details = read_details(&mut checks, self.details);
        match slug {
            Some(slug) => checks.finish().map(|()| CreateCategory { slug, title: self.title, details }),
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

/// The body of `PATCH /admin/v1/categories/{slug}` is a merge patch of this.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CategoryPatch {
    #[schema(required = false, min_length = 1, max_length = 100)]
    pub title: String,
    #[serde(default)]
    pub details: CategoryDetails,
}

/// Returns the command for a merge patch (RFC 7396) of the category. It has details only if the patch has them.
pub fn patch_category(slug: Slug, current: &Category, patch: Value) -> Result<UpdateCategory, Rejection> {
    let has_details = patch.get("details").is_some();
    let target = json!({"title": current.title, "details": current.details});
    let CategoryPatch { title, details } = from_body(&merge_patch(target, patch))?;
    let mut checks = Checks::new();
    checks.line("/title", &title, 1..=100);
    let details = has_details.then(|| read_details(&mut checks, details));
    checks.finish().map(|()| UpdateCategory { slug, if_revision: Some(current.revision), title, details })
}

fn read_details(checks: &mut Checks, mut details: CategoryDetails) -> Box<CategoryDetails> {
    details.description =
        read_html(checks, "/details/description", &details.description, MAX_DESCRIPTION_BYTES);
    if let Some(url) = details.image.as_deref().filter(|url| !is_image_url(url)) {
        let expected = "expected the URL of an uploaded image, or a URL that starts with https:// or http://";
        checks.fail("/details/image", refused(url, expected));
    }
    let mut picked = BTreeSet::new();
    details.products.retain(|id| picked.insert(*id));
    checks.length("/details/products", details.products.len(), 0..=MAX_PICKED_PRODUCTS, "products");
    checks.length("/details/conditions", details.conditions.len(), 0..=MAX_CONDITIONS, "conditions");
    for (at, condition) in details.conditions.iter_mut().enumerate().take(MAX_CONDITIONS) {
        read_condition(checks, &item("/details/conditions", at), condition);
    }
    check_seo(checks, "/details", details.seo_title.as_deref(), details.seo_description.as_deref());
    read_html_translations(checks, "/details/translations", &mut details.translations, MAX_DESCRIPTION_BYTES);
    Box::new(details)
}

fn read_condition(checks: &mut Checks, pointer: &str, condition: &mut Condition) {
    let (name, text) = match condition {
        Condition::Tag(text) => ("tag", text),
        Condition::NotTag(text) => ("not_tag", text),
        Condition::Vendor(text) => ("vendor", text),
        Condition::TitleContains(text) => ("title_contains", text),
        Condition::PriceBelow(price) => return checks.money(&member(pointer, "price_below"), *price),
        Condition::PriceFrom(price) => return checks.money(&member(pointer, "price_from"), *price),
        Condition::Category(_) | Condition::OnSale(_) | Condition::InStock(_) => return,
    };
    *text = text.trim().to_owned();
    checks.line(&member(pointer, name), text, 1..=255);
}

/// A category as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CategoryView {
    pub slug: Slug,
    pub title: String,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub revision: u64,
    /// Omitted if the category has no details. Its descriptions are HTML that is safe to embed.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: CategoryDetails,
}

impl CategoryView {
    /// Makes the view of a category.
    pub fn of(slug: Slug, category: &Category) -> Self {
        let Category { title, created_at, updated_at, revision, details } = category.clone();
        Self { slug, title, created_at, updated_at, revision, details: *details }
    }
}

#[cfg(test)]
mod tests {
    use super::CategoryInput;

    #[test]
    fn a_slug_is_derived_or_checked() {
        let check = |title: &str, slug: Option<&str>, expect: Result<&str, &str>| {
            let input = CategoryInput {
                title: title.into(),
                slug: slug.map(str::to_owned),
                details: Default::default(),
            };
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
