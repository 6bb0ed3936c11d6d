//! The tables, and how the records of the state fill them.
//!
//! Public tables are a contract like the API: columns are only added, at the end. Their comments are the documentation.

pub(crate) mod candidates;
mod catalog;
mod customers;
mod invoices;
mod listings;
pub(crate) mod lists;
mod orders;
mod past_orders;
mod payments;
pub(crate) mod product_hashes;
mod returns;
mod sales;
mod stock;
mod withdrawals;

use shop::broker::Events;
use shop::catalog::{Categories, Products};
use shop::inventory::history::PastMovements;
use shop::inventory::{Locations, Stock};
use shop::invoice::Invoices;
use shop::order::Orders;
use shop::past_order::PastOrders;
use shop::payment::DisputeLosses;
use shop::payment::gift_card::GiftCards;
use shop::payment::gift_card_history::GiftCardHistory;
use shop::pricing::promotion::Promotions;
use shop::storefront::{ArticlesByTime, Redirects};
use shop::subscriber::Subscribers;
use shop::user::Customers;
use shop::withdrawal::Withdrawals;

pub(crate) use self::orders::{address, country};
pub(crate) use self::sales::tax_group;
use crate::record::Source;

/// Raise it when a record gets other rows although the tables stay the same. Nodes then rebuild.
pub(crate) const REVISION: u32 = 10;

pub(crate) static SOURCES: &[Source] = &[
    Source::of::<Orders>(),
    Source::of::<DisputeLosses>(),
    Source::of::<Invoices>(),
    Source::of::<Withdrawals>(),
    Source::of::<PastOrders>(),
    Source::of::<GiftCards>(),
    Source::of::<GiftCardHistory>(),
    Source::of::<Customers>(),
    Source::of::<Subscribers>(),
    Source::of::<Redirects>(),
    Source::of::<Promotions>(),
    Source::of::<ArticlesByTime>(),
    Source::of::<Products>(),
    Source::of::<Categories>(),
    Source::of::<Locations>(),
    Source::of::<Stock>(),
    Source::of::<Events>(),
    Source::of::<PastMovements>(),
];

/// What the catalogue search needs. Without orders, it knows no best sellers.
pub(crate) static CATALOG: &[Source] =
    &[Source::of::<Products>(), Source::of::<Categories>(), Source::of::<Locations>(), Source::of::<Stock>()];

/// Statements that complete a new database once its tables are filled and indexed.
pub(crate) const EXTRA: &[&str] = &[
    crate::search::derived::CREATE,
    crate::search::listings::CREATE,
    lists::VOCABULARIES,
    crate::lists::low_stock::CREATE,
    crate::lists::row_counts::CREATE,
    crate::lists::sale_counts::CREATE,
    crate::lists::sold_out::CREATE,
    crate::lists::stock_skus::CREATE,
    crate::reports::daily::CREATE,
    crate::reports::stock_values::CREATE,
];
