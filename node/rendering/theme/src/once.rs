//! Lets pages share a value, and the HTML that built-in templates make of it.
//!
//! A template marks a fragment with `{# once per VALUE #}` or `{# once per VALUE, KEY #}`, and `{# end once #}`. The fragment may
//! show only these two, `shop`, `t` and `assets`. If the value is [`Prepared`], the HTML is kept in it and dropped with it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use minijinja::Environment;
use minijinja::value::{Enumerator, Object, Serde, Value};
use serde::Serialize;

/// The most fragments of one value. The oldest makes room.
const MAX_FRAGMENTS: usize = 32;

/// Numbers the marks of all themes, because their texts and assets differ.
static MARKS: AtomicU64 = AtomicU64::new(0);

/// A struct that is converted for templates already. Use it only with the frame for which it was made.
#[derive(Debug, Clone, Serialize)]
#[serde(transparent)]
pub struct Prepared(Value);

impl Prepared {
    pub fn of(fields: &impl Serialize) -> Prepared {
        Prepared(Value::from_object(Owner {
            fields: Value::from(Serde(fields)),
            fragments: Mutex::default(),
        }))
    }
}

#[derive(Debug)]
struct Owner {
    fields: Value,
    fragments: Mutex<Vec<Fragment>>,
}

#[derive(Debug)]
struct Fragment {
    mark: u64,
    key: Option<Value>,
    html: Value,
}

impl Object for Owner {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.fields.as_object()?.get_value(key)
    }

    fn get_value_by_str(self: &Arc<Self>, key: &str) -> Option<Value> {
        self.fields.as_object()?.get_value_by_str(key)
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        self.fields.as_object().map_or(Enumerator::Empty, |fields| fields.enumerate())
    }
}

/// Replaces the marks by tags on the same lines.
pub(crate) fn expand(source: &str) -> String {
    let mut pieces = source.split("{# once per ");
    let mut expanded = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (values, rest) = piece.split_once(" #}").unwrap_or((piece, ""));
        let mark = MARKS.fetch_add(1, Ordering::Relaxed);
        expanded += &format!("{{% set _html = {mark}|_kept({values}) %}}");
        expanded += "{% if _html is not none %}{{ _html }}{% else %}";
        expanded += &format!("{{% filter _keep({mark}, {values}) %}}{rest}");
    }
    expanded.replace("{# end once #}", "{% endfilter %}{% endif %}")
}

/// Adds the filters that expanded templates use.
pub(crate) fn add_filters(environment: &mut Environment<'static>) {
    environment.add_filter("_kept", kept);
    environment.add_filter("_keep", keep);
}

fn fragments(value: &Value) -> Option<MutexGuard<'_, Vec<Fragment>>> {
    Some(value.downcast_object_ref::<Owner>()?.fragments.lock().unwrap_or_else(PoisonError::into_inner))
}

fn kept(mark: u64, value: &Value, key: Option<Value>) -> Value {
    let Some(all) = fragments(value) else { return Value::from(()) };
    let found = all.iter().find(|fragment| fragment.mark == mark && fragment.key == key);
    found.map_or(Value::from(()), |fragment| fragment.html.clone())
}

fn keep(html: Value, mark: u64, value: &Value, key: Option<Value>) -> Value {
    if let Some(mut all) = fragments(value) {
        if all.len() == MAX_FRAGMENTS {
            all.remove(0);
        }
        all.push(Fragment { mark, key, html: html.clone() });
    }
    html
}

#[cfg(test)]
mod tests {
    use minijinja::context;
    use serde_json::json;
    use shopnode_languages::{Language, Texts};

    use super::Prepared;
    use crate::sandbox::{Source, compile, render};

    #[test]
    fn only_built_in_templates_render_a_fragment_once_for_each_key() {
        let text = "{# once per item, key #}<{{ item.name }}{{ count }}>{# end once #}";
        let item = Prepared::of(&json!({"name": "&"})).0;
        for (is_built_in, last) in [(true, "<&amp;1>"), (false, "<&amp;3>")] {
            let source = Source { text: text.to_owned(), is_built_in };
            let environment = compile([("a.html".to_owned(), source)].into()).unwrap();
            let rendered = [("a", 1), ("b", 2), ("a", 3)].map(|(key, count): (&str, u32)| {
                render(
                    &environment,
                    "a.html",
                    &Texts::built_in(Language::ENGLISH),
                    context! { item => item.clone(), key, count },
                )
                .unwrap()
            });
            assert_eq!(rendered, ["<&amp;1>", "<&amp;2>", last]);
        }
    }
}
