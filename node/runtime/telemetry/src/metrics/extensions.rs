//! Calls to extensions. Only an owner can add an extension, and with it a series.

use std::time::Duration;

use prometheus::{Error, HistogramVec, IntCounterVec};

use super::{REQUEST_SECONDS, Register};

#[derive(Debug)]
pub struct ExtensionMetrics {
    calls: IntCounterVec,
    duration: HistogramVec,
}

impl ExtensionMetrics {
    pub(super) fn new(register: &Register) -> Result<Self, Error> {
        Ok(Self {
            calls: register.counters(
                "extension_calls_total",
                "Calls to extensions, by outcome.",
                &["extension", "call", "outcome"],
            )?,
            duration: register.histograms(
                "extension_call_duration_seconds",
                "How long calls to extensions took.",
                &["extension", "call"],
                &REQUEST_SECONDS,
            )?,
        })
    }

    /// `took` is `None` for a call that was not sent.
    pub fn called(&self, extension: &str, call: &'static str, outcome: &'static str, took: Option<Duration>) {
        self.calls.with_label_values(&[extension, call, outcome]).inc();
        if let Some(took) = took {
            self.duration.with_label_values(&[extension, call]).observe(took.as_secs_f64());
        }
    }
}
