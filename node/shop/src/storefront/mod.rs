//! What the storefront shows besides the catalogue: its settings, content pages, redirects, themes and texts.
//!
//! The slice only stores them. The node validates them before it proposes a change.

mod article;
mod article_index;
mod commands;
mod edited_texts;
mod event;
mod language;
mod outcome;
mod page;
mod placed_texts;
mod redirect;
mod service;
mod settings;
#[cfg(test)]
mod tests;
mod theme;

pub use article::{
    Article, ArticleContent, ArticleKey, ArticleListing, ArticlePosition, Articles, ArticlesByTime, article,
    article_listings, blogs,
};
pub use article_index::{ArticleIndex, IndexedArticle};
pub use commands::*;
pub(crate) use edited_texts::execute_recording_edits;
pub use edited_texts::{EditedTexts, EditedTextsTable, OutdatedTranslation, edited_texts, live_edited_texts};
pub use event::Event;
pub use language::{
    InvoiceTexts, LanguageTexts, OwnLanguage, OwnLanguages, OwnLanguagesTable, OwnTexts, invoice_language,
    invoice_texts, is_on_invoices, language_tag, own_languages,
};
pub use outcome::Outcome;
pub use page::{POLICIES, Page, PageContent, Pages, page, pages};
pub use redirect::{Redirects, Target, redirect, redirects};
pub use service::{Purpose, Service, ServiceKind, Services, ServicesTable, services};
pub use settings::{
    Access, Font, GuaranteeNotice, Identity, ImageFit, ImageRatio, Link, MenuItem, Menus, Section,
    SectionKind, Storefront, StorefrontSettings, StorefrontTable, SubmenuItem, WithdrawalFunction,
    names_catalogue, storefront,
};
pub use theme::{
    FileHash, LiveTheme, LiveThemeTable, Theme, ThemeFile, ThemeFiles, Themes, live_theme, theme, themes,
};
