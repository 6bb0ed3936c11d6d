//! Tests that verbs tolerate what they do not know, and keep what they do not name.

use std::sync::LazyLock;

use serde_json::{Value, json};

use crate::support::{Canned, FakeShop, Ran, Received, User, problem};

/// Returns a released shop's response, or the items of its list.
fn stored(path: &str) -> Value {
    static ALL: LazyLock<Value> = LazyLock::new(|| {
        serde_json::from_str(include_str!("../../../tests/released/fd7638ad/expected.json")).unwrap()
    });
    ALL[format!("/admin/v1/{path}")].clone()
}

fn page(item: Value) -> Value {
    json!({"data": [item], "next_cursor": null})
}

fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

fn product() -> Value {
    let mut product = stored("products")[0].take();
    product["slug"] = json!("ring");
    product["details"]["line_fields"] = json!([
        {"key": "wrap", "label": "Wrap", "type": "checkbox"},
        {"key": "name", "label": "Name", "type": "textarea", "required": true, "max_length": 9, "choices": [], "surcharge": [euros(500)], "new": 7},
    ]);
    product["variants"][0]["details"]["quantity_rules"] = json!([{"step": 2, "new": 7}]);
    product
}

/// Runs a command against a shop that always gives this response. Returns its last change.
fn run(command: &str, input: &str, response: &Value) -> (Ran, Option<Received>) {
    let headers = vec![("etag", "\"r5\"".to_owned())];
    let shop = FakeShop::start(vec![Canned::Answer { status: 200, headers, body: response.to_string() }]);
    let line = format!("--server {} {command}", shop.url());
    let ran = User::new().run_with_input(&Vec::from_iter(line.split(' ')), input);
    (ran, shop.received().into_iter().rfind(|request| request.method != "GET"))
}

/// Returns the body of an edit, which must be conditional.
fn edit(command: &str, input: &str, response: &Value) -> Value {
    let (ran, sent) = run(command, input, response);
    assert_eq!(ran.code, 0, "{command}: {ran:?}");
    let sent = sent.unwrap();
    assert!(sent.header("if-match").is_some_and(|tag| tag != "*"), "{command}");
    assert!(sent.header("idempotency-key").is_some(), "a retry of {command} would get 412");
    serde_json::from_str(&sent.body).unwrap()
}

#[test]
fn unknown_fields_are_ignored_and_unknown_values_are_shown_as_they_are() {
    let mut product = product();
    for (status, warns) in [("draft", false), ("embargoed", true)] {
        product["status"] = json!(status);
        for (command, response) in
            [("product show ring", product.clone()), ("product list", page(product.clone()))]
        {
            let (ran, _) = run(command, "", &response);
            assert!(ran.code == 0 && ran.stdout.contains(status), "{ran:?}");
            assert_eq!(ran.stderr.contains("warning"), warns, "{ran:?}");
        }
    }
    let (ran, sent) = run("product line-field ring name --optional", "", &product);
    assert!(ran.code == 1 && sent.is_none() && ran.stderr.contains("embargoed"), "{ran:?}");
}

#[test]
fn a_declared_table_needs_its_fields_and_shows_unknown_words() {
    let mut token = json!({"id": "tok_1", "state": "lent", "created_at": "2026-01-31T12:00:00Z"});
    let (ran, _) = run("token list", "", &page(token.clone()));
    assert!(ran.code == 1 && ran.stdout.is_empty() && ran.stderr.contains("`expires_at`"), "{ran:?}");
    token["expires_at"] = token["created_at"].clone();
    let (ran, _) = run("token list", "", &page(token));
    assert!(ran.code == 0 && ran.stdout.contains("tok_1  lent") && ran.stderr.is_empty(), "{ran:?}");
}

