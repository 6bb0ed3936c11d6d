//! `shopctl customer set`: changes what staff record about a customer.

use std::path::PathBuf;

use serde_json::{Value, json};
use shop::ids::CustomerId;
use shopnode_api_types::Reference;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::input;

/// Change a customer's contact details, addresses, group, tax exemptions, tags or note
///
/// An empty value, such as --group '', clears a field.
#[derive(Debug, clap::Args)]
pub struct Set {
    /// Email address or customer id
    id: Reference<CustomerId>,
    /// New email address. It ends the customer's sessions
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    #[command(flatten)]
    fields: Fields,
}

#[derive(Debug, clap::Args)]
pub struct Fields {
    /// Full name
    #[arg(long)]
    name: Option<String>,
    /// Phone number
    #[arg(long, value_name = "NUMBER")]
    phone: Option<String>,
    /// JSON file with an array of addresses, the default first (`-` for stdin). Replaces all addresses
    #[arg(long, value_name = "FILE")]
    addresses: Option<PathBuf>,
    /// Internal note, which the customer does not see
    #[arg(long, value_name = "TEXT")]
    note: Option<String>,
    /// Customer group, for price rules and promotions
    #[arg(long, value_name = "NAME")]
    group: Option<String>,
    /// Area in which the customer pays no tax, e.g. US-TX or US-TX=CERTIFICATE. Can be repeated, and replaces all exemptions
    #[arg(long, value_name = "AREA[=CERTIFICATE]")]
    tax_exempt: Vec<String>,
    /// Company name
    #[arg(long, value_name = "NAME")]
    company: Option<String>,
    /// VAT id with its country prefix
    #[arg(long, value_name = "ID")]
    vat_id: Option<String>,
    /// Language tag, e.g. de
    #[arg(long, value_name = "TAG")]
    language: Option<String>,
    /// Internal tags, separated by commas. Replaces all internal tags
    #[arg(long, value_delimiter = ',')]
    tags: Vec<String>,
    /// Internal metadata. Can be repeated. Other keys are kept
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    metadata: Vec<(String, String)>,
}

pub fn pair(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("expected KEY=VALUE")?;
    Ok((key.trim().to_owned(), value.to_owned()))
}

impl Set {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut patch = self.fields.patch()?.unwrap_or_default();
        if let Some(email) = &self.email {
            patch["email"] = json!(email);
        }
        if patch.is_null() {
            return Err(Failure::Usage("nothing to change: see `shopctl customer set --help`".into()));
        }
        let body = Payload::json(&patch)?;
        let answer = context.client.change_if(&op::PatchAnyCustomer.at([&self.id]), body, None).await?;
        context.ended(&answer, &format!("updated customer {}", self.id))
    }
}

impl Fields {
    /// Returns the merge patch (RFC 7396), if any flag is given.
    pub fn patch(&self) -> Result<Option<Value>, Failure> {
        let mut patch = Value::Null;
        for (field, given) in [("name", &self.name), ("phone", &self.phone)] {
            if let Some(text) = given {
                patch[field] = json!(filled(text));
            }
        }
        if let Some(file) = &self.addresses {
            patch["addresses"] = input::json(file)?;
        }
        for (part, field, given) in [
            ("terms", "group", &self.group),
            ("details", "company", &self.company),
            ("details", "vat_id", &self.vat_id),
            ("details", "language", &self.language),
            ("internal", "note", &self.note),
        ] {
            if let Some(text) = given {
                patch[part][field] = json!(filled(text));
            }
        }
        if !self.tax_exempt.is_empty() {
            let exemption = |text: &str| {
                let (area, certificate) = text.split_once('=').unwrap_or((text, ""));
                json!({"area": area, "certificate": filled(certificate)})
            };
            patch["terms"]["tax_exemptions"] =
                self.tax_exempt.iter().filter_map(|text| filled(text)).map(exemption).collect();
        }
        if !self.tags.is_empty() {
            patch["internal"]["tags"] = self.tags.iter().filter_map(|tag| filled(tag)).collect();
        }
        for (key, value) in &self.metadata {
            patch["internal"]["metadata"][key] = json!(filled(value));
        }
        Ok(Some(patch).filter(|patch| !patch.is_null()))
    }
}

fn filled(text: &str) -> Option<&str> {
    Some(text.trim()).filter(|text| !text.is_empty())
}
