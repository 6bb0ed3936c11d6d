//! Adds, swaps and removes items.

use axum::response::Response;
use serde::Serialize;
use serde_json::json;
use shop::bill::Bill;
use shop::catalog::{self, LineField, Product, Sku, Variant};
use shop::ids::{OrderId, ProductId};
use shop::inventory::queries::availability;
use shop::order::{EditOrder, Line, MAX_LINES, Order};
use shop::pricing::public_price;
use shop::{Code, Currency, Money, detail};
use shopnode_api_types::Limit;
use shopnode_api_types::catalog::SearchQuery;
use shopnode_api_types::order::{EditInput, EditPreview, FulfilmentLineInput, LineInput, OrderView};
use shopnode_app::catalog::search::find_products;
use shopnode_app::orders::edit::{edit_order, preview_edit};
use shopnode_gateway::{PathId, Problem};
use storage::{Fault, View};

use super::{confirmed, image, quantity, read_order, review, summary};
use crate::kit::{Form, Page, Screen, done, keyed};
use crate::line_fields::added_values;

/// The most variants in the results of a search, and in the choice of a swap.
const MAX_OFFERS: usize = 40;

/// A variant that can be added. It has only what the storefront shows too.
#[derive(Serialize)]
pub struct Offer {
    pub sku: Sku,
    title: String,
    options: String,
    image: Option<String>,
    price: Money,
    is_orderable: bool,
    line_fields: Vec<LineField>,
}

pub async fn show(page: Page, PathId(id): PathId<OrderId>) -> Result<Screen, Problem> {
    screen(&page, id, None).await
}

