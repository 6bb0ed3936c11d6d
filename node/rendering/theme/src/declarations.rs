//! Reads and checks `settings.toml`, `sections/*.toml` and `presets/*.toml`. A theme's file adds to the built-in one at its path,
//! so built-in templates keep the settings that they need.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use shop::design::{SettingValue, Values};
use shopnode_api_types::Checks;
use shopnode_api_types::design::{Declarations, Preset, Setting, SettingType, find_setting};
use toml::Spanned;

use crate::ThemeError;
use crate::theme::line_at;

/// Every section has these values, whether or not it declares them.
pub(crate) const COMMON: [(&str, &[SettingType]); 6] = [
    ("title", &[SettingType::Text]),
    ("text", &[SettingType::Textarea, SettingType::Text]),
    ("image", &[SettingType::Image]),
    ("link", &[SettingType::Link]),
    ("collections", &[SettingType::Collections]),
    ("products", &[SettingType::Products]),
];
const RESERVED: [&str; 4] = ["kind", "id", "template", "blocks"];
const MAX_SETTINGS: usize = 200;
const MAX_BLOCKS: usize = 50;
/// Each of them is a query when the page is rendered.
const MAX_CATALOGUE_SETTINGS: usize = 4;
const NAME_RULE: &str = "can have up to 40 lower-case letters, digits and `_`";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SettingsFile {
    #[serde(default)]
    settings: Vec<Spanned<Setting>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SectionFile {
    label: String,
    #[serde(default)]
    settings: Vec<Spanned<Setting>>,
    blocks: Option<BlocksTable>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BlocksTable {
    label: String,
    max: Spanned<usize>,
    settings: Vec<Spanned<Setting>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PresetFile {
    label: String,
    #[serde(default)]
    description: String,
    settings: BTreeMap<String, Spanned<SettingValue>>,
}

pub(crate) struct File {
    pub path: String,
    pub text: String,
    pub is_own: bool,
}

pub(crate) fn read(mut files: Vec<File>) -> Result<Declarations, ThemeError> {
    files.sort_by_key(|file| (file.is_own, file.path.starts_with("presets/")));
    let mut all = Declarations::default();
    for file in &files {
        match file.path.strip_suffix(".toml").and_then(|path| path.split_once('/')) {
            None => file.add_settings(&mut all.settings, &file.parse::<SettingsFile>()?.settings, false)?,
            Some((_, name)) if !is_word(name) => {
                return Err(ThemeError::new(&file.path, None, format!("the file's name {NAME_RULE} or `-`")));
            }
            Some(("presets", name)) => _ = all.presets.insert(name.to_owned(), file.preset(&all.settings)?),
            Some((_, kind)) => {
                let SectionFile { label, settings, blocks } = file.parse()?;
                let section = all.sections.entry(kind.to_owned()).or_default();
                section.label = label;
                file.add_settings(&mut section.settings, &settings, true)?;
                if let Some(BlocksTable { label, max, settings }) = blocks {
                    if !(1..=MAX_BLOCKS).contains(max.get_ref()) {
                        return Err(file.error(&max, format!("`max` must be 1 to {MAX_BLOCKS}")));
                    }
                    let blocks = section.blocks.get_or_insert_default();
                    blocks.label = label;
                    blocks.max = max.into_inner();
                    file.add_settings(&mut blocks.settings, &settings, false)?;
                }
            }
        }
    }
    Ok(all)
}

impl File {
    fn parse<T: DeserializeOwned>(&self) -> Result<T, ThemeError> {
        toml::from_str(&self.text).map_err(|error: toml::de::Error| {
            let line = error.span().map(|span| line_at(self.text.as_bytes(), span.start));
            ThemeError::new(&self.path, line, error.message())
        })
    }

    fn error<T>(&self, at: &Spanned<T>, detail: String) -> ThemeError {
        ThemeError::new(&self.path, Some(line_at(self.text.as_bytes(), at.span().start)), detail)
    }

    fn add_settings(
        &self,
        all: &mut Vec<Setting>,
        added: &[Spanned<Setting>],
        of_section: bool,
    ) -> Result<(), ThemeError> {
        let mut names = BTreeSet::new();
        for spanned in added {
            let name = &spanned.get_ref().name;
            let result = match names.insert(name) {
                true => add(all, spanned.get_ref().clone(), of_section),
                false => Err("the name is declared twice".to_owned()),
            };
            result.map_err(|detail| self.error(spanned, format!("`{name}`: {detail}")))?;
        }
        let is_colour =
            |name: &str| find_setting(all, name).is_some_and(|found| found.kind == SettingType::Colour);
        for spanned in added {
            let Setting { name, contrast, .. } = spanned.get_ref();
            if let Some(other) = contrast.iter().find(|other| !is_colour(name) || !is_colour(other)) {
                return Err(self.error(
                    spanned,
                    format!("`contrast` needs both `{name}` and `{other}` to be colours in this list"),
                ));
            }
        }
        Ok(())
    }

    fn preset(&self, declared: &[Setting]) -> Result<Preset, ThemeError> {
        let PresetFile { label, description, settings: typed } = self.parse()?;
        let mut settings = Values::new();
        for (name, value) in typed {
            let read = match find_setting(declared, &name) {
                Some(setting) if setting.kind.is_look() => read_value(setting, value.get_ref()),
                Some(_) => Err("a preset can set only a colour, font, number, choice or boolean".to_owned()),
                None => Err("settings.toml declares no such setting".to_owned()),
            };
            let read = read.map_err(|detail| self.error(&value, format!("`{name}`: {detail}")))?;
            settings.extend(read.map(|value| (name, value)));
        }
        Ok(Preset { label, description, settings })
    }
}

/// Adds a setting, or replaces the built-in one with its name.
fn add(all: &mut Vec<Setting>, mut setting: Setting, of_section: bool) -> Result<(), String> {
    check(&setting, of_section)?;
    if let Some(default) = setting.default.take() {
        setting.default = read_value(&setting, &default).map_err(|detail| format!("default: {detail}"))?;
    }
    match all.iter_mut().find(|known| known.name == setting.name) {
        Some(known) if known.kind != setting.kind => return Err(keeps_type(known.kind)),
        Some(known) => *known = setting,
        None => all.push(setting),
    }
    let queries = all.iter().filter(|setting| setting.kind.shows_catalogue()).count();
    if all.len() > MAX_SETTINGS || queries > MAX_CATALOGUE_SETTINGS {
        return Err(format!(
            "a list can have {MAX_SETTINGS} settings, and {MAX_CATALOGUE_SETTINGS} of them for collections or products"
        ));
    }
    Ok(())
}

fn check(setting: &Setting, of_section: bool) -> Result<(), String> {
    let Setting { name, kind, options, min, max, .. } = setting;
    let is_choice = matches!(kind, SettingType::Choice | SettingType::Choices);
    let common = COMMON.iter().find(|(common, kinds)| of_section && common == name && !kinds.contains(kind));
    Err(match common {
        Some((_, kinds)) => keeps_type(kinds[0]),
        _ if !is_word(name) || name.contains('-') || !name.starts_with(char::is_alphabetic) => {
            format!("a name starts with a letter, and {NAME_RULE}")
        }
        _ if of_section && RESERVED.contains(&name.as_str()) => {
            "every section has this value: choose another name".into()
        }
        _ if kind.shows_catalogue() && !of_section => {
            "only a section's own settings can have this type".into()
        }
        _ if *kind != SettingType::Font && is_choice == options.is_empty() => {
            "`options` are required for `choice` and `choices`, and allowed only for them and `font`".into()
        }
        _ if !options.iter().all(|option| is_word(&option.value)) => {
            format!("an option's value {NAME_RULE} or `-`")
        }
        _ if *kind != SettingType::Number
            && (min.is_some() || max.is_some() && *kind != SettingType::Collections) =>
        {
            "only a `number` can have `min`, and only a `number` or `collections` can have `max`".into()
        }
        _ if min.zip(*max).is_some_and(|(min, max)| min > max) => "`min` is above `max`".into(),
        _ => return Ok(()),
    })
}

fn keeps_type(kind: SettingType) -> String {
    format!(
        "the built-in setting with this name has the type {}: keep it, or choose another name",
        serde_json::json!(kind)
    )
}

fn read_value(setting: &Setting, typed: &SettingValue) -> Result<Option<SettingValue>, String> {
    let mut checks = Checks::new();
    let value = setting.read(&mut checks, "", typed);
    checks.finish().map(|()| value).map_err(|rejection| rejection.detail.into())
}

/// Such a word is safe in a class, in a style sheet and in a path.
fn is_word(text: &str) -> bool {
    (1..=40).contains(&text.len())
        && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-'))
}
