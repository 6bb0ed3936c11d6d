//! Counts what each customer holds or has bought of products with a limit per customer.
//!
//! An order's share follows from its record whenever it is stored, so no command has to remember the count.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Txn};

use crate::catalog::{SkuRecord, indexed_product};
use crate::ids::{CustomerId, ProductId};
use crate::order::{Order, Status};
use crate::{returns, table};

table!(
    /// The sums of the orders' shares.
    CustomerUnits: (CustomerId, ProductId) => CountedUnits,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountedUnits(pub u32);

storage::versioned!(CountedUnits, 1);

/// What one order adds to [`CustomerUnits`].
pub(crate) type Share = BTreeMap<(CustomerId, ProductId), u32>;

/// Returns the units that count against a customer's limit.
pub fn of(read: &dyn ReadBytes, customer: CustomerId, product: ProductId) -> Result<u32, Fault> {
    Ok(read.get::<CustomerUnits>(&(customer, product))?.unwrap_or_default().0)
}

/// Makes an order count for those of these products that have a limit now.
pub(super) fn mark<'a>(order: &mut Order, records: impl Iterator<Item = &'a SkuRecord>) {
    let limited = records.filter(|record| record.terms.max_per_customer.is_some());
    order.limited_products.extend(limited.map(|record| record.product));
}

pub(crate) fn share(order: &Order) -> Share {
    let mut share = Share::new();
    let counts = match order.status {
        Status::PendingPayment => !storage::planted!("held-units-not-counted"),
        Status::Open | Status::Completed => true,
        Status::Canceled | Status::Expired => false,
    };
    let Some(customer) = order.customer.filter(|_| counts) else { return share };
    for (position, line) in order.lines.iter().enumerate() {
        if order.limited_products.contains(&line.product) {
            // Until a return is closed, it can still become an exchange.
            let closed = order.returns.iter().filter(|one| one.status == returns::Status::Closed);
            let of_line = closed.flat_map(|one| &one.lines).filter(|back| usize::from(back.line) == position);
            let kept = order.priced_units(line).saturating_sub(of_line.map(|back| back.received).sum());
            *share.entry((customer, line.product)).or_default() += kept;
        }
    }
    share
}

/// Replaces an order's earlier share with its current one.
pub(super) fn count(tx: &mut Txn<'_>, before: &Share, order: &Order) -> Result<(), Fault> {
    let after = share(order);
    for key in before.keys().chain(after.keys().filter(|key| !before.contains_key(key))) {
        let [old, new] = [before, &after].map(|share| share.get(key).copied().unwrap_or(0));
        if old != new {
            match of(&*tx, key.0, key.1)?.saturating_sub(old).saturating_add(new) {
                0 => _ = tx.delete::<CustomerUnits>(key)?,
                units => tx.put::<CustomerUnits>(key, &CountedUnits(units))?,
            }
        }
    }
    Ok(())
}

/// Returns whether today's limits have room for a canceled or expired order.
pub(super) fn have_room(read: &dyn ReadBytes, order: &Order) -> Result<bool, Fault> {
    let Some(customer) = order.customer else { return Ok(true) };
    for &product in &order.limited_products {
        let units = order.lines.iter().filter(|line| line.product == product).map(|line| line.quantity).sum();
        if let Some(limit) = indexed_product(read, product)?.and_then(|found| found.details.max_per_customer)
            && of(read, customer, product)?.saturating_add(units) > limit
        {
            return Ok(false);
        }
    }
    Ok(true)
}
