//! `[telemetry]`: logs, traces, and mails about findings.

use reqwest::Url;
use serde::{Deserialize, Serialize};
use tracing_subscriber::EnvFilter;

use super::problems::Problems;
use super::server::check_url;
use super::unset;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Telemetry {
    pub log_format: LogFormat,
    /// The log filter in the syntax of tracing-subscriber's `EnvFilter`: a level, or `target=level` separated by
    /// commas.
    pub log_filter: String,
    /// The base URL of an OTLP collector over HTTP; `/v1/traces` is appended. While it is unset, the node exports no
    /// traces.
    #[serde(with = "unset")]
    pub otlp_endpoint: Option<Url>,
    /// The share of new traces that the node exports. A request with `traceparent` keeps its caller's decision.
    pub sample_ratio: f64,
    /// The whole URL for traces. It takes the place of `otlp_endpoint`.
    #[serde(with = "unset")]
    pub otlp_traces_endpoint: Option<Url>,
    /// The whole URL for logs. While it is unset, the node exports no logs.
    #[serde(with = "unset")]
    pub otlp_logs_endpoint: Option<Url>,
    /// The room for logs and traces on this node's disk. With 0 the node keeps neither them nor samples.
    pub keep_mb: u64,
    pub keep_days: u64,
    /// The share of traces that the node keeps, besides those that fail or are slow.
    pub keep_ratio: f64,
    pub slow_ms: u64,
    /// The email addresses that learn of findings.
    pub notify: Vec<String>,
    /// How long a finding must last, or be over, until they do.
    pub notify_after_s: u64,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Text on a terminal, JSON otherwise.
    #[default]
    Auto,
    Json,
    Text,
}

impl Default for Telemetry {
    fn default() -> Telemetry {
        Telemetry {
            log_format: LogFormat::default(),
            log_filter: "info".to_owned(),
            otlp_endpoint: None,
            sample_ratio: 1.0,
            otlp_traces_endpoint: None,
            otlp_logs_endpoint: None,
            keep_mb: 256,
            keep_days: 7,
            keep_ratio: 1.0,
            slow_ms: 1_000,
            notify: Vec::new(),
            notify_after_s: 300,
        }
    }
}

impl Telemetry {
    /// Returns the URL that traces are exported to.
    pub fn traces_url(&self) -> Option<String> {
        let below = |base: &Url| format!("{}/v1/traces", base.as_str().trim_end_matches('/'));
        self.otlp_traces_endpoint.as_ref().map(Url::to_string).or(self.otlp_endpoint.as_ref().map(below))
    }

    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("telemetry.sample_ratio", self.sample_ratio, 0.0..=1.0);
        check_url("telemetry.otlp_endpoint", self.otlp_endpoint.as_ref(), problems);
        check_url("telemetry.otlp_traces_endpoint", self.otlp_traces_endpoint.as_ref(), problems);
        check_url("telemetry.otlp_logs_endpoint", self.otlp_logs_endpoint.as_ref(), problems);
        problems.range("telemetry.keep_mb", self.keep_mb, 0..=65_536);
        problems.range("telemetry.keep_days", self.keep_days, 1..=365);
        problems.range("telemetry.keep_ratio", self.keep_ratio, 0.0..=1.0);
        problems.range("telemetry.slow_ms", self.slow_ms, 1..=3_600_000);
        problems.range("telemetry.notify_after_s", self.notify_after_s, 1..=86_400);
        for address in self.notify.iter().filter(|address| address.parse::<lettre::Address>().is_err()) {
            problems.value(
                "telemetry.notify",
                format_args!("contains {address:?}, which is not an email address like ops@example.com"),
            );
        }
        if let Err(error) = EnvFilter::builder().parse(&self.log_filter) {
            problems.value("telemetry.log_filter", format_args!("cannot be used: {error}"));
        }
    }
}
