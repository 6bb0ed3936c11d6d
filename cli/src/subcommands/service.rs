//! `shopctl service`: lists, sets and removes the storefront's third-party services.

use clap::builder::PossibleValuesParser;
use serde_json::{Value, json};
use shop::storefront::{Purpose, ServiceKind};
use shopnode_api_types::storefront::{ServiceInput, ServicesBlocker, ServicesView};
use shopnode_operations::{self as op, Operation};

use super::lookup::NAME;
use crate::client::Answer;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};
use crate::verb::{Layout, OptionalList, Request, Verb, View};

pub const NOUN: Verb = noun! {
    /// Load Google's, Meta's and other scripts in the storefront, with the visitor's consent
    "service":

    /// List the services
    "list" => read(op::GetServices).shows(SERVICES) via list();
    /// Show one entry of `list` with all its fields
    "get"(..NAME) => lookup(op::GetServices) via get();
    /// Add a service. Visitors are asked again
    "create"(..set: Set) => change(op::PutServices).if_match().shows(SERVICES) via save(set, true);
    /// Add a service, or change parts of it. Visitors are asked again
    "set"(..set: Set) => change(op::PutServices).if_match().shows(SERVICES) via save(set, false);
    /// Remove a service
    "remove"(
        /// google-analytics, google-ads, meta, or the name of another service
        name: String,
    ) => change(op::PutServices).if_match().says("removed the service {$name}").shows(SERVICES)
        via remove(name);
};

arguments! {
    struct Set {
        /// google-analytics, google-ads, meta, or the name of another service
        name: String,
        /// ID at Google or Meta, e.g. G-AB12CD34EF or AW-123456789/AbCdEfGh
        --id: Option<String> [Excludes(&["script"])],
        /// URL of another service's script. Requires the scope *
        --script "URL": Option<String>,
        /// What visitors agree to
        --purpose: Option<String> = PossibleValuesParser::new(Purpose::ALL.map(Purpose::as_str)),
        /// Further hosts that the script may reach, e.g. '*.chat.example'. Without a value, none. Requires the scope *
        --hosts "LIST": OptionalList<String> [Commas, Other(|arg| arg.num_args(0..=1))],
    }
}

const SERVICES: View = &[Layout::several(typed!(tables))];

/// Reads the services, and warns if visitors cannot get them.
async fn read(context: &Context) -> Result<Answer, Failure> {
    let answer = context.client.get(&op::GetServices.at([]), &()).await?;
    if let Ok(blocker) = output::decode(&output::read::<Value>(&answer.body)?["blocked_by"]) {
        context.output.say(match blocker {
            ServicesBlocker::NoConsoleHost => {
                "warning: this node loads no services: set http.console_url on every node"
            }
            ServicesBlocker::CustomStorefront => "warning: only the built-in storefront loads services",
        });
    }
    Ok(answer)
}

async fn list(request: Request<'_>) -> Result<(), Failure> {
    request.report(&read(request.context).await?)
}

async fn get(request: Request<'_>) -> Result<(), Failure> {
    read(request.context).await?;
    request.finish().await
}

/// Returns the stored services, and aims the request at their revision.
async fn stored(request: &mut Request<'_>) -> Result<Vec<Value>, Failure> {
    let received: Value = output::read(&read(request.context).await?.body)?;
    request.revision = received["revision"].as_u64();
    Ok(received["services"].as_array().cloned().unwrap_or_default())
}

fn position(services: &[Value], name: &str) -> Option<usize> {
    services.iter().position(|service| service["name"].as_str().map(key) == Some(key(name)))
}

async fn save(mut request: Request<'_>, set: Set, must_be_new: bool) -> Result<(), Failure> {
    let Set { name, id, script, purpose, hosts } = set;
    let mut services = stored(&mut request).await?;
    let at = position(&services, &name);
    if must_be_new && at.is_some() {
        return Err(Failure::exists("service", name));
    }
    let kind: ServiceKind = serde_json::from_value(key(&name).into()).unwrap_or_default();
    if id.is_some() && kind == ServiceKind::Custom {
        return Err(Failure::Usage("with --id, name google-analytics, google-ads or meta".into()));
    }
    let purpose = Purpose::ALL.into_iter().find(|known| Some(known.as_str()) == purpose.as_deref());
    let old: ServiceInput = match at {
        Some(at) => output::decode(&services[at]).map_err(output::unreadable)?,
        None if id.is_some() || (script.is_some() && purpose.is_some()) => ServiceInput::default(),
        None => return Err(Failure::Usage("a new service needs --id, or --script and --purpose".into())),
    };
    let input = ServiceInput {
        kind,
        id: id.or(old.id),
        name: old.name.or((kind == ServiceKind::Custom).then_some(name)),
        purpose: purpose.or(old.purpose),
        script: script.or(old.script),
        hosts: hosts.unwrap_or(old.hosts),
    };
    match at {
        Some(at) => services[at] = keep_unknown::<ServiceInput>(&services[at], &input)?,
        None => services.push(json!(input)),
    }
    request.set(&["services"], services.into());
    request.report_as(&request.send().await?, "saved the service {$name}")
}

async fn remove(mut request: Request<'_>, name: String) -> Result<(), Failure> {
    let mut services = stored(&mut request).await?;
    let missing =
        || Failure::Failed(format!("there is no service named {name:?}: see `shopctl service list`"));
    services.remove(position(&services, &name).ok_or_else(missing)?);
    request.set(&["services"], services.into());
    request.finish().await
}

/// Makes `Google Ads` and `google-ads` the same, and the name of their kind.
fn key(name: &str) -> String {
    name.trim().to_lowercase().replace([' ', '-'], "_")
}

fn tables(view: &ServicesView) -> Vec<Table> {
    let mut table = Table::new(&["NAME", "PURPOSE", "ID OR SCRIPT", "HOSTS"]);
    for service in &view.services {
        let source = service.id.as_deref().or(service.script.as_deref()).unwrap_or_default();
        table.row(
            [service.name.as_str(), service.purpose.as_str(), source, &service.hosts.join(", ")]
                .map(Cell::text)
                .into(),
        );
    }
    vec![table]
}
