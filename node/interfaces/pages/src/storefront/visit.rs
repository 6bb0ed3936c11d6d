//! A request for a page of the storefront: whether the visitor may see it, and how a page becomes a response.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderValue, SET_COOKIE, VARY};
use http::request::Parts;
use http::{HeaderMap, StatusCode, Uri};
use serde::Serialize;
use shop::catalog::Slug;
use shop::design::{Design, design_state, live_design};
use shop::ids::OrderId;
use shop::pricing::{Member, Rules};
use shop::settings::{Hidden, Settings, settings};
use shop::storefront::{Access, Services, Storefront, storefront, themes};
use shop::{Code, Timestamp};
use shopnode_api_types::catalog::Prices;
use shopnode_app::pricing::members::prices;
use shopnode_auth::Principal;
use shopnode_cluster::replica::changes::{ARTICLES, CATEGORIES, PRODUCTS, STOCK, STOREFRONT};
use shopnode_gateway::cache::{SearchWatch, Sources};
use shopnode_gateway::cookies::{self, cookie, set_cookie};
use shopnode_gateway::steps::policy_host::path_sources;
use shopnode_gateway::visit::{FORMS, currency, is_prefix, split_language};
use shopnode_gateway::{
    App, Call, INDEX, Problem, SURROGATE_KEY, ValidUntil, Viewer, cache, has_staff_pass, signed_in_member,
    storefront_access,
};
use shopnode_languages::{Language, Texts};
use shopnode_theme::format::encoded;
use shopnode_theme::{Frame, Locale, Theme, ThemeError};
use storage::{Fault, View};

use super::draft_preview::{DraftPreview, allow_framing};
use super::reuse::Reuse;
use super::tags::{self, Needs, Report};
use super::{retrofit, wholesale};
use crate::form::parameter;
use crate::response::{html, moved, see_other};

/// The theme in a preview token that stands for whichever was pushed last.
const NEWEST_THEME: u32 = u32::MAX;
const PREVIEW_S: u64 = 8 * 3_600;
pub(super) const YEAR_S: u64 = 365 * 24 * 3_600;

/// A second policy besides that of all pages; a browser enforces both (CSP Level 3, section 8.1). The console has the same
/// origin, so without it a theme could send a staff member's click to one of its forms, or load one of its scripts.
fn theme_policy(frame: &Frame) -> HeaderValue {
    let paths = FORMS.into_iter().chain(["/collections/", "/products/", "/search"]).map(str::to_owned);
    let paths = paths.chain(frame.languages.iter().skip(1).map(|language| frame.root_of(*language) + "/"));
    let paths = paths.chain((frame.forms != Default::default()).then(|| "/forms/".to_owned()));
    let forms = paths.map(|path| path_sources(&frame.base, &path)).collect::<Vec<_>>().join(" ");
    let policy = format!("script-src {}; form-action {forms}", path_sources(&frame.base, "/assets/theme/"));
    HeaderValue::try_from(policy).unwrap_or(HeaderValue::from_static("default-src 'none'"))
}

/// A visit to the storefront. Clones share their data.
#[derive(Clone)]
pub struct Visit(Arc<Shown>);

#[derive(Clone)]
pub struct Shown {
    pub app: App,
    pub frame: Arc<Frame>,
    pub settings: Arc<Settings>,
    pub storefront: Arc<Storefront>,
    pub design: Arc<Design>,
    pub rules: Arc<Rules>,
    /// The visitor, if they are a customer in a group. `frame.hidden` says what others cannot see.
    pub member: Option<Box<Member>>,
    lacks_access: bool,
    /// The third-party services, if there are any and this node loads them.
    pub services: Option<Services>,
    /// What the page tells them.
    pub report: Option<Report>,
    pub now: Timestamp,
    /// The path of the request, without the language.
    pub path: String,
    /// Whether the visitor lacks the storefront's password, on a page that needs none.
    pub hides_catalogue: bool,
    pub theme: Arc<Theme>,
    theme_policy: HeaderValue,
    /// Whether the visit shows a theme or a design that is not live. Nothing of it is cached.
    pub is_preview: bool,
    previews_theme: bool,
    pub draft: Option<DraftPreview>,
    /// Whether a link has chosen the currency, which a cookie then remembers.
    sets_currency: bool,
    /// The index before all this was read.
    index: u64,
    reuse: Reuse,
}

