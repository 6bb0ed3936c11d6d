//! `shopctl alert`: tests the destinations of alerts.

use shopnode_api_types::cluster::TestAlertResult;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// Test the alerts about findings
#[derive(Debug, clap::Subcommand)]
pub enum Alert {
    /// Send a test to every destination. Fails if one does not accept it, or if there is none
    Test,
}

impl Alert {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let answer = context.client.change(&op::SendTestAlert.at([]), Payload::Nothing).await?;
        let TestAlertResult { deliveries } = output::read(&answer.body)?;
        if deliveries.is_empty() {
            return Err(Failure::Failed(
                "this node has no destination for alerts: set alerts.owners and a mail server, or \
                 alerts.chat_url_file. A changed setting takes effect when the node restarts"
                    .to_owned(),
            ));
        }
        context.output.answer(&answer.body, tables)?;
        match deliveries.iter().filter(|delivery| delivery.error.is_some()).count() {
            0 => Ok(()),
            failed => Err(Failure::Failed(format!("{failed} of {} deliveries failed", deliveries.len()))),
        }
    }
}

fn tables(result: &TestAlertResult) -> Vec<Table> {
    let mut table = Table::new(&["DESTINATION", "RESULT"]);
    for delivery in &result.deliveries {
        let result = delivery.error.as_deref().unwrap_or("accepted");
        table.row(vec![Cell::text(&delivery.destination), Cell::text(result)]);
    }
    vec![table]
}
