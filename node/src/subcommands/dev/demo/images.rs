//! Draws the demo's images and uploads them, those of the home page first. It can be repeated: whatever has an image
//! keeps it.

use std::collections::BTreeMap;

use anyhow::{Error, Result};
use futures::stream::{self, StreamExt, TryStreamExt};
use serde_json::{Value, json};
use shopnode_studio::{Look, Photo, Thing};

use super::goods::{FAVOURITES, Goods, Item, goods, item};
use super::specials::{Special, specials};
use crate::subcommands::dev::api::{Api, text};

/// The photos that are in progress at a time. One is drawn while the other is uploaded.
const MAX_CONCURRENT_PHOTOS: usize = 2;

/// The products in the home page's large image, and its wall.
const HERO: [(&str, usize, usize); 7] = [
    ("kitchen", 3, 3),
    ("garden", 2, 0),
    ("coffee", 0, 0),
    ("tea", 0, 3),
    ("ceramics", 0, 0),
    ("candles", 0, 3),
    ("ceramics", 3, 3),
];
const HERO_WALL: u32 = 0xd9cdb9;
const ICON: (&str, usize, usize) = ("ceramics", 0, 0);
const ICON_BACKDROP: u32 = 0x24483a;
const SPECIALS_BACKDROP: u32 = 0xe8e3da;
/// The category whose image the home page's text has.
const STORY: &str = "coffee";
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
    let hero = async {
        let hero = HERO.into_iter().map(item).collect::<Result<Vec<_>>>()?;
        let (things, looks) =
            (hero.iter().copied().map(thing).collect::<Result<Vec<_>>>()?, first_looks(hero)?);
        let hero = draw(api, move || Photo::banner(&things, HERO_WALL), vec![looks]).await?;
        let (mug, look) = (thing(item(ICON)?)?, first_looks([item(ICON)?])?);
        let icon = draw(api, move || Photo::icon(mug, ICON_BACKDROP), vec![look]).await?;
        set_home_image(api, "hero", &hero[0], Some(&icon[0])).await
    };
    let groups =
        stream::iter(goods()?).map(|goods| add_groups(api, goods)).buffer_unordered(MAX_CONCURRENT_PHOTOS);
    let ((), groups) = tokio::try_join!(hero, groups.try_collect::<BTreeMap<_, _>>())?;
    set_home_image(api, "text", &groups[STORY][1], None).await?;
    // The gift card shows some of what it buys.
    let card = api.find("/store/v1/products/gift-card").await?.filter(|card| card["images"][0].is_null());
    if let Some(id) = card.as_ref().and_then(|card| card["id"].as_str()) {
        api.patch(&format!("/admin/v1/products/{id}"), &json!({"images": groups[STORY][2..4]})).await?;
    }

    let mut things: Vec<(&Goods, usize)> =
        goods()?.iter().flat_map(|goods| (0..5).map(move |thing| (goods, thing))).collect();
    things.sort_by_key(|(goods, thing)| {
        !FAVOURITES.iter().any(|favourite| (favourite.0, favourite.1) == (goods.slug.as_str(), *thing))
    });
    let products = stream::iter(things)
        .map(|(goods, thing)| add_products(api, goods, thing, &groups[goods.slug.as_str()]));
    products.buffer_unordered(MAX_CONCURRENT_PHOTOS).try_collect::<()>().await?;
    add_specials(api).await
}

