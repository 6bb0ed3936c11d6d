//! The form of a draft. Adding a product or choosing a customer saves it, so the page keeps no state of its own.

use std::collections::BTreeSet;

use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use shop::catalog::Sku;
use shop::ids::{CustomerId, DraftId, OrderId};
use shop::order::DraftLine;
use shop::storefront::storefront;
use shop::user::{BuyerDetails, Scope, is_same_email, normalize_email};
use shop::{Code, Private, detail};
use shopnode_api_types::order::DraftInput;
use shopnode_api_types::pricing::QuoteView;
use shopnode_api_types::user::{CustomerView, CustomersQuery};
use shopnode_api_types::{Limit, from_value};
use shopnode_app::customer::buyers::find_customer;
use shopnode_app::drafts::{authorize, find_draft, quote_draft, save_draft};
use shopnode_app::lists::list_customers;
use shopnode_app::orders::order_not_found;
use shopnode_gateway::{PathId, Problem};
use shopnode_theme::format::encoded;

use super::{LIST, items, placed_as};
use crate::kit::{Form, Page, Screen, done, keyed};

const MAX_CUSTOMERS: u16 = 5;
const SEARCHES: [&str; 2] = ["_product", "_customer"];

pub async fn blank(page: Page) -> Result<Screen, Problem> {
    screen(&page, None, None).await
}

pub async fn show(page: Page, PathId(id): PathId<DraftId>) -> Result<Response, Problem> {
    match placed_as(&page, id).await? {
        Some(order) => Ok(order),
        None => Ok(screen(&page, Some(id), None).await?.into_response()),
    }
}

pub async fn create(page: Page, form: Form) -> Response {
    submit(&page, None, &form).await
}

pub async fn update(page: Page, PathId(id): PathId<DraftId>, form: Form) -> Response {
    submit(&page, Some(id), &form).await
}

async fn submit(page: &Page, id: Option<DraftId>, form: &Form) -> Response {
    // Enter in a search field presses Save. It takes the only match, or else shows the matches.
    let mut action = form.action().to_owned();
    if action.is_empty() && !searches(form).is_empty() && !removes_something(form) {
        let has_edits =
            !form.changes().is_ok_and(|all| all.iter().all(|change| SEARCHES.contains(&change.name)));
        action = only_match(page, id, form).await.ok().flatten().unwrap_or_default();
        if action.is_empty() && !has_edits {
            let shown = screen(page, id, Some(form)).await;
            return shown.map(|screen| screen.with_form(form, None)).into_response();
        }
    }
    form.submit(save(page, id, form, &action), screen(page, id, Some(form))).await
}

/// Returns the words in the search fields, as a query.
fn searches(form: &Form) -> String {
    let filled = SEARCHES.iter().filter(|name| !form.text(name).is_empty());
    filled.map(|name| format!("&{name}={}", encoded(form.text(name)))).collect::<Vec<_>>().concat()
}

fn removes_something(form: &Form) -> bool {
    form.changes().is_ok_and(|changes| changes.iter().any(|change| form.text(change.name) == "remove"))
}

/// Returns the action that chooses the only product or customer that a search field finds.
async fn only_match(page: &Page, id: Option<DraftId>, form: &Form) -> Result<Option<String>, Problem> {
    let currency = stored(page, id).await?.0.currency;
    if let [item] = &items::find(page, form.text("_product"), currency).await?[..] {
        return Ok(Some(format!("add:{}", item.sku)));
    }
    Ok(match &customers(page, form.text("_customer")).await?[..] {
        [customer] => Some(format!("customer:{}", customer.id)),
        _ => None,
    })
}

async fn save(page: &Page, id: Option<DraftId>, form: &Form, action: &str) -> Result<String, Problem> {
    let (before, _) = stored(page, id).await?;
    let mut draft = typed(form, &before)?;
    let damaged = || Problem::new(Code::MalformedBody, "the form is damaged: load its page again");
    match action.split_once(':') {
        Some(("add", sku)) => add(&mut draft, sku.parse().map_err(|_| damaged())?),
        Some(("customer", id)) => {
            let customer = read_customer(page, id.parse().map_err(|_| damaged())?).await?;
            if names_another(&before, &customer) {
                forget_buyer(&mut draft);
            }
            address_to(&mut draft, customer);
        }
        _ if action == "pay" && draft.lines.is_empty() => {
            return Err(Problem::at(
                Code::InvalidValue,
                "/_product",
                detail!("add a product or a custom item first"),
            ));
        }
        _ if action == "pay" && draft.email.is_none() => {
            return Err(Problem::at(
                Code::InvalidValue,
                "/email",
                detail!("an order needs an email address"),
            ));
        }
        _ => {}
    }
    let path = format!("{LIST}/{}", save_draft(&form.call, id, draft, form.fingerprint).await?.1.id);
    Ok(match action {
        "pay" => format!("{path}/payment"),
        "" => done(path, "saved") + &searches(form),
        _ => done(path, "saved"),
    })
}

