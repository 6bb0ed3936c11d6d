use csv::StringRecord;
use shop::catalog::MAX_FIELDS;
use shop::{Detail, input};

use super::amount::is_rounded;
use super::metafields::Metafield;
use super::notes::Notes;
use super::qualifiers::{Qualifiers, Topic};
use crate::export::unprotect;
pub(super) use crate::product_columns::Column;

/// The column that this shop's exports have only because Shopify requires it.
const OWN_ONLY: [Column; 1] = [Column::Fulfillment];

/// The columns with the name, the address and the contact of a company.
pub(super) const MANUFACTURER: [Column; 3] =
    [Column::Manufacturer, Column::ManufacturerAddress, Column::ManufacturerContact];
pub(super) const RESPONSIBLE: [Column; 3] =
    [Column::Responsible, Column::ResponsibleAddress, Column::ResponsibleContact];

/// Columns that make up one value. They are read only if the file has all of them.
const TOGETHER: [&[Column]; 4] = [
    &MANUFACTURER,
    &RESPONSIBLE,
    &[Column::Measure, Column::MeasureUnit],
    &[Column::Weight, Column::WeightUnit],
];

/// The columns that are read only from lists of SKUs.
const LIST_ONLY: [Column; 7] = [
    Column::ListCompareAt,
    Column::ListCost,
    Column::ListWeight,
    Column::ListUnits,
    Column::Held,
    Column::Safety,
    Column::LowAt,
];

/// The figures in this shop's stock export that an import only compares.
const COMPARED: [Column; 5] =
    [Column::Held, Column::Committed, Column::Safety, Column::Available, Column::LowAt];

/// The columns that hold for a whole product, besides option names, companies and those that declare a field of its details.
const OF_PRODUCT: [Column; 12] = [
    Column::Title,
    Column::Body,
    Column::Vendor,
    Column::Type,
    Column::Tags,
    Column::Status,
    Column::Published,
    Column::GiftCard,
    Column::Categories,
    Column::CategoryTitles,
    Column::Warnings,
    Column::FieldDefinitions,
];

/// The columns that any row can fill, with or without a variant.
const OF_ROW: [Column; 10] = [
    Column::Handle,
    Column::ImageSrc,
    Column::ImageAltText,
    Column::ImagePosition,
    Column::Collection,
    Column::Command,
    Column::ImageCommand,
    Column::TagsCommand,
    Column::OwnCurrency,
    Column::Stamp,
];

/// The columns with the amounts of a list of SKUs.
pub(super) const AMOUNTS: [Column; 5] =
    [Column::VariantPrice, Column::CompareAt, Column::ListCompareAt, Column::Cost, Column::ListCost];

/// The columns with the units of a list of SKUs. Only the first that a file has is read.
const UNITS: [Column; 4] =
    [Column::OnHandNew, Column::VariantInventoryQty, Column::OnHand, Column::ListUnits];

/// The columns that only an inventory export has.
const INVENTORY: [Column; 6] = [
    Column::Location,
    Column::OnHandNew,
    Column::OnHand,
    Column::Available,
    Column::Committed,
    Column::Unavailable,
];

/// The columns by which an inventory export names a variant, besides those of options.
const NAMING: [Column; 4] = [Column::Handle, Column::Title, Column::VariantSku, Column::Barcode];

/// The columns with the name and the value of each option.
pub(super) const OPTIONS: [(Column, Column); 5] = [
    (Column::Option1Name, Column::Option1Value),
    (Column::Option2Name, Column::Option2Value),
    (Column::Option3Name, Column::Option3Value),
    (Column::Option4Name, Column::Option4Value),
    (Column::Option5Name, Column::Option5Value),
];

impl Column {
    fn is_option_name(self) -> bool {
        OPTIONS.iter().any(|(name, _)| *name == self)
    }

    fn is_of_product(self) -> bool {
        let is_of_company = MANUFACTURER.contains(&self) || RESPONSIBLE.contains(&self);
        OF_PRODUCT.contains(&self) || self.is_option_name() || is_of_company || self.has_product_field()
    }
}