#[test]
fn edits_keep_unknown_fields() {
    let mut promotion = stored("promotions")[0].take();
    promotion["promotion"] = json!({"name": "vip", "kind": "free_shipping", "new": 7});
    let mut guard = stored("guard/rules");
    guard["rules"][0]["rule"]["new"] = json!(7);
    let mut invoices = stored("invoice-settings");
    invoices["exchange_rates"] = json!([{"currency": "EUR", "tax_currency": "GBP", "rate": "0.8", "valid_from": "2026-01-01", "new": 7}]);
    let mut tax = stored("tax");
    tax["rates"][1]["new"] = json!(7);
    let service =
        json!({"kind": "meta", "id": "1", "name": "Meta", "purpose": "marketing", "hosts": [], "new": 7});
    let autopilot = json!({"enabled": true, "max_voters": 5, "stable_ms": 1, "max_lag": 1, "replace_dead_after_ms": 0, "new": 7});
    for (command, response, pointer) in [
        ("product line-field ring wrap --remove", product(), "/details/line_fields/0/new"),
        ("product quantities ring --min 4", product(), "/variants/0/details/quantity_rules/0/new"),
        ("promotion pause vip", promotion.clone(), "/new"),
        ("promotion set vip max_uses=3", page(promotion), "/new"),
        ("guard add other --path /a", guard, "/rules/0/new"),
        ("invoice rate EUR GBP 0.9 --from 2026-02-01", invoices, "/exchange_rates/1/new"),
        ("tax set --same-net true", tax, "/rates/1/new"),
        ("shipping carrier DHL", json!({"new": 7}), "/new"),
        ("service set meta --id 2", json!({"services": [service], "revision": 1}), "/services/0/new"),
        ("autopilot set --max-voters 3", autopilot, "/new"),
        (
            "settings set offline_methods-=a",
            json!({"offline_methods": [{"id": "a"}, {"new": 7}], "revision": 1}),
            "/offline_methods/0/new",
        ),
    ] {
        assert_eq!(edit(command, "", &response).pointer(pointer), Some(&json!(7)), "{command}");
    }
}

#[test]
fn an_unknown_field_stays_with_its_row() {
    let method = |zone: &str| json!({"name": "post", "zone": [zone], "price": euros(500), "new": zone});
    let shipping = json!({"methods": [method("DE"), method("AT")]});
    let sent = edit(
        "shipping import -",
        "name,zone,price\nbike,DE,1 EUR\npost,AT,9 EUR\npost,DE,5 EUR\n",
        &shipping,
    );
    assert_eq!([0, 1, 2].map(|at| sent["methods"][at]["new"].as_str()), [None, Some("AT"), Some("DE")]);
    let (ran, sent) = run("shipping import -", "name,zone,price\npost,AT,9 EUR\npost,DE,6 EUR\n", &shipping);
    assert!(sent.is_none() && ran.stderr.contains("several rows"), "{ran:?}");
}

#[test]
fn edits_keep_what_they_do_not_name() {
    let mut fields = product()["details"]["line_fields"].take();
    fields[1]["label"] = json!("Text");
    let sent = edit("product line-field ring name --label Text", "", &product());
    assert_eq!(sent["details"]["line_fields"][1], fields[1]);
    let sent = edit("product line-field ring name --no-surcharge", "", &product());
    assert_eq!(sent["details"]["line_fields"][1]["surcharge"], json!([]));
}

#[test]
fn verbs_that_send_a_whole_record_keep_what_they_do_not_name() {
    let mut tax = stored("tax");
    tax["registrations"] = json!([{"area": "GB", "number": "GB1"}]);
    let service =
        json!({"kind": "meta", "id": "1", "name": "Meta", "purpose": "marketing", "hosts": ["a.example"]});
    let services = json!({"services": [service], "revision": 1});
    let client = json!({"app": {"redirect_uris": ["https://a.example/"], "own": true}});
    for (command, response, pointer, expected) in [
        ("tax register GB --from 2027-01-01", &tax, "/registrations/0/number", json!("GB1")),
        ("tax register GB --number=", &tax, "/registrations/0/number", Value::Null),
        ("service set meta --id 2", &services, "/services/0/hosts", json!(["a.example"])),
        ("service set meta --hosts", &services, "/services/0/hosts", json!([])),
        (
            "product line-field ring name --label Name --required",
            &product(),
            "/details/line_fields/1/surcharge/0",
            euros(500),
        ),
        ("client set-app app --redirect https://b.example/", &client, "/own", json!(true)),
        ("client set-app app --own=false", &client, "/redirect_uris/0", json!("https://a.example/")),
    ] {
        let (ran, sent) = run(command, "", response);
        let sent = sent.unwrap_or_else(|| panic!("{command}: {ran:?}"));
        let body: Value = serde_json::from_str(&sent.body).unwrap();
        assert_eq!(body.pointer(pointer).unwrap_or(&Value::Null), &expected, "{command}: {body}");
    }
}

