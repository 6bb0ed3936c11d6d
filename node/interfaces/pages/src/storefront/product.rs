//! A product's page.

use std::collections::BTreeMap;

use axum::extract::Path;
use axum::response::Response;
use http::{StatusCode, Uri};
use serde::Serialize;
use shop::Money;
use shop::catalog::{OldSlugs, Product, Safety, Sku, Slug, Status, Variant, product, product_by_slug};
use shop::ids::{CartItemId, ProductId, VariantId};
use shop::order::Recipient;
use shopnode_api_types::catalog::{description_html, html_text};
use shopnode_gateway::visit::page_parameters;
use shopnode_gateway::{Call, Problem};
use shopnode_theme::format::encoded;
use shopnode_theme::{Image, MenuLink};
use storage::{Fault, Read, View};

use super::card::Card;
use super::content::{not_found, summary};
use super::downloads::{self, VariantFiles};
use super::fields::{ShownField, ShownFields};
use super::line_fields::FieldInput;
use super::list::ancestors;
use super::offer::{Offer, Offered, Swatch};
use super::quantities::{QuantityField, QuantityRules};
use super::release::Release;
use super::structured;
use super::summary::{Shipping, tax_note};
use super::tags::Report;
use super::visit::{Dependencies, Head, Visit};
use crate::form::Form;
use crate::response::moved;

const TEMPLATE: &str = "pages/product.html";
/// A product with more variants is read on a blocking thread. For others, changing threads would cost too much.
const MAX_INLINE_VARIANTS: usize = 100;

#[derive(Serialize)]
struct ProductPage {
    #[serde(skip)]
    report: Option<Report>,
    head: Head,
    id: ProductId,
    url: String,
    title: String,
    vendor: Option<String>,
    /// HTML.
    description: String,
    collections: Vec<MenuLink>,
    tags: Vec<String>,
    /// The public custom fields by key. The next three have them by their place on the page.
    fields: BTreeMap<Slug, ShownField>,
    attributes: Vec<ShownField>,
    field_sections: Vec<ShownField>,
    videos: Vec<ShownField>,
    images: Vec<Picture>,
    options: Vec<ProductOption>,
    /// The cheapest offer of the variants that match the choice. Null if none has a price in the visitor's currency.
    offer: Option<Offer>,
    is_from: bool,
    is_sold_out: bool,
    /// Present if unpaid orders hold a sold-out variant. A cached page keeps it after they are paid.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    may_be_held: bool,
    /// The id and the options of each variant for which shoppers can ask for a back-in-stock notice, if there are any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sold_out: Vec<(String, String)>,
    /// Present with `sold_out`: the id of the chosen variant, or else empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    sold_out_choice: Option<String>,
    /// The distinct offers of all variants.
    offers: Vec<Offer>,
    variants: Vec<VariantState>,
    tax: Option<&'static str>,
    shipping: Option<Shipping>,
    /// Present if variants have files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    downloads: Vec<VariantFiles>,
    /// Present if files are all that the product delivers.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_download: bool,
    safety: Safety,
    /// Defined only before the release, and for a pre-order.
    #[serde(skip_serializing_if = "Option::is_none")]
    release: Option<Release>,
    related: Vec<Card>,
    /// Only for a gift card: what the shopper has entered.
    #[serde(skip_serializing_if = "Option::is_none")]
    recipient: Option<Recipient>,
    /// What the shopper can fill in. Absent if there is nothing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    line_fields: Vec<FieldInput>,
    /// Present if the form replaces this item of the cart.
    #[serde(skip_serializing_if = "Option::is_none")]
    cart_item: Option<CartItemId>,
    /// The quantity in the form.
    quantity: u32,
    /// Present if a rule restricts the quantity of any variant.
    #[serde(skip_serializing_if = "Option::is_none")]
    quantity_rules: Option<QuantityRules>,
    /// Why the product was not added to the cart: the name of a text in `[problem]`.
    problem: Option<&'static str>,
}

