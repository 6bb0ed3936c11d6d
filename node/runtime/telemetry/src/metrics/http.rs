//! Requests at the gateway.

use std::time::Duration;

use prometheus::{Error, HistogramVec, IntCounterVec, IntGauge};

use super::{REQUEST_SECONDS, Register};

#[derive(Debug)]
pub struct HttpMetrics {
    requests: IntCounterVec,
    duration: HistogramVec,
    problems: IntCounterVec,
    /// Requests that are being answered.
    pub in_flight: IntGauge,
    /// How many requests the node takes at once at the moment.
    pub limit: IntGauge,
    shed: IntCounterVec,
    guarded: IntCounterVec,
}

impl HttpMetrics {
    pub(super) fn new(register: &Register) -> Result<HttpMetrics, Error> {
        Ok(HttpMetrics {
            requests: register.counters(
                "http_requests_total",
                "HTTP requests served, by route template, method and status class.",
                &["route", "method", "status"],
            )?,
            duration: register.histograms(
                "http_request_duration_seconds",
                "Time from receiving a request's headers to its response.",
                &["route", "method"],
                &REQUEST_SECONDS,
            )?,
            problems: register.counters(
                "http_problems_total",
                "Error responses, by stable error code.",
                &["code"],
            )?,
            in_flight: register.gauge("http_requests_in_flight", "HTTP requests in flight.")?,
            limit: register.gauge(
                "http_requests_limit",
                "Current limit of concurrent HTTP requests. It adapts to read latency.",
            )?,
            shed: register.counters(
                "http_requests_shed_total",
                "HTTP requests rejected by load shedding, by priority: browsing, shopping, paying.",
                &["importance"],
            )?,
            guarded: register.counters(
                "guard_decisions_total",
                "Requests that the guard rejected, or would have rejected (log), by rule and action.",
                &["rule", "action"],
            )?,
        })
    }

    /// Counts one answer. `route` is the template (`/store/v1/orders/{id}`), or a constant when no route matched.
    pub fn answered(&self, route: &str, method: &http::Method, status: http::StatusCode, took: Duration) {
        let method = method_label(method);
        self.requests.with_label_values(&[route, method, status_class(status)]).inc();
        self.duration.with_label_values(&[route, method]).observe(took.as_secs_f64());
    }

    /// Counts a request that was refused because of the load.
    pub fn shed(&self, importance: &'static str) {
        self.shed.with_label_values(&[importance]).inc();
    }

    /// Counts a decision of the guard. `rule` is a name that operators gave, never what a caller sent.
    pub fn guarded(&self, rule: &str, action: &str) {
        self.guarded.with_label_values(&[rule, action]).inc();
    }

    /// Counts one problem. `code` is one of the catalogue, never what a caller sent.
    pub fn problem(&self, code: &'static str) {
        self.problems.with_label_values(&[code]).inc();
    }
}

/// Returns the label for a method. All methods that HTTP does not define share one label. Otherwise a client
/// could create any number of time series.
fn method_label(method: &http::Method) -> &'static str {
    match *method {
        http::Method::GET => "GET",
        http::Method::HEAD => "HEAD",
        http::Method::POST => "POST",
        http::Method::PUT => "PUT",
        http::Method::PATCH => "PATCH",
        http::Method::DELETE => "DELETE",
        http::Method::OPTIONS => "OPTIONS",
        _ => "other",
    }
}

fn status_class(status: http::StatusCode) -> &'static str {
    match status.as_u16() / 100 {
        1 => "1xx",
        2 => "2xx",
        3 => "3xx",
        4 => "4xx",
        _ => "5xx",
    }
}
