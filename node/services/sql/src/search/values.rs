//! The part of a block's index for filters and facets: the products of each category, vendor and value of a custom field, and the
//! variants of each value of an option.

use std::collections::BTreeMap;
use std::sync::Arc;

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::ByNumber;
use super::card::{Choice, PriceList};
use super::listings::{Block, Part};
use super::mask::{Mask, SparseVariants, bit};
use crate::Error;

#[derive(Default)]
pub(super) struct Values {
    pub facets: BTreeMap<u32, Facet>,
}

/// Each spelling of a choice is a value of its own. The lists are apart, because a search reads all values, and few details.
#[derive(Default)]
pub(super) struct Facet {
    pub is_option: bool,
    pub values: Vec<Value>,
    pub details: Vec<Details>,
}

pub(super) struct Value {
    /// That of the [`Choice`].
    pub key: u64,
    /// A hash of the text.
    pub spelling: u64,
    pub products: Mask,
}

pub(super) struct Details {
    pub text: Arc<str>,
    /// Empty unless the facet is an option.
    pub variants: SparseVariants,
}

impl Values {
    /// Reads all facets except the custom fields that are not among `fields`.
    pub fn read(block: &Block<'_>, fields: &[u32]) -> Result<Values, Error> {
        let mut values = Values::default();
        let mut known = ByNumber::<usize>::default();
        block.each(PriceList::default(), &mut |place, card, bytes| {
            for (choice, text) in &card.choices {
                if !choice.is_field() || fields.contains(&choice.facet) {
                    let (value, _) = values.entry(&mut known, *choice, &bytes[text.clone()]);
                    value.products |= bit(place);
                }
            }
            for (position, offer) in card.offers.iter().enumerate() {
                for (choice, text) in offer.options().map(|at| &card.choices[at]) {
                    let (_, details) = values.entry(&mut known, *choice, &bytes[text.clone()]);
                    details.variants.insert(position, place);
                }
            }
        })?;
        Ok(values)
    }

    /// Returns a value, which is added if it is new. `known` has the position of each spelling in its facet.
    fn entry(
        &mut self,
        known: &mut ByNumber<usize>,
        choice: Choice,
        text: &[u8],
    ) -> (&mut Value, &mut Details) {
        let facet = self.facets.entry(choice.facet).or_default();
        let spelling = xxh3_64_with_seed(text, choice.key);
        let at = *known.entry(spelling).or_insert(facet.values.len());
        if at == facet.values.len() {
            facet.is_option = choice.is_option();
            facet.values.push(Value { key: choice.key, spelling, products: 0 });
            let text = Arc::from(String::from_utf8_lossy(text));
            facet.details.push(Details { text, variants: SparseVariants::default() });
        }
        (&mut facet.values[at], &mut facet.details[at])
    }
}

impl Part for Values {
    fn bytes(&self) -> usize {
        // An `Arc` has two counters before its text.
        let of_details =
            |details: &Details| size_of::<[usize; 2]>() + details.text.len() + details.variants.bytes();
        let of_facet = |facet: &Facet| {
            size_of::<Facet>()
                + facet.values.capacity() * (size_of::<Value>() + size_of::<Details>())
                + facet.details.iter().map(of_details).sum::<usize>()
        };
        self.facets.values().map(of_facet).sum()
    }
}
