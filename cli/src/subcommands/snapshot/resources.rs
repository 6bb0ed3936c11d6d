//! The resources that make up a set-up.

use std::collections::BTreeMap;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use shop::Rejection;
use shop::catalog::FieldDefinition;
use shop::email::EmailSettings;
use shop::invoice::InvoiceSettings;
use shop::pricing::PriceRule;
use shop::pricing::promotion::Promotion;
use shop::pricing::shipping::ShippingTable;
use shop::pricing::tax::TaxTable;
use shop::returns::ReturnSettings;
use shop::storefront::{PageContent, StorefrontSettings};
use shopnode_api_types::catalog::CategoryInput;
use shopnode_api_types::design::parse_design;
use shopnode_api_types::from_value;
use shopnode_api_types::language::LanguageTextsInput;
use shopnode_api_types::settings::SettingsInput;
use shopnode_operations::{self as op, Operation, Route, Target};

/// The products of a collection: slugs in files, and ids in the API.
pub const PICKED: &str = "/details/products";

const LOCAL: &str = "each shop keeps its own value";
const IN_DESIGN: &str = "it belongs in design.json";

/// In the order of writing: each can refer to those before it.
pub static RESOURCES: &[Resource] = &[
    Resource::new("settings", op::GetSettings::ROUTE, op::PatchSettings::ROUTE, typed::<SettingsInput>),
    Resource {
        kind: Kind::Language,
        list: Some((op::ListLanguages::ROUTE, "/tag")),
        ..Resource::new(
            "languages",
            op::GetLanguage::ROUTE,
            op::PatchLanguage::ROUTE,
            typed::<LanguageTextsInput>,
        )
    },
    Resource {
        kind: Kind::Field,
        list: Some((op::ListProductFields::ROUTE, "/key")),
        create: Some(op::CreateProductField::ROUTE),
        name_field: Some("key"),
        ..Resource::new(
            "product-fields",
            op::GetProductField::ROUTE,
            op::PatchProductField::ROUTE,
            typed::<FieldDefinition>,
        )
    },
    Resource {
        kind: Kind::Collection,
        list: Some((op::ListCategories::ROUTE, "/slug")),
        create: Some(op::CreateCategory::ROUTE),
        name_field: Some("slug"),
        ..Resource::new("collections", op::GetCategory::ROUTE, op::PatchCategory::ROUTE, collection)
    },
    Resource {
        kind: Kind::Page,
        list: Some((op::ListPages::ROUTE, "/slug")),
        ..Resource::new("pages", op::GetPage::ROUTE, op::PutPage::ROUTE, typed::<PageContent>)
    },
    Resource {
        kind: Kind::Redirects,
        ..Resource::new(
            "redirects",
            op::ListRedirects::ROUTE,
            op::PatchRedirects::ROUTE,
            typed::<BTreeMap<String, String>>,
        )
    },
    Resource {
        omitted: &[("/revision", LOCAL)],
        ..Resource::new("tax", op::GetTax::ROUTE, op::PutTax::ROUTE, typed::<TaxTable>)
    },
    Resource {
        omitted: &[("/revision", LOCAL)],
        ..Resource::new("shipping", op::GetShipping::ROUTE, op::PutShipping::ROUTE, typed::<ShippingTable>)
    },
    Resource {
        kind: Kind::Prices,
        ..Resource::new(
            "prices",
            op::ListPrices::ROUTE,
            op::PutPrices::ROUTE,
            typed::<BTreeMap<String, Vec<PriceRule>>>,
        )
    },
    Resource {
        list: Some((op::ListPromotions::ROUTE, "/promotion/name")),
        name_field: Some("name"),
        within: "/promotion",
        ..Resource::new("promotions", op::GetPromotion::ROUTE, op::PutPromotion::ROUTE, typed::<Promotion>)
    },
    Resource {
        omitted: &[
            ("/access", LOCAL),
            ("/password", LOCAL),
            ("/order_emails", LOCAL),
            ("/announcement", IN_DESIGN),
            ("/home", IN_DESIGN),
            ("/identity/accent", IN_DESIGN),
            ("/identity/font", IN_DESIGN),
            ("/identity/icon", IN_DESIGN),
            ("/identity/logo", IN_DESIGN),
            ("/image_fit", IN_DESIGN),
            ("/image_ratio", IN_DESIGN),
        ],
        ..Resource::new(
            "storefront",
            op::GetStorefront::ROUTE,
            op::PatchStorefront::ROUTE,
            typed::<StorefrontSettings>,
        )
    },
    Resource {
        kind: Kind::Design,
        within: "/design",
        ..Resource::new("design", op::GetDesign::ROUTE, op::PutDesignDraft::ROUTE, design)
    },
    Resource {
        omitted: &[("/sender/address", LOCAL), ("/sender/reply_to", LOCAL)],
        ..Resource::new(
            "email",
            op::GetEmailSettings::ROUTE,
            op::PatchEmailSettings::ROUTE,
            typed::<EmailSettings>,
        )
    },
    Resource {
        omitted: &[
            ("/next_invoice_number", LOCAL),
            ("/next_credit_note_number", LOCAL),
            ("/separate_test_orders", LOCAL),
        ],
        ..Resource::new(
            "invoices",
            op::GetInvoiceSettings::ROUTE,
            op::PatchInvoiceSettings::ROUTE,
            typed::<InvoiceSettings>,
        )
    },
    Resource::new(
        "returns",
        op::GetReturnSettings::ROUTE,
        op::PatchReturnSettings::ROUTE,
        typed::<ReturnSettings>,
    ),
];

