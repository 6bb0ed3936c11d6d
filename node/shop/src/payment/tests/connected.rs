//! Attempts at connected providers.

use crate::actor::Caller;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::order::testing::{Desk, dashboard_refund, fence, lines, report};
use crate::order::{CancelOrder, ExpireOrder, PlaceOrder, Status};
use crate::payment::PaymentStatus::{Authorized, Canceled, Captured, Declined, Processing, RequiresAction};
use crate::payment::{
    self, Attempt, Call, CancelAttempt, CaptureMode, Choice, CurrencyRule, Dispute, DisputeStatus,
    MarkSending, ObserveConnected, OpenAttempt, Operation, PaymentStatus, Provider, RefundCause,
    RefundReport, RefundState, Report, ReportAbsent, ReportNoAnswer, RequestRefund, Rules, Source, State,
    Step, WATCH_MILLIS, next_step,
};
use crate::providers::{Account, Connection, RemoveConnection, SetConnection};
use crate::restore::RecordRestore;
use crate::{Code, Currency, Money, Outcome, VERSIONS};

const MINUTE: u64 = 60_000;
/// At this connection the shop captures.
const WALLET: &str = "wallet";
/// This one takes the money by itself. Neither can close a page.
const BANK: &str = "bank";

/// An order of 19.98 EUR, and its first attempt.
struct Case {
    desk: Desk,
    order: OrderId,
    first: PaymentId,
}

fn connect(desk: &mut Desk, name: &str, key_seconds: u32, step: i64) {
    let account = Account { is_live: true, ..Account::default() };
    let mut connection = Connection::new(name.parse().unwrap(), "extension", name, account);
    connection.payments = Some(Rules {
        payment_key_seconds: key_seconds,
        refund_key_seconds: key_seconds * 2,
        can_close: false,
        shop_captures: name == WALLET,
        currencies: vec![CurrencyRule { currency: Currency::EUR, minimum: 1_000, step }],
    });
    desk.harness.ok(SetConnection { if_revision: None, connection: Box::new(connection) });
}

fn choice(name: &str) -> Choice {
    Choice { provider: Provider::Connected, method: name.into(), capture: None }
}

impl Case {
    fn placed(name: &str, key_seconds: u32) -> Self {
        Self::placed_at(VERSIONS.most, name, key_seconds)
    }

    fn placed_at(version: u32, name: &str, key_seconds: u32) -> Self {
        let mut desk = Desk::new();
        desk.harness.active_version = version;
        desk.settings(|settings| settings.automatic_capture = false);
        connect(&mut desk, WALLET, key_seconds, 1);
        connect(&mut desk, BANK, key_seconds, 1);
        let order = desk.place(PlaceOrder { payment: Some(choice(name)), ..lines(&[("TEA-1", 2)]) });
        Self { desk, order, first: PaymentId::of(order, 1) }
    }

    fn on_page(name: &str, key_seconds: u32) -> Self {
        let mut case = Self::placed(name, key_seconds);
        case.answer(Operation::Authorize, RequiresAction);
        case
    }

    fn attempt(&self, id: PaymentId) -> Attempt {
        payment::queries::attempt(&self.desk.order(self.order), id).unwrap().clone()
    }

    fn states(&self) -> (Status, State) {
        (self.desk.order(self.order).status, self.attempt(self.first).state)
    }

    /// Waits for the next step.
    fn step(&mut self) -> Option<Step> {
        let now = self.desk.harness.now();
        match next_step(self.order, &self.desk.order(self.order), now) {
            Some(Step::Wait { until }) => {
                self.desk.harness.pass_millis(until.since(now));
                self.step()
            }
            step => step,
        }
    }

    fn send(&mut self, operation: Operation) -> Call {
        let step = self.step().unwrap();
        let call =
            step.sends().filter(|call| call.operation == operation).unwrap_or_else(|| panic!("{step:?}"));
        self.desk.harness.ok(MarkSending { fence: fence(), call });
        call
    }

    fn answer(&mut self, operation: Operation, status: PaymentStatus) {
        let call = self.send(operation);
        self.see(call.payment, status, Source::Answer);
    }

    fn hint(&mut self, status: PaymentStatus) {
        self.see(self.first, status, Source::Webhook);
    }

    fn see(&mut self, id: PaymentId, status: PaymentStatus, source: Source) {
        let Attempt { method: connection, amount, .. } = self.attempt(id);
        let report = report(id, status, amount);
        self.desk.harness.ok(ObserveConnected {
            fence: None,
            connection,
            source,
            report,
            dispute: None,
            transaction: None,
        });
    }

