//! Uploaded videos and fonts.

use axum::body::Body;
use http::Request;
use serde_json::json;
use shopnode_api_types::media::{read_font, read_video};
use shopnode_app::catalog::deleted_images;
use shopnode_gateway::testing::TestResponse;
use storage::{BlobHash, MAX_BLOB_BYTES};

use crate::Harness;

fn boxed(kind: &[u8; 4], parts: &[&[u8]]) -> Vec<u8> {
    let data = parts.concat();
    [&(data.len() as u32 + 8).to_be_bytes()[..], kind, &data].concat()
}

/// Makes an MP4 file with one frame.
fn mp4(frame: &[u8]) -> Vec<u8> {
    let table = |kind: &[u8; 4], numbers: &[u32]| {
        boxed(kind, &[&Vec::from_iter(numbers.iter().flat_map(|number| number.to_be_bytes()))])
    };
    let sizes = table(b"stsz", &[0, frame.len() as u32, 1]);
    let samples = boxed(b"stbl", &[&sizes, &table(b"stsc", &[0, 1, 1, 1, 1]), &table(b"stco", &[0, 1, 24])]);
    let media = boxed(b"mdia", &[&boxed(b"hdlr", &[&[0; 8], b"vide"]), &boxed(b"minf", &[&samples])]);
    let track = boxed(b"trak", &[&table(b"tkhd", &[0, 0, 0, 1]), &media]);
    [boxed(b"ftyp", &[b"isom\0\0\0\0"]), boxed(b"mdat", &[frame]), boxed(b"moov", &[&track])].concat()
}

async fn upload(harness: &Harness, route: &str, file: &[u8]) -> TestResponse {
    let request = Request::post(format!("/admin/v1/{route}"))
        .header("host", "shop.example")
        .header("authorization", format!("Bearer {}", harness.client("catalog:write").1))
        .header("content-type", "image/png");
    harness.send(request.body(Body::from(file.to_vec())).unwrap()).await
}

#[tokio::test]
async fn a_video_larger_than_a_blob_is_served_in_any_range() {
    let harness = Harness::new();
    let file = mp4(&Vec::from_iter((0..MAX_BLOB_BYTES).map(|at| (at % 251) as u8)));
    let view = upload(&harness, "media", &file).await.expect(201);
    let url = view["url"].as_str().unwrap();
    let piece = 1 << 20;
    let end = file.len();
    for range in [0..2, piece - 3..2 * piece + 5, piece..2 * piece, end - 7..end, 0..end] {
        let bytes = format!("{}-{}", range.start, range.end - 1);
        let request =
            Request::get(url).header("host", "shop.example").header("range", format!("bytes={bytes}"));
        let (status, headers, body) = harness.send_for_bytes(request.body(Body::empty()).unwrap()).await;
        assert_eq!((status.as_u16(), headers["content-type"].to_str().unwrap()), (206, "video/mp4"));
        assert_eq!(headers["content-range"], format!("bytes {bytes}/{end}"));
        assert!(body == file[range], "{bytes}");
    }
    for other in [url.replace(".mp4", ".woff2"), url.replace("media", "images").replace(".mp4", "")] {
        assert_eq!(harness.call(&format!("GET {other}"), &[], "").await.status, 404, "{other}");
    }
}

