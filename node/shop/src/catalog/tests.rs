//! Tests of nested categories and old slugs, which involve several commands.

use storage::Read;

use super::commands::fixtures::{create, tea};
use super::{
    CategoryDetails, CreateCategory, DeleteCategory, DeleteProduct, OldSlugs, UpdateCategory, UpdateProduct,
    category,
};
use crate::testing::Harness;
use crate::version::STOREFRONT_SINCE;

fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = STOREFRONT_SINCE;
    harness
}

fn inside(parent: Option<&str>) -> Box<CategoryDetails> {
    Box::new(CategoryDetails {
        parent: parent.map(|slug| slug.parse().unwrap()),
        ..CategoryDetails::default()
    })
}

fn new(slug: &str, parent: Option<&str>) -> CreateCategory {
    CreateCategory { slug: slug.parse().unwrap(), title: "Tea".into(), details: inside(parent) }
}

#[test]
fn a_parent_exists_and_makes_no_circle() {
    let mut harness = harness();
    let update = |slug: &str, details| UpdateCategory {
        slug: slug.parse().unwrap(),
        if_revision: None,
        title: "Teas".into(),
        details,
    };
    assert_eq!(harness.refused(new("1", Some("0"))).errors[0].pointer, "/details/parent");
    harness.ok(new("0", None));
    for level in 1..8 {
        harness.ok(new(&level.to_string(), Some(&(level - 1).to_string())));
    }
    assert!(harness.refused(new("8", Some("7"))).detail.contains("8 levels"));
    for parent in ["0", "3"] {
        assert!(harness.refused(update("0", Some(inside(Some(parent))))).detail.contains("inside itself"));
    }
    harness.ok(update("1", None));
    let renamed = category(&harness.view(), &"1".parse().unwrap()).unwrap().unwrap();
    assert_eq!((renamed.title.as_str(), renamed.details), ("Teas", inside(Some("0"))));
}

#[test]
fn a_category_is_deleted_once_no_product_names_it() {
    let mut harness = harness();
    let delete = |slug: &str, if_revision| DeleteCategory { slug: slug.parse().unwrap(), if_revision };
    harness.ok(new("gifts", None));
    let mut content = tea("sencha", "TEA-1");
    content.details.categories = vec!["gifts".parse().unwrap()];
    content.status = crate::catalog::Status::Draft;
    let (id, _) = create(&mut harness, content);
    for slug in ["tea", "gifts"] {
        assert_eq!(harness.refused(delete(slug, None)).code.as_str(), "conflict", "{slug}");
    }
    harness.ok(DeleteProduct { id, if_revision: None });
    assert_eq!(harness.refused(delete("tea", Some(2))).code.as_str(), "precondition_failed");
    harness.ok(delete("tea", Some(1)));
    assert_eq!(harness.event_kinds().last().unwrap(), "shopnode.category.deleted.v1");
    assert_eq!(harness.refused(delete("tea", None)).code.as_str(), "not_found");
}

#[test]
fn old_slugs_are_remembered_from_version_9() {
    let mut harness = Harness::new();
    let (id, _) = create(&mut harness, tea("a", "TEA-1"));
    harness.ok(UpdateProduct { id, if_revision: 1, content: tea("b", "TEA-1") });
    harness.active_version = STOREFRONT_SINCE;
    harness.ok(UpdateProduct { id, if_revision: 2, content: tea("c", "TEA-1") });
    harness.ok(UpdateProduct { id, if_revision: 3, content: tea("d", "TEA-1") });
    let old =
        ["a", "b", "c", "d"].map(|slug| harness.view().get::<OldSlugs>(&slug.parse().unwrap()).unwrap());
    assert_eq!(old, [None, Some(id), Some(id), None]);
    assert_ne!(create(&mut harness, tea("b", "TEA-2")).0, id, "an old slug is free");
}
