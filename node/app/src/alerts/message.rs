//! The words of an alert.

use std::collections::BTreeMap;

use shopnode_cluster::alerts::{Delivered, Incident};
use shopnode_gateway::App;
use shopnode_integrations::alerts::{Alert, Message};
use shopnode_integrations::email::templates::harmless;

pub fn about(app: &App, destination: &str, incidents: &BTreeMap<String, Incident>) -> Message {
    let names = |is_open| {
        let wanted = incidents.iter().filter(|(_, incident)| incident.is_open() == is_open);
        Vec::from_iter(wanted.map(|(name, _)| name.as_str())).join(", ")
    };
    let title = match (shop_name(app), names(true).as_str(), names(false).as_str()) {
        (shop, open, "") => format!("{shop} needs attention: {open}"),
        (shop, "", ended) => format!("{shop}, resolved: {ended}"),
        (shop, open, ended) => format!("{shop} needs attention: {open}; resolved: {ended}"),
    };
    let mut text = String::from_iter(incidents.iter().map(|(name, incident)| paragraph(name, incident)));
    text += &format!(
        "Sent by node {}. `shopctl doctor` lists everything that currently needs attention.\n",
        app.node
    );
    let alerts = incidents.iter().map(|(name, incident)| Alert {
        name: name.clone(),
        code: incident.code.clone(),
        node: incident.node,
        cause: incident.cause.clone(),
        began_at: incident.began_at,
        ended_at: incident.ended_at,
        is_known: incident.delivered.get(destination) == Some(&Delivered::Beginning),
    });
    Message { source: source(app), title, text, alerts: alerts.collect() }
}

pub fn test(app: &App) -> Message {
    let text = format!("This is a test from node {}. The shop's alerts arrive here.", app.node);
    let alert = Alert { name: "test".into(), code: "test".into(), cause: text.clone(), ..Alert::default() };
    Message {
        source: source(app),
        title: format!("{}: test alert", shop_name(app)),
        text,
        alerts: vec![alert],
    }
}

fn paragraph(name: &str, incident: &Incident) -> String {
    let Incident { code, cause, command, .. } = incident;
    match (incident.began_at, incident.ended_at) {
        (_, None) => format!("{code}: {cause}\n  What to do: {command}\n  More: shopctl explain {code}\n\n"),
        (None, Some(_)) => format!("Resolved: {name}\n\n"),
        (Some(began), Some(ended)) => {
            let minutes = (ended.since(began) + 30_000) / 60_000;
            format!("Resolved: {name}\n  From {began} to {ended} (about {} min): {cause}\n\n", minutes.max(1))
        }
    }
}

fn shop_name(app: &App) -> String {
    let settings = app.read_now(|view| Ok(shop::settings::settings(view)?));
    settings.map_or_else(|_| source(app), |settings| harmless(&settings.value.store_name))
}

fn source(app: &App) -> String {
    let config = &app.connections.config;
    config.http.public_url.as_ref().and_then(|url| url.host_str()).unwrap_or(&config.cluster.name).to_owned()
}
