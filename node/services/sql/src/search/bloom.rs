//! A Bloom filter of hashes. All bits of a key are in one word, so a test reads one line of the processor's cache.

use std::sync::Arc;

/// Fewer than one in 100 absent keys then pass.
const KEYS_PER_WORD: usize = 3;
const BITS_PER_KEY: u32 = 4;

#[derive(Clone, Default)]
pub(super) struct BloomFilter(Arc<[u64]>);

impl BloomFilter {
    pub fn of(keys: &[u64]) -> BloomFilter {
        let count = keys.len().div_ceil(KEYS_PER_WORD);
        let mut words = vec![0_u64; count];
        for key in keys {
            words[position(*key, count)] |= bits(*key);
        }
        BloomFilter(Arc::from(words))
    }

    /// Returns `false` only if the key is absent.
    pub fn may_have(&self, key: u64) -> bool {
        let wanted = bits(key);
        self.0.get(position(key, self.0.len())).is_some_and(|word| word & wanted == wanted)
    }

    pub fn bytes(&self) -> usize {
        size_of_val::<[u64]>(&self.0)
    }
}

/// The upper half of a key chooses one of `count` words.
fn position(key: u64, count: usize) -> usize {
    (((key >> 32) * count as u64) >> 32) as usize
}

/// Each of a key's lowest bytes chooses a bit.
fn bits(key: u64) -> u64 {
    (0..BITS_PER_KEY).fold(0, |bits, byte| bits | (1_u64 << ((key >> (byte * u8::BITS)) % 64)))
}

#[cfg(test)]
mod tests {
    use xxhash_rust::xxh3::xxh3_64;

    use super::BloomFilter;

    #[test]
    fn every_key_passes_and_few_others_do() {
        let keys = Vec::from_iter((0..10_400_u32).map(|number| xxh3_64(&number.to_le_bytes())));
        let (present, absent) = keys.split_at(400);
        let filter = BloomFilter::of(present);
        assert!(present.iter().all(|key| filter.may_have(*key)));
        assert!(absent.iter().filter(|key| filter.may_have(**key)).count() < 100);
        assert!(!BloomFilter::of(&[]).may_have(u64::MAX));
    }
}
