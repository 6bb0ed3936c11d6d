//! Imports of products: the reports before and after, and what happens to an import when the node stops.

use std::io::Write;

use serde_json::{Value, json};
use shop::Actor;
use shop::broker::Outcome;
use shop::ids::JobId;
use shop::job::{CreateJob, JobKind, Progress, ReportJob};
use shop::money::Currency;
use shopnode_app::jobs::{AbandonedJobs, resume_jobs};
use shopnode_base::clock::random;
use shopnode_files::import::Hints;
use shopnode_gateway::state::spool::Spool;

use super::commerce::{end_of, import_of, selling};
use crate::Harness;

/// Shopify's columns since 2026: a product without inventory tracking, one that may be oversold, and one with an
/// error.
const CSV: &str = "Title,URL handle,SKU,Barcode,Price,Inventory tracker,Inventory quantity,Vendor url,Status\n\
    Gift card,gift,GIFT-1,401,25.00,,0,,Active\n\
    Sencha,sencha,\"SEN,1\",402,7.50,shopify,-2,,Active\n\
    Matcha,matcha,MAT-1,403,19.90,shopify,5,,Active\n\
    Mate,mate,MATE-1,404,x,shopify,7,,Active\n";

#[tokio::test]
async fn a_dry_run_says_what_the_import_does_then() {
    let harness = selling().await;
    for (query, key, done) in
        [("?dry_run=true", "idempotency-key: a", "would be set"), ("", "idempotency-key: b", "was set")]
    {
        let job = import_of(CSV, &harness, query, key).await;
        let progress = &job["progress"];
        assert_eq!((&progress["created"], &progress["failed"]), (&json!(3), &json!(1)), "{job:#}");
        assert_eq!(progress["done"], progress["total"], "{job:#}");
        let place = |told: &Value| (told["row"].clone(), told["column"].clone());
        assert_eq!(place(&job["errors"][0]), (json!(5), json!("Price")), "{job:#}");
        assert_eq!(place(&job["warnings"][0]), (json!(3), json!("Inventory quantity")), "{job:#}");
        assert_eq!(
            (job["errors"].as_array().unwrap().len(), job["warnings"].as_array().unwrap().len()),
            (1, 1)
        );
        let detail = job["detail"].as_str().unwrap();
        let stock = format!("the stock of 2 variants {done}, 5 units in total");
        for words in ["1 product is skipped", &stock, "unused columns: Vendor url"] {
            assert!(detail.contains(words), "{detail}");
        }
    }
    let orderable = async |sku: &str| {
        let found = harness.call(&format!("GET /store/v1/availability?sku={sku}"), &[], "").await.expect(200);
        found["data"].as_array().unwrap().iter().map(|view| view["orderable"].clone()).collect::<Vec<_>>()
    };
    assert_eq!(orderable("GIFT-1").await, [true], "nobody counts it");
    assert_eq!(orderable("SEN%2C1").await, [false], "less than nothing is nothing");
    assert_eq!(orderable("GIFT-1,MAT-1").await, [true, true]);
}

#[tokio::test]
async fn a_file_is_read_as_the_request_says() {
    let harness = selling().await;
    let latin = b"Handle;Title;SKU;Price\ntee;Gr\xfcner Tee;TEE-1;1.250\n";
    let send = async |query: &str, media: &str, key: &str| {
        let request = http::Request::post(format!("/admin/v1/imports{query}"))
            .header("host", "shop.example")
            .header("authorization", format!("Bearer {}", harness.admin))
            .header("idempotency-key", key)
            .header("content-type", media);
        let accepted = harness.send(request.body(latin.to_vec().into()).unwrap()).await;
        assert_eq!(accepted.status, 202, "{}", accepted.text);
        end_of(&harness, accepted.header("location")).await
    };
    let refused = send("", "text/csv", "a").await;
    assert_eq!((&refused["errors"][0]["row"], &refused["errors"][0]["column"]), (&json!(2), &json!("Price")));
    let refused = send("?encoding=windows-1252", "text/csv", "b").await;
    assert!(refused["errors"][0]["detail"].as_str().unwrap().contains("1.250"), "{refused:#}");
    let done = send("?decimal=comma", "text/csv; charset=\"ISO-8859-1\"", "c").await;
    assert_eq!(done["progress"]["created"], 1, "{done:#}");
    let listed = harness.admin("GET /admin/v1/products?limit=1", &[], "").await.expect(200);
    let tea = &listed["data"][0];
    assert_eq!(
        (&tea["title"], &tea["variants"][0]["prices"][0]["amount"]),
        (&json!("Gr\u{fc}ner Tee"), &json!(125_000))
    );
    let request = http::Request::post("/admin/v1/imports")
        .header("host", "shop.example")
        .header("authorization", format!("Bearer {}", harness.admin))
        .header("idempotency-key", "e")
        .header("content-type", "text/csv; charset=latin1");
    let utf8 = "Handle,Title,SKU,Price\nkaese,K\u{e4}se,KAE-1,1.25\n";
    let accepted = harness.send(request.body(utf8.into()).unwrap()).await;
    let done = end_of(&harness, accepted.header("location")).await;
    assert_eq!(done["progress"]["created"], 1, "{done:#}");
    assert_eq!(
        product(&harness, "kaese").await["title"],
        "K\u{e4}se",
        "what is UTF-8 is read so, whatever it is called"
    );
    let wrong = harness.admin("POST /admin/v1/imports?decimal=dot", &["idempotency-key: d"], "x").await;
    assert_eq!(wrong.verdict(), (400, "invalid_parameter".into()));
}

