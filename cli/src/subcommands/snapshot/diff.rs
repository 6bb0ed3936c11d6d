//! `shopctl diff`.

use serde_json::{Value, json};

use super::compare::{Difference, differing_part};
use super::directory::Directory;
use super::plan::{Change, Plan, listed};
use super::remote::Remote;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::clean;
use crate::verb::Verb;

pub const DIFF: Verb = verb! {
    /// Show what `apply` would change in the shop
    ///
    /// Lines with `-` are the shop's, and lines with `+` the directory's. Exits with 5 if there is anything to change.
    "diff" => workflow(Diff)
};

arguments! {
    struct Diff {
        ..directory: Directory,
    }
}

impl Diff {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let output = &context.output;
        let mut remote = Remote::connect(&context.client).await?;
        let mut plan = Plan::make(&mut remote, &self.directory, output).await?;
        plan.keep_edits(&mut remote, &self.directory).await?;
        if output.is_json() {
            output.line(&as_json(&plan).to_string())?;
        } else {
            output.line(&clean(&as_text(&plan)))?;
            if !plan.kept.is_empty() {
                output.say(&listed("only in the shop, and kept by `apply`:", &plan.kept));
            }
            if !plan.obstacles.is_empty() {
                output.say(&listed("`apply` would refuse this set-up:", &plan.obstacles));
            }
        }
        if !plan.changes.is_empty() {
            return Err(Failure::Differences(plan.changes.len()));
        }
        output.say("nothing to change");
        Ok(())
    }
}

fn as_json(plan: &Plan) -> Value {
    let change = |change: &Change| json!({"file": change.file(), "action": change.action(), "differences": change.differences()});
    json!({
        "uploads": Vec::from_iter(plan.uploads.values()),
        "changes": Vec::from_iter(plan.changes.iter().map(change)),
        "kept": plan.kept,
        "obstacles": plan.obstacles,
    })
}

fn as_text(plan: &Plan) -> String {
    let mut text = Vec::from_iter(plan.uploads.values().map(|file| format!("upload {file}")));
    for change in &plan.changes {
        text.push(format!("{} {}", change.action(), change.file()));
        if change.old.is_null() {
            continue;
        }
        for Difference { pointer, old, new } in change.differences() {
            let old = lines(&old);
            let new = lines(&new);
            let (_, removed, added) = differing_part(&old, &new);
            text.push(format!("  {pointer}"));
            text.extend(removed.iter().map(|line| format!("    - {line}")));
            text.extend(added.iter().map(|line| format!("    + {line}")));
        }
    }
    text.join("\n")
}

/// Splits a text into lines and paragraphs, so that a small change of a long page stays small.
fn lines(value: &Value) -> Vec<String> {
    match value {
        Value::Null => Vec::new(),
        Value::String(text) => text.replace("</p><", "</p>\n<").split('\n').map(str::to_owned).collect(),
        other => vec![other.to_string()],
    }
}
