//! What a new section starts with in the editor, so that the preview shows it at once.

use shop::design::{Section, SettingValue, Values};
use shopnode_api_types::design::{SectionType, Setting, SettingType};
use shopnode_languages::Texts;

/// The texts of the section `example`, which the merchant is meant to replace.
const EXAMPLES: [&str; 6] = ["answer", "name", "question", "quote", "text", "title"];

/// The texts that a section starts with and may keep. Each language has them already.
pub(crate) const STANDARD_TEXTS: [(&str, &str); 6] = [
    ("frame", "contact"),
    ("heading", "newsletter"),
    ("heading", "questions"),
    ("heading", "quotes"),
    ("home", "collections"),
    ("home", "shop_now"),
];

#[derive(Debug)]
pub struct Starter<'a> {
    /// In the shop's default language.
    pub texts: &'a Texts,
    /// The URL of a product's photo.
    pub photo: Option<String>,
}

impl Starter<'_> {
    pub fn section(&self, kind: &str, declared: &SectionType) -> Section {
        let values = |settings: &[Setting]| -> Values {
            let open = settings.iter().filter(|setting| setting.default.is_none());
            open.filter_map(|setting| Some((setting.name.clone(), self.value(kind, setting)?))).collect()
        };
        let blocks = Vec::from_iter(declared.blocks.as_ref().map(|blocks| values(&blocks.settings)));
        Section { kind: kind.to_owned(), settings: values(&declared.settings), blocks }
    }

    fn value(&self, kind: &str, setting: &Setting) -> Option<SettingValue> {
        let value = match (setting.kind, kind) {
            (SettingType::Text | SettingType::Textarea, _) => {
                SettingValue::Text(self.text(kind, &setting.name)?.to_owned())
            }
            (SettingType::Image, "banner" | "hero" | "image_text") if setting.name == "image" => {
                SettingValue::Text(self.photo.clone()?)
            }
            (SettingType::Link, "banner") => SettingValue::Link {
                title: self.texts.get("home", "shop_now").to_owned(),
                url: "/collections/all".to_owned(),
            },
            _ => return None,
        };
        setting.accepts(&value).then_some(value)
    }

    fn text(&self, kind: &str, name: &str) -> Option<&str> {
        let (section, name) = match (kind, name) {
            // Their templates have texts of their own.
            ("collections" | "hero" | "product_row" | "products", _) | ("contact" | "newsletter", "text") => {
                return None;
            }
            ("newsletter" | "questions" | "quotes", "title") => ("heading", kind),
            ("collection_grid", "title") => ("home", "collections"),
            ("contact", "title") => ("frame", "contact"),
            ("quotes", "text") => ("example", "quote"),
            (_, "author") => ("example", "name"),
            _ => ("example", name),
        };
        Some(&self.texts.find(section, name)?.text)
    }
}

pub(crate) fn is_example(texts: &Texts, text: &str) -> bool {
    EXAMPLES.iter().any(|name| texts.get("example", name) == text)
}
