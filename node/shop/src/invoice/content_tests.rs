//! What documents say from active version 10.

use serde_json::{Value, from_value, json};
use storage::Read;

use super::testing::{address, settings};
use super::tests::{german_tax, shop, to_berlin};
use super::{
    IssueInvoice, IssueOn, IssueWaitingInvoices, LineKind, Missing, Note, NumberKind, PaymentMeans,
    WaitingInvoices, Warning,
};
use crate::catalog::CreateProduct;
use crate::catalog::commands::fixtures::tea;
use crate::codes::Code;
use crate::ids::{OrderId, PaymentId};
use crate::order::testing::{Desk, card};
use crate::order::{FulfilOrder, PlaceOrder};
use crate::payment::{CaptureMode, Operation, PaymentStatus};
use crate::pricing::SetShipping;
use crate::returns::{CreateReturn, Receipt, ReturnRefund, WantedLine};
use crate::storefront::{StorefrontSettings, UpdateStorefront};
use crate::version::{INVOICE_DETAILS_SINCE, TAX_SYSTEMS_SINCE, WAITING_INVOICES_SINCE};

const DAY: u64 = 86_400_000;

fn open(tax: Value) -> Desk {
    let mut desk = shop(IssueOn::Payment, tax);
    desk.harness.active_version = INVOICE_DETAILS_SINCE;
    desk
}

fn ship(desk: &mut Desk, order: OrderId) {
    desk.harness.ok(FulfilOrder::new(order, Vec::new()));
}

#[test]
fn an_authorized_card_leaves_nothing_due() {
    let mut desk = open(german_tax(true));
    let order =
        desk.place(PlaceOrder { payment: Some(card(CaptureMode::Manual)), ..to_berlin(&[("MUG", 1)]) });
    desk.send(PaymentId::of(order, 1), Operation::Authorize, 1);
    desk.see(PaymentId::of(order, 1), PaymentStatus::Authorized);
    ship(&mut desk, order);
    let invoice = desk.documents(order).remove(0);
    assert_eq!((invoice.authorized, invoice.open_amount(), invoice.due_on), (1980, 0, Some(invoice.date)));
    assert_eq!(invoice.payment_means, Some(PaymentMeans::Online));
}

#[test]
fn a_download_has_a_date_of_supply_which_a_replacement_keeps() {
    let mut desk = open(german_tax(true));
    let mut content = tea("book", "BOOK");
    content.variants[0].details.needs_shipping = false;
    content.variants[0].details.tracks_stock = false;
    desk.harness.ok(CreateProduct { content });
    let order = desk.place(to_berlin(&[("BOOK", 1)]));
    desk.pay(order);
    desk.harness.pass_millis(40 * DAY);
    desk.harness.ok(IssueInvoice { order, replace: true });
    let documents = desk.documents(order);
    assert_eq!(Vec::from_iter(documents.iter().map(|it| it.supplied_on)), [Some(documents[0].date); 3]);
    assert_eq!(documents[2].replaces[0].number, documents[0].number);
}

#[test]
fn a_return_fee_is_a_line_of_its_own_also_after_a_replacement() {
    let mut desk = open(german_tax(true));
    let mut command = to_berlin(&[("MUG", 2)]);
    command.checkout.codes = vec!["TEN".into()];
    let order = desk.place(command);
    desk.pay(order);
    ship(&mut desk, order);
    desk.harness.ok(CreateReturn {
        order,
        lines: vec![WantedLine { line: 0, quantity: 1, reason: None, note: None }],
        receipt: Some(Receipt { lines: Vec::new(), restock: false, location: None }),
        refund: Some(ReturnRefund { deduction: 500, ..ReturnRefund::default() }),
        message: None,
    });
    desk.harness.ok(IssueInvoice { order, replace: true });
    let documents = desk.documents(order);
    for (at, fee) in [(1, -500), (2, 500), (3, 500)] {
        let lines = documents[at].lines.iter().map(|line| (line.kind, line.discount, line.net + line.tax));
        assert_eq!(
            Vec::from_iter(lines.take(2)),
            [(LineKind::Item, 149, 1341), (LineKind::Deduction, 0, fee)]
        );
        assert_eq!(documents[at].lines.iter().map(|line| line.tax).sum::<i64>(), documents[at].tax());
    }
}

fn sell_to(desk: &mut Desk, country: &str, postal_code: &str) -> OrderId {
    desk.harness.ok(SetShipping { table: Default::default() });
    let mut command = to_berlin(&[("MUG", 1)]);
    command.personal.0.shipping_address = Some(address("Ada", country, postal_code));
    let order = desk.place(command);
    desk.pay(order);
    order
}

