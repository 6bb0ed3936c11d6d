//! An app's authorization request (RFC 6749, section 4.1.1; OpenID Connect Core, section 3.1.2.1).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shop::Timestamp;
use shop::oauth::RegisteredApp;
use shop::user::{Scope, Scopes};

use super::parameters::Parameters;

/// The longest nonce that a code can carry.
const MAX_NONCE_BYTES: usize = 512;
/// Set by the shop itself, when the person has to sign in again: the time of the sign-in that does not count.
pub const SIGNED_IN_AFTER: &str = "signed_in_after";

/// An error that the app gets at its address (RFC 6749, section 4.1.2.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Refused {
    pub error: &'static str,
    pub description: &'static str,
}

const fn refused(error: &'static str, description: &'static str) -> Refused {
    Refused { error, description }
}

pub const LOGIN_REQUIRED: Refused = refused(
    "login_required",
    "the user is not signed in, or the sign-in does not meet the request's requirements",
);
pub const CONSENT_REQUIRED: Refused = refused("consent_required", "the user has not given consent yet");
pub const ACCESS_DENIED: Refused = refused("access_denied", "the user denied the request");

/// The request of a registered app, whose address has been checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Asked {
    pub scopes: Scopes,
    /// The PKCE challenge.
    pub challenge: Option<[u8; 32]>,
    pub nonce: Option<String>,
    /// Whether the person may see no page.
    pub is_silent: bool,
    /// Whether the person has to sign in, also if they are signed in.
    pub signs_in_again: bool,
    /// Whether the person has to agree, also if they have agreed before.
    pub asks_again: bool,
    /// How long ago the person may have signed in, in seconds.
    max_age: Option<u64>,
    signed_in_after: Option<Timestamp>,
}

impl Asked {
    pub fn read(app: &RegisteredApp, parameters: &Parameters) -> Result<Self, Refused> {
        let get = |name| parameters.get(name);
        if get("request").is_some() {
            return Err(refused(
                "request_not_supported",
                "request objects are not supported: send the parameters directly",
            ));
        }
        if get("request_uri").is_some() {
            return Err(refused(
                "request_uri_not_supported",
                "request objects are not supported: send the parameters directly",
            ));
        }
        match get("response_type") {
            Some("code") => {}
            Some(_) => return Err(refused("unsupported_response_type", "response_type must be code")),
            None => return Err(refused("invalid_request", "response_type is missing")),
        }
        if get("response_mode").is_some_and(|mode| mode != "query") {
            return Err(refused("invalid_request", "response_mode must be query"));
        }
        let challenge = challenge(get("code_challenge"), get("code_challenge_method"))?;
        if app.app.requires_pkce && challenge.is_none() {
            return Err(refused(
                "invalid_request",
                "code_challenge is missing: this app must use PKCE (RFC 7636)",
            ));
        }
        // An app of OpenID Connect may ask for scopes that the server does not know.
        let known = get("scope").unwrap_or_default().split(' ').filter_map(|scope| scope.parse().ok());
        let scopes = app.scopes.intersection(known.fold(scopes_of_claims(get("claims"))?, Scopes::union));
        if scopes.is_empty() {
            return Err(refused("invalid_scope", "none of the requested scopes is allowed for this app"));
        }
        let nonce = get("nonce").map(str::to_owned);
        if nonce.as_ref().is_some_and(|nonce| nonce.len() > MAX_NONCE_BYTES) {
            return Err(refused("invalid_request", "the nonce is too long"));
        }
        let prompts: Vec<&str> = get("prompt").unwrap_or_default().split(' ').collect();
        let is_silent = prompts.contains(&"none");
        if is_silent && prompts.len() > 1 {
            return Err(refused("invalid_request", "prompt=none cannot be combined with other values"));
        }
        let number = |name| match get(name).map(str::parse::<u64>) {
            Some(Err(_)) => Err(refused("invalid_request", "max_age must be a number of seconds")),
            Some(Ok(number)) => Ok(Some(number)),
            None => Ok(None),
        };
        Ok(Self {
            scopes,
            challenge,
            nonce,
            is_silent,
            signs_in_again: prompts.contains(&"login") || prompts.contains(&"select_account"),
            asks_again: prompts.contains(&"consent"),
            max_age: number("max_age")?,
            signed_in_after: number(SIGNED_IN_AFTER)?.map(Timestamp::from_millis),
        })
    }

    /// Returns whether a sign-in at this time is good for the request.
    pub fn accepts(&self, signed_in_at: Timestamp, now: Timestamp) -> bool {
        !self.signs_in_again
            && self.max_age.is_none_or(|seconds| now.since(signed_in_at) / 1_000 <= seconds)
            && self.signed_in_after.is_none_or(|after| signed_in_at > after)
    }
}

/// Returns the scopes that have the claims which an app wants from userinfo (OpenID Connect Core, sections 5.4 and 5.5). The
/// person agrees to these as to any other scope.
fn scopes_of_claims(claims: Option<&str>) -> Result<Scopes, Refused> {
    let Some(claims) = claims else { return Ok(Scopes::default()) };
    let claims: serde_json::Value = serde_json::from_str(claims)
        .map_err(|_| refused("invalid_request", "claims must be a JSON object"))?;
    let names = claims["userinfo"].as_object().into_iter().flat_map(|wanted| wanted.keys());
    let scopes = names.filter_map(|name| match name.as_str() {
        "name" => Some(Scope::Profile),
        "email" | "email_verified" => Some(Scope::Email),
        "address" => Some(Scope::Address),
        "phone_number" | "phone_number_verified" => Some(Scope::Phone),
        _ => None,
    });
    Ok(scopes.fold(Scopes::default(), Scopes::with))
}

