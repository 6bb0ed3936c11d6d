//! Who may download the files of a line, and when.
//!
//! The order stores only how many of its lines were ever paid in full. [`Order::download_access`] derives the rest, so no
//! refund or dispute has to revoke anything.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::calendar::Date;
use crate::catalog::{PrivateFile, SkuRecord, Skus, Slug, private_file, release};
use crate::ctx::Ctx;
use crate::inventory::{self, Outstanding};
use crate::order::lifecycle::complete_if_done;
use crate::order::record::Draft;
use crate::order::{Line, LocationEvidence, Order, Orders, Status};
use crate::rejection::Halt;
use crate::table;
use crate::time::Timestamp;
use crate::version::{RELEASED_FILES_SINCE, SERVICE_LINES_SINCE};

/// How many exchanges are followed back to the order that was paid with money.
const MAX_EXCHANGES: usize = 10;

table!(
    /// The files with which a pre-order was released, by the order's number and the line's position.
    ReleasedFiles: (u64, u64) => Edition,
    audit: None, secrets: None, files: None, personal: None;
);

/// The files that a variant had at one time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edition {
    pub keys: Vec<Slug>,
    pub at: Timestamp,
}

storage::versioned!(Edition, 1);

/// Whether the buyer can download the files of a line, or else why not. New releases may add values.
// A hold stores these by position, so append new ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = DownloadAccess)]
pub enum Access {
    Granted,
    /// The order's total has not been captured.
    Unpaid,
    /// The line is paid, and its product's `ships_from` has not come.
    PreOrder,
    Canceled,
    Refunded,
    DisputeLost,
    /// The buyer declared a withdrawal before the payment arrived.
    Withdrawn,
    /// The order's personal data was erased.
    Erased,
    /// The order was paid with test money, and the shop is no longer in test mode, or was open to the public.
    TestOrder,
    /// The files were deleted, or those of a pre-order are late.
    NoFile,
}

/// The files of one line.
#[derive(Debug, Clone)]
pub struct Download {
    pub position: u16,
    pub access: Access,
    /// The first day of a pre-order.
    pub available_on: Option<Date>,
    pub files: Vec<(Slug, PrivateFile)>,
}

impl Access {
    /// Returns whether the buyer gets links. Those of a pre-order begin to work on its day.
    pub const fn has_links(self) -> bool {
        matches!(self, Self::Granted | Self::PreOrder)
    }
}

impl Line {
    /// Returns whether files are all that the line delivers. Its units count as shipped once they are paid.
    pub fn is_download(&self) -> bool {
        self.is_service && !self.downloads.is_empty()
    }

    /// Returns whether staff deliver the line. The shop delivers gift cards and downloads by itself.
    pub fn needs_fulfilment(&self) -> bool {
        !self.is_gift_card() && !self.is_download()
    }

    /// An e-book can be sold before its file exists.
    pub fn may_have_files(&self) -> bool {
        !self.downloads.is_empty() || (self.is_service && !self.is_custom())
    }
}

impl Order {
    pub fn has_services(&self) -> bool {
        self.lines.iter().any(|line| line.is_service)
    }

    /// Returns whether something is delivered that a cancellation cannot take back.
    pub fn is_partly_delivered(&self) -> bool {
        self.lines.iter().any(|line| !line.is_gift_card() && line.shipped() > 0)
    }

    /// Returns whether the buyer has ever had access to a file that was ordered.
    pub fn has_delivered_files(&self) -> bool {
        self.lines.iter().take(self.paid_lines.into()).any(|line| !line.downloads.is_empty())
    }

    /// Returns the access that the order itself gives to the files of a line.
    pub fn download_access(&self, position: u16) -> Access {
        let Some(line) = self.lines.get(usize::from(position)) else { return Access::Canceled };
        let units = self.priced_units(line);
        // A refund by amount names no line. It cannot be for one that has no price.
        let keeps_nothing =
            line.unit_price > 0 && self.totals.total > 0 && self.captured() > 0 && self.refundable() == 0;
        let mut ended = self.restore_hold.iter().flat_map(|hold| &hold.ended_downloads);
        if self.personal.is_none() {
            Access::Erased
        } else if let Some((_, access)) = ended.find(|(at, _)| *at == position) {
            *access
        } else if units == 0
            || self.cancel_wanted
            || matches!(self.status, Status::Canceled | Status::Expired)
        {
            Access::Canceled
        } else if self.has_lost_dispute() {
            Access::DisputeLost
        } else if position >= self.paid_lines {
            Access::Unpaid
        } else if keeps_nothing
            || self.refunded_units(position) >= units
            || self.is_refunded_by_reduction(position)
        {
            Access::Refunded
        } else if line.is_download() && line.shipped() == 0 {
            Access::Withdrawn
        } else {
            Access::Granted
        }
    }

