//! Adapts the concurrency limit to read latency, so that a node serves what it can handle and rejects
//! the rest quickly.
//!
//! When guests read the catalogue, the response comes from this node's memory or disk. Such reads take longer only if
//! requests wait for each other. Every [`WINDOW`] the node compares their 90th percentile with the one that it had with
//! few requests in flight. If reads are slow, the limit falls towards the number at which they were not, else it rises. Reads
//! that are quick enough for people never lower it, however slow the node is compared with itself.
//! This is the gradient of Envoy's adaptive concurrency
//! (<https://www.envoyproxy.io/docs/envoy/latest/configuration/http/http_filters/adaptive_concurrency_filter>), without
//! its pauses for measuring: with few requests in flight, every window is a measurement.
//!
//! A read never waits once it runs. Without more, reads would wait unseen in the runtime's queue, ahead of orders. So
//! guests [wait for a turn](Load::wait_for_turn), where they are counted and timed.
//!
//! A refusal costs CPU time, too. So the more guests are refused, the [later](Load::retry_after) they should return.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use axum::extract::Request;
use shopnode_telemetry::Metrics;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::limits::MAX_CONCURRENT_REQUESTS;
use super::rate_limit::RouteClass;
use super::route::{CONSISTENCY, MIN_INDEX};
use crate::handler::cookies::{self, cookie};
use crate::visit::is_form;

/// The reads whose time is measured. Images and pages take longer by themselves.
const MEASURED: &str = "/store/v1/products";
/// No limit falls below this. With so few requests in flight, a slow read is not slow because of the others: many of them only
/// wait, for a majority, for a disk, or for their turn to check a password or to scale an image.
const LEAST: usize = 64;
/// The places that only orders and payments get.
const KEPT_FOR_ORDERS: usize = 64;
/// The most requests of guests that stand in the runtime's queue.
const TURNS: usize = 16;
/// The time between the returns of two refused guests: 200 a second.
const RETURNS_APART_MS: u64 = 5;
/// The longest time that a refused guest is asked to wait.
const LONGEST_WAIT_MS: u64 = 10_000;
/// The shortest time between two changes of the limit.
const WINDOW: Duration = Duration::from_millis(100);
/// A limit is dropped if no window has ended for this long, because there are too few reads to confirm it.
const OLD: Duration = Duration::from_secs(10);
/// The fewest reads that say something about a window. With fewer, it goes on.
const MIN_READS: usize = 20;
/// The most reads of a window that are compared.
const MAX_READS: usize = 512;
/// The windows with few requests in flight that are remembered.
const CALM_WINDOWS: usize = 60;
/// Reads that take no longer are no overload. On a small machine other work alone can make them take several times as long as
/// on an idle one.
const QUICK_US: u32 = 50_000;

/// How much a request matters under load. The first ones are refused first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Importance {
    /// A guest looks at the catalogue or a page, or somebody runs an SQL query.
    Browsing,
    /// All other requests, such as carts, accounts and staff.
    Shopping,
    /// Orders, payments, and webhooks of payment providers.
    Paying,
}

impl Importance {
    /// Returns the importance by what is known before any other step.
    pub fn of(request: &Request) -> Self {
        let path = request.uri().path();
        let headers = request.headers();
        let is_guest = !super::proxy_credentials::has_own(headers)
            && [cookies::SESSION, cookies::STAFF].iter().all(|name| cookie(headers, name).is_none());
        let is_at_checkout = ["/store/v1/carts", "/store/v1/orders", "/store/v1/quotes"]
            .iter()
            .any(|start| path.starts_with(start));
        let is_buyers_page = || is_form(path) && cookie(headers, cookies::CART).is_some();
        let is_order_form = || is_form(path) && (path.ends_with("/checkout") || path.ends_with("/pay"));
        match RouteClass::of(request.method(), path) {
            RouteClass::Order | RouteClass::Hook => Self::Paying,
            RouteClass::Write if is_order_form() => Self::Paying,
            RouteClass::Read | RouteClass::Asset if is_guest && !is_at_checkout && !is_buyers_page() => {
                Self::Browsing
            }
            RouteClass::Admin if path == "/admin/v1/sql" => Self::Browsing,
            _ => Self::Shopping,
        }
    }

    fn share_of(self, limit: usize) -> usize {
        match self {
            Self::Browsing => (limit - limit / 4).max(LEAST),
            Self::Shopping => limit.min(MAX_CONCURRENT_REQUESTS - KEPT_FOR_ORDERS),
            Self::Paying => MAX_CONCURRENT_REQUESTS,
        }
    }

