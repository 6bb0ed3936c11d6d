//! Imports of zipped CSV files, and of workbooks that are built to exhaust memory.

use std::io::{Cursor, Write};

use serde_json::Value;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::commerce::{end_of, selling};

async fn import(media: &str, files: &[(&str, &str)]) -> Value {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        zip.start_file(*name, SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    let harness = selling().await;
    let request = http::Request::post("/admin/v1/imports")
        .header("host", "shop.example")
        .header("authorization", format!("Bearer {}", harness.admin))
        .header("idempotency-key", "archive")
        .header("content-type", media);
    let accepted = harness.send(request.body(zip.finish().unwrap().into_inner().into()).unwrap()).await;
    assert_eq!(accepted.status, 202, "{}", accepted.text);
    end_of(&harness, accepted.header("location")).await
}

#[tokio::test]
async fn a_zipped_export_is_imported_with_all_its_parts() {
    let files = [
        ("products_export_1.csv", "Handle,Title,Variant SKU,Variant Price\nmug,Mug,MUG,\"9,90\"\n"),
        ("__MACOSX/._products_export_1.csv", "\0\u{5}"),
        ("products_export_2.csv", "Handle,Title,Variant SKU,Variant Price\ncap,Cap,CAP,\"19,90\"\n"),
    ];
    for (media, files, created) in [("text/csv", &files[..2], 1), ("application/zip", &files[..], 2)] {
        let job = import(media, files).await;
        assert!(job["progress"]["created"] == created && job["progress"]["failed"] == 0, "{job:#}");
    }
}

#[tokio::test]
async fn a_small_workbook_that_would_take_much_memory_is_refused() {
    let relationship = |kind: &str, target: &str| {
        format!(
            r#"<Relationships><Relationship Id="a" Type="/relationships/{kind}" Target="{target}"/></Relationships>"#
        )
    };
    let root = relationship("officeDocument", "xl/workbook.xml");
    let links = relationship("worksheet", "a.xml");
    for (strings, sheets, depth, is_refused) in
        [(1, 1, 1, false), (2_100_000, 1, 1, true), (1, 3_000, 1, true), (1, 1, 20_000, true)]
    {
        let strings = format!("<sst>{}</sst>", "<si/>".repeat(strings));
        let sheets = format!("<workbook>{}</workbook>", r#"<sheet name="A" r:id="a"/>"#.repeat(sheets));
        let cells = format!("<worksheet><sheetData>{}</sheetData></worksheet>", "<a>".repeat(depth));
        let files = [
            ("_rels/.rels", root.as_str()),
            ("xl/_rels/workbook.xml.rels", links.as_str()),
            ("xl/workbook.xml", sheets.as_str()),
            ("xl/sharedStrings.xml", strings.as_str()),
            ("xl/a.xml", cells.as_str()),
        ];
        let job = import("text/csv", &files).await;
        assert_eq!(job["errors"].to_string().contains("too large to unpack"), is_refused, "{job:#}");
    }
}
