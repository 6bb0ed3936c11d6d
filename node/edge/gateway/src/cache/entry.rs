//! One cached response, with all of its headers. A hit copies references to it, and computes nothing.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::body::{Body, Bytes};
use axum::response::Response;
use http::HeaderMap;
use http::header::{
    ACCEPT_ENCODING, AGE, CONTENT_ENCODING, CONTENT_LENGTH, ETAG, HeaderName, HeaderValue, IF_MATCH,
    IF_NONE_MATCH, VARY,
};
use shopnode_cluster::replica::changes::{Changes, SETTINGS, Slot};
use shopnode_proxy::encoding::{self, Encoding};
use shopnode_sql::search::SearchWatch;

use crate::handler::conditional::{body_tag, tagged};
use crate::handler::problem::Problem;
use crate::handler::response::{INDEX, LAG};
use crate::steps::observe::REQUEST_ID;
use crate::steps::route::RouteName;

/// The tags of a response: what it shows. Caches of others delete answers by them, too.
pub const SURROGATE_KEY: HeaderName = HeaderName::from_static("surrogate-key");
/// How the response was found (RFC 9211).
pub const CACHE_STATUS: HeaderName = HeaderName::from_static("cache-status");

/// The memory that an entry needs besides its bodies: mostly for the header fields.
const ENTRY_BYTES: usize = 2_048;
/// Fields that differ from hit to hit. They have a place in the kept map, so that setting them never moves the others to
/// new memory.
const OF_EACH_HIT: [HeaderName; 5] = [INDEX, LAG, AGE, REQUEST_ID, CACHE_STATUS];

/// An extension of a response that shows a scheduled price: the time at which it changes without a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ValidUntil(pub shop::Timestamp);

/// What a response was made of. As an extension of a list of products, it takes the place of [`SURROGATE_KEY`], which has only
/// tags that all lists share.
#[derive(Debug, Clone)]
pub struct Sources {
    /// The index of the state that was read. The read model may have been behind it.
    index: u64,
    slots: Vec<Slot>,
    searches: Vec<Arc<SearchWatch>>,
}

impl Sources {
    pub fn new<'a>(
        index: u64,
        tags: impl Iterator<Item = &'a str>,
        searches: Vec<Arc<SearchWatch>>,
    ) -> Sources {
        Sources { index, slots: tags.chain([SETTINGS]).map(Slot::of).collect(), searches }
    }

    /// A response without tags does not show the state.
    fn of_header(index: u64, tags: Option<&str>) -> Sources {
        match tags {
            Some(tags) => Sources::new(index, tags.split_whitespace(), Vec::new()),
            None => Sources { index, slots: Vec::new(), searches: Vec::new() },
        }
    }

    fn bytes(&self) -> usize {
        size_of_val(self.slots.as_slice()) + self.searches.iter().map(|search| search.bytes()).sum::<usize>()
    }
}

/// The state of the log from which a response was made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MadeAt {
    pub index: u64,
    /// [`Changes::states`] before the state was read.
    pub states: u64,
    pub until: Option<ValidUntil>,
}

/// A body in one encoding, with its header fields. Each has a strong tag of its own (RFC 9110, section 8.8.3.3).
#[derive(Debug, Clone)]
struct Form {
    tag: String,
    headers: HeaderMap,
    body: Bytes,
}

#[derive(Debug)]
pub struct Entry {
    pub route: RouteName,
    pub made_at: MadeAt,
    sources: Sources,
    plain: Form,
    /// The compressed forms, once they are made.
    compressed: Vec<(Encoding, Form)>,
    /// The encodings that are worth trying and that nobody has needed yet.
    untried: Vec<Encoding>,
    is_used: AtomicBool,
}

