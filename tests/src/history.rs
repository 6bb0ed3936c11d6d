//! Checks whether the results that clients saw of a register are linearizable. It uses the search of Wing and
//! Gong, with Lowe's cache of visited states ("Testing for linearizability", 2017).
//!
//! The register is the stock of one SKU. Clients read it at `linearizable`, set it, and set it if it is
//! unchanged.

use std::collections::HashSet;

/// One operation of a client, with the times of its call and its answer. The times are from one clock, in any
/// unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation {
    pub called: u64,
    /// `None` if the outcome is unknown: the operation may have taken effect at any time after `called`, or
    /// never.
    pub returned: Option<u64>,
    pub action: Action,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Read {
        saw: i64,
    },
    Set {
        to: i64,
    },
    CompareAndSet {
        expected: i64,
        to: i64,
        /// `None` if the outcome is unknown.
        swapped: Option<bool>,
    },
}

impl Action {
    /// Returns the register after the operation; `None` if the client cannot have seen its result with this
    /// value.
    fn step(self, value: i64) -> Option<i64> {
        match self {
            Action::Read { saw } => (saw == value).then_some(value),
            Action::Set { to } => Some(to),
            Action::CompareAndSet { expected, to, swapped } => {
                let swaps = expected == value;
                match swapped {
                    Some(told) if told != swaps => None,
                    _ => Some(if swaps { to } else { value }),
                }
            }
        }
    }
}

/// Returns whether some order of the operations explains the results of all clients. In it each operation
/// takes effect between its call and its return. `initial` is the register before all of them.
pub fn is_linearizable(initial: i64, operations: &[Operation]) -> bool {
    let mut timeline = Timeline::new(operations);
    let mut done = vec![0u64; operations.len().div_ceil(64)];
    let mut tried: HashSet<(Vec<u64>, i64)> = HashSet::new();
    // The chosen operations so far, each with the value before it.
    let mut taken: Vec<(usize, i64)> = Vec::new();
    let mut value = initial;
    let mut at = timeline.first();
    while let Some(event) = at {
        match timeline.operation(event) {
            // A call: this operation may be the next one.
            (operation, true) => {
                let next = operations[operation].action.step(value).filter(|next| {
                    done[operation / 64] |= 1 << (operation % 64);
                    let is_new = tried.insert((done.clone(), *next));
                    if !is_new {
                        done[operation / 64] &= !(1 << (operation % 64));
                    }
                    is_new
                });
                match next {
                    Some(next) => {
                        taken.push((operation, value));
                        value = next;
                        timeline.take(operation);
                        at = timeline.first();
                    }
                    None => at = timeline.after(event),
                }
            }
            // The return of an operation that was not chosen: an earlier choice must change.
            (_, false) => {
                let Some((operation, before)) = taken.pop() else { return false };
                done[operation / 64] &= !(1 << (operation % 64));
                value = before;
                timeline.put_back(operation);
                at = timeline.after(Timeline::call(operation));
            }
        }
    }
    true
}

/// Calls and returns in the order of time, as a list from which operations can be removed and put back. The
/// call of operation `n` is event `2n`, its return `2n + 1`.
struct Timeline {
    next: Vec<usize>,
    previous: Vec<usize>,
}

impl Timeline {
    fn new(operations: &[Operation]) -> Timeline {
        let mut events: Vec<(u64, bool, usize)> = Vec::with_capacity(operations.len() * 2);
        for (number, operation) in operations.iter().enumerate() {
            events.push((operation.called, false, Timeline::call(number)));
            events.push((operation.returned.unwrap_or(u64::MAX), true, Timeline::call(number) + 1));
        }
        // At equal times calls come first, so that these operations overlap.
        events.sort_unstable();
        let head = operations.len() * 2;
        let mut next = vec![head; head + 1];
        let mut previous = vec![head; head + 1];
        let mut last = head;
        for (_, _, event) in events {
            next[last] = event;
            previous[event] = last;
            last = event;
        }
        next[last] = head;
        previous[head] = last;
        Timeline { next, previous }
    }

    fn call(operation: usize) -> usize {
        operation * 2
    }

    fn head(&self) -> usize {
        self.next.len() - 1
    }

    fn first(&self) -> Option<usize> {
        self.after(self.head())
    }

    fn after(&self, event: usize) -> Option<usize> {
        Some(self.next[event]).filter(|next| *next != self.head())
    }

