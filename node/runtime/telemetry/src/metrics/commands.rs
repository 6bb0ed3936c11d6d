//! Commands that this node submitted, and the time that applying takes.

use std::time::Duration;

use prometheus::{Error, HistogramVec, IntCounterVec, IntGauge};

use super::{DISK_SECONDS, REQUEST_SECONDS, Register};

/// How a submitted command ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CommandOutcome {
    /// The command was executed.
    Done,
    /// The cluster returned the stored response of an earlier, identical request.
    Replayed,
    /// The command was rejected: a 4xx.
    Rejected,
    /// The command was not accepted: no leader, no majority, or too many at once.
    Unavailable,
    /// The command may or may not have been executed.
    Unknown,
}

impl CommandOutcome {
    const fn label(self) -> &'static str {
        match self {
            CommandOutcome::Done => "done",
            CommandOutcome::Replayed => "replayed",
            CommandOutcome::Rejected => "rejected",
            CommandOutcome::Unavailable => "unavailable",
            CommandOutcome::Unknown => "unknown",
        }
    }
}

#[derive(Debug)]
pub struct CommandMetrics {
    commands: IntCounterVec,
    duration: HistogramVec,
    apply: HistogramVec,
    /// Commands submitted by this node that still wait for their outcome.
    pub in_flight: IntGauge,
}

impl CommandMetrics {
    pub(super) fn new(register: &Register) -> Result<CommandMetrics, Error> {
        Ok(CommandMetrics {
            commands: register.counters(
                "commands_total",
                "Commands submitted by this node, by name and outcome.",
                &["command", "outcome"],
            )?,
            duration: register.histograms(
                "command_duration_seconds",
                "Time from submitting a command to its outcome: log append, replication to a quorum and \
                 apply.",
                &["command"],
                &REQUEST_SECONDS,
            )?,
            apply: register.histograms(
                "apply_duration_seconds",
                "Time that the state machine took to apply one command.",
                &["command"],
                &DISK_SECONDS,
            )?,
            in_flight: register
                .gauge("commands_in_flight", "Commands submitted by this node that are still in flight.")?,
        })
    }

    /// Counts one submitted command. `command` is [`shop::Command::name`].
    pub fn ended(&self, command: &'static str, outcome: CommandOutcome, took: Duration) {
        self.commands.with_label_values(&[command, outcome.label()]).inc();
        self.duration.with_label_values(&[command]).observe(took.as_secs_f64());
    }

    /// Counts one applied command, whichever node submitted it.
    pub fn applied(&self, command: &'static str, took: Duration) {
        self.apply.with_label_values(&[command]).observe(took.as_secs_f64());
    }

    /// How often `command` ended with `outcome`.
    pub fn count(&self, command: &str, outcome: CommandOutcome) -> u64 {
        self.commands.with_label_values(&[command, outcome.label()]).get()
    }
}
