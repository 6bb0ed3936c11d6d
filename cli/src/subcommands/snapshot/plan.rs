//! Checks a directory, and works out what a shop needs to match it. Nothing here changes the shop.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use shop::catalog::Slug;

use super::compare::{Difference, differences, patch};
use super::directory::Directory;
use super::dumped::Dumped;
use super::edits;
use super::json::{items, members};
use super::media;
use super::remote::Remote;
use super::resources::{Kind, PICKED, RESOURCES, Resource};
use super::schema::Document;
use crate::failure::Failure;
use crate::output::Output;

pub const OTHER_DRAFT: &str =
    "the shop has an unpublished draft: run `shopctl design publish` or `shopctl design discard` first";
const MAX_ERRORS_SHOWN: usize = 50;

type Records = BTreeMap<String, Value>;

#[derive(Default)]
pub struct Plan {
    /// The files that the shop lacks, by their URLs.
    pub uploads: BTreeMap<String, String>,
    /// In the order of writing.
    pub changes: Vec<Change>,
    /// The records that only the shop has.
    pub kept: Vec<String>,
    /// Why the plan cannot be applied to this shop.
    pub obstacles: Vec<String>,
}

pub struct Change {
    pub resource: &'static Resource,
    pub name: String,
    /// The record as it was read, or `null` for a new one.
    pub stored: Value,
    /// `stored`, in a form that can be compared with `new`.
    pub old: Value,
    pub new: Value,
}

impl Change {
    pub fn new(resource: &'static Resource, name: &str, stored: Value, wanted: &Value) -> Self {
        let (old, mut new) = match (resource.normalize(&stored), resource.normalize(wanted)) {
            (_, Ok(new)) if stored.is_null() => (Value::Null, new),
            (Ok(old), Ok(new)) => (old, new),
            // One has a field that is newer than this shopctl.
            _ => (stored.clone(), wanted.clone()),
        };
        if resource.kind == Kind::Field && new["position"] == 0 && !old.is_null() {
            new["position"] = old["position"].clone();
        }
        Self { resource, name: name.to_owned(), stored, old, new }
    }

    pub fn file(&self) -> String {
        self.resource.file(&self.name)
    }

    pub fn action(&self) -> &'static str {
        if self.old.is_null() { "create" } else { "update" }
    }

    pub fn differences(&self) -> Vec<Difference> {
        differences("", &self.old, &self.new)
    }
}

impl Plan {
    pub async fn make(
        remote: &mut Remote<'_>,
        directory: &Directory,
        output: &Output,
    ) -> Result<Self, Failure> {
        directory.check_names(output).map_err(Failure::Usage)?;
        media::check_unchanged(directory).map_err(Failure::Usage)?;
        let mut plan = Self::default();
        let moved = media::moved(remote.client, directory).await?;
        for (resource, mut records) in read(directory, &remote.document)? {
            records.values_mut().for_each(|record| media::replace(record, &moved));
            let existing = remote.names(resource).await?;
            for name in existing.iter().filter(|name| !records.contains_key(*name)) {
                if resource.list.is_some() || !remote.get(resource, name).await?.record.is_null() {
                    plan.kept.push(resource.file(name));
                }
            }
            let mut ordered = Vec::from_iter(&records);
            // An update may free a code that a new promotion takes.
            ordered.sort_by_cached_key(|(name, _)| {
                (ancestors(&records, name).count(), !existing.contains(name))
            });
            for (name, record) in ordered {
                if let Some(parent) = record["details"]["parent"].as_str()
                    && !records.keys().chain(&existing).any(|known| known == parent)
                {
                    let file = resource.file(name);
                    plan.obstacles.push(format!("{file}: /details/parent: there is no collection {parent}"));
                }
                let mut change =
                    Change::new(resource, name, remote.get(resource, name).await?.record, record);
                plan.keep_entries(&mut change);
                plan.find_products(remote, &mut change).await?;
                if !change.differences().is_empty() {
                    plan.add(remote, directory, change).await?;
                }
            }
        }
        Ok(plan)
    }

    /// Makes an obstacle of each change that might undo an edit in the shop.
    pub async fn keep_edits(
        &mut self,
        remote: &mut Remote<'_>,
        directory: &Directory,
    ) -> Result<(), Failure> {
        let dumped = Dumped::read(directory);
        for change in &self.changes {
            self.obstacles.extend(edits::obstacle(remote, &dumped, change).await?);
        }
        Ok(())
    }

    /// Adds what only the shop has to a file that holds several records.
    fn keep_entries(&mut self, change: &mut Change) {
        if change.resource.entry_fields().is_some() {
            for (key, value) in members(&change.old) {
                if change.new.get(key).is_none() {
                    self.kept.push(format!("{}: {key}", change.file()));
                    change.new[key] = value.clone();
                }
            }
            // The shop does not list a SKU without rules.
            if let Some(entries) = change.new.as_object_mut() {
                entries.retain(|key, value| *value != json!([]) || change.old.get(key).is_some());
            }
        }
        if change.resource.kind == Kind::Design
            && let Some(Value::Object(pages)) = change.new.get_mut("pages")
        {
            for (slug, sections) in members(&change.old["pages"]) {
                if self.kept.contains(&format!("pages/{slug}.json")) {
                    pages.entry(slug).or_insert_with(|| sections.clone());
                }
            }
        }
    }