/// Reads a record as the node would, and returns it with its defaults.
type Parse = fn(Value) -> Result<Value, Rejection>;

pub struct Resource {
    /// The name of the folder if there is a `list`, or else of the file.
    pub name: &'static str,
    pub kind: Kind,
    pub read: Route,
    pub write: Route,
    /// Lists the records. The pointer leads to the name in an item.
    pub list: Option<(Route, &'static str)>,
    /// Creates a record, if `write` does not.
    pub create: Option<Route>,
    /// The field that repeats the record's name.
    pub name_field: Option<&'static str>,
    /// The pointer to the record in the response of `read`.
    pub within: &'static str,
    /// Writable fields that are not part of a set-up, each with the reason.
    pub omitted: &'static [(&'static str, &'static str)],
    parse: Parse,
}

/// How a resource departs from reading a record and writing it back.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Plain,
    /// Refers to products and to a parent.
    Collection,
    /// Is written as a draft, and then published.
    Design,
    /// Gets its position from the shop, unless the file has one.
    Field,
    /// Is created from a TOML file, unless it is built in.
    Language,
    /// Has its HTML in separate files.
    Page,
    /// One file maps each SKU to its rules.
    Prices,
    /// One file maps each old path to the new one.
    Redirects,
}

impl Resource {
    const fn new(name: &'static str, read: Route, write: Route, parse: Parse) -> Self {
        Self {
            name,
            kind: Kind::Plain,
            read,
            write,
            list: None,
            create: None,
            name_field: None,
            within: "",
            omitted: &[],
            parse,
        }
    }

    /// Returns the path of a record in the directory.
    pub fn file(&self, name: &str) -> String {
        match self.list {
            Some(_) => format!("{}/{name}.json", self.name),
            None => format!("{}.json", self.name),
        }
    }

    /// Returns the record's name in the audit trail. Price rules have none.
    pub fn object(&self, name: &str) -> Option<String> {
        Some(match self.name {
            "prices" => return None,
            "languages" => "languages".to_owned(),
            "collections" => format!("categories/{name}"),
            "invoices" => "invoice-settings".to_owned(),
            "returns" => "return-settings".to_owned(),
            folder if self.list.is_some() => format!("{folder}/{name}"),
            single => single.to_owned(),
        })
    }

    /// If the file maps keys to values, returns the fields of a listed item that hold them.
    pub fn entry_fields(&self) -> Option<(&'static str, &'static str)> {
        match self.kind {
            Kind::Prices => Some(("sku", "rules")),
            Kind::Redirects => Some(("from", "to")),
            _ => None,
        }
    }

    /// Checks a record and adds its defaults, so that equal records look equal.
    pub fn normalize(&self, record: &Value) -> Result<Value, Rejection> {
        (self.parse)(record.clone()).map(|record| self.without_omitted(record))
    }

    pub fn without_omitted(&self, mut record: Value) -> Value {
        for (pointer, _) in self.omitted {
            super::json::remove(&mut record, pointer);
        }
        record
    }
}

/// Returns the request for the record with this name. These routes have at most one parameter.
pub fn target(route: Route, name: &str) -> Target {
    let segments = route.path.split('/').skip(1).map(|part| if part.starts_with('{') { name } else { part });
    Target { method: route.method.clone(), segments: segments.map(str::to_owned).collect() }
}

fn typed<T: DeserializeOwned + Serialize>(record: Value) -> Result<Value, Rejection> {
    from_value::<T>(record).map(|record| json!(record))
}

fn design(record: Value) -> Result<Value, Rejection> {
    parse_design(record).map(|design| json!(design))
}

fn collection(mut record: Value) -> Result<Value, Rejection> {
    let slugs = record.pointer_mut(PICKED).and_then(Value::as_array_mut).map(std::mem::take);
    let input: CategoryInput = from_value(record)?;
    let mut record = json!(input);
    // The type leaves out details that are all at their defaults.
    record["details"] = json!(input.details);
    record["details"]["products"] = slugs.unwrap_or_default().into();
    Ok(record)
}