/// The place and the name of each column in this file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Columns {
    places: Vec<Option<(usize, &'static str)>>,
    count: usize,
    /// The names of columns that the import does not read.
    unused: Vec<String>,
    /// Whether the file is an inventory export. It has stock alone, and of any part of a product's variants.
    pub(super) is_inventory: bool,
    /// Whether the file is a product export of this shop.
    pub(super) is_own: bool,
    /// Whether the file is a list of SKUs: it has no handles.
    pub(super) is_list: bool,
    /// Whether the rows were converted from another system's file. Several of them may then have the same line.
    pub(super) is_converted: bool,
    /// In an inventory export with a column for each location: their places and names.
    pub(super) locations: Vec<(usize, String)>,
    pub(super) metafields: Vec<Metafield>,
    pub(super) qualifiers: Qualifiers,
    /// In the columns of one product: the empty cell which shows that its first row is missing.
    pub(super) left_blank: Option<&'static str>,
}

impl Columns {
    pub(super) fn of(header: &StringRecord) -> Self {
        let fields: Vec<String> = header.iter().map(input::line).collect();
        let find = |name: &str| fields.iter().position(|field| field.eq_ignore_ascii_case(name));
        let place = |column: &Column| column.names().iter().find_map(|name| Some((find(name)?, *name)));
        let places = Column::ALL.iter().map(place).collect();
        let mut columns = Self { count: fields.len(), places, ..Self::default() };

        // Beside prices or stock, `Weight` is a supplier's own figure, in an unknown unit.
        if columns.has_amounts() || columns.has(columns.units()) || columns.has(Column::Grams) {
            columns.places[Column::ListWeight as usize] = None;
        }
        let has_values = columns.changes_variants() || columns.has(columns.units());
        columns.is_list = !columns.has(Column::Handle) && columns.has(Column::VariantSku) && has_values;
        let is_ours = |column: &Column| column.names()[0].starts_with("Shopnode") && columns.has(*column);
        columns.is_own = !columns.is_list && Column::ALL.iter().any(is_ours);
        let listed = [
            Column::VariantSku,
            columns.units(),
            Column::Location,
            Column::ExportedQty,
            Column::Grams,
            Column::ListWeight,
            Column::OwnCurrency,
            Column::Currency,
        ];
        for column in Column::ALL {
            let is_read = match columns.is_list {
                true if COMPARED.contains(column) => columns.has(Column::ExportedQty),
                true => listed.contains(column) || AMOUNTS.contains(column),
                false => !LIST_ONLY.contains(column) && (columns.is_own || !OWN_ONLY.contains(column)),
            };
            columns.places[*column as usize].take_if(|_| !is_read);
        }
        if columns.has(Column::OwnCurrency) {
            columns.places[Column::Currency as usize] = None;
        }
        for together in TOGETHER {
            if !together.iter().all(|column| columns.has(*column)) {
                together.iter().for_each(|column| columns.places[*column as usize] = None);
            }
        }

        let is_option = |column: &Column| OPTIONS.iter().any(|(name, value)| [name, value].contains(&column));
        let is_of_inventory = |column: &Column| {
            INVENTORY.contains(column)
                || NAMING.contains(column)
                || is_option(column)
                || *column == Column::Currency
        };
        let has_states = INVENTORY.iter().any(|column| columns.has(*column));
        // The export of available units alone names each location in a column after the country of origin.
        let origin = find("COO").filter(|_| !has_states);
        columns.is_inventory = !columns.is_list
            && (has_states || origin.is_some())
            && Column::ALL.iter().all(|column| is_of_inventory(column) || !columns.has(*column));
        let ignored: &[Column] = match (columns.is_list, columns.is_inventory) {
            (true, _) => &[],
            (_, true) => &[Column::Barcode],
            _ => &INVENTORY,
        };
        ignored.iter().for_each(|column| columns.places[*column as usize] = None);

        for (at, name) in fields.into_iter().enumerate().filter(|(_, name)| !name.is_empty()) {
            if columns.places.iter().flatten().any(|(place, _)| *place == at) {
                continue;
            }
            let is_location = columns.is_inventory && origin.is_some_and(|origin| at > origin);
            if is_location && !name.starts_with("Variant ") {
                columns.locations.push((at, name));
            } else {
                columns.unused.push(name);
            }
        }
        columns
    }

