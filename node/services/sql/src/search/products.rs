//! The part of a block's index that every search needs: which products and variants there are, their stock, and what
//! collections ask about.

use memchr::memmem;

use super::ByNumber;
use super::bloom::BloomFilter;
use super::card::PriceList;
use super::listings::{Block, Part};
use super::mask::{self, Mask, bit};
use crate::Error;

/// Ends each title. No UTF-8 has this byte, so no text is found across two titles.
const END_OF_TITLE: u8 = 0xff;

#[derive(Default)]
pub(super) struct Products {
    /// All variants. Every other set of the block's variants has as many masks.
    pub variants: Vec<Mask>,
    pub in_stock: Vec<Mask>,
    /// By place. An empty place repeats the next product.
    pub heads: Vec<Head>,
    pub summary: Summary,
    pub fewest_title_words: u8,
    /// The products of each tag, vendor and category, by its key.
    pub labels: ByNumber<Mask>,
    /// The folded titles.
    titles: Vec<u8>,
}

/// Enough of a block to rule out most products and labels that it lacks.
#[derive(Clone, Default)]
pub(super) struct Summary {
    pub lowest_id: u128,
    pub highest_id: u128,
    pub labels: BloomFilter,
}

#[derive(Clone, Copy)]
pub(super) struct Head {
    pub id: u128,
    pub sales_key: i64,
    pub title_words: u8,
    title_start: u32,
}

impl Products {
    pub fn read(block: &Block<'_>) -> Result<Products, Error> {
        let mut products = Products::default();
        block.each(PriceList::default(), &mut |place, card, bytes| {
            let head = Head {
                id: u128::from_be_bytes(card.id),
                sales_key: card.sales_key,
                title_words: card.title_words,
                title_start: products.titles.len() as u32,
            };
            products.heads.resize(place + 1, head);
            products.titles.extend_from_slice(card.title(bytes).as_bytes());
            products.titles.push(END_OF_TITLE);
            for key in card.keys(bytes) {
                *products.labels.entry(key).or_default() |= bit(place);
            }
            for (position, offer) in card.offers.iter().enumerate() {
                mask::insert(&mut products.variants, position, place);
                if offer.is_in_stock {
                    mask::insert(&mut products.in_stock, position, place);
                }
            }
        })?;
        products.in_stock.resize(products.variants.len(), 0);
        products.fewest_title_words = products.heads.iter().map(|head| head.title_words).min().unwrap_or(0);
        products.summary = Summary {
            lowest_id: products.heads.iter().map(|head| head.id).min().unwrap_or(0),
            highest_id: products.heads.iter().map(|head| head.id).max().unwrap_or(0),
            labels: BloomFilter::of(&Vec::from_iter(products.labels.keys().copied())),
        };
        Ok(products)
    }

    /// Returns the products that have a tag, a vendor or a category.
    pub fn labelled(&self, key: u64) -> Mask {
        self.labels.get(&key).copied().unwrap_or(0)
    }

    /// Returns the products whose title contains a folded text.
    pub fn titled(&self, text: &str) -> Mask {
        let mut found = 0;
        for at in memmem::find_iter(&self.titles, text.as_bytes()) {
            let next = self.heads.partition_point(|head| head.title_start as usize <= at);
            found |= next.checked_sub(1).map_or(0, bit);
        }
        found
    }
}

impl Part for Products {
    fn bytes(&self) -> usize {
        (self.variants.capacity() + self.in_stock.capacity()) * size_of::<Mask>()
            + self.heads.capacity() * size_of::<Head>()
            + self.labels.capacity() * size_of::<(u64, Mask)>()
            + self.summary.labels.bytes()
            + self.titles.capacity()
    }
}