impl Entry {
    /// Makes an entry of a response's fields and body.
    pub fn new(
        route: RouteName,
        made_at: MadeAt,
        sources: Option<Sources>,
        mut headers: HeaderMap,
        body: Bytes,
    ) -> Entry {
        let text = |name: &HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
        let tag = text(&ETAG).map_or_else(|| body_tag(&body), str::to_owned);
        let sources = sources.unwrap_or_else(|| Sources::of_header(made_at.index, text(&SURROGATE_KEY)));
        let is_text = encoding::is_text(&headers);
        let is_compressible = is_text && body.len() >= encoding::MIN_BYTES;
        let untried = if is_compressible { Encoding::ALL.to_vec() } else { Vec::new() };
        if is_text {
            headers.append(VARY, HeaderValue::from(ACCEPT_ENCODING));
        }
        for name in OF_EACH_HIT {
            headers.insert(name, HeaderValue::from_static(""));
        }
        let plain = Form::new(tag, headers, &body);
        let is_used = AtomicBool::new(false);
        Entry { route, made_at, sources, plain, compressed: Vec::new(), untried, is_used }
    }

    /// Returns whether nothing that the response shows of the state has changed since it was made.
    pub fn is_good(&self, changes: &Changes) -> bool {
        self.made_at.states == changes.states()
            && self.sources.slots.iter().all(|slot| changes.last(*slot) <= self.sources.index)
    }

    /// Returns the searches of the read model whose results it shows.
    pub fn searches(&self) -> &[Arc<SearchWatch>] {
        &self.sources.searches
    }

    /// Returns about how much memory the entry needs.
    pub fn bytes(&self) -> usize {
        let compressed: usize = self.compressed.iter().map(|(_, form)| form.body.len() + ENTRY_BYTES).sum();
        self.plain.body.len() + ENTRY_BYTES + compressed + self.sources.bytes()
    }

    /// Notes a hit, and returns the client's encoding if it is time to make it. Responses that are wanted once are not worth it.
    pub fn missing_encoding(&self, request: &HeaderMap) -> Option<Encoding> {
        if self.untried.is_empty() || !request.contains_key(ACCEPT_ENCODING) {
            return None;
        }
        if !self.is_used.load(Ordering::Relaxed) {
            self.is_used.store(true, Ordering::Relaxed);
            return None;
        }
        let preferred = Encoding::ALL.into_iter().find(|encoding| encoding.is_accepted(request));
        preferred.filter(|encoding| self.untried.contains(encoding))
    }

    /// Returns the same entry with one more compressed form.
    pub fn compressed(&self, wanted: Encoding) -> Entry {
        let plain = &self.plain;
        let compress = |encoding: Encoding| {
            let body = encoding.compress(&plain.body).ok().filter(|body| body.len() < plain.body.len())?;
            let tag = format!("{}-{}\"", plain.tag.trim_end_matches('"'), encoding.name());
            let mut headers = plain.headers.clone();
            headers.insert(CONTENT_ENCODING, HeaderValue::from_static(encoding.name()));
            Some((encoding, Form::new(tag, headers, &body)))
        };
        let mut compressed = self.compressed.clone();
        compressed.extend(compress(wanted));
        compressed.sort_by_key(|(encoding, _)| *encoding);
        Entry {
            route: self.route.clone(),
            made_at: self.made_at,
            sources: self.sources.clone(),
            plain: plain.clone(),
            compressed,
            untried: self.untried.iter().copied().filter(|encoding| *encoding != wanted).collect(),
            is_used: AtomicBool::new(true),
        }
    }

    /// Answers a request with these header fields: 200, or 304 if the client has this version. The fields of each hit are
    /// still empty.
    ///
    /// # Errors
    /// As [`tagged`].
    pub fn answer(&self, request: &HeaderMap) -> Result<Response, Problem> {
        let is_conditional = request.contains_key(IF_NONE_MATCH) || request.contains_key(IF_MATCH);
        // A client that demands a version has its tag from a response without encoding, or from before the encoded ones.
        let form = if request.contains_key(IF_MATCH) { &self.plain } else { self.form_for(request) };
        let mut response = Response::new(Body::from(form.body.clone()));
        *response.headers_mut() = form.headers.clone();
        if is_conditional {
            tagged(response, self.known_tag(request).unwrap_or(&form.tag), request)
        } else {
            Ok(response)
        }
    }

    fn form_for(&self, request: &HeaderMap) -> &Form {
        let accepted = self.compressed.iter().find(|(encoding, _)| encoding.is_accepted(request));
        accepted.map_or(&self.plain, |(_, form)| form)
    }

