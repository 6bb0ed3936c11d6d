//! The application for a business account, and its status.

use axum::response::Response;
use http::Uri;
use serde::Serialize;
use shop::storefront::storefront;
use shop::user::application::{ApplicationStatus, Applications};
use shop::{Code, Private};
use shopnode_api_types::user::ApplicationInput;
use shopnode_app::customer::applications::submit;
use shopnode_gateway::get;
use storage::Read;

use super::{Call, Form, Policy, Problem, Routes, current_session, load_customer, see_other};
use crate::language::entry_page;
use crate::response::refused_page;

pub const PATH: &str = "/account/business";
const TEMPLATE: &str = "account/business.html";

pub fn routes(routes: Routes) -> Routes {
    routes.page(PATH, &[], get(show).post(apply), Policy::customer().takes_any_query().form())
}

#[derive(Serialize)]
pub struct Business {
    form: Form,
    can_apply: bool,
    status: Option<ApplicationStatus>,
    company: Option<String>,
    reason: Option<Private<String>>,
    sends_email: bool,
}

impl Business {
    /// Returns `None` if the customer can neither apply nor has an application to see.
    pub async fn read(call: &Call) -> Result<Option<Self>, Problem> {
        let (id, _) = current_session(call)?;
        let (_, personal) = load_customer(call, id).await?;
        let found =
            call.app.read_now(|view| Ok((storefront(view)?.settings.forms, view.get::<Applications>(&id)?)));
        let (forms, application) = found?.value;
        let is_free = application.as_ref().is_none_or(|earlier| earlier.allows_another(&personal));
        // An approval is no longer true once staff have taken the customer out of their group.
        let status = application
            .as_ref()
            .map(|found| found.status())
            .filter(|status| *status != ApplicationStatus::Approved || !is_free);
        let values = match application.as_ref().map(|found| found.business.reveal().clone()) {
            Some(stated) => [Some(stated.company), stated.vat_id, stated.phone, stated.message],
            None => [personal.details.company, personal.details.vat_id, personal.phone, None],
        };
        let names = ["company", "vat_id", "phone", "message"];
        Ok((forms.business_account || status.is_some()).then(|| Self {
            form: Form::of(names.into_iter().zip(values.map(Option::unwrap_or_default))),
            can_apply: forms.business_account && is_free,
            status,
            company: application.as_ref().map(|found| found.business.reveal().company.clone()),
            reason: application.and_then(|found| found.decision?.reason),
            sends_email: call.app.customers_sign_in(),
        }))
    }

    async fn require(call: &Call) -> Result<Self, Problem> {
        Self::read(call)
            .await?
            .ok_or_else(|| Problem::new(Code::NotFound, "the shop accepts no applications"))
    }
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    entry_page(&call, &uri, TEMPLATE, &Business::require(&call).await?)
}

async fn apply(call: Call, form: Form) -> Result<Response, Problem> {
    let field = |name| form.optional(name).map(|text| Private(text.to_owned()));
    let input = ApplicationInput {
        company: field("company").unwrap_or_default(),
        vat_id: field("vat_id"),
        phone: field("phone"),
        message: field("message"),
        language: form.optional("language").map(str::to_owned),
    };
    match submit(&call, &input, form.fingerprint()).await {
        Ok(_) => Ok(see_other(PATH)),
        Err(problem) => {
            let content = Business { form: form.refused(&problem), ..Business::require(&call).await? };
            refused_page(&call, &problem, TEMPLATE, &content)
        }
    }
}
