//! Customers and past orders as real exports have them.

use std::sync::atomic::Ordering;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use shop::audit::Trail;
use shop::user::Customers;
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use storage::{Read, Span};

use super::commerce::{import_of, selling};
use crate::Harness;
use crate::pages::{Browser, harness_with};

const CUSTOMERS: &str = "First Name,Last Name,Email,Default Address Country Code,Phone,Accepts SMS Marketing\n\
Nora,Example,,,'+447700900123,yes\n,,,,+49 30 901820,no\n";
const ORDER_COLUMNS: &str = "Name;Email;Financial Status;Fulfillment Status;Currency;Subtotal;Taxes;Total;Created at;\
Lineitem quantity;Lineitem name;Lineitem price;Refunded Amount;Phone";

async fn get(harness: &Harness, path: &str) -> Value {
    harness.admin(&format!("GET /admin/v1/{path}"), &[], "").await.expect(200)
}

/// `counts` are the items that are created, updated, unchanged and refused.
async fn import(harness: &Harness, file: &str, kind: &str, key: u8, counts: [u64; 4]) -> Value {
    let job = import_of(file, harness, &format!("?kind={kind}"), &format!("idempotency-key: {key}")).await;
    let found =
        ["created", "updated", "unchanged", "failed"].map(|name| job["progress"][name].as_u64().unwrap());
    assert_eq!(found, counts, "{job:#}");
    job
}

fn warned_columns(job: &Value) -> Value {
    job["warnings"].as_array().unwrap().iter().map(|warning| warning["column"].clone()).collect()
}

#[tokio::test]
async fn each_changed_value_of_an_order_gets_a_warning() {
    let file = format!(
        "{ORDER_COLUMNS}\n#1002;ada@example.com;refunded;restocked;EUR;100.00;0.00;100.00;2025-09-25 14:30:00 +0200;1;Lamp;100.00;100.40;"
    );
    let job = import(&selling().await, &file, "orders", 1, [1, 0, 0, 0]).await;
    assert_eq!(warned_columns(&job), json!(["Refunded Amount", "Fulfillment Status"]));
}

