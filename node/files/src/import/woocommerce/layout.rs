//! Finds the columns of WooCommerce's export: by their English names, or by their positions if the shop has another language.

use csv::StringRecord;
use shop::input;

use crate::export::unprotect;
use crate::import::columns::{Column, Columns, OPTIONS};

macro_rules! fields {
    ($($field:ident: $name:literal at $position:literal => [$($column:ident),*];)*) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(super) enum Field { $($field,)* }

        /// Each field with its name, its position in a full export, and the columns that it fills.
        const FIELDS: &[(&str, usize, &[Column])] = &[$(($name, $position, &[$(Column::$column),*]),)*];
    };
}

fields! {
    Id: "ID" at 0 => [];
    Type: "Type" at 1 => [RequiresShipping];
    Sku: "SKU" at 2 => [VariantSku];
    Barcode: "GTIN, UPC, EAN, or ISBN" at 3 => [Barcode];
    Name: "Name" at 4 => [Handle, Title];
    Published: "Published" at 5 => [Status];
    Visibility: "Visibility in catalog" at 7 => [];
    Summary: "Short description" at 8 => [];
    Description: "Description" at 9 => [Body];
    SaleStarts: "Date sale price starts" at 10 => [];
    SaleEnds: "Date sale price ends" at 11 => [];
    TaxStatus: "Tax status" at 12 => [Taxable];
    TaxClass: "Tax class" at 13 => [];
    InStock: "In stock?" at 14 => [];
    Stock: "Stock" at 15 => [VariantInventoryTracker, VariantInventoryQty];
    Backorders: "Backorders allowed?" at 17 => [VariantInventoryPolicy];
    Weight: "Weight" at 19 => [Grams];
    SalePrice: "Sale price" at 25 => [CompareAt];
    Price: "Regular price" at 26 => [VariantPrice];
    Categories: "Categories" at 27 => [Type, Collection];
    Tags: "Tags" at 28 => [Tags];
    Images: "Images" at 30 => [ImageSrc, VariantImage];
    Parent: "Parent" at 33 => [];
    Brands: "Brands" at 999 => [Vendor];
    Cost: "Cost of goods" at 999 => [Cost];
}

/// The positions of the columns that older versions lack, from the newest on: the barcode and the low stock amount.
const ADDED_LATER: [usize; 2] = [3, 16];
const GRAMS: [(&str, f64); 5] =
    [("kg", 1_000.0), ("g", 1.0), ("lbs", 453.592_37), ("lb", 453.592_37), ("oz", 28.349_523)];

impl Field {
    pub fn name(self) -> &'static str {
        FIELDS[self as usize].0
    }
}

#[derive(Debug)]
pub(in crate::import) struct Layout {
    header: Vec<String>,
    places: Vec<Option<usize>>,
    /// The places of each attribute's name and values.
    attributes: Vec<(usize, usize)>,
    grams_per_unit: f64,
}

/// A row of the file.
pub(super) struct Line<'a> {
    pub number: u32,
    layout: &'a Layout,
    record: StringRecord,
}

impl Layout {
    /// Returns `None` if this is not the header of WooCommerce's export.
    pub(in crate::import) fn of(header: &StringRecord) -> Option<Self> {
        let header: Vec<String> = header.iter().map(input::line).collect();
        let lower: Vec<String> = header.iter().map(|name| name.to_lowercase()).collect();
        let (mut places, attributes) = by_name(&lower).or_else(|| by_position(&lower))?;
        let unit = places[Field::Weight as usize].and_then(|at| unit(&lower[at]));
        let grams = GRAMS.iter().find(|(known, _)| Some(*known) == unit).map(|(_, grams)| *grams);
        places[Field::Weight as usize].take_if(|_| grams.is_none());
        Some(Self { header, places, attributes, grams_per_unit: grams.unwrap_or_default() })
    }

    pub(in crate::import) fn columns(&self) -> Columns {
        let present = FIELDS.iter().zip(&self.places).filter(|(_, place)| place.is_some());
        let named = present.flat_map(|((name, _, columns), _)| columns.iter().map(|column| (*column, *name)));
        let options = OPTIONS
            .into_iter()
            .flat_map(|(name, value)| [(name, "Attribute name"), (value, "Attribute value(s)")]);
        let is_read = |at: usize| {
            self.places.contains(&Some(at))
                || self
                    .attributes
                    .iter()
                    .any(|(name, values)| at == *name || (*values..values + 3).contains(&at))
        };
        let unused = self.header.iter().enumerate().filter(|(at, name)| !name.is_empty() && !is_read(*at));
        Columns::converted(
            &Vec::from_iter(named.chain(options)),
            unused.map(|(_, name)| name.clone()).collect(),
        )
    }

