use serde_json::{Value, from_value, json};
use storage::Read;

use super::testing::{address, settings};
use super::{
    EraseBuyers, Invoice, InvoicesToErase, IssueInvoice, IssueOn, LineKind, SetUtcOffsets,
    UpdateInvoiceSettings,
};
use crate::actor::Caller;
use crate::calendar::{Calendar, UtcOffsets};
use crate::catalog::CreateProduct;
use crate::catalog::commands::fixtures::tea;
use crate::codes::Code;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::inventory::SetStock;
use crate::money::{Currency, Money};
use crate::order::downloads::Access;
use crate::order::testing::{Desk, edit, lines, refund, refund_report, sku};
use crate::order::{CancelOrder, EraseOrders, FulfilOrder, PlaceOrder};
use crate::payment::{Choice, MarkPaid, Provider, RefundOrder, RefundStatus, ReversePayment, Source};
use crate::pricing::tax::{ExternalTax, TaxReason};
use crate::pricing::{Occasion, PutPromotion, RulesCache, SetShipping, SetTax};
use crate::storefront::UpdateStorefront;
use crate::time::Timestamp;

const DAY: u64 = 86_400_000;

pub(crate) fn sell(desk: &mut Desk, name: &str, price: i64, tax_category: Option<&str>) {
    let mut content = tea(&name.to_ascii_lowercase(), name);
    content.variants[0].prices = vec![Money::new(price, Currency::EUR)];
    content.variants[0].details.tax_category = tax_category.map(|category| category.parse().unwrap());
    desk.harness.ok(CreateProduct { content });
    desk.harness.ok(SetStock { sku: sku(name), location: None, on_hand: 1_000, if_on_hand: None });
}

pub(crate) fn german_tax(is_gross: bool) -> Value {
    json!({"home": "DE", "prices_include_tax": is_gross, "rates": [
        {"area": "DE", "name": "VAT", "percent": "19"},
        {"area": "DE", "name": "VAT", "percent": "7", "category": "reduced"},
    ]})
}

/// Makes a shop with coffee at 17.80 (reduced), mugs at 14.90, shipping at 4.90, and the code `TEN` for 10 % off.
pub(crate) fn shop(issue_on: IssueOn, tax: Value) -> Desk {
    let mut desk = Desk::new();
    desk.issue_invoices(issue_on);
    desk.settings(|settings| settings.manual_payments = true);
    desk.harness.ok(SetTax { table: from_value(tax).unwrap() });
    let methods = json!({"methods": [{"name": "post", "title": "Post", "zone": ["DE", "CA"], "price": Money::new(490, Currency::EUR)}]});
    desk.harness.ok(SetShipping { table: from_value(methods).unwrap() });
    let promotion = json!({"name": "ten", "kind": "order_percentage", "percent": "10", "code": "TEN"});
    desk.harness.ok(PutPromotion { promotion: from_value(promotion).unwrap() });
    sell(&mut desk, "COFFEE", 1780, Some("reduced"));
    sell(&mut desk, "MUG", 1490, None);
    desk
}

pub(crate) fn to_berlin(wanted: &[(&str, u32)]) -> PlaceOrder {
    let mut order = lines(wanted);
    order.personal.0.shipping_address = Some(address("Ada", "DE", "10115"));
    order
}

pub(crate) fn by_hand() -> Option<Choice> {
    Some(Choice { provider: Provider::Manual, method: String::new(), capture: None })
}

pub(crate) fn buy(desk: &mut Desk, order: PlaceOrder) -> OrderId {
    let order = desk.place(order);
    desk.pay(order);
    order
}

pub(crate) fn ship(desk: &mut Desk, order: OrderId, lines: &[(u16, u32)]) {
    desk.harness.ok(FulfilOrder::new(order, lines.to_vec()));
}

pub(crate) fn goodwill(order: OrderId, amount: Option<i64>) -> RefundOrder {
    RefundOrder { order, amount, items: Default::default() }
}

