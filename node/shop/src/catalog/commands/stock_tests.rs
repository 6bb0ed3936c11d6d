//! The commands that change several records of the catalogue and the inventory at once.

use super::fixtures::{create, tea};
use super::{EditVariants, PriceEdit, SaveProduct};
use crate::catalog::{self, Sku};
use crate::inventory::queries::{availability, locations};
use crate::inventory::{ChangeStock, CreateLocation, SetStock, StockEdit, TransferStock, UpdateLocation};
use crate::money::Currency;
use crate::testing::Harness;
use crate::{Code, Rejection};

fn sku(text: &str) -> Sku {
    text.parse().unwrap()
}

fn count(name: &str, on_hand: i64, if_on_hand: Option<i64>) -> SetStock {
    SetStock { sku: sku(name), location: None, on_hand, if_on_hand }
}

fn shop() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = 9;
    harness.ok(CreateLocation { name: "Main".into() });
    harness
}

fn units(harness: &Harness, name: &str) -> Option<i64> {
    availability(&harness.view(), &sku(name)).unwrap().map(|found| found.units)
}

fn places(rejection: &Rejection) -> Vec<&str> {
    rejection.errors.iter().map(|error| error.pointer.as_str()).collect()
}

#[test]
fn a_product_is_saved_with_its_stock_or_not_at_all_and_stock_follows_a_renamed_sku() {
    let mut harness = shop();
    let new = |stock| SaveProduct {
        replaces: None,
        content: tea("tea", "A"),
        stock: vec![stock],
        renamed: Vec::new(),
        unchanged: Vec::new(),
    };
    assert_eq!(places(&harness.refused(new(count("A", 7, Some(1))))), ["/stock/0/if_on_hand"]);
    assert_eq!(units(&harness, "A"), None);
    harness.ok(new(count("A", 7, None)));
    assert_eq!(units(&harness, "A"), Some(7));

    let id = catalog::sku(&harness.view(), &sku("A")).unwrap().unwrap().product;
    create(&mut harness, tea("other", "OTHER"));
    let rename = |old| SaveProduct {
        replaces: Some((id, 1)),
        content: tea("tea", "B"),
        stock: vec![count("A", 9, Some(7))],
        renamed: vec![(sku(old), sku("B"))],
        unchanged: Vec::new(),
    };
    assert_eq!(places(&harness.refused(rename("OTHER"))), ["/renamed/0"]);
    harness.ok(rename("A"));
    assert_eq!(units(&harness, "B"), Some(9));
    assert_eq!(
        crate::inventory::queries::stock_of(&harness.view(), &sku("A")).unwrap()[0].row.levels.on_hand,
        0
    );
}

#[test]
fn a_grid_names_each_value_that_changed_meanwhile_and_changes_nothing() {
    let mut harness = shop();
    create(&mut harness, tea("a", "A"));
    create(&mut harness, tea("b", "B"));
    let price = |name, expected| PriceEdit {
        sku: sku(name),
        currency: Currency::EUR,
        is_compare_at: false,
        amount: Some(500),
        if_amount: Some(Some(expected)),
    };
    let grid = |expected, on_hand| EditVariants {
        prices: vec![price("A", 999), price("B", expected)],
        stock: vec![count("A", 4, Some(on_hand))],
    };
    let amount =
        |harness: &Harness| catalog::sku(&harness.view(), &sku("A")).unwrap().unwrap().prices[0].amount;
    let refused = harness.refused(grid(1, 1));
    assert_eq!(places(&refused), ["/prices/1/if_amount", "/stock/0/if_on_hand"]);
    assert_eq!((refused.code, amount(&harness)), (Code::PreconditionFailed, 999));
    harness.ok(grid(999, 0));
    assert_eq!((amount(&harness), units(&harness, "A")), (500, Some(4)));
}

#[test]
fn a_closed_location_takes_no_stock() {
    let mut harness = shop();
    harness.ok(CreateLocation { name: "Shed".into() });
    create(&mut harness, tea("a", "A"));
    let book = locations(&harness.view()).unwrap();
    let main = book.locations[0].id;
    let shed = book.locations[1].id;
    let update = |id, if_revision, name: &str, is_closed| UpdateLocation {
        id,
        if_revision,
        name: name.into(),
        address: None,
        is_closed,
    };
    assert_eq!(harness.refused(update(main, 0, "Main", true)).code, Code::Conflict);
    assert_eq!(harness.refused(update(shed, 0, "Main", true)).code, Code::AlreadyExists);
    harness.ok(update(shed, 0, "Old shed", true));
    let transfer = TransferStock { sku: sku("A"), from: main, to: shed, quantity: 2 };
    let both =
        ChangeStock { changes: vec![StockEdit::Set(count("A", 5, None)), StockEdit::Transfer(transfer)] };
    assert_eq!(places(&harness.refused(both.clone())), ["/changes/1/to"]);
    assert_eq!(units(&harness, "A"), Some(0));
    assert_eq!(harness.refused(update(shed, 0, "Shed", false)).code, Code::PreconditionFailed);
    harness.ok(update(shed, 1, "Shed", false));
    harness.ok(both);
    assert_eq!(units(&harness, "A"), Some(5));
}
