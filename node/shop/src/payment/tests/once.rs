//! Tests that an order is charged once and refunded once, both in bounded time, however the provider handles
//! calls.
//!
//! The provider here remembers keys as Stripe does (<https://docs.stripe.com/api/idempotent_requests>). It
//! repeats its first response under a key for ever, even an error, which may have come before, during or
//! after the execution. A failed call may still be executed later
//! (<https://docs.stripe.com/error-low-level#server-errors>). A payment is first created, then confirmed,
//! which charges it once. The worker confirms a payment that a look-up finds unconfirmed.

use std::collections::{BTreeMap, VecDeque};

use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, prop_oneof};

use crate::actor::Caller;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::order::testing::{Desk, card, fence, lines, refund_report};
use crate::order::{CancelOrder, ExpireOrder, Status};
use crate::payment::{
    ABSENT_CERTAIN_MILLIS, Call, CaptureMode, MarkSending, PaymentStatus, RefundStatus, ReportAbsent,
    ReportKeptError, ReportNoAnswer, ReportRefused, RequestCapture, Source, Step, is_wanted, next_step,
};
use crate::time::Timestamp;
use crate::version::VERSIONS;

const TOTAL: i64 = 1998;
/// Longer than a payment that fails under each of its keys, plus its hold. Also longer than a refund with as
/// many faults as a test has.
const MAX_MILLIS: u64 = 3 * 60 * 60 * 1_000;

/// A fault in handling a call.
#[derive(Debug, Clone, Copy)]
enum Fault {
    Nothing,
    /// The provider stores an error and executes nothing.
    ErrorBefore,
    /// The provider executes the call and stores an error.
    ErrorAfter,
    /// The provider stores an error, and executes the call this many milliseconds later. It creates a payment
    /// at once, and confirms it a hundred times later.
    ErrorMeanwhile(u64),
    /// The connection breaks before the provider executes anything.
    Lost,
    /// The provider executes the call, and the response is lost.
    AnswerLost,
    /// The card is declined.
    Declined,
}

fn fault() -> impl Strategy<Value = Fault> {
    prop_oneof![
        2 => Just(Fault::Nothing),
        3 => Just(Fault::ErrorBefore),
        2 => Just(Fault::ErrorAfter),
        2 => (1..ABSENT_CERTAIN_MILLIS).prop_map(Fault::ErrorMeanwhile),
        1 => Just(Fault::Lost),
        1 => Just(Fault::AnswerLost),
        1 => Just(Fault::Declined),
    ]
}

/// A payment at the provider. It requires an action until it is confirmed.
#[derive(Debug, Clone, Copy)]
struct Object {
    status: PaymentStatus,
    capture: CaptureMode,
    /// How often the payment was charged.
    taken: u32,
}

impl Object {
    /// Confirms the payment, which charges it. Returns whether that succeeded.
    fn confirm(&mut self, declined: bool) -> bool {
        let asked = self.status == PaymentStatus::RequiresAction;
        if asked {
            self.status = match self.capture {
                _ if declined => PaymentStatus::Declined,
                CaptureMode::Automatic => PaymentStatus::Captured,
                CaptureMode::Manual => PaymentStatus::Authorized,
            };
            self.taken += u32::from(self.status == PaymentStatus::Captured);
        }
        asked
    }
}

#[derive(Default)]
struct Provider {
    faults: VecDeque<Fault>,
    /// The keys with stored responses, and whether the response is an error.
    kept: BTreeMap<String, bool>,
    /// Steps that the provider executes at a later time.
    late: Vec<(Timestamp, Step)>,
    payment: Option<Object>,
    refunds: Vec<RefundId>,
}

/// The provider's response to a call.
enum Response {
    Done,
    /// An error, and whether it was stored by an earlier call.
    Error(bool),
    Nothing,
    Refused,
}

