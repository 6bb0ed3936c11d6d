//! The part of a design that the storefront's settings show too: seven settings, and five kinds of section on the home page.
//! Those fields are a view of the live design. A command that changes either side changes the other.

use super::{Design, Section, SettingValue, Values};
use crate::storefront::{self, Font, ImageFit, ImageRatio, SectionKind, StorefrontSettings};

pub const SHARED_SETTINGS: [&str; 7] =
    ["logo", "icon", "accent", "announcement", "font", "image_ratio", "image_fit"];

/// The most sections that the storefront's `home` can have.
const MAX_SHARED_SECTIONS: usize = 20;

const FONTS: [(&str, Font); 3] = [("sans", Font::Sans), ("serif", Font::Serif), ("system", Font::System)];
const RATIOS: [(&str, ImageRatio); 3] = [
    ("portrait", ImageRatio::Portrait),
    ("square", ImageRatio::Square),
    ("landscape", ImageRatio::Landscape),
];
const FITS: [(&str, ImageFit); 2] = [("fill", ImageFit::Fill), ("fit", ImageFit::Fit)];
const KINDS: [(&str, SectionKind); 5] = [
    ("hero", SectionKind::Hero),
    ("collections", SectionKind::Collections),
    ("products", SectionKind::Products),
    ("text", SectionKind::Text),
    ("promise", SectionKind::Promise),
];

impl Design {
    pub(super) fn of_storefront(storefront: &StorefrontSettings) -> Design {
        let identity = &storefront.identity;
        let settings = texts(&[
            ("logo", identity.logo.as_deref()),
            ("icon", identity.icon.as_deref()),
            ("accent", identity.accent.as_deref()),
            ("announcement", storefront.announcement.as_deref()),
            ("font", name(&FONTS, identity.font)),
            ("image_ratio", name(&RATIOS, storefront.image_ratio)),
            ("image_fit", name(&FITS, storefront.image_fit)),
        ]);
        Design {
            settings,
            home: storefront.home.iter().map(Section::of_shared).collect(),
            ..Design::default()
        }
    }

    /// Sets the fields of the storefront's settings that show this design.
    pub fn write_to(&self, storefront: &mut StorefrontSettings) {
        let text = |name: &str| self.settings.get(name).and_then(SettingValue::text);
        storefront.identity.logo = text("logo").map(str::to_owned);
        storefront.identity.icon = text("icon").map(str::to_owned);
        storefront.identity.accent = text("accent").map(str::to_owned);
        storefront.announcement = text("announcement").map(str::to_owned);
        storefront.identity.font = named(&FONTS, text("font")).unwrap_or_default();
        storefront.image_ratio = named(&RATIOS, text("image_ratio")).unwrap_or_default();
        storefront.image_fit = named(&FITS, text("image_fit")).unwrap_or_default();
        storefront.home = self.home.iter().filter_map(Section::shared).take(MAX_SHARED_SECTIONS).collect();
    }

    /// Returns this design with the changes between two others, which come from the storefront's settings.
    pub(super) fn following(mut self, before: &Design, after: &Design) -> Design {
        merge_values(&mut self.settings, &before.settings, &after.settings);
        self.home = merge_sections(&self.home, &before.home, &after.home);
        self
    }
}

impl Section {
    /// Returns the section as the storefront's `home` has it, if it would be valid there.
    pub fn shared(&self) -> Option<storefront::Section> {
        let text = |name: &str| self.settings.get(name).and_then(SettingValue::text).map(str::to_owned);
        let section = storefront::Section {
            kind: named(&KINDS, Some(&self.kind))?,
            title: text("title"),
            text: text("text"),
            image: text("image"),
            link: self.settings.get("link").and_then(SettingValue::link),
            collections: self.settings.get("collections").map(SettingValue::slugs).unwrap_or_default(),
        };
        let needs_words = matches!(section.kind, SectionKind::Text | SectionKind::Promise);
        (!needs_words || section.title.is_some() || section.text.is_some()).then_some(section)
    }

