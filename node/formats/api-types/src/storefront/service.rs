//! Third-party services. Their hosts go into a header, so only host names pass.

use ammonia::Url;
use serde::{Deserialize, Serialize};
use shop::input::refused;
use shop::storefront::{Purpose, Service, ServiceKind};
use shop::{Detail, Rejection, detail};
use utoipa::ToSchema;

use crate::Checks;

const MAX_SERVICES: usize = 10;
const MAX_HOSTS: usize = 10;
const MAX_HOST_BYTES: usize = 100;
const MAX_SCRIPT_BYTES: usize = 1_024;

/// The storefront's third-party services. The entity tag is the revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ServicesView {
    pub services: Vec<Service>,
    /// Why the node that answers loads none of them.
    pub blocked_by: Option<ServicesBlocker>,
    pub revision: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ServicesBlocker {
    /// `http.console_url` is not set.
    NoConsoleHost,
    /// Your own storefront answers instead of the built-in one.
    CustomStorefront,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ServicesInput {
    /// At most 10, each with another name.
    pub services: Vec<ServiceInput>,
}

/// Google and Meta need `kind` and `id`. A custom service needs `name`, `purpose` and `script`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ServiceInput {
    pub kind: ServiceKind,
    /// A measurement ID (`G-…`), a conversion ID with an optional label (`AW-…/…`), or a pixel ID.
    pub id: Option<String>,
    pub name: Option<String>,
    pub purpose: Option<Purpose>,
    /// An https URL.
    pub script: Option<String>,
    /// Up to 10 further hosts that the script may reach, such as `*.chat.example`.
    pub hosts: Vec<String>,
}

impl From<Service> for ServiceInput {
    fn from(Service { kind, id, name, purpose, script, hosts }: Service) -> Self {
        Self { kind, id, name: Some(name), purpose: Some(purpose), script, hosts }
    }
}

impl ServicesInput {
    /// # Errors
    /// `invalid_value` with each wrong field.
    pub fn read(&self) -> Result<Vec<Service>, Rejection> {
        let mut checks = Checks::new();
        let mut list = Vec::new();
        for (at, input) in self.services.iter().take(MAX_SERVICES + 1).enumerate() {
            list.push(input.checked(&mut checks, &format!("/services/{at}"), &list));
        }
        checks.finish().map(|()| list)
    }
}

impl ServiceInput {
    /// Returns the service that is to join `others`.
    ///
    /// # Errors
    /// `invalid_value` with each wrong field.
    pub fn read(&self, others: &[Service]) -> Result<Service, Rejection> {
        let mut checks = Checks::new();
        let service = self.checked(&mut checks, "", others);
        checks.finish().map(|()| service)
    }

    fn checked(&self, checks: &mut Checks, at: &str, others: &[Service]) -> Service {
        let [id, name, script] =
            [&self.id, &self.name, &self.script].map(|text| text.as_deref().unwrap_or_default().trim());
        let preset = match self.kind {
            ServiceKind::GoogleAnalytics => Some(("Google Analytics", Purpose::Analytics)),
            ServiceKind::GoogleAds => Some(("Google Ads", Purpose::Marketing)),
            ServiceKind::Meta => Some(("Meta", Purpose::Marketing)),
            ServiceKind::Custom => None,
        };
        let mut fail = |field: &str, detail: Detail| checks.fail(format!("{at}/{field}"), detail);
        let id = read_id(self.kind, id).map_err(|error| fail("id", error)).ok().flatten();
        let (name, purpose, script) = if let Some((own_name, purpose)) = preset {
            let differences = [
                ("name", !name.is_empty() && name != own_name),
                ("purpose", self.purpose.is_some_and(|asked| asked != purpose)),
                ("script", !script.is_empty()),
            ];
            for (field, _) in differences.into_iter().filter(|(_, differs)| *differs) {
                fail(field, detail!("leave this out: {name} needs only an ID", name = own_name));
            }
            (own_name, purpose, None)
        } else {
            if self.purpose.is_none() {
                fail("purpose", detail!("choose a purpose: functional, analytics or marketing").into());
            }
            let script = read_script(script).map_err(|error| fail("script", error)).ok();
            (name, self.purpose.unwrap_or(Purpose::Marketing), script)
        };
        let hosts = self.hosts.iter().take(MAX_HOSTS);
        let hosts =
            hosts.filter_map(|host| read_host(host).map_err(|error| fail("hosts", error)).ok()).collect();
        if others.iter().any(|other| other.name.eq_ignore_ascii_case(name)) {
            fail("name", detail!("there is already a service named {name:?}", name));
        }
        checks.line(&format!("{at}/name"), name, 1..=60);
        checks.length(&format!("{at}/hosts"), self.hosts.len(), 0..=MAX_HOSTS, detail!("hosts"));
        if others.len() >= MAX_SERVICES {
            checks
                .fail(at, detail!("a shop can have {most} services: remove one first", most = MAX_SERVICES));
        }
        Service { kind: self.kind, id, name: name.to_owned(), purpose, script, hosts }
    }
}

