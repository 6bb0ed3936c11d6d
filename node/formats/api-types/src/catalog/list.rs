use serde::{Deserialize, Serialize};
use shop::catalog::{Filter, Slug, Status};
use shop::ids::ProductId;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit, Sort};

/// The query of `GET /admin/v1/products`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ProductsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
    /// The slug of a category.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category: Option<Slug>,
    /// Created at this time or later.
    #[serde(rename = "created_at[gte]", skip_serializing_if = "Option::is_none")]
    pub created_from: Option<Timestamp>,
    /// Created before this time.
    #[serde(rename = "created_at[lt]", skip_serializing_if = "Option::is_none")]
    pub created_before: Option<Timestamp>,
    /// Last changed at this time or later.
    #[serde(rename = "updated_at[gte]", skip_serializing_if = "Option::is_none")]
    pub updated_from: Option<Timestamp>,
    /// Last changed before this time.
    #[serde(rename = "updated_at[lt]", skip_serializing_if = "Option::is_none")]
    pub updated_before: Option<Timestamp>,
    /// Words to search for: a title, a SKU, a barcode or an id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
    /// Only products of this vendor.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vendor: Option<String>,
    /// Only products with this tag. Case and accents are ignored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tag: Option<String>,
    /// Whether all variants are tracked and have no available units. Requires the scope `stock:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_of_stock: Option<bool>,
    /// Whether a variant has low stock at a location. Requires the scope `stock:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub low_stock: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub sort: Option<ProductSort>,
    /// Whether to return the number of matches as `count`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<bool>,
    /// Only the products of a collection. The node sets it.
    #[serde(skip)]
    pub members: Option<CollectionMembers>,
}

/// The products that name one of the categories, and further ones.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CollectionMembers {
    pub categories: Vec<Slug>,
    pub products: Vec<ProductId>,
}

/// The sort order of products. A leading `-` means descending.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub enum ProductSort {
    #[serde(rename = "created_at")]
    OldestFirst,
    #[default]
    #[serde(rename = "-created_at")]
    NewestFirst,
    #[serde(rename = "updated_at")]
    LeastRecentlyUpdated,
    #[serde(rename = "-updated_at")]
    MostRecentlyUpdated,
    #[serde(rename = "title")]
    Title,
    #[serde(rename = "-title")]
    TitleReversed,
}

impl ProductSort {
    pub fn is_descending(self) -> bool {
        matches!(self, Self::NewestFirst | Self::MostRecentlyUpdated | Self::TitleReversed)
    }
}

impl From<Sort> for ProductSort {
    fn from(sort: Sort) -> Self {
        if sort == Sort::NewestFirst { Self::NewestFirst } else { Self::OldestFirst }
    }
}

impl ProductsQuery {
    /// Returns whether the query asks for more than the indexes of the state can answer.
    pub fn needs_read_model(&self) -> bool {
        let Self { limit, cursor, status, category, created_from, created_before, sort, .. } = self.clone();
        let sort = sort.filter(|sort| matches!(sort, ProductSort::OldestFirst | ProductSort::NewestFirst));
        *self
            != Self { limit, cursor, status, category, created_from, created_before, sort, ..Self::default() }
    }

    /// Returns the arguments of [`shop::catalog::products`]: filter, `after`, limit.
    pub fn read(&self) -> Result<(Filter, Option<ProductId>, usize), Rejection> {
        let filter = Filter {
            status: self.status,
            category: self.category.clone(),
            created_from: self.created_from,
            created_before: self.created_before,
            newest_first: self.sort.unwrap_or_default().is_descending(),
        };
        let after = self.cursor.as_ref().map(Cursor::key).transpose()?;
        Ok((filter, after, self.limit.unwrap_or_default().get()))
    }
}

/// The query of `GET /store/v1/products` if it is no [search](super::SearchQuery). It lists published products only.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct StoreProductsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// The slug of a category.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category: Option<Slug>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort: Option<Sort>,
}

impl StoreProductsQuery {
    /// Returns the arguments of [`shop::catalog::products`]: filter, `after`, limit.
    pub fn read(&self) -> Result<(Filter, Option<ProductId>, usize), Rejection> {
        let query = ProductsQuery {
            limit: self.limit,
            cursor: self.cursor.clone(),
            status: Some(Status::Published),
            category: self.category.clone(),
            sort: self.sort.map(ProductSort::from),
            ..ProductsQuery::default()
        };
        query.read()
    }
}

/// The query parameters for listing categories.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct CategoriesQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

impl CategoriesQuery {
    /// Returns the arguments of [`shop::catalog::categories`]: `after`, limit.
    pub fn read(&self) -> Result<(Option<Slug>, usize), Rejection> {
        Ok((self.cursor.as_ref().map(Cursor::key).transpose()?, self.limit.unwrap_or_default().get()))
    }
}
