//! Results as tables and CSV, and the place of an error.

use std::io::{self, BufWriter, IsTerminal, Write};

use serde_json::Value;
use shopnode_api_types::sql::{SqlResult, SqlSchema, SqlTable};
use shopnode_files::export::{self, Csv};

use crate::failure::Failure;
use crate::output::{Format, Output, clean};
use crate::table::{Cell, Table, Tone};

/// The characters that an excerpt shows before and after an error.
const EXCERPT_CHARS: usize = 60;

/// Makes rows of the schema.
pub type Listing = fn(&SqlSchema) -> SqlResult;

pub fn tables(schema: &SqlSchema) -> SqlResult {
    let row = |table: &SqlTable| vec![table.name.as_str().into(), table.description.as_str().into()];
    SqlResult {
        columns: vec!["table".into(), "description".into()],
        rows: schema.tables.iter().map(row).collect(),
    }
}

pub fn columns(schema: &SqlSchema) -> SqlResult {
    let mut rows = Vec::new();
    for table in &schema.tables {
        for column in &table.columns {
            let texts = [&table.name, &column.name, &column.sql_type, &column.description];
            rows.push(texts.iter().map(|text| text.as_str().into()).collect());
        }
    }
    SqlResult { columns: ["table", "column", "type", "description"].map(str::to_owned).into(), rows }
}

pub fn print(output: &Output, result: &SqlResult) -> Result<(), Failure> {
    if output.format == Format::Csv {
        if io::stdout().is_terminal() {
            let bytes = write_csv(Csv::without_mark(Vec::new()), result)?;
            return output.line(&clean(&String::from_utf8_lossy(&bytes).replace("\r\n", "\n")));
        }
        write_csv(Csv::new(BufWriter::new(io::stdout().lock()))?, result)?;
        return Ok(());
    }
    let cell = |value: &Value| match value {
        Value::Null => Cell::text("NULL").tone(Tone::Faint),
        Value::String(text) => Cell::text(text),
        number => Cell::number(number),
    };
    let mut table = Table::with_columns(&result.columns);
    result.rows.iter().for_each(|row| table.row(row.iter().map(cell).collect()));
    output.tables(&[table])
}

fn write_csv<W: Write>(mut csv: Csv<W>, result: &SqlResult) -> io::Result<W> {
    let cell = |value: &Value| match value {
        Value::Null => export::Cell::default(),
        Value::String(text) => export::Cell::text(text),
        number => export::Cell::plain(number),
    };
    csv.row(result.columns.iter().map(export::Cell::text))?;
    result.rows.iter().try_for_each(|row| csv.row(row.iter().map(cell)))?;
    csv.finish()
}

/// Returns the line that `detail` starts with, as in `line 2, column 8: …`, and a caret under the column.
pub fn excerpt(query: &str, detail: &str) -> Option<String> {
    let (line, column) = detail.split_once(':')?.0.strip_prefix("line ")?.split_once(", column ")?;
    let index = |number: &str| number.parse::<usize>().ok()?.checked_sub(1);
    let line = clean(&query.lines().nth(index(line)?)?.replace('\t', " "));
    let column = index(column)?;
    let before: String = line.chars().take(column).skip(column.saturating_sub(EXCERPT_CHARS)).collect();
    let after: String = line.chars().skip(column).take(EXCERPT_CHARS).collect();
    Some(format!("  {before}{after}\n  {}^\n", " ".repeat(console::measure_text_width(&before))))
}