fn set_rate(desk: &mut Desk, rate: &str, day: &str) {
    let rates = json!([{"currency": "EUR", "tax_currency": "GBP", "rate": rate, "valid_from": day}]);
    desk.harness.ok(settings(|settings| settings.exchange_rates = from_value(rates).unwrap()));
}

#[test]
fn uk_vat_has_the_uk_number_and_keeps_the_rate_of_its_sale() {
    let registrations = json!([{"area": "GB", "number": "GB123456789"}]);
    let mut desk = open(json!({"home": "DE", "prices_include_tax": false, "registrations": registrations}));
    set_rate(&mut desk, "0.85", "2026-01-01");
    let order = sell_to(&mut desk, "GB", "SW1A 1AA");
    desk.harness.pass_millis(40 * DAY);
    let later = sell_to(&mut desk, "GB", "SW1A 1AA");
    assert_eq!(desk.documents(later)[0].warnings, [Warning::StaleExchangeRate]);
    set_rate(&mut desk, "0.9", "2026-02-01");
    for (order, expected) in [(order, [253, 253, 253]), (later, [253, 253, 268])] {
        desk.harness.ok(IssueInvoice { order, replace: true });
        let documents = desk.documents(order);
        assert_eq!(Vec::from_iter(documents.iter().map(|it| it.local_tax().unwrap().amount)), expected);
        assert!(documents.iter().all(|it| it.seller.registrations[0].number == "GB123456789"));
        assert!(documents[2].warnings.is_empty());
    }
}

#[test]
fn an_invoice_warns_of_a_missing_number_or_rate_only_where_it_needs_one() {
    let mut desk = open(json!({
        "home": "SE", "prices_include_tax": false, "one_stop_shop": true, "registrations": [{"area": "GB"}],
    }));
    let mut check = |country, postal_code, expected: &[Warning]| {
        let order = sell_to(&mut desk, country, postal_code);
        assert_eq!(desk.documents(order)[0].warnings, expected, "{country}");
    };
    check("SE", "111 22", &[Warning::MissingExchangeRate]);
    check("GB", "SW1A 1AA", &[Warning::MissingRegistrationNumber, Warning::MissingExchangeRate]);
    check("PL", "00-001", &[]);
    check("CH", "8001", &[]);
}

#[test]
fn an_invoice_waits_for_the_rate_of_its_month_and_uses_no_number() {
    let registrations = json!([{"area": "GB", "number": "GB123456789"}]);
    let mut desk = open(json!({"home": "DE", "prices_include_tax": false, "registrations": registrations}));
    desk.harness.active_version = WAITING_INVOICES_SINCE;
    let order = sell_to(&mut desk, "GB", "SW1A 1AA");
    let waiting = |desk: &Desk| desk.harness.view().get::<WaitingInvoices>(&order).unwrap();
    let missing = waiting(&desk).unwrap();
    assert_eq!(desk.harness.refused(IssueInvoice { order, replace: false }).code, Code::Conflict);

    set_rate(&mut desk, "0.7", "2020-01-01");
    desk.harness.ok(IssueWaitingInvoices { orders: vec![order] });
    assert_eq!((desk.documents(order).len(), waiting(&desk)), (0, Some(missing)));

    set_rate(&mut desk, "0.85", &missing.rate().unwrap().first_day().to_string());
    desk.harness.ok(IssueWaitingInvoices { orders: vec![order] });
    let invoice = desk.documents(order).remove(0);
    assert!(invoice.number.ends_with("-000001") && invoice.warnings.is_empty(), "{invoice:?}");
    assert_eq!((invoice.local_tax().unwrap().amount, waiting(&desk)), (253, None));
}

#[test]
fn an_invoice_waits_for_the_number_of_its_registration() {
    let mut desk =
        open(json!({"home": "DE", "prices_include_tax": false, "registrations": [{"area": "GB"}]}));
    desk.harness.active_version = WAITING_INVOICES_SINCE;
    let order = sell_to(&mut desk, "GB", "SW1A 1AA");
    let waiting = desk.harness.view().get::<WaitingInvoices>(&order).unwrap();
    assert_eq!((desk.documents(order).len(), waiting), (0, Some(Missing::RegistrationNumber)));
}

