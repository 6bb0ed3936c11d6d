//! The visitor's cart. A cookie has its id and its token, so every node finds it.

use axum::response::Response;
use http::header::{HeaderValue, SET_COOKIE};
use http::{StatusCode, Uri};
use serde::Serialize;
use shop::cart::Cart;
use shop::cart::unpaid::without_holds;
use shop::catalog::{self, Filled, LineFieldValues};
use shop::ids::{CartId, CartItemId, ProductId};
use shop::order::{MAX_QUANTITY, Status};
use shop::{Code, Currency, Private};
use shopnode_api_types::cart::{CartInput, CartStatus, CartView, ItemPatch, ItemProblemCode};
use shopnode_api_types::order::LineInput;
use shopnode_api_types::pricing::{CartQuery, QuoteView};
use shopnode_app::browser_carts::{BrowserCart, put_cart};
use shopnode_app::carts::{ChangedCart, add_to_cart, remove_item, update_item};
use shopnode_auth::CART_TOKEN;
use shopnode_gateway::cookies::{self, cookie, set_cookie, set_readable_cookie};
use shopnode_gateway::{Call, Problem};
use storage::View;

use super::bill::BillView;
use super::card::Card;
use super::cart_edit::take_replaced;
use super::cart_links::with_linked_codes;
use super::checkout::estimate::Estimate;
use super::content::not_found;
use super::free_shipping::FreeShipping;
use super::line_fields;
use super::offer::Offered;
use super::order::has_failed_payment;
use super::product::{self, chosen_variant};
use super::quantities::{self, ADJUSTED};
use super::structured::variant_path;
use super::summary::{Line, tax_note};
use super::tags::Report;
use super::visit::{Dependencies, Head, Visit, YEAR_S};
use crate::form::{Form, parameter};
use crate::response::{local_path, see_other};
use crate::waiting_room::{Admitted, admit};

pub const DAY_S: u64 = 24 * 3_600;

/// A cart, and the call that may use it.
pub struct OwnCart {
    pub call: Call,
    /// It is read without a quote: most requests need none, and the checkout makes its own.
    pub view: CartView,
    pub stored: BrowserCart,
    /// The codes that are kept with the cart, and those of a link.
    pub codes: Vec<String>,
}

impl OwnCart {
    /// Returns the visitor's cart, also after it was placed.
    pub async fn find(call: &Call) -> Result<Option<OwnCart>, Problem> {
        Box::pin(OwnCart::read(call, named(call), false)).await
    }

    /// Returns the visitor's cart unless it is bought. One whose order is unpaid is opened again.
    pub async fn open(call: &Call) -> Result<Option<OwnCart>, Problem> {
        Ok(Box::pin(OwnCart::read(call, named(call), true))
            .await?
            .filter(|cart| cart.view.status == CartStatus::Open))
    }

    /// As [`OwnCart::open`]. A cart in another currency than the visitor's is about to be rewritten, so it has to be the latest.
    async fn open_for(visit: &Visit, call: &Call) -> Result<Option<OwnCart>, Problem> {
        let cart = OwnCart::open(call).await?;
        if cart.as_ref().is_some_and(|cart| cart.view.currency != visit.frame.currency) {
            return OwnCart::open(&call.linearizable()).await;
        }
        Ok(cart)
    }

    async fn read(call: &Call, id: Option<CartId>, reopens: bool) -> Result<Option<OwnCart>, Problem> {
        let Some(stored) = BrowserCart::find(call, id, reopens).await? else { return Ok(None) };
        let token = HeaderValue::try_from(call.app.keys.guests.for_cart(stored.id));
        let call = call.with_header(CART_TOKEN, token.unwrap_or(HeaderValue::from_static("")));
        let codes = with_linked_codes(&call, stored.codes(&call));
        let view = stored.contents(&call).await?;
        Ok(Some(OwnCart { call, view, stored, codes }))
    }

    /// Returns the cart with a quote.
    pub async fn priced(&self, visit: &Visit, query: CartQuery) -> Result<CartView, Problem> {
        let vat_check = visit.member.as_ref().and_then(|member| member.checkout.vat_check.clone());
        self.stored.view(&self.call, query, self.codes.clone(), vat_check).await
    }

