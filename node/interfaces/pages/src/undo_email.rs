//! The page behind the link that undoes a change of an email address. It asks first, because mail scanners open links.

use axum::extract::Extension;
use axum::response::Response;
use http::{StatusCode, Uri};
use serde::Serialize;
use shopnode_app::customer::email::undo_email_change;
use shopnode_gateway::{Call, ClientAddress, Policy, Problem, Routes, get};

use super::form::{Form, parameter};
use crate::response::{page, refused_page};

pub fn routes(routes: Routes) -> Routes {
    // Mail programs may add parameters to links.
    let policy = Policy::open().form().takes_any_query();
    routes.page("/login/undo", &[], get(show).post(undo), policy)
}

/// The content of `undo_email.html`. The form has the field `token`.
#[derive(Default, Serialize)]
struct UndoEmail {
    form: Form,
    is_done: bool,
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    let form = Form::of([("token", parameter(&uri, "token").unwrap_or_default())]);
    page(&call, StatusCode::OK, "undo_email.html", &UndoEmail { form, is_done: false })
}

async fn undo(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    if let Err(problem) = undo_email_change(&call, address, form.text("token"), form.fingerprint()).await {
        let content = UndoEmail { form: form.refused(&problem), is_done: false };
        return refused_page(&call, &problem, "undo_email.html", &content);
    }
    page(&call, StatusCode::OK, "undo_email.html", &UndoEmail { form: Form::default(), is_done: true })
}
