//! Query parameters: decodes them once, rejects repeated ones, and reads them into a type.

use axum::extract::FromRequestParts;
use http::Uri;
use http::request::Parts;
use serde::de::DeserializeOwned;
use shop::Code;

use super::problem::Problem;

/// Returns the decoded names of all parameters.
pub fn names(uri: &Uri) -> Vec<String> {
    form_pairs(uri.query().unwrap_or_default()).into_iter().map(|(name, _)| name).collect()
}

/// Returns the decoded names and values of `application/x-www-form-urlencoded`, in order.
pub fn form_pairs(text: &str) -> Vec<(String, String)> {
    form_urlencoded::parse(text.as_bytes()).into_owned().collect()
}

/// The reverse of [`form_pairs`].
pub fn form_text(pairs: &[(String, String)]) -> String {
    form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish()
}

/// The query parameters as a type. Unknown parameters were rejected before.
#[derive(Debug)]
pub struct Query<T>(pub T);

impl<S: Sync, T: DeserializeOwned> FromRequestParts<S> for Query<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Self::of(&parts.uri)
    }
}

impl<T: DeserializeOwned> Query<T> {
    pub fn of(uri: &Uri) -> Result<Self, Problem> {
        match axum::extract::Query::<T>::try_from_uri(uri) {
            Ok(axum::extract::Query(value)) => Ok(Self(value)),
            Err(rejection) => {
                let text = rejection.body_text();
                let detail = text.trim_prefix("Failed to deserialize query string: ");
                Err(Problem::new(Code::InvalidParameter, detail))
            }
        }
    }
}

/// Parses a parameter of the path.
///
/// # Errors
/// `not_found` if it is missing or cannot be parsed, because no object has such an id.
pub fn parse_id<T: std::str::FromStr>(text: Option<&str>) -> Result<T, Problem> {
    let parsed = text.and_then(|text| text.parse().ok());
    parsed.ok_or_else(|| Problem::new(Code::NotFound, "no resource has this id"))
}

/// One parameter of the path, parsed by [`parse_id`].
#[derive(Debug)]
pub struct PathId<T>(pub T);

impl<S: Send + Sync, T: std::str::FromStr> FromRequestParts<S> for PathId<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let path = axum::extract::Path::<String>::from_request_parts(parts, state).await;
        parse_id(path.as_deref().ok().map(String::as_str)).map(Self)
    }
}

/// Two parameters of the path, parsed.
#[derive(Debug)]
pub struct PathIds<A, B>(pub A, pub B);

impl<S: Send + Sync, A: std::str::FromStr, B: std::str::FromStr> FromRequestParts<S> for PathIds<A, B> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let path = axum::extract::Path::<(String, String)>::from_request_parts(parts, state).await;
        let parsed =
            path.ok().and_then(|axum::extract::Path((a, b))| Some((a.parse().ok()?, b.parse().ok()?)));
        parsed.map(|(a, b)| Self(a, b)).ok_or_else(|| Problem::new(Code::NotFound, "no resource has this id"))
    }
}

#[cfg(test)]
mod tests {
    use super::{form_pairs, names};

    #[test]
    fn names_are_decoded_before_they_are_compared() {
        let uri = "/x?limit=1&created_at%5Bgte%5D=2&&a+b&%6cimit=3&%zz".parse().unwrap();
        assert_eq!(names(&uri), ["limit", "created_at[gte]", "a b", "limit", "%zz"]);
    }

    #[test]
    fn a_percent_sign_without_two_digits_is_text() {
        let value = |query| form_pairs(query).remove(0).1;
        assert_eq!(value("q=50%+baumwolle"), "50% baumwolle");
        assert_eq!(value("q=50%25+baumwolle"), "50% baumwolle");
        assert_eq!(value("q=100%"), "100%");
    }
}
