//! The directives of `Cache-Control` and its targeted forms (RFC 9111, section 5.2; RFC 9213).

use http::{HeaderMap, HeaderName};

/// The greatest age that a cache has to tell apart (RFC 9111, section 1.2.2).
pub const MAX_SECONDS: u64 = 1 << 31;

/// Directives in lower case, with their values.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Directives(Vec<(String, Option<String>)>);

impl Directives {
    /// Reads all fields of one name as one list.
    pub fn of(headers: &HeaderMap, name: &HeaderName) -> Directives {
        let fields = headers.get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
        let parts = fields.flat_map(|field| split(&field));
        Directives(parts.filter_map(|part| directive(&part)).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn has(&self, name: &str) -> bool {
        self.0.iter().any(|(known, _)| known == name)
    }

    /// Returns the value of the first such directive.
    pub fn value(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name)?.1.as_deref()
    }

    /// Returns the seconds of a directive. A value that is no number counts as 0, so that the response is stale (RFC 9111,
    /// section 4.2.1).
    pub fn seconds(&self, name: &str) -> Option<u64> {
        self.has(name).then(|| self.value(name).and_then(seconds).unwrap_or(0))
    }
}

/// Returns a number of seconds. One that is too large is the greatest.
pub fn seconds(text: &str) -> Option<u64> {
    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| text.parse().unwrap_or(MAX_SECONDS).min(MAX_SECONDS))
}

/// Splits a list at the commas outside of quoted strings.
fn split(text: &str) -> Vec<String> {
    let mut parts = vec![String::new()];
    let mut is_quoted = false;
    let mut is_escaped = false;
    for letter in text.chars() {
        if letter == ',' && !is_quoted {
            parts.push(String::new());
            continue;
        }
        is_quoted ^= letter == '"' && !is_escaped;
        is_escaped = letter == '\\' && is_quoted && !is_escaped;
        if let Some(part) = parts.last_mut() {
            part.push(letter);
        }
    }
    parts
}

fn directive(part: &str) -> Option<(String, Option<String>)> {
    let (name, value) = match part.split_once('=') {
        Some((name, value)) => (name, Some(value)),
        None => (part, None),
    };
    let name = name.trim_start().to_ascii_lowercase();
    let name = if value.is_none() { name.trim_end().to_owned() } else { name };
    let value = value.map(|value| value.trim_end().trim_matches('"').to_owned());
    (!name.is_empty()).then_some((name, value))
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use http::header::CACHE_CONTROL;

    use super::Directives;

    fn directives(fields: &[&'static str]) -> Directives {
        let mut headers = HeaderMap::new();
        for field in fields {
            headers.append(CACHE_CONTROL, http::HeaderValue::from_static(field));
        }
        Directives::of(&headers, &CACHE_CONTROL)
    }

    #[test]
    fn lists_names_and_quotes() {
        let read = directives(&["Max-Age=60, no-cache=\"a, max-age=1\"", " public"]);
        assert_eq!(read.seconds("max-age"), Some(60));
        assert_eq!(read.value("no-cache"), Some("a, max-age=1"));
        assert!(read.has("public") && !read.has("private"));
        assert_eq!(directives(&["max-age=x"]).seconds("max-age"), Some(0));
        assert_eq!(directives(&["max-age=99999999999999999999999"]).seconds("max-age"), Some(1 << 31));
        assert_eq!(directives(&["public"]).seconds("max-age"), None);
    }
}