#[tokio::test]
async fn a_date_from_a_spreadsheet_is_in_the_shops_time_zone() {
    let harness = selling().await;
    harness
        .admin("PATCH /admin/v1/settings", &["if-match: *"], r#"{"time_zone": "Europe/Berlin"}"#)
        .await
        .expect(200);
    let file = |number: u32, date: &str| {
        format!(
            "{ORDER_COLUMNS}\n#{number};ada@example.com;paid;fulfilled;EUR;20.00;0.00;20.00;{date};1;Mug;20.00;;"
        )
    };
    import(&harness, &file(1, "25/09/2025 14:30"), "orders", 1, [1, 0, 0, 0]).await;
    import(&harness, &file(1, "2025-09-25 14:30:41 +0200"), "orders", 2, [0, 0, 1, 0]).await;
    import(&harness, &file(2, "01/02/2025 14:30"), "orders", 3, [0, 0, 0, 1]).await;
    import(&harness, &file(2, "01/02/2025 14:30"), "orders&date_order=day-first", 4, [1, 0, 0, 0]).await;
    let orders = get(&harness, "past-orders").await;
    let times = [0_usize, 1].map(|at| &orders["data"][at]["created_at"].as_str().unwrap()[..16]);
    assert_eq!(times, ["2025-09-25T12:30", "2025-02-01T13:30"]);
}

async fn page(harness: &Harness, path: &str) -> String {
    let page = harness.admin(&format!("GET /console/{path}"), &[], "").await;
    assert_eq!(page.status, 200, "{}", page.text);
    page.text
}

#[tokio::test]
async fn a_customer_with_only_a_phone_number_is_imported_and_managed() {
    let harness = selling().await;
    import(&harness, CUSTOMERS, "customers", 1, [2, 0, 0, 0]).await;
    import(&harness, CUSTOMERS, "customers", 2, [0, 0, 2, 0]).await;
    let nora = get(&harness, "customers/%2B447700900123").await;
    assert_eq!(
        json!([nora["email"], nora["phone"], nora["internal"]["marketing"]["sms"]]),
        json!([null, "+447700900123", true])
    );
    let path = format!("customers/{}", nora["id"].as_str().unwrap());
    let order =
        format!("{ORDER_COLUMNS}\n#1;;paid;;EUR;20.00;0.00;20.00;2025-09-25;1;Mug;20.00;;+447700900123");
    import(&harness, &order, "orders", 3, [1, 0, 0, 0]).await;
    assert_eq!(get(&harness, "past-orders").await["data"][0]["customer_id"], nora["id"]);

    let list = page(&harness, "customers").await;
    let own = page(&harness, &path).await;
    assert!(list.contains("4930901820") && !list.contains("Erased customer"), "{list}");
    assert!(own.contains("Erase personal data") && !own.contains("mailto:"), "{own}");
    assert!(page(&harness, &format!("{path}/export")).await.contains("Mug"));
    for (patch, status) in [
        (r#"{"internal": {"note": "Call first"}}"#, 204),
        (r#"{"phone": null}"#, 422),
        (r#"{"phone": "+49 30 901820"}"#, 409),
    ] {
        harness.admin(&format!("PATCH /admin/v1/{path}"), &["if-match: *"], patch).await.expect(status);
    }

    let later = CUSTOMERS.replace("Example,", "Example,nora@example.com");
    import(&harness, &later, "customers", 6, [0, 0, 1, 1]).await;
    import(&harness, &later, "customers&overwrite=true", 4, [0, 1, 1, 0]).await;
    import(&harness, CUSTOMERS, "customers", 5, [0, 0, 2, 0]).await;
    assert_eq!(get(&harness, &path).await["email"], "nora@example.com");
    harness.admin("POST /admin/v1/customers/%2B4930901820/erase", &[], "").await.expect(204);
    harness.admin("GET /admin/v1/customers/%2B4930901820", &[], "").await.expect(404);
}

#[tokio::test]
async fn a_country_without_a_street_gets_a_warning() {
    let file = "Email,Default Address Country Code\nomar@example.com,AU\n";
    let job = import(&selling().await, file, "customers", 1, [1, 0, 0, 0]).await;
    assert_eq!(warned_columns(&job), json!(["Default Address Country Code"]));
}

#[tokio::test]
async fn the_lists_of_customers_and_orders_lead_to_their_import() {
    let harness = selling().await;
    for kind in ["customers", "orders"] {
        let path = format!("imports?kind={kind}");
        assert!(page(&harness, kind).await.contains(&path), "{kind}");
        assert!(page(&harness, &path).await.contains(&format!("value=\"{kind}\" selected")), "{kind}");
    }
}

#[tokio::test]
async fn an_import_of_customers_is_not_called_a_product_import() {
    let harness = selling().await;
    import(&harness, "Email\nada@example.com\n", "customers", 1, [1, 0, 0, 0]).await;
    let jobs = page(&harness, "jobs").await;
    assert!(jobs.contains(">import<") && !jobs.contains("product import"), "{jobs}");
}

#[tokio::test]
async fn a_preview_of_customers_has_names_and_quotes_and_is_in_their_section() {
    let harness = selling().await;
    let file = "First Name,Last Name,Email\nNora,Example,n@example.com\nOmar,Example,nonsense\n";
    let job = import(&harness, file, "customers&dry_run=true", 1, [1, 0, 0, 1]).await;
    let path = format!("imports/{}", job["id"].as_str().unwrap());
    let preview = page(&harness, &path).await;
    assert!(preview.contains("Nora Example"), "{preview}");
    assert!(preview.contains("data-keys=\"g c\" aria-current"), "{preview}");
    assert!(!page(&harness, &format!("{path}?show=errors")).await.contains('`'));
    assert!(page(&harness, "imports?kind=orders").await.contains("data-keys=\"g o\" aria-current"));
    for list in ["customers", "orders"] {
        assert!(page(&harness, list).await.contains("class=\"button\" href=\"/console/imports"), "{list}");
    }
}

#[tokio::test]
async fn a_customers_group_is_imported_and_an_empty_cell_keeps_it() {
    let harness = selling().await;
    let file = "Email,Customer Group\nada@example.com,Key Accounts\nbob@example.com,a/b";
    import(&harness, file, "customers", 1, [1, 0, 0, 1]).await;
    import(&harness, "email,customer_group\nada@example.com,", "customers", 2, [0, 0, 1, 0]).await;
    assert_eq!(get(&harness, "customers/ada@example.com").await["terms"]["group"], "key-accounts");
    import(&harness, "email,customer_group\nada@example.com,trade", "customers", 3, [0, 1, 0, 0]).await;
}

#[tokio::test]
async fn customers_share_log_entries_from_version_12_and_keep_their_order() {
    let names = Vec::from_iter((0..30).map(|number| format!("c{number:02}@example.com")));
    let file = format!("Email\n{}\n", names.join("\n"));
    for (version, shares) in [(11, false), (12, true)] {
        let harness = selling().await;
        harness.core.active_version.store(version, Ordering::Relaxed);
        let before = harness.core.applied_now();
        import(&harness, &file, "customers", 1, [30, 0, 0, 0]).await;
        assert_eq!(harness.core.applied_now() - before < 10, shares);

        let view = harness.core.store().view().in_scope(STORE);
        let trail = view.scan::<Trail>(Span::all()).map(|row| row.unwrap().1);
        let entries = Vec::from_iter(trail.filter(|entry| entry.command == "user.create_customer"));
        assert_eq!((entries.len(), entries[0].commands), (1, 30));
        let customers = view.scan::<Customers>(Span::all()).map(|row| row.unwrap().1);
        let emails = Vec::from_iter(customers.map(|it| it.personal.unwrap().into_inner().email));
        assert!(!shares || emails == names, "{emails:?}");
    }
}

#[tokio::test]
async fn a_further_batch_of_subscribers_takes_one_log_entry() {
    let entries = async |count: u64| {
        let rows = String::from_iter((0..count).map(|number| format!("s{number}@example.com,subscribed\n")));
        let harness = selling().await;
        harness.core.active_version.store(12, Ordering::Relaxed);
        let before = harness.core.applied_now();
        import(&harness, &format!("email,status\n{rows}"), "subscribers", 1, [count, 0, 0, 0]).await;
        harness.core.applied_now() - before
    };
    assert_eq!(entries(101).await, entries(1).await + 1);
}

#[tokio::test]
async fn a_batch_of_customers_that_is_too_large_is_halved() {
    // These notes do not compress below 80 times 3,680 bytes.
    let row = |number: u8| {
        let noise = Vec::from_iter((0..115).flat_map(|part| Sha256::digest([number, part])));
        format!("c{number}@example.com,Note {}", STANDARD.encode(noise))
    };
    let file = format!("Email,Note\n{}\n", Vec::from_iter((0..80).map(row)).join("\n"));
    let harness = selling().await;
    let entries_before = harness.core.applied_now();
    let bytes_before = harness.core.log_bytes.load(Ordering::Relaxed);
    import(&harness, &file, "customers", 1, [80, 0, 0, 0]).await;
    assert!(harness.core.log_bytes.load(Ordering::Relaxed) - bytes_before > 80 * 3_680);
    const { assert!(80 * 3_680 > raft::MAX_COMMAND_BYTES) };
    assert!(harness.core.applied_now() - entries_before < 20, "the rows still share log entries");
}

#[tokio::test]
async fn the_account_and_the_export_have_every_past_order() {
    let harness = harness_with(|_| {});
    let mut browser = Browser::signed_in(&harness, "ada@example.com").await;
    let row =
        |number| format!("#{number};ada@example.com;paid;;EUR;20.00;0.00;20.00;2025-09-25;1;Mug;20.00;;");
    let rows = Vec::from_iter((1..=101).map(row)).join("\n");
    import(&harness, &format!("{ORDER_COLUMNS}\n{rows}"), "orders", 1, [101, 0, 0, 0]).await;

    let first = browser.page("/account/orders").await;
    let cursor = first.split_once("/account/orders?past=").unwrap().1.split_once('"').unwrap().0;
    let second = browser.page(&format!("/account/orders?past={cursor}")).await;
    assert_eq!([&first, &second].map(|page| page.matches("Mug").count()), [100, 1]);
    assert!(!second.contains("?past="), "{second}");
    let id = get(&harness, "past-orders").await["data"][0]["customer_id"].take();
    let export = get(&harness, &format!("customers/{}/export", id.as_str().unwrap())).await;
    assert_eq!(export["past_orders"].as_array().unwrap().len(), 101);
}
