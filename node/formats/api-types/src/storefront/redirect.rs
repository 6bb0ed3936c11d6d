use std::collections::{BTreeMap, BTreeSet};

use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use shop::input::refused;
use shop::rejection::Rejection;
use shop::storefront::{MAX_REDIRECTS_PER_COMMAND, SetRedirects, Target, redirect};
use shop::{Code, Detail, detail};
use storage::{Fault, ReadBytes};
use utoipa::{IntoParams, ToSchema};

use super::link::{after, read_url};
use crate::{Checks, Cursor, Limit, member};

/// A cursor must be able to hold the path.
const MAX_PATH_BYTES: usize = 700;
/// The most redirects in a row. Browsers give up at 20.
const MAX_HOPS: usize = 10;
const SCHEMES: [&str; 2] = ["https://", "http://"];
/// The paths of the API and the console.
const RESERVED: &str =
    "/.well-known /admin/v1 /console /errors /hooks /livez /metrics /oauth /openapi.json /readyz /store/v1";

/// Returns the key of [`Redirects`](shop::storefront::Redirects) for the path of a request.
pub fn redirect_key(path: &str) -> String {
    let path = path.split(['?', '#']).next().unwrap_or_default();
    let mut key = percent_decode_str(path).decode_utf8_lossy().to_lowercase();
    key.truncate(key.trim_end_matches('/').len());
    if key.is_empty() { "/".to_owned() } else { key }
}

/// Checks a redirect, and returns its key and its target. `from` is a path or a full URL. Errors point at `/from` and `/to`.
pub fn read_redirect(from: &str, to: &str) -> Result<(String, Target), Rejection> {
    let mut checks = Checks::new();
    let read = read(&mut checks, (from, "/from"), (to, "/to"));
    checks.finish().map(|()| read)
}

fn read(checks: &mut Checks, (from, from_at): (&str, &str), (to, to_at): (&str, &str)) -> (String, Target) {
    let path = path_of(from);
    let key = redirect_key(path);
    let is_under =
        |prefix: &str| key.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    let wrong = if !path.starts_with('/') {
        Some(detail!("expected a path such as /old-page, or a full URL"))
    } else if path.contains('?') {
        Some("a redirect applies to a path with any query: remove the `?` and what follows it")
    } else if key == "/" {
        Some("the home page cannot be redirected")
    } else if RESERVED.split(' ').any(is_under) {
        Some("the shop uses this path for its API or its console")
    } else if key.contains(char::is_control) {
        Some(detail!("control characters are not allowed"))
    } else {
        None
    };
    if let Some(wrong) = wrong {
        checks.fail(from_at, refused(from, wrong));
    }
    checks.length(from_at, key.len(), 1..=MAX_PATH_BYTES, "bytes");
    let url = read_url(checks, to_at, to, &SCHEMES);
    if url.starts_with('/') && redirect_key(&url) == key {
        checks.fail(to_at, refused(to, detail!("a path cannot redirect to itself")));
    }
    (key, Target { url })
}

/// Returns the path of a full URL. Any other text stays as it is.
fn path_of(typed: &str) -> &str {
    let typed = typed.trim();
    match SCHEMES.iter().find_map(|scheme| after(typed, scheme)) {
        Some(rest) => rest.find('/').map_or("/", |start| &rest[start..]),
        None => typed,
    }
}

/// The body of `PATCH /admin/v1/redirects`: up to 100 old paths or URLs, each with its target. Null deletes a redirect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(example = json!({"/old-page": "/pages/about"}))]
pub struct RedirectsPatch(pub BTreeMap<String, Option<String>>);

