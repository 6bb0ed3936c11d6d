//! `shopctl category`: lists, creates, changes and deletes categories.

mod details;

use serde_json::json;
use shop::catalog::Slug;
use shopnode_api_types::catalog::{CategoriesQuery, CategoryView, html_text};
use shopnode_api_types::merge_patch;
use shopnode_files::import::ContentKind;
use shopnode_operations::{self as op, Operation};

use self::details::{Details, product_ids};
use super::input::Patch;
use super::product::ImportContent;
use crate::client::{Answer, Payload};
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Manage product categories, which the storefront shows as collections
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
        #[command(flatten)]
        details: Box<Details>,
    },
    /// Change how the storefront shows a category. An empty value resets a field
    Set {
        /// Category slug, e.g. green-tea
        slug: Slug,
        /// New title
        #[arg(long)]
        title: Option<String>,
        #[command(flatten)]
        details: Box<Details>,
    },
    /// Append products to those that are picked by hand
    Add(Picks),
    /// Remove products from those that are picked by hand
    Remove(Picks),
    /// Change a category's title. Its slug and its products stay the same
    Rename {
        /// Category slug, e.g. green-tea
        slug: Slug,
        /// New title
        title: String,
    },
    /// Delete a category. Move its products to another category first, except for those that are picked by hand
    Delete {
        /// Category slug, e.g. green-tea
        slug: Slug,
    },
    /// Import collections from a file with Matrixify's columns, such as Handle, Title and Product: Handle
    Import(ImportContent),
}

#[derive(Debug, clap::Args)]
pub struct Picks {
    /// Category slug, e.g. gifts
    slug: Slug,
    /// Product slugs, SKUs or ids
    #[arg(required = true)]
    products: Vec<String>,
}

impl Category {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let (verb, answer) = match self {
            Self::Import(verb) => return verb.run(context, ContentKind::Collections).await,
            Self::List(paging) => {
                let query = |limit, cursor| CategoriesQuery { limit, cursor };
                return paging::list(context, &op::ListCategories.at([]), paging, query, list).await;
            }
            Self::Get { slug } => {
                let answer = context.client.get(&op::GetCategory.at([&slug]), &()).await?;
                return context.output.answer(&answer.body, one);
            }
            Self::Create { title, slug, details } => {
                let mut body = json!({"title": title, "slug": slug});
                if let Some(details) = details.patch(context).await? {
                    body["details"] = merge_patch(json!({}), details);
                }
                ("created", context.client.change(&op::CreateCategory.at([]), Payload::json(&body)?).await?)
            }
            Self::Set { slug, title, details } => {
                let mut patch = Patch::of(None)?;
                patch.set(&["title"], title);
                patch.set(&["details"], details.patch(context).await?);
                let body = Payload::json(&patch.finish()?)?;
                ("updated", context.client.change_if(&op::PatchCategory.at([&slug]), body, None).await?)
            }
            Self::Add(picks) => ("updated", picks.change(context, true).await?),
            Self::Remove(picks) => ("updated", picks.change(context, false).await?),
            Self::Delete { slug } => {
                let answer =
                    context.client.change_if(&op::DeleteCategory.at([&slug]), Payload::Nothing, None).await?;
                return context.ended(&answer, &format!("deleted the category {slug}"));
            }
            Self::Rename { slug, title } => {
                let body = Payload::json(&json!({ "title": title }))?;
                ("renamed", context.client.change_if(&op::PatchCategory.at([&slug]), body, None).await?)
            }
        };
        context
            .changed(&answer, |view: &CategoryView| (format!("{verb} the category {}", view.slug), one(view)))
    }
}

impl Picks {
    async fn change(self, context: &Context, adds: bool) -> Result<Answer, Failure> {
        let ids = product_ids(context, &self.products).await?;
        let category: CategoryView =
            output::read(&context.client.get(&op::GetCategory.at([&self.slug]), &()).await?.body)?;
        let mut products = category.details.products;
        if adds {
            products.extend(ids);
        } else if let Some((name, _)) = self.products.iter().zip(&ids).find(|(_, id)| !products.contains(id))
        {
            let slug = &self.slug;
            return Err(Failure::Failed(format!(
                "{name} is not picked by hand for {slug}; nothing was changed"
            )));
        } else {
            products.retain(|id| !ids.contains(id));
        }
        let patch = Payload::json(&json!({"details": {"products": products}}))?;
        context.client.change_if(&op::PatchCategory.at([&self.slug]), patch, Some(category.revision)).await
    }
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
    let mut tables = vec![Table::details([
        ("slug", Cell::of(&category.slug)),
        ("title", Cell::text(&category.title)),
        ("created", Cell::time(category.created_at)),
        ("changed", Cell::time(category.updated_at)),
    ])];
    let details = &category.details;
    if !shop::extended::is_default(details) {
        let conditions: Vec<String> =
            details.conditions.iter().map(|condition| json!(condition).to_string()).collect();
        tables.push(Table::details([
            ("description", Cell::text(html_text(&details.description))),
            ("image", Cell::maybe(details.image.as_ref())),
            ("parent", Cell::maybe(details.parent.as_ref())),
            ("position", Cell::of(details.position)),
            ("sort", Cell::word(&details.sort)),
            ("picked products", Cell::of(details.products.len())),
            ("conditions", Cell::text(conditions.join(if details.match_any { " or " } else { " and " }))),
        ]));
    }
    tables
}