    /// Returns the order that the next one replaces, while it can still be paid.
    pub fn unpaid_order(&self, visit: &Visit) -> Option<UnpaidOrder> {
        let (id, order) = self.stored.last_order.as_ref()?;
        (order.status == Status::PendingPayment && !order.cancel_wanted).then(|| UnpaidOrder {
            number: order.number,
            has_failed_payment: has_failed_payment(order),
            url: visit.frame.order_path(*id, &visit.app.keys.guests.for_link(*id, order.link_generation)),
        })
    }

    /// Returns whether an item has to be changed before the cart can be ordered.
    pub fn is_blocked(&self) -> bool {
        let mut problems = self.view.items.iter().flat_map(|item| &item.problems);
        problems.any(|problem| problem.code != ItemProblemCode::PriceChanged)
    }
}

#[derive(Serialize)]
pub struct UnpaidOrder {
    number: u64,
    url: String,
    /// Present after a decline.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_failed_payment: bool,
}

/// Returns the cart whose token the browser has.
pub fn named(call: &Call) -> Option<CartId> {
    let (id, token) = cookie(&call.headers, cookies::CART)?.split_once('.')?;
    id.parse().ok().filter(|id| call.app.keys.guests.opens_cart(*id, token))
}

/// Tells the browser its cart.
pub fn remember(visit: &Visit, id: CartId, cart: &Cart, response: Response) -> Result<Response, Problem> {
    let age_s = u64::from(visit.settings.cart_days) * DAY_S;
    let mut response = with_units(cart.items.iter().map(|item| item.quantity).sum(), age_s, response)?;
    let value = format!("{id}.{}", visit.app.keys.guests.for_cart(id));
    response.headers_mut().append(SET_COOKIE, set_cookie(cookies::CART, &value, age_s)?);
    Ok(response)
}

/// Tells the script the number of units in the cart: a cached page cannot.
pub fn with_units(units: u32, age_s: u64, mut response: Response) -> Result<Response, Problem> {
    let cookie =
        set_readable_cookie(cookies::CART_UNITS, &units.to_string(), if units > 0 { age_s } else { 0 })?;
    response.headers_mut().append(SET_COOKIE, cookie);
    Ok(response)
}

/// Updates that number on a page that follows a payment or a sign-in. The page matters more, so it is shown after an error too.
pub async fn with_cart_units(call: &Call, response: Response) -> Result<Response, Problem> {
    let Ok(Some(cart)) = Box::pin(BrowserCart::find(call, named(call), false)).await else {
        return Ok(response);
    };
    let days = call.app.read_now(|view| Ok(shop::settings::settings(view)?.cart_days))?.value;
    with_units(cart.units(), u64::from(days) * DAY_S, response)
}

#[derive(Serialize)]
struct CartPage {
    head: Head,
    lines: Vec<Line>,
    /// An estimate, with what the shopper has chosen at the checkout so far.
    bill: Option<BillView>,
    tax: Option<&'static str>,
    free_shipping: Option<FreeShipping>,
    is_blocked: bool,
    /// Present if an item has a limit per customer, and the visitor is a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    needs_sign_in: bool,
    /// Why a change was refused: the name of a text in `[problem]`.
    problem: Option<&'static str>,
    /// Products for an empty cart.
    related: Vec<Card>,
    unpaid_order: Option<UnpaidOrder>,
    links_quick_order: bool,
}

pub async fn show(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    let problem = match ["missing", "adjusted"].map(|name| parameter(&uri, name).is_some()) {
        [true, true] => Some("missing_and_adjusted"),
        [true, false] => Some("items_missing"),
        [false, is_adjusted] => is_adjusted.then_some("adjusted"),
    };
    page(&visit, &call.reading_own_writes(), problem).await
}

/// Leads to the cart's unpaid order.
pub async fn to_unpaid_order(visit: Visit, call: Call) -> Result<Response, Problem> {
    let order = OwnCart::find(&call).await?.and_then(|cart| cart.unpaid_order(&visit));
    Ok(see_other(&order.map_or_else(|| visit.frame.link("/cart"), |order| order.url)))
}

