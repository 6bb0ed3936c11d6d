//! `shopctl customer application`: shows applications for a business account, and decides on them.

use serde_json::json;
use shop::Private;
use shop::catalog::Slug;
use shop::ids::CustomerId;
use shop::user::application::ApplicationStatus;
use shopnode_api_types::Reference;
use shopnode_api_types::user::{ApplicationView, ApplicationsQuery};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};
use crate::subcommands::words::word;
use crate::table::{Cell, Table};

/// Approve or decline applications for a business account
#[derive(Debug, clap::Subcommand)]
pub enum Application {
    /// List applications, oldest first
    List {
        /// pending, approved or declined (default: pending)
        #[arg(long, value_parser = word::<ApplicationStatus>)]
        status: Option<ApplicationStatus>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show a customer's application
    Get {
        /// Email address or customer id
        id: Reference<CustomerId>,
    },
    /// Approve an application, and put the customer into a group
    Approve {
        /// Email address or customer id
        id: Reference<CustomerId>,
        /// Customer group, e.g. wholesale
        #[arg(long)]
        group: Slug,
    },
    /// Decline an application
    Decline {
        /// Email address or customer id
        id: Reference<CustomerId>,
        /// The reason, which the applicant sees
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
}

impl Application {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let (target, body, done) = match self {
            Self::List { status, paging } => {
                let query = |limit, cursor| ApplicationsQuery { limit, cursor, status };
                return paging::list(context, &op::ListBusinessApplications.at([]), paging, query, list)
                    .await;
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetBusinessApplication.at([&id]), &()).await?;
                return context.output.answer(&answer.body, one);
            }
            Self::Approve { id, group } => {
                (op::ApproveBusinessApplication.at([&id]), json!({"group": group}), "approved")
            }
            Self::Decline { id, reason } => {
                (op::DeclineBusinessApplication.at([&id]), json!({"reason": reason}), "declined")
            }
        };
        let answer = context.client.change(&target, Payload::json(&body)?).await?;
        context.ended(&answer, &format!("{done} the application"))
    }
}

fn list(applications: &[ApplicationView]) -> Table {
    let mut table = Table::new(&["EMAIL", "COMPANY", "VAT ID", "STATUS", "SUBMITTED"]);
    for found in applications {
        table.row(vec![
            Cell::text(found.email.reveal()),
            Cell::text(found.company.reveal()),
            Cell::maybe(found.vat_id.as_ref().map(Private::reveal)),
            Cell::word(&found.status),
            Cell::time(found.created_at),
        ]);
    }
    table
}

fn one(found: &ApplicationView) -> Vec<Table> {
    let text =
        |name, text: &Option<Private<String>>| text.as_ref().map(|text| (name, Cell::text(text.reveal())));
    let rows = [
        Some(("customer", Cell::of(found.customer_id))),
        Some(("status", Cell::word(&found.status))),
        Some(("email", Cell::text(found.email.reveal()))),
        Some(("company", Cell::text(found.company.reveal()))),
        text("VAT id", &found.vat_id),
        found.vat_check.as_ref().map(|check| ("VIES", Cell::word(&check.result))),
        text("phone", &found.phone),
        text("message", &found.message),
        Some(("submitted", Cell::time(found.created_at))),
        found.decided_at.map(|at| ("decided", Cell::time(at))),
        found.group.as_ref().map(|group| ("group", Cell::of(group))),
        text("reason", &found.reason),
    ];
    vec![Table::details(Vec::from_iter(rows.into_iter().flatten()))]
}
