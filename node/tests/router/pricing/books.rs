//! The books of two months, with figures that are worked out by hand.

use std::io::{Cursor, Read};
use std::sync::atomic::Ordering;

use axum::body::Body;
use http::Request;
use serde_json::{Value, json};
use shop::Timestamp;
use shop::payment::{Dispute, DisputeStatus, ObserveDispute, PaymentStatus, Provider};
use shopnode_api_types::merge_patch;

use super::{Shop, eur, id, to};
use crate::reports::key;

const MARCH: &str = "/admin/v1/reports/books?month=2025-03";

impl Shop {
    pub(super) fn go_to(&self, day: &str) {
        let at: Timestamp = format!("{day}T12:00:00Z").parse().unwrap();
        self.harness.core.behind_ms.store(self.harness.app.clock.now_ms() - at.millis(), Ordering::Relaxed);
    }

    /// Places an order of 240.00 EUR, and takes steps such as `mark-paid`.
    async fn sell(&self, changes: Value, steps: &[&str]) -> Value {
        let order = self.place(changes).await.expect(201);
        for step in steps {
            self.step(&order, step, json!({})).await;
        }
        order
    }

    async fn step(&self, order: &Value, step: &str, body: Value) {
        self.change(&format!("POST /admin/v1/orders/{}/{step}", id(order)), body).await;
    }

    /// Places an order that the sandbox pays, and returns it with the id of its payment.
    async fn sell_by_card(&self) -> (Value, shop::ids::PaymentId) {
        let order = self.sell(json!({"payment": {"provider": "sandbox", "method": "card"}}), &[]).await;
        let payment = id(&order["payment_attempt"]).parse().unwrap();
        self.card_is(&format!("/admin/v1/orders/{}", id(&order)), PaymentStatus::Captured).await;
        (order, payment)
    }

    pub(super) async fn file(&self, path: &str) -> Vec<String> {
        let file = self.harness.admin(&format!("GET /admin/v1/{path}"), &[], "").await;
        assert_eq!(file.status, 200, "{}", file.text);
        file.text.lines().skip(1).map(str::to_owned).collect()
    }
}

fn one_unit() -> Value {
    json!({"lines": [{"line": 0, "quantity": 1}]})
}

/// Returns the figures of the first currency that are not 0, without the tax and the reconciliation.
fn figures(report: &Value) -> Value {
    let mut totals = report["data"][0].clone();
    totals
        .as_object_mut()
        .unwrap()
        .retain(|name, _| !["currency", "tax", "reconciliation"].contains(&name.as_str()));
    for group in totals.as_object_mut().unwrap().values_mut() {
        group.as_object_mut().unwrap().retain(|_, amount| *amount != 0);
    }
    totals
}

