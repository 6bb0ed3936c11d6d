//! Views of the storefront's settings. They list the fields, because a schema cannot extend one that denies unknown fields.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::catalog::LineField;
use shop::money::Currency;
use shop::settings::Hidden;
use shop::settings::Settings;
use shop::storefront::{
    Access, GuaranteeNotice, Identity, ImageFit, ImageRatio, Menus, Section, Storefront, StorefrontSettings,
    WithdrawalFunction,
};
use shop::time::Timestamp;
use utoipa::ToSchema;

/// The storefront's settings. Its entity tag is its revision.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct StorefrontView {
    pub access: Access,
    /// A new password of 8 to 128 characters for the access `password`. Null removes it. It is never returned.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(write_only)]
    pub password: Option<String>,
    #[schema(read_only)]
    pub has_password: bool,
    /// Whether the shop is a rehearsal, whose storefront is closed even if `access` is `open`. Omitted if it is not.
    #[serde(skip_serializing_if = "shop::extended::is_default")]
    #[schema(read_only)]
    pub is_rehearsal: bool,
    /// `en` and `de`. The first is the default. Empty means English.
    pub languages: Vec<String>,
    /// The currencies that shoppers can choose besides the shop's own.
    pub currencies: Vec<Currency>,
    pub identity: Identity,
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
    pub withdrawal_function: WithdrawalFunction,
    #[serde(default)]
    pub guarantee_notice: GuaranteeNotice,
    /// The URLs of uploaded images of the guarantee notice, keyed by language. Each takes the place of the built-in layout.
    #[serde(default)]
    pub guarantee_images: BTreeMap<String, String>,
    pub forms: shop::subscriber::Forms,
    /// Null until the settings are changed for the first time.
    #[schema(read_only)]
    pub updated_at: Option<Timestamp>,
    #[schema(read_only)]
    pub revision: u64,
}

impl From<Storefront> for StorefrontView {
    fn from(Storefront { settings, password, updated_at, revision, .. }: Storefront) -> Self {
        let StorefrontSettings {
            access,
            languages,
            currencies,
            identity,
            image_ratio,
            image_fit,
            announcement,
            home,
            menus,
            order_emails,
            translations,
            withdrawal_function,
            guarantee_notice,
            guarantee_images,
            forms,
        } = settings;
        Self {
            access,
            password: None,
            has_password: password.is_some(),
            is_rehearsal: false,
            languages,
            currencies,
            identity,
            image_ratio,
            image_fit,
            announcement,
            home,
            menus,
            order_emails,
            translations,
            withdrawal_function,
            guarantee_notice,
            guarantee_images,
            forms,
            updated_at: (revision > 0).then_some(updated_at),
            revision,
        }
    }
}

/// The shop's identity, menus and home page, for a storefront of your own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PublicStorefrontView {
    /// The shop's name.
    pub name: String,
    /// What the shop hides from this caller. Omitted if it is nothing.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub hidden: Hidden,
    /// The first is the default. Empty means English.
    pub languages: Vec<String>,
    /// The shop's own currency.
    pub currency: Currency,
    /// The currencies that shoppers can choose besides the shop's own.
    pub currencies: Vec<Currency>,
    pub identity: Identity,
    pub announcement: Option<String>,
    pub home: Vec<Section>,
    pub menus: Menus,
    /// What buyers fill in once for each order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checkout_fields: Vec<LineField>,
    /// Translations of these texts, keyed by language and by the original text.
    pub translations: BTreeMap<String, BTreeMap<String, String>>,
    pub withdrawal_function: WithdrawalFunction,
    #[serde(default)]
    pub guarantee_notice: GuaranteeNotice,
    /// The URLs of uploaded images of the guarantee notice, keyed by language. Each takes the place of the built-in layout.
    #[serde(default)]
    pub guarantee_images: BTreeMap<String, String>,
}

impl PublicStorefrontView {
    pub fn of(shop: Settings, mut settings: StorefrontSettings, hidden: Hidden) -> Self {
        if hidden == Hidden::Products {
            settings.menus = settings.menus.without_catalogue();
            // Any text of a section, and so its translation, may name a product.
            settings.home.clear();
            settings.translations.clear();
        }
        let StorefrontSettings {
            languages,
            currencies,
            identity,
            announcement,
            home,
            menus,
            translations,
            withdrawal_function,
            guarantee_notice,
            guarantee_images,
            ..
        } = settings;
        Self {
            name: shop.store_name,
            currency: shop.currency,
            checkout_fields: shop.checkout_fields,
            hidden,
            languages,
            currencies,
            identity,
            announcement,
            home,
            menus,
            translations,
            withdrawal_function,
            guarantee_notice,
            guarantee_images,
        }
    }
}
