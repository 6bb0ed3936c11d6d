//! The value `t` of templates: the texts of a language, with those in a theme's `locales/`.

use std::collections::BTreeMap;
use std::sync::Arc;

use minijinja::value::{Serde, Value};
use shopnode_languages::{Derived, Language, Texts, file};

use crate::ThemeError;
use crate::theme::line_at;

const MAX_DEPTH: usize = 8;
/// The sections of a language that a theme neither shows nor changes.
const NOT_OF_THEMES: [&str; 7] =
    ["account_email.", "country.", "customer.", "format.", "invoice.", "sample.", "sms."];

#[derive(Debug, Default)]
pub(crate) struct Locales {
    files: BTreeMap<Language, toml::Table>,
    values: Derived<Value>,
}

impl Locales {
    /// Adds a file such as `locales/de.toml` or `locales/fr-CA.emails.toml`.
    pub fn add(&mut self, path: &str, source: &str) -> Result<(), ThemeError> {
        let tag = path.trim_start_matches("locales/").split('.').next().unwrap_or_default();
        let language = tag.parse().map_err(|_| {
            let detail =
                "the name of a file of texts must start with a language tag, as in `de.toml` or `fr-CA.toml`";
            ThemeError::new(path, None, detail)
        })?;
        let added: toml::Table = toml::from_str(source).map_err(|error: toml::de::Error| {
            let line = error.span().map(|span| line_at(source.as_bytes(), span.start));
            ThemeError::new(path, line, error.message())
        })?;
        if !added.values().all(|value| fits(value, MAX_DEPTH)) {
            return Err(ThemeError::new(
                path,
                None,
                format!("tables can be nested at most {MAX_DEPTH} deep"),
            ));
        }
        file::merge(self.files.entry(language).or_default(), added);
        Ok(())
    }

    /// Under each tag, the theme's texts replace the built-in ones, and the merchant's replace both.
    pub fn value(&self, texts: &Arc<Texts>) -> Value {
        self.values.get(texts, || {
            let mut all = toml::Table::new();
            for step in Texts::steps(texts.language) {
                let layer = |is_own: bool| {
                    let layer = texts.all().filter(|(key, text)| {
                        (text.origin.language, text.origin.is_own) == (step, is_own) && is_of_themes(key)
                    });
                    file::table(layer.map(|(key, text)| (key, text.text.as_str())))
                };
                for added in [layer(false), self.files.get(&step).cloned().unwrap_or_default(), layer(true)] {
                    file::merge(&mut all, added);
                }
            }
            text_value(all.into())
        })
    }
}

fn is_of_themes(key: &str) -> bool {
    !NOT_OF_THEMES.iter().any(|section| key.starts_with(section))
}

/// Returns the English and German texts as files of a theme, from which developers start.
pub(crate) fn starter_files() -> Vec<(String, Vec<u8>)> {
    let files = Language::CONSOLE.into_iter().flat_map(|language| {
        let texts = Texts::built_in(language);
        [("", false), (".emails", true)].map(|(suffix, is_email)| {
            let kept =
                texts.in_file().filter(|(key, _)| is_of_themes(key) && key.starts_with("email.") == is_email);
            let table = file::table(kept.map(|(key, text)| (key, text.text.as_str())));
            (format!("locales/{language}{suffix}.toml"), table.to_string().into_bytes())
        })
    });
    files.collect()
}

/// Converts texts for templates, which find a name faster among strings than among the values that `Serde` makes of keys.
pub fn text_value(value: toml::Value) -> Value {
    match value {
        toml::Value::Table(table) => {
            let named = table.into_iter().map(|(name, value)| (name, text_value(value)));
            Value::from(named.collect::<BTreeMap<String, Value>>())
        }
        other => Value::from(Serde(other)),
    }
}

fn fits(value: &toml::Value, depth: usize) -> bool {
    match value {
        toml::Value::Table(table) => depth > 0 && table.values().all(|value| fits(value, depth - 1)),
        toml::Value::Array(items) => depth > 0 && items.iter().all(|value| fits(value, depth - 1)),
        _ => true,
    }
}
