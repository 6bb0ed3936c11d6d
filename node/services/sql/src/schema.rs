//! How tables are declared. One declaration gives the SQL, the documentation, the access rules and the rows.

use rusqlite::types::Value;
use serde::Serialize;
use shop::Timestamp;
use shop::catalog::{Sku, Slug};
use shop::ids;
use shop::money::Currency;
use shop::user::{Scope, Scopes};

use crate::tables::SOURCES;

/// A table of the read model.
#[derive(Debug)]
pub struct Table {
    pub name: &'static str,
    pub doc: &'static str,
    pub columns: &'static [Column],
    pub kind: Kind,
    /// The columns that hold the key of the record that a row comes from. The primary key or an index starts with them.
    pub owner: &'static [&'static str],
    /// The columns of the primary key. A single integer column becomes the `rowid`.
    pub key: &'static [&'static str],
    /// What follows `CREATE INDEX name ON table`, for each index.
    pub indexes: &'static [&'static str],
}

/// What a table is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Part of the documented schema, for callers with this scope.
    Public(Scope),
    /// As [`Kind::Public`], but not for partners: a partner may see only its own customers.
    Staff(Scope),
    /// Only for the node's own queries.
    Internal,
    /// An FTS5 table with these options, for the node's own queries. A record has at most one row in it, under the
    /// `rowid` of the record's row in its first table.
    FullText(&'static str),
}

#[derive(Debug)]
pub struct Column {
    pub name: &'static str,
    pub doc: &'static str,
    /// `INTEGER`, `REAL` or `TEXT`; in internal tables also `BLOB`.
    pub sql_type: &'static str,
    /// The scope that a caller needs in addition to the table's.
    pub scope: Option<Scope>,
}

impl Column {
    /// Returns whether the column holds personal data.
    pub fn is_personal(&self) -> bool {
        self.scope == Some(Scope::CustomersRead)
    }
}

/// The rights of someone who reads the documented tables.
#[derive(Debug, Clone, Copy)]
pub struct Rights {
    pub scopes: Scopes,
    pub is_staff: bool,
}

impl Rights {
    pub fn allow_table(self, table: &Table) -> bool {
        match table.kind {
            Kind::Public(scope) => self.scopes.allows(scope),
            Kind::Staff(scope) => self.is_staff && self.scopes.allows(scope),
            Kind::Internal | Kind::FullText(_) => false,
        }
    }

    /// Returns whether a column of an allowed table may be read.
    pub fn allow_column(self, column: &Column) -> bool {
        column.scope.is_none_or(|scope| self.scopes.allows(scope))
    }
}

/// Returns all tables.
pub(crate) fn tables() -> impl Iterator<Item = &'static Table> {
    SOURCES.iter().flat_map(|source| source.tables.iter().copied())
}

/// Returns the tables of the documented schema.
pub fn documented() -> impl Iterator<Item = &'static Table> {
    tables().filter(|table| matches!(table.kind, Kind::Public(_) | Kind::Staff(_)))
}

impl Table {
    /// The defaults of [`table!`].
    pub(crate) const EMPTY: Table =
        Table { name: "", doc: "", columns: &[], kind: Kind::Internal, owner: &[], key: &[], indexes: &[] };

    pub(crate) fn is_full_text(&self) -> bool {
        matches!(self.kind, Kind::FullText(_))
    }

    pub(crate) fn has_personal_data(&self) -> bool {
        self.columns.iter().any(Column::is_personal)
    }

    pub(crate) fn column_names(&self) -> String {
        self.columns.iter().map(|column| column.name).collect::<Vec<_>>().join(", ")
    }

