//! Which resource's `ETag` counts for a path. An action, and a part of a resource, have the tag of that resource.

use http::Method;
use shop::ids::{FulfilmentId, LabelId, OrderId, PaymentId, RefundId, ReturnId};
use shop::precondition::Resource;
use shop::user::customer;
use shopnode_app::customer::{current_customer, customer_not_found};
use shopnode_app::languages::stored_tag;
use shopnode_app::names::{Nameable, Place, resolve};
use shopnode_app::orders::check_own_order;
use shopnode_gateway::{Call, Problem, parse_id};
use shopnode_operations::Route;

/// Returns whether this is the read of a resource, and its handler does not set the `ETag`.
pub fn needs_tag(route: Route) -> bool {
    const PATHS: [&str; 14] = [
        "/admin/v1/audit/retention",
        "/admin/v1/clients/{id}",
        "/admin/v1/cluster/autopilot",
        "/admin/v1/cluster/config",
        "/admin/v1/cluster/leader/preferred-zones",
        "/admin/v1/files/{key}",
        "/admin/v1/gift-cards/{id}",
        "/admin/v1/guard/rules",
        "/admin/v1/languages/{tag}",
        "/admin/v1/promotions/{name}",
        "/admin/v1/providers/meta",
        "/admin/v1/shipping",
        "/admin/v1/staff/settings",
        "/admin/v1/tax",
    ];
    route.method == Method::GET && PATHS.contains(&route.path)
}

/// Returns the resource of a route's path, unless it has no tag. `id` is the path's first parameter.
pub async fn resource(call: &Call, path: &str, id: Option<&str>) -> Result<Option<Resource>, Problem> {
    let segments = Vec::from_iter(path.split('/'));
    match segments.as_slice() {
        ["", "admin", "v1", rest @ ..] => for_staff(call, rest, id).await,
        ["", "store", "v1", rest @ ..] => for_shoppers(call, rest, id).await,
        _ => Ok(None),
    }
}

async fn for_staff(call: &Call, path: &[&str], id: Option<&str>) -> Result<Option<Resource>, Problem> {
    Ok(Some(match path {
        ["orders", "{id}", ..] => Resource::Order(named(call, id).await?),
        ["payments", "{id}", ..] => Resource::Order(named::<PaymentId>(call, id).await?.order()),
        ["refunds", "{id}", ..] => Resource::Order(named::<RefundId>(call, id).await?.order()),
        ["fulfilments", "{id}", ..] => Resource::Order(named::<FulfilmentId>(call, id).await?.order()),
        ["returns", "{id}", ..] => Resource::Order(named::<ReturnId>(call, id).await?.order()),
        ["labels", "{id}", ..] => Resource::Order(parse_id::<LabelId>(id)?.order()),
        ["customers", "{id}", ..] => Resource::Customer(named(call, id).await?),
        ["clients", "{id}", ..] => Resource::Client(named(call, id).await?),
        ["gift-cards", "{id}", ..] => Resource::GiftCard(parse_id(id)?),
        ["webhooks", "{id}", ..] => Resource::Webhook(parse_id(id)?),
        ["connections" | "extensions", "{name}", ..] => Resource::Connection(parse_id(id)?),
        ["providers", name @ ("paypal" | "sendcloud")] => Resource::Connection((*name).to_owned()),
        ["providers", "stripe", ..] => Resource::Stripe,
        ["providers", "meta"] => Resource::Meta,
        ["promotions", "{name}", ..] => Resource::Promotion(parse_id(id)?),
        ["languages", "{tag}"] => Resource::Language(stored_tag(id.unwrap_or_default())?),
        ["files", "{key}"] => Resource::File(parse_id(id)?),
        ["shipping"] => Resource::Shipping,
        ["tax"] => Resource::Tax,
        ["guard", ..] => Resource::Guard,
        ["design", ..] => Resource::Design,
        ["email", ..] => Resource::EmailSettings,
        ["audit", "retention"] => Resource::AuditRetention,
        ["cluster", "autopilot"] | ["cluster", "leader", "preferred-zones"] => Resource::ClusterSettings,
        ["cluster", "config", ..] | ["cluster", "nodes", "{id}", "adopt-config"] => Resource::SharedConfig,
        ["staff", "settings"] => Resource::StaffSettings,
        _ => return Ok(None),
    }))
}

/// The owner is checked first, so that a 412 reveals nothing about the records of others.
async fn for_shoppers(call: &Call, path: &[&str], id: Option<&str>) -> Result<Option<Resource>, Problem> {
    Ok(Some(match path {
        ["orders", "{id}", ..] | ["me", "orders", "{id}"] => own_order(call, parse_id(id)?).await?,
        ["returns", "{id}", ..] => own_order(call, parse_id::<ReturnId>(id)?.order()).await?,
        ["me", ..] => Resource::Customer(current_customer(call)?),
        ["customers", "{id}"] => {
            let id = parse_id(id)?;
            let client = call.principal.client();
            call.read_records(|view| customer(view, id, client)?.ok_or_else(customer_not_found)).await?;
            Resource::Customer(id)
        }
        _ => return Ok(None),
    }))
}

async fn own_order(call: &Call, id: OrderId) -> Result<Resource, Problem> {
    check_own_order(call, id).await.map(|()| Resource::Order(id))
}

async fn named<T: Nameable>(call: &Call, id: Option<&str>) -> Result<T, Problem> {
    resolve(call, parse_id(id)?, Place::Path).await
}
