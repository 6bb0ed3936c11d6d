//! Tests files of promotions, prices, tax rates and shipping methods.

use serde_json::{Value, json};

use crate::support::{self, Canned, FakeShop, Ran, User};

const LATER: &str = "2099-01-01T00:00:00Z";

/// Imports a file into a shop that gives these responses. Returns the bodies of its `PUT` requests.
fn import(command: &str, responses: &[Value], file: impl AsRef<[u8]>) -> (Ran, Vec<Value>) {
    import_with(command, responses, file, vec![("/admin/v1/audit", answer(page(json!([]))))])
}

fn answer(body: Value) -> Canned {
    support::json(200, &body.to_string())
}

/// Returns the routes of an audit trail that has one edit.
fn trail(object: &str, pointer: &str, before: Value) -> Vec<(&'static str, Canned)> {
    let member = json!({"pointer": pointer, "before": before, "after": null, "private": false});
    let entry = json!({
        "index": 7, "at": LATER, "until": LATER, "actor": "key", "request_id": "req_06fzz5q2ks5j8v1mcd0p8qf1w2",
        "command": "edit", "commands": 1, "records": 1, "objects": [object],
    });
    let mut detail = entry.clone();
    detail["changes"] =
        json!([{"object": object, "action": "changed", "omitted": false, "members": [member]}]);
    vec![("/admin/v1/audit/7", answer(detail)), ("/admin/v1/audit", answer(page(json!([entry]))))]
}

