use proptest::strategy::Strategy;
use serde_json::{Value, json};
use shop::pricing::promotion::Promotion;
use shop::pricing::shipping::ShippingMethod;
use shop::pricing::tax::TaxRate;
use shopnode_api_types::pricing::ShopZone;

use super::{Hints, PriceRow, Row, write};

fn read<T: Row>(bytes: &[u8]) -> Result<Vec<T>, Vec<String>> {
    super::read(bytes, Hints::default(), &[])
        .map(|sheet| sheet.rows.into_iter().map(|(_, row)| row).collect())
}

/// Reads one row, and checks that an export loses nothing of it and has a column for each member.
fn one<T: Row + PartialEq + std::fmt::Debug>(file: &str) -> (Value, String) {
    let rows = read::<T>(file.as_bytes()).unwrap();
    let written = write(&rows, &ShopZone::default()).unwrap();
    assert_eq!(read::<T>(written.as_bytes()).unwrap(), rows);
    let row = json!(rows[0]);
    for member in row.as_object().unwrap().keys() {
        assert!(T::COLUMNS.iter().any(|column| column.1.split('/').nth(1) == Some(member)), "{member}");
    }
    (row, written)
}

#[test]
fn an_export_is_read_back_and_has_no_formula() {
    let (promotion, written) =
        one::<Promotion>("name,title,code,kind,tiers,skus\nbulk,=1+1,b5,quantity_tiers,5=10|9=12.5,A||1|B");
    assert_eq!((&promotion["title"], &promotion["code"]), (&json!("=1+1"), &json!("B5")));
    assert_eq!(promotion["products"]["skus"], json!(["A|1", "B"]));
    assert_eq!(promotion["tiers"][1], json!({"from": 9, "percent": "12.5"}));
    assert!(written.contains(",'=1+1,"), "{written}");
    let (method, _) =
        one::<ShippingMethod>("name,zone,basis,price,tiers\npost,de|ES/35,weight,1.500 KWD,2000=KWD 2.5");
    assert_eq!(
        (&method["price"]["amount"], &method["tiers"][0]["price"]["amount"]),
        (&json!(1500), &json!(2500))
    );
    assert_eq!(one::<PriceRow>("sku,list,price,from\n007,sale,995 JPY,2027-01-31").0["sku"], "007");
    assert_eq!(one::<TaxRate>("area,name,percent\nUS-New York/100,Sales tax,8.875").0["area"], "US-NY/100");
}

#[test]
fn a_rule_includes_its_last_day() {
    for (cell, end) in
        [("31.01.2027", "2027-02-01T00:00:00.000Z"), ("31.01.2027 0:00", "2027-01-31T00:00:00.000Z")]
    {
        let (row, _) = one::<PriceRow>(&format!("sku,list,price,until\nTEA,sale,5 EUR,{cell}"));
        assert_eq!(row["rule"]["until"], end);
    }
}

#[test]
fn files_are_read_as_spreadsheets_save_them() {
    let clean = read::<TaxRate>("area,name,percent\nFR,Réduit,5.5".as_bytes()).unwrap();
    let saved = "sep=;\r\nOur rates;;\r\nPercent; AREA ;Name;\r\n;;\r\n5,5 %;fr;Réduit;\r\n";
    let utf16 =
        format!("\u{feff}{}", saved.replace(';', "\t")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [saved.as_bytes().to_vec(), utf16, saved.chars().map(|c| c as u8).collect()] {
        assert_eq!(read::<TaxRate>(&bytes).unwrap(), clean);
    }
}

#[test]
fn errors_name_row_and_column() {
    let file = "name,kind,amounts\na,order_amount,5\n\nb,order_amount,\nc,order_amount,5,00 EUR\nd,order_amount,-5 EUR";
    let errors = read::<Promotion>(file.as_bytes()).unwrap_err();
    let places: Vec<_> = errors.iter().map(|error| error.split(':').next().unwrap()).collect();
    assert_eq!(places, [2, 4, 5, 6].map(|row| format!("row {row}, column amounts")));
    assert!(read::<Promotion>(b"name,kind,max_use\n").unwrap_err()[0].contains("\"max_use\" is unknown"));
}

/// Shuffles an export, deletes rows and a column, and edits one cell. The rest stays, or an error names that column.
fn check_edits<T: Row + PartialEq + std::fmt::Debug>(file: &str, old: &str, new: &str) {
    let stored = read::<T>(file.as_bytes()).unwrap();
    let edited = read::<T>(file.replace(old, new).as_bytes()).unwrap();
    let export = write(&stored, &ShopZone::default()).unwrap().replace(old, new);
    let lines = Vec::from_iter(export.lines().map(|line| Vec::from_iter(line.split(','))));
    let kept =
        proptest::sample::subsequence(Vec::from_iter(0..stored.len()), 1..=stored.len()).prop_shuffle();
    let check = |(kept, column): (Vec<usize>, usize)| {
        let line = |at: usize| [&lines[at][..column], &lines[at][column + 1..]].concat().join(",") + "\n";
        let file = String::from_iter([0].into_iter().chain(kept.iter().map(|at| at + 1)).map(line));
        let expected = if file.contains(new) { &edited } else { &stored };
        match super::read(file.as_bytes(), Hints::default(), &stored) {
            Ok(sheet) => assert!(
                sheet.rows.iter().map(|(_, row)| row).eq(kept.iter().map(|at| &expected[*at])),
                "{file}"
            ),
            Err(errors) => assert!(errors[0].contains(lines[0][column]), "{errors:?}"),
        }
        Ok(())
    };
    proptest::test_runner::TestRunner::deterministic().run(&(kept, 0..T::COLUMNS.len()), check).unwrap();
}

#[test]
fn exactly_the_edit_happens_or_an_error_names_the_column() {
    check_edits::<PriceRow>(
        "sku,list,price,group\nA,b2b,9.50 EUR,trade\nA,b2b,8 EUR,club\nB,b2b,7 EUR,",
        "9.50",
        "6.25",
    );
    check_edits::<TaxRate>("area,category,name,percent\nFR,,TVA,20\nFR,reduced,TVA,5.5", "5.5", "2.1");
    check_edits::<ShippingMethod>("name,zone,price\npost,DE,4.90 EUR\npost,AT,8 EUR", "4.90", "5.25");
    check_edits::<Promotion>(
        "name,code,kind,amounts\na,AAA,order_amount,5.50 EUR\nb,BBB,order_amount,9 EUR",
        "5.50",
        "6.25",
    );
}
