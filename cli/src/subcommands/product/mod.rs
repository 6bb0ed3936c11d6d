//! `shopctl product`: imports, lists and shows products.

mod image;
mod import;
mod view;

use shop::catalog::{Slug, Status};
use shop::ids::ProductId;
use shopnode_api_types::Reference;
use shopnode_api_types::catalog::{ProductView, ProductsQuery};

use super::words::word;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};

/// Import, list and show products, and upload images
#[derive(Debug, clap::Subcommand)]
pub enum Product {
    Import(import::Import),
    Image(image::Image),
    /// List products, newest first
    List {
        /// Filter by status: draft, published or archived
        #[arg(long, value_parser = word::<Status>)]
        status: Option<Status>,
        /// Filter by category slug
        #[arg(long, value_name = "SLUG", value_parser = word::<Slug>)]
        category: Option<Slug>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show one product with its variants
    Get {
        /// Product slug, SKU or id
        id: Reference<ProductId>,
    },
}

impl Product {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Import(verb) => verb.run(context).await,
            Self::Image(verb) => verb.run(context).await,
            Self::List { status, category, paging } => {
                let query = |limit, cursor| ProductsQuery {
                    limit,
                    cursor,
                    status,
                    category: category.clone(),
                    ..ProductsQuery::default()
                };
                paging::list(context, &["admin", "v1", "products"], paging, query, view::list).await
            }
            Self::Get { id } => {
                let answer = context.client.get(&["admin", "v1", "products", &id.to_string()], &()).await?;
                context.output.answer(&answer.body, |product: &ProductView| view::one(product))
            }
        }
    }
}