/// Describes each document as `number: percent net+tax, …`.
fn sums(desk: &Desk, order: OrderId) -> Vec<String> {
    let describe = |invoice: &Invoice| {
        let groups = invoice.groups.iter().map(|group| {
            let rates = Vec::from_iter(group.taxes.iter().map(|tax| tax.percent.to_string()));
            format!("{}% {}+{}", rates.join("&"), group.net, group.tax())
        });
        format!("{}: {}", invoice.number, Vec::from_iter(groups).join(", "))
    };
    desk.documents(order).iter().map(describe).collect()
}

#[test]
fn an_invoice_has_the_tax_of_its_order_and_a_cancellation_takes_it_back() {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    let mut command = to_berlin(&[("COFFEE", 1), ("MUG", 1)]);
    command.checkout.codes = vec!["TEN".into()];
    let unpaid = desk.place(command.clone());
    let order = buy(&mut desk, command);
    assert_eq!(sums(&desk, unpaid), [""; 0]);
    desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
    assert_eq!(
        sums(&desk, order),
        ["INV-2026-000001: 7% 1747+122, 19% 1314+250", "CN-2026-000001: 7% 1747+122, 19% 1314+250"]
    );
    let [invoice, note] = &desk.documents(order)[..] else { unreachable!() };
    let described = invoice.lines.iter().map(|line| (line.unit_price, line.discount, line.net + line.tax));
    assert_eq!(
        Vec::from_iter(described),
        [(Some(1780), 178, 1602), (Some(1490), 149, 1341), (None, 0, 267), (None, 0, 223)]
    );
    assert_eq!([&invoice.settled, &note.settled], [&[(Provider::Sandbox, 3433)]; 2]);
    assert_eq!((&note.corrects[0].number, &note.buyer), (&invoice.number, &invoice.buyer));
}

#[test]
fn each_shipment_has_an_invoice_and_a_credit_note_names_the_right_one() {
    let mut desk = shop(IssueOn::Shipment, german_tax(false));
    let order = buy(&mut desk, to_berlin(&[("MUG", 2), ("TEA-1", 1)]));
    assert_eq!(sums(&desk, order), [""; 0]);
    ship(&mut desk, order, &[(0, 2)]);
    ship(&mut desk, order, &[]);
    desk.harness.ok(refund(order, &[(1, 1)], &[]));
    assert_eq!(
        sums(&desk, order),
        ["INV-2026-000001: 19% 3470+659", "INV-2026-000002: 19% 999+190", "CN-2026-000001: 19% 999+190"]
    );
    let documents = desk.documents(order);
    assert_eq!(Vec::from_iter(documents[2].corrects.iter().map(|it| &it.number)), ["INV-2026-000002"]);
    assert!(documents.iter().all(|it| it.open_amount() == 0 && it.supplied_on.is_some()));
}

#[test]
fn an_order_that_ships_unpaid_gets_its_invoice_then_with_the_way_to_pay() {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    desk.settings(|settings| {
        settings.manual_payments = true;
        settings.payment_instructions = Some("By bank transfer".into());
    });
    let order = desk.place(PlaceOrder { payment: by_hand(), ..to_berlin(&[("MUG", 2)]) });
    assert_eq!(sums(&desk, order), [""; 0]);
    ship(&mut desk, order, &[(0, 1)]);
    desk.harness.ok(MarkPaid { order });
    let [invoice] = &desk.documents(order)[..] else { panic!("{:?}", sums(&desk, order)) };
    assert_eq!(
        (invoice.open_amount(), invoice.payment_instructions.as_deref()),
        (3470, Some("By bank transfer"))
    );
}

