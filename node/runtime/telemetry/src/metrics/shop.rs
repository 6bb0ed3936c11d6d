//! The shop's own figures: waiting work, stock holds, and payments.

use prometheus::{Error, IntCounter, IntCounterVec, IntGauge, IntGaugeVec};

use super::Register;
use crate::metrics::Backlog;

#[derive(Debug)]
pub struct ShopMetrics {
    queue_lag: IntGaugeVec,
    group_lag: IntGaugeVec,
    webhook_lag: IntGaugeVec,
    pub mirror_lag: IntGauge,
    payments_due: IntGauge,
    holds: IntGaugeVec,
    payments: IntGaugeVec,
    effects: IntCounterVec,
    effects_held_back: IntGaugeVec,
    effects_running: IntGaugeVec,
    effects_waiting: IntGaugeVec,
    consumers_lost: IntCounter,
    refunds_failed: IntCounter,
    refund_failed_orders: IntGauge,
    pub tax_fallbacks: IntCounter,
    pub tax_estimates: IntCounter,
    pub advice_skipped: IntCounter,
}

impl ShopMetrics {
    pub(super) fn new(register: &Register) -> Result<ShopMetrics, Error> {
        Ok(ShopMetrics {
            queue_lag: register.gauges(
                "queue_lag_events",
                "Events that a worker has not read yet. Only the node that runs the worker exports this \
                 series.",
                &["group"],
            )?,
            group_lag: register.gauges(
                "consumer_group_lag_events",
                "Events that a consumer group has not finished, in its slowest partition.",
                &["group"],
            )?,
            webhook_lag: register.gauges(
                "webhook_lag_seconds",
                "The age of the oldest event that an enabled webhook endpoint has not accepted.",
                &["endpoint"],
            )?,
            mirror_lag: register.gauge(
                "mirror_lag_seconds",
                "The time since the copy in PostgreSQL last had every change; 0 on nodes that do not write it.",
            )?,
            payments_due: register.gauge(
                "payment_orders_due",
                "Orders with pending work at a payment provider; counted up to 10,000.",
            )?,
            holds: register.gauges(
                "stock_holds",
                "Orders that hold stock until they are paid or expire; counted up to 5,000.",
                &["state"],
            )?,
            payments: register.gauges(
                "payment_attempts",
                "Payment attempts that are not final, by state; each list is counted up to 5,000, the oldest first.",
                &["state"],
            )?,
            effects: register.counters(
                "effects_total",
                "Calls to external services, by kind and result.",
                &["kind", "result"],
            )?,
            effects_held_back: register.gauges(
                "effects_held_back",
                "1 while an external service is unavailable and all messages for it are queued. Only the \
                 node that runs the worker exports this series.",
                &["kind"],
            )?,
            effects_running: register.gauges(
                "effects_running",
                "Payments or messages for which this node is calling an external service.",
                &["kind"],
            )?,
            effects_waiting: register.gauges(
                "effects_waiting",
                "Payments or messages that wait on this node until an external service takes more calls.",
                &["kind"],
            )?,
            tax_fallbacks: register.counter(
                "tax_fallbacks_total",
                "Requests for orders that were taxed at the shop's own rates, because Stripe Tax did not respond.",
            )?,
            tax_estimates: register.counter(
                "tax_estimates_total",
                "Calls to Stripe Tax and VIES that quotes skipped, because their budget was used up.",
            )?,
            advice_skipped: register.counter(
                "advice_skipped_total",
                "Quotes that did not ask extensions for advice, because their budget was used up.",
            )?,
            consumers_lost: register.counter(
                "consumers_lost_total",
                "Timed-out consumer group members that this node removed as the leader.",
            )?,
            refunds_failed: register.counter(
                "refunds_failed_total",
                "Failed refunds, whose money the shop still has. The node that reads new events counts them.",
            )?,
            refund_failed_orders: register.gauge(
                "refund_failed_orders",
                "Orders whose refund failed and was not retried, so the shop still has the money; counted \
                 up to 5,000.",
            )?,
        })
    }

    pub fn queue_lag(&self, worker: &str, events: u64) {
        self.queue_lag.with_label_values(&[worker]).set(events as i64);
    }

    /// Removes the lag of a worker whose work another node now does.
    pub fn forget_queue_lag(&self, worker: &str) {
        // An error means that there is no such series.
        self.queue_lag.remove_label_values(&[worker]).ok();
    }

    /// Shows the due payments and the lag of consumer groups and webhook endpoints. Removes those that no longer exist.
    pub fn sample_queues(&self, backlog: &Backlog) {
        self.group_lag.reset();
        for (group, events) in &backlog.group_lag {
            self.group_lag.with_label_values(&[group]).set(*events as i64);
        }
        self.webhook_lag.reset();
        for (endpoint, seconds) in &backlog.webhook_lag_seconds {
            self.webhook_lag.with_label_values(&[endpoint]).set(*seconds as i64);
        }
        self.payments_due.set(backlog.payments_due as i64);
    }

    /// Shows all figures counted in the state.
    pub fn sample(&self, backlog: &Backlog) {
        self.sample_queues(backlog);
        for (state, count) in &backlog.payments {
            self.payments.with_label_values(&[state]).set(*count as i64);
        }
        self.refund_failed_orders.set(backlog.refunds_failed as i64);
        self.holds.with_label_values(&["active"]).set(backlog.active_holds as i64);
    }

    /// Counts a member of a consumer group that was silent for too long.
    pub fn consumer_lost(&self) {
        self.consumers_lost.inc();
    }

    /// Counts a refund that has failed.
    pub fn refund_failed(&self) {
        self.refunds_failed.inc();
    }

    /// Counts one call, such as `("payment.create", "ok")` or `("mail", "timeout")`.
    pub fn effect(&self, kind: &'static str, result: &'static str) {
        self.effects.with_label_values(&[kind, result]).inc();
    }

    /// Shows how many jobs of a kind run and wait, such as `payment`.
    pub fn pipeline(&self, kind: &str, running: usize, waiting: usize) {
        self.effects_running.with_label_values(&[kind]).set(running as i64);
        self.effects_waiting.with_label_values(&[kind]).set(waiting as i64);
    }

    /// Shows whether all messages of a kind wait, such as `mail`.
    pub fn hold_back(&self, kind: &'static str, is_held_back: bool) {
        self.effects_held_back.with_label_values(&[kind]).set(i64::from(is_held_back));
    }

    /// Removes the figure of a kind whose work another node now does.
    pub fn forget_held_back(&self, kind: &'static str) {
        // An error means that there is no such series.
        self.effects_held_back.remove_label_values(&[kind]).ok();
    }
}