/// 120 products, in batches of 50.
fn many() -> String {
    let row = |number| format!("p-{number},Product {number},P-{number},1.00,{number}\n");
    ["Handle,Title,SKU,Price,Inventory quantity\n".to_owned()].into_iter().chain((0..120).map(row)).collect()
}

fn begun(harness: &Harness, dry_run: bool) -> JobId {
    let command = CreateJob { kind: JobKind::ProductImport, node: 1, dry_run, total: 240 };
    match harness.run(command) {
        shop::Outcome::Broker(Outcome::Job { id }) => id,
        other => panic!("{other:?}"),
    }
}

fn keep(spool: &Spool, job: JobId) {
    let (arriving, mut file) = spool.begin(shop::ids::RequestId(random().unwrap())).unwrap();
    file.write_all(many().as_bytes()).unwrap();
    let about = shopnode_gateway::state::spool::About {
        actor: Actor::System,
        currency: Currency::EUR,
        hints: Hints::default(),
        keep_stock: false,
        refuses_stock: false,
        copy_images: None,
        is_recorded: false,
        keep_file: false,
        made_at: None,
    };
    spool.keep(&arriving, job, &about).unwrap();
}

#[tokio::test]
async fn an_import_that_a_stop_has_interrupted_goes_on_where_it_was() {
    let harness = selling().await;
    let job = begun(&harness, false);
    keep(&harness.app.spool, job);
    // The first batch was complete: 50 products and their stock.
    let progress = Progress { total: 240, done: 100, created: 50, ..Progress::default() };
    harness.run(ReportJob { id: job, progress, errors: Vec::new() });
    resume_jobs(harness.app.clone()).await;
    let ended = end_of(&harness, &format!("/admin/v1/jobs/{job}")).await;
    assert_eq!(ended["status"], "completed", "{ended:#}");
    assert_eq!(
        ended["progress"],
        json!({"total": 240, "done": 240, "created": 120, "updated": 0, "unchanged": 0, "failed": 0})
    );
    // A completed batch is not repeated, because staff may have changed its products since.
    let stock = async |sku: &str| {
        let found = harness.admin(&format!("GET /admin/v1/stock?sku={sku}"), &[], "").await.expect(200);
        found["data"][0]["on_hand"].clone()
    };
    assert_eq!((stock("P-49").await, stock("P-50").await), (Value::Null, json!(50)));
    let left = async || {
        for _ in 0..1_000 {
            if harness.app.spool.find(job).is_none() {
                return false;
            }
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
        true
    };
    assert!(!left().await, "the file is still there");
}

#[tokio::test]
async fn a_dry_run_that_a_stop_has_interrupted_looks_again() {
    let harness = selling().await;
    let job = begun(&harness, true);
    keep(&harness.app.spool, job);
    let progress = Progress { total: 240, done: 100, created: 50, ..Progress::default() };
    harness.run(ReportJob { id: job, progress, errors: Vec::new() });
    resume_jobs(harness.app.clone()).await;
    let ended = end_of(&harness, &format!("/admin/v1/jobs/{job}")).await;
    assert_eq!(
        (&ended["progress"]["created"], &ended["progress"]["done"]),
        (&json!(120), &json!(240)),
        "{ended:#}"
    );
}

/// After a power cut, a node applies its last commands again only when it has found a leader.
#[tokio::test]
async fn a_job_that_is_not_applied_yet_is_ended_after_a_start() {
    let harness = selling().await;
    let job = Harness::envelope(CreateJob { kind: JobKind::Backup, node: 1, dry_run: false, total: 0 });
    harness.core.unapplied.lock().unwrap().push(job);
    resume_jobs(harness.app.clone()).await;
    let jobs = harness.admin("GET /admin/v1/jobs", &[], "").await.expect(200);
    assert_eq!(jobs["data"][0]["status"], "failed", "{jobs}");
}

/// The request that created the job got no response from the cluster, so it started no work.
#[tokio::test]
async fn a_job_that_nobody_works_on_is_ended() {
    let harness = selling().await;
    let mut abandoned = AbandonedJobs::default();
    let slot = harness.app.jobs.begin_import().await.unwrap();
    let request = format!("GET /admin/v1/jobs/{}", begun(&harness, false));
    let mut status = async || {
        abandoned.end(&harness.app).await.unwrap();
        harness.admin(&request, &[], "").await.expect(200)["status"].take()
    };
    assert_eq!([status().await, status().await], ["running", "running"]);
    drop(slot);
    assert_eq!(status().await, "failed");
}

pub fn add_two_nodes(harness: &Harness) {
    use shop::cluster::{self, CreateJoinToken, NodeInfo, RedeemJoinToken, RegisterNode};
    let secret_sha256 = [9; 32];
    let info = NodeInfo {
        cluster: "127.0.0.1:7080".into(),
        http: "127.0.0.1:8080".into(),
        version: "1".into(),
        ..NodeInfo::default()
    };
    harness.run(RegisterNode { info: info.clone(), key_sha256: [1; 32] });
    let created = harness.run(CreateJoinToken { secret_sha256, lifetime_ms: 3_600_000 });
    let shop::Outcome::Cluster(cluster::Outcome::Token { id: token, .. }) = created else {
        panic!("{created:?}")
    };
    harness.run(RedeemJoinToken { token, secret_sha256, info, key_sha256: [2; 32] });
}

#[tokio::test]
async fn the_job_of_a_removed_node_is_ended() {
    use shop::cluster::{SetNodeStanding, Standing};
    let harness = selling().await;
    let mut abandoned = AbandonedJobs::default();
    add_two_nodes(&harness);
    harness.run(CreateJob { kind: JobKind::Backup, node: 2, dry_run: false, total: 0 });
    let mut status = async || {
        abandoned.end(&harness.app).await.unwrap();
        harness.admin("GET /admin/v1/jobs", &[], "").await.expect(200)["data"][0]["status"].take()
    };
    assert_eq!([status().await, status().await], ["running", "running"]);
    harness.run(SetNodeStanding { id: 2, standing: Standing::Removed });
    assert_eq!(status().await, "failed");
}

/// After an hour, the stock in the file may have been sold.
#[tokio::test]
async fn an_import_that_waited_for_too_long_is_ended() {
    let harness = selling().await;
    harness.core.behind_ms.store(2 * 60 * 60 * 1_000, std::sync::atomic::Ordering::Relaxed);
    let job = begun(&harness, false);
    keep(&harness.app.spool, job);
    resume_jobs(harness.app.clone()).await;
    let ended = end_of(&harness, &format!("/admin/v1/jobs/{job}")).await;
    assert!(ended["detail"].as_str().unwrap().contains("upload the file again"), "{ended:#}");
    assert!(harness.app.spool.find(job).is_none(), "its file is of no use any more");
}

/// The shirt as staff have created it: archived, with prices in two currencies.
async fn with_a_shirt() -> Harness {
    let harness = selling().await;
    let shirt = json!({
        "title": "Shirt", "slug": "shirt", "status": "archived", "description": "Of wool", "vendor": "Acme",
        "category": "clothes", "tags": ["warm"], "images": ["https://x.example/1.jpg"], "options": ["Size"],
        "variants": (["S", "M", "L"].map(|size| json!({
            "sku": format!("SHIRT-{size}"), "options": {"Size": size}, "backorder": "allow",
            "prices": [{"amount": 1000, "currency": "USD"}, {"amount": 900, "currency": "EUR"}],
        }))),
    });
    harness.admin("POST /admin/v1/products", &[], &shirt.to_string()).await.expect(201);
    harness
}

async fn product(harness: &Harness, slug: &str) -> Value {
    let listed = harness.admin("GET /admin/v1/products?limit=10", &[], "").await.expect(200);
    let found = listed["data"].as_array().unwrap().iter().find(|product| product["slug"] == slug);
    let mut found = found.cloned().unwrap();
    for passing in ["revision", "updated_at"] {
        found.as_object_mut().unwrap().remove(passing);
    }
    found
}

#[tokio::test]
async fn a_list_of_prices_changes_prices_and_nothing_else() {
    let harness = with_a_shirt().await;
    let mut expect = product(&harness, "shirt").await;
    let prices = "Handle,Title,SKU,Price\nshirt,Shirt,SHIRT-L,9.50\nshirt,,SHIRT-M,9.20\n";
    for (query, key) in [("?dry_run=true", "idempotency-key: a"), ("", "idempotency-key: b")] {
        assert_eq!(product(&harness, "shirt").await, expect);
        let job = import_of(prices, &harness, query, key).await;
        assert_eq!((&job["progress"]["updated"], &job["detail"]), (&json!(1), &Value::Null), "{job:#}");
    }
    expect["variants"][1]["prices"][1]["amount"] = json!(920);
    expect["variants"][2]["prices"][1]["amount"] = json!(950);
    assert_eq!(product(&harness, "shirt").await, expect);
    let job = import_of(prices, &harness, "", "idempotency-key: c").await;
    assert_eq!(job["progress"]["unchanged"], 1, "{job:#}");

    // Without SKUs, the options identify a variant, and a file with options has all variants.
    let sizes = "Handle,Title,Option1 Name,Option1 Value\nshirt,Shirt,Size,S\nshirt,,,L\n";
    let job = import_of(sizes, &harness, "?overwrite=true", "idempotency-key: d").await;
    let summary = "products that lose variants or options: 1 (shirt); 1 variant not in the file was removed";
    assert_eq!(job["detail"], summary, "{job:#}");
    expect["variants"].as_array_mut().unwrap().remove(1);
    assert_eq!(product(&harness, "shirt").await, expect);
}

#[tokio::test]
async fn new_variants_that_nothing_tells_apart_are_refused_with_their_row() {
    let harness = with_a_shirt().await;
    let rows = "Handle,Title,SKU,Price\nshirt,Shirt,SHIRT-M,9\nshirt,,SHIRT-XL,9\nhat,Hat,HAT-1,9\nhat,,HAT-2,9\ncap,Cap,CAP-1,\n";
    let job = import_of(rows, &harness, "", "idempotency-key: a").await;
    let told = |kind: &str| {
        let of = |told: &Value| (told["row"].as_u64().unwrap(), told["column"].as_str().unwrap().to_owned());
        job[kind].as_array().unwrap().iter().map(of).collect::<Vec<_>>()
    };
    assert_eq!(told("errors"), [(3, "Option1 Value".into()), (5, "Option1 Value".into())], "{job:#}");
    assert_eq!(
        told("warnings"),
        [(6, "Price".into()), (6, "Variant Inventory Qty".into())],
        "what nobody can order is told: {job:#}"
    );
    assert_eq!(job["progress"]["created"], 1);
}

#[tokio::test]
async fn stock_is_what_the_file_says_unless_it_is_kept() {
    let harness = selling().await;
    let file = "Handle,Title,SKU,Price,Inventory quantity\ncup,Cup,CUP-1,9,7\ntea,Tea,TEA-1,9,12\n";
    let stock = async |sku: &str| {
        let found = harness.admin(&format!("GET /admin/v1/stock?sku={sku}"), &[], "").await.expect(200);
        found["data"][0]["on_hand"].clone()
    };
    let job = import_of(file, &harness, "?keep_stock=true", "idempotency-key: a").await;
    let noticed = "products that get published: 1 (cup); products that get cheaper: 1 (tea)";
    assert_eq!(
        job["detail"],
        format!("{noticed}; the stock of 1 variant was set, 7 units in total"),
        "{job:#}"
    );
    assert_eq!((stock("CUP-1").await, stock("TEA-1").await), (json!(7), json!(10)));
    let job = import_of(file, &harness, "", "idempotency-key: b").await;
    assert_eq!(job["detail"], "the stock of 1 variant was set, 12 units in total", "{job:#}");
    assert_eq!((stock("CUP-1").await, stock("TEA-1").await), (json!(7), json!(12)));
    let job = import_of(file, &harness, "", "idempotency-key: c").await;
    assert_eq!(job["detail"], Value::Null, "{job:#}");
}

#[tokio::test]
async fn redirects_are_imported_after_a_dry_run_and_menus_need_their_scope() {
    let harness = Harness::new();
    let csv = "Redirect from,Redirect to,Note\n/old,/pages/new,\n/,/x,\n";
    for (query, key, stored) in [
        ("?kind=redirects&dry_run=true", "idempotency-key: a", 0),
        ("?kind=redirects", "idempotency-key: b", 1),
    ] {
        let job = import_of(csv, &harness, query, key).await;
        let told = json!([job["progress"]["created"], job["errors"][0]["row"], job["detail"]]);
        assert_eq!(told, json!([1, 3, "unused columns: Note"]), "{job:#}");
        let listed = harness.admin("GET /admin/v1/redirects", &[], "").await.expect(200);
        assert_eq!(listed["data"].as_array().unwrap().len(), stored);
    }
    let authorization = format!("authorization: Bearer {}", harness.client("catalog:write").1);
    let fields = [authorization.as_str(), "content-type: text/csv", "idempotency-key: c"];
    assert_eq!(harness.call("POST /admin/v1/imports?kind=menus", &fields, csv).await.status, 403);
}
