//! How an export is declared.

use std::fmt::Display;

use jiff::tz::TimeZone;
use serde::Serialize;
use shop::money::Currency;
use shop::user::{Scope, Scopes};
use storage::{Fault, View};

use super::{Cell, FieldColumns};

/// What the cells depend on besides the records.
#[derive(Debug, Clone)]
pub struct Context {
    pub scopes: Scopes,
    pub zone: TimeZone,
    /// The shop's main currency.
    pub currency: Currency,
    /// Empty unless products are exported.
    pub fields: FieldColumns,
}

pub(super) type Rows = Vec<Vec<Cell>>;
/// The name of each column, and the scope that it needs besides that of the export.
pub(crate) type Header = &'static [(&'static str, Option<Scope>)];

/// An export of records with keys of the type `K`.
pub struct Sheet<K> {
    /// The first part of the file's name.
    pub name: &'static str,
    pub(super) header: Header,
    pub(super) rows: fn(&View<'_>, &K, &Context) -> Result<Rows, Fault>,
}

impl<K> Sheet<K> {
    pub fn header(&self, context: &Context) -> Vec<Cell> {
        self.allowed(
            self.header.iter().map(|(name, _)| Cell::plain(name)).chain(context.fields.header()),
            context,
        )
    }

    /// Returns the rows of one record. It has none if it was deleted.
    pub fn rows(&self, view: &View<'_>, key: &K, context: &Context) -> Result<Vec<Vec<Cell>>, Fault> {
        Ok((self.rows)(view, key, context)?.into_iter().map(|row| self.allowed(row, context)).collect())
    }

    fn allowed(&self, cells: impl IntoIterator<Item = Cell>, context: &Context) -> Vec<Cell> {
        let cells = cells.into_iter().zip(self.header.iter().chain(std::iter::repeat(&("", None))));
        let allowed = cells.filter(|(_, (_, scope))| scope.is_none_or(|scope| context.scopes.allows(scope)));
        allowed.map(|(cell, _)| cell).collect()
    }
}

/// Declares a header, and the function that makes one row. `"name" [Scope] => cell` declares a column; the scope is
/// optional. The statements before the columns can define variables for them.
macro_rules! columns {
    (
        $header:ident, fn $row:ident($($argument:ident: $type:ty),* $(,)?) { $(let $variable:pat = $value:expr;)* }
        $($name:tt $([$scope:ident])? => $cell:expr,)*
    ) => {
        pub(crate) const $header: $crate::export::sheet::Header = &[$(($name, [$(Some(shop::user::Scope::$scope),)? None][0])),*];

        pub(crate) fn $row($($argument: $type),*) -> Vec<$crate::export::Cell> {
            $(let $variable = $value;)*
            vec![$($cell),*]
        }
    };
}
pub(crate) use columns;

pub(crate) fn text(text: Option<impl AsRef<str>>) -> Cell {
    text.map(Cell::text).unwrap_or_default()
}

pub(crate) fn plain(value: Option<impl Display>) -> Cell {
    value.map(Cell::plain).unwrap_or_default()
}

/// Returns a value as the API writes it: an enum as its name, a list or a map as JSON. An empty one has an empty cell.
pub(crate) fn json(value: &impl Serialize) -> Cell {
    let json =
        serde_json::to_string(value).ok().filter(|json| !["[]", "{}", "null"].contains(&json.as_str()));
    text(json.as_deref().map(|json| json.trim_matches('"')))
}

pub(crate) fn truth(is_true: bool) -> Cell {
    Cell::plain(if is_true { "TRUE" } else { "FALSE" })
}
