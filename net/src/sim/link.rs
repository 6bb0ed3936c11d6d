//! A link with a delay, a rate, a queue and random loss.

use std::time::Duration;

use super::Random;

/// The headers of IPv4 and UDP.
const HEADER_BYTES: u64 = 28;

/// The lasting properties of a link, which are the same in both directions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Link {
    pub round_trip: Duration,
    pub megabits: u64,
    pub loss_per_mille: u64,
    /// The longest time that a packet waits for its turn. A packet that would wait longer is dropped.
    pub queue: Duration,
}

impl Link {
    /// Within one site.
    pub const LAN: Link = Link::new(0, 10_000, 0);

    /// Returns a link with a queue of 100 ms.
    pub const fn new(round_trip_ms: u64, megabits: u64, loss_per_mille: u64) -> Link {
        let round_trip = Duration::from_millis(round_trip_ms);
        let queue = Duration::from_millis(100);
        Link { round_trip, megabits, loss_per_mille, queue }
    }
}

/// One direction of a link. Its times count from any fixed moment.
#[derive(Debug)]
pub struct Direction {
    link: Link,
    busy_until: Duration,
}

impl Direction {
    pub fn new(link: Link) -> Direction {
        Direction { link, busy_until: Duration::ZERO }
    }

    /// Sends a UDP packet. Returns when it arrives, or `None` if it is lost.
    pub fn send(&mut self, now: Duration, bytes: usize, random: &mut Random) -> Option<Duration> {
        if self.busy_until > now + self.link.queue {
            return None;
        }
        let bits = (bytes as u64 + HEADER_BYTES) * 8;
        self.busy_until = self.busy_until.max(now) + Duration::from_nanos(bits * 1_000 / self.link.megabits);
        (!random.chance(self.link.loss_per_mille)).then(|| self.busy_until + self.link.round_trip / 2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packets_wait_for_each_other_until_the_queue_is_full() {
        let mut direction = Direction::new(Link::new(80, 1, 0));
        let mut random = Random::new(1);
        // Each takes 10 ms.
        let sent = (0..20).filter_map(|_| direction.send(Duration::ZERO, 1_222, &mut random));
        assert!(sent.map(|arrival| arrival.as_millis()).eq((50..=150).step_by(10)));
    }
}
