//! One search across everything that staff look for. Each type needs the scope of its own list.

use std::collections::BTreeSet;

use shop::catalog::{self, Product, Sku};
use shop::derived::{Derived, DerivedCache};
use shop::ids::{CustomerId, InvoiceId, OrderId, ProductId};
use shop::order::{self, Order};
use shop::pricing::promotion::{Promotion, Promotions, by_code};
use shop::private::Private;
use shop::storefront::Pages;
use shop::user::{self, Customer, Scope, Scopes};
use shop::{Code, input};
use shopnode_api_types::Limit;
use shopnode_api_types::catalog::ProductsQuery;
use shopnode_api_types::find::{FindQuery, Match, MatchType, Matches};
use shopnode_api_types::order::OrdersQuery;
use shopnode_api_types::user::{CustomerView, CustomersQuery};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::words::{fold, spell_out};
use shopnode_sql::{Connection, Error, Lane, lists};
use storage::{Fault, Read, ReadBytes, Span, View};

use crate::names::Nameable;

const MAX_CHARS: usize = 256;

/// What the read model has found.
#[derive(Default)]
struct Indexed {
    orders: Vec<OrderId>,
    customers: Vec<CustomerId>,
    products: Vec<ProductId>,
    has_more: BTreeSet<MatchType>,
}

/// Searches everything that the caller may read. The caller must be staff.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn find(call: &Call, query: FindQuery) -> Result<ReadResult<Matches>, Problem> {
    let text = query.q.reveal().trim().to_owned();
    if !(1..=MAX_CHARS).contains(&text.chars().count()) {
        return Err(Problem::new(Code::InvalidParameter, format!("q: use 1 to {MAX_CHARS} characters")));
    }
    let scopes = call.principal.scopes();
    let limit = query.limit.unwrap_or_default();
    let words = text.clone();
    let indexed = call.try_query(Lane::Quick, move |db| indexed(db, scopes, &words, limit)).await?;
    let app = call.app.clone();
    call.read(move |view| {
        let is_incomplete = indexed.is_none();
        let indexed = indexed.map(|found| found.value).unwrap_or_default();
        let mut found = exact(view, scopes, &text)?;
        found.extend(records(view, &indexed, &text)?);
        found.extend(scanned(view, &app.derived, scopes, &text, limit)?);
        found.sort_by_key(|found| (found.kind, !found.is_exact));

        let mut data = Vec::<Match>::new();
        let mut has_more = indexed.has_more;
        for next in found {
            let others = || data.iter().filter(|other| other.kind == next.kind);
            match (others().any(|other| other.id == next.id), others().count() < limit.get()) {
                (true, _) => {}
                (false, true) => data.push(next),
                (false, false) => _ = has_more.insert(next.kind),
            }
        }
        Ok(Matches { data, has_more: has_more.into_iter().collect(), is_incomplete })
    })
    .await
}

fn indexed(db: &Connection, scopes: Scopes, text: &str, limit: Limit) -> Result<Indexed, Error> {
    let mut found = Indexed::default();
    let q = || Some(Private(text.to_owned()));
    let limit = Some(limit);
    if scopes.allows(Scope::OrdersView) {
        let page = lists::orders(db, &OrdersQuery { q: q(), limit, ..OrdersQuery::default() })?;
        found.has_more.extend(page.next_cursor.map(|_| MatchType::Order));
        found.orders = page.data;
    }
    if scopes.allows(Scope::CustomersRead) {
        let page = lists::customers(db, &CustomersQuery { q: q(), limit, ..CustomersQuery::default() })?;
        found.has_more.extend(page.next_cursor.map(|_| MatchType::Customer));
        found.customers = page.data;
    }
    if scopes.allows(Scope::CatalogRead) {
        let query = ProductsQuery { q: Some(text.to_owned()), limit, ..ProductsQuery::default() };
        let page = lists::products(db, &query)?;
        found.has_more.extend(page.next_cursor.map(|_| MatchType::Product));
        found.products = page.data;
    }
    Ok(found)
}

/// Returns what the state's own indexes find. The read model's first page might not have these.
fn exact(view: &View<'_>, scopes: Scopes, text: &str) -> Result<Vec<Match>, Fault> {
    let mut named = Indexed::default();
    if scopes.allows(Scope::OrdersView) {
        named.orders = OrderId::named(view, text)?;
        for id in InvoiceId::named(view, text)? {
            named.orders.extend(shop::invoice::queries::invoice(view, id)?.map(|invoice| invoice.order));
        }
    }
    if scopes.allows(Scope::CustomersRead) {
        named.customers = CustomerId::named(view, text)?;
    }
    if scopes.allows(Scope::CatalogRead)
        && let Ok(typed) = text.parse::<Sku>()
        && let Some(sku) = input::sku(view, &typed)?
    {
        named.products.extend(catalog::sku(view, &sku)?.map(|record| record.product));
    }
    let mut found = records(view, &named, text)?;
    if scopes.allows(Scope::CatalogWrite) {
        found.extend(by_code(view, &text.to_uppercase())?.map(of_promotion));
    }
    Ok(found.into_iter().map(|found| Match { is_exact: true, ..found }).collect())
}

