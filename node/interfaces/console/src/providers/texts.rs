//! The merchant's own words in one email, with the logo and a preview.

use axum::response::Response;
use http::StatusCode;
use http::header::{CONTENT_SECURITY_POLICY, HeaderValue};
use serde_json::json;
use shop::Code;
use shop::email::EmailText;
use shopnode_api_types::email_settings::{EMAIL_KINDS, EmailPreview, SampleEmail};
use shopnode_app::providers::email::{find_email_settings, preview_email, update_email_settings};
use shopnode_app::storefront::update_storefront;
use shopnode_gateway::{PathId, Problem};
use shopnode_pages::html;

use super::email::find_storefront;
use crate::kit::{Form, Page, Screen, done, keyed};

/// An email needs inline styles. A theme wrote it, so it may run and send nothing.
const PREVIEW_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src 'self'; form-action 'none'; \
                              base-uri 'none'; frame-ancestors 'none'; sandbox allow-same-origin";

/// Returns the language that the page edits, and all of the storefront's.
async fn languages(page: &Page) -> Result<(String, Vec<String>), Problem> {
    let mut all = find_storefront(&page.call).await?.languages;
    if all.is_empty() {
        all.push("en".to_owned());
    }
    let asked = page
        .parameter("language")
        .filter(|tag| ["en", "de"].contains(tag) || all.iter().any(|own| own == tag));
    Ok((asked.or(all.first().map(String::as_str)).unwrap_or_default().to_owned(), all))
}

/// Renders the email with `text`, or else with the stored words.
async fn preview(page: &Page, kind: &str, text: Option<EmailText>) -> Result<EmailPreview, Problem> {
    let sample = SampleEmail { kind: Some(kind.to_owned()), language: Some(languages(page).await?.0), text };
    preview_email(&page.call, sample, String::new()).await
}

fn typed(form: &Form, kind: &str, language: &str) -> EmailText {
    let [subject, heading, message] = ["subject", "heading", "message"]
        .map(|name| Some(form.text(&format!("texts/{kind}/{language}/{name}")).to_owned()));
    EmailText { subject, heading, message }
}

pub async fn show(page: Page, PathId(kind): PathId<String>) -> Result<Screen, Problem> {
    screen(&page, &kind, None).await
}

async fn screen(page: &Page, kind: &str, form: Option<&Form>) -> Result<Screen, Problem> {
    if !EMAIL_KINDS.contains(&kind) {
        return Err(Problem::new(Code::NotFound, "no such email"));
    }
    let (language, languages) = languages(page).await?;
    let shown = preview(page, kind, form.map(|form| typed(form, kind, &language))).await;
    let wrong = shown
        .as_ref()
        .err()
        .map(|problem| problem.errors().first().map_or(problem.detail(), |at| &at.detail));
    let content = json!({
        "kind": kind,
        "language": language,
        "languages": languages,
        "email": find_email_settings(&page.call).await?.value,
        "logo": find_storefront(&page.call).await?.identity.logo,
        "standard": preview(page, kind, Some(EmailText::default())).await?,
        "preview": shown.as_ref().ok(),
        "no_preview": wrong.map(keyed),
    });
    Ok(page.show("providers/email_text.html", content))
}

pub async fn save(page: Page, PathId(kind): PathId<String>, form: Form) -> Result<Response, Problem> {
    let language = languages(&page).await?.0;
    if form.action() == "open" {
        let email = preview(&page, &kind, Some(typed(&form, &kind, &language))).await?;
        let mut response = html(StatusCode::OK, email.html);
        response.headers_mut().insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(PREVIEW_POLICY));
        return Ok(response);
    }
    let saved = async {
        let logo = form.image("logo").await?;
        let patch = form.patch(&find_email_settings(&form.call).await?.value)?;
        update_email_settings(&form.call, patch, form.fingerprint).await?;
        if let Some(logo) = logo {
            form.mark_partly_saved();
            update_storefront(
                &form.step("storefront")?,
                json!({"identity": {"logo": logo}}),
                form.fingerprint,
            )
            .await?;
        }
        Ok(done(format!("{}?language={language}", form.call.path), "saved"))
    };
    Ok(form.submit(saved, screen(&page, &kind, Some(&form))).await)
}
