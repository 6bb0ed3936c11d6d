//! The rules of a shared cache (RFC 9111): what may be stored, for how long it is fresh, and which request it answers.
//! Nothing here reads a clock.

use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http::header::{
    AGE, AUTHORIZATION, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_RANGE, COOKIE, DATE, ETAG,
    EXPIRES, IF_MODIFIED_SINCE, IF_NONE_MATCH, LAST_MODIFIED, PRAGMA, SET_COOKIE, VARY,
};
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};

use crate::directives::{Directives, MAX_SECONDS, seconds};
use crate::encoding::{self, Encoding};

/// The directives for content delivery networks alone (RFC 9213).
pub const CDN_CACHE_CONTROL: HeaderName = HeaderName::from_static("cdn-cache-control");
const CONTENT_MD5: HeaderName = HeaderName::from_static("content-md5");
/// The longest time for which a response without a lifetime of its own is fresh.
const MAX_HEURISTIC: Duration = Duration::from_secs(86_400);

/// A whole response to a GET.
#[derive(Debug, Clone)]
pub struct Stored {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Bytes,
    /// The body as this cache has compressed it.
    pub compressed: Vec<(Encoding, Bytes)>,
    /// The request's fields that `Vary` names, with the values that the request had.
    pub varies: Vec<(HeaderName, Vec<HeaderValue>)>,
    /// When the request was sent.
    pub requested: SystemTime,
    /// When the response came.
    pub received: SystemTime,
}

/// How a stored response may be used for a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Use {
    Fresh,
    /// At once, while the cache asks the origin again (RFC 5861, section 3).
    WhileRevalidating,
    /// Only after the origin has confirmed it.
    Revalidate,
}

/// Returns whether a shared cache may store the response to a GET, and whether that is of use.
pub fn is_storable(request: &HeaderMap, status: StatusCode, headers: &HeaderMap) -> bool {
    let asked = Directives::of(request, &CACHE_CONTROL);
    let said = directives(headers);
    let is_final = status.as_u16() >= 200;
    if !is_final
        || is_for_one_request(status)
        || asked.has("no-store")
        || said.has("no-store")
        || said.has("private")
    {
        return false;
    }
    // `must-understand` limits storing to statuses whose rules this cache knows (RFC 9111, section 5.2.2.3).
    if said.has("must-understand") && !is_understood(status) {
        return false;
    }
    let for_all = ["public", "s-maxage", "must-revalidate"].iter().any(|name| said.has(name));
    if request.contains_key(AUTHORIZATION) && !for_all {
        return false;
    }
    // RFC 9111 allows it (section 7.3), but a visitor's session must never reach another visitor by mistake.
    let is_public = said.has("public") || said.has("s-maxage");
    if headers.contains_key(SET_COOKIE) && !is_public {
        return false;
    }
    // A cookie may be a session, and many frameworks send a personal page without `private`.
    let is_targeted = !Directives::of(headers, &CDN_CACHE_CONTROL).is_empty();
    let varies_by_cookie = || varies(request, headers).iter().any(|(name, _)| *name == COOKIE);
    if request.contains_key(COOKIE) && !is_public && !is_targeted && !varies_by_cookie() {
        return false;
    }
    if varies_always(headers) {
        return false;
    }
    let has_validator = headers.contains_key(ETAG) || headers.contains_key(LAST_MODIFIED);
    let has_lifetime = said.has("max-age") || said.has("s-maxage") || headers.contains_key(EXPIRES);
    has_lifetime || ((said.has("public") || is_heuristic(status)) && has_validator)
}

/// Returns whether a response depends on fields that are no part of the key, such as `Range`. One visitor's odd request would
/// otherwise show its error to all others.
fn is_for_one_request(status: StatusCode) -> bool {
    matches!(status.as_u16(), 206 | 304 | 400 | 412 | 413 | 416 | 417 | 431)
}

fn is_understood(status: StatusCode) -> bool {
    is_heuristic(status) || matches!(status.as_u16(), 302 | 303 | 307 | 403 | 500 | 502 | 503 | 504)
}

/// Returns whether a status may be stored without a lifetime (RFC 9110, section 15.1).
fn is_heuristic(status: StatusCode) -> bool {
    matches!(status.as_u16(), 200 | 203 | 204 | 300 | 301 | 308 | 404 | 405 | 410 | 414 | 501)
}

fn varies_always(headers: &HeaderMap) -> bool {
    let fields = headers.get_all(VARY).iter().filter_map(|value| value.to_str().ok());
    fields.flat_map(|field| field.split(',')).any(|name| name.trim() == "*")
}

