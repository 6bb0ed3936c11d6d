//! Renders templates. All of them are compiled into the binary, so a page needs no file.
//!
//! A template sees the members of its content, and besides them:
//! - `t`: the section `customer` of the reader's language, and the texts for staff in `messages/`, by section and name, as `{{ t.error.title }}`. The filter `with` fills
//!   in values: `{{ t.code.sent|with(email=email) }}`.
//! - `lang`: the tag of that language, and `direction`: `ltr` or `rtl`. The filters `date` and `money` write a value in it.
//! - `shop`: the shop's name.
//! - `frame`: the header and footer of the storefront, if the shop has one. `base.html` shows them.
//! - `assets`: the path of each file in `assets/`, as `{{ assets.style }}`.
//!
//! Every value is escaped. A name that a template uses and nothing defines is an error, so that a test which renders the
//! template finds it.

use std::sync::{Arc, LazyLock};

use minijinja::value::{Kwargs, Object, Serde, Value};
use minijinja::{Environment, Error, ErrorKind, State, UndefinedBehavior, context};
use serde::Serialize;
use shop::Money;
use shopnode_languages::{Derived, Language, Texts, file};
use shopnode_theme::{format, text_value};

use super::assets;
use crate::storefront::AccountFrame;

/// The most steps that a template may take. The longest page takes a fraction of them.
const FUEL: u64 = 200_000;

/// The name and the source of each file in `templates/`, listed by `build.rs`.
const TEMPLATES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/templates.rs"));

/// In English and in German.
const STAFF_TEXTS: [&str; 2] = [include_str!("messages/en.toml"), include_str!("messages/de.toml")];

static ENVIRONMENT: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_fuel(Some(FUEL));
    environment.add_filter("with", with);
    environment.add_filter("date", |state: &State, time: &str| {
        let zone = state.lookup("time_zone");
        formats(state)
            .map(|formats| format::local_date(time, zone.as_ref().and_then(Value::as_str), &formats.0))
    });
    environment.add_filter("money", |state: &State, money: Serde<Money>| {
        formats(state).map(|formats| formats.0.money(money.0))
    });
    for (name, source) in TEMPLATES {
        if let Err(error) = environment.add_template(name, source) {
            tracing::error!(name, %error, "a template is invalid");
        }
    }
    environment
});

static VALUES: LazyLock<Derived<Value>> = LazyLock::new(Derived::default);

/// The language of a page, for filters.
#[derive(Debug)]
struct Formats(Arc<Texts>);

impl Object for Formats {}

fn formats(state: &State) -> Result<Arc<Formats>, Error> {
    let found = state.lookup("_formats").and_then(|formats| formats.downcast_object());
    found.ok_or_else(|| Error::new(ErrorKind::InvalidOperation, "the page has no language"))
}

/// Returns the value `t`.
fn text_values(texts: &Texts) -> Value {
    let own =
        texts.all().filter_map(|(key, text)| Some((key.strip_prefix("customer.")?.to_owned(), &*text.text)));
    let mut all = file::table(own);
    let is_german = texts.language.primary() == Language::GERMAN;
    match toml::from_str(STAFF_TEXTS[usize::from(is_german)]) {
        Ok(staff) => file::merge(&mut all, staff),
        Err(error) => tracing::error!(%error, "the texts for staff are invalid"),
    }
    text_value(all.into())
}

/// Renders a template.
///
/// # Errors
/// When the template is unknown or uses a name that nothing defines: a fault of this program.
pub fn render(
    template: &str,
    texts: &Arc<Texts>,
    shop: &str,
    frame: Option<&AccountFrame>,
    content: &impl Serialize,
) -> Result<String, Error> {
    let common = context! {
        frame => Value::from(Serde(frame)),
        t => VALUES.get(texts, || text_values(texts)),
        lang => texts.language.tag(),
        direction => texts.language.direction(),
        _formats => Value::from_object(Formats(texts.clone())),
        shop => shop,
        assets => assets::paths(),
    };
    let content = Value::from(Serde(content));
    ENVIRONMENT.get_template(template)?.render(context! { ..common, ..content })
}

