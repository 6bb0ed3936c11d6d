//! Products are saved with their stock, prices and stock are changed in batches, and a location is closed.

use shop::catalog::{EditVariants, PriceEdit, SaveProduct, Sku};
use shop::cluster::RaiseActiveVersion;
use shop::inventory::{self, ChangeStock, CreateLocation, SetStock, StockEdit, UpdateLocation};
use shop::{Currency, Outcome, catalog};

use crate::Entry;
use crate::script::{Player, content, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    let first = content("sencha", 999);
    let mut second = first.clone();
    let old: Sku = first.variants[0].sku.clone();
    let new: Sku = "SENCHA".parse().expect("a SKU");
    second.variants[0].sku = new.clone();
    let count =
        |sku: &Sku, location, on_hand| SetStock { sku: sku.clone(), location, on_hand, if_on_hand: None };
    let create = SaveProduct {
        replaces: None,
        content: first,
        stock: vec![count(&old, None, 7)],
        renamed: Vec::new(),
        unchanged: Vec::new(),
    };
    let Outcome::Catalog(catalog::Outcome::Product { id, .. }) = player.ok(create) else {
        panic!("no product")
    };
    player.ok(SaveProduct {
        replaces: Some((id, 1)),
        content: second,
        stock: Vec::new(),
        renamed: vec![(old, new.clone())],
        unchanged: Vec::new(),
    });
    let price = PriceEdit {
        sku: new.clone(),
        currency: Currency::EUR,
        is_compare_at: false,
        amount: Some(899),
        if_amount: Some(Some(999)),
    };
    let grid = EditVariants { prices: vec![price], stock: vec![count(&new, None, 9)] };
    player.ok(grid.clone());
    player.refused(grid, "precondition_failed");
    let Outcome::Inventory(inventory::Outcome::LocationCreated(shed)) =
        player.ok(CreateLocation { name: "Shed".into() })
    else {
        panic!("no location")
    };
    player.ok(UpdateLocation {
        id: shed.id,
        if_revision: 0,
        name: "Old shed".into(),
        address: None,
        is_closed: true,
    });
    let change = |location| ChangeStock { changes: vec![StockEdit::Set(count(&new, location, 3))] };
    player.refused(change(Some(shed.id)), "conflict");
    player.ok(change(None));
    for on_hand in 4..24 {
        player.ok(ChangeStock { changes: vec![StockEdit::Set(count(&new, None, on_hand))] });
    }
    player.into_entries()
}
