//! Reads files with anything but products: Shopify's exports of redirects, customers and orders, and the sheets of Matrixify
//! with pages, collections or menus (<https://matrixify.app/documentation/smart-collections/>).
//!
//! An item is all rows with the same value in the first required column. An item with an error is left out whole. Data without a column in
//! the file stays as it is.

mod collections;
mod consent;
mod customers;
mod menus;
mod orders;
mod pages;
mod redirects;
mod subscribers;
mod table;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use shop::catalog::Slug;
use shop::job::JobError;
use shop::money::Currency;
use shop::{Command, Detail, Timestamp};
use shopnode_api_types::change::RedirectEdits;
use storage::{Fault, View};
use utoipa::ToSchema;

use self::table::Column;
pub use self::table::ContentFile;
use super::Notes;
use super::qualifiers::Topic;
use crate::stamp::Verdict;

/// The largest file. It is read into memory.
pub const MAX_CONTENT_BYTES: u64 = 32 << 20;

/// What a file contains, if not products.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ImportKind)]
pub enum ContentKind {
    Redirects,
    Pages,
    Collections,
    Menus,
    Customers,
    /// Past orders, which are only history.
    Orders,
    /// Email addresses, each with its `status`.
    Subscribers,
    /// A suppression list: email addresses that must get no marketing.
    Unsubscribed,
}

impl ContentKind {
    pub fn is_mailing_list(self) -> bool {
        matches!(self, Self::Subscribers | Self::Unsubscribed)
    }

    pub fn has_personal_data(self) -> bool {
        matches!(self, Self::Customers | Self::Orders) || self.is_mailing_list()
    }

    fn topics(self) -> &'static [Topic] {
        match self {
            Self::Redirects => &[Topic::Redirects],
            Self::Pages | Self::Collections | Self::Menus => &[Topic::Content],
            Self::Orders => &[Topic::Orders],
            Self::Customers | Self::Subscribers | Self::Unsubscribed => &[],
        }
    }

    /// Returns the columns that are read, and how many of the first ones a file must have.
    fn columns(self) -> (&'static [Column], usize) {
        match self {
            Self::Redirects => (redirects::COLUMNS, 2),
            Self::Pages => (pages::COLUMNS, 2),
            Self::Collections => (collections::COLUMNS, 1),
            Self::Menus => (menus::COLUMNS, 2),
            Self::Customers => (customers::COLUMNS, 1),
            Self::Orders => (orders::COLUMNS, orders::REQUIRED),
            Self::Subscribers => (subscribers::COLUMNS, 2),
            Self::Unsubscribed => (subscribers::COLUMNS, 1),
        }
    }
}

/// What reading a file depends on besides the state.
#[derive(Debug, Clone)]
pub struct Shop {
    pub currency: Currency,
    /// The shop's own URL.
    pub base: String,
    pub active_version: u32,
    pub now: Timestamp,
    /// Empty if the merchant lets the file overwrite the shop's changes.
    pub redirect_edits: Arc<RedirectEdits>,
}

/// What importing some items does.
#[derive(Debug, Default)]
pub struct Plan {
    pub steps: Vec<Step>,
    pub unchanged: u32,
    pub has_foreign_images: bool,
    /// The collections that lose rules or picked products.
    pub reduced: Vec<Slug>,
    pub notes: Notes,
}

#[derive(Debug)]
pub struct Step {
    pub command: Command,
    /// The first row of its items.
    pub row: u32,
    /// The number of items that it creates, and that it updates.
    pub created: u32,
    pub updated: u32,
}

impl Plan {
    /// Returns whether an exported item is imported, and notes why not.
    fn admits(&mut self, verdict: Verdict, row: u32, column: &str) -> bool {
        verdict.note(&mut self.notes, row, column);
        self.unchanged += u32::from(verdict == Verdict::Keep);
        verdict == Verdict::Import
    }

    /// Adds the command for one item, unless the shop has the item already.
    fn add<T: PartialEq>(&mut self, row: u32, known: Option<T>, said: T, command: impl Into<Command>) {
        if known.as_ref() == Some(&said) {
            self.unchanged += 1;
        } else {
            let created = u32::from(known.is_none());
            let updated = u32::from(known.is_some());
            self.steps.push(Step { command: command.into(), row, created, updated });
        }
    }
}

impl ContentFile {
    /// Returns the number of items in a batch.
    pub fn batch_size(&self) -> usize {
        match self.kind {
            ContentKind::Redirects => shop::storefront::MAX_REDIRECTS_PER_COMMAND,
            ContentKind::Pages | ContentKind::Collections => 20,
            ContentKind::Customers
            | ContentKind::Orders
            | ContentKind::Subscribers
            | ContentKind::Unsubscribed => 100,
            // All menus are in one record.
            ContentKind::Menus => 1,
        }
    }

    /// Compares the batch that begins with the item `first` with the shop.
    pub fn plan(&self, view: &View<'_>, shop: &Shop, first: usize) -> Result<Plan, Fault> {
        let mut plan = Plan::default();
        let mut items = self.items.iter().skip(first).take(self.batch_size()).collect::<Vec<_>>();
        items.retain(|item| self.is_readable(item, &mut plan.notes));
        if self.kind == ContentKind::Redirects {
            redirects::plan(self, view, shop, &items, &mut plan)?;
        } else if self.kind.is_mailing_list() {
            subscribers::plan(self, view, shop, &items, &mut plan)?;
        }
        for item in items {
            match self.kind {
                ContentKind::Redirects | ContentKind::Subscribers | ContentKind::Unsubscribed => {}
                ContentKind::Customers => customers::plan(self, view, shop, item, &mut plan)?,
                ContentKind::Orders => orders::plan(self, view, item, &mut plan)?,
                ContentKind::Pages => pages::plan(self, view, item, &mut plan)?,
                ContentKind::Collections => collections::plan(self, view, shop, item, &mut plan)?,
                ContentKind::Menus => menus::plan(self, view, shop, item, &mut plan)?,
            }
        }
        Ok(plan)
    }
}

fn error(row: u32, column: &str, detail: impl Into<Detail>) -> JobError {
    JobError { row, column: column.to_owned(), detail: detail.into() }
}