    fn is_taken(&mut self, name: &str, report: Report, dispute: Option<Dispute>) -> bool {
        let command = ObserveConnected {
            fence: None,
            connection: name.into(),
            source: Source::Webhook,
            report,
            dispute,
            transaction: None,
        };
        !matches!(self.desk.harness.ok(command), Outcome::Payment(payment::Outcome::Quarantined(_)))
    }

    fn change_to(&mut self, name: &str) {
        let order = self.order;
        let caller = Caller::Staff;
        self.desk.harness.ok(CancelAttempt { order, caller });
        self.desk.harness.ok(OpenAttempt { order, caller, choice: choice(name) });
        self.answer(Operation::Authorize, RequiresAction);
    }

    fn expire(&mut self) {
        self.desk.harness.pass_millis(120 * MINUTE);
        let call = self.send(Operation::Cancel);
        self.desk.harness.ok(ReportNoAnswer { fence: fence(), call });
        assert_eq!(self.step(), Some(Step::Expire));
        self.desk.harness.ok(ExpireOrder { fence: fence(), order: self.order });
    }

    fn refunds(&self) -> Vec<(RefundCause, i64)> {
        self.desk.order(self.order).refunds.iter().map(|refund| (refund.cause, refund.amount)).collect()
    }

    fn can_remove(&mut self, name: &str) -> bool {
        self.desk.harness.run(RemoveConnection { name: name.parse().unwrap() }).is_ok()
    }
}

#[test]
fn a_capture_in_flight_keeps_the_stock() {
    let mut case = Case::on_page(WALLET, 0);
    case.hint(Authorized);
    let call = case.send(Operation::Capture);
    case.desk.harness.pass_millis(600 * MINUTE);
    case.desk.harness.ok(ReportNoAnswer { fence: fence(), call });
    case.desk.harness.refused(CancelAttempt { order: case.order, caller: Caller::Staff });
    assert!(matches!(case.step(), Some(Step::LookUp { .. })));
    assert_eq!(case.states(), (Status::PendingPayment, State::Capturing));
    assert!(!case.can_remove(WALLET) && case.can_remove(BANK));
    case.see(case.first, Captured, Source::Poll);
    assert_eq!((case.states(), case.step()), ((Status::Open, State::Captured), None));
}

#[test]
fn a_lost_capture_is_sent_again_as_soon_as_that_is_safe() {
    for (version, is_prompt) in [(10, false), (11, true)] {
        let mut case = Case::placed_at(version, WALLET, 0);
        case.answer(Operation::Authorize, RequiresAction);
        case.hint(Authorized);
        case.send(Operation::Capture);
        let is_proven = (0..100).any(|_| {
            case.step();
            case.see(case.first, Authorized, Source::Poll);
            case.attempt(case.first).state == State::Authorized
        });
        let proven_at = case.desk.harness.now();
        case.send(Operation::Capture);
        assert_eq!((is_proven, case.desk.harness.now().since(proven_at) < MINUTE), (true, is_prompt));
    }
}

#[test]
fn an_approval_after_a_review_is_captured_once() {
    let mut case = Case::on_page(WALLET, 0);
    case.hint(Processing);
    case.hint(Authorized);
    case.answer(Operation::Capture, Processing);
    case.hint(Authorized);
    assert!(matches!(case.step(), Some(Step::LookUp { .. })));
}

#[test]
fn an_approval_is_not_captured_without_the_stock() {
    let mut case = Case::on_page(WALLET, 0);
    case.expire();
    case.hint(Authorized);
    assert_eq!((case.states(), case.step()), ((Status::Expired, State::Canceled), None));

    let mut case = Case::on_page(WALLET, 0);
    case.hint(Authorized);
    case.desk.harness.ok(CancelOrder { order: case.order, caller: Caller::Staff });
    case.answer(Operation::Void, Authorized);
    assert_eq!((case.states(), case.step()), ((Status::Canceled, State::Canceled), None));
}

#[test]
fn a_failed_capture_leaves_time_for_another_payment() {
    for (answer, minutes) in [(Declined, 10), (RequiresAction, 10), (Processing, 3 * 24 * 60)] {
        let mut case = Case::on_page(WALLET, 0);
        case.desk.harness.pass_millis(120 * MINUTE);
        // The last look-up finds the approval of a buyer who has closed the tab.
        case.answer(Operation::Cancel, Authorized);
        case.answer(Operation::Capture, answer);
        assert_eq!(case.attempt(case.first).is_clearing(), answer == Processing);
        case.hint(Declined);
        case.hint(Authorized);
        let failed_at = case.attempt(case.first).updated_at;
        assert_eq!(case.step(), Some(Step::Expire));
        assert_eq!(case.desk.harness.now().since(failed_at) / MINUTE, minutes);
    }
}

