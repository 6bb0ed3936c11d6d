//! `Idempotency-Key` (draft-ietf-httpapi-idempotency-key-header). The log makes a repeated request safe: the key
//! commits together with its effect. This step reads and hashes the key. It also rejects a request while this node
//! still works on another one with the same key.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, PoisonError};

use http::{HeaderMap, HeaderName, Method};
use sha2::{Digest, Sha256};
use shop::Code;
use shop::command::Dedupe;
use shopnode_auth::Principal;

use crate::handler::problem::Problem;

/// The header field of the request.
pub const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// Marks a response that is the stored response to an earlier request.
pub const REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");

const LONGEST_KEY: usize = 255;

/// Reads the key: 1 to 255 printable ASCII characters.
///
/// # Errors
/// `invalid_parameter` for another value, or for several keys.
pub fn key(headers: &HeaderMap) -> Result<Option<String>, Problem> {
    let mut values = headers.get_all(IDEMPOTENCY_KEY).iter();
    let (Some(value), another) = (values.next(), values.next()) else { return Ok(None) };
    let text = value.to_str().ok().filter(|text| {
        (1..=LONGEST_KEY).contains(&text.len()) && text.bytes().all(|byte| (b' '..=b'~').contains(&byte))
    });
    match (text, another) {
        (Some(text), None) => Ok(Some(text.to_owned())),
        _ => {
            let detail =
                format!("send a single Idempotency-Key of 1 to {LONGEST_KEY} printable ASCII characters");
            Err(Problem::new(Code::InvalidParameter, detail))
        }
    }
}

/// Returns how the log recognises a repeated request: by principal, method, path and key. The fingerprint shows
/// whether the body is the same.
///
/// All guests are one principal, because a guest may repeat a request from another network. So a stored response goes to
/// every guest that sends the same key and body: see [`is_random`].
pub fn dedupe(
    principal: &Principal,
    method: &Method,
    path: &str,
    key: &str,
    fingerprint: [u8; 32],
) -> Dedupe {
    let mut scope = Sha256::new();
    // The length comes first, so that different lists of parts never give the same bytes.
    for part in [principal.identity().as_bytes(), method.as_str().as_bytes(), path.as_bytes(), key.as_bytes()]
    {
        scope.update((part.len() as u64).to_be_bytes());
        scope.update(part);
    }
    Dedupe::Key { scope: scope.finalize().into(), fingerprint }
}

/// Returns whether a key is a random UUID (RFC 9562, version 4 or 7). Other keys may come from a counter or a clock.
pub fn is_random(key: &str) -> bool {
    let groups = Vec::from_iter(key.split('-'));
    let is_uuid = groups.iter().map(|group| group.len()).eq([8, 4, 4, 4, 12])
        && groups.iter().all(|group| group.bytes().all(|byte| byte.is_ascii_hexdigit()));
    is_uuid && groups.get(2).is_some_and(|group| group.starts_with(['4', '7']))
}

/// The keys of the requests that run on this node. There are at most as many as requests.
#[derive(Debug, Default)]
pub struct InFlight(Mutex<HashSet<[u8; 32]>>);

/// Holds the key of a running request.
#[derive(Debug)]
pub struct Running {
    in_flight: Arc<InFlight>,
    scope: [u8; 32],
}

impl InFlight {
    /// Reserves the key until the returned value is dropped.
    ///
    /// # Errors
    /// `idempotency_in_progress` when another request holds the key.
    pub fn begin(self: &Arc<Self>, dedupe: &Dedupe) -> Result<Option<Running>, Problem> {
        let Dedupe::Key { scope, .. } = dedupe else { return Ok(None) };
        let mut running = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if !running.insert(*scope) {
            let detail = "a request with this Idempotency-Key is in progress";
            return Err(Problem::new(Code::IdempotencyInProgress, detail).retry_after(1));
        }
        Ok(Some(Running { in_flight: Arc::clone(self), scope: *scope }))
    }
}

impl InFlight {
    pub fn count(&self) -> usize {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).len()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.in_flight.0.lock().unwrap_or_else(PoisonError::into_inner).remove(&self.scope);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use http::{HeaderMap, Method};
    use shop::Code;
    use shop::command::Dedupe;
    use shopnode_auth::Principal;

    use super::{IDEMPOTENCY_KEY, InFlight, dedupe, key};

    fn scope(method: &Method, path: &str, key: &str) -> [u8; 32] {
        match dedupe(&Principal::Guest, method, path, key, [0; 32]) {
            Dedupe::Key { scope, .. } => scope,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn parts_do_not_run_together() {
        assert_ne!(scope(&Method::POST, "/a", "bc"), scope(&Method::POST, "/ab", "c"));
        assert_ne!(scope(&Method::POST, "/a", "k"), scope(&Method::PUT, "/a", "k"));
        assert_eq!(scope(&Method::POST, "/a", "k"), scope(&Method::POST, "/a", "k"));
    }

    #[test]
    fn a_key_is_printable_and_short() {
        let check = |value: &[u8], expect: Result<Option<&str>, Code>| {
            let mut headers = HeaderMap::new();
            headers.insert(IDEMPOTENCY_KEY, http::HeaderValue::from_bytes(value).unwrap());
            let expect = expect.map(|key| key.map(str::to_owned));
            assert_eq!(key(&headers).map_err(|problem| problem.code()), expect);
        };
        check(b"3f1c", Ok(Some("3f1c")));
        check(&[b'x'; 255], Ok(Some(&"x".repeat(255))));
        check(&[b'x'; 256], Err(Code::InvalidParameter));
        check(b"", Err(Code::InvalidParameter));
        check("ä".as_bytes(), Err(Code::InvalidParameter));
        check(b"a\tb", Err(Code::InvalidParameter));
        let mut twice = HeaderMap::new();
        twice.append(IDEMPOTENCY_KEY, "a".parse().unwrap());
        twice.append(IDEMPOTENCY_KEY, "a".parse().unwrap());
        assert!(key(&twice).is_err());
        assert!(key(&HeaderMap::new()).unwrap().is_none());
    }

    #[test]
    fn a_running_twin_is_known_until_it_ends() {
        let in_flight = Arc::new(InFlight::default());
        let dedupe = dedupe(&Principal::Guest, &Method::POST, "/a", "k", [0; 32]);
        let first = in_flight.begin(&dedupe).unwrap();
        assert_eq!(in_flight.begin(&dedupe).unwrap_err().code(), Code::IdempotencyInProgress);
        drop(first);
        assert!(in_flight.begin(&dedupe).unwrap().is_some());
        assert!(in_flight.begin(&Dedupe::Idempotent).unwrap().is_none());
    }
}