/// Reads the PKCE challenge. The method `plain` would show the verifier (RFC 9700, section 2.1.1).
fn challenge(text: Option<&str>, method: Option<&str>) -> Result<Option<[u8; 32]>, Refused> {
    let Some(text) = text else { return Ok(None) };
    if method != Some("S256") {
        return Err(refused("invalid_request", "code_challenge_method must be S256"));
    }
    let bytes = URL_SAFE_NO_PAD.decode(text).ok().and_then(|bytes| <[u8; 32]>::try_from(bytes).ok());
    bytes
        .map(Some)
        .ok_or(refused("invalid_request", "code_challenge must be a base64url-encoded SHA-256 hash"))
}

/// Returns the parameters with which the browser comes back from signing in. What demanded the sign-in is fulfilled then.
/// `before` is the time of the sign-in that is not good enough.
pub fn after_sign_in(parameters: &Parameters, before: Option<Timestamp>) -> Parameters {
    let prompts = parameters.get("prompt").unwrap_or_default().split(' ');
    let left: Vec<&str> = prompts.filter(|prompt| *prompt == "consent").collect();
    let mut parameters = parameters.clone().without(&["prompt", "max_age", SIGNED_IN_AFTER]);
    if !left.is_empty() {
        parameters = parameters.with("prompt", left.join(" "));
    }
    match before {
        Some(before) => parameters.with(SIGNED_IN_AFTER, before.millis().to_string()),
        None => parameters,
    }
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;
    use shop::ids::ClientId;
    use shop::oauth::{App, Audience, RegisteredApp};
    use shop::user::{Scope, Scopes};

    use super::{Asked, after_sign_in};
    use crate::apps::parameters::Parameters;

    const CHALLENGE: &str =
        "code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&code_challenge_method=S256";

    fn app(requires_pkce: bool) -> RegisteredApp {
        RegisteredApp {
            id: ClientId([1; 16]),
            name: "app".into(),
            scopes: Scopes::of(&[Scope::OpenId, Scope::Email]),
            secret_hash: String::new(),
            app: App {
                redirect_uris: Vec::new(),
                post_logout_redirect_uris: Vec::new(),
                is_public: false,
                is_own: false,
                audience: Audience::Customers,
                requires_pkce,
            },
        }
    }

    fn read(query: &str, requires_pkce: bool) -> Result<Asked, &'static str> {
        Asked::read(&app(requires_pkce), &Parameters::read(query).unwrap()).map_err(|refused| refused.error)
    }

    #[test]
    fn what_is_wrong_with_a_request_has_the_name_of_the_standard() {
        let check = |query: &str, expect| {
            let query = format!("{query}&{CHALLENGE}");
            assert_eq!(read(&query, true).map(drop), expect, "{query}");
        };
        check("response_type=code&scope=openid", Ok(()));
        check("scope=openid%20unknown&response_type=code&display=page&ui_locales=se&acr_values=1", Ok(()));
        check("scope=openid", Err("invalid_request"));
        check("response_type=id_token&scope=openid", Err("unsupported_response_type"));
        check("response_type=code&scope=orders:read", Err("invalid_scope"));
        check("response_type=code", Err("invalid_scope"));
        check("response_type=code&scope=openid&request=x", Err("request_not_supported"));
        check("response_type=code&scope=openid&request_uri=x", Err("request_uri_not_supported"));
        check("response_type=code&scope=openid&response_mode=fragment", Err("invalid_request"));
        check("response_type=code&scope=openid&prompt=none%20login", Err("invalid_request"));
        check("response_type=code&scope=openid&max_age=soon", Err("invalid_request"));
    }

    #[test]
    fn pkce_is_needed_as_the_app_says_and_never_plain() {
        let base = "response_type=code&scope=openid";
        assert_eq!(read(base, true).map(drop), Err("invalid_request"));
        assert_eq!(read(base, false).unwrap().challenge, None);
        assert_eq!(
            read(&format!("{base}&{CHALLENGE}"), false).unwrap().challenge.unwrap()[..2],
            [0x13, 0xd3]
        );
        for wrong in ["code_challenge=abc", "code_challenge=abc&code_challenge_method=S256"] {
            assert_eq!(read(&format!("{base}&{wrong}"), false).map(drop), Err("invalid_request"), "{wrong}");
        }
        let plain = CHALLENGE.replace("S256", "plain");
        assert_eq!(read(&format!("{base}&{plain}"), false).map(drop), Err("invalid_request"));
    }

    #[test]
    fn a_person_signs_in_again_once() {
        let old = Timestamp::from_millis(100_000);
        let new = Timestamp::from_millis(200_000);
        let base = "response_type=code&scope=openid";
        let check = |query: &str, signed_in_at, now, expect| {
            let asked = read(&format!("{base}{query}"), false).unwrap();
            assert_eq!(asked.accepts(signed_in_at, now), expect, "{query}");
        };
        check("", old, new, true);
        check("&max_age=100", old, new, true);
        check("&max_age=99", old, new, false);
        check("&prompt=login", new, new, false);
        let again = |query: &str| {
            let asked = Parameters::read(&format!("{base}{query}")).unwrap();
            format!("&{}", after_sign_in(&asked, Some(old)).without(&["response_type", "scope"]).query())
        };
        for query in ["&prompt=login", "&max_age=1", "&prompt=login%20consent"] {
            check(&again(query), old, new, false);
            check(&again(query), new, new, true);
        }
        assert!(again("&prompt=login%20consent").contains("prompt=consent"));
    }
}
