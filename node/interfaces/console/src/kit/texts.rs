//! Translates the English texts of templates and errors. Each file in `files/de` maps English texts to German ones.

use std::collections::HashMap;

use serde::Serialize;
use serde_json::{Value, json};
use shop::{Argument, Detail};
use shopnode_base::language::Language;
use shopnode_languages::Texts;

#[derive(Debug, Default)]
pub(super) struct German(HashMap<String, String>);

impl German {
    pub fn add(&mut self, path: &str, file: &str) {
        match toml::from_str::<HashMap<String, String>>(file) {
            Ok(texts) => self.0.extend(texts),
            Err(error) => tracing::error!(path, %error, "a translation is invalid"),
        }
    }

    pub fn get(&self, english: &str) -> Option<&str> {
        self.0.get(english).map(String::as_str)
    }

    /// Writes an error and its amounts in a language. Returns `None` if a part of it has no translation.
    pub fn error(&self, detail: &Detail, language: Language) -> Option<String> {
        let is_german = language == Language::GERMAN;
        if let parts @ [_, _, ..] = detail.parts() {
            let parts: Option<Vec<_>> = parts.iter().map(|part| self.error(part, language)).collect();
            return Some(parts?.join(if is_german { " " } else { "; " }));
        }
        let mut rest = if is_german { self.get(detail.key())? } else { detail.key() };
        let mut text = String::new();
        while let Some((before, from)) = rest.split_once('{')
            && let Some((placeholder, after)) = from.split_once('}')
        {
            let name = placeholder.trim_end_matches(":?");
            text += before;
            text += &match detail.argument(name) {
                Some(Argument::Text(value)) if name != placeholder => format!("{value:?}"),
                Some(Argument::Text(value)) => value.clone(),
                Some(Argument::Amount(amount)) => Texts::built_in(language).money(*amount),
                Some(Argument::Detail(inner)) => self.error(inner, language)?,
                None => format!("{{{placeholder}}}"),
            };
            rest = after;
        }
        Some(text + rest)
    }
}

/// Returns a detail for the filter `explain`. Its own JSON is only the English text.
pub fn keyed(detail: &Detail) -> Value {
    storage::encode(detail).map_or_else(|_| json!(detail), Value::from)
}

