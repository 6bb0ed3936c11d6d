//! Tests the request that each changing verb sends.

use serde_json::Value;

use crate::support::{FakeShop, User, json};

fn check(arguments: &[&str], target: &str, body: &str) {
    let shop = FakeShop::start(vec![json(200, "{}")]);
    // The answer's form does not matter: the change was made, and its answer is printed unchanged.
    let ran = User::new().run(&[&["--server", &shop.url()], arguments].concat());
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "{}\n"), "{ran:?}");
    let mut received = shop.received();
    // Some verbs read the order before or after the change.
    received.retain(|request| request.method != "GET");
    assert_eq!(received.len(), 1);
    let request = &received[0];
    assert_eq!((request.method.as_str(), request.target.as_str()), ("POST", target));
    let parse = |text: &str| (!text.is_empty()).then(|| serde_json::from_str::<Value>(text).unwrap());
    assert_eq!(parse(&request.body), parse(body));
    assert!(request.header("idempotency-key").is_some());
}

const ORDER: &str = "ord_06fzz5q2ks5j8v1mcd0p8qf1w0";
const PAYMENT: &str = "pay_06fzz5q2ks5j8v1mcd0p8qf1w1";

#[test]
fn stock() {
    let path = |verb: &str| format!("/admin/v1/stock/{verb}");
    check(
        &["stock", "adjust", "TEA-1", "-3", "--reason", "damaged"],
        &path("adjust"),
        r#"{"sku":"TEA-1","by":-3,"reason":"damaged"}"#,
    );
    check(&["stock", "set", "TEA-1", "100"], &path("set"), r#"{"sku":"TEA-1","on_hand":100}"#);
    check(
        &["stock", "set", "TEA-1", "100", "--if-on-hand", "90"],
        &path("set"),
        r#"{"sku":"TEA-1","on_hand":100,"if_on_hand":90}"#,
    );
}

#[test]
fn groups() {
    check(
        &["group", "reset", "erp", "orders", "--partition", "3", "--to", "0"],
        "/admin/v1/groups/erp/offsets/reset",
        r#"{"topic":"orders","partition":3,"seq":0}"#,
    );
}

#[test]
fn orders() {
    let path = |verb: &str| format!("/admin/v1/orders/{ORDER}/{verb}");
    check(&["order", "cancel", ORDER], &path("cancel"), "");
    check(&["order", "cancel", ORDER, "--rest"], &path("cancel"), r#"{"rest":true}"#);
    let one = r#"{"lines":[{"line":0,"quantity":1}]}"#;
    check(&["order", "cancel", ORDER, "--line", "0=1"], &path("cancel"), one);
    check(&["order", "mark-paid", ORDER], &path("mark-paid"), "");
    check(
        &["order", "refund", ORDER, "--line", "0=1", "--shipping", "4.90EUR"],
        &path("refunds"),
        r#"{"lines":[{"line":0,"quantity":1}],"shipping":{"amount":490,"currency":"EUR"}}"#,
    );
    check(&["order", "ship", ORDER], &path("fulfilments"), "{}");
    check(
        &[
            "order",
            "ship",
            ORDER,
            "--line",
            "0=2",
            "--line",
            "3=1",
            "--carrier",
            "DHL",
            "--tracking-number",
            "17",
        ],
        &path("fulfilments"),
        r#"{"lines":[{"line":0,"quantity":2},{"line":3,"quantity":1}],"tracking":{"carrier":"DHL","number":"17"}}"#,
    );
}

#[test]
fn payments() {
    let path = |verb: &str| format!("/admin/v1/payments/{PAYMENT}/{verb}");
    check(&["payment", "capture", PAYMENT], &path("capture"), "{}");
    check(&["payment", "void", PAYMENT], &path("void"), "");
    check(&["payment", "refund", PAYMENT], &path("refunds"), "{}");
    check(
        &["payment", "refund", PAYMENT, "--amount", "12.50EUR"],
        &path("refunds"),
        r#"{"amount":{"amount":1250,"currency":"EUR"}}"#,
    );
}

#[test]
fn a_script_is_warned_about_an_order_before_it_is_changed() {
    let order =
        |code: &str| format!(r#"{{"number":1001,"warnings":[{{"code":"{code}","detail":"look out"}}]}}"#);
    for (arguments, code, is_warned) in [
        (&["order", "ship", ORDER][..], "payment_not_captured", true),
        (&["order", "ship", ORDER], "payment_disputed", true),
        (&["order", "refund", ORDER], "payment_disputed", true),
        (&["order", "cancel", ORDER], "payment_disputed", true),
        (&["payment", "refund", PAYMENT], "payment_disputed", true),
        (&["order", "cancel", ORDER], "payment_not_captured", false),
        (&["order", "refund", ORDER], "refund_not_assigned", true),
        (&["order", "ship", ORDER], "money_waits", false),
    ] {
        for more in [&[][..], &["--yes"]] {
            let shop = FakeShop::start(vec![json(200, &order(code))]);
            let ran = User::new().run(&[&["--server", &shop.url()], arguments, more].concat());
            let was_warned = ran.stderr.starts_with("warning: order 1001: look out");
            assert_eq!((ran.code, was_warned), (0, is_warned && more.is_empty()), "{arguments:?} {ran:?}");
        }
    }
}

#[test]
fn a_refund_that_has_sent_nothing_says_so() {
    let withheld = r#"{"warnings":[{"code":"nothing_sent","detail":"nothing was sent"}]}"#;
    let shop = FakeShop::start(vec![json(202, withheld)]);
    let ran = User::new().run(&["--server", &shop.url(), "payment", "refund", PAYMENT, "--yes"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, "nothing was sent\n"), "{ran:?}");
}

#[test]
fn paying_later_changes_only_the_settings_that_are_named() {
    for (arguments, body) in [
        (&["--days", "7"][..], r#"{"manual_payment_days":7}"#),
        (&["--no-deadline"], r#"{"manual_payment_days":null}"#),
        (&["--for", "nobody"], r#"{"manual_payments":false}"#),
        (
            &["--for", "customers", "--group", "trade"],
            r#"{"manual_payment_groups":["trade"],"manual_payments":true,"manual_payments_for":"customers"}"#,
        ),
    ] {
        let shop = FakeShop::start(vec![json(200, "{}")]);
        let ran = User::new().run(&[&["--server", &shop.url(), "payment", "pay-later"], arguments].concat());
        assert_eq!(ran.code, 0, "{ran:?}");
        let request = &shop.received()[0];
        assert_eq!((request.method.as_str(), request.body.as_str()), ("PATCH", body));
    }
}
