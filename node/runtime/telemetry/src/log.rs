//! Installs logs and traces for the process.

mod filter;

use std::io::{IsTerminal, Write, stderr};
use std::sync::Arc;

use opentelemetry_otlp::ExporterBuildError;
use shopnode_base::config::{LogFormat, Telemetry};
use tokio::runtime::Handle;
use tracing::Subscriber;
use tracing_subscriber::Registry;
use tracing_subscriber::filter::ParseError;
use tracing_subscriber::fmt::writer::BoxMakeWriter;
use tracing_subscriber::fmt::{self, MakeWriter};
use tracing_subscriber::layer::{Layer, SubscriberExt};
use tracing_subscriber::util::{SubscriberInitExt, TryInitError};

use self::filter::LogFilter;
use super::Metrics;
use super::export::Exporters;
use super::journal::Journal;
use super::recorder::{Recorder, WriteLine};
use super::store::Store;
use super::target;

/// Libraries whose `info` lines matter only to their authors. An operator who needs them names them in the
/// filter.
///
/// openraft warns at each heartbeat about a node that is down, which is more than a gigabyte a day. The node
/// logs that once. rustls warns about whatever a client sends.
const QUIET: &str = "openraft=error,rustls=error,rlibphonenumber=warn,lopdf=off,chunked_wal=warn,raft_log=warn,sled=warn,quinn=warn,h2=warn,hyper=warn,reqwest=warn,opentelemetry=warn";

/// Why logs and traces could not be installed.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    #[error("telemetry.log_filter is invalid: {0}")]
    Filter(#[from] ParseError),
    #[error("an OTLP endpoint in [telemetry] cannot be used: {0}")]
    Exporter(#[from] ExporterBuildError),
    #[error("standard error cannot be used: {0}")]
    Journal(#[from] std::io::Error),
    #[error("logging is already initialized: {0}")]
    Twice(#[from] TryInitError),
}

/// Exports while it lives. [`Guard::flush`] sends the rest.
#[derive(Debug)]
pub struct Guard(Arc<Exporters>);

impl Guard {
    /// Sends what waits for collectors. Call it off the async threads, and while the exporters' runtime still runs.
    pub fn flush(self) {
        if let Err(error) = self.0.shutdown() {
            tracing::warn!(%error, "some traces or logs were not exported");
        }
    }
}

/// What a node adds to plain logs.
pub struct OfNode<'a> {
    pub name: &'a str,
    /// Runs the exporters.
    pub runtime: &'a Handle,
    pub store: Option<Arc<Store>>,
    pub metrics: Metrics,
}

/// Installs logs on standard error. A `node` also exports and keeps logs and traces.
///
/// # Errors
/// When the filter or an endpoint cannot be used, or when this was called before in this process.
pub fn install(settings: &Telemetry, node: Option<OfNode<'_>>) -> Result<Guard, LogError> {
    let exporters = node.as_ref().map(|node| Exporters::start(settings, node.name, node.runtime));
    let exporters = Arc::new(exporters.transpose()?.unwrap_or_default());
    let (writer, store) = match node {
        Some(node) => (BoxMakeWriter::new(Arc::new(Journal::new(stderr(), node.metrics)?)), node.store),
        None => (BoxMakeWriter::new(stderr), None),
    };
    subscriber(settings, writer, store, exporters.clone())?.try_init()?;
    std::panic::set_hook(Box::new(log_panic));
    Ok(Guard(exporters))
}

/// Logs a panic as an error: it is a fault of this program, and the operator must act.
fn log_panic(panic: &std::panic::PanicHookInfo<'_>) {
    let place = panic.location().map(ToString::to_string).unwrap_or_default();
    let thread = std::thread::current();
    let message = panic.payload_as_str().unwrap_or("non-string payload");
    tracing::error!(place, thread = thread.name().unwrap_or("unnamed"), "panic: {message}");
}

/// Returns a subscriber that writes log lines to `writer`, in the configured format.
fn subscriber<W>(
    settings: &Telemetry,
    writer: W,
    store: Option<Arc<Store>>,
    exporters: Arc<Exporters>,
) -> Result<impl Subscriber + Send + Sync + use<W>, ParseError>
where
    W: for<'writer> MakeWriter<'writer> + Send + Sync + 'static,
{
    let directives = target::with_modules(&settings.log_filter);
    let filter = LogFilter::parse(&format!("{QUIET},{directives}"))?;
    let terminal = stderr().is_terminal();
    let readable = match settings.log_format {
        LogFormat::Auto => terminal,
        LogFormat::Json => false,
        LogFormat::Text => true,
    };
    let (text, json) = if readable {
        (Some(fmt::layer().with_writer(writer).with_ansi(terminal)), None)
    } else {
        // Ignored: there is no other place to report a failing log.
        let write_line: WriteLine = Box::new(move |line| drop(writer.make_writer().write_all(line)));
        (None, Some(write_line))
    };
    let recorder = Recorder::new(settings, json, store, exporters);
    Ok(Registry::default().with(recorder.and_then(text)).with(filter))
}

#[cfg(test)]
mod tests;
