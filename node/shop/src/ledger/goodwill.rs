//! Decides at which rates an amount is credited that names no item.
//!
//! The buyer has coffee for 17.80 at 7 % and a mug for 14.90 at 19 %, and gets 3.27 back. That is a tenth of each: 1.78 at
//! 7 % and 1.49 at 19 %. These shares stay as they are. Only when the mug comes back does its 1.49 move to 7 %, because nothing
//! is left at 19 % from which to take it.

use crate::ledger::posting::shares;
use crate::ledger::{Posting, Subject, balance, by_class, entries, post, total, without_gift_cards};
use crate::order::Order;
use crate::pricing::tax::TaxReason;

/// Spreads `amount` over the classes of what is sold, but never more than that is worth. The goodwill in `before` keeps its
/// classes as far as it can.
pub(crate) fn spread_goodwill(sold: &[Posting], before: &[Posting], amount: i64) -> Vec<Posting> {
    let amount = amount.min(total(sold)).max(0);
    if amount == 0 && before.iter().all(|posting| posting.subject != Subject::Goodwill) {
        return Vec::new();
    }
    let mut given = negated(&within(sold, before));
    if total(&given) > amount {
        given = shares(&given, amount);
    }
    let mut room = by_class(sold, Subject::Goodwill);
    given.iter().for_each(|posting| post(&mut room, posting, -1));
    // Goodwill lowers the price of goods before that of gift cards, which keep their value.
    let (cards, goods): (Vec<_>, Vec<_>) =
        room.into_iter().partition(|posting| posting.class.reason == Some(TaxReason::GiftCard));
    for room in [goods, cards] {
        let rest = (amount - total(&given)).min(total(&room));
        shares(&room, rest).iter().for_each(|posting| post(&mut given, posting, 1));
    }
    negated(&given)
}

/// Returns the goodwill among `postings`, cut down so that no class loses more than it has in `sold`.
pub(crate) fn within(sold: &[Posting], postings: &[Posting]) -> Vec<Posting> {
    let classes = by_class(sold, Subject::Goodwill);
    let mut kept = Vec::new();
    let goodwill = postings.iter().filter(|posting| posting.subject == Subject::Goodwill);
    for given in goodwill.map(|posting| posting.times(-1)) {
        let Some(room) = classes.iter().find(|room| room.class == given.class) else { continue };
        if given.net <= room.net && given.taxes.iter().zip(&room.taxes).all(|(tax, most)| tax <= most) {
            kept.push(given);
        } else {
            kept.extend(shares(std::slice::from_ref(room), given.total().min(room.total())));
        }
    }
    negated(&kept)
}

/// Returns what the buyer pays after all credits, without gift cards. Unlike the ledger's balance, it has no losses.
pub(crate) fn agreed_sale(order: &Order) -> Vec<Posting> {
    let booked = balance(&entries(order));
    let mut sold = Vec::from_iter(booked.iter().filter(|it| it.subject != Subject::Goodwill).cloned());
    sold.extend(spread_goodwill(&sold, &booked, total(&sold) - order.sale()));
    without_gift_cards(order, sold)
}

fn negated(postings: &[Posting]) -> Vec<Posting> {
    postings.iter().map(|posting| posting.times(-1)).collect()
}
