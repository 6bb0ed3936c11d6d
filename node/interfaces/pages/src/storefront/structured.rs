//! JSON-LD for search engines, as Google's "Merchant listing" and "Product variant" structured data describe it.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};
use shop::Currency;
use shop::catalog::{Sku, Variant};
use shop::ids::ProductId;
use shopnode_theme::MenuLink;
use shopnode_theme::format::{decimal, script_safe};

use super::offer::{Offer, Offered};
use super::release::{Availability, Release};
use super::visit::Visit;

const CONTEXT: &str = "https://schema.org";
/// The feed has all variants.
const MAX_VARIANTS: usize = 100;
const MAX_DESCRIPTION_CHARS: usize = 5_000;

/// Returns the property of schema.org and of the Merchant feed that an option stands for.
pub fn property(option: &str) -> Option<&'static str> {
    match option.to_lowercase().as_str() {
        "color" | "colour" | "farbe" | "couleur" | "kleur" | "colore" | "kolor" => Some("color"),
        "size" | "größe" | "grösse" | "taille" | "pointure" | "maat" | "talla" | "taglia" | "rozmiar" => {
            Some("size")
        }
        "material" | "matière" | "materiaal" | "materiale" | "materiał" => Some("material"),
        "pattern" | "muster" | "motif" | "patroon" | "estampado" | "motivo" | "wzór" => Some("pattern"),
        _ => None,
    }
}

/// Returns a barcode if it is a GTIN with a valid check digit (GS1 General Specifications, section 7.9), and not one of
/// the numbers that shops give their own labels and coupons (section 1.4).
pub fn gtin(variant: &Variant) -> Option<&str> {
    let code = variant.details.barcode.as_deref().filter(|code| matches!(code.len(), 8 | 12..=14))?;
    let weighted = code
        .chars()
        .rev()
        .zip([1, 3].into_iter().cycle())
        .map(|(digit, weight)| Some(digit.to_digit(10)? * weight));
    let is_valid = weighted.sum::<Option<u32>>()?.is_multiple_of(10);
    // The prefixes are those of 13 digits. A UPC lacks their leading 0, and a GTIN-14 has a digit before them.
    let (start, restricted): (_, &[&str]) = match code.len() {
        8 => (code, &["0", "2"]),
        12 => (code, &["2", "4"]),
        length => (code.get(length - 13..)?, &["02", "04", "2", "98", "99"]),
    };
    (is_valid && !restricted.iter().any(|prefix| start.starts_with(prefix))).then_some(code)
}

/// Returns the path that selects a variant.
pub fn variant_path(offered: &Offered<'_>, variant: &Variant) -> String {
    if offered.has_options() { format!("{}?variant={}", offered.url(), variant.id) } else { offered.url() }
}

/// Returns the address that shows a variant at the price in the visitor's currency.
pub fn variant_url(visit: &Visit, offered: &Offered<'_>, variant: &Variant) -> String {
    let url = visit.absolute(&variant_path(offered, variant));
    let currency = visit.frame.currency;
    let separator = if offered.has_options() { '&' } else { '?' };
    if currency == visit.settings.currency { url } else { format!("{url}{separator}currency={currency}") }
}

/// A page has up to a hundred of these, which `json!` would build slowly.
#[derive(Serialize)]
#[serde(tag = "@type")]
enum Listing<'a> {
    Product {
        name: String,
        sku: &'a Sku,
        image: Option<String>,
        offers: ListedOffer,
        #[serde(flatten)]
        properties: BTreeMap<&'static str, String>,
    },
    #[serde(rename_all = "camelCase")]
    ProductGroup {
        name: &'a str,
        #[serde(rename = "productGroupID")]
        id: ProductId,
        varies_by: Vec<String>,
        has_variant: Vec<Listing<'a>>,
    },
}

#[derive(Serialize)]
#[serde(tag = "@type", rename = "Offer", rename_all = "camelCase")]
struct ListedOffer {
    url: String,
    price: String,
    price_currency: Currency,
    availability: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    availability_starts: Option<String>,
}

#[derive(Serialize)]
struct Document<'a> {
    #[serde(flatten)]
    listing: Listing<'a>,
    #[serde(flatten)]
    shared: Value,
}

