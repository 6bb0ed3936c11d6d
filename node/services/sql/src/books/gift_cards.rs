//! What the shop owes on gift cards. A past balance follows from the card's payments, refunds and history.

use rusqlite::{OptionalExtension, params};
use shop::Timestamp;
use shop::ids::{GiftCardId, OrderId};
use shopnode_api_types::books::{GiftCardBalance, GiftCardFigures};
use shopnode_api_types::pricing::{Bound, ShopZone};

use super::{Books, OrderFacts, Totals, add, get, parse};
use crate::Error;

/// What had happened to a card before a moment.
#[derive(Debug, Clone, Copy, Default)]
struct Until {
    issued: i64,
    redeemed: i64,
    restored: i64,
    revoked: i64,
    is_lapsed: bool,
}

impl Until {
    fn balance(self) -> i64 {
        self.issued - self.redeemed + self.restored - self.revoked
    }

    fn lapsed(self) -> i64 {
        if self.is_lapsed { self.balance() } else { 0 }
    }
}

/// Each change has the validity until then, and the card has the one since its last change.
const UNTIL: &str = "
    SELECT (SELECT coalesce(sum(captured), 0) FROM payments WHERE gift_card_id = ?1 AND +captured_at < ?2),
        (SELECT coalesce(sum(amount), 0) FROM refunds WHERE gift_card_id = ?1 AND destination = 'payment' AND +paid_at < ?2),
        revoked, disabled OR coalesce(expires_at < min(?2, ?3), 0)
    FROM (
        SELECT changed_at, revoked, disabled, expires_at FROM gift_card_history WHERE gift_card_id = ?1 AND changed_at >= ?2
        UNION ALL SELECT 'now', revoked, disabled, expires_at FROM gift_cards WHERE id = ?1
        ORDER BY 1 LIMIT 1
    )";

pub(super) fn liabilities(
    orders: &OrderFacts<'_>,
    now: Timestamp,
    books: &mut Books,
    totals: &mut Totals,
) -> Result<(), Error> {
    let db = orders.db;
    let period = &books.report.period;
    let zone = ShopZone::named(&period.time_zone).unwrap_or_default();
    // A card that expires in the course of today pays until midnight.
    let expired_before = zone.bound_of(zone.date(now), Bound::Start).plus_millis(1);
    let mut history = db.prepare(UNTIL)?;
    let mut refunded_by = db.prepare(
        "SELECT order_id FROM refunds WHERE gift_card_id = ? AND destination = 'gift_card' LIMIT 1",
    )?;
    let mut select = db.prepare(
        "SELECT id, code_ending, currency, amount, order_id FROM gift_cards WHERE created_at < ? ORDER BY id",
    )?;
    let mut rows = select.query([period.ends_at.to_string()])?;
    while let Some(row) = rows.next()? {
        let id: GiftCardId = get(row, 0)?;
        let issued: i64 = row.get(3)?;
        let bought_by: Option<String> = row.get(4)?;
        let refunded_by: Option<String> =
            refunded_by.query_one([id.to_string()], |row| row.get(0)).optional()?;
        if let Some(order) = bought_by.as_ref().or(refunded_by.as_ref())
            && orders.is_test(parse::<OrderId>(order)?)?
        {
            continue;
        }
        let mut until = |at: Timestamp| {
            if id.created_at() >= at {
                return Ok(Until::default());
            }
            history.query_one(params![id.to_string(), at.to_string(), expired_before.to_string()], |row| {
                let redeemed = row.get(0)?;
                let restored = row.get(1)?;
                let revoked = row.get(2)?;
                Ok(Until { issued, redeemed, restored, revoked, is_lapsed: row.get(3)? })
            })
        };
        let start = until(period.starts_at)?;
        let end = until(period.ends_at)?;
        let mut figures = GiftCardFigures {
            opening: start.balance() - start.lapsed(),
            refunded_onto: end.restored - start.restored,
            redeemed: start.redeemed - end.redeemed,
            revoked: start.revoked - end.revoked,
            expired_or_disabled: start.lapsed() - end.lapsed(),
            closing: end.balance() - end.lapsed(),
            ..GiftCardFigures::default()
        };
        let origin = match (bought_by, refunded_by) {
            (Some(_), _) => &mut figures.sold,
            (None, Some(_)) => &mut figures.refunded_onto,
            (None, None) => &mut figures.given,
        };
        *origin += end.issued - start.issued;
        if figures != GiftCardFigures::default() {
            let card = GiftCardBalance { id, code_ending: row.get(1)?, currency: get(row, 2)?, figures };
            add_figures(&mut totals.of(card.currency).gift_cards, figures)?;
            books.gift_cards.push(card);
        }
    }
    Ok(())
}

fn add_figures(sums: &mut GiftCardFigures, card: GiftCardFigures) -> Result<(), Error> {
    add(&mut sums.opening, card.opening)?;
    add(&mut sums.sold, card.sold)?;
    add(&mut sums.given, card.given)?;
    add(&mut sums.refunded_onto, card.refunded_onto)?;
    add(&mut sums.redeemed, card.redeemed)?;
    add(&mut sums.revoked, card.revoked)?;
    add(&mut sums.expired_or_disabled, card.expired_or_disabled)?;
    add(&mut sums.closing, card.closing)
}