#[derive(Serialize)]
struct Picture {
    image: Image,
    /// Whether the image shows only some variants.
    is_specific: bool,
    is_hidden: bool,
    /// Whether it is the first that is not hidden.
    is_first: bool,
}

#[derive(Serialize)]
struct ProductOption {
    /// The name of the form's field.
    field: String,
    name: String,
    /// The label of the chosen value.
    chosen: Option<String>,
    values: Vec<OptionValue>,
}

#[derive(Serialize)]
struct OptionValue {
    value: String,
    label: String,
    swatch: Option<Swatch>,
    is_chosen: bool,
    /// Whether no variant with this value and the other chosen ones is in stock.
    is_sold_out: bool,
    /// The price of all variants with this value, if the product has several prices.
    price: Option<Money>,
}

/// A variant for the page's script. It refers to values, offers and images by their positions.
#[derive(Serialize)]
pub struct VariantState {
    id: VariantId,
    sku: Sku,
    values: Vec<usize>,
    offer: Option<usize>,
    pub in_stock: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quantity_field: Option<QuantityField>,
    images: Vec<usize>,
}

pub async fn show(visit: Visit, call: Call, Path(slug): Path<String>, uri: Uri) -> Result<Response, Problem> {
    let Ok(wanted) = slug.to_lowercase().parse::<Slug>() else { return not_found(&visit).await };
    let query = uri.query().unwrap_or_default().to_owned();
    let reader = visit.clone();
    let choice = Form::of(page_parameters(&uri));
    let describe = move |view: &View<'_>, found: Option<(ProductId, Product)>| {
        let Some((id, product)) = found else { return Ok(None) };
        let offered = Offered::new(&reader, view, id, &product);
        if product.slug.as_str() != slug {
            return Ok(Some(Err(offered.url())));
        }
        Ok(Some(Ok(ProductPage::read(&reader, view, &offered, &choice)?)))
    };
    let small = call.read_records(|view| {
        let found = find(view, &wanted)?;
        let is_small =
            found.as_ref().is_none_or(|(_, product)| product.variants.len() <= MAX_INLINE_VARIANTS);
        is_small.then(|| describe(view, found)).transpose()
    });
    let found = match small.await?.value {
        Some(found) => found,
        None => call.read(move |view| describe(view, find(view, &wanted)?)).await?.value,
    };
    match found {
        Some(Ok((page, shows))) => visit.reporting(|| page.report.clone()).public(TEMPLATE, &page, shows),
        Some(Err(url)) if query.is_empty() => Ok(moved(&url)),
        Some(Err(url)) => Ok(moved(&format!("{url}?{query}"))),
        None => not_found(&visit).await,
    }
}

/// Shopify's themes link to products below their collection.
pub async fn in_collection(visit: Visit, Path((_, slug)): Path<(String, String)>) -> Response {
    moved(&format!("{}/products/{}", visit.frame.root, encoded(&slug)))
}

/// Shows the page again with the shopper's choice, and with the reason why it was not added to the cart.
pub async fn refused(
    visit: &Visit,
    call: &Call,
    id: ProductId,
    choice: Form,
    problem: &'static str,
) -> Result<Response, Problem> {
    filled(visit, call, id, choice, Some(problem)).await
}

/// Shows the page with the shopper's input.
pub async fn filled(
    visit: &Visit,
    call: &Call,
    id: ProductId,
    choice: Form,
    problem: Option<&'static str>,
) -> Result<Response, Problem> {
    let reader = visit.clone();
    let typed = recipient(&choice);
    let found = call.read(move |view| {
        let Some(product) = published(view, id)? else { return Ok(None) };
        let offered = Offered::new(&reader, view, id, &product);
        let (page, _) = ProductPage::read(&reader, view, &offered, &choice)?;
        Ok(Some(ProductPage {
            line_fields: FieldInput::of_product(&reader, &offered, Some(&choice)),
            cart_item: choice.text("item").parse().ok(),
            ..page
        }))
    });
    let Some(page) = found.await?.value else { return not_found(visit).await };
    visit.personal(
        if problem.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK },
        TEMPLATE,
        &ProductPage { problem, recipient: page.recipient.is_some().then_some(typed), ..page },
    )
}

