//! `shopctl stripe`: connects the shop's Stripe account.

use std::path::PathBuf;

use serde_json::json;
use shop::providers::StripeAccount;
use shopnode_api_types::providers::{StripeCheck, StripeView};
use shopnode_operations::{self as op, Operation};

use super::input::secret;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// Connect the Stripe account that takes card payments
#[derive(Debug, clap::Subcommand)]
pub enum Stripe {
    /// Show the account, and the address for Stripe's webhook
    Show,
    /// Connect an account, or replace its keys
    ///
    /// Without options, the secret key is read from the terminal or from stdin. A key of another account clears the other keys.
    Connect {
        /// File that contains the secret key (`-` for the terminal or stdin)
        #[arg(long, value_name = "FILE")]
        key_file: Option<PathBuf>,
        /// File that contains the webhook's signing secret (`-` for the terminal or stdin)
        #[arg(long, value_name = "FILE")]
        webhook_secret_file: Option<PathBuf>,
        /// Key for Stripe.js in your own storefront. An empty value removes it
        #[arg(long, value_name = "KEY")]
        publishable_key: Option<String>,
    },
    /// Ask Stripe whether it accepts the key that payments use
    Check,
    /// Delete the account's keys from the shop
    Disconnect,
}

impl Stripe {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Show => {
                context.output.answer(&context.client.get(&op::GetStripe.at([]), &()).await?.body, tables)
            }
            Self::Connect { key_file, webhook_secret_file, publishable_key } => {
                let is_bare = webhook_secret_file.is_none() && publishable_key.is_none();
                let key_file = key_file.or_else(|| is_bare.then(|| "-".into()));
                let read =
                    |file: Option<PathBuf>, name| file.map(|file| secret(context, &file, name)).transpose();
                let body = json!({
                    "secret_key": read(key_file, "Secret key")?,
                    "webhook_secret": read(webhook_secret_file, "Webhook signing secret")?,
                    "publishable_key": publishable_key,
                });
                let answer =
                    context.client.change_if(&op::ConnectStripe.at([]), Payload::json(&body)?, None).await?;
                context.changed(&answer, |view: &StripeView| ("connected Stripe".to_owned(), tables(view)))
            }
            Self::Check => {
                let answer = context.client.query(&op::CheckStripe.at([]), &json!({})).await?;
                context.output.answer(&answer.body, |check: &StripeCheck| {
                    let charges = ("charges enabled", Cell::of(check.charges_enabled));
                    let event = ("last webhook event", Cell::maybe(check.last_event_at));
                    vec![Table::details([("account", account(Some(&check.account))), charges, event])]
                })
            }
            Self::Disconnect => {
                context.client.change_if(&op::DisconnectStripe.at([]), Payload::Nothing, None).await?;
                context.output.say("disconnected Stripe");
                Ok(())
            }
        }
    }
}

fn account(account: Option<&StripeAccount>) -> Cell {
    Cell::maybe(account.map(|StripeAccount { id, name, is_live }| {
        format!(
            "{} ({id}, {} mode)",
            name.as_deref().unwrap_or("Unnamed"),
            if *is_live { "live" } else { "test" }
        )
    }))
}

fn tables(view: &StripeView) -> Vec<Table> {
    let failure = view.webhook_failure.as_ref().map(|failure| {
        format!("not set ({failure}); use --webhook-secret-file for a webhook that you add at Stripe")
    });
    vec![Table::details([
        ("account", account(view.account.as_ref())),
        ("webhook", Cell::text(&view.webhook_url)),
        ("webhook secret", Cell::maybe(view.has_webhook_secret.then_some("set").or(failure.as_deref()))),
        ("publishable key", Cell::maybe(view.publishable_key.as_ref())),
        ("base URL", Cell::text(&view.base_url)),
        (
            "from the configuration file",
            Cell::maybe(Some(view.overridden.join(", ")).filter(|it| !it.is_empty())),
        ),
    ])]
}
