//! Reads the products of a file one by one, so that memory does not grow with the file.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::sync::Arc;

use shop::money::Currency;
use shopnode_api_types::pricing::ShopZone;

use super::columns::Column;
use super::group::Numbers;
use super::notes::Notes;
use super::product_rows::ProductRows;
use super::rows::{Next, Rows};
use super::{Found, Inventory, Listed, Survey, list};
use crate::rule_sheet::Dates;

/// The memory limit for products that wait for later rows.
const MAX_PARKED_BYTES: usize = 64 << 20;

/// The data of one part of the file: a product, or rows that belong to no product.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Part {
    /// The product, unless it has an error.
    pub product: Option<Found>,
    /// In place of the product, if the file is an inventory export.
    pub inventory: Option<Inventory>,
    /// In place of the product, if the file is a list of SKUs.
    pub listed: Option<Listed>,
    pub notes: Notes,
    /// The number of [`Survey::items`] in this part.
    pub items: u32,
}

/// Reads products in the order in which their rows end.
pub struct Products<R> {
    /// `None` if the survey has errors.
    rows: Option<Rows<R>>,
    /// What the survey has noted. It is the first part.
    notes: Option<Notes>,
    survey: Arc<Survey>,
    numbers: Numbers,
    dates: Dates,
    /// The product whose rows are being read.
    current: Option<(u64, ProductRows)>,
    /// Products that continue further down, by the key of the handle, and the memory that they take.
    parked: BTreeMap<u64, ProductRows>,
    parked_bytes: usize,
    /// For products with non-consecutive rows: the number of runs of rows still to come.
    to_come: BTreeMap<u64, u32>,
    /// The hashes of the SKUs so far.
    seen: BTreeSet<u64>,
}

impl<R: Read> Products<R> {
    /// Begins to read. `file` is the surveyed file, at its beginning. Prices are in `currency`, with its
    /// decimals, and times without an offset are in `zone`.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn of(file: R, survey: Arc<Survey>, currency: Currency, zone: ShopZone) -> io::Result<Self> {
        let rows = survey.errors.is_empty().then(|| Rows::of(file, &survey));
        Ok(Self {
            rows: rows.transpose()?,
            notes: survey.notes(),
            numbers: Numbers { currency, decimal: survey.decimal },
            dates: Dates::of(survey.date_order, zone, survey.date_examples.iter().map(String::as_str)),
            current: None,
            parked: BTreeMap::new(),
            parked_bytes: 0,
            to_come: survey.scattered.clone(),
            seen: BTreeSet::new(),
            survey,
        })
    }

    /// Returns the next part; `None` at the end.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn next_part(&mut self) -> io::Result<Option<Part>> {
        if let Some(notes) = self.notes.take() {
            return Ok(Some(Part { notes, ..Part::default() }));
        }
        loop {
            let Some(rows) = &mut self.rows else { return Ok(None) };
            match rows.next()? {
                Next::Row { row, handle, begins } => {
                    if !begins && let Some((_, group)) = &mut self.current {
                        group.add(&row);
                        continue;
                    }
                    let key = handle.key();
                    let before = self.current.take();
                    let mut group = match self.parked.remove(&key) {
                        Some(group) => {
                            self.parked_bytes -= group.bytes;
                            group
                        }
                        None => ProductRows::new(handle.clone().apart_from(&self.survey.clashes), row.line),
                    };
                    group.add(&row);
                    self.current = Some((key, group));
                    if let Some(part) = before.and_then(|(key, group)| self.end_run(key, group)) {
                        return Ok(Some(part));
                    }
                }
                Next::Listed(row) => {
                    return Ok(Some(list::read(&row, self.numbers, &self.survey.repeated_skus)));
                }
                Next::Nameless(row) => {
                    if let Some((_, group)) = &mut self.current {
                        // The import would remove the variants that it does not find in the file.
                        let detail = "the row after this product has no handle and may belong to this product: add its handle";
                        group.give_up("", detail);
                    }
                    let mut notes = Notes::default();
                    notes.fail(row.line, self.survey.columns.name(Column::Handle), "each row needs a handle");
                    return Ok(Some(Part { notes, ..Part::default() }));
                }
                Next::End => {
                    let last = self.current.take();
                    return Ok(last.map(|(_, group)| self.finish(group)));
                }
            }
        }
    }

    /// Ends a run of a product's rows. The product may continue further down.
    fn end_run(&mut self, key: u64, mut group: ProductRows) -> Option<Part> {
        let to_come = self.to_come.get_mut(&key).map_or(0, |left| {
            *left -= 1;
            *left
        });
        if to_come == 0 {
            return Some(self.finish(group));
        }
        if self.parked_bytes + group.bytes > MAX_PARKED_BYTES {
            let detail = "too many products have non-consecutive rows: sort the file by handle";
            group.give_up(self.survey.columns.name(Column::Handle), detail);
        }
        self.parked_bytes += group.bytes;
        self.parked.insert(key, group);
        None
    }

    fn finish(&mut self, rows: ProductRows) -> Part {
        let items = rows.items;
        let mut part = match rows.read(&self.survey.columns, self.numbers, &mut self.dates) {
            Ok(group) => group.finish(&self.survey.repeated_skus, &mut self.seen),
            Err(notes) => Part { notes, ..Part::default() },
        };
        part.items = items;
        if let (Some(converted), Some(found)) = (&self.survey.converted, &mut part.product) {
            converted.complete(found, self.numbers, &mut part.notes);
        }
        part
    }
}
