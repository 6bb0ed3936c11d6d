//! Looks up objects by a human-readable name instead of an id: an order number, a slug, a SKU or a name.
//!
//! Use this only for staff. Order numbers can be guessed, so nothing that shoppers call may accept one.

use std::fmt::Display;
use std::str::FromStr;

use shop::ids::{
    ApiKeyId, ClientId, CustomerId, FulfilmentId, LocationId, OrderId, PaymentId, ProductId, RefundId,
    ReturnId, StaffId,
};
use shop::order::{self, Order};
use shop::payment::{State, is_to_send};
use shop::user::{self, ApiKeys, Clients, normalize_email};
use shop::{Code, catalog, cluster, detail, input, inventory, staff};
use shopnode_api_types::cluster::NodeId;
use shopnode_api_types::{HasName, Reference};
use shopnode_gateway::{App, Call, Problem};
use storage::{Fault, Read, Span, View};

/// The maximum number of ids that an error lists.
const MAX_LISTED: usize = 10;

/// An id whose object can be found by its name.
pub trait Nameable: HasName + FromStr + Display + Copy + PartialEq + Send + Sync + 'static {
    /// Whether this node's own state decides, because the route must work without a quorum.
    const IS_LOCAL: bool = false;

    /// Returns all objects that have this name.
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault>;

    /// Returns the error for a name that no object has.
    fn unknown() -> String {
        format!("no {} has this id or {}", Self::NOUN, Self::NAME)
    }
}

/// Where a request has a reference. It decides the error for an unknown name.
#[derive(Debug, Clone, Copy)]
pub enum Place {
    Path,
    /// A JSON pointer into the body.
    Field(&'static str),
    Query(&'static str),
}

/// Returns the id that a reference means.
///
/// # Errors
/// If no object has the name, or several have it.
pub async fn resolve<T: Nameable>(call: &Call, reference: Reference<T>, place: Place) -> Result<T, Problem> {
    match reference {
        Reference::Name(name) if !T::IS_LOCAL => {
            Ok(call.read(move |view| only(view, &name, place)).await?.value)
        }
        reference => resolve_locally(&call.app, &reference, place),
    }
}

/// As [`resolve`], from this node's current state.
pub fn resolve_locally<T: Nameable>(app: &App, reference: &Reference<T>, place: Place) -> Result<T, Problem> {
    match reference {
        Reference::Id(id) => Ok(*id),
        Reference::Name(name) => Ok(app.read_now(|view| only(view, name, place))?.value),
    }
}

/// As [`resolve`], with one read for all.
pub async fn resolve_all(
    call: &Call,
    orders: Vec<Reference<OrderId>>,
    place: Place,
) -> Result<Vec<OrderId>, Problem> {
    let found = call.read(move |view| {
        let find = |order: &Reference<OrderId>| match order {
            Reference::Id(id) => Ok(*id),
            Reference::Name(name) => only(view, name, place),
        };
        orders.iter().map(find).collect()
    });
    Ok(found.await?.value)
}

fn only<T: Nameable>(view: &View<'_>, name: &str, place: Place) -> Result<T, Problem> {
    let unknown = T::unknown();
    match (T::named(view, name)?.as_slice(), place) {
        ([id], _) => Ok(*id),
        ([], Place::Path) => Err(Problem::new(Code::NotFound, unknown)),
        ([], Place::Field(pointer)) => Err(Problem::at(Code::InvalidValue, pointer, unknown)),
        ([], Place::Query(name)) => Err(Problem::new(Code::InvalidParameter, format!("{name}: {unknown}"))),
        (several, _) => Err(ambiguous(T::NOUN, several)),
    }
}

/// Returns the error for a name that several objects share. Guessing could change the wrong one.
pub fn ambiguous(noun: &str, ids: &[impl Display]) -> Problem {
    let ids: Vec<String> = ids.iter().take(MAX_LISTED).map(ToString::to_string).collect();
    Problem::new(
        Code::InvalidParameter,
        format!("more than one {noun} matches; use an id: {}", ids.join(", ")),
    )
}

fn is_same(stored: &str, input: &str) -> bool {
    stored.trim().to_lowercase() == input.to_lowercase()
}

/// Returns the order with a number such as `1043` or `#1043`.
fn numbered(view: &View<'_>, name: &str) -> Result<Option<(OrderId, Order)>, Fault> {
    name.trim_start_matches('#').parse().map_or(Ok(None), |number| order::by_number(view, number))
}

impl Nameable for OrderId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        Ok(Vec::from_iter(numbered(view, name)?.map(|(id, _)| id)))
    }

    fn unknown() -> String {
        detail!("no order has this id or number").to_owned()
    }
}

