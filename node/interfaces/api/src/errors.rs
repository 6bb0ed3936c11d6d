//! Pages that explain error codes. The `type` of a problem links to them.

use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shopnode_api_types::ErrorPage;
use shopnode_gateway::{Call, Problem, json};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ExplainError, get);
}

async fn get(_: Call, text: String) -> Result<Response, Problem> {
    let Some(code) = Code::find(&text) else {
        return Err(Problem::new(Code::NotFound, "unknown error code"));
    };
    let page = ErrorPage {
        code: code.as_str().to_owned(),
        status: code.status(),
        title: code.title().to_owned(),
        advice: code.advice().to_owned(),
    };
    json(StatusCode::OK, &page, None)
}