#[tokio::test]
async fn a_deleted_file_goes_with_the_pieces_that_no_other_has_until_it_is_uploaded_again() {
    let harness = Harness::new();
    let shared = [b"OTTO".to_vec(), vec![0; (1 << 20) - 4]].concat();
    let font = |end: &[u8]| [shared.as_slice(), end].concat();
    let store = async |file: &[u8]| {
        upload(&harness, "media", file).await.expect(201)["url"].as_str().unwrap().to_owned()
    };
    let get = async |url: &str| {
        let request = Request::get(url).header("host", "shop.example");
        harness.send_for_bytes(request.body(Body::empty()).unwrap()).await
    };
    let kept = store(&font(b"kept")).await;
    for file in [mp4(b"frame"), font(b"wrong")] {
        let url = store(&file).await;
        let hash = shop::catalog::hashes_in(url.as_bytes())[0];
        let last_piece = BlobHash::of(file.chunks(1 << 20).next_back().unwrap());
        assert_eq!(harness.admin(&format!("DELETE /admin/v1/images/{hash}"), &[], "").await.status, 204);
        assert_eq!(get(&url).await.0, 404);
        deleted_images::pass(&harness.app).await.unwrap();
        assert!(!harness.app.images.blobs().contains(last_piece));
        assert!(get(&kept).await.2 == font(b"kept"));

        assert_eq!(store(&file).await, url);
        deleted_images::pass(&harness.app).await.unwrap();
        assert!(get(&url).await.2 == file);
    }
}

#[tokio::test]
async fn a_refused_deletion_names_the_kind_of_file() {
    let harness = Harness::new();
    for (kind, file) in [("video", mp4(b"frame")), ("font", b"wOF2".to_vec())] {
        let view = upload(&harness, "media", &file).await.expect(201);
        let url = view["url"].as_str().unwrap();
        let description = format!("<a href=\"https://shop.example{url}\">More</a>");
        let product = json!({"title": kind, "description": description, "variants": [{"sku": kind}]});
        let key = format!("idempotency-key: {kind}");
        harness.admin("POST /admin/v1/products", &[&key], &product.to_string()).await.expect(201);
        let hash = shop::catalog::hashes_in(url.as_bytes())[0];
        let refused = harness.admin(&format!("DELETE /admin/v1/images/{hash}"), &[], "").await.expect(409);
        assert!(refused["detail"].as_str().unwrap().contains(&format!("this {kind}:")), "{refused}");
    }
}

#[tokio::test]
async fn a_video_loses_its_place_or_is_refused() {
    let harness = Harness::new();
    let file = [mp4(b"frame"), boxed(b"udta", &[b"+52.5+13"])].concat();
    let view = upload(&harness, "media", &file).await.expect(201);
    let request = Request::get(view["url"].as_str().unwrap()).header("host", "shop.example");
    let (_, _, body) = harness.send_for_bytes(request.body(Body::empty()).unwrap()).await;
    assert_eq!(body, [mp4(b"frame"), boxed(b"free", &[&[0; 8]])].concat());
    let refused = upload(&harness, "media", &file[..60]).await.expect(422);
    assert!(refused["detail"].as_str().unwrap().contains("export it again"), "{refused}");
}

#[tokio::test]
async fn a_video_of_an_earlier_release_is_served_without_its_place() {
    let harness = Harness::new();
    let get = async |file: &[u8]| {
        let store = harness.app.images.blobs();
        let length = (file.len() as u64).to_be_bytes();
        let list = [&b"media 1 video/mp4\n"[..], &length, &store.put(file).unwrap().0].concat();
        let url = format!("/store/v1/media/{}.mp4", store.put(&list).unwrap());
        let request = Request::get(url).header("host", "shop.example");
        harness.send_for_bytes(request.body(Body::empty()).unwrap()).await
    };
    let file = [mp4(b"frame"), boxed(b"udta", &[b"+52.5+13"])].concat();
    for _ in 0..2 {
        assert_eq!(get(&file).await.2, [mp4(b"frame"), boxed(b"free", &[&[0; 8]])].concat());
        assert_eq!(get(&file[..60]).await.0, 404);
    }
}

