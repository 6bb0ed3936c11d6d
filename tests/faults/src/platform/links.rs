//! The lasting links between simulated machines. No healing changes them.

use net::sim::{Link, Random};

use super::MACHINES;

/// The link between each two machines.
pub type Links = Vec<((usize, usize), Link)>;

pub fn uniform(link: Link) -> Links {
    pairs().map(|pair| (pair, link)).collect()
}

/// Spreads the machines over one to three sites, and draws the links between those.
pub fn draw(random: &mut Random) -> Links {
    let sites = [1, 2, 3, 3][random.below(4) as usize];
    let between = [(); 3].map(|()| {
        let round_trip_ms = [2, 10, 30, 60, 80, 150][random.below(6) as usize];
        let megabits = [5, 20, 100][random.below(3) as usize];
        Link::new(round_trip_ms, megabits, [0, 1, 10, 20][random.below(4) as usize])
    });
    let link = |one: usize, other: usize| if one == other { Link::LAN } else { between[one + other - 1] };
    pairs().map(|(one, other)| ((one, other), link(one % sites, other % sites))).collect()
}

fn pairs() -> impl Iterator<Item = (usize, usize)> {
    (0..MACHINES).flat_map(|other| (0..other).map(move |one| (one, other)))
}
