//! Compresses the text that is not compressed yet, quickly and with gzip. The [cache](crate::cache) makes shorter forms of
//! the responses that are wanted again.
//!
//! If a response has both a secret and a guess at it, its compressed length tells an eavesdropper how good the guess is (the
//! attack BREACH). The shop's secrets are links to orders, gift card codes and addresses. People read and copy them, so they
//! cannot be masked as a form's token can, and forms have no tokens. Instead, the attack is denied its measurements:
//!
//! - It needs another site to send many requests with the victim's cookies. Their personal responses are not compressed.
//! - The shop's own pages may repeat such a request, as a live list does. So each body has padding of a random length
//!   (Palacios et al., "HTB: A Very Effective Method to Protect Web Servers Against BREACH Attack to HTTPS").

use std::io;

use axum::body::{Body, BodyDataStream, HttpBody};
use axum::response::Response;
use futures::{TryStreamExt, stream};
use http::header::{
    ACCEPT_ENCODING, ACCEPT_RANGES, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, COOKIE,
    VARY,
};
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use shopnode_base::clock::random;
use shopnode_proxy::encoding::{Encoding, MIN_BYTES, QuickGzip, is_text, weaken_tag};

use crate::handler::cookies::FETCH_SITE;

/// Other tasks of the thread get their turn after this many bytes.
const TURN_BYTES: usize = 64 << 10;
const MAX_PADDING_BYTES: usize = 128;

/// Marks a response of another server. Only that server knows whether it may be compressed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Foreign;

/// The responses that a request may get compressed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compression {
    Never,
    OnlyPublic,
    Always,
}

impl Compression {
    pub fn of(request: &HeaderMap) -> Self {
        if !Encoding::Gzip.is_accepted(request) {
            return Self::Never;
        }
        // `none` is an address that the person has entered. An older browser does not say who sent the request.
        let is_own = request.get(FETCH_SITE).is_some_and(|site| site == "same-origin" || site == "none");
        // Whoever can send any other credential needs no attack.
        if is_own || !request.contains_key(COOKIE) { Self::Always } else { Self::OnlyPublic }
    }

    /// Returns whether a response needs [`compress`].
    pub fn applies_to(self, response: &Response) -> bool {
        let headers = response.headers();
        // A client resumes a file by the positions of its plain bytes.
        if self == Self::Never
            || headers.contains_key(CONTENT_ENCODING)
            || headers.contains_key(ACCEPT_RANGES)
        {
            return false;
        }
        let is_long = response.body().size_hint().upper().is_none_or(|bytes| bytes >= MIN_BYTES as u64);
        let is_worthwhile =
            is_long && is_text(headers) && !lists(headers, &CONTENT_TYPE, "text/event-stream");
        (is_worthwhile || response.status() == StatusCode::NOT_MODIFIED && !varies(headers))
            && (self == Self::Always || !is_personal(headers))
            && !lists(headers, &CACHE_CONTROL, "no-transform")
            && response.extensions().get::<Foreign>().is_none()
    }
}

/// Compresses a response. A body of unknown length stays a stream, and fails if its source does.
pub async fn compress(mut response: Response) -> Response {
    if !varies(response.headers()) {
        response.headers_mut().append(VARY, ACCEPT_ENCODING.into());
    }
    // It needs only `Vary`, which replaces that of the stored response (RFC 9111, section 3.2).
    if response.status() == StatusCode::NOT_MODIFIED {
        return response;
    }
    let Ok([chance]) = random::<1>() else { return response };
    let gzip = QuickGzip::new(1 + usize::from(chance) % MAX_PADDING_BYTES);
    let (mut head, body) = response.into_parts();
    head.headers.insert(CONTENT_ENCODING, HeaderValue::from_static(Encoding::Gzip.name()));
    head.headers.remove(CONTENT_LENGTH);
    // The tag of a personal response is a revision. Clients send it back in `If-Match`, where a weak one matches nothing.
    if !is_personal(&head.headers) {
        weaken_tag(&mut head.headers);
    }
    let has_length = body.size_hint().exact().is_some();
    let chunks = stream::try_unfold(Some((body.into_data_stream(), gzip)), next_chunk);
    let body = if has_length {
        match chunks.try_concat().await {
            Ok(bytes) => Body::from(bytes),
            Err(error) => Body::from_stream(stream::iter([io::Result::<Vec<u8>>::Err(error)])),
        }
    } else {
        Body::from_stream(chunks)
    };
    Response::from_parts(head, body)
}

