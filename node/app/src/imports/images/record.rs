//! The records that can have images.

use std::collections::BTreeSet;
use std::fmt;

use shop::Command;
use shop::catalog::{self, Categories, ProductsBySlug, Slug, UpdateCategory, UpdateProduct};
use shop::ids::ProductId;
use shop::storefront::{self, Pages, PutPage};
use shopnode_api_types::catalog::{Copies, HasImages};
use shopnode_gateway::{App, Problem};
use storage::{Fault, Read, Span, View};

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
    let read = app.read_local(|view| {
        let products = view.scan::<ProductsBySlug>(Span::all()).map(|it| it.map(|(_, id)| Key::Product(id)));
        let categories =
            view.scan::<Categories>(Span::all()).map(|it| it.map(|(slug, _)| Key::Category(slug)));
        let pages = view.scan::<Pages>(Span::all()).map(|it| it.map(|(slug, _)| Key::Page(slug)));
        let mut keys = products.chain(categories).chain(pages).collect::<Result<Vec<Key>, Fault>>()?;
        keys.sort_unstable();
        Ok(keys)
    });
    Ok(read.await?.value)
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
