//! Errors as clients see them: problem details (RFC 9457), media type `application/problem+json`.

use serde::{Deserialize, Serialize};
use shop::codes::Code;
use shop::rejection::Rejection;
use utoipa::ToSchema;

/// An error response. `code` is a string, so that older clients can read the codes of newer servers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Problem {
    /// The URL of the documentation for this error code, relative to the server's address.
    #[serde(rename = "type")]
    #[schema(example = "/errors/out_of_stock")]
    pub kind: String,
    /// A short summary, which is the same for every error with this code.
    pub title: String,
    /// The HTTP status code.
    pub status: u16,
    /// A human-readable description of what failed, and on which object.
    pub detail: String,
    /// The stable, machine-readable error code.
    #[schema(example = "out_of_stock")]
    pub code: String,
    /// The errors in individual fields of the request, up to 100.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<ProblemAt>,
    /// The request id. Include it when you ask for support.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request_id: Option<String>,
}

/// An error in one field of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProblemAt {
    /// A JSON Pointer (RFC 6901) into the body.
    #[schema(example = "/lines/0/sku")]
    pub pointer: String,
    pub code: String,
    pub detail: String,
}

impl Problem {
    /// Makes a problem with this code.
    pub fn new(code: Code, detail: impl Into<String>) -> Self {
        Self {
            kind: format!("/errors/{code}"),
            title: code.title().to_owned(),
            status: code.status(),
            detail: detail.into(),
            code: code.to_string(),
            errors: Vec::new(),
            request_id: None,
        }
    }

    /// Adds the request's id.
    pub fn for_request(mut self, request_id: impl ToString) -> Self {
        self.request_id = Some(request_id.to_string());
        self
    }
}

impl From<&Rejection> for Problem {
    fn from(rejection: &Rejection) -> Self {
        let at = |error: &shop::rejection::At| ProblemAt {
            pointer: error.pointer.clone(),
            code: error.code.to_string(),
            detail: error.detail.to_string(),
        };
        let errors = rejection.errors.iter().take(100).map(at).collect();
        Self { errors, ..Self::new(rejection.code, rejection.detail.as_str()) }
    }
}

/// The explanation of an error code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ErrorPage {
    #[schema(example = "out_of_stock")]
    pub code: String,
    /// The HTTP status that is returned with this code.
    #[schema(example = 409)]
    pub status: u16,
    #[schema(example = "There is not enough stock")]
    pub title: String,
    /// How to resolve the error.
    pub advice: String,
}

#[cfg(test)]
mod tests {
    use shop::codes::Code;
    use shop::rejection::Rejection;

    use super::Problem;

    #[test]
    fn a_rejection_becomes_a_problem() {
        let rejection = Rejection::at(Code::OutOfStock, "/lines/0", "TEA-1: 2 wanted, 1 available");
        let problem = serde_json::to_value(Problem::from(&rejection).for_request("req_1")).unwrap();
        let expected = serde_json::json!({
            "type": "/errors/out_of_stock", "title": "There is not enough stock", "status": 409,
            "detail": "TEA-1: 2 wanted, 1 available", "code": "out_of_stock", "request_id": "req_1",
            "errors": [{"pointer": "/lines/0", "code": "out_of_stock", "detail": "TEA-1: 2 wanted, 1 available"}],
        });
        assert_eq!(problem, expected);
    }

    #[test]
    fn every_code_is_found_by_its_text() {
        for code in Code::ALL {
            assert_eq!(Code::find(code.as_str()), Some(*code));
        }
    }
}
