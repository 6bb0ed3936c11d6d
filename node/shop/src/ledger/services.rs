//! Finds the part of a sale that is for services, which a VAT return lists apart from goods.
//!
//! A mug at 30.00 and an e-book at 10.00 have the same rate, and the buyer gets 4.00 back as goodwill. The e-book bears a
//! quarter of that, so 9.00 are for services. Shipping belongs to the goods.

use crate::ledger::{Posting, Subject, by_class};
use crate::order::Order;
use crate::pricing::half_up;

/// Returns the services of a balance, with one posting for each class.
pub fn services(order: &Order, balance: &[Posting]) -> Vec<Posting> {
    if !order.has_services() {
        return Vec::new();
    }
    let sums = |counts: &dyn Fn(Subject) -> bool| {
        by_class(&Vec::from_iter(balance.iter().filter(|it| counts(it.subject)).cloned()), Subject::Goodwill)
    };
    let is_service = |at| order.lines.get(usize::from(at)).is_some_and(|line| line.is_service);
    let mut services = sums(&|subject| matches!(subject, Subject::Item(at) if is_service(at)));
    let sold = sums(&|subject| subject != Subject::Goodwill);
    let kept = sums(&|_| true);
    let share =
        |own: i64, kept: i64, sold: i64| if sold > 0 { half_up(own, kept.clamp(0, sold), sold) } else { 0 };
    for own in &mut services {
        let [sold, kept] = [&sold, &kept].map(|sums| sums.iter().find(|sum| sum.class == own.class));
        let Some((sold, kept)) = sold.zip(kept) else { continue };
        own.net = share(own.net, kept.net, sold.net);
        for ((own, kept), sold) in own.taxes.iter_mut().zip(&kept.taxes).zip(&sold.taxes) {
            *own = share(*own, *kept, *sold);
        }
    }
    services
}