impl Provider {
    fn call(&mut self, step: &Step, call: Call, now: Timestamp) -> Response {
        self.catch_up(now);
        let key = call.to_string();
        match self.kept.get(&key) {
            Some(true) => return Response::Error(true),
            Some(false) => return Response::Done,
            None => {}
        }
        let fault = self.faults.pop_front().unwrap_or(Fault::Nothing);
        let (done, response) = match fault {
            Fault::Lost => return Response::Nothing,
            Fault::ErrorBefore => (true, Response::Error(false)),
            Fault::ErrorMeanwhile(millis) => {
                let factor = if self.make(step) { 100 } else { 1 };
                self.late.push((now.plus_millis(millis * factor), step.clone()));
                (true, Response::Error(false))
            }
            Fault::ErrorAfter => (self.execute(step, false), Response::Error(false)),
            Fault::AnswerLost => (self.execute(step, false), Response::Nothing),
            Fault::Nothing => (self.execute(step, false), Response::Done),
            Fault::Declined => (self.execute(step, true), Response::Done),
        };
        if !done {
            return Response::Refused;
        }
        self.kept.insert(key, matches!(response, Response::Error(_)));
        response
    }

    fn catch_up(&mut self, now: Timestamp) {
        let (due, late) = std::mem::take(&mut self.late).into_iter().partition(|(at, _)| *at <= now);
        self.late = late;
        due.iter().for_each(|(_, step): &(Timestamp, Step)| {
            self.execute(step, false);
        });
    }

    /// Creates a payment, if the step requests one.
    fn make(&mut self, step: &Step) -> bool {
        let Step::Authorize { capture, .. } = step else { return false };
        let made = Object { status: PaymentStatus::RequiresAction, capture: *capture, taken: 0 };
        self.payment.get_or_insert(made);
        true
    }

    /// Executes a step. Returns whether that succeeded.
    fn execute(&mut self, step: &Step, declined: bool) -> bool {
        use PaymentStatus::{Authorized, Canceled, Captured, RequiresAction};
        self.make(step);
        match (step, &mut self.payment) {
            (Step::Authorize { .. }, Some(payment)) => return payment.confirm(declined),
            (Step::Capture { .. }, Some(payment)) if payment.status == Authorized => {
                *payment = Object { status: Captured, taken: payment.taken + 1, ..*payment };
            }
            (Step::Void { .. } | Step::CancelAtProvider { .. }, Some(payment))
                if matches!(payment.status, Authorized | RequiresAction) =>
            {
                payment.status = Canceled;
            }
            (Step::Refund { refund, .. }, _) => self.refunds.push(*refund),
            _ => return false,
        }
        true
    }

    fn charges(&self) -> u32 {
        self.payment.map_or(0, |payment| payment.taken)
    }
}

struct Shop {
    desk: Desk,
    provider: Provider,
}

impl Shop {
    fn new(faults: Vec<Fault>) -> Self {
        let mut desk = Desk::new();
        desk.harness.active_version = VERSIONS.most;
        Self { desk, provider: Provider { faults: faults.into(), ..Provider::default() } }
    }

    fn order(&mut self, capture: CaptureMode) -> OrderId {
        let mut command = lines(&[("TEA-1", 2)]);
        command.payment = Some(card(capture));
        self.desk.place(command)
    }

    /// Runs the payment worker until no step is left, and until the provider has executed all late steps.
    fn settle(&mut self, order: OrderId) {
        self.work(order);
        self.provider.catch_up(self.desk.harness.now().plus_millis(100 * ABSENT_CERTAIN_MILLIS));
    }

    fn work(&mut self, order: OrderId) {
        let begun = self.desk.harness.now();
        loop {
            let now = self.desk.harness.now();
            let record = self.desk.order(order);
            assert!(now.since(begun) < MAX_MILLIS, "not settled in time: {record:?}");
            match next_step(order, &record, now) {
                None => return,
                Some(Step::Wait { until }) => self.desk.harness.pass_millis(until.since(now)),
                Some(Step::Expire) => {
                    self.desk.harness.ok(ExpireOrder { fence: fence(), order });
                }
                Some(Step::LookUp { call, refund, .. }) => self.look_up(call, refund),
                Some(step) => self.send(&step, step.sends().expect("a call")),
            }
        }
    }

