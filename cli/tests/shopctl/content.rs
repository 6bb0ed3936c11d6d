//! Tests the verbs for the storefront, pages, redirects, collections and product data.

use serde_json::{Value, json};

use crate::support::{self, Canned, FakeShop, Received, User, problem};

const ID: &str = "prd_06fzz5q2ks5j8v1mcd0p8qf1w2";
const AT: &str = "2026-01-31T12:00:00Z";

fn ok(body: Value) -> Canned {
    support::json(200, &body.to_string())
}

/// Runs a command that succeeds. Returns its last request, and the body of that.
fn run(user: &User, command: &str, input: &str, responses: Vec<Canned>) -> (Received, Value) {
    let shop = FakeShop::start(responses);
    let line = format!("--server {} {command}", shop.url());
    let ran = user.run_with_input(&line.split(' ').collect::<Vec<_>>(), input);
    assert_eq!(ran.code, 0, "{ran:?}");
    let last = shop.received().pop().unwrap();
    let body = serde_json::from_str(&last.body).unwrap_or_default();
    (last, body)
}

fn file(user: &User, name: &str, content: &str) -> String {
    let path = user.home.path().join(name);
    std::fs::write(&path, content).unwrap();
    path.display().to_string()
}

fn product() -> Canned {
    let variant = json!({
        "id": ID.replace("prd", "var"), "sku": "TEA-1", "options": {"Colour": "Sage"}, "prices": [], "backorder": "refuse",
    });
    ok(json!({
        "id": ID, "title": "Tea", "slug": "tea", "description": "", "status": "draft", "tags": [], "options": ["Colour"],
        "variants": [variant], "images": ["https://example.com/a.jpg"], "created_at": AT, "updated_at": AT, "revision": 4,
    }))
}

#[test]
fn options_become_merge_patches() {
    let user = User::new();
    for (command, path, expected) in [
        ("storefront close", "storefront", json!({"access": "password"})),
        ("storefront password", "storefront", json!({"password": "open sesame"})),
        (
            "storefront set --accent= --languages de,en --order-emails= --address city=Berlin",
            "storefront",
            json!({"identity": {"accent": null, "address": {"city": "Berlin"}}, "languages": ["de", "en"], "order_emails": []}),
        ),
        ("redirect delete /old", "redirects", json!({"/old": null})),
        (
            "collection set gifts --parent= --products tea --condition on_sale=true --condition price_below=20EUR",
            "categories/gifts",
            json!({"details": {
                "parent": null, "products": [ID],
                "conditions": [{"on_sale": true}, {"price_below": {"amount": 2000, "currency": "EUR"}}],
            }}),
        ),
    ] {
        let input = if command.ends_with("password") { "open sesame\n" } else { "" };
        let (sent, body) = run(&user, command, input, vec![product()]);
        assert_eq!(
            (sent.method.as_str(), sent.target, body),
            ("PATCH", format!("/admin/v1/{path}"), expected)
        );
    }
}

#[test]
fn the_header_of_a_webhook_comes_from_a_file() {
    let user = User::new();
    let header = "Authorization: Basic YWRh";
    let id = ID.replace("prd", "whk");
    let path = file(&user, "header", &format!("{header}\n"));
    for (command, expected) in [
        (format!("webhook create https://example.com --events order.* --header-file {path}"), json!(header)),
        (format!("webhook set {id} --header-file {path}"), json!(header)),
        (format!("webhook set {id} --no-header"), json!("")),
        (format!("webhook set {id} --description ERP"), Value::Null),
    ] {
        assert_eq!(run(&user, &command, "", vec![ok(json!({}))]).1["header"], expected, "{command}");
    }
    // An empty file must not remove the header.
    let shop = FakeShop::start(vec![ok(json!({}))]);
    let line =
        format!("--server {} webhook set {id} --header-file {}", shop.url(), file(&user, "empty", "\n"));
    let ran = user.run_with_input(&line.split(' ').collect::<Vec<_>>(), "");
    assert_eq!((ran.code, shop.received().len()), (2, 0), "{ran:?}");
}

#[test]
fn the_images_of_sections_are_uploaded_first() {
    let user = User::new();
    file(&user, "hero.gif", "GIF89a");
    let home = file(&user, "home.json", r#"[{"kind": "hero", "image": "hero.gif"}]"#);
    let image =
        ok(json!({"hash": "ab", "url": "/store/v1/images/ab", "content_type": "image/gif", "bytes": 6}));
    let (_, body) = run(&user, &format!("storefront set --home {home}"), "", vec![image]);
    assert_eq!(body, json!({"home": [{"kind": "hero", "image": "/store/v1/images/ab"}]}));
}

#[test]
fn a_page_is_created_or_changed_from_the_revision_that_was_read() {
    let user = User::new();
    let command = format!("page set about --title Us --body {}", file(&user, "about.txt", "<b> & c"));
    let (sent, body) = run(&user, &command, "", vec![problem(404, "not_found"), ok(json!({}))]);
    assert_eq!(
        (sent.header("if-match"), body),
        (None, json!({"title": "Us", "body": "<p>&lt;b&gt; &amp; c</p>"}))
    );
    let page = ok(json!({
        "slug": "about", "path": "/pages/about", "title": "About", "body": "<p>Us</p>", "hidden": false, "translations": {},
        "created_at": AT, "updated_at": AT, "revision": 3,
    }));
    let (sent, body) = run(&user, "page set about --language de --title Wir", "", vec![page]);
    assert_eq!((sent.header("if-match"), &body["body"]), (Some("\"r3\""), &json!("<p>Us</p>")));
    assert_eq!(body["translations"], json!({"de": {"title": "Wir"}}));
}

#[test]
fn product_data_names_images_by_number_and_variants_by_value() {
    let command = "product set tea --image-variants 1=Sage --net-content TEA-1=250g --swatch Sage=#7b8b6f";
    let (sent, body) = run(&User::new(), command, "", vec![product()]);
    assert_eq!(sent.header("if-match"), Some("\"r4\""));
    let details =
        json!({"image_variants": {"https://example.com/a.jpg": ["TEA-1"]}, "swatches": {"Sage": "#7b8b6f"}});
    assert_eq!(body["details"], details);
    assert_eq!(body["variants"][0]["details"], json!({"net_content": {"quantity": 250, "unit": "g"}}));
}

#[test]
fn unmatched_payments_come_with_a_warning_until_they_are_compared() {
    let finding = json!({"code": "payments_unreconciled", "cause": "not yet compared", "command": ""});
    for (findings, warns) in [(ok(json!({"data": [finding]})), true), (ok(json!({"data": []})), false)] {
        let shop = FakeShop::start(vec![ok(json!({"data": [], "next_cursor": null})), findings]);
        let line = format!("--server {} payment unmatched", shop.url());
        let ran = User::new().run_with_input(&line.split(' ').collect::<Vec<_>>(), "");
        assert_eq!((ran.code, ran.stderr.contains("not yet compared")), (0, warns), "{ran:?}");
    }
}
