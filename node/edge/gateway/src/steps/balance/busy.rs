//! Decides whether this node is busy, with hysteresis. A busy node stays busy until its load is a quarter below the
//! threshold. So the state does not change with every request.

pub(super) struct Busy {
    begins_at: u32,
    is_busy: bool,
}

impl Busy {
    /// Makes a node busy at a load of `begins_at` thousandths.
    pub(super) fn new(begins_at: u32) -> Busy {
        Busy { begins_at, is_busy: false }
    }

    /// Updates the state with the current load, and returns whether the node is busy.
    pub(super) fn update(&mut self, load_per_mille: u32) -> bool {
        let threshold = if self.is_busy { self.begins_at - self.begins_at / 4 } else { self.begins_at };
        self.is_busy = load_per_mille >= threshold;
        self.is_busy
    }
}

#[cfg(test)]
mod tests {
    use super::Busy;

    #[test]
    fn it_begins_at_the_threshold_and_ends_well_below() {
        let mut busy = Busy::new(200);
        let seen: Vec<bool> =
            [0, 199, 200, 180, 150, 149, 199, 200].into_iter().map(|load| busy.update(load)).collect();
        assert_eq!(seen, [false, false, true, true, true, false, false, true]);
        assert!(Busy::new(0).update(0), "a threshold of 0 is always reached");
    }
}