    /// Returns the name in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Browsing => "browsing",
            Self::Shopping => "shopping",
            Self::Paying => "paying",
        }
    }
}

/// Returns whether the time of a request says how loaded this node is. A request that asks for a fresher state waits for other
/// nodes.
pub fn is_measured(request: &Request, importance: Importance) -> bool {
    let headers = request.headers();
    importance == Importance::Browsing
        && request.uri().path().starts_with(MEASURED)
        && !headers.contains_key(CONSISTENCY)
        && !headers.contains_key(MIN_INDEX)
}

/// The current limit, and the measurements that it follows.
pub struct Load {
    /// For the requests besides orders and payments.
    limit: AtomicUsize,
    turns: Semaphore,
    paying: Semaphore,
    /// The second of the last refusal.
    refused_s: AtomicU64,
    /// When the guest who was refused last should return, in milliseconds since `began`.
    last_return_ms: AtomicU64,
    began: Instant,
    measured: Mutex<Measured>,
    metrics: Metrics,
}

struct Measured {
    window_began: Instant,
    /// The times of the window's reads, in microseconds.
    reads_us: Vec<u32>,
    /// The peak number of requests that were in flight in the window.
    peak: usize,
    /// The 90th percentiles of the last windows with few requests in flight.
    calm_us: VecDeque<u32>,
}

impl Load {
    pub fn new(metrics: Metrics) -> Self {
        metrics.http.limit.set(MAX_CONCURRENT_REQUESTS as i64);
        let measured = Measured {
            window_began: Instant::now(),
            reads_us: Vec::new(),
            peak: 0,
            calm_us: VecDeque::new(),
        };
        let turns = Semaphore::new(TURNS);
        let paying = Semaphore::new(MAX_CONCURRENT_REQUESTS);
        Self {
            limit: AtomicUsize::new(MAX_CONCURRENT_REQUESTS),
            turns,
            paying,
            refused_s: AtomicU64::new(0),
            last_return_ms: AtomicU64::new(0),
            began: Instant::now(),
            measured: Mutex::new(measured),
            metrics,
        }
    }

    /// Lets a guest wait behind the other guests, and then behind all work that is ready. An order does not wait; it
    /// counts as one until the result is dropped.
    pub async fn wait_for_turn(&self, importance: Importance) -> Option<SemaphorePermit<'_>> {
        if importance == Importance::Browsing {
            let _turn = self.turns.acquire().await;
            tokio::task::yield_now().await;
        }
        (importance == Importance::Paying).then(|| self.paying.try_acquire().ok())?
    }

    /// Returns whether a refusal is the first of its second. A log line for each would add to the load.
    pub fn logs_refusal(&self, now_ms: u64) -> bool {
        self.refused_s.swap(now_ms / 1_000, Ordering::Relaxed) != now_ms / 1_000
    }

    /// Returns the seconds after which a refused client should return. A guest gets the next free place behind those who
    /// were refused before.
    pub fn retry_after(&self, importance: Importance, now: Instant) -> u64 {
        if importance != Importance::Browsing {
            return 1;
        }
        let now_ms = now.saturating_duration_since(self.began).as_millis() as u64;
        let behind = |last_ms: u64| (last_ms.max(now_ms) + RETURNS_APART_MS).min(now_ms + LONGEST_WAIT_MS);
        let last_ms = self.last_return_ms.update(Ordering::Relaxed, Ordering::Relaxed, behind);
        (behind(last_ms) - now_ms).div_ceil(1_000)
    }

    /// Returns how many of the requests in flight are no orders. Many orders alone must not close carts and the console.
    fn besides_orders(&self, in_flight: usize) -> usize {
        in_flight.saturating_sub(MAX_CONCURRENT_REQUESTS - self.paying.available_permits())
    }

    /// Returns whether a request may be served. `in_flight` counts it, too.
    pub fn admits(&self, importance: Importance, in_flight: usize, now: Instant) -> bool {
        if in_flight > importance.share_of(MAX_CONCURRENT_REQUESTS) {
            return false;
        }
        let in_flight = self.besides_orders(in_flight);
        if in_flight <= self.room(importance) {
            return true;
        }
        self.give_up_old_limit(now);
        in_flight <= self.room(importance)
    }

    fn give_up_old_limit(&self, now: Instant) {
        let Ok(mut measured) = self.measured.try_lock() else { return };
        if now.saturating_duration_since(measured.window_began) >= OLD {
            measured.reads_us.clear();
            measured.peak = 0;
            measured.window_began = now;
            self.set_limit(MAX_CONCURRENT_REQUESTS);
        }
    }

    fn set_limit(&self, limit: usize) {
        self.limit.store(limit, Ordering::Relaxed);
        self.metrics.http.limit.set(limit as i64);
    }

    /// Returns how many requests of this importance may be in flight.
    fn room(&self, importance: Importance) -> usize {
        importance.share_of(self.limit.load(Ordering::Relaxed))
    }

    /// Notes that a [measured](is_measured) read has succeeded, and how many requests were in flight.
    pub fn note(&self, took: Duration, in_flight: usize, now: Instant) {
        // A read that meets another one here is left out. The others say enough.
        let Ok(mut measured) = self.measured.try_lock() else { return };
        measured.peak = measured.peak.max(self.besides_orders(in_flight));
        if measured.reads_us.len() < MAX_READS {
            measured.reads_us.push(took.as_micros().try_into().unwrap_or(u32::MAX));
        }
        let is_over = now.saturating_duration_since(measured.window_began) >= WINDOW;
        if is_over && measured.reads_us.len() >= MIN_READS {
            let limit = measured.end_window(self.limit.load(Ordering::Relaxed), now);
            self.set_limit(limit);
        }
    }
}