#[test]
fn goodwill_lowers_every_rate_and_moves_when_its_goods_come_back() {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    desk.harness.ok(SetShipping { table: Default::default() });
    let order = buy(&mut desk, to_berlin(&[("COFFEE", 1), ("MUG", 1)]));
    ship(&mut desk, order, &[]);
    desk.harness.ok(goodwill(order, Some(327)));
    desk.harness.ok(refund(order, &[(1, 1)], &[]));
    desk.harness.ok(goodwill(order, None));
    assert_eq!(
        sums(&desk, order),
        [
            "INV-2026-000001: 7% 1664+116, 19% 1252+238",
            "CN-2026-000001: 7% 166+12, 19% 125+24",
            "CN-2026-000002: 19% 1127+214, 7% 139+10",
            "CN-2026-000003: 7% 1359+94",
        ]
    );
}

#[test]
fn a_failed_refund_and_its_repetition_share_one_credit_note() {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    let order = buy(&mut desk, to_berlin(&[("MUG", 2)]));
    ship(&mut desk, order, &[]);
    desk.harness.ok(refund(order, &[(0, 1)], &[]));
    let before = sums(&desk, order);
    desk.harness.pass_millis(1_000);
    desk.observe(refund_report(RefundId::of(order, 1), RefundStatus::Failed, 1490), Source::Webhook);
    assert_eq!(desk.order(order).refunding(), 0);
    desk.harness.pass_millis(1_000);
    desk.harness.ok(goodwill(order, Some(1490)));
    assert_eq!((before.len(), sums(&desk, order)), (2, before));
}

#[test]
fn a_swap_credits_the_old_item_and_invoices_the_new_one() {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    let order = buy(&mut desk, to_berlin(&[("COFFEE", 2)]));
    desk.harness.ok(edit(order, &[("MUG", 1)], &[(0, 1)]));
    assert_eq!(sums(&desk, order)[1..], ["INV-2026-000002: 19% 1252+238", "CN-2026-000001: 7% 1663+117"]);
    assert_eq!(desk.documents(order)[1].open_amount(), 0);
}

#[test]
fn taxes_side_by_side_and_untaxed_exports_keep_their_shipping() {
    let tax = json!({"home": "CA-BC", "prices_include_tax": false, "rates": [
        {"area": "CA-BC", "name": "GST", "percent": "5"},
        {"area": "CA-BC", "name": "PST", "percent": "7"},
        {"area": "CA-BC", "name": "GST", "percent": "5", "category": "reduced"},
        {"area": "CA-BC", "name": "PST", "percent": "0", "category": "reduced"},
    ]});
    let mut desk = shop(IssueOn::Payment, tax);
    let mut command = to_berlin(&[("COFFEE", 1), ("MUG", 1)]);
    let abroad = buy(&mut desk, command.clone());
    assert_eq!(sums(&desk, abroad), ["INV-2026-000001: % 3760+0"]);
    let region = Some("BC".into());
    command.personal.0.shipping_address =
        Some(crate::user::Address { region, ..address("Ada", "CA", "V6B 1A1") });
    let order = buy(&mut desk, command);
    assert_eq!(sums(&desk, order), ["INV-2026-000002: 0&5% 2047+102, 5&7% 1713+206"]);
}

#[test]
fn the_tax_of_an_external_provider_is_assigned_to_its_rates() {
    let mut desk =
        shop(IssueOn::Payment, json!({"home": "DE", "prices_include_tax": false, "provider": "outside"}));
    let mut command = to_berlin(&[("COFFEE", 1), ("MUG", 1)]);
    let view = desk.harness.view();
    let now = desk.harness.now();
    let occasion = Occasion { now, active_version: 9, actor: crate::Actor::Guest };
    let quote = command.quote(&view, &RulesCache::default().get(&view).unwrap(), occasion).unwrap();
    drop(view);
    let rate = |percent, net, amount| json!({"name": "vat", "percent": percent, "area": "DE", "net": net, "amount": amount});
    let named = from_value(json!([rate("19", 1980, 376), rate("7", 1780, 125)])).unwrap();
    let as_fee = from_value(json!([rate("0", 3760, 501)])).unwrap();
    for (taxes, expected) in [(named, "7% 1780+125, 19% 1980+376"), (as_fee, "13.32% 3760+501")] {
        let id = "1".into();
        let question = quote.tax_question.as_ref().unwrap().hash();
        command.checkout.outside_tax = Some(ExternalTax {
            id,
            question,
            lines: vec![125, 283],
            shipping: 93,
            taxes,
            shipping_excess: 0,
        });
        let order = buy(&mut desk, command.clone());
        assert_eq!(sums(&desk, order)[0].split_once(": ").unwrap().1, expected);
        assert_eq!(desk.documents(order)[0].groups[0].reason, Some(TaxReason::OutsideProvider));
    }
}

