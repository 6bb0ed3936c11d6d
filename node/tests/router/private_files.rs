//! Private files: uploads, downloads by staff, and removal.

use std::sync::atomic::Ordering;

use axum::body::{Body, to_bytes};
use axum::response::Response;
use http::Request;
use serde_json::{Value, json};
use shop::catalog::{AddUploadPiece, FILE_PIECE_BYTES};
use shopnode_app::private_files::replicate::pass;
use shopnode_base::config::Config;
use shopnode_gateway::testing::TestResponse;
use storage::BlobHash;

use crate::Harness;

const PIECE: usize = FILE_PIECE_BYTES as usize;
const CONTENT: &str = "GET /admin/v1/files/guide/content";

fn shop(change: impl FnOnce(&mut Config)) -> Harness {
    Harness::with(change)
}

/// Returns a file of two pieces.
fn text() -> String {
    "0123456789".repeat(PIECE / 10 + 10)
}

async fn put(shop: &Harness, key: &str, content: &str) -> Value {
    let line = format!("PUT /admin/v1/files/{key}?name=T%C3%A9%20%22100%25%22.pdf");
    shop.admin(&line, &[], content).await.expect(200)
}

async fn begin(shop: &Harness, name: &str, bytes: usize) -> TestResponse {
    shop.admin("POST /admin/v1/file-uploads", &[], &json!({"name": name, "bytes": bytes}).to_string()).await
}

async fn upload_path(shop: &Harness, name: &str, bytes: usize) -> String {
    format!("/admin/v1/file-uploads/{}", begin(shop, name, bytes).await.expect(201)["id"].as_str().unwrap())
}

/// Begins a download, and reads nothing of it.
async fn open(shop: &Harness) -> Response {
    let request = Request::get("/admin/v1/files/guide/content").header("host", "shop.example");
    let request = request.header("authorization", format!("Bearer {}", shop.admin));
    shop.pipeline.answer(request.body(Body::empty()).unwrap()).await
}

async fn pieces_after_pass(shop: &Harness) -> usize {
    pass(&shop.app).await.unwrap();
    shop.app.files.pieces.blobs().directory().read_dir().unwrap().count()
}

#[tokio::test]
async fn a_file_is_served_in_any_range_as_an_attachment() {
    let shop = shop(|_| {});
    let text = text();
    let tag = put(&shop, "guide", &text).await["checksum"].to_string();
    let end = text.len();
    let head =
        shop.admin(&CONTENT.replace("GET", "HEAD"), &["range: bytes=0-1", "accept-encoding: gzip"], "").await;
    assert_eq!((head.status.as_u16(), head.bytes.len()), (200, 0));
    for (name, value) in [
        (
            "content-disposition",
            "attachment; filename=\"T_ _100__.pdf\"; filename*=UTF-8''T%C3%A9%20%22100%25%22.pdf",
        ),
        ("content-length", &end.to_string()),
        ("content-type", "application/pdf"),
        ("cache-control", "private, no-store"),
        ("x-content-type-options", "nosniff"),
        ("etag", &tag),
    ] {
        assert_eq!(head.header(name), value);
    }
    for range in [0..2, PIECE - 3..PIECE + 5, PIECE..end] {
        let bytes = format!("{}-{}", range.start, range.end - 1);
        let part =
            shop.admin(CONTENT, &[&format!("range: bytes={bytes}"), &format!("if-range: {tag}")], "").await;
        assert_eq!(part.header("content-range"), format!("bytes {bytes}/{end}"));
        assert_eq!((part.status.as_u16(), &part.bytes[..]), (206, &text.as_bytes()[range]));
    }
    let after_end = format!("range: bytes={end}-");
    let beyond = shop.admin(CONTENT, &[&after_end, &format!("if-range: {tag}")], "").await;
    assert_eq!((beyond.status.as_u16(), beyond.header("content-range")), (416, &*format!("bytes */{end}")));
    let whole = shop.admin(CONTENT, &[&after_end, "if-range: \"older\"", "accept-encoding: gzip"], "").await;
    assert!(whole.status == 200 && whole.bytes == text);
    assert_eq!(shop.admin(CONTENT, &[&format!("if-none-match: {tag}")], "").await.status, 304);
}

