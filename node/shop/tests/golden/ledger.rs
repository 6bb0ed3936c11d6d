use shop::ids::OrderId;
use shop::lease::Fence;
use shop::ledger::{Class, Entry, Movement, Posting, Reason, Subject};
use shop::order::{
    AdjustOrder, Adjusted, Adjustment, AdjustmentKind, Event, ExemptionProof, Hold, OpenLedgers, Order,
    RecordPayment, Status,
};
use shop::payment::{LimitedCommand, Purpose, RefundReason};
use shop::pricing::tax::{TaxReason, VatCheck, VatResult};
use shop::{Currency, Money, Private, Timestamp};

use crate::order::order;
use crate::{check, command, event, part, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const ORDER: OrderId = OrderId([1; 16]);

fn adjusted_order() -> Order {
    let class = Class { reason: Some(TaxReason::Destination), taxes: vec![1] };
    let posting = Posting { subject: Subject::Item(3), class, units: 2, net: 1000, taxes: vec![190] };
    let money = Some(Movement { ordinal: 1, amount: -190 });
    Order {
        ledger: vec![
            Entry { at: AT, reason: Reason::Sale, postings: vec![posting], money: None },
            Entry { at: AT, reason: Reason::Refund, postings: Vec::new(), money },
        ],
        adjustments: vec![Adjustment {
            at: AT,
            reason: Reason::TaxCorrection,
            amount: 190,
            credit: Purpose { shipping: 78, goodwill: -5, ..Purpose::default() },
            refunds: 1..2,
            exemptions: vec![(Subject::Shipping, TaxReason::Export)],
            released: 112,
        }],
        ..order(Status::Open, Hold::Committed)
    }
}

#[test]
fn ledger() {
    let adjust = AdjustOrder {
        order: ORDER,
        kind: AdjustmentKind::PriceReduction { line: Some(2), amount: 1070 },
        note: Some(Private("Dented".into())),
        expected: Some(1070),
        if_revision: Some(7),
    };
    let record = RecordPayment {
        order: ORDER,
        reference: Private("Ada".into()),
        received_on: Some("2026-11-22".into()),
        received_at: Some(AT),
        amount: Some(500),
        rejects_excess: false,
    };
    let valid = VatCheck {
        country: "FR".into(),
        result: VatResult::Valid,
        at: AT,
        consultation_number: Some("W1".into()),
    };
    let vat_id = ExemptionProof::VatId { id: Private("FR40303265045".into()), check: valid };
    let proofs = [vat_id, ExemptionProof::Certificate, ExemptionProof::Export];
    let amount = Money::new(1070, Currency::EUR);
    let adjusted = Adjusted { order_id: ORDER, number: 1001, reason: Reason::PriceReduction, amount };
    let reasons = [
        Reason::Sale,
        Reason::ItemsAdded,
        Reason::Cancellation,
        Reason::Return,
        Reason::PriceReduction,
        Reason::TaxCorrection,
        Reason::WriteOff,
        Reason::Payment,
        Reason::Refund,
        Reason::Dispute,
    ];
    let golden = vec![
        command(adjust.clone()),
        command(OpenLedgers { fence: Fence { queue: "retention".into(), epoch: 4 }, orders: 150 }),
        part("tax corrections", &proofs.map(AdjustmentKind::TaxCorrection)),
        part("write-off", &AdjustmentKind::WriteOff),
        part("limited adjustment", &LimitedCommand::Adjust(adjust)),
        part("limited payment", &LimitedCommand::RecordPayment(record)),
        event(shop::Event::Order(Event::Adjusted(adjusted))),
        value("Order with a ledger", &adjusted_order()),
        part("reasons of entries", &reasons),
        part("reason of a rate change", &Reason::RateChange),
        part("reasons of refunds", &[RefundReason::PriceReduction, RefundReason::TaxCorrection]),
        value(
            "Order of a free test exchange",
            &Order { is_test_exchange: true, ..order(Status::Open, Hold::Committed) },
        ),
    ];
    check("ledger", golden);
}