/// Returns the draft with the form's changes.
fn typed(form: &Form, stored: &DraftInput) -> Result<DraftInput, Problem> {
    let mut draft = form.changed(stored)?;
    for name in ["shipping_address", "billing_address"] {
        let Some(address) = draft.get_mut(name).and_then(Value::as_object_mut) else { continue };
        // The form leaves out a preselected country, and empty fields.
        for field in ["name", "line1", "city", "country"] {
            address.entry(field).or_insert_with(|| form.text(&format!("{name}/{field}")).into());
        }
    }
    Ok(from_value(draft)?)
}

fn add(draft: &mut DraftInput, sku: Sku) {
    match draft
        .lines
        .iter_mut()
        .find(|line| line.sku.as_ref() == Some(&sku) && line.fields.0.values().all(|value| value.is_empty()))
    {
        Some(line) => line.quantity = line.quantity.saturating_add(1),
        None => draft.lines.push(DraftLine {
            sku: Some(sku),
            quantity: 1,
            unit_price: None,
            title: None,
            needs_shipping: None,
            recipient: None,
            fields: Default::default(),
            tax_category: None,
        }),
    }
}

async fn read_customer(page: &Page, id: CustomerId) -> Result<CustomerView, Problem> {
    page.call.require(Scope::CustomersRead)?;
    Ok(find_customer(&page.call, id).await?.value)
}

/// Returns whether a draft is for somebody else: by its account, or else its email address, or else its phone number.
fn names_another(draft: &DraftInput, customer: &CustomerView) -> bool {
    match (draft.customer_id, &draft.email) {
        (Some(id), _) => id != customer.id,
        (None, Some(email)) => {
            customer.email.as_ref().is_none_or(|own| !is_same_email(own.reveal(), email.reveal()))
        }
        (None, None) => draft.phone.is_some() && draft.phone != customer.phone,
    }
}

/// Removes what [`address_to`] would keep of an earlier buyer.
fn forget_buyer(draft: &mut DraftInput) {
    draft.phone = None;
    draft.shipping_address = None;
    draft.billing_address = None;
    draft.details.0.purchase_order = None;
}

/// Makes the draft a customer's. An address that it already has stays.
fn address_to(draft: &mut DraftInput, customer: CustomerView) {
    let CustomerView { id, email, phone, addresses, details, .. } = customer;
    draft.customer_id = Some(id);
    draft.email = email;
    draft.phone = phone.or(draft.phone.take());
    if draft.shipping_address.is_none() {
        draft.shipping_address = addresses.into_inner().into_iter().next().map(Private);
    }
    copy_details(draft, details.into_inner());
}

/// Copies what belongs to the buyer, and not to one of their orders.
fn copy_details(draft: &mut DraftInput, BuyerDetails { company, vat_id, language, .. }: BuyerDetails) {
    draft.details = Private(BuyerDetails { company, vat_id, language, ..draft.details.reveal().clone() });
}

/// Returns a draft with its revision. A new one is for the `customer` of the query, or for the buyer of its `order`.
async fn stored(page: &Page, id: Option<DraftId>) -> Result<(DraftInput, Option<u64>), Problem> {
    if let Some(id) = id {
        let draft = find_draft(&page.call, id).await?.value;
        return Ok((draft.content, Some(draft.revision)));
    }
    authorize(&page.call)?;
    let currency = page.parameter("currency").unwrap_or(page.settings.currency.as_str());
    let mut draft: DraftInput = from_value(json!({"currency": currency}))?;
    let unknown = |name: &str| Problem::new(Code::NotFound, format!("there is no such {name}"));
    if let Some(id) = page.parameter("customer") {
        let customer = read_customer(page, id.parse().map_err(|_| unknown("customer"))?).await?;
        address_to(&mut draft, customer);
    } else if let Some(id) = page.parameter("order").filter(|_| page.may(Scope::OrdersView)) {
        let id: OrderId = id.parse().map_err(|_| unknown("order"))?;
        let order =
            page.call.read_records(|view| shop::order::queries::get(view, id)?.ok_or_else(order_not_found));
        if let Some(Private(buyer)) = order.await?.value.personal {
            draft.email = Some(Private(buyer.email));
            draft.phone = buyer.phone.map(Private);
            draft.shipping_address = buyer.shipping_address.map(Private);
            draft.billing_address = buyer.billing_address.map(Private);
            copy_details(&mut draft, buyer.details);
        }
    }
    Ok((draft, None))
}

