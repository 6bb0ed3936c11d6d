//! The part of a design that the editor shows at once: the settings, and the sections of one page.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use shop::catalog::Slug;
use shop::design::{BODY, Design, Section, Values, default_home};
use shopnode_api_types::design::{Declarations, SectionType};
use shopnode_api_types::storefront::redirect_key;
use shopnode_gateway::visit::split_language;

use crate::kit::Page;

/// The page in the preview.
pub enum Place {
    Home,
    Content(Slug),
    WithoutSections,
}

pub fn previewed_path(page: &Page) -> &str {
    page.parameter("page").filter(|path| path.starts_with('/')).unwrap_or("/")
}

impl Place {
    pub fn of(page: &Page) -> Place {
        let path = redirect_key(previewed_path(page));
        match Vec::from_iter(split_language(&path).1.split('/').filter(|step| !step.is_empty()))[..] {
            [] => Place::Home,
            ["pages" | "policies", slug] => slug.parse().map_or(Place::WithoutSections, Place::Content),
            _ => Place::WithoutSections,
        }
    }

    /// Returns what the names of the sections' fields start with.
    pub fn list(&self) -> Option<String> {
        match self {
            Place::Home => Some("home".to_owned()),
            Place::Content(slug) => Some(format!("pages/{slug}")),
            Place::WithoutSections => None,
        }
    }

    /// Splits the name of a field, without what [`Place::list`] returns.
    fn steps<'a>(&self, field: &'a str) -> Vec<&'a str> {
        let own = self.list().and_then(|list| field.strip_prefix(&format!("{list}/")));
        own.unwrap_or(field).split('/').collect()
    }
}

/// Its values are as they were typed, until the draft is saved.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Part {
    settings: Map<String, Value>,
    sections: Vec<TypedSection>,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct TypedSection {
    kind: String,
    settings: Map<String, Value>,
    blocks: Vec<Map<String, Value>>,
}

impl From<Section> for TypedSection {
    fn from(Section { kind, settings, blocks }: Section) -> Self {
        Self { kind, settings: typed(&settings), blocks: blocks.iter().map(typed).collect() }
    }
}

fn typed(values: &Values) -> Map<String, Value> {
    values.iter().map(|(name, value)| (name.clone(), json!(value))).collect()
}

impl Part {
    /// Lists the sections that the page shows, also those that the design leaves implicit.
    pub fn of(design: &Design, place: &Place) -> Part {
        let mut sections = match place {
            Place::Home if design.home.is_empty() => default_home(),
            Place::Home => design.home.clone(),
            Place::Content(slug) => design.pages.get(slug).cloned().unwrap_or_default(),
            Place::WithoutSections => Vec::new(),
        };
        if matches!(place, Place::Content(_)) && sections.iter().all(|section| section.kind != BODY) {
            sections.insert(0, Section::of_kind(BODY));
        }
        Part {
            settings: typed(&design.settings),
            sections: sections.into_iter().map(TypedSection::from).collect(),
        }
    }

    /// Sets the value of a field. Returns `None` if its name leads nowhere.
    pub fn set(&mut self, place: &Place, field: &str, value: Value) -> Option<()> {
        let steps = place.steps(field);
        let (values, name) = match &steps[..] {
            ["settings", name @ ..] => (&mut self.settings, name),
            [at, "settings", name @ ..] => (&mut self.section(at)?.settings, name),
            [at, "blocks", block, name @ ..] => {
                (self.section(at)?.blocks.get_mut(block.parse::<usize>().ok()?)?, name)
            }
            _ => return None,
        };
        match *name {
            [name] if value.is_null() => _ = values.remove(name),
            [name] => _ = values.insert(name.to_owned(), value),
            [name, half] => {
                let link = values.entry(name).or_insert(Value::Null);
                if !link.is_object() {
                    *link = json!({"title": "", "url": ""});
                }
                link[half] = value;
            }
            _ => return None,
        }
        Some(())
    }

    /// Returns whether a field has the slugs of collections.
    pub fn takes_collections(&self, place: &Place, field: &str, declared: &Declarations) -> bool {
        let kind = |at: &str| declared.sections.get(&self.sections.get(at.parse::<usize>().ok()?)?.kind);
        let (settings, name) = match place.steps(field)[..] {
            ["settings", name] => (Some(declared.settings.as_slice()), name),
            [at, "settings", name] => (kind(at).map(|kind| kind.settings.as_slice()), name),
            [at, "blocks", _, name] => (kind(at).map(SectionType::block_settings), name),
            _ => return false,
        };
        settings.into_iter().flatten().any(|setting| setting.name == name && setting.kind.shows_catalogue())
    }

    fn section(&mut self, at: &str) -> Option<&mut TypedSection> {
        self.sections.get_mut(at.parse::<usize>().ok()?)
    }

    /// Adds a section at the end, and returns its position.
    pub fn add(&mut self, section: Section) -> usize {
        self.sections.push(section.into());
        self.sections.len() - 1
    }

    /// Changes the list that `item` is in: `2` is a section, and `2-0` its first block. Returns the item to show next.
    pub fn arrange(&mut self, item: &str, verb: &str) -> Option<String> {
        Some(match item.split_once('-') {
            Some((at, block)) => {
                format!("{at}-{}", arrange(&mut self.section(at)?.blocks, block.parse().ok()?, verb)?)
            }
            None => arrange(&mut self.sections, item.parse().ok()?, verb)?.to_string(),
        })
    }

    /// Returns `design` with what this part has changed since `base`, and whether that replaces a colleague's change. Sections
    /// have no identity, so those of a page count as one value.
    pub fn merged(&self, base: &Part, design: &Design, place: &Place) -> (Value, bool) {
        let theirs = Part::of(design, place);
        let mut merged = json!(design);
        let mut collides = false;
        for name in self.settings.keys().chain(base.settings.keys()) {
            let [mine, base, theirs] = [self, base, &theirs].map(|part| part.settings.get(name));
            if mine != base {
                collides |= theirs != base && theirs != mine;
                merged["settings"][name] = json!(mine);
            }
        }
        if self.sections != base.sections {
            collides |= theirs.sections != base.sections && theirs.sections != self.sections;
            match place {
                Place::Home if json!(self.sections) == json!(default_home()) => merged["home"] = json!([]),
                Place::Home => merged["home"] = json!(self.sections),
                Place::Content(slug) => merged["pages"][slug.as_str()] = json!(self.sections),
                Place::WithoutSections => {}
            }
        }
        (merged, collides)
    }
}

/// `verb` is `new`, `copy`, `remove`, or the position to move to.
fn arrange<T: Clone + Default>(items: &mut Vec<T>, at: usize, verb: &str) -> Option<usize> {
    let (to, item) = match verb {
        "new" => (items.len(), T::default()),
        _ if at >= items.len() => return None,
        "copy" => (at + 1, items[at].clone()),
        "remove" => {
            items.remove(at);
            return Some(at.saturating_sub(1));
        }
        to => (to.parse().ok().filter(|to| *to < items.len())?, items.remove(at)),
    };
    items.insert(to, item);
    Some(to)
}
