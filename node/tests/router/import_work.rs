//! An import reads the trail, and what earlier imports have written, only as far as they can matter to its file.

use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::json;
use shop::audit::{Changes, Trail};
use shop::catalog::{Content, UpsertProducts, product_by_slug};
use shop::import::Items;
use shop::{Command, Timestamp};
use shopnode_api_types::change::{FileAge, LaterWrites, RedirectEdits, undone_edit};
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use storage::{Direction, Fault, KeyRange, Raw, ReadBytes, Scan, Scope, Table};

use super::commerce::selling;
use super::woocommerce::upload;
use crate::Harness;

const CUPS: usize = 14;

/// Counts the records of one table that are read.
struct Counting<'r> {
    read: &'r dyn ReadBytes,
    prefix: u8,
    records: AtomicUsize,
}

impl ReadBytes for Counting<'_> {
    fn scope(&self) -> Scope {
        self.read.scope()
    }

    fn get_bytes(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        if key.first() == Some(&self.prefix) {
            self.records.fetch_add(1, Ordering::Relaxed);
        }
        self.read.get_bytes(key)
    }

    fn may_contain_suffix_bytes(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault> {
        self.read.may_contain_suffix_bytes(prefix, suffix)
    }

    fn scan_bytes<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        let is_counted = range.start.first() == Some(&self.prefix);
        let records = &self.records;
        Box::new(self.read.scan_bytes(range, direction).inspect(move |_| {
            records.fetch_add(usize::from(is_counted), Ordering::Relaxed);
        }))
    }
}

/// Returns whether saving the product would undo an edit, and how many items were read to tell.
fn check(shop: &Harness, content: &Content, age: FileAge) -> (bool, usize) {
    let view = shop.core.store().view().in_scope(STORE);
    let read = Counting { read: &view, prefix: Items::PREFIX, records: AtomicUsize::new(0) };
    let command = Command::from(UpsertProducts { products: vec![content.clone()] });
    let undone = undone_edit(&read, &command, age, &mut LaterWrites::default()).unwrap();
    (undone.is_some(), read.records.into_inner())
}

#[tokio::test]
async fn new_products_and_lists_do_not_read_earlier_imports() {
    let shop = selling().await;
    let rows = String::from_iter((0..CUPS).map(|number| format!("cup-{number},Cup,draft,CUP-{number},5\n")));
    let job = upload(&shop, "/admin/v1/imports", &format!("Handle,Title,Status,SKU,Price\n{rows}")).await;
    let (cup, made_at) = {
        let view = shop.core.store().view().in_scope(STORE);
        let (_, cup) = product_by_slug(&view, &"cup-13".parse().unwrap()).unwrap().unwrap();
        let job = shop::job::job(&view, job["id"].as_str().unwrap().parse().unwrap()).unwrap().unwrap();
        (cup.content(), job.finished_at.unwrap().plus_millis(1))
    };
    let of_list = FileAge { made_at, may_be_older: false };
    let of_export = FileAge { made_at, may_be_older: true };

    let new = Content { slug: "mug".parse().unwrap(), ..cup.clone() };
    assert_eq!(check(&shop, &new, of_export), (false, 0));

    shop.core.ahead_ms.fetch_add(1_000, Ordering::Relaxed);
    upload(&shop, "/admin/v1/imports?made_at=2099-01-01T00:00:00Z", "SKU,Price\nCUP-13,6\n").await;
    let (undoes, items) = check(&shop, &cup, of_list);
    assert!(undoes && items < CUPS, "{undoes}, {items} items");
    assert!(check(&shop, &cup, of_export).0);
}

/// Returns how many entries of the trail are read to find all that a file could undo.
fn entries_read(shop: &Harness) -> usize {
    let view = shop.core.store().view().in_scope(STORE);
    let read = Counting { read: &view, prefix: Trail::PREFIX, records: AtomicUsize::new(0) };
    let made_at = Timestamp::default();
    let mut later = LaterWrites::default();
    later.add_products(&read, made_at).unwrap();
    later.add_deleted_categories(&read, made_at).unwrap();
    later.add_deleted_pages(&read, made_at).unwrap();
    RedirectEdits::read(&read, made_at).unwrap();
    read.records.into_inner()
}

#[tokio::test]
async fn an_import_does_not_read_the_entries_of_other_records() {
    let shop = selling().await;
    let before = entries_read(&shop);
    let stock = r#"{"sku": "TEA-1", "on_hand": 11}"#;
    shop.admin("POST /admin/v1/stock/set", &["idempotency-key: again"], stock).await.expect(200);
    assert_eq!(entries_read(&shop), before);
}

#[tokio::test]
async fn a_bulk_edit_is_not_compared_before_a_product_needs_it() {
    let shop = selling().await;
    let handles = Vec::from_iter((0..CUPS).map(|number| format!("cup-{number}")));
    let rows = String::from_iter(handles.iter().map(|handle| format!("{handle},Cup,active,{handle},5\n")));
    upload(&shop, "/admin/v1/imports", &format!("Handle,Title,Status,SKU,Price\n{rows}")).await;
    let withdrawal = json!({"products": handles, "status": "draft"}).to_string();
    shop.admin("POST /admin/v1/product-changes", &["idempotency-key: bulk"], &withdrawal).await.expect(200);

    let view = shop.core.store().view().in_scope(STORE);
    let read = Counting { read: &view, prefix: Changes::PREFIX, records: AtomicUsize::new(0) };
    LaterWrites::default().add_products(&read, Timestamp::default()).unwrap();
    assert_eq!(read.records.into_inner(), 0);
}