#[tokio::test]
async fn a_resumed_download_does_not_join_two_versions() {
    let shop = shop(|_| {});
    put(&shop, "guide", "the first edition").await;
    assert!(shop.admin("DELETE /admin/v1/files/guide", &[], "").await.status.is_success());
    let version = format!("if-range: {}", put(&shop, "guide", "second").await["checksum"]);
    for (range, status) in [("range: bytes=4-", 412), ("range: bytes=10-", 412), ("range: bytes=0-", 206)] {
        assert_eq!(shop.admin(CONTENT, &[range], "").await.status, status, "{range}");
    }
    assert_eq!(shop.admin(CONTENT, &["range: bytes=4-", &version], "").await.bytes, "nd");
}

#[tokio::test]
async fn neither_a_file_nor_its_key_is_public_and_a_variant_keeps_its_file() {
    let shop = shop(|_| {});
    let image = "GIF89a\u{1}\0\u{1}\0\0\0\0;";
    let variant = json!({"sku": "BOOK", "details": {"downloads": ["guide"]}});
    let product = json!({"title": "Book", "status": "published", "variants": [variant]}).to_string();
    let refused = shop.admin("POST /admin/v1/products", &[], &product).await.expect(422);
    assert_eq!(refused["errors"][0]["pointer"], "/variants/0/details/downloads/0");
    put(&shop, "guide", image).await;
    shop.admin("POST /admin/v1/products", &[], &product).await.expect(201);

    assert!(
        !shop.call("GET /store/v1/products/book", &[], "").await.expect(200).to_string().contains("guide")
    );
    shop.call(&format!("GET /store/v1/images/{}", BlobHash::of(image.as_bytes())), &[], "").await.expect(404);
    let reader = format!("authorization: Bearer {}", shop.client("catalog:read").1);
    shop.call(CONTENT, &[&reader], "").await.expect(403);

    assert_eq!(shop.admin("GET /admin/v1/files/guide", &[], "").await.json()["variants"][0]["sku"], "BOOK");
    shop.admin("DELETE /admin/v1/files/guide", &[], "").await.expect(409);
}

#[tokio::test]
async fn a_file_says_when_it_has_more_variants_than_it_lists() {
    let shop = shop(|_| {});
    put(&shop, "guide", "text").await;
    let variant = |number: u32| {
        let options = json!({"Edition": number.to_string()});
        json!({"sku": format!("BOOK-{number}"), "options": options, "details": {"downloads": ["guide"]}})
    };
    for (title, numbers, is_capped) in [("Book", 0..100, false), ("Sequel", 100..101, true)] {
        let variants = Vec::from_iter(numbers.map(variant));
        let product = json!({"title": title, "options": ["Edition"], "variants": variants});
        shop.admin("POST /admin/v1/products", &[], &product.to_string()).await.expect(201);
        let file = shop.admin("GET /admin/v1/files/guide", &[], "").await.expect(200);
        assert_eq!(file["variants"].as_array().unwrap().len(), 100);
        assert_eq!(file["variants_capped"], is_capped);
        let page = shop.admin("GET /console/files/guide", &[], "").await.text;
        assert_eq!(page.contains("Only the first 100 variants"), is_capped);
    }
}

