//! `shopctl sql`: queries the shop with SQL.

mod prompt;
mod view;

use std::io::{self, IsTerminal, Read};

use serde_json::Value;
use shop::Code;
use shopnode_api_types::sql::{SqlQuery, SqlSchema};
use shopnode_operations::{self as op, Operation};

pub use self::prompt::prompt;
use super::read_model::Verb;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{self, Format};

/// The shop accepts no larger body.
const MAX_INPUT_BYTES: u64 = 1 << 20;
const HELP: &str = "\
SELECT ...;       Run a query in SQLite's dialect
.tables           List the tables that you can read
.schema [TABLE]   Show the columns of one table, or of all
.help             Show this list
.quit             Exit the prompt";

/// Query the shop with SQL; without a query, open a prompt
#[derive(Debug, clap::Args)]
pub struct Sql {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// One SELECT statement, `.tables` or `.schema` (default: stdin)
    query: Option<String>,
    /// After `.schema`: the table to show
    table: Option<String>,
    /// Value for the next `?`: a number, true, false, null or text ('"1.50"' is text). Can be repeated
    #[arg(long = "param", value_name = "VALUE", allow_hyphen_values = true)]
    parameters: Vec<String>,
}

impl Sql {
    pub fn opens_prompt(&self) -> bool {
        self.verb.is_none() && self.query.is_none() && self.parameters.is_empty() && io::stdin().is_terminal()
    }

    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        if let Some(verb) = self.verb {
            return verb.run(context).await;
        }
        let input = match (self.query, self.table) {
            (Some(command), Some(table)) if command == ".schema" => format!("{command} {table}"),
            (_, Some(_)) => return Err(Failure::Usage("put the query in quotes, as one argument".into())),
            (Some(query), None) if query != "-" => query,
            (None, None) if io::stdin().is_terminal() => {
                return Err(Failure::Usage("--param needs a query".into()));
            }
            _ => read_stdin().await?,
        };
        execute(context, &input, self.parameters.iter().map(|text| parameter(text)).collect()).await
    }
}

async fn read_stdin() -> Result<String, Failure> {
    let (tell, told) = tokio::sync::oneshot::channel();
    // The thread is never joined, so Ctrl-C can end shopctl while it reads.
    std::thread::spawn(move || tell.send(io::read_to_string(io::stdin().take(MAX_INPUT_BYTES))).ok());
    let text = told.await.map_err(io::Error::other).and_then(|read| read);
    let text = text.map_err(|error| Failure::Usage(format!("cannot read the query from stdin: {error}")))?;
    Ok(text.trim_start_matches('\u{feff}').to_owned())
}

/// Reads a `--param`. Codes that only look like numbers stay text: `01067`, `12E3`, or a long tracking number.
fn parameter(text: &str) -> Value {
    match serde_json::from_str::<Value>(text) {
        Ok(Value::Number(number)) if number.is_i64() || text.contains('.') => Value::Number(number),
        Ok(value @ (Value::Null | Value::Bool(_) | Value::String(_))) => value,
        _ => text.into(),
    }
}

/// Runs a query, or a command that starts with a dot.
async fn execute(context: &Context, input: &str, parameters: Vec<Value>) -> Result<(), Failure> {
    if !input.trim_start().starts_with('.') {
        return query(context, SqlQuery { query: input.to_owned(), parameters: parameters.into() }).await;
    }
    let words: Vec<&str> = input.trim_end().trim_end_matches(';').split_whitespace().collect();
    match words[..] {
        [".help"] => context.output.line(HELP),
        [".tables"] => schema(context, None, view::tables).await,
        [".schema"] => schema(context, None, view::columns).await,
        [".schema", table] => schema(context, Some(table), view::columns).await,
        _ => Err(Failure::Usage(format!("unknown command `{}`; use one of these:\n{HELP}", words.join(" ")))),
    }
}

async fn query(context: &Context, body: SqlQuery) -> Result<(), Failure> {
    let answer = context.client.query(&op::RunSqlQuery.at([]), &body).await.map_err(|mut failure| {
        if let Failure::Refused(refusal) = &mut failure
            && matches!(refusal.code(), Some(Code::QueryInvalid | Code::Forbidden))
        {
            refusal.excerpt =
                refusal.problem.as_ref().and_then(|problem| view::excerpt(&body.query, &problem.detail));
        }
        failure
    })?;
    match context.output.format {
        // JSON escapes only some of the characters that control a terminal.
        Format::Json if io::stdout().is_terminal() => context.output.line(&output::clean(&answer.body)),
        Format::Json => context.output.line(&answer.body),
        _ => view::print(&context.output, &output::read(&answer.body)?),
    }
}

async fn schema(context: &Context, table: Option<&str>, show: view::Listing) -> Result<(), Failure> {
    let answer = context.client.get(&op::GetSqlSchema.at([]), &()).await?;
    let mut schema: SqlSchema = output::read(&answer.body)?;
    if let Some(name) = table {
        schema.tables.retain(|table| table.name.eq_ignore_ascii_case(name));
        if schema.tables.is_empty() {
            return Err(Failure::Failed(format!("you can read no table named {name}: `.tables` lists them")));
        }
    }
    if context.output.is_json() {
        return context.output.line(&serde_json::json!(schema).to_string());
    }
    view::print(&context.output, &show(&schema))
}
