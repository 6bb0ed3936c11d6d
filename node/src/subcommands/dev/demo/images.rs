//! Uploads the demo's images, those of the home page first. It can be repeated: whatever has an image keeps it.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use serde_json::json;
use shop::catalog::Slug;

use super::goods::{FAVOURITES, Goods, Item, goods};
use super::specials::specials;
use crate::subcommands::dev::api::{Api, text};

/// The name, without `.webp`, and the content of each file in `images/`, listed by `build.rs`.
static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/demo_images.rs"));

const HERO: &str = "hero";
const ICON: &str = "icon";
/// The image beside the home page's text.
const STORY: &str = "coffee-group-2";
/// The gift card shows some of what it buys.
const GIFT_CARD: [&str; 2] = ["coffee-group-3", "coffee-group-4"];
const ALL_SPECIALS: &str = "specials-group";
/// The collections that have the image of a category.
const COVERS: [(&str, &str); 7] = [
    ("pantry", "tea"),
    ("table", "ceramics"),
    ("living", "candles"),
    ("pastimes", "games"),
    ("favourites", "kitchen"),
    ("sale", "chocolate"),
    ("specials", "stationery"),
];

pub async fn add_images(api: &Api) -> Result<()> {
    let mut uploads = Uploads { api, urls: BTreeMap::new() };
    let hero = uploads.url(HERO).await?;
    let icon = uploads.url(ICON).await?;
    set_home_image(api, "hero", &hero, Some(&icon)).await?;
    set_home_image(api, "text", &uploads.url(STORY).await?, None).await?;
    for goods in goods()? {
        set_covers(api, goods, &uploads.url(&group(goods, 0)).await?).await?;
    }
    for gallery in galleries()? {
        set_gallery(api, &mut uploads, &gallery).await?;
    }
    Ok(())
}

/// The images of one product.
struct Gallery {
    slug: String,
    /// The names of the files. A card shows the second on hover.
    images: Vec<String>,
    /// For a product with colours, the SKUs that each image shows.
    skus: BTreeMap<String, Vec<String>>,
}

impl Gallery {
    fn without_colors(slug: &str, images: [&str; 2]) -> Self {
        Self { slug: slug.to_owned(), images: images.map(str::to_owned).to_vec(), skus: BTreeMap::new() }
    }

    /// Returns one image for each colour, and then a group. Before a colour's image, the group would hide it.
    fn of(item: Item<'_>) -> Result<Self> {
        let slug = item.slug()?;
        // In group `n`, thing `t` has the style `(t + n) % 5`, so each product is in one of them.
        let group = group(item.goods, (item.style + 5 - item.thing) % 5);
        if item.goods.colors.is_empty() {
            return Ok(Self::without_colors(slug.as_str(), [slug.as_str(), group.as_str()]));
        }
        let mut images = Vec::new();
        let mut skus = BTreeMap::new();
        for color in item.colors() {
            let image = in_color(item, color)?;
            let shown = item.variants().into_iter().filter(|variant| variant.color == Some(color));
            skus.insert(image.clone(), Vec::from_iter(shown.map(|variant| variant.sku)));
            images.push(image);
        }
        images.push(group);
        Ok(Self { slug: slug.as_str().to_owned(), images, skus })
    }
}

/// Returns the images of every product, those on the home page first.
fn galleries() -> Result<Vec<Gallery>> {
    let mut items: Vec<Item<'_>> = goods()?.iter().flat_map(Goods::items).collect();
    items.sort_by_key(|item| !FAVOURITES.contains(&(item.goods.slug.as_str(), item.thing, item.style)));
    let mut galleries = items.into_iter().map(Gallery::of).collect::<Result<Vec<_>>>()?;
    for special in specials()? {
        let slug = special.content()?.slug;
        galleries.push(Gallery::without_colors(slug.as_str(), [slug.as_str(), ALL_SPECIALS]));
    }
    galleries.push(Gallery::without_colors("gift-card", GIFT_CARD));
    Ok(galleries)
}

/// Returns the name of one of the five images that show a category's things together. `index` starts at 0.
fn group(goods: &Goods, index: usize) -> String {
    format!("{}-group-{}", goods.slug, index + 1)
}

/// Returns the name of a product's image in one of its category's colours.
fn in_color(item: Item<'_>, color: usize) -> Result<String> {
    let goods = item.goods;
    let subject = if goods.styles_look_alike {
        goods.things[item.thing].name[0].clone()
    } else {
        item.title()[0].clone()
    };
    let words = format!("{} {subject} {}", goods.slug, goods.colors[color].name[0]);
    let name = Slug::derive(&words).context("the name of an image")?;
    Ok(name.as_str().to_owned())
}

