//! `shopnode-damage DATA` changes the shop's name and its digest in the state of a stopped node, as a faulty apply
//! would, and prints the new name.
//!
//! It is a separate binary, so that the tests need not be rebuilt when `shop` or `storage` changes.

use std::path::PathBuf;

use anyhow::{Context, Result};
use shop::settings::{Settings, SettingsTable};
use storage::{Read, Scope, Store};

const CACHE_BYTES: u64 = 8 << 20;

fn main() -> Result<()> {
    let data = PathBuf::from(std::env::args_os().nth(1).context("usage: shopnode-damage DATA")?);
    let store = Store::open_dir(&data.join("state"), CACHE_BYTES)?;
    let mut txn = store.begin();
    txn.set_scope(Scope(1));
    let settings = txn.get::<SettingsTable>(&())?.unwrap_or_default();
    let settings = Settings { store_name: format!("{} astray", settings.store_name), ..settings };
    txn.put::<SettingsTable>(&(), &settings)?;
    store.commit(txn)?;
    store.flush()?;
    println!("{}", settings.store_name);
    Ok(())
}
