use shop::actor::Caller;
use shop::ids::{GiftCardId, OrderId, PaymentId, RefundId, UnmatchedId};
use shop::lease::Fence;
use shop::order::{GiftCardsChanged, Hold, IssueGiftCards, Recipient, ResendGiftCard, SealedCode, Status};
use shop::payment::gift_card::{GiftCard, GiftCode, Purchase};
use shop::payment::gift_card_details::{Details, StoredDetails};
use shop::payment::gift_card_history::Validity;
use shop::payment::gift_card_limit::Issued;
use shop::payment::offline::{BankAccount, OfflineKind, OfflineMethod};
use shop::payment::{
    Answer, Attempt, Call, CaptureMode, Choice, Classification, DisableGiftCard, Dispute, DisputeChanged,
    DisputeStatus, Event, GiveBackWithinLimit, IndexFailedRefunds, IndexProgress, IndexStates, Intent,
    IssueGiftCard, LimitedCommand, ManualPayers, MarkPaid, MarkSending, Mismatch, NextAction, Observe,
    ObserveDispute, OpenAttempt, Operation, Outcome, PaymentReport, PaymentStatus, Provider, Purpose, Refund,
    RefundCause, RefundClass, RefundItems, RefundOrder, RefundOrigin, RefundReport, RefundState,
    RefundStatus, RefundedLine, RenewGiftCard, Report, ReportAbsent, ReportKeptError, ReportNoAnswer,
    ReportRefused, RequestCapture, RequestRefund, RequestVoid, ResolveUnmatched, Sent, Source, State,
    Unmatched,
};
use shop::payment::{GiveGiftCard, GivenCard, Loss, Losses, SetGiftCardDetails};
use shop::{Currency, Money, Private, Timestamp};