async fn page(visit: &Visit, call: &Call, problem: Option<&'static str>) -> Result<Response, Problem> {
    let mut cart = OwnCart::open_for(visit, call).await?;
    let mut shown = None;
    let mut free_shipping = None;
    if let Some(cart) = &mut cart {
        // A link can change the visitor's currency on any page.
        if cart.view.currency != visit.frame.currency {
            *cart = Box::pin(in_visitors_currency(visit, cart)).await?;
        }
        let estimate = Box::pin(Estimate::of(visit, cart)).await?;
        let chosen = estimate.shipping_method.as_ref();
        free_shipping =
            estimate.country.and_then(|country| FreeShipping::of(visit, &estimate.view, &country, chosen));
        shown = estimate.bill;
        cart.view = estimate.view;
    }
    let quote = cart.as_ref().and_then(|cart| cart.view.quote.as_ref());
    let bill = quote.map(QuoteView::bill);
    let reader = visit.clone();
    let items = cart.as_ref().map(|cart| cart.view.items.clone()).unwrap_or_default();
    // An empty cart's page lists products.
    let count = if items.is_empty() { usize::MAX } else { items.len() };
    let found = visit.app.read_lines(count, move |view| match items.is_empty() {
        true => Ok((Vec::new(), Card::row(&reader, view, None, None, &mut Dependencies::default())?)),
        false => Ok((Line::of_cart(&reader, view, &items, bill.as_ref())?, Vec::new())),
    });
    let (lines, related) = found.await?.value;
    let mut page = CartPage {
        head: visit.head("/cart"),
        needs_sign_in: lines
            .iter()
            .flat_map(|line| &line.problems)
            .any(|it| it.code == ItemProblemCode::CustomerRequired),
        lines,
        bill: shown,
        tax: tax_note(visit, visit.frame.currency),
        free_shipping,
        is_blocked: cart.as_ref().is_some_and(OwnCart::is_blocked),
        problem,
        related,
        links_quick_order: visit.group().is_some(),
        unpaid_order: cart.as_ref().and_then(|cart| cart.unpaid_order(visit)),
    };
    // Third-party scripts can read this page, so it must not have the order's token.
    if let Some(order) = page.unpaid_order.as_mut().filter(|_| visit.app.http.console_url.is_some()) {
        order.url = visit.frame.link("/cart/order");
    }
    let visit = &visit.reporting(|| Some(Report::of_cart(&cart.as_ref()?.view, &page.lines)));
    let status = if problem.is_some() && !call.method.is_safe() {
        StatusCode::UNPROCESSABLE_ENTITY
    } else {
        StatusCode::OK
    };
    let response = visit.personal(status, "pages/cart.html", &page)?;
    match &cart {
        Some(cart) => remember(visit, cart.stored.id, &cart.stored.cart, response),
        None => with_units(0, 0, response),
    }
}