impl RedirectsPatch {
    /// Returns the command, unless a redirect is invalid or would make a loop. `base` is the shop's own URL. The command
    /// deletes only redirects that exist.
    pub fn command(
        &self,
        state: &dyn ReadBytes,
        base: &str,
    ) -> Result<Result<SetRedirects, Rejection>, Fault> {
        if self.0.len() > MAX_REDIRECTS_PER_COMMAND {
            let detail = format!("send at most {MAX_REDIRECTS_PER_COMMAND} redirects in one request");
            return Ok(Err(Rejection::new(Code::InvalidValue, detail)));
        }
        let mut checks = Checks::new();
        let mut changes = BTreeMap::new();
        let mut places = Vec::new();
        for (from, to) in &self.0 {
            let at = member("", from);
            let (key, target) = match to {
                Some(to) => {
                    let (key, target) = read(&mut checks, (from, &at), (to, &at));
                    (key, Some(target))
                }
                // A listed key is decoded already, and decoding it again could change it.
                None if redirect(state, from)?.is_some() => (from.clone(), None),
                None => (redirect_key(path_of(from)), None),
            };
            if target.is_none() && redirect(state, &key)?.is_none() {
                continue;
            }
            if changes.insert(key.clone(), target).is_some() {
                checks.fail(at.clone(), refused(from, "this path is listed twice"));
            }
            places.push((key, at));
        }
        if checks.is_clean() {
            for (key, at) in places {
                if let Some(wrong) = follow(state, &changes, base, key)? {
                    checks.fail(at, wrong);
                }
            }
        }
        Ok(checks.finish().map(|()| SetRedirects { redirects: changes.into_iter().collect() }))
    }
}

/// Follows the redirects from `key`, as they will be after `changes`. Returns why a browser would not arrive.
fn follow(
    state: &dyn ReadBytes,
    changes: &BTreeMap<String, Option<Target>>,
    base: &str,
    mut key: String,
) -> Result<Option<Detail>, Fault> {
    let mut seen = BTreeSet::new();
    for _ in 0..=MAX_HOPS {
        let target = changes.get(&key).cloned().map_or_else(|| redirect(state, &key), Ok)?;
        let Some(Target { url }) = target else { return Ok(None) };
        let path = url.trim_prefix(base);
        if !path.starts_with('/') {
            return Ok(None);
        }
        seen.insert(key);
        key = redirect_key(path);
        if seen.contains(&key) {
            return Ok(Some(refused(
                &key,
                detail!("the redirects would lead back to this path: change one of them"),
            )));
        }
    }
    Ok(Some(detail!(
        "more than {most} redirects would follow each other: redirect to the last target",
        most = MAX_HOPS
    )))
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RedirectView {
    /// The old path: percent-decoded, in lower case, and without a trailing slash.
    #[schema(example = "/old-page")]
    pub from: String,
    /// A path of the storefront, or an absolute URL.
    #[schema(example = "/pages/about")]
    pub to: String,
}

/// The query parameters for listing redirects.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct RedirectsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// A part of the old path or of the target.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
}

impl RedirectsQuery {
    /// Returns what the [`redirect_text`] of a match contains.
    pub fn part(&self) -> String {
        self.q.as_deref().unwrap_or_default().trim().to_lowercase()
    }

    /// Returns the old path that `q` names, for example as a full URL. Its redirect matches too.
    pub fn path(&self) -> String {
        redirect_key(path_of(&self.part()))
    }
}

/// Returns the text in which a redirect is searched.
pub fn redirect_text(from: &str, target: &Target) -> String {
    format!("{from}\n{}", target.url.to_lowercase())
}

/// What `PATCH /admin/v1/redirects` changed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RedirectChanges {
    pub set: Vec<RedirectView>,
    /// The old paths whose redirects existed and were deleted.
    pub deleted: Vec<String>,
}

impl RedirectChanges {
    pub fn of(command: &SetRedirects) -> Self {
        let mut changes = Self::default();
        for (from, target) in command.redirects.iter().cloned() {
            match target {
                Some(Target { url }) => changes.set.push(RedirectView { from, to: url }),
                None => changes.deleted.push(from),
            }
        }
        changes
    }
}
