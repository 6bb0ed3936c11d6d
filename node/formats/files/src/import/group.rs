use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use shop::catalog::{
    Backorder, Content, MAX_IMAGES, MAX_SKU_LEN, MAX_VARIANTS, NetContent, Sku, Slug, Status, VariantContent,
    VariantDetails, image_in,
};
use shop::input::code;
use shop::money::{Currency, Money};
use shop::{Detail, detail};
use shopnode_api_types::Checks;
use shopnode_api_types::catalog::{check_content, derive_sku};

use super::amount::{Decimal, clipped, minor_units, units};
use super::columns::{Column, Columns, OPTIONS, Row};
use super::fit::Cell;
use super::handle::Handle;
use super::inventory::{self, Level};
use super::matrixify::Commands;
use super::notes::Notes;
use super::origin::RowSku;
use super::own::{OwnProduct, OwnVariant, parse};
use super::places::Places;
use super::rows::hashed;
use super::sku::{read_sku, unique_sku};
use super::stock::count;
use super::{Counted, Found, Inventory, Origin, Part, details, matrixify, net_content, truth};
use crate::rule_sheet::Dates;

/// In this shop's exports: an option that is really named `Title`, although it has the value `Default Title`.
pub(crate) const TITLE_OPTION: &str = "'Title";

/// The rows of one product, as far as they were read.
#[derive(Debug)]
pub(super) struct Group {
    handle: Handle,
    columns: Arc<Columns>,
    numbers: Numbers,
    /// The line of the row with its title.
    line: u32,
    title: String,
    description: String,
    vendor: String,
    kind: String,
    tags: String,
    published: String,
    status: String,
    gift_card: String,
    stamp: String,
    commands: Commands,
    options: Vec<String>,
    variants: Vec<VariantRow>,
    images: Vec<String>,
    own: OwnProduct,
    /// In place of variants, if the file is an inventory export.
    levels: Vec<Level>,
    notes: Notes,
}

/// A row with a variant.
#[derive(Debug)]
struct VariantRow {
    line: u32,
    sku: String,
    is_sku_rounded: bool,
    values: Vec<String>,
    price: String,
    currency: Currency,
    quantity: String,
    policy: String,
    is_tracked: bool,
    details: Vec<(Column, String)>,
    image: Option<String>,
    net_content: Option<NetContent>,
    /// The quantity at the time of the export.
    exported: Option<i64>,
    /// In place of `details`, if the file is an export of this shop.
    own: Option<OwnVariant>,
}

/// How the file's numbers are to be read.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Numbers {
    pub currency: Currency,
    pub decimal: Option<Decimal>,
}

impl Group {
    /// Begins a product with its own cells.
    pub(super) fn begin(
        handle: Handle,
        columns: Arc<Columns>,
        numbers: Numbers,
        dates: &mut Dates,
        row: &Row<'_>,
        mut notes: Notes,
    ) -> Self {
        let text = |column| row.text(column).to_owned();
        let names = OPTIONS.iter().map(|(name, _)| text(*name)).take_while(|name| !name.is_empty());
        let mut options: Vec<String> = names.collect();
        // Shopify writes a product without options in this way.
        if options == ["Title"] && row.text(Column::Option1Value) == "Default Title" {
            options.clear();
        }
        if let Some(name) =
            options.first_mut().filter(|_| columns.is_own && row.marked(Column::Option1Name) == TITLE_OPTION)
        {
            "Title".clone_into(name);
        }
        Self {
            handle: if columns.is_own { handle.exact() } else { handle },
            own: OwnProduct::read(row, numbers, dates, &mut notes),
            columns,
            numbers,
            line: row.line,
            title: text(Column::Title),
            description: text(Column::Body),
            vendor: text(Column::Vendor),
            kind: text(Column::Type),
            tags: text(Column::Tags),
            published: text(Column::Published),
            status: text(Column::Status),
            gift_card: text(Column::GiftCard),
            stamp: String::new(),
            commands: Commands::default(),
            options,
            variants: Vec::new(),
            images: Vec::new(),
            levels: Vec::new(),
            notes,
        }
    }

