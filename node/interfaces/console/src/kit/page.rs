//! A request for a page, and the page that answers it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use axum::extract::FromRequestParts;
use axum::response::{IntoResponse, Response};
use http::request::Parts;
use http::{StatusCode, Uri};
use jiff::tz::TimeZone;
use minijinja::context;
use minijinja::value::{Object, Serde, Value};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shop::order::queries::{self, Filter};
use shop::settings::{Settings, settings};
use shop::staff::member;
use shop::storefront::storefront;
use shop::user::Scope;
use shop::{Actor, Code, Timestamp};
use shopnode_api_types::settings::time_zone;
use shopnode_base::language::Language;
use shopnode_gateway::{App, Call, Problem, Query, form_pairs, refuse_unknown};
use shopnode_languages::{Texts, offered};
use shopnode_operations::Operation;
use shopnode_operations::query::query_names;
use shopnode_pages::html;
use shopnode_theme::format::encoded;
use storage::View;

use super::files::Files;
use super::form::Form;
use super::texts::keyed;

/// Parameters that the frame reads, on every page.
const OF_THE_FRAME: [&str; 3] = ["done", "undo", "count"];

/// A request for a page of the console.
#[derive(Clone)]
pub struct Page {
    pub call: Call,
    pub settings: Arc<Settings>,
    pub zone: TimeZone,
    pub language: Language,
    /// The parameters that are not empty. The values of a repeated one are joined by commas.
    query: BTreeMap<String, String>,
}

impl FromRequestParts<App> for Page {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Page, Problem> {
        let call = Call::from_request_parts(parts, app).await?;
        let settings = app.read_now(|view| Ok(settings(view)?))?.value;
        let mut query = BTreeMap::<String, String>::new();
        for (name, value) in form_pairs(parts.uri.query().unwrap_or_default()) {
            let value = value.trim();
            if !value.is_empty() {
                query
                    .entry(name)
                    .and_modify(|known| known.extend([",", value]))
                    .or_insert_with(|| value.to_owned());
            }
        }
        let zone = time_zone(settings.time_zone.as_deref());
        let language = call.staff_language();
        Ok(Page { call, settings: Arc::new(settings), zone, language, query })
    }
}

impl Page {
    pub fn may(&self, scope: Scope) -> bool {
        self.call.principal.has(scope)
    }

    /// Returns the texts of the shop's first language, for defaults that shoppers will read.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn shop_texts(&self) -> Result<Arc<Texts>, Problem> {
        let read = self.call.app.read_now(|view| {
            let first = offered(&storefront(view)?.settings).first().copied();
            Ok(Texts::read(view, first.unwrap_or_default())?)
        });
        Ok(read?.value)
    }

    /// Returns a parameter of the query, unless it is empty.
    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.query.get(name).map(String::as_str)
    }

    /// Replaces a parameter, also in the page's links.
    pub fn set_parameter(&mut self, name: &str, value: String) {
        self.query.insert(name.to_owned(), value);
    }

    /// Returns the path with the query, without the frame's parameters.
    pub fn here(&self) -> String {
        let query = query_text(self.query.iter().filter(|(name, _)| !OF_THE_FRAME.contains(&name.as_str())));
        if query.is_empty() { self.call.path.clone() } else { format!("{}?{query}", self.call.path) }
    }

    /// Reads the query as the API would, without the parameters in `own`.
    ///
    /// # Errors
    /// `invalid_parameter`.
    pub fn query<T: DeserializeOwned>(&self, own: &[&str]) -> Result<T, Problem> {
        Ok(Query::of(&self.uri_without(own))?.0)
    }

    /// Refuses a parameter that the operation lacks. [`Page::query`] does so only for a type with `deny_unknown_fields`.
    ///
    /// # Errors
    /// `unknown_parameter`.
    pub fn check_query<O: Operation>(&self, _: O) -> Result<(), Problem> {
        refuse_unknown(&self.uri_without(&[]), &query_names(O::ROUTE, O::DESCRIPTION))
    }

    fn uri_without(&self, own: &[&str]) -> Uri {
        let is_asked = |name: &str| !own.contains(&name) && !OF_THE_FRAME.contains(&name);
        let query = query_text(self.query.iter().filter(|(name, _)| is_asked(name)));
        format!("/?{query}").parse().unwrap_or_default()
    }

    /// Makes the page. Its template sees the members of `content`.
    pub fn show(&self, template: &'static str, content: impl Serialize) -> Screen {
        let content = vec![Value::from(Serde(content))];
        Screen { page: self.clone(), template, content, form: None, problem: None }
    }

    /// As [`Page::show`], for a list or a search. If its query is wrong or cannot be answered now, the page has its filters
    /// and the reason, and no content.
    ///
    /// # Errors
    /// The other errors of `content`.
    pub fn list(
        &self,
        template: &'static str,
        content: Result<impl Serialize, Problem>,
    ) -> Result<Screen, Problem> {
        let shown = [
            Code::UnknownParameter,
            Code::InvalidParameter,
            Code::InvalidValue,
            Code::NotFound,
            Code::ReadModelUnavailable,
            Code::IndexNotReached,
        ];
        match content {
            Ok(content) => Ok(self.show(template, content)),
            Err(problem) if shown.contains(&problem.code()) => {
                Ok(Screen { content: Vec::new(), problem: Some(problem), ..self.show(template, ()) })
            }
            Err(problem) => Err(problem),
        }
    }
}

