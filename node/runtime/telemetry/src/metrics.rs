//! All metrics of the node, typed, in one registry, in the Prometheus text format.
//!
//! Names follow Prometheus' rules: prefix `shopnode_`, base units (seconds, bytes), `_total` on counters. Each
//! label has few values: routes are templates, never paths, and no label names a person or an order.

mod backlog;
mod backup;
mod balance;
mod cache;
mod clock;
mod commands;
mod extensions;
mod http;
mod images;
mod net;
mod raft;
mod read_model;
mod shop;
mod storage;
mod telemetry;
mod tls;
mod upstream;

use std::sync::Arc;

use ::prometheus::{
    Error, Gauge, GaugeVec, Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, IntGauge,
    IntGaugeVec, Opts, Registry, TextEncoder, core::Collector, process_collector::ProcessCollector,
};

pub use backlog::Backlog;
pub use backup::BackupMetrics;
pub use balance::{BalanceMetrics, Spilled};
pub use cache::CacheMetrics;
pub use clock::ClockMetrics;
pub use commands::{CommandMetrics, CommandOutcome};
pub use extensions::ExtensionMetrics;
pub use http::HttpMetrics;
pub use images::{ImageMetrics, ScaledOutcome};
pub use net::NetMetrics;
pub use raft::{RaftMetrics, RaftSample};
pub use read_model::{ReadModelMetrics, ReadModelSample};
pub use shop::ShopMetrics;
pub use storage::{CompactionEnd, StorageMetrics};
pub use telemetry::TelemetryMetrics;
pub use tls::TlsMetrics;
pub use upstream::UpstreamMetrics;

/// The content type of [`Metrics::render`].
pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// The metrics of a node. Cheap to clone; all clones share one registry.
#[derive(Clone, Debug)]
pub struct Metrics(Arc<Families>);

#[derive(Debug)]
pub struct Families {
    pub(super) registry: Registry,
    pub http: HttpMetrics,
    pub balance: BalanceMetrics,
    pub commands: CommandMetrics,
    pub raft: RaftMetrics,
    pub net: NetMetrics,
    pub clock: ClockMetrics,
    pub shop: ShopMetrics,
    pub storage: StorageMetrics,
    pub backup: BackupMetrics,
    pub read_model: ReadModelMetrics,
    pub telemetry: TelemetryMetrics,
    pub tls: TlsMetrics,
    pub images: ImageMetrics,
    pub extensions: ExtensionMetrics,
    pub cache: CacheMetrics,
    pub upstream: UpstreamMetrics,
}

impl std::ops::Deref for Metrics {
    type Target = Families;

    fn deref(&self) -> &Families {
        &self.0
    }
}

impl Metrics {
    /// Registers all metrics, at zero.
    ///
    /// # Errors
    /// When two metrics have the same name: a fault of this program, which a test excludes.
    pub fn new() -> Result<Metrics, Error> {
        let register = Register(Registry::new());
        let build =
            register.gauges("build_info", "Constant 1, with version and compiler.", &["version", "rust"])?;
        build.with_label_values(&[env!("CARGO_PKG_VERSION"), env!("CARGO_PKG_RUST_VERSION")]).set(1);
        register.0.register(Box::new(ProcessCollector::for_self()))?;
        Ok(Metrics(Arc::new(Families {
            http: HttpMetrics::new(&register)?,
            balance: BalanceMetrics::new(&register)?,
            commands: CommandMetrics::new(&register)?,
            raft: RaftMetrics::new(&register)?,
            net: NetMetrics::new(&register)?,
            clock: ClockMetrics::new(&register)?,
            shop: ShopMetrics::new(&register)?,
            storage: StorageMetrics::new(&register)?,
            backup: BackupMetrics::new(&register)?,
            read_model: ReadModelMetrics::new(&register)?,
            telemetry: TelemetryMetrics::new(&register)?,
            tls: TlsMetrics::new(&register)?,
            images: ImageMetrics::new(&register)?,
            extensions: ExtensionMetrics::new(&register)?,
            cache: CacheMetrics::new(&register)?,
            upstream: UpstreamMetrics::new(&register)?,
            registry: register.0,
        })))
    }

    /// Returns all metrics in the text format, version 0.0.4.
    ///
    /// # Errors
    /// When a family has no metric: a fault of this program, which a test excludes.
    pub fn render(&self) -> Result<String, Error> {
        TextEncoder::new().encode_to_string(&self.registry.gather())
    }
}

/// Buckets for requests and commands: half a millisecond to ten seconds.
pub(super) const REQUEST_SECONDS: [f64; 14] =
    [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0];
/// Buckets for apply and fsync: ten microseconds to one second.
const DISK_SECONDS: [f64; 14] =
    [0.000_01, 0.000_05, 0.000_1, 0.000_25, 0.000_5, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0];

/// Registers metrics under the common prefix.
struct Register(Registry);

impl Register {
    const PREFIX: &str = "shopnode";

    fn counter(&self, name: &str, help: &str) -> Result<IntCounter, Error> {
        self.keep(IntCounter::with_opts(Opts::new(name, help).namespace(Self::PREFIX))?)
    }

    fn counters(&self, name: &str, help: &str, labels: &[&str]) -> Result<IntCounterVec, Error> {
        self.keep(IntCounterVec::new(Opts::new(name, help).namespace(Self::PREFIX), labels)?)
    }

    fn gauge(&self, name: &str, help: &str) -> Result<IntGauge, Error> {
        self.keep(IntGauge::with_opts(Opts::new(name, help).namespace(Self::PREFIX))?)
    }

    fn seconds(&self, name: &str, help: &str) -> Result<Gauge, Error> {
        self.keep(Gauge::with_opts(Opts::new(name, help).namespace(Self::PREFIX))?)
    }

    fn gauges(&self, name: &str, help: &str, labels: &[&str]) -> Result<IntGaugeVec, Error> {
        self.keep(IntGaugeVec::new(Opts::new(name, help).namespace(Self::PREFIX), labels)?)
    }

    fn float_gauges(&self, name: &str, help: &str, labels: &[&str]) -> Result<GaugeVec, Error> {
        self.keep(GaugeVec::new(Opts::new(name, help).namespace(Self::PREFIX), labels)?)
    }

    fn histogram(&self, name: &str, help: &str, buckets: &[f64]) -> Result<Histogram, Error> {
        let options = HistogramOpts::new(name, help).namespace(Self::PREFIX).buckets(buckets.to_vec());
        self.keep(Histogram::with_opts(options)?)
    }

    fn histograms(
        &self,
        name: &str,
        help: &str,
        labels: &[&str],
        buckets: &[f64],
    ) -> Result<HistogramVec, Error> {
        let options = HistogramOpts::new(name, help).namespace(Self::PREFIX).buckets(buckets.to_vec());
        self.keep(HistogramVec::new(options, labels)?)
    }

    fn keep<C: Collector + Clone + 'static>(&self, collector: C) -> Result<C, Error> {
        self.0.register(Box::new(collector.clone()))?;
        Ok(collector)
    }
}

#[cfg(test)]
mod tests;
