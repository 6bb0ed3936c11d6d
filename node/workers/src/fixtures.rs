//! Orders, products and a log that tests of several workers share.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use std::io::{self, Write};
use std::sync::{Arc, LazyLock, Mutex};

use shop::catalog::{Backorder, Content, Status as ProductStatus, VariantContent};
use shop::order::{LineRequest, Personal, PlaceOrder, Wanted};
use shop::payment::{Choice, Provider};
use shop::user::Address;
use shop::{Currency, Money, Private};
use shopnode_auth::GuestTokens;
use shopnode_base::config::{Config, Workers};
use shopnode_cluster::peers::Condition;
use shopnode_cluster::testing::Cluster;
use shopnode_telemetry::Metrics;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use tracing::Dispatch;
use tracing::level_filters::LevelFilter;
use tracing::subscriber::DefaultGuard;

use crate::WorkerContext;
use crate::payments::{FindConnected, Payments, ReturnUrls};
use crate::supervisor::Supervisor;

/// Starts the payment worker of a cluster's first node, without a card processor.
pub fn connected_payments(
    cluster: &Cluster,
    guests: GuestTokens,
    clients: FindConnected,
) -> AbortOnDropHandle<()> {
    let replica = cluster.replica(1);
    replica.peers.set_condition(|| Condition { works: true, unready: Vec::new(), ..Condition::starting() });
    let settings = Workers { interval_ms: 100, ..Config::default().workers };
    let context = WorkerContext::new(replica.clone(), cluster.clock(1), Metrics::new().unwrap(), settings);
    let applied = replica.host.applied();
    let present = replica.peers.watch();
    let supervisor = Supervisor { context, node: 1, applied, present, stop: CancellationToken::new() };
    let urls = ReturnUrls { public_base: "http://127.0.0.1".into(), has_upstream: false, guests };
    AbortOnDropHandle::new(tokio::spawn(supervisor.run(Box::new(Payments::new(
        Arc::new(|_| None),
        clients,
        urls,
    )))))
}

/// An order of one unit of `TEA-1`, paid by card at the sandbox.
pub fn order_by_card() -> PlaceOrder {
    let line = LineRequest {
        sku: "TEA-1".parse().unwrap(),
        quantity: 1,
        recipient: None,
        fields: Default::default(),
    };
    PlaceOrder {
        wanted: Wanted::Lines { currency: Currency::EUR, lines: vec![line] },
        owner: None,
        customer: None,
        personal: Private(Personal {
            recipients: Default::default(),
            pickup_point: None,
            fields: None,
            email: "ada@example.com".into(),
            shipping_address: None,
            billing_address: None,
            details: Default::default(),
            internal: Default::default(),
            phone: None,
        }),
        expected_total: None,
        payment: Some(Choice { provider: Provider::Sandbox, method: "card_ok".into(), capture: None }),
        checkout: Default::default(),
    }
}

/// A product whose price is zero.
pub fn free_sample() -> Content {
    Content {
        title: "Sample".into(),
        slug: "sample".parse().unwrap(),
        description: String::new(),
        status: ProductStatus::Published,
        category: None,
        category_title: None,
        vendor: None,
        tags: Vec::new(),
        options: vec!["size".into()],
        variants: vec![VariantContent {
            sku: "sample-1".parse().unwrap(),
            options: vec!["5 g".into()],
            prices: vec![Money::new(0, Currency::EUR)],
            backorder: Backorder::Refuse,
            details: Default::default(),
        }],
        images: Vec::new(),
        details: Default::default(),
    }
}

/// An order of one sample. It is open at once, because nothing has to be paid.
pub fn order_of_sample(phone: Option<&str>) -> PlaceOrder {
    let address = Address {
        name: "Ada".into(),
        line1: "1 Main St".into(),
        line2: None,
        city: "Berlin".into(),
        region: None,
        postal_code: Some("10115".into()),
        country: "DE".into(),
        phone: phone.map(str::to_owned),
        company: None,
        district: None,
    };
    let line = LineRequest {
        sku: "sample-1".parse().unwrap(),
        quantity: 1,
        recipient: None,
        fields: Default::default(),
    };
    PlaceOrder {
        wanted: Wanted::Lines { currency: Currency::EUR, lines: vec![line] },
        owner: None,
        customer: None,
        personal: Private(Personal {
            recipients: Default::default(),
            pickup_point: None,
            fields: None,
            email: "ada@example.com".into(),
            shipping_address: Some(address),
            billing_address: None,
            details: Default::default(),
            internal: Default::default(),
            phone: None,
        }),
        expected_total: None,
        payment: None,
        checkout: Default::default(),
    }
}

/// Captures the log lines of this thread. They have no timestamps, whose digits could match a code that a test looks for.
#[derive(Clone, Default)]
pub struct Log(Arc<Mutex<Vec<u8>>>);

impl Log {
    /// Captures until the guard is dropped.
    pub fn begin() -> (Log, DefaultGuard) {
        // With a single subscriber, tracing asks the first thread that reaches a line whether it is wanted, and
        // keeps a "no" for all threads. A second subscriber prevents that.
        static ANOTHER: LazyLock<Dispatch> = LazyLock::new(|| {
            Dispatch::new(
                tracing_subscriber::fmt().with_max_level(LevelFilter::INFO).with_writer(io::sink).finish(),
            )
        });
        LazyLock::force(&ANOTHER);
        let log = Log::default();
        let writer = log.clone();
        let lines = tracing_subscriber::fmt()
            .with_ansi(false)
            .without_time()
            .with_max_level(LevelFilter::INFO)
            .with_writer(move || writer.clone())
            .finish();
        (log, tracing::subscriber::set_default(lines))
    }

    pub fn text(&self) -> String {
        String::from_utf8(self.0.lock().unwrap().clone()).unwrap()
    }

    /// Returns how many lines contain `part`.
    pub fn count(&self, part: &str) -> usize {
        self.text().lines().filter(|line| line.contains(part)).count()
    }
}

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
