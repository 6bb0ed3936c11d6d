//! Shows the received mail.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::mailbox::Mailbox;
use super::pages;

pub(super) async fn serve(listener: TcpListener, mailbox: Arc<Mailbox>, stop: CancellationToken) {
    let router = Router::new()
        .route("/", get(inbox))
        .route("/mail", get(list))
        .route("/mail/{number}", get(one))
        .route("/mail/{number}/view", get(view))
        .route("/mail/{number}/html", get(html))
        .route("/mail/{number}/text", get(text))
        .route("/mail/{number}/parts/{position}", get(attachment))
        .with_state(mailbox);
    let serving = axum::serve(listener, router);
    tokio::select! {
        () = stop.cancelled() => {}
        ended = serving => {
            if let Err(error) = ended {
                tracing::warn!(%error, "the mail catcher's web server stopped");
            }
        }
    }
}

async fn list(State(mailbox): State<Arc<Mailbox>>) -> Json<Value> {
    let mails = mailbox.list();
    let shown: Vec<&super::mailbox::Mail> = mails.iter().map(Arc::as_ref).collect();
    Json(json!({"data": shown}))
}

async fn one(State(mailbox): State<Arc<Mailbox>>, Path(number): Path<u64>) -> Response {
    match mailbox.get(number) {
        // Served as plain text, without content sniffing: the mail may hold HTML.
        Some(mail) => (
            [
                (header::CONTENT_TYPE, "text/plain; charset=utf-8"),
                (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            ],
            mail.raw.clone(),
        )
            .into_response(),
        None => (StatusCode::NOT_FOUND, "Email not found.\n").into_response(),
    }
}

async fn inbox(State(mailbox): State<Arc<Mailbox>>) -> Response {
    page(pages::PAGE_POLICY, Some(pages::inbox(&mailbox.list())))
}

async fn view(State(mailbox): State<Arc<Mailbox>>, Path(number): Path<u64>) -> Response {
    page(pages::PAGE_POLICY, mailbox.get(number).map(|mail| pages::view(&mail)))
}

async fn html(State(mailbox): State<Arc<Mailbox>>, Path(number): Path<u64>) -> Response {
    page(pages::BODY_POLICY, mailbox.get(number).map(|mail| pages::html(&mail)))
}

async fn text(State(mailbox): State<Arc<Mailbox>>, Path(number): Path<u64>) -> Response {
    page(pages::BODY_POLICY, mailbox.get(number).map(|mail| pages::text(&mail)))
}

async fn attachment(
    State(mailbox): State<Arc<Mailbox>>,
    Path((number, position)): Path<(u64, usize)>,
) -> Response {
    let part = mailbox.get(number).and_then(|mail| super::mime::parts(&mail.raw).into_iter().nth(position));
    let Some((name, body)) = part.and_then(|part| Some((part.file_name?, part.body))) else {
        return (StatusCode::NOT_FOUND, "Attachment not found.\n").into_response();
    };
    // Always a download, because the sender chooses what it holds.
    let name = name.replace(|c: char| !c.is_ascii_alphanumeric() && !"-_.".contains(c), "_");
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
        (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{name}\"")),
    ];
    (headers, body).into_response()
}

fn page(policy: &'static str, html: Option<String>) -> Response {
    match html {
        Some(html) => ([(header::CONTENT_SECURITY_POLICY, policy)], Html(html)).into_response(),
        None => (StatusCode::NOT_FOUND, "Email not found.\n").into_response(),
    }
}
