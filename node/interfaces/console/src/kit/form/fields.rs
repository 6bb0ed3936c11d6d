//! A form as a template sees it. It notes each field that the template asks for, and lists them at the form's end.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};

use minijinja::value::{Object, Serde, Value, from_args};
use minijinja::{Error, ErrorKind, State, context};
use serde_json::Value as Json;
use shop::{Argument, Code, detail};

use super::kind::{Kind, Locale};
use super::{Form, Seen, document};
use crate::kit::filters::invalid;
use crate::kit::keyed;
use crate::kit::page::Reader;

/// The most new items of one list.
const MAX_SPARE: usize = 200;

pub(in crate::kit) struct Fields {
    reader: Arc<Reader>,
    name: String,
    record: Json,
    revision: Option<u64>,
    locale: Locale,
    /// This form, if it was sent, with the position of each of its fields.
    sent: Option<(Form, HashMap<String, usize>)>,
    /// The errors by field. Those of no field are under the empty name.
    errors: BTreeMap<String, Vec<Json>>,
    shown: Mutex<Vec<Seen>>,
}

impl std::fmt::Debug for Fields {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.name)
    }
}

impl Fields {
    pub fn new(reader: Arc<Reader>, name: String, record: Json, revision: Option<u64>) -> Fields {
        let form = reader.form.clone().filter(|form| form.text("_form") == name);
        let mut errors = BTreeMap::<_, Vec<_>>::new();
        if let Some((form, problem)) = form.as_ref().zip(reader.problem.as_ref()) {
            reader.is_explained.store(true, Ordering::Relaxed);
            for error in problem.errors() {
                // The pointer of a missing member is that of its object.
                let missing = match error.detail.argument("missing") {
                    Some(Argument::Text(name)) => Some(name),
                    _ => None,
                };
                let own = missing.and_then(|name| form.field_at(&format!("{}/{name}", error.pointer)));
                let field = own.or_else(|| form.field_at(&error.pointer));
                let is_missing = field.is_some() && missing.is_some();
                let detail =
                    if is_missing { detail!("fill in this field").into() } else { keyed(&error.detail) };
                errors.entry(field.unwrap_or_default()).or_default().push(detail);
            }
            if errors.is_empty() {
                errors.insert(String::new(), vec![keyed(problem.detail())]);
            }
        }
        let sent = form.map(|form| {
            let positions =
                form.typed.seen.iter().enumerate().map(|(at, field)| (field.0.clone(), at)).collect();
            (form, positions)
        });
        let locale = Locale { language: reader.page.language, zone: reader.page.zone.clone() };
        Fields { reader, name, record, revision, locale, sent, errors, shown: Mutex::default() }
    }

    /// Returns the text of a field, and what a colleague has stored there since the form was shown.
    fn value(&self, name: &str, kind: Kind, stored: &str) -> (String, Option<String>) {
        let Some((form, positions)) = self.sent.as_ref().filter(|_| kind != Kind::Secret) else {
            return (stored.to_owned(), None);
        };
        let Some(seen) = positions.get(name).map(|at| &form.typed.seen[*at]) else {
            return (stored.to_owned(), None);
        };
        let theirs = (self.revision.is_some() && !kind.are_same(stored, &seen.2)).then(|| stored.to_owned());
        (if form.typed.is_changed(seen) { form.typed.value(seen) } else { stored }.to_owned(), theirs)
    }

    fn stored(&self, name: &str, kind: Kind, default: Option<Value>) -> Result<String, Error> {
        Ok(match document::get(&self.record, name) {
            Json::Null => kind.write(&serde_json::to_value(default).map_err(invalid)?, &self.locale),
            stored => kind.write(stored, &self.locale),
        })
    }

    fn field(&self, name: &str, kind: Kind, default: Option<Value>) -> Result<Value, Error> {
        let stored = self.stored(name, kind, default)?;
        let (value, theirs) = self.value(name, kind, &stored);
        let mut shown = self.shown.lock().unwrap_or_else(PoisonError::into_inner);
        shown.push(Seen(name.to_owned(), kind, stored));
        let error = Value::from(Serde(self.errors.get(name).and_then(|errors| errors.first())));
        // A secret is never sent back to the browser, so a refused form has lost it.
        let is_cleared = kind == Kind::Secret
            && self.problem().is_some()
            && self.sent.as_ref().is_some_and(|(form, _)| !form.text(name).is_empty());
        Ok(
            context! { id => format!("{}-{}", self.name, shown.len()), name, value, theirs, error, is_cleared },
        )
    }

