//! The server's error responses, as shopctl shows them: code, detail, field errors, advice, request id.

use std::fmt::{self, Write};

use shop::Code;
use shopnode_api_types::Problem;

use crate::output::{Format, clean};

/// The maximum number of field errors printed for one problem. The rest are counted.
const PLACES_TOLD: usize = 20;
/// The maximum number of characters quoted from a response without a problem document.
const QUOTED_CHARS: usize = 200;

/// A response with status 400 or above.
#[derive(Debug, Clone)]
pub struct Refusal {
    /// `METHOD /path` of the request.
    pub request: String,
    pub status: u16,
    /// The server's problem document. A response from a proxy may have none.
    pub problem: Option<Problem>,
    /// The id of the request in the server's log.
    pub request_id: Option<String>,
    /// The unchanged body.
    pub body: String,
    /// The seconds that `Retry-After` names.
    pub retry_after: Option<u64>,
    /// Lines that show the error in the user's input.
    pub excerpt: Option<String>,
    /// Where the credential came from, if it may be the cause.
    pub credential: Option<String>,
}

impl Refusal {
    /// Reads an error response. The problem is `None` if the body is not `problem+json`.
    pub fn read(
        request: String,
        status: u16,
        body: String,
        request_id: Option<String>,
        retry_after: Option<u64>,
    ) -> Self {
        let problem: Option<Problem> = crate::output::read(&body).ok();
        let request_id = problem.as_ref().and_then(|problem| problem.request_id.clone()).or(request_id);
        Self { request, status, problem, request_id, body, retry_after, excerpt: None, credential: None }
    }

    /// Returns the stable code, if this shopctl knows it.
    pub fn code(&self) -> Option<Code> {
        self.problem.as_ref().and_then(|problem| Code::find(&problem.code))
    }

    /// Returns the text for stderr: the unchanged problem for scripts, sentences for people.
    pub fn render(&self, format: Format) -> String {
        if format == Format::Json && self.problem.is_some() {
            return format!("{}\n", self.body.trim_end());
        }
        let mut text = format!("error: {}\n", clean(&self.to_string()));
        text.push_str(self.excerpt.as_deref().unwrap_or_default());
        if let Some(problem) = &self.problem {
            places(&mut text, problem);
        }
        if let Some(credential) = &self.credential {
            let _ = writeln!(text, "  credential: {}", clean(credential));
        }
        if let Some(code) = self.code() {
            let advice = match code {
                Code::Unauthenticated => {
                    "Sign in: `shopctl login`. In scripts, pass an API key with --token-file, or store it in a profile: `shopctl profile set`."
                }
                Code::RecentSignInNeeded => "Sign in again: `shopctl login`. Then retry the command.",
                code => code.advice(),
            };
            let _ = writeln!(text, "  what to do: {advice}");
        }
        if let Some(seconds) = self.retry_after {
            let _ = writeln!(text, "  retry after: {seconds} s");
        }
        let _ = write!(text, "  request: {}", clean(&self.request));
        if let Some(id) = &self.request_id {
            let _ = write!(text, " ({})", clean(id));
        }
        text.push('\n');
        text
    }
}

/// Appends a line for each place in the body that the problem names.
fn places(text: &mut String, problem: &Problem) {
    for place in problem.errors.iter().take(PLACES_TOLD) {
        let pointer = if place.pointer.is_empty() { "(the whole body)" } else { &place.pointer };
        let _ = write!(text, "  at {}: {}", clean(pointer), clean(&place.detail));
        if place.code != problem.code {
            let _ = write!(text, " ({})", clean(&place.code));
        }
        text.push('\n');
    }
    if problem.errors.len() > PLACES_TOLD {
        let _ = writeln!(text, "  and {} more errors", problem.errors.len() - PLACES_TOLD);
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.problem {
            Some(problem) => write!(f, "{}: {}", problem.code, problem.detail),
            None => {
                write!(f, "the server responded with {}", self.status)?;
                let quoted: String = self.body.trim().chars().take(QUOTED_CHARS).collect();
                if quoted.is_empty() { Ok(()) } else { write!(f, ": {quoted}") }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(status: u16, body: &str) -> Refusal {
        Refusal::read("POST /store/v1/orders".into(), status, body.into(), Some("req_header".into()), None)
    }

    #[test]
    fn a_problem_is_told_with_places_advice_and_request() {
        let body = r#"{"type":"x","title":"There is not enough stock","status":409,"code":"out_of_stock",
            "detail":"TEA-1: 2 wanted, 1 available",
            "errors":[{"pointer":"/lines/0","code":"out_of_stock","detail":"1 available"}],"request_id":"req_1"}"#;
        let told = refusal(409, body).render(Format::Table);
        assert_eq!(
            told,
            "error: out_of_stock: TEA-1: 2 wanted, 1 available\n  at /lines/0: 1 available\n  \
             what to do: Reduce the quantity of the line items at the pointers, or remove them.\n  \
             request: POST /store/v1/orders (req_1)\n"
        );
        assert_eq!(refusal(409, body).render(Format::Json).trim_end(), body);
    }

    #[test]
    fn an_answer_that_is_no_problem_is_quoted_in_part_and_made_harmless() {
        let told = refusal(502, "<h1>\x1b[31mBad gateway</h1>").render(Format::Json);
        assert!(
            told.starts_with("error: the server responded with 502: <h1>\u{fffd}[31mBad gateway</h1>\n"),
            "{told}"
        );
        assert!(told.contains("(req_header)"), "{told}");
        assert!(refusal(500, &"x".repeat(10_000)).render(Format::Table).len() < 400);
    }

    #[test]
    fn a_code_of_a_newer_server_is_still_told() {
        let told =
            refusal(409, r#"{"type":"x","title":"t","status":409,"code":"moon_phase","detail":"not today"}"#)
                .render(Format::Table);
        assert!(told.starts_with("error: moon_phase: not today\n"), "{told}");
    }
}
