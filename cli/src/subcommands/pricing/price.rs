//! `shopctl price`.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use shop::catalog::{Sku, Slug};
use shop::pricing::{Area, PriceRule};
use shop::{Currency, Money};
use shopnode_api_types::pricing::{QuoteView, RulesQuery, VariantPrices};
use shopnode_files::rule_sheet::PriceRow;
use shopnode_operations::{self as op, Operation};

use super::conversion::{Convert, Missing};
use super::file::{Sheet, export};
use super::{idle, view};
use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::subcommands::payment::amount;
use crate::subcommands::product::Variant;
use crate::table::{Cell, Table};

/// This many variants fit into one command, even with all the rules that they may have.
const VARIANTS_PER_COMMAND: usize = 25;

/// Manage sales, quantity prices and price lists, and quote orders
#[derive(Debug, clap::Subcommand)]
pub enum Price {
    /// List the price rules
    List(Paging),
    /// Set the regular price of a variant. Its price rules stay
    Set {
        sku: Sku,
        /// Such as 12.50EUR. Prices in other currencies stay
        #[arg(required = true, value_parser = amount::parse)]
        price: Vec<Money>,
    },
    /// Import price rules. Replaces the rules of the file's variants in the file's price lists, and keeps all
    /// others
    Import(Sheet),
    /// Export all price rules as CSV, or as JSON (`-o json`)
    Export,
    /// Delete a price list or a sale
    Delete {
        list: Slug,
        /// Only for this variant
        #[arg(long)]
        sku: Option<Sku>,
    },
    /// Show what an order would cost now, with a breakdown
    Quote(Quote),
    Missing(Missing),
    Convert(Convert),
}

#[derive(Debug, clap::Args)]
pub struct Quote {
    /// Order lines, e.g. TEA-1 or TEA-1=3
    #[arg(required = true, value_name = "SKU[=UNITS]")]
    lines: Vec<String>,
    /// Default: the shop's currency
    #[arg(long)]
    currency: Option<Currency>,
    /// Shipping destination, e.g. FR or US-TX/78701
    #[arg(long, value_name = "PLACE")]
    to: Option<Area>,
    /// Promotion code. Can be repeated
    #[arg(long)]
    code: Vec<String>,
    /// Shipping method (default: the cheapest)
    #[arg(long)]
    method: Option<Slug>,
}

impl Price {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List(paging) => {
                paging::list(
                    context,
                    &op::ListPrices.at([]),
                    paging,
                    |limit, cursor| RulesQuery { limit, cursor },
                    |found| view::rules(context, &rows(found)),
                )
                .await
            }
            Self::Export if context.output.is_json() => {
                super::export_json(context, &op::ListPrices.at([])).await
            }
            Self::Export => export(context, &rows(&super::all(context, &op::ListPrices.at([])).await?)),
            Self::Import(sheet) => {
                let received: Vec<Value> = super::all(context, &op::ListPrices.at([])).await?;
                let stored: Vec<VariantPrices> = super::typed(&received)?;
                let rules = sheet.numbered(context, &rows(&stored))?;
                idle::prices(context, &rules).await?;
                let mut lists = BTreeMap::<Slug, BTreeMap<Sku, Vec<PriceRule>>>::new();
                for (_, PriceRow { sku, rule }) in rules {
                    lists.entry(rule.list.clone()).or_default().entry(sku).or_default().push(rule);
                }
                let received = BTreeMap::from_iter(stored.iter().map(|variant| &variant.sku).zip(&received));
                let mut changes = BTreeMap::<Slug, BTreeMap<Sku, Value>>::new();
                for (list, variants) in lists {
                    let change = changes.entry(list).or_default();
                    for (sku, rules) in variants {
                        let old = received.get(&sku).map_or(&Value::Null, |variant| &variant["rules"]);
                        change.insert(sku, keep_unknown::<Vec<PriceRule>>(old, &rules)?);
                    }
                }
                for (list, variants) in changes {
                    replace(context, &list, variants).await?;
                }
                Ok(())
            }
            Self::Delete { list, sku } => {
                let mut found = rows(&super::all(context, &op::ListPrices.at([])).await?);
                found.retain(|row| row.rule.list == list && sku.as_ref().is_none_or(|sku| row.sku == *sku));
                if found.is_empty() {
                    return Err(Failure::Failed(format!(
                        "the list {list} has no such prices: see `shopctl price list`"
                    )));
                }
                replace(context, &list, found.into_iter().map(|row| (row.sku, json!([]))).collect()).await
            }
            Self::Set { sku, price } => Variant::with_prices(sku, price).run(context).await,
            Self::Quote(quote) => quote.run(context).await,
            Self::Missing(missing) => missing.run(context).await,
            Self::Convert(convert) => convert.run(context).await,
        }
    }
}