/// Adds the variant that the product's form names. With the field `checkout`, it skips the cart's page. With `item`, it
/// replaces that item.
pub async fn add(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let Ok(id) = form.text("product").parse::<ProductId>() else { return not_found(&visit).await };
    // Replacing an item rewrites the whole cart, which must not undo a change that this node has yet to apply.
    let call = if form.optional("item").is_some() { call } else { call.reading_own_writes() };
    let mut cart = OwnCart::open_for(&visit, &call).await?;
    let own = cart.as_ref().map(|cart| cart.view.id);
    let fields = line_fields::values(&form);
    let choose = |view: &View<'_>| -> Result<_, Problem> {
        let product =
            catalog::indexed_product(view, id)?.filter(|it| it.status == catalog::Status::Published);
        let Some(product) = product else { return Ok(Err("unavailable")) };
        let offered = Offered::new(&visit, view, id, &product);
        Ok(match chosen_variant(&product, &form) {
            _ if product.details.upcoming_release(visit.now).is_some() => Err("not_released"),
            _ if form.check_email_domain("recipient_email").is_err() => Err("recipient_email"),
            Some(variant) if offered.offer(variant)?.is_none() => Err("no_price"),
            Some(variant)
                if !offered.is_in_stock(variant)?
                    && !offered.is_in_stock_in(&without_holds(view, own)?, variant)? =>
            {
                Err("sold_out")
            }
            Some(variant) => {
                let filled = Filled::of(&product.details.line_fields, &fields, Some(visit.frame.currency));
                let found = (variant.sku.clone(), variant_path(&offered, variant));
                line_fields::problem(&filled, "line_fields").map_or(Ok(found), Err)
            }
            None => Err("unavailable"),
        })
    };
    let mut found = call.app.read_now(choose)?.value;
    // The product's page may have come from a node that is ahead of this one.
    if found.is_err() {
        found = call.linearizable().read_records(choose).await?.value;
    }
    let quantity = form.optional("quantity").map_or(Some(1), quantity).filter(|quantity| *quantity > 0);
    let (mut item, url) = match (found, quantity) {
        (Ok((sku, url)), Some(quantity)) => {
            (LineInput { sku, quantity, recipient: Some(Private(product::recipient(&form))), fields }, url)
        }
        (found, _) => {
            return product::refused(&visit, &call, id, form, found.err().unwrap_or("quantity")).await;
        }
    };
    let replaced = cart.as_mut().and_then(|cart| take_replaced(&mut cart.view, &form, &mut item));
    match Box::pin(quantities::to_add(&call, cart.as_ref().map(|cart| &cart.view), &item.sku, item.quantity))
        .await?
    {
        Ok(valid) => item.quantity = valid,
        Err(problem) => return product::refused(&visit, &call, id, form, problem).await,
    }
    let is_adjusted = form.optional("quantity").is_some() && quantity != Some(item.quantity);
    let admitted = if cart.is_none() { admit(&call, None, &url).await? } else { Ok(Admitted::default()) };
    let admitted = match admitted {
        Ok(admitted) => admitted,
        Err(waiting_room) => return Ok(waiting_room),
    };
    let added = match cart {
        Some(cart) if cart.view.currency == visit.frame.currency && replaced.is_none() => {
            add_to_cart(&cart.call, cart.view.id, item, form.fingerprint()).await
        }
        Some(cart) => {
            let mut items = lines(&cart.view);
            items.insert(replaced.unwrap_or(cart.view.items.len()), item);
            create(&call, visit.frame.currency, items).await
        }
        None => create(&call, visit.frame.currency, vec![item]).await,
    };
    let next = if is_adjusted {
        ADJUSTED
    } else if form.has("checkout") {
        "/checkout"
    } else {
        "/cart"
    };
    let response = match added {
        Ok(added) => remember(&visit, added.id, &added.cart, see_other(&visit.frame.link(next))),
        Err(problem) => product::refused(&visit, &call, id, form, refusal(problem)?).await,
    };
    admitted.remember(&call, response?)
}

/// Sets the quantity of an item. A button's `step` or `set` takes precedence over the typed `quantity`.
pub async fn change(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let mut to_cart = see_other(&visit.frame.link("/cart"));
    let item = form.text("item").parse::<CartItemId>().ok();
    let Some((cart, item)) = OwnCart::open(&call).await?.zip(item) else { return Ok(to_cart) };
    // A step counts from what the cart has now, because the page may be several clicks behind.
    let line = cart.view.items.iter().zip(lines(&cart.view)).find(|(known, _)| known.id == item);
    let Some((shown, line)) = line else { return Ok(to_cart) };
    let wanted = match form.text("step") {
        "less" => Some(quantities::less(shown)),
        _ => quantity(form.optional("set").unwrap_or(form.text("quantity"))),
    };
    let changed = match wanted {
        _ if form.text("step") == "more" => {
            let quantity = match Box::pin(quantities::to_add(&call, Some(&cart.view), &line.sku, 1)).await? {
                Ok(quantity) => quantity,
                Err(problem) => return page(&visit, &call, Some(problem)).await,
            };
            add_to_cart(&cart.call, cart.view.id, LineInput { quantity, ..line }, form.fingerprint()).await
        }
        None => return page(&visit, &call, Some("quantity")).await,
        Some(0) => remove_item(&cart.call, cart.view.id, item).await,
        Some(wanted) => {
            let quantity = shown.quantities.and_then(|valid| valid.fit(wanted)).unwrap_or(wanted);
            if quantity != wanted {
                to_cart = see_other(&visit.frame.link(ADJUSTED));
            }
            update_item(&cart.call, cart.view.id, item, ItemPatch { quantity }, form.fingerprint()).await
        }
    };
    match changed {
        // Another tab has removed the item.
        Err(problem) if problem.code() == Code::NotFound => Ok(to_cart),
        Err(problem) => page(&visit, &call, Some(refusal(problem)?)).await,
        Ok(_) => Ok(to_cart),
    }
}

