//! Mutates samples for the tests of parsers. Each test has `fuzz` in its name, and lies beside its parser.
//!
//! `FUZZ_RUNS` and `FUZZ_SEED` choose the inputs. `tests/fuzz/run` builds with counters on every branch, and an input
//! that reaches a new one becomes a sample too. Unlike `cargo fuzz`, this reaches private functions.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Mutex, PoisonError};

const QUICK_RUNS: u64 = 2_000;
const MAX_BYTES: usize = 4_096;

static COUNTERS: Mutex<Vec<&[AtomicU8]>> = Mutex::new(Vec::new());

/// Instrumented code calls this at the start: <https://clang.llvm.org/docs/SanitizerCoverage.html#inline-8bit-counters>.
#[allow(unsafe_code, reason = "LLVM looks for this name")]
#[unsafe(no_mangle)]
unsafe extern "C" fn __sanitizer_cov_8bit_counters_init(start: *const AtomicU8, end: *const AtomicU8) {
    // SAFETY: the two pointers bound a static array.
    let counters = unsafe { std::slice::from_raw_parts(start, end.addr() - start.addr()) };
    let mut known = COUNTERS.lock().unwrap_or_else(PoisonError::into_inner);
    if known.iter().all(|other| other.as_ptr() != start) {
        known.push(counters);
    }
}

/// Calls `parse` with mutations of the samples. It returns whether it accepts the input, and panics if that is wrong.
///
/// # Panics
/// When `parse` does, rejects a sample, or accepts everything.
pub fn fuzz(samples: &[impl AsRef<[u8]>], mut parse: impl FnMut(&[u8]) -> bool) {
    let setting = |name| std::env::var(name).ok().and_then(|value| value.parse().ok());
    let runs = setting("FUZZ_RUNS").unwrap_or(QUICK_RUNS);
    let seed = setting("FUZZ_SEED").unwrap_or(0);
    let mut corpus: Vec<Vec<u8>> = samples.iter().map(|sample| sample.as_ref().to_vec()).collect();
    assert!(corpus.iter().all(|sample| parse(sample)), "a sample is rejected");
    let mut random = Random(seed);
    let mut coverage = Coverage::new();
    let mut rejected = 0;
    for _ in 0..runs {
        let mut input = corpus[random.below(corpus.len())].clone();
        for _ in 0..1 << random.below(3) {
            let other = &corpus[random.below(corpus.len())];
            mutate(&mut input, other, &mut random);
        }
        let result = catch_unwind(AssertUnwindSafe(|| parse(&input)));
        assert!(result.is_ok(), "FUZZ_SEED={seed} FUZZ_RUNS={runs} fails at b\"{}\"", input.escape_ascii());
        rejected += u64::from(matches!(result, Ok(false)));
        if coverage.has_grown() {
            corpus.push(input);
        }
    }
    assert!(rejected > 0, "no input is rejected");
    println!("{rejected} of {runs} inputs rejected; {} reached new branches", corpus.len() - samples.len());
}

fn mutate(input: &mut Vec<u8>, other: &[u8], random: &mut Random) {
    const EDGES: [u64; 8] = [0, 1, 0x7f, 0x80, 0xff, 1 << 31, u64::MAX >> 1, u64::MAX];
    let at = random.below(input.len() + 1);
    let end = at + random.below((input.len() - at).min(16) + 1);
    let from = random.below(other.len() + 1);
    let piece = &other[from..from + random.below((other.len() - from).min(64) + 1)];
    let (range, new) = match random.below(8) {
        0 | 1 => (at..at + 1, vec![input.get(at).unwrap_or(&0) ^ 1 << random.below(8)]),
        2 => (at..at + 1, vec![random.below(256) as u8]),
        3 => {
            let width = 1 << random.below(4);
            (at..at + width, EDGES[random.below(EDGES.len())].to_be_bytes()[8 - width..].to_vec())
        }
        4 => (at..end, Vec::new()),
        5 => (at..end, piece.to_vec()),
        // Deep nesting and long lists.
        6 => (at..at, piece.repeat(1 << random.below(9))),
        _ => (at..input.len(), Vec::new()),
    };
    input.splice(range.start..range.end.min(input.len()), new);
    input.truncate(MAX_BYTES);
}

/// For each counter, the powers of two that it has reached.
struct Coverage(Vec<(&'static AtomicU8, u8)>);

impl Coverage {
    fn new() -> Coverage {
        let counters = COUNTERS.lock().unwrap_or_else(PoisonError::into_inner);
        Coverage(counters.iter().copied().flatten().map(|counter| (counter, 0)).collect())
    }

    fn has_grown(&mut self) -> bool {
        let mut has_grown = false;
        for (counter, seen) in &mut self.0 {
            if let Some(power) = counter.load(Ordering::Relaxed).checked_ilog2() {
                counter.store(0, Ordering::Relaxed);
                has_grown |= *seen & 1 << power == 0;
                *seen |= 1 << power;
            }
        }
        has_grown
    }
}

/// SplitMix64 (Steele, Lea, Flood 2014). `net` has one too, but its tests use this crate.
struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ z >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ z >> 31) as usize % bound
    }
}