impl Measured {
    /// Returns the new limit, and begins the next window.
    fn end_window(&mut self, limit: usize, now: Instant) -> usize {
        let place = self.reads_us.len() * 9 / 10;
        let (_, slowest, _) = self.reads_us.select_nth_unstable(place);
        let slowest_us = *slowest;
        let peak = self.peak;
        self.reads_us.clear();
        self.peak = 0;
        self.window_began = now;
        let is_calm = peak <= LEAST;
        if is_calm {
            if self.calm_us.len() == CALM_WINDOWS {
                self.calm_us.pop_front();
            }
            self.calm_us.push_back(slowest_us);
        }
        let calm_us = self.calm_us.iter().min().copied().unwrap_or(0);
        let fair_us = calm_us.saturating_add(calm_us / 2).max(QUICK_US);
        let next = if is_calm || slowest_us <= fair_us {
            limit + limit.isqrt()
        } else {
            // A limit that nobody reaches would have to fall for long before it has an effect.
            let from = limit.min(peak);
            let per_mille = (u64::from(fair_us) * 1_000 / u64::from(slowest_us)).max(500) as usize;
            from * per_mille / 1_000 + from.isqrt()
        };
        next.clamp(LEAST, MAX_CONCURRENT_REQUESTS)
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use axum::body::Body;
    use axum::extract::Request;
    use shopnode_telemetry::Metrics;

    use super::{Importance, LEAST, Load, MAX_CONCURRENT_REQUESTS, OLD, WINDOW, is_measured};

    /// A node that answers two reads a millisecond, however many are in flight. Time passes only here.
    struct Node {
        load: Load,
        now: Instant,
    }

    impl Node {
        fn new() -> Self {
            Self { load: Load::new(Metrics::new().unwrap()), now: Instant::now() }
        }

        /// Simulates clients that read without a pause.
        fn serve(&mut self, clients: usize, windows: usize) {
            for _ in 0..windows {
                let in_flight = clients.min(self.limit());
                self.pass(in_flight, Duration::from_micros(in_flight as u64 * 500));
            }
        }

        fn pass(&mut self, in_flight: usize, took: Duration) {
            self.now += WINDOW;
            (0..50).for_each(|_| self.load.note(took, in_flight, self.now));
        }

        fn limit(&self) -> usize {
            self.load.room(Importance::Shopping)
        }
    }

    #[test]
    fn a_queue_lowers_the_limit_and_its_end_lifts_it() {
        let mut node = Node::new();
        let highest = node.limit();
        node.serve(4, 10);
        assert_eq!(node.limit(), highest);
        node.serve(400, 200);
        assert!((LEAST..128).contains(&node.limit()), "{}", node.limit());
        assert!(node.load.room(Importance::Browsing) < node.limit());
        assert_eq!(node.load.room(Importance::Paying), MAX_CONCURRENT_REQUESTS);
        node.serve(4, 200);
        assert_eq!(node.limit(), highest);
    }

    #[tokio::test]
    async fn orders_in_flight_leave_a_low_limit_to_the_others() {
        let mut node = Node::new();
        node.serve(400, 200);
        let _orders =
            futures::future::join_all((0..900).map(|_| node.load.wait_for_turn(Importance::Paying))).await;
        assert!(node.load.admits(Importance::Shopping, 901, node.now));
        assert!(!node.load.admits(Importance::Shopping, 961, node.now));
        assert!(!node.load.admits(Importance::Browsing, 901, node.now));
    }

    #[test]
    fn the_more_guests_are_refused_the_later_they_should_return() {
        let Node { load, now } = Node::new();
        let waits: Vec<u64> = (0..3_000).map(|_| load.retry_after(Importance::Browsing, now)).collect();
        assert_eq!([waits[0], waits[199], waits[200], waits[999], waits[2_999]], [1, 1, 2, 5, 10]);
        assert_eq!([Importance::Shopping, Importance::Paying].map(|it| load.retry_after(it, now)), [1, 1]);
        assert_eq!(load.retry_after(Importance::Browsing, now + Duration::from_secs(10)), 1);
    }

    #[test]
    fn an_overload_from_the_first_moment_is_noticed() {
        let mut node = Node::new();
        node.serve(400, 200);
        assert!((LEAST..128).contains(&node.limit()), "{}", node.limit());
    }

    #[test]
    fn a_busy_machine_refuses_nobody_while_reads_are_quick() {
        let mut node = Node::new();
        let highest = node.limit();
        node.serve(4, 100);
        // Many people sign in. Their passwords use all CPUs, and most of them wait.
        (0..100).for_each(|_| node.pass(200, Duration::from_millis(40)));
        assert_eq!(node.limit(), highest);
        // Even if reads are slow, some guests may look around.
        (0..100).for_each(|_| node.pass(200, Duration::from_secs(1)));
        assert_eq!(node.load.room(Importance::Browsing), LEAST);
    }

    #[test]
    fn reads_that_wait_for_other_nodes_say_nothing_of_this_one() {
        let check = |path: &str, field: Option<&str>, expect| {
            let request = Request::builder().uri(path);
            let request = match field {
                Some(name) => request.header(name, "7"),
                None => request,
            };
            let request = request.body(Body::empty()).unwrap();
            assert_eq!(is_measured(&request, Importance::of(&request)), expect, "{path} {field:?}");
        };
        check("/store/v1/products/tea", None, true);
        check("/store/v1/products/tea", Some("shopnode-min-index"), false);
        check("/store/v1/products/tea", Some("consistency"), false);
        check("/store/v1/products/tea", Some("authorization"), false);
        check("/store/v1/images/tea", None, false);
    }

    #[test]
    fn a_limit_is_given_up_when_nobody_reads_any_more() {
        let mut node = Node::new();
        node.serve(400, 200);
        let admits = |now| node.load.admits(Importance::Shopping, 200, now);
        assert!(!admits(node.now + OLD / 2));
        assert!(admits(node.now + OLD));
    }

    #[test]
    fn reads_that_are_slow_by_themselves_refuse_nobody() {
        let mut node = Node::new();
        let highest = node.limit();
        for _ in 0..100 {
            node.pass(LEAST, Duration::from_secs(1));
        }
        assert_eq!(node.limit(), highest);
        // The node has become slower permanently. It measures that at the lowest limit, and gets out of it again.
        let mut node = Node::new();
        node.serve(4, 100);
        for _ in 0..400 {
            let in_flight = node.limit().min(200);
            node.pass(in_flight, Duration::from_millis(300));
        }
        assert_eq!(node.limit(), highest);
    }

    #[test]
    fn orders_matter_most_and_guests_who_look_around_least() {
        let check = |line: &str, field: Option<(&str, &str)>, expect| {
            let (method, path) = line.split_once(' ').unwrap();
            let mut request = Request::builder().method(method).uri(path);
            if let Some((name, value)) = field {
                request = request.header(name, value);
            }
            assert_eq!(Importance::of(&request.body(Body::empty()).unwrap()), expect, "{line}");
        };
        check("GET /store/v1/products", None, Importance::Browsing);
        check("GET /store/v1/products", Some(("authorization", "Bearer x")), Importance::Shopping);
        check("GET /store/v1/products", Some(("cookie", "__Host-shop=x")), Importance::Shopping);
        check("POST /de/checkout", None, Importance::Paying);
        check("GET /checkout", None, Importance::Browsing);
        check("GET /checkout", Some(("cookie", "__Host-shop-cart=x")), Importance::Shopping);
        check("POST /cart/add", None, Importance::Shopping);
        check("GET /console", Some(("cookie", "__Host-staff=x")), Importance::Shopping);
        check("GET /store/v1/carts/car_1", None, Importance::Shopping);
        check("POST /store/v1/carts", None, Importance::Shopping);
        check("GET /admin/v1/orders", None, Importance::Shopping);
        check("POST /admin/v1/sql", Some(("authorization", "Bearer x")), Importance::Browsing);
        check("POST /store/v1/orders", None, Importance::Paying);
        check("POST /store/v1/carts/car_1/place", None, Importance::Paying);
        check("POST /hooks/stripe", None, Importance::Paying);
    }
}