    /// Returns the tag by which the client knows this version. It may have got it in another encoding.
    fn known_tag(&self, request: &HeaderMap) -> Option<&str> {
        let forms = std::iter::once(&self.plain).chain(self.compressed.iter().map(|(_, form)| form));
        let mut tags = forms.map(|form| form.tag.as_str());
        let known: Vec<&str> =
            request.get_all(IF_NONE_MATCH).iter().filter_map(|field| field.to_str().ok()).collect();
        // Tags have quotes, so no tag is a part of another one.
        tags.find(|tag| known.iter().any(|field| field.contains(*tag)))
    }

    #[cfg(test)]
    pub fn example(body: &str) -> Entry {
        let headers = HeaderMap::from_iter([
            (http::header::CONTENT_TYPE, HeaderValue::from_static("application/json")),
            (SURROGATE_KEY, HeaderValue::from_static("tea products")),
        ]);
        let made_at = MadeAt { index: 5, states: 0, until: None };
        Entry::new(RouteName("/".into()), made_at, None, headers, Bytes::copy_from_slice(body.as_bytes()))
    }
}

impl Form {
    fn new(tag: String, mut headers: HeaderMap, body: &[u8]) -> Form {
        if let Ok(value) = HeaderValue::from_str(&tag) {
            headers.insert(ETAG, value);
        }
        headers.insert(CONTENT_LENGTH, HeaderValue::from(body.len()));
        // The copy has exactly the memory that is counted. A body that was written piece by piece can hold twice as much.
        Form { tag, headers, body: Bytes::copy_from_slice(body) }
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;

    use super::{Encoding, Entry, Form};

    fn asked(fields: &[(&'static str, &str)]) -> HeaderMap {
        fields.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
    }

    #[test]
    fn an_entry_holds_no_more_memory_than_it_counts() {
        let mut body = Vec::with_capacity(1 << 20);
        body.extend(b"tea");
        let form = Form::new("\"a\"".to_owned(), HeaderMap::new(), &body);
        let held = form.body.try_into_mut().unwrap().capacity();
        assert!(held < 1 << 10, "{held}");
    }

    #[test]
    fn each_encoding_has_a_tag_and_all_name_the_same_version() {
        let plain = Entry::example(&"tea ".repeat(500));
        let [gzip, both] = ["gzip", "gzip, br"].map(|accepted| asked(&[("accept-encoding", accepted)]));
        assert_eq!(plain.missing_encoding(&gzip), None);
        assert_eq!(plain.missing_encoding(&gzip), Some(Encoding::Gzip), "from the second hit on");
        let entry = plain.compressed(Encoding::Gzip);
        assert_eq!(entry.missing_encoding(&gzip), None);
        assert_eq!(entry.missing_encoding(&both), Some(Encoding::Brotli));
        let entry = entry.compressed(Encoding::Brotli);
        assert_eq!(entry.missing_encoding(&both), None);
        let mut tags = Vec::new();
        for (accepted, encoding) in [("identity", ""), ("gzip", "gzip"), ("gzip, br", "br")] {
            let answer = entry.answer(&asked(&[("accept-encoding", accepted)])).unwrap();
            let field = |name: &str| answer.headers().get(name).map_or("", |value| value.to_str().unwrap());
            assert_eq!((field("content-encoding"), field("vary")), (encoding, "accept-encoding"));
            tags.push(field("etag").to_owned());
        }
        assert!(tags[0] != tags[1] && tags[1] != tags[2] && tags[0] != tags[2], "{tags:?}");
        for tag in &tags {
            let answer =
                entry.answer(&asked(&[("accept-encoding", "br"), ("if-none-match", tag.as_str())])).unwrap();
            assert_eq!((answer.status().as_u16(), &answer.headers()["etag"]), (304, &tag.parse().unwrap()));
            assert!(!answer.headers().contains_key("content-encoding"));
        }
        let wanted = [("accept-encoding", "br"), ("if-match", tags[0].as_str())];
        let answer = entry.answer(&asked(&wanted)).unwrap();
        assert_eq!((answer.status().as_u16(), &answer.headers()["etag"]), (200, &tags[0].parse().unwrap()));
        assert!(!answer.headers().contains_key("content-encoding"));
        assert!(entry.answer(&asked(&[("if-match", "\"other\"")])).is_err());
    }
}
