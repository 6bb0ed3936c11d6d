//! `shopctl autopilot`: the rules by which the cluster chooses its voters.

use shop::cluster::Autopilot as Settings;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// Show and change how the cluster selects its voters
#[derive(Debug, clap::Subcommand)]
pub enum Autopilot {
    /// Show the settings
    Get,
    /// Change the given settings and keep the others
    Set(Change),
}

/// The changed settings.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = true)]
pub struct Change {
    /// Whether to promote and demote nodes automatically
    #[arg(long, value_name = "true|false")]
    enabled: Option<bool>,
    /// Maximum number of voters, 1 to 7. Even numbers are rounded down
    #[arg(long, value_name = "COUNT")]
    max_voters: Option<u32>,
    /// How long a node must be healthy before it is promoted, in milliseconds
    #[arg(long, value_name = "MS")]
    stable_ms: Option<u64>,
    /// Maximum number of log entries that a node may lag behind when it is promoted
    #[arg(long, value_name = "ENTRIES")]
    max_lag: Option<u64>,
    /// Replace an unreachable voter with a learner after this many milliseconds (0: never)
    #[arg(long, value_name = "MS")]
    replace_dead_after_ms: Option<u64>,
}

impl Change {
    fn apply(self, before: Settings) -> Settings {
        Settings {
            enabled: self.enabled.unwrap_or(before.enabled),
            max_voters: self.max_voters.unwrap_or(before.max_voters),
            stable_ms: self.stable_ms.unwrap_or(before.stable_ms),
            max_lag: self.max_lag.unwrap_or(before.max_lag),
            replace_dead_after_ms: self.replace_dead_after_ms.unwrap_or(before.replace_dead_after_ms),
        }
    }
}

impl Autopilot {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let answer = context.client.get(&op::GetAutopilot.at([]), &()).await?;
        let Self::Set(change) = self else {
            return context.output.answer(&answer.body, |settings: &Settings| vec![table(settings)]);
        };
        let after = change.apply(output::read(&answer.body)?);
        let after = keep_unknown::<Settings>(&output::read(&answer.body)?, &after)?;
        let answer =
            context.client.write_back(&op::PutAutopilot.at([]), Payload::json(&after)?, &answer).await?;
        context.changed(&answer, |settings: &Settings| {
            ("updated the autopilot settings".to_owned(), vec![table(settings)])
        })
    }
}

fn table(settings: &Settings) -> Table {
    let dead = match settings.replace_dead_after_ms {
        0 => Cell::text("never"),
        ms => Cell::text(format!("{ms} ms")),
    };
    Table::details([
        ("enabled", Cell::of(settings.enabled)),
        ("max voters", Cell::number(settings.max_voters)),
        ("stable for", Cell::text(format!("{} ms", settings.stable_ms))),
        ("max lag", Cell::text(format!("{} entries", settings.max_lag))),
        ("dead replaced after", dead),
    ])
}

#[cfg(test)]
mod tests {
    use shop::cluster::Autopilot as Settings;

    use super::Change;

    #[test]
    fn what_is_not_named_stays() {
        let change = Change {
            enabled: Some(false),
            max_voters: None,
            stable_ms: None,
            max_lag: Some(7),
            replace_dead_after_ms: None,
        };
        let before = Settings::default();
        assert_eq!(change.apply(before), Settings { enabled: false, max_lag: 7, ..before });
    }
}
