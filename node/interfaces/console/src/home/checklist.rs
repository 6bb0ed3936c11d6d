//! The checklist of a new shop, and its two answers: the country, and a step to skip.

use axum::response::Response;
use serde_json::{Value, json};
use shop::order::queries::{Filter, list};
use shop::settings::SetupStep;
use shop::storefront::{Access, storefront};
use shop::user::Scope;
use shopnode_api_types::setup::{SetupStatus, SetupStepView};
use shopnode_app::settings::update_settings;
use shopnode_app::setup::{self, Sample, check_setup};
use shopnode_gateway::Problem;
use shopnode_pages::see_other;

use crate::kit::{Form, Page, done, keyed};
use crate::settings::prices::after_change;

/// A shop with this many orders is set up as its owner wants it.
const ESTABLISHED_ORDERS: usize = 10;

/// Returns the steps that the member can see. It is empty once the shop is set up.
pub async fn steps(page: &Page) -> Result<Vec<Value>, Problem> {
    let orders =
        page.call.app.read_local(|view| Ok(list(view, Filter::default(), None, ESTABLISHED_ORDERS)?));
    if orders.await?.value.items.len() >= ESTABLISHED_ORDERS {
        return Ok(Vec::new());
    }
    let mut steps = check_setup(&page.call.local()).await?.value.steps;
    steps.retain(|step| match step.step {
        SetupStep::Product | SetupStep::LegalPages => page.may(Scope::CatalogWrite),
        SetupStep::Backups => page.may(Scope::ClusterRead),
        SetupStep::Order => page.may(Scope::OrdersView),
        _ => true,
    });
    if steps.iter().all(|step| step.status != SetupStatus::Incomplete) {
        return Ok(Vec::new());
    }
    let shown = |SetupStepView { step, status, path, missing }| {
        let missing = Vec::from_iter(missing.iter().map(|gap| json!([keyed(&gap.detail), gap.path])));
        json!({"name": step, "status": status, "path": path, "missing": missing})
    };
    Ok(steps.into_iter().map(shown).collect())
}

/// Leads to the first step that is incomplete, or to the whole list if that step is not done in a form.
pub async fn next(page: Page) -> Result<Response, Problem> {
    let steps = steps(&page).await?;
    let first = steps.iter().find(|step| step["status"] == json!(SetupStatus::Incomplete));
    let has_form = |step: &&Value| !["country", "backups", "order"].iter().any(|name| step["name"] == *name);
    Ok(see_other(first.filter(has_form).and_then(|step| step["path"].as_str()).unwrap_or("/console")))
}

/// Returns something that can be ordered in the storefront now.
pub async fn sample(page: &Page) -> Result<Option<Sample>, Problem> {
    let currency = page.settings.currency;
    let is_built_in = page.call.app.storefront.is_none();
    let read = page.call.app.read_local(move |view| {
        let is_on = is_built_in && storefront(view)?.settings.access != Access::Off;
        Ok(if is_on { setup::sample(view, currency)? } else { None })
    });
    Ok(read.await?.value)
}

pub async fn answer(page: Page, form: Form) -> Response {
    let saved = async {
        let patch = if form.text("_form") == "country" {
            json!({"country": form.text("country")})
        } else {
            let mut skipped =
                Vec::from_iter(page.settings.skipped_setup_steps.iter().map(|step| json!(step)));
            skipped.retain(|step| *step != form.text("step"));
            skipped.extend((form.action() == "skip").then(|| json!(form.text("step"))));
            json!({"skipped_setup_steps": skipped})
        };
        let (_, settings) = update_settings(&form.call, patch, form.fingerprint).await?;
        Ok(done(after_change(&page, settings.currency).await.unwrap_or("/console"), "saved"))
    };
    form.submit(saved, super::show(page.clone())).await
}
