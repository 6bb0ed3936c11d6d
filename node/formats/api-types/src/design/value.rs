//! Checks one value against its declaration, and brings it into its stored form.

use shop::catalog::{Slug, image_in};
use shop::design::SettingValue::{self, Boolean, Link, List, Number, Text};
use shop::design::Values;
use shop::input::refused;
use shop::{Detail, detail};

use super::{Setting, SettingType};
use crate::catalog::colour;
use crate::media::{read_font, read_video};
use crate::storefront::{MAX_TEXT_BYTES, SCHEMES, read_url};
use crate::{Checks, item, member};

const MAX_COLLECTIONS: i64 = 12;
/// The limit of a number without `min` or `max`.
const MAX_NUMBER: i64 = 1_000_000_000;
/// `about.html` looks like a host name, but is none.
const FILE_ENDINGS: [&str; 7] = ["html", "htm", "php", "pdf", "jpg", "jpeg", "png"];

impl Setting {
    /// Returns the value that pages show: the stored one if it is valid in this theme, or else the default.
    pub fn value_in<'a>(&'a self, values: &'a Values) -> Option<&'a SettingValue> {
        values.get(&self.name).filter(|value| self.accepts(value)).or(self.default.as_ref())
    }

    /// Returns whether pages can show a stored value. It may have been checked against another theme.
    pub fn accepts(&self, value: &SettingValue) -> bool {
        match (self.kind, value) {
            (SettingType::Text | SettingType::Textarea, Text(_))
            | (SettingType::Collections, List(_))
            | (SettingType::Link, Link { .. }) => true,
            _ => {
                let mut checks = Checks::new();
                self.read(&mut checks, "", value).as_ref() == Some(value) && checks.is_clean()
            }
        }
    }

    /// Reads a value as JSON has it, or as a form or a command line has it in text. An empty one is `None`.
    pub fn read(&self, checks: &mut Checks, pointer: &str, typed: &SettingValue) -> Option<SettingValue> {
        let read = match (self.kind, typed) {
            (_, Text(text)) if text.trim().is_empty() => return None,
            (_, Text(text)) => self.read_text(checks, pointer, text.trim()),
            (SettingType::Boolean, Boolean(_)) => Ok(typed.clone()),
            (SettingType::Number, Number(number)) => self.read_text(checks, pointer, &number.to_string()),
            (SettingType::Collections | SettingType::Choices, List(items)) => {
                Ok(self.read_list(checks, pointer, items.iter().map(String::as_str)))
            }
            (SettingType::Link, Link { title, url }) => {
                return read_link(checks, pointer, title.trim(), url.trim());
            }
            _ => Err(self.expected()),
        };
        read.map_err(|detail| checks.fail(pointer, detail)).ok().filter(|value| *value != List(Vec::new()))
    }

    fn read_text(&self, checks: &mut Checks, pointer: &str, text: &str) -> Result<SettingValue, Detail> {
        let read = match self.kind {
            SettingType::Text => {
                checks.line(pointer, text, 1..=200);
                Some(Text(text.to_owned()))
            }
            SettingType::Textarea => {
                let text = text.replace("\r\n", "\n");
                checks.prose(pointer, &text, MAX_TEXT_BYTES);
                Some(Text(text))
            }
            // `leaf.cup` or `leaf@cup.social` may be the name of a social profile.
            SettingType::Url if !text.contains('/') && !text.starts_with("www.") => {
                Some(Text(read_url(checks, pointer, text, &SCHEMES)))
            }
            SettingType::Url => Some(Text(read_address(checks, pointer, text))),
            SettingType::Link => None,
            SettingType::Image => matches!(image_in(text), Some(Ok(_))).then(|| Text(text.to_owned())),
            SettingType::Video => Some(Text(read_video(text)?)),
            SettingType::Font if text.contains('/') || self.options.is_empty() => {
                Some(Text(read_font(text)?))
            }
            SettingType::Choice | SettingType::Font | SettingType::Products => self.read_name(text).map(Text),
            SettingType::Collections | SettingType::Choices => {
                Some(self.read_list(checks, pointer, text.split(',')))
            }
            SettingType::Boolean => match text.to_ascii_lowercase().as_str() {
                "true" | "on" | "yes" => Some(Boolean(true)),
                "false" | "off" | "no" => Some(Boolean(false)),
                _ => None,
            },
            SettingType::Number => {
                let (least, most) = self.range();
                text.parse().ok().filter(|number| (least..=most).contains(number)).map(Number)
            }
            SettingType::Colour => colour(text).map(Text),
        };
        read.ok_or_else(|| refused(text, self.expected()))
    }