/// `variants` have their offer, and whether they are in stock. A product without an image or a price is no valid listing.
pub fn product<'a>(
    visit: &Visit,
    offered: &Offered<'a>,
    release: Option<&Release>,
    text: &str,
    variants: Vec<(&'a Variant, &Offer, bool)>,
) -> Option<String> {
    let product = offered.product;
    let title = offered.title();
    product.images.first()?;
    let properties = Vec::from_iter(product.options.iter().map(|name| property(name)));
    let describe = |&(variant, offer, in_stock): &(&'a Variant, &Offer, bool)| {
        let options = offered.options(variant);
        let values = properties.iter().zip(&variant.options);
        let values = values.filter_map(|(name, value)| Some(((*name)?, offered.translate(value))));
        let availability = Availability::of(release, in_stock);
        Listing::Product {
            name: if options.is_empty() { title.to_owned() } else { [title, &options].join(" – ") },
            sku: &variant.sku,
            image: offered.image_of(variant).map(|url| visit.absolute(url)),
            offers: ListedOffer {
                url: variant_url(visit, offered, variant),
                price: decimal(offer.price),
                price_currency: offer.price.currency,
                availability: availability.in_schema(),
                availability_starts: availability.date(visit, "%Y-%m-%dT%H:%M:%S%:z"),
            },
            properties: values.chain(gtin(variant).map(|code| ("gtin", code.to_owned()))).collect(),
        }
    };
    let listing = match variants.as_slice() {
        [] => return None,
        [only] => describe(only),
        all => Listing::ProductGroup {
            name: title,
            id: offered.id,
            varies_by: properties.iter().flatten().map(|name| format!("{CONTEXT}/{name}")).collect(),
            has_variant: all.iter().take(MAX_VARIANTS).map(describe).collect(),
        },
    };
    let mut shared = json!({"@context": CONTEXT, "url": visit.absolute(&offered.url())});
    if !text.is_empty() {
        shared["description"] = text.chars().take(MAX_DESCRIPTION_CHARS).collect::<String>().into();
    }
    if let Some(vendor) = &product.vendor {
        shared["brand"] = json!({"@type": "Brand", "name": vendor});
    }
    Some(script(&Document { listing, shared }))
}

#[derive(Serialize)]
#[serde(tag = "@type", rename_all = "camelCase")]
struct BreadcrumbList<'a> {
    #[serde(rename = "@context")]
    context: &'static str,
    item_list_element: Vec<ListItem<'a>>,
}

#[derive(Serialize)]
#[serde(tag = "@type")]
struct ListItem<'a> {
    position: u32,
    name: &'a str,
    item: String,
}

/// Returns the way from the home page through `links` to the current page.
pub fn breadcrumbs(visit: &Visit, links: &[MenuLink], current: &str) -> String {
    let home = (visit.frame.name.as_str(), Some(visit.frame.link("/")));
    let steps = [home].into_iter().chain(links.iter().map(|link| (link.title.as_str(), link.url.clone())));
    let items = (1..).zip(steps.chain([(current, None)])).map(|(position, (name, url))| {
        let url = url.unwrap_or_else(|| visit.frame.link(&visit.path));
        ListItem { position, name, item: visit.absolute(&url) }
    });
    script(&BreadcrumbList { context: CONTEXT, item_list_element: items.collect() })
}

pub fn shop(visit: &Visit) -> Vec<String> {
    let frame = &visit.frame;
    let url = visit.absolute("/");
    let address = visit.storefront.settings.identity.address.as_ref();
    let mut organization = json!({
        "@context": CONTEXT,
        "@type": "OnlineStore",
        "name": frame.name,
        "url": url,
        "logo": frame.logo.as_ref().map(|logo| visit.absolute(&logo.url)),
        "legalName": address.map(|address| &address.name),
        "address": address.map(|address| json!({
            "@type": "PostalAddress",
            "streetAddress": address.line1,
            "addressLocality": address.city,
            "postalCode": address.postal_code.as_deref().unwrap_or_default(),
            "addressCountry": address.country,
        })),
        "email": frame.email,
        "telephone": frame.phone,
        "vatID": frame.vat_id,
    });
    if let Some(members) = organization.as_object_mut() {
        members.retain(|_, value| !value.is_null());
    }
    vec![
        script(&organization),
        script(&json!({"@context": CONTEXT, "@type": "WebSite", "name": frame.name, "url": url})),
    ]
}

fn script(data: &impl Serialize) -> String {
    script_safe(&serde_json::to_string(data).unwrap_or_default())
}
