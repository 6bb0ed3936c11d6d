//! What templates get of a design: `shop.settings`, and the values of a section that need no catalogue.

use std::collections::BTreeMap;

use minijinja::context;
use minijinja::value::{Serde, Value};
use serde::Serialize;
use shop::design::{Design, Section, SettingValue, Values};
use shopnode_api_types::design::{SectionType, Setting, SettingType};
use storage::{Fault, ReadBytes};

use crate::declarations::COMMON;
use crate::{Frame, Image, Theme, look};

/// Values for a template, by name.
#[derive(Debug, Clone, Default, Serialize)]
pub struct TemplateValues(BTreeMap<Value, Value>);

impl TemplateValues {
    pub fn set(&mut self, name: &str, value: &impl Serialize) {
        self.0.insert(name.into(), Serde(value).into());
    }

    /// Sets a value that is null.
    pub fn set_default(&mut self, name: &str, value: &impl Serialize) {
        if self.0.get(&Value::from(name)).is_none_or(Value::is_none) {
            self.set(name, value);
        }
    }

    pub fn text(&self, name: &str) -> Option<&str> {
        self.0.get(&Value::from(name))?.as_str()
    }

    /// Returns the URL of `image`.
    pub fn image_url(&self) -> Option<String> {
        Some(self.0.get(&Value::from("image"))?.get_attr("url").ok()?.as_str()?.to_owned())
    }
}

impl Frame {
    /// Returns the frame with a design's settings, as a theme declares them.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn with_design(
        mut self,
        read: &dyn ReadBytes,
        theme: &Theme,
        design: &Design,
    ) -> Result<Frame, Fault> {
        self.add_standard_translations(read)?;
        let declared = &theme.declarations.settings;
        self.settings = self.values(read, declared, &design.settings, &self.name)?;
        self.look = look::look_hash(&design.settings);
        if let Some(accent) =
            look::colour(declared, &design.settings, "accent").filter(|accent| *accent != self.colour)
        {
            self.colour = accent;
            self.accent = accent.to_string();
            self.on_accent = accent.label().to_string();
        }
        Ok(self)
    }

    /// Returns the value `section` of a template, with empty lists for collections and products.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn section(
        &self,
        read: &dyn ReadBytes,
        kind: &SectionType,
        section: &Section,
        number: usize,
    ) -> Result<TemplateValues, Fault> {
        let mut shown = self.values(read, &kind.settings, &section.settings, "")?;
        // The storefront's `home` lets a section of any kind have these, and a theme's own home page may show them.
        let is_shared = section.shared().is_some();
        for (name, kinds) in COMMON {
            shown.set_default(
                name,
                &self.value(read, kinds[0], section.settings.get(name).filter(|_| is_shared), "")?,
            );
        }
        let blocks = section.blocks.iter().take(kind.max_blocks());
        let blocks = blocks.map(|block| self.values(read, kind.block_settings(), block, ""));
        shown.set("blocks", &blocks.collect::<Result<Vec<_>, _>>()?);
        shown.set("kind", &section.kind);
        shown.set("id", &format!("section-{number}"));
        shown.set("template", &format!("sections/{}.html", section.kind));
        Ok(shown)
    }

    fn values(
        &self,
        read: &dyn ReadBytes,
        declared: &[Setting],
        values: &Values,
        alt: &str,
    ) -> Result<TemplateValues, Fault> {
        let mut shown = TemplateValues::default();
        for setting in declared {
            shown.0.insert(
                setting.name.as_str().into(),
                self.value(read, setting.kind, setting.value_in(values), alt)?,
            );
        }
        Ok(shown)
    }

    fn value(
        &self,
        read: &dyn ReadBytes,
        kind: SettingType,
        value: Option<&SettingValue>,
        alt: &str,
    ) -> Result<Value, Fault> {
        Ok(match (kind, value) {
            (SettingType::Collections | SettingType::Products, _) | (SettingType::Choices, None) => {
                Vec::<Value>::new().into()
            }
            (SettingType::Text | SettingType::Textarea, Some(SettingValue::Text(text))) => {
                self.translate(text).into()
            }
            (SettingType::Url, Some(SettingValue::Text(url))) => self.link(url).into(),
            (SettingType::Image, Some(SettingValue::Text(url))) => Serde(Image::read(read, url, alt)?).into(),
            (SettingType::Video, Some(SettingValue::Text(url))) => {
                context! { url => url.as_str(), is_file => url.starts_with('/') }
            }
            (SettingType::Link, _) => value.and_then(SettingValue::link).map_or(Value::from(()), |link| {
                context! { title => self.translate(&link.title), url => self.link(&link.url) }
            }),
            _ => Serde(value).into(),
        })
    }
}
