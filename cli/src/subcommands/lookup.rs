//! `get` for records that the API only lists.

use serde_json::{Value, json};
use shopnode_operations::Target;

use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::MAX_PAGES;
use crate::table::Table;

/// The fields of a response that can hold the list.
const LISTS: [&str; 3] = ["data", "nodes", "services"];
/// The fields that can name a record.
const NAMES: [&str; 4] = ["id", "name", "number", "from"];

/// Show one entry of `list` with all its fields
#[derive(Debug, clap::Args)]
pub struct Lookup {
    /// Its name, id, number or path
    name: String,
}

impl Lookup {
    pub async fn run(self, context: &Context, list: &Target) -> Result<(), Failure> {
        let mut query = Value::Null;
        for _ in 0..MAX_PAGES {
            let page: Value = output::read(&context.client.get(list, &query).await?.body)?;
            let mut records = LISTS.iter().filter_map(|field| page[field].as_array()).flatten();
            if let Some(record) = records.find(|record| NAMES.iter().any(|field| self.is(&record[field]))) {
                return context.output.answer(&record.to_string(), |record| vec![Table::of_fields(record)]);
            }
            if page["next_cursor"].is_null() {
                return Err(Failure::Failed(format!("{} was not found: `list` shows the names", self.name)));
            }
            query = json!({"cursor": page["next_cursor"], "limit": 100});
        }
        Err(Failure::Failed(format!("{} is not in the first {MAX_PAGES} pages of the list", self.name)))
    }

    fn is(&self, name: &Value) -> bool {
        match name {
            Value::String(text) => text.eq_ignore_ascii_case(&self.name),
            other => self.name.parse::<u64>().is_ok_and(|number| *other == number),
        }
    }
}
