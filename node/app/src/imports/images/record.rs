//! The records that can have images.

use std::collections::BTreeSet;
use std::fmt;

use shop::Command;
use shop::catalog::{self, Categories, ProductsBySlug, Slug, UpdateCategory, UpdateProduct};
use shop::ids::ProductId;
use shop::storefront::{self, Pages, PutPage};
use shopnode_api_types::catalog::{Copies, HasImages};
use shopnode_gateway::{App, Problem};
use storage::{Fault, Read, Span, Table, View};

/// The records that one read lists.
const KEYS_PER_READ: usize = 1_000;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Key {
    Product(ProductId),
    Category(Slug),
    Page(Slug),
}

/// A record, as the command that writes it back unless it has changed since it was read.
pub enum Record {
    Product(UpdateProduct),
    Category(UpdateCategory),
    Page(PutPage),
}

/// Returns the keys of all records, in a stable order.
pub async fn keys(app: &App) -> Result<Vec<Key>, Problem> {
    let mut keys = list::<ProductsBySlug>(app, |_, id| Key::Product(id)).await?;
    keys.extend(list::<Categories>(app, |slug, _| Key::Category(slug)).await?);
    keys.extend(list::<Pages>(app, |slug, _| Key::Page(slug)).await?);
    keys.sort_unstable();
    Ok(keys)
}

async fn list<T: Table<Key = Slug> + 'static>(
    app: &App,
    key: fn(Slug, T::Value) -> Key,
) -> Result<Vec<Key>, Problem> {
    let mut keys = Vec::new();
    let mut after = None::<Slug>;
    loop {
        let read = app.read_local(move |view| {
            let mut found = Vec::new();
            let mut last = None;
            for record in
                view.scan::<T>(after.map_or_else(Span::all, |after| Span::after(&after))).take(KEYS_PER_READ)
            {
                let (slug, value) = record?;
                last = Some(slug.clone());
                found.push(key(slug, value));
            }
            Ok((found, last))
        });
        let (found, last) = read.await?.value;
        if last.is_none() {
            return Ok(keys);
        }
        keys.extend(found);
        after = last;
    }
}

impl Key {
    /// Returns the record, unless it was deleted.
    pub fn read(&self, view: &View<'_>) -> Result<Option<Record>, Fault> {
        Ok(match self.clone() {
            Self::Product(id) => catalog::product(view, id)?.map(|product| {
                Record::Product(UpdateProduct {
                    id,
                    if_revision: product.revision,
                    content: product.content(),
                })
            }),
            Self::Category(slug) => catalog::category(view, &slug)?.map(|category| {
                let if_revision = Some(category.revision);
                let details = Some(category.details);
                Record::Category(UpdateCategory { slug, if_revision, title: category.title, details })
            }),
            Self::Page(slug) => storefront::page(view, &slug)?.map(|page| {
                Record::Page(PutPage { slug, if_revision: Some(page.revision), content: page.content })
            }),
        })
    }
}

impl Record {
    pub fn foreign_images(&self) -> BTreeSet<String> {
        match self {
            Self::Product(product) => product.content.foreign_images(),
            Self::Category(category) => {
                category.details.iter().flat_map(|details| details.foreign_images()).collect()
            }
            Self::Page(page) => page.content.foreign_images(),
        }
    }

    pub fn with_copies(mut self, copies: &Copies) -> Command {
        match &mut self {
            Self::Product(product) => product.content.use_copies(copies),
            Self::Category(category) => {
                category.details.iter_mut().for_each(|details| details.use_copies(copies))
            }
            Self::Page(page) => page.content.use_copies(copies),
        }
        match self {
            Self::Product(command) => command.into(),
            Self::Category(command) => command.into(),
            Self::Page(command) => command.into(),
        }
    }
}

impl fmt::Display for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Product(product) => write!(f, "product {}", product.content.slug),
            Self::Category(category) => write!(f, "collection {}", category.slug),
            Self::Page(page) => write!(f, "page {}", page.slug),
        }
    }
}