impl std::ops::Deref for Visit {
    type Target = Shown;

    fn deref(&self) -> &Shown {
        &self.0
    }
}

/// What a public page shows of the state, besides the frame. A change of any of it removes the page from the cache.
#[derive(Debug, Default)]
pub struct Dependencies {
    pub tags: BTreeSet<String>,
    /// When the page changes without a commit.
    pub until: Option<Timestamp>,
    /// The index of the read model, if the page has used it.
    pub index: Option<u64>,
    /// The searches whose results the page shows.
    pub searches: Vec<Arc<SearchWatch>>,
    /// The tags of what its lists of products show. They are too many for a header.
    listed: BTreeSet<String>,
}

impl Dependencies {
    pub fn add(&mut self, tag: impl ToString) {
        self.tags.insert(tag.to_string());
    }

    pub fn end_at(&mut self, time: Option<Timestamp>) {
        self.until = self.until.into_iter().chain(time).min();
    }

    /// Adds what the products of a list show.
    pub fn add_list(&mut self, list: Dependencies) {
        self.listed.extend(list.tags);
        self.end_at(list.until);
    }

    /// Gives a page with lists the tags of all products and all stock, and returns what this node's cache uses instead.
    /// `index` is that of the state.
    fn summarize_lists(&mut self, index: u64) -> Option<Sources> {
        if self.listed.is_empty() && self.searches.is_empty() {
            return None;
        }
        // A list whose search cannot be watched has that tag already.
        let is_watched = !self.tags.contains(PRODUCTS);
        let tags = self.tags.iter().chain(&self.listed).map(String::as_str);
        let sources = Sources::new(index, tags, std::mem::take(&mut self.searches));
        self.add(PRODUCTS);
        self.add(STOCK);
        is_watched.then_some(sources)
    }
}

/// The value `page.head` of templates.
#[derive(Debug, Default, Serialize)]
pub struct Head {
    /// `None` where the template has the title.
    pub title: Option<String>,
    pub description: Option<String>,
    /// The page's path in this language.
    pub path: String,
    /// The page's path in each language.
    pub alternates: Vec<(Language, String)>,
    /// Whether search engines should list the page. `path` is then its canonical address.
    pub is_indexed: bool,
    /// The absolute URL of an image for previews of links.
    pub image: Option<String>,
    /// JSON-LD, as text that is safe inside `<script>`.
    pub data: Vec<String>,
    /// The number of the theme, while it is previewed.
    pub preview: Option<u32>,
    /// Defined only while the draft of the design is previewed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_draft: bool,
    /// Defined only for a signed-in customer from whom prices or products are hidden.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lacks_access: bool,
}

impl FromRequestParts<App> for Visit {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Response> {
        let uri = &parts.uri;
        let headers = &parts.headers;
        // The editor may have saved the draft through another node.
        if let Some(call) = DraftPreview::of(app, uri, headers).and_then(|_| parts.extensions.get::<Call>()) {
            call.linearizable().catch_up().await.map_err(IntoResponse::into_response)?;
        }
        let (visit, viewer) = Visit::of(app, parts).await.map_err(IntoResponse::into_response)?;
        if let Some(response) = visit.diversion(uri, headers).await.map_err(IntoResponse::into_response)? {
            return Err(response);
        }
        let visit = visit.screened(headers).await;
        // A preview shows the catalogue, but does not admit to buying.
        let is_refused = viewer.hidden != Hidden::Nothing
            && wholesale::needed(&visit.path)
                .is_some_and(|needed| needed == Hidden::Prices || needed == visit.frame.hidden);
        if is_refused {
            return Err(wholesale::refusal(&visit, parts.method.is_safe().then_some(uri)).into_response());
        }
        Ok(visit)
    }
}

