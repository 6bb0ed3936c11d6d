//! Forms. A template declares the fields, and each field's name is its place in the JSON that the API takes. The form carries
//! the list of its fields with their first values, so a handler needs no list of its own, and knows what has changed.

mod address;
mod areas;
mod document;
mod fields;
mod images;
mod kind;
mod seen_order;
#[cfg(test)]
mod tests;
mod times;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::response::{IntoResponse, Response};
use futures::future::BoxFuture;
use http::header::{CONTENT_TYPE, HeaderValue, IF_MATCH};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use shop::Code;
use shop::audit::UndoChange;
use shopnode_api_types::{Checks, etag, from_value};
use shopnode_gateway::cookies::refuse_cross_site;
use shopnode_gateway::{App, Call, FileBody, Problem, UploadTurn, form_pairs};
use shopnode_pages::see_other;

pub(super) use self::fields::Fields;
use self::kind::{Kind, Locale};
use self::seen_order::SeenOrder;
pub(super) use self::times::whole_day;
use super::page::{Page, Screen};

/// A field as the page showed it.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Seen(String, Kind, String);

/// A form that was sent. Clones share their data.
#[derive(Clone)]
pub struct Form(Arc<Sent>);

pub struct Sent {
    /// The request, with the form's idempotency key, its revision as `If-Match`, and its order's revision as the precondition.
    pub call: Call,
    /// The hash of what was typed.
    pub fingerprint: [u8; 32],
    typed: Typed,
    order: Option<SeenOrder>,
    files: Vec<File>,
    _turn: UploadTurn,
    /// The JSON pointer of each field in the last document that was made.
    pointers: Mutex<Vec<(String, String)>>,
    is_partly_saved: AtomicBool,
    was_paid_before: AtomicBool,
}

struct Typed {
    /// The values of a repeated name are on separate lines.
    values: BTreeMap<String, String>,
    seen: Vec<Seen>,
    locale: Locale,
}

pub struct File {
    pub field: String,
    pub name: String,
    pub bytes: Bytes,
}

/// A field whose value differs from the one that the page showed.
pub struct Change<'a> {
    pub name: &'a str,
    pub before: Value,
    pub after: Value,
}

impl std::ops::Deref for Form {
    type Target = Sent;

    fn deref(&self) -> &Sent {
        &self.0
    }
}

impl FromRequest<App> for Form {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Form, Problem> {
        refuse_cross_site(&app.http, request.headers())?;
        let (mut parts, body) = request.into_parts();
        let page = Page::from_request_parts(&mut parts, app).await?;
        let FileBody(body, turn) = FileBody::from_request(Request::from_parts(parts, body), app).await?;
        let media = page.call.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let (pairs, files) = match multer::parse_boundary(media.unwrap_or_default()) {
            Ok(boundary) => parts_of(body, boundary).await.map_err(|_| malformed())?,
            Err(_) => (form_pairs(str::from_utf8(&body).map_err(|_| malformed())?), Vec::new()),
        };
        let typed = Typed::of(pairs, Locale { language: page.language, zone: page.zone })?;
        let mut hash = Sha256::new();
        // A form that is sent again after a lost response has new values of these.
        let values = typed
            .values
            .iter()
            .filter(|(name, _)| !matches!(name.as_str(), "_seen" | "_revision" | "_order" | "_revisions"));
        let values = values.flat_map(|(name, value)| [name.as_bytes(), value.as_bytes()]);
        for part in values.chain(files.iter().map(|file| &file.bytes[..])) {
            hash.update((part.len() as u64).to_be_bytes());
            hash.update(part);
        }
        let key = typed.values.get("_key").filter(|key| key.len() <= 64).ok_or_else(malformed)?;
        let revision =
            typed.values.get("_revision").map(|text| text.parse().map_err(|_| malformed())).transpose()?;
        let expected =
            HeaderValue::try_from(revision.map_or_else(|| "*".to_owned(), etag)).map_err(|_| malformed())?;
        let order = typed
            .values
            .get("_order")
            .map(|text| SeenOrder::parse(text).ok_or_else(malformed))
            .transpose()?;
        let mut call = page.call.with_key(key.clone()).with_header(IF_MATCH, expected);
        if let Some(order) = order {
            call = call.with_precondition(order.precondition());
        }
        Ok(Form(Arc::new(Sent {
            call,
            fingerprint: hash.finalize().into(),
            typed,
            order,
            files,
            _turn: turn,
            pointers: Mutex::default(),
            is_partly_saved: AtomicBool::new(false),
            was_paid_before: AtomicBool::new(false),
        })))
    }
}

pub fn malformed() -> Problem {
    Problem::new(Code::MalformedBody, "the form is damaged: load its page again")
}

