//! The menus in the storefront's header and footer.

use std::collections::{BTreeMap, BTreeSet};

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::storefront::{MenuItem, Menus, StorefrontSettings, SubmenuItem};
use shopnode_api_types::from_value;
use shopnode_api_types::storefront::redirect_key;
use shopnode_app::findings::references::leads_nowhere;
use shopnode_gateway::Problem;
use shopnode_languages::{Language, offered};
use shopnode_theme::{Frame, Locale, MenuLink};

use super::positions::{arranged, numbered};
use super::{read_storefront, save_storefront};
use crate::kit::{Form, Page, Screen, listed_collections, listed_pages};

fn record(menus: &Menus) -> Value {
    numbered(json!({"menus": menus}))
}

/// Returns the merchant's menus. In the place of an empty one, it has what shoppers see in this language.
fn shown(page: &Page, settings: &StorefrontSettings, language: Option<Language>) -> Result<Menus, Problem> {
    let app = &page.call.app;
    let read = app.read_now(|view| {
        let frame = Frame::read(view, &page.settings, settings, Locale { language, currency: None }, "")?;
        Ok(frame.with_collections(view, settings, &app.derived)?.with_blogs(
            view,
            settings,
            app.clock.now(),
        )?)
    });
    let frame = read?.value;
    let all_products = item(&frame.all_products_link());
    let mut menus = settings.menus.clone();
    if menus.main.is_empty() {
        menus.main = frame.menu.iter().map(item).collect();
    }
    if menus.footer.is_empty() {
        let others = menus
            .main
            .iter()
            .filter(|it| !it.url.as_ref().is_some_and(|url| url.ends_with("/collections/all")));
        let links = others.chain([&all_products]).filter_map(|it| link(&it.title, it.url.as_deref()));
        let title = frame.texts.get("frame", "shop").to_owned();
        menus.footer.push(MenuItem { title, url: None, links: links.collect() });
    }
    if menus.main.is_empty() {
        menus.main.push(all_products);
    }
    Ok(menus)
}

fn item(shown: &MenuLink) -> MenuItem {
    let links = shown.links.iter().filter_map(|it| link(&it.title, it.url.as_deref())).collect();
    MenuItem { title: shown.title.clone(), url: shown.url.clone(), links }
}

fn link(title: &str, url: Option<&str>) -> Option<SubmenuItem> {
    Some(SubmenuItem { title: title.to_owned(), url: url?.to_owned(), links: Vec::new() })
}

/// Returns the collections, pages and blogs that the field of a link suggests.
pub async fn targets(page: &Page) -> Result<Value, Problem> {
    let pages = listed_pages(page).await?;
    let collections = listed_collections(page).await?;
    let blogs = super::articles::blogs(page).await?;
    Ok(json!({"collections": collections, "pages": pages, "blogs": blogs}))
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let storefront = read_storefront(&page.call).await?;
    let targets = targets(&page).await?;
    let menus = shown(&page, &storefront.settings, None)?;
    let broken = broken_links(&page, &menus)?;
    let content =
        json!({"record": record(&menus), "own": storefront.settings.menus, "revision": storefront.revision});
    Ok(page.show("content/menus.html", content).and(targets).and(json!({"broken": broken})))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let current = read_storefront(&form.call).await?;
        let menus = shown(&page, &current.settings, None)?;
        let mut patch = arranged(&current, form.patch(&record(&menus))?)?;
        add_translations(&page, &current.settings, &menus, &mut patch)?;
        save_storefront(&form, patch).await
    };
    form.submit(saved, show(page.clone())).await
}

/// An automatic menu is translated by its collections. Once it is the merchant's own, it needs those titles as translations.
fn add_translations(
    page: &Page,
    settings: &StorefrontSettings,
    menus: &Menus,
    patch: &mut Value,
) -> Result<(), Problem> {
    let Ok(changed) = from_value::<Menus>(patch["menus"].clone()) else { return Ok(()) };
    let tags: BTreeMap<_, _> = settings.translations.keys().map(|tag| (tag.clone(), tag.as_str())).collect();
    for language in offered(settings).into_iter().skip(1) {
        let translated = shown(page, settings, Some(language))?;
        // A regional language may use the translations of a related one, which its own would hide.
        let tag = language.pick(&tags).copied().unwrap_or(language.tag());
        let known = settings.translations.get(tag);
        for (title, translation) in titles(menus).zip(titles(&translated)) {
            let is_known = known.is_some_and(|texts| texts.contains_key(title));
            if title != translation && !is_known && titles(&changed).any(|saved| saved == title) {
                patch["translations"][tag][title] = json!(translation);
            }
        }
    }
    Ok(())
}

fn titles(menus: &Menus) -> impl Iterator<Item = &String> {
    menus.entries().into_iter().map(|(title, _)| title)
}

/// Returns the blogs that neither of the merchant's menus links to.
pub async fn unlinked_blogs(page: &Page) -> Result<Vec<Slug>, Problem> {
    let menus = read_storefront(&page.call).await?.settings.menus;
    let blogs = super::articles::blogs(page).await?;
    let linked = Vec::from_iter(urls(&menus).map(redirect_key));
    let is_linked =
        |blog: &Slug| menus.main.is_empty() || linked.contains(&redirect_key(&format!("/blogs/{blog}")));
    Ok(blogs.into_iter().filter(|blog| !is_linked(blog)).collect())
}

fn broken_links(page: &Page, menus: &Menus) -> Result<BTreeSet<String>, Problem> {
    let read = page.call.app.read_now(|view| {
        let mut broken = BTreeSet::new();
        for url in urls(menus) {
            if leads_nowhere(view, url)? {
                broken.insert(url.to_owned());
            }
        }
        Ok(broken)
    });
    Ok(read?.value)
}

fn urls(menus: &Menus) -> impl Iterator<Item = &str> {
    menus.entries().into_iter().filter_map(|(_, url)| url).map(String::as_str)
}
