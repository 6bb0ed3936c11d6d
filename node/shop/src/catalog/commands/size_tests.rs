//! Changes of the largest products.

use super::fixtures::{create, with_variants};
use super::{SaveProduct, UpdateProduct};
use crate::broker::queries::{event_at, last_seq};
use crate::catalog::{self, Content, Status};
use crate::command::Dedupe;
use crate::money::Money;
use crate::testing::Harness;
use crate::{Code, apply};

fn shop(active_version: u32) -> Harness {
    let mut harness = Harness::new();
    harness.active_version = active_version;
    harness
}

/// Each event of a price has its SKU, so with the longest SKUs few variants fill a record.
fn in_ten_currencies(variants: usize, amount: i64) -> Content {
    let currencies = ["EUR", "USD", "GBP", "CHF", "SEK", "DKK", "NOK", "PLN", "CZK", "CAD"];
    let mut content = with_variants(variants);
    for (number, variant) in content.variants.iter_mut().enumerate() {
        variant.sku = format!("{number:04}{}", "\u{1f375}".repeat(60)).parse().unwrap();
        variant.prices = currencies.map(|code| Money::new(amount, code.parse().unwrap())).to_vec();
    }
    content
}

#[test]
fn more_price_changes_than_one_record_holds_are_stored_without_gaps() {
    let mut harness = shop(11);
    let (id, _) = create(&mut harness, in_ten_currencies(400, 999));
    let update = UpdateProduct { id, if_revision: 1, content: in_ten_currencies(400, 899) };
    assert_eq!(harness.refused(update.clone()).code, Code::CommandTooLarge);

    harness.active_version = 12;
    let key = Dedupe::Key { scope: [1; 32], fingerprint: [2; 32] };
    let first = harness.reply(update.clone(), key.clone());
    let again = harness.reply(update, key);
    assert!(first.result.is_ok() && again.replayed && again.result == first.result);
    let events = harness.events();
    let view = harness.view();
    assert_eq!((events.len(), last_seq(&view).unwrap()), (4_003, 4_003));
    assert_eq!(apply::read_counters(&view).unwrap().next_seq, 4_004);
    for seq in [3, 1_002, 1_003, 4_003] {
        assert_eq!(event_at(&view, seq).unwrap().unwrap().event, events[seq as usize - 1]);
    }
}

#[test]
fn all_variants_with_earlier_prices_can_be_replaced() {
    let mut harness = shop(11);
    let mut content = with_variants(1_700);
    let (id, _) = create(&mut harness, content.clone());
    for variant in &mut content.variants {
        variant.prices[0].amount = 899;
    }
    harness.ok(UpdateProduct { id, if_revision: 1, content: content.clone() });
    for variant in &mut content.variants {
        variant.sku = format!("NEW-{}", variant.sku).parse().unwrap();
    }
    let replace = UpdateProduct { id, if_revision: 2, content };
    assert_eq!(harness.refused(replace.clone()).code, Code::CommandTooLarge);
    harness.active_version = 12;
    harness.ok(replace);
}

#[test]
fn a_large_product_is_saved_without_sending_its_unchanged_variants() {
    let mut harness = shop(12);
    let mut content = with_variants(200);
    for variant in &mut content.variants {
        variant.options[0] += &"x".repeat(1_000);
    }
    let (id, product) = create(&mut harness, content);
    let mut content = Content { status: Status::Archived, ..product.content() };
    content.variants.swap(0, 150);
    content.variants.remove(7);
    content.variants[100].prices[0].amount = 1;
    let save = SaveProduct {
        replaces: Some((id, 1)),
        content: content.clone(),
        stock: Vec::new(),
        renamed: Vec::new(),
        unchanged: Vec::new(),
    };
    assert_eq!(save.clone().into_command(Some(&product), 11).name(), "catalog.update_product");
    let ahead = SaveProduct { replaces: Some((id, 2)), ..save.clone() };
    assert_eq!(ahead.into_command(Some(&product), 12).name(), "catalog.update_product");
    let command = save.into_command(Some(&product), 12);
    assert!(storage::encode(&command).unwrap().len() < 5_000);
    harness.ok(command.clone());
    assert!(catalog::product(&harness.view(), id).unwrap().unwrap().has(&content));
    assert_eq!(harness.refused(command).code, Code::PreconditionFailed);
}