#[tokio::test]
async fn the_content_decides_what_a_file_is() {
    let harness = Harness::new();
    let known: [(&[u8], _); 5] = [
        (b"\x1a\x45\xdf\xa3\x87\x42\x82\x84webm", "video/webm"),
        (b"wOF2", "font/woff2"),
        (b"wOFF", "font/woff"),
        (b"\0\x01\0\0", "font/ttf"),
        (b"OTTO", "font/otf"),
    ];
    for (file, media) in known {
        let view = upload(&harness, "media", file).await.expect(201);
        assert_eq!(view["content_type"], media);
        // Stored files are found by these bytes.
        let length = (file.len() as u64).to_be_bytes();
        let list = [format!("media 1 {media}\n").as_bytes(), &length, &BlobHash::of(file).0].concat();
        assert!(view["url"].as_str().unwrap().contains(&BlobHash::of(&list).to_string()));
    }
    let large = [b"OTTO".to_vec(), vec![0; 5 << 20]].concat();
    for file in
        [&b"<html>"[..], b"\0\0\0\x10ftypqt  \0\0\0\0", b"\0\0\0\x10ftypheic\0\0\0\0", b"GIF89a", &large]
    {
        assert_eq!(upload(&harness, "media", file).await.json()["code"], "invalid_value");
    }
    assert_eq!(upload(&harness, "images", &mp4(b"frame")).await.json()["code"], "invalid_value");
}

#[tokio::test]
async fn a_quicktime_film_is_refused_with_the_way_out() {
    let refused = upload(&Harness::new(), "media", b"\0\0\0\x10ftypqt  \0\0\0\0").await.expect(422);
    assert!(refused["detail"].as_str().unwrap().contains("export it as MP4"), "{refused}");
}

#[test]
fn a_video_is_an_upload_or_a_link() {
    let [video, font] = ["mp4", "otf"].map(|ending| format!("/store/v1/media/{}.{ending}", "0".repeat(64)));
    assert_eq!((read_video(&video).unwrap(), read_font(&font).unwrap()), (video.clone(), font.clone()));
    for typed in [" youtu.be/a?t=1 ", "HTTPS://youtu.be/a?t=1"] {
        assert_eq!(read_video(typed).unwrap(), "https://youtu.be/a?t=1");
    }
    for typed in
        [&font, "film.mp4", "javascript:a.b/c", "//a.example/b", "<iframe src=\"https://a.example/b\">"]
    {
        assert!(read_video(typed).is_err(), "{typed}");
    }
    assert!(read_font(&video).is_err());
}

#[tokio::test]
async fn a_lost_image_or_video_is_a_finding_that_names_its_product() {
    let harness = Harness::new();
    let store = harness.app.images.blobs();
    let image = store.put(b"GIF89a").unwrap();
    let video = upload(&harness, "media", &mp4(b"frame")).await.expect(201);
    let foreign = format!("https://other.example/store/v1/images/{}", "0".repeat(64));
    for (slug, images, description) in [
        ("coffee", vec![foreign], String::new()),
        ("mate", vec![], format!("<a href={}>Film</a>", video["url"])),
        ("tea", vec![format!("/store/v1/images/{image}")], String::new()),
    ] {
        let product = json!({"title": slug, "slug": slug, "images": images, "description": description, "variants": [{"sku": slug}]});
        let key = format!("idempotency-key: {slug}");
        harness.admin("POST /admin/v1/products", &[&key], &product.to_string()).await.expect(201);
    }
    let reported = async || {
        shopnode_app::catalog::lost_images::search(&harness.app).await.unwrap();
        let findings = shopnode_app::findings::find(&harness.app).await.unwrap().into_iter();
        Vec::from_iter(
            findings.filter(|found| found.code == "image_missing").filter_map(|found| found.subject),
        )
    };
    assert!(reported().await.is_empty());
    for hash in [image, BlobHash::of(&mp4(b"frame"))] {
        std::fs::remove_file(store.directory().join(hash.to_string())).unwrap();
        assert!(store.find(hash).unwrap().is_none());
    }
    assert_eq!(reported().await, ["product mate", "product tea"]);
    upload(&harness, "media", &mp4(b"frame")).await.expect(201);
    assert_eq!(reported().await, ["product tea"]);
}
