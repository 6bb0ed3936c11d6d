//! `shopctl product`: imports, lists, shows and changes products.

mod change;
mod create;
mod filters;
mod image;
mod import;
mod line_field;
mod quantities;
mod set;
pub mod view;

pub use self::create::{change_variant, weight};
pub use self::filters::PRODUCT_FILTERS;
pub use self::image::image_url;
pub use self::import::{CONTENT_FILE, import_file};

use serde_json::Value;
use shop::ids::ProductId;
use shop::job::JobStatus;
use shopnode_api_types::Reference;
use shopnode_api_types::catalog::ProductView;
use shopnode_operations::{self as op, Operation};

use super::job::{self, WAIT};
use crate::failure::Failure;
use crate::output;
use crate::paging::COUNTING;
use crate::verb::{Arguments, Request, Verb};

pub const PRODUCT: Arguments = arguments! {
    /// Product slug, SKU or id
    id: Reference<ProductId> => path,
};

pub const NOUN: Verb = noun! {
    /// Create, import, list, change and delete products, and upload images
    "product":

    ..import::IMPORT;
    ..image::IMAGE;
    ..image::DELETE_IMAGE;
    ..create::CREATE;
    ..set::SET;
    ..quantities::QUANTITIES;
    ..line_field::LINE_FIELD;
    ..create::VARIANT;
    ..change::CHANGE;
    ..change::REPRICE;
    /// Copy the images of all products, collections and pages from other hosts into the shop
    ///
    /// The storefront shows only images that the shop stores. An image that cannot be copied keeps its URL. Exits with 1 if
    /// there is one, and lists each with its cause.
    "copy-images"(..WAIT) => change(op::CopyImages) via copy_images();
    /// List, search or count products, newest first
    "list"(..PRODUCT_FILTERS, ..COUNTING) => list(op::ListProducts, &view::LIST);
    /// Show one product with its variants
    "get"(..PRODUCT) => read(op::GetProduct).shows(view::ONE);
    /// Delete a product with all its variants. `set --status archived` only hides it
    "delete"(
        /// Product slug or id, or the SKU of its only variant
        id: Reference<ProductId> => path,
    ) => change(op::DeleteProduct) via delete();
};

/// A product as it is stored.
struct Stored {
    product: ProductView,
    received: Value,
}

/// Reads the product that `name` means, and aims the request at this revision of it.
async fn aim(request: &mut Request<'_>, name: &str) -> Result<Stored, Failure> {
    let received: Value = request.context.client.fetch(&op::GetProduct.at([&name])).await?;
    let product: ProductView = output::decode(&received).map_err(output::unreadable)?;
    request.ids = vec![product.id.to_string()];
    request.revision = Some(product.revision);
    Ok(Stored { product, received })
}

async fn delete(mut request: Request<'_>) -> Result<(), Failure> {
    let name = request.id().to_owned();
    let ProductView { id, slug, variants, .. } = aim(&mut request, &name).await?.product;
    if variants.len() > 1 && name != slug.as_str() && name != id.to_string() {
        return Err(Failure::Usage(format!(
            "the product has several variants: to delete all of them, name it as {slug}"
        )));
    }
    request.context.ended(&request.send().await?, &format!("deleted the product {slug}"))
}

async fn copy_images(request: Request<'_>) -> Result<(), Failure> {
    let running = "images are still being copied".to_owned();
    let work = job::Work { name: "copying images", running, items: "records" };
    match job::follow(&request, &request.send().await?, &work).await? {
        Some(job) if job.status == JobStatus::Failed || job.progress.failed > 0 => {
            Err(Failure::Failed(job.detail.as_deref().unwrap_or("not all images were copied").to_owned()))
        }
        _ => Ok(()),
    }
}
