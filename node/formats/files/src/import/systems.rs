//! Recognizes the exports of other shop systems by their columns, so that a refusal can say what the file is.

use csv::StringRecord;
use shop::{Detail, detail, input};

use super::ContentKind;

/// What the shop does with a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Use {
    /// It is read as this kind; `None` stands for products.
    Import(Option<ContentKind>),
    Nothing,
}

/// The columns that together only one kind of file has.
const KNOWN: &[(&[&str], &str, Use)] = &[
    (
        &["Lineitem name", "Financial Status"],
        detail!("an order export from Shopify"),
        Use::Import(Some(ContentKind::Orders)),
    ),
    (
        &["Accepts Email Marketing"],
        detail!("a customer export from Shopify"),
        Use::Import(Some(ContentKind::Customers)),
    ),
    (
        &["Accepts Marketing", "Total Spent"],
        detail!("a customer export from Shopify"),
        Use::Import(Some(ContentKind::Customers)),
    ),
    (&["accepts_email_marketing"], detail!("a list of customers"), Use::Import(Some(ContentKind::Customers))),
    (
        &["email", "status", "unsubscribed_at"],
        detail!("a list of subscribers"),
        Use::Import(Some(ContentKind::Subscribers)),
    ),
    (
        &["Email Address", "UNSUB_TIME"],
        detail!("a suppression list"),
        Use::Import(Some(ContentKind::Unsubscribed)),
    ),
    (
        &["Handle", "Must Match"],
        detail!("a list of collections"),
        Use::Import(Some(ContentKind::Collections)),
    ),
    (
        &["Handle", "Product: Handle"],
        detail!("a list of collections"),
        Use::Import(Some(ContentKind::Collections)),
    ),
    (&["Title", "Option1 Name"], detail!("a product export from Shopify"), Use::Import(None)),
    (&["Value Type", "Times Used In Total"], detail!("a discount export from Shopify"), Use::Nothing),
    (&["Type", "Name", "Regular price"], detail!("a product export from WooCommerce"), Use::Import(None)),
    (&["sku", "attribute_set_code"], detail!("a product export from Magento"), Use::Nothing),
    (&["email", "_website"], detail!("a customer export from Magento"), Use::Nothing),
    (&["Active (0/1)"], detail!("a file from PrestaShop"), Use::Nothing),
    (&["Impact on price"], detail!("a file from PrestaShop"), Use::Nothing),
    (&["Reference", "Price (tax excl.)"], detail!("a file from PrestaShop"), Use::Nothing),
    (&["Item Type", "Product Code/SKU"], detail!("a product export from BigCommerce"), Use::Nothing),
    (&["handleId", "fieldType"], detail!("a product export from Wix"), Use::Nothing),
    (&["Product ID [Non Editable]"], detail!("a product export from Squarespace"), Use::Nothing),
];

/// Returns why a file with this header is not imported as `kind`, if it is a known file of another kind.
pub(super) fn refusal(header: &StringRecord, kind: Option<ContentKind>) -> Option<Detail> {
    let names: Vec<String> = header.iter().map(input::line).collect();
    let has = |wanted: &&str| names.iter().any(|name| name.eq_ignore_ascii_case(wanted));
    let (_, what, usage) = KNOWN.iter().find(|(columns, ..)| columns.iter().all(has))?;
    let what = Detail::from(*what);
    Some(match usage {
        Use::Import(own) if *own == kind => return None,
        Use::Import(None) => detail!("this is {what}: import it as products", what),
        Use::Import(Some(ContentKind::Orders)) => detail!("this is {what}: import it as orders", what),
        Use::Import(Some(ContentKind::Subscribers)) if kind == Some(ContentKind::Unsubscribed) => {
            return None;
        }
        Use::Import(Some(ContentKind::Subscribers)) => {
            detail!("this is {what}: import it as subscribers", what)
        }
        Use::Import(Some(ContentKind::Unsubscribed)) => {
            detail!("this is {what}: import it as unsubscribed addresses", what)
        }
        Use::Import(Some(ContentKind::Collections)) => {
            detail!("this is {what}: import it as collections", what)
        }
        Use::Import(Some(_)) => detail!("this is {what}: import it as customers", what),
        Use::Nothing => detail!(
            "this is {what}: this import cannot read it, so copy its data into Shopify's columns",
            what
        ),
    })
}
