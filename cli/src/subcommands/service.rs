//! `shopctl service`: lists, sets and removes the storefront's third-party services.

use serde_json::{Value, json};
use shop::storefront::{Purpose, ServiceKind};
use shopnode_api_types::storefront::{ServiceInput, ServicesBlocker, ServicesView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::lookup::Lookup;
use crate::table::{Cell, Table};

/// Load Google's, Meta's and other scripts in the storefront, with the visitor's consent
#[derive(Debug, clap::Subcommand)]
pub enum Service {
    /// List the services
    List,
    Get(Lookup),
    /// Add a service. Visitors are asked again
    Create(Set),
    /// Add or replace a service. Visitors are asked again
    Set(Set),
    /// Remove a service
    Remove {
        /// google-analytics, google-ads, meta, or the name of another service
        name: String,
    },
}

#[derive(Debug, clap::Args)]
pub struct Set {
    /// google-analytics, google-ads, meta, or the name of another service
    name: String,
    /// ID at Google or Meta, e.g. G-AB12CD34EF or AW-123456789/AbCdEfGh
    #[arg(long, required_unless_present = "script", conflicts_with = "script")]
    id: Option<String>,
    /// URL of another service's script. Requires the scope *
    #[arg(long, value_name = "URL", requires = "purpose")]
    script: Option<String>,
    /// What visitors agree to
    #[arg(long, value_parser = Purpose::ALL.map(Purpose::as_str))]
    purpose: Option<String>,
    /// Further hosts that the script may reach, e.g. '*.chat.example'. Requires the scope *
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    hosts: Vec<String>,
}

impl Service {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let answer = context.client.get(&op::GetServices.at([]), &()).await?;
        let received: Value = output::read(&answer.body)?;
        if let Ok(blocker) = serde_json::from_value(received["blocked_by"].clone()) {
            context.output.say(match blocker {
                ServicesBlocker::NoConsoleHost => {
                    "warning: this node loads no services: set http.console_url on every node"
                }
                ServicesBlocker::CustomStorefront => "warning: only the built-in storefront loads services",
            });
        }
        let stored = received["services"].as_array().cloned().unwrap_or_default();
        let place = |name: &str| {
            stored.iter().position(|service| service["name"].as_str().map(key) == Some(key(name)))
        };
        let mut services = stored.clone();
        let sentence = match self {
            Self::Get(lookup) => return lookup.run(context, &op::GetServices.at([])).await,
            Self::List => return context.output.answer(&answer.body, tables),
            Self::Create(set) if place(&set.name).is_some() => {
                return Err(Failure::exists("service", set.name));
            }
            Self::Create(set) | Self::Set(set) => {
                let Set { name, id, script, purpose, hosts } = set;
                let kind: ServiceKind = serde_json::from_value(key(&name).into()).unwrap_or_default();
                if id.is_some() && kind == ServiceKind::Custom {
                    return Err(Failure::Usage(
                        "with --id, name google-analytics, google-ads or meta".into(),
                    ));
                }
                let purpose =
                    Purpose::ALL.into_iter().find(|known| Some(known.as_str()) == purpose.as_deref());
                let own_name = (kind == ServiceKind::Custom).then(|| name.clone());
                let at = place(&name);
                if let Some(old) = at.map(|at| &stored[at]) {
                    let usual = if kind == ServiceKind::GoogleAnalytics {
                        Purpose::Analytics
                    } else {
                        Purpose::Marketing
                    };
                    context.warn_of_dropped(&[
                        ("--purpose", purpose.is_none() && old["purpose"] != usual.as_str()),
                        ("--hosts", hosts.is_empty() && old["hosts"].get(0).is_some()),
                    ]);
                }
                let input = ServiceInput { kind, id, name: own_name, purpose, script, hosts };
                match at {
                    Some(at) => services[at] = keep_unknown::<ServiceInput>(&services[at], &input)?,
                    None => services.push(json!(input)),
                }
                format!("saved the service {name}")
            }
            Self::Remove { name } => {
                let missing = || {
                    Failure::Failed(format!("there is no service named {name:?}: see `shopctl service list`"))
                };
                services.remove(place(&name).ok_or_else(missing)?);
                format!("removed the service {name}")
            }
        };
        let payload = Payload::json(&json!({"services": services}))?;
        let answer =
            context.client.change_if(&op::PutServices.at([]), payload, received["revision"].as_u64()).await?;
        context.changed(&answer, |view: &ServicesView| (sentence, tables(view)))
    }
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