#[test]
fn numbers_continue_another_system_and_restart_at_the_shop_s_new_year() {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    let number = |desk: &mut Desk| {
        let order = buy(desk, to_berlin(&[("MUG", 1)]));
        desk.documents(order).remove(0).number
    };
    let start = |next| UpdateInvoiceSettings { next_invoice_number: Some(next), ..settings(|_| ()) };
    desk.harness.ok(start(500));
    assert_eq!(number(&mut desk), "INV-2026-000500");
    assert_eq!(desk.harness.refused(start(600)).errors[0].pointer, "/next_invoice_number");

    desk.harness.ok(settings(|settings| settings.separate_test_orders = true));
    assert_eq!(number(&mut desk), "TEST-INV-2026-000001");
    desk.harness.ok(settings(|_| ()));
    desk.harness.pass_millis(365 * DAY - 30 * 60_000);
    assert_eq!(number(&mut desk), "INV-2026-000501");
    desk.harness.ok(SetUtcOffsets { offsets: UtcOffsets(vec![(Timestamp::default(), 3_600)]) });
    assert_eq!(number(&mut desk), "INV-2027-000001");
}

#[test]
fn earlier_orders_get_an_invoice_on_request_and_keep_getting_credit_notes() {
    let mut desk = shop(IssueOn::Never, german_tax(true));
    let order = buy(&mut desk, to_berlin(&[("MUG", 1)]));
    let issue = |replace| IssueInvoice { order, replace };
    assert_eq!(desk.harness.refused(issue(false)).code, Code::Conflict);
    desk.harness.pass_millis(1);
    desk.harness.ok(settings(|_| ()));
    ship(&mut desk, order, &[]);
    assert_eq!(desk.harness.refused(issue(true)).code, Code::Conflict);
    desk.harness.ok(issue(false));
    assert_eq!(desk.harness.refused(issue(false)).code, Code::Conflict);
    desk.harness.ok(issue(true));

    let no_seller = || UpdateStorefront { if_revision: None, settings: Box::default(), password: None };
    assert_eq!(desk.harness.refused(no_seller()).code, Code::Conflict);
    desk.harness.ok(settings(|settings| settings.issue_on = IssueOn::Never));
    desk.harness.ok(no_seller());
    desk.harness.ok(goodwill(order, Some(119)));
    let documents = desk.documents(order);
    let described = documents.iter().map(|it| (it.total().amount * it.kind.sign(), it.corrects.len()));
    assert_eq!(Vec::from_iter(described), [(1980, 0), (-1980, 1), (1980, 0), (-119, 1)]);
    assert_eq!(
        (documents[3].lines[0].kind, &documents[3].seller),
        (LineKind::Goodwill, &documents[0].seller)
    );
    assert_eq!(documents[3].corrects[0].number, documents[2].number);
}

