//! `shopctl apply`.

use reqwest::Method;
use reqwest::header::{HeaderMap, IF_MATCH};
use serde_json::{Value, json};
use shopnode_api_types::from_value;
use shopnode_api_types::storefront::remove_omitted_third_level;
use shopnode_operations::{self as op, Operation, Target};

use super::compare::patch;
use super::directory::Directory;
use super::edits::traceparent;
use super::json::members;
use super::media;
use super::plan::{Change, OTHER_DRAFT, Plan, listed};
use super::remote::Remote;
use super::resources::{Kind, PICKED, target};
use crate::client::{Answer, Client, Payload, fresh_key, header_value};
use crate::context::Context;
use crate::failure::Failure;
use crate::output::read;
use crate::verb::Verb;

/// The number of redirects, or of SKUs with all their rules, in one request.
const ENTRIES_PER_REQUEST: usize = 25;

pub const APPLY: Verb = verb! {
    /// Bring the shop to the set-up in a directory, as `dump` writes it
    ///
    /// Creates and updates records, and deletes none. The tax table, the shipping table and the design are one record each, so
    /// they lose the rows that their files lack. `shopctl diff` shows the changes first.
    "apply" => workflow(Apply)
};

arguments! {
    struct Apply {
        ..directory: Directory,
        /// Also replace the records that are not as the last `dump` or `apply` left them
        --overwrite: bool,
    }
}

impl Apply {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let output = &context.output;
        let mut remote = Remote::connect(&context.client).await?;
        let mut plan = Plan::make(&mut remote, &self.directory, output).await?;
        if !self.overwrite {
            plan.keep_edits(&mut remote, &self.directory).await?;
        }
        if !plan.obstacles.is_empty() {
            return Err(Failure::Failed(listed("nothing was changed:", &plan.obstacles)));
        }
        let files =
            Vec::from_iter(plan.uploads.values().cloned().chain(plan.changes.iter().map(Change::file)));
        let mut done = 0;
        let result = self.execute(context, &mut remote, &plan, &mut done).await;
        let (applied, left) = files.split_at(done);
        if let Some(failed) = left.first() {
            output
                .say(&listed(&format!("stopped at {failed}; another `shopctl apply` continues with:"), left));
        } else if applied.is_empty() {
            output.say("nothing to change");
        }
        let summary = json!({"applied": applied, "left": left});
        let printed = if output.is_json() { output.line(&summary.to_string()) } else { Ok(()) };
        result.and(printed)
    }

    /// Counts the files that are done in `done`.
    async fn execute(
        &self,
        context: &Context,
        remote: &mut Remote<'_>,
        plan: &Plan,
        done: &mut usize,
    ) -> Result<(), Failure> {
        for (url, file) in &plan.uploads {
            let (target, payload) = media::upload(&self.directory, file, url).map_err(Failure::Failed)?;
            let uploaded = send(remote.client, &target, payload, None).await?;
            if !media::exists(remote.client, url).await? {
                let view: Value = read(&uploaded.body)?;
                let stored = view["url"].as_str().unwrap_or_default();
                return Err(Failure::Failed(format!(
                    "{file} is not the content of {url}, because it was edited or has lost its metadata: restore \
                     the file, or replace that URL by {stored} in your files"
                )));
            }
            context.output.say(&format!("uploaded {file}"));
            *done += 1;
        }
        for change in &plan.changes {
            write(remote, change).await?;
            context.output.say(&format!("{}d {}", change.action(), change.file()));
            *done += 1;
            // The shop tidies some values, such as HTML and colours. They would be written again each time.
            if let Ok(stored) = remote.get(change.resource, &change.name).await {
                let rest =
                    Change::new(change.resource, &change.name, stored.record, &change.new).differences();
                if let Some(first) = rest.iter().find(|rest| !(rest.old.is_null() && rest.new == json!([]))) {
                    context.output.say(&format!(
                        "warning: {}: the shop now has {} in another form, which `shopctl dump` writes",
                        change.file(),
                        first.pointer
                    ));
                }
            }
        }
        Ok(())
    }
}

