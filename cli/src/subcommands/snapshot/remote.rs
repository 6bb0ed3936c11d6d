//! Reads a shop's records in the form that files have.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use shop::Timestamp;
use shopnode_operations::{self as op, Operation, Route};

use super::json::items;
use super::resources::{Kind, PICKED, Resource, target};
use super::schema::Document;
use crate::client::Client;
use crate::failure::Failure;
use crate::output::read;
use crate::paging::MAX_PAGES;

pub struct Remote<'a> {
    pub client: &'a Client,
    pub document: Document,
    /// The products that were looked up, by the id, slug or SKU that was asked for.
    products: BTreeMap<String, Option<Product>>,
}

#[derive(Clone, serde::Deserialize)]
pub struct Product {
    pub id: String,
    pub slug: String,
    pub updated_at: Timestamp,
}

#[derive(Default)]
pub struct Stored {
    /// `null` if the shop has no such record.
    pub record: Value,
    pub etag: Option<String>,
}

impl<'a> Remote<'a> {
    pub async fn connect(client: &'a Client) -> Result<Self, Failure> {
        let document = Document(read(&client.get(&op::Openapi.at([]), &()).await?.body)?);
        if !document.0["paths"].is_object() {
            return Err(Failure::Unreadable("the server's /openapi.json describes no operations".into()));
        }
        Ok(Self { client, document, products: BTreeMap::new() })
    }

    /// Returns the names of a resource's records. The name of a single record is empty.
    pub async fn names(&self, resource: &Resource) -> Result<Vec<String>, Failure> {
        if self.document.schema(resource).is_none() {
            return Ok(Vec::new());
        }
        let Some((route, pointer)) = resource.list else { return Ok(vec![String::new()]) };
        let mut all = self.list(route).await?;
        all.retain(|item| resource.kind != Kind::Language || item["has_own_texts"] == true);
        Ok(all.iter().filter_map(|item| item.pointer(pointer)?.as_str()).map(str::to_owned).collect())
    }

    pub async fn get(&mut self, resource: &Resource, name: &str) -> Result<Stored, Failure> {
        if let Some((key, value)) = resource.entry_fields() {
            let all = self.list(resource.read).await?;
            let record =
                all.iter().filter_map(|item| Some((item[key].as_str()?, item[value].clone()))).collect();
            return Ok(Stored { record, etag: None });
        }
        let Some(answer) = found(self.client.get(&target(resource.read, name), &()).await)? else {
            return Ok(Stored::default());
        };
        if answer.body.is_empty() {
            return Ok(Stored { record: Value::Null, etag: answer.etag });
        }
        let response: Value = read(&answer.body)?;
        let record = self.document.writable(resource, response.pointer(resource.within).unwrap_or(&response));
        let mut record = resource.without_omitted(record);
        if let Some(Value::Array(picked)) = record.pointer_mut(PICKED) {
            for id in std::mem::take(picked) {
                // A collection may still name a deleted product.
                let product = self.product(id.as_str().unwrap_or_default()).await?;
                picked.extend(product.map(|product| Value::String(product.slug)));
            }
        }
        Ok(Stored { record, etag: answer.etag })
    }

    /// Returns whether the design has a draft other than `wanted`, which an interrupted `apply` leaves.
    pub async fn has_other_draft(&self, wanted: &Value) -> Result<bool, Failure> {
        let draft: Value = read(&self.client.get(&op::GetDesignDraft.at([]), &()).await?.body)?;
        Ok(draft["has_draft"] == true && draft["design"] != *wanted)
    }

    pub async fn product(&mut self, name: &str) -> Result<Option<Product>, Failure> {
        if name.is_empty() {
            return Ok(None);
        }
        if let Some(known) = self.products.get(name) {
            return Ok(known.clone());
        }
        let answer = found(self.client.get(&op::GetProduct.at([&name]), &()).await)?;
        let product = answer.map(|answer| read::<Product>(&answer.body)).transpose()?;
        self.products.insert(name.to_owned(), product.clone());
        Ok(product)
    }

    async fn list(&self, route: Route) -> Result<Vec<Value>, Failure> {
        let mut all = Vec::new();
        let mut query = json!({"limit": 100});
        for _ in 0..MAX_PAGES {
            let page: Value = read(&self.client.get(&target(route, ""), &query).await?.body)?;
            all.extend_from_slice(items(&page["data"]));
            if page["next_cursor"].is_null() {
                return Ok(all);
            }
            query["cursor"] = page["next_cursor"].clone();
        }
        Err(Failure::Failed(format!(
            "{} has more than {MAX_PAGES} pages, the limit for a set-up",
            route.path
        )))
    }
}

/// Turns a 404 into `None`.
pub fn found<T>(result: Result<T, Failure>) -> Result<Option<T>, Failure> {
    match result {
        Err(Failure::Refused(refusal)) if refusal.status == 404 => Ok(None),
        other => other.map(Some),
    }
}