/// Replaces `{name}` in a text by the value of that name.
fn with(text: &str, values: Kwargs) -> Result<String, Error> {
    let mut filled = text.to_owned();
    for name in values.args() {
        let value: Value = values.get(name)?;
        filled = filled.replace(&format!("{{{name}}}"), &value.to_string());
    }
    Ok(filled)
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use serde_json::{Value, json};
    use shopnode_languages::{Language, Texts, built_in};

    use super::{ENVIRONMENT, STAFF_TEXTS, TEMPLATES, render};

    /// Returns the names of all texts, as `error.back`.
    fn names(texts: &toml::Table, section: &str) -> BTreeSet<String> {
        let names = texts.iter().flat_map(|(name, text)| match text.as_table() {
            Some(texts) => names(texts, &format!("{section}{name}.")),
            None => BTreeSet::from([format!("{section}{name}")]),
        });
        names.collect()
    }

    #[test]
    fn every_template_is_valid_and_staff_have_every_text_in_both_languages() {
        for (name, _) in TEMPLATES {
            ENVIRONMENT.get_template(name).unwrap();
        }
        let [english, german] = STAFF_TEXTS.map(|text| names(&toml::from_str(text).unwrap(), ""));
        assert_eq!(english, german);
    }

    /// Returns the examples of each template's content. `node/tests/router/pages.rs` renders the content that handlers make.
    fn examples() -> BTreeMap<String, Vec<Value>> {
        serde_json::from_str(include_str!("fixtures.json")).unwrap()
    }

    #[test]
    fn every_page_is_whole_in_every_language() {
        let examples = examples();
        for (template, _) in
            TEMPLATES.iter().filter(|(name, _)| !["base.html", "consent.html", "form.html"].contains(name))
        {
            for (language, _) in built_in::languages() {
                for content in &examples[*template] {
                    let page = render(template, &Texts::built_in(language), "Tea", None, content)
                        .unwrap_or_else(|error| panic!("{template} {language:?} {content}: {error:#}"));
                    let count = |text: &str| page.matches(text).count();
                    assert_eq!((count("<h1>"), count("</html>")), (1, 1), "{template}: {page}");
                    assert!(page.contains(&format!("<html lang=\"{}\">", language.tag())), "{page}");
                    assert!(!page.contains(" style="), "the policy refuses it: {page}");
                    assert_eq!(count("<script"), count("<script type=\"module\" src="), "{page}");
                    assert!(!page.contains('{') && !page.contains("<title> "), "{template}: {page}");
                }
            }
        }
    }

    #[test]
    fn values_are_escaped() {
        let content = json!({"email": "<b>a&b", "pages": []});
        let page = render("account.html", &Texts::built_in(Language::ENGLISH), "Tea & <Co>", None, &content)
            .unwrap();
        assert!(page.contains("&lt;b&gt;a&amp;b") && page.contains("Tea &amp; &lt;Co&gt;"), "{page}");
        assert!(!page.contains("<b>") && !page.contains("<Co>"), "{page}");
    }

    #[test]
    fn a_missing_value_is_an_error() {
        assert!(render("error.html", &Texts::built_in(Language::GERMAN), "Tea", None, &json!({})).is_err());
    }

    #[test]
    fn days_and_money_are_written_as_readers_expect() {
        let examples = examples();
        let orders = &examples["account/orders.html"][2];
        let check = |language, expect: [&str; 2]| {
            let page =
                render("account/orders.html", &Texts::built_in(language), "Tea", None, orders).unwrap();
            assert!(expect.iter().all(|text| page.contains(text)), "{expect:?}: {page}");
        };
        check(Language::ENGLISH, ["31 January 2026", "€19.98"]);
        check(Language::GERMAN, ["31.01.2026", "19,98\u{a0}€"]);
    }
}
