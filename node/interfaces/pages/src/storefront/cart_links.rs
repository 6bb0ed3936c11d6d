//! Fills the cart from a link or from an earlier order.
//!
//! Source: "Create cart permalinks", <https://shopify.dev/docs/apps/build/checkout/create-cart-permalinks>.

use axum::extract::Path;
use axum::response::Response;
use http::Uri;
use http::header::SET_COOKIE;
use percent_encoding::percent_decode_str;
use shop::cart::{self, ItemInputs, MAX_ITEMS};
use shop::catalog::Sku;
use shop::pricing::promotion::MAX_CODES;
use shop::storefront::redirect;
use shop::subscriber::{Content, Notices};
use shop::{Code, Private};
use shopnode_api_types::order::LineInput;
use shopnode_api_types::storefront::redirect_key;
use shopnode_app::carts::ChangedCart;
use shopnode_app::subscribers::links::notice_of;
use shopnode_auth::LinkAction;
use shopnode_gateway::cookies::{self, cookie, set_cookie};
use shopnode_gateway::visit::{is_prefix, split_language};
use shopnode_gateway::{Call, Problem};
use shopnode_theme::format::encoded;
use storage::{Fault, Read, ReadBytes};

use super::cart::{DAY_S, OwnCart, create, lines, quantity, remember};
use super::content::not_found;
use super::line_fields;
use super::order::{Link, Opened};
use super::quantities::{ADJUSTED, fit_all};
use super::visit::Visit;
use crate::form::{Form, parameter};
use crate::response::{local_path, see_other};
use crate::waiting_room::{Admitted, admit};

const MAX_CODE_CHARS: usize = 64;

/// `/discount/CODE?redirect=/path`. A cookie has the code, because most visitors have no cart yet.
pub async fn discount(visit: Visit, uri: Uri, Path(codes): Path<String>) -> Result<Response, Problem> {
    let wanted = parameter(&uri, "redirect").unwrap_or_default();
    let path = local_path(&wanted).unwrap_or("/");
    let has_language =
        split_language(path).0.is_some_and(|language| is_prefix(language, &visit.frame.languages));
    let target = if has_language { path.to_owned() } else { visit.frame.link(path) };
    with_codes(&visit, &codes, see_other(&target))
}

fn read_codes(list: &str) -> Vec<String> {
    let codes = list.split(',').map(|code| shop::input::code(code.trim()).to_uppercase());
    codes.filter(|code| (1..=MAX_CODE_CHARS).contains(&code.chars().count())).take(MAX_CODES).collect()
}

/// Has the browser remember a list of codes. An empty list deletes the cookie.
pub fn with_codes(visit: &Visit, list: &str, mut response: Response) -> Result<Response, Problem> {
    let value = encoded(&read_codes(list).join(",")).to_string();
    let age_s = if value.is_empty() { 0 } else { u64::from(visit.settings.cart_days) * DAY_S };
    response.headers_mut().append(SET_COOKIE, set_cookie(cookies::DISCOUNT, &value, age_s)?);
    Ok(response)
}

/// Adds the codes that the browser remembers.
pub fn with_linked_codes(call: &Call, mut codes: Vec<String>) -> Vec<String> {
    let list = cookie(&call.headers, cookies::DISCOUNT).unwrap_or_default();
    for code in read_codes(&percent_decode_str(list).decode_utf8_lossy()) {
        if !codes.contains(&code) {
            codes.push(code);
        }
    }
    codes
}

/// `/cart/ID:1,ID:2?discount=CODE&storefront=true`.
pub async fn permalink(
    visit: Visit,
    call: Call,
    uri: Uri,
    Path(list): Path<String>,
) -> Result<Response, Problem> {
    let Some(named) = read_items(&list) else { return not_found(&visit).await };
    call.charge_write()?;
    shopnode_gateway::traffic::record_arrival(&call, &uri);
    let found = call.read(move |view| {
        let mut items = Vec::new();
        for (id, quantity) in named {
            items.push(sku_of(view, &id)?.map(|sku| LineInput {
                sku,
                quantity,
                recipient: None,
                fields: Default::default(),
            }));
        }
        Ok(items)
    });
    let items = found.await?.value;
    let next = if parameter(&uri, "storefront").is_some_and(|value| value == "true") {
        "/cart"
    } else {
        "/checkout"
    };
    let here = uri.path_and_query().map_or("/", |target| target.as_str());
    let response = fill(&visit, &call, items, here, next).await?;
    match parameter(&uri, "discount") {
        Some(codes) => with_codes(&visit, &codes, response),
        None => Ok(response),
    }
}

/// Returns each id with its quantity, or `None` if the list is malformed.
fn read_items(list: &str) -> Option<Vec<(String, u32)>> {
    let mut items: Vec<(String, u32)> = Vec::new();
    for (position, item) in list.trim_end_matches(',').split(',').enumerate() {
        let (id, units) = item.rsplit_once(':').filter(|_| position < MAX_ITEMS)?;
        let units = quantity(units).filter(|units| *units > 0)?;
        match items.iter_mut().find(|(known, _)| known.as_str() == id) {
            Some((_, sum)) => *sum += units,
            None => items.push((id.to_owned(), units)),
        }
    }
    Some(items)
}