impl Visit {
    /// As [`Visit::read`], with the visitor's own prices.
    pub async fn of(app: &App, request: &Parts) -> Result<(Visit, Viewer), Problem> {
        let principal = request.extensions.get().unwrap_or(&Principal::Guest);
        let viewer = match request.extensions.get::<Call>() {
            Some(call) => call.viewer()?.clone(),
            None => Viewer::of(app, principal)?,
        };
        let mut visit = Visit::read(app, &request.uri, &request.headers, viewer.hidden)?;
        Arc::make_mut(&mut visit.0).lacks_access = viewer.lacks_access;
        if let Prices::Own(member) = prices(app, principal, &viewer).await? {
            Arc::make_mut(&mut visit.0).member = Some(member);
        }
        Ok((visit, viewer))
    }

    pub fn group(&self) -> Option<&Slug> {
        self.member.as_ref()?.terms.group.as_ref()
    }

    pub fn hides_prices(&self) -> bool {
        self.frame.hidden != Hidden::Nothing
    }

    pub fn hides_products(&self) -> bool {
        self.frame.hidden == Hidden::Products
    }

    /// Reads what every page needs, whether or not the visitor may see the storefront.
    pub fn read(app: &App, uri: &Uri, headers: &HeaderMap, hidden: Hidden) -> Result<Visit, Problem> {
        let (language, path) = split_language(uri.path());
        let linked = parameter(uri, "currency").and_then(|code| code.parse().ok());
        let locale = Locale { language, currency: linked.or_else(|| currency(headers)) };
        let now = app.health.shop_time();
        let previewed = cookie(headers, cookies::PREVIEW).and_then(|token| previewed_theme(app, token));
        let draft = DraftPreview::of(app, uri, headers);
        let reuse = Reuse::begin(app, now);
        let index = app.read_now(|_| Ok(()))?.index;
        let has_accounts = app.customers_sign_in();
        let seen = app.read_now(|view| {
            // The editor's controls are those of the live theme.
            let previewed = previewed.filter(|_| draft.is_none());
            let preview = previewed.map(|number| preview(app, view, number)).transpose()?.flatten();
            let previews_theme = preview.is_some();
            let is_preview = preview.is_some() || draft.is_some();
            let theme = preview.map_or_else(|| app.themes.live(view), Ok)?;
            let (reuse, hidden) = if is_preview { (reuse.never(), Hidden::Nothing) } else { (reuse, hidden) };
            let read = |shows: &mut Dependencies| -> Result<_, Fault> {
                shows.add(CATEGORIES);
                let settings = settings(view)?;
                let mut storefront = storefront(view)?;
                let drafted = if draft.is_some() { design_state(view)?.draft } else { None };
                let drafted = drafted.inspect(|design| design.write_to(&mut storefront.settings));
                let design = drafted.map_or_else(|| live_design(view, &storefront.settings), Ok)?;
                let frame = Frame::read(view, &settings, &storefront.settings, locale, &app.public_base)?
                    .with_collections(view, &storefront.settings, &app.derived)?;
                let frame =
                    frame.with_blogs(view, &storefront.settings, now)?.hiding(hidden, &storefront.settings);
                shows.add(ARTICLES);
                shows.end_at(frame.menu_changes_at);
                let policy = theme_policy(&frame);
                Ok((
                    frame.with_design(view, &theme, &design)?.with_accounts(has_accounts).shared(),
                    Arc::new(settings),
                    Arc::new(storefront),
                    Arc::new(design),
                    policy,
                ))
            };
            let key =
                format!("{language:?} {:?} {has_accounts} {} {hidden:?}", locale.currency, theme.number);
            let (frame, settings, storefront, design, theme_policy) =
                reuse.part(app, &app.response_cache.frames, key, &mut Dependencies::default(), read)?;
            let has_prefix = language.is_some_and(|language| is_prefix(language, &frame.languages));
            Ok(Shown {
                app: app.clone(),
                frame,
                settings,
                storefront,
                design,
                rules: app.rules.get(view)?,
                services: tags::active(app, view)?,
                report: None,
                member: None,
                lacks_access: false,
                now,
                path: if has_prefix { path } else { uri.path() }.to_owned(),
                hides_catalogue: false,
                is_preview,
                previews_theme,
                draft,
                theme,
                theme_policy,
                sets_currency: linked.is_some(),
                index,
                reuse,
            })
        })?;
        Ok(Visit(Arc::new(seen.value)))
    }