/// Returns the JSON of a record, with its member `name` as [`keyed`] makes it.
pub fn with_keyed(record: &impl Serialize, name: &str, detail: &Detail) -> Value {
    let mut record = json!(record);
    record[name] = keyed(detail);
    record
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};
    use std::path::Path;

    use shop::input::refused;
    use shop::pricing::Percent;
    use shop::{Detail, Money, detail};
    use shopnode_api_types::from_value;
    use shopnode_base::language::Language;

    use crate::kit::files::{BUILT_IN, Files};

    /// Returns the first argument of each `_("…")`, and the texts of each `_n("…", "…")`.
    fn marked(template: &str) -> Vec<&str> {
        let singular = template.split("_(\"").skip(1).flat_map(|rest| rest.split('"').next());
        let plural = template.split("_n(\"").skip(1).flat_map(|rest| rest.split('"').step_by(2).take(2));
        singular.chain(plural).collect()
    }

    /// Collects the key of each `detail!` in a directory, except in tests and comments.
    fn find_errors(path: &Path, keys: &mut BTreeSet<String>) {
        if path.ends_with("tests") || path.to_str().unwrap().ends_with("tests.rs") {
            return;
        }
        if let Ok(entries) = path.read_dir() {
            return entries.for_each(|entry| find_errors(&entry.unwrap().path(), keys));
        }
        if path.extension().is_none_or(|extension| extension != "rs") {
            return;
        }
        let source = std::fs::read_to_string(path).unwrap();
        let lines = source.lines().map(str::trim).take_while(|line| *line != "mod tests {");
        let code: String = lines.filter(|line| !line.starts_with("//")).collect();
        for call in code.replace("\\\"", "\0").split("detail!(\"").skip(1) {
            let (key, rest) = call.split_once('"').unwrap();
            let has_arguments = !rest.trim_start_matches(',').starts_with(')');
            assert_eq!(key.contains('{'), has_arguments, "{}: {key:?} lacks its arguments", path.display());
            // What is left of escapes are the ends of continued lines.
            keys.insert(key.replace('\\', "").replace('\0', "\""));
        }
    }

    /// Collects the key of each text that the editor shows of a theme's declarations.
    fn find_labels(declared: &serde_json::Value, keys: &mut BTreeSet<String>) {
        let texts = ["label", "group", "help", "description"].map(|name| declared[name].as_str());
        keys.extend(texts.into_iter().flatten().map(|text| format!("{text}|theme")));
        let members = declared.as_object().into_iter().flat_map(|members| members.values());
        members.chain(declared.as_array().into_iter().flatten()).for_each(|inner| find_labels(inner, keys));
    }

    #[test]
    fn each_text_and_error_has_one_translation_with_the_same_values() {
        let names = |text: &str| {
            BTreeSet::from_iter(
                text.split('{').skip(1).map(|rest| rest.split(['}', ':']).next().unwrap().to_owned()),
            )
        };
        let mut german = BTreeMap::new();
        let mut faults = Vec::new();
        let used = BUILT_IN.iter().filter(|(path, _)| path.starts_with("templates/"));
        let mut used: BTreeSet<_> = used.flat_map(|(_, text)| marked(text)).map(str::to_owned).collect();
        find_labels(&serde_json::json!(shopnode_theme::Theme::built_in().declarations), &mut used);
        find_errors(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."), &mut used);
        for (path, text) in BUILT_IN.iter().filter(|(path, _)| path.starts_with("de/")) {
            for (english, translation) in toml::from_str::<BTreeMap<String, String>>(text).unwrap() {
                faults.extend((!used.contains(&english)).then(|| format!("{path}: {english:?} is not used")));
                faults.extend(
                    (names(&english) != names(&translation))
                        .then(|| format!("{path}: {english:?} has other values")),
                );
                faults.extend(
                    german
                        .insert(english.clone(), path)
                        .map(|other| format!("{path}: {other} has {english:?} too")),
                );
            }
        }
        faults.extend(
            used.iter()
                .filter(|text| !german.contains_key(*text))
                .map(|text| format!("{text:?} has no translation")),
        );
        assert!(faults.is_empty() && !used.is_empty(), "{}", faults.join("\n"));
    }

    fn written(detail: &Detail) -> [String; 2] {
        [Language::ENGLISH, Language::GERMAN].map(|language| {
            let text = Files::get().german.error(detail, language);
            text.unwrap_or_default().replace('\u{a0}', " ")
        })
    }

    #[test]
    fn an_amount_is_written_in_the_language_of_its_reader() {
        let only = |minor, currency: &str| {
            let left = Money::new(minor, currency.parse().unwrap());
            written(&detail!("only {left} can be refunded", left))
        };
        assert_eq!(
            only(123_450, "EUR"),
            ["only €1,234.50 can be refunded", "Nur 1.234,50 € lassen sich erstatten."]
        );
        assert_eq!(only(1_250, "CHF")[1], "Nur 12,50 CHF lassen sich erstatten.");
        assert_eq!(only(1_250, "KWD")[1], "Nur 1,250 KWD lassen sich erstatten.");
    }

    #[test]
    fn a_value_stays_as_it_was_typed() {
        let taken = detail!("a location named {name:?} already exists", name = "\"{name}\" 2");
        assert_eq!(
            written(&taken),
            [taken.as_str(), "Es gibt bereits einen Standort namens „\"{name}\" 2“."]
        );
        assert_eq!(written(&"expected {\"a\": 1}".into())[0], "expected {\"a\": 1}");
    }

    #[test]
    fn a_value_that_serde_refuses_keeps_its_key() {
        let rejection = from_value::<Percent>("150".into()).unwrap_err();
        let german = "`150`: Erlaubt sind 0 bis 100 Prozent mit bis zu 4 Nachkommastellen.";
        assert_eq!(written(&rejection.detail), [rejection.detail.as_str(), german]);
    }

    #[test]
    fn an_error_is_translated_whole_or_not_at_all() {
        let known = refused("x", "enter a number");
        assert_eq!(written(&known), ["`x`: enter a number", "`x`: Geben Sie eine Zahl ein."]);
        assert_eq!(written(&refused("x", "unknown")), ["`x`: unknown", ""]);
        let list = Detail::list([known, "unknown".into()]).unwrap();
        assert_eq!(written(&list), ["`x`: enter a number; unknown", ""]);
    }
}