    /// Returns the operation of an event, and whether the event is its call.
    fn operation(&self, event: usize) -> (usize, bool) {
        (event / 2, event.is_multiple_of(2))
    }

    fn take(&mut self, operation: usize) {
        for event in [Timeline::call(operation), Timeline::call(operation) + 1] {
            let before = self.previous[event];
            let after = self.next[event];
            self.next[before] = after;
            self.previous[after] = before;
        }
    }

    /// Reverts the last [`Timeline::take`] that is not yet reverted.
    fn put_back(&mut self, operation: usize) {
        for event in [Timeline::call(operation) + 1, Timeline::call(operation)] {
            let before = self.previous[event];
            let after = self.next[event];
            self.next[before] = event;
            self.previous[after] = event;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Action, Operation, is_linearizable};

    fn operation(called: u64, returned: u64, action: Action) -> Operation {
        Operation { called, returned: Some(returned), action }
    }

    fn read(called: u64, returned: u64, saw: i64) -> Operation {
        operation(called, returned, Action::Read { saw })
    }

    fn set(called: u64, returned: u64, to: i64) -> Operation {
        operation(called, returned, Action::Set { to })
    }

    fn swap(called: u64, returned: u64, expected: i64, to: i64, swapped: bool) -> Operation {
        operation(called, returned, Action::CompareAndSet { expected, to, swapped: Some(swapped) })
    }

    #[test]
    fn one_after_the_other() {
        assert!(is_linearizable(0, &[]));
        assert!(is_linearizable(0, &[read(0, 1, 0), set(2, 3, 5), read(4, 5, 5)]));
        assert!(!is_linearizable(0, &[read(0, 1, 1)]));
    }

    #[test]
    fn a_stale_read_is_found() {
        assert!(!is_linearizable(0, &[set(0, 1, 5), read(2, 3, 0)]));
        // While the set is under way a read may return either value, but never the old one after the new one.
        assert!(is_linearizable(0, &[set(0, 10, 5), read(1, 2, 0), read(3, 4, 5)]));
        assert!(!is_linearizable(0, &[set(0, 10, 5), read(1, 2, 5), read(3, 4, 0)]));
    }

    #[test]
    fn compare_and_set_takes_effect_once() {
        assert!(is_linearizable(0, &[swap(0, 5, 0, 1, true), swap(1, 6, 0, 2, false), read(7, 8, 1)]));
        assert!(!is_linearizable(0, &[swap(0, 5, 0, 1, true), swap(1, 6, 0, 2, true)]));
        assert!(!is_linearizable(0, &[swap(0, 1, 0, 1, false)]));
    }

    #[test]
    fn an_unknown_outcome_explains_either() {
        let lost = Operation { called: 0, returned: None, action: Action::Set { to: 7 } };
        assert!(is_linearizable(0, &[lost.clone(), read(1, 2, 0), read(3, 4, 7)]));
        assert!(is_linearizable(0, &[lost.clone(), read(1, 2, 0), read(3, 4, 0)]));
        assert!(!is_linearizable(0, &[lost, read(1, 2, 7), read(3, 4, 0)]));
    }

    /// Overlapping clients observe a real register in many histories. Each history is accepted. It is
    /// rejected once one read returns a value that was overwritten before the read began.
    #[test]
    fn planted_stale_reads_are_found_in_long_histories() {
        let mut seed = 0x9e37_79b9_7f4a_7c15_u64;
        let mut random = |below: u64| {
            seed ^= seed << 13;
            seed ^= seed >> 7;
            seed ^= seed << 17;
            seed % below
        };
        for _ in 0..50 {
            let mut history = Vec::new();
            let mut value = 0_i64;
            for point in 1..=400_u64 {
                // Each operation takes effect at `point * 10` and overlaps its neighbours.
                let called = point * 10 - random(25).min(point * 10);
                let returned = point * 10 + random(25);
                history.push(if random(2) == 0 {
                    value = point as i64;
                    set(called, returned, value)
                } else {
                    read(called, returned, value)
                });
            }
            assert!(is_linearizable(0, &history));
            let planted = history.iter_mut().rev().find_map(|operation| match &mut operation.action {
                Action::Read { saw } if *saw > 100 => Some(saw),
                _ => None,
            });
            // This value was overwritten at least a hundred points earlier.
            *planted.unwrap() -= 100;
            assert!(!is_linearizable(0, &history));
        }
    }
}
