//! Products for tests.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use crate::catalog::{
    AddUploadPiece, Backorder, BeginUpload, CompleteUpload, Content, CreateProduct, Outcome, Product, Status,
    VariantContent, file_checksum,
};
use crate::ids::{ProductId, UploadId};
use crate::money::{Currency, Money};
use crate::testing::Harness;

/// A published product with one SKU at 9.99 EUR.
pub fn tea(slug: &str, sku: &str) -> Content {
    Content {
        title: "Green tea".into(),
        slug: slug.parse().expect("a slug"),
        description: String::new(),
        status: Status::Published,
        category: Some("tea".parse().expect("a slug")),
        category_title: Some("Tea".into()),
        vendor: None,
        tags: Vec::new(),
        options: vec!["size".into()],
        variants: vec![VariantContent {
            sku: sku.parse().expect("a SKU"),
            options: vec!["100 g".into()],
            prices: vec![Money::new(999, Currency::EUR)],
            backorder: Backorder::Refuse,
            details: Default::default(),
        }],
        images: Vec::new(),
        details: Default::default(),
    }
}

/// As [`tea`], with this many variants. Their SKUs count from `TEA-0`.
pub fn with_variants(count: usize) -> Content {
    let mut content = tea("tea", "TEA-0");
    let first = content.variants[0].clone();
    content.variants.extend((1..count).map(|number| VariantContent {
        sku: format!("TEA-{number}").parse().expect("a SKU"),
        options: vec![format!("{number} kg")],
        ..first.clone()
    }));
    content
}

/// Creates the product.
pub fn create(harness: &mut Harness, content: Content) -> (ProductId, Product) {
    match harness.ok(CreateProduct { content }) {
        crate::Outcome::Catalog(Outcome::Product { id, product }) => (id, product),
        other => panic!("{other:?}"),
    }
}

/// The commands that add the private file `KEY.pdf`. No node has its bytes.
pub fn upload_file(key: &str) -> Vec<super::Command> {
    let id = UploadId([1; 16]);
    let name = format!("{key}.pdf");
    let hash = [7; 32];
    vec![
        super::Command::BeginUpload(BeginUpload {
            id,
            key: key.parse().expect("a slug"),
            name,
            bytes: 9,
            replace: true,
        }),
        super::Command::AddUploadPiece(AddUploadPiece { id, number: 1, bytes: 9, hash }),
        super::Command::CompleteUpload(CompleteUpload { id, checksum: file_checksum(&[hash]).0 }),
    ]
}
