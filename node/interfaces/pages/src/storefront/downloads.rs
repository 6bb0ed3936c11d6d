//! The files of a product and of an order, as pages show them.

use serde::Serialize;
use shop::Private;
use shop::catalog::private_file;
use shop::ids::OrderId;
use shop::order::Order;
use shop::order::downloads::Access;
use shopnode_api_types::order::{DownloadFileView, DownloadView};
use shopnode_app::orders::downloads::downloads_of;
use shopnode_gateway::App;
use shopnode_languages::Texts;
use storage::{Fault, View};

use super::offer::Offered;

/// A product's page describes the files of at most this many variants.
const MAX_VARIANTS: usize = 20;

/// The files of an order's line.
#[derive(Serialize)]
pub struct LineFiles {
    pub position: u16,
    pub title: String,
    /// `granted`, or else the name of a text in `[downloads]`.
    state: &'static str,
    available_on: Option<String>,
    /// Empty unless access is granted.
    pub files: Vec<Link>,
}

#[derive(Serialize)]
pub struct Link {
    name: String,
    size: String,
    url: Option<Private<String>>,
}

/// The files of a variant.
#[derive(Serialize)]
pub struct VariantFiles {
    /// Empty if all variants have the same files.
    options: String,
    /// The kind and the size of each, such as `PDF (2.4 MB)`.
    files: String,
    is_shipped: bool,
}

pub fn of_order(
    app: &App,
    texts: &Texts,
    view: &View<'_>,
    id: OrderId,
    order: &Order,
) -> Result<Vec<LineFiles>, Fault> {
    let link =
        |file: DownloadFileView| Link { size: texts.file_size(file.bytes), name: file.name, url: file.url };
    let shown = |download: DownloadView| {
        let DownloadView { line, title, access, available_on, files, .. } = download;
        let state = match access {
            Access::Canceled => return None,
            Access::Granted => "granted",
            Access::Unpaid => "unpaid",
            Access::PreOrder => "pre_order",
            Access::Refunded => "refunded",
            Access::DisputeLost | Access::Withdrawn | Access::Erased | Access::TestOrder | Access::NoFile => {
                "ended"
            }
        };
        let files = files.into_iter().filter(|_| access == Access::Granted).map(link).collect();
        Some(LineFiles { position: line, title, state, available_on, files })
    };
    Ok(downloads_of(app, view, id, order, Some(""))?.into_iter().filter_map(shown).collect())
}

pub(super) fn of_product(offered: &Offered<'_>) -> Result<Vec<VariantFiles>, Fault> {
    let variants = &offered.product.variants;
    let are_alike = variants.windows(2).all(|pair| {
        let [one, other] = [&pair[0].details, &pair[1].details];
        one.downloads == other.downloads && one.needs_shipping == other.needs_shipping
    });
    let with_files = variants.iter().filter(|variant| !variant.details.downloads.is_empty());
    let mut shown = Vec::new();
    for variant in with_files.take(if are_alike { 1 } else { MAX_VARIANTS }) {
        let mut files = Vec::new();
        for key in &variant.details.downloads {
            let Some(file) = private_file(offered.view, key)? else { continue };
            let size = offered.visit.frame.texts.file_size(file.bytes);
            files.push(match file.name.rsplit_once('.') {
                Some((_, kind)) => format!("{} ({size})", kind.to_uppercase()),
                None => size,
            });
        }
        let options = if are_alike { String::new() } else { offered.options(variant) };
        shown.push(VariantFiles {
            options,
            files: files.join(", "),
            is_shipped: variant.details.needs_shipping,
        });
    }
    Ok(shown)
}
