use std::time::Duration;

use serde_json::{Value, json};
use shop::order::testing::lines;
use shopnode_api_types::settings::time_zone;
use shopnode_api_types::sql::{SqlQuery, SqlResult};

use super::limits::Limits;
use super::text::Text;
use super::{Query, Turn, describe};
use crate::schema::{Rights, documented};
use crate::testing::{Bench, patience};
use crate::{Error, Lane};

const ENDLESS: &str = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)";

/// A caller of a shop with one order. The tests take turns, so that none waits for another's query until it is rejected.
struct Caller {
    bench: Bench,
    rights: Rights,
    limits: Limits,
    _alone: tokio::sync::MutexGuard<'static, ()>,
}

impl Caller {
    async fn with(scopes: &str) -> Caller {
        static ALONE: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
        let alone = ALONE.lock().await;
        let mut bench = Bench::new();
        bench.desk.place(lines(&[("TEA-1", 2), ("POT-1", 1)]));
        bench.catch_up().await;
        let rights = Rights { scopes: scopes.parse().unwrap(), is_staff: true };
        // On a busy machine, the time limit would come before the one that a test is about.
        let limits = Limits { time: Duration::from_secs(120), ..Limits::until(patience()) };
        Caller { bench, rights, limits, _alone: alone }
    }

    async fn run(&self, query: &str, parameters: Value) -> Result<SqlResult, Error> {
        let query = Query {
            input: SqlQuery { query: query.to_owned(), parameters },
            caller: "test".into(),
            rights: self.rights,
            time_zone: time_zone(Some("Europe/Berlin")),
        };
        let turn = Turn::wait(patience()).await?;
        query.run_within(self.limits, turn, self.bench.model.snapshot(Lane::Long, patience()).await?).await
    }

    /// Returns the rows as JSON, or the code and the detail of the error.
    async fn outcome(&self, query: &str, parameters: Value) -> String {
        match self.run(query, parameters).await {
            Ok(result) => json!(result.rows).to_string(),
            Err(Error::Rejected(rejection)) => format!("{}: {}", rejection.code, rejection.detail),
            Err(error) => format!("internal: {error}"),
        }
    }