/// Draws each of the specials alone, and all of them together.
async fn add_specials(api: &Api) -> Result<()> {
    let (mut things, mut looks) = (Vec::<Thing>::new(), Vec::new());
    for Special { photo, .. } in specials()? {
        things.push(photo.model.parse().map_err(Error::msg)?);
        let (finish, label) =
            (photo.finish.parse().map_err(Error::msg)?, photo.label.each_ref().map(String::as_str));
        looks.push(Look { color: photo.rgb, finish, label, motif: 0 });
    }
    let all = things.clone();
    let group = draw(api, move || Photo::group(&all, HERO_WALL), vec![looks.clone()]).await?;
    for ((special, thing), look) in specials()?.iter().zip(things).zip(looks) {
        let product = api.find(&format!("/store/v1/products/{}", special.content()?.slug)).await?;
        let Some(product) = product.filter(|product| product["images"][0].is_null()) else { continue };
        let own = draw(api, move || Photo::single(thing, SPECIALS_BACKDROP), vec![vec![look]]).await?;
        api.patch(
            &format!("/admin/v1/products/{}", text(&product, "/id")?),
            &json!({"images": [own[0], group[0]]}),
        )
        .await?;
    }
    Ok(())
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

/// Draws the five things of a category together. In image `n`, thing `t` has the style `(t + n) % 5`, so each product is
/// in one of them. Returns the category's slug and the URLs.
async fn add_groups(api: &Api, goods: &'static Goods) -> Result<(&'static str, Vec<String>)> {
    let items = |n: usize| (0..5).map(move |thing| Item { goods, thing, style: (thing + n) % 5 });
    let things = items(0).map(thing).collect::<Result<Vec<_>>>()?;
    let looks = (0..5).map(|n| first_looks(items(n))).collect::<Result<_>>()?;
    let urls = draw(api, move || Photo::group(&things, goods.wall), looks).await?;
    let covered = COVERS.iter().filter(|(_, category)| *category == goods.slug).map(|(slug, _)| *slug);
    for slug in covered.chain([goods.slug.as_str()]) {
        let path = format!("/admin/v1/categories/{slug}");
        if api.find(&path).await?.is_some_and(|category| category["details"]["image"].is_null()) {
            api.patch(&path, &json!({"details": {"image": urls[0]}})).await?;
        }
    }
    Ok((goods.slug.as_str(), urls))
}

/// Adds the images of the five products that are one thing: one for each colour, and then a group.
async fn add_products(api: &Api, goods: &'static Goods, number: usize, groups: &[String]) -> Result<()> {
    // The images to draw, by what tells them apart.
    let (mut looks, mut products) = (BTreeMap::new(), Vec::new());
    for item in goods.items().filter(|item| item.thing == number) {
        let product = api.find(&format!("/store/v1/products/{}", item.slug()?)).await?;
        let Some(product) = product.filter(|product| product["images"][0].is_null()) else { continue };
        let mut shown: Vec<(_, Vec<String>)> = Vec::new();
        for variant in item.variants() {
            let look = look(item, variant.color)?;
            let key = (look.color, goods.styles[item.style].finish.as_str());
            looks.insert(key, vec![look]);
            match shown.last_mut().filter(|(last, _)| *last == key) {
                Some((_, skus)) => skus.push(variant.sku),
                None => shown.push((key, vec![variant.sku])),
            }
        }
        products.push((item, text(&product, "/id")?.to_owned(), shown));
    }
    if products.is_empty() {
        return Ok(());
    }
    let model = thing(Item { goods, thing: number, style: 0 })?;
    let urls =
        draw(api, move || Photo::single(model, goods.backdrop), looks.values().cloned().collect()).await?;
    let urls: BTreeMap<_, _> = looks.into_keys().zip(urls).collect();
    for (item, id, shown) in products {
        let mut images: Vec<&String> = shown.iter().map(|(key, _)| &urls[key]).collect();
        // The second image is the one that a card shows on hover.
        images.insert(1, &groups[(item.style + 5 - item.thing) % 5]);
        let mut patch = json!({"images": images});
        if shown.len() > 1 {
            let variants: Value = shown.into_iter().map(|(key, skus)| (urls[&key].clone(), skus)).collect();
            patch["details"] = json!({"image_variants": variants});
        }
        api.patch(&format!("/admin/v1/products/{id}"), &patch).await?;
    }
    Ok(())
}

/// Takes a photo, develops it with each list of looks, and returns the URLs.
async fn draw(
    api: &Api,
    photo: impl FnOnce() -> Photo + Send + 'static,
    looks: Vec<Vec<Look<'static>>>,
) -> Result<Vec<String>> {
    let files = tokio::task::spawn_blocking(move || {
        let photo = photo();
        looks.iter().map(|looks| photo.develop(&|thing| looks[thing])).collect::<Vec<_>>()
    });
    stream::iter(files.await?).then(|file| api.upload(file)).try_collect().await
}

fn thing(item: Item<'_>) -> Result<Thing> {
    item.goods.things[item.thing].model.parse().map_err(Error::msg)
}

fn look(item: Item<'_>, color: Option<usize>) -> Result<Look<'_>> {
    let (goods, style) = (item.goods, &item.goods.styles[item.style]);
    Ok(Look {
        color: color.map_or(style.rgb, |color| goods.colors[color].rgb),
        finish: style.finish.parse().map_err(Error::msg)?,
        label: [&goods.vendor, &style.name[0], &goods.things[item.thing].name[0]].map(String::as_str),
        motif: item.style,
    })
}

/// Returns the look of each product in its first colour.
fn first_looks(items: impl IntoIterator<Item = Item<'static>>) -> Result<Vec<Look<'static>>> {
    items.into_iter().map(|item| look(item, item.colors().first().copied())).collect()
}