#[test]
fn verbs_that_look_at_a_response_first_show_unknown_values_too() {
    let mut level = stored("stock")[0].take();
    level["location_id"] = json!("later");
    let services = json!({"services": [{"kind": "later"}], "revision": 1});
    for (command, response) in [("stock get TEA-1", page(level)), ("service list", services)] {
        let (ran, _) = run(command, "", &response);
        assert!(ran.code == 0 && ran.stdout.contains("later"), "{ran:?}");
    }
}

#[test]
fn a_configured_passphrase_stays_as_a_restore_reads_it() {
    let config = json!({"revision": 1, "settings": [], "nodes": []});
    let (_, sent) = run("config set backup.passphrase_file=-", " open sesame\n", &config);
    let sent: Value = serde_json::from_str(&sent.unwrap().body).unwrap();
    assert_eq!(sent["secrets"]["backup.passphrase_file"], " open sesame\n");
}

#[test]
fn prices_drafts_and_views_have_the_standard_verbs() {
    let mut product = product();
    product["variants"][0]["sku"] = json!("RING");
    assert_eq!(edit("price set RING 12.50EUR", "", &product)["prices"][0], euros(1250));
    let command = format!("draft set {} -", shop::ids::DraftId([1; 16]));
    assert_eq!(edit(&command, r#"{"a": 3}"#, &json!({"content": {"a": 1, "b": 2}})), json!({"a": 3, "b": 2}));
    let (ran, _) = run("view get orders German", "", &page(json!({"name": "German", "query": "country=DE"})));
    assert!(ran.stdout.contains("country=DE"), "{ran:?}");
}

#[test]
fn a_guessed_verb_destroys_nothing_that_it_does_not_name() {
    let mut product = product();
    product["variants"] = json!([product["variants"][0], product["variants"][0]]);
    for (command, response, words) in [
        ("page add about --title New", json!({}), "already exists"),
        ("role create packer --scope orders:ship", page(json!({"name": "packer"})), "already exists"),
        ("redirect add /Old/ /b", page(json!({"from": "/old", "to": "/a"})), "already exists"),
        ("language add de -", json!({}), "already exists"),
        ("product remove RING-S", product, "several variants"),
    ] {
        let (ran, sent) = run(command, "", &response);
        assert!(ran.code != 0 && sent.is_none() && ran.stderr.contains(words), "{ran:?}");
    }
}

#[test]
fn a_record_without_an_etag_is_not_written_back() {
    let shop = FakeShop::start(vec![crate::support::json(200, "{}")]);
    let ran = User::new().run(&["--server", &shop.url(), "shipping", "carrier", "DHL"]);
    assert!(ran.code == 1 && ran.stderr.contains("no ETag"), "{ran:?}");
    assert!(shop.received().iter().all(|request| request.method == "GET"));
}

#[test]
fn a_quote_is_in_the_shops_currency() {
    let (_, sent) = run("price quote TEA-1 -o json", "", &json!({"currency": "JPY"}));
    assert!(sent.unwrap().body.contains("JPY"));
}

#[test]
fn rules_are_exported_as_json() {
    let response = page(json!({"new": 7}));
    for noun in ["tax", "shipping", "price", "promotion"] {
        let (ran, _) = run(&format!("{noun} export -o json"), "", &response);
        assert_eq!(ran.stdout, format!("{response}\n"), "{ran:?}");
    }
}

#[test]
fn a_rejected_token_is_named_by_its_source() {
    let shop = FakeShop::start(vec![problem(401, "unauthenticated")]);
    let ran = User::new().with("SHOPCTL_TOKEN", "sk_wrong").run(&["--server", &shop.url(), "order", "list"]);
    assert!(ran.stderr.contains("SHOPCTL_TOKEN") && !ran.stderr.contains("sk_wrong"), "{ran:?}");
}

#[test]
fn help_is_a_command() {
    let user = User::new();
    for words in [&[][..], &["order", "refund"], &["product", "show"]] {
        let ran = user.run(&[&["help"], words].concat());
        assert_eq!((ran.code, ran.stdout), (0, user.run(&[words, &["--help"]].concat()).stdout));
    }
    assert_eq!(user.run(&["help", "moon"]).code, 2);
}
