//! `shopctl paypal`: connects the shop's PayPal account.

use std::path::PathBuf;

use serde_json::json;
use shopnode_api_types::connections::ConnectionView;
use shopnode_operations::{self as op, Operation};

use super::input::secret;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// Connect a PayPal account
///
/// To show it, stop offering it or disconnect it, use `shopctl connection` with the name `paypal`.
#[derive(Debug, clap::Subcommand)]
pub enum Paypal {
    /// Connect an app of your account, or replace its secret
    Connect {
        /// The app's client ID. Omit it to keep the app
        #[arg(long, value_name = "ID")]
        client_id: Option<String>,
        /// File that contains the app's secret (`-` for the terminal or stdin)
        #[arg(long, value_name = "FILE", default_value = "-")]
        secret_file: PathBuf,
        /// The app is in PayPal's sandbox, and moves no money
        #[arg(long, requires = "client_id")]
        sandbox: bool,
    },
    /// Check the stored credentials, and register the webhook if it is missing
    Refresh,
}

impl Paypal {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let body = match self {
            Self::Connect { client_id, secret_file, sandbox } => json!({
                "is_live": client_id.is_some().then_some(!sandbox),
                "client_id": client_id,
                "secret": secret(context, &secret_file, "Secret")?,
            }),
            Self::Refresh => json!({}),
        };
        let answer = context.client.change(&op::ConnectPaypal.at([]), Payload::json(&body)?).await?;
        context.changed(&answer, |view: &ConnectionView| {
            ("PayPal accepts the credentials".to_owned(), tables(view))
        })
    }
}

fn tables(view: &ConnectionView) -> Vec<Table> {
    let webhook = view.settings.get("webhook_url").cloned().unwrap_or_else(|| {
        let failure = view.settings.get("webhook_failure").map(String::as_str);
        format!("cannot register it ({})", failure.unwrap_or("http.public_url is not an https address"))
    });
    vec![Table::details([
        ("client ID", Cell::text(&view.account.id)),
        ("environment", Cell::text(if view.account.is_live { "live" } else { "sandbox" })),
        ("offered", Cell::of(view.offered)),
        ("webhook", Cell::text(&webhook)),
    ])]
}