#[test]
fn a_key_is_used_only_while_the_provider_knows_it() {
    for (seconds, operation) in
        [0, 60, 3_600].into_iter().flat_map(|s| [(s, Operation::Capture), (s, Operation::Refund)])
    {
        let mut case = Case::on_page(WALLET, seconds);
        let mut lifetime = u64::from(seconds) * 1_000;
        case.hint(Authorized);
        if operation == Operation::Refund {
            case.answer(Operation::Capture, Captured);
            case.desk.harness.ok(RequestRefund { payment: case.first, amount: Some(500) });
            lifetime *= 2;
        }
        // The attempt keeps its rules.
        connect(&mut case.desk, WALLET, 1_000_000, 1);
        let call = case.send(operation);
        let first_at = case.desk.harness.now();
        let mut last_at = first_at;
        let gets_new_key = (0..100).any(|_| {
            match case.step().unwrap().sends() {
                Some(next) if next != call => return true,
                Some(_) => {
                    last_at = case.desk.harness.now();
                    assert!(last_at.since(first_at) + 9 * MINUTE < lifetime, "{seconds} {operation:?}");
                    case.send(operation);
                    case.desk.harness.ok(ReportNoAnswer { fence: fence(), call });
                }
                None if operation == Operation::Capture => case.see(case.first, Authorized, Source::Poll),
                None => _ = case.desk.harness.ok(ReportAbsent { fence: fence(), call }),
            }
            false
        });
        assert!(gets_new_key && last_at.since(first_at) + 21 * MINUTE > lifetime, "{seconds} {operation:?}");
        assert!(case.desk.harness.now().since(last_at) >= 10 * MINUTE);
    }
}

#[test]
fn a_provider_that_creates_no_page_is_given_up() {
    let mut case = Case::placed(BANK, 0);
    let began_at = case.desk.harness.now();
    while case.desk.harness.now().since(began_at) < 3 * MINUTE && !case.states().1.is_final() {
        let call = case.send(Operation::Authorize);
        case.desk.harness.ok(ReportNoAnswer { fence: fence(), call });
    }
    assert_eq!(case.states(), (Status::PendingPayment, State::Declined));
    assert!(case.can_remove(BANK));
}

#[test]
fn a_clearing_payment_that_its_provider_has_lost_is_given_up() {
    let mut case = Case::on_page(BANK, 0);
    case.hint(Processing);
    for state in [State::Sending, State::Declined] {
        case.desk.harness.pass_millis(WATCH_MILLIS / 2);
        let call = case.step().unwrap().call().unwrap();
        case.desk.harness.ok(ReportAbsent { fence: fence(), call });
        assert_eq!(case.states().1, state);
    }
}

#[test]
fn late_money_is_used_or_refunded() {
    let mut case = Case::on_page(BANK, 0);
    case.change_to(WALLET);
    case.hint(Captured);
    case.answer(Operation::Cancel, Authorized);
    assert_eq!((case.states().0, case.refunds(), case.step()), (Status::Open, vec![], None));

    let mut case = Case::on_page(BANK, 0);
    case.change_to(BANK);
    case.see(PaymentId::of(case.order, 2), Captured, Source::Poll);
    case.hint(Captured);
    assert_eq!(case.refunds(), [(RefundCause::PaidTwice, 1_998)]);

    for (sold, status, refunds) in [(8, Status::Open, 0), (9, Status::Expired, 1)] {
        let mut case = Case::on_page(BANK, 0);
        case.expire();
        case.desk.place(lines(&[("TEA-1", sold)]));
        case.hint(Captured);
        assert_eq!((case.states().0, case.refunds().len()), (status, refunds));
    }
}

#[test]
fn a_watch_ends_without_touching_the_order() {
    let mut case = Case::on_page(BANK, 0);
    case.change_to(WALLET);
    assert!(!case.can_remove(BANK));
    case.hint(Canceled);
    assert!(case.can_remove(BANK) && case.desk.order(case.order).is_pinned());

    let mut case = Case::on_page(BANK, 0);
    case.expire();
    for (millis, queued) in [(WATCH_MILLIS - MINUTE, 1), (MINUTE, 0)] {
        case.desk.harness.pass_millis(millis);
        case.see(case.first, RequiresAction, Source::Poll);
        assert_eq!(payment::queries::work(&case.desk.harness.view(), None, 9).unwrap().items.len(), queued);
    }
}

