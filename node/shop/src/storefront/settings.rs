//! The storefront's settings, in one record. Structs and enums are stored by position: append only.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};
use utoipa::ToSchema;

use crate::catalog::Slug;
use crate::money::Currency;
use crate::table;
use crate::time::Timestamp;
use crate::user::Address;

table!(
    /// The storefront's settings: one record.
    StorefrontTable: () => Storefront,
    audit: Redacted(|()| "storefront".into(), |storefront| {
        storefront.password = storefront.password.map(|_| [0; 32]);
    }),
    secrets: Keep("hashed with the old seal key"), files: Public, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Storefront {
    pub settings: StorefrontSettings,
    /// A keyed hash of the password for [`Access::Password`].
    pub password: Option<[u8; 32]>,
    pub updated_at: Timestamp,
    /// Counts the changes; 0: never set.
    pub revision: u64,
    /// Since when the current password covers the store API too. `None` unless the access is [`Access::Password`], and also if
    /// both are from before active version 12: such a shop may be selling through the API.
    #[serde(default, with = "storage::Since::<12>")]
    pub locked_at: Option<Timestamp>,
}

storage::versioned!(Storefront, 1);

/// The settings of the built-in storefront. Every field has a default.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StorefrontSettings {
    pub access: Access,
    /// `en` and `de`. The first is the default, and the other has a path prefix, such as `/de`. Empty means English.
    pub languages: Vec<String>,
    /// The currencies that shoppers can choose besides the shop's own.
    pub currencies: Vec<Currency>,
    pub identity: Identity,
    /// The shape of product images.
    pub image_ratio: ImageRatio,
    pub image_fit: ImageFit,
    /// One line of text above every page.
    pub announcement: Option<String>,
    /// The sections of the home page, from the top. If empty, the page is made from the catalogue.
    pub home: Vec<Section>,
    pub menus: Menus,
    /// The email addresses that are notified of each new order.
    pub order_emails: Vec<String>,
    /// Translations of the texts in these settings and of the titles of shipping and payment methods, keyed by language
    /// and by the original text.
    pub translations: BTreeMap<String, BTreeMap<String, String>>,
    #[serde(with = "storage::Since::<9>")]
    pub withdrawal_function: WithdrawalFunction,
    #[serde(with = "storage::Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub guarantee_notice: GuaranteeNotice,
    /// The URLs of uploaded images of the guarantee notice, keyed by language. Each takes the place of the built-in layout.
    #[serde(with = "storage::Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub guarantee_images: BTreeMap<String, String>,
    #[serde(with = "storage::Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub forms: crate::subscriber::Forms,
}

/// Whether every page links to a form with which consumers withdraw from their contracts. The EU requires it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WithdrawalFunction {
    #[default]
    On,
    Off,
}

/// Whether the shop shows the EU's harmonised notice on the legal guarantee.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum GuaranteeNotice {
    #[default]
    Off,
    On,
}

/// Who can see the storefront.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = StorefrontAccess)]
pub enum Access {
    /// Nobody. `/` redirects to the customer's account.
    #[default]
    Off,
    /// Staff who are signed in, and visitors who know the password.
    Password,
    Open,
}

