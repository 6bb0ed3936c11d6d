//! What the buyers of pre-orders were last told, and when to compare it with their product.
//!
//! A product can have any number of buyers, so saving it only plans a check. The worker takes that in steps.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use super::Kind;
use crate::calendar::{Date, UtcOffsets};
use crate::catalog::{Product, release};
use crate::ids::{OrderId, ProductId};
use crate::order::downloads::{self, Access};
use crate::order::{Order, Status};
use crate::payment::IndexProgress;
use crate::version::PRE_ORDER_EMAILS_SINCE;
use crate::{Ctx, Timestamp, table};

table!(
    /// The orders that wait for a product. One that has ended stays until the product's next check.
    PreOrders: (ProductId, OrderId) => Awaited,
    audit: None, secrets: None, files: None, personal: None;

    /// Products by the time at which their orders are checked.
    PreOrderChecks: (Timestamp, ProductId) => PreOrderCheck,
    audit: None, secrets: None, files: None, personal: None;

    /// The progress of [`ListPreOrders`](super::ListPreOrders). None: it has not begun.
    PreOrdersListed: () => IndexProgress,
    audit: None, secrets: None, files: None, personal: None;
);

/// What an order still waits for of one product.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Awaited {
    /// The expected days that are still ahead. Goods and paid files can have different ones.
    pub dates: BTreeSet<Date>,
    /// The positions of the lines whose files are not released.
    pub files: BTreeSet<u16>,
    /// Such an order still hears of a new date after the old one has passed.
    pub has_unshipped_units: bool,
}

storage::versioned!(Awaited, 1);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreOrderCheck {
    /// The last order that is done.
    pub after: Option<OrderId>,
}

storage::versioned!(PreOrderCheck, 1);

impl Awaited {
    pub(super) fn of(ctx: &Ctx<'_, '_>, order: &Order, product: ProductId) -> Result<Self, Fault> {
        let mut awaited = Self::default();
        for (position, line) in (0..).zip(&order.lines) {
            let is_wanted =
                order.personal.is_some() && order.priced_units(line) > order.refunded_units(position);
            if line.product != product || line.ships_from.is_none() || !is_wanted {
                continue;
            }
            let date = release::expected_on(&*ctx.tx, line, ctx.now)?;
            let is_unshipped = line.outstanding() > 0;
            let awaits_files = match access(ctx, order, position)? {
                Some(Access::PreOrder | Access::NoFile) => true,
                Some(Access::Unpaid) => date.is_some(),
                Some(_) => false,
                // An e-book can be sold before its file exists.
                None => line.is_service && is_unshipped,
            };
            awaited.dates.extend(date.filter(|_| is_unshipped || awaits_files));
            awaited.files.extend(awaits_files.then_some(position));
            awaited.has_unshipped_units |= is_unshipped;
        }
        Ok(awaited)
    }

    /// Returns the emails about what has changed since `told`.
    pub(super) fn news(
        &self,
        ctx: &Ctx<'_, '_>,
        order: &Order,
        product: ProductId,
        told: &Self,
    ) -> Result<Vec<Kind>, Fault> {
        // The confirmation of an order that is still being paid will name the new date.
        if !matches!(order.status, Status::Open | Status::Completed) {
            return Ok(Vec::new());
        }
        let mut news =
            Vec::from_iter((!self.dates.is_subset(&told.dates)).then_some(Kind::PreOrderMoved(product)));
        for position in &told.files {
            if access(ctx, order, *position)? == Some(Access::Granted) {
                news.push(Kind::DownloadReleased(product));
                break;
            }
        }
        Ok(news)
    }

    /// Stores it, and plans a check for each of its days.
    pub(super) fn store(
        &self,
        ctx: &mut Ctx<'_, '_>,
        product: ProductId,
        order: OrderId,
    ) -> Result<(), Fault> {
        if *self == Self::default() {
            return ctx.tx.delete::<PreOrders>(&(product, order)).map(drop);
        }
        for date in &self.dates {
            let at = UtcOffsets::read(&*ctx.tx)?.start_of(*date);
            ctx.tx.put::<PreOrderChecks>(&(at, product), &PreOrderCheck::default())?;
        }
        ctx.tx.put::<PreOrders>(&(product, order), self)
    }
}

/// Notes that the buyer knows today's dates of the order's pre-orders. A release that is not announced yet stays due.
pub(crate) fn list(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &Order) -> Result<(), Fault> {
    if ctx.active_version < PRE_ORDER_EMAILS_SINCE {
        return Ok(());
    }
    let lines = order.lines.iter().filter(|line| line.ships_from.is_some());
    for product in BTreeSet::from_iter(lines.map(|line| line.product)) {
        let mut awaited = Awaited::of(ctx, order, product)?;
        awaited.files.extend(ctx.tx.get::<PreOrders>(&(product, id))?.unwrap_or_default().files);
        awaited.store(ctx, product, id)?;
    }
    Ok(())
}

/// Plans a check if a product that orders wait for has another date, or other files.
pub(crate) fn product_saved(
    ctx: &mut Ctx<'_, '_>,
    id: ProductId,
    before: &Product,
    after: &Product,
) -> Result<(), Fault> {
    let [old_files, new_files] =
        [before, after].map(|product| product.variants.iter().map(|variant| &variant.details.downloads));
    let has_changed = before.details.ships_from != after.details.ships_from || old_files.ne(new_files);
    if has_changed && ctx.tx.scan(Span::<PreOrders>::prefix(&id)).next().transpose()?.is_some() {
        ctx.tx.put::<PreOrderChecks>(&(ctx.now, id), &PreOrderCheck::default())?;
    }
    Ok(())
}

/// Returns the check that has been due for longest.
pub fn due_check(read: &dyn ReadBytes, now: Timestamp) -> Result<Option<(Timestamp, ProductId)>, Fault> {
    let first = read.scan::<PreOrderChecks>(Span::all()).next().transpose()?;
    Ok(first.map(|(key, _)| key).filter(|(at, _)| *at <= now))
}

/// Returns whether [`ListPreOrders`](super::ListPreOrders) has read all orders.
pub fn are_listed(read: &dyn ReadBytes) -> Result<bool, Fault> {
    Ok(read.get::<PreOrdersListed>(&())? == Some(IndexProgress::Complete))
}

fn access(ctx: &Ctx<'_, '_>, order: &Order, position: u16) -> Result<Option<Access>, Fault> {
    // The link itself checks the test mode.
    Ok(downloads::of_line(&*ctx.tx, order, position, ctx.now, true)?.map(|download| download.access))
}
