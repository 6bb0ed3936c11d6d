//! `shopctl promotion`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::pricing::promotion::Promotion as Rule;
use shopnode_api_types::merge_patch;
use shopnode_api_types::pricing::{GeneratedCodes, PromotionState, PromotionView, ShopZone, SimulationInput};
use shopnode_files::rule_sheet::{self, Hints, Row, cells};
use shopnode_operations::{self as op, Operation};

use super::file::{Sheet, export};
use super::idle;
use super::simulate::Simulate;
use crate::client::{Answer, Payload};
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, PAGING};
use crate::subcommands::input::{pair, word};
use crate::table::{Cell, Table};
use crate::verb::{Request, Verb};

pub const NOUN: Verb = noun! {
    /// Manage discount codes and automatic discounts
    "promotion":

    /// List promotions with their usage counts
    "list"(
        /// Only promotions with this in their name, title or code, or with this single-use code
        --search "TEXT": Option<String> => "q",
        /// Only promotions in this state: active, scheduled, paused or ended
        --state: Option<PromotionState> = word => "status",
        ..PAGING,
    ) => read(op::ListPromotions) via show_list();
    /// Show a promotion with all its conditions
    "show"(name: String => path) => read(op::GetPromotion) via show();
    /// Create a promotion
    "create"(..columns: Columns) => run(save(columns, true));
    /// Change parts of a promotion. An empty value resets one
    "set"(..columns: Columns) => run(save(columns, false));
    /// Create promotions, or update those with the same names. Other promotions are kept
    "import"(..sheet: Sheet) => run(import_sheet(sheet));
    /// Export all promotions as CSV, or as JSON (`-o json`)
    "export" => run(export_all());
    /// Show how the promotions in a file would have changed past orders
    "simulate"(..simulation: Simulate) => run(simulate(simulation));
    /// Pause a promotion without deleting it
    "pause"(name: String) => run(pause(name, true));
    /// Resume a paused promotion
    "resume"(name: String) => run(pause(name, false));
    /// Delete a promotion. Existing orders keep their discounts
    "delete"(name: String => path) => change(op::DeletePromotion).says("deleted the promotion {$name}");
    /// Generate and print codes for a promotion with single_use_codes
    "generate-codes"(
        name: String => path,
        /// Number of codes, up to 2000
        count: u32 => "count",
        /// Letters and digits with which each code begins
        --prefix: Option<String> => "prefix",
    ) => change(op::GeneratePromotionCodes) via generate_codes();
    /// Export the single-use codes of a promotion as CSV, with the status of each
    "export-codes"(name: String => path) => read(op::ExportPromotionCodes) via export_codes();
    /// Delete all single-use codes of a promotion
    "delete-codes"(name: String => path) => change(op::DeletePromotionCodes)
        .says("deleted the codes of {$name}");
};

arguments! {
    struct Columns {
        name: Slug,
        /// Any columns that `export` writes, e.g. kind=order_percentage, percent=10 or until=2027-12-24
        values "COLUMN=VALUE": Vec<(String, String)> [Required] = pair,
    }
}

async fn show_list(request: Request<'_>) -> Result<(), Failure> {
    let table = |views: Vec<PromotionView>| vec![list(&views, &request.context.client.zone())];
    paging::list_with(&request, &|views| output::decode(views).map(table)).await
}

async fn show(request: Request<'_>) -> Result<(), Failure> {
    let context = request.context;
    context.output.answer(&request.send().await?.body, |view| one(view, &context.client.zone()))
}

async fn import_sheet(context: &Context, sheet: Sheet) -> Result<(), Failure> {
    let count = import(context, async |stored: &[Rule]| sheet.numbered(context, stored).await).await?;
    context.output.say(&format!("promotions imported: {count}"));
    Ok(())
}

async fn export_all(context: &Context) -> Result<(), Failure> {
    if context.output.is_json() {
        return super::export_json(context, &op::ListPromotions.at([])).await;
    }
    export(context, &rules(super::all(context, &op::ListPromotions.at([])).await?))
}

async fn simulate(context: &Context, simulation: Simulate) -> Result<(), Failure> {
    let stored = super::all_if_allowed(context, &op::ListPromotions.at([])).await?;
    if stored.is_none() {
        context
            .output
            .say("warning: dates are read as UTC, because the shop's time zone comes with its promotions");
    }
    let promotions = simulation.draft.rows(context, &rules(stored.unwrap_or_default()))?;
    simulation.run(context, SimulationInput { promotions, ..SimulationInput::default() }).await
}

async fn generate_codes(request: Request<'_>) -> Result<(), Failure> {
    let answer = request.send().await?;
    let output = &request.context.output;
    if output.is_json() {
        return output.line(&answer.body);
    }
    output.line(&output::read::<GeneratedCodes>(&answer.body)?.codes.join("\n"))
}

async fn export_codes(request: Request<'_>) -> Result<(), Failure> {
    let output = &request.context.output;
    output.has_no_json();
    request.send().await?.body.lines().try_for_each(|line| output.line(line))
}

async fn save(context: &Context, columns: Columns, is_new: bool) -> Result<(), Failure> {
    let name = &columns.name;
    let read = async |stored: &[Rule]| match stored.iter().any(|rule| rule.name == *name) {
        true if is_new => Err(Failure::exists("promotion", name)),
        false if !is_new => {
            Err(Failure::Failed(format!("there is no promotion {name}: see `shopctl promotion list`")))
        }
        _ => columns.rows(context, stored),
    };
    import(context, read).await?;
    context.output.say(&format!("saved the promotion {name}"));
    Ok(())
}