    /// Adds a row to the product, including the first one.
    pub(super) fn add(&mut self, row: &Row<'_>) {
        let quantity = row.text(Column::VariantInventoryQty);
        self.columns.qualifiers.check(row.record, row.line, &mut self.notes);
        if self.columns.is_inventory {
            return inventory::read(row, self.numbers.decimal, &mut self.levels, &mut self.notes);
        }
        if self.stamp.is_empty() {
            row.text(Column::Stamp).clone_into(&mut self.stamp);
        }
        self.commands.read(row, &mut self.notes);
        self.own.add_collection(row, &mut self.notes);
        let speaks = [Column::Option1Value, Column::VariantSku, Column::VariantPrice];
        let is_first = row.line == self.line && !self.columns.is_converted;
        let has_variant = is_first || speaks.iter().any(|column| !row.text(*column).is_empty());
        if self.columns.is_own {
            self.check_stray_cells(row, has_variant);
        }
        if has_variant && self.variants.len() <= MAX_VARIANTS {
            let value = |(_, value): &(Column, Column)| row.text(*value).to_owned();
            let tracker = Column::VariantInventoryTracker;
            let is_own = self.columns.is_own;
            let currency = row.read(self.columns.currency(), &mut self.notes, parse);
            let numbers = Numbers { currency: currency.unwrap_or(self.numbers.currency), ..self.numbers };
            let image = self.lenient(row, variant_image(row));
            let net_content = self.lenient(row, net_content::read(row, numbers.decimal));
            let grams = self.lenient(row, matrixify::grams(row, numbers.decimal));
            self.variants.push(VariantRow {
                line: row.line,
                image,
                net_content,
                sku: row.sku().to_owned(),
                is_sku_rounded: row.is_rounded(Column::VariantSku),
                exported: row.read(Column::ExportedQty, &mut self.notes, |text| count(text, numbers.decimal)),
                own: is_own.then(|| OwnVariant::read(row, numbers, &mut self.notes)),
                values: OPTIONS.iter().take(self.options.len()).map(value).collect(),
                price: code(row.text(Column::VariantPrice)),
                currency: numbers.currency,
                quantity: code(quantity),
                details: details::COLUMNS
                    .into_iter()
                    .map(|column| (column, code(row.text(column))))
                    .chain(grams.map(|grams| (Column::Grams, grams)))
                    .filter(|(_, text)| !is_own && !text.is_empty())
                    .collect(),
                policy: row.text(Column::VariantInventoryPolicy).to_owned(),
                is_tracked: !self.columns.has(tracker) || !row.text(tracker).is_empty(),
            });
        }
    }

    pub(super) fn add_image(&mut self, row: &Row<'_>) {
        let image = row.text(Column::ImageSrc);
        // One image more than allowed is kept, so that the excess is reported.
        if !image.is_empty()
            && self.images.len() <= MAX_IMAGES
            && !self.images.iter().any(|known| known == image)
        {
            self.images.push(image.to_owned());
            self.own.add_image_text(row, &mut self.notes);
        }
    }

    /// Notes the cells that have no effect without another one.
    fn check_stray_cells(&mut self, row: &Row<'_>, has_variant: bool) {
        let columns = row.columns;
        let is_filled = |column: Column| !row.text(column).is_empty();
        for (name, value) in OPTIONS.into_iter().skip(self.options.len()) {
            if !["", "Default Title"].contains(&row.text(value)) {
                let detail =
                    detail!("this option has values but no name: enter its name, or clear its values");
                self.notes.fail(row.line, columns.name(name), detail);
            }
        }
        let mut needs = vec![(Column::ImageAltText, Column::ImageSrc)];
        if columns.has(Column::VariantInventoryTracker) {
            needs.push((Column::VariantInventoryQty, Column::VariantInventoryTracker));
        }
        if !has_variant {
            needs.extend(columns.of_variant().map(|column| (column, Column::VariantSku)));
        }
        for (column, needed) in needs {
            if is_filled(column) && !is_filled(needed) {
                let other = columns.name(needed);
                let detail = detail!("this cell is ignored, because the row has no {other}", other);
                self.notes.warn(row.line, columns.name(column), detail);
            }
        }
    }

