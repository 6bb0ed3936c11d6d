//! Draws orders, and the commands of their histories.

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use serde_json::{from_value, json};
use shop::actor::Caller;
use shop::ids::{OrderId, PaymentId, RefundId, ReturnId};
use shop::invoice::IssueInvoice;
use shop::order::testing::{self, Desk, card, edit, fence, refund_report, report};
use shop::order::{
    AdjustOrder, AdjustmentKind, CancelOrder, CancelUnits, ExemptionProof, ExpireOrder, FulfilOrder, Order,
    RecordPayment, Settlement,
};
use shop::payment::{
    Call, CaptureMode, ClassifyRefund, Dispute, DisputeStatus, MarkPaid, MarkRefundSent, MarkSending,
    Observe, ObserveDispute, OpenAttempt, Operation, PaymentStatus, Provider, RefundClass, RefundItems,
    RefundOrder, RefundOrigin, RefundStatus, Report, RequestCapture, ReversePayment, Source, queries,
};
use shop::returns::{CreateReturn, Exchange, Receipt, ReceiveReturn, ReturnRefund, WantedLine};
use shop::withdrawal::{Contract, Declaration, DeclareWithdrawal};
use shop::{Command, Currency, Money, Private};

use crate::reports::tests::{by_invoice, order_to};

const PLACES: [&str; 5] = ["DE/10115", "FR/75001", "CH/8001", "CA-BC/V6B 1A1", "CA-ON/M5V 2T6"];
const SKUS: [&str; 5] = ["TEA", "POT", "BOOK", "BREAD", "SAMPLE"];

pub fn observe(report: Report) -> Command {
    Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report }.into()
}

pub fn place(desk: &mut Desk, random: &mut StdRng) -> OrderId {
    let count = random.random_range(1..=4);
    let skus: Vec<_> = SKUS.sample(random, count).copied().collect();
    let lines: Vec<_> = skus.into_iter().map(|sku| (sku, random.random_range(1..=4))).collect();
    let mut order = order_to(PLACES.choose(random).unwrap(), &lines);
    order.payment =
        [card(CaptureMode::Automatic), card(CaptureMode::Manual), by_invoice()].choose(random).cloned();
    order.checkout.codes =
        ["TEN", "POST"].into_iter().filter(|_| random.random()).map(String::from).collect();
    desk.place(order)
}

