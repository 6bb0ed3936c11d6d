//! Finds tags and forms in the pages of the built-in theme, which quotes each attribute's value with `"`.

use std::collections::BTreeMap;

use anyhow::{Context, Result};

/// The values of a form, by the names of its fields.
pub type Fields = BTreeMap<String, String>;

/// Returns the text between `<` and `>` of each tag that begins with `start`.
pub fn tags<'a>(html: &'a str, start: &'a str) -> impl Iterator<Item = &'a str> {
    html.split('<').filter(move |rest| rest.starts_with(start)).filter_map(|rest| rest.split('>').next())
}

/// Returns the value of the first attribute with this name.
pub fn attribute(html: &str, name: &str) -> Option<String> {
    let value = html.split_once(&format!(" {name}=\""))?.1.split_once('"')?.0;
    Some(value.replace("&amp;", "&"))
}

/// Returns what the form sends as it stands. Where nothing is chosen yet, it takes the first choice.
pub fn form(html: &str, action: &str) -> Result<Fields> {
    let found =
        html.split_once(&format!(" action=\"{action}\"")).and_then(|(_, rest)| rest.split_once("</form>"));
    let (form, _) = found.with_context(|| format!("the page has no form for {action}: {}", text(html)))?;
    let mut fields = Fields::new();
    let mut select = None;
    for tag in tags(form, "") {
        let is_chosen = || tag.contains(" checked") || tag.contains(" selected");
        let name = match tag.split(' ').next() {
            Some("select") => {
                select = attribute(tag, "name");
                None
            }
            Some("option") if !tag.contains("value=\"\"") => select.clone(),
            Some("input") if !tag.contains("type=\"checkbox\"") || is_chosen() => attribute(tag, "name"),
            _ => None,
        };
        if let Some(name) = name.filter(|name| is_chosen() || !fields.contains_key(name)) {
            fields.insert(name, attribute(tag, "value").unwrap_or_default());
        }
    }
    Ok(fields)
}

/// Returns the first words of a page's content, for an error message.
pub fn text(html: &str) -> String {
    let main = html.split_once("<main").map_or(html, |(_, main)| main);
    let words = main.split('<').filter_map(|part| part.rsplit('>').next()).flat_map(str::split_whitespace);
    words.take(80).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_sends_what_is_chosen_or_else_the_first_choice() {
        let html = r#"<input name="before"><form action="/a"><input type="hidden" name="cart" value="a&amp;b">
            <input type="radio" name="size" value="S"><input type="radio" name="size" value="M">
            <select name="country"><option value="AT"><option value="DE" selected><option value="FR"></select>
            <input type="checkbox" name="news" value="on"></form><input name="after">"#;
        let expected = [("cart", "a&b"), ("country", "DE"), ("size", "S")];
        assert_eq!(
            form(html, "/a").unwrap(),
            expected.map(|(name, value)| (name.into(), value.into())).into()
        );
        assert!(form(html, "/b").is_err());
    }
}