pub(super) fn query_text<'a>(pairs: impl Iterator<Item = (&'a String, &'a String)>) -> String {
    Vec::from_iter(pairs.map(|(name, value)| format!("{}={}", encoded(name), encoded(value)))).join("&")
}

/// A page that is not rendered yet.
pub struct Screen {
    page: Page,
    template: &'static str,
    content: Vec<Value>,
    form: Option<Form>,
    problem: Option<Problem>,
}

/// What filters and functions know about the request.
pub(super) struct Reader {
    pub page: Page,
    pub files: Arc<Files>,
    pub now: Timestamp,
    /// The form that is shown again, and why.
    pub form: Option<Form>,
    pub problem: Option<Problem>,
    /// Whether the page has the form that was refused. Otherwise the frame shows the problem.
    pub is_explained: AtomicBool,
}

impl Object for Reader {}

impl std::fmt::Debug for Reader {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Reader")
    }
}

impl Reader {
    /// Returns the query without the frame's parameters.
    pub fn asked(&self) -> BTreeMap<String, String> {
        let mut query = self.page.query.clone();
        query.retain(|name, _| !OF_THE_FRAME.contains(&name.as_str()));
        query
    }
}

impl Screen {
    /// Adds the members of `content`.
    #[must_use]
    pub fn and(mut self, content: impl Serialize) -> Screen {
        self.content.push(Value::from(Serde(content)));
        self
    }

    /// Shows a form again with what was typed, and with the reason if it was refused.
    #[must_use]
    pub fn with_form(self, form: &Form, problem: Option<Problem>) -> Screen {
        Screen { form: Some(form.clone()), problem: problem.or(self.problem), ..self }
    }

    fn render(self) -> Result<Response, Problem> {
        let Screen { page, template, content, form, problem } = self;
        let app = &page.call.app;
        let files = Files::get();
        let member = match page.call.principal.actor() {
            Actor::Staff(id) => app.read_now(|view| Ok(member(view, id)?))?.value,
            _ => None,
        };
        let name = member.map(|member| {
            let personal = member.personal.reveal();
            personal.name.clone().unwrap_or_else(|| personal.email.clone())
        });
        let has_no_order =
            |view: &View<'_>| Ok(queries::list(view, Filter::default(), None, 1)?.items.is_empty());
        let is_setting_up = page.parameter("done").is_some() && app.read_now(has_no_order)?.value;
        let status = problem.as_ref().map_or(StatusCode::OK, Problem::status);
        let wrong = problem.as_ref().filter(|_| form.is_none()).map(|problem| keyed(problem.detail()));
        let reader = Reader {
            page: page.clone(),
            files: files.clone(),
            now: app.clock.now(),
            form,
            problem,
            is_explained: AtomicBool::new(false),
        };
        let frame = context! {
                   lang => page.language.tag(),
                   path => page.call.path.as_str(),
                   asked => Value::from(Serde(reader.asked())),
                   frame => context! {
                       shop => page.settings.store_name.as_str(),
                       currency => page.settings.currency.as_str(),
                       zone => page.zone.iana_name().unwrap_or("UTC"),
                       weight_unit => Value::from(Serde(page.settings.weight_unit.unwrap_or_default())),
                       has_balances => page.call.app.health.active_version() >= shop::version::BALANCE_SINCE,
                       member => name,
        help => super::directory::help(&page.call.path),
                       sends_email => app.sends_email(),
                       has_carrier => app.connected().iter().any(|it| it.is_offered && it.shipping.is_some()),
                       is_rehearsal => app.backups.settings.is_rehearsal,
                       version => files.version.as_str(),
                       is_setting_up => is_setting_up,
                       done => page.parameter("done"),
                       undo => page.parameter("undo"),
                       count => page.parameter("count").and_then(|count| count.parse::<u64>().ok()),
                       wrong => Value::from(Serde(wrong)),
                   },
                   _reader => Value::from_object(reader),
               };
        let values = content.into_iter().fold(frame, |values, more| context! { ..values, ..more });
        let text = files.templates.get_template(template).and_then(|template| template.render(values));
        let text = text.map_err(|error| {
            tracing::error!(template, error = format!("{error:#}"), "a page cannot be rendered");
            Problem::new(Code::Internal, "the page cannot be rendered")
        })?;
        Ok(html(status, text))
    }
}

impl IntoResponse for Screen {
    fn into_response(self) -> Response {
        self.render().into_response()
    }
}
