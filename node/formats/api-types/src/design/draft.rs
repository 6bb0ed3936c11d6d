//! Checks a change of the draft against the theme's declarations.
//!
//! What the draft has already is not checked again. So it keeps the values and sections of another theme until they are removed.

use serde_json::{Value, json};
use shop::design::{BODY, Design, SHARED_SETTINGS, Section, Values};
use shop::input::refused;
use shop::{Code, Rejection, detail};

use super::{Declarations, Setting, SettingType, find_setting};
use crate::{Checks, from_value, item, member, merge_patch};

pub const MAX_SECTIONS: usize = 40;
/// As JSON. A design is stored by one command.
const MAX_DESIGN_KIB: usize = 200;
/// These suit the merchant's own images, whatever the look.
const KEPT_BY_PRESETS: [&str; 2] = ["image_fit", "logo_height"];

#[derive(Debug, Clone)]
pub enum Change {
    Replace(Value),
    /// A merge patch (RFC 7396).
    Patch(Value),
    /// The name of a preset.
    Preset(String),
}

impl Declarations {
    /// Returns a design after a change.
    pub fn change(&self, current: &Design, change: Change) -> Result<Design, Rejection> {
        let mut design = match change {
            Change::Replace(design) => parse_design(design)?,
            Change::Patch(patch) => parse_design(merge_patch(json!(current), patch))?,
            Change::Preset(name) => self.with_preset(current.clone(), &name)?,
        };
        let mut checks = Checks::new();
        read_values(&mut checks, "/settings", &self.settings, &mut design.settings, &[&current.settings]);
        // The storefront's settings cannot leave these open, and their defaults are not the theme's.
        for setting in SHARED_SETTINGS.iter().filter_map(|name| find_setting(&self.settings, name)) {
            if let (SettingType::Choice, Some(default)) = (setting.kind, &setting.default) {
                design.settings.entry(setting.name.clone()).or_insert_with(|| default.clone());
            }
        }
        if design.home != current.home {
            self.read_sections(&mut checks, "/home", &mut design.home, current);
        }
        design.pages.retain(|_, sections| {
            sections.len() > 1 || sections.iter().any(|only| *only != Section::of_kind(BODY))
        });
        for (slug, sections) in &mut design.pages {
            if current.pages.get(slug) != Some(sections) {
                self.read_sections(&mut checks, &member("/pages", slug.as_str()), sections, current);
            }
        }
        checks.finish().map(|()| design)
    }

    fn with_preset(&self, mut design: Design, name: &str) -> Result<Design, Rejection> {
        let Some(preset) = self.presets.get(&name.trim().to_lowercase()) else {
            return Err(Rejection::at(
                Code::InvalidValue,
                "/preset",
                refused(name, offered(self.presets.keys())),
            ));
        };
        let is_look =
            |name: &str| find_setting(&self.settings, name).is_some_and(|setting| setting.kind.is_look());
        design.settings.retain(|name, _| !is_look(name) || KEPT_BY_PRESETS.contains(&name.as_str()));
        let is_valid = |name: &str, value: &_| {
            find_setting(&self.settings, name).is_some_and(|setting| setting.accepts(value))
        };
        // A theme may have narrowed a setting that a built-in preset names.
        design
            .settings
            .extend(preset.settings.clone().into_iter().filter(|(name, value)| is_valid(name, value)));
        Ok(design)
    }

    fn read_sections(&self, checks: &mut Checks, pointer: &str, sections: &mut [Section], current: &Design) {
        checks.length(pointer, sections.len(), 0..=MAX_SECTIONS, detail!("sections"));
        let mut allows_body = pointer != "/home";
        for (at, section) in sections.iter_mut().enumerate().take(MAX_SECTIONS) {
            let pointer = item(pointer, at);
            if section.kind == BODY && !std::mem::take(&mut allows_body) {
                checks.fail(
                    member(&pointer, "kind"),
                    detail!("only a content page has its own text as a section, and only once"),
                );
            }
            let known = Vec::from_iter(current.sections().filter(|known| known.kind == section.kind));
            if known.contains(&&*section) {
                continue;
            }
            let Some(kind) = self.sections.get(&section.kind) else {
                checks.fail(member(&pointer, "kind"), refused(&section.kind, offered(self.sections.keys())));
                continue;
            };
            let settings = Vec::from_iter(known.iter().map(|known| &known.settings));
            read_values(
                checks,
                &member(&pointer, "settings"),
                &kind.settings,
                &mut section.settings,
                &settings,
            );
            if known.iter().any(|known| known.blocks == section.blocks) {
                continue;
            }
            let pointer = member(&pointer, "blocks");
            let blocks = Vec::from_iter(known.iter().flat_map(|known| &known.blocks));
            checks.length(&pointer, section.blocks.len(), 0..=kind.max_blocks(), detail!("entries"));
            for (at, block) in section.blocks.iter_mut().enumerate().take(kind.max_blocks()) {
                read_values(checks, &item(&pointer, at), kind.block_settings(), block, &blocks);
            }
        }
    }
}

/// Reads the shape of a design, without a theme. Null is a value that was left out.
pub fn parse_design(mut design: Value) -> Result<Design, Rejection> {
    remove_nulls(&mut design);
    if design.to_string().len() > MAX_DESIGN_KIB << 10 {
        let detail = detail!(
            "a design can have at most {most} KiB: remove sections, or move long texts into pages",
            most = MAX_DESIGN_KIB
        );
        return Err(Rejection::new(Code::InvalidValue, detail));
    }
    from_value(design)
}

fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.retain(|_, member| !member.is_null());
            members.values_mut().for_each(remove_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}

fn read_values(
    checks: &mut Checks,
    pointer: &str,
    declared: &[Setting],
    values: &mut Values,
    known: &[&Values],
) {
    for (name, typed) in std::mem::take(values) {
        let read = match find_setting(declared, &name) {
            _ if known.iter().any(|known| known.get(&name) == Some(&typed)) => Some(typed),
            Some(setting) => setting.read(checks, &member(pointer, &name), &typed),
            None if typed.text() == Some("") => None,
            None => {
                let detail =
                    "the theme declares no such setting here: `shopctl design declarations` lists them";
                checks.fail(member(pointer, &name), detail);
                None
            }
        };
        values.extend(read.map(|value| (name, value)));
    }
}

fn offered<'a>(names: impl Iterator<Item = &'a String>) -> shop::Detail {
    detail!("the theme offers {options}", options = Vec::from_iter(names.map(String::as_str)).join(", "))
}
