//! The documented schema as the API describes it. A test writes `docs/schema.md` from it.

use shopnode_api_types::sql::{SqlColumn, SqlSchema, SqlTable};

use crate::schema::{Column, Rights, Table, documented};

/// Returns the tables and columns that a caller may read.
pub fn describe(rights: Rights) -> SqlSchema {
    let column = |column: &Column| SqlColumn {
        name: column.name.to_owned(),
        sql_type: column.sql_type.to_owned(),
        description: column.doc.to_owned(),
    };
    let table = |table: &Table| SqlTable {
        name: table.name.to_owned(),
        description: table.doc.to_owned(),
        columns: table.columns.iter().filter(|column| rights.allow_column(column)).map(column).collect(),
    };
    SqlSchema { tables: documented().filter(|table| rights.allow_table(table)).map(table).collect() }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use crate::schema::{Kind, documented};

    const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/schema.md");
    const REWRITE: &str = "SHOP_SCHEMA=write cargo test -p shopnode-sql manual";
    const INTRODUCTION: &str = "\
# SQL schema

These are the tables that you can [query with SQL](sql.md). `shopctl sql .schema` shows the part that your scopes allow.

- **Money** is an integer in the minor unit of the `currency` in the same row: 2499 is 24.99 EUR, or 2499 JPY. Group by currency when you add amounts.
- **Times** are RFC 3339 text in UTC with milliseconds, such as `2026-01-31T12:00:00.000Z`. They sort and compare as text.
- **Ids** and the names of states are the same as in the API. A missing value is `NULL`.
- **The schema is stable.** A release can add tables, and columns at the end of a table. It does not rename or remove them. In programs, list the
  columns instead of using `*`.
- **Scopes.** Besides `sql:read`, you need the scope of each table that you read, and of each column that lists one.
";

    fn page() -> String {
        let mut page =
            format!("<!-- Generated from node/services/sql/src/tables by `{REWRITE}`. -->\n{INTRODUCTION}");
        for table in documented() {
            let (scope, readers) = match table.kind {
                Kind::Public(scope) => (scope, ""),
                Kind::Staff(scope) => (scope, ", for staff only"),
                Kind::Internal | Kind::FullText(_) => continue,
            };
            let name = table.name;
            let doc = table.doc;
            let key = table.key.join("`, `");
            writeln!(page, "\n## {name}\n\n{doc}\n\nScope: `{scope}`{readers}. Key: `{key}`.\n").unwrap();
            page.push_str("| Column | Type | Scope | Description |\n| --- | --- | --- | --- |\n");
            for column in table.columns {
                let own = column
                    .scope
                    .filter(|own| *own != scope)
                    .map(|own| format!("`{own}`"))
                    .unwrap_or_default();
                writeln!(page, "| `{}` | {} | {own} | {} |", column.name, column.sql_type, column.doc)
                    .unwrap();
            }
        }
        page
    }

    #[test]
    fn the_page_of_the_schema_is_up_to_date() {
        if std::env::var("SHOP_SCHEMA").as_deref() == Ok("write") {
            std::fs::write(PAGE, page()).unwrap();
        }
        assert!(std::fs::read_to_string(PAGE).unwrap() == page(), "docs/schema.md is out of date: {REWRITE}");
    }
}