pub(super) async fn open() -> Shop {
    let shop = Shop::with(&[(12_000, 2)]).await;
    shop.tax(json!({"one_stop_shop": true})).await;
    let address = json!({"name": "Tea GmbH", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    shop.change(
        "PATCH /admin/v1/storefront",
        json!({"identity": {"address": address, "vat_id": "DE123456789"}}),
    )
    .await;
    shop
}

/// Each order has 40.00 EUR of tax in Austria and France, and 38.32 EUR in Germany.
async fn two_months() -> Shop {
    let shop = open().await;
    shop.go_to("2025-03-05");
    let early = shop.sell(to("AT/1010"), &["mark-paid", "fulfilments"]).await;
    shop.go_to("2025-03-10");
    let settings = json!({"issue_on": "shipment", "invoice_prefix": "R", "credit_note_prefix": "K"});
    shop.change("PATCH /admin/v1/invoice-settings", settings).await;
    let french = shop.sell(to("FR"), &["mark-paid", "fulfilments"]).await;
    let unshipped = shop.sell(json!({}), &["mark-paid"]).await;
    let unpaid = shop.sell(json!({}), &["fulfilments"]).await;
    let card = shop.send("POST /admin/v1/gift-cards", json!({"amount": eur(30_000)})).await.expect(201);
    let by_card = json!({"payment": {"provider": "gift_card", "method": card["code"]}});
    let gift = shop.sell(merge_patch(to("MC/98000"), by_card), &["fulfilments"]).await;
    let (test, _) = shop.sell_by_card().await;
    shop.step(&test, "fulfilments", json!({})).await;

    shop.go_to("2025-04-10");
    shop.step(&unshipped, "fulfilments", json!({})).await;
    shop.step(&unpaid, "mark-paid", json!({})).await;
    // The first two refunds wait for staff to send them.
    for order in [&early, &french, &gift] {
        shop.step(order, "refunds", one_unit()).await;
    }
    shop.change(&format!("POST /admin/v1/gift-cards/{}/disable", id(&card)), json!({})).await;
    shop.go_to("2025-05-10");
    shop.change(&format!("POST /admin/v1/gift-cards/{}/renew", id(&card)), json!({})).await;
    shop.step(&early, "invoices", json!({})).await;
    shop
}

#[tokio::test]
async fn the_summary_explains_why_documents_and_money_differ() {
    let shop = two_months().await;
    let march = shop.get(MARCH).await;
    let expected = json!({
        "documents": {"invoices": 72_000, "total": 72_000, "tax": 11_832},
        "money": {"payments": 96_000, "total": 96_000, "store_credit": 24_000, "received": 72_000},
        "difference": {
            "invoiced_not_paid": 24_000, "paid_not_invoiced": -24_000, "orders_without_invoice": -24_000, "total": -24_000,
        },
        "gift_cards": {"given": 30_000, "redeemed": -24_000, "closing": 6_000},
    });
    assert_eq!((figures(&march), &march["test_records"]), (expected, &json!(2)));
    let expected = json!({
        "documents": {"invoices": 24_000, "credit_notes": -24_000, "tax": -168},
        "money": {"payments": 24_000, "refunds": -12_000, "total": 12_000, "store_credit": -12_000, "received": 24_000},
        "difference": {
            "earlier_invoices_settled": -24_000, "earlier_payments_settled": 24_000, "credited_not_refunded": -12_000,
            "total": -12_000,
        },
        "gift_cards": {"opening": 6_000, "refunded_onto": 12_000, "expired_or_disabled": -18_000},
    });
    assert_eq!(figures(&shop.get("/admin/v1/reports/books?month=2025-04").await), expected);
    let summary = shop.file("exports/books?month=2025-04&file=summary").await;
    let rows = summary.iter().filter_map(|row| row.strip_prefix("2025-04-01,2025-04-30,EUR,"));
    let rows = rows.filter(|row| ["sales,", "to_", "tax,"].iter().any(|group| row.starts_with(*group)));
    let expected = [
        "sales,total,-360.00",
        "to_documents,no_invoice,120.00",
        "to_documents,earlier_sales_invoiced,240.00",
        "to_money,due_without_invoice,-120.00",
        "to_money,earlier_debts_paid,240.00",
        "to_money,earlier_advances_settled,-240.00",
        "to_money,refunds_owed,240.00",
        "to_money,store_credit,120.00",
        "tax,without_invoice,-20.00",
        "tax,owed,-21.68",
    ];
    assert_eq!(Vec::from_iter(rows), expected);
    let owed = shop.get("/admin/v1/reports/books/orders?month=2025-04&difference=refunds_owed&limit=1").await;
    let first = &owed["data"][0];
    assert_eq!(
        json!([first["order_number"], first["amount"], owed["has_more"]]),
        json!(["1001", 12_000, true])
    );
    let tax = shop.get("/admin/v1/reports/tax?month=2025-04").await;
    assert_eq!(json!([tax["basis"], tax["totals"][0]["tax"]]), json!(["mixed", -2_168]));
    let may = figures(&shop.get("/admin/v1/reports/books?month=2025-05").await);
    assert_eq!(may["gift_cards"], json!({"expired_or_disabled": 18_000, "closing": 18_000}));

    for (scopes, status) in [("orders:read", 403), ("payments:read", 403), ("orders:read payments:read", 200)]
    {
        for path in [MARCH, "/admin/v1/reports/books/orders"] {
            shop.harness
                .call(&format!("GET {path}"), &[&key(&shop.harness, scopes)], "")
                .await
                .expect(status);
        }
    }
    for query in ["quarter=2025-Q5", "month=2025-03&year=2025", "file=all", "separator=tab"] {
        let refused = shop.harness.admin(&format!("GET /admin/v1/exports/books?{query}"), &[], "").await;
        assert_eq!(refused.verdict(), (400, "invalid_parameter".into()), "{query}");
    }
}

#[tokio::test]
async fn the_files_have_signed_rows_and_come_in_one_archive() {
    let shop = two_months().await;
    let april = "exports/books?month=2025-04&separator=semicolon";
    let invoices = shop.file(&format!("{april}&file=invoices")).await;
    assert_eq!(invoices.len(), 3);
    assert_eq!(
        invoices[0],
        "2025-04-10;invoice;R000004;1003;2025-04-10;;DE;destination;DE;VAT;19;EUR;201,68;201,68;38,32;240,00;;2025-04-10;;;"
    );
    assert!(invoices[1].starts_with("2025-04-10;credit_note;K000001;1002;"), "{invoices:?}");
    assert!(
        invoices[1]
            .ends_with(";R000001;FR;destination;FR;VAT;20;EUR;-100,00;-100,00;-20,00;-120,00;;2025-04-10;;;"),
        "{invoices:?}"
    );
    let payments = shop.file(&format!("{april}&file=payments")).await;
    let cells = |row: &String| [1, 2, 5, 6, 8].map(|at| row.split(';').nth(at).unwrap()).join(" ");
    let expected = ["payment manual 1004 R000002 240,00", "refund gift_card 1005 K000002 -120,00"];
    assert_eq!(Vec::from_iter(payments.iter().map(cells)), expected);

    let request = Request::get(format!("/admin/v1/{april}")).header("host", "shop.example");
    let request = request.header("authorization", format!("Bearer {}", shop.harness.admin));
    let (_, _, bytes) = shop.harness.send_for_bytes(request.body(Body::empty()).unwrap()).await;
    let mut archive = zip::ZipArchive::new(Cursor::new(bytes)).unwrap();
    let mut text = String::new();
    archive.by_name("invoices-2025-04-01-to-2025-04-30.csv").unwrap().read_to_string(&mut text).unwrap();
    assert_eq!((archive.len(), text.lines().skip(1).map(str::to_owned).collect()), (4, invoices));
}

#[tokio::test]
async fn the_one_stop_shop_counts_each_order_once_and_corrects_its_quarter() {
    let shop = two_months().await;
    let expected = [
        "supply,2025-Q1,AT,standard,20,EUR,200.00,40.00,200.00,40.00,0.00,0.00",
        "supply,2025-Q1,FR,standard,20,EUR,400.00,80.00,400.00,80.00,0.00,0.00",
    ];
    assert_eq!(shop.file("reports/one-stop-shop?quarter=2025-Q1&format=csv").await, expected);
    // The order to Austria has got its invoice in this quarter.
    let expected = [
        "correction,2025-Q1,AT,standard,20,EUR,-100.00,-20.00,-100.00,-20.00,0.00,0.00",
        "correction,2025-Q1,FR,standard,20,EUR,-200.00,-40.00,-200.00,-40.00,0.00,0.00",
    ];
    assert_eq!(shop.file("reports/one-stop-shop?quarter=2025-Q2&format=csv").await, expected);
    let report = shop.get("/admin/v1/reports/one-stop-shop?quarter=2025-Q2").await;
    let totals = json!([{"currency": "EUR", "supplies": 0, "corrections": -6_000, "due": 0}]);
    assert_eq!((&report["totals"], &report["orders_without_invoice"]), (&totals, &json!(1)));
}

#[tokio::test]
async fn a_replaced_invoice_stays_in_the_period_of_its_supply() {
    let shop = open().await;
    shop.go_to("2025-03-30");
    shop.change("PATCH /admin/v1/invoice-settings", json!({"issue_on": "payment"})).await;
    let order = shop.sell(to("FR"), &["mark-paid", "fulfilments"]).await;
    for day in ["2025-04-02", "2025-04-03"] {
        shop.go_to(day);
        shop.step(&order, "invoices", json!({"replace": true})).await;
    }
    let april = shop.file("exports/books?month=2025-04&file=invoices").await;
    let dates = april.iter().map(|row| [4, 17].map(|at| row.split(',').nth(at).unwrap()));
    assert_eq!(Vec::from_iter(dates), [["2025-03-30"; 2]; 4]);
    let quarter = "reports/one-stop-shop?quarter=2025-Q2&format=csv";
    assert_eq!(shop.file(quarter).await, [""; 0]);
    shop.step(&order, "refunds", one_unit()).await;
    assert_eq!(
        shop.file(quarter).await,
        ["correction,2025-Q1,FR,standard,20,EUR,-100.00,-20.00,-100.00,-20.00,0.00,0.00"]
    );
}

#[tokio::test]
async fn without_invoices_the_books_have_the_money_and_lost_disputes() {
    let shop = open().await;
    shop.change("PATCH /admin/v1/invoice-settings", json!({"separate_test_orders": false})).await;
    shop.go_to("2025-03-10");
    let (order, payment) = shop.sell_by_card().await;
    shop.sell(to("GB/BT1 1AA"), &["fulfilments"]).await;
    for (day, status) in [("2025-03-20", DisputeStatus::Lost), ("2025-04-20", DisputeStatus::Won)] {
        shop.go_to(day);
        let amount = serde_json::from_value(order["total"].clone()).unwrap();
        shop.harness.run(ObserveDispute {
            provider: Provider::Sandbox,
            payment: Some(payment),
            payment_object: format!("pi_{payment}"),
            dispute: Dispute {
                object: "du_1".into(),
                status,
                amount,
                reason: "general".into(),
                respond_by: None,
            },
        });
    }
    let march = figures(&shop.get(MARCH).await);
    assert_eq!(march["money"], json!({"payments": 24_000, "lost_disputes": -24_000}));
    assert_eq!(march["difference"], json!({}));
    let april = shop.file("exports/books?month=2025-04&file=payments").await;
    assert!(april[0].contains(",won_dispute,sandbox,card,du_1,1001,,EUR,240.00,"), "{april:?}");
    let supplies = shop.file("reports/one-stop-shop?quarter=2025-Q1&format=csv").await;
    assert_eq!(supplies, ["supply,2025-Q1,XI,standard,20,EUR,200.00,40.00,200.00,40.00,0.00,0.00"]);
}

#[tokio::test]
async fn the_sql_tables_say_nothing_of_the_buyer() {
    let shop = open().await;
    shop.change("PATCH /admin/v1/invoice-settings", json!({"issue_on": "payment"})).await;
    let order = shop
        .sell(
            json!({"details": {"company": "Lovelace Ltd", "vat_id": "DE999999999"}}),
            &["mark-paid", "fulfilments"],
        )
        .await;
    shop.step(&order, "returns", json!({"lines": [{"line": 0, "quantity": 1, "note": "Secret note"}]})).await;
    let declaration = json!({"name": "Ada", "email": "ada@example.com", "contract": "Secret contract", "items": "Secret items"});
    shop.change("POST /store/v1/withdrawals", declaration).await;
    let dump = async |table: &str| {
        let result = shop
            .send("POST /admin/v1/sql", json!({"query": format!("SELECT * FROM {table}")}))
            .await
            .expect(200);
        assert!(result["rows"][0].is_array(), "{table} is empty");
        let personal = ["Ada", "ada@", "Main St", "Town", "Lovelace", "DE999999999", "Secret"];
        personal.into_iter().filter(|text| result["rows"].to_string().contains(text)).count()
    };
    assert_eq!(dump("orders").await, 6);
    for table in ["invoices", "invoice_lines", "invoice_taxes", "returns", "return_lines", "withdrawals"] {
        assert_eq!(dump(table).await, 0, "{table}");
    }
}
