//! Reads and validates responses.

use serde::Serialize;
use serde_json::Value;

use crate::Call;

const MAX_MESSAGE_CHARS: usize = 500;

/// A valid response. After anything else, the outcome of the call is unknown.
#[derive(Debug, Clone, Serialize)]
#[serde(tag = "status", rename_all = "snake_case")]
pub enum Response<T> {
    Done {
        data: T,
    },
    /// Nothing has happened, and nothing will. The message is one line for staff, and may quote personal data.
    Refused {
        code: String,
        message: String,
    },
    /// The extension is still working on it.
    Pending,
}

/// How a response breaks the contract. It quotes no text of the response, so it can be logged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: expected {expected}")]
pub struct Violation {
    pub field: String,
    pub expected: String,
}

impl Violation {
    pub fn new(field: impl Into<String>, expected: impl Into<String>) -> Self {
        Self { field: field.into(), expected: expected.into() }
    }

    /// Names the field from the object that contains it.
    pub fn within(self, parent: &str) -> Self {
        Self { field: format!("{parent}.{}", self.field).trim_end_matches('.').to_owned(), ..self }
    }
}

/// Reads the response to a call. Unknown fields are ignored.
pub fn decode<C: Call>(call: &C, status: u16, body: &[u8]) -> Result<Response<C::Output>, Violation> {
    Ok(match envelope(status, body, C::MAX_RESPONSE_BYTES, C::REFUSALS, C::MAY_BE_PENDING)? {
        Response::Done { data } => {
            let data = serde_path_to_error::deserialize(&data).map_err(|error| misread(&error))?;
            call.check(&data).map_err(|violation| violation.within("data"))?;
            Response::Done { data }
        }
        Response::Refused { code, message } => Response::Refused { code, message },
        Response::Pending => Response::Pending,
    })
}

fn envelope(
    status: u16,
    body: &[u8],
    max_bytes: usize,
    refusals: Option<&[&str]>,
    may_be_pending: bool,
) -> Result<Response<Value>, Violation> {
    require(status == 200, "HTTP status", &format!("200, not {status}"))?;
    require(body.len() <= max_bytes, "body", &format!("at most {max_bytes} bytes"))?;
    let mut body: Value = serde_json::from_slice(body).unwrap_or_default();
    require(body.is_object(), "body", "a JSON object")?;
    let may_refuse = refusals.is_none_or(|codes| !codes.is_empty());
    match body["status"].as_str() {
        Some("done") => {
            require(body["data"].is_object(), "data", "an object")?;
            Ok(Response::Done { data: body["data"].take() })
        }
        Some("refused") if may_refuse => {
            let code = body["code"].as_str().unwrap_or_default();
            let is_word = code.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'));
            require(is_word && (1..=64).contains(&code.len()), "code", "1 to 64 of a-z, 0-9 and _")?;
            if let Some(codes) = refusals {
                require(codes.contains(&code), "code", &codes.join(" or "))?;
            }
            // Extensions pass on the texts of their services, so a long one is shortened rather than rejected.
            let message = shop::input::line(body["message"].as_str().unwrap_or_default());
            let message: String =
                message.chars().filter(|c| !c.is_control()).take(MAX_MESSAGE_CHARS).collect();
            require(!message.is_empty(), "message", "a text")?;
            Ok(Response::Refused { code: code.to_owned(), message })
        }
        Some("pending") if may_be_pending => Ok(Response::Pending),
        _ => {
            let allowed =
                [Some("done"), may_refuse.then_some("refused"), may_be_pending.then_some("pending")];
            Err(Violation::new("status", Vec::from_iter(allowed.into_iter().flatten()).join(" or ")))
        }
    }
}

fn misread(error: &serde_path_to_error::Error<serde_json::Error>) -> Violation {
    let text = error.inner().to_string();
    let expected = match (text.strip_prefix("missing field "), text.rsplit_once("expected ")) {
        (Some(name), _) => format!("the field {name}"),
        (_, Some((_, "i64"))) => "an integer".to_owned(),
        (_, Some((_, "u8" | "u16" | "u32" | "u64"))) => "an integer in the allowed range".to_owned(),
        (_, Some((_, "a sequence"))) => "an array".to_owned(),
        (_, Some((_, expected))) => expected.replace("struct ", "an object of the type "),
        _ => "a valid value".to_owned(),
    };
    // The path may end in the name of an unknown field.
    let short = |text: &str| String::from_iter(text.chars().filter(|c| !c.is_control()).take(200));
    Violation::new(short(&error.path().to_string()), short(&expected)).within("data")
}

pub fn require(holds: bool, field: &str, expected: &str) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation::new(field, expected)) }
}

/// Requires one line that is not blank.
pub fn require_text(text: &str, field: &str, max_chars: usize) -> Result<(), Violation> {
    let holds =
        !text.trim().is_empty() && text.chars().count() <= max_chars && !text.contains(char::is_control);
    require(holds, field, &format!("one line of 1 to {max_chars} characters"))
}

pub(crate) fn require_id(id: &str, field: &str, max_bytes: usize) -> Result<(), Violation> {
    let holds = (1..=max_bytes).contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_graphic());
    require(holds, field, &format!("1 to {max_bytes} ASCII characters without spaces"))
}

pub(crate) fn require_url(url: &str, field: &str, max_bytes: usize) -> Result<(), Violation> {
    let (scheme, rest) = url.split_once("://").unwrap_or_default();
    let authority = rest.split('/').next().unwrap_or_default();
    let host = authority
        .rsplit_once(':')
        .filter(|(_, port)| port.parse::<u16>().is_ok())
        .map_or(authority, |(host, _)| host);
    let is_local = scheme == "http" && matches!(host, "localhost" | "127.0.0.1" | "[::1]");
    require((scheme == "https" && !host.is_empty()) || is_local, field, "an https URL")?;
    require_id(url, field, max_bytes)
}

/// Checks the length of a list, and each item. `id` returns what must be unique.
pub(crate) fn require_list<T>(
    items: &[T],
    field: &str,
    max: usize,
    id: fn(&T) -> &str,
    check: &dyn Fn(&T) -> Result<(), Violation>,
) -> Result<(), Violation> {
    require(items.len() <= max, field, &format!("at most {max} items"))?;
    for (index, item) in items.iter().enumerate() {
        let field = format!("{field}[{index}]");
        check(item).map_err(|violation| violation.within(&field))?;
        require(items[..index].iter().all(|earlier| id(earlier) != id(item)), &field, "no duplicate")?;
    }
    Ok(())
}
