//! Translates the English texts of templates and errors. Each file in `files/de` maps English texts to German ones.

use std::collections::HashMap;

const QUOTES: [char; 2] = ['"', '`'];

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

    /// Translates the detail of an error. In its key and its translation, `{}` stands for a number or a quoted value.
    pub fn error(&self, detail: &str) -> Option<String> {
        let (mut key, mut values, mut rest) = (String::new(), Vec::new(), detail);
        while let Some(start) = rest.find(|c: char| c.is_ascii_digit() || QUOTES.contains(&c)) {
            let (before, from) = rest.split_at(start);
            let length = match from.strip_prefix(QUOTES) {
                Some(quoted) => quoted.find(&from[..1]).map_or(from.len(), |end| end + 2),
                None => from.find(|c: char| !c.is_ascii_digit()).unwrap_or(from.len()),
            };
            key.extend([before, "{}"]);
            values.push(&from[..length]);
            rest = &from[length..];
        }
        let german = self.get(detail).or_else(|| self.get(&(key + rest)))?;
        let values = values.into_iter().chain(std::iter::repeat(""));
        let parts: Vec<_> = german.split("{}").collect();
        let (last, others) = parts.split_last()?;
        Some(others.iter().zip(values).flat_map(|(part, value)| [*part, value]).chain([*last]).collect())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::German;
    use crate::kit::files::BUILT_IN;

    /// Returns the first argument of each `_("…")`, and the texts of each `_n("…", "…")`.
    fn marked(template: &str) -> Vec<&str> {
        let singular = template.split("_(\"").skip(1).flat_map(|rest| rest.split('"').next());
        let plural = template.split("_n(\"").skip(1).flat_map(|rest| rest.split('"').step_by(2).take(2));
        singular.chain(plural).collect()
    }

    #[test]
    fn each_text_has_one_translation_with_the_same_values() {
        let names = |text: &str| {
            BTreeSet::from_iter(
                text.split('{').skip(1).map(|rest| rest.split('}').next().unwrap().to_owned()),
            )
        };
        let (mut german, mut faults) = (BTreeMap::new(), Vec::new());
        let used = BUILT_IN.iter().filter(|(path, _)| path.starts_with("templates/"));
        let used: BTreeSet<_> = used.flat_map(|(_, text)| marked(text)).collect();
        for (path, text) in BUILT_IN.iter().filter(|(path, _)| path.starts_with("de/")) {
            for (english, translation) in toml::from_str::<BTreeMap<String, String>>(text).unwrap() {
                let is_unused = !path.starts_with("de/errors") && !used.contains(english.as_str());
                faults.extend(is_unused.then(|| format!("{path}: {english:?} is not used")));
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
                .filter(|text| !german.contains_key(**text))
                .map(|text| format!("{text:?} has no translation")),
        );
        assert!(faults.is_empty() && !used.is_empty(), "{}", faults.join("\n"));
    }

    #[test]
    fn an_error_keeps_its_values() {
        let mut german = German::default();
        german.add("", r#""{} is longer than {} characters" = "{} hat mehr als {} Zeichen""#);
        assert_eq!(
            german.error("\"a 1\" is longer than 20 characters").unwrap(),
            "\"a 1\" hat mehr als 20 Zeichen"
        );
        assert_eq!(german.error("\"unknown"), None);
    }
}
