//! Finds what shoppers may not see of a design as the merchant intends it.

use std::collections::BTreeSet;

use shop::catalog::category;
use shop::design::{Design, SHARED_SETTINGS, Section, Values};
use shop::storefront::{Pages, edited_texts, storefront};
use shop::{Detail, detail};
use shopnode_api_types::design::{
    DesignWarning, Setting, SettingType, ValueGroup, find_setting, placed_sections,
};
use shopnode_api_types::member;
use shopnode_languages::{Texts, offered};
use storage::{Fault, Read, ReadBytes};

use crate::Theme;
use crate::look::colour;
use crate::starter::is_example;
use crate::theme::STYLES;

/// For text of normal size (WCAG 2.2, section 1.4.3).
const MIN_CONTRAST: f64 = 4.5;
const MAX_WARNINGS: usize = 100;

const HOME: &str = "pages/home.html";
const PAGE: &str = "pages/page.html";
/// The built-in sections that show nothing by themselves.
const NEED_CONTENT: [&str; 8] =
    ["banner", "image_text", "logos", "promise", "questions", "quotes", "text", "video"];
/// The built-in templates that show settings. A theme's copy may be older than these.
const SETTINGS_BY_FILE: [(&str, &[&str]); 5] = [
    ("pages/product.html", &["quantity"]),
    ("parts/class.html", &["dark_mode", "heading_style", "spacing", "card_style"]),
    ("parts/header.html", &["header_layout", "header_tone"]),
    ("parts/ui.html", &["dark_logo", "quick_add"]),
    (
        "parts/footer.html",
        &[
            "footer_tone",
            "payment_logos",
            "instagram",
            "facebook",
            "tiktok",
            "youtube",
            "pinterest",
            "x",
            "bluesky",
            "mastodon",
        ],
    ),
];

/// Returns the theme's own files that never mention what they should show of a design.
pub(crate) fn files_without_design<'a>(own: impl Fn(&str) -> Option<&'a [u8]>) -> BTreeSet<&'static str> {
    let sections = &["parts/sections.html", ".template"][..];
    let lacks = |(path, marks): &(&str, &[&str])| {
        own(path)
            .map(String::from_utf8_lossy)
            .is_some_and(|text| !marks.iter().any(|mark| text.contains(mark)))
    };
    [(HOME, sections), (PAGE, sections), (STYLES, &["--set-"][..])]
        .into_iter()
        .chain(SETTINGS_BY_FILE.map(|(path, _)| (path, &["shop.settings"][..])))
        .filter(lacks)
        .map(|(path, _)| path)
        .collect()
}

