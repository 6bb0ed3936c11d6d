//! The records whose changes can be undone, and their documents.

use serde::Serialize;
use serde_json::{Value, json};
use shop::catalog::{Categories, CategoryDetails, Content, Product, Products, Sku, Slug};
use shop::ids::{LocationId, PastOrderId, ProductId};
use shop::inventory::{Stock, StockRow, queries};
use shop::past_order::PastOrders;
use shop::pricing::promotion::Promotions;
use shop::pricing::shipping::Shipping;
use shop::pricing::tax::Tax;
use shop::storefront::{Pages, Redirects, StorefrontTable};
use shop::user::Scope;
use shop::{Timestamp, tables};
use storage::{Fault, Raw, Read, ReadBytes, Table, Value as _, key_of};

use super::product::ProductDocument;

#[derive(Debug, Clone)]
pub(super) enum Subject {
    Product(ProductId),
    Category(Slug),
    Page(Slug),
    Redirect(String),
    Stock(Sku, LocationId),
    Promotion(Slug),
    Storefront,
    Shipping,
    Tax,
    PastOrder(PastOrderId),
}

/// A record at one time. Its document is null if it does not exist.
#[derive(Debug, Clone, Default)]
pub(super) struct Version {
    pub document: Value,
    /// For stock, the last movement.
    pub revision: u64,
}

impl Subject {
    pub fn of(table: u8, key: &[u8]) -> Result<Option<Self>, Fault> {
        Ok(Some(match table {
            tables::PRODUCTS => Self::Product(key_of::<Products>(key)?),
            tables::CATEGORIES => Self::Category(key_of::<Categories>(key)?),
            tables::PAGES => Self::Page(key_of::<Pages>(key)?),
            tables::REDIRECTS => Self::Redirect(key_of::<Redirects>(key)?),
            tables::STOCK => key_of::<Stock>(key).map(|(sku, location)| Self::Stock(sku, location))?,
            tables::PROMOTIONS => Self::Promotion(key_of::<Promotions>(key)?),
            tables::STOREFRONT => Self::Storefront,
            tables::SHIPPING => Self::Shipping,
            tables::TAX => Self::Tax,
            tables::PAST_ORDERS => Self::PastOrder(key_of::<PastOrders>(key)?),
            _ => return Ok(None),
        }))
    }

    /// Returns the record that [`Subject::object`] names, if it has times.
    pub fn named(object: &str) -> Option<Self> {
        match object.split_once('/') {
            Some(("categories", slug)) => slug.parse().ok().map(Self::Category),
            Some(("pages", slug)) => slug.parse().ok().map(Self::Page),
            _ if object == "storefront" => Some(Self::Storefront),
            _ => object.parse().ok().map(Self::Product),
        }
    }

    /// Returns whether each version of the record says when it was written.
    pub fn has_times(&self) -> bool {
        matches!(self, Self::Product(_) | Self::Category(_) | Self::Page(_) | Self::Storefront)
    }

    /// Returns the time and the revision of a version, if the record exists and has times.
    pub fn stamp(&self, bytes: Option<&[u8]>) -> Result<Option<(Timestamp, u64)>, Fault> {
        Ok(match self {
            Self::Product(_) => decoded::<Products>(bytes)?.map(|it| (it.updated_at, it.revision)),
            Self::Category(_) => decoded::<Categories>(bytes)?.map(|it| (it.updated_at, it.revision)),
            Self::Page(_) => decoded::<Pages>(bytes)?.map(|it| (it.updated_at, it.revision)),
            Self::Storefront => {
                let storefront = decoded::<StorefrontTable>(bytes)?.unwrap_or_default();
                Some((storefront.updated_at, storefront.revision))
            }
            _ => None,
        })
    }

    /// Returns the scope with which the API changes the record.
    pub fn scope(&self) -> Scope {
        match self {
            Self::Stock(..) => Scope::StockWrite,
            Self::Storefront | Self::Shipping | Self::Tax => Scope::SettingsWrite,
            Self::PastOrder(_) => Scope::OrdersWrite,
            _ => Scope::CatalogWrite,
        }
    }

    /// Returns the kind of the record, and its id or its path as in the audit trail.
    pub fn object(&self) -> (&'static str, String) {
        match self {
            Self::Product(id) => ("product", id.to_string()),
            Self::Category(slug) => ("category", format!("categories/{slug}")),
            Self::Page(slug) => ("page", format!("pages/{slug}")),
            Self::Redirect(_) => ("redirect", "redirects".to_owned()),
            Self::Stock(sku, _) => ("stock", format!("stock/{sku}")),
            Self::Promotion(name) => ("promotion", format!("promotions/{name}")),
            Self::Storefront => ("storefront", "storefront".to_owned()),
            Self::Shipping => ("shipping", "shipping".to_owned()),
            Self::Tax => ("tax", "tax".to_owned()),
            Self::PastOrder(id) => ("past_order", id.to_string()),
        }
    }

