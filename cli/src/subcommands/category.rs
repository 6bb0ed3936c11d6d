//! `shopctl category`: lists, creates and renames categories.

use shop::catalog::Slug;
use shopnode_api_types::catalog::{CategoriesQuery, CategoryInput, CategoryView};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

const CATEGORIES: [&str; 3] = ["admin", "v1", "categories"];

/// List, create and rename product categories
#[derive(Debug, clap::Subcommand)]
pub enum Category {
    /// List categories by slug
    List(Paging),
    /// Show one category
    Get {
        /// Category slug, e.g. green-tea
        slug: Slug,
    },
    /// Create a category
    Create {
        /// Title, e.g. "Green tea"
        title: String,
        /// The category's name in URLs, which cannot be changed later (default: derived from the title)
        #[arg(long)]
        slug: Option<String>,
    },
    /// Change a category's title. Its slug and its products stay the same
    Rename {
        /// Category slug, e.g. green-tea
        slug: Slug,
        /// New title
        title: String,
    },
}

impl Category {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let (verb, answer) = match self {
            Self::List(paging) => {
                let query = |limit, cursor| CategoriesQuery { limit, cursor };
                return paging::list(context, &CATEGORIES, paging, query, list).await;
            }
            Self::Get { slug } => {
                return context.output.answer(&context.client.get(&of(&slug), &()).await?.body, one);
            }
            Self::Create { title, slug } => {
                let body = Payload::json(&CategoryInput { title, slug, details: Default::default() })?;
                ("created", context.client.post(&CATEGORIES, &(), body).await?)
            }
            Self::Rename { slug, title } => (
                "renamed",
                context
                    .client
                    .patch(&of(&slug), Payload::json(&serde_json::json!({ "title": title }))?)
                    .await?,
            ),
        };
        context
            .changed(&answer, |view: &CategoryView| (format!("{verb} the category {}", view.slug), one(view)))
    }
}

fn of(slug: &Slug) -> Vec<&str> {
    [&CATEGORIES[..], &[slug.as_str()]].concat()
}

fn list(categories: &[CategoryView]) -> Table {
    let mut table = Table::new(&["SLUG", "TITLE", "CHANGED"]);
    for category in categories {
        table.row(vec![
            Cell::of(&category.slug),
            Cell::text(&category.title),
            Cell::time(category.updated_at),
        ]);
    }
    table
}

fn one(category: &CategoryView) -> Vec<Table> {
    vec![Table::details([
        ("slug", Cell::of(&category.slug)),
        ("title", Cell::text(&category.title)),
        ("created", Cell::time(category.created_at)),
        ("changed", Cell::time(category.updated_at)),
    ])]
}
