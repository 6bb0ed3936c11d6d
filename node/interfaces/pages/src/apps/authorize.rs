//! The authorization endpoint (RFC 6749, section 4.1; OpenID Connect Core, section 3.1).

use axum::extract::Extension;
use axum::response::Response;
use http::{StatusCode, Uri};
use serde::Serialize;
use sha2::{Digest, Sha256};
use shop::Code;
use shop::ids::ClientId;
use shop::oauth::{RegisteredApp, SHOPCTL, consent, registered};
use shop::private::Private;
use shopnode_app::oauth::id_token;
use shopnode_auth::grant::AuthorizationCode;
use shopnode_auth::id_token::read_hint;
use shopnode_gateway::cookies::refuse_cross_site;
use shopnode_gateway::{Call, ClientAddress, Media, Policy, Problem, RECENT_S, Raw, Routes, get, verify};

use super::parameters::{Parameters, encoded, extended};
use super::person::{SignedIn, signed_in, to_sign_in};
use super::request::{ACCESS_DENIED, Asked, CONSENT_REQUIRED, LOGIN_REQUIRED, Refused, after_sign_in};
use super::{leave, texts_of, to_their_host};
use crate::{page, see_other};

pub const PATH: &str = "/oauth/authorize";
/// The largest form: the parameters of the longest request.
const BODY_BYTES: usize = 16 * 1024;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::open().stateless().takes_any_query().reads(Media::Form, Some(BODY_BYTES));
    routes.page(PATH, &[], get(ask).post(answer), policy)
}

async fn ask(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    uri: Uri,
) -> Result<Response, Problem> {
    let parameters = Parameters::read(uri.query().unwrap_or_default())?;
    authorize(&call, address, parameters, None).await
}

/// Takes the person's response. An app may send its request by POST too.
async fn answer(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    Raw(body): Raw,
) -> Result<Response, Problem> {
    let parameters = Parameters::of_form(&body)?;
    let Some(agrees) = parameters.get("answer").map(|answer| answer == "allow") else {
        // Browsers send no cookies with a POST from another site, and do send them when they follow this.
        return Ok(see_other(&format!("{PATH}?{}", parameters.query())));
    };
    refuse_cross_site(&call.app.http, &call.headers)?;
    authorize(&call, address, parameters.without(&["answer"]), Some(agrees)).await
}

/// The address of the app that gets the response.
struct Receiver<'a> {
    call: &'a Call,
    app: &'a RegisteredApp,
    uri: &'a str,
    state: Option<&'a str>,
}

impl Receiver<'_> {
    fn code(&self, code: &str) -> Result<Response, Problem> {
        self.send(&[("code", Some(code))])
    }

    fn refuse(&self, refused: Refused) -> Result<Response, Problem> {
        self.send(&[("error", Some(refused.error)), ("error_description", Some(refused.description))])
    }

    fn send(&self, parameters: &[(&str, Option<&str>)]) -> Result<Response, Problem> {
        let uri = extended(self.uri, parameters);
        // Apps that know several servers compare the issuer (RFC 9207).
        let uri = extended(&uri, &[("state", self.state), ("iss", Some(&self.call.app.public_base))]);
        leave(self.call, &self.app.name, &uri)
    }
}