    /// Returns the value of a cell. An unreadable one is an error in this shop's exports, and a warning in other files.
    fn lenient<T>(&mut self, row: &Row<'_>, read: Result<Option<T>, (Column, Detail)>) -> Option<T> {
        read.unwrap_or_else(|(column, reason)| {
            let column = self.columns.name(column);
            if self.columns.is_own {
                self.notes.fail(row.line, column, reason);
            } else {
                self.notes.warn(row.line, column, detail!("this cell is treated as empty: {reason}", reason));
            }
            None
        })
    }

    /// Returns the product or its inventory, unless it has errors. `repeated` has the hashes of the SKUs that the file
    /// has more than once, and `seen` those of the products before this one.
    pub(super) fn finish(mut self, repeated: &BTreeSet<u64>, seen: &mut BTreeSet<u64>) -> Part {
        let mut part = Part::default();
        // The errors of the rows themselves are reported already.
        if self.notes.error_count == 0 {
            if self.columns.is_inventory {
                let Self { handle, columns, line, title, levels, .. } = self;
                part.inventory = Some(Inventory { handle, columns, line, title, levels });
            } else {
                part.product = self.product(repeated, seen);
            }
        }
        Part { notes: self.notes, ..part }
    }

    fn product(&mut self, repeated: &BTreeSet<u64>, seen: &mut BTreeSet<u64>) -> Option<Found> {
        let rows = std::mem::take(&mut self.variants);
        let lines = rows.iter().map(|row| row.line).collect();
        let places = Places { line: self.line, variants: lines, columns: Arc::clone(&self.columns) };
        let mut variants = Vec::with_capacity(rows.len());
        let mut skus = Vec::new();
        let mut stock = Vec::new();
        let mut own = BTreeMap::new();
        for (number, row) in rows.iter().enumerate() {
            let Some(mut variant) = self.variant(row) else { continue };
            let key = hashed(variant.sku.as_str());
            // A row that repeats another one's options too is an error, and no further variant.
            let is_taken = *own.entry(key).or_insert(&row.values) != &row.values || seen.contains(&key);
            let is_shared = is_taken || repeated.contains(&hashed(&row.sku));
            skus.push(RowSku {
                sku: variant.sku.clone(),
                is_given: !row.sku.is_empty(),
                is_shared,
                currency: row.currency,
                image: row.image.clone(),
                more_images: row.own.as_ref().map(|own| own.more_images.clone()).unwrap_or_default(),
            });
            if is_taken {
                variant.sku = unique_sku(&variant.sku, &self.handle, &variant.options);
            }
            if let Some(on_hand) = self.on_hand(row) {
                stock.push(Counted {
                    variant: number,
                    sku: variant.sku.clone(),
                    location: None,
                    on_hand,
                    exported: row.exported,
                });
            }
            variants.push(variant);
        }
        // As in Shopify, the image of a variant need not be listed in `Image Src`.
        for url in skus.iter().flat_map(|row| row.image.iter().chain(&row.more_images)) {
            if self.images.len() <= MAX_IMAGES && !self.images.contains(url) {
                self.images.push(url.clone());
            }
        }
        self.own.details.is_gift_card = self.is_gift_card();
        let status = self.status();
        let content = self.content(status, variants);
        // Variants with errors are missing here: their errors are reported already.
        if content.variants.len() == rows.len() {
            self.check(&content, &places);
        }
        if self.notes.error_count > 0 {
            return None;
        }
        seen.extend(content.variants.iter().map(|variant| hashed(variant.sku.as_str())));
        Some(Found {
            content,
            stock,
            places,
            origin: Origin {
                handle: self.handle.clone(),
                skus,
                category_titles: std::mem::take(&mut self.own.category_titles),
                fields: std::mem::take(&mut self.own.fields),
                source: None,
                stamp: std::mem::take(&mut self.stamp),
                commands: self.commands,
            },
        })
    }

