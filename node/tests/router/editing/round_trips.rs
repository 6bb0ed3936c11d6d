//! Exports each kind of record, edits or deletes a row, shuffles the rows, and imports them. Exactly that edit happens, or
//! nothing does and a message names the column.

use std::collections::BTreeSet;
use std::io::Cursor;

use shopnode_files::export::{Cell, Csv};
use shopnode_files::spreadsheet::Spreadsheet;

use super::{each, empty_shop, export, get, import, send};
use crate::Harness;

const SEEDS: u64 = 2;
const DELETIONS: usize = 3;
const STAMP: &str = "Shopnode Export Stamp";

struct Kind {
    exports: &'static [&'static str],
    import: &'static str,
    /// The file that creates the records.
    records: &'static str,
    /// The column that names a record.
    key: &'static str,
    /// For columns that begin with the first text, the second names the part of the record that they describe.
    parts: &'static [(&'static str, &'static str)],
    /// The columns that follow from others, or that each shop fills in itself.
    derived: &'static [&'static str],
    applied: &'static [(&'static str, &'static str)],
    refused: &'static [(&'static str, &'static str)],
}

static KINDS: [Kind; 5] = [
    Kind {
        exports: &["products"],
        import: "",
        records: include_str!("products.csv"),
        key: "Handle",
        parts: &[("Variant", "Variant SKU"), ("Option1 Value", "Variant SKU"), ("Image", "Image Src")],
        derived: &["Shopnode Exported Qty", "Shopnode Field Definitions", STAMP],
        applied: &[
            ("Title", "Renamed"),
            ("Body (HTML)", ""),
            ("Status", "archived"),
            ("Tags", "new, sale"),
            ("Shopnode Warnings", "Choking hazard"),
            ("Shopnode Max Per Customer", ""),
            ("Allergens (product.metafields.custom.allergens)", "Peanuts"),
            ("Option1 Value", "XL"),
            ("Variant Price", "1.50"),
            ("Variant Inventory Qty", "77"),
            ("Image Alt Text", "From above"),
        ],
        refused: &[("Status", ""), ("Option1 Name", ""), ("Variant Price", "free"), ("Variant SKU", "NEW")],
    },
    Kind {
        exports: &["stock"],
        import: "",
        records: "SKU,Stock\nB-S,1",
        key: "SKU",
        parts: &[],
        derived: &["Available", "Shopnode Exported Qty"],
        applied: &[("On hand", "41")],
        refused: &[("Available", "99"), ("Safety", "2"), ("Low at", "17"), ("Location", "Attic")],
    },
    Kind {
        exports: &["collections"],
        import: "collections",
        records: include_str!("collections.csv"),
        key: "Handle",
        parts: &[("Rule", "Rule: Product Column"), ("Product", "Product: Handle")],
        derived: &[STAMP],
        applied: &[
            ("Title", "Renamed"),
            ("Body HTML", ""),
            ("Sort Order", "Best Selling"),
            ("Shopnode Position", "7"),
        ],
        refused: &[("Title", ""), ("Must Match", "some"), ("Rule: Condition", "")],
    },
    Kind {
        exports: &["customers"],
        import: "customers",
        records: include_str!("customers.csv"),
        key: "email",
        parts: &[],
        derived: &["id", "created_at", "export_stamp"],
        applied: &[
            ("name", "Cy Roe"),
            ("phone", ""),
            ("vat_id", ""),
            ("customer_group", ""),
            ("tags", "new"),
            ("note", ""),
            ("line1", "Ring 9"),
            ("accepts_sms_marketing", "no"),
        ],
        refused: &[("email", "new@example.com"), ("accepts_email_marketing", "yes"), ("country", "Atlantis")],
    },
    Kind {
        exports: &["subscribers", "subscribers?status=unsubscribed"],
        import: "subscribers",
        records: include_str!("subscribers.csv"),
        key: "email",
        parts: &[],
        derived: &["id", "unsubscribe_url", "unsubscribed_at"],
        applied: &[("status", "unsubscribed")],
        refused: &[("email", "new@example.com"), ("status", "maybe"), ("wording", "Anything")],
    },
];

/// A linear congruential generator, with Knuth's constants.
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }
}