#[test]
fn prepaid_goods_have_the_date_of_their_payment_which_a_replacement_keeps() {
    let mut desk = open(german_tax(true));
    let order = desk.place(to_berlin(&[("MUG", 1)]));
    desk.pay(order);
    desk.harness.pass_millis(40 * DAY);
    desk.harness.ok(IssueInvoice { order, replace: true });
    let documents = desk.documents(order);
    let dates = [0, 2].map(|at| (documents[at].supplied_on, documents[at].prepaid_on));
    assert_eq!(dates, [(None, Some(documents[0].date)); 2]);
    assert!(documents.iter().all(|document| document.rendering == crate::invoice::Rendering::Second));
}

fn move_seller(desk: &mut Desk, country: &str, vat_id: &str) {
    let mut moved = StorefrontSettings::default();
    moved.identity.address = Some(address("Tea Ltd", country, "69001"));
    moved.identity.vat_id = Some(vat_id.into());
    desk.harness.ok(UpdateStorefront { if_revision: None, settings: Box::new(moved), password: None });
}

#[test]
fn australian_gst_in_another_currency_needs_an_exchange_rate() {
    for (version, warnings) in
        [(TAX_SYSTEMS_SINCE - 1, &[][..]), (TAX_SYSTEMS_SINCE, &[Warning::MissingExchangeRate])]
    {
        let mut desk = open(json!({"home": "AU", "prices_include_tax": false}));
        desk.harness.active_version = version;
        desk.harness.ok(SetShipping { table: Default::default() });
        move_seller(&mut desk, "AU", "51824753556");
        let mut command = to_berlin(&[("MUG", 1)]);
        command.personal.0.shipping_address = Some(address("Ada", "AU", "2000"));
        let order = desk.place(command);
        desk.pay(order);
        let invoice = desk.documents(order).remove(0);
        assert_eq!((invoice.tax(), invoice.warnings.as_slice()), (149, warnings));
    }
}

#[test]
fn a_french_invoice_has_the_siren_and_for_a_business_the_notes() {
    let mut desk = open(german_tax(true));
    let mut book = tea("book", "BOOK");
    book.variants[0].details.needs_shipping = false;
    book.variants[0].details.tracks_stock = false;
    desk.harness.ok(CreateProduct { content: book });
    let sell = |desk: &mut Desk, lines: &[(&str, u32)], company: Option<&str>| {
        let mut command = to_berlin(lines);
        command.personal.0.details.company = company.map(str::to_owned);
        let order = desk.place(command);
        desk.pay(order);
        desk.documents(order).remove(0)
    };
    let mug = [("MUG", 1)];
    let both = [("MUG", 1), ("BOOK", 1)];
    let business = Some("Café SARL");
    assert!(sell(&mut desk, &mug, business).notes.is_empty());

    move_seller(&mut desk, "FR", "FR40 303 265 045");
    let consumer = sell(&mut desk, &mug, None);
    assert_eq!(consumer.seller.company.number.as_deref(), Some("303265045"));
    assert_eq!((consumer.seller.number_kind, consumer.notes), (Some(NumberKind::Siren), Vec::new()));
    for (lines, supply) in
        [(&mug[..], Note::Goods), (&both[1..], Note::Services), (&both[..], Note::GoodsAndServices)]
    {
        let invoice = sell(&mut desk, lines, business);
        assert_eq!(invoice.notes, [supply, Note::LatePayment, Note::RecoveryCosts, Note::EarlyPayment]);
        assert!(invoice.warnings.is_empty());
    }

    move_seller(&mut desk, "FR", "DE123456788");
    assert_eq!(sell(&mut desk, &mug, business).warnings, [Warning::MissingCompanyNumber]);

    desk.harness.active_version = WAITING_INVOICES_SINCE;
    let mut command = to_berlin(&mug);
    command.personal.0.details.company = business.map(str::to_owned);
    let order = desk.place(command);
    desk.pay(order);
    let waiting = desk.harness.view().get::<WaitingInvoices>(&order).unwrap();
    assert_eq!((desk.documents(order).len(), waiting), (0, Some(Missing::CompanyNumber)));
}

#[test]
fn a_company_number_must_have_the_form_of_its_country() {
    let mut desk = open(german_tax(true));
    let number = |number: &str| settings(|settings| settings.company.number = Some(number.into()));
    for (country, right, wrong) in [
        ("FR", "303 265 045", "303 265 046"),
        ("RE", "303265045", "30326504500011"),
        ("NL", "12345678", "KVK 1234"),
    ] {
        move_seller(&mut desk, country, "DE123456788");
        desk.harness.ok(number(right));
        assert_eq!(desk.harness.refused(number(wrong)).code, Code::InvalidValue, "{wrong}");
    }
    move_seller(&mut desk, "DE", "DE123456788");
    desk.harness.ok(number("HRB 123456 B"));
}