pub async fn save(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Result<Response, Problem> {
    let order = read_order(&page, id).await?;
    let Some(total) = confirmed(&form, &order) else {
        return Ok(review(&form, screen(&page, id, Some(&form)).await));
    };
    let saved = async {
        let input = EditInput { expected_total: Some(total), ..input(&form, &order)? };
        edit_order(&form.call, id, input, form.fingerprint).await?;
        Ok(done(format!("/console/orders/{id}"), "edited"))
    };
    Ok(form.submit(saved, screen(&page, id, Some(&form))).await)
}

async fn screen(page: &Page, id: OrderId, form: Option<&Form>) -> Result<Screen, Problem> {
    let order = read_order(page, id).await?;
    let obstacle = EditOrder::check(id, &order).err().map(|refused| match refused.code {
        Code::PaymentInProgress => detail!("a payment is in progress: wait until it has finished").into(),
        _ => keyed(&refused.detail),
    });
    let words = form.map_or("", |form| form.text("_find")).to_owned();
    let products = search(page, &words).await;
    let content = json!({
        "order": OrderView::with_balance(id, &order),
        "bill": Bill::of_order(&order),
        "obstacle": obstacle,
        "words": words,
        "search_failure": products.as_ref().err().map(Problem::detail).map(keyed),
        "confirmed": form.and_then(|form| confirmed(form, &order)),
    });
    let planned = preview(page, id, &order, form).await;
    let reader = page.clone();
    let chosen = form.map(chosen).unwrap_or_default();
    let catalogue = page.call.app.read_local(move |view| {
        let shelf = Shelf { page: &reader, view, currency: order.currency };
        let mut lines = Vec::new();
        for (position, line) in order.lines.iter().enumerate().filter(|(_, line)| line.outstanding() > 0) {
            let image = image(&reader, view, line)?;
            let swaps = shelf.swaps(line)?;
            lines.push(
                json!({"position": position, "units": line.outstanding(), "image": image, "swaps": swaps}),
            );
        }
        let added = chosen.iter().map(|sku| shelf.of_sku(sku)).collect::<Result<Vec<_>, _>>()?;
        let mut found = shelf.found(&words, &products.unwrap_or_default())?;
        found.retain(|offer| !chosen.contains(&offer.sku));
        Ok(json!({"lines": lines, "added": Vec::from_iter(added.into_iter().flatten()), "found": found}))
    });
    let catalogue = catalogue.await?.value;
    Ok(page.show("order_changes/items.html", content).and(catalogue).and(summary(planned)))
}

pub async fn search(page: &Page, words: &str) -> Result<Vec<ProductId>, Problem> {
    if words.is_empty() {
        return Ok(Vec::new());
    }
    let q = Some(words.chars().take(100).collect());
    let query = SearchQuery { q, limit: Limit::new(6), ..SearchQuery::default() };
    Ok(find_products(&page.call, query).await?.value.products)
}

async fn preview(
    page: &Page,
    id: OrderId,
    order: &Order,
    form: Option<&Form>,
) -> Result<Option<EditPreview>, Problem> {
    match form.map(|form| input(form, order)).transpose()?.filter(|input| *input != EditInput::default()) {
        Some(input) => Ok(Some(preview_edit(&page.call, id, input).await?.value)),
        None => Ok(None),
    }
}

/// Returns the SKUs that were taken from search results, with that of the button that was just pressed.
pub fn chosen(form: &Form) -> Vec<Sku> {
    let is_kept = |sku: &&str| form.action().strip_prefix("more:without:") != Some(*sku);
    let earlier = form.all("_added").filter(is_kept);
    let pressed =
        form.action().strip_prefix("more:with:").filter(|sku| form.all("_added").all(|known| known != *sku));
    earlier.chain(pressed).filter_map(|sku| sku.parse().ok()).take(MAX_LINES).collect()
}

fn input(form: &Form, order: &Order) -> Result<EditInput, Problem> {
    let changes = form.changes()?;
    let mut input = EditInput::default();
    let changed = |name: &str| changes.iter().find(|change| change.name == name).map(|change| &change.after);
    let units = |name: String, first: u32| changed(&name).map_or(Ok(first), |units| quantity(&name, units));
    for (position, line) in (0..=u16::MAX).zip(&order.lines) {
        let had = line.outstanding();
        let wanted = units(format!("units/={position}"), line.outstanding())?;
        let swap = changed(&format!("swap/={position}")).and_then(|sku| sku.as_str()?.parse::<Sku>().ok());
        // With a swap, the quantity counts the new units, and each replaces an old one.
        let is_swap = swap.is_some() && wanted > 0;
        let kept = if is_swap { had.saturating_sub(wanted) } else { had.min(wanted) };
        let added = if is_swap { wanted } else { wanted - kept };
        if had > kept {
            input.remove.push(FulfilmentLineInput { line: position, quantity: had - kept });
        }
        if added > 0 {
            let own = form.call.app.read_now(|view| Ok(line.current_sku(view)?))?.value;
            input.add.push(LineInput {
                sku: swap.unwrap_or(own),
                quantity: added,
                recipient: None,
                fields: order.line_values(position),
            });
        }
    }
    let document = form.json()?;
    for sku in chosen(form) {
        let quantity = units(format!("new/={}", sku.as_str().replace('~', "~0").replace('/', "~1")), 1)?;
        if quantity > 0 {
            let fields = added_values(&document, &sku)?;
            input.add.push(LineInput { sku, quantity, recipient: None, fields });
        }
    }
    Ok(input)
}

/// Reads what is for sale in an order's currency.
pub struct Shelf<'a, 'v> {
    pub page: &'a Page,
    pub view: &'a View<'v>,
    pub currency: Currency,
}

impl Shelf<'_, '_> {
    fn offer(&self, id: ProductId, product: &Product, variant: &Variant) -> Result<Option<Offer>, Fault> {
        let record = product.sku_record(id, variant);
        let price = public_price(&record, self.currency, self.page.call.app.health.shop_time());
        Ok(price.zip(availability(self.view, &variant.sku)?).map(|(price, stock)| Offer {
            sku: variant.sku.clone(),
            title: record.title,
            options: record.options,
            image: product.images.first().cloned(),
            price: Money::new(price, self.currency),
            is_orderable: stock.orderable,
            line_fields: product.details.line_fields.clone(),
        }))
    }

    fn of_product(&self, id: ProductId, is_wanted: impl Fn(&Variant) -> bool) -> Result<Vec<Offer>, Fault> {
        let Some(product) = catalog::indexed_product(self.view, id)? else { return Ok(Vec::new()) };
        let variants = product.variants.iter().filter(|variant| is_wanted(variant)).take(MAX_OFFERS);
        variants.filter_map(|variant| self.offer(id, &product, variant).transpose()).collect()
    }

    pub fn of_sku(&self, sku: &Sku) -> Result<Option<Offer>, Fault> {
        let Some(record) = catalog::sku(self.view, sku)? else { return Ok(None) };
        let Some(product) = catalog::indexed_product(self.view, record.product)? else { return Ok(None) };
        let Some(variant) = product.variant(sku) else { return Ok(None) };
        self.offer(record.product, &product, variant)
    }

    pub fn swaps(&self, line: &Line) -> Result<Vec<Offer>, Fault> {
        self.of_product(line.product, |variant| variant.id != line.variant)
    }

    /// Returns the variant whose SKU was typed, or else the variants of these products.
    pub fn found(&self, words: &str, products: &[ProductId]) -> Result<Vec<Offer>, Fault> {
        if let Ok(typed) = words.parse::<Sku>()
            && let Some(sku) = shop::input::sku(self.view, &typed)?
        {
            return Ok(Vec::from_iter(self.of_sku(&sku)?));
        }
        let mut offers = Vec::new();
        for id in products {
            offers.extend(self.of_product(*id, |_| true)?);
        }
        offers.truncate(MAX_OFFERS);
        Ok(offers)
    }
}