async fn customers(page: &Page, words: &str) -> Result<Vec<CustomerView>, Problem> {
    if words.is_empty() || !page.may(Scope::CustomersRead) {
        return Ok(Vec::new());
    }
    let q = Some(Private(words.to_owned()));
    let query = CustomersQuery { q, limit: Limit::new(MAX_CUSTOMERS), ..CustomersQuery::default() };
    Ok(list_customers(&page.call, query).await?.value.data)
}

/// Shows a draft. Its prices, and the matches of its search fields, follow what `form` has.
pub async fn screen(page: &Page, id: Option<DraftId>, form: Option<&Form>) -> Result<Screen, Problem> {
    let (draft, revision) = stored(page, id).await?;
    let current =
        form.filter(|form| !removes_something(form)).map_or(Ok(draft.clone()), |form| typed(form, &draft));
    let prices = match current {
        Ok(current) if current.lines.is_empty() => Ok(Value::Null),
        Ok(current) => prices(page, current).await,
        Err(problem) => Err(problem),
    };
    let words = |name| form.map_or(page.parameter(name).unwrap_or_default(), |form| form.text(name));
    let products = items::find(page, words("_product"), draft.currency).await;
    let customers = customers(page, words("_customer")).await;
    let customer = match draft.customer_id.filter(|_| page.may(Scope::CustomersRead)) {
        Some(id) => Some(find_customer(&page.call, id).await?.value),
        None => None,
    };
    let shop = page.call.app.read_now(|view| Ok(storefront(view)?.settings))?.value;
    let items = items::of_lines(page, &draft.lines, draft.currency).await?;
    let content = json!({
        "id": id, "draft": draft, "revision": revision, "items": items, "customer": customer,
        "unpriced": prices.as_ref().err().map(reasons), "prices": prices.as_ref().ok(),
        "products": matches(products), "customers": matches(customers),
        "tax_categories": tax_categories(page)?, "checkout_fields": page.settings.checkout_fields,
        "currencies": shop.currencies, "home": shop.identity.address.map(|address| address.country),
    });
    Ok(page.show("drafts/draft.html", content))
}

/// Returns the shop's own categories, to those who may see its tax table.
fn tax_categories(page: &Page) -> Result<BTreeSet<String>, Problem> {
    let app = &page.call.app;
    let rules = app.read_now(|view| Ok(app.rules.get(view)?))?.value;
    let rates = rules.tax.iter().filter(|_| page.may(Scope::SettingsWrite)).flat_map(|table| &table.rates);
    Ok(rates.filter_map(|rate| rate.category.as_ref()).map(ToString::to_string).collect())
}

async fn prices(page: &Page, mut draft: DraftInput) -> Result<Value, Problem> {
    // The total stays while these are half typed.
    draft.email = draft.email.filter(|email| normalize_email(email.reveal()).is_ok());
    draft.phone = None;
    let quote = quote_draft(&page.call, draft.clone()).await?.value;
    // With an own price of shipping, a quote has only the chosen method.
    let methods = match draft.shipping_price {
        Some(_) => {
            quote_draft(&page.call, DraftInput { shipping_price: None, ..draft })
                .await?
                .value
                .shipping_options
        }
        None => quote.shipping_options.clone(),
    };
    Ok(json!({"quote": quote, "bill": quote.bill(), "obstacles": obstacles(&quote), "methods": methods}))
}

/// A search that fails must not cost the form its input.
fn matches(found: Result<impl serde::Serialize, Problem>) -> Value {
    found.map_or_else(|problem| json!({"wrong": keyed(problem.detail())}), |found| json!({"found": found}))
}

/// Returns why a draft has no price.
pub fn reasons(problem: &Problem) -> Vec<Value> {
    match problem.errors() {
        [] => vec![keyed(problem.detail())],
        errors => errors
            .iter()
            .map(|error| match error.pointer.contains("_address/") {
                true => detail!("the address is incomplete or has a mistake").into(),
                false => keyed(&error.detail),
            })
            .collect(),
    }
}

/// Returns why a draft with a price cannot become an order.
pub fn obstacles(quote: &QuoteView) -> Vec<Value> {
    quote.obstacles.iter().map(|obstacle| keyed(&obstacle.detail)).collect()
}