impl Columns {
    /// Reads the values as a file of one row, so that they mean the same as in `import`.
    fn rows(&self, context: &Context, stored: &[Rule]) -> Result<Vec<(u32, Rule)>, Failure> {
        let cell = |text: &str| format!(",\"{}\"", text.replace('"', "\"\""));
        let header: String = self.values.iter().map(|(column, _)| cell(column)).collect();
        let row: String = self.values.iter().map(|(_, value)| cell(value)).collect();
        let file = format!("name{header}\n{}{row}\n", self.name);
        let hints = Hints { encoding: None, date_order: None, zone: context.client.zone() };
        let sheet = rule_sheet::read(file.as_bytes(), hints, stored)
            .map_err(|errors| Failure::Usage(errors.join("\n")))?;
        sheet.notes.iter().for_each(|note| context.output.say(note));
        Ok(sheet.rows)
    }
}

fn rules(views: Vec<PromotionView>) -> Vec<Rule> {
    views.into_iter().map(|view| view.promotion).collect()
}

/// Saves the numbered rows that `read` makes of the stored promotions, and returns their count.
async fn import(
    context: &Context,
    read: impl AsyncFnOnce(&[Rule]) -> Result<Vec<(u32, Rule)>, Failure>,
) -> Result<usize, Failure> {
    let received: Vec<Value> = super::all(context, &op::ListPromotions.at([])).await?;
    let stored = rules(super::typed(&received)?);
    let received = BTreeMap::from_iter(stored.iter().map(|rule| &rule.name).zip(&received));
    let rules = read(&stored).await?;
    let mut names = BTreeSet::new();
    let mut codes = BTreeSet::new();
    if let Some((_, twice)) = rules.iter().find(|(_, rule)| {
        !names.insert(&rule.name) || rule.code.as_ref().is_some_and(|code| !codes.insert(code))
    }) {
        return Err(Failure::Usage(format!(
            "the name or code of {} appears twice in the file: nothing was changed",
            twice.name
        )));
    }
    // The shop imports promotions one by one, and would reject such a row after accepting those above it.
    let mut owners: BTreeMap<_, _> =
        stored.iter().filter_map(|rule| Some((rule.code.as_ref()?, &rule.name))).collect();
    let codes_before: BTreeMap<_, _> = owners.iter().map(|(code, name)| (*name, *code)).collect();
    for (row, rule) in &rules {
        if let Some(code) = codes_before.get(&rule.name) {
            owners.remove(code);
        }
        if let Some((code, owner)) = rule.code.as_ref().and_then(|code| owners.get_key_value(code)) {
            return Err(Failure::Failed(format!(
                "nothing was changed\nrow {row}: promotion {owner} already uses the code {code}"
            )));
        }
    }
    idle::promotions(context, &rules).await?;
    for (done, (_, rule)) in rules.iter().enumerate() {
        let view = received.get(&rule.name).copied().unwrap_or(&Value::Null);
        let edited = keep_unknown::<Rule>(&view["promotion"], rule)?;
        put(context, rule.name.as_str(), view, &edited).await.inspect_err(|_| {
            if rules.len() > 1 {
                let name = &rule.name;
                context
                    .output
                    .say(&format!("stopped at {name} after {done} promotions; it is safe to import again"));
            }
        })?;
    }
    Ok(rules.len())
}

/// Saves a promotion, unless it has changed since `view` was read.
async fn put(context: &Context, name: &str, view: &Value, edited: &Value) -> Result<Answer, Failure> {
    let target = op::PutPromotion.at([&name]);
    let body = Payload::json(edited)?;
    match view["revision"].as_u64() {
        None => context.client.change(&target, body).await,
        revision => context.client.change_if(&target, body, revision).await,
    }
}

async fn pause(context: &Context, name: String, paused: bool) -> Result<(), Failure> {
    let view: Value = output::read(&context.client.get(&op::GetPromotion.at([&name]), &()).await?.body)?;
    let edited = merge_patch(view["promotion"].clone(), json!({"paused": paused}));
    let answer = put(context, &name, &view, &edited).await?;
    context.ended(&answer, &format!("the promotion {name} is {}", if paused { "paused" } else { "on" }))
}

fn list(views: &[PromotionView], zone: &ShopZone) -> Table {
    let mut table = Table::new(&["NAME", "CODE", "KIND", "PAUSED", "USED", "HELD", "LIMIT", "UNTIL"]);
    for PromotionView { promotion, uses, .. } in views {
        table.row(vec![
            Cell::of(&promotion.name),
            Cell::maybe(promotion.code.as_ref()),
            Cell::word(&promotion.kind),
            Cell::maybe(promotion.paused.then_some("yes")),
            Cell::number(uses.used),
            Cell::number(uses.held),
            Cell::maybe(promotion.max_uses),
            Cell::maybe(promotion.until.map(|until| zone.show(until))),
        ]);
    }
    table
}

fn one(view: &PromotionView, zone: &ShopZone) -> Vec<Table> {
    let given = Rule::COLUMNS.iter().zip(cells(&view.promotion, zone)).filter(|(_, text)| !text.is_empty());
    let uses = [("used", Cell::of(view.uses.used)), ("held", Cell::of(view.uses.held))];
    let codes = view.promotion.single_use_codes.then(|| ("codes", Cell::of(view.codes)));
    vec![Table::details(given.map(|(column, text)| (column.0, Cell::text(text))).chain(uses).chain(codes))]
}
