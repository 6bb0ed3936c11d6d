//! The list of discounts, and the form of one. Each preview of the form tries the draft on past orders.

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::pricing::promotion::uses::{self, Uses};
use shop::pricing::promotion::{Promotion, PromotionKind, Promotions};
use shop::user::Scope;
use shop::{Code, detail};
use shopnode_api_types::pricing::{
    CodesInput, KIND_FIELDS, PromotionView, PromotionsQuery, SimulationInput, fields_of, put_promotion,
};
use shopnode_api_types::{Checks, IfMatch, Limit, from_value};
use shopnode_app::pricing::promotions::{
    delete_promotion, find_promotion, generate_codes, list_promotions, save_promotion,
};
use shopnode_app::pricing::simulations::run_simulation;
use shopnode_gateway::{PathId, Problem, expected_revision};
use shopnode_theme::format::encoded;
use storage::Read;

use super::{choices, sales};
use crate::history;
use crate::kit::{Form, Page, Screen, done, keyed};

const ROWS: u16 = 50;
/// The most discounts with the same title.
const MAX_NAMESAKES: u32 = 1_000;
/// Leaves room in a name for a number.
const NAME_CHARS: usize = 80;
const DAY_MILLIS: u64 = 24 * 3_600 * 1_000;

pub fn path(name: &Slug) -> String {
    format!("/console/discounts/{}", encoded(name.as_str()))
}

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let found = async {
        let query = PromotionsQuery { limit: Limit::new(ROWS), ..page.query(&[])? };
        let now = page.call.app.clock.now();
        let sales = sales::matching(&page, &query, now).await?;
        let list = list_promotions(&page.call, query).await?.value;
        Ok::<_, Problem>(json!({"list": list, "sales": sales}))
    };
    page.list("discounts/list.html", found.await)
}

pub async fn blank(page: Page) -> Result<Screen, Problem> {
    screen(&page, None, None).await
}

pub async fn show(page: Page, PathId(name): PathId<Slug>) -> Result<Screen, Problem> {
    screen(&page, Some(&name), None).await
}

async fn screen(page: &Page, name: Option<&Slug>, form: Option<&Form>) -> Result<Screen, Problem> {
    let mut discount = None::<PromotionView>;
    let mut entries = Value::Null;
    if let Some(name) = name {
        discount = Some(find_promotion(&page.call, name).await?.value);
        entries = history::recent(page, &format!("promotions/{name}")).await?;
    }
    let stored = discount.as_ref().map(|discount| &discount.promotion);
    let draft = form.map_or_else(|| stored.cloned(), |form| read(page, form, stored).ok());
    let may_try = page.may(Scope::OrdersRead) && page.call.principal.is_staff();
    let trial = match form.filter(|form| may_try && form.action() == "preview").zip(draft.clone()) {
        Some((form, draft)) => try_out(page, form, draft).await,
        None => Value::Null,
    };
    let choices = choices::all(page, &json!(stored), form).await?;
    let content =
        json!({"discount": discount, "draft": draft, "trial": trial, "may_try": may_try, "entries": entries});
    Ok(page.show("discounts/discount.html", content).and(choices))
}

async fn try_out(page: &Page, form: &Form, draft: Promotion) -> Value {
    let days = form.parse::<u16>("_days").unwrap_or(30);
    let from = Some(page.call.app.clock.now().minus_millis(u64::from(days) * DAY_MILLIS));
    let input = SimulationInput { from, promotions: vec![draft], ..SimulationInput::default() };
    match run_simulation(&page.call, input).await {
        Ok(seen) => json!(seen.value),
        Err(problem) => json!({"problem": keyed(problem.detail())}),
    }
}

