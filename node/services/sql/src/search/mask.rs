//! Sets of the products of one block, as bits.
//!
//! A set of variants is a list of masks. The first has the products whose first variant is in the set, and so on. So one
//! operation tests a variant of every product.

/// The `rowid`s of one block. The triggers of [`listings`](super::listings) have the same number.
pub(super) const BLOCK: usize = Mask::BITS as usize;

/// A bit for each place in a block.
pub(super) type Mask = u128;

/// Returns the block of a `rowid`, and its place there.
pub(super) fn locate(product: u64) -> (usize, usize) {
    (product as usize / BLOCK, product as usize % BLOCK)
}

pub(super) fn bit(place: usize) -> Mask {
    1 << place
}

pub(super) fn count(mask: Mask) -> u64 {
    mask.count_ones().into()
}

/// Returns the places in ascending order.
pub(super) fn places(mut mask: Mask) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let place = mask.trailing_zeros() as usize;
        mask &= mask.checked_sub(1)?;
        Some(place)
    })
}

/// Sets a bit in one mask of a list, which grows as needed.
pub(super) fn insert(masks: &mut Vec<Mask>, at: usize, place: usize) {
    if masks.len() <= at {
        masks.resize(at + 1, 0);
    }
    masks[at] |= bit(place);
}

/// Returns the products that have any of these variants.
pub(super) fn with_any(variants: &[Mask]) -> Mask {
    variants.iter().fold(0, |all, products| all | products)
}

/// Returns the products that have a variant which is in both sets.
pub(super) fn with_both(one: &[Mask], other: &[Mask]) -> Mask {
    one.iter().zip(other).fold(0, |all, (one, other)| all | (one & other))
}

/// A set of variants that omits its empty masks, because one product may have thousands of variants.
#[derive(Default)]
pub(super) struct SparseVariants(Vec<(usize, Mask)>);

impl SparseVariants {
    /// `position` is that of the variant in its product.
    pub fn insert(&mut self, position: usize, place: usize) {
        match self.0.binary_search_by_key(&position, |(position, _)| *position) {
            Ok(at) => self.0[at].1 |= bit(place),
            Err(at) => self.0.insert(at, (position, bit(place))),
        }
    }

    /// As [`with_both`].
    pub fn with_both(&self, other: &[Mask]) -> Mask {
        self.0.iter().fold(0, |all, (position, products)| all | (products & other[*position]))
    }

    pub fn add_to(&self, variants: &mut [Mask]) {
        for (position, products) in &self.0 {
            variants[*position] |= products;
        }
    }

    pub fn bytes(&self) -> usize {
        self.0.capacity() * size_of::<(usize, Mask)>()
    }
}
