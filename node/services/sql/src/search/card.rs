//! A card is all that a search needs to filter, count and sort one product, in a few bytes. The index of a block is made of its
//! cards. Raise `tables::REVISION` when the format changes.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use shop::catalog::membership::usual_price;
use shop::catalog::{MAX_OPTIONS, Product, Slug, Variant};
use shop::ids::ProductId;
use shop::pricing::{group_price, public_price};
use shop::{Currency, Timestamp};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::derived::sales_key;
use super::text::words;
use crate::words::fold;

/// The facets of a whole product. The facet of an option is a hash of its name.
pub(super) const CATEGORY: u32 = 0;
pub(super) const VENDOR: u32 = 1;
/// The facet of a custom field is a hash of its key with this bit.
const FIELD: u32 = 1 << 31;
/// A longer value is prose, by which nobody filters.
const MAX_FIELD_CHARS: usize = 100;
/// A price has its currency, the time from which it applies, its amount, and a flag: 1 if it is reduced, or this value if the
/// key of its group follows.
const OF_GROUP: u8 = 2;

/// A value of a facet, whatever its case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Choice {
    pub facet: u32,
    pub key: u64,
}

impl Choice {
    pub fn new(facet: u32, text: &str) -> Choice {
        Choice { facet, key: xxh3_64_with_seed(text.trim().to_lowercase().as_bytes(), facet.into()) }
    }

    /// Reads `name:value`.
    pub fn option(text: &str) -> Choice {
        let (name, value) = text.split_once(':').unwrap_or((text, ""));
        Choice::new((xxh3_64(name.trim().to_lowercase().as_bytes()) as u32 & !FIELD).max(VENDOR + 1), value)
    }

    /// Reads `key:value`.
    pub fn field(text: &str) -> Choice {
        let (key, value) = text.split_once(':').unwrap_or((text, ""));
        Choice::new(xxh3_64(key.as_bytes()) as u32 | FIELD, value)
    }

    pub fn is_field(self) -> bool {
        self.facet >= FIELD
    }

    pub fn is_option(self) -> bool {
        self.facet > VENDOR && !self.is_field()
    }
}

/// Returns the key by which a collection's conditions find a tag. Unlike a facet's, it ignores accents.
pub(super) fn tag_key(tag: &str) -> u64 {
    xxh3_64(format!("tag:{}", fold(tag.trim())).as_bytes())
}

/// Returns a tag as links have it: `Men's Sale` is `mens-sale`.
fn handle(tag: &str) -> String {
    let folded = fold(tag).replace(['\'', '\u{2019}'], "");
    let parts = folded.split(|c: char| !c.is_alphanumeric()).filter(|part| !part.is_empty());
    parts.collect::<Vec<_>>().join("-")
}

/// Returns the keys by which a link finds a tag: that of a tag which is its own handle, and that of any other.
pub(super) fn handle_keys(tag: &str) -> [u64; 2] {
    let handle = handle(tag);
    [tag_key(&handle), xxh3_64(format!("handle:{handle}").as_bytes())]
}

pub(super) fn vendor_key(vendor: &str) -> u64 {
    xxh3_64(format!("vendor:{}", fold(vendor.trim())).as_bytes())
}