/// Sets the image of the first section of a kind, and the shop's icon.
async fn set_home_image(api: &Api, kind: &str, url: &str, icon: Option<&str>) -> Result<()> {
    let mut storefront = api.get("/admin/v1/storefront").await?;
    let mut sections = storefront["home"].as_array_mut().into_iter().flatten();
    let Some(section) = sections.find(|section| section["kind"] == kind && section["image"].is_null()) else {
        return Ok(());
    };
    section["image"] = url.into();
    let mut patch = json!({"home": storefront["home"]});
    if let Some(icon) = icon {
        patch["identity"] = json!({"icon": icon});
    }
    api.patch("/admin/v1/storefront", &patch).await.map(drop)
}

/// Sets the image of a category, and of the collections that share it.
async fn set_covers(api: &Api, goods: &Goods, url: &str) -> Result<()> {
    let covered = COVERS.iter().filter(|(_, category)| *category == goods.slug).map(|(slug, _)| *slug);
    for slug in covered.chain([goods.slug.as_str()]) {
        let path = format!("/admin/v1/categories/{slug}");
        if api.find(&path).await?.is_some_and(|category| category["details"]["image"].is_null()) {
            api.patch(&path, &json!({"details": {"image": url}})).await?;
        }
    }
    Ok(())
}

async fn set_gallery(api: &Api, uploads: &mut Uploads<'_>, gallery: &Gallery) -> Result<()> {
    let product = api.find(&format!("/store/v1/products/{}", gallery.slug)).await?;
    let Some(product) = product.filter(|product| product["images"][0].is_null()) else { return Ok(()) };
    let mut images = Vec::new();
    let mut image_variants = BTreeMap::new();
    for name in &gallery.images {
        let url = uploads.url(name).await?;
        if let Some(skus) = gallery.skus.get(name) {
            image_variants.insert(url.clone(), skus);
        }
        images.push(url);
    }
    let mut patch = json!({"images": images});
    if !image_variants.is_empty() {
        patch["details"] = json!({"image_variants": image_variants});
    }
    api.patch(&format!("/admin/v1/products/{}", text(&product, "/id")?), &patch).await.map(drop)
}

/// Uploads each file once, although several products show it.
struct Uploads<'a> {
    api: &'a Api,
    /// The URL of each uploaded file, by its name.
    urls: BTreeMap<String, String>,
}

impl Uploads<'_> {
    async fn url(&mut self, name: &str) -> Result<String> {
        if let Some(url) = self.urls.get(name) {
            return Ok(url.clone());
        }
        let url = self.api.upload(file(name)?).await?;
        self.urls.insert(name.to_owned(), url.clone());
        Ok(url)
    }
}

fn file(name: &str) -> Result<&'static [u8]> {
    let found = FILES.iter().find(|(known, _)| *known == name);
    found.map(|(_, content)| *content).with_context(|| format!("the demo has no image {name}.webp"))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{FILES, HERO, ICON, STORY, galleries};
    use crate::subcommands::dev::demo::demo;

    #[test]
    fn the_files_are_those_that_the_demo_shows() {
        let mut shown = BTreeSet::from([HERO, ICON, STORY].map(str::to_owned));
        shown.extend(galleries().unwrap().into_iter().flat_map(|gallery| gallery.images));
        let files = BTreeSet::from_iter(FILES.iter().map(|(name, _)| name.to_string()));
        let unmatched = Vec::from_iter(shown.symmetric_difference(&files));
        assert!(unmatched.is_empty(), "missing or unused: {unmatched:?}");
    }

    #[test]
    fn the_files_add_at_most_five_megabytes_to_the_binary() {
        let bytes: usize = FILES.iter().map(|(_, content)| content.len()).sum();
        assert!(bytes <= 5_000_000, "{bytes}");
    }

    #[test]
    fn the_first_image_of_a_variant_shows_its_colour() {
        let galleries = galleries().unwrap();
        let mut products = demo().unwrap().products;
        products.retain(|product| product.options.first().is_some_and(|option| option == "colour"));
        assert_eq!(products.len(), 50);
        for product in &products {
            let gallery = galleries.iter().find(|gallery| gallery.slug == product.slug.as_str()).unwrap();
            for variant in &product.variants {
                let sku = variant.sku.as_str().to_owned();
                let is_shown =
                    |image: &&String| gallery.skus.get(*image).is_none_or(|skus| skus.contains(&sku));
                let image = gallery.images.iter().find(is_shown).unwrap();
                assert!(image.ends_with(&format!("-{}", variant.options[0])), "{sku} shows {image}");
            }
        }
    }
}
