//! Finds the images that a record loads from other hosts, and replaces their URLs by those of the shop's copies.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use shop::catalog::{CategoryDetails, Content, Translation, image_in};
use shop::metadata::{Metadata, MetadataValue};
use shop::storefront::PageContent;

use super::Found;
use super::sku::short_hash;

/// The metadata keys that say where a product's copies came from begin with this. Their values list pairs of short hashes:
/// that of the original URL, then that of the copy's.
const SOURCES: &str = "image_sources";
const HASH_CHARS: usize = 8;
/// The limits of metadata: 500 characters in a value, and 20 keys.
const PAIRS_PER_KEY: usize = 29;
const MAX_KEYS: usize = 20;

/// The URLs of copies, by the URLs of their originals.
pub type Copies = BTreeMap<String, String>;

/// Returns the replacement for a URL, if it has one.
type Replace<'a> = &'a mut dyn FnMut(&str) -> Option<String>;

/// A record that refers to images.
pub trait HasImages: Clone {
    /// Calls `replace` for the URL of each image.
    fn map_images(&mut self, replace: Replace<'_>);

    fn image_urls(&self) -> BTreeSet<String> {
        let mut urls = BTreeSet::new();
        self.clone().map_images(&mut |url| {
            urls.insert(url.to_owned());
            None
        });
        urls
    }

    /// Returns the URLs of the images on other hosts.
    fn foreign_images(&self) -> BTreeSet<String> {
        let is_foreign =
            |url: &String| ["https://", "http://", "//"].iter().any(|start| url.starts_with(start));
        self.image_urls().into_iter().filter(is_foreign).collect()
    }

    fn use_copies(&mut self, copies: &Copies) {
        self.map_images(&mut |url| copies.get(url).cloned());
    }
}

impl HasImages for Content {
    fn map_images(&mut self, replace: Replace<'_>) {
        let details = &mut self.details;
        for mut url in take(&mut self.images) {
            if let Some(copy) = replace(&url) {
                if let Some(text) = details.image_texts.remove(&url) {
                    details.image_texts.entry(copy.clone()).or_insert(text);
                }
                for sku in details.image_variants.remove(&url).unwrap_or_default() {
                    let skus = details.image_variants.entry(copy.clone()).or_default();
                    if !skus.contains(&sku) {
                        skus.push(sku);
                    }
                }
                url = copy;
                // Two URLs may serve the same file.
                if self.images.contains(&url) {
                    continue;
                }
            }
            self.images.push(url);
        }
        details.swatches.values_mut().for_each(|swatch| map_url(swatch, replace));
        map_texts(&mut self.description, &mut details.translations, replace);
    }

    /// Also notes where the copies came from, so that importing the same file again keeps them.
    fn use_copies(&mut self, copies: &Copies) {
        let mut pairs = sources(&self.details.metadata);
        self.map_images(&mut |url| {
            let copy = copies.get(url)?;
            pairs.insert(short_hash(url), short_hash(copy));
            Some(copy.clone())
        });
        let used = own_images(self);
        pairs.retain(|_, copy| used.contains_key(copy.as_str()));
        let pairs: Vec<String> = pairs.into_iter().map(|(source, copy)| source + &copy).collect();
        let metadata = &mut self.details.metadata.0;
        metadata.retain(|key, _| !is_sources_key(key));
        let room = MAX_KEYS.saturating_sub(metadata.len());
        for (number, pairs) in pairs.chunks(PAIRS_PER_KEY).take(room).enumerate() {
            metadata.insert(format!("{SOURCES}_{number}"), MetadataValue::Text(pairs.join(" ")));
        }
    }
}

impl HasImages for CategoryDetails {
    fn map_images(&mut self, replace: Replace<'_>) {
        self.image.iter_mut().for_each(|url| map_url(url, replace));
        map_texts(&mut self.description, &mut self.translations, replace);
    }
}

impl HasImages for PageContent {
    fn map_images(&mut self, replace: Replace<'_>) {
        map_texts(&mut self.body, &mut self.translations, replace);
    }
}

impl Found {
    /// Replaces the file's URLs by the copies that the shop's product has of them.
    pub(super) fn keep_copies(&mut self, known: &Content) {
        let pairs = sources(&known.details.metadata);
        if pairs.is_empty() {
            return;
        }
        let own = own_images(known);
        let mut replace = |url: &str| own.get(pairs.get(&short_hash(url))?).cloned();
        self.content.map_images(&mut replace);
        for row in &mut self.origin.skus {
            row.image.iter_mut().chain(&mut row.more_images).for_each(|url| map_url(url, &mut replace));
        }
        // An export from before the copy must not remove these keys.
        let metadata = &mut self.content.details.metadata.0;
        for (key, value) in known.details.metadata.0.iter().filter(|(key, _)| is_sources_key(key)) {
            if metadata.len() < MAX_KEYS {
                metadata.insert(key.clone(), value.clone());
            }
        }
    }
}

fn is_sources_key(key: &str) -> bool {
    key.rsplit_once('_').is_some_and(|(name, number)| name == SOURCES && number.parse::<u8>().is_ok())
}

/// Returns the short hashes of copies by those of their originals.
fn sources(metadata: &Metadata) -> BTreeMap<String, String> {
    let mut pairs = BTreeMap::new();
    for (_, value) in metadata.0.iter().filter(|(key, _)| is_sources_key(key)) {
        let text = value.to_string();
        let listed = text.split(' ').filter_map(|pair| pair.split_at_checked(HASH_CHARS));
        pairs.extend(listed.map(|(source, copy)| (source.to_owned(), copy.to_owned())));
    }
    pairs
}

/// Returns the URLs of a product's stored images by their short hashes.
fn own_images(content: &Content) -> BTreeMap<String, String> {
    let own = content.image_urls().into_iter().filter(|url| image_in(url).is_some());
    own.map(|url| (short_hash(&url), url)).collect()
}

fn map_url(url: &mut String, replace: Replace<'_>) {
    if let Some(copy) = replace(url) {
        *url = copy;
    }
}

fn map_texts(html: &mut String, translations: &mut BTreeMap<String, Translation>, replace: Replace<'_>) {
    let translated = translations.values_mut().filter_map(|texts| texts.description.as_mut());
    for html in translated.chain([html]).filter(|html| html.contains("<img ")) {
        *html = map_html(html, replace);
    }
}

/// Replaces the sources of `<img>` elements. It relies on how the cleaner writes tags: in lower case, with double quotes,
/// and without `>` in a value.
fn map_html(html: &str, replace: Replace<'_>) -> String {
    let parts = html.split("<img").enumerate().map(|(number, part)| {
        let source = part.split_once(" src=\"").filter(|(before, _)| number > 0 && !before.contains('>'));
        let replaced = source.and_then(|(before, rest)| {
            let (url, after) = rest.split_once('"')?;
            Some(format!("{before} src=\"{}\"{after}", replace(&url.trim().replace("&amp;", "&"))?))
        });
        replaced.unwrap_or_else(|| part.to_owned())
    });
    parts.collect::<Vec<_>>().join("<img")
}