    /// Takes the metafields from the unused columns.
    pub(super) fn with_metafields(mut self, header: &StringRecord) -> Self {
        if self.is_list || self.is_inventory {
            let translations = self.places[Column::FieldTranslations as usize].take();
            self.unused.extend(translations.map(|(_, name)| name.to_owned()));
            return self;
        }
        for (at, name) in header.iter().map(input::line).enumerate() {
            if self.metafields.len() < MAX_FIELDS
                && let Some(column) = Metafield::of(at, &name)
                && self.metafields.iter().all(|other| other.key != column.key)
                && let Some(unused) = self.unused.iter().position(|unused| *unused == name)
            {
                self.unused.remove(unused);
                self.metafields.push(column);
            }
        }
        self
    }

    /// Finds the unused columns that must not be ignored.
    pub(super) fn with_qualifiers(mut self, header: &StringRecord) -> Self {
        let has_prices = self.has(Column::VariantPrice) || (self.is_list && self.has_amounts());
        let has_stock = self.is_inventory || self.has(self.units());
        let topics = [
            (Topic::Prices, has_prices),
            (Topic::PriceList, has_prices && self.is_list),
            (Topic::Stock, has_stock),
            (Topic::StockList, has_stock && self.is_list),
            (Topic::Content, !self.is_list && !self.is_inventory),
        ];
        let topics =
            Vec::from_iter(topics.into_iter().filter_map(|(topic, applies)| applies.then_some(topic)));
        let mut read = Vec::from_iter(self.places.iter().flatten().map(|(at, _)| *at));
        read.extend(self.locations.iter().map(|(at, _)| *at));
        let mut names = Vec::from_iter(header.iter().map(input::line));
        // `Price` beside `Variant Price` is a duplicate too.
        for column in AMOUNTS.into_iter().chain(UNITS) {
            for name in &mut names {
                if self.has(column) && column.names().iter().any(|other| other.eq_ignore_ascii_case(name)) {
                    self.name(column).clone_into(name);
                }
            }
        }
        self.qualifiers = Qualifiers::of(&names, &read, &topics);
        self
    }

    /// Returns the columns as if the file lacked those of the product that are empty in this row.
    pub(super) fn without_empty_cells(&self, row: &Row<'_>, blank: Column) -> Self {
        let mut stated = Self { left_blank: Some(self.name(blank)), ..self.clone() };
        for column in self.present().filter(|column| column.is_of_product() && !column.is_option_name()) {
            stated.places[column as usize].take_if(|_| row.text(column).is_empty());
        }
        stated.metafields.retain(|column| !row.field(column.at).is_empty());
        stated
    }

    fn present(&self) -> impl Iterator<Item = Column> {
        Column::ALL.iter().copied().filter(|column| self.has(*column))
    }

    /// Returns the place and the name of each column that holds for a whole product.
    pub(super) fn of_product(&self) -> Vec<(usize, &str)> {
        let mut named =
            Vec::from_iter(self.metafields.iter().map(|column| (column.at, column.header.as_str())));
        for column in self.present().filter(|column| !self.is_inventory && column.is_of_product()) {
            if let Some(place) = self.place(column) {
                named.push(place);
            }
        }
        named
    }

    /// Returns the file's columns that describe a variant.
    pub(super) fn of_variant(&self) -> impl Iterator<Item = Column> {
        self.present().filter(|column| !column.is_of_product() && !OF_ROW.contains(column))
    }

    /// Returns the column with the currency of a row's amounts.
    pub(super) fn currency(&self) -> Column {
        if self.has(Column::OwnCurrency) { Column::OwnCurrency } else { Column::Currency }
    }