async fn write(remote: &mut Remote<'_>, change: &Change) -> Result<(), Failure> {
    let Change { resource, name, old, new, .. } = change;
    let client = remote.client;
    // Some records share a revision, so this run's earlier writes may have outdated the plan's tags.
    let mut stored = remote.get(resource, name).await?;
    if stored.record != change.stored {
        return Err(Failure::Failed(format!(
            "{} has just changed in the shop: check `shopctl diff`",
            change.file()
        )));
    }
    match resource.kind {
        Kind::Prices | Kind::Redirects => return write_entries(client, change).await,
        Kind::Design => return publish(remote, new, stored.etag).await,
        Kind::Language if old.is_null() => {
            let own_name = new["texts"]["language.name"].as_str().map(toml::Value::from);
            let file = own_name.map(|name| format!("language.name = {name}")).unwrap_or_default();
            let body = Payload::json(&json!({"file": file}))?;
            stored.etag = send(client, &op::PutLanguage.at([name]), body, None).await?.etag;
        }
        _ => {}
    }
    let route = resource.create.filter(|_| old.is_null()).unwrap_or(resource.write);
    let mut body = if *route.method == Method::PATCH { patch(old, new) } else { new.clone() };
    if let Ok(menus) = from_value(old["menus"].clone()) {
        remove_omitted_third_level(&mut body, &menus);
    }
    for picked in body.pointer_mut(PICKED).and_then(Value::as_array_mut).into_iter().flatten() {
        let product = remote.product(picked.as_str().unwrap_or_default()).await?;
        *picked =
            product.ok_or_else(|| Failure::Failed(format!("the shop has no product {picked}")))?.id.into();
    }
    send(client, &target(route, name), Payload::json(&body)?, stored.etag).await?;
    Ok(())
}

async fn write_entries(client: &Client, change: &Change) -> Result<(), Failure> {
    let changed = patch(&change.old, &change.new);
    for entries in Vec::from_iter(members(&changed)).chunks(ENTRIES_PER_REQUEST) {
        let body: Value = if change.resource.kind == Kind::Prices {
            let variants = entries.iter().map(|(sku, rules)| json!({"sku": sku, "rules": rules}));
            json!({"variants": Vec::from_iter(variants)})
        } else {
            entries.iter().map(|&(from, to)| (from, to.clone())).collect()
        };
        send(client, &target(change.resource.write, ""), Payload::json(&body)?, None).await?;
    }
    Ok(())
}

async fn publish(remote: &Remote<'_>, design: &Value, etag: Option<String>) -> Result<(), Failure> {
    if remote.has_other_draft(design).await? {
        return Err(Failure::Failed(OTHER_DRAFT.into()));
    }
    let saved = send(remote.client, &op::PutDesignDraft.at([]), Payload::json(design)?, etag).await?;
    let draft: Value = read(&saved.body)?;
    if draft["has_draft"] == true {
        let body = Payload::json(&json!({"if_revision": draft["revision"]}))?;
        send(remote.client, &op::PublishDesign.at([]), body, None).await?;
    }
    Ok(())
}

/// Sends a change with a key of its own. The user never needs the key, because each run compares first.
async fn send(
    client: &Client,
    target: &Target,
    payload: Payload,
    etag: Option<String>,
) -> Result<Answer, Failure> {
    let mut headers = HeaderMap::new();
    headers.insert("idempotency-key", header_value(&fresh_key())?);
    headers.insert("traceparent", traceparent()?);
    if let Some(etag) = etag {
        headers.insert(IF_MATCH, header_value(&etag)?);
    }
    match client.send(target, Vec::new(), payload, headers).await {
        Err(Failure::Unknown { reason, .. }) => Err(Failure::Unknown { key: None, reason }),
        other => other,
    }
}