pub(crate) fn encode(id: ProductId, product: &Product) -> Vec<u8> {
    // The position and the text of each choice.
    let mut choices = BTreeMap::<Choice, (u16, String)>::new();
    let mut add = |choice: Choice, text: &str| {
        let next = choices.len() as u16;
        choices.entry(choice).or_insert_with(|| (next, text.to_owned())).0
    };
    for category in product.categories() {
        add(Choice::new(CATEGORY, category.as_str()), category.as_str());
    }
    if let Some(vendor) = product.vendor.as_ref().filter(|vendor| !vendor.trim().is_empty()) {
        add(Choice::new(VENDOR, vendor), vendor);
    }
    // A card depends on its product alone, so it has private fields too. A search names those that it may use.
    for (key, value) in &product.details.fields {
        for item in value.items().into_iter().filter(|item| item.chars().count() <= MAX_FIELD_CHARS) {
            let text = format!("{key}:{item}");
            add(Choice::field(&text), &text);
        }
    }
    let mut variants = Vec::new();
    // Many variants share each value of an option.
    let mut positions = BTreeMap::new();
    for variant in &product.variants {
        let options = product.options.iter().zip(&variant.options).take(MAX_OPTIONS);
        variants.push(options.len() as u8);
        for (option, (name, value)) in options.enumerate() {
            let position: u16 = *positions.entry((option, value)).or_insert_with(|| {
                let text = format!("{}:{value}", name.replace(':', ""));
                add(Choice::option(&text), &text)
            });
            variants.extend(position.to_le_bytes());
        }
        let prices = prices(id, product, variant);
        variants.extend((prices.len() as u32).to_le_bytes());
        variants.extend(prices);
    }

    let mut card = id.0.to_vec();
    card.extend(sales_key(&id.to_string()).to_le_bytes());
    card.push(u8::try_from(words(&product.title).len()).unwrap_or(u8::MAX));
    let keys = product.tags.iter().map(|tag| tag_key(tag)).chain(product.vendor.as_deref().map(vendor_key));
    let keys = keys.chain(product.tags.iter().filter_map(|tag| {
        let [own, other] = handle_keys(tag);
        (own != tag_key(tag)).then_some(other)
    }));
    for part in [keys.flat_map(u64::to_le_bytes).collect(), fold(&product.title).into_bytes()] {
        card.extend((part.len() as u32).to_le_bytes());
        card.extend(part);
    }
    card.extend((choices.len() as u16).to_le_bytes());
    let mut choices: Vec<_> = choices.into_iter().collect();
    choices.sort_by_key(|(_, (position, _))| *position);
    for (choice, (_, text)) in choices {
        card.extend(choice.facet.to_le_bytes());
        card.extend(choice.key.to_le_bytes());
        card.extend((text.len() as u16).to_le_bytes());
        card.extend(text.bytes());
    }
    card.extend(variants);
    card
}

/// Returns what a guest and each group pay at any time, so that no row changes when a sale starts or ends.
fn prices(id: ProductId, product: &Product, variant: &Variant) -> Vec<u8> {
    let record = product.sku_record(id, variant);
    let changes = variant.details.price_rules.iter().flat_map(|rule| [rule.from, rule.until]).flatten();
    let times: BTreeSet<_> = changes.chain([Timestamp::default()]).collect();
    let groups: BTreeSet<_> =
        variant.details.price_rules.iter().filter_map(|rule| rule.group.as_ref()).collect();
    let mut bytes = Vec::new();
    for base in &variant.prices {
        let currency = base.currency;
        let usual = usual_price(variant, *base);
        let mut steps: Vec<_> =
            times.iter().filter_map(|at| Some((at, public_price(&record, currency, *at)?))).collect();
        steps.dedup_by_key(|(_, amount)| *amount);
        for (from, amount) in steps {
            bytes.extend(currency.as_str().bytes());
            bytes.extend(from.millis().to_le_bytes());
            bytes.extend(amount.to_le_bytes());
            bytes.push(u8::from(amount < usual));
        }
        for group in &groups {
            let mut steps: Vec<_> = times
                .iter()
                .filter_map(|at| Some((at, group_price(&record, group, currency, *at)?)))
                .collect();
            steps.dedup_by_key(|(_, amount)| *amount);
            for (from, amount) in steps {
                bytes.extend(currency.as_str().bytes());
                bytes.extend(from.millis().to_le_bytes());
                bytes.extend(amount.to_le_bytes());
                bytes.push(OF_GROUP);
                bytes.extend(group_key(group));
            }
        }
    }
    bytes
}

fn group_key(group: &Slug) -> [u8; 8] {
    xxh3_64(group.as_str().as_bytes()).to_le_bytes()
}

/// Whose prices a card is read with. The default has none.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct PriceList {
    currency: [u8; 3],
    group: Option<[u8; 8]>,
}

impl PriceList {
    /// Without a group, the prices are the public ones.
    pub fn new(currency: Currency, group: Option<&Slug>) -> PriceList {
        let currency = currency.as_str().as_bytes().try_into().unwrap_or_default();
        PriceList { currency, group: group.map(group_key) }
    }
}

/// The card that was read last, with the prices of one list at one time.
#[derive(Default)]
pub(super) struct Card {
    list: PriceList,
    now: Timestamp,
    pub id: [u8; 16],
    pub sales_key: i64,
    pub title_words: u8,
    /// Where the card's bytes have the keys of the tags and the vendor, and the folded title.
    keys: Range<usize>,
    title: Range<usize>,
    /// Each choice, and where the card's bytes have its text.
    pub choices: Vec<(Choice, Range<usize>)>,
    pub offers: Vec<Offer>,
    /// The time around `now` in which no price of the currency changes.
    pub period_ms: Range<u64>,
}