    fn send(&mut self, step: &Step, call: Call) {
        self.desk.harness.ok(MarkSending { fence: fence(), call });
        match self.provider.call(step, call, self.desk.harness.now()) {
            Response::Done => match step {
                Step::Refund { refund, .. } => self.see_refund(*refund),
                _ => self.see(call.payment, Source::Answer),
            },
            // The first error may have been temporary.
            Response::Error(true) => {
                self.desk.harness.ok(ReportKeptError { fence: fence(), call });
            }
            Response::Error(false) | Response::Nothing => {
                self.desk.harness.ok(ReportNoAnswer { fence: fence(), call });
            }
            Response::Refused => {
                self.desk.harness.ok(ReportRefused { fence: fence(), call, code: "state".into() });
            }
        }
    }

    fn look_up(&mut self, call: Call, refund: Option<RefundId>) {
        self.provider.catch_up(self.desk.harness.now());
        let wanted = is_wanted(&self.desk.order(call.payment.order()));
        match (refund, &mut self.provider.payment) {
            (Some(refund), _) if self.provider.refunds.contains(&refund) => self.see_refund(refund),
            (None, Some(payment)) => {
                if wanted {
                    payment.confirm(false);
                }
                self.see(call.payment, Source::Poll);
            }
            _ => {
                self.desk.harness.ok(ReportAbsent { fence: fence(), call });
            }
        }
    }

    fn see(&mut self, payment: PaymentId, source: Source) {
        let status = self.provider.payment.expect("a payment").status;
        self.desk.see_by(payment, status, source);
    }

    fn see_refund(&mut self, refund: RefundId) {
        self.desk.observe(refund_report(refund, RefundStatus::Succeeded, TOTAL), Source::Answer);
    }
}

proptest::proptest! {
    #![proptest_config(proptest::prelude::ProptestConfig { cases: 256, ..Default::default() })]

    #[test]
    fn an_order_is_paid_once_or_not_at_all(faults in vec(fault(), 0..8)) {
        let mut shop = Shop::new(faults);
        let order = shop.order(CaptureMode::Automatic);
        shop.settle(order);
        let record = shop.desk.order(order);
        match record.status {
            Status::Open => assert_eq!((shop.provider.charges(), record.captured()), (1, TOTAL)),
            Status::Expired => assert_eq!((shop.provider.charges(), record.captured()), (0, 0)),
            other => panic!("{other:?}: {record:?}"),
        }
    }

    #[test]
    fn what_staff_capture_is_taken_once(faults in vec(fault(), 0..6)) {
        let mut shop = Shop::new(Vec::new());
        let order = shop.order(CaptureMode::Manual);
        shop.settle(order);
        shop.provider.faults = faults.into();
        let payment = PaymentId::of(order, 1);
        shop.desk.harness.ok(RequestCapture { payment, amount: None });
        shop.settle(order);
        assert_eq!((shop.provider.charges(), shop.desk.order(order).captured()), (1, TOTAL));
    }

    #[test]
    fn money_of_a_canceled_order_goes_back_once(faults in vec(fault(), 0..8), at_once in proptest::bool::ANY) {
        let mut shop = Shop::new(faults);
        let order = shop.order(CaptureMode::Automatic);
        if !at_once {
            shop.settle(order);
        }
        let canceled = shop.desk.harness.run(CancelOrder { order, caller: Caller::Staff });
        assert!(canceled.is_ok() || shop.desk.order(order).status == Status::Expired);
        shop.settle(order);
        let record = shop.desk.order(order);
        assert_eq!(record.captured(), record.refunding(), "{record:?}");
        assert_eq!(shop.provider.refunds.len() as u32, shop.provider.charges(), "{record:?}");
    }
}