    /// Returns whether the right to withdraw from a line has ended (Directive 2011/83/EU, Article 16(m)): it is a delivered
    /// download that was free, or to whose early delivery the buyer agreed. That consent does not cover lines that staff
    /// add later. The order does not know when a pre-order was released, so staff decide on that.
    pub fn is_withdrawal_waived(&self, position: u16) -> bool {
        let has_consent = self.withdrawal_waived_at.is_some() && usize::from(position) < self.placed_lines();
        self.lines.get(usize::from(position)).is_some_and(|line| {
            line.is_download()
                && line.shipped() > 0
                && line.ships_from.is_none()
                && (has_consent || line.total == 0)
        })
    }

    /// Records which of the lines from `first` on are services, and where their buyer lives.
    pub(super) fn mark_services<'a>(
        &mut self,
        first: usize,
        records: impl Iterator<Item = &'a SkuRecord>,
        active_version: u32,
    ) {
        for (line, record) in self.lines.iter_mut().skip(first).zip(records) {
            line.is_service = active_version >= SERVICE_LINES_SINCE
                && !record.details.needs_shipping
                && !record.is_gift_card;
        }
        if self.has_services() && self.location_evidence.is_none() {
            let personal = self.personal.as_ref().map(|personal| personal.reveal());
            let address =
                personal.and_then(|it| it.billing_address.as_ref().or(it.shipping_address.as_ref()));
            let billing_country = address.map(|address| address.country.clone());
            self.location_evidence = Some(Box::new(LocationEvidence { billing_country, card_country: None }));
        }
    }

    /// Ends the access to lines for which a reversed payment had paid.
    pub(crate) fn end_unpaid_access(&mut self) {
        let paid = 1..=self.captured();
        let covered = self.edits.iter().rfind(|edit| paid.contains(&edit.paid));
        self.paid_lines = self.paid_lines.min(covered.map_or(0, |edit| edit.added.start));
    }

    /// Returns when a line came into the order.
    fn ordered_at(&self, position: u16) -> Timestamp {
        let edit = self.edits.iter().find(|edit| edit.added.contains(&position));
        edit.map_or(self.created_at, |edit| edit.at)
    }

    fn has_lost_dispute(&self) -> bool {
        self.disputes().any(|dispute| dispute.status.is_lost())
    }
}

/// Begins the access to all lines once the order is paid. What is authorized or written off is not paid. Downloads that the
/// buyer has withdrawn from are held back like goods. It runs whenever an order is stored.
pub(super) fn grant(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
    if !is_grant_due(&draft.order) {
        return Ok(());
    }
    let mut rows = Outstanding::new();
    let free = crate::withdrawal::may_ship(&*ctx.tx, draft.id, &draft.order)?;
    for (line, mut units) in draft.order.lines.iter_mut().zip(free).filter(|(line, _)| line.is_download()) {
        for from in &mut line.allocations {
            let taken = from.outstanding().min(units);
            if taken > 0 {
                from.shipped += taken;
                units -= taken;
                inventory::add_to(&mut rows, &line.sku, line.variant, from.location, taken);
            }
        }
    }
    draft.order.paid_lines = draft.order.lines.len() as u16;
    inventory::fulfil(ctx, draft.id, rows)?;
    complete_if_done(ctx, draft);
    Ok(())
}

pub(super) fn is_grant_due(order: &Order) -> bool {
    order.lines.iter().any(Line::may_have_files)
        && matches!(order.status, Status::Open | Status::Completed)
        && !order.cancel_wanted
        && order.unpaid() <= 0
}

