//! Reads a whole file once, to learn what the import must know before it reads product by product.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Seek};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use shop::job::JobError;
use shop::{Detail, detail};

use super::amount::Decimal;
use super::columns::{AMOUNTS, Column, Columns};
use super::fields::{FieldSupport, Proposed};
use super::handle::Clashes;
use super::rows::{Next, Rows, hashed};
use super::woocommerce::{Converted, Layout};
use super::{Notes, list, systems};
use crate::rule_sheet::{DateOrder, Dates};
use crate::spreadsheet::{Encoding, Spreadsheet, Unreadable, unreadable};

/// How to read the file where it does not say so itself.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Hints {
    /// The user's choice; `None`: it is detected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encoding: Option<Encoding>,
    /// The `charset` of the media type.
    pub charset: Option<Encoding>,
    pub decimal: Option<Decimal>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub date_order: Option<DateOrder>,
}

/// The results of the first pass through a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Survey {
    pub(super) sheet: Spreadsheet,
    pub(super) columns: Arc<Columns>,
    /// The rows, if the file is from WooCommerce.
    pub(super) converted: Option<Arc<Converted>>,
    /// The decimal sign of its numbers, if a number shows it clearly.
    pub(super) decimal: Option<Decimal>,
    /// Products with non-consecutive rows: the number of runs of rows, by the key of the handle.
    pub(super) scattered: BTreeMap<u64, u32>,
    pub(super) date_order: Option<DateOrder>,
    /// For each [`DateOrder`], a date of the file that proves it, or else an empty text.
    pub(super) date_examples: [String; 2],
    pub(super) fields: Proposed,
    pub(super) clashes: Clashes,
    /// The hashes of the SKUs that several rows have.
    pub(super) repeated_skus: BTreeSet<u64>,
    /// The hashes of the SKUs in rows without a handle, or with one that has no title, such as a mistyped one.
    pub(super) stray_skus: BTreeSet<u64>,
    /// The number of products and of rows with stock, or the number of rows in a list of SKUs.
    pub items: u32,
    /// The reasons why the file is no export, or cannot be read to its end. With any, nothing of it is imported.
    pub errors: Vec<JobError>,
}

