//! The page of a customer, and that of a guest.

use axum::response::Response;
use serde_json::{Value, json};
use shop::ids::CustomerId;
use shop::storefront::storefront;
use shop::user::{MAX_ADDRESSES, Scope};
use shop::{Code, Private};
use shopnode_api_types::Limit;
use shopnode_api_types::order::{OrderView, OrdersQuery};
use shopnode_api_types::past_order::PastOrdersQuery;
use shopnode_api_types::user::{CustomersQuery, GuestView, GuestsQuery};
use shopnode_app::customer::buyers::{
    add_customer, add_purchases, find_customer, list_guests, update_customer,
};
use shopnode_app::lists::{list_customers, list_orders};
use shopnode_app::past_orders::list_past_orders;
use shopnode_gateway::{PathId, Problem};

use super::LIST;
use crate::kit::{Form, Page, Screen, done};

const TEMPLATE: &str = "customers/customer.html";
const LATEST_ORDERS: u16 = 10;

pub async fn blank(page: Page) -> Result<Screen, Problem> {
    Ok(page.show(TEMPLATE, json!({"customer": null, "home": home_country(&page)?})))
}

pub async fn create(page: Page, form: Form) -> Response {
    let created = async {
        let customer = add_customer(&form.call, form.read()?, form.fingerprint).await?.1;
        Ok(done(format!("{LIST}/{}", customer.id), "saved"))
    };
    form.submit(created, blank(page)).await
}

pub async fn show(page: Page, PathId(id): PathId<CustomerId>) -> Result<Screen, Problem> {
    let mut customer = find_customer(&page.call, id).await?.value;
    let mut orders = Value::Null;
    let mut past = None;
    let mut guest = None;
    if page.may(Scope::OrdersView) {
        let query =
            OrdersQuery { customer_id: Some(id), limit: Limit::new(LATEST_ORDERS), ..OrdersQuery::default() };
        orders = json!(list_orders(&page.call, query).await?.value);
        let query = PastOrdersQuery {
            customer_id: Some(id),
            limit: Limit::new(LATEST_ORDERS),
            ..PastOrdersQuery::default()
        };
        past = Some(list_past_orders(&page.call, query).await?.value);
        // Without the read model, the page only lacks these sums.
        if add_purchases(&page.call, std::slice::from_mut(&mut customer)).await.is_ok()
            && let Some(email) = &customer.email
        {
            guest = find_guest(&page, email.reveal()).await.ok().flatten();
        }
    }
    let content = json!({"customer": customer, "orders": orders, "past": past, "guest": guest, "home": home_country(&page)?});
    let history = crate::history::recent(&page, &id.to_string()).await?;
    Ok(page.show(TEMPLATE, content).and(json!({"history": history})))
}

pub async fn save(page: Page, PathId(id): PathId<CustomerId>, form: Form) -> Response {
    let saved = async {
        let patch = form.patch(&find_customer(&form.call, id).await?.value)?;
        update_customer(&form.call, id, patch, form.fingerprint).await?;
        if let Some(chosen) = form.action().strip_prefix("default:").and_then(|at| at.parse().ok()) {
            form.mark_partly_saved();
            make_default(&form, id, chosen).await?;
        }
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, show(page, PathId(id))).await
}

/// Moves an address to the front. It is a step of its own, so that errors of the form point at the addresses as it shows them.
async fn make_default(form: &Form, id: CustomerId, shown_at: usize) -> Result<(), Problem> {
    let is_kept = |at: &usize| form.text(&format!("addresses/{at}")).is_empty();
    let at = (0..shown_at.min(MAX_ADDRESSES)).filter(is_kept).count();
    let call = form.step("default")?;
    let mut addresses = find_customer(&call, id).await?.value.addresses.into_inner();
    if let Some(moved) = addresses.get_mut(..=at).filter(|_| is_kept(&shown_at)) {
        moved.rotate_right(1);
        update_customer(&call, id, json!({"addresses": addresses}), form.fingerprint).await?;
    }
    Ok(())
}

fn home_country(page: &Page) -> Result<Option<String>, Problem> {
    let address = page.call.app.read_now(|view| Ok(storefront(view)?.settings.identity.address))?.value;
    Ok(address.map(|address| address.country))
}

pub(super) async fn find_guest(page: &Page, email: &str) -> Result<Option<GuestView>, Problem> {
    let query = GuestsQuery { q: None, email: Some(Private(email.to_owned())) };
    Ok(list_guests(&page.call, query).await?.value.data.pop())
}

pub async fn guest(page: Page) -> Result<Screen, Problem> {
    let guest = find_guest(&page, page.parameter("email").unwrap_or_default()).await?;
    let guest = guest.ok_or_else(|| Problem::new(Code::NotFound, "no guest has this email address"))?;
    let ids = guest.order_ids.clone();
    let orders = page.call.read(move |view| {
        let mut orders = Vec::new();
        for id in ids {
            orders.extend(shop::order::queries::get(view, id)?.map(|order| OrderView::for_staff(id, &order)));
        }
        Ok(orders)
    });
    let orders = orders.await?.value;
    let query = CustomersQuery { email: Some(guest.email.clone()), ..CustomersQuery::default() };
    let accounts = list_customers(&page.call, query).await?.value.data;
    Ok(page.show("customers/guest.html", json!({"guest": guest, "orders": orders, "accounts": accounts})))
}