    fn sku(&mut self, row: &VariantRow) -> Option<Sku> {
        if row.sku.is_empty() {
            return derive_sku(self.handle.slug.as_str(), &row.values);
        }
        let column = self.columns.name(Column::VariantSku);
        let (sku, is_changed) = read_sku(&row.sku, row.is_sku_rounded)
            .map_err(|detail| self.notes.fail(row.line, column, detail))
            .ok()?;
        if is_changed {
            let detail = detail!(
                "a SKU is limited to {most} printable characters: this SKU is imported as {sku}",
                most = MAX_SKU_LEN,
                sku
            );
            self.notes.warn(row.line, column, detail);
        }
        Some(sku)
    }

    fn variant(&mut self, row: &VariantRow) -> Option<VariantContent> {
        let before = self.notes.error_count;
        let numbers = Numbers { currency: row.currency, ..self.numbers };
        let sku = self.sku(row);
        let values = row.values.iter().zip(OPTIONS);
        let options = values
            .map(|(value, (_, column))| {
                Cell::at(&mut self.notes, &self.columns, row.line, column).line(value, 255)
            })
            .collect();
        let mut fail = |column, detail: Detail| self.notes.fail(row.line, self.columns.name(column), detail);
        for (value, (_, column)) in row.values.iter().zip(OPTIONS) {
            if value.is_empty() {
                fail(column, "each variant must have a value for each option".into());
            }
        }
        let mut prices = Vec::new();
        if !row.price.is_empty() {
            match minor_units(&row.price, numbers.currency, numbers.decimal) {
                Ok(amount) => prices.push(Money::new(amount, numbers.currency)),
                Err(detail) => fail(Column::VariantPrice, detail),
            }
        }
        prices.extend(row.own.iter().flat_map(|own| &own.other_prices));
        let backorder = match row.policy.to_ascii_lowercase().as_str() {
            // Stock that is not counted cannot run out.
            _ if !row.is_tracked && row.own.is_none() => Backorder::Allow,
            "" | "deny" => Backorder::Refuse,
            "continue" => Backorder::Allow,
            text => match truth(text) {
                Some(true) => Backorder::Allow,
                Some(false) => Backorder::Refuse,
                None => {
                    fail(Column::VariantInventoryPolicy, "expected deny or continue".into());
                    Backorder::Refuse
                }
            },
        };
        let sku = sku.filter(|_| self.notes.error_count == before)?;
        let own = row.own.as_ref().map(|own| own.details.clone()).unwrap_or_default();
        let mut details =
            VariantDetails { tracks_stock: row.is_tracked, net_content: row.net_content, ..own };
        for (column, text) in &row.details {
            if let Err(reason) = details::read(&mut details, *column, text, numbers) {
                self.notes.warn(
                    row.line,
                    self.columns.name(*column),
                    detail!("this cell is treated as empty: {reason}", reason),
                );
            }
        }
        Some(VariantContent { sku, options, prices, backorder, details })
    }

    /// Returns the units on hand that a row names.
    fn on_hand(&mut self, row: &VariantRow) -> Option<i64> {
        if row.quantity.is_empty() || !row.is_tracked {
            return None;
        }
        let column = self.columns.name(Column::VariantInventoryQty);
        match units(&row.quantity, self.numbers.decimal) {
            Ok(units) if units < 0 => {
                let detail = detail!(
                    "{units} is imported as 0: the variant was oversold",
                    units = clipped(&row.quantity)
                );
                self.notes.warn(row.line, column, detail);
                Some(0)
            }
            Ok(units) => Some(units),
            Err(detail) => {
                self.notes.fail(row.line, column, detail);
                None
            }
        }
    }

