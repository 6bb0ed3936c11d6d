//! Translates the names in an export back into English.

use std::collections::BTreeMap;
use std::sync::LazyLock;

static ENGLISH: LazyLock<BTreeMap<String, &'static str>> = LazyLock::new(|| {
    let mut names = BTreeMap::new();
    for line in include_str!("names.txt").lines().filter(|line| !line.starts_with('#')) {
        let english = line.split('|').next().unwrap_or_default();
        names.extend(line.split('|').map(|name| (key(name), english)));
    }
    names
});

fn key(name: &str) -> String {
    name.to_lowercase().split_whitespace().collect()
}

pub(super) fn english(name: &str) -> Option<&'static str> {
    ENGLISH.get(&key(name)).copied()
}

/// Returns the English name of a column, without its unit and with `%d` for its number.
pub(super) fn column(name: &str) -> Option<&'static str> {
    match (name.find(':'), number(name)) {
        (Some(colon), _) => english(name).or_else(|| english(&name[colon..])),
        (None, Some(number)) => english(&name.replace(number, "%d")),
        (None, None) => english(name).or_else(|| english(name.split_once(['(', '（'])?.0)),
    }
}

/// Returns the number in a name such as `Attribute 2 name`.
pub(super) fn number(name: &str) -> Option<&str> {
    name.split(|c: char| !c.is_ascii_digit())
        .find(|digits| !digits.is_empty())
        .filter(|_| !name.contains(':'))
}

/// Returns the unit in a name such as `Weight (kg)`.
pub(super) fn unit(name: &str) -> Option<&str> {
    name.strip_suffix([')', '）'])?.split_once(['(', '（']).map(|(_, unit)| unit.trim())
}
