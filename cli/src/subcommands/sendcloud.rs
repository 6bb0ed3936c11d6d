//! `shopctl sendcloud`: the keys with which the shop buys labels.

use std::path::PathBuf;

use serde_json::json;
use shopnode_api_types::connections::ConnectionView;
use shopnode_operations::{self as op, Operation};

use super::input::secret;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;

/// Connect Sendcloud, for labels, tracking and pickup points
#[derive(Debug, clap::Subcommand)]
pub enum Sendcloud {
    /// Check and save the keys. `shopctl connection` shows and removes the connection
    Connect {
        /// Public key of a "Sendcloud API" integration
        #[arg(long, value_name = "KEY")]
        public_key: String,
        /// File that contains the secret key (`-` for the terminal or stdin)
        #[arg(long, value_name = "FILE", default_value = "-")]
        secret_key_file: PathBuf,
    },
}

impl Sendcloud {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self::Connect { public_key, secret_key_file } = self;
        let body =
            json!({"public_key": public_key, "secret_key": secret(context, &secret_key_file, "Secret key")?});
        let answer = context.client.change(&op::ConnectSendcloud.at([]), Payload::json(&body)?).await?;
        let said = "connected Sendcloud: it has no test mode, so try the free service sendcloud:letter first";
        context.changed(&answer, |_: &ConnectionView| (said.to_owned(), Vec::new()))?;
        // This fails without a sender's address, as every label would.
        let query = json!({"connection": "sendcloud"});
        if let Err(failure) = context.client.get(&op::ListCarrierServices.at([]), &query).await {
            context.output.say(&format!("warning: {failure}"));
        }
        Ok(())
    }
}
