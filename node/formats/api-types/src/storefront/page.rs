use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::catalog::{Slug, Translation};
use shop::rejection::Rejection;
use shop::storefront::{POLICIES, Page, PageContent};
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::catalog::{check_seo, read_html, read_html_translations};
use crate::{Checks, Cursor, Limit};

/// The longest body of a page, in bytes of HTML. A page and one translation fit into a command.
pub const MAX_PAGE_BYTES: usize = 96 * 1024;

/// Checks a page, and returns it with its body and the translations of the body as safe HTML.
pub fn read_page(slug: &Slug, mut content: PageContent) -> Result<PageContent, Rejection> {
    let mut checks = Checks::new();
    content.title = content.title.trim().to_owned();
    checks.line("/title", &content.title, 1..=255);
    content.body = read_html(&mut checks, "/body", &content.body, MAX_PAGE_BYTES);
    if content.hidden && POLICIES.contains(&slug.as_str()) {
        checks.fail("/hidden", format!("{slug} is a policy, which every page links to: delete it instead"));
    }
    check_seo(&mut checks, "", content.seo_title.as_deref(), content.seo_description.as_deref());
    read_html_translations(&mut checks, "/translations", &mut content.translations, MAX_PAGE_BYTES);
    checks.finish().map(|()| content)
}

/// A content page. Its entity tag is its revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ContentPageView {
    pub slug: Slug,
    /// The page's path in the storefront.
    #[schema(example = "/pages/about")]
    pub path: String,
    pub title: String,
    /// HTML that is safe to embed.
    pub body: String,
    pub hidden: bool,
    pub seo_title: Option<String>,
    pub seo_description: Option<String>,
    /// Translations, keyed by language tag. `description` translates `body`.
    pub translations: BTreeMap<String, Translation>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub revision: u64,
}

impl ContentPageView {
    pub fn of(slug: Slug, page: Page) -> Self {
        let Page { content, created_at, updated_at, revision } = page;
        let PageContent { title, body, hidden, seo_title, seo_description, translations } = content;
        let path = path(&slug);
        Self {
            slug,
            path,
            title,
            body,
            hidden,
            seo_title,
            seo_description,
            translations,
            created_at,
            updated_at,
            revision,
        }
    }

    /// Returns the part that `PUT` replaces.
    pub fn content(self) -> PageContent {
        let Self { title, body, hidden, seo_title, seo_description, translations, .. } = self;
        PageContent { title, body, hidden, seo_title, seo_description, translations }
    }
}

/// A content page in a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ContentPageSummary {
    pub slug: Slug,
    /// The page's path in the storefront.
    pub path: String,
    pub title: String,
    pub hidden: bool,
    pub updated_at: Timestamp,
    pub revision: u64,
}

impl ContentPageSummary {
    pub fn of(slug: Slug, page: Page) -> Self {
        let Page { content: PageContent { title, hidden, .. }, updated_at, revision, .. } = page;
        Self { path: path(&slug), slug, title, hidden, updated_at, revision }
    }
}

fn path(slug: &Slug) -> String {
    format!("/{}/{slug}", if POLICIES.contains(&slug.as_str()) { "policies" } else { "pages" })
}

/// The query parameters for listing pages.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ContentQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

impl ContentQuery {
    /// Returns the key to continue after, and the limit.
    pub fn read<K: storage::Key>(&self) -> Result<(Option<K>, usize), Rejection> {
        Ok((self.cursor.as_ref().map(Cursor::key).transpose()?, self.limit.unwrap_or_default().get()))
    }
}
