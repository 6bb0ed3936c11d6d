//! Reads SKUs and quantities as people paste them from spreadsheets and emails.
//!
//! A SKU can have spaces, commas or only digits. So a line without a header is split in every possible way, and counts only if
//! exactly one reading has a SKU of the shop.

use shop::catalog::Sku;
use shop::input;
use shop::order::MAX_QUANTITY;
use storage::Fault;

/// The names of the two columns, in lower case and without signs.
const SKU_COLUMNS: &str = "sku variantsku item itemno itemnumber itemcode code productcode partno partnumber article \
    articlenumber artikel artikelnummer artikelnr artnr référence réf ref referencia código codice codicearticolo kod kodproduktu";
const QUANTITY_COLUMNS: &str = "quantity qty orderquantity orderqty menge bestellmenge anzahl quantité qté cantidad quantità aantal ilość";
/// Words for one unit. A word such as "boxes" would change the meaning.
const UNITS: [&str; 11] =
    ["pcs", "pc", "pieces", "units", "stk", "stück", "stuks", "pièces", "uds", "pz", "szt"];
const TIMES: [char; 4] = ['x', 'X', '×', '*'];
/// Bounds the work for a line without a header.
const MAX_LINE_BYTES: usize = 400;
const MAX_READINGS: usize = 6;

/// A SKU with its quantity, or the name of a text in `[quick_order]`.
pub type Entry = Result<(Sku, u32), &'static str>;

pub struct Reader<'a> {
    find: &'a dyn Fn(&str) -> Result<Option<Sku>, Fault>,
    header: Option<Header>,
}

#[derive(Clone, Copy)]
struct Header {
    separator: char,
    sku: usize,
    quantity: usize,
    columns: usize,
}

impl<'a> Reader<'a> {
    /// `find` returns the shop's SKU for a typed one.
    pub fn new(find: &'a dyn Fn(&str) -> Result<Option<Sku>, Fault>) -> Self {
        Self { find, header: None }
    }

    /// Returns `None` for an empty row, a header, or a row of an order form whose quantity is left empty.
    pub fn read(&mut self, line: &str) -> Result<Option<Entry>, Fault> {
        let visible = input::visible(line);
        let text = visible.trim_matches(is_separator);
        if text.chars().all(|c| is_separator(c) || c == '"' || c == '-') || text == "sep=" {
            return Ok(None);
        }
        if let Some(header) = Header::of(line) {
            // Spaces align text, and say nothing about columns.
            self.header = Some(header).filter(|it| it.separator != ' ' || it.sku > 0);
            return Ok(None);
        }
        let entry = match self.header {
            Some(header) if line.contains(header.separator) => return self.read_row(header, line),
            Some(header) if header.sku > header.quantity => Err("unreadable"),
            _ => self.read_text(text)?,
        };
        let is_left_empty = entry == Err("quantity")
            && line.ends_with(['\t', ';'])
            && (self.find)(&unquoted(text))?.is_some();
        Ok((!is_left_empty).then_some(entry))
    }

    fn read_row(&self, header: Header, line: &str) -> Result<Option<Entry>, Fault> {
        let cells = cells(line, header.separator).unwrap_or_default();
        // A further cell can be the rest of a number, as in 1,000.
        let fits = cells.iter().skip(header.columns).all(String::is_empty);
        let Some(sku) = cells.get(header.sku).filter(|_| fits) else { return Ok(Some(Err("unreadable"))) };
        let units = match cells.get(header.quantity) {
            Some(cell) if cell.is_empty() => return Ok(None),
            Some(cell) => quantity(cell),
            None => Err("quantity"),
        };
        Ok(match (self.find)(sku)? {
            Some(sku) => Some(units.map(|units| (sku, units))),
            None => (units != Ok(0)).then_some(Err("unknown")),
        })
    }

    fn read_text(&self, line: &str) -> Result<Entry, Fault> {
        let marks = ["> ", "- ", "* ", "• ", "•\t"];
        let line = marks.iter().fold(line, |line, mark| line.trim_start_matches(mark).trim_start());
        let readings = if line.len() <= MAX_LINE_BYTES { readings(line) } else { Vec::new() };
        if readings.len() > MAX_READINGS {
            return Ok(Err("unreadable"));
        }
        let mut found: Vec<Entry> = Vec::new();
        if !line.contains('\t') && (self.find)(&unquoted(line))?.is_some() {
            found.push(Err("quantity"));
        }
        for (sku, units) in &readings {
            found.extend((self.find)(sku)?.map(|sku| units.map(|units| (sku, units))));
        }
        found.dedup();
        Ok(match found.pop() {
            Some(only) if found.is_empty() => only,
            Some(_) => Err("ambiguous"),
            None if readings.iter().all(|(sku, _)| sku.contains(is_separator)) => Err("unreadable"),
            None => Err("unknown"),
        })
    }
}

