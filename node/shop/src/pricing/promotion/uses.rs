//! Counts the uses of promotions. The command that changes an order's status also moves its uses, so a limit holds under
//! any load: an unpaid order holds a use, a confirmed one has used it, and a canceled or expired one has none.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storage::{Fault, Read, ReadBytes, Txn};

use super::{Guests, Promotion, PromotionStatus, Promotions};
use crate::catalog::Slug;
use crate::order::{self, Order, Status};
use crate::pricing::{Breakdown, Proof, Rules, Shopper};
use crate::table;
use crate::user::{holder_of, spellings_at};
use crate::version::{GUEST_LIMITS_SINCE, PERSONAL_USES_SINCE};

/// How many of a shopper's latest orders are searched for one that was confirmed. Whoever has more is not new.
const LATEST_ORDERS: usize = 20;

/// Begins the hash of a single-use code, and tells it apart from those of customers.
const OF_A_CODE: [u8; 16] = [0; 16];

/// A promotion, and the hash of a customer's id, an email address or a single-use code. Without a hash it counts for all
/// shoppers.
pub type Counter = (Slug, Option<[u8; 32]>);

table!(
    /// The uses of promotions. They outlive a promotion, because its orders do.
    PromotionUses: Counter => Uses,
    audit: None, secrets: None, files: None, personal: Exempt("hashes, which go when their orders are erased");
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Uses {
    /// Uses reserved by unpaid orders.
    pub held: u64,
    /// Uses by confirmed orders.
    pub used: u64,
}

storage::versioned!(Uses, 1);

/// Returns the uses of a promotion by all shoppers.
pub fn of(read: &dyn ReadBytes, promotion: &Slug) -> Result<Uses, Fault> {
    Ok(read.get::<PromotionUses>(&(promotion.clone(), None))?.unwrap_or_default())
}

/// Returns the uses of a single-use code.
pub fn of_code(read: &dyn ReadBytes, promotion: &Slug, code: &str) -> Result<Uses, Fault> {
    Ok(read.get::<PromotionUses>(&code_counter(promotion, code))?.unwrap_or_default())
}

/// Returns why a shopper cannot use a promotion once more. A final reason comes before one that may pass.
pub(crate) fn bar(
    read: &dyn ReadBytes,
    promotion: &Promotion,
    shopper: &Shopper<'_>,
) -> Result<Option<PromotionStatus>, Fault> {
    if shopper.proof == Proof::Nobody && needs_sign_in(promotion, shopper.active_version) {
        return Ok(Some(PromotionStatus::SignInRequired));
    }
    if promotion.first_order && has_ordered(read, shopper)? {
        return Ok(Some(PromotionStatus::NotFirstOrder));
    }
    let mut held = None;
    for counter in counters(promotion, shopper) {
        match exhausted(read, promotion, &counter)? {
            Some(PromotionStatus::Held) => held = Some(PromotionStatus::Held),
            Some(status) => return Ok(Some(status)),
            None => {}
        }
    }
    Ok(held)
}

/// Returns the counters in which a new order counts.
pub(crate) fn of_order(
    read: &dyn ReadBytes,
    rules: &Rules,
    breakdown: &Breakdown,
    shopper: &Shopper<'_>,
) -> Result<Vec<Counter>, Fault> {
    let mut all = Vec::new();
    for result in breakdown.promotions.iter().filter(|result| result.status == PromotionStatus::Applied) {
        if let Some(promotion) = rules.automatic.iter().find(|promotion| promotion.name == result.name) {
            all.extend(counters(promotion, shopper));
        } else if let Some(promotion) = read.get::<Promotions>(&result.name)? {
            all.extend(counters(&Promotion { code: result.code.clone(), ..promotion }, shopper));
        }
    }
    Ok(all)
}

/// Returns whether an order that gave its uses back can have them again.
pub(crate) fn are_free(read: &dyn ReadBytes, counters: &[Counter]) -> Result<bool, Fault> {
    for counter in counters {
        if let Some(promotion) = read.get::<Promotions>(&counter.0)?
            && exhausted(read, &promotion, counter)?.is_some()
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Moves an order's uses with its status. A new order had none before.
pub(crate) fn count(
    tx: &mut Txn<'_>,
    counters: &[Counter],
    before: Option<Status>,
    after: Status,
) -> Result<(), Fault> {
    let of = |status| match status {
        Status::PendingPayment => Uses { held: 1, used: 0 },
        Status::Open | Status::Completed => Uses { held: 0, used: 1 },
        Status::Canceled | Status::Expired => Uses::default(),
    };
    let before = before.map(of).unwrap_or_default();
    let after = of(after);
    for counter in counters.iter().filter(|_| before != after) {
        let Uses { held, used } = tx.get::<PromotionUses>(counter)?.unwrap_or_default();
        let uses = Uses {
            held: (held + after.held).saturating_sub(before.held),
            used: (used + after.used).saturating_sub(before.used),
        };
        if uses == Uses::default() {
            tx.delete::<PromotionUses>(counter)?;
        } else {
            tx.put::<PromotionUses>(counter, &uses)?;
        }
    }
    Ok(())
}

/// Takes an order out of the counters of its buyer, whose hashes would outlast an erasure. The other counters keep it.
pub(crate) fn erase(tx: &mut Txn<'_>, order: &mut Order) -> Result<(), Fault> {
    let is_personal = |counter: &Counter| counter.1.is_some_and(|hash| !hash.starts_with(&OF_A_CODE));
    let (personal, others): (Vec<_>, Vec<_>) = order.promotion_uses.drain(..).partition(is_personal);
    order.promotion_uses = others;
    count(tx, &personal, Some(order.status), Status::Canceled)
}

/// A guest can type a new address for each order, so only an account makes a limit per customer hold.
fn needs_sign_in(promotion: &Promotion, active_version: u32) -> bool {
    match promotion.guests {
        Some(guests) => guests == Guests::Refused,
        None => active_version >= GUEST_LIMITS_SINCE && limit_per_customer(promotion).is_some(),
    }
}

/// Returns the spellings of the address that a guest has typed. They are counted apart from proven ones, so that a
/// stranger uses up nothing of an account's, and learns nothing about it.
fn typed_emails(shopper: &Shopper<'_>) -> Vec<String> {
    let is_counted = shopper.proof == Proof::Nobody && shopper.active_version >= GUEST_LIMITS_SINCE;
    let mut emails = Vec::new();
    if let Some(email) = shopper.email.filter(|_| is_counted) {
        for spelling in &spellings_at(email, shopper.active_version) {
            emails.push(format!("guest\0{spelling}"));
        }
    }
    emails
}

fn limit_per_customer(promotion: &Promotion) -> Option<u32> {
    // Otherwise several first orders could be placed before one is paid.
    if promotion.first_order { Some(1) } else { promotion.max_uses_per_customer }
}

fn code_counter(promotion: &Slug, code: &str) -> Counter {
    let mut hash: [u8; 32] = Sha256::digest(code).into();
    hash[..OF_A_CODE.len()].copy_from_slice(&OF_A_CODE);
    (promotion.clone(), Some(hash))
}

fn counters(promotion: &Promotion, shopper: &Shopper<'_>) -> Vec<Counter> {
    let name = &promotion.name;
    let mut counters = vec![(name.clone(), None)];
    if let Some(code) = promotion.code.as_ref().filter(|_| promotion.single_use_codes) {
        counters.push(code_counter(name, code));
    }
    if limit_per_customer(promotion).is_some() {
        let emails = shopper.proven_email().map(|email| spellings_at(email, shopper.active_version));
        let typed = typed_emails(shopper);
        let identities = emails
            .iter()
            .flatten()
            .chain(&typed)
            .map(String::as_bytes)
            .chain(shopper.customer.as_ref().map(|id| &id.0[..]));
        let hash = |identity| Sha256::digest([name.as_str().as_bytes(), &[0], identity].concat()).into();
        counters.extend(identities.map(|identity| (name.clone(), Some(hash(identity)))));
    }
    counters
}

fn exhausted(
    read: &dyn ReadBytes,
    promotion: &Promotion,
    counter: &Counter,
) -> Result<Option<PromotionStatus>, Fault> {
    let (limit, status) = match counter.1 {
        None => (promotion.max_uses, PromotionStatus::UsedUp),
        Some(hash) if hash.starts_with(&OF_A_CODE) => (Some(1), PromotionStatus::UsedUp),
        Some(_) => (limit_per_customer(promotion), PromotionStatus::UsedByCustomer),
    };
    let Some(limit) = limit.map(u64::from) else { return Ok(None) };
    let Uses { held, used } = read.get::<PromotionUses>(counter)?.unwrap_or_default();
    let held = if storage::planted!("held-code-not-counted") { 0 } else { held };
    Ok(if used >= limit { Some(status) } else { (used + held >= limit).then_some(PromotionStatus::Held) })
}

/// Returns whether the shopper has a confirmed order: as this customer, as the customer with this address, or as a guest.
fn has_ordered(read: &dyn ReadBytes, shopper: &Shopper<'_>) -> Result<bool, Fault> {
    // Otherwise, orders that are never paid would push a confirmed one out of sight.
    let counts_unseen = shopper.active_version >= PERSONAL_USES_SINCE;
    let mut has_unseen = false;
    let mut orders = Vec::new();
    let mut customer = shopper.customer;
    if let Some(email) = shopper.proven_email() {
        // A stranger may have placed these. Only staff can check that, and may know of them.
        if shopper.proof == Proof::Staff {
            let spellings = spellings_at(email, shopper.active_version);
            let unclaimed = order::unclaimed_under(read, &spellings, None, LATEST_ORDERS)?;
            has_unseen = unclaimed.next.is_some();
            orders = unclaimed.items;
        }
        customer = customer.or(holder_of(read, email, shopper.owner, shopper.active_version)?);
    }
    if customer.is_some() {
        let past = crate::past_order::queries::list(read, customer, None, None, LATEST_ORDERS)?;
        if past.items.iter().any(crate::past_order::PastOrder::is_sale) {
            return Ok(true);
        }
        let own = order::queries::list_of_owner(read, shopper.owner, customer, true, None, LATEST_ORDERS)?;
        has_unseen |= past.next.is_some() || own.next.is_some();
        orders.extend(own.items);
    }
    if counts_unseen && has_unseen {
        return Ok(true);
    }
    Ok(orders.iter().any(|(_, order)| matches!(order.status, Status::Open | Status::Completed)))
}
