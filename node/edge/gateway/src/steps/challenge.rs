//! Responds to the HTTP-01 challenge of a certificate authority (RFC 8555, section 8.3). It comes without credentials, to any
//! node and any port: a load balancer may lead port 80 to the port for https.

use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use http::header::CONTENT_TYPE;
use shop::Code;
use shop::certificate::queries;

use crate::handler::problem::Problem;
use crate::state::app::App;

const PATH: &str = "/.well-known/acme-challenge/";

/// Returns the response to a challenge, or `None` if the request is none, or this node has its certificate from elsewhere.
pub fn answer(app: &App, request: &Request) -> Option<Response> {
    let token = request.uri().path().strip_prefix(PATH).filter(|_| app.http.tls.acme.enabled)?;
    let found = app.read_now(|view| Ok(queries::answer_to_token(view, token)?));
    Some(match found.map(|read| read.value) {
        Ok(Some(key_authorization)) => {
            ([(CONTENT_TYPE, "application/octet-stream")], key_authorization).into_response()
        }
        Ok(None) => Problem::new(Code::NotFound, "no such challenge is pending").into_response(),
        Err(problem) => problem.into_response(),
    })
}