/// Reads `multipart/form-data` (RFC 7578).
async fn parts_of(body: Bytes, boundary: String) -> multer::Result<(Vec<(String, String)>, Vec<File>)> {
    let whole = futures::stream::once(async { Ok::<_, std::convert::Infallible>(body) });
    let mut parts = multer::Multipart::new(whole, boundary);
    let mut pairs = Vec::new();
    let mut files = Vec::new();
    while let Some(part) = parts.next_field().await? {
        let field = part.name().unwrap_or_default().to_owned();
        match part.file_name().map(str::to_owned) {
            // Browsers send an empty part if no file was chosen.
            Some(name) if name.is_empty() => {}
            Some(name) => files.push(File { field, name, bytes: part.bytes().await? }),
            None => pairs.push((field, part.text().await?)),
        }
    }
    Ok((pairs, files))
}

impl Typed {
    fn of(pairs: Vec<(String, String)>, locale: Locale) -> Result<Typed, Problem> {
        let mut values = BTreeMap::<String, String>::new();
        for (name, value) in pairs {
            let value = value.replace("\r\n", "\n");
            values.entry(name).and_modify(|known| known.extend(["\n", &value])).or_insert(value);
        }
        let seen: Vec<Seen> = serde_json::from_str(values.get("_seen").map_or("[]", String::as_str))
            .map_err(|_| malformed())?;
        for Seen(name, kind, _) in &seen {
            match kind {
                Kind::Area | Kind::Areas => areas::gather(&mut values, name),
                Kind::Time | Kind::EndTime => times::gather(&mut values, name),
                _ => {}
            }
        }
        Ok(Typed { values, seen, locale })
    }

    /// Browsers send no unchecked box. Any other field that is missing was disabled.
    fn value<'a>(&'a self, Seen(name, kind, before): &'a Seen) -> &'a str {
        self.values.get(name).map_or(if kind.is_box() { "" } else { before }, |value| value.trim())
    }

    fn is_changed(&self, field: &Seen) -> bool {
        !field.1.are_same(self.value(field), &field.2)
    }
}

impl Form {
    /// Returns a field without spaces around it. It is empty if the field is missing.
    pub fn text(&self, name: &str) -> &str {
        self.typed.values.get(name).map_or("", |value| value.trim())
    }

    /// Returns whether a field differs from what the page has put into it.
    pub fn is_changed(&self, name: &str) -> bool {
        self.typed.seen.iter().any(|field| field.0 == name && self.typed.is_changed(field))
    }

