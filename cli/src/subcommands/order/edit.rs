//! `shopctl order edit` and `shopctl order price`.

use shop::catalog::{LineFieldValue, Slug};
use shop::ids::OrderId;
use shop::money::Money;
use shopnode_api_types::Reference;
use shopnode_api_types::order::{
    EditInput, EditPreview, FulfilmentLineInput, LineInput, OrderView, PriceExplanation,
};
use shopnode_operations::{self as op, Operation};

use super::ship::parse_line;
use super::{Confirm, field_values, parse_field, view, with_open_refunds};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table, format_money};

/// Add, swap or remove items of an order that has not shipped
///
/// The difference is refunded, or the customer is asked for it by email.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("change").required(true).multiple(true))]
pub struct Edit {
    /// Order number or id
    id: Reference<OrderId>,
    /// Item to add, e.g. TEA-1 or TEA-1=3. Can be repeated
    #[arg(long, group = "change", value_name = "SKU[=UNITS]", value_parser = parse_item)]
    add: Vec<LineInput>,
    /// Value of a line field for all added items, e.g. engraving=Ada. KEY alone checks a checkbox. Can be repeated
    #[arg(long, requires = "add", value_name = "KEY[=TEXT]", value_parser = parse_field)]
    field: Vec<(Slug, LineFieldValue)>,
    /// Units to remove, e.g. 0=2: the line number from `order get`, and the quantity. Can be repeated
    #[arg(long, group = "change", value_name = "LINE=UNITS", value_parser = parse_line)]
    remove: Vec<FulfilmentLineInput>,
    /// Show the new total without changing the order
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirm: Confirm,
}

impl Edit {
    pub async fn run(mut self, context: &Context) -> Result<(), Failure> {
        let id = self.id.to_string();
        self.add.iter_mut().for_each(|line| line.fields = field_values(&self.field));
        let body = Payload::json(&EditInput { add: self.add, remove: self.remove, ..EditInput::default() })?;
        if self.dry_run {
            let answer = context.client.change(&op::PreviewOrderEdit.at([&id]), body).await?;
            return context.output.answer(&answer.body, preview);
        }
        self.confirm.despite_risks(context, &id, "Edit it anyway?").await?;
        let answer = context.client.change(&op::EditOrder.at([&id]), body).await?;
        context.changed(&answer, |order: &OrderView| {
            let mut sentence =
                format!("the total of order {} is now {}", order.number, format_money(order.total));
            let refunds = order.refunds.iter().filter(|refund| refund.created_at == order.updated_at);
            let refunded = Money::new(refunds.map(|refund| refund.amount.amount).sum(), order.currency);
            if let Some(due) = order.balance_due {
                sentence += &format!(", and {} is left to pay", format_money(due));
            } else if refunded.amount > 0 {
                sentence += &format!(", and {} goes back", format_money(refunded));
            }
            (with_open_refunds(sentence, order), view::with_lines(order))
        })
    }
}

fn preview(preview: &EditPreview) -> Vec<Table> {
    let mut lines = Table::new(&["CHANGE", "SKU", "TITLE", "UNITS", "TOTAL"]);
    for (change, all) in [("add", &preview.added), ("remove", &preview.removed)] {
        for units in all {
            lines.row(vec![
                Cell::text(change),
                Cell::of(&units.sku),
                Cell::text(&units.title),
                Cell::number(units.quantity),
                Cell::money(units.total),
            ]);
        }
    }
    let sums = [
        ("previous total", preview.previous_total),
        ("new total", preview.total),
        ("left to pay", preview.due),
        ("refund", preview.refund),
    ];
    vec![lines, Table::details(sums.map(|(name, amount)| (name, Cell::money(amount))))]
}

fn parse_item(text: &str) -> Result<LineInput, String> {
    let (sku, units) = text.rsplit_once('=').unwrap_or((text, "1"));
    let wrong = || "expected a SKU and a quantity, e.g. TEA-1=3".to_owned();
    Ok(LineInput {
        sku: sku.parse().map_err(|_| wrong())?,
        quantity: units.parse().map_err(|_| wrong())?,
        recipient: None,
        fields: Default::default(),
    })
}

pub async fn explain_price(context: &Context, id: &str) -> Result<(), Failure> {
    let answer = context.client.get(&op::ExplainOrderPrice.at([&id]), &()).await?;
    if context.output.is_json() {
        return context.output.line(&answer.body);
    }
    let PriceExplanation { lines, shipping, total, promotions } = output::read(&answer.body)?;
    for part in lines.iter().chain([&shipping, &total]) {
        context.output.line(&format!("{}: {}", output::clean(&part.title), format_money(part.amount)))?;
        for sentence in &part.sentences {
            context.output.line(&format!("  {}", output::clean(sentence)))?;
        }
    }
    promotions.iter().try_for_each(|sentence| context.output.line(&format!("  {}", output::clean(sentence))))
}
