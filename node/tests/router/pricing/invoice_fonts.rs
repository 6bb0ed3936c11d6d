//! The merchant's fonts on invoices.

use axum::body::Body;
use http::Request;
use serde_json::json;
use shopnode_app::private_files::replicate::pass;

use super::invoices::open;

const FONT: &[u8] = include_bytes!("../../../rendering/documents/fonts/samples/japanese.otf");

#[tokio::test]
async fn a_document_keeps_the_fonts_with_which_it_was_issued() {
    let shop = open("payment").await;
    let harness = &shop.harness;
    shop.change("PATCH /admin/v1/invoice-settings", json!({"footer": "山田"})).await;
    let is_warned = async || shop.get("/admin/v1/setup").await.to_string().contains("codes instead of 山 田");
    let issue = async || {
        shop.act(&shop.placed(json!({})).await, "mark-paid", json!({})).await;
        let newest = shop.get("/admin/v1/invoices").await["data"][0]["id"].take();
        format!("/admin/v1/invoices/{}", newest.as_str().unwrap())
    };
    let pdf = async |path: &str| harness.admin(&format!("GET {path}/pdf"), &[], "").await.bytes;
    let before = issue().await;
    assert!(is_warned().await);

    let request = Request::post("/admin/v1/invoice-fonts").header("host", "shop.example");
    let request = request.header("authorization", format!("Bearer {}", harness.admin));
    let font = harness.send(request.body(Body::from(FONT)).unwrap()).await.expect(201);
    assert!(!is_warned().await);
    let with_font = issue().await;
    assert_eq!(shop.get(&with_font).await["fonts"], json!([font["id"]]));
    let issued = pdf(&with_font).await;
    assert!(String::from_utf8_lossy(&issued).contains("NotoSansCJK"));

    let removal = format!("DELETE /admin/v1/invoice-fonts/{}", font["id"].as_str().unwrap());
    assert_eq!(harness.admin(&removal, &[], "").await.status, 204);
    pass(&harness.app).await.unwrap();
    assert_eq!(harness.app.files.pieces.blobs().count(), 1);
    assert_eq!(pdf(&with_font).await, issued);
    let codes = json!(["山", "田"]);
    for (path, missing) in [(before, &codes), (with_font, &json!([])), (issue().await, &codes)] {
        assert_eq!(shop.get(&path).await["missing_characters"], *missing);
    }
}