    pub(crate) fn create(&self) -> String {
        let name = self.name;
        if let Kind::FullText(options) = self.kind {
            let create =
                format!("CREATE VIRTUAL TABLE {name} USING fts5({}, {options});", self.column_names());
            // Otherwise deleted words stay in the index until its segments are merged.
            let erasable = format!("INSERT INTO {name}({name}, rank) VALUES ('secure-delete', 1);");
            return if self.has_personal_data() { create + &erasable } else { create };
        }
        let columns = self.columns.iter().map(|column| format!("{} {}", column.name, column.sql_type));
        let columns = columns.collect::<Vec<_>>().join(", ");
        let layout = if self.key.len() > 1 { "STRICT, WITHOUT ROWID" } else { "STRICT" };
        format!("CREATE TABLE {name} ({columns}, PRIMARY KEY ({})) {layout};", self.key.join(", "))
    }

    pub(crate) fn create_indexes(&self) -> String {
        let create = |(number, index)| format!("CREATE INDEX {0}_{number} ON {0} {index};", self.name);
        self.indexes.iter().enumerate().map(create).collect()
    }
}

/// The values of one row, in the order of its table's columns.
pub(crate) type Row = Vec<Value>;

/// The rows of one record.
#[derive(Debug, Default)]
pub(crate) struct Rows(pub Vec<(&'static Table, Row)>);

/// Declares a table, and the function that adds one row to it. `name TYPE [Scope] = value` declares a column; the scope
/// is optional.
macro_rules! table {
    (
        $(#[doc = $doc:literal])*
        $table:ident { $($field:ident: $setting:expr),* $(,)? }
        fn $add:ident($($argument:ident: $type:ty),* $(,)?) {
            $($(#[doc = $column_doc:literal])* $column:ident $sql_type:ident $([$scope:ident])? = $value:expr,)*
        }
    ) => {
        $(#[doc = $doc])*
        #[allow(clippy::needless_update, reason = "some tables set all fields")]
        pub(crate) static $table: $crate::schema::Table = $crate::schema::Table {
            doc: concat!($($doc),*).trim_ascii(),
            columns: &[$($crate::schema::Column {
                name: stringify!($column),
                doc: concat!($($column_doc),*).trim_ascii(),
                sql_type: stringify!($sql_type),
                scope: [$(Some(shop::user::Scope::$scope),)? None][0],
            }),*],
            $($field: $setting,)*
            ..$crate::schema::Table::EMPTY
        };

        pub(super) fn $add(rows: &mut $crate::schema::Rows, $($argument: $type),*) {
            rows.0.push((&$table, vec![$($crate::schema::Cell::cell($value)),*]));
        }
    };
}
pub(crate) use table;

/// A value as the read model stores it. Ids and times are text, as in the API.
pub(crate) trait Cell {
    fn cell(self) -> Value;
}

macro_rules! cells {
    ($($type:ty),* => |$value:ident| $cell:expr) => {
        $(impl Cell for $type {
            fn cell(self) -> Value {
                let $value = self;
                $cell
            }
        })*
    };
}

cells!(Value => |value| value);
cells!(i64 => |number| Value::Integer(number));
cells!(bool, u8, u16, u32 => |number| Value::Integer(i64::from(number)));
cells!(u64, usize => |number| Value::Integer(i64::try_from(number).unwrap_or(i64::MAX)));
cells!(f64 => |number| Value::Real(number));
cells!(String => |text| Value::Text(text));
cells!(&String, &str => |text| Value::Text(text.into()));
cells!(
    Timestamp, Currency, &Sku, &Slug, ids::OrderId, ids::PaymentId, ids::RefundId, ids::FulfilmentId,
    ids::ProductId, ids::VariantId, ids::CustomerId, ids::ClientId, ids::LocationId, ids::GiftCardId,
    ids::InvoiceId, ids::ReturnId, ids::WithdrawalId, ids::PastOrderId
    => |value| Value::Text(value.to_string())
);

impl<T: Cell> Cell for Option<T> {
    fn cell(self) -> Value {
        self.map_or(Value::Null, Cell::cell)
    }
}

/// Returns a value as the API writes it: an enum as its name, a list or a map as JSON.
pub(crate) fn json(value: &impl Serialize) -> Option<String> {
    match serde_json::to_value(value).ok()? {
        serde_json::Value::String(name) => Some(name),
        serde_json::Value::Null => None,
        other => Some(other.to_string()),
    }
}
