//! Tests every kind of email against golden texts and the theme's examples, and with hostile text.

use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use shop::actor::Caller;
use shop::catalog::{CreateProduct, image_url};
use shop::email::{Item, Kind, Notification, State, recipient_key};
use shop::inventory::SetStock;
use shop::order::testing::{Desk, hosted, lines, refund_report, session};
use shop::order::{CancelOrder, CancelUnits, FulfilOrder, PlaceOrder, Tracking};
use shop::payment::{
    CaptureMode, Choice, MarkPaid, MarkRefundSent, Operation, PaymentStatus, Provider, RefundStatus, Source,
};
use shop::returns::{
    ApproveReturn, Receipt, ReceiveReturn, RejectReturn, RequestReturn, ReturnRefund, WantedLine,
};
use shop::storefront::{PutPage, UpdateStorefront};
use shop::{Currency, Money};
use shopnode_integrations::email::Mail;
use shopnode_theme::Themes;
use storage::BlobHash;

use super::{Common, Site, draft, mail};
use crate::email::derive;
use crate::fixtures::free_sample;

const MERCHANT: &str = "orders@shop.example";

fn from<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

fn token(_generation: u32) -> String {
    "TOKEN".to_owned()
}

fn site(themes: &Themes) -> Site<'_> {
    Site {
        themes,
        domain: "shop.example",
        base: Some("https://shop.example"),
        console: Some("https://shop.example"),
        token: Some(&token),
        downloads: None,
        lists_unsigned_files: false,
    }
}

/// Opens a shop in which every text ends with `tail`.
fn open(tail: &str) -> Desk {
    let text = |text: &str| format!("{text}{tail}");
    let mut desk = Desk::new();
    desk.harness.active_version = shop::VERSIONS.most;
    let account =
        json!({"holder": text("Tea House GmbH"), "iban": "DE02120300000000202051", "bic": "BYLADEM1001"});
    desk.settings(|settings| {
        settings.store_name = text("Tea & Co");
        settings.manual_payments = true;
        settings.offline_methods = from(json!([
            {"id": "transfer", "kind": "prepayment", "title": text("Bank transfer"), "account": account},
            {"id": "cash", "kind": "cash_on_delivery", "title": text("Cash on delivery"), "instructions": format!("Please have the exact amount ready.{}", tail.replace('\n', ""))},
        ]));
    });
    let image = image_url(BlobHash([7; 32]));
    let seller = json!({"name": text("Tea House GmbH"), "line1": text("5 Market St"), "city": text("Hamburg"), "postal_code": "20095", "country": "DE"});
    let identity = json!({"logo": image, "address": seller, "email": text("hello@shop.example"), "phone": text("+49 40 123456"), "vat_id": text("DE123456789")});
    let settings = from(json!({
        "access": "open", "languages": ["en", "de"], "identity": identity, "order_emails": [MERCHANT],
        "translations": {"de": {"Cash on delivery": "Nachnahme"}},
    }));
    desk.harness.ok(UpdateStorefront { if_revision: None, settings, password: None });
    let german =
        json!({"title": text("Widerrufsbelehrung"), "description": "Sie können binnen 14 Tagen widerrufen."});
    let body =
        "<p>You can withdraw within <b>14 days</b>.</p><ol><li>Tell us.</li><li>Return the goods.</li></ol>";
    let content =
        from(json!({"title": text("Right of withdrawal"), "body": body, "translations": {"de": german}}));
    desk.harness.ok(PutPage { slug: "refund-policy".parse().unwrap(), if_revision: None, content });

    let mut content = free_sample();
    content.title = text("Sencha");
    content.images = vec![image];
    content.details.translations =
        from(json!({"de": {"title": text("Grüner Tee"), "texts": {"Tin": "Dose"}}}));
    content.variants[0].options = vec![text("Tin")];
    content.variants[0].prices = vec![Money::new(1_250, Currency::EUR)];
    desk.harness.ok(CreateProduct { content });
    desk.harness.ok(SetStock {
        sku: "sample-1".parse().unwrap(),
        location: None,
        on_hand: 10,
        if_on_hand: None,
    });
    desk
}

