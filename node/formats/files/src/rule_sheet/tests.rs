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