#[test]
fn a_wrong_report_never_reaches_the_books() {
    let mut case = Case::placed(BANK, 0);
    let first = case.first;
    let paid = || report(first, Captured, 1_998);
    assert!(!case.is_taken(BANK, paid(), None), "a hint cannot choose the attempt's payment");
    case.answer(Operation::Authorize, RequiresAction);
    assert!(!case.is_taken(WALLET, paid(), None));
    let changes: [fn(&mut payment::PaymentReport); 4] = [
        |it| it.captured = 1,
        |it| it.amount.amount = 1_999,
        |it| it.amount.currency = "USD".parse().unwrap(),
        |it| it.object.push('x'),
    ];
    for change in changes {
        let mut wrong = case.desk.payment_report(first, Captured);
        change(&mut wrong);
        assert!(!case.is_taken(BANK, Report::Payment(wrong), None));
    }
    assert_eq!(case.states(), (Status::PendingPayment, State::RequiresAction));

    // The right report takes its payment off the list. The other connection's and the other id stay.
    let unmatched =
        |case: &Case| payment::queries::unmatched(&case.desk.harness.view(), None, 9).unwrap().items.len();
    assert_eq!(unmatched(&case), 3);
    case.hint(Captured);
    assert_eq!(unmatched(&case), 2);
    case.desk.harness.ok(RequestRefund { payment: first, amount: Some(500) });
    case.send(Operation::Refund);
    let ours = Some(RefundId::of(case.order, 1));
    for (name, refund, amount) in [(WALLET, ours, 500), (BANK, ours, 501), (BANK, None, 1_999)] {
        let wrong = RefundReport { refund, ..dashboard_refund(first, "re_1", amount) };
        assert!(!case.is_taken(name, Report::Refund(wrong), None), "{name} {amount}");
    }
    assert!(case.is_taken(BANK, Report::Refund(dashboard_refund(first, "re_2", 500)), None));
    assert_eq!(
        Vec::from_iter(case.desk.order(case.order).refunds.iter().map(|it| it.state)),
        [RefundState::Succeeded]
    );

    for (name, amount, is_taken) in [(WALLET, 100, false), (BANK, 1_999, false), (BANK, 100, true)] {
        let status = DisputeStatus::Lost;
        let amount = Money::new(amount, Currency::EUR);
        let dispute =
            Dispute { object: "d".into(), status, amount, reason: "other".into(), respond_by: None };
        assert_eq!(case.is_taken(name, paid(), Some(dispute)), is_taken);
    }
    assert_eq!(case.desk.order(case.order).refundable(), 1_398);
}

#[test]
fn the_rules_decide_what_can_be_charged() {
    let mut case = Case::on_page(WALLET, 0);
    let manual = Choice { capture: Some(CaptureMode::Manual), ..choice(BANK) };
    for (choice, code) in [
        (choice("other"), Code::ProviderNotEnabled),
        (manual, Code::InvalidValue),
        (choice(BANK), Code::AmountNotChargeable),
    ] {
        assert_eq!(
            case.desk.harness.refused(PlaceOrder { payment: Some(choice), ..lines(&[("TEA-1", 1)]) }).code,
            code
        );
    }
    connect(&mut case.desk, BANK, 0, 100);
    case.change_to(BANK);
    let payment = PaymentId::of(case.order, 2);
    case.see(payment, Captured, Source::Poll);
    case.desk.harness.ok(RequestRefund { payment, amount: Some(1) });
    assert_eq!(
        (case.states().0, case.attempt(payment).captured, case.refunds()[0].1),
        (Status::Open, 1_900, 100)
    );
}

#[test]
fn a_restored_order_takes_what_the_earlier_cluster_has_captured() {
    for ordinal in [1, 2] {
        let mut case = Case::on_page(WALLET, 0);
        let moment = case.desk.harness.now();
        case.desk.harness.ok(RecordRestore { moment, report: String::new() });
        case.expire();
        assert!(case.attempt(case.first).is_watched());
        assert!(case.is_taken(WALLET, report(PaymentId::of(case.order, ordinal), Captured, 1_998), None));
        assert_eq!(case.states().0, Status::Open);
    }
}
