//! The search for staff across orders, customers, products, promotions and pages.

use serde::{Deserialize, Serialize};
use shop::Money;
use shop::private::Private;
use utoipa::{IntoParams, ToSchema};

use crate::Limit;

/// The query of `GET /admin/v1/search`.
#[derive(Debug, Clone, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct FindQuery {
    /// Words to search for, such as a name, an order number, an invoice number, an email address, a SKU or a tracking number.
    #[param(value_type = String, min_length = 1, max_length = 256)]
    pub q: Private<String>,
    /// The maximum number of results of each type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
}

/// The type of a result. New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MatchType {
    Order,
    Customer,
    Product,
    Promotion,
    Page,
}

/// An object that matches a search.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Match {
    #[serde(rename = "type")]
    pub kind: MatchType,
    /// The object's ID. For a promotion, its name. For a page, its slug.
    pub id: String,
    /// An order's number, a customer's name, or a title.
    #[schema(value_type = String)]
    pub title: Private<String>,
    /// An order's buyer, a customer's email address, a product's vendor, or a promotion's code.
    #[schema(value_type = Option<String>)]
    pub detail: Option<Private<String>>,
    /// An order's total.
    pub total: Option<Money>,
    /// The URL of a product's first image.
    pub image: Option<String>,
    /// Whether the search is this object's order number, invoice number, email address, SKU, barcode or code.
    pub is_exact: bool,
}

/// The results of a search, of the types that the caller may read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Matches {
    /// Sorted by type. Within a type, exact matches are first.
    pub data: Vec<Match>,
    /// The types that have more matches than `limit`.
    pub has_more: Vec<MatchType>,
    /// Whether the read model is unavailable, so that orders, customers and products were found only by an exact order
    /// number, email address or SKU.
    pub is_incomplete: bool,
}
