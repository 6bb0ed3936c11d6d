//! Finds an order by the number that its customer knows. No index is needed: numbers grow with time, and ids begin with
//! the millisecond.

use storage::{Fault, Read, ReadBytes, Span};

use super::{Order, Orders};
use crate::ids::OrderId;
use crate::time::Timestamp;

/// The length of an id's timestamp.
const TIME_BYTES: usize = 6;
/// More orders than this never share a millisecond while the leader's clock runs.
const MAX_CONCURRENT: usize = 5_000;

pub fn by_number(read: &dyn ReadBytes, number: u64) -> Result<Option<(OrderId, Order)>, Fault> {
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