#[tokio::test]
async fn an_upload_is_complete_only_with_all_its_parts() {
    let shop = shop(|_| {});
    let text = text();
    let path = upload_path(&shop, "Guide", text.len()).await;
    let part = async |number: u32, bytes: &str| {
        shop.admin(&format!("PUT {path}/parts/{number}"), &[], bytes).await.status
    };
    let complete = async |body: &str| shop.admin(&format!("POST {path}/complete"), &[], body).await;
    assert_eq!(part(2, &text[PIECE..]).await, 204);
    assert_eq!(part(1, "short").await, 422);
    complete("{}").await.expect(409);
    // The log names the part, and its node has failed before storing it.
    let id = path.rsplit('/').next().unwrap().parse().unwrap();
    let hash = [0; 32];
    shop.run(AddUploadPiece { id, number: 1, bytes: FILE_PIECE_BYTES, hash });
    complete("{}").await.expect(409);
    assert_eq!(part(1, &text[..PIECE]).await, 204);
    assert_eq!(pieces_after_pass(&shop).await, 2);
    complete(r#"{"checksum": "00"}"#).await.expect(422);
    shop.admin(CONTENT, &[], "").await.expect(404);
    assert_eq!(complete("{}").await.expect(200), complete("{}").await.expect(200));
    assert!(shop.admin(CONTENT, &[], "").await.text == text);
    assert_eq!(begin(&shop, "Guide", 1).await.json()["code"], "already_exists");
}

#[tokio::test]
async fn pieces_are_removed_once_nothing_needs_them() {
    let shop = shop(|_| {});
    let text = text();
    shop.core.behind_ms.store(3_700_000, Ordering::Relaxed);
    let abandoned = upload_path(&shop, "Abandoned", 1).await;
    assert_eq!(shop.admin(&format!("PUT {abandoned}/parts/1"), &[], "x").await.status, 204);
    shop.core.behind_ms.store(0, Ordering::Relaxed);
    assert_eq!(pieces_after_pass(&shop).await, 0);

    put(&shop, "guide", &text).await;
    let running = open(&shop).await;
    put(&shop, "guide", "second edition").await;
    put(&shop, "copy", "second edition").await;
    assert_eq!(pieces_after_pass(&shop).await, 3);
    assert!(to_bytes(running.into_body(), usize::MAX).await.unwrap() == text);

    for (key, left) in [("guide", 1), ("copy", 0)] {
        assert_eq!(shop.admin(&format!("DELETE /admin/v1/files/{key}"), &[], "").await.status, 204);
        assert_eq!(pieces_after_pass(&shop).await, left);
    }
}

#[tokio::test]
async fn a_node_that_is_behind_keeps_the_piece_of_a_new_upload() {
    let shop = shop(|_| {});
    let id = begin(&shop, "Guide", 1).await.expect(201)["id"].as_str().unwrap().parse().unwrap();
    let hash = shop.app.files.pieces.blobs().put(b"x").unwrap().0;
    shop.core.unapplied.lock().unwrap().push(Harness::envelope(AddUploadPiece {
        id,
        number: 1,
        bytes: 1,
        hash,
    }));
    assert_eq!(pieces_after_pass(&shop).await, 1);
}

#[tokio::test]
async fn limits_are_checked_before_the_first_byte() {
    let shop = shop(|config| config.storage.private_files_gb = 1);
    for (name, bytes, pointer) in
        [("a", 0, "/bytes"), ("a", 2_000_000_001, "/bytes"), ("../a", 1, "/name"), ("a\r\nb", 1, "/name")]
    {
        assert_eq!(begin(&shop, name, bytes).await.expect(422)["errors"][0]["pointer"], pointer);
    }
    put(&shop, "guide", "12345").await;
    begin(&shop, "a", 999_999_990).await.expect(201);
    assert_eq!(begin(&shop, "b", 6).await.json()["code"], "limit_reached");
    begin(&shop, "b", 5).await.expect(201);
    put(&shop, "guide", "54321").await;
}

#[tokio::test]
async fn downloads_leave_connections_to_others() {
    for (connections, places, status) in [(8, 2, 503), (4_096, 16, 429)] {
        let shop = shop(|config| config.http.connections = connections);
        let mut running = Vec::new();
        put(&shop, "guide", "text").await;
        for _ in 0..places {
            running.push(open(&shop).await);
        }
        assert_eq!(open(&shop).await.status(), status);
        assert_eq!(shop.app.admission.available_permits(), shopnode_gateway::MAX_CONCURRENT_REQUESTS);
        running.pop();
        assert_eq!(open(&shop).await.status(), 200);
    }
}

#[tokio::test]
async fn a_lost_file_is_a_finding_until_it_is_uploaded_again() {
    let shop = shop(|_| {});
    let is_reported = async || {
        pass(&shop.app).await.unwrap();
        shopnode_app::findings::find(&shop.app)
            .await
            .unwrap()
            .iter()
            .any(|found| found.code == "file_missing")
    };
    put(&shop, "guide", "text").await;
    std::fs::remove_file(shop.app.files.pieces.blobs().directory().join(BlobHash::of(b"text").to_string()))
        .unwrap();
    shop.admin(CONTENT, &[], "").await.expect(503);
    assert!(is_reported().await);
    put(&shop, "guide", "text").await;
    assert!(!is_reported().await);
}