    fn of_shared(shared: &storefront::Section) -> Section {
        let storefront::Section { kind, title, text, image, link, collections } = shared;
        let mut settings =
            texts(&[("title", title.as_deref()), ("text", text.as_deref()), ("image", image.as_deref())]);
        if let Some(storefront::Link { title, url }) = link.clone() {
            settings.insert("link".to_owned(), SettingValue::Link { title, url });
        }
        if !collections.is_empty() {
            let slugs = collections.iter().map(ToString::to_string).collect();
            settings.insert("collections".to_owned(), SettingValue::List(slugs));
        }
        Section { settings, ..Section::of_kind(name(&KINDS, *kind).unwrap_or_default()) }
    }
}

fn merge_values(own: &mut Values, before: &Values, after: &Values) {
    own.retain(|name, _| after.contains_key(name) || !before.contains_key(name));
    let changed = after.iter().filter(|(name, value)| before.get(*name) != Some(value));
    own.extend(changed.map(|(name, value)| (name.clone(), value.clone())));
}

/// Changes, moves, removes and adds sections in `own` as it was done between `before` and `after`. All others keep their places.
fn merge_sections(own: &[Section], before: &[Section], after: &[Section]) -> Vec<Section> {
    let origins = counterparts(after, before);
    let places = counterparts(before, own);
    let place_of = |origin: &Option<usize>| origin.and_then(|origin| places[origin]);
    let mut targets = Vec::from_iter(origins.iter().filter_map(place_of));
    if !origins.iter().flatten().is_sorted() {
        targets.sort_unstable();
    }
    let untouched = own.iter().cloned().enumerate().filter(|(place, _)| !places.contains(&Some(*place)));
    let mut merged = Vec::from_iter(untouched.map(|(place, section)| (Some(place), section)));
    // A new section follows its predecessor. A new first one takes the place of the old first one.
    let mut last = places.iter().flatten().min().unwrap_or(&own.len()).checked_sub(1);
    let mut targets = targets.into_iter();
    for (section, origin) in after.iter().zip(&origins) {
        match (origin.map(|origin| &before[origin]), place_of(origin)) {
            (Some(old), Some(place)) => {
                let mut kept = own[place].clone();
                merge_values(&mut kept.settings, &old.settings, &section.settings);
                last = targets.next();
                merged.push((last, kept));
            }
            (Some(old), None) if old == section => {}
            _ => merged.push((last, section.clone())),
        }
    }
    merged.sort_by_key(|(place, _)| *place);
    merged.into_iter().map(|(_, section)| section).collect()
}

/// Returns the position of each section in another version of the list. Sections have no IDs, so equal ones are paired first,
/// then those of one kind and title, and then those of one kind.
fn counterparts(sections: &[Section], others: &[Section]) -> Vec<Option<usize>> {
    let [sections, others] = [sections, others].map(|list| Vec::from_iter(list.iter().map(Section::shared)));
    let tests: [fn(&storefront::Section, &storefront::Section) -> bool; 3] = [
        |one, other| one == other,
        |one, other| one.kind == other.kind && one.title == other.title,
        |one, other| one.kind == other.kind,
    ];
    let mut found = vec![None; sections.len()];
    for is_like in tests {
        for (at, section) in sections.iter().enumerate() {
            let fits = |place: &usize| {
                let pair = section.as_ref().zip(others[*place].as_ref());
                pair.is_some_and(|(one, other)| is_like(one, other)) && !found.contains(&Some(*place))
            };
            found[at] = found[at].or_else(|| (0..others.len()).find(fits));
        }
    }
    found
}

fn texts(pairs: &[(&str, Option<&str>)]) -> Values {
    pairs
        .iter()
        .filter_map(|&(name, text)| Some((name.to_owned(), SettingValue::Text(text?.to_owned()))))
        .collect()
}

fn name<T: PartialEq>(names: &[(&'static str, T)], value: T) -> Option<&'static str> {
    names.iter().find(|(_, known)| *known == value).map(|(name, _)| *name)
}

fn named<T: Copy>(names: &[(&str, T)], name: Option<&str>) -> Option<T> {
    names.iter().find(|(known, _)| Some(*known) == name).map(|(_, value)| *value)
}