    /// Describes converted rows, which have a field for each of [`Column::ALL`]. `named` has those that the file fills, with its
    /// names for them.
    pub(super) fn converted(named: &[(Column, &'static str)], unused: Vec<String>) -> Self {
        let mut places = vec![None; Column::ALL.len()];
        named.iter().for_each(|&(column, name)| places[column as usize] = Some((column as usize, name)));
        Self { count: places.len(), places, unused, is_converted: true, ..Self::default() }
    }

    /// Returns the columns without which the file is no export.
    pub(super) fn missing(&self) -> Vec<Column> {
        let has_units = [Column::OnHandNew, Column::Available].iter().any(|column| self.has(*column));
        let required: &[Column] = match self.is_inventory {
            false if self.is_list => &[],
            false => &[Column::Handle, Column::Title],
            true if has_units || !self.locations.is_empty() => &[Column::Handle],
            true => &[Column::Handle, Column::OnHand],
        };
        required.iter().copied().filter(|column| !self.has(*column)).collect()
    }

    pub(super) fn has(&self, column: Column) -> bool {
        self.place(column).is_some()
    }

    pub(super) fn has_amounts(&self) -> bool {
        AMOUNTS.iter().any(|column| self.has(*column))
    }

    /// Returns whether a list of SKUs sets prices or weights.
    pub(super) fn changes_variants(&self) -> bool {
        self.has_amounts() || self.has(Column::Grams) || self.has(Column::ListWeight)
    }

    /// Returns the column with the units of a list of SKUs.
    pub(super) fn units(&self) -> Column {
        UNITS.into_iter().find(|column| self.has(*column)).unwrap_or(Column::ListUnits)
    }

    /// Returns the number of known columns.
    pub(super) fn known(&self) -> usize {
        self.places.iter().flatten().count()
    }

    /// Returns the file's name for a column, or its oldest name if the file does not have it.
    pub(super) fn name(&self, column: Column) -> &'static str {
        self.place(column).map_or(column.names()[0], |(_, name)| name)
    }

    /// Returns the names of the columns that the import does not read.
    pub(super) fn unused(&self) -> &[String] {
        &self.unused
    }

    /// Returns the place and the name of a column.
    pub(super) fn place(&self, column: Column) -> Option<(usize, &'static str)> {
        self.places.get(column as usize).copied().flatten()
    }
}

/// One row, by column.
#[derive(Debug)]
pub(super) struct Row<'a> {
    pub(super) columns: &'a Columns,
    pub(super) record: &'a StringRecord,
    /// The line of the file on which it begins, from 1.
    pub(super) line: u32,
}

impl<'a> Row<'a> {
    pub(super) fn of(columns: &'a Columns, record: &'a StringRecord, line: u32) -> Self {
        Self { columns, record, line }
    }

    /// Returns a column's field. It is empty if the file has no such column.
    pub(super) fn text(&self, column: Column) -> &'a str {
        self.columns.place(column).map_or("", |(at, _)| self.field(at))
    }

    /// Returns a field without spaces around it, and without the apostrophe by which spreadsheets mark a text.
    pub(super) fn field(&self, at: usize) -> &'a str {
        unprotect(self.record.get(at).unwrap_or_default().trim())
    }

    /// Returns a column's field with that apostrophe.
    pub(super) fn marked(&self, column: Column) -> &'a str {
        self.columns.place(column).and_then(|(at, _)| self.record.get(at)).unwrap_or_default().trim()
    }

    /// Returns whether a spreadsheet has rounded a long number. With an apostrophe, `1E+5` is meant as it is written.
    pub(super) fn is_rounded(&self, column: Column) -> bool {
        is_rounded(self.marked(column))
    }

    pub(super) fn marked_at(&self, at: usize) -> &'a str {
        self.record.get(at).unwrap_or_default().trim()
    }

    /// Reads a cell, and notes its error. Returns `None` if it is empty or has an error.
    pub(super) fn read<T>(
        &self,
        column: Column,
        notes: &mut Notes,
        read: impl FnOnce(&str) -> Result<T, Detail>,
    ) -> Option<T> {
        let text = Some(self.text(column)).filter(|text| !text.is_empty())?;
        read(text).map_err(|detail| notes.fail(self.line, self.columns.name(column), detail)).ok()
    }

    /// Returns the SKU as it is written. Spreadsheets write an apostrophe before a number that is meant as text.
    pub(super) fn sku(&self) -> &'a str {
        let text = self.marked(Column::VariantSku);
        text.trim_prefix('\'')
    }

    /// Returns whether the row repeats the header, as in files that were joined.
    pub(super) fn is_header(&self) -> bool {
        let mut known = self.columns.places.iter().flatten().take(2);
        !self.columns.is_converted
            && known
                .all(|(at, name)| self.field(*at).trim_start_matches('\u{feff}').eq_ignore_ascii_case(name))
    }

    /// Returns whether the row has more fields than the header.
    pub(super) fn is_too_long(&self) -> bool {
        self.record.iter().skip(self.columns.count).any(|field| !field.is_empty())
    }
}
