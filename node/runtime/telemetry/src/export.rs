//! Sends spans and log lines to collectors, by OTLP over HTTP. A slow collector loses some, and never delays requests.

use std::time::{Duration, SystemTime};

use opentelemetry::logs::{AnyValue, LogRecord, Logger, LoggerProvider, Severity};
use opentelemetry::trace::{SpanContext, SpanId, SpanKind, Status, TraceFlags, TraceId};
use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_otlp::{self as otlp, ExporterBuildError, Protocol, WithExportConfig, WithHttpConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::logs::{LogBatch, LogExporter, SdkLoggerProvider};
use opentelemetry_sdk::trace::{
    BatchConfigBuilder, BatchSpanProcessor, SpanData, SpanExporter, SpanProcessor,
};
use serde_json::{Map, Value};
use shop::command::Trace;
use shopnode_base::clock::wall_us;
use shopnode_base::config::Telemetry;
use shopnode_base::http_client;
use tokio::runtime::Handle;
use tracing::Level;

use super::json::Members;
use super::recorder::Traced;
use super::store::text_of;
use super::tracestate;

/// The deadline for a collector's response.
const EXPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// The most spans that wait for the collector. Newer ones are dropped.
const QUEUE_SPANS: usize = 4096;
const BATCH_SPANS: usize = 512;
/// The libraries that send. Sending their lines would cause further ones, without end.
const SENDERS: [&str; 5] = ["opentelemetry", "reqwest", "hyper", "h2", "rustls"];

#[derive(Debug, Default)]
pub(super) struct Exporters {
    spans: Option<BatchSpanProcessor>,
    logs: Option<SdkLoggerProvider>,
}

impl Exporters {
    /// Starts an exporter for each signal that has an endpoint. `runtime` runs their HTTP calls.
    pub fn start(
        settings: &Telemetry,
        node_name: &str,
        runtime: &Handle,
    ) -> Result<Self, ExporterBuildError> {
        let resource = Resource::builder_empty()
            .with_attribute(KeyValue::new("service.name", "shopnode"))
            .with_attribute(KeyValue::new("service.version", env!("CARGO_PKG_VERSION")))
            .with_attribute(KeyValue::new("service.instance.id", node_name.to_owned()))
            .build();
        let mut exporters = Exporters::default();
        if let Some(url) = settings.traces_url() {
            let exporter = to_url(otlp::SpanExporter::builder().with_http(), url)?.build()?;
            let batches = BatchConfigBuilder::default()
                .with_max_queue_size(QUEUE_SPANS)
                .with_max_export_batch_size(BATCH_SPANS)
                .build();
            let spans = BatchSpanProcessor::builder(OnRuntime(exporter, runtime.clone()));
            exporters.spans.insert(spans.with_batch_config(batches).build()).set_resource(&resource);
        }
        if let Some(url) = &settings.otlp_logs_endpoint {
            let exporter = to_url(otlp::LogExporter::builder().with_http(), url.to_string())?.build()?;
            let logs = SdkLoggerProvider::builder().with_resource(resource);
            exporters.logs = Some(logs.with_batch_exporter(OnRuntime(exporter, runtime.clone())).build());
        }
        Ok(exporters)
    }

    pub fn takes_spans(&self) -> bool {
        self.spans.is_some()
    }

    /// Queues a span that ends now.
    pub fn span(&self, name: &'static str, traced: &Traced, fields: &Members) {
        let Some(spans) = &self.spans else { return };
        let (trace_id, span_id, flags) = ids(&traced.trace);
        let state = tracestate::cached(&traced.trace.trace_id).and_then(|state| state.parse().ok());
        let attribute =
            |(name, value): (String, Value)| KeyValue::new(name, typed::<opentelemetry::Value>(&value));
        spans.on_end(SpanData {
            span_context: SpanContext::new(trace_id, span_id, flags, false, state.unwrap_or_default()),
            parent_span_id: traced.parent.map_or(SpanId::INVALID, SpanId::from_bytes),
            parent_span_is_remote: traced.is_adopted && traced.parent.is_some(),
            span_kind: kind(name),
            name: name.into(),
            start_time: time(traced.start_us),
            end_time: time(wall_us().max(traced.start_us)),
            attributes: fields.to_map().into_iter().map(attribute).collect(),
            dropped_attributes_count: 0,
            events: Default::default(),
            links: Default::default(),
            status: if traced.has_failed { Status::error("") } else { Status::Unset },
            instrumentation_scope: InstrumentationScope::builder("shopnode").build(),
        });
    }

    /// Queues a log line.
    pub fn line(&self, time_us: u64, level: Level, trace: Option<&Trace>, line: &Map<String, Value>) {
        let Some(logs) = &self.logs else { return };
        let target = line.get("target").and_then(Value::as_str).unwrap_or_default();
        if SENDERS.iter().any(|sender| target.starts_with(sender)) {
            return;
        }
        let logger = logs.logger("shopnode");
        let mut record = logger.create_log_record();
        record.set_timestamp(time(time_us));
        record.set_severity_text(level.as_str());
        record.set_severity_number(match level {
            Level::ERROR => Severity::Error,
            Level::WARN => Severity::Warn,
            Level::INFO => Severity::Info,
            Level::DEBUG => Severity::Debug,
            _ => Severity::Trace,
        });
        if let Some((trace_id, span_id, flags)) = trace.map(ids) {
            record.set_trace_context(trace_id, span_id, Some(flags));
        }
        for (name, value) in line {
            match name.as_str() {
                "level" | "trace_id" => {}
                "message" => record.set_body(typed(value)),
                _ => record.add_attribute(name.clone(), typed::<AnyValue>(value)),
            }
        }
        logger.emit(record);
    }

    /// Sends what waits, for at most the time limit of each exporter.
    pub fn shutdown(&self) -> OTelSdkResult {
        let spans = self.spans.as_ref().map_or(Ok(()), SpanProcessor::shutdown);
        self.logs.as_ref().map_or(Ok(()), SdkLoggerProvider::shutdown).and(spans)
    }
}

/// Returns the kind of a span. Collectors draw their maps of services from the kinds.
fn kind(name: &str) -> SpanKind {
    match name {
        "http.request" | "read.for_peer" | "forwarded" => SpanKind::Server,
        "payment_provider_call" | "extension_call" | "mail_send" => SpanKind::Client,
        _ => SpanKind::Internal,
    }
}

fn ids(trace: &Trace) -> (TraceId, SpanId, TraceFlags) {
    (TraceId::from_bytes(trace.trace_id), SpanId::from_bytes(trace.span_id), TraceFlags::new(trace.flags))
}

fn time(micros: u64) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_micros(micros)
}