impl Theme {
    /// `sends_email` is whether the shop has what its forms need: a mail server and a public address.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn warnings(
        &self,
        read: &dyn ReadBytes,
        design: &Design,
        sends_email: bool,
    ) -> Result<Vec<DesignWarning>, Fault> {
        let mut found = Vec::new();
        for group in &self.declarations.groups(design) {
            check_contrast(group, &mut found);
            check_values(read, group, &mut found)?;
        }
        for (pointer, section) in placed_sections(design) {
            let detail = match self.declarations.sections.get(&section.kind).map(|kind| kind.max_blocks()) {
                None => detail!("the theme has no section `{kind}`, so it is skipped", kind = section.kind),
                Some(most) if section.blocks.len() > most => {
                    detail!("the theme shows at most {most} entries here", most)
                }
                Some(_) => continue,
            };
            found.push(DesignWarning::new(pointer, "undeclared", detail));
        }
        for (pointer, _) in placed_sections(design).filter(|(_, section)| self.is_blank(section)) {
            let detail = detail!("this section is empty: fill it in, or remove it");
            found.push(DesignWarning::new(pointer, "incomplete", detail));
        }
        self.check_texts(read, design, &mut found)?;
        let forms = storefront(read)?.settings.forms;
        for (pointer, section) in placed_sections(design) {
            let detail = match (section.kind.as_str(), forms.newsletter, forms.contact) {
                ("newsletter", false, _) | ("contact", _, false) => {
                    detail!("this form is not shown: switch it on under Settings > Forms")
                }
                ("newsletter" | "contact", ..) if !sends_email => {
                    detail!("this form is shown only if the shop has a mail server and a public address")
                }
                _ => continue,
            };
            found.push(DesignWarning::new(pointer, "not_shown", detail));
        }
        for slug in design.pages.keys() {
            if !read.contains::<Pages>(slug)? {
                let detail = detail!("there is no page `{slug}` to show these sections", slug);
                found.push(DesignWarning::new(member("/pages", slug.as_str()), "no_page", detail));
            }
        }
        let is_style = |name: &String| {
            let kind = find_setting(&self.declarations.settings, name).map(|setting| setting.kind);
            matches!(kind, Some(SettingType::Colour | SettingType::Font))
                && !SHARED_SETTINGS.contains(&name.as_str())
        };
        let mut needs = vec![
            ("/home".to_owned(), HOME, design.home.iter().any(|section| section.shared().is_none())),
            ("/pages".to_owned(), PAGE, !design.pages.is_empty()),
            ("/settings".to_owned(), STYLES, design.settings.keys().any(is_style)),
        ];
        for (file, names) in SETTINGS_BY_FILE {
            for setting in names.iter().filter_map(|name| find_setting(&self.declarations.settings, name)) {
                let is_changed = setting.value_in(&design.settings) != setting.default.as_ref();
                needs.push((member("/settings", &setting.name), file, is_changed));
            }
        }
        for (pointer, file, is_needed) in needs {
            if is_needed && self.files_without_design.contains(file) {
                let detail = detail!("the theme has its own {file}, which may not show these changes", file);
                found.push(DesignWarning::new(pointer, "not_shown", detail));
            }
        }
        found.truncate(MAX_WARNINGS);
        Ok(found)
    }

    fn check_texts(
        &self,
        read: &dyn ReadBytes,
        design: &Design,
        found: &mut Vec<DesignWarning>,
    ) -> Result<(), Fault> {
        let settings = storefront(read)?.settings;
        let texts = Texts::read(read, offered(&settings).first().copied().unwrap_or_default())?;
        let edited = edited_texts(read)?;
        let to_review = edited.to_review(&settings);
        for (pointer, text) in self.declarations.texts(design) {
            if is_example(&texts, text) {
                let detail = detail!("this is an example: replace it, or empty the field");
                found.push(DesignWarning::new(pointer, "incomplete", detail));
            } else if to_review.contains(text) {
                let detail = detail!("this text has changed: review it under Content > Translations");
                found.push(DesignWarning::new(pointer, "outdated_translation", detail));
            }
        }
        Ok(())
    }

    fn is_blank(&self, section: &Section) -> bool {
        let has_content =
            |setting: &Setting| !setting.kind.is_look() && setting.value_in(&section.settings).is_some();
        NEED_CONTENT.contains(&section.kind.as_str())
            && section.blocks.iter().all(Values::is_empty)
            && self
                .declarations
                .sections
                .get(&section.kind)
                .is_some_and(|kind| !kind.settings.iter().any(has_content))
    }
}

/// The dark colours count even without the dark mode, because a dark header, footer or section has them too.
fn check_contrast(group: &ValueGroup<'_>, found: &mut Vec<DesignWarning>) {
    let colour = |name: &str| colour(group.declared, group.values, name);
    for setting in group.declared {
        let Some(text) = colour(&setting.name) else { continue };
        let pairs = setting
            .contrast
            .iter()
            .filter_map(|name| colour(name))
            .map(|behind| (text.contrast(behind), behind));
        if let Some((contrast, behind)) = pairs.min_by(|one, other| one.0.total_cmp(&other.0))
            && contrast < MIN_CONTRAST
        {
            // Rounding up could make it look sufficient.
            let tenths = (contrast * 10.0) as u32;
            let detail = detail!(
                "{text} is hard to read on {background}: the contrast is {whole}.{tenths}:1, and should be at least 4.5:1",
                text = text.to_string(),
                background = behind.to_string(),
                whole = tenths / 10,
                tenths = tenths % 10
            );
            found.push(DesignWarning::new(member(&group.pointer, &setting.name), "low_contrast", detail));
        }
    }
}

fn check_values(
    read: &dyn ReadBytes,
    group: &ValueGroup<'_>,
    found: &mut Vec<DesignWarning>,
) -> Result<(), Fault> {
    for (name, value) in group.values {
        let mut warn =
            |code, detail: Detail| found.push(DesignWarning::new(member(&group.pointer, name), code, detail));
        match find_setting(group.declared, name) {
            None => warn("undeclared", detail!("the theme declares no setting `{name}` here", name)),
            Some(setting) if !setting.accepts(value) => {
                warn(
                    "undeclared",
                    detail!("the theme does not allow this value of `{name}`, so it is skipped", name),
                );
            }
            Some(setting) if setting.kind == SettingType::Link && value.link().is_none() => {
                warn(
                    "incomplete",
                    detail!("a link is shown only if it has both a text and an address").into(),
                );
            }
            Some(setting) if setting.kind.shows_catalogue() => {
                for slug in value.slugs() {
                    if category(read, &slug)?.is_none() {
                        warn("no_collection", detail!("there is no collection `{slug}` to show", slug));
                    }
                }
            }
            Some(_) => {}
        }
    }
    Ok(())
}
