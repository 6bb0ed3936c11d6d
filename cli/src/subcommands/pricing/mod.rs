//! `shopctl price`, `promotion`, `tax` and `shipping`: the rules by which orders are priced.

mod conversion;
mod file;
mod idle;
mod past;
pub mod price;
pub mod promotion;
pub mod shipping;
mod simulate;
pub mod tax;
mod view;

pub use self::conversion::warn_of_missing_prices;
pub use self::view::breakdown;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use shop::Timestamp;
use shopnode_api_types::Page;
use shopnode_api_types::pricing::Bound;
use shopnode_operations::Target;

use crate::context::Context;
use crate::failure::Failure;
use crate::output;

/// The maximum number of requests for one export or simulation.
const MAX_PAGES: usize = 100_000;

/// Reads the value of a flag in the shop's time zone, which is not known yet when the command line is parsed.
/// A date is the start of its day, except in `--until`.
pub(super) fn time(
    context: &Context,
    flag: &str,
    text: Option<String>,
) -> Result<Option<Timestamp>, Failure> {
    let bound = if flag == "--until" { Bound::End } else { Bound::Start };
    let read = text.map(|text| context.client.zone().read(&text, bound)).transpose();
    read.map_err(|cause| Failure::Usage(format!("invalid value for {flag}: {cause}")))
}

/// Reads a list that a verb can do without; `None` if the user may not read it.
async fn all_if_allowed<T: DeserializeOwned>(
    context: &Context,
    target: &Target,
) -> Result<Option<Vec<T>>, Failure> {
    match all(context, target).await {
        Err(Failure::Refused(refusal)) if refusal.status == 403 => {
            let list = target.segments.last().map_or("", String::as_str);
            context.output.say(&format!(
                "warning: the file was not checked against the shop's {list}: you lack permission to read them"
            ));
            Ok(None)
        }
        read => read.map(Some),
    }
}

/// Prints a whole list as one page of JSON.
async fn export_json(context: &Context, target: &Target) -> Result<(), Failure> {
    let data: Vec<Value> = all(context, target).await?;
    context.output.line(&json!(Page { data, next_cursor: None }).to_string())
}

/// Reads the items of a list that is also needed as it was received.
fn typed<T: DeserializeOwned>(received: &[Value]) -> Result<Vec<T>, Failure> {
    received.iter().map(|item| output::read(&item.to_string())).collect()
}

/// Reads a list to its end.
async fn all<T: DeserializeOwned>(context: &Context, target: &Target) -> Result<Vec<T>, Failure> {
    search(context, target, None).await
}

/// As [`all`], for the items that match the parameter `q`.
pub(super) async fn search<T: DeserializeOwned>(
    context: &Context,
    target: &Target,
    q: Option<&str>,
) -> Result<Vec<T>, Failure> {
    matching(context, target, json!({"q": q})).await
}

/// As [`all`], for the items that match a query.
async fn matching<T: DeserializeOwned>(
    context: &Context,
    target: &Target,
    mut query: Value,
) -> Result<Vec<T>, Failure> {
    let mut all = Vec::new();
    query["limit"] = json!(100);
    for _ in 0..MAX_PAGES {
        let answer = context.client.get(target, &query).await?;
        let page: Page<T> = output::read(&answer.body)?;
        all.extend(page.data);
        query["cursor"] = json!(page.next_cursor);
        if query["cursor"].is_null() {
            return Ok(all);
        }
    }
    Err(Failure::Failed(format!("the list has more than {MAX_PAGES} pages")))
}