#[test]
fn an_erased_buyer_stays_on_invoices_until_their_period_ends() {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    desk.harness.ok(settings(|settings| settings.retention_years = 1));
    let [erased, other] = [(); 2].map(|()| buy(&mut desk, to_berlin(&[("MUG", 1)])));
    desk.harness.ok(EraseOrders { orders: vec![erased] });
    desk.harness.ok(goodwill(erased, Some(100)));
    let buyers = |desk: &mut Desk, days| {
        desk.harness.pass_millis(days * DAY);
        desk.harness.ok(EraseBuyers {});
        [erased, other].map(|order| desk.documents(order).iter().filter(|it| it.buyer.is_some()).count())
    };
    assert_eq!([buyers(&mut desk, 730), buyers(&mut desk, 1)], [[2, 1], [0, 1]]);
    assert_eq!(desk.harness.view().scan(storage::Span::<InvoicesToErase>::all()).count(), 0);
}

fn totals(desk: &Desk, order: OrderId) -> Vec<i64> {
    desk.documents(order).iter().map(|document| document.kind.sign() * document.total().amount).collect()
}

#[test]
fn a_swap_issues_both_documents_together() {
    for is_one_edit in [true, false] {
        let mut desk = shop(IssueOn::Payment, german_tax(true));
        desk.harness.active_version = crate::VERSIONS.most;
        let order = buy(&mut desk, to_berlin(&[("MUG", 1)]));
        if !is_one_edit {
            desk.harness.ok(edit(order, &[("COFFEE", 1)], &[]));
        }
        desk.harness.ok(edit(order, if is_one_edit { &[("COFFEE", 1)] } else { &[] }, &[(0, 1)]));
        assert_eq!(totals(&desk, order), [1_980, 1_780, -1_490]);
        assert_eq!(desk.documents(order)[1].open_amount(), 290);
    }
}

/// Adds `EBOOK` at 6.00 to the shop.
fn with_ebook(issue_on: IssueOn) -> Desk {
    let mut desk = shop(issue_on, german_tax(true));
    desk.harness.active_version = crate::VERSIONS.most;
    for command in crate::catalog::fixtures::upload_file("guide") {
        desk.harness.ok(command);
    }
    let mut content = tea("ebook", "EBOOK");
    content.variants[0].prices = vec![Money::new(600, Currency::EUR)];
    let details = &mut content.variants[0].details;
    details.needs_shipping = false;
    details.tracks_stock = false;
    details.downloads = vec!["guide".parse().unwrap()];
    desk.harness.ok(CreateProduct { content });
    desk
}

#[test]
fn a_download_on_invoice_is_invoiced_and_falls_due() {
    for issue_on in [IssueOn::Payment, IssueOn::Shipment, IssueOn::Never] {
        let mut desk = with_ebook(issue_on);
        let alone = desk.place(PlaceOrder { payment: by_hand(), ..to_berlin(&[("EBOOK", 1)]) });
        let mixed = desk.place(PlaceOrder { payment: by_hand(), ..to_berlin(&[("EBOOK", 1), ("MUG", 1)]) });
        assert_eq!(
            (totals(&desk, mixed), desk.order(mixed).payment_due_at(&Calendar::default())),
            (vec![], None)
        );
        ship(&mut desk, mixed, &[]);
        for (order, total) in [(alone, 600), (mixed, 2_580)] {
            let expected = Vec::from_iter((issue_on != IssueOn::Never).then_some(total));
            assert_eq!(totals(&desk, order), expected);
            assert!(desk.order(order).payment_due_at(&Calendar::default()).is_some());
            desk.harness.ok(MarkPaid { order });
            assert_eq!(totals(&desk, order), expected);
        }
        desk.harness.ok(ReversePayment { payment: PaymentId::of(alone, 1), received: 0 });
        assert_eq!(desk.order(alone).download_access(0), Access::Unpaid);
    }
}

#[test]
fn a_download_is_supplied_before_its_parcel() {
    let mut desk = with_ebook(IssueOn::Shipment);
    let order = buy(&mut desk, to_berlin(&[("EBOOK", 1), ("MUG", 1)]));
    let invoice = &desk.documents(order)[0];
    assert_eq!((invoice.total().amount, invoice.supplied_on), (600, Some(invoice.date)));
}
