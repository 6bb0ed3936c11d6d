//! What every page and email shows of the shop. It has no data of the visitor, so pages made from it can be cached.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;
use shop::catalog::{Category, Outline, Slug, Translation, image_size};
use shop::derived::DerivedCache;
use shop::ids::OrderId;
use shop::settings::{Hidden, Settings};
use shop::storefront::{
    Access, Articles, Font, GuaranteeNotice, ImageFit, ImageRatio, MenuItem, POLICIES, Pages,
    StorefrontSettings, SubmenuItem, WithdrawalFunction, blogs, edited_texts,
};
use shop::subscriber::Forms;
use shop::{Currency, Timestamp};
use shopnode_api_types::catalog::image_srcset;
use shopnode_languages::{Language, Texts};
use storage::{Fault, Read, ReadBytes, Span, View};

use crate::format::encoded;
use crate::starter::STANDARD_TEXTS;
use crate::{Accent, Prepared, TemplateValues, address};

/// The most collections in a menu that the merchant has not written, and the most links below each.
const MENU_COLLECTIONS: usize = 6;
const MENU_LINKS: usize = 12;
/// The most blogs in that menu.
const MENU_BLOGS: usize = 3;

/// The language and currency that a visitor asks for. The shop's own apply where it does not offer them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Locale {
    pub language: Option<Language>,
    pub currency: Option<Currency>,
}

/// The value `shop` of templates.
#[derive(Debug, Clone, Serialize)]
pub struct Frame {
    pub name: String,
    pub description: Option<String>,
    /// The shop's address, without a trailing slash.
    pub base: String,
    /// Whether the shop serves the storefront's pages. If not, an email cannot link to them.
    pub has_storefront: bool,
    /// Whether customers can sign in.
    pub has_accounts: bool,
    /// Defined only for a visitor from whom the shop hides its prices or its products.
    #[serde(skip_serializing_if = "shop::extended::is_default")]
    pub hidden: Hidden,
    /// Whether every footer must link to `/withdrawal`.
    pub has_withdrawal: bool,
    /// The forms that work now.
    pub forms: Forms,
    /// Whether the checkout must show `parts/guarantee.html`.
    pub has_guarantee_notice: bool,
    /// The official image of that notice in this language, if the merchant has uploaded it.
    pub guarantee_image: Option<Image>,
    pub language: Language,
    /// `ltr` or `rtl`.
    pub direction: &'static str,
    #[serde(skip)]
    pub texts: Arc<Texts>,
    /// What the paths of this language start with: nothing, or such as `/de`.
    pub root: String,
    /// The shop's languages, the default first.
    pub languages: Vec<Language>,
    pub currency: Currency,
    /// The shop's currencies, the default first.
    pub currencies: Vec<Currency>,
    /// Such as `Europe/Berlin`. Null stands for UTC.
    pub time_zone: Option<String>,
    pub logo: Option<Image>,
    pub icon: Option<String>,
    #[serde(skip)]
    pub(crate) colour: Accent,
    pub accent: String,
    /// The colour of a label on `accent`.
    pub on_accent: String,
    pub font: Font,
    pub image_ratio: ImageRatio,
    pub image_fit: ImageFit,
    pub announcement: Option<String>,
    /// What the theme declares in `settings.toml`. Empty before [`Frame::with_design`].
    pub settings: TemplateValues,
    /// See [`look_hash`](crate::look_hash).
    #[serde(skip)]
    pub(crate) look: Option<String>,
    pub menu: Vec<MenuLink>,
    /// When a scheduled article may add its blog to the menu.
    #[serde(skip)]
    pub menu_changes_at: Option<Timestamp>,
    pub footer: Vec<MenuLink>,
    /// The slugs of the legal pages that exist.
    pub policies: Vec<&'static str>,
    /// The seller's legal name and address, line by line.
    pub address: Vec<String>,
    pub email: Option<String>,
    pub phone: Option<String>,
    pub vat_id: Option<String>,
    #[serde(skip)]
    translations: BTreeMap<String, String>,
    #[serde(skip)]
    pub(crate) prepared: PreparedFrame,
}

/// What [`Frame::shared`] has prepared. A clone of the frame can be changed, so it starts without.
#[derive(Debug)]
pub(crate) struct PreparedFrame(pub Option<Prepared>);