    /// Returns what people call the record.
    pub fn name(&self, read: &dyn ReadBytes, before: &Value, after: &Value) -> Result<String, Fault> {
        if let Some(title) = after["title"].as_str().or(before["title"].as_str()) {
            return Ok(title.to_owned());
        }
        Ok(match self {
            Self::Redirect(path) => path.clone(),
            Self::PastOrder(_) => {
                after["number"].as_str().or(before["number"].as_str()).unwrap_or_default().to_owned()
            }
            Self::Promotion(name) => name.to_string(),
            Self::Stock(sku, location) => {
                let book = queries::locations(read)?;
                match book.get(*location).filter(|_| book.locations.len() > 1) {
                    Some(location) => format!("{sku} ({})", location.name),
                    None => sku.to_string(),
                }
            }
            _ => self.object().1,
        })
    }

    pub fn current(&self, read: &dyn ReadBytes) -> Result<Version, Fault> {
        self.version(self.stored(read)?.as_deref())
    }

    pub fn stored(&self, read: &dyn ReadBytes) -> Result<Option<Raw>, Fault> {
        match self {
            Self::Product(id) => stored::<Products>(read, id),
            Self::Category(slug) => stored::<Categories>(read, slug),
            Self::Page(slug) => stored::<Pages>(read, slug),
            Self::Redirect(path) => stored::<Redirects>(read, path),
            Self::Stock(sku, location) => stored::<Stock>(read, &(sku.clone(), *location)),
            Self::Promotion(name) => stored::<Promotions>(read, name),
            Self::Storefront => stored::<StorefrontTable>(read, &()),
            Self::Shipping => stored::<Shipping>(read, &()),
            Self::Tax => stored::<Tax>(read, &()),
            Self::PastOrder(id) => stored::<PastOrders>(read, id),
        }
    }

    /// Returns the documents of two versions, for a comparison. They may lack parts that are the same in both.
    pub fn documents_to_compare(
        &self,
        before: Option<&[u8]>,
        after: Option<&[u8]>,
    ) -> Result<[Value; 2], Fault> {
        if let (Self::Product(_), Some(before), Some(after)) = (self, before, after) {
            let before = Product::decode(before)?.content();
            let after = Product::decode(after)?.content();
            return Ok(products_to_compare(before, after));
        }
        Ok([self.version(before)?.document, self.version(after)?.document])
    }

    /// Decodes the stored bytes of the record.
    pub fn version(&self, bytes: Option<&[u8]>) -> Result<Version, Fault> {
        let version = match self {
            Self::Product(_) => decoded::<Products>(bytes)?
                .map(|product| (product_document(product.content()), product.revision)),
            Self::Category(_) => decoded::<Categories>(bytes)?
                .map(|category| (category_document(&category.title, &category.details), category.revision)),
            Self::Page(_) => decoded::<Pages>(bytes)?.map(|page| (json!(page.content), page.revision)),
            Self::PastOrder(_) => decoded::<PastOrders>(bytes)?.map(|order| (json!(order), 0)),
            Self::Redirect(_) => decoded::<Redirects>(bytes)?.map(|target| (json!(target), 0)),
            Self::Promotion(_) => match decoded::<Promotions>(bytes)? {
                Some(promotion) => Some((json!(promotion), promotion.revision()?)),
                None => None,
            },
            Self::Stock(..) => {
                let StockRow { levels, safety, low_at, last_movement, .. } =
                    decoded::<Stock>(bytes)?.unwrap_or_default();
                Some((json!({"on_hand": levels.on_hand, "safety": safety, "low_at": low_at}), last_movement))
            }
            Self::Storefront => {
                let storefront = decoded::<StorefrontTable>(bytes)?.unwrap_or_default();
                Some((json!(storefront.settings), storefront.revision))
            }
            Self::Shipping => Some(without_revision(&decoded::<Shipping>(bytes)?.unwrap_or_default())),
            Self::Tax => decoded::<Tax>(bytes)?.as_ref().map(without_revision),
        };
        Ok(version.map(|(document, revision)| Version { document, revision }).unwrap_or_default())
    }
}

pub(super) fn product_document(content: Content) -> Value {
    json!(ProductDocument::from(content))
}

/// Returns the documents of two contents. If both have the same SKUs, they lack the variants that are the same: thousands of
/// them would be slow to build.
pub(super) fn products_to_compare(mut before: Content, mut after: Content) -> [Value; 2] {
    if before.variants.iter().map(|old| &old.sku).eq(after.variants.iter().map(|new| &new.sku)) {
        let pairs = std::mem::take(&mut before.variants).into_iter().zip(std::mem::take(&mut after.variants));
        for (old, new) in pairs.filter(|(old, new)| old != new) {
            before.variants.push(old);
            after.variants.push(new);
        }
    }
    [before, after].map(product_document)
}

pub(super) fn category_document(title: &str, details: &CategoryDetails) -> Value {
    json!({"title": title, "details": details})
}

fn without_revision(table: &impl Serialize) -> (Value, u64) {
    let mut document = json!(table);
    let revision = document.as_object_mut().and_then(|members| members.remove("revision"));
    (document, revision.and_then(|revision| revision.as_u64()).unwrap_or(0))
}

fn stored<T: Table>(read: &dyn ReadBytes, key: &T::Key) -> Result<Option<Raw>, Fault> {
    Ok(read.stored::<T>(key)?.map(|stored| stored.bytes().clone()))
}

fn decoded<T: Table>(bytes: Option<&[u8]>) -> Result<Option<T::Value>, Fault> {
    bytes.map(T::Value::decode).transpose()
}
