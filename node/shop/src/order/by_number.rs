//! Finds an order by the number that its customer knows. Numbers grow with time, and ids begin with the millisecond. So an
//! index is needed only for the period that the shop lives through twice, after its time was set back.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use super::{Order, Orders};
use crate::cluster::rewound_from;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::table;
use crate::time::Timestamp;
use crate::version::REWIND_SINCE;

/// The length of an id's timestamp.
const TIME_BYTES: usize = 6;
/// More orders than this never share a millisecond while the leader's clock runs.
const MAX_CONCURRENT: usize = 5_000;

table!(
    /// The orders that are dated between the two times of a rewind.
    OrdersByNumber: u64 => NumberedOrder,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NumberedOrder(pub OrderId);

storage::versioned!(NumberedOrder, 1);

pub(crate) fn index_number(tx: &mut Txn<'_>, id: OrderId, number: u64) -> Result<(), Fault> {
    tx.put::<OrdersByNumber>(&number, &NumberedOrder(id))
}

/// Indexes a new order if older ones may have later dates.
pub(super) fn note_new(ctx: &mut Ctx<'_, '_>, id: OrderId, number: u64) -> Result<(), Fault> {
    if ctx.active_version >= REWIND_SINCE && rewound_from(&*ctx.tx)? >= Some(id.created_at()) {
        index_number(ctx.tx, id, number)?;
    }
    Ok(())
}

pub fn by_number(read: &dyn ReadBytes, number: u64) -> Result<Option<(OrderId, Order)>, Fault> {
    if let Some(NumberedOrder(id)) = read.get::<OrdersByNumber>(&number)? {
        return Ok(read.get::<Orders>(&id)?.map(|order| (id, order)));
    }
    let least = |millis| OrderId::least_at(Timestamp::from_millis(millis));
    let mut low = 0;
    let mut high = (1 << (8 * TIME_BYTES)) - 1;
    while low < high {
        let middle = u64::midpoint(low, high);
        match read.scan(Span::<Orders>::from(&least(middle))).next().transpose()? {
            Some((_, order)) if order.number < number => low = middle + 1,
            _ => high = middle,
        }
    }
    // The orders of one millisecond stand in any order. So the order is among those on either side of this time.
    for span in [Span::<Orders>::from(&least(low)), Span::all().until(&least(low)).reversed()] {
        let mut nearest = None;
        for entry in read.scan(span).take(MAX_CONCURRENT) {
            let (id, order) = entry?;
            if order.number == number {
                return Ok(Some((id, order)));
            }
            if nearest.get_or_insert(id).0[..TIME_BYTES] != id.0[..TIME_BYTES] {
                break;
            }
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::by_number;
    use crate::catalog::Backorder;
    use crate::ids::OrderId;
    use crate::order::testing::{Desk, lines};
    use crate::order::{Order, Orders};

    #[test]
    fn every_order_is_found_also_among_others_of_its_millisecond() {
        let mut desk = Desk::new();
        desk.sell("JAM", 100, 1, Backorder::default());
        let first = desk.place(lines(&[("JAM", 1)]));
        let order = desk.order(first);
        let mut ids = vec![first];
        for later in 1..40u8 {
            let mut id = OrderId::least_at(desk.harness.now().plus_millis(1 + u64::from(later / 5).pow(3)));
            id.0[15] = later.wrapping_mul(101);
            desk.write::<Orders>(&id, &Order { number: order.number + u64::from(later), ..order.clone() });
            ids.push(id);
        }
        let found = |number| by_number(&desk.harness.view(), number).unwrap().map(|(id, _)| id);
        for (number, id) in (order.number..).zip(ids) {
            assert_eq!(found(number), Some(id));
        }
        assert_eq!([found(order.number - 1), found(order.number + 40)], [None, None]);
    }
}