    /// Returns where the visitor has to go instead of the page.
    pub async fn diversion(&self, uri: &Uri, headers: &HeaderMap) -> Result<Option<Response>, Problem> {
        if let Some(token) = parameter(uri, "preview")
            && previewed_theme(&self.app, &token).is_some()
        {
            let mut response = see_other(&self.frame.link("/"));
            response.headers_mut().append(SET_COOKIE, set_cookie(cookies::PREVIEW, &token, PREVIEW_S)?);
            return Ok(Some(response));
        }
        if !self.frame.has_storefront && !self.is_preview {
            let is_home = uri.path() == "/";
            return if is_home { Ok(Some(see_other("/account"))) } else { Err(no_route()) };
        }
        // An order's link is a credential by itself, and a buyer can withdraw while the shop is closed.
        // A rehearsal must not take a withdrawal that is meant for the real shop.
        let is_withdrawal = self.path == "/withdrawal" && !self.app.backups.settings.is_rehearsal;
        let needs_no_password =
            is_withdrawal || self.path == "/password" || self.path.starts_with("/orders/");
        if !needs_no_password && !self.is_admitted(headers).await? {
            let target = uri.path_and_query().map_or("/", |target| target.as_str());
            return Ok(Some(see_other(&format!("{}/password?next={}", self.frame.root, encoded(target)))));
        }
        if self.path != uri.path() && self.frame.root.is_empty() {
            let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
            return Ok(Some(moved(&format!("/{}{query}", self.path.trim_start_matches(['/', '\\'])))));
        }
        Ok(None)
    }

    /// Takes the catalogue out of a visit that was just read, unless the visitor may see it.
    pub async fn screened(mut self, headers: &HeaderMap) -> Visit {
        if !self.is_admitted(headers).await.unwrap_or(false) {
            let shown = Arc::make_mut(&mut self.0);
            shown.frame = Arc::new(Frame::clone(&shown.frame).without_content());
            shown.hides_catalogue = true;
        }
        self
    }

    pub async fn is_admitted(&self, headers: &HeaderMap) -> Result<bool, Problem> {
        let pass = self.storefront.password.zip(cookie(headers, cookies::PASS));
        Ok(self.is_open()
            || self.is_preview
            || pass.is_some_and(|(hash, pass)| self.app.keys.storefront.is_pass(&hash, pass))
            || has_staff_pass(&self.app, headers).await?
            || signed_in_member(&self.app, headers).await?.is_some())
    }

    /// Returns the visit for a page that the merchant's theme cannot show.
    pub fn with_built_in_theme(&self) -> Visit {
        let mut visit = self.clone();
        Arc::make_mut(&mut visit.0).theme = Theme::built_in();
        visit
    }

    /// Returns the visit for a page that has something to tell third-party services.
    pub fn reporting(&self, report: impl FnOnce() -> Option<Report>) -> Visit {
        let mut visit = self.clone();
        if self.services.is_some() {
            Arc::make_mut(&mut visit.0).report = report();
        }
        visit
    }

    pub fn is_open(&self) -> bool {
        storefront_access(&self.app, self.storefront.settings.access) == Access::Open
    }

    /// Returns the head of a page that search engines should not list. `path` has no language.
    pub fn head(&self, path: &str) -> Head {
        Head {
            preview: self.previews_theme.then_some(self.theme.number),
            is_draft: self.draft.is_some(),
            lacks_access: self.lacks_access,
            ..head(&self.frame, path)
        }
    }

    pub fn absolute(&self, url: &str) -> String {
        if url.starts_with('/') { format!("{}{url}", self.frame.base) } else { url.to_owned() }
    }