/// Returns the lines that have files. `allows_test` says whether test money pays for them.
pub fn of_order(
    read: &dyn ReadBytes,
    order: &Order,
    now: Timestamp,
    allows_test: bool,
) -> Result<Vec<Download>, Fault> {
    let positions = (0..).take(order.lines.len());
    positions.filter_map(|position| of_line(read, order, position, now, allows_test).transpose()).collect()
}

/// Returns the files of a line, and the access to them.
pub fn of_line(
    read: &dyn ReadBytes,
    order: &Order,
    position: u16,
    now: Timestamp,
    allows_test: bool,
) -> Result<Option<Download>, Fault> {
    let Some(line) = order.lines.get(usize::from(position)).filter(|line| line.may_have_files()) else {
        return Ok(None);
    };
    let files = files_of(read, order, line, position)?;
    if files.is_empty() && line.downloads.is_empty() {
        return Ok(None);
    }
    let available_on = release::expected_on(read, line, now)?;
    let access = match order.download_access(position) {
        Access::Granted if is_exchange_of_lost_payment(read, order)? => Access::DisputeLost,
        Access::Granted if order.is_test() && !allows_test => Access::TestOrder,
        Access::Granted if available_on.is_some() => Access::PreOrder,
        Access::Granted if files.is_empty() => Access::NoFile,
        access => access,
    };
    Ok(Some(Download { position, access, available_on, files }))
}

/// Records the files with which a pre-order is released. Later changes of the variant do not reach its buyer.
pub(crate) fn record_release(ctx: &mut Ctx<'_, '_>, order: &Order, position: u16) -> Result<(), Fault> {
    let key = (order.number, u64::from(position));
    if ctx.active_version < RELEASED_FILES_SINCE || ctx.tx.contains::<ReleasedFiles>(&key)? {
        return Ok(());
    }
    let Some(line) = order.lines.get(usize::from(position)) else { return Ok(()) };
    let keys = Vec::from_iter(files_of(&*ctx.tx, order, line, position)?.into_iter().map(|(key, _)| key));
    if keys.is_empty() || release::expected_on(&*ctx.tx, line, ctx.now)?.is_some() {
        return Ok(());
    }
    ctx.tx.put::<ReleasedFiles>(&key, &Edition { keys, at: ctx.now })
}

/// Returns the files that were ordered, or with which a pre-order was released. Until there are any, the line follows its
/// variant.
fn files_of(
    read: &dyn ReadBytes,
    order: &Order,
    line: &Line,
    position: u16,
) -> Result<Vec<(Slug, PrivateFile)>, Fault> {
    // Another product may have taken the SKU.
    let record = read.get::<Skus>(&line.current_sku(read)?)?.filter(|record| record.product == line.product);
    let released = read.get::<ReleasedFiles>(&(order.number, u64::from(position)))?;
    let is_waiting = released.is_none() && (line.ships_from.is_some() || line.downloads.is_empty());
    if is_waiting && let Some(record) = &record {
        return existing_files(read, &record.details.downloads);
    }
    let offered = record.map(|record| record.details.downloads).unwrap_or_default();
    let bought =
        released.unwrap_or_else(|| Edition { keys: line.downloads.clone(), at: order.ordered_at(position) });
    let mut files = existing_files(read, &bought.keys)?;
    // The key of a deleted file may have gone to another one.
    files.retain(|(key, file)| file.existed_at(bought.at) || offered.contains(key));
    if files.is_empty() {
        // Before active version 12, a variant's next file took the place of a deleted one.
        files = existing_files(read, &offered)?;
        files.retain(|(_, file)| file.created_at.is_none());
    }
    Ok(files)
}

fn existing_files(read: &dyn ReadBytes, keys: &[Slug]) -> Result<Vec<(Slug, PrivateFile)>, Fault> {
    let mut files = Vec::new();
    for key in keys {
        files.extend(private_file(read, key)?.map(|file| (key.clone(), file)));
    }
    Ok(files)
}

fn is_exchange_of_lost_payment(read: &dyn ReadBytes, order: &Order) -> Result<bool, Fault> {
    let mut from = order.exchange_of;
    for _ in 0..MAX_EXCHANGES {
        let Some(earlier) = from.map(|id| read.get::<Orders>(&id.order())).transpose()?.flatten() else {
            break;
        };
        if earlier.has_lost_dispute() {
            return Ok(true);
        }
        from = earlier.exchange_of;
    }
    Ok(false)
}