/// Returns who is to get a gift card, as the form has it.
pub fn recipient(form: &Form) -> Recipient {
    let [name, email, message] = ["recipient_name", "recipient_email", "recipient_message"]
        .map(|field| form.optional(field).map(str::to_owned));
    Recipient { name, email, message }
}

pub fn published(view: &View<'_>, id: ProductId) -> Result<Option<Product>, Fault> {
    Ok(product(view, id)?.filter(|product| product.status == Status::Published))
}

fn find(view: &View<'_>, slug: &Slug) -> Result<Option<(ProductId, Product)>, Fault> {
    let mut found = product_by_slug(view, slug)?;
    if found.is_none()
        && let Some(id) = view.get::<OldSlugs>(slug)?
    {
        found = product(view, id)?.map(|product| (id, product));
    }
    Ok(found.filter(|(_, product)| product.status == Status::Published))
}

/// Returns the variant that a form or a query names, by its id or by all its values.
pub fn chosen_variant<'a>(product: &'a Product, choice: &Form) -> Option<&'a Variant> {
    let id = choice.text("variant").parse::<VariantId>().ok();
    let has_values = |variant: &Variant| {
        variant.options.iter().enumerate().all(|(at, value)| choice.exact(&field(at)) == value)
    };
    let is_only = product.variants.len() == 1;
    product.variants.iter().find(|variant| is_only || Some(variant.id) == id || has_values(variant))
}

pub fn field(option: usize) -> String {
    format!("option{}", option + 1)
}

