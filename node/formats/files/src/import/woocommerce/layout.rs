//! Finds the columns of WooCommerce's export by their names, and those with an unknown translation by their positions.

use std::collections::BTreeSet;

use csv::StringRecord;
use shop::input;

use super::names;
use crate::import::amount::clipped;
use crate::import::columns::{Column, Columns, OPTIONS};
use crate::import::qualifiers::{Qualifiers, Topic};
use crate::import::weight::grams_per;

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
    Published: "Published" at 5 => [];
    Visibility: "Visibility in catalog" at 7 => [];
    Summary: "Short description" at 8 => [];
    Description: "Description" at 9 => [];
    SaleStarts: "Date sale price starts" at 10 => [];
    SaleEnds: "Date sale price ends" at 11 => [];
    TaxStatus: "Tax status" at 12 => [Taxable];
    TaxClass: "Tax class" at 13 => [TaxCategory];
    InStock: "In stock?" at 14 => [VariantInventoryTracker, VariantInventoryQty];
    Stock: "Stock" at 15 => [VariantInventoryTracker, VariantInventoryQty];
    Backorders: "Backorders allowed?" at 17 => [VariantInventoryPolicy];
    Weight: "Weight" at 19 => [Grams];
    Length: "Length" at 20 => [];
    Width: "Width" at 21 => [];
    Height: "Height" at 22 => [];
    SalePrice: "Sale price" at 25 => [CompareAt];
    Price: "Regular price" at 26 => [VariantPrice];
    Categories: "Categories" at 27 => [Type];
    Tags: "Tags" at 28 => [Tags];
    Images: "Images" at 30 => [ImageSrc, VariantImage];
    Parent: "Parent" at 33 => [];
    Single: "Sold individually?" at 999 => [MaxQuantity];
    Brands: "Brands" at 999 => [Vendor];
    Cost: "Cost of goods" at 999 => [Cost];
    SeoTitle: "SEO title" at 999 => [SeoTitle];
    SeoDescription: "SEO description" at 999 => [SeoDescription];
}

/// The positions of the columns that older versions lack, from the newest on: the barcode and the low stock amount.
const ADDED_LATER: [usize; 2] = [3, 16];
/// The number of columns with a fixed position.
const FIXED: usize = 40;
const REQUIRED: [Field; 3] = [Field::Type, Field::Name, Field::Price];
const ATTRIBUTE: [&str; 4] =
    ["Attribute %d name", "Attribute %d value(s)", "Attribute %d visible", "Attribute %d global"];
/// Further attributes are reported as unused columns.
const MAX_ATTRIBUTES: usize = 200;

impl Field {
    pub fn name(self) -> &'static str {
        FIELDS[self as usize].0
    }
}

#[derive(Debug)]
pub(in crate::import) struct Layout {
    pub(super) header: Vec<String>,
    places: Vec<Option<usize>>,
    pub(super) attributes: Vec<AttributePlaces>,
    pub(super) grams_per_unit: f64,
    /// How the columns with unknown names are read, for people.
    pub(super) assumed: Vec<String>,
}

#[derive(Debug)]
pub(super) struct AttributePlaces {
    pub name: usize,
    pub values: usize,
    pub visible: Option<usize>,
    global: Option<usize>,
}

impl Layout {
    /// Finds the columns that any header has in common with WooCommerce's export.
    pub(in crate::import) fn of(header: &StringRecord) -> Self {
        let header: Vec<String> = header.iter().map(input::line).collect();
        let english: Vec<&str> = header.iter().map(|name| names::column(name).unwrap_or_default()).collect();
        let mut places: Vec<Option<usize>> =
            FIELDS.iter().map(|(name, ..)| english.iter().position(|own| own == name)).collect();
        let usual = by_position(&header).unwrap_or_default();
        let mut assumed = Vec::new();
        // Positions count only if every known name is where a full export has it.
        if places
            .iter()
            .zip(&usual)
            .all(|(named, usual)| named.is_none() || usual.is_none() || named == usual)
        {
            let taken = places.clone();
            for ((place, usual), (name, ..)) in places.iter_mut().zip(usual).zip(FIELDS) {
                if let (None, Some(at)) = (*place, usual)
                    && !taken.contains(&usual)
                {
                    *place = usual;
                    assumed.push(format!("`{}` as {name}", clipped(&header[at])));
                }
            }
        }
        // In every language, only this column stands between these two.
        if let (Some(before), Some(after)) =
            (places[Field::Backorders as usize], places[Field::Weight as usize])
            && before + 2 == after
            && !places.contains(&Some(before + 1))
            && header[before] != Field::Backorders.name()
        {
            places[Field::Single as usize].get_or_insert(before + 1);
        }
        let unit = places[Field::Weight as usize].and_then(|at| names::unit(&header[at]));
        let grams = unit.and_then(names::english).and_then(grams_per);
        places[Field::Weight as usize].take_if(|_| grams.is_none());
        let attributes = attributes(&header, &english, !assumed.is_empty());
        Self { header, places, attributes, grams_per_unit: grams.unwrap_or_default(), assumed }
    }

