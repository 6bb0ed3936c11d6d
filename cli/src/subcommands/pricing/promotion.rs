//! `shopctl promotion`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::pricing::promotion::Promotion as Rule;
use shopnode_api_types::merge_patch;
use shopnode_api_types::pricing::{
    CodesInput, GeneratedCodes, PromotionState, PromotionView, PromotionsQuery, ShopZone, SimulationInput,
};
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
use crate::paging::{self, Paging};
use crate::subcommands::input::pair;
use crate::subcommands::words::word;
use crate::table::{Cell, Table};

/// Manage discount codes and automatic discounts
#[derive(Debug, clap::Subcommand)]
pub enum Promotion {
    /// List promotions with their usage counts
    List {
        /// Only promotions with this in their name, title or code, or with this single-use code
        #[arg(long, value_name = "TEXT")]
        search: Option<String>,
        /// Only promotions in this state: active, scheduled, paused or ended
        #[arg(long, value_parser = word::<PromotionState>)]
        state: Option<PromotionState>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show a promotion with all its conditions
    Show { name: String },
    /// Create a promotion
    Create(Columns),
    /// Change parts of a promotion. An empty value resets one
    Set(Columns),
    /// Create promotions, or update those with the same names. Other promotions are kept
    Import(Sheet),
    /// Export all promotions as CSV, or as JSON (`-o json`)
    Export,
    /// Show how the promotions in a file would have changed past orders
    Simulate(Simulate),
    /// Pause a promotion without deleting it
    Pause { name: String },
    /// Resume a paused promotion
    Resume { name: String },
    /// Delete a promotion. Existing orders keep their discounts
    Delete { name: String },
    /// Generate and print codes for a promotion with single_use_codes
    GenerateCodes {
        name: String,
        /// Number of codes, up to 2000
        count: u32,
        /// Letters and digits with which each code begins
        #[arg(long)]
        prefix: Option<String>,
    },
    /// Export the single-use codes of a promotion as CSV, with the status of each
    ExportCodes { name: String },
    /// Delete all single-use codes of a promotion
    DeleteCodes { name: String },
}

#[derive(Debug, clap::Args)]
pub struct Columns {
    name: Slug,
    /// Any columns that `export` writes, e.g. kind=order_percentage, percent=10 or until=2027-12-24
    #[arg(required = true, value_name = "COLUMN=VALUE", value_parser = pair)]
    values: Vec<(String, String)>,
}

impl Promotion {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { search, state, paging } => {
                paging::list(
                    context,
                    &op::ListPromotions.at([]),
                    paging,
                    |limit, cursor| PromotionsQuery { limit, cursor, q: search.clone(), state },
                    |views| list(views, &context.client.zone()),
                )
                .await
            }
            Self::Show { name } => {
                let answer = context.client.get(&op::GetPromotion.at([&name]), &()).await?;
                context.output.answer(&answer.body, |view| one(view, &context.client.zone()))
            }
            Self::Create(columns) => columns.save(context, true).await,
            Self::Set(columns) => columns.save(context, false).await,
            Self::Import(sheet) => {
                let count = import(context, |stored| sheet.numbered(context, stored)).await?;
                context.output.say(&format!("promotions imported: {count}"));
                Ok(())
            }
            Self::Export if context.output.is_json() => {
                super::export_json(context, &op::ListPromotions.at([])).await
            }
            Self::Export => export(context, &rules(super::all(context, &op::ListPromotions.at([])).await?)),
            Self::Simulate(simulate) => {
                let stored = super::all_if_allowed(context, &op::ListPromotions.at([])).await?;
                if stored.is_none() {
                    context.output.say("warning: dates are read as UTC, because the shop's time zone comes with its promotions");
                }
                let stored = rules(stored.unwrap_or_default());
                let promotions = simulate.draft.rows(context, &stored)?;
                simulate.run(context, SimulationInput { promotions, ..SimulationInput::default() }).await
            }
            Self::Pause { name } => pause(context, &name, true).await,
            Self::Resume { name } => pause(context, &name, false).await,
            Self::Delete { name } => {
                let answer =
                    context.client.change(&op::DeletePromotion.at([&name]), Payload::Nothing).await?;
                context.ended(&answer, &format!("deleted the promotion {name}"))
            }
            Self::GenerateCodes { name, count, prefix } => {
                let body = Payload::json(&CodesInput { count, prefix })?;
                let answer = context.client.change(&op::GeneratePromotionCodes.at([&name]), body).await?;
                if context.output.is_json() {
                    return context.output.line(&answer.body);
                }
                context.output.line(&output::read::<GeneratedCodes>(&answer.body)?.codes.join("\n"))
            }
            Self::ExportCodes { name } => {
                context.output.has_no_json();
                let answer = context.client.get(&op::ExportPromotionCodes.at([&name]), &()).await?;
                answer.body.lines().try_for_each(|line| context.output.line(line))
            }
            Self::DeleteCodes { name } => {
                let answer =
                    context.client.change(&op::DeletePromotionCodes.at([&name]), Payload::Nothing).await?;
                context.ended(&answer, &format!("deleted the codes of {name}"))
            }
        }
    }
}

impl Columns {
    async fn save(&self, context: &Context, is_new: bool) -> Result<(), Failure> {
        let name = &self.name;
        let read = |stored: &[Rule]| match stored.iter().any(|rule| rule.name == *name) {
            true if is_new => Err(Failure::exists("promotion", name)),
            false if !is_new => {
                Err(Failure::Failed(format!("there is no promotion {name}: see `shopctl promotion list`")))
            }
            _ => self.rows(context, stored),
        };
        import(context, read).await?;
        context.output.say(&format!("saved the promotion {name}"));
        Ok(())
    }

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
    read: impl FnOnce(&[Rule]) -> Result<Vec<(u32, Rule)>, Failure>,
) -> Result<usize, Failure> {
    let received: Vec<Value> = super::all(context, &op::ListPromotions.at([])).await?;
    let stored = rules(super::typed(&received)?);
    let received = BTreeMap::from_iter(stored.iter().map(|rule| &rule.name).zip(&received));
    let rules = read(&stored)?;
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
            context
                .output
                .say(&format!("stopped at {} after {done} promotions; it is safe to import again", rule.name))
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

async fn pause(context: &Context, name: &str, paused: bool) -> Result<(), Failure> {
    let view: Value = output::read(&context.client.get(&op::GetPromotion.at([&name]), &()).await?.body)?;
    let edited = merge_patch(view["promotion"].clone(), json!({"paused": paused}));
    let answer = put(context, name, &view, &edited).await?;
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