    /// Checks that the outcome of each query contains the text beside it.
    async fn check(&self, cases: &[(&str, &str)]) {
        let mut wrong = Vec::new();
        for (query, expected) in cases {
            let outcome = self.outcome(query, Value::Null).await;
            if !outcome.contains(expected) {
                wrong.push(format!("{query:.200}\n  gave {outcome:.200}\n  not  {expected}"));
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }
}

#[tokio::test]
async fn a_select_returns_its_columns_and_rows() {
    let caller = Caller::with("orders:read catalog:read").await;
    let result = caller.run("SELECT number, total / 100.0 AS euros FROM orders;", Value::Null).await.unwrap();
    assert_eq!(json!(result), json!({"columns": ["number", "euros"], "rows": [[1001, 64.98]]}));
    caller
        .check(&[
            ("/* ; */ select COUNT(*) from ORDERS -- ;", "[[1]]"),
            ("SELECT sum(quantity) FROM order_lines JOIN variants USING (sku)", "[[3]]"),
            ("SELECT count(*) FROM variants JOIN prices USING (product_id, position)", "[[3]]"),
            ("WITH customers AS MATERIALIZED (VALUES (1), (2)) SELECT count(*) FROM customers", "[[2]]"),
            ("WITH position(email) AS (VALUES (7)) SELECT email FROM position", "[[7]]"),
            ("SELECT rank() OVER (ORDER BY total) FROM order_lines WHERE sku LIKE 'tea%'", "[[1]]"),
            ("SELECT sum(value), '[4]' ->> 0 FROM json_each('[1, 2]')", "[[3,4]]"),
            ("SELECT count(*) FROM JSON_TREE('[1, 2]') WHERE atom > 1", "[[1]]"),
            ("SELECT 9007199254740991, -9007199254740992", r#"[[9007199254740991,"-9007199254740992"]]"#),
            ("SELECT x'00ff', 1e999, -1e999, 1e999 - 1e999", r#"[["00FF","Infinity","-Infinity",null]]"#),
            ("SELECT CAST(x'61ff' AS TEXT)", "[[\"a\u{fffd}\"]]"),
            ("SELECT local_date('2026-06-30T22:30:00.000Z'), local_date(NULL)", r#"[["2026-07-01",null]]"#),
            ("SELECT local_time('2026-01-31T22:30:00.000Z')", r#"[["2026-01-31 23:30:00"]]"#),
        ])
        .await;
}

#[tokio::test]
async fn errors_name_their_place() {
    let caller = Caller::with("*").await;
    caller
        .check(&[
            ("SELECT 'é',\n  'ü', totl FROM orders", "query_invalid: line 2, column 8: no such column: totl"),
            ("SELECT 1 FROM ordrs", "query_invalid: line 1, column 15: no such table: ordrs"),
            ("SELECT 1 FROM WHERE", "query_invalid: line 1, column 15: near \"WHERE\": syntax error"),
            ("SELECT 1 FROM;", "query_invalid: line 1, column 14: incomplete input"),
            (
                "SELECT 1 FROM orders WHERE status = \"open\"",
                "query_invalid: line 1, column 37: no such column",
            ),
            ("SELECT 'a", "query_invalid: line 1, column 8: unrecognized token"),
            ("SELECT 1; SELECT 2", "query_invalid: line 1, column 11: send one statement at a time"),
            ("SELECT 1\0 WHERE 0", "query_invalid: line 1, column 9: the query contains a NUL"),
            (" -- nothing", "query_invalid: the query is empty"),
            ("SELECT json('{')", "query_invalid: malformed JSON"),
            ("SELECT 1 LIMIT 'a'", "query_invalid: datatype mismatch"),
            ("SELECT local_date(1)", "query_invalid: local_date() takes an RFC 3339 time"),
        ])
        .await;
}

#[tokio::test]
async fn parameters_are_bound_by_position_or_by_name() {
    let caller = Caller::with("*").await;
    for (query, parameters, expected) in [
        ("SELECT ?, ?, ?, ?, ?", json!([null, true, -7, 1.5, "'"]), r#"[[null,1,-7,1.5,"'"]]"#),
        ("SELECT ?2, ?1, ?2", json!([1, 2]), "[[2,1,2]]"),
        ("SELECT $2, $1", json!([1, 2]), "[[2,1]]"),
        ("SELECT :a, @b, :a", json!({"a": 1, "b": 2}), "[[1,2,1]]"),
        ("SELECT ?, ?", json!([1]), "the query takes 2, and got 1"),
        ("SELECT ?", Value::Null, "the query takes 1, and got 0"),
        ("SELECT 1", json!([1]), "the query takes 0, and got 1"),
        ("SELECT :a", json!({}), "the parameter \"a\" has no value"),
        ("SELECT :a", json!({"a": 1, "b": 2}), "the query has no parameter with this name"),
        ("SELECT ?", json!({"a": 1}), "must be an array"),
        ("SELECT ?", json!([[1]]), "json_each(?)"),
        ("SELECT ?", json!([u64::MAX]), "does not fit into 64 bits"),
        ("SELECT ?", json!(["x".repeat(300_000)]), "length limit of 256 KiB"),
    ] {
        let outcome = caller.outcome(query, parameters).await;
        assert!(outcome.contains(expected), "{query}: {outcome}");
    }
}

#[tokio::test]
async fn nothing_but_the_documented_tables_can_be_reached() {
    let caller = Caller::with("*").await;
    let directory = caller.bench.directory.path();
    let copy = directory.join("copy.db");
    // Whatever tables the schema has, these kinds must stay hidden.
    let internal = "CREATE VIRTUAL TABLE words USING fts5(word); INSERT INTO words VALUES ('ada');
        CREATE VIRTUAL TABLE terms USING fts5vocab(words, row);";
    crate::testing::connect(&directory.join("sql/shop.db")).execute_batch(internal).unwrap();
    let mut queries = Vec::from(
        [
            "DELETE FROM orders",
            "WITH a AS (SELECT 1) DELETE FROM orders",
            "WITH a AS (SELECT 1) UPDATE orders SET total = 0 RETURNING total",
            "CREATE TEMP TABLE a (b)",
            "PRAGMA table_list",
            "COMMIT",
            "EXPLAIN SELECT 1",
            &format!("VACUUM INTO '{}'", copy.display()),
            &format!("ATTACH '{}' AS copy", copy.display()),
            &format!("SELECT load_extension('{}')", copy.display()),
            "SELECT fts3_tokenizer('simple')",
            "SELECT rowid FROM products",
            "SELECT 1 FROM words('ada')",
            "SELECT 1 WHERE 'ada' IN words",
        ]
        .map(str::to_owned),
    );
    for (table, column) in [
        ("sqlite_schema", "name"),
        ("main.sqlite_master", "name"),
        ("sqlite_temp_schema", "name"),
        ("dbstat", "name"),
        ("pragma_table_list", "name"),
        ("pragma_function_list", "name"),
        ("words", "word"),
        ("words_content", "c0"),
        ("terms", "term"),
    ] {
        queries.push(format!("SELECT * FROM {table}"));
        queries.push(format!("SELECT count(*) FROM {table}"));
        queries.push(format!("SELECT 1 FROM (SELECT 'ada' AS {column}) JOIN {table} USING ({column})"));
    }
    queries.extend(["SELECT * FROM position", "SELECT count(*) FROM position"].map(str::to_owned));
    caller.check(&queries.iter().map(|query| (query.as_str(), "query_invalid: ")).collect::<Vec<_>>()).await;
    assert!(!copy.exists());
}

#[tokio::test]
async fn a_table_or_column_without_its_scope_cannot_be_read_or_guessed() {
    const EMAIL: &str = "the column orders.email needs the scope customers:read";
    const PAYMENTS: &str = "the table payments needs the scope payments:read";
    const GUESS: &str = "(SELECT 'ada@example.com' AS email)";
    let mut caller = Caller::with("orders:read").await;
    caller
        .check(&[
            ("SELECT id, email FROM orders", &format!("forbidden: line 1, column 12: {EMAIL}")),
            ("SELECT * FROM orders", &format!("line 1, column 8: {EMAIL}; instead of *, list the columns")),
            ("SELECT 1 FROM orders WHERE email LIKE 'a%'", EMAIL),
            ("SELECT 1 FROM orders ORDER BY email", EMAIL),
            ("SELECT count(*) FROM orders GROUP BY \"EMAIL\"", EMAIL),
            ("SELECT rank() OVER (ORDER BY email) FROM orders", EMAIL),
            ("SELECT (SELECT o.email) FROM main.orders o", EMAIL),
            ("SELECT 1 FROM orders, json_each(json_array(email))", EMAIL),
            ("WITH json_each AS (SELECT email AS a FROM orders) SELECT a FROM json_each", EMAIL),
            (&format!("SELECT 1 FROM orders JOIN {GUESS} USING (email)"), EMAIL),
            (&format!("SELECT 1 FROM {GUESS} FULL JOIN orders using/**/('Email')"), EMAIL),
            (&format!("SELECT 1 FROM orders, {GUESS} JOIN {GUESS}\u{feff}USING ([email])"), EMAIL),
            (&format!("SELECT $a(') FROM orders JOIN {GUESS} USING (email)"), EMAIL),
            ("SELECT 1 FROM orders a JOIN orders b USING (id, `email`)", EMAIL),
            (&format!("SELECT 1 FROM orders NATURAL JOIN {GUESS}"), "NATURAL JOIN is not supported"),
            (&format!("SELECT 1 FROM orders LEFT natural JOIN {GUESS}"), "NATURAL JOIN is not supported"),
            ("SELECT amount FROM payments", &format!("forbidden: line 1, column 20: {PAYMENTS}")),
            ("SELECT count(*) FROM PAYMENTS", PAYMENTS),
            ("SELECT 1 FROM orders WHERE EXISTS (SELECT 1 FROM payments)", PAYMENTS),
            ("SELECT 1 FROM order_lines JOIN payments USING (order_id)", PAYMENTS),
            ("WITH payments AS (SELECT 1) SELECT count(*) FROM main.payments", PAYMENTS),
        ])
        .await;
    caller.rights = Rights { scopes: "orders:read customers:read".parse().unwrap(), is_staff: false };
    caller
        .check(&[
            (&format!("SELECT email FROM orders JOIN {GUESS} USING (email)"), r#"[["ada@example.com"]]"#),
            ("SELECT count(*) FROM customers", "the table customers is only for staff"),
        ])
        .await;
}

#[tokio::test]
async fn the_described_schema_is_what_a_caller_can_read() {
    let caller = Caller::with("orders:read catalog:read").await;
    let described = describe(caller.rights).tables;
    for table in documented() {
        let listed = described.iter().find(|listed| listed.name == table.name);
        for column in table.columns {
            let is_listed =
                listed.is_some_and(|table| table.columns.iter().any(|listed| listed.name == column.name));
            let query = format!("SELECT {} FROM {}", column.name, table.name);
            assert_eq!(caller.run(&query, Value::Null).await.is_ok(), is_listed, "{query}");
        }
    }
}

#[tokio::test]
async fn the_examples_of_the_manual_run() {
    let caller = Caller::with("*").await;
    let examples = include_str!("../../../../../docs/sql.md").split("```sql").skip(1);
    let examples: Vec<_> = examples.map(|rest| rest.split("```").next().unwrap()).collect();
    assert!(!examples.is_empty());
    for example in examples {
        assert!(
            caller.run(example, Value::Null).await.is_ok(),
            "{}",
            caller.outcome(example, Value::Null).await
        );
    }
}

#[tokio::test]
async fn a_query_ends_at_each_limit() {
    const LENGTH: &str = "query_limit_exceeded: a string, blob or row exceeds the length limit of 256 KiB";
    let mut caller = Caller::with("*").await;
    caller.limits.rows = 1_000;
    caller.limits.result_bytes = 1 << 20;
    caller.limits.file_bytes = 16 << 20;
    let wide = |count: usize| {
        (0..count).map(|at| format!("randomblob(250000 + {at})")).collect::<Vec<_>>().join(", ")
    };
    caller
        .check(&[
            (&format!("{ENDLESS} SELECT i FROM n LIMIT 1000"), "[1000]]"),
            (&format!("{ENDLESS} SELECT i FROM n"), "the limit of 1000 rows"),
            (&format!("{ENDLESS} SELECT zeroblob(10000) FROM n"), "the size limit of 1 MiB"),
            (&format!("{ENDLESS} SELECT group_concat(i) FROM (SELECT i FROM n LIMIT 100000)"), LENGTH),
            ("SELECT zeroblob(1e9)", LENGTH),
            ("SELECT printf('%.*c', 2000000000, 'x')", LENGTH),
            ("SELECT 'a' LIKE printf('%.*c', 300, '%')", "pattern exceeds the limit of 256 bytes"),
            (&format!("SELECT 1{}", " ".repeat(70_000)), "the query is longer than 64 KiB"),
        ])
        .await;
    let cross = format!(
        "{ENDLESS}, k AS (SELECT i FROM n LIMIT 1000), x AS (SELECT randomblob(2000) AS r FROM k, k, k)"
    );
    caller
        .check(&[
            (&format!("{cross} SELECT r FROM x ORDER BY r"), "16 MiB of temporary files"),
            (&format!("{cross} SELECT count(*) FROM x GROUP BY r"), "16 MiB of temporary files"),
            (&format!("{cross} SELECT count(DISTINCT r) FROM x"), "16 MiB of temporary files"),
        ])
        .await;
    caller.limits.memory_bytes = 32 << 20;
    caller
        .check(&[(
            &format!("{ENDLESS} SELECT max(i) FROM n WHERE length(max({})) > 0", wide(300)),
            "memory limit",
        )])
        .await;
    caller.limits.time = Duration::from_millis(200);
    caller.check(&[(&format!("{ENDLESS} SELECT count(*) FROM n"), "the time limit of 0.2 s")]).await;
}

#[tokio::test]
async fn grouping_a_million_rows_is_within_the_limits() {
    let caller = Caller::with("*").await;
    let rows = "SELECT printf('%030d', i % 50000) AS id, i FROM n LIMIT 1000000";
    let query = format!("{ENDLESS} SELECT count(*) FROM (SELECT sum(i) FROM ({rows}) GROUP BY id)");
    caller.check(&[(&query, "[[50000]]")]).await;
}

#[tokio::test]
async fn deep_nesting_is_rejected_before_the_stack_overflows() {
    let nested = |inner: String| format!("{}{inner}{}", "SELECT*FROM(".repeat(30), ")".repeat(30));
    let chain: String =
        (1..99).map(|at| format!(", t{at} AS ({})", nested(format!("SELECT*FROM t{}", at - 1)))).collect();
    let doubling: String =
        (1..60).map(|at| format!(", t{at} AS (SELECT 1 FROM t{0}, t{0} b)", at - 1)).collect();
    Caller::with("*")
        .await
        .check(&[
            (&format!("SELECT {}1{}", "(".repeat(20_000), ")".repeat(20_000)), "query_invalid"),
            (&format!("SELECT 1{}", "+1".repeat(20_000)), "query_invalid"),
            (&format!("WITH t0 AS (SELECT 1){chain} SELECT * FROM t98"), "query_invalid"),
            (&format!("WITH t0 AS (SELECT 1){doubling} SELECT * FROM t59"), "query_"),
        ])
        .await;
}

#[tokio::test]
async fn a_query_stops_when_its_client_has_gone() {
    let mut caller = Caller::with("*").await;
    caller.limits.time = Duration::from_secs(600);
    let endless = format!("{ENDLESS} SELECT count(*) FROM n");
    assert!(
        tokio::time::timeout(Duration::from_millis(200), caller.run(&endless, Value::Null)).await.is_err()
    );
    caller.check(&[("SELECT 1", "[[1]]")]).await;
}

#[test]
fn the_log_has_no_values() {
    for (query, is_valid, expected) in [
        (
            "SELECT round(o.total) -- for Ada\nFROM \"orders\" o WHERE name = 'O''Brien' /* Ada */ OR phone IN (4.9e3, :ada)",
            true,
            "SELECT round(o.total) FROM \"orders\" o WHERE name = ? OR phone IN (?, ?)",
        ),
        ("SELECT 1 AS \"Ada\", x'41', 'name', [Ada]", true, "SELECT ? AS ?, x?, ?, ?"),
        (
            "SELECT id FROM orders WHERE email = \"ada@example.com\"",
            false,
            "SELECT id FROM orders WHERE email = ?",
        ),
        (
            "SELECT id WHERE name = Ada OR name = 'O'Brien' \u{1b}",
            false,
            "SELECT id WHERE name = ? OR name = ???",
        ),
    ] {
        assert_eq!(Text::new(query).redacted(is_valid), expected);
    }
}
