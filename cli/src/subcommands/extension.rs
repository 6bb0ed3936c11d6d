//! `shopctl extension`: servers that take payments, sell labels or give advice at the checkout.

use std::path::PathBuf;

use shop::Private;
use shop::catalog::Slug;
use shopnode_api_types::connections::{ConnectionView, ExtensionCreated, ExtensionInput, ExtensionRefresh};
use shopnode_api_types::webhook::WebhookRotation;
use shopnode_operations::{self as op, Operation};

use super::extension_check::Authoring;
use super::{connection, input, webhook};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// Add and test extensions. `list`, `get`, `set` and `remove` are those of `shopctl connection`
#[derive(Debug, clap::Subcommand)]
pub enum Extension {
    /// Add an extension, and print its signing secret
    Add {
        /// Letters, digits and hyphens, e.g. mollie
        name: String,
        url: String,
        /// Send it names, street addresses, email addresses and phone numbers. Payments and labels need them
        #[arg(long)]
        personal_data: bool,
        /// File with a secret that the extension already has (- for stdin)
        #[arg(long, value_name = "FILE")]
        secret_file: Option<PathBuf>,
    },
    /// Read the extension's manifest: its account, its mode, and what it provides
    Refresh {
        name: Slug,
        /// New URL
        #[arg(long)]
        url: Option<String>,
    },
    /// Replace the signing secret, and print the new one
    Rotate {
        name: Slug,
        /// How long the current secret signs too (default: one day). Use 0 after a leak
        #[arg(long, value_name = "SECONDS")]
        overlap: Option<u32>,
    },
    #[command(flatten)]
    Authoring(Authoring),
    #[command(flatten)]
    Connection(connection::Connection),
}

impl Extension {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = &context.client;
        match self {
            Self::Connection(verb) => verb.run(context).await,
            Self::Authoring(verb) => verb.run(&context.output).await,
            Self::Add { name, url, personal_data, secret_file } => {
                let secret = secret_file
                    .map(|file| input::secret(context, &file, "Signing secret"))
                    .transpose()?
                    .map(Private);
                let body = Payload::json(&ExtensionInput { name, url, personal_data, secret })?;
                context.changed(&client.change(&op::AddExtension.at([]), body).await?, added)
            }
            Self::Refresh { name, url } => {
                let body = Payload::json(&ExtensionRefresh { url })?;
                context.changed(
                    &client.change(&op::RefreshExtension.at([&name]), body).await?,
                    |view: &ConnectionView| {
                        let next = format!(
                            "; to use the extension, run `shopctl connection set {name} --offered true`"
                        );
                        (
                            format!("read the manifest{}", if view.offered { "" } else { &next }),
                            connection::one(view),
                        )
                    },
                )
            }
            Self::Rotate { name, overlap } => {
                let body = Payload::json(&WebhookRotation { overlap_seconds: overlap })?;
                context.changed(
                    &client.change(&op::RotateExtensionSecret.at([&name]), body).await?,
                    webhook::rotated,
                )
            }
        }
    }
}

fn added(new: &ExtensionCreated) -> (String, Vec<Table>) {
    let next = format!("run `shopctl extension refresh {}`", new.name);
    let Some(secret) = &new.secret else { return (format!("added the extension; now {next}"), Vec::new()) };
    let details = Table::details([("secret", Cell::text(secret.reveal()))]);
    (format!("added the extension; give it this secret, which is not shown again, and {next}"), vec![details])
}
