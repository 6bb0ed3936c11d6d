//! What each table must say about itself. No rule has a default.

use storage::{Fault, Table};

use crate::Timestamp;
use crate::audit::fields::Fields;

/// Declares tables. Each rule is a variant of [`Audit`], [`Secrets`], [`Files`] or [`Personal`]. `[sought_tail: 16]` after the
/// value says that lookups know the last 16 bytes of the keys: [`Table::FILTER_SUFFIX_BYTES`].
#[macro_export]
macro_rules! table {
    ($(
        $(#[$doc:meta])* $name:ident: $key:ty => $value:ty $([sought_tail: $tail:literal])?,
        audit: $audit:ident $(($($how:expr),+))?,
        secrets: $secrets:ident $(($secret:expr))?,
        files: $files:ident $(($pieces:expr))?,
        personal: $personal:ident $(($why:literal))? $(+ $also:ident)*;
    )+) => {$(
        $(#[$doc])*
        #[derive(Debug)]
        pub enum $name {}

        impl storage::Table for $name {
            const PREFIX: u8 = <Self as $crate::tables::Registered>::ID.prefix;
            const NUMBER: Option<u16> = <Self as $crate::tables::Registered>::ID.number;
            const NAME: &'static str = stringify!($name);
            $(const FILTER_SUFFIX_BYTES: usize = $tail;)?
            type Key = $key;
            type Value = $value;
        }

        const _: () = {
            use $crate::tables::rules;

            impl rules::Rules for $name {
                const AUDIT: rules::Audit<$key, $value> = rules::Audit::$audit $(($($how),+))?;
                const SECRETS: rules::Secrets<$value> = rules::Secrets::$secrets $(($secret))?;
                const FILES: rules::Files<$value> = $crate::table!(@rule $name Files $files $($pieces)?);
                const PERSONAL: &'static [rules::Personal] = &[
                    $crate::table!(@rule $name Personal $personal $($why)?),
                    $($crate::table!(@rule $name Personal $also),)*
                ];
            }
        };
    )+};
    (@rule $name:ident $rule:ident None) => { rules::$rule::None };
    (@rule $name:ident $rule:ident Index) => { rules::$rule::Index };
    (@rule $name:ident $rule:ident $variant:ident $argument:expr) => { rules::$rule::$variant($argument) };
    // The table needs a variant of its own in the group, so it cannot pass for one that is handled already.
    (@rule $name:ident $rule:ident $group:ident) => { rules::$rule::$group(rules::$group::$name) };
}

pub trait Rules: Table<Value: std::fmt::Debug> {
    const AUDIT: Audit<Self::Key, Self::Value>;
    const SECRETS: Secrets<Self::Value>;
    const FILES: Files<Self::Value>;
    const PERSONAL: &'static [Personal];
}

/// What the audit trail stores when staff change a record. The trail is replicated, so a change of this rule needs a gate.
/// The first function names the record's object: by its id, or by its path below `/admin/v1`.
pub enum Audit<K, V> {
    /// For indexes, copies of other records, and what buyers, workers and consumers write for themselves.
    None,
    /// Only that the record has changed.
    Named(fn(K) -> String),
    Whole(fn(K) -> String),
    /// The record after the last function has emptied its personal data, secrets and hashes.
    Redacted(fn(K) -> String, fn(&mut V)),
    /// As `Redacted`, and the names of the personal fields that have changed.
    Compared(fn(K) -> String, fn(V) -> Result<Fields, Fault>, fn(&mut V)),
}

/// What becomes of sealed values and credentials, and of records that depend on them, in a rehearsal: a restored copy with a
/// new seal key.
pub enum Secrets<V> {
    None,
    Delete,
    Change(fn(&mut V, Timestamp)),
    /// They stay, and are harmless for this reason.
    Keep(&'static str),
    /// The records belong to the old cluster's machines, so every restore drops their prefix.
    OfMachines,
}

/// The files that a record names. Their bytes bypass the log.
pub enum Files<V> {
    None,
    /// Images, videos or fonts, which anybody can fetch.
    Public(Public),
    /// The hashes of private pieces. Nodes, backups and restores keep exactly the pieces that records name.
    Private(fn(V) -> Vec<[u8; 32]>),
    /// As `Private`, for pieces that may not have arrived yet. Backups leave them out.
    Uploading(fn(V) -> Vec<[u8; 32]>),
}

/// How an export and an erasure find a person's records. An id alone is not personal data.
#[derive(Clone, Copy)]
pub enum Personal {
    None,
    OfOrder(OfOrder),
    OfCustomer(OfCustomer),
    OfAddress(OfAddress),
    /// The keys are derived from personal data in another table, and are deleted with that data.
    Index,
    /// Privacy requests leave the records alone, for this reason.
    Exempt(&'static str),
}

/// Declares groups of tables that need code of their own. That code matches on the group without a wildcard, so it does not
/// compile until it handles a new table.
macro_rules! groups {
    ($($(#[$doc:meta])* $group:ident { $($table:ident,)+ })+) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy)]
        pub enum $group { $($table,)+ }

        impl $group {
            pub const ALL: &[Self] = &[$(Self::$table,)+];
        }
    )+};
}

// Erasures emit their events in this order: append only.
groups! {
    /// The tables whose personal data is found by an order.
    OfOrder { CartCheckouts, OrderNotes, ReturnTexts, Withdrawals, Purchases, Invoices, }
    /// The tables whose personal data is found by a customer's id.
    OfCustomer {
        CartCheckouts, Drafts, EmailChanges, Applications, GiftCardDetails, Orders, PastOrders,
        Sessions, Passkeys, OutsideAccountsByCustomer, Consents,
    }
    /// The tables whose personal data is found by an email address.
    OfAddress {
        Customers, Orders, Drafts, CartCheckouts, CartRecipients, AccountMails, Views, Withdrawals,
        Subscribers, Notices, Items,
    }
    /// The tables that name public files.
    Public {
        Products, Skus, Categories, Pages, Articles, StorefrontTable, LiveDesign, DesignStateTable,
        EarlierDesigns, ImageSizes, ThemeFiles, Redirects,
    }
}
