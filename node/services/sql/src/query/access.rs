//! What a query may read.
//!
//! SQLite's authorizer decides on each action and on each column in an expression. It has two gaps: it is not asked about
//! the columns of `USING`, nor about a table that only they use, and for `count(*)` it cannot tell a table from a `WITH`
//! clause of the same name. So the tables that the compiled statement opens are checked, too. Virtual tables, such as
//! full-text indexes and `dbstat`, read by statements of their own, which the authorizer denies.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, OnceLock};

use rusqlite::Connection;
use rusqlite::hooks::{AuthAction, AuthContext, Authorization};
use shop::Code;
use shop::user::Scope;

use super::LOCAL_FUNCTIONS;
use super::text::Text;
use crate::Error;
use crate::schema::{Kind, Rights, Table, documented};

const TABLE_FUNCTIONS: [&str; 2] = ["json_each", "json_tree"];

pub(super) struct Access {
    rights: Rights,
    functions: HashSet<String>,
    /// The table of each b-tree, by its root page.
    tables: HashMap<i64, String>,
    /// The first thing that the authorizer has denied.
    denied: OnceLock<Denial>,
}

enum Denial {
    Action,
    Function(String),
    /// A table or a column outside the documented schema.
    Undocumented(String),
    Table(&'static Table),
    Column(&'static Table, &'static str, Scope),
}

impl Access {
    pub fn new(db: &Connection, rights: Rights) -> rusqlite::Result<Arc<Access>> {
        // The first use of a table function declares it, which the authorizer would take for a write.
        for name in TABLE_FUNCTIONS {
            db.prepare(&format!("SELECT 1 FROM {name}('[]')"))?;
        }
        // Those of extensions, such as `fts3_tokenizer`, are not built in.
        let mut built_in = db.prepare(
            "SELECT name FROM pragma_function_list WHERE builtin AND name NOT IN ('load_extension', 'sqlite_log')",
        )?;
        let mut functions: HashSet<String> =
            built_in.query_map([], |row| row.get(0))?.collect::<Result<_, _>>()?;
        functions.extend(LOCAL_FUNCTIONS.map(|(name, _)| name.to_owned()));
        let mut roots = db.prepare("SELECT rootpage, tbl_name FROM sqlite_schema WHERE rootpage > 0")?;
        let tables = roots.query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?.collect::<Result<_, _>>()?;
        Ok(Arc::new(Access { rights, functions, tables, denied: OnceLock::new() }))
    }

    pub fn install(self: &Arc<Self>, db: &mut Connection) -> rusqlite::Result<()> {
        let access = self.clone();
        db.authorizer(Some(move |context: AuthContext<'_>| match access.authorize(context.action) {
            Ok(()) => Authorization::Allow,
            Err(denial) => {
                access.denied.get_or_init(|| denial);
                Authorization::Deny
            }
        }))
    }

    fn authorize(&self, action: AuthAction<'_>) -> Result<(), Denial> {
        match action {
            AuthAction::Select | AuthAction::Recursive | AuthAction::Read { column_name: "", .. } => Ok(()),
            AuthAction::Read { table_name, .. } if TABLE_FUNCTIONS.contains(&table_name) => Ok(()),
            AuthAction::Read { table_name, column_name } => {
                let table = self.table(table_name)?;
                match table.columns.iter().find(|column| column.name == column_name) {
                    Some(_) => self.check_columns(table, |name| name == column_name),
                    None => Err(Denial::Undocumented(column_name.to_lowercase())),
                }
            }
            AuthAction::Function { function_name } if self.functions.contains(function_name) => Ok(()),
            AuthAction::Function { function_name } => Err(Denial::Function(function_name.to_owned())),
            _ => Err(Denial::Action),
        }
    }

    fn table(&self, name: &str) -> Result<&'static Table, Denial> {
        match documented().find(|table| table.name == name) {
            Some(table) if self.rights.allow_table(table) => Ok(table),
            Some(table) => Err(Denial::Table(table)),
            None => Err(Denial::Undocumented(name.to_owned())),
        }
    }

    fn check_columns(&self, table: &'static Table, is_read: impl Fn(&str) -> bool) -> Result<(), Denial> {
        let denied =
            table.columns.iter().find(|column| !self.rights.allow_column(column) && is_read(column.name));
        match denied.and_then(|column| Some((column.name, column.scope?))) {
            Some((name, scope)) => Err(Denial::Column(table, name, scope)),
            None => Ok(()),
        }
    }

    /// Checks each table that the statement opens, and the columns of that table that a `USING` clause names.
    pub fn check_plan(&self, db: &Connection, sql: &str, text: &Text<'_>) -> Result<(), Error> {
        let mut plan = db.prepare(&format!("EXPLAIN {sql}"))?;
        let mut steps = plan.raw_query();
        let mut roots = Vec::<i64>::new();
        while let Some(step) = steps.next()? {
            if matches!(step.get_ref("opcode")?.as_str(), Ok("OpenRead" | "ReopenIdx")) {
                roots.push(step.get("p2")?);
            }
        }
        roots.sort_unstable();
        roots.dedup();
        let check = |root: &i64| {
            let table = self.table(self.tables.get(root).map_or("sqlite_schema", String::as_str))?;
            self.check_columns(table, |name| text.using().any(|token| token.names(name)))
        };
        roots.iter().try_for_each(check).map_err(|denial| self.error(&denial, text))
    }

    /// Returns the error for what the authorizer has denied, if anything.
    pub fn denial(&self, text: &Text<'_>) -> Option<Error> {
        self.denied.get().map(|denial| self.error(denial, text))
    }

    fn error(&self, denial: &Denial, text: &Text<'_>) -> Error {
        let invalid = |offset, detail: &str| text.error(Code::QueryInvalid, offset, detail);
        match denial {
            Denial::Action => invalid(None, "a query can only read the tables of the documented schema"),
            Denial::Function(name) => {
                invalid(text.place_of(name), &format!("the function {name} is not allowed"))
            }
            Denial::Undocumented(name) => match text.place_of(name) {
                Some(offset) => {
                    invalid(Some(offset), &format!("{name} is not part of the documented schema"))
                }
                // The query has another name for it, or reads it through a virtual table.
                None => self.error(&Denial::Action, text),
            },
            Denial::Table(table) => {
                let needs = match table.kind {
                    Kind::Public(scope) => format!("needs the scope {scope}"),
                    Kind::Staff(scope) if self.rights.is_staff => format!("needs the scope {scope}"),
                    Kind::Staff(scope) => format!("is only for staff with the scope {scope}"),
                    Kind::Internal | Kind::FullText(_) => return self.error(&Denial::Action, text),
                };
                text.error(
                    Code::Forbidden,
                    text.place_of(table.name),
                    &format!("the table {} {needs}", table.name),
                )
            }
            Denial::Column(table, column, scope) => {
                let mut detail = format!("the column {}.{column} needs the scope {scope}", table.name);
                let wildcard = text.place_of_wildcard();
                if wildcard.is_some() {
                    detail.push_str("; instead of *, list the columns that you need");
                }
                text.error(Code::Forbidden, text.place_of(column).or(wildcard), &detail)
            }
        }
    }
}
