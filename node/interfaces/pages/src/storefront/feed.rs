//! The product feed for Google Merchant Center: RSS 2.0, with the attributes of its "Product data specification".

use std::collections::BTreeMap;
use std::fmt::Write;

use axum::body::Body;
use axum::response::Response;
use futures::{StreamExt, stream};
use http::StatusCode;
use shop::Code;
use shop::catalog::{ImageType, Product, Unit, Variant, image_in};
use shop::ids::ProductId;
use shopnode_api_types::catalog::{description_html, html_text};
use shopnode_gateway::Problem;
use storage::{Fault, View};
use tokio::sync::{Semaphore, SemaphorePermit};

use super::card::newest;
use super::offer::{Offer, Offered};
use super::release::{Availability, Release};
use super::sitemap::{DECLARATION, XML, Xml};
use super::structured::{gtin, property, variant_url};
use super::visit::{Dependencies, Visit, with_media};
use crate::response::html;

/// A part of the feed ends after this many products or bytes. One product alone can have megabytes of items, because each
/// variant repeats the description.
const PART_PRODUCTS: usize = 25;
const PART_BYTES: usize = 64 << 10;
const MAX_ID_CHARS: usize = 50;
/// The attributes that a product's metadata can give. Google requires the first four for clothes in several countries.
const FROM_METADATA: [&str; 5] = ["gender", "age_group", "color", "size", "google_product_category"];
/// "Gift Cards & Certificates" in Google's product taxonomy.
const GIFT_CARD_CATEGORY: &str = "53";

/// Anybody can ask for the whole catalogue, so only a few can at once.
static FEEDS: Semaphore = Semaphore::const_new(4);

pub async fn show(visit: Visit) -> Result<Response, Problem> {
    let busy = |_| Problem::new(Code::Overloaded, "too many feeds are being downloaded").retry_after(10);
    let permit = FEEDS.try_acquire().map_err(busy)?;
    let name = Xml(&visit.frame.name);
    let link = visit.absolute(&visit.frame.link("/"));
    let start = format!(
        "{DECLARATION}<rss version=\"2.0\" xmlns:g=\"http://base.google.com/ns/1.0\"><channel>\n\
         <title>{name}</title><link>{}</link><description>{name}</description>\n",
        Xml(&link)
    );
    let rest = stream::try_unfold(Some(Feed { visit, current: None, _permit: permit }), read_part);
    let response = with_media(html(StatusCode::OK, String::new()), XML);
    Ok(response.map(|_| Body::from_stream(stream::iter([Ok(start)]).chain(rest))))
}

/// A download in progress. It holds one product, and no view while it waits for the client.
struct Feed {
    visit: Visit,
    current: Option<Items>,
    _permit: SemaphorePermit<'static>,
}

/// Some text, and the feed unless the text is its end.
type Part = (String, Option<Feed>);

/// An error aborts the response, so that nobody takes a part for the whole.
async fn read_part(feed: Option<Feed>) -> Result<Option<Part>, &'static str> {
    let Some(feed) = feed else { return Ok(None) };
    let app = feed.visit.app.clone();
    let read = app.read_local(move |view| Ok(feed.next_part(view)?)).await;
    read.map(|part| Some(part.value)).map_err(|problem| {
        tracing::warn!(code = problem.code().as_str(), "a download of the product feed was aborted");
        "the catalogue cannot be read"
    })
}

impl Feed {
    fn next_part(mut self, view: &View<'_>) -> Result<Part, Fault> {
        let mut text = String::new();
        for _ in 0..PART_PRODUCTS {
            if self.current.as_ref().is_none_or(Items::are_written) {
                let before = self.current.take().map(|items| items.id);
                let next = newest(view, None, before, 1)?.pop();
                self.current = next.map(|(id, product)| Items::new(&self.visit, view, id, product));
            }
            let Some(items) = &mut self.current else { return Ok((text + "</channel></rss>\n", None)) };
            items.write(&self.visit, view, &mut text)?;
            if text.len() >= PART_BYTES {
                break;
            }
        }
        Ok((text, Some(self)))
    }
}

/// The items of one product, which may take several parts.
struct Items {
    id: ProductId,
    product: Product,
    description: String,
    written_variants: usize,
}

impl Items {
    fn new(visit: &Visit, view: &View<'_>, id: ProductId, product: Product) -> Self {
        let description = html_text(&description_html(Offered::new(visit, view, id, &product).description()));
        Self { id, product, description, written_variants: 0 }
    }

    fn are_written(&self) -> bool {
        self.written_variants == self.product.variants.len()
    }

