//! `shopctl order edit` and `shopctl order price`.

use serde_json::json;
use shop::catalog::{LineFieldValue, Slug};
use shop::money::Money;
use shopnode_api_types::order::{EditPreview, FulfilmentLineInput, LineInput, OrderView, PriceExplanation};
use shopnode_operations::{self as op, Operation};

use super::{CONFIRM, ORDER, confirm_risks, field_values, parse_field, parse_line, view, with_open_refunds};
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table, format_money};
use crate::verb::{Request, Verb};

pub const EDIT: Verb = verb! {
    /// Add, swap or remove items of an order that has not shipped
    ///
    /// The difference is refunded, or the customer is asked for it by email. The shipping charge stays the same.
    "edit"(
        ..ORDER,
        /// Item to add, e.g. TEA-1 or TEA-1=3. Can be repeated
        --add "SKU[=UNITS]": Vec<LineInput> [RequiredGroup("change")] = parse_item,
        /// Value of a line field for all added items, e.g. engraving=Ada. KEY alone checks a checkbox. Can be repeated
        --field "KEY[=TEXT]": Vec<(Slug, LineFieldValue)> [Requires("add")] = parse_field,
        /// Units to remove, e.g. 0=2: the line number from `order get`, and the quantity. Can be repeated
        --remove "LINE=UNITS": Vec<FulfilmentLineInput> [Group("change")] = parse_line => "remove",
        /// Show the new total without changing the order
        --dry_run: bool,
        ..CONFIRM,
    ) => change(op::EditOrder).says_with(typed!(edited)).shows(view::WITH_LINES) via edit(add, field)
};

async fn edit(
    mut request: Request<'_>,
    mut add: Vec<LineInput>,
    fields: Vec<(Slug, LineFieldValue)>,
) -> Result<(), Failure> {
    add.iter_mut().for_each(|line| line.fields = field_values(&fields));
    request.set(&["add"], json!(add));
    let id = request.id().to_owned();
    let target = op::PreviewOrderEdit.at([&id]);
    if request.is_given("dry_run") {
        let answer = request.send_to(&target).await?;
        request.context.output.say("the shipping charge stays the same");
        return request.context.output.answer(&answer.body, preview);
    }
    confirm_risks(&mut request, &id, Some(target), "Edit it anyway?").await?;
    request.finish().await
}

fn edited(order: &OrderView) -> String {
    let mut sentence = format!("the total of order {} is now {}", order.number, format_money(order.total));
    let refunds = order.refunds.iter().filter(|refund| refund.created_at == order.updated_at);
    let refunded = Money::new(refunds.map(|refund| refund.amount.amount).sum(), order.currency);
    if let Some(due) = order.balance_due {
        sentence += &format!(", and {} is left to pay", format_money(due));
    } else if refunded.amount > 0 {
        sentence += &format!(", and {} goes back", format_money(refunded));
    }
    with_open_refunds(sentence, order)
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
    let withheld = [("refunded before", preview.covered), ("waits", preview.waiting)];
    let withheld = withheld.into_iter().filter_map(|(name, amount)| Some((name, amount?)));
    let rows = sums.into_iter().chain(withheld).map(|(name, amount)| (name, Cell::money(amount)));
    vec![lines, Table::details(Vec::from_iter(rows))]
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

pub async fn explain_price(request: Request<'_>) -> Result<(), Failure> {
    let context = request.context;
    let answer = request.send().await?;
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
