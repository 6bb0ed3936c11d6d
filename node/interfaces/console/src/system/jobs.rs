//! Background work: recent jobs, and the emails and SMS messages that could not be delivered.

use axum::response::Response;
use serde_json::json;
use shop::user::Scope;
use shop::{Code, Command, email, sms};
use shopnode_api_types::Page as List;
use shopnode_api_types::email::NotificationView;
use shopnode_api_types::job::JobView;
use shopnode_api_types::sms::SmsView;
use shopnode_app::jobs::may_see_job;
use shopnode_gateway::Problem;

use crate::kit::{Form, Page, Screen, done};

const NEWEST: usize = 50;

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let sees_jobs = page.may(Scope::CatalogRead);
    let principal = page.call.principal;
    let seen = page.call.read(move |view| {
        let mut jobs = sees_jobs.then(|| shop::job::jobs(view, None, NEWEST)).transpose()?;
        if let Some(jobs) = &mut jobs {
            jobs.items.retain(|(_, job)| may_see_job(&principal, job));
        }
        let mails = email::queries::list(view, Some(email::Status::Failed), None, NEWEST)?;
        let texts = sms::queries::list(view, Some(sms::Status::Failed), None, NEWEST)?;
        Ok(json!({
            "jobs": jobs.map(|jobs| List::of(jobs, |(id, job)| JobView::of(id, job))),
            "failed": {
                "notification": List::of(mails, |(seq, mail)| NotificationView::from((seq, &mail))),
                "sms": List::of(texts, |(seq, text)| SmsView::from((seq, &text))),
            },
        }))
    });
    Ok(page.show("system/jobs.html", seen.await?.value))
}

pub async fn retry(page: Page, form: Form) -> Response {
    let retried = async {
        let command: Command = match form.text("sms").is_empty() {
            true => email::RetryNotification { seq: form.parse("notification")? }.into(),
            false => sms::RetryMessage { seq: form.parse("sms")? }.into(),
        };
        match form.call.execute(command, form.fingerprint).await {
            // A conflict means that a colleague was first.
            Err(problem) if problem.code() != Code::Conflict => Err(problem),
            _ => Ok(done(&form.call.path, "retried")),
        }
    };
    form.submit(retried, show(page)).await
}