    /// Returns the values of all checked boxes with a name.
    pub fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.text(name).lines()
    }

    /// Parses a field.
    ///
    /// # Errors
    /// `invalid_value` at the field.
    pub fn parse<T: std::str::FromStr<Err: ToString>>(&self, name: &str) -> Result<T, Problem> {
        self.text(name)
            .parse()
            .map_err(|error: T::Err| Problem::at(Code::InvalidValue, format!("/{name}"), error.to_string()))
    }

    /// Returns the value of the button that was pressed, if it has the name `_action`.
    pub fn action(&self) -> &str {
        self.text("_action")
    }

    pub fn files<'a>(&'a self, field: &'a str) -> impl Iterator<Item = &'a File> {
        self.files.iter().filter(move |file| file.field == field)
    }

    /// Returns the names of the fields that have a file.
    pub fn file_fields(&self) -> BTreeSet<&str> {
        self.files.iter().map(|file| file.field.as_str()).collect()
    }

    /// Returns a call for one of several commands. `step` tells it apart from the others, also if the form is sent again.
    ///
    /// # Errors
    /// As [`Call::follow_up`].
    pub fn step(&self, step: impl std::fmt::Display) -> Result<Call, Problem> {
        let call = self.call.follow_up()?.with_header(IF_MATCH, HeaderValue::from_static("*"));
        Ok(call.with_key(format!("{} {step}", self.text("_key"))))
    }

    /// Returns whether a form with this key was carried out.
    ///
    /// # Errors
    /// As [`Call::read`].
    pub async fn is_repeated(&self) -> Result<bool, Problem> {
        // Only the key counts, not the command.
        self.call.is_repeated(UndoChange { commands: Vec::new() }).await
    }

    fn moves_money(&self) -> bool {
        self.typed.values.contains_key("_pays")
    }

    /// Returns whether [`Form::submit`] has only repeated the result of a form that moves money.
    pub fn was_paid_before(&self) -> bool {
        self.was_paid_before.load(Ordering::Relaxed)
    }

    /// Notes that one of several commands has succeeded, so that a refusal of the next does not say that nothing was changed.
    pub fn mark_partly_saved(&self) {
        self.is_partly_saved.store(true, Ordering::Relaxed);
    }

    /// Returns all fields as JSON. Empty fields are left out, and so are names that start with `_`.
    ///
    /// # Errors
    /// `invalid_value` at each field that cannot be read.
    pub fn json(&self) -> Result<Value, Problem> {
        self.document(None)
    }

    /// Reads [`Form::json`] as a body of the API.
    ///
    /// # Errors
    /// `invalid_value`.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        Ok(from_value(self.json()?)?)
    }

    /// Returns the record that the page showed, with the fields that were changed. It has no nulls.
    ///
    /// # Errors
    /// As [`Form::json`].
    pub fn changed(&self, record: &impl Serialize) -> Result<Value, Problem> {
        self.document(Some(to_value(record)?))
    }

    /// Returns the merge patch (RFC 7396) that makes [`Form::changed`] of the record.
    ///
    /// # Errors
    /// As [`Form::json`].
    pub fn patch(&self, record: &impl Serialize) -> Result<Value, Problem> {
        let record = to_value(record)?;
        Ok(document::difference(record.clone(), &self.document(Some(record))?))
    }

    /// Returns the changed fields, for a form with several records.
    ///
    /// # Errors
    /// As [`Form::json`].
    pub fn changes(&self) -> Result<Vec<Change<'_>>, Problem> {
        let typed = &self.typed;
        let mut checks = Checks::new();
        let mut changes = Vec::new();
        for field @ Seen(name, kind, before) in typed.seen.iter().filter(|field| typed.is_changed(field)) {
            match kind.read(typed.value(field), &typed.locale) {
                Ok(after) => changes.push(Change {
                    name,
                    before: kind.read(before, &typed.locale).unwrap_or_default(),
                    after,
                }),
                Err(detail) => checks.fail(format!("/{name}"), detail),
            }
        }
        checks.finish()?;
        Ok(changes)
    }

    fn document(&self, record: Option<Value>) -> Result<Value, Problem> {
        let (document, pointers) = document::build(&self.typed, record)?;
        *self.pointers.lock().unwrap_or_else(PoisonError::into_inner) = pointers;
        Ok(document)
    }

    /// Returns the field that an error's pointer means: by its name, or by its place in the last document.
    fn field_at(&self, pointer: &str) -> Option<String> {
        let named = self.typed.seen.iter().map(|field| &field.0).find(|name| pointer.get(1..) == Some(name));
        let pointers = self.pointers.lock().unwrap_or_else(PoisonError::into_inner);
        let is_within = |inner: &str, outer: &str| {
            inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let around =
            || pointers.iter().filter(|(_, own)| is_within(pointer, own)).max_by_key(|(_, own)| own.len());
        let inside = || pointers.iter().find(|(_, own)| !pointer.is_empty() && is_within(own, pointer));
        named.or_else(|| around().or_else(inside).map(|(name, _)| name)).cloned()
    }

    /// Runs `save`, which returns where to go next: see [`done`]. If it fails, responds with `screen` and all input. A button
    /// whose action is `preview` or `more:NAME` shows the screen without saving.
    pub fn submit<'a>(
        &'a self,
        save: impl Future<Output = Result<String, Problem>> + Send + 'a,
        screen: impl Future<Output = Result<Screen, Problem>> + Send + 'a,
    ) -> BoxFuture<'a, Response> {
        Box::pin(self.submit_boxed(Box::pin(save), Box::pin(screen)))
    }

    async fn submit_boxed(
        &self,
        save: BoxFuture<'_, Result<String, Problem>>,
        screen: BoxFuture<'_, Result<Screen, Problem>>,
    ) -> Response {
        let save = async {
            self.was_paid_before.store(self.moves_money() && self.is_repeated().await?, Ordering::Relaxed);
            let path = save.await?;
            let page = path.split(['?', '#']).next().unwrap_or_default();
            Ok::<_, Problem>(if self.was_paid_before() { done(page, "repeated") } else { path })
        };
        let problem = match self.action() == "preview" || self.action().starts_with("more:") {
            true => None,
            false => match save.await {
                Ok(path) => return see_other(&path),
                Err(problem) => Some(problem),
            },
        };
        match screen.await {
            Ok(mut screen) => {
                // After the screen is read, so that it has no revision whose changes the member is not told.
                if let Some(order) = self.order
                    && problem.as_ref().is_some_and(|problem| problem.status().is_client_error())
                    && let Ok(changes) = Box::pin(order.changes(&self.call)).await
                {
                    screen = screen.and(json!({"order_changes": changes}));
                }
                screen.with_form(self, problem).into_response()
            }
            Err(other) => problem.unwrap_or(other).into_response(),
        }
    }
}

fn to_value(record: &impl Serialize) -> Result<Value, Problem> {
    serde_json::to_value(record).map_err(|_| Problem::new(Code::Internal, "the record has no JSON form"))
}

/// Returns the address of a page that confirms a change. The page's `done` block has the text for `what`.
pub fn done(path: impl AsRef<str>, what: &str) -> String {
    let path = path.as_ref();
    format!("{path}{}done={what}", if path.contains('?') { '&' } else { '?' })
}
