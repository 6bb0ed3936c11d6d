//! The value `page.sections` of the home page and of content pages.

use shop::catalog::{Category, Outline, Slug, category};
use shop::design::{BODY, Section, SettingValue};
use shop::storefront::Link;
use shopnode_api_types::Limit;
use shopnode_api_types::catalog::SearchQuery;
use shopnode_api_types::design::SettingType;
use shopnode_gateway::{Call, Problem};
use shopnode_theme::{Image, TemplateValues};
use storage::{Fault, View};

use super::home::{TILES, tiles};
use super::list::Listing;
use super::visit::{Dependencies, Visit};
use super::wholesale::advertises;

const PRODUCTS_OF_A_SECTION: u16 = 8;

#[derive(Default)]
pub struct Sections {
    pub list: Vec<TemplateValues>,
    first_product_image: Option<Image>,
    pub shows: Dependencies,
}

impl Sections {
    /// Skips the sections that the theme does not declare, and those with hidden products.
    pub async fn read(visit: &Visit, call: &Call, planned: &[Section]) -> Result<Sections, Problem> {
        let mut sections = Sections::default();
        for (at, section) in planned.iter().enumerate() {
            let Some(kind) = visit.theme.declarations.sections.get(&section.kind) else { continue };
            let shows_catalogue = || kind.settings.iter().any(|setting| setting.kind.shows_catalogue());
            if visit.hides_products() && (shows_catalogue() || advertises(section)) {
                continue;
            }
            let mut shown =
                call.read_records(|view| Ok(visit.frame.section(view, kind, section, at + 1)?)).await?.value;
            for setting in kind.settings.iter().filter(|setting| setting.kind.shows_catalogue()) {
                let wanted = setting.value_in(&section.settings).map(SettingValue::slugs).unwrap_or_default();
                // The kind `products` names its collection as the storefront's `home` does.
                if section.kind == "products" && setting.name == "collections" {
                    sections.add_products(visit, call, &mut shown, "products", &wanted).await?;
                } else if setting.kind == SettingType::Products {
                    sections.add_products(visit, call, &mut shown, &setting.name, &wanted).await?;
                } else {
                    let app = call.app.clone();
                    let found = call.read(move |view| match wanted.is_empty() {
                        true => Ok(app.derived.get::<Outline>(view)?.children(view, None, 0..TILES)?),
                        false => Ok(existing(view, &wanted)?),
                    });
                    let tiles = tiles(visit, call, found.await?.value, &mut sections.shows).await?;
                    shown.set(&setting.name, &tiles);
                }
            }
            sections.list.push(shown);
        }
        for shown in &mut sections.list {
            if shown.text("kind") == Some("hero") && shown.text("fallback") == Some("product") {
                shown.set_default("image", &sections.first_product_image);
            }
        }
        Ok(sections)
    }

    /// Reads the sections of a content page. Its own text comes first, unless the design gives it a place.
    pub async fn of_page(visit: &Visit, call: &Call, slug: &Slug) -> Result<Sections, Problem> {
        let planned = visit.design.pages.get(slug).map_or(&[][..], Vec::as_slice);
        let mut sections = Sections::read(visit, call, planned).await?;
        if !planned.iter().any(|section| section.kind == BODY) {
            sections.list.splice(..0, body_only(visit)?);
        }
        Ok(sections)
    }

    /// Returns the absolute URL of the first section's image that there is.
    pub fn image(&self, visit: &Visit) -> Option<String> {
        self.list.iter().find_map(TemplateValues::image_url).map(|url| visit.absolute(&url))
    }

    /// Sets `name` to the products of the first collection, or to the newest ones if none is wanted.
    async fn add_products(
        &mut self,
        visit: &Visit,
        call: &Call,
        shown: &mut TemplateValues,
        name: &str,
        wanted: &[Slug],
    ) -> Result<(), Problem> {
        let first = call.read_records(|view| Ok(existing(view, wanted)?)).await?.value.into_iter().next();
        if first.is_none() && !wanted.is_empty() {
            return Ok(());
        }
        let link = first.as_ref().map(|(slug, found)| visit.frame.collection_link(slug, found));
        let collection = first.map(|(slug, _)| slug);
        let limit = Limit::new(PRODUCTS_OF_A_SECTION);
        let query = SearchQuery { collection, limit, ..SearchQuery::default() };
        let cards = Listing::find(visit, call, query, &mut self.shows).await?.cards;
        if self.first_product_image.is_none() {
            self.first_product_image = cards.iter().find_map(|card| card.image().cloned());
        }
        shown.set(name, &cards);
        if name == "products" {
            shown.set_default("title", &link.as_ref().map(|link| &link.title));
            let url = link.and_then(|link| link.url).unwrap_or_else(|| visit.frame.link("/collections/all"));
            shown.set_default("link", &Link { title: visit.text("home", "view_all"), url });
        }
        Ok(())
    }
}

/// Returns the sections of a page that has only its own title and text.
pub fn body_only(visit: &Visit) -> Result<Vec<TemplateValues>, Problem> {
    let Some(kind) = visit.theme.declarations.sections.get(BODY) else { return Ok(Vec::new()) };
    Ok(vec![
        visit.app.read_now(|view| Ok(visit.frame.section(view, kind, &Section::of_kind(BODY), 0)?))?.value,
    ])
}

/// A collection may have been deleted since the section was written.
fn existing(view: &View<'_>, slugs: &[Slug]) -> Result<Vec<(Slug, Category)>, Fault> {
    let mut found = Vec::new();
    for slug in slugs {
        found.extend(category(view, slug)?.map(|category| (slug.clone(), category)));
    }
    Ok(found)
}