/// Imports do not keep Shopify's variant ids. The merchant names one with a redirect from `/cart/ID` to `/cart/SKU`.
fn sku_of(read: &dyn ReadBytes, id: &str) -> Result<Option<Sku>, Fault> {
    let target = redirect(read, &redirect_key(&format!("/cart/{}", encoded(id))))?;
    let mapped = target.as_ref().and_then(|target| target.url.strip_prefix("/cart/"));
    let name = mapped.map(|sku| percent_decode_str(sku).decode_utf8_lossy());
    match name.as_deref().unwrap_or(id).parse::<Sku>() {
        Ok(sku) => shop::input::sku(read, &sku),
        Err(_) => Ok(None),
    }
}

/// Puts the items of an order into the cart, at today's prices.
pub async fn reorder(visit: Visit, call: Call, link: Link, _: Form) -> Result<Response, Problem> {
    let Some(opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    // An order's link opens that order without the storefront's password, but does not admit to shopping.
    if visit.hides_catalogue {
        return Ok(see_other(&format!("{}/password?next={}", visit.frame.root, encoded(&opened.url()))));
    }
    let mut items = Vec::new();
    for (position, line) in (0..=u16::MAX).zip(&opened.order.lines) {
        let quantity = opened.order.priced_units(line);
        let recipient = opened.order.recipient(position).cloned().map(Private);
        if quantity > 0 {
            let sku = call.app.read_now(|view| Ok(line.current_sku(view)?))?.value;
            items.push((!line.is_custom()).then_some(LineInput {
                sku,
                quantity,
                recipient,
                fields: opened.order.line_values(position),
            }));
        }
    }
    fill(&visit, &call, items, &opened.url(), "/cart").await
}

/// The link in a checkout reminder. It copies only the items: anybody can have typed the rest, or an item's input.
pub async fn restore(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    let token = parameter(&uri, "token").unwrap_or_default();
    let Some(id) = notice_of(&call.app, LinkAction::RestoreCart, &token) else {
        return not_found(&visit).await;
    };
    call.charge_write()?;
    shopnode_gateway::traffic::record_arrival(&call, &uri);
    let found = call.read(move |view| {
        let Some(Content::CheckoutReminder { cart, .. }) = view.get::<Notices>(&id)?.map(|it| it.content)
        else {
            return Ok(None);
        };
        let inputs = ItemInputs::of(view, cart)?;
        let mut open = cart::queries::get(view, cart)?.filter(|cart| cart.state == cart::State::Open);
        open.iter_mut().for_each(|cart| cart.items.retain(|item| !inputs.has(item.id)));
        Ok(open)
    });
    let Some(left) = found.await?.value else { return Ok(see_other(&visit.frame.link("/cart"))) };
    let items = left.items.into_iter().map(|it| {
        Some(LineInput { sku: it.sku, quantity: it.quantity, recipient: None, fields: Default::default() })
    });
    let next = if left.currency == visit.frame.currency {
        "/cart".to_owned()
    } else {
        format!("/cart?currency={}", left.currency)
    };
    fill(&visit, &call, items.collect(), uri.path_and_query().map_or("/", |target| target.as_str()), &next)
        .await
}

/// Sees to it that the cart has at least these units, so a second click adds nothing. `None` is an item that the shop does
/// not know. If the cart then differs from what was wanted, its page comes instead of `next`.
async fn fill(
    visit: &Visit,
    call: &Call,
    wanted: Vec<Option<LineInput>>,
    here: &str,
    next: &str,
) -> Result<Response, Problem> {
    let to = |path: &str| see_other(&visit.frame.link(path));
    let wanted = line_fields::orderable(call, wanted).await?;
    if wanted.iter().all(Option::is_none) {
        return Ok(to("/cart?missing=1"));
    }
    let (own, mut items, admitted) = match OwnCart::open(call).await? {
        Some(cart) => (Some(cart.view.id), lines(&cart.view), Admitted::default()),
        None => match admit(call, None, here).await? {
            Err(waiting_room) => return Ok(waiting_room),
            Ok(admitted) => (None, Vec::new(), admitted),
        },
    };
    let before = items.len();
    for item in wanted.iter().flatten() {
        match items[..before]
            .iter_mut()
            .find(|own| own.sku == item.sku && own.recipient == item.recipient && own.fields == item.fields)
        {
            Some(own) => own.quantity = own.quantity.max(item.quantity),
            None => items.push(item.clone()),
        }
    }
    let is_adjusted = Box::pin(fit_all(call, own, &mut items)).await?;
    let ChangedCart { id, cart, .. } = match create(call, visit.frame.currency, items).await {
        Err(problem) if matches!(problem.code(), Code::InvalidValue | Code::SkuNotSellable) => {
            return Ok(to("/cart?missing=1"));
        }
        created => created?,
    };
    let is_missing = |item: &LineInput| cart.items.iter().all(|own| own.sku != item.sku);
    let path = if wanted.iter().any(|item| item.as_ref().is_none_or(is_missing)) {
        "/cart?missing=1"
    } else if cart.items.len() > wanted.len() {
        "/cart"
    } else {
        next
    };
    let response = match path.split_once('?') {
        _ if !is_adjusted => to(path),
        Some((_, query)) => to(&format!("{ADJUSTED}&{query}")),
        None => to(ADJUSTED),
    };
    remember(visit, id, &cart, admitted.remember(call, response)?)
}
