//! What all emails show of the shop. Reading it costs more than reading an order, so emails share one copy.

use std::sync::Arc;

use shop::derived::DerivedCache;
use shop::design::live_design;
use shop::email::{EmailSettings, email_settings, merchant_addresses, recipient_key};
use shop::pricing::tax::TaxSystem;
use shop::settings::{Settings, settings};
use shop::storefront::{StorefrontSettings, storefront};
use shopnode_integrations::email::templates::{harmless, one_line};
use shopnode_languages::{Language, choose, offered};
use shopnode_theme::{Frame, Locale, Theme, Themes, plain_lines};
use storage::{Fault, View};

use super::page::Block;

/// The pages that a confirmation must carry as text (Directive 2011/83/EU, Article 8(7)).
const LEGAL_PAGES: [&str; 2] = ["refund-policy", "terms-of-service"];
/// Those pages in the languages that most orders have.
const MAX_CONVERTED: usize = 4 * LEGAL_PAGES.len();

pub struct Common {
    pub(super) theme: Arc<Theme>,
    pub(super) settings: Settings,
    pub(super) email_settings: EmailSettings,
    storefront: StorefrontSettings,
    frames: Vec<(Language, Arc<Frame>)>,
    legal_texts: Vec<(Language, Vec<Block<String>>)>,
    /// The bodies of legal pages that were converted last, each with its lines.
    converted: Vec<(String, Vec<String>)>,
    derived: DerivedCache,
}

impl Common {
    pub fn read(view: &View<'_>, themes: &Themes) -> Result<Self, Fault> {
        Ok(Self {
            theme: themes.live(view)?,
            settings: settings(view)?,
            email_settings: email_settings(view)?.settings,
            storefront: storefront(view)?.settings,
            frames: Vec::new(),
            legal_texts: Vec::new(),
            converted: Vec::new(),
            derived: DerivedCache::default(),
        })
    }

    /// Keeps what an earlier copy has computed, and no change of the shop can outdate.
    pub fn after(self, earlier: Option<Self>) -> Self {
        let Some(Self { converted, derived, .. }) = earlier else { return self };
        Self { converted, derived, ..self }
    }

    /// Returns the merchant's address that a notice names.
    pub(super) fn merchant(&self, key: u32) -> Option<String> {
        merchant_addresses(&self.storefront).iter().find(|address| recipient_key(address) == key).cloned()
    }

    /// Returns the frame in the language with this tag, or else in the shop's default language. `base` must be the same in
    /// every call.
    pub(super) fn frame(
        &mut self,
        view: &View<'_>,
        tag: Option<&str>,
        base: &str,
    ) -> Result<Arc<Frame>, Fault> {
        let offered = offered(&self.storefront);
        let language = choose(tag.and_then(Language::closest), &offered);
        if let Some((_, frame)) = self.frames.iter().find(|(known, _)| *known == language) {
            return Ok(frame.clone());
        }
        // An order from the API may have a language that the storefront lacks. Its email links to the default language.
        let mut storefront = self.storefront.clone();
        if !offered.contains(&language) {
            storefront.languages = vec![language.to_string()];
        }
        let locale = Locale { language: Some(language), currency: None };
        let mut frame = Frame::read(view, &self.settings, &storefront, locale, base)?;
        // The built-in emails show no menu.
        if self.theme.number != 0 {
            frame = frame.with_collections(view, &storefront, &self.derived)?;
        }
        let mut frame = frame.with_design(view, &self.theme, &live_design(view, &storefront)?)?;
        let system = TaxSystem::of_shop(view, &storefront)?;
        if let Some(id) = system.and_then(|system| system.read_id(frame.vat_id.as_deref()?)) {
            frame.vat_id = Some(id.written);
        }
        let details = [&mut frame.email, &mut frame.phone, &mut frame.vat_id].into_iter().flatten();
        for text in details.chain(&mut frame.address).chain([&mut frame.name]) {
            *text = harmless(text);
        }
        let frame = frame.shared();
        self.frames.push((language, frame.clone()));
        Ok(frame)
    }

    /// Returns the legal texts in the frame's language.
    pub(super) fn legal_texts(
        &mut self,
        view: &View<'_>,
        frame: &Frame,
    ) -> Result<Vec<Block<String>>, Fault> {
        if let Some((_, texts)) = self.legal_texts.iter().find(|(known, _)| *known == frame.language) {
            return Ok(texts.clone());
        }
        let mut texts = Vec::new();
        for slug in LEGAL_PAGES.iter().filter_map(|slug| slug.parse().ok()) {
            let Some(shop::storefront::Page { content, .. }) = shop::storefront::page(view, &slug)? else {
                continue;
            };
            let translation = frame.translation(&content.translations);
            let title = translation.and_then(|translation| translation.title.as_ref());
            let body = translation.and_then(|translation| translation.description.as_ref());
            texts.push(Block {
                heading: harmless(title.unwrap_or(&content.title)),
                lines: lines_of(body.unwrap_or(&content.body), &mut self.converted),
            });
        }
        self.legal_texts.push((frame.language, texts.clone()));
        Ok(texts)
    }
}

/// Returns a page as plain lines. Parsing its HTML is slow, and it rarely changes.
fn lines_of(body: &str, converted: &mut Vec<(String, Vec<String>)>) -> Vec<String> {
    if let Some((_, lines)) = converted.iter().find(|(known, _)| known == body) {
        return lines.clone();
    }
    let lines: Vec<String> = plain_lines(body).iter().map(|line| one_line(line)).collect();
    converted.insert(0, (body.to_owned(), lines.clone()));
    converted.truncate(MAX_CONVERTED);
    lines
}

#[cfg(test)]
mod tests {
    use super::lines_of;

    #[test]
    fn changed_terms_are_converted_again_and_old_ones_are_dropped() {
        let mut converted = Vec::new();
        for days in (14..34).chain([32, 14]) {
            assert_eq!(lines_of(&format!("<p>{days} days</p>"), &mut converted), [format!("{days} days")]);
        }
        assert!(converted.len() < 20);
    }
}