fn rows(variants: &[VariantPrices]) -> Vec<PriceRow> {
    let rules = variants.iter().flat_map(|variant| variant.rules.iter().map(|rule| (&variant.sku, rule)));
    rules.map(|(sku, rule)| PriceRow { sku: sku.clone(), rule: rule.clone() }).collect()
}

async fn replace(context: &Context, list: &Slug, variants: BTreeMap<Sku, Value>) -> Result<(), Failure> {
    let variants: Vec<_> =
        variants.into_iter().map(|(sku, rules)| json!({"sku": sku, "rules": rules})).collect();
    for (step, part) in variants.chunks(VARIANTS_PER_COMMAND).enumerate() {
        let body = Payload::json(&json!({"list": list, "variants": part}))?;
        let done = step * VARIANTS_PER_COMMAND;
        let put = context.client.change(&op::PutPrices.at([]), body).await;
        put.inspect_err(|_| {
            context
                .output
                .say(&format!("stopped in the list {list} after {done} variants; it is safe to retry"))
        })?;
    }
    context.output.say(&format!("variants changed in the list {list}: {}", variants.len()));
    Ok(())
}

impl Quote {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let currency = match self.currency {
            Some(currency) => currency,
            None => shop_currency(context).await?,
        };
        let lines = self.lines.iter().map(|line| line.rsplit_once('=').unwrap_or((line, "1")));
        let lines: Vec<_> = lines.map(|(sku, quantity)| json!({"sku": sku, "quantity": quantity})).collect();
        let to = self.to.map(
            |to| json!({"country": to.country(), "region": to.region(), "postal_code": to.postal_code()}),
        );
        let body = json!({
            "currency": currency, "lines": lines, "shipping_address": to, "codes": self.code, "shipping_method": self.method,
        });
        let answer = context.client.change(&op::Quote.at([]), Payload::json(&body)?).await?;
        context.output.answer(&answer.body, |quote: &QuoteView| {
            let sums = [
                ("subtotal", quote.subtotal),
                ("discount", quote.discount),
                ("shipping", quote.shipping),
                ("tax", quote.tax),
                ("tax in prices", quote.tax_in_prices),
                ("total", quote.total),
            ];
            let obstacles = quote.obstacles.iter().map(|obstacle| ("obstacle", Cell::text(&obstacle.detail)));
            let sums = Table::details(
                sums.into_iter().map(|(name, money)| (name, Cell::money(money))).chain(obstacles),
            );
            [sums, view::breakdown(&quote.pricing, currency)]
                .into_iter()
                .filter(|table| !table.is_empty())
                .collect()
        })
    }
}

async fn shop_currency(context: &Context) -> Result<Currency, Failure> {
    #[derive(serde::Deserialize)]
    struct Storefront {
        currency: Option<Currency>,
    }
    let answer = context.client.get(&op::GetStoreStorefront.at([]), &()).await?;
    let currency = output::read::<Storefront>(&answer.body)?.currency;
    currency.ok_or_else(|| Failure::Failed("the shop does not name its currency: pass --currency".into()))
}
