//! The settings, sections and presets of a theme. Its TOML files have the same fields.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::design::{Design, Section, SettingValue, Values};
use utoipa::ToSchema;

use crate::{item, member};

/// What a design can have in the live theme.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ThemeDeclarations)]
pub struct Declarations {
    pub settings: Vec<Setting>,
    /// Keyed by kind.
    pub sections: BTreeMap<String, SectionType>,
    /// Keyed by name.
    pub presets: BTreeMap<String, Preset>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ThemeSetting)]
pub struct Setting {
    pub name: String,
    #[serde(rename = "type")]
    pub kind: SettingType,
    pub label: String,
    /// The heading under which the editor shows the setting.
    pub group: Option<String>,
    pub help: Option<String>,
    pub default: Option<SettingValue>,
    /// For `choice`, `choices` and `font`.
    #[serde(default)]
    pub options: Vec<Choice>,
    /// The smallest `number`.
    pub min: Option<i64>,
    /// The largest `number`, or the most `collections`.
    pub max: Option<i64>,
    /// The names of the colours on which text in this colour must be legible.
    #[serde(default)]
    pub contrast: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ThemeSettingType)]
pub enum SettingType {
    Text,
    Textarea,
    Url,
    Link,
    Image,
    Video,
    Collections,
    Products,
    Choice,
    Choices,
    Boolean,
    Number,
    #[serde(alias = "color")]
    Colour,
    Font,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ThemeSettingOption)]
pub struct Choice {
    pub value: String,
    pub label: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ThemeSection)]
pub struct SectionType {
    pub label: String,
    pub settings: Vec<Setting>,
    pub blocks: Option<Blocks>,
}

/// The repeated entries of a section.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ThemeBlocks)]
pub struct Blocks {
    /// What one entry is called.
    pub label: String,
    pub max: usize,
    pub settings: Vec<Setting>,
}

/// A look: values for colours, fonts, numbers, single choices and switches.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ThemePreset)]
pub struct Preset {
    pub label: String,
    pub description: String,
    pub settings: BTreeMap<String, SettingValue>,
}

/// The values of a design, of one of its sections, or of one block.
#[derive(Debug)]
pub struct ValueGroup<'a> {
    /// The JSON Pointer to `values`.
    pub pointer: String,
    pub declared: &'a [Setting],
    pub values: &'a Values,
}

impl SettingType {
    /// Returns whether presets change settings of this type.
    pub fn is_look(self) -> bool {
        matches!(self, Self::Colour | Self::Font | Self::Number | Self::Choice | Self::Boolean)
    }

    pub fn shows_catalogue(self) -> bool {
        matches!(self, Self::Collections | Self::Products)
    }
}

impl SectionType {
    pub fn block_settings(&self) -> &[Setting] {
        self.blocks.as_ref().map_or(&[], |blocks| &blocks.settings)
    }

    pub fn max_blocks(&self) -> usize {
        self.blocks.as_ref().map_or(0, |blocks| blocks.max)
    }
}

impl Declarations {
    /// Returns the groups of values in a design, without those of undeclared sections.
    pub fn groups<'a>(&'a self, design: &'a Design) -> Vec<ValueGroup<'a>> {
        let group = |pointer, declared, values| ValueGroup { pointer, declared, values };
        let mut groups = vec![group("/settings".to_owned(), self.settings.as_slice(), &design.settings)];
        for (pointer, section) in placed_sections(design) {
            let Some(kind) = self.sections.get(&section.kind) else { continue };
            groups.push(group(member(&pointer, "settings"), &kind.settings, &section.settings));
            for (at, block) in section.blocks.iter().enumerate().take(kind.max_blocks()) {
                groups.push(group(format!("{pointer}/blocks/{at}"), kind.block_settings(), block));
            }
        }
        groups
    }

    /// Returns the texts that shoppers read, each after the JSON Pointer to its setting.
    pub fn texts<'a>(&'a self, design: &'a Design) -> Vec<(String, &'a str)> {
        self.strings(design, &[SettingType::Text, SettingType::Textarea, SettingType::Link])
    }

    /// Returns the values that can name an uploaded file, each after its JSON Pointer.
    pub fn files<'a>(&'a self, design: &'a Design) -> Vec<(String, &'a str)> {
        self.strings(design, &[SettingType::Image, SettingType::Video, SettingType::Font])
    }

    fn strings<'a>(&'a self, design: &'a Design, kinds: &[SettingType]) -> Vec<(String, &'a str)> {
        let mut found = Vec::new();
        for ValueGroup { pointer, declared, values } in self.groups(design) {
            for setting in declared.iter().filter(|setting| kinds.contains(&setting.kind)) {
                if let Some(SettingValue::Text(text) | SettingValue::Link { title: text, .. }) =
                    setting.value_in(values)
                    && !text.is_empty()
                {
                    found.push((member(&pointer, &setting.name), text.as_str()));
                }
            }
        }
        found
    }
}

pub fn find_setting<'a>(declared: &'a [Setting], name: &str) -> Option<&'a Setting> {
    declared.iter().find(|setting| setting.name == name)
}

/// Returns the sections of all pages, each after its JSON Pointer.
pub fn placed_sections(design: &Design) -> impl Iterator<Item = (String, &Section)> {
    let pages = design.pages.iter().map(|(slug, sections)| (member("/pages", slug.as_str()), sections));
    [("/home".to_owned(), &design.home)].into_iter().chain(pages).flat_map(|(pointer, sections)| {
        sections.iter().enumerate().map(move |(at, section)| (item(&pointer, at), section))
    })
}
