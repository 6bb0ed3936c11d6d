//! Example values for what a theme declares. The recorded examples know only the built-in declarations.

use serde_json::{Map, Value, json};
use shop::design::SettingValue;
use shopnode_api_types::design::{Declarations, SectionType, Setting, SettingType};

use crate::declarations::COMMON;

/// Whether the merchant has filled in no setting, or all of them.
#[derive(Clone, Copy)]
pub(crate) enum Sample<'a> {
    Empty,
    /// Images, tiles and cards come from these examples of the home page.
    Filled(&'a [Value]),
}

impl Sample<'_> {
    pub fn values(self, declared: &[Setting]) -> Map<String, Value> {
        declared.iter().map(|setting| (setting.name.clone(), self.value(setting))).collect()
    }

    pub fn section(self, name: &str, kind: &SectionType) -> Map<String, Value> {
        let mut section = Map::from_iter(COMMON.map(|(name, kinds)| (name.to_owned(), empty(kinds[0]))));
        section.extend(self.values(&kind.settings));
        let blocks = [self, Sample::Empty].map(|sample| sample.values(kind.block_settings()));
        let count = if matches!(self, Sample::Empty) { 0 } else { kind.max_blocks().min(blocks.len()) };
        section.extend([
            ("kind".to_owned(), json!(name)),
            ("id".to_owned(), json!("section-1")),
            ("template".to_owned(), json!(format!("sections/{name}.html"))),
            ("blocks".to_owned(), json!(blocks[..count])),
        ]);
        section
    }

    fn value(self, setting: &Setting) -> Value {
        let Sample::Filled(home) = self else {
            return match (setting.kind, &setting.default) {
                (kind, None) | (kind @ (SettingType::Collections | SettingType::Products), _) => empty(kind),
                (SettingType::Image, Some(url)) => {
                    json!({"url": url, "srcset": "", "alt": "", "width": 1, "height": 1})
                }
                (SettingType::Video, Some(url)) => json!({"url": url, "is_file": false}),
                (_, Some(default)) => json!(default),
            };
        };
        let recorded = |name: &str| {
            let mut all = home
                .iter()
                .filter_map(|page| page["sections"].as_array())
                .flatten()
                .map(|section| &section[name]);
            all.find(|value| **value != empty(setting.kind)).cloned().unwrap_or_else(|| empty(setting.kind))
        };
        let options = Vec::from_iter(setting.options.iter().map(|option| &option.value));
        match setting.kind {
            SettingType::Text | SettingType::Textarea => json!("Text"),
            SettingType::Url => json!("https://example.com/"),
            SettingType::Link => recorded("link"),
            SettingType::Image => recorded("image"),
            SettingType::Video => json!({"url": "/video.mp4", "is_file": true}),
            SettingType::Collections => recorded("collections"),
            SettingType::Products => recorded("products"),
            SettingType::Choice | SettingType::Font => json!(options.last()),
            SettingType::Choices => json!(options),
            SettingType::Boolean => json!(setting.default != Some(SettingValue::Boolean(true))),
            SettingType::Number => json!(setting.max.or(setting.min).unwrap_or(1)),
            SettingType::Colour => json!("#24483a"),
        }
    }
}

/// Adds to a recorded page the settings that a theme has added to the built-in sections.
pub(crate) fn complete_sections(page: &mut Value, declarations: &Declarations) {
    for section in page.get_mut("sections").and_then(Value::as_array_mut).into_iter().flatten() {
        if let Some((name, kind)) =
            section["kind"].as_str().and_then(|name| declarations.sections.get_key_value(name))
        {
            let recorded = section.as_object().cloned().unwrap_or_default();
            *section = Sample::Empty.section(name, kind).into_iter().chain(recorded).collect();
        }
    }
}

fn empty(kind: SettingType) -> Value {
    if kind.shows_catalogue() || kind == SettingType::Choices { json!([]) } else { Value::Null }
}