    async fn find_products(&mut self, remote: &mut Remote<'_>, change: &mut Change) -> Result<(), Failure> {
        let file = change.file();
        if change.resource.kind == Kind::Prices {
            for (sku, _) in members(&patch(&change.old, &change.new)) {
                if remote.product(sku).await?.is_none() {
                    self.obstacles
                        .push(format!("{file}: the shop has no SKU {sku}: import its product first"));
                }
            }
        }
        let Some(Value::Array(picked)) = change.new.pointer_mut(PICKED) else { return Ok(()) };
        let known = items(&change.old["details"]["products"]);
        for name in picked.iter_mut().filter(|name| !known.contains(name)) {
            match remote.product(name.as_str().unwrap_or_default()).await? {
                // The file may have a SKU or an earlier slug.
                Some(product) => *name = product.slug.into(),
                None => self
                    .obstacles
                    .push(format!("{file}: {PICKED}: the shop has no product {name}: import it first")),
            }
        }
        Ok(())
    }

    async fn add(
        &mut self,
        remote: &Remote<'_>,
        directory: &Directory,
        change: Change,
    ) -> Result<(), Failure> {
        if change.resource.kind == Kind::Design && remote.has_other_draft(&change.new).await? {
            self.obstacles.push(format!("{}: {OTHER_DRAFT}", change.file()));
        }
        for url in media::urls(&change.new).difference(&media::urls(&change.old)) {
            if self.uploads.contains_key(url) || media::exists(remote.client, url).await? {
                continue;
            }
            match media::find(directory, url) {
                Ok(file) => {
                    self.uploads.insert(url.clone(), file);
                }
                Err(error) => self.obstacles.push(format!("{}: {error}", change.file())),
            }
        }
        self.changes.push(change);
        Ok(())
    }
}

/// Lists the first errors below a heading.
pub fn listed(heading: &str, errors: &[String]) -> String {
    match errors.split_at_checked(MAX_ERRORS_SHOWN) {
        Some((first, rest @ [_, ..])) => format!("{}\n  and {} more", listed(heading, first), rest.len()),
        _ => format!("{heading}\n  {}", errors.join("\n  ")),
    }
}

fn read(directory: &Directory, document: &Document) -> Result<Vec<(&'static Resource, Records)>, Failure> {
    let mut all = Vec::new();
    let mut errors = Vec::new();
    for resource in RESOURCES {
        let records = directory.records(resource).unwrap_or_else(|error| {
            errors.push(error);
            Records::new()
        });
        for (name, record) in &records {
            let mut found = check(document, resource, name, record);
            if ancestors(&records, name).any(|ancestor| ancestor == name) {
                found.push("/details/parent: the collection would be its own ancestor".into());
            }
            errors.extend(found.iter().map(|error| format!("{}: {error}", resource.file(name))));
        }
        all.push((resource, records));
    }
    if errors.is_empty() { Ok(all) } else { Err(Failure::Usage(listed("the set-up is not valid:", &errors))) }
}

fn check(document: &Document, resource: &Resource, name: &str, record: &Value) -> Vec<String> {
    let Some(schema) = document.schema(resource) else {
        return vec![format!("the shop has no {}: upgrade it, or remove the file", resource.write.path)];
    };
    let mut errors = Vec::new();
    if resource.list.is_some() && resource.kind != Kind::Language && name.parse::<Slug>().is_err() {
        errors.push("rename the file: a slug has only lower-case letters, digits, `-` and `_`".into());
    }
    if let Some(field) = resource.name_field.filter(|field| record[field] != name) {
        errors.push(format!("/{field}: expected \"{name}\", as in the name of the file"));
    }
    for (pointer, reason) in resource.omitted.iter().filter(|(pointer, _)| record.pointer(pointer).is_some())
    {
        errors.push(format!("{pointer}: remove this field: {reason}"));
    }
    document.check(&schema, record, "", &mut errors);
    // The node's schema has judged the names, and it may know more of them than this shopctl.
    if let Err(rejection) = resource.normalize(record)
        && !["unknown field", "unknown variant"].iter().any(|kind| rejection.detail.starts_with(kind))
    {
        errors.push(match rejection.errors.first().filter(|at| !at.pointer.is_empty()) {
            Some(at) => format!("{}: {}", at.pointer, at.detail),
            None => rejection.detail.to_string(),
        });
    }
    errors
}

/// Returns the parents of a collection, nearest first. Other records have none.
fn ancestors<'a>(records: &'a Records, name: &str) -> impl Iterator<Item = &'a str> {
    let parent = move |name: &str| records.get(name)?["details"]["parent"].as_str();
    std::iter::successors(parent(name), move |name| parent(name)).take(records.len())
}