/// Returns the directives for this cache: the targeted ones if there are any, else `Cache-Control`.
fn directives(headers: &HeaderMap) -> Directives {
    let targeted = Directives::of(headers, &CDN_CACHE_CONTROL);
    if targeted.is_empty() { Directives::of(headers, &CACHE_CONTROL) } else { targeted }
}

/// Returns the request's fields that `Vary` names.
pub fn varies(request: &HeaderMap, headers: &HeaderMap) -> Vec<(HeaderName, Vec<HeaderValue>)> {
    let fields = headers.get_all(VARY).iter().filter_map(|value| value.to_str().ok());
    let names = fields.flat_map(|field| field.split(',')).filter_map(|name| name.trim().parse().ok());
    names.map(|name: HeaderName| (name.clone(), normal(request, &name))).collect()
}

/// Returns the members of a field's list without the spaces around them, so that equal lists compare as equal.
fn normal(request: &HeaderMap, name: &HeaderName) -> Vec<HeaderValue> {
    let members = request.get_all(name).iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b','));
    members.filter_map(|member| HeaderValue::from_bytes(member.trim_ascii()).ok()).collect()
}

impl Stored {
    /// Returns whether the request has the same values in the fields that `Vary` names.
    pub fn fits(&self, request: &HeaderMap) -> bool {
        self.varies.iter().all(|(name, values)| normal(request, name) == *values)
    }

    /// Returns whether the cache may compress the body. A response that depends on a visitor's credentials may hold a secret.
    pub fn is_compressible(&self) -> bool {
        let headers = &self.headers;
        let is_personal = headers.contains_key(SET_COOKIE)
            || self.varies.iter().any(|(name, _)| [COOKIE, AUTHORIZATION].contains(name));
        let is_fixed = headers.contains_key(CONTENT_ENCODING)
            || Directives::of(headers, &CACHE_CONTROL).has("no-transform");
        encoding::is_text(headers) && self.body.len() >= encoding::MIN_BYTES && !is_personal && !is_fixed
    }

    /// Returns the size in the store.
    pub fn bytes(&self) -> usize {
        let fields = self.headers.iter().map(|(name, value)| name.as_str().len() + value.len() + 64);
        let compressed = self.compressed.iter().map(|(_, body)| body.len());
        self.body.len() + fields.chain(compressed).sum::<usize>() + 256
    }

    /// Returns how old the response is (RFC 9111, section 4.2.3).
    pub fn age(&self, now: SystemTime) -> Duration {
        // An age that is unclear counts as the greatest: the response is asked for again rather than shown too long.
        let mut ages = self.headers.get_all(AGE).iter().map(|age| age.to_str().ok().and_then(seconds));
        let said = match (ages.next(), ages.next()) {
            (None, _) => 0,
            (Some(Some(age)), None) => age,
            _ => MAX_SECONDS,
        };
        let said = Duration::from_secs(said);
        let delay = self.received.duration_since(self.requested).unwrap_or_default();
        let apparent = date(&self.headers, &DATE).and_then(|date| self.received.duration_since(date).ok());
        let initial = apparent.unwrap_or_default().max(said.saturating_add(delay));
        initial.saturating_add(now.duration_since(self.received).unwrap_or_default())
    }

    /// Returns for how long the response is fresh (RFC 9111, section 4.2.1).
    pub fn lifetime(&self) -> Duration {
        let said = directives(&self.headers);
        if let Some(seconds) = said.seconds("s-maxage").or_else(|| said.seconds("max-age")) {
            return Duration::from_secs(seconds);
        }
        let sent = date(&self.headers, &DATE).unwrap_or(self.received);
        let is_targeted = !Directives::of(&self.headers, &CDN_CACHE_CONTROL).is_empty();
        if !is_targeted && self.headers.contains_key(EXPIRES) {
            let expires = date(&self.headers, &EXPIRES).filter(|_| {
                // Several dates contradict each other: the response is stale.
                self.headers.get_all(EXPIRES).iter().count() == 1
            });
            return expires.and_then(|expires| expires.duration_since(sent).ok()).unwrap_or_default();
        }
        let changed =
            date(&self.headers, &LAST_MODIFIED).filter(|_| is_heuristic(self.status) || said.has("public"));
        let unchanged = changed.and_then(|changed| sent.duration_since(changed).ok()).unwrap_or_default();
        (unchanged / 10).min(MAX_HEURISTIC)
    }

