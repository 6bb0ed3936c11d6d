//! Reads a file in batches of products on a blocking thread, at most one batch ahead of the import.

use std::fs::File;
use std::io;
use std::sync::Arc;

use shop::job::JobError;
use shop::money::Currency;
use shopnode_api_types::pricing::ShopZone;
use shopnode_files::import::{Found, Inventory, Listed, MAX_KEPT_ITEMS, Notes, Products, Survey};
use tokio::sync::mpsc::{Receiver, Sender, channel};

/// The size from which a batch takes no further product: products, variants, and items in all.
const MAX_PRODUCTS: usize = 50;
const MAX_VARIANTS: usize = 400;
const MAX_ITEMS: u32 = 1_000;
/// The rows of a list of SKUs in one batch. Each may need a product from the state.
const MAX_LISTED: usize = 100;

/// Consecutive products of a file, with their errors and warnings.
#[derive(Debug, Default)]
pub struct Batch {
    pub products: Vec<Found>,
    pub inventories: Vec<Inventory>,
    pub listed: Vec<Listed>,
    /// Without its errors, because it would keep only the first.
    pub notes: Notes,
    pub errors: Vec<JobError>,
    /// Products that have an error.
    pub refused: u32,
    /// The number of the survey's items in this batch.
    pub items: u32,
    variants: usize,
}

/// Returns the batches of a file, the same ones each time. An error ends them.
pub fn batches(
    file: File,
    survey: Arc<Survey>,
    currency: Currency,
    zone: ShopZone,
) -> Receiver<io::Result<Batch>> {
    let (sender, receiver) = channel(1);
    tokio::task::spawn_blocking(move || {
        if let Err(error) = read(file, survey, currency, zone, &sender) {
            let _ = sender.blocking_send(Err(error));
        }
    });
    receiver
}

fn read(
    file: File,
    survey: Arc<Survey>,
    currency: Currency,
    zone: ShopZone,
    sender: &Sender<io::Result<Batch>>,
) -> io::Result<()> {
    let mut products = Products::of(file, survey, currency, zone)?;
    let mut batch = Batch::default();
    while let Some(mut part) = products.next_part()? {
        // Lines that belong to no product stay with the batch before: progress cannot report a batch without items.
        let is_full = batch.products.len() >= MAX_PRODUCTS
            || batch.listed.len() >= MAX_LISTED
            || batch.variants >= MAX_VARIANTS
            || batch.items >= MAX_ITEMS;
        if part.items > 0 && is_full && sender.blocking_send(Ok(std::mem::take(&mut batch))).is_err() {
            // The import has ended and needs no more batches.
            return Ok(());
        }
        batch.items += part.items;
        batch.errors.append(&mut part.notes.errors);
        batch.errors.truncate(MAX_KEPT_ITEMS as usize);
        batch.notes.add(part.notes);
        match (part.product, part.inventory) {
            (Some(found), _) => {
                batch.variants += found.content.variants.len();
                batch.products.push(found);
            }
            (None, Some(inventory)) => {
                batch.variants += inventory.size();
                batch.inventories.push(inventory);
            }
            (None, None) => {
                batch.refused += u32::from(part.items > 0 && part.listed.is_none());
                batch.listed.extend(part.listed);
            }
        }
    }
    let _ = sender.blocking_send(Ok(batch));
    Ok(())
}