impl Header {
    fn of(line: &str) -> Option<Self> {
        ['\t', ';', ',', '|', ' '].into_iter().find_map(|separator| {
            let cells = cells(line, separator)?;
            let names = Vec::from_iter(
                cells.iter().map(|cell| cell.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "")),
            );
            let only = |known: &str| {
                let mut places =
                    (0..names.len()).filter(|at| known.split(' ').any(|name| name == names[*at]));
                places.next().filter(|_| places.next().is_none())
            };
            // A row with a number is an item, whatever its other cells say. Names have spaces, so those separate at most two.
            if cells.iter().any(|cell| quantity(cell).is_ok()) || (separator == ' ' && cells.len() > 2) {
                return None;
            }
            let sku = only("sku").or_else(|| only(SKU_COLUMNS))?;
            let quantity = only(QUANTITY_COLUMNS)?;
            Some(Self {
                separator,
                sku,
                quantity,
                columns: cells.iter().rposition(|cell| !cell.is_empty())? + 1,
            })
        })
    }
}

fn is_separator(c: char) -> bool {
    c.is_whitespace() || matches!(c, ',' | ';' | '|' | ':')
}

/// Splits a row of CSV. Returns `None` if a quoted cell does not end in it.
fn cells(line: &str, separator: char) -> Option<Vec<String>> {
    let mut cells = Vec::new();
    let mut parts = line.trim_start_matches('\u{feff}').split(separator);
    while let Some(part) = parts.next() {
        let mut cell = part.to_owned();
        let mut is_open = part.trim_start().starts_with('"') && part.matches('"').count() % 2 == 1;
        while is_open {
            let part = parts.next()?;
            is_open = part.matches('"').count().is_multiple_of(2);
            cell.push(separator);
            cell.push_str(part);
        }
        cells.extend((separator != ' ' || !cell.is_empty()).then(|| unquoted(cell.trim())));
    }
    Some(cells)
}

fn unquoted(text: &str) -> String {
    let inner = text.strip_circumfix(['"', '“', '„'], ['"', '”', '“']);
    inner.map_or_else(|| text.to_owned(), |inner| inner.trim().replace("\"\"", "\""))
}

/// Returns each way to split a line into a text and a number.
fn readings(line: &str) -> Vec<(String, Result<u32, &'static str>)> {
    let has_tab = line.contains('\t');
    let splits = |c: char| if has_tab { c == '\t' } else { is_separator(c) };
    let mut all = Vec::new();
    for (at, _) in line.match_indices(splits) {
        let left = line[..at].trim_end_matches(is_separator);
        let right = line[at..].trim_start_matches(is_separator);
        let gap = &line[left.len()..line.len() - right.len()];
        let separator = if has_tab { '\t' } else { gap.trim().chars().next().unwrap_or(' ') };
        let right = ["- ", "– ", "= "].iter().find_map(|dash| right.strip_prefix(dash)).unwrap_or(right);
        // In `A,2,500` and `A 2 500`, the last number may be another column.
        let units = |text: &str| {
            let digits = number(&unquoted(text)).filter(|_| !text.contains('\t'))?;
            let is_split = digits.contains(separator) && !text.starts_with('"');
            (!is_split).then(|| quantity(&digits))
        };
        let first = units(left);
        let last = units(right);
        // Of two bare numbers the first is the SKU, but `10 x 20` is written both ways.
        let has_times = left.ends_with(TIMES) || right.starts_with(TIMES);
        let is_either = has_times && first.is_some_and(|it| it.is_ok()) && last.is_some_and(|it| it.is_ok());
        let sure =
            |units| if is_either && gap.trim().is_empty() && !has_tab { Err("ambiguous") } else { units };
        all.extend(last.map(|units| (unquoted(left), sure(units))));
        all.extend(
            first
                .filter(|_| last.is_none() || left.ends_with(TIMES))
                .map(|units| (unquoted(right), sure(units))),
        );
    }
    all.sort();
    all.dedup();
    all
}

/// Returns a number without an `x` or a unit, or `None` if the text is something else.
fn number(typed: &str) -> Option<String> {
    let text = input::code(typed).to_lowercase();
    let bare = UNITS.iter().find_map(|unit| text.trim_end_matches('.').strip_suffix(unit)).unwrap_or(&text);
    let bare = bare.strip_prefix(TIMES).or(bare.strip_suffix(TIMES)).unwrap_or(bare).trim();
    let is_number = bare.contains(|c: char| c.is_ascii_digit())
        && bare.chars().all(|c| c.is_ascii_digit() || matches!(c, '.' | ',' | ' ' | '\'' | '’' | '-'));
    is_number.then(|| bare.to_owned())
}

/// `1,000` and `1.000` are refused: inventory systems write one unit that way, and spreadsheets a thousand.
fn quantity(typed: &str) -> Result<u32, &'static str> {
    let text = number(typed).ok_or("quantity")?;
    let whole = match text.rsplit_once(['.', ',']) {
        Some((_, decimals)) if decimals.len() == 3 => return Err("separator"),
        Some((whole, "0" | "00" | "0000")) => whole,
        Some(_) => return Err("quantity"),
        None => &text,
    };
    let digits = match whole.split_once(['.', ',', ' ', '\'', '’']) {
        Some((thousands, rest)) if rest.len() == 3 && !thousands.is_empty() => [thousands, rest].concat(),
        _ => whole.to_owned(),
    };
    digits.parse::<u32>().ok().filter(|units| *units <= MAX_QUANTITY).ok_or("quantity")
}