fn typed<T: From<bool> + From<i64> + From<f64> + From<String>>(value: &Value) -> T {
    let plain = value.as_bool().map(T::from).or(value.as_i64().map(T::from)).or(value.as_f64().map(T::from));
    plain.unwrap_or_else(|| text_of(value).into_owned().into())
}

/// Gives an exporter an HTTP client of its own. In a shared pool, a stuck collector could hold connections that
/// payments need.
fn to_url<B: WithExportConfig + WithHttpConfig>(builder: B, url: String) -> Result<B, ExporterBuildError> {
    let client = http_client::builder(&url).timeout(EXPORT_TIMEOUT).connect_timeout(EXPORT_TIMEOUT).build();
    // With its causes: the error alone says only "builder error".
    let with_causes = |error: reqwest::Error| format!("{:#}", anyhow::Error::from(error));
    let client = client.map_err(with_causes).map_err(ExporterBuildError::InternalFailure)?;
    let builder = builder.with_protocol(Protocol::HttpBinary).with_http_client(client);
    Ok(builder.with_timeout(EXPORT_TIMEOUT).with_endpoint(url))
}

/// Runs an exporter's calls with the async runtime. A batch processor has a plain thread, and the HTTP client needs a
/// reactor.
#[derive(Debug)]
struct OnRuntime<E>(E, Handle);

impl SpanExporter for OnRuntime<otlp::SpanExporter> {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        self.1.block_on(self.0.export(batch))
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.0.set_resource(resource);
    }
}

impl LogExporter for OnRuntime<otlp::LogExporter> {
    async fn export(&self, batch: LogBatch<'_>) -> OTelSdkResult {
        self.1.block_on(self.0.export(batch))
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.0.set_resource(resource);
    }
}
