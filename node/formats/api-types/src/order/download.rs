use serde::{Deserialize, Serialize};
use shop::catalog::Sku;
use shop::order::downloads::Access;
use shop::private::Private;
use utoipa::ToSchema;

/// The files of one order line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DownloadView {
    /// The zero-based index of the line in the order.
    pub line: u16,
    pub sku: Sku,
    pub title: String,
    pub access: Access,
    /// The day from which a pre-order can be downloaded, in the shop's time zone.
    #[schema(format = Date)]
    pub available_on: Option<String>,
    pub files: Vec<DownloadFileView>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DownloadFileView {
    #[schema(example = "Guide.pdf")]
    pub name: String,
    pub bytes: u64,
    /// A link that needs no credentials. Null for staff, and unless `access` is `granted` or `pre_order`.
    #[schema(value_type = Option<String>)]
    pub url: Option<Private<String>>,
}