impl Clone for PreparedFrame {
    fn clone(&self) -> Self {
        Self(None)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MenuLink {
    pub title: String,
    pub url: Option<String>,
    pub links: Vec<MenuLink>,
}

impl MenuLink {
    /// Returns the first link with this URL, on this level or below it.
    fn find(&self, url: &Option<String>) -> Option<&MenuLink> {
        if self.url == *url { Some(self) } else { self.links.iter().find_map(|link| link.find(url)) }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Image {
    pub url: String,
    /// Empty for an image that the shop does not store.
    pub srcset: String,
    pub alt: String,
    pub width: Option<u32>,
    pub height: Option<u32>,
}

impl Image {
    /// # Errors
    /// When the state cannot be read.
    pub fn read(read: &dyn ReadBytes, url: &str, alt: &str) -> Result<Image, Fault> {
        let size = image_size(read, url)?;
        let width = size.map(|size| size.width);
        let height = size.map(|size| size.height);
        Ok(Image { url: url.to_owned(), srcset: image_srcset(url), alt: alt.to_owned(), width, height })
    }
}

impl Frame {
    /// Reads the frame. `base` is the shop's public address.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn read(
        read: &dyn ReadBytes,
        settings: &Settings,
        storefront: &StorefrontSettings,
        locale: Locale,
        base: &str,
    ) -> Result<Frame, Fault> {
        let languages = shopnode_languages::offered(storefront);
        let further = storefront.currencies.iter().copied().filter(|currency| *currency != settings.currency);
        let currencies: Vec<_> = [settings.currency].into_iter().chain(further).collect();
        let language = locale.language.and_then(|wanted| wanted.among(&languages)).unwrap_or(languages[0]);
        let texts = Texts::of_storefront(read, language, storefront)?;
        let identity = &storefront.identity;
        let colour = identity.accent.as_deref().and_then(Accent::parse).unwrap_or_default();
        let mut frame = Frame {
            name: settings.store_name.clone(),
            description: None,
            base: base.trim_end_matches('/').to_owned(),
            has_storefront: storefront.access != Access::Off,
            has_accounts: false,
            hidden: Hidden::Nothing,
            forms: storefront.forms,
            has_withdrawal: storefront.withdrawal_function == WithdrawalFunction::On,
            has_guarantee_notice: storefront.guarantee_notice == GuaranteeNotice::On,
            guarantee_image: (language.pick(&storefront.guarantee_images))
                .map(|url| Image::read(read, url, texts.get("guarantee", "title")))
                .transpose()?,
            language,
            direction: language.direction(),
            root: String::new(),
            languages,
            currency: locale
                .currency
                .filter(|wanted| currencies.contains(wanted))
                .unwrap_or(settings.currency),
            currencies,
            time_zone: settings.time_zone.clone(),
            logo: identity
                .logo
                .as_ref()
                .map(|url| Image::read(read, url, &settings.store_name))
                .transpose()?,
            icon: identity.icon.clone(),
            colour,
            accent: colour.to_string(),
            on_accent: colour.label().to_string(),
            font: identity.font,
            image_ratio: storefront.image_ratio,
            image_fit: storefront.image_fit,
            announcement: None,
            settings: TemplateValues::default(),
            look: None,
            menu: Vec::new(),
            menu_changes_at: None,
            footer: Vec::new(),
            policies: policies(read)?,
            address: identity
                .address
                .as_ref()
                .map(|seller| address::lines(seller, &texts))
                .unwrap_or_default(),
            email: identity.email.clone(),
            phone: identity.phone.clone(),
            vat_id: identity.vat_id.clone(),
            translations: match language.pick(&storefront.translations) {
                Some(translations) => edited_texts(read)?.shown(translations),
                None => BTreeMap::new(),
            },
            texts,
            prepared: PreparedFrame(None),
        };
        frame.root = frame.root_of(language);
        frame.description = identity.description.as_deref().map(|text| frame.translate(text));
        frame.announcement = storefront.announcement.as_deref().map(|text| frame.translate(text));
        frame.footer = frame.links(&storefront.menus.footer);
        frame.menu = frame.links(&storefront.menus.main);
        Ok(frame)
    }

    /// Adds the collections to a menu that the merchant has not written.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn with_collections(
        mut self,
        view: &View<'_>,
        storefront: &StorefrontSettings,
        cache: &DerivedCache,
    ) -> Result<Frame, Fault> {
        if storefront.menus.main.is_empty() {
            let outline = cache.get::<Outline>(view)?;
            self.menu = self.collections_menu(view, &outline)?;
        }
        Ok(self)
    }

    /// Adds the blogs to a menu that the merchant has not written.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn with_blogs(
        mut self,
        read: &dyn ReadBytes,
        storefront: &StorefrontSettings,
        now: Timestamp,
    ) -> Result<Frame, Fault> {
        if !storefront.menus.main.is_empty() {
            return Ok(self);
        }
        let mut shown = Vec::new();
        for blog in blogs(read)? {
            if shown.len() < MENU_BLOGS && self.has_visible_article(read, &blog, now)? {
                shown.push(blog);
            }
        }
        // Templates show this link only in an empty menu.
        if self.menu.is_empty() && !shown.is_empty() {
            self.menu.push(self.all_products_link());
        }
        for blog in &shown {
            self.menu.push(self.blog_link(blog));
        }
        Ok(self)
    }

    /// If the blog has none, the menu changes when its next article is due.
    fn has_visible_article(
        &mut self,
        read: &dyn ReadBytes,
        blog: &Slug,
        now: Timestamp,
    ) -> Result<bool, Fault> {
        let mut changes_at = self.menu_changes_at;
        for entry in read.scan(Span::<Articles>::prefix(blog)) {
            let (_, article) = entry?;
            if article.is_visible(now) {
                return Ok(true);
            }
            if !article.content.hidden {
                changes_at = changes_at.into_iter().chain([article.time()]).min();
            }
        }
        self.menu_changes_at = changes_at;
        Ok(false)
    }

    /// Returns the frame for use in many pages, which then share their header and footer.
    pub fn shared(mut self) -> Arc<Frame> {
        self.prepared = PreparedFrame(Some(Prepared::of(&self)));
        Arc::new(self)
    }

    #[must_use]
    pub fn with_accounts(self, has_accounts: bool) -> Frame {
        // The forms need the same as signing in: a mail server, and a public address for links.
        Frame { has_accounts, forms: if has_accounts { self.forms } else { Forms::default() }, ..self }
    }

    /// Returns the frame for a visitor from whom this is hidden.
    #[must_use]
    pub fn hiding(mut self, hidden: Hidden, storefront: &StorefrontSettings) -> Frame {
        if hidden == Hidden::Products {
            let menus = storefront.menus.clone().without_catalogue();
            self.menu = self.links(&menus.main);
            self.footer = self.links(&menus.footer);
        }
        Frame { hidden, ..self }
    }

    /// Returns the frame without what only visitors with the storefront's password may see.
    #[must_use]
    pub fn without_content(mut self) -> Frame {
        self.settings.set("announcement", &());
        Frame { forms: Forms::default(), announcement: None, menu: Vec::new(), footer: Vec::new(), ..self }
    }

    /// Returns what the paths of a language start with.
    pub fn root_of(&self, language: Language) -> String {
        match self.languages.first() == Some(&language) {
            true => String::new(),
            false => format!("/{language}").to_ascii_lowercase(),
        }
    }

    /// Lets [`Frame::translate`] find the texts that sections start with, unless the merchant has translated them.
    pub(crate) fn add_standard_translations(&mut self, read: &dyn ReadBytes) -> Result<(), Fault> {
        let Some(default) = self.languages.first().copied().filter(|it| *it != self.language) else {
            return Ok(());
        };
        let originals = Texts::read(read, default)?;
        for (section, name) in STANDARD_TEXTS {
            let translation = self.texts.get(section, name).to_owned();
            self.translations.entry(originals.get(section, name).to_owned()).or_insert(translation);
        }
        Ok(())
    }

    /// Translates a text of the settings, or the title of a shipping or payment method.
    pub fn translate(&self, text: &str) -> String {
        self.translations.get(text).map_or(text, String::as_str).to_owned()
    }

    /// Returns the translation of a product, category or page into this language.
    pub fn translation<'a>(
        &self,
        translations: &'a BTreeMap<String, Translation>,
    ) -> Option<&'a Translation> {
        self.language.pick(translations)
    }

    /// Returns the path of a product, collection or page, such as `/de/products/tea`.
    pub fn path(&self, kind: &str, slug: &Slug) -> String {
        format!("{}/{kind}/{}", self.root, encoded(slug.as_str()))
    }

    /// Returns the path of an order's page. `token` is the guest's token for the order.
    pub fn order_path(&self, order: OrderId, token: &str) -> String {
        format!("{}/orders/{order}/{token}", self.root)
    }

    /// Returns a link that the merchant wrote, in this language.
    pub fn link(&self, url: &str) -> String {
        let is_translated =
            url.starts_with('/') && !["/account", "/login"].iter().any(|path| url.starts_with(path));
        match url {
            "/" if !self.root.is_empty() => self.root.clone(),
            _ if is_translated => format!("{}{url}", self.root),
            _ => url.to_owned(),
        }
    }

    pub fn collection_link(&self, slug: &Slug, category: &Category) -> MenuLink {
        let title = self
            .translation(&category.details.translations)
            .and_then(|translation| translation.title.as_ref());
        let url = Some(self.path("collections", slug));
        MenuLink { title: title.unwrap_or(&category.title).clone(), url, links: Vec::new() }
    }

    pub fn all_collections_link(&self) -> MenuLink {
        let title = self.texts.get("home", "all_collections").to_owned();
        MenuLink { title, url: Some(self.link("/collections")), links: Vec::new() }
    }

    pub fn all_products_link(&self) -> MenuLink {
        let title = self.texts.get("list", "all").to_owned();
        MenuLink { title, url: Some(self.link("/collections/all")), links: Vec::new() }
    }

    /// A blog has the title of the menus' first link to it, or else its slug in words.
    pub fn blog_link(&self, blog: &Slug) -> MenuLink {
        let url = Some(self.path("blogs", blog));
        let title = match self.menu.iter().chain(&self.footer).find_map(|link| link.find(&url)) {
            Some(link) => link.title.clone(),
            None => self.translate(&blog_title(blog)),
        };
        MenuLink { title, url, links: Vec::new() }
    }

    fn links(&self, items: &[MenuItem]) -> Vec<MenuLink> {
        let link = |title: &str, url: Option<&str>, links| MenuLink {
            title: self.translate(title),
            url: url.map(|url| self.link(url)),
            links,
        };
        let inner = |inner: &SubmenuItem| {
            let links = inner.links.iter().map(|last| link(&last.title, Some(&last.url), Vec::new()));
            link(&inner.title, Some(&inner.url), links.collect())
        };
        let item =
            |item: &MenuItem| link(&item.title, item.url.as_deref(), item.links.iter().map(inner).collect());
        items.iter().map(item).collect()
    }

    /// A last item leads to the collections that do not fit.
    fn collections_menu(&self, read: &dyn ReadBytes, outline: &Outline) -> Result<Vec<MenuLink>, Fault> {
        let links = |found: Vec<(Slug, Category)>| {
            Vec::from_iter(found.iter().map(|(slug, category)| self.collection_link(slug, category)))
        };
        let mut menu = Vec::new();
        for (slug, category) in outline.children(read, None, 0..MENU_COLLECTIONS)? {
            let below = outline.children(read, Some(&slug), 0..MENU_LINKS)?;
            menu.push(MenuLink { links: links(below), ..self.collection_link(&slug, &category) });
        }
        let rest = outline.children(read, None, MENU_COLLECTIONS..MENU_COLLECTIONS + MENU_LINKS)?;
        if !rest.is_empty() {
            menu.push(MenuLink { links: links(rest), ..self.all_collections_link() });
        }
        Ok(menu)
    }
}

/// Returns a blog's slug in words.
pub fn blog_title(blog: &Slug) -> String {
    let words = blog.as_str().replace(['-', '_'], " ");
    words.chars().take(1).flat_map(char::to_uppercase).chain(words.chars().skip(1)).collect()
}

fn policies(read: &dyn ReadBytes) -> Result<Vec<&'static str>, Fault> {
    let mut found = Vec::new();
    for name in POLICIES {
        if let Ok(slug) = name.parse()
            && read.contains::<Pages>(&slug)?
        {
            found.push(name);
        }
    }
    Ok(found)
}
