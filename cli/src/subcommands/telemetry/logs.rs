use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use shop::Timestamp;
use shopnode_operations::{self as op, Operation};

use super::{Missing, Search, warn};
use crate::context::Context;
use crate::failure::Failure;
use crate::interrupt::Meaning;
use crate::output::{self, clean};

const LONGEST_SEARCH: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(500);
/// A line of one node may become visible after a later line of another. So each look begins this much earlier.
const OVERLAP_US: u64 = 3_000_000;

/// Search the logs of all nodes, and print the newest lines last
///
/// With `-o json` each line is one JSON object.
#[derive(Debug, clap::Args, Serialize)]
pub struct Logs {
    #[command(flatten)]
    #[serde(flatten)]
    search: Search,
    /// Minimum severity: error, warn, info or debug
    #[arg(long)]
    level: Option<String>,
    /// Only this trace
    #[arg(long = "trace", value_name = "ID")]
    trace_id: Option<String>,
    /// Keep printing new lines until Ctrl-C
    #[arg(long, short, conflicts_with = "until")]
    #[serde(skip)]
    follow: bool,
    #[arg(skip)]
    oldest_first: bool,
    #[arg(skip)]
    cursor: Option<String>,
}

#[derive(Deserialize)]
struct Page {
    data: Vec<Box<RawValue>>,
    next_cursor: Option<String>,
    missing: Vec<Missing>,
}

#[derive(Deserialize)]
struct Line {
    time: Timestamp,
    time_us: u64,
    node: u64,
    level: String,
    message: String,
    trace_id: Option<String>,
    fields: BTreeMap<String, Value>,
}

/// The recent lines that are printed, each with its time.
type Printed = BTreeSet<(u64, String)>;

impl Logs {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let began = Instant::now();
        let page: Page = output::read_raw(&context.client.get(&op::SearchLogs.at([]), &self).await?.body)?;
        let mut printed = Printed::new();
        page.data.iter().rev().try_for_each(|line| print(context, line, &mut printed))?;
        warn(context, &page.missing);
        if self.follow {
            return self.follow(context, printed, page.missing, began).await;
        }
        if page.data.is_empty() {
            context.output.say("no log lines found");
        } else if page.next_cursor.is_some() {
            context.output.say("there may be older lines: use --limit or --until");
        }
        Ok(())
    }

    async fn follow(
        mut self,
        context: &Context,
        mut printed: Printed,
        mut missing: Vec<Missing>,
        mut looked: Instant,
    ) -> Result<(), Failure> {
        context.interrupt.means(Meaning::End);
        self.oldest_first = true;
        self.search.limit = 1_000;
        let began = looked;
        let mut from_us = printed.first().map_or(0, |(time_us, _)| *time_us);
        loop {
            // A node that is back brings the lines that it wrote meanwhile.
            let overlap_us = if missing.is_empty() { OVERLAP_US } else { LONGEST_SEARCH.as_micros() as u64 };
            from_us =
                from_us.max(printed.last().map_or(0, |(time_us, _)| time_us.saturating_sub(overlap_us)));
            printed.retain(|(time_us, _)| *time_us >= from_us);
            if self.cursor.is_none() {
                tokio::time::sleep(PAUSE).await;
                self.cursor = Some(from_us.to_string());
                // Without this bound, a rare word would be sought in all files each time.
                let unseen = std::mem::replace(&mut looked, Instant::now()).elapsed();
                // Before the first line, no cursor keeps out what is older than `--since`.
                let back =
                    if printed.is_empty() { began.elapsed() + Duration::from_secs(2) } else { Duration::MAX };
                self.search.since = Some(format!("{}s", back.min(unseen + LONGEST_SEARCH).as_secs()));
            }
            let page: Page =
                output::read_raw(&context.client.watch(&op::SearchLogs.at([]), &self).await?.body)?;
            page.data.iter().try_for_each(|line| print(context, line, &mut printed))?;
            warn(
                context,
                page.missing.iter().filter(|now| missing.iter().all(|before| before.node != now.node)),
            );
            self.cursor = page.next_cursor;
            missing = page.missing;
        }
    }
}

fn print(context: &Context, raw: &RawValue, printed: &mut Printed) -> Result<(), Failure> {
    let line: Line = output::read(raw.get())?;
    if !printed.insert((line.time_us, raw.get().to_owned())) {
        return Ok(());
    }
    if context.output.is_json() {
        return context.output.line(raw.get());
    }
    let mut text =
        format!("{} node {} {:5} {}", line.time, line.node, line.level.to_uppercase(), line.message);
    for (name, value) in
        line.fields.into_iter().chain(line.trace_id.map(|id| ("trace_id".to_owned(), id.into())))
    {
        let _ = match value.as_str().filter(|word| !word.is_empty() && !word.contains(char::is_whitespace)) {
            Some(word) => write!(text, " {name}={word}"),
            None => write!(text, " {name}={value}"),
        };
    }
    context.output.line(&clean(&text))
}