    fn is_gift_card(&mut self) -> bool {
        let column = self.columns.name(Column::GiftCard);
        let is_one = if self.gift_card.is_empty() { Some(false) } else { truth(&self.gift_card) };
        if is_one.is_none() {
            self.notes.fail(self.line, column, detail!("expected TRUE or FALSE"));
        }
        is_one == Some(true)
    }

    fn status(&mut self) -> Status {
        let mut fail = |column, detail: &str| self.notes.fail(self.line, self.columns.name(column), detail);
        let published = match self.published.as_str() {
            "" => true,
            text => truth(text).unwrap_or_else(|| {
                fail(Column::Published, detail!("expected TRUE or FALSE"));
                false
            }),
        };
        match self.status.to_ascii_lowercase().as_str() {
            "" | "active" if published => Status::Published,
            "" | "active" | "draft" => Status::Draft,
            "archived" => Status::Archived,
            "unlisted" => {
                let detail = "unlisted products are imported as drafts: they cannot be bought until they are published";
                self.notes.warn(self.line, self.columns.name(Column::Status), detail);
                Status::Draft
            }
            _ => {
                fail(Column::Status, "expected active, draft or archived");
                Status::Draft
            }
        }
    }

    fn content(&mut self, status: Status, variants: Vec<VariantContent>) -> Content {
        let notes = &mut self.notes;
        let columns = &*self.columns;
        let line = self.line;
        let mut text =
            |column, text: &str, max_chars| Cell::at(notes, columns, line, column).line(text, max_chars);
        let title = text(Column::Title, &self.title, 255);
        let vendor = Some(text(Column::Vendor, &self.vendor, 255)).filter(|vendor| !vendor.is_empty());
        let kind = text(Column::Type, &self.kind, 100);
        let options =
            self.options.iter().zip(OPTIONS).map(|(name, (column, _))| text(column, name, 100)).collect();
        let titled = self.own.category_titles.iter().find(|(slug, _)| slug.as_str() == kind);
        let (category, kind) = match titled {
            Some((slug, title)) => (Some(slug.clone()), title.clone()),
            None => (Slug::derive(&kind), kind),
        };
        Content {
            title,
            slug: self.handle.slug.clone(),
            description: Cell::at(notes, columns, line, Column::Body).description(&self.description),
            status,
            category_title: category.as_ref().map(|_| kind),
            category,
            vendor,
            tags: Cell::at(notes, columns, line, Column::Tags).tags(&self.tags),
            options,
            variants,
            images: Cell::at(notes, columns, line, Column::ImageSrc).list(self.images.clone(), MAX_IMAGES),
            details: std::mem::take(&mut self.own.details),
        }
    }

    /// Checks the bounds that all products have, and reports errors by row and column.
    fn check(&mut self, content: &Content, places: &Places) {
        let mut checks = Checks::new();
        check_content(content, &mut checks);
        let Err(rejection) = checks.finish() else { return };
        // A file without option columns leaves variants with the shop's own options. These are checked when
        // they are known.
        let is_open = |pointer: &str| self.columns.lacks_options() && pointer.ends_with("/options");
        for at in rejection.errors.into_iter().filter(|at| !is_open(&at.pointer)) {
            let (line, column) = places.at(&at.pointer);
            self.notes.fail(line, column, at.detail);
        }
    }
}

fn variant_image(row: &Row<'_>) -> Result<Option<String>, (Column, Detail)> {
    let url = row.text(Column::VariantImage);
    let is_url = ["https://", "http://"].iter().any(|scheme| url.starts_with(scheme))
        || matches!(image_in(url), Some(Ok(_)));
    match url {
        "" => Ok(None),
        _ if is_url && url.chars().count() <= 2_048 && !url.contains(char::is_control) => {
            Ok(Some(url.to_owned()))
        }
        _ => Err((Column::VariantImage, detail!("expected the URL of an image").into())),
    }
}