#[derive(Clone)]
struct Table {
    kind: &'static Kind,
    header: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl Table {
    async fn of(shop: &Harness, kind: &'static Kind) -> Self {
        let mut table = Self { kind, header: Vec::new(), rows: Vec::new() };
        for what in kind.exports {
            let file = export(shop, what).await;
            let sheet = Spreadsheet::open(&mut Cursor::new(&file), None, None, |row| row.len()).unwrap();
            let mut rows = sheet.rows(file.as_bytes()).unwrap();
            table.header = rows.record.iter().map(str::to_owned).collect();
            while rows.advance().unwrap() {
                table.rows.push(rows.record.iter().map(str::to_owned).collect());
            }
        }
        table
    }

    fn place(&self, column: &str) -> usize {
        self.header.iter().position(|name| name == column).expect(column)
    }

    /// Returns the place of the column that names the part, if a column describes only a part of its record.
    fn part(&self, column: &str) -> Option<usize> {
        self.kind.parts.iter().find(|(start, _)| column.starts_with(start)).map(|(_, name)| self.place(name))
    }

    /// Returns the record, the part, the column and the text of each cell: what the table says, in whichever row.
    fn facts(&self) -> BTreeSet<[&str; 4]> {
        let mut facts = BTreeSet::new();
        for row in &self.rows {
            for (column, text) in self.header.iter().zip(row) {
                if !text.is_empty() && !self.kind.derived.contains(&column.as_str()) {
                    let part = self.part(column).map_or("", |at| row[at].as_str());
                    facts.insert([
                        row[self.place(self.kind.key)].as_str(),
                        part,
                        column.as_str(),
                        text.as_str(),
                    ]);
                }
            }
        }
        facts
    }

    /// Types a text into any row. A value of the whole record moves to that row.
    fn edit(&mut self, column: &str, text: &str, random: &mut Random) {
        let at = self.place(column);
        let key = self.place(self.kind.key);
        let part = self.part(column);
        let fitting = Vec::from_iter(
            (0..self.rows.len()).filter(|row| !self.rows[*row][part.unwrap_or(key)].is_empty()),
        );
        let chosen = fitting[random.below(fitting.len())];
        let record = self.rows[chosen][key].clone();
        for row in self.rows.iter_mut().filter(|row| part.is_none() && row[key] == record) {
            row[at].clear();
        }
        self.rows[chosen][at] = text.to_owned();
    }

    /// Deletes a row, and numbers the later rows of its record as the next export will.
    fn delete(&mut self, at: usize) {
        let deleted = self.rows.remove(at);
        let key = self.place(self.kind.key);
        for column in (0..deleted.len()).filter(|column| self.header[*column].ends_with("Position")) {
            for row in self.rows[at..].iter_mut().filter(|row| row[key] == deleted[key]) {
                if let Ok(position) = row[column].parse::<usize>() {
                    row[column] = (position - usize::from(!deleted[column].is_empty())).to_string();
                }
            }
        }
    }

    fn shuffled(&self, random: &mut Random) -> String {
        let mut rows = self.rows.clone();
        rows.sort_by_cached_key(|_| random.below(1 << 30));
        let mut csv = Csv::new(Vec::new()).unwrap();
        for row in std::iter::once(&self.header).chain(&rows) {
            csv.row(row.iter().map(Cell::plain)).unwrap();
        }
        String::from_utf8(csv.finish().unwrap()).unwrap()
    }
}

/// Imports a file, and checks the records and the column that the messages name. Returns the next export.
async fn check(shop: &Harness, file: &str, expected: &Table, named: Option<&str>) -> Table {
    let job = send(shop, expected.kind.import, file).await;
    let columns =
        BTreeSet::from_iter([each(&job["errors"], "column"), each(&job["warnings"], "column")].concat());
    assert_eq!(columns, BTreeSet::from_iter(named), "{file}\n{job:#}");
    let after = Table::of(shop, expected.kind).await;
    let differences = &after.facts() ^ &expected.facts();
    assert!(differences.is_empty(), "{differences:?}\n{file}\n{job:#}");
    after
}

/// Stock and collections need products.
async fn shop_for(kind: &Kind) -> Harness {
    let shop = empty_shop().await;
    if ["stock", "collections"].contains(&kind.exports[0]) {
        import(&shop, "", KINDS[0].records).await;
    }
    shop
}

#[tokio::test]
async fn a_subscriber_who_is_a_customer_keeps_their_record() {
    let customers =
        "email,accepts_email_marketing\ncy@example.com,yes\ndi@example.com,no\ned@example.com,yes";
    let subscribers = "email,status,source,confirmed_at,unsubscribed_at,wording\n\
        cy@example.com,subscribed,form,2025-01-21 10:00:00,,Email me news.\n\
        di@example.com,unsubscribed,checkout,2025-02-01 10:00:00,2025-03-01 11:00:00,Email me news.";
    let first = empty_shop().await;
    let second = empty_shop().await;
    import(&first, "subscribers", subscribers).await;
    for shop in [&first, &second] {
        import(shop, "customers", customers).await;
    }
    let table = Table::of(&first, &KINDS[4]).await;
    check(&second, &table.shuffled(&mut Random(0)), &table, None).await;
    assert!(export(&second, "subscribers?status=unsubscribed").await.contains("2025-03-01"));

    let job =
        import(&second, "unsubscribed", "email,unsubscribed_at\ncy@example.com,2025-04-01 12:00:00").await;
    let shown = get(&second, &format!("imports/{}", job["id"].as_str().unwrap())).await;
    assert_eq!(shown["kind"], "unsubscribed");
    assert!(export(&second, "subscribers?status=unsubscribed").await.contains("2025-04-01"));
}

#[tokio::test]
async fn an_old_export_undoes_no_later_change_unless_its_stamps_are_cleared() {
    for (kind, column, stamp) in
        [(&KINDS[0], "Title", STAMP), (&KINDS[2], "Title", STAMP), (&KINDS[3], "note", "export_stamp")]
    {
        let shop = shop_for(kind).await;
        import(&shop, kind.import, kind.records).await;
        let old = Table::of(&shop, kind).await;
        let renamed = |table: &Table, row: usize, text: &str| {
            let mut table = table.clone();
            let at = table.place(column);
            table.rows[row][at] = text.to_owned();
            table
        };
        let file = |table: &Table| table.shuffled(&mut Random(0));
        let newer = renamed(&old, 0, "Newer");
        check(&shop, &file(&newer), &newer, None).await;

        let other = old.rows.iter().rposition(|row| !row[old.place(column)].is_empty()).unwrap();
        assert!(other > 0, "{:?}", kind.exports);
        let both = renamed(&newer, other, "Edited");
        let edited = renamed(&old, other, "Edited");
        check(&shop, &file(&edited), &both, Some(stamp)).await;

        let mut conflicting = renamed(&edited, 0, "Older");
        check(&shop, &file(&conflicting), &both, Some(stamp)).await;
        let at = old.place(stamp);
        conflicting.rows.iter_mut().for_each(|row| row[at].clear());
        check(&shop, &file(&conflicting), &conflicting, None).await;
    }
}

#[tokio::test]
async fn an_export_that_is_cut_down_to_skus_is_refused_while_it_has_stamps() {
    let shop = empty_shop().await;
    import(&shop, "", "Handle,Title,SKU,Price\nmug,Mug,MUG,9").await;
    let file = format!("Variant SKU,Variant Price,{STAMP}\nMUG,7,s1-1");
    let job = send(&shop, "", &file).await;
    assert!(job["status"] == "failed" && job.to_string().contains("lacks the column Handle"), "{job}");
}

#[tokio::test]
async fn an_old_export_brings_back_no_deleted_product() {
    let shop = empty_shop().await;
    import(&shop, "", "Handle,Title,SKU,Price\nmug,Mug,MUG,9").await;
    let old = export(&shop, "products").await;
    let product = "/admin/v1/products/mug";
    shop.admin(&format!("PATCH {product}"), &["if-match: *"], r#"{"status": "archived"}"#).await.expect(200);
    assert!(shop.admin(&format!("DELETE {product}"), &["if-match: *"], "").await.status.is_success());
    assert_eq!(each(&send(&shop, "", &old).await["errors"], "column"), [STAMP]);
    assert_eq!(import(&shop, "", &old.replace("mug,Mug", "cup,Cup")).await["progress"]["created"], 1);
}

#[tokio::test]
async fn exactly_the_edit_happens_or_a_message_names_the_cause() {
    for (kind, seed) in KINDS.iter().flat_map(|kind| (0..SEEDS).map(move |seed| (kind, seed))) {
        let mut random = Random(seed);
        let shop = shop_for(kind).await;
        import(&shop, kind.import, kind.records).await;
        let mut table = Table::of(&shop, kind).await;
        assert!(table.rows.len() > 1, "{:?}", kind.exports);
        check(&shop_for(kind).await, &table.shuffled(&mut random), &table, None).await;
        for &(column, text) in kind.refused {
            let mut edited = table.clone();
            edited.edit(column, text, &mut random);
            table = check(&shop, &edited.shuffled(&mut random), &table, Some(column)).await;
        }
        for &(column, text) in kind.applied {
            table.edit(column, text, &mut random);
            table = check(&shop, &table.shuffled(&mut random), &table, None).await;
        }
        for _ in 0..DELETIONS {
            let at = random.below(table.rows.len());
            let key = table.place(kind.key);
            let is_sibling =
                |other: usize| table.rows.get(other).is_some_and(|row| row[key] == table.rows[at][key]);
            let mut edited = table.clone();
            edited.delete(at);
            // A later row takes its part with it. A first row is missed, and a record without rows stays as it is.
            let (expected, named) = match at > 0 && is_sibling(at - 1) {
                true => (&edited, None),
                false => (&table, is_sibling(at + 1).then_some("Title")),
            };
            table = check(&shop, &edited.shuffled(&mut random), expected, named).await;
        }
    }
}