/// Returns a command for an order. The shop rejects many of them.
pub fn command(random: &mut StdRng, id: OrderId, order: &Order) -> Command {
    let units = vec![(random.random_range(0..order.lines.len()) as u16, random.random_range(1..=2))];
    let position = random.random_range(0..order.attempts.len().max(1));
    let payment = PaymentId::of(id, position as u8 + 1);
    let amount = order.attempts.get(position).map_or(0, |attempt| attempt.amount);
    let refund = |amount, items| RefundOrder { order: id, amount, items }.into();
    // Staff often enter what they have just refunded in the dashboard.
    if let Some(last) = order.refunds.last().filter(|last| {
        last.origin == RefundOrigin::Provider
            && random.random_ratio(1, if order.account.is_some() { 8 } else { 2 })
    }) {
        return adjust(id, AdjustmentKind::PriceReduction { line: Some(units[0].0), amount: last.amount });
    }
    if let Some(at) =
        (0..order.refunds.len()).find(|at| order.outside_refund(*at).is_some_and(|it| it.answer.is_none()))
        && random.random_ratio(1, 8)
    {
        let class = if random.random_ratio(3, 4) { RefundClass::Items } else { RefundClass::Goodwill };
        return ClassifyRefund { refund: RefundId::of(id, at as u8 + 1), class }.into();
    }
    if order.attempts.get(position).is_some_and(|attempt| attempt.is_reversible())
        && random.random_ratio(1, 16)
    {
        return ReversePayment { payment, received: random.random_range(-amount..amount).max(0) }.into();
    }
    // Few orders are exchanges, and their refunds go back to the first order.
    if order.exchange_of.is_some() && random.random_ratio(1, 4) {
        return refund(Some(random.random_range(1..500)), RefundItems::default());
    }
    // Only older orders assign a refund in the dashboard to their items, so they get more of those.
    let is_older = order.account.is_none() && order.is_paid() && order.refunds.is_empty();
    let kind = if is_older && random.random_ratio(1, 4) { 33 } else { random.random_range(0..64) };
    match kind {
        0..=1 => MarkSending {
            fence: fence(),
            call: Call { payment, operation: Operation::Authorize, sequence: 1 },
        }
        .into(),
        2..=5 => observe(report(payment, PaymentStatus::Captured, amount)),
        6 => observe(report(payment, PaymentStatus::Authorized, amount)),
        7 => observe(report(
            payment,
            *[PaymentStatus::Declined, PaymentStatus::Canceled].choose(random).unwrap(),
            amount,
        )),
        8 => RequestCapture { payment, amount: None }.into(),
        9 => OpenAttempt { order: id, caller: Caller::Staff, choice: card(CaptureMode::Automatic) }.into(),
        10..=11 => MarkPaid { order: id }.into(),
        12..=14 => FulfilOrder::new(id, units).into(),
        15..=17 => CancelUnits { order: id, lines: units }.into(),
        18 => CancelOrder { order: id, caller: Caller::Staff }.into(),
        19 => ExpireOrder { fence: fence(), order: id }.into(),
        20 => IssueInvoice { order: id, replace: true }.into(),
        21..=23 => refund(None, RefundItems { lines: units, shipping: 0 }),
        24 => refund(None, RefundItems { lines: Vec::new(), shipping: random.random_range(1..300) }),
        25..=26 => refund(Some(random.random_range(1..2_000)), RefundItems::default()),
        27 => refund(None, RefundItems::default()),
        28..=30 => {
            let add = [(*SKUS.choose(random).unwrap(), random.random_range(1..=3))];
            edit(id, &add, if random.random() { &units } else { &[] }).into()
        }
        31..=32 => {
            let shipped = [(random.random_range(0..order.lines.len()) as u16, 1)];
            testing::refund(id, if random.random() { &shipped } else { &[] }, &units).into()
        }
        // Most have the value of some units, so that a later command can be assigned to them.
        33..=34 => {
            let value = order.payout_of_canceling(&[(units[0].0, 1)]).refunded().max(100);
            observe(Report::Refund(testing::dashboard_refund(
                payment,
                &format!("re_{}", random.random::<u32>()),
                value,
            )))
        }
        35..=37 => FulfilOrder::new(id, Vec::new()).into(),
        38..=40 => take_back(id, units[0].0, *[0, 0, 150].choose(random).unwrap(), None),
        41..=42 => take_back(id, units[0].0, 0, SKUS.choose(random).copied()),
        43 => withdraw(id),
        44..=45 => {
            let id = ReturnId::of(id, order.returns.len() as u8);
            ReceiveReturn { id, receipt: all_units(), refund: Some(ReturnRefund::default()), message: None }
                .into()
        }
        46..=49 => {
            let line = random.random_ratio(2, 3).then_some(units[0].0);
            adjust(id, AdjustmentKind::PriceReduction { line, amount: random.random_range(1..1_500) })
        }
        50 => adjust(id, AdjustmentKind::TaxCorrection(ExemptionProof::Certificate)),
        51..=52 => adjust(id, AdjustmentKind::WriteOff),
        53..=54 => receive(id, random.random_range(1..5_000)),
        55..=56 if queries::attempt(order, payment).is_some_and(|attempt| attempt.captured > 0) => {
            let statuses =
                [DisputeStatus::NeedsResponse, DisputeStatus::Lost, DisputeStatus::Lost, DisputeStatus::Won];
            dispute(payment, amount / (1 + order.number as i64 % 3), *statuses.choose(random).unwrap())
        }
        _ => {
            let refund = RefundId::of(id, random.random_range(1..=order.refunds.len().max(1)) as u8);
            let is_by_card =
                |payment| queries::attempt(order, payment).unwrap().provider == Provider::Sandbox;
            match queries::refund(order, refund)
                .filter(|it| it.destination.is_none() && is_by_card(it.payment))
            {
                Some(it) if random.random_ratio(3, 4) => {
                    let status = if random.random_ratio(3, 4) {
                        RefundStatus::Failed
                    } else {
                        RefundStatus::Succeeded
                    };
                    observe(refund_report(refund, status, it.amount))
                }
                _ => MarkRefundSent { refund }.into(),
            }
        }
    }
}

pub fn adjust(order: OrderId, kind: AdjustmentKind) -> Command {
    AdjustOrder { order, kind, note: None, expected: None, if_revision: None }.into()
}

pub fn receive(order: OrderId, amount: i64) -> Command {
    RecordPayment {
        order,
        reference: Private(String::new()),
        received_on: None,
        received_at: None,
        amount: Some(amount),
        rejects_excess: false,
    }
    .into()
}

pub fn dispute(payment: PaymentId, amount: i64, status: DisputeStatus) -> Command {
    let amount = Money::new(amount, Currency::EUR);
    let dispute = Dispute {
        object: format!("dp_{payment}"),
        status,
        amount,
        reason: "general".into(),
        respond_by: None,
    };
    ObserveDispute {
        provider: Provider::Sandbox,
        payment: Some(payment),
        payment_object: format!("obj_{payment}"),
        dispute,
    }
    .into()
}

/// Makes the return of one unit, or its exchange for a SKU.
pub fn take_back(order: OrderId, line: u16, deduction: i64, exchange: Option<&str>) -> Command {
    let exchange = exchange.map(|sku| Exchange {
        lines: vec![from_value(json!({"sku": sku, "quantity": 1})).unwrap()],
        shipping: 0,
        settlement: Settlement::Link { days: 7, send_email: false },
        expected_total: None,
        vat_check: None,
        outside_tax: None,
    });
    let lines = vec![WantedLine { line, quantity: 1, reason: None, note: None }];
    let refund = Some(ReturnRefund { deduction, exchange, ..ReturnRefund::default() });
    CreateReturn { order, lines, receipt: Some(all_units()), refund, message: None }.into()
}

fn withdraw(order: OrderId) -> Command {
    let declaration = Private(Declaration { email: "ada@example.com".into(), ..Declaration::default() });
    DeclareWithdrawal { declaration, contract: Contract::Order(order, Caller::Staff) }.into()
}

fn all_units() -> Receipt {
    Receipt { lines: Vec::new(), restock: true, location: None }
}
