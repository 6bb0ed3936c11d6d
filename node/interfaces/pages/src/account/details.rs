//! The customer's name and phone number.

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use serde_json::json;
use shopnode_app::customer::account::update_details;
use shopnode_gateway::get;

use super::{Call, Form, Policy, Problem, Routes, current_session, load_customer, page, see_other};
use crate::response::refused_page;

pub fn routes(routes: Routes) -> Routes {
    routes.page("/account/details", &[], get(show).post(save), Policy::customer().form())
}

/// The content of `account/details.html`. The form has the fields `name` and `phone`.
#[derive(Serialize)]
struct Details {
    form: Form,
}

async fn show(call: Call) -> Result<Response, Problem> {
    let (id, _) = current_session(&call)?;
    let (_, personal) = load_customer(&call, id).await?;
    let values = [("name", personal.name.unwrap_or_default()), ("phone", personal.phone.unwrap_or_default())];
    page(&call, StatusCode::OK, "account/details.html", &Details { form: Form::of(values) })
}

async fn save(call: Call, form: Form) -> Result<Response, Problem> {
    let patch = json!({"name": form.optional("name"), "phone": form.optional("phone")});
    match update_details(&call, patch, form.fingerprint()).await {
        Ok(_) => Ok(see_other("/account")),
        Err(problem) => {
            let content = Details { form: form.refused(&problem) };
            refused_page(&call, &problem, "account/details.html", &content)
        }
    }
}