use crate::order::order;
use crate::{check, command, event, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const ORDER: OrderId = OrderId([1; 16]);

fn payment() -> PaymentId {
    PaymentId::of(ORDER, 1)
}

fn money() -> Money {
    Money::new(1998, Currency::EUR)
}

fn fence() -> Fence {
    Fence { queue: "payments".into(), epoch: 4 }
}

fn call(operation: Operation) -> Call {
    Call { payment: payment(), operation, sequence: 300 }
}

fn sent(operation: Operation, answer: Answer) -> Sent {
    Sent { operation, sequence: 2, amount: 1998, first_at: AT, sent_at: AT, touched_at: AT, tries: 3, answer }
}

fn redirect() -> NextAction {
    NextAction::Redirect { url: Private("https://bank.example/3ds".into()) }
}

/// Makes an attempt with a value in every field.
pub fn attempt() -> Attempt {
    Attempt {
        connected: None,
        is_test: false,
        provider: Provider::Stripe,
        method: "pm_1".into(),
        capture: CaptureMode::Manual,
        state: State::RequiresAction,
        amount: 1998,
        authorized: 1997,
        captured: 1996,
        object: Some("pi_1".into()),
        next_action: Some(redirect()),
        act_until: Some(AT),
        failure: Some("card_declined".into()),
        intent: Some(Intent::Capture(1000)),
        sent: Some(sent(Operation::Authorize, Answer::Pending)),
        sequence: 2,
        created_at: AT,
        updated_at: AT,
        capture_before: None,
        waived: 0,
        disputes: Vec::new(),
        offline: None,
        hosted: None,
        received_at: None,
        is_rest: false,
        receivable: Default::default(),
    }
}

/// Makes a refund with a value in every field.
pub fn refund() -> Refund {
    Refund {
        payment: payment(),
        amount: 1000,
        cause: RefundCause::Requested,
        state: RefundState::Failed,
        object: Some("re_1".into()),
        failure: Some("expired_card".into()),
        sent: Some(sent(Operation::Refund, Answer::Awaited)),
        created_at: AT,
        updated_at: AT,
        purpose: None,
        destination: None,
        origin: Default::default(),
        repeats: None,
        classification: None,
        corrected_tax: 0,
        is_retried: false,
    }
}

fn payment_report(status: PaymentStatus) -> Report {
    Report::Payment(PaymentReport {
        payment: Some(payment()),
        object: "pi_1".into(),
        status,
        amount: money(),
        authorized: 1998,
        captured: 1998,
        next_action: Some(NextAction::ProviderLibrary),
        failure: Some("card_declined".into()),
        capture_before: None,
        card_country: None,
        is_test: false,
    })
}

fn refund_report(status: RefundStatus) -> Report {
    let refund = Some(RefundId::of(ORDER, 1));
    Report::Refund(RefundReport {
        payment: None,
        refund,
        object: "re_1".into(),
        status,
        amount: money(),
        failure: None,
    })
}

fn observe(source: Source, report: Report) -> Observe {
    Observe { fence: Some(fence()), provider: Provider::Sandbox, source, report }
}

fn events() -> Vec<Event> {
    let order_id = ORDER;
    let payment_id = payment();
    let refund_id = RefundId::of(ORDER, 1);
    let amount = money();
    let operation = Operation::Capture;
    let code = "refused".to_owned();
    vec![
        Event::Sending { order_id, payment_id, operation, sequence: 2 },
        Event::ActionRequired { order_id, payment_id },
        Event::Authorized { order_id, payment_id, amount },
        Event::Captured { order_id, payment_id, amount },
        Event::Failed { order_id, payment_id, operation, code: code.clone() },
        Event::Voided { order_id, payment_id },
        Event::Canceled { order_id, payment_id },
        Event::Unknown { order_id, payment_id },
        Event::RefundCreated { order_id, payment_id, refund_id, amount, cause: RefundCause::LateMoney },
        Event::RefundSucceeded { order_id, payment_id, refund_id, amount },
        Event::RefundFailed { order_id, payment_id, refund_id, amount, code },
        Event::Unmatched { unmatched_id: UnmatchedId(sixteen(2)), why: Mismatch::OtherObject, amount },
    ]
}

#[test]
fn payments() {
    let choice = Choice { provider: Provider::Manual, method: String::new(), capture: None };
    let gift_card = GiftCardId(sixteen(3));
    let expires_at = Some(shop::Timestamp::from_millis(1_900_000_000_000));
    let amount = money();
    let balance = Money::new(5, money().currency);
    let card = GiftCard {
        code: GiftCode { hash: "ab".into(), ending: "H6WN".into() },
        amount,
        balance,
        expires_at,
        is_disabled: true,
        orders: vec![ORDER],
        purchase: None,
        is_test_refund: false,
        discarded: 0,
    };
    let purchase = Purchase { order: ORDER, line: 2, is_test: true, revoked: 300, is_suspended: false };
    let recipient =
        Recipient { name: Some("A".into()), email: Some("a@example.com".into()), message: Some("m".into()) };
    let sealed = SealedCode { code: card.code.clone(), mail: vec![5] };
    let changed = GiftCardsChanged { order_id: ORDER, number: 1001, gift_card_ids: vec![gift_card], amount };
    let details =
        Details { customer: Some(shop::ids::CustomerId(sixteen(4))), note: Some(Private("n".into())) };
    let refund_order = RefundOrder { order: ORDER, amount: Some(600), items: RefundItems::default() };
    let unmatched = Unmatched {
        connection: None,
        provider: Provider::Stripe,
        object: "pi_2".into(),
        why: Mismatch::OtherAmount,
        payment: Some(payment()),
        status: "captured".into(),
        amount: money(),
        first_seen_at: AT,
        last_seen_at: AT,
        seen: 2,
    };
    let answer = |outcome| shop::Outcome::Payment(outcome);
    let open = order(Status::Open, Hold::Committed);
    let mut golden = vec![
        command(OpenAttempt { order: ORDER, caller: Caller::Shopper(None), choice }),
        command(RequestCapture { payment: payment(), amount: Some(1000) }),
        command(RequestVoid { payment: payment() }),
        command(RequestRefund { payment: payment(), amount: None }),
        command(MarkPaid { order: ORDER }),
        command(ResolveUnmatched { unmatched: UnmatchedId(sixteen(2)) }),
        command(MarkSending { fence: fence(), call: call(Operation::Refund) }),
        command(observe(Source::Answer, payment_report(PaymentStatus::Captured))),
        command(ReportNoAnswer { fence: fence(), call: call(Operation::Authorize) }),
        command(ReportRefused { fence: fence(), call: call(Operation::Capture), code: "refused".into() }),
        command(ReportAbsent { fence: fence(), call: call(Operation::Cancel) }),
        command(IndexStates { fence: fence(), orders: 150 }),
        command(ReportKeptError { fence: fence(), call: call(Operation::Authorize) }),
        command(shop::payment::MarkRefundSent { refund: RefundId::of(ORDER, 1) }),
        command(IndexFailedRefunds { fence: fence(), orders: 150 }),
        command(GiveBackWithinLimit {
            change: LimitedCommand::Refund(RequestRefund { payment: payment(), amount: Some(600) }),
        }),
        command(IssueGiftCard { code: card.code.clone(), amount: money(), expires_at }),
        command(DisableGiftCard { id: gift_card }),
        command(RenewGiftCard { id: gift_card, code: card.code.clone(), expires_at }),
        command(refund_order.clone()),
        part("gives back of an order", &LimitedCommand::RefundOrder(refund_order)),
        part("outcome gift_card", &answer(Outcome::GiftCard(gift_card, card.clone()))),
        part("provider gift_card", &Provider::GiftCard),
        part("refund cause order_expired", &RefundCause::OrderExpired),
        value("GiftCard", &card),
        value("GiftCardId", &gift_card),
        value("GiftCard of a test refund", &GiftCard { is_test_refund: true, ..card.clone() }),
        value("GiftCard after a restore", &GiftCard { discarded: 7, ..card.clone() }),
        value("GiftCard bought", &GiftCard { purchase: Some(purchase), ..card.clone() }),
        value(
            "Recipients",
            &shop::cart::ItemInputs {
                recipients: vec![(shop::ids::CartItemId(sixteen(5)), Private(recipient))],
                ..Default::default()
            },
        ),
        command(IssueGiftCards { fence: fence(), order: ORDER, if_revision: 3, cards: vec![sealed.clone()] }),
        command(ResendGiftCard { id: gift_card, sealed, to: Some(Private("a@example.com".into())) }),
        event(shop::Event::Order(shop::order::Event::GiftCardsIssued(changed.clone()))),
        event(shop::Event::Order(shop::order::Event::GiftCardsRevoked(changed.clone()))),
        event(shop::Event::Order(shop::order::Event::GiftCardResent(changed))),
        value("StoredDetails", &StoredDetails { details: details.clone(), revision: 2 }),
        command(SetGiftCardDetails { id: gift_card, if_revision: Some(1), details: details.clone() }),
        command(GiveGiftCard {
            card: GivenCard::New(IssueGiftCard { code: card.code.clone(), amount, expires_at }, details),
            mail: Some(vec![5]),
        }),
        part(
            "given card renewed",
            &GivenCard::Renewed(RenewGiftCard { id: gift_card, code: card.code.clone(), expires_at }),
        ),
        part(
            "observe a refund",
            &shop::Command::from(observe(Source::Poll, refund_report(RefundStatus::Failed))),
        ),
        part("outcome attempt", &answer(Outcome::Attempt(payment(), open.clone()))),
        part("outcome credited", &answer(Outcome::Credited(ORDER, open.clone()))),
        part(
            "order with an account",
            &shop::order::Order { account: Some(Box::new(account())), ..open.clone() },
        ),
        part("refund state canceled", &RefundState::Canceled),
        part("outcome refund", &answer(Outcome::Refund(RefundId::of(ORDER, 1), open))),
        part("outcome changed", &answer(Outcome::Changed(ORDER))),
        part("outcome nothing_new", &answer(Outcome::NothingNew)),
        part("outcome quarantined", &answer(Outcome::Quarantined(UnmatchedId(sixteen(2))))),
        part("refund", &refund()),
        part(
            "receivable",
            &shop::payment::receivable::Receivable {
                days: Some(14),
                invoiced_at: Some(AT),
                reminders: 2,
                reminded_at: Some(AT),
            },
        ),
        command(shop::order::SendReminder { order: ORDER }),
        part("attempt that was received", &Attempt { received_at: Some(AT), is_rest: true, ..attempt() }),
        part("refund destination transfer", &shop::payment::Destination::Transfer),
        part(
            "refund that repeats",
            &Refund { repeats: Some(vec![(1, Purpose { goodwill: 5, ..Purpose::default() })]), ..refund() },
        ),
        part("retried dashboard refund", &Refund { is_retried: true, ..refund() }),
        part("refund before a tax correction", &Refund { corrected_tax: 3, ..refund() }),
        part(
            "classified refunds",
            &[RefundClass::Items, RefundClass::Goodwill]
                .map(|class| Refund { classification: Some(Classification { class, used: 5 }), ..refund() }),
        ),
        value("Unmatched", &unmatched),
        value("Restore", &shop::restore::Restore { at: AT.plus_millis(1), moment: AT, report: "r".into() }),
        part("refund origins", &[RefundOrigin::Shop, RefundOrigin::Provider, RefundOrigin::Assigned]),
        value("Reconciliation", &shop::restore::Reconciliation { since: AT, due_at: AT.plus_millis(1) }),
        value("IndexProgress up_to", &IndexProgress::UpTo(ORDER)),
        value("IndexProgress complete", &IndexProgress::Complete),
        part("providers", &[Provider::Sandbox, Provider::Stripe, Provider::Manual]),
        part("captures", &[CaptureMode::Automatic, CaptureMode::Manual]),
        part("intents", &[Intent::Capture(-1), Intent::Void]),
        part("answers", &[Answer::Awaited, Answer::Missing, Answer::Refused, Answer::Pending]),
        part("answer kept_error", &Answer::KeptError),
        part("sources", &[Source::Answer, Source::Webhook, Source::Poll]),
        part("refund reports", &[RefundStatus::Pending, RefundStatus::Succeeded, RefundStatus::Failed]),
        part("next actions", &[redirect(), NextAction::ProviderLibrary]),
    ];
    golden.extend(events().into_iter().map(|told| event(shop::Event::Payment(told))));
    golden.push(part(
        "operations",
        &[Operation::Authorize, Operation::Capture, Operation::Void, Operation::Cancel, Operation::Refund],
    ));
    golden.extend(states());
    golden.extend(since_9());
    golden.extend(hosted());
    check("payment", golden);
}

/// Returns the formats that came with active version 9.
fn since_9() -> Vec<crate::Golden> {
    use DisputeStatus::{
        Lost, NeedsResponse, Prevented, UnderReview, WarningClosed, WarningNeedsResponse, WarningUnderReview,
        Won,
    };
    let dispute = Dispute {
        object: "du_1".into(),
        status: Lost,
        amount: money(),
        reason: "fraudulent".into(),
        respond_by: Some(AT),
    };
    let changed = DisputeChanged { order_id: ORDER, payment_id: payment(), amount: money(), status: Lost };
    let line = RefundedLine { line: 1, quantity: 2, amount: 700, is_removed: true };
    let reason = Some(shop::payment::RefundReason::Damaged);
    let purpose =
        Some(Purpose { lines: vec![line], shipping: 200, goodwill: 100, reason, restocked: vec![(1, 2)] });
    let items = RefundItems { lines: vec![(1, 2)], shipping: 200 };
    let Report::Payment(report) = payment_report(PaymentStatus::Authorized) else { unreachable!() };
    let settings = shop::settings::Settings {
        manual_payments_for: Some(ManualPayers::Customers),
        manual_payment_groups: vec!["trade".parse().expect("a slug")],
        manual_payment_days: Some(14),
        ..Default::default()
    };
    let offline = OfflineMethod {
        id: "transfer".parse().expect("a slug"),
        kind: OfflineKind::Prepayment,
        title: "Bank transfer".into(),
        instructions: Some("Thank you".into()),
        account: Some(BankAccount {
            holder: "Tea".into(),
            iban: "DE02".into(),
            bic: Some("BYLA".into()),
            ..BankAccount::default()
        }),
        countries: vec!["DE".into()],
        max_total: Some(money()),
        days: Some(7),
        remind_after_days: Some(3),
    };
    vec![
        command(ObserveDispute {
            provider: Provider::Stripe,
            payment: Some(payment()),
            payment_object: "pi_1".into(),
            dispute: dispute.clone(),
        }),
        event(shop::Event::Payment(Event::DisputeOpened(changed))),
        event(shop::Event::Payment(Event::DisputeUpdated(changed))),
        event(shop::Event::Payment(Event::DisputeClosed(changed))),
        part(
            "dispute statuses",
            &[
                WarningNeedsResponse,
                WarningUnderReview,
                WarningClosed,
                NeedsResponse,
                UnderReview,
                Prevented,
                Lost,
                Won,
            ],
        ),
        part(
            "attempt since 9",
            &Attempt { capture_before: Some(AT), waived: 4, disputes: vec![dispute], ..attempt() },
        ),
        value(
            "Losses",
            &Losses(vec![Loss { payment: payment(), object: "du_1".into(), amount: money(), at: AT }]),
        ),
        value("Validity", &Validity { is_disabled: true, expires_at: Some(AT), revoked: 5 }),
        part("refund with a purpose", &Refund { purpose, ..refund() }),
        command(shop::payment::IssueRefund {
            refund: RefundOrder { order: ORDER, amount: None, items: items.clone() },
            unshipped: vec![(0, 1)],
            restock: Some(true),
            reason,
            expected: Some(900),
            if_revision: Some(7),
        }),
        part("refund of items", &RefundOrder { order: ORDER, amount: None, items }),
        part("report of test mode", &PaymentReport { is_test: true, ..report.clone() }),
        part("report of an expiry", &PaymentReport { capture_before: Some(AT), ..report }),
        part("manual payers", &[ManualPayers::Everyone, ManualPayers::Customers, ManualPayers::Clients]),
        part("settings for paying later", &settings),
        part("offline kinds", &[OfflineKind::Prepayment, OfflineKind::Invoice, OfflineKind::CashOnDelivery]),
        part(
            "attempt with offline terms",
            &Attempt { offline: Some(Box::new(offline.terms())), ..attempt() },
        ),
        part(
            "settings with offline methods",
            &shop::settings::Settings { offline_methods: vec![offline], ..Default::default() },
        ),
        value("Issued", &Issued { since: AT, minor: 5_000 }),
        value("HeldUnits", &shop::order::guest_holds::HeldUnits(300)),
        value("CountedUnits", &shop::order::customer_units::CountedUnits(3)),
    ]
}

/// Returns the formats of hosted Checkout.
fn hosted() -> Vec<crate::Golden> {
    use shop::payment::{CancelAttempt, Hosted, ObserveSession};
    let order_id = ORDER;
    let payment_id = payment();
    let session = "cs_1".to_owned();
    let Report::Payment(report) = payment_report(PaymentStatus::Processing) else { unreachable!() };
    let hosted = Some(Hosted { session: Some(session.clone()), is_delayed: true });
    vec![
        command(ObserveSession {
            fence: Some(fence()),
            provider: Provider::Stripe,
            source: Source::Poll,
            session,
            report,
        }),
        command(CancelAttempt { order: ORDER, caller: Caller::Shopper(None) }),
        event(shop::Event::Payment(Event::Reversed {
            order_id,
            payment_id,
            amount: shop::Money::new(5, shop::Currency::EUR),
        })),
        event(shop::Event::Payment(Event::RefundCanceled {
            order_id,
            payment_id,
            refund_id: RefundId::of(ORDER, 1),
            amount: shop::Money::new(5, shop::Currency::EUR),
        })),
        event(shop::Event::Payment(Event::RefundWithheld {
            order_id,
            amount: shop::Money::new(5, shop::Currency::EUR),
        })),
        event(shop::Event::Payment(Event::RefundClassified {
            order_id,
            refund_id: RefundId::of(ORDER, 1),
            class: RefundClass::Goodwill,
        })),
        event(shop::Event::Payment(Event::Clearing { order_id, payment_id })),
        event(shop::Event::Payment(Event::CheckoutRequested { order_id, payment_id })),
        event(shop::Event::Payment(Event::CancelRequested { order_id, payment_id })),
        part(
            "outcome steps",
            &shop::Outcome::Payment(Outcome::Steps(vec![
                Ok(shop::Outcome::Payment(Outcome::Changed(ORDER))),
                Err(shop::Rejection::new(shop::Code::Conflict, "late")),
            ])),
        ),
        part("hosted attempt", &Attempt { hosted, ..attempt() }),
    ]
}

/// Returns the positions of all states.
fn states() -> Vec<crate::Golden> {
    let attempts = [
        State::Created,
        State::Sending,
        State::RequiresAction,
        State::Authorized,
        State::Capturing,
        State::Captured,
        State::Voiding,
        State::Voided,
        State::Canceling,
        State::Canceled,
        State::Declined,
        State::Unknown,
    ];
    let refunds = [
        RefundState::Created,
        RefundState::Sending,
        RefundState::Pending,
        RefundState::Succeeded,
        RefundState::Failed,
        RefundState::Unknown,
    ];
    let causes =
        [RefundCause::Requested, RefundCause::OrderCanceled, RefundCause::LateMoney, RefundCause::PaidTwice];
    let reports = [
        PaymentStatus::Processing,
        PaymentStatus::RequiresAction,
        PaymentStatus::Declined,
        PaymentStatus::Authorized,
        PaymentStatus::Canceled,
        PaymentStatus::Captured,
    ];
    let mismatches = [
        Mismatch::Unclaimed,
        Mismatch::NoSuchPayment,
        Mismatch::OtherObject,
        Mismatch::OtherAmount,
        Mismatch::Contradiction,
    ];
    vec![
        part("states", &attempts),
        part("refund states", &refunds),
        part("causes", &causes),
        part("cause units_canceled", &RefundCause::UnitsCanceled),
        part("payment reports", &reports),
        part("mismatches", &mismatches),
    ]
}

fn account() -> shop::payment::Account {
    use shop::payment::{Account, Credit, CreditSource, OutsideRefund};

    let sources =
        [CreditSource::Request, CreditSource::Return(1), CreditSource::Provider, CreditSource::Dispute];
    let credit =
        |source| Credit { source, purpose: Purpose { goodwill: 5, ..Purpose::default() }, returns: 2 };
    let answer = Some(RefundClass::Items);
    let outside = OutsideRefund { refund: 1, amount: 7, answer, used: 3, is_booked: true, has_failed: false };
    Account { credits: sources.map(credit).into(), outside: vec![outside] }
}