fn read_id(kind: ServiceKind, typed: &str) -> Result<Option<String>, Detail> {
    let (pattern, expected) = match kind {
        ServiceKind::GoogleAnalytics => (
            "^G-[A-Z0-9]{6,16}$",
            detail!("enter the measurement ID of a web data stream, such as G-AB12CD34EF"),
        ),
        ServiceKind::GoogleAds => (
            "^AW-[0-9]{6,16}(/[A-Za-z0-9_-]{4,64})?$",
            detail!("enter the conversion ID and label, such as AW-123456789/AbCdEfGh"),
        ),
        ServiceKind::Meta => ("^[0-9]{10,20}$", detail!("enter the pixel ID, such as 1234567890123456")),
        ServiceKind::Custom if typed.is_empty() => return Ok(None),
        ServiceKind::Custom => return Err("an ID needs the kind google_analytics, google_ads or meta".into()),
    };
    // The label after the slash is case-sensitive.
    let id = match typed.split_once('/') {
        Some((id, label)) => format!("{}/{}", id.trim().to_ascii_uppercase(), label.trim()),
        None => typed.to_ascii_uppercase(),
    };
    // Google Ads also shows the conversion ID without its prefix.
    let id = if kind == ServiceKind::GoogleAds && !id.starts_with("AW-") { format!("AW-{id}") } else { id };
    let is_valid = regex_lite::Regex::new(pattern).is_ok_and(|pattern| pattern.is_match(&id));
    if is_valid { Ok(Some(id)) } else { Err(expected.into()) }
}

fn read_script(typed: &str) -> Result<String, Detail> {
    let is_alone = !typed.contains(|letter: char| letter.is_whitespace() || "\"'<>".contains(letter));
    let url = https(typed).filter(|url| is_alone && url.as_str().len() <= MAX_SCRIPT_BYTES);
    url.map(String::from).ok_or_else(|| {
        detail!("enter only the script's https address, such as https://chat.example/widget.js").into()
    })
}

/// Accepts a host as vendors list them: also with `https://` or `wss://`.
fn read_host(typed: &str) -> Result<String, Detail> {
    let host = typed.trim().to_lowercase();
    let host = ["https://", "wss://"].iter().find_map(|scheme| host.strip_prefix(scheme)).unwrap_or(&host);
    let (wildcard, name) = host.strip_prefix("*.").map_or(("", host), |name| ("*.", name));
    let url = https(&format!("https://{name}"))
        .filter(|url| url.path() == "/" && url.query().is_none() && !name.contains(char::is_whitespace));
    url.map(|url| format!("{wildcard}{}", url.authority())).ok_or_else(|| {
        refused(typed, detail!("enter a host name, such as api.chat.example or *.chat.example"))
    })
}

/// Returns an https URL whose host a content security policy can name (CSP Level 3, section 2.3.1).
fn https(text: &str) -> Option<Url> {
    let url = Url::parse(text).ok()?;
    let name = url.domain()?;
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let is_name = name.len() <= MAX_HOST_BYTES && name.contains('.') && name.split('.').all(is_label);
    (url.scheme() == "https" && is_name && !url.authority().contains('@')).then_some(url)
}