    /// Returns a part that is the same for all visitors with this language and currency, except members. See [`Reuse::part`].
    pub fn part<T: Clone + Send + Sync + 'static>(
        &self,
        parts: &cache::Parts,
        name: &dyn std::fmt::Display,
        shows: &mut Dependencies,
        make: impl FnOnce(&mut Dependencies) -> Result<T, Fault>,
    ) -> Result<T, Fault> {
        if self.member.is_some() {
            return make(shows);
        }
        // The revisions keep a visit that began before a change from rendering its old frame into a newer part.
        let Frame { texts, currency, hidden, .. } = &*self.frame;
        let revision = self.storefront.revision;
        let key = format!(
            "{name} {} {currency} {revision} {} {} {hidden:?}",
            texts.serial, self.settings.revision, self.theme.number
        );
        self.reuse.part(&self.app, parts, key, shows, make)
    }

    /// Returns a text of the theme.
    pub fn text(&self, section: &str, name: &str) -> String {
        self.theme.text(&self.frame.texts, section, name).unwrap_or_default()
    }

    /// Responds with a page for this visitor alone.
    pub fn personal(
        &self,
        status: StatusCode,
        template: &str,
        page: &impl Serialize,
    ) -> Result<Response, Problem> {
        // A developer needs to see the error that a shopper is spared.
        let text = match self.previews_theme {
            true => self.theme.render_strictly(template, &self.frame, page),
            false => self.theme.render(template, &self.frame, page),
        };
        let mut needs = Needs::default();
        let mut response = match text {
            Ok(mut text) => {
                needs = tags::complete(self, status, &mut text)?;
                html(status, retrofit::complete(self, template, page, text)?)
            }
            Err(error) if self.previews_theme => with_media(
                html(StatusCode::INTERNAL_SERVER_ERROR, error.to_string()),
                "text/plain; charset=utf-8",
            ),
            Err(error) => return Err(failed(&error)),
        };
        response.headers_mut().append(CONTENT_SECURITY_POLICY, self.theme_policy.clone());
        needs.allow(&self.frame.base, response.headers_mut());
        if self.draft.is_some() {
            allow_framing(&self.app, &mut response);
        }
        if self.sets_currency {
            let cookie = set_cookie(cookies::CURRENCY, self.frame.currency.as_str(), YEAR_S)?;
            response.headers_mut().append(SET_COOKIE, cookie);
        }
        Ok(response)
    }

    /// Responds with a page that is the same for all visitors with this language and currency.
    pub fn public(
        &self,
        template: &str,
        page: &impl Serialize,
        shows: Dependencies,
    ) -> Result<Response, Problem> {
        Ok(self.cached(self.personal(StatusCode::OK, template, page)?, shows))
    }

    /// Lets caches keep a response, if everybody may see it.
    pub fn cached(&self, mut response: Response, mut shows: Dependencies) -> Response {
        shows.add(STOREFRONT);
        shows.add(CATEGORIES);
        if self.storefront.settings.menus.main.is_empty() {
            shows.add(ARTICLES);
            shows.end_at(self.frame.menu_changes_at);
        }
        let sources = shows.summarize_lists(self.index);
        let tags = HeaderValue::try_from(Vec::from_iter(shows.tags).join(" "));
        let is_shared = self.is_open() && !self.is_preview && !self.sets_currency;
        let Some(tags) = tags.ok().filter(|_| is_shared) else { return response };
        let headers = response.headers_mut();
        headers.remove(CACHE_CONTROL);
        headers.insert(SURROGATE_KEY, tags);
        headers.insert(INDEX, shows.index.map_or(self.index, |index| index.min(self.index)).into());
        if self.frame.currencies.len() > 1 {
            headers.insert(VARY, HeaderValue::from_static("cookie"));
        }
        let left_ms = shows.until.map_or(u64::MAX, |until| until.since(self.now));
        self.app.response_cache.outside.end_in(left_ms, headers);
        if let Some(until) = shows.until {
            response.extensions_mut().insert(ValidUntil(until));
        }
        if let Some(sources) = sources {
            response.extensions_mut().insert(sources);
        }
        response
    }
}

