//! The file of a language: TOML whose values are all texts. `[cart]` with `title` is the key `cart.title`.

use std::collections::BTreeMap;

use shop::{Detail, detail};

/// The TOML parser is recursive, and its own limit allows more than a usual stack holds.
const PARSER_STACK_BYTES: usize = 128 << 20;

/// Returns the texts of a file from outside by key.
///
/// # Errors
/// The line or the key that is wrong, with the cause.
pub fn read(source: &str) -> Result<BTreeMap<String, String>, Detail> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().name("language".into()).stack_size(PARSER_STACK_BYTES);
        let parsed = thread.spawn_scoped(scope, || parse(source)).ok().and_then(|thread| thread.join().ok());
        parsed.unwrap_or_else(|| Err("the file could not be read: try again".into()))
    })
}

pub(crate) fn parse(source: &str) -> Result<BTreeMap<String, String>, Detail> {
    let source = source.trim_start_matches('\u{feff}');
    let table: toml::Table = toml::from_str(source).map_err(|error: toml::de::Error| {
        let start = error.span().map_or(0, |span| span.start);
        let line = 1 + source.bytes().take(start).filter(|byte| *byte == b'\n').count();
        let unquoted = source.lines().nth(line - 1).and_then(|text| text.split(['"', '\'']).next());
        if unquoted.is_some_and(|text| text.contains(['“', '”', '„', '‘', '«', '\u{a0}'])) {
            return detail!(
                "line {line} has curly quotes or a no-break space: use straight quotes and plain spaces",
                line
            );
        }
        detail!("line {line}: {message}", line, message = error.message())
    })?;
    let mut texts = BTreeMap::new();
    let mut open = Vec::from_iter(table);
    while let Some((key, value)) = open.pop() {
        match value {
            toml::Value::Table(table) => {
                open.extend(table.into_iter().map(|(name, value)| (format!("{key}.{name}"), value)));
            }
            toml::Value::String(text) if !texts.contains_key(&key) => _ = texts.insert(key, text),
            toml::Value::String(_) => return Err(detail!("{key} is in the file twice", key)),
            _ => return Err(detail!("{key}: expected a text in double quotes", key)),
        }
    }
    Ok(texts)
}

/// Returns texts as nested tables, as a file has them.
pub fn table<'a>(texts: impl IntoIterator<Item = (String, &'a str)>) -> toml::Table {
    let mut root = toml::Table::new();
    for (key, text) in texts {
        let mut steps = key.split('.');
        let name = steps.next_back().unwrap_or_default();
        let section = steps.try_fold(&mut root, |table, step| {
            table.entry(step).or_insert_with(|| toml::Table::new().into()).as_table_mut()
        });
        if let Some(section) = section {
            section.insert(name.to_owned(), text.into());
        }
    }
    root
}

/// Adds the tables and values of `added`, in place of those with the same keys.
pub fn merge(known: &mut toml::Table, added: toml::Table) {
    for (name, value) in added {
        match (known.get_mut(&name), value) {
            (Some(toml::Value::Table(known)), toml::Value::Table(added)) => merge(known, added),
            (_, value) => _ = known.insert(name, value),
        }
    }
}