impl Survey {
    /// Reads a file once.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn of(file: impl Read + Seek, hints: Hints, support: FieldSupport) -> io::Result<Self> {
        let mut survey = Self { date_order: hints.date_order, ..Self::default() };
        if let Err(error) = survey.read(file, hints, support) {
            let Unreadable { row, detail } = error.downcast::<Unreadable>()?;
            survey.items = 0;
            survey.errors = vec![JobError { row, column: String::new(), detail }];
        }
        Ok(survey)
    }

    fn read(&mut self, mut file: impl Read + Seek, hints: Hints, support: FieldSupport) -> io::Result<()> {
        self.sheet = Spreadsheet::open(&mut file, hints.encoding, hints.charset, |header| {
            let columns = Columns::of(header);
            let layout = Layout::of(header);
            let is_foreign = layout.is_export() || systems::refusal(header, None).is_some();
            (is_foreign, columns.missing().is_empty(), layout.refusal().is_some(), columns.known())
        })?;
        let header = &self.sheet.header;
        self.columns = Arc::new(Columns::of(header).with_metafields(header).with_qualifiers(header));
        // A file with handles is in Shopify's layout, whatever other columns it has. Without prices, it may have collections.
        let foreign = (!self.columns.has(Column::Handle)).then_some(header);
        if let Some(refusal) = systems::refusal(header, None)
            && (foreign.is_some() || !self.columns.has_amounts())
        {
            return Err(unreadable(0, refusal));
        }
        let stamp = Column::Stamp.names()[0];
        if self.columns.is_list && header.iter().any(|name| name.trim().eq_ignore_ascii_case(stamp)) {
            let refusal = detail!(
                "this export lacks the column Handle, so later changes in the shop would be overwritten: keep that column, or delete the column Shopnode Export Stamp too"
            );
            return Err(unreadable(0, refusal));
        }
        let layout = foreign.map(Layout::of);
        if let Some(refusal) = layout.as_ref().and_then(Layout::refusal).filter(|_| !self.columns.is_list) {
            return Err(unreadable(0, refusal));
        }
        if let Some(layout) = layout.filter(Layout::is_export) {
            let (converted, columns) =
                layout.convert(self.sheet.rows(&mut file)?, hints.date_order, support)?;
            self.fields.inferred.extend(converted.fields.iter().cloned().enumerate());
            self.converted = Some(Arc::new(converted));
            self.columns = Arc::new(columns);
            file.rewind()?;
        }
        let mut rows = Rows::of(file, self)?;
        for column in self.columns.missing() {
            self.errors.push(JobError {
                row: if self.columns.known() == 0 { 1 } else { rows.line() },
                column: self.columns.name(column).to_owned(),
                detail: detail!("this required column is missing: check that the file is a product export, or a list with the columns SKU and Price or Stock").into(),
            });
        }
        if !self.errors.is_empty() {
            return Ok(());
        }
        let mut runs = Vec::new();
        let mut skus = Vec::new();
        let mut signs = [false; 2];
        let mut titled = Vec::new();
        let mut untitled = Vec::new();
        loop {
            match rows.next()? {
                Next::Row { row, handle, begins } => {
                    if !row.text(Column::Title).is_empty() {
                        titled.push(handle.key());
                    } else if titled.last() != Some(&handle.key()) {
                        untitled.push((handle.key(), hashed(row.sku())));
                    }
                    self.fields.add(&row);
                    let fields = row.columns.metafields.iter().map(|column| row.field(column.at));
                    let dates = fields.chain([row.text(Column::AvailableFrom), row.text(Column::ShipsFrom)]);
                    for date in dates.filter(|text| text.starts_with(char::is_numeric)) {
                        if let Some(order) = Dates::order_of(date) {
                            date.clone_into(&mut self.date_examples[order as usize]);
                        }
                    }
                    runs.extend(begins.then(|| (handle.plain_key(), handle.key())));
                    skus.extend(Some(row.sku()).filter(|sku| !sku.is_empty()).map(hashed));
                    let quantity = row.text(Column::VariantInventoryQty);
                    self.items = self.items.saturating_add(u32::from(!quantity.is_empty()));
                    for text in [row.text(Column::VariantPrice), quantity] {
                        if let Some(sign) = Decimal::of(text) {
                            signs[sign as usize] = true;
                        }
                    }
                }
                Next::Listed(row) => {
                    skus.push(list::key(&row));
                    self.items += 1;
                    let numbers = AMOUNTS.into_iter().chain([self.columns.units()]);
                    for sign in numbers.filter_map(|column| Decimal::of(row.text(column))) {
                        signs[sign as usize] = true;
                    }
                }
                Next::Nameless(row) => _ = self.stray_skus.insert(hashed(row.sku())),
                Next::End => break,
            }
        }
        self.decimal = match signs {
            _ if self.sheet.is_workbook() => Some(Decimal::Point),
            _ if hints.decimal.is_some() => hints.decimal,
            [true, false] => Some(Decimal::Point),
            [false, true] => Some(Decimal::Comma),
            _ => None,
        };
        titled.sort_unstable();
        untitled.retain(|(key, _)| titled.binary_search(key).is_err());
        self.stray_skus.extend(untitled.into_iter().map(|(_, sku)| sku));
        skus.sort_unstable();
        self.repeated_skus = skus.windows(2).filter(|two| two[0] == two[1]).map(|two| two[0]).collect();
        self.count_products(runs);
        Ok(())
    }

    /// `runs` has the keys of the plain slug and of the handle, for each run of a product's rows.
    fn count_products(&mut self, mut runs: Vec<(u64, u64)>) {
        runs.sort_unstable_by_key(|(_, key)| *key);
        for product in runs.chunk_by(|one, other| one.1 == other.1) {
            self.items = self.items.saturating_add(1);
            if let [(_, key), _, ..] = product {
                self.scattered.insert(*key, product.len() as u32);
            }
        }
        runs.sort_unstable();
        runs.dedup();
        for handles in runs.chunk_by(|one, other| one.0 == other.0).filter(|handles| handles.len() > 1) {
            self.clashes.insert(handles[0].0, handles.iter().any(|(plain, key)| plain == key));
        }
    }

    /// Returns the errors and warnings that belong to no part of the file.
    pub(super) fn notes(&self) -> Option<Notes> {
        match &self.converted {
            Some(converted) => Some(converted.notes.clone()),
            None => self.is_list().then(|| list::ignored_columns(&self.columns)),
        }
    }

    /// Returns whether the file is a list of SKUs.
    pub fn is_list(&self) -> bool {
        self.columns.is_list
    }

    /// Returns whether the file says itself what the shop had when it was exported.
    pub fn has_stamps(&self) -> bool {
        self.columns.has(Column::Stamp)
    }

    pub fn can_have_pre_orders(&self) -> bool {
        self.columns.has(Column::ShipsFrom)
    }

    pub fn is_from_woocommerce(&self) -> bool {
        self.converted.is_some()
    }

    /// Returns the names of the columns that the import does not read.
    pub fn unused(&self) -> &[String] {
        self.columns.unused()
    }

    /// Returns how the file was read, unless it is CSV in UTF-8.
    pub fn read_as(&self) -> Option<&Detail> {
        self.sheet.read_as.as_ref()
    }
}