fn head(frame: &Frame, path: &str) -> Head {
    let translated = |language: Language| match (frame.root_of(language), path) {
        (root, "/") if !root.is_empty() => root,
        (root, _) => root + path,
    };
    let alternates = frame.languages.iter().map(|language| (*language, translated(*language))).collect();
    Head { path: translated(frame.language), alternates, ..Head::default() }
}

/// Returns the theme of a valid preview token.
fn previewed_theme(app: &App, token: &str) -> Option<u32> {
    // The token's expiry comes from the node's clock too.
    let now = app.clock.now();
    app.read_now(|view| Ok(app.keys.storefront.previewed(view, token, now)?)).ok()?.value
}

fn preview(app: &App, view: &View<'_>, number: u32) -> Result<Option<Arc<Theme>>, Fault> {
    let number = match number {
        NEWEST_THEME => themes(view)?.last().map_or(0, |(newest, _)| *newest),
        _ => number,
    };
    app.themes.get(view, number)
}

pub fn with_media(mut response: Response, media: &'static str) -> Response {
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media));
    response
}

pub fn no_route() -> Problem {
    Problem::new(Code::NotFound, "no route matches this path")
}

pub fn failed(error: &ThemeError) -> Problem {
    tracing::error!(%error, "a page cannot be rendered");
    Problem::new(Code::Internal, "the page cannot be rendered")
}

/// Returns the frame in the reader's language, if the shop serves its own storefront.
fn frame_of(app: &App, language: Language) -> Result<Option<Frame>, Problem> {
    let seen = app.read_now(|view| {
        let storefront = storefront(view)?.settings;
        if app.storefront.is_some() || storefront.access == Access::Off {
            return Ok(None);
        }
        let locale = Locale { language: Some(language), currency: None };
        let settings = settings(view)?;
        let frame = Frame::read(view, &settings, &storefront, locale, &app.public_base)?
            .with_collections(view, &storefront, &app.derived)?
            .with_blogs(view, &storefront, app.health.shop_time())?
            .hiding(settings.hidden_from_public, &storefront);
        let frame = frame.with_design(view, &Theme::built_in(), &live_design(view, &storefront)?)?;
        let is_open = storefront_access(app, storefront.access) == Access::Open;
        Ok(Some(if is_open { frame } else { frame.without_content() }))
    });
    Ok(seen?.value.map(|frame| frame.with_accounts(app.customers_sign_in())))
}

/// Returns a function that makes the path of an order's page from its id and `link_generation`, if the shop serves its own storefront.
pub fn order_link(
    app: &App,
    language: Language,
) -> Result<impl Fn(OrderId, u32) -> Option<String> + use<>, Problem> {
    let frame = frame_of(app, language)?;
    let tokens = app.keys.guests.clone();
    Ok(move |order, generation| Some(frame.as_ref()?.order_path(order, &tokens.for_link(order, generation))))
}

/// The storefront's frame for the account and sign-in pages, as HTML. It is always the built-in theme's, so no theme can
/// change what a sign-in does.
#[derive(Debug, Serialize)]
pub struct AccountFrame {
    root: String,
    class: String,
    head: String,
    header: String,
    footer: String,
}

impl AccountFrame {
    pub fn read(app: &App, texts: &Arc<Texts>) -> Result<Option<AccountFrame>, Problem> {
        let Some(mut frame) = frame_of(app, texts.language)? else { return Ok(None) };
        // These pages follow the reader's language, and show no prices of the catalogue.
        frame.language = texts.language;
        frame.texts = texts.clone();
        frame.direction = texts.language.direction();
        frame.currencies.truncate(1);
        let page = serde_json::json!({"head": Head::default()});
        let part = |name: &str| Theme::built_in().render(name, &frame, &page).map_err(|error| failed(&error));
        let services = app.read_now(|view| Ok(tags::active(app, view)?))?.value;
        let banner = services.map(|services| tags::banner(&frame, &services, false)).transpose()?;
        Ok(Some(AccountFrame {
            root: frame.root.clone(),
            class: part("parts/class.html")?,
            head: part("parts/assets.html")?,
            header: part("parts/header.html")?,
            footer: part("parts/footer.html")? + banner.as_deref().unwrap_or_default(),
        }))
    }
}
