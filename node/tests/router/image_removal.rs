//! Images that staff delete, and uploads that nothing names.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shop::catalog::{image_in, image_url};
use shopnode_app::catalog::{deleted_images, unused_images};
use shopnode_gateway::testing::TestResponse;

use crate::Harness;

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

fn gif(width: char) -> String {
    format!("GIF89a{width}\0\u{1}\0\0\0\0;")
}

async fn upload(harness: &Harness, file: &str) -> String {
    let view = harness.admin("POST /admin/v1/images", &["content-type: image/gif"], file).await.expect(201);
    view["url"].as_str().unwrap().to_owned()
}

async fn create(harness: &Harness, slug: &str, images: Value, description: &str) -> TestResponse {
    let product = json!({"title": slug, "slug": slug, "images": images, "description": description, "variants": [{"sku": slug}]});
    let key = format!("idempotency-key: {slug}");
    harness.admin("POST /admin/v1/products", &[&key], &product.to_string()).await
}

async fn delete(harness: &Harness, url: &str) -> TestResponse {
    harness.admin(&format!("DELETE {}", url.replace("/store/", "/admin/")), &[], "").await
}

async fn status(harness: &Harness, url: &str) -> u16 {
    harness.call(&format!("GET {url}"), &[], "").await.status.as_u16()
}

fn is_stored(harness: &Harness, url: &str) -> bool {
    harness.app.images.blobs().contains(image_in(url).unwrap().unwrap())
}

#[tokio::test]
async fn a_deleted_image_goes_with_its_originals_until_it_is_uploaded_again() {
    let harness = Harness::new();
    let store = harness.app.images.blobs();
    let file = gif('a') + "+52.5+13";
    let url = upload(&harness, &file).await;
    let original = image_url(storage::BlobHash::of(file.as_bytes()));
    let earlier_original = image_url(store.put((gif('a') + "+48.1+11").as_bytes()).unwrap());
    let scaled = format!("{url}?width=160");
    for url in [&url, &scaled, &original, &earlier_original] {
        assert_eq!(status(&harness, url).await, 200, "{url}");
    }

    assert_eq!(delete(&harness, &url).await.status, 204);
    assert_eq!((status(&harness, &url).await, status(&harness, &scaled).await), (404, 404));
    assert_eq!(delete(&harness, &url).await.status, 404);
    create(&harness, "tea", json!([url]), "").await.expect(422);
    deleted_images::pass(&harness.app).await.unwrap();
    for url in [&url, &original, &earlier_original] {
        assert_eq!((status(&harness, url).await, is_stored(&harness, url)), (404, false), "{url}");
    }

    // A restore brings the file back.
    store.put(gif('a').as_bytes()).unwrap();
    assert_eq!(status(&harness, &url).await, 404);
    assert_eq!(upload(&harness, &file).await, url);
    deleted_images::pass(&harness.app).await.unwrap();
    assert_eq!((status(&harness, &url).await, status(&harness, &original).await), (200, 200));
}

#[tokio::test]
async fn an_image_in_use_and_a_piece_of_another_file_are_not_deleted() {
    let harness = Harness::new();
    let url = upload(&harness, &gif('a')).await;
    create(&harness, "tea", json!([url]), "").await.expect(201);
    let refused = delete(&harness, &url).await.expect(409);
    assert!(refused["detail"].as_str().unwrap().contains("product tea"), "{refused}");
    let piece = image_url(harness.app.images.blobs().put(b"wOF2").unwrap());
    assert_eq!(delete(&harness, &piece).await.status, 404);
}

#[tokio::test]
async fn only_a_new_upload_that_nothing_names_goes_by_itself() {
    let harness = Harness::new();
    harness.app.images.blobs().put(gif('a').as_bytes()).unwrap();
    let earlier = upload(&harness, &gif('a')).await;
    let in_text = upload(&harness, &gif('b')).await;
    let unused = upload(&harness, &gif('c')).await;
    let text = format!("<a href=\"https://shop.example{in_text}?width=160\">Photo</a>");
    create(&harness, "tea", json!([]), &text).await.expect(201);

    for (days, expect) in [(29, (200, true)), (32, (404, true)), (35, (404, false))] {
        harness.core.ahead_ms.store(days * DAY_MS, Ordering::Relaxed);
        let now = harness.app.clock.now().plus_millis(days * DAY_MS);
        unused_images::expire(&harness.app, now).await.unwrap();
        deleted_images::pass(&harness.app).await.unwrap();
        assert_eq!((status(&harness, &unused).await, is_stored(&harness, &unused)), expect, "day {days}");
        assert_eq!((status(&harness, &earlier).await, status(&harness, &in_text).await), (200, 200));
    }
}