fn import_with(
    command: &str,
    responses: &[Value],
    file: impl AsRef<[u8]>,
    routes: Vec<(&'static str, Canned)>,
) -> (Ran, Vec<Value>) {
    let script = responses.iter().map(|body| Canned::Answer {
        status: 200,
        headers: vec![("content-type", "application/json".into()), ("etag", "\"r5\"".into())],
        body: body.to_string(),
    });
    let shop = FakeShop::with_routes(script.collect(), routes);
    let user = User::new();
    let url = shop.url();
    let path = user.home.path().join("file");
    std::fs::write(&path, file).unwrap();
    let mut words = command.split(' ');
    let start = ["--server", &url, words.next().unwrap(), "import", path.to_str().unwrap()];
    let ran = user.run(&start.into_iter().chain(words).collect::<Vec<_>>());
    let puts = shop.received().into_iter().filter(|request| request.method == "PUT");
    (ran, puts.map(|request| serde_json::from_str(&request.body).unwrap()).collect())
}

fn page(data: Value) -> Value {
    json!({"data": data, "next_cursor": null})
}

fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

fn vip() -> Value {
    let promotion =
        json!({"name": "vip", "code": "VIP50", "kind": "order_percentage", "percent": "50", "max_uses": 5});
    page(json!([{"promotion": promotion, "uses": {"held": 0, "used": 0}}]))
}

fn catalog() -> Value {
    page(json!([{
        "id": "prd_06fzz5q2ks5j8v1mcd0p8qf1w2", "title": "Tea", "slug": "tea", "description": "",
        "status": "published", "category": "tea", "tags": ["green"], "options": [], "images": [],
        "created_at": "2026-01-31T12:00:00Z", "updated_at": "2026-01-31T12:00:00Z", "revision": 1,
        "variants": [{
            "id": "var_06fzz5q2ks5j8v1mcd0p8qf1w2", "sku": "TEA-1", "options": {}, "prices": [euros(999)],
            "backorder": "refuse",
        }],
    }]))
}

#[test]
fn a_promotion_keeps_what_the_file_has_no_column_for() {
    let (ran, sent) = import("promotion", &[vip()], "name,kind,percent\nvip,order_percentage,40\n");
    assert_eq!((&sent[0]["code"], &sent[0]["max_uses"]), (&json!("VIP50"), &json!(5)), "{ran:?}");
    assert_eq!(sent[0]["percent"], "40");
    let (ran, sent) = import("promotion", &[vip()], "name,max_uses\nVIP,\n");
    assert_eq!((&sent[0]["percent"], &sent[0]["max_uses"]), (&json!("50"), &Value::Null), "{ran:?}");
}

#[test]
fn an_old_export_undoes_no_later_change_unless_it_is_told_to() {
    let shop =
        FakeShop::start(vec![Canned::Answer { status: 200, headers: Vec::new(), body: vip().to_string() }]);
    let exported = User::new().run(&["--server", &shop.url(), "promotion", "export"]).stdout;
    let file = exported.replace("VIP50", "VIP60");
    let mut paused = vip();
    paused["data"][0]["promotion"]["paused"] = json!(true);
    for (command, stored, puts) in
        [("promotion", vip(), 1), ("promotion", paused.clone(), 0), ("promotion --overwrite", paused, 1)]
    {
        let (ran, sent) = import(command, &[stored], &file);
        assert_eq!((sent.len(), ran.stderr.contains("--overwrite")), (puts, puts == 0), "{ran:?}");
    }
}

#[test]
fn a_price_keeps_its_conditions() {
    let rule = |least| json!({"list": "trade", "price": euros(650), "group": "trade", "min_quantity": least});
    let prices = |rules| [page(json!([{"sku": "TEA-1", "rules": rules}])), catalog()];
    let (ran, sent) = import("price", &prices(json!([rule(10)])), "sku,list,price\nTEA-1,trade,6 EUR\n");
    let kept = &sent[0]["variants"][0]["rules"][0];
    assert_eq!((&kept["group"], &kept["min_quantity"]), (&json!("trade"), &json!(10)), "{ran:?}");
    assert_eq!(kept["price"], euros(600));

    let tiers = prices(json!([rule(10), rule(50)]));
    for (file, column) in [
        ("sku,list,price\nTEA-1,trade,6 EUR\n", "min_quantity"),
        // A further tier must not be for everybody.
        (
            "sku,list,price,min_quantity\nTEA-1,trade,6 EUR,10\nTEA-1,trade,5 EUR,50\nTEA-1,trade,4 EUR,99\n",
            "group",
        ),
    ] {
        let (ran, sent) = import("price", &tiers, file);
        assert!(ran.code == 2 && sent.is_empty() && ran.stderr.contains(column), "{ran:?}");
    }
}

#[test]
fn a_tax_rate_and_a_shipping_method_keep_what_the_file_has_no_column_for() {
    let rates = json!([
        {"area": "DE", "name": "VAT", "percent": "19", "shipping": "taxed"},
        {"area": "FR", "name": "TVA", "percent": "20"},
    ]);
    let tax = json!({"home": "DE", "prices_include_tax": true, "rates": rates});
    let (ran, sent) = import("tax --overwrite", &[tax], "area,name,percent\nde,VAT,21\n");
    assert_eq!(sent[0]["rates"][0]["shipping"], "taxed", "{ran:?}");
    assert!(ran.stderr.contains("warning") && ran.stderr.contains("FR"), "{ran:?}");

    let method =
        |zone, free| json!({"name": "post", "zone": [zone], "price": euros(490), "free_from": euros(free)});
    let shipping = json!({"methods": [method("DE", 5_000), method("AT", 9_000)]});
    let (ran, sent) = import("shipping", &[shipping], "name,zone,price\npost,AT | CH,9 EUR\npost,de,5 EUR\n");
    let free = |at: usize| &sent[0]["methods"][at]["free_from"]["amount"];
    assert_eq!([free(0), free(1)], [9_000, 5_000], "{ran:?}");
}

#[test]
fn the_encoding_is_detected_and_named() {
    let file = b"name,title,zone,price\nx,Przesy\xb3ka,PL,1 EUR\n";
    let (ran, sent) = import("shipping", &[json!({})], file);
    assert_eq!(sent[0]["methods"][0]["title"], "Przesyłka", "{ran:?}");
    assert!(ran.stderr.contains("read as") && ran.stderr.contains("Przesyłka"), "{ran:?}");
    let (ran, sent) = import("shipping --encoding windows-1252", &[json!({})], file);
    assert_eq!(sent[0]["methods"][0]["title"], "Przesy³ka", "{ran:?}");
}

#[test]
fn dates_are_read_as_spreadsheets_save_them() {
    let file = |from: &str, until: &str| format!("name,from,until\nvip,{from},{until}\n");
    for (command, from, until) in [
        ("promotion", "01.02.2099", "01.03.2099 18:30"),
        ("promotion --date-order day-first", "1/2/2099", "1/3/2099 18:30"),
        ("promotion --date-order month-first", "2/1/2099", "3/1/2099 6:30 PM"),
    ] {
        let (ran, sent) = import(command, &[vip()], file(from, until));
        assert_eq!(ran.code, 0, "{ran:?}");
        assert_eq!(
            [&sent[0]["from"], &sent[0]["until"]],
            ["2099-02-01T00:00:00.000Z", "2099-03-01T18:30:00.000Z"]
        );
    }
    let (ran, sent) = import("promotion", &[vip()], file("2/1/2099", "3/31/2099"));
    assert_eq!(sent[0]["from"], "2099-02-01T00:00:00.000Z", "the other date shows the order: {ran:?}");
    let (ran, sent) = import("promotion", &[vip()], file("2/1/2099", "3/1/2099"));
    assert!(sent.is_empty() && ran.stderr.contains("2099-01-02 or 2099-02-01"), "{ran:?}");
}

#[test]
fn times_are_read_and_shown_in_the_shops_zone() {
    let run = |zone: &str, command: &str, input: &str| {
        let mut promotions = vip();
        promotions["data"][0]["promotion"]["until"] = json!("2099-07-31T15:00:00Z");
        let headers = vec![("shopnode-time-zone", zone.to_owned())];
        let shop =
            FakeShop::start(vec![Canned::Answer { status: 200, headers, body: promotions.to_string() }]);
        let line = format!("--server {} promotion {command}", shop.url());
        (
            User::new().run_with_input(&line.split(' ').collect::<Vec<_>>(), input),
            shop.received().pop().unwrap().body,
        )
    };
    let file = "name,from\nvip,01.07.2099\n";
    let (ran, sent) = run("Asia/Tokyo", "import -", file);
    assert!(sent.contains("2099-06-30T15:00:00.000Z") && ran.stderr.contains("Asia/Tokyo"), "{sent} {ran:?}");
    let (ran, sent) = run("Asia/Tokyo", "simulate - --at 2099-07-02T09:30", file);
    assert!(sent.contains("2099-07-02T00:30:00.000Z"), "{sent} {ran:?}");
    for command in ["list", "export"] {
        let (ran, _) = run("Asia/Tokyo", command, "");
        assert!(ran.stdout.contains("2099-08-01T00:00:00+09:00"), "{ran:?}");
    }
    let (ran, sent) = run("Europe/Atlantis", "import -", file);
    assert!(ran.code == 1 && sent.is_empty() && ran.stderr.contains("Europe/Atlantis"), "{ran:?}");
}

#[test]
fn a_workbook_is_read() {
    let (ran, sent) = import("promotion", &[vip()], include_bytes!("promotions.xlsx"));
    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(sent[0]["percent"], "7", "the cell shows 7 %, and holds 0.07");
    assert_eq!(
        [&sent[0]["from"], &sent[0]["until"]],
        ["2099-02-01T00:00:00.000Z", "2099-03-01T18:30:00.000Z"]
    );
}

#[test]
fn a_rule_that_can_never_apply_is_a_warning() {
    let file = "name,kind,percent,skus,categories,tags,until\n\
        a,product_percentage,5,TEA-1,tea,green,\nb,product_percentage,5,TEA-1 | TEE-2,,,\n\
        c,product_percentage,5,,coffee,Green,\nd,product_percentage,5,,,,2001-01-01 12:00\n";
    let (ran, sent) = import("promotion", &[vip(), catalog()], file);
    assert_eq!((ran.code, sent.len(), ran.stderr.matches("warning").count()), (0, 4, 4), "{ran:?}");
    for words in ["row 3", "TEE-2", "coffee", "Green", "2001-01-01"] {
        assert!(ran.stderr.contains(words), "{words}: {ran:?}");
    }
    let (ran, _) = import("price", &[page(json!([])), catalog()], "sku,list,price\nTEA-1,sale,12 EUR\n");
    assert!(ran.code == 0 && ran.stderr.contains("9.99 EUR"), "{ran:?}");
    let (ran, _) = import("promotion", &[vip()], "name,areas\nvip,DE/ABC\n");
    assert!(ran.code == 0 && ran.stderr.contains("DE/ABC matches no address"), "{ran:?}");
    let file = "name,zone,basis,price,tiers,max_grams\npost,DE,weight,4 EUR,5000=9 EUR,2000\n";
    let (ran, _) = import("shipping", &[json!({})], file);
    assert!(ran.code == 0 && ran.stderr.contains("above max_grams"), "{ran:?}");
}

#[test]
fn a_file_that_the_shop_would_refuse_halfway_changes_nothing() {
    let file = "sku,list,price\nTEA-1,a,5 EUR\nTEE-2,b,5 EUR\n";
    let (ran, sent) = import("price", &[page(json!([])), catalog()], file);
    assert!(ran.code == 1 && sent.is_empty() && ran.stderr.contains("row 3"), "{ran:?}");
    let (ran, sent) =
        import("promotion", &[vip()], "name,code,kind\na,A,free_shipping\nb,vip50,free_shipping\n");
    assert!(ran.code == 1 && sent.is_empty() && ran.stderr.contains("VIP50"), "{ran:?}");
}

#[test]
fn only_a_current_export_removes_rules_unasked() {
    let method = |name, zone| json!({"name": name, "zone": [zone], "price": euros(490)});
    let shipping = [json!({"methods": [method("post", "DE"), method("post", "AT"), method("bike", "DE")]})];
    let rule = |least| json!({"list": "trade", "price": euros(650), "min_quantity": least});
    let prices = [page(json!([{"sku": "TEA-1", "rules": [rule(10), rule(50)]}])), catalog()];
    for (noun, stored, file, named) in [
        ("shipping", &shipping[..], "name,zone,price\npost,DE,5 EUR\npost,AT,9 EUR\n", "bike"),
        ("shipping", &shipping[..], "name,zone,price\npost,DE,5 EUR\nbike,DE,1 EUR\n", "post"),
        ("price", &prices[..], "sku,list,price,min_quantity\nTEA-1,trade,6 EUR,10\n", "TEA-1 trade"),
    ] {
        let (ran, sent) = import(noun, stored, file);
        assert!(ran.code == 1 && sent.is_empty() && ran.stderr.contains(named), "{ran:?}");
        let (ran, sent) = import(&format!("{noun} --overwrite"), stored, file);
        assert_eq!(sent.len(), 1, "{ran:?}");
    }

    let body = shipping[0].to_string();
    let shop = FakeShop::start(vec![Canned::Answer { status: 200, headers: Vec::new(), body }]);
    let exported = User::new().run(&["--server", &shop.url(), "shipping", "export"]).stdout;
    let kept = Vec::from_iter(exported.lines().filter(|line| !line.contains("bike")));
    let (ran, sent) = import("shipping", &shipping, kept.join("\n"));
    assert_eq!(sent[0]["methods"].as_array().unwrap().len(), 2, "{ran:?}");
}

#[test]
fn a_file_without_a_stamp_keeps_a_rule_that_was_edited_since() {
    let method = |name| json!({"name": name, "zone": ["DE"], "price": euros(500)});
    let shipping = [json!({"methods": [method("post"), method("bike")]})];
    for (command, rows, puts) in [
        ("shipping", "post,DE,4 EUR\nbike,DE,5 EUR", 0),
        ("shipping --overwrite", "post,DE,4 EUR\nbike,DE,5 EUR", 1),
        ("shipping", "post,DE,5 EUR\nbike,DE,1 EUR\nboat,DE,9 EUR", 1),
    ] {
        let edit = trail("shipping", "/methods/0/price/amount", json!(400));
        let (ran, sent) = import_with(command, &shipping, format!("name,zone,price\n{rows}\n"), edit);
        assert_eq!((sent.len(), ran.stderr.contains("rules for post may")), (puts, puts == 0), "{ran:?}");
    }
    for (pointer, before, puts) in [("/percent", json!("30"), 0), ("/codes", json!(3), 1)] {
        let edit = trail("promotions/vip", pointer, before);
        let (ran, sent) = import_with("promotion", &[vip()], "name,percent\nvip,40\n", edit);
        assert_eq!((sent.len(), ran.stderr.contains("rules for vip may")), (puts, puts == 0), "{ran:?}");
    }
}

#[test]
fn a_price_feed_stops_only_at_a_newer_rule() {
    let rules = json!([{"list": "trade", "price": euros(650)}]);
    let prices = page(json!([{"sku": "TEA-1", "rules": rules}]));
    let mut edited = catalog();
    edited["data"][0]["updated_at"] = json!(LATER);
    edited["data"][0]["variants"][0]["details"] = json!({"price_rules": rules});
    let id = "prd_06fzz5q2ks5j8v1mcd0p8qf1w2";
    let forbidden = || vec![("/admin/v1/audit", support::problem(403, "forbidden"))];
    for (products, routes, puts) in [
        (edited.clone(), trail(id, "/variants/0/details/price_rules/0/price/amount", json!(700)), 0),
        (edited.clone(), trail(id, "/title", json!("Chai")), 1),
        (edited, forbidden(), 0),
        (catalog(), forbidden(), 1),
    ] {
        let file = "sku,list,price\nTEA-1,trade,6 EUR\n";
        let (ran, sent) = import_with("price", &[prices.clone(), products], file, routes);
        assert_eq!((sent.len(), ran.stderr.contains("TEA-1 trade may")), (puts, puts == 0), "{ran:?}");
    }
}

#[test]
fn without_the_trail_a_file_stops_at_any_later_change() {
    for (changed_at, puts) in [(LATER, 0), ("2020-01-01T00:00:00Z", 1)] {
        let headers = vec![("shopnode-rules-changed-at", changed_at.to_owned())];
        let routes = vec![
            ("/admin/v1/audit", support::problem(403, "forbidden")),
            ("/admin/v1/promotions", Canned::Answer { status: 200, headers, body: vip().to_string() }),
        ];
        let (ran, sent) = import_with("promotion", &[vip()], "name,percent\nvip,40\n", routes);
        assert_eq!((sent.len(), ran.stderr.contains("pass --overwrite")), (puts, puts == 0), "{ran:?}");
    }
}
