//! Returns take each way to their end, which is refused below version 9.

use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::{ApiKeyId, OrderId, ReturnId};
use shop::inventory::SetStock;
use shop::order::{EraseOrders, FulfilOrder, PlaceOrder, Settlement};
use shop::payment::gift_card::GiftCode;
use shop::payment::{Choice, GiveBackWithinLimit, LimitedCommand, MarkPaid, Provider};
use shop::returns::{
    ApproveReturn, CancelReturn, CloseReturn, CreateReturn, Exchange, Handling, NewGiftCard, Reason, Receipt,
    ReceiveReturn, ReceivedLine, RejectReturn, RequestReturn, ReturnRefund, ReturnSettings,
    UpdateReturnSettings, WantedLine,
};
use shop::settings::{Settings, UpdateSettings};
use shop::{Actor, Private};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, fill, lines, order, placed, set_up};

fn wanted(quantity: u32) -> Vec<WantedLine> {
    vec![WantedLine { line: 0, quantity, reason: Some(Reason::Damaged), note: Some(Private("Torn".into())) }]
}

fn at_once(order: OrderId, refund: ReturnRefund) -> CreateReturn {
    let receipt = Some(Receipt { lines: Vec::new(), restock: true, location: None });
    CreateReturn { order, lines: wanted(1), receipt, refund: Some(refund), message: None }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(SetStock {
        sku: "assam-1".parse().expect("a SKU"),
        location: None,
        on_hand: 100,
        if_on_hand: None,
    });
    player.ok(UpdateSettings {
        if_revision: None,
        settings: Settings { manual_payments: true, ..Settings::default() },
    });
    let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    let place = PlaceOrder { payment, ..order(lines(&[("assam-1", 9)]), None) };
    let order = placed(player.play(place, Dedupe::Request));
    player.ok(FulfilOrder::new(order, Vec::new()));
    let request = |quantity| RequestReturn { order, caller: Caller::Staff, lines: wanted(quantity) };
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.refused(request(1), "level_too_low");
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    player.sender = Some((Actor::ApiKey(ApiKeyId([1; 16])), None));

    let settings = ReturnSettings { window_days: 14, address: Some("Dock 1".into()), instructions: None };
    player.ok(UpdateReturnSettings { if_revision: Some(0), settings });
    let id = |ordinal| ReturnId::of(order, ordinal);
    let message = Some(Private("Thank you".to_owned()));
    for quantity in [1, 2, 3] {
        player.ok(request(quantity));
    }
    player.refused(request(4), "invalid_value");
    player.ok(RejectReturn { id: id(1), message: message.clone() });
    player.ok(CancelReturn { id: id(2), caller: Caller::Staff, message: None });
    player.ok(ApproveReturn { id: id(3), message: message.clone() });
    let arrived = vec![ReceivedLine { line: 0, quantity: 2, restock: Some(1) }];
    let receipt = Receipt { lines: arrived, restock: false, location: None };
    player.ok(ReceiveReturn { id: id(3), receipt, refund: None, message: None });
    player.ok(CloseReturn {
        id: id(3),
        refund: Some(ReturnRefund { deduction: 100, ..ReturnRefund::default() }),
        message,
    });
    player.refused(CloseReturn { id: id(3), refund: None, message: None }, "conflict");

    player.ok(MarkPaid { order });
    let handling = Box::new(Handling::Create(at_once(order, ReturnRefund::default())));
    player.ok(GiveBackWithinLimit { change: LimitedCommand::Return(handling) });
    let code = GiftCode { hash: "ab".repeat(32), ending: "WXYZ".into() };
    let gift_card = Some(NewGiftCard { code, amount: 850, mail: Some(vec![7; 16]) });
    player.ok(at_once(order, ReturnRefund { gift_card, ..ReturnRefund::default() }));
    let exchange = Some(Exchange {
        lines: serde_json::from_str(r#"[{"sku": "assam-1", "quantity": 2}]"#).expect("lines"),
        shipping: 0,
        settlement: Settlement::Link { days: 7, send_email: true },
        expected_total: None,
        vat_check: None,
        outside_tax: None,
    });
    player.ok(at_once(order, ReturnRefund { exchange, ..ReturnRefund::default() }));
    player.now_ms += 15 * DAY_MILLIS;
    player.refused(request(1), "conflict");
    player.ok(EraseOrders { orders: vec![order] });
    player.into_entries()
}