    pub(in crate::import) fn is_export(&self) -> bool {
        REQUIRED.iter().all(|field| self.has(*field))
    }

    /// Returns why the file is not imported, if it looks like an export of too few columns.
    pub(in crate::import) fn refusal(&self) -> Option<String> {
        let lacking = REQUIRED.iter().find(|field| !self.has(**field))?.name();
        let is_alike =
            (self.has(Field::Name) || self.has(Field::Price)) && self.places.iter().flatten().count() > 3;
        is_alike.then(|| {
            format!("the file has columns of WooCommerce's product export, but the column {lacking} was not found: export all columns")
        })
    }

    pub(super) fn place(&self, field: Field) -> Option<usize> {
        self.places[field as usize]
    }

    pub(super) fn has(&self, field: Field) -> bool {
        self.place(field).is_some()
    }

    /// Returns the file's name for a column.
    pub(super) fn written(&self, field: Field) -> &str {
        self.place(field).map_or("", |at| self.header[at].as_str())
    }

    pub(super) fn qualifiers(&self) -> Qualifiers {
        // Some translations give two columns one name.
        let names = Vec::from_iter(self.places.iter().flatten().map(|at| &self.header[*at]));
        let read = Vec::from_iter((0..self.header.len()).filter(|at| names.contains(&&self.header[*at])));
        Qualifiers::of(&self.header, &read, &[Topic::Prices, Topic::Stock])
    }

    /// `filled` has the places of the columns with any value. The others lose nothing, so they are not reported as unused.
    pub(super) fn columns(&self, mut filled: BTreeSet<usize>) -> Columns {
        let present = FIELDS.iter().zip(&self.places).filter(|(_, place)| place.is_some());
        let named = present.flat_map(|((name, _, columns), _)| columns.iter().map(|column| (*column, *name)));
        let options = OPTIONS
            .into_iter()
            .flat_map(|(name, value)| [(name, "Attribute name"), (value, "Attribute value(s)")]);
        let combined = [(Column::Body, Field::Description.name()), (Column::Status, Field::Published.name())];
        let attributes =
            self.attributes.iter().flat_map(|at| [Some(at.name), Some(at.values), at.visible, at.global]);
        for at in self.places.iter().copied().chain(attributes).flatten() {
            filled.remove(&at);
        }
        let unused = filled.into_iter().map(|at| match self.header[at].as_str() {
            "" => format!("column {}", at + 1),
            name => name.to_owned(),
        });
        Columns::converted(&Vec::from_iter(named.chain(options).chain(combined)), unused.collect())
    }
}

/// The weight and the three lengths have their unit in brackets in every language, and show which columns an older version lacks.
fn by_position(header: &[String]) -> Option<Vec<Option<usize>>> {
    let weight = FIELDS[Field::Weight as usize].1;
    let has_units = |lacking: &usize| {
        let units =
            Vec::from_iter(header.iter().skip(weight - lacking).take(4).filter_map(|name| names::unit(name)));
        matches!(units[..], [mass, length, width, height] if mass != length && length == width && width == height)
    };
    let lacking = &ADDED_LATER[..(0..=ADDED_LATER.len()).find(has_units)?];
    // An attribute among the fixed columns shows that some of them were left out.
    if header.get(..FIXED - lacking.len())?.iter().any(|name| names::number(name).is_some()) {
        return None;
    }
    let place = |position: usize| {
        let at = position - lacking.iter().filter(|lacking| **lacking < position).count();
        (position < FIXED && !lacking.contains(&position)).then_some(at)
    };
    Some(FIELDS.iter().map(|(_, position, _)| place(*position)).collect())
}

fn attributes(header: &[String], english: &[&str], has_unknown_names: bool) -> Vec<AttributePlaces> {
    let number = |(at, name): (usize, &String)| Some((names::number(name)?.parse::<u32>().ok()?, at));
    let mut numbered: Vec<(u32, usize)> = header.iter().enumerate().filter_map(number).collect();
    numbered.sort_unstable();
    let mut found = Vec::new();
    for alike in numbered.chunk_by(|one, next| one.0 == next.0).take(MAX_ATTRIBUTES) {
        let places = Vec::from_iter(alike.iter().map(|(_, at)| *at));
        let named = ATTRIBUTE.map(|name| places.iter().copied().find(|at| english[*at] == name));
        // In any language, an attribute has four columns in a row. A download has fewer, and ends with its URL.
        let in_a_row = places.windows(4).find(|four| {
            four[0] + 3 == four[3] && four.iter().all(|at| !header[*at].to_lowercase().contains("url"))
        });
        let in_a_row = in_a_row.filter(|_| has_unknown_names || named.iter().any(Option::is_some));
        let place = |part: usize| named[part].or(in_a_row.map(|four| four[part]));
        if let (Some(name), Some(values)) = (place(0), place(1)) {
            found.push(AttributePlaces { name, values, visible: place(2), global: place(3) });
        }
    }
    found
}