fn order(method: &str, language: &str, tail: &str) -> PlaceOrder {
    let text = |text: &str| format!("{text}{tail}");
    let mut order = lines(&[("sample-1", 3), ("POT-1", 1)]);
    order.payment = Some(Choice { provider: Provider::Manual, method: method.into(), capture: None });
    let personal = &mut order.personal.0;
    personal.shipping_address = from(
        json!({"name": text("Ada Lovelace"), "line1": text("1 Main St"), "city": text("Berlin"), "postal_code": "10115", "country": "DE"}),
    );
    personal.details.language = Some(language.into());
    personal.details.note = Some(text("Ring twice."));
    order
}

/// Takes orders through every kind of email, and calls `each` when the email would be sent.
fn play(tail: &str, mut each: impl FnMut(&Desk, u64, &Notification)) {
    let mut desk = open(tail);
    let mut seen = 0;
    let mut send = |desk: &Desk, more: &[Kind]| {
        let now = desk.harness.now();
        let items =
            derive::after(&desk.harness.view(), seen, now, shop::VERSIONS.most, usize::MAX).unwrap().0.items;
        let last = items.last().unwrap().clone();
        seen = last.seq;
        for Item { seq, kind, order } in
            items.into_iter().chain(more.iter().map(|kind| Item { kind: *kind, ..last }))
        {
            each(
                desk,
                seq,
                &Notification {
                    kind,
                    order,
                    created_at: now,
                    tries: 0,
                    state: State::Pending { next_at: now },
                },
            );
        }
    };
    let prepaid = desk.place(order("transfer", "fr", tail));
    send(&desk, &[Kind::NewOrder(recipient_key(MERCHANT)), Kind::PaymentReminder, Kind::PaymentUnderWay]);
    desk.harness.ok(MarkPaid { order: prepaid });
    desk.harness.ok(CancelUnits { order: prepaid, lines: vec![(0, 1)] });
    desk.harness.ok(MarkRefundSent { refund: shop::ids::RefundId::of(prepaid, 1) });
    let url =
        Some(if tail.is_empty() { "https://dhl.example/?a=1&b=2" } else { "javascript:alert(1)" }.to_owned());
    let tracking = Some(Tracking { carrier: format!("DHL{tail}"), number: format!("JD0123{tail}"), url });
    desk.harness.ok(FulfilOrder { tracking, ..FulfilOrder::new(prepaid, vec![(0, 2)]) });
    send(&desk, &[]);
    let cash = desk.place(order("cash", "de-AT", tail));
    send(&desk, &[]);
    desk.harness.ok(CancelOrder { order: cash, caller: Caller::Staff });
    send(&desk, &[]);
}

fn mails(tail: &str) -> Vec<Mail> {
    let themes = Themes::default();
    let mut mails = Vec::new();
    play(tail, |desk, seq, due| {
        mails.push(mail(&desk.harness.view(), seq, due, &site(&themes)).unwrap().unwrap())
    });
    mails
}

