//! `shopctl payment pay-later`: shows and sets who may order with the provider `manual`, and the deadline.

use serde_json::{Map, json};
use shop::catalog::Slug;
use shop::payment::ManualPayers;
use shopnode_api_types::settings::SettingsView;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table, word_of};

/// Show or set who may pay later (invoice, bank transfer, cash on delivery), and the payment deadline
#[derive(Debug, clap::Args)]
pub struct PayLater {
    /// Who may pay later. API clients and staff are included in every choice except nobody
    #[arg(long = "for", value_name = "WHO", value_parser = ["everyone", "customers", "clients", "nobody"])]
    who: Option<String>,

    /// With --for customers: only customers in this group. Can be repeated
    #[arg(long = "group", value_name = "NAME", requires = "who")]
    groups: Vec<Slug>,

    /// Cancel new orders that are neither paid nor shipped after this many days
    #[arg(long)]
    days: Option<u32>,

    /// Never cancel new orders for being unpaid
    #[arg(long, conflicts_with = "days")]
    no_deadline: bool,
}

impl PayLater {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        if !self.groups.is_empty() && self.who.as_deref() != Some("customers") {
            return Err(Failure::Usage("--group requires --for customers".into()));
        }
        let mut patch = Map::new();
        if let Some(who) = self.who.as_ref().filter(|who| *who != "nobody") {
            patch.insert("manual_payment_groups".into(), json!(self.groups));
            patch.insert("manual_payments".into(), json!(true));
            patch.insert("manual_payments_for".into(), json!(who));
        } else if self.who.is_some() {
            patch.insert("manual_payments".into(), json!(false));
        }
        if self.days.is_some() || self.no_deadline {
            patch.insert("manual_payment_days".into(), json!(self.days));
        }
        if patch.is_empty() {
            let response = context.client.get(&op::GetSettings.at([]), &()).await?;
            return context.output.answer(&response.body, table);
        }
        let response =
            context.client.change_if(&op::PatchSettings.at([]), Payload::json(&patch)?, None).await?;
        context
            .changed(&response, |settings| ("the settings apply to new orders".to_owned(), table(settings)))
    }
}

fn table(settings: &SettingsView) -> Vec<Table> {
    let who = word_of(&settings.manual_payments_for.unwrap_or(ManualPayers::Everyone));
    let groups: Vec<String> = settings.manual_payment_groups.iter().map(Slug::to_string).collect();
    vec![Table::details([
        ("for", Cell::text(if settings.manual_payments { who.as_str() } else { "nobody" })),
        ("groups", Cell::maybe((!groups.is_empty()).then(|| groups.join(", ")))),
        ("days", Cell::maybe(settings.manual_payment_days)),
    ])]
}
