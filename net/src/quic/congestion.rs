//! Congestion control: quinn's CUBIC (RFC 9438), with another rule for what counts as congestion.
//!
//! CUBIC takes every lost packet for congestion, and nothing else. So a long link with a little random loss stays
//! nearly idle, and a link with a long queue is filled until heartbeats take seconds. Here a growing delay counts
//! too, and rare loss without such a delay does not. `net/README.md` compares this with quinn's controllers.

use std::{
    any::Any,
    sync::Arc,
    time::{Duration, Instant},
};

use quinn::congestion::{Controller, ControllerFactory, CubicConfig};
use quinn_proto::RttEstimator;

/// A loss is congestion if packets wait this long in queues.
const SHORT_QUEUE: Duration = Duration::from_millis(25);
/// A queue of this length is congestion even without a loss.
const LONG_QUEUE: Duration = Duration::from_millis(50);

/// Loss above this share is congestion even without a queue, for example at a rate limiter.
const MAX_LOSS_PERCENT: u64 = 5;
/// The share is measured over about this many bytes.
const LOSS_SAMPLE_BYTES: u64 = 512 << 10;

/// Below this round trip CUBIC recovers from a loss at once, and queues are too short to measure.
const LOCAL: Duration = Duration::from_millis(5);

/// The shortest round trip is forgotten after one or two such periods, because routes change.
const ROUTE_PERIOD: Duration = Duration::from_secs(30);

/// Other traffic may keep a queue long. Orders and heartbeats must still get through.
const MIN_WINDOW: u64 = 16 << 10;

pub(super) struct Factory;

impl ControllerFactory for Factory {
    fn build(self: Arc<Self>, now: Instant, mtu: u16) -> Box<dyn Controller> {
        let cubic = Arc::new(CubicConfig::default()).build(now, mtu);
        Box::new(DelayAwareCubic { cubic, delays: Delays::new(now), losses: Losses::default() })
    }
}

struct DelayAwareCubic {
    cubic: Box<dyn Controller>,
    delays: Delays,
    losses: Losses,
}

impl Controller for DelayAwareCubic {
    fn on_ack(&mut self, now: Instant, sent: Instant, bytes: u64, app_limited: bool, rtt: &RttEstimator) {
        self.losses.record(bytes, 0);
        self.delays.record(now, sent);
        // A connection that has little to send is not the cause of a queue.
        if self.delays.queue() >= LONG_QUEUE && !app_limited {
            self.cubic.on_congestion_event(now, sent, false, 0);
        } else {
            self.cubic.on_ack(now, sent, bytes, app_limited, rtt);
        }
    }

    fn on_congestion_event(&mut self, now: Instant, sent: Instant, is_persistent: bool, lost_bytes: u64) {
        // Without lost bytes, a router has reported congestion (ECN).
        let may_be_random = lost_bytes > 0
            && !is_persistent
            && self.delays.shortest() >= LOCAL
            && self.delays.queue() < SHORT_QUEUE;
        if may_be_random {
            self.losses.record(0, lost_bytes);
        }
        if !(may_be_random && self.losses.are_rare()) {
            self.cubic.on_congestion_event(now, sent, is_persistent, lost_bytes);
        }
    }

    fn on_mtu_update(&mut self, mtu: u16) {
        self.cubic.on_mtu_update(mtu);
    }

    fn window(&self) -> u64 {
        self.cubic.window().max(MIN_WINDOW)
    }

    fn clone_box(&self) -> Box<dyn Controller> {
        Box::new(DelayAwareCubic { cubic: self.cubic.clone_box(), ..*self })
    }

    fn initial_window(&self) -> u64 {
        self.cubic.initial_window().max(MIN_WINDOW)
    }

    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

/// Measures how long packets wait in queues. Only minimums count, because a busy peer answers some packets late.
#[derive(Clone, Copy)]
struct Delays {
    route: RecentMinimum,
    current: RecentMinimum,
}

impl Delays {
    fn new(now: Instant) -> Delays {
        let unknown = RecentMinimum { since: now, periods: [Duration::MAX; 2] };
        Delays { route: unknown, current: unknown }
    }

    fn record(&mut self, now: Instant, sent: Instant) {
        let round_trip = now.saturating_duration_since(sent);
        self.route.record(now, round_trip, ROUTE_PERIOD);
        self.current.record(now, round_trip, round_trip / 4);
    }

    fn shortest(&self) -> Duration {
        self.route.get()
    }

    fn queue(&self) -> Duration {
        self.current.get().saturating_sub(self.shortest())
    }
}

/// The minimum of the current period and the one before it.
#[derive(Clone, Copy)]
struct RecentMinimum {
    since: Instant,
    periods: [Duration; 2],
}

impl RecentMinimum {
    fn record(&mut self, now: Instant, sample: Duration, period: Duration) {
        if now >= self.since + period {
            *self = RecentMinimum { since: now, periods: [sample, self.periods[0]] };
        }
        self.periods[0] = self.periods[0].min(sample);
    }

    fn get(&self) -> Duration {
        self.periods[0].min(self.periods[1])
    }
}

/// Counts the bytes that were recently delivered, and those that were lost without a queue.
#[derive(Clone, Copy, Default)]
struct Losses {
    total: u64,
    lost: u64,
}

impl Losses {
    fn record(&mut self, delivered: u64, lost: u64) {
        if self.total >= 2 * LOSS_SAMPLE_BYTES {
            self.total /= 2;
            self.lost /= 2;
        }
        self.total += delivered + lost;
        self.lost += lost;
    }

    fn are_rare(&self) -> bool {
        self.lost * 100 <= self.total.max(LOSS_SAMPLE_BYTES) * MAX_LOSS_PERCENT
    }
}