/// The shop's brand and the seller's legal details. The shop's name is the setting `store_name`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = ShopIdentity)]
pub struct Identity {
    /// One or two sentences about the shop, for the home page, the footer and search engines.
    pub description: Option<String>,
    /// The URL of an uploaded image.
    pub logo: Option<String>,
    /// The URL of an uploaded square image, for the browser's tab.
    pub icon: Option<String>,
    /// The colour of buttons and links.
    #[schema(example = "#24483a")]
    pub accent: Option<String>,
    pub font: Font,
    /// The seller's legal name and address.
    pub address: Option<Address>,
    pub email: Option<String>,
    pub phone: Option<String>,
    pub vat_id: Option<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Font {
    #[default]
    Sans,
    /// Headings have serifs.
    Serif,
    /// The font of the shopper's device.
    System,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ImageRatio {
    /// 4:5.
    #[default]
    Portrait,
    Square,
    /// 4:3.
    Landscape,
}

/// How an image of another shape is shown in a list of products.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ImageFit {
    /// The image is cropped.
    #[default]
    Fill,
    /// The whole image is shown.
    Fit,
}

/// A section of the home page. `kind` says which of the other fields it shows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = HomeSection)]
pub struct Section {
    pub kind: SectionKind,
    #[serde(default)]
    pub title: Option<String>,
    /// Plain text.
    #[serde(default)]
    pub text: Option<String>,
    /// The URL of an uploaded image.
    #[serde(default)]
    pub image: Option<String>,
    /// A button.
    #[serde(default)]
    pub link: Option<Link>,
    /// The slugs of categories.
    #[serde(default)]
    pub collections: Vec<Slug>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SectionKind {
    /// A large `image` with `title`, `text` and `link`.
    Hero,
    /// A tile for each of `collections`. If it is empty, the first four top-level collections.
    Collections,
    /// Eight products of the first of `collections`. If it is empty, the newest products.
    Products,
    /// `title`, `text` and `link`, beside `image` if there is one.
    Text,
    /// A short `title` and `text`, such as the return period. Promises that follow each other share a row.
    Promise,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = StorefrontLink)]
pub struct Link {
    pub title: String,
    /// A path of the storefront without the language, or an `https:`, `mailto:` or `tel:` URL.
    #[schema(example = "/collections/tea")]
    pub url: String,
}

/// An empty menu is made from the top-level collections.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Menus {
    /// The links in the header.
    pub main: Vec<MenuItem>,
    /// The columns of the footer. The legal pages are always linked.
    pub footer: Vec<MenuItem>,
}

/// A link, a heading for further links, or both.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MenuItem {
    pub title: String,
    /// A path of the storefront without the language, or an `https:`, `mailto:` or `tel:` URL.
    #[serde(default)]
    pub url: Option<String>,
    #[serde(default)]
    pub links: Vec<SubmenuItem>,
}

/// A link on the second level of a menu.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SubmenuItem {
    pub title: String,
    /// A path of the storefront without the language, or an `https:`, `mailto:` or `tel:` URL.
    #[schema(example = "/collections/tea")]
    pub url: String,
    /// The links on the third level. Omitted if there are none. A request that omits them keeps those of the stored link
    /// with this `url`: send `[]` to remove them.
    #[serde(default, with = "storage::Since::<12>", skip_serializing_if = "storage::since::is_omitted")]
    pub links: Vec<Link>,
}

impl Menus {
    /// Returns the title and the URL of each entry on any level, from the top of the main menu to the end of the footer.
    pub fn entries(&self) -> Vec<(&String, Option<&String>)> {
        let mut entries = Vec::new();
        for item in self.main.iter().chain(&self.footer) {
            entries.push((&item.title, item.url.as_ref()));
            for inner in &item.links {
                entries.push((&inner.title, Some(&inner.url)));
                entries.extend(inner.links.iter().map(|link| (&link.title, Some(&link.url))));
            }
        }
        entries
    }

    /// Removes the links to products and collections.
    #[must_use]
    pub fn without_catalogue(mut self) -> Self {
        for menu in [&mut self.main, &mut self.footer] {
            menu.retain_mut(|item| {
                item.links.retain_mut(|inner| {
                    inner.links.retain(|link| !names_catalogue(&link.url));
                    !names_catalogue(&inner.url)
                });
                !item.url.as_deref().map_or(item.links.is_empty(), names_catalogue)
            });
        }
        self
    }
}

/// Returns whether a URL names a product or a collection.
pub fn names_catalogue(url: &str) -> bool {
    url.contains("/products/") || url.contains("/collections/") && !url.ends_with("/collections/all")
}

pub fn storefront(read: &dyn ReadBytes) -> Result<Storefront, Fault> {
    Ok(read.get::<StorefrontTable>(&())?.unwrap_or_default())
}