/// What is left of a body, or `None` after its end.
type Rest = Option<(BodyDataStream, QuickGzip)>;

async fn next_chunk(rest: Rest) -> io::Result<Option<(Vec<u8>, Rest)>> {
    let Some((mut source, mut gzip)) = rest else { return Ok(None) };
    let Some(plain) = source.try_next().await.map_err(io::Error::other)? else {
        return Ok(Some((gzip.finish()?, None)));
    };
    let mut compressed = Vec::new();
    for piece in plain.chunks(TURN_BYTES) {
        compressed.extend(gzip.compress(piece)?);
        if piece.len() == TURN_BYTES {
            tokio::task::yield_now().await;
        }
    }
    Ok(Some((compressed, Some((source, gzip)))))
}

fn is_personal(response: &HeaderMap) -> bool {
    lists(response, &CACHE_CONTROL, "no-store") || lists(response, &CACHE_CONTROL, "private")
}

fn varies(response: &HeaderMap) -> bool {
    lists(response, &VARY, "accept-encoding")
}

/// Returns whether a field of one of the node's own responses has this item. The node writes them in lower case.
fn lists(response: &HeaderMap, name: &HeaderName, item: &str) -> bool {
    let fields = response.get_all(name).iter().filter_map(|field| field.to_str().ok());
    fields.flat_map(|field| field.split([',', ';'])).any(|found| found.trim() == item)
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::response::Response;
    use http::HeaderMap;

    use super::{Compression, Foreign};

    fn fields(lines: &[&str]) -> HeaderMap {
        let pairs = lines.iter().map(|line| line.split_once(": ").unwrap());
        pairs.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
    }

    fn response(lines: &[&str], bytes: usize) -> Response {
        let mut response = Response::new(Body::from("a".repeat(bytes)));
        *response.headers_mut() = fields(lines);
        response
    }

    #[test]
    fn a_request_with_cookies_must_be_from_the_shop_or_its_visitor() {
        let check = |lines: &[&str], expect| assert_eq!(Compression::of(&fields(lines)), expect, "{lines:?}");
        let gzip = "accept-encoding: gzip, br";
        let cookie = "cookie: a=b";
        check(&[], Compression::Never);
        check(&["accept-encoding: gzip;q=0"], Compression::Never);
        check(&[gzip], Compression::Always);
        check(&[gzip, "sec-fetch-site: cross-site"], Compression::Always);
        check(&[gzip, cookie, "sec-fetch-site: same-origin"], Compression::Always);
        check(&[gzip, cookie, "sec-fetch-site: none"], Compression::Always);
        check(&[gzip, cookie, "sec-fetch-site: same-site"], Compression::OnlyPublic);
        check(&[gzip, cookie, "sec-fetch-site: cross-site"], Compression::OnlyPublic);
        check(&[gzip, cookie], Compression::OnlyPublic);
    }

    #[test]
    fn only_long_text_that_may_change_is_compressed() {
        let html = "content-type: text/html; charset=utf-8";
        let check = |compression: Compression, lines: &[&str], expect: bool| {
            assert_eq!(compression.applies_to(&response(lines, 2_000)), expect, "{compression:?} {lines:?}");
        };
        check(Compression::Never, &[html], false);
        check(Compression::OnlyPublic, &[html, "cache-control: no-cache"], true);
        check(Compression::OnlyPublic, &[html, "cache-control: no-store"], false);
        check(Compression::OnlyPublic, &[html, "cache-control: private, max-age=60"], false);
        check(Compression::Always, &[html, "cache-control: no-store"], true);
        check(Compression::Always, &[html, "cache-control: no-store, no-transform"], false);
        check(Compression::Always, &[html, "content-encoding: br"], false);
        check(Compression::Always, &[html, "accept-ranges: bytes"], false);
        check(Compression::Always, &["content-type: text/event-stream"], false);
        check(Compression::Always, &["content-type: application/x-ndjson"], false);
        check(Compression::Always, &["content-type: application/pdf"], false);
        assert!(!Compression::Always.applies_to(&response(&[html], 100)));
        let mut foreign = response(&[html], 2_000);
        foreign.extensions_mut().insert(Foreign);
        assert!(!Compression::Always.applies_to(&foreign));
    }
}
