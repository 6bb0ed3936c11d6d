//! The console's background work: recent jobs, and the dead letters, which are the mails and text messages that were given
//! up.

use axum::response::Response;
use axum::routing::{get, post};
use http::Uri;
use serde_json::json;
use shop::user::Scope;
use shop::{Code, Command, email, sms};
use shopnode_api_types::Page;
use shopnode_api_types::email::NotificationView;
use shopnode_api_types::job::JobView;
use shopnode_api_types::sms::SmsView;
use shopnode_app::jobs::may_see_job;
use shopnode_gateway::{Call, Policy, Problem, Routes};

use super::frame::framed;
use crate::{Form, see_other};

const NEWEST: usize = 50;

pub fn routes(routes: Routes) -> Routes {
    routes.page("/console/jobs", &["retried"], get(show), Policy::only(Scope::OrdersRead)).page(
        "/console/jobs/retry",
        &[],
        post(retry),
        Policy::only(Scope::OrdersWrite).form(),
    )
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    // The same scopes as in the API.
    let [sees_jobs, may_retry] =
        [Scope::CatalogRead, Scope::OrdersWrite].map(|scope| call.principal.has(scope));
    let principal = call.principal;
    let seen = call.read(move |view| {
        let mut jobs = sees_jobs.then(|| shop::job::jobs(view, None, NEWEST)).transpose()?;
        if let Some(jobs) = &mut jobs {
            jobs.items.retain(|(_, job)| may_see_job(&principal, job));
        }
        let mails = email::queries::list(view, Some(email::Status::Failed), None, NEWEST)?;
        let texts = sms::queries::list(view, Some(sms::Status::Failed), None, NEWEST)?;
        Ok(json!({
            "jobs": jobs.map(|jobs| Page::of(jobs, |(id, job)| JobView::of(id, job))),
            "notification": Page::of(mails, |(seq, mail)| NotificationView::from((seq, &mail))),
            "sms": Page::of(texts, |(seq, text)| SmsView::from((seq, &text))),
            "may_retry": may_retry,
        }))
    });
    framed(&call, &uri, "console/jobs.html", Ok(seen.await?.value))
}

async fn retry(call: Call, form: Form) -> Result<Response, Problem> {
    let command: Command = match form.has("sms") {
        true => sms::RetryMessage { seq: form.parse("sms")? }.into(),
        false => email::RetryNotification { seq: form.parse("notification")? }.into(),
    };
    match call.execute(command, form.fingerprint()).await {
        // A conflict means that a colleague or a second click was first.
        Err(problem) if problem.code() != Code::Conflict => Err(problem),
        _ => Ok(see_other("/console/jobs?retried=1")),
    }
}
