//! Redirects, edited in their list.

use axum::response::Response;
use serde_json::json;
use shop::storefront::redirect;
use shop::user::Scope;
use shop::{Code, detail};
use shopnode_api_types::storefront::{RedirectsPatch, RedirectsQuery, read_redirect};
use shopnode_api_types::{Limit, member};
use shopnode_app::storefront::{list_redirects, update_redirects};
use shopnode_gateway::Problem;
use shopnode_theme::format::encoded;

use crate::kit::{Form, Page, Screen, done};

const ROWS: u16 = 50;

pub async fn list(page: Page) -> Result<Screen, Problem> {
    page.call.require(Scope::CatalogRead)?;
    let found = async {
        let query = RedirectsQuery { limit: Limit::new(ROWS), ..page.query(&[])? };
        let list = list_redirects(&page.call, query).await?.value;
        Ok::<_, Problem>(json!({"list": list}))
    };
    page.list("content/redirects.html", found.await)
}

pub async fn add(page: Page, form: Form) -> Response {
    let added = async {
        let from = form.text("from");
        let to = form.text("to");
        let (key, target) = read_redirect(from, to)?;
        let stored = form.call.read_records(|view| Ok(redirect(view, &key)?)).await?.value;
        if stored.is_some_and(|stored| stored != target) {
            return Err(Problem::at(
                Code::AlreadyExists,
                "/from",
                detail!("this path has a redirect: change it in the list"),
            ));
        }
        let patch = RedirectsPatch([(from.to_owned(), Some(to.to_owned()))].into());
        let updated = update_redirects(&form.call, patch, form.fingerprint).await;
        let index = updated.map_err(|problem| problem.renamed(&member("", from), "/to"))?.0.index;
        Ok(done(format!("/console/redirects?undo={index}"), "saved"))
    };
    form.submit(added, list(page)).await
}

/// A target's field is named after its old path, and the box that deletes it has `_` before that name.
pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let mut patch = RedirectsPatch::default();
        let mut renamed = Vec::new();
        for change in form.changes()? {
            let name = change.name.trim_prefix('_');
            let path = name.replace("~1", "/").replace("~0", "~");
            if !form.text(&format!("_{name}")).is_empty() {
                patch.0.insert(path, None);
                continue;
            }
            let empty = || Problem::at(Code::InvalidValue, format!("/{name}"), detail!("fill in this field"));
            let to = change.after.as_str().ok_or_else(empty)?;
            // Redirects have no revision.
            let stored = form.call.app.read_now(|view| Ok(redirect(view, &path)?))?.value;
            if stored.is_some_and(|stored| change.before != stored.url && change.after != stored.url) {
                return Err(Problem::new(Code::PreconditionFailed, "the redirect has changed"));
            }
            // The listed path is decoded, and the patch decodes it again.
            let from = path.replace('%', "%25").replace('?', "%3F").replace('#', "%23");
            renamed.push((member("", &from), format!("/{name}")));
            patch.0.insert(from, Some(to.to_owned()));
        }
        let at_fields = |problem| {
            renamed.iter().fold(problem, |problem: Problem, (at, field)| problem.renamed(at, field))
        };
        let index = update_redirects(&form.call, patch, form.fingerprint).await.map_err(at_fields)?.0.index;
        let kept = |name| format!("{name}={}", encoded(page.parameter(name).unwrap_or_default()));
        Ok(done(format!("/console/redirects?{}&{}&undo={index}", kept("q"), kept("cursor")), "saved"))
    };
    form.submit(saved, list(page.clone())).await
}
