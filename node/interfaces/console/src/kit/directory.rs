//! The console's own pages: the words that find each, and its page of the manual. `files/directory.toml` has the data.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use shopnode_api_types::design::Setting;
use shopnode_languages::Language;

use super::files::{BUILT_IN, Files};

/// The macros of `ui.html` whose first text names a setting.
const LABELLED: [&str; 8] =
    ["checkbox(", "choice(", "entries(", "file(", "input(", "select(", "setting(", "textarea("];
/// A word of this length also matches inside another, as German compounds need.
const MIN_INFIX_BYTES: usize = 6;
const MAX_WORDS: usize = 8;
/// What people type around the name of a setting.
const FILLERS: &str = "add change create edit enable how my new of set the to up upload \
                       aendern anlegen bearbeiten einrichten erstellen hinzufuegen hochladen mein meine neue neuer neues";
const THEME: &str = "/console/theme";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    help: String,
    words: String,
    #[serde(default)]
    templates: Vec<String>,
}

static PAGES: LazyLock<BTreeMap<String, Entry>> = LazyLock::new(|| {
    toml::from_str(file("directory.toml"))
        .inspect_err(|error| tracing::error!(%error, "the directory of pages is invalid"))
        .unwrap_or_default()
});

#[derive(Serialize)]
pub struct FoundPage {
    path: &'static str,
    /// The label of the setting that matches.
    setting: Option<String>,
    /// The panel of the theme editor that has this setting.
    panel: Option<String>,
}

/// Returns the address of the manual's page about a page of the console.
pub fn help(path: &str) -> String {
    let mut parents = std::iter::successors(Some(path), |path| Some(path.rsplit_once('/')?.0));
    let page = parents.find_map(|path| PAGES.get(path)).map_or("README.md", |entry| &entry.help);
    format!("/console/manual/{page}")
}

/// Returns the pages that match in either language. Whole search words come first, and mere labels last.
pub fn find_pages(query: &str, language: Language, theme: &[Setting]) -> Vec<FoundPage> {
    let mut wanted = words(query);
    wanted.retain(|word| FILLERS.split(' ').all(|filler| filler != word.as_str()));
    wanted.truncate(MAX_WORDS);
    let files = Files::get();
    let matching = |key: &str| {
        let english = key.split('|').next().unwrap_or_default();
        let german = files.german.get(key).unwrap_or(english);
        let shown = if language == Language::GERMAN { german } else { english };
        (has_all(english, &wanted) || has_all(german, &wanted)).then(|| shown.to_owned())
    };
    let mut found = Vec::new();
    for (path, entry) in PAGES.iter() {
        let (setting, panel) = match path.as_str() {
            THEME => theme_labels(theme)
                .into_iter()
                .find_map(|(key, panel)| Some((matching(&key)?, panel)))
                .unzip(),
            _ => (entry.templates.iter().flat_map(|name| labels(name)).find_map(matching), None),
        };
        let known = words(&entry.words);
        let is_whole = !wanted.is_empty() && wanted.iter().all(|word| known.contains(word));
        let ways = [is_whole, has_all(&entry.words, &wanted), setting.is_some()];
        if let Some(rank) = ways.iter().position(|matches| *matches) {
            found.push((rank, FoundPage { path, setting, panel }));
        }
    }
    found.sort_by_key(|(rank, _)| *rank);
    found.into_iter().map(|(_, page)| page).collect()
}

fn file(name: &str) -> &'static str {
    BUILT_IN.iter().find(|(path, _)| *path == name).map_or("", |(_, text)| text)
}

/// Reads the labels from a template's source, so that a new setting is found without further steps.
fn labels(template: &str) -> Vec<&'static str> {
    let source = file(&format!("templates/{template}"));
    let summaries = source.split("<summary>").filter(|rest| rest.starts_with("{{ _("));
    let calls = source.lines().flat_map(|line| line.split("ui."));
    let calls = calls.filter(|call| LABELLED.iter().any(|name| call.starts_with(name)));
    let labels = calls.chain(summaries).filter_map(|call| call.split_once("_(\"")?.1.split('"').next());
    labels.filter(|label| !label.contains('{') && !label.ends_with('.')).collect()
}

/// Returns the key of each group's and each setting's label, with its panel as `design/editor.html` numbers them.
fn theme_labels(settings: &[Setting]) -> Vec<(String, String)> {
    let mut panels = BTreeMap::new();
    let mut groups = Vec::new();
    let mut labels = Vec::new();
    for setting in settings {
        let next = format!("group{}", panels.len() + 1);
        let panel = panels.entry(&setting.group).or_insert(next);
        groups.extend(setting.group.iter().map(|group| (format!("{group}|theme"), panel.clone())));
        labels.push((format!("{}|theme", setting.label), panel.clone()));
    }
    [groups, labels].concat()
}

fn has_all(text: &str, wanted: &[String]) -> bool {
    let known = words(text);
    let is_known = |word: &String| {
        known.iter().any(|it| it.starts_with(word) || word.len() >= MIN_INFIX_BYTES && it.contains(word))
    };
    !wanted.is_empty() && wanted.iter().all(is_known)
}

/// Splits a text into words, with umlauts as they are typed on a keyboard that lacks them.
fn words(text: &str) -> Vec<String> {
    let spellings = [("ä", "ae"), ("ö", "oe"), ("ü", "ue"), ("ß", "ss"), ("e-mail", "email")];
    let text = spellings.iter().fold(text.to_lowercase(), |text, (from, to)| text.replace(from, to));
    text.split(|sign: char| !sign.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_owned)
        .collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{PAGES, file, labels};

    #[test]
    fn the_directory_has_the_listed_pages_and_names_files_that_exist() {
        let lists = [file("templates/frame.html"), file("templates/home/search.html")].concat();
        let listed = lists.split("(\"").filter(|rest| rest.starts_with("/console"));
        let listed = BTreeSet::from_iter(listed.filter_map(|rest| rest.split('"').next()));
        assert_eq!(listed, BTreeSet::from_iter(PAGES.keys().map(String::as_str)));
        for (path, entry) in PAGES.iter() {
            assert!(crate::manual::file(entry.help.split('#').next().unwrap()).is_some(), "{path}");
            assert!(entry.templates.iter().all(|name| !labels(name).is_empty()), "{path}");
        }
    }
}