impl Nameable for PaymentId {
    /// Failed attempts count only if the order has no other.
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        let Some((id, order)) = numbered(view, name)? else { return Ok(Vec::new()) };
        let has_failed = |at: &usize| matches!(order.attempts[*at].state, State::Declined | State::Canceled);
        let (failed, others): (Vec<usize>, Vec<usize>) = (0..order.attempts.len()).partition(has_failed);
        let meant = if others.is_empty() { failed } else { others };
        Ok(meant.into_iter().map(|position| order::payment_id(id, position)).collect())
    }
}

impl Nameable for RefundId {
    /// Refunds that staff have to send go first, then failed ones that are still owed.
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        let Some((id, order)) = numbered(view, name)? else { return Ok(Vec::new()) };
        let debts = order.refunds.iter().zip(shop::payment::still_owed(&order));
        let urgency =
            Vec::from_iter(debts.map(|(refund, debt)| (is_to_send(&order, refund), debt.total() > 0)));
        let highest = urgency.iter().max();
        let meant = (1..=u8::MAX).zip(&urgency).filter(|(_, urgency)| Some(*urgency) == highest);
        Ok(meant.map(|(ordinal, _)| Self::of(id, ordinal)).collect())
    }
}

impl Nameable for FulfilmentId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        let Some((id, order)) = numbered(view, name)? else { return Ok(Vec::new()) };
        Ok(order.shipments().map(|(ordinal, _)| Self::of(id, ordinal)).collect())
    }
}

impl Nameable for ReturnId {
    /// An order's number alone means all its returns.
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        let of_order = name.split('-').next().unwrap_or_default();
        let name = name.trim_start_matches('#');
        let Some((id, order)) = numbered(view, of_order)? else { return Ok(Vec::new()) };
        let is_meant =
            |id: &Self| !name.contains('-') || is_same(&shop::returns::number(order.number, *id), name);
        Ok(order.returns_with_ids(id).map(|(id, _)| id).filter(is_meant).collect())
    }
}

impl Nameable for ProductId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        let mut found = Vec::new();
        if let Ok(slug) = name.parse() {
            found.extend(catalog::product_id(view, &slug)?);
        }
        if let Ok(sku) = name.parse()
            // The exact slug goes before a SKU that differs in letter case.
            && let Some(sku) = if found.is_empty() { input::sku(view, &sku)? } else { Some(sku) }
        {
            found.extend(catalog::sku(view, &sku)?.map(|record| record.product));
        }
        found.dedup();
        Ok(found)
    }
}

impl Nameable for LocationId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        let book = inventory::queries::locations(view)?;
        Ok(book
            .locations
            .iter()
            .filter(|location| is_same(&location.name, name))
            .map(|location| location.id)
            .collect())
    }
}

impl Nameable for CustomerId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        let Ok(email) = normalize_email(name) else {
            let Some(number) = shopnode_api_types::phone(name, None).number() else { return Ok(Vec::new()) };
            return Ok(Vec::from_iter(view.get::<user::CustomersByPhone>(&number)?));
        };
        let filter = user::Filter { email: Some(email), ..user::Filter::default() };
        Ok(user::customers(view, &filter, None, MAX_LISTED)?.items.into_iter().map(|(id, _)| id).collect())
    }
}

impl Nameable for StaffId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        let Ok(email) = normalize_email(name) else { return Ok(Vec::new()) };
        Ok(Vec::from_iter(staff::by_email(view, &email)?.map(|(id, _)| id)))
    }
}

/// Returns the records whose name matches. Revoked ones count only if no other has the name.
fn by_name<Id, Record>(
    records: impl Iterator<Item = Result<(Id, Record), Fault>>,
    name: &str,
    name_and_is_revoked: impl Fn(&Record) -> (&str, bool),
) -> Result<Vec<Id>, Fault> {
    let mut active = Vec::new();
    let mut revoked = Vec::new();
    for record in records {
        let (id, record) = record?;
        match name_and_is_revoked(&record) {
            (stored, false) if is_same(stored, name) => active.push(id),
            (stored, true) if is_same(stored, name) => revoked.push(id),
            _ => {}
        }
    }
    Ok(if active.is_empty() { revoked } else { active })
}

impl Nameable for ClientId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        by_name(view.scan::<Clients>(Span::all()), name, |client| (&client.name, client.revoked_at.is_some()))
    }
}

impl Nameable for ApiKeyId {
    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        by_name(view.scan::<ApiKeys>(Span::all()), name, |key| (&key.name, key.revoked_at.is_some()))
    }
}

impl Nameable for NodeId {
    const IS_LOCAL: bool = true;

    fn named(view: &View<'_>, name: &str) -> Result<Vec<Self>, Fault> {
        by_name(cluster::nodes(view)?.into_iter().map(Ok), name, |node| (&node.name, !node.is_member()))
    }
}

#[cfg(test)]
mod tests {
    use super::by_name;

    #[test]
    fn a_name_is_found_among_any_number_of_records() {
        let records = (0..=10_000).map(|id| Ok((id, if id == 10_000 { "Till" } else { "Other" })));
        assert_eq!(by_name(records, "till", |name| (*name, false)).unwrap(), [10_000]);
    }
}