/// A variant.
pub(super) struct Offer {
    options: [u16; MAX_OPTIONS],
    option_count: u8,
    pub price: Option<i64>,
    /// Whether the public price is reduced.
    pub is_on_sale: bool,
    pub is_in_stock: bool,
}

impl Offer {
    /// Returns the positions of its options in [`Card::choices`].
    pub fn options(&self) -> impl Iterator<Item = usize> {
        self.options.iter().take(self.option_count.into()).map(|at| usize::from(*at))
    }
}

impl Card {
    pub fn new(list: PriceList, now: Timestamp) -> Card {
        Card { list, now, ..Card::default() }
    }

    /// Returns the keys of the tags, the vendor and the categories. `bytes` are those that the card was read from.
    pub fn keys(&self, bytes: &[u8]) -> impl Iterator<Item = u64> {
        let categories = self.choices.iter().filter(|(choice, _)| choice.facet == CATEGORY);
        let (keys, _) = bytes[self.keys.clone()].as_chunks::<8>();
        keys.iter().map(|key| u64::from_le_bytes(*key)).chain(categories.map(|(choice, _)| choice.key))
    }

    pub fn title<'a>(&self, bytes: &'a [u8]) -> &'a str {
        str::from_utf8(&bytes[self.title.clone()]).unwrap_or_default()
    }

    /// `in_stock` has `1` or `0` for each variant. Returns `None` if the bytes are no card.
    pub fn read(&mut self, bytes: &[u8], in_stock: &[u8]) -> Option<()> {
        let mut rest = bytes;
        self.id = take(&mut rest)?;
        self.sales_key = i64::from_le_bytes(take(&mut rest)?);
        self.title_words = u8::from_le_bytes(take(&mut rest)?);
        for part in [&mut self.keys, &mut self.title] {
            let length = u32::from_le_bytes(take(&mut rest)?) as usize;
            let start = bytes.len() - rest.len();
            rest = rest.get(length..)?;
            *part = start..start + length;
        }
        self.choices.clear();
        for _ in 0..u16::from_le_bytes(take(&mut rest)?) {
            let facet = u32::from_le_bytes(take(&mut rest)?);
            let key = u64::from_le_bytes(take(&mut rest)?);
            let length = usize::from(u16::from_le_bytes(take(&mut rest)?));
            let start = bytes.len() - rest.len();
            rest = rest.get(length..)?;
            self.choices.push((Choice { facet, key }, start..start + length));
        }
        self.offers.clear();
        self.period_ms = 0..u64::MAX;
        for flag in in_stock {
            let mut options = [0; MAX_OPTIONS];
            let option_count = u8::from_le_bytes(take(&mut rest)?);
            for option in options.get_mut(..usize::from(option_count))? {
                *option = u16::from_le_bytes(take(&mut rest)?);
                self.choices.get(usize::from(*option))?;
            }
            let mut own_price = None;
            let mut public_price = None;
            let mut is_on_sale = false;
            let length = u32::from_le_bytes(take(&mut rest)?) as usize;
            let mut prices = rest.split_off(..length)?;
            while !prices.is_empty() {
                let currency = take::<3>(&mut prices)?;
                let from = u64::from_le_bytes(take(&mut prices)?);
                let amount = take(&mut prices)?;
                let [kind] = take(&mut prices)?;
                let amount = Some(i64::from_le_bytes(amount));
                let is_listed = self.list.currency == currency;
                let applies = is_listed && from <= self.now.millis();
                if applies {
                    self.period_ms.start = self.period_ms.start.max(from);
                } else if is_listed {
                    self.period_ms.end = self.period_ms.end.min(from);
                }
                if kind == OF_GROUP {
                    let is_own = Some(take(&mut prices)?) == self.list.group;
                    own_price = if applies && is_own { amount } else { own_price };
                } else if applies {
                    public_price = amount;
                    is_on_sale = kind == 1;
                }
            }
            let price = own_price.or(public_price);
            self.offers.push(Offer { options, option_count, price, is_on_sale, is_in_stock: *flag == b'1' });
        }
        rest.is_empty().then_some(())
    }
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, rest) = bytes.split_first_chunk::<N>()?;
    *bytes = rest;
    Some(*taken)
}
