//! The results of the checks.

use serde_json::{Value, json};

use crate::failure::Failure;
use crate::output::{Output, clean};

const LIMITS: &str = "No check can see restarts, callbacks, the whole lifetime of a key, or duplicates that only the service's \
                      dashboard shows.";

pub type Checked<T = ()> = Result<T, Stop>;

/// Why a check has not passed.
pub enum Stop {
    Violation { problem: String, fix: &'static str },
    Skipped(String),
}

impl Stop {
    pub fn violation(problem: impl Into<String>, fix: &'static str) -> Self {
        Self::Violation { problem: problem.into(), fix }
    }
}

pub fn ensure(holds: bool, problem: &str, fix: &'static str) -> Checked {
    if holds { Ok(()) } else { Err(Stop::violation(problem, fix)) }
}

pub struct Report {
    pub output: Output,
    checks: Vec<Value>,
}

impl Report {
    pub fn new(output: Output) -> Self {
        Self { output, checks: Vec::new() }
    }

    /// Records a check, and returns its value if it has passed.
    pub fn add<T>(&mut self, name: &str, checked: Checked<T>) -> Option<T> {
        self.record(name, checked.as_ref().err());
        checked.ok()
    }

    pub fn skip(&mut self, name: &str, reason: &str) {
        self.record(name, Some(&Stop::Skipped(reason.to_owned())));
    }

    fn record(&mut self, name: &str, stop: Option<&Stop>) {
        let (check, text) = match stop {
            None => (json!({"name": name, "result": "passed"}), format!("passed   {name}")),
            Some(Stop::Violation { problem, fix }) => (
                json!({"name": name, "result": "failed", "problem": problem, "fix": fix}),
                format!(
                    "FAILED   {name}: {}\n         fix: {fix}",
                    problem.trim_start_matches(&format!("{name}: "))
                ),
            ),
            Some(Stop::Skipped(reason)) => (
                json!({"name": name, "result": "skipped", "reason": reason}),
                format!("skipped  {name}: {reason}"),
            ),
        };
        self.checks.push(check);
        if !self.output.is_json() {
            // If stdout is closed, the summary fails too.
            let _ = self.output.line(&clean(&text));
        }
    }

    pub fn finish(self) -> Result<(), Failure> {
        let count = |result: &str| self.checks.iter().filter(|check| check["result"] == result).count();
        let [passed, failed, skipped] = ["passed", "failed", "skipped"].map(count);
        let printed = self.output.line(&if self.output.is_json() {
            json!({"passed": passed, "failed": failed, "skipped": skipped, "checks": self.checks, "limits": LIMITS}).to_string()
        } else {
            format!("\n{passed} passed, {failed} failed, {skipped} skipped. {LIMITS}")
        });
        if failed > 0 { Err(Failure::Findings(failed)) } else { printed }
    }
}