    pub(super) fn line(&self, number: u32, record: &StringRecord) -> Result<Line<'_>, &'static str> {
        if record.iter().skip(self.header.len()).any(|cell| !cell.is_empty()) {
            return Err("the row has more fields than the header: check for an unquoted comma");
        }
        // A clone would keep the capacity of the longest row so far.
        Ok(Line { number, layout: self, record: record.iter().collect() })
    }
}

type Places = (Vec<Option<usize>>, Vec<(usize, usize)>);

fn by_name(header: &[String]) -> Option<Places> {
    let find =
        |wanted: &str| header.iter().position(|name| name.split(" (").next() == Some(&wanted.to_lowercase()));
    let places: Vec<_> = FIELDS.iter().map(|(name, ..)| find(name)).collect();
    let attribute =
        |number| find(&format!("Attribute {number} name")).zip(find(&format!("Attribute {number} value(s)")));
    let is_export =
        [Field::Type, Field::Name, Field::Price].iter().all(|field| places[*field as usize].is_some());
    is_export.then(|| (places, (1..).map_while(attribute).collect()))
}

/// The weight and the three lengths have their unit in brackets in every language, and show which columns an older version lacks.
fn by_position(header: &[String]) -> Option<Places> {
    let weight = FIELDS[Field::Weight as usize].1;
    let has_units = |lacking: &usize| {
        let units =
            Vec::from_iter(header.iter().skip(weight - lacking).take(4).filter_map(|name| unit(name)));
        matches!(units[..], [mass, length, width, height] if mass != length && length == width && width == height)
    };
    let lacking = &ADDED_LATER[..(0..=ADDED_LATER.len()).find(has_units).filter(|_| header[0] == "id")?];
    let place = |position: usize| {
        let at = position - lacking.iter().filter(|lacking| **lacking < position).count();
        Some(at).filter(|at| *at < header.len() && !lacking.contains(&position))
    };
    let places: Vec<_> = FIELDS.iter().map(|(_, position, _)| place(*position)).collect();
    // The columns of an attribute are its name, its values, `visible` and `global`.
    let last = places[Field::Parent as usize]?;
    let attributes =
        (last + 3..header.len()).filter(|at| header[*at].contains("globa") && !header[*at].contains(':'));
    Some((places, attributes.map(|at| (at - 3, at - 2)).collect()))
}

fn unit(name: &str) -> Option<&str> {
    name.strip_suffix(')')?.rsplit_once('(').map(|(_, unit)| unit.trim())
}

impl Line<'_> {
    fn cell(&self, at: usize) -> &str {
        unprotect(self.record.get(at).unwrap_or_default().trim())
    }

    /// Returns a cell. It is empty if the file has no such column.
    pub fn text(&self, field: Field) -> &str {
        self.layout.places[field as usize].map_or("", |at| self.cell(at))
    }

    /// Returns a name, which WordPress stores as HTML.
    pub fn plain(&self, field: Field) -> String {
        unescape(self.text(field))
    }

    pub fn list(&self, field: Field) -> Vec<String> {
        split(self.text(field))
    }

    /// Returns whether the column `Type` has this word.
    pub fn is(&self, kind: &str) -> bool {
        self.text(Field::Type).split(',').any(|word| word.trim().eq_ignore_ascii_case(kind))
    }

    /// Returns the name and the values of each attribute.
    pub fn attributes(&self) -> impl Iterator<Item = (String, Vec<String>)> {
        let named = self.layout.attributes.iter().filter(|(name, _)| !self.cell(*name).is_empty());
        named.map(|(name, values)| (unescape(self.cell(*name)), split(self.cell(*values))))
    }

    /// Returns the weight in grams, or the cell as it is if it has no number.
    pub fn grams(&self) -> String {
        let text = self.text(Field::Weight);
        let grams =
            text.replace(',', ".").parse().map(|units: f64| (units * self.layout.grams_per_unit).round());
        grams.map_or(text.to_owned(), |grams| grams.to_string())
    }
}

fn unescape(html: &str) -> String {
    [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#039;", "'"), ("&amp;", "&")]
        .iter()
        .fold(html.to_owned(), |text, (entity, sign)| text.replace(entity, sign))
}

/// A comma inside an item is written as `\,`.
fn split(list: &str) -> Vec<String> {
    let list = list.replace("\\,", "\0");
    let items = list.split(',').map(|item| unescape(item.trim()).replace('\0', ","));
    items.filter(|item| !item.is_empty()).collect()
}
