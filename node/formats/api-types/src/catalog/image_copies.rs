//! Finds the images that a record loads from other hosts, and replaces their URLs by those of the shop's copies.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use shop::catalog::{CategoryDetails, Content, Translation};
use shop::storefront::PageContent;

use super::short_hash;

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

/// The URL of one image.
impl HasImages for String {
    fn map_images(&mut self, replace: Replace<'_>) {
        if let Some(copy) = replace(self) {
            *self = copy;
        }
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
        details.swatches.values_mut().for_each(|swatch| swatch.map_images(replace));
        map_texts(&mut self.description, &mut details.translations, replace);
    }

    /// Also notes where the copies came from, so that importing the same file again keeps them.
    fn use_copies(&mut self, copies: &Copies) {
        let mut copied = take(&mut self.details.copied_images);
        self.map_images(&mut |url| {
            let copy = copies.get(url)?;
            copied.insert(short_hash(url), copy.clone());
            Some(copy.clone())
        });
        let used = self.image_urls();
        copied.retain(|_, copy| used.contains(copy));
        self.details.copied_images = copied;
    }
}

impl HasImages for CategoryDetails {
    fn map_images(&mut self, replace: Replace<'_>) {
        self.image.iter_mut().for_each(|url| url.map_images(replace));
        map_texts(&mut self.description, &mut self.translations, replace);
    }
}

impl HasImages for PageContent {
    fn map_images(&mut self, replace: Replace<'_>) {
        map_texts(&mut self.body, &mut self.translations, replace);
    }
}

/// Returns what copying images has made of `content`, if `known` is the result.
pub(crate) fn with_copies_of(mut content: Content, known: &Content) -> Content {
    let copied = &known.details.copied_images;
    content.map_images(&mut |url| copied.get(&short_hash(url)).cloned());
    content.details.copied_images.clone_from(copied);
    content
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
