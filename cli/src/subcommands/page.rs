//! `shopctl page`: lists, shows, writes and deletes content pages.

use std::path::PathBuf;

use serde_json::{Value, json};
use shop::catalog::Slug;
use shopnode_api_types::merge_patch;
use shopnode_api_types::storefront::{ContentPageSummary, ContentPageView, ContentQuery};
use shopnode_files::import::ContentKind;
use shopnode_operations::{self as op, Operation};

use super::input::{self, Patch};
use super::product::ImportContent;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{self, clean};
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Write the storefront's content pages and policies
#[derive(Debug, clap::Subcommand)]
pub enum Page {
    /// List pages by slug
    List(Paging),
    /// Show one page
    Get {
        /// Page slug, e.g. about
        slug: Slug,
        /// Print only the page's HTML
        #[arg(long)]
        body: bool,
    },
    /// Create a page
    Create(Set),
    /// Create a page, or change parts of it
    ///
    /// These slugs are policies, which every page links to: legal-notice, privacy-policy, terms-of-service, refund-policy,
    /// shipping-policy and contact-information.
    Set(Set),
    /// Delete a page
    Delete {
        /// Page slug, e.g. about
        slug: Slug,
    },
    /// Import pages from a file with Matrixify's columns, such as Handle, Title and Body HTML
    Import(ImportContent),
}

#[derive(Debug, clap::Args)]
pub struct Set {
    /// Page slug, e.g. about
    slug: Slug,
    /// Title. A new page needs one
    #[arg(long)]
    title: Option<String>,
    /// An .html or .txt file with the page's text (`-` for stdin)
    #[arg(long, value_name = "FILE")]
    body: Option<PathBuf>,
    /// Title for search engines
    #[arg(long, value_name = "TEXT")]
    seo_title: Option<String>,
    /// Description for search engines
    #[arg(long, value_name = "TEXT")]
    seo_description: Option<String>,
    /// Whether the storefront hides the page
    #[arg(long, value_name = "BOOL")]
    hidden: Option<bool>,
    /// Set the texts of the translation into this language, e.g. de
    #[arg(long, value_name = "TAG")]
    language: Option<String>,
}

impl Page {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Import(verb) => verb.run(context, ContentKind::Pages).await,
            Self::List(paging) => {
                let query = |limit, cursor| ContentQuery { limit, cursor };
                paging::list(context, &op::ListPages.at([]), paging, query, list).await
            }
            Self::Get { slug, body } => {
                let answer = context.client.get(&op::GetPage.at([&slug]), &()).await?;
                if body {
                    context.output.has_no_json();
                    let page: ContentPageView = output::read(&answer.body)?;
                    return context
                        .output
                        .line(&page.body.split('\t').map(clean).collect::<Vec<_>>().join("\t"));
                }
                context.output.answer(&answer.body, one)
            }
            Self::Create(set) => set.run(context, true).await,
            Self::Set(set) => set.run(context, false).await,
            Self::Delete { slug } => {
                let answer =
                    context.client.change_if(&op::DeletePage.at([&slug]), Payload::Nothing, None).await?;
                context.ended(&answer, &format!("deleted the page {slug}"))
            }
        }
    }
}

impl Set {
    async fn run(self, context: &Context, must_be_new: bool) -> Result<(), Failure> {
        let mut patch = Patch::of(None)?;
        let (within, body) = match &self.language {
            Some(language) => (vec!["translations", language.as_str()], "description"),
            None => (Vec::new(), "body"),
        };
        for (name, text) in [
            ("title", self.title),
            (body, self.body.as_deref().map(input::body).transpose()?),
            ("seo_title", self.seo_title),
            ("seo_description", self.seo_description),
        ] {
            patch.set(&[&within[..], &[name]].concat(), text);
        }
        patch.set(&["hidden"], self.hidden);
        let patch = patch.finish()?;
        let (verb, answer) = match context.client.get(&op::GetPage.at([&self.slug]), &()).await {
            Ok(_) if must_be_new => return Err(Failure::exists("page", &self.slug)),
            Ok(answer) => {
                let page: ContentPageView = output::read(&answer.body)?;
                let revision = Some(page.revision);
                // An unknown field of the view itself may be read-only. The shop keeps it.
                let mut content = json!(page.content());
                content["translations"] = output::read::<Value>(&answer.body)?["translations"].clone();
                let content = Payload::json(&merge_patch(content, patch))?;
                ("updated", context.client.change_if(&op::PutPage.at([&self.slug]), content, revision).await?)
            }
            Err(Failure::Refused(refusal)) if refusal.status == 404 => {
                let content = Payload::json(&merge_patch(json!({}), patch))?;
                ("created", context.client.change(&op::PutPage.at([&self.slug]), content).await?)
            }
            Err(failure) => return Err(failure),
        };
        context
            .changed(&answer, |page: &ContentPageView| (format!("{verb} the page {}", page.path), one(page)))
    }
}

fn visibility(hidden: bool) -> Cell {
    Cell::text(if hidden { "hidden" } else { "visible" })
}

fn list(pages: &[ContentPageSummary]) -> Table {
    let mut table = Table::new(&["SLUG", "TITLE", "PATH", "STATUS", "CHANGED"]);
    for page in pages {
        table.row(vec![
            Cell::of(&page.slug),
            Cell::text(&page.title),
            Cell::text(&page.path),
            visibility(page.hidden),
            Cell::time(page.updated_at),
        ]);
    }
    table
}

fn one(page: &ContentPageView) -> Vec<Table> {
    let languages: Vec<&str> = page.translations.keys().map(String::as_str).collect();
    vec![Table::details([
        ("path", Cell::text(&page.path)),
        ("title", Cell::text(&page.title)),
        ("status", visibility(page.hidden)),
        ("body", Cell::text(format!("{} bytes", page.body.len()))),
        ("translations", Cell::text(languages.join(", "))),
        ("changed", Cell::time(page.updated_at)),
    ])]
}