    /// Decides how the response may be used for a request now.
    pub fn usage(&self, request: &HeaderMap, now: SystemTime) -> Use {
        let said = directives(&self.headers);
        let asked = Directives::of(request, &CACHE_CONTROL);
        let old_no_cache = asked.is_empty() && Directives::of(request, &PRAGMA).has("no-cache");
        if said.has("no-cache") || asked.has("no-cache") || old_no_cache {
            return Use::Revalidate;
        }
        let age = self.age(now);
        let lifetime = self.lifetime();
        let least = Duration::from_secs(asked.seconds("min-fresh").unwrap_or(0));
        let is_young = asked.seconds("max-age").is_none_or(|most| age <= Duration::from_secs(most));
        if lifetime > age.saturating_add(least) && is_young {
            return Use::Fresh;
        }
        let grace = Duration::from_secs(said.seconds("stale-while-revalidate").unwrap_or(0));
        if is_young && least.is_zero() && !forbids_stale(&said) && lifetime.saturating_add(grace) > age {
            return Use::WhileRevalidating;
        }
        Use::Revalidate
    }

    /// Returns whether the response may stand in for an error of the origin (RFC 5861, section 4).
    pub fn serves_errors(&self, now: SystemTime) -> bool {
        let said = directives(&self.headers);
        let grace = Duration::from_secs(said.seconds("stale-if-error").unwrap_or(0));
        !forbids_stale(&said) && self.lifetime().saturating_add(grace) > self.age(now)
    }

    /// Adds the conditions by which the origin tells whether the response still holds.
    pub fn add_conditions(&self, request: &mut HeaderMap) {
        request.remove(IF_NONE_MATCH);
        request.remove(IF_MODIFIED_SINCE);
        if let Some(tag) = self.headers.get(ETAG) {
            request.insert(IF_NONE_MATCH, tag.clone());
        }
        if let Some(changed) = self.headers.get(LAST_MODIFIED) {
            request.insert(IF_MODIFIED_SINCE, changed.clone());
        }
    }

    /// Returns whether the origin can be asked whether the response still holds.
    pub fn has_validator(&self) -> bool {
        self.headers.contains_key(ETAG) || self.headers.contains_key(LAST_MODIFIED)
    }

    /// Returns whether a response without a body is about this stored one.
    pub fn is_same(&self, headers: &HeaderMap) -> bool {
        [ETAG, LAST_MODIFIED, CONTENT_LENGTH]
            .iter()
            .all(|name| headers.get(name).is_none_or(|value| self.headers.get(name) == Some(value)))
    }

    /// Takes the fields of a `304`, or of the response to a HEAD (RFC 9111, sections 3.2 and 4.3.5). Those that describe the
    /// stored body stay.
    #[must_use]
    pub fn updated(&self, headers: &HeaderMap, requested: SystemTime, received: SystemTime) -> Stored {
        let mut updated = Stored { requested, received, ..self.clone() };
        updated.headers.remove(AGE);
        for name in headers.keys() {
            if ![CONTENT_LENGTH, CONTENT_ENCODING, CONTENT_RANGE, CONTENT_MD5, ETAG].contains(name) {
                updated.headers.remove(name);
                for value in headers.get_all(name) {
                    updated.headers.append(name.clone(), value.clone());
                }
            }
        }
        if !updated.is_compressible() {
            updated.compressed.clear();
        }
        updated
    }

    /// Returns whether the client has this response already (RFC 9110, section 13.2.2).
    pub fn is_known(&self, request: &HeaderMap) -> bool {
        if self.status != StatusCode::OK {
            return false;
        }
        if request.contains_key(IF_NONE_MATCH) {
            let weak = |tag: &str| tag.trim().trim_start_matches("W/").to_owned();
            let own = self.headers.get(ETAG).and_then(|tag| tag.to_str().ok()).map(weak);
            let tags = request.get_all(IF_NONE_MATCH).iter().filter_map(|tags| tags.to_str().ok());
            return tags
                .flat_map(|tags| tags.split(','))
                .any(|tag| tag.trim() == "*" || Some(weak(tag)) == own);
        }
        let since = date(request, &IF_MODIFIED_SINCE);
        let changed = date(&self.headers, &LAST_MODIFIED).or_else(|| date(&self.headers, &DATE));
        since.zip(changed).is_some_and(|(since, changed)| changed <= since)
    }
}

fn forbids_stale(said: &Directives) -> bool {
    ["must-revalidate", "proxy-revalidate", "s-maxage", "no-cache"].iter().any(|name| said.has(name))
}

fn date(headers: &HeaderMap, name: &HeaderName) -> Option<SystemTime> {
    httpdate::parse_http_date(headers.get(name)?.to_str().ok()?).ok()
}

/// Returns whether a successful request of this method makes stored responses invalid (RFC 9111, section 4.4).
pub fn invalidates(method: &Method, status: StatusCode) -> bool {
    !method.is_safe() && (status.is_success() || status.is_redirection())
}

#[cfg(test)]
mod tests;