    fn read_list<'a>(
        &self,
        checks: &mut Checks,
        pointer: &str,
        items: impl Iterator<Item = &'a str>,
    ) -> SettingValue {
        let items = Vec::from_iter(items.map(str::trim).enumerate().filter(|(_, text)| !text.is_empty()));
        let most = match self.kind {
            SettingType::Collections => {
                self.max.unwrap_or(MAX_COLLECTIONS).clamp(1, MAX_COLLECTIONS) as usize
            }
            _ => self.options.len(),
        };
        checks.length(pointer, items.len(), 0..=most, detail!("entries"));
        let mut names = Vec::new();
        for (at, text) in items.into_iter().take(most) {
            match self.read_name(text) {
                Some(name) if names.contains(&name) => {}
                Some(name) => names.push(name),
                None => checks.fail(item(pointer, at), refused(text, self.expected())),
            }
        }
        List(names)
    }

    /// Reads a collection's slug, or the value of an option.
    fn read_name(&self, text: &str) -> Option<String> {
        let name = text.to_lowercase();
        match self.kind.shows_catalogue() {
            true => name.parse::<Slug>().ok().map(|slug| slug.to_string()),
            false => self.options.iter().any(|option| option.value == name).then_some(name),
        }
    }

    fn range(&self) -> (i64, i64) {
        (self.min.unwrap_or(-MAX_NUMBER), self.max.unwrap_or(MAX_NUMBER))
    }

    fn expected(&self) -> Detail {
        match self.kind {
            SettingType::Text | SettingType::Textarea | SettingType::Url | SettingType::Video => {
                "expected a string".into()
            }
            SettingType::Link => "expected an object with `title` and `url`".into(),
            SettingType::Image => "expected the `url` of an image from POST /admin/v1/images".into(),
            SettingType::Collections | SettingType::Products => "expected the slug of a collection".into(),
            SettingType::Choice | SettingType::Choices | SettingType::Font => {
                let options =
                    Vec::from_iter(self.options.iter().map(|option| option.value.as_str())).join(", ");
                detail!("the theme offers {options}", options)
            }
            SettingType::Boolean => "expected true or false".into(),
            SettingType::Number => {
                let (least, most) = self.range();
                detail!("the theme allows whole numbers from {least} to {most}", least, most)
            }
            SettingType::Colour => detail!("expected a colour such as #24483a").into(),
        }
    }
}

/// A draft is saved while it is typed, so one part may be missing.
fn read_link(checks: &mut Checks, pointer: &str, title: &str, url: &str) -> Option<SettingValue> {
    checks.line(&member(pointer, "title"), title, 0..=100);
    let url = if url.is_empty() { String::new() } else { read_address(checks, &member(pointer, "url"), url) };
    (!title.is_empty() || !url.is_empty()).then(|| Link { title: title.to_owned(), url })
}

/// Browsers show an address without `https://`, so people type `instagram.com/leafandcup`.
fn read_address(checks: &mut Checks, pointer: &str, typed: &str) -> String {
    let is_label = |label: &str| {
        !label.is_empty() && label.chars().all(|letter| letter.is_alphanumeric() || letter == '-')
    };
    let is_host = |host: &str| {
        let ending = host.rsplit_once('.').map(|(_, ending)| ending.to_lowercase());
        host.split('.').all(is_label)
            && ending.is_some_and(|ending| {
                ending.starts_with(char::is_alphabetic) && !FILE_ENDINGS.contains(&ending.as_str())
            })
    };
    let start = typed.split(['/', '?', '#']).next().unwrap_or_default();
    let scheme = match start.split_once('@') {
        Some((name, host))
            if start == typed && !name.is_empty() && !name.contains([':', ' ']) && is_host(host) =>
        {
            "mailto:"
        }
        None if is_host(start) => "https://",
        _ => "",
    };
    read_url(checks, pointer, &format!("{scheme}{typed}"), &SCHEMES)
}