/// Returns the promotion that a form describes. The fields of other kinds and methods are hidden, and do not count.
fn read(page: &Page, form: &Form, stored: Option<&Promotion>) -> Result<Promotion, Problem> {
    let Value::Object(mut fields) = stored.map_or_else(|| form.json(), |stored| form.changed(stored))? else {
        return Err(Problem::new(Code::MalformedBody, "the form is damaged: load its page again"));
    };
    let kind: PromotionKind = from_value(fields.get("kind").cloned().unwrap_or_default())?;
    let (needed, optional) = fields_of(kind);
    let method = form.text("_method");
    fields.retain(|name, _| match name.as_str() {
        "code" => method == "code",
        name => !KIND_FIELDS.contains(&name) || needed.contains(&name) || optional.contains(&name),
    });
    let mut checks = Checks::new();
    let label = if method == "code" { "code" } else { "title" };
    for name in needed.iter().copied().chain((method == "code" || stored.is_none()).then_some(label)) {
        if fields.get(name).is_none_or(|value| value.as_array().is_some_and(Vec::is_empty)) {
            let field = match name {
                "amounts" => format!("/amounts/@{}", page.settings.currency),
                "tiers" => "/tiers/+0/from".to_owned(),
                _ => format!("/{name}"),
            };
            checks.fail(field, detail!("fill in this field"));
        }
    }
    checks.finish()?;
    let text: String =
        fields.get(label).and_then(Value::as_str).unwrap_or_default().chars().take(NAME_CHARS).collect();
    fields
        .entry("name")
        .or_insert_with(|| Slug::derive(&text).map_or_else(|| json!("discount"), |name| json!(name)));
    fields.insert("single_use_codes".to_owned(), (method == "single_use").into());
    let promotion: Promotion = from_value(fields.into())?;
    if promotion.from.zip(promotion.until).is_some_and(|(from, until)| until <= from) {
        return Err(Problem::at(
            Code::InvalidValue,
            "/until",
            detail!("the end must be later than the start"),
        ));
    }
    Ok(put_promotion(promotion)?.promotion)
}

/// Finds a name that no discount has, or has been used under. Returns whether this very discount has it, because its form was
/// sent before.
async fn with_free_name(form: &Form, mut promotion: Promotion) -> Result<(Promotion, bool), Problem> {
    let first = promotion.name.clone();
    let named = form.call.read(move |view| {
        for number in 2..MAX_NAMESAKES {
            match view.get::<Promotions>(&promotion.name)? {
                Some(other) if other == promotion => return Ok((promotion, true)),
                None if uses::of(view, &promotion.name)? == Uses::default() => return Ok((promotion, false)),
                _ => {
                    promotion.name =
                        Slug::derive(&format!("{first} {number}")).unwrap_or_else(|| first.clone())
                }
            }
        }
        Err(Problem::at(Code::LimitReached, "/title", "too many discounts have this title: choose another"))
    });
    Ok(named.await?.value)
}

/// Returns the index of the change in the log.
async fn store(form: &Form, promotion: Promotion, expected: IfMatch) -> Result<u64, Problem> {
    match save_promotion(&form.call, promotion, expected, form.fingerprint).await {
        Err(problem) if problem.code() == Code::AlreadyExists => {
            Err(Problem::at(Code::AlreadyExists, "/code", detail!("another discount has this code")))
        }
        other => other.map(|saved| saved.index),
    }
}

pub async fn create(page: Page, form: Form) -> Response {
    let created = async {
        let promotion = read(&page, &form, None)?;
        let mut codes = None;
        if promotion.single_use_codes {
            let prefix = Some(form.text("_prefix").to_owned());
            let input = CodesInput { count: form.parse("_count").unwrap_or(0), prefix };
            let at_fields =
                |refused| Problem::from(refused).renamed("/count", "/_count").renamed("/prefix", "/_prefix");
            input.start().map_err(at_fields)?;
            codes = Some(input);
        }
        let (promotion, exists) = with_free_name(&form, promotion).await?;
        let name = promotion.name.clone();
        if !exists {
            store(&form, promotion, IfMatch::OneOf(vec![0])).await?;
        }
        if let Some(input) = codes {
            form.mark_partly_saved();
            generate_codes(&form.step("codes")?, name.clone(), &input, form.fingerprint).await?;
        }
        Ok(done(path(&name), "created"))
    };
    form.submit(created, screen(&page, None, Some(&form))).await
}

pub async fn save(page: Page, PathId(name): PathId<Slug>, form: Form) -> Response {
    let saved = async {
        let stored = find_promotion(&form.call, &name).await?.value.promotion;
        let promotion = read(&page, &form, Some(&stored))?;
        let expected = expected_revision(&form.call.headers)?;
        let index = store(&form, promotion, expected).await?;
        Ok(done(format!("{}?undo={index}", path(&name)), "saved"))
    };
    form.submit(saved, screen(&page, Some(&name), Some(&form))).await
}

pub async fn delete(page: Page, PathId(name): PathId<Slug>, form: Form) -> Response {
    let deleted = async {
        delete_promotion(&form.call, name.clone()).await?;
        Ok(done("/console/discounts", "deleted"))
    };
    form.submit(deleted, show(page, PathId(name.clone()))).await
}
