//! What the pages of the console share: the list of sections, and forms that search.

use std::collections::BTreeMap;

use axum::response::Response;
use http::{StatusCode, Uri};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shop::Code;
use shop::user::Scope;
use shopnode_gateway::{Call, Problem, Query, form_pairs};

use crate::page;

/// The path, the name of the title in `[console]`, and who sees it.
const SECTIONS: [(&str, &str, Scope); 6] = [
    (super::HOME, "cluster", Scope::ClusterRead),
    ("/console/charts", "charts", Scope::ClusterRead),
    ("/console/orders", "orders", Scope::OrdersRead),
    ("/console/logs", "logs", Scope::LogsRead),
    ("/console/traces", "traces", Scope::LogsRead),
    ("/console/jobs", "jobs", Scope::OrdersRead),
];

/// Returns the sections that the caller may open.
pub fn sections(call: &Call) -> Vec<(&'static str, &'static str)> {
    SECTIONS
        .into_iter()
        .filter(|(.., scope)| call.principal.has(*scope))
        .map(|(path, name, _)| (path, name))
        .collect()
}

/// The content of `console/frame.html`.
#[derive(Serialize)]
struct Frame<'a, T> {
    sections: Vec<(&'static str, &'static str)>,
    path: &'a str,
    /// What the reader typed, and the same as a query without its cursor.
    asked: BTreeMap<String, String>,
    query: String,
    /// What is wrong with it.
    wrong: Option<String>,
    page: Option<T>,
}

/// Answers with a page of the console. If a parameter is wrong, the page has its form and says why.
pub fn framed(
    call: &Call,
    uri: &Uri,
    template: &str,
    content: Result<impl Serialize, Problem>,
) -> Result<Response, Problem> {
    let (status, wrong, content) = match content {
        Ok(content) => (StatusCode::OK, None, Some(content)),
        Err(problem) if matches!(problem.code(), Code::InvalidParameter | Code::NotFound) => {
            (problem.status(), Some(problem.body("", "").detail), None)
        }
        Err(problem) => return Err(problem),
    };
    let query = Vec::from_iter(filled(uri).filter(|pair| !pair.starts_with("cursor="))).join("&");
    let asked = form_pairs(&query).into_iter().collect();
    page(
        call,
        status,
        template,
        &Frame { sections: sections(call), path: &call.path, asked, query, wrong, page: content },
    )
}

/// Reads the fields of a form that are not empty.
pub fn asked<T: DeserializeOwned>(uri: &Uri) -> Result<T, Problem> {
    let filled = format!("/?{}", Vec::from_iter(filled(uri)).join("&"));
    Ok(Query::of(&filled.parse().unwrap_or_default())?.0)
}

fn filled(uri: &Uri) -> impl Iterator<Item = &str> {
    uri.query()
        .unwrap_or_default()
        .split('&')
        .filter(|pair| pair.split_once('=').is_some_and(|(_, value)| !value.is_empty()))
}
