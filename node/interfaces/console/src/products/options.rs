//! Applies the options of the product's form to its variants. No variant is ever removed or renamed by it.
//!
//! An option is `{was, name, more}`: its stored name, its name now, and the values to add.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use shop::catalog::MAX_VARIANTS;
use shop::detail;
use shopnode_api_types::catalog::{MAX_OPTION_NAME_CHARS, MAX_OPTION_VALUE_CHARS};
use shopnode_api_types::{Checks, member};
use shopnode_gateway::Problem;

use super::{put, strings, take, wrong};

/// Returns the names of the options. Each added value gets a copy of each combination of the other options.
pub(super) fn apply(options: &[Value], variants: &mut Vec<Value>) -> Result<Vec<String>, Problem> {
    let mut names = Vec::<String>::new();
    for (at, option) in options.iter().enumerate() {
        let field = format!("options/{at}/name");
        let name = option["name"].as_str().ok_or_else(|| wrong(&field, detail!("fill in this field")))?;
        if names.iter().any(|other| other == name) {
            return Err(wrong(&field, detail!("another option has this name")));
        }
        if option["was"].is_null() && added_values(option).is_empty() {
            return Err(wrong(&format!("options/{at}/more"), detail!("fill in this field")));
        }
        names.push(name.to_owned());
    }
    check_texts(options, variants)?;
    for variant in variants.iter_mut() {
        let old = take(variant, "options");
        let value = |option: &Value| match option["was"].as_str() {
            Some(was) => old[was].clone(),
            None => json!(added_values(option).first()),
        };
        let values =
            names.iter().cloned().zip(options.iter().map(value)).filter(|(_, value)| !value.is_null());
        put(variant, &["options"], values.collect());
    }
    for (at, (option, name)) in options.iter().zip(&names).enumerate() {
        let mut known = BTreeSet::from_iter(variants.iter().map(|variant| variant["options"].to_string()));
        let more = added_values(option);
        let mut added = Vec::new();
        for (source, value) in
            variants.iter().flat_map(|source| more.iter().map(move |value| (source, value)))
        {
            let mut values = source["options"].clone();
            put(&mut values, &[name], json!(value));
            if known.insert(values.to_string()) {
                added.push(copy(source, values));
            }
            if variants.len() + added.len() > MAX_VARIANTS {
                return Err(wrong(
                    &format!("options/{at}/more"),
                    detail!("a product can have at most {most} variants", most = MAX_VARIANTS),
                ));
            }
        }
        variants.append(&mut added);
    }
    Ok(names)
}

/// Returns the values to add. A comma separates them, except a decimal one, as in `0,3 l`.
pub(super) fn added_values(option: &Value) -> Vec<String> {
    let mut values = Vec::new();
    for typed in strings(&option["more"]) {
        let mut start = 0;
        for (at, _) in typed.match_indices(',') {
            if !is_in_number(&typed[..at], &typed[at + 1..]) {
                values.push(typed[start..at].trim().to_owned());
                start = at + 1;
            }
        }
        values.push(typed[start..].trim().to_owned());
    }
    values.retain(|value| !value.is_empty());
    values
}

/// Returns whether the comma between two texts is the only one of a number, as in `0,3`. `36,38,40` is a list.
fn is_in_number(before: &str, after: &str) -> bool {
    let is_digit = |sign: char| sign.is_ascii_digit();
    let follows_group =
        before.trim_end_matches(is_digit).strip_suffix(',').is_some_and(|it| it.ends_with(is_digit));
    let precedes_group =
        after.trim_start_matches(is_digit).strip_prefix(',').is_some_and(|it| it.starts_with(is_digit));
    before.ends_with(is_digit) && after.starts_with(is_digit) && !follows_group && !precedes_group
}

/// Checks names and values where they were typed. The API reports a value at its variant, which may have no field yet.
fn check_texts(options: &[Value], variants: &[Value]) -> Result<(), Problem> {
    let mut checks = Checks::new();
    for (at, option) in options.iter().enumerate() {
        checks.optional_line(
            &format!("/options/{at}/name"),
            option["name"].as_str(),
            1..=MAX_OPTION_NAME_CHARS,
        );
        for value in added_values(option) {
            checks.line(&format!("/options/{at}/more"), &value, 1..=MAX_OPTION_VALUE_CHARS);
        }
        let Some(was) = option["was"].as_str() else { continue };
        for (number, variant) in variants.iter().enumerate() {
            let pointer = member(&format!("/variants/{number}/options"), was);
            checks.optional_line(&pointer, variant["options"][was].as_str(), 1..=MAX_OPTION_VALUE_CHARS);
        }
    }
    Ok(checks.finish()?)
}

/// A copy of a stored variant shares its prices and details, but not what identifies it, nor its stock.
fn copy(source: &Value, options: Value) -> Value {
    let mut copy = source.clone();
    put(&mut copy, &["options"], options);
    take(&mut copy, "sku");
    if let Some(details) = copy.get_mut("details") {
        take(details, "barcode");
    }
    if !take(&mut copy, "id").is_null() {
        take(&mut copy, "counts");
    }
    copy
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn a_comma_separates_values_unless_it_is_in_a_number() {
        let option = json!({"more": ["S,M, L,", "0,3 l, 0,5 l", "36, 38", ","]});
        assert_eq!(super::added_values(&option), ["S", "M", "L", "0,3 l", "0,5 l", "36", "38"]);
        let numbers = json!({"more": ["36,38,40", "7,5, 8,5,", "S,1,5 m"]});
        assert_eq!(super::added_values(&numbers), ["36", "38", "40", "7,5", "8,5", "S", "1,5 m"]);
    }

    #[test]
    fn added_values_make_the_missing_combinations_and_stored_variants_stay() {
        let stored =
            json!({"id": "a", "sku": "A", "options": {"Size": "S", "Gone": "x"}, "counts": {"main": 3}});
        let options = [
            json!({"was": "Size", "name": "Fit", "more": ["S", "L"]}),
            json!({"name": "Tint", "more": ["Red", "Tan"]}),
        ];
        let mut variants = vec![stored];
        assert_eq!(super::apply(&options, &mut variants).unwrap(), ["Fit", "Tint"]);
        let new = |fit, tint| json!({"options": {"Fit": fit, "Tint": tint}});
        let kept =
            json!({"id": "a", "sku": "A", "options": {"Fit": "S", "Tint": "Red"}, "counts": {"main": 3}});
        assert_eq!(variants, [kept, new("L", "Red"), new("S", "Tan"), new("L", "Tan")]);
    }
}
