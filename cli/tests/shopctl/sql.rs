//! Tests `shopctl sql`: what it sends, and how it prints results and errors.

use serde_json::{Value, json as value};

use crate::support::{Canned, FakeShop, Ran, User, json};

const RESULT: &str = r#"{"columns":["name","n"],"rows":[["=1+1",-5],["01067",null],["a\"\u001b",1.5]]}"#;

fn sql(shop: &FakeShop, arguments: &[&str], input: &str) -> Ran {
    User::new().run_with_input(&[&["--server", &shop.url(), "sql"], arguments].concat(), input)
}

#[test]
fn a_query_is_retried_like_a_read_and_its_parameters_keep_their_meaning() {
    let shop = FakeShop::start(vec![Canned::Drop, json(200, RESULT)]);
    let texts = ["-5", "1.50", "\"1.50\"", "null", "DE", "01067", "12E3", "9400111899223100012345"];
    let arguments: Vec<&str> = texts.into_iter().flat_map(|text| ["--param", text]).collect();
    let ran = sql(&shop, &arguments, "SELECT ?\n");
    assert_eq!((ran.code, shop.received().len(), shop.keys().len()), (0, 2, 0), "{ran:?}");
    let parameters = value!([-5, 1.5, "1.50", null, "DE", "01067", "12E3", "9400111899223100012345"]);
    let sent: Value = serde_json::from_str(&shop.received()[1].body).unwrap();
    assert_eq!(sent, value!({"query": "SELECT ?\n", "parameters": parameters}));
}

#[test]
fn text_stays_text_in_every_format() {
    let shop = FakeShop::start(vec![json(200, RESULT)]);
    let printed = |format| sql(&shop, &["SELECT 1", "-o", format], "").stdout;
    let table = printed("table");
    assert!(table.starts_with("name") && table.contains("NULL") && !table.contains('\x1b'), "{table}");
    assert_eq!(printed("csv"), "\u{feff}name,n\r\n'=1+1,-5\r\n'01067,\r\n\"a\"\"\x1b\",1.5\r\n");
    assert_eq!(printed("json").trim_end(), RESULT);
}

#[test]
fn an_error_is_shown_in_its_line() {
    let problem = r#"{"type":"x","title":"T","status":422,"code":"query_invalid",
        "detail":"line 2, column 7: no such column: totl"}"#;
    let ran = sql(&FakeShop::start(vec![json(422, problem)]), &["SELECT\n\t'茶', totl FROM orders"], "");
    assert_eq!(ran.code, 1);
    assert!(ran.stderr.contains("totl\n   '茶', totl FROM orders\n         ^\n"), "{}", ran.stderr);
}

#[test]
fn the_schema_of_one_table_is_shown() {
    let table = |name| {
        let columns = value!([{"name": "id", "type": "TEXT", "description": ""}]);
        value!({"name": name, "description": "", "columns": columns})
    };
    let shop =
        FakeShop::start(vec![json(200, &value!({"tables": [table("orders"), table("stock")]}).to_string())]);
    let shown = sql(&shop, &[".schema", "ORDERS"], "").stdout;
    assert!(shown.contains("orders") && shown.contains("TEXT") && !shown.contains("stock"), "{shown}");
    assert_eq!(sql(&shop, &[".schema", "nothing"], "").code, 1);
    assert_eq!(sql(&shop, &["SELECT", "1"], "").code, 2);
}
