//! Asks all nodes for their configuration, and compares the answers.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use shop::Code;
use shop::cluster::{self, SharedConfig, SharedValue};
use shopnode_api_types::cluster::{ConfigNodeView, ConfigSettingView, ConfigValueView, ConfigView};
use shopnode_base::config::shared::{is_secret, is_shareable};
use shopnode_base::config::{Listing, Source, default_texts};
use shopnode_cluster::peers::{ConfigReport, ConfigRequest, ConfigResponse};
use shopnode_gateway::{App, Problem};

const SECRET: &str = "(secret)";

type Reports = BTreeMap<u64, Result<ConfigReport, String>>;

pub(super) fn members(app: &App) -> Result<Vec<u64>, Problem> {
    let nodes = app.read_now(|view| Ok(cluster::nodes(view)?))?.value;
    Ok(nodes.into_iter().filter(|(_, node)| node.is_member()).map(|(id, _)| id).collect())
}

/// Returns what the nodes make of `shared`.
pub(crate) async fn survey(
    app: &App,
    shared: &SharedConfig,
    request: fn(SharedConfig) -> ConfigRequest,
) -> Result<ConfigView, Problem> {
    let request = &request(shared.clone());
    let asked = members(app)?.into_iter().map(|id| async move {
        let report = app.cluster.config(id, request).await.and_then(|response| match response {
            ConfigResponse::Report(report) => Ok(report),
            ConfigResponse::Export(_) => Err("it sent no report".to_owned()),
        });
        (id, report)
    });
    let reports = Reports::from_iter(join_all(asked).await);
    let defaults = default_texts().map_err(|error| Problem::new(Code::Internal, error.to_string()))?;
    let keys = Vec::from_iter(defaults.iter().map(|(name, default)| Key { name, default }));
    Ok(ConfigView {
        revision: shared.revision,
        settings: keys.iter().map(|key| key.view(shared, &reports)).collect(),
        nodes: reports.into_iter().map(|(id, report)| node_view(id, report, &keys)).collect(),
    })
}

struct Key<'a> {
    name: &'a str,
    default: &'a str,
}

impl<'a> Key<'a> {
    fn text(&self, listing: &'a Listing) -> &'a str {
        listing.get(self.name).map_or(self.default, |listed| &listed.text)
    }

    /// A secret's fingerprint would let a caller test guesses.
    fn shown(&self, text: &str) -> String {
        if is_secret(self.name) && !text.is_empty() { SECRET } else { text }.to_owned()
    }

    fn view(&self, shared: &SharedConfig, reports: &'a Reports) -> ConfigSettingView {
        let mut groups: BTreeMap<_, Vec<u64>> = BTreeMap::new();
        for (id, report) in reports {
            let Ok(report) = report else { continue };
            let listing = report.next.as_ref().unwrap_or(&report.running);
            let source = listing.get(self.name).map_or(Source::Default, |listed| listed.source);
            groups.entry((self.text(listing), source.as_str())).or_default().push(*id);
        }
        let differs = BTreeSet::from_iter(groups.keys().map(|(text, _)| text)).len() > 1;
        let mut values = Vec::from_iter(groups.into_iter().map(|((text, source), nodes)| ConfigValueView {
            value: self.shown(text),
            source: source.to_owned(),
            nodes,
        }));
        values.sort_by(|one, other| one.nodes.cmp(&other.nodes));
        let stored = shared.get(self.name).map(|value| match value {
            SharedValue::Text(text) => text.clone(),
            SharedValue::Sealed(_) => SECRET.to_owned(),
        });
        ConfigSettingView {
            key: self.name.to_owned(),
            shareable: is_shareable(self.name),
            stored,
            values,
            differs,
        }
    }
}

fn node_view(id: u64, report: Result<ConfigReport, String>, keys: &[Key<'_>]) -> ConfigNodeView {
    let mut view = ConfigNodeView { id, unanswered: None, problem: None, pending_restart: BTreeMap::new() };
    match report {
        Err(cause) => view.unanswered = Some(cause),
        Ok(ConfigReport { next: Err(problem), .. }) => view.problem = Some(problem),
        Ok(ConfigReport { running, next: Ok(next) }) => {
            for key in keys.iter().filter(|key| key.text(&running) != key.text(&next)) {
                view.pending_restart.insert(key.name.to_owned(), key.shown(key.text(&running)));
            }
        }
    }
    view
}