    /// Returns the names of a list's new items: as many as the form had, and one more for its button.
    fn spare(&self, list: &str, least: usize) -> Vec<String> {
        let had = self.sent.as_ref().map_or(0, |(form, _)| {
            let number = |field: &Seen| {
                field.0.strip_prefix(list)?.strip_prefix("/+")?.split('/').next()?.parse::<usize>().ok()
            };
            let had =
                form.typed.seen.iter().filter_map(number).max().map_or(0, |last| last.saturating_add(1));
            had.saturating_add(usize::from(form.action().strip_prefix("more:") == Some(list)))
        });
        (0..had.clamp(least.min(MAX_SPARE), MAX_SPARE)).map(|number| format!("{list}/+{number}")).collect()
    }

    fn problem(&self) -> Option<&shopnode_gateway::Problem> {
        self.reader.problem.as_ref().filter(|_| self.sent.is_some())
    }

    fn is_outcome_unknown(&self) -> bool {
        self.problem().is_some_and(|problem| {
            problem.status().is_server_error() || problem.code() == Code::IdempotencyInProgress
        })
    }

    /// A form keeps its key until it is known that it changed nothing. One that moves money keeps it until the member has been
    /// told that it is used up, because Back leads to its earlier copies.
    fn keeps_key(&self, form: &Form) -> bool {
        let is_used_up = self.problem().is_some_and(|problem| problem.code() == Code::IdempotencyKeyReused);
        self.is_outcome_unknown() || (form.moves_money() && !is_used_up)
    }

    fn hidden(&self) -> Result<Value, Error> {
        let key = match self.sent.as_ref().filter(|(form, _)| self.keeps_key(form)) {
            Some((form, _)) => form.text("_key").to_owned(),
            None => self
                .reader
                .page
                .call
                .app
                .fresh_request()
                .map_err(|_| invalid("no random number"))?
                .to_string(),
        };
        let seen = serde_json::to_string(&*self.shown.lock().unwrap_or_else(PoisonError::into_inner))
            .map_err(invalid)?;
        let mut hidden = vec![("_form", self.name.clone()), ("_key", key), ("_seen", seen)];
        hidden.extend(self.revision.map(|revision| ("_revision", revision.to_string())));
        Ok(Value::from(Serde(hidden)))
    }
}

impl Object for Fields {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        Some(match key.as_str()? {
            "name" => self.name.as_str().into(),
            "is_sent" => self.sent.is_some().into(),
            "action" => self.sent.as_ref().map_or("", |(form, _)| form.action()).into(),
            "seen_order" => self.sent.as_ref().map_or("", |(form, _)| form.text("_order")).into(),
            "is_partly_saved" => self
                .sent
                .as_ref()
                .is_some_and(|(form, _)| form.is_partly_saved.load(Ordering::Relaxed))
                .into(),
            "is_unknown" => self.is_outcome_unknown().into(),
            "code" => self.problem().map(|problem| problem.code().as_str()).into(),
            "has_wrong_fields" => self.errors.keys().any(|name| !name.is_empty()).into(),
            "errors" => Value::from(Serde(self.errors.get("").cloned().unwrap_or_default())),
            _ => return None,
        })
    }

    fn call_method(
        self: &Arc<Self>,
        _: &mut State<'_, '_>,
        method: &str,
        arguments: &[Value],
    ) -> Result<Value, Error> {
        match method {
            "field" | "value" => {
                let (name, kind, default): (&str, Option<Serde<Kind>>, Option<Value>) = from_args(arguments)?;
                let kind = kind.map_or(Kind::Text, |kind| kind.0);
                match method {
                    "field" => self.field(name, kind, default),
                    _ => Ok(self.value(name, kind, &self.stored(name, kind, default)?).0.into()),
                }
            }
            "ticked" => {
                let (name, value): (&str, &str) = from_args(arguments)?;
                Ok(self
                    .sent
                    .as_ref()
                    .is_some_and(|(form, _)| form.all(name).any(|ticked| ticked == value))
                    .into())
            }
            "had_file" => {
                let (name,): (&str,) = from_args(arguments)?;
                Ok(self.sent.as_ref().is_some_and(|(form, _)| form.files(name).next().is_some()).into())
            }
            "spare" => {
                let (list, least): (&str, Option<usize>) = from_args(arguments)?;
                Ok(self.spare(list, least.unwrap_or(0)).into())
            }
            "hidden" => self.hidden(),
            _ => Err(ErrorKind::UnknownMethod.into()),
        }
    }
}