impl ProductPage {
    fn read(
        visit: &Visit,
        view: &View<'_>,
        offered: &Offered<'_>,
        choice: &Form,
    ) -> Result<(Self, Dependencies), Fault> {
        let product = offered.product;
        let mut shows = Dependencies::default();
        offered.add_to(&mut shows, &product.variants);
        let urls: Vec<&String> = offered.images().collect();
        let table = Variants::read(offered, &urls)?;
        let chosen = table.choose(offered, choice);
        let matching: Vec<&VariantState> = table.matching(&chosen, None).collect();
        let prices = || matching.iter().filter_map(|variant| table.offers.get(variant.offer?));
        let quantity_rules = QuantityRules::of(offered, &table.states, &matching);
        let offer = prices().min_by_key(|offer| offer.price.amount).cloned();
        let mut images = Vec::new();
        for (at, url) in urls.iter().enumerate() {
            let is_specific = product.details.image_variants.contains_key(*url);
            let is_hidden = is_specific && !matching.iter().any(|variant| variant.images.contains(&at));
            images.extend(offered.image(url)?.map(|image| Picture {
                image,
                is_specific,
                is_hidden,
                is_first: false,
            }));
        }
        if images.iter().all(|picture| picture.is_hidden) {
            images.iter_mut().for_each(|picture| picture.is_hidden = false);
        }
        if let Some(first) = images.iter_mut().find(|picture| !picture.is_hidden) {
            first.is_first = true;
        }
        let collections = ancestors(visit, view, product.category.as_ref())?;
        let description = description_html(offered.description());
        let text = html_text(&description);
        let [seo_title, seo_description] = offered.seo();
        let stated = product.variants.iter().zip(&table.states);
        let stated = stated
            .filter_map(|(variant, state)| Some((variant, table.offers.get(state.offer?)?, state.in_stock)));
        let release = Release::read(offered, &mut shows)?;
        let mut data = vec![structured::breadcrumbs(visit, &collections, offered.title())];
        data.extend(structured::product(visit, offered, release.as_ref(), &text, stated.collect()));
        let head = Head {
            title: Some(seo_title.map_or(offered.title(), String::as_str).to_owned()),
            description: seo_description.cloned().or_else(|| summary(&text)),
            is_indexed: true,
            image: images
                .iter()
                .find(|picture| picture.is_first)
                .map(|picture| visit.absolute(&picture.image.url)),
            data,
            ..visit.head(&format!("/products/{}", encoded(product.slug.as_str())))
        };
        let needs_shipping = product.variants.iter().any(|variant| variant.details.needs_shipping);
        let warnings = product.details.safety.warnings.as_deref().map(|text| offered.translate(text));
        let mut may_be_held = false;
        let mut sold_out = Vec::new();
        for (variant, state) in product.variants.iter().zip(&table.states) {
            may_be_held = may_be_held || (!state.in_stock && offered.is_held(variant)?);
            if visit.frame.forms.back_in_stock && !state.in_stock && state.offer.is_some() {
                sold_out.push((variant.id.to_string(), offered.options(variant)));
            }
        }
        let report = offer.as_ref().filter(|_| visit.services.is_some()).and_then(|offer| {
            let shown = matching
                .iter()
                .find(|state| state.offer.and_then(|at| table.offers.get(at)) == Some(offer))?;
            let variant = product.variants.iter().find(|variant| variant.id == shown.id)?;
            Some(Report::of_product(offered, variant, offer.price))
        });
        let downloads = downloads::of_product(offered)?;
        let fields = ShownFields::of_page(offered)?;
        let page = ProductPage {
            report,
            head,
            id: offered.id,
            url: offered.url(),
            title: offered.title().to_owned(),
            vendor: product.vendor.clone(),
            description,
            collections,
            tags: product.tags.clone(),
            fields: fields.by_key,
            attributes: fields.table,
            field_sections: fields.sections,
            videos: fields.videos,
            images,
            options: table.options(offered, &chosen),
            is_from: offer
                .as_ref()
                .is_some_and(|cheapest| prices().any(|other| other.price != cheapest.price)),
            offer,
            is_sold_out: !matching.iter().any(|variant| variant.in_stock),
            may_be_held,
            sold_out_choice: sold_out.first().map(|_| match matching[..] {
                [only] => only.id.to_string(),
                _ => String::new(),
            }),
            sold_out,
            tax: tax_note(visit, visit.frame.currency).filter(|_| !product.details.is_gift_card),
            shipping: Shipping::standard(visit)
                .filter(|_| needs_shipping && !visit.hides_prices())
                .map(|shipping| if release.is_some() { shipping.without_days() } else { shipping }),
            release,

            is_download: !needs_shipping && !downloads.is_empty(),
            downloads,
            safety: Safety { warnings, ..product.details.safety.clone() },
            related: Card::row(visit, view, product.category.as_ref(), Some(offered.id), &mut shows)?,
            recipient: product.details.is_gift_card.then(Recipient::default),
            line_fields: FieldInput::of_product(visit, offered, None),
            cart_item: None,
            quantity: choice
                .text("quantity")
                .parse()
                .unwrap_or(1)
                .max(quantity_rules.as_ref().map_or(0, QuantityRules::min)),
            quantity_rules,
            problem: None,
            offers: table.offers,
            variants: table.states,
        };
        Ok((page, shows))
    }
}

/// The variants of a product, by the positions of their values.
struct Variants<'a> {
    /// The distinct values of each option.
    values: Vec<Vec<&'a str>>,
    offers: Vec<Offer>,
    states: Vec<VariantState>,
}