    /// Adds the next items to a part, until it is full.
    fn write(&mut self, visit: &Visit, view: &View<'_>, text: &mut String) -> Result<(), Fault> {
        let product = &self.product;
        let offered = Offered::new(visit, view, self.id, product);
        let release = Release::read(&offered, &mut Dependencies::default())?;
        let mut verdicts = BTreeMap::new();
        while text.len() < PART_BYTES
            && let Some(variant) = product.variants.get(self.written_variants)
        {
            self.written_variants += 1;
            let mut images = offered.image_of(variant).into_iter().chain(&product.images);
            let image = images.find(|url| *verdicts.entry(*url).or_insert_with(|| is_accepted(visit, url)));
            // Google rejects an item without an image.
            let Some((offer, image)) = offered.offer(variant)?.zip(image) else { continue };
            let availability = Availability::of(release.as_ref(), offered.is_in_stock(variant)?);
            let mut attributes = attributes(visit, &offered, variant, offer, &self.description);
            attributes.extend([
                ("image_link", visit.absolute(image)),
                ("availability", availability.in_feed().to_owned()),
            ]);
            attributes
                .extend(availability.date(visit, "%Y-%m-%dT%H:%M%z").map(|date| ("availability_date", date)));
            text.push_str("<item>");
            attributes
                .iter()
                .for_each(|(name, value)| _ = write!(text, "<g:{name}>{}</g:{name}>", Xml(value)));
            text.push_str("</item>\n");
        }
        Ok(())
    }
}

/// Of the formats that the shop stores, Google lacks only AVIF. An image on another host has only its name to go by.
fn is_accepted(visit: &Visit, url: &str) -> bool {
    match image_in(url) {
        Some(Ok(hash)) => {
            visit.app.images.blobs().peek(hash, 64).and_then(|first| ImageType::of(&first))
                != Some(ImageType::Avif)
        }
        _ => !url.split('?').next().unwrap_or_default().to_ascii_lowercase().ends_with(".avif"),
    }
}

fn attributes(
    visit: &Visit,
    offered: &Offered<'_>,
    variant: &Variant,
    offer: Offer,
    description: &str,
) -> Vec<(&'static str, String)> {
    let product = offered.product;
    let sku = variant.sku.as_str();
    let start = |text: &str, chars: usize| text.trim().chars().take(chars).collect::<String>();
    let mut attributes = vec![
        ("id", if sku.chars().count() <= MAX_ID_CHARS { sku.to_owned() } else { variant.id.to_string() }),
        ("title", start(&format!("{} {}", offered.title(), offered.options(variant)), 150)),
        ("description", start(if description.is_empty() { offered.title() } else { description }, 5_000)),
        ("link", variant_url(visit, offered, variant)),
        ("price", offer.compare_at.unwrap_or(offer.price).to_string()),
    ];
    attributes.extend(offer.compare_at.map(|_| ("sale_price", offer.price.to_string())));
    attributes.extend(product.vendor.as_deref().map(|vendor| ("brand", start(vendor, 70))));
    attributes
        .push(gtin(variant).map_or(("identifier_exists", "no".to_owned()), |code| ("gtin", code.to_owned())));
    attributes.extend((product.variants.len() > 1).then(|| ("item_group_id", offered.id.to_string())));
    let options = product.options.iter().zip(&variant.options);
    attributes.extend(options.filter_map(|(name, value)| Some((property(name)?, offered.translate(value)))));
    attributes.extend(
        product.details.is_gift_card.then(|| ("google_product_category", GIFT_CARD_CATEGORY.to_owned())),
    );
    for name in FROM_METADATA {
        let is_new = attributes.iter().all(|(known, _)| *known != name);
        let value = product.details.metadata.0.get(name).filter(|_| is_new);
        attributes.extend(value.map(|value| (name, value.to_string())));
    }
    attributes.extend(variant.details.weight_grams.map(|grams| ("shipping_weight", format!("{grams} g"))));
    if let Some(content) = variant.details.net_content {
        // Google has no millimetres or square centimetres.
        let (base, parts) = content.unit.base();
        let unit = match base {
            Unit::M2 => "sqm",
            Unit::Item => "ct",
            _ => base.as_str(),
        };
        let (quantity, unit_of_quantity) = match content.unit {
            Unit::Mg | Unit::G | Unit::Ml | Unit::Cm => (f64::from(content.quantity), content.unit.as_str()),
            _ => (f64::from(content.quantity) / f64::from(parts), unit),
        };
        attributes.push(("unit_pricing_measure", format!("{quantity} {unit_of_quantity}")));
        attributes.push(("unit_pricing_base_measure", format!("1 {unit}")));
    }
    attributes
}