/// Sets the visitor's currency. The cart changes with it.
pub async fn change_currency(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let mut response = see_other(local_path(form.text("next")).unwrap_or(&visit.frame.link("/")));
    let wanted =
        form.text("currency").parse().ok().filter(|currency| visit.frame.currencies.contains(currency));
    let Some(currency) = wanted else { return Ok(response) };
    // Without the cookie, visitors share the cached pages of the shop's own currency.
    let age_s = if currency == visit.settings.currency { 0 } else { YEAR_S };
    response.headers_mut().append(SET_COOKIE, set_cookie(cookies::CURRENCY, currency.as_str(), age_s)?);
    match OwnCart::open(&call).await?.filter(|cart| cart.view.currency != currency) {
        Some(cart) => {
            let created = create(&call, currency, lines(&cart.view)).await?;
            remember(&visit, created.id, &created.cart, response)
        }
        None => Ok(response),
    }
}

/// Returns the cart with the same items, which may have a new id. The response has to [`remember`] it.
async fn in_visitors_currency(visit: &Visit, cart: &OwnCart) -> Result<OwnCart, Problem> {
    let id = create(&cart.call.follow_up()?, visit.frame.currency, lines(&cart.view)).await?.id;
    let found = OwnCart::read(&cart.call, Some(id), false).await?;
    found.ok_or_else(|| Problem::new(Code::NotFound, "the cart no longer exists"))
}

pub fn lines(cart: &CartView) -> Vec<LineInput> {
    cart.items
        .iter()
        .map(|item| LineInput {
            sku: item.sku.clone(),
            quantity: item.quantity,
            recipient: item.recipient.clone(),
            fields: LineFieldValues::of(&item.fields),
        })
        .collect()
}

/// Makes those of the items that are still for sale the contents of the visitor's cart.
pub async fn create(call: &Call, currency: Currency, items: Vec<LineInput>) -> Result<ChangedCart, Problem> {
    let mut kept = Vec::new();
    for item in items {
        let record = call.app.read_now(|view| Ok(shop::catalog::sku(view, &item.sku)?))?.value;
        kept.extend(record.filter(|record| record.is_on_sale(call.app.health.shop_time())).map(|_| item));
    }
    Box::pin(put_cart(call, named(call), CartInput { currency, items: kept })).await
}

pub fn quantity(typed: &str) -> Option<u32> {
    typed.parse().ok().filter(|quantity| *quantity <= MAX_QUANTITY)
}

/// Returns the name of the text for a change that the shop has refused.
pub fn refusal(problem: Problem) -> Result<&'static str, Problem> {
    let is_at = |field: &str| problem.errors().iter().any(|error| error.pointer.contains(field));
    let has_many_cards =
        problem.errors().iter().any(|error| error.detail == shop::order::too_many_gift_cards());
    match problem.code() {
        Code::InvalidValue if is_at("/fields/") => Ok("fields_changed"),
        Code::InvalidValue if is_at("/recipient/email") => Ok("recipient_email"),
        Code::InvalidValue if is_at("/recipient") => Ok("recipient"),
        Code::InvalidValue if has_many_cards => Ok("many_gift_cards"),
        Code::LimitReached => Ok("cart_full"),
        Code::InvalidValue => Ok("quantity"),
        Code::SkuNotSellable | Code::Conflict => Ok("unavailable"),
        _ => Err(problem),
    }
}
