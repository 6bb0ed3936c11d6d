//! Made-up words, for names and titles that a search can tell apart.

use crate::order::mixed;

const SYLLABLES: [&str; 32] = [
    "ba", "ker", "lin", "mo", "sta", "vi", "dor", "pe", "ran", "tu", "gel", "fo", "ni", "wes", "ca", "hol",
    "mi", "ser", "jo", "lan", "de", "bru", "ka", "ton", "ri", "zen", "al", "po", "mar", "su", "el", "gri",
];

/// Returns one of `count` words. As in real text, a word's frequency falls with its rank (Zipf's law).
pub fn word(state: &mut u64, count: u32) -> String {
    let share = (mixed(state) >> 11) as f64 / (1_u64 << 53) as f64;
    let rank = f64::from(count).powf(share) as u64;
    let bits = mixed(&mut (rank + (u64::from(count) << 32)));
    (0..3 + bits % 2).map(|at| SYLLABLES[(bits >> (5 * at + 1)) as usize % SYLLABLES.len()]).collect()
}

pub fn words(state: &mut u64, length: usize, count: u32) -> String {
    (0..length).map(|_| word(state, count)).collect::<Vec<_>>().join(" ")
}
