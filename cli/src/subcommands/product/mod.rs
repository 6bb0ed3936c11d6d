//! `shopctl product`: imports, lists, shows and changes products.

mod change;
mod copy_images;
mod create;
mod filters;
mod image;
mod import;
mod line_field;
mod quantities;
mod set;
mod view;

use shop::ids::ProductId;
use shopnode_api_types::Reference;
use shopnode_api_types::catalog::{ProductView, ProductsQuery};
use shopnode_operations::{self as op, Operation};

pub use self::create::{Variant, weight};
pub use self::filters::ProductFilters;
pub use self::image::image_url;
pub use self::import::ImportContent;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Counting};

/// Create, import, list, change and delete products, and upload images
#[derive(Debug, clap::Subcommand)]
pub enum Product {
    Import(import::Import),
    Image(image::Image),
    Create(Box<create::Create>),
    Set(Box<set::Set>),
    Quantities(quantities::Quantities),
    LineField(line_field::SetLineField),
    Variant(create::Variant),
    Change(Box<change::Change>),
    Reprice(change::Reprice),
    CopyImages(copy_images::CopyImages),
    /// List, search or count products, newest first
    List {
        #[command(flatten)]
        filters: ProductFilters,
        #[command(flatten)]
        counting: Counting,
    },
    /// Show one product with its variants
    Get {
        /// Product slug, SKU or id
        id: Reference<ProductId>,
    },
    /// Delete a product with all its variants. `set --status archived` only hides it
    Delete {
        /// Product slug or id, or the SKU of its only variant
        id: Reference<ProductId>,
    },
}

impl Product {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Import(verb) => verb.run(context).await,
            Self::Image(verb) => verb.run(context).await,
            Self::Create(verb) => verb.run(context).await,
            Self::Quantities(verb) => verb.run(context).await,
            Self::Variant(verb) => verb.run(context).await,
            Self::Change(verb) => verb.run(context).await,
            Self::Reprice(verb) => verb.run(context).await,
            Self::LineField(verb) => verb.run(context).await,
            Self::Set(verb) => verb.run(context).await,
            Self::CopyImages(verb) => verb.run(context).await,
            Self::List { filters, counting } => {
                let filters = filters.query();
                let query = |limit, cursor, count| ProductsQuery { limit, cursor, count, ..filters.clone() };
                paging::list_or_count(context, &op::ListProducts.at([]), counting, query, view::list).await
            }
            Self::Delete { id } => delete(context, &id).await,
            Self::Get { id } => {
                let answer = context.client.get(&op::GetProduct.at([&id]), &()).await?;
                context.output.answer(&answer.body, |product: &ProductView| view::one(product))
            }
        }
    }
}

async fn delete(context: &Context, id: &Reference<ProductId>) -> Result<(), Failure> {
    let answer = context.client.get(&op::GetProduct.at([id]), &()).await?;
    let product: ProductView = output::read(&answer.body)?;
    let slug = &product.slug;
    let name = id.to_string();
    if product.variants.len() > 1 && name != slug.as_str() && name != product.id.to_string() {
        return Err(Failure::Usage(format!(
            "the product has several variants: to delete all of them, name it as {slug}"
        )));
    }
    let target = op::DeleteProduct.at([&product.id]);
    let answer = context.client.change_if(&target, Payload::Nothing, Some(product.revision)).await?;
    context.ended(&answer, &format!("deleted the product {slug}"))
}