/// To accept a deliberate change, run the tests with `GOLDEN=write` and read the diff.
fn golden(file: &str, content: &str) {
    let path = format!("{}/{file}", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("GOLDEN").is_some_and(|value| value == "write") {
        std::fs::write(&path, content).unwrap();
    }
    assert_eq!(content, std::fs::read_to_string(&path).unwrap(), "{path}");
}

#[test]
fn the_emails_read_as_they_should() {
    let mails = mails("");
    let shown =
        |mail: &Mail| format!("To: {}\nSubject: {}\n\n{}", mail.to, mail.content.subject, mail.content.text);
    golden(
        "src/email/compose/golden.txt",
        &mails.iter().map(shown).collect::<Vec<_>>().join("\n==========\n\n"),
    );
    golden("src/email/compose/golden.html", &mails[0].content.html);
}

#[test]
fn the_examples_of_the_theme_are_what_the_worker_makes() {
    let themes = Themes::default();
    let mut pages = Vec::new();
    let mut kinds = BTreeSet::new();
    play("", |desk, seq, due| {
        let view = desk.harness.view();
        let page = draft(&view, seq, due, &site(&themes), &mut Common::read(&view, &themes).unwrap())
            .unwrap()
            .unwrap()
            .page;
        kinds.insert(page.kind);
        pages.push(serde_json::to_string(&page).unwrap());
    });
    assert_eq!(kinds.len(), 9, "{kinds:?}");
    for template in ["order.html", "order.txt"] {
        golden(
            &format!("../rendering/theme/examples/emails/{template}.json"),
            &format!("[\n{}\n]\n", pages.join(",\n")),
        );
    }
}

#[test]
fn each_step_of_a_return_has_one_email() {
    let mut desk = open("");
    let order = desk.place(lines(&[("TEA-1", 3)]));
    desk.pay(order);
    desk.harness.ok(FulfilOrder::new(order, Vec::new()));
    let [rejected, plain, deducted] = [1, 2, 3].map(|ordinal| {
        let lines = vec![WantedLine { line: 0, quantity: 1, reason: None, note: None }];
        desk.harness.ok(RequestReturn { order, caller: Caller::Shopper(None), lines });
        shop::ids::ReturnId::of(order, ordinal)
    });
    desk.harness.ok(RejectReturn { id: rejected, message: Some(shop::Private("It is opened.".into())) });
    desk.harness.ok(ApproveReturn { id: plain, message: None });
    for (id, deduction) in [(plain, 0), (deducted, 199)] {
        let receipt = Receipt { lines: Vec::new(), restock: true, location: None };
        let refund = Some(ReturnRefund { deduction, ..ReturnRefund::default() });
        desk.harness.ok(ReceiveReturn { id, receipt, refund, message: None });
    }
    for (ordinal, amount) in [(1, 999), (2, 800)] {
        let report = refund_report(shop::ids::RefundId::of(order, ordinal), RefundStatus::Succeeded, amount);
        desk.observe(report, Source::Webhook);
    }
    let view = desk.harness.view();
    let now = desk.harness.now();
    let themes = Themes::default();
    let items = derive::after(&view, 0, now, shop::VERSIONS.most, usize::MAX).unwrap().0.items;
    let about_returns =
        items.into_iter().filter(|item| matches!(item.kind, Kind::Return(..) | Kind::Refunded(_)));
    let texts = Vec::from_iter(about_returns.map(|Item { seq, kind, order }| {
        let due =
            Notification { kind, order, created_at: now, tries: 0, state: State::Pending { next_at: now } };
        mail(&view, seq, &due, &site(&themes)).unwrap().unwrap().content.text
    }));
    // The return that ends in a plain refund has only the refund's email.
    let expected = [
        "We will review return 1001-R1",
        "We will review return 1001-R2",
        "We will review return 1001-R3",
        "It is opened.",
        "Return address\nTea House GmbH",
        "We have refunded €8.00 to your card.\n\nWe have deducted €1.99.",
        "We have refunded €9.99 to your card.",
    ];
    assert_eq!(texts.len(), expected.len(), "{texts:#?}");
    for (text, part) in texts.iter().zip(expected) {
        assert!(text.contains(part), "no {part} in {text}");
    }
}

#[test]
fn a_failed_debit_has_a_link_to_pay_and_its_cancellation_is_told() {
    let mut desk = open("");
    let order =
        desk.place(PlaceOrder { payment: Some(hosted(CaptureMode::Automatic)), ..lines(&[("TEA-1", 2)]) });
    let payment = shop::ids::PaymentId::of(order, 1);
    desk.send(payment, Operation::Authorize, 1);
    for status in [PaymentStatus::Processing, PaymentStatus::Declined] {
        desk.harness.ok(session(payment, status, 1998, Source::Webhook));
    }
    desk.see_by(payment, PaymentStatus::Canceled, Source::Webhook);
    let now = desk.harness.now();
    let kinds = |desk: &Desk| {
        let items =
            derive::after(&desk.harness.view(), 0, now, shop::VERSIONS.most, usize::MAX).unwrap().0.items;
        Vec::from_iter(items.iter().map(|item| item.kind))
    };
    assert_eq!(kinds(&desk), [Kind::PaymentUnderWay, Kind::PaymentFailed(1)]);
    let state = State::Pending { next_at: now };
    let due = Notification { kind: Kind::PaymentFailed(1), order, created_at: now, tries: 0, state };
    let text = mail(&desk.harness.view(), 1, &due, &site(&Themes::default())).unwrap().unwrap().content.text;
    assert!(text.contains(&format!("Pay €19.98:\nhttps://shop.example/orders/{order}/TOKEN")), "{text}");
    assert!(text.contains("until 4 January 2026"), "{text}");
    desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
    assert_eq!(kinds(&desk).last(), Some(&Kind::Canceled));
}

#[test]
fn hostile_text_stays_text() {
    for mail in mails("\r\nBcc: eve@example.com\n\n\"><script>alert('{number}')</script>\u{202e}{{ 7 }}") {
        let content = mail.content;
        assert!(!content.subject.chars().any(char::is_control), "{:?}", content.subject);
        assert!(!content.text.lines().any(|line| line.starts_with("Bcc:")), "{}", content.text);
        assert!(content.text.contains("\"><script>alert('{number}')</script> {{ 7 }}"), "{}", content.text);
        assert!(content.html.contains("&quot;&gt;&lt;script&gt;"), "{}", content.html);
        assert!(
            !content.html.contains("<script") && !content.html.contains("javascript"),
            "{}",
            content.html
        );
        for part in [&content.subject, &content.text, &content.html] {
            assert!(!part.contains(['\u{202e}', '\r']), "{part}");
        }
    }
}

#[test]
fn an_email_links_only_to_what_the_node_serves() {
    let themes = Themes::default();
    play("", |desk, seq, due| {
        let html =
            |site: Site<'_>| mail(&desk.harness.view(), seq, due, &site).unwrap().unwrap().content.html;
        assert!(!html(Site { base: None, console: None, ..site(&themes) }).contains("https://shop.example"));
        assert!(!html(Site { token: None, ..site(&themes) }).contains("example/orders/"));
        assert_eq!(html(site(&themes)).contains("/TOKEN"), !matches!(due.kind, Kind::NewOrder(_)));
    });
}

#[test]
fn a_reminder_names_what_has_arrived_and_the_invoice() {
    let mut desk = open("");
    desk.issue_invoices(shop::invoice::IssueOn::Shipment);
    let mut place = order("transfer", "en", "");
    place.personal.0.details.purchase_order = Some("PO-7".into());
    let order = desk.place(place);
    desk.harness.ok(shop::invoice::IssueInvoice { order, replace: false });
    desk.harness.ok(shop::order::RecordPayment {
        order,
        reference: Default::default(),
        received_on: None,
        received_at: None,
        amount: Some(500),
        rejects_excess: false,
    });
    let now = desk.harness.now();
    let state = State::Pending { next_at: now };
    let due = Notification { kind: Kind::PaymentReminder, order, created_at: now, tries: 0, state };
    let sent = mail(&desk.harness.view(), 1, &due, &site(&Themes::default())).unwrap().unwrap();
    let invoice = format!("Due date of invoice {}: ", desk.documents(order)[0].number);
    for part in ["5.00 that we have received", invoice.as_str(), "PO-7"] {
        assert!(sent.content.text.contains(part), "{}", sent.content.text);
    }
}