impl<'a> Variants<'a> {
    fn read(offered: &Offered<'a>, images: &[&String]) -> Result<Self, Fault> {
        let product = offered.product;
        let mut images_of = BTreeMap::<&Sku, Vec<usize>>::new();
        for (at, url) in images.iter().enumerate() {
            let skus = product.details.image_variants.get(*url).into_iter().flatten();
            skus.for_each(|sku| images_of.entry(sku).or_default().push(at));
        }
        let options = if offered.has_options() { product.options.len() } else { 0 };
        let mut table = Self { values: vec![Vec::new(); options], offers: Vec::new(), states: Vec::new() };
        for variant in &product.variants {
            let values = table
                .values
                .iter_mut()
                .zip(&variant.options)
                .map(|(known, value)| position(known, value.as_str()));
            let state = VariantState {
                id: variant.id,
                sku: variant.sku.clone(),
                values: values.collect(),
                offer: offered.offer(variant)?.map(|offer| position(&mut table.offers, offer)),
                in_stock: offered.is_in_stock(variant)?,
                quantity_field: QuantityField::of_variant(offered, variant),
                images: images_of.remove(&variant.sku).unwrap_or_default(),
            };
            table.states.push(state);
        }
        Ok(table)
    }

    /// Returns the chosen value of each option. A colour is chosen in advance, because the first image shows one. A size is
    /// not, because shoppers would order the wrong one.
    fn choose(&self, offered: &Offered<'_>, choice: &Form) -> Vec<Option<usize>> {
        let named = chosen_variant(offered.product, choice).map(|variant| variant.id);
        if let Some(state) = self.states.iter().find(|state| Some(state.id) == named) {
            return state.values.iter().copied().map(Some).collect();
        }
        let first = self.states.iter().find(|state| state.in_stock).or(self.states.first());
        let choose = |(at, values): (usize, &Vec<&str>)| {
            let is_preset = values.len() == 1 || values.iter().all(|value| offered.swatch(value).is_some());
            let preset = first.and_then(|state| state.values.get(at).copied()).filter(|_| is_preset);
            values.iter().position(|value| *value == choice.exact(&field(at))).or(preset)
        };
        self.values.iter().enumerate().map(choose).collect()
    }

    /// Returns the variants that have the chosen values, whatever they have for the option `except`.
    fn matching(
        &self,
        chosen: &[Option<usize>],
        except: Option<usize>,
    ) -> impl Iterator<Item = &VariantState> {
        self.states.iter().filter(move |state| {
            let mut pairs = state.values.iter().zip(chosen).enumerate();
            pairs.all(|(at, (value, chosen))| {
                Some(at) == except || chosen.is_none_or(|chosen| chosen == *value)
            })
        })
    }

    fn options(&self, offered: &Offered<'_>, chosen: &[Option<usize>]) -> Vec<ProductOption> {
        let price = |state: &VariantState| Some(self.offers.get(state.offer?)?.price);
        let has_prices = self.offers.iter().any(|offer| offer.price != self.offers[0].price);
        let option = |(at, (name, values)): (usize, (&String, &Vec<&str>))| {
            let mut in_stock = vec![false; values.len()];
            self.matching(chosen, Some(at)).for_each(|state| in_stock[state.values[at]] |= state.in_stock);
            let mut prices = vec![Vec::new(); values.len()];
            self.states.iter().for_each(|state| _ = position(&mut prices[state.values[at]], price(state)));
            let value = |(position, value): (usize, &&str)| OptionValue {
                value: (*value).to_owned(),
                label: offered.translate(value),
                swatch: offered.swatch(value),
                is_chosen: chosen[at] == Some(position),
                is_sold_out: !in_stock[position],
                price: prices[position]
                    .first()
                    .copied()
                    .flatten()
                    .filter(|_| has_prices && prices[position].len() == 1),
            };
            let values: Vec<_> = values.iter().enumerate().map(value).collect();
            let chosen = values.iter().find(|value| value.is_chosen).map(|value| value.label.clone());
            ProductOption { field: field(at), name: offered.translate(name), chosen, values }
        };
        offered.product.options.iter().zip(&self.values).enumerate().map(option).collect()
    }
}

/// Returns the position of an item, which is added if it is new.
fn position<T: PartialEq>(known: &mut Vec<T>, item: T) -> usize {
    known.iter().position(|other| *other == item).unwrap_or_else(|| {
        known.push(item);
        known.len() - 1
    })
}