fn records(view: &View<'_>, ids: &Indexed, text: &str) -> Result<Vec<Match>, Fault> {
    let mut found = Vec::new();
    for id in &ids.orders {
        found.extend(order::queries::get(view, *id)?.map(|order| of_order(*id, &order)));
    }
    for id in &ids.customers {
        found.extend(user::customer(view, *id, None)?.map(|customer| of_customer(*id, &customer)));
    }
    for id in &ids.products {
        found.extend(catalog::indexed_product(view, *id)?.map(|product| of_product(*id, &product, text)));
    }
    Ok(found)
}

/// Returns promotions and pages, which have no index of words. One more of each than the limit tells that there are more.
fn scanned(
    view: &View<'_>,
    cache: &DerivedCache,
    scopes: Scopes,
    text: &str,
    limit: Limit,
) -> Result<Vec<Match>, Fault> {
    let words: Vec<[String; 2]> = text.to_lowercase().split_whitespace().map(forms).collect();
    let matches = |all: &[Searchable]| {
        let wanted = all.iter().filter(|one| one.has(&words)).take(limit.get() + 1);
        Vec::from_iter(wanted.map(|one| one.found.clone()))
    };
    let mut found = Vec::new();
    if scopes.allows(Scope::CatalogWrite) {
        found.extend(matches(&cache.get::<SearchablePromotions>(view)?.0));
    }
    if scopes.allows(Scope::CatalogRead) {
        found.extend(matches(&cache.get::<SearchablePages>(view)?.0));
    }
    Ok(found)
}

/// Returns a text folded, as it is and with its umlauts spelled out.
fn forms(text: &str) -> [String; 2] {
    [fold(text), fold(spell_out(text).as_deref().unwrap_or(text))]
}

/// A record with the [`forms`] of its texts. Decoding and folding take much longer than comparing, so a node keeps these.
struct Searchable {
    found: Match,
    text: String,
}

impl Searchable {
    fn of(found: Match) -> Self {
        let detail = found.detail.as_ref().map_or("", |detail| detail.reveal().as_str());
        let text = forms(&format!("{} {} {detail}", found.id, found.title.reveal())).join(" ");
        Self { found, text }
    }

    fn has(&self, words: &[[String; 2]]) -> bool {
        words.iter().all(|word| word.iter().any(|form| self.text.contains(form.as_str())))
    }
}

struct SearchablePromotions(Vec<Searchable>);

impl Derived for SearchablePromotions {
    type Source = Promotions;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut all = Vec::new();
        for entry in read.scan::<Promotions>(Span::all()) {
            all.push(Searchable::of(of_promotion(entry?.1)));
        }
        Ok(Self(all))
    }
}

struct SearchablePages(Vec<Searchable>);

impl Derived for SearchablePages {
    type Source = Pages;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut all = Vec::new();
        for entry in read.scan::<Pages>(Span::all()) {
            let (slug, page) = entry?;
            all.push(Searchable::of(titled(MatchType::Page, slug, page.content.title, None)));
        }
        Ok(Self(all))
    }
}

fn titled(kind: MatchType, id: impl ToString, title: String, detail: Option<String>) -> Match {
    let id = id.to_string();
    let title = Private(title);
    let detail = detail.map(Private);
    Match { kind, id, title, detail, total: None, image: None, is_exact: false }
}

fn of_promotion(promotion: Promotion) -> Match {
    let title = promotion.title.unwrap_or_else(|| promotion.name.to_string());
    titled(MatchType::Promotion, promotion.name, title, promotion.code)
}

fn of_order(id: OrderId, order: &Order) -> Match {
    let buyer = order.personal.as_ref().map(Private::reveal).map(|personal| {
        let address = personal.shipping_address.as_ref().or(personal.billing_address.as_ref());
        address.map_or(&personal.email, |address| &address.name).clone()
    });
    Match { total: Some(order.total()), ..titled(MatchType::Order, id, format!("#{}", order.number), buyer) }
}

fn of_customer(id: CustomerId, customer: &Customer) -> Match {
    let CustomerView { name, email, phone, .. } = CustomerView::for_staff(id, customer);
    let [name, contact] = [name, email.or(phone)].map(|text| text.map(|text| text.reveal().clone()));
    titled(MatchType::Customer, id, name.or_else(|| contact.clone()).unwrap_or_default(), contact)
}

fn of_product(id: ProductId, product: &Product, text: &str) -> Match {
    let is_exact = product.variants.iter().any(|variant| variant.details.barcode.as_deref() == Some(text));
    let image = product.images.first().cloned();
    Match { is_exact, image, ..titled(MatchType::Product, id, product.title.clone(), product.vendor.clone()) }
}
