//! The routes that Grafana's Jaeger, Loki and Prometheus data sources call, under one base URL. They follow the APIs of
//! those products, so the OpenAPI document does not list them.

mod jaeger;
mod language;
mod loki;
mod prometheus;
mod series;

use axum::extract::{FromRequest, Request};
use axum::response::{IntoResponse, Response};
use http::Method;
use serde::Serialize;
use serde_json::json;
use shop::Code;
use shopnode_api_types::telemetry::MissingNode;
use shopnode_app::telemetry::parameters::{duration_us, invalid, time_us};
use shopnode_base::clock::wall_us;
use shopnode_gateway::{App, OwnErrorBody, Problem, Raw, Routes, form_pairs};
use shopnode_telemetry::store::{Condition, DAY_US};

const BASE: &str = "/admin/v1/grafana";
/// The one service, and the label that all log lines have.
const SERVICE: &str = "shopnode";
/// No time or duration is larger, so sums of a few cannot overflow.
const MAX_US: u64 = 1 << 56;

pub fn routes(routes: Routes) -> Routes {
    prometheus::routes(loki::routes(jaeger::routes(routes)))
}

type TestResponse = Result<Response, Refusal>;

/// Responds in the format of Prometheus and Loki. Jaeger's clients read only `data`.
fn success(data: impl Serialize, missing: impl IntoIterator<Item = MissingNode>) -> TestResponse {
    #[derive(Serialize)]
    struct Success<T> {
        status: &'static str,
        data: T,
        warnings: Vec<String>,
    }
    let warnings = missing.into_iter().map(|missing| missing.reason).collect();
    Ok(axum::Json(Success { status: "success", data, warnings }).into_response())
}

/// A problem, with its text in the places where the three data sources look for it.
struct Refusal(Problem);

impl From<Problem> for Refusal {
    fn from(problem: Problem) -> Refusal {
        Refusal(problem)
    }
}

impl From<String> for Refusal {
    fn from(cause: String) -> Refusal {
        Refusal(Problem::new(Code::InvalidParameter, format!("query: {cause}")))
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let status = self.0.status();
        let text = self.0.body("", "").detail;
        let kind = if status.is_client_error() { "bad_data" } else { "internal" };
        let errors = [json!({"code": status.as_u16(), "msg": text})];
        let body =
            json!({"status": "error", "errorType": kind, "error": text, "message": text, "errors": errors});
        (status, axum::Extension(OwnErrorBody), axum::Json(body)).into_response()
    }
}

/// The parameters of the query, and those of a form.
struct Parameters(Vec<(String, String)>);

impl FromRequest<App> for Parameters {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Self, Problem> {
        let mut pairs = form_pairs(request.uri().query().unwrap_or_default());
        if request.method() == Method::POST {
            pairs.extend(form_pairs(&String::from_utf8_lossy(&Raw::from_request(request, app).await?.0)));
        }
        Ok(Parameters(pairs))
    }
}

impl Parameters {
    fn text(&self, name: &str) -> Option<&str> {
        self.0
            .iter()
            .find(|(found, value)| found == name && !value.is_empty())
            .map(|(_, value)| value.as_str())
    }

    fn read<T>(
        &self,
        name: &str,
        wanted: &str,
        read: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, Problem> {
        self.text(name).map(|text| read(text).ok_or_else(|| invalid(name, text, wanted))).transpose()
    }

    /// Reads RFC 3339, or a number: seconds for Prometheus, microseconds for Jaeger, nanoseconds for Loki.
    fn time_us(&self, name: &str) -> Result<Option<u64>, Problem> {
        self.read(name, "a time", |text| {
            let time_us = match text.parse::<u64>() {
                Ok(nanos) if text.len() > 16 => Some(nanos.div_ceil(1_000)),
                Ok(micros) if text.len() > 10 => Some(micros),
                _ => seconds_us(text).or_else(|| time_us(text)),
            };
            Some(time_us?.min(MAX_US))
        })
    }

    /// Returns `start` and `end`: the last hour unless they are set.
    fn range_us(&self) -> Result<(u64, u64), Problem> {
        let end_us = self.time_us("end")?.unwrap_or_else(wall_us);
        Ok((self.time_us("start")?.unwrap_or(end_us.saturating_sub(DAY_US / 24)), end_us))
    }

    fn duration_us(&self, name: &str) -> Result<Option<u64>, Problem> {
        self.read(name, "a duration like 15s", |text| {
            Some(seconds_us(text).or_else(|| duration_us(text))?.min(MAX_US))
        })
    }

    /// Returns the conditions of a selector; none without it.
    fn selector(&self, name: &str) -> Result<Vec<Condition>, Refusal> {
        match self.text(name).map(language::parse).transpose()? {
            Some(language::Expression::Selection(selection)) => Ok(selection.conditions),
            _ => Ok(Vec::new()),
        }
    }

    fn limit(&self, usual: usize, most: usize) -> Result<usize, Problem> {
        let limit = self.read("limit", "a number", |text| text.parse().ok())?;
        Ok(limit.filter(|limit| *limit > 0).unwrap_or(usual).min(most))
    }
}

fn seconds_us(text: &str) -> Option<u64> {
    text.parse::<f64>().ok().map(|seconds| (seconds * 1e6).round() as u64)
}