async fn authorize(
    call: &Call,
    address: ClientAddress,
    parameters: Parameters,
    agrees: Option<bool>,
) -> Result<Response, Problem> {
    let app = find(call, address, parameters.get("client_id")).await?;
    let uri = parameters.get("redirect_uri").filter(|uri| app.app.may_redirect_to(uri));
    // An address that is not registered may be an attacker's: the browser never goes there.
    let uri = uri.ok_or_else(|| unknown("redirect_uri is missing, or not registered for this app"))?;
    if let Some(response) = to_their_host(call, app.app.audience, &format!("{PATH}?{}", parameters.query())) {
        return response;
    }
    let receiver = Receiver { call, app: &app, uri, state: parameters.get("state") };
    let asked = match Asked::read(&app, &parameters) {
        Ok(asked) => asked,
        Err(refused) => return receiver.refuse(refused),
    };
    let now = call.app.clock.now();
    let signed_in = signed_in(call, app.app.audience).await?;
    let before = signed_in.as_ref().map(|signed_in| signed_in.at);
    let is_meant = match parameters.get("id_token_hint") {
        Some(hint) => is_meant(call, signed_in.as_ref(), hint).await?,
        None => true,
    };
    // shopctl gets all that a member may do, for a year. A session that somebody has found open must not be enough.
    let is_recent = |person: &SignedIn| app.id != SHOPCTL || now.since(person.at) <= RECENT_S * 1_000;
    let Some(person) =
        signed_in.filter(|person| is_meant && is_recent(person) && asked.accepts(person.at, now))
    else {
        if asked.is_silent {
            return receiver.refuse(LOGIN_REQUIRED);
        }
        let next =
            format!("{PATH}?{}", after_sign_in(&parameters, before).without(&["id_token_hint"]).query());
        // Without `again` the page would send a person back at once who is signed in.
        let again = if before.is_some() { "&again=1" } else { "" };
        let hint =
            parameters.get("login_hint").map(|hint| format!("&email={}", encoded(hint))).unwrap_or_default();
        return Ok(to_sign_in(app.app.audience, &next, &format!("{again}{hint}")));
    };
    if agrees == Some(false) {
        return receiver.refuse(ACCESS_DENIED);
    }
    let known = call.app.read_now(|view| Ok(consent(view, person.person, app.id)?))?.value;
    let has_to_agree = asked.asks_again || !(app.app.is_own || known.covers(asked.scopes));
    if has_to_agree && agrees.is_none() {
        return if asked.is_silent {
            receiver.refuse(CONSENT_REQUIRED)
        } else {
            consent_page(call, &app, &asked, &person, &parameters)
        };
    }
    let code = AuthorizationCode {
        id: AuthorizationCode::fresh_id(now).map_err(|error| not_made(&error))?,
        person: person.person,
        client: app.id,
        scopes: asked.scopes,
        signed_in_at: person.at,
        has_agreed: agrees.is_some(),
        redirect_uri: Sha256::digest(uri).into(),
        challenge: asked.challenge,
        nonce: asked.nonce,
        session: person.session,
    };
    receiver.code(&call.app.keys.grants.seal_code(&code).map_err(|error| not_made(&error))?)
}

fn not_made(error: &dyn std::error::Error) -> Problem {
    tracing::error!(%error, "an authorization code could not be generated");
    Problem::new(Code::Internal, "the authorization code could not be generated")
}

fn unknown(detail: &str) -> Problem {
    Problem::new(Code::AppUnknown, detail)
}

/// Returns the app. If this node does not know it yet, it catches up with the cluster first.
async fn find(call: &Call, address: ClientAddress, id: Option<&str>) -> Result<RegisteredApp, Problem> {
    let missing = || unknown("client_id is missing, or is not registered with this shop");
    let id: ClientId = id.and_then(|id| id.parse().ok()).ok_or_else(missing)?;
    let look = || call.app.read_now(|view| Ok(registered(view, id)?));
    if let Some(app) = look()?.value {
        return Ok(app);
    }
    call.app.rate_limits.charge_failure(address)?;
    verify::catch_up(&call.app).await?;
    look()?.value.ok_or_else(missing)
}

/// Returns whether the person who is signed in is the one that the app means.
async fn is_meant(call: &Call, signed_in: Option<&SignedIn>, hint: &str) -> Result<bool, Problem> {
    let keys = id_token::keys(&call.app).await?;
    let meant = read_hint(&keys, &call.app.public_base, hint).map(|claims| claims.sub);
    Ok(meant.is_some() && meant == signed_in.map(|signed_in| signed_in.person.to_string()))
}

/// The content of `consent.html`.
#[derive(Serialize)]
struct ConsentPage<'a> {
    app: &'a str,
    email: &'a Private<String>,
    scopes: Vec<&'static str>,
    fields: &'a Parameters,
}

fn consent_page(
    call: &Call,
    app: &RegisteredApp,
    asked: &Asked,
    person: &SignedIn,
    fields: &Parameters,
) -> Result<Response, Problem> {
    let content =
        ConsentPage { app: &app.name, email: &person.email, scopes: texts_of(asked.scopes), fields };
    page(call, StatusCode::OK, "apps/consent.html", &content)
}
