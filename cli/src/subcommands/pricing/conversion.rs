//! `shopctl price missing` and `shopctl price convert`.

use serde_json::json;
use shop::Currency;
use shopnode_api_types::pricing::{
    ConversionInput, ConversionView, MissingPricesQuery, MissingPricesView, UnpricedRule,
};
use shopnode_operations::{self as op, Operation};

use super::MAX_PAGES;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// Show the products, shipping methods, payment methods and promotions that have no price in a currency
#[derive(Debug, clap::Args)]
pub struct Missing {
    /// Default: the shop's currency
    currency: Option<Currency>,
}

/// Add the missing prices in a currency by converting those in another. Existing prices stay
#[derive(Debug, clap::Args)]
pub struct Convert {
    from: Currency,
    to: Currency,
    /// What one unit of FROM is worth in TO, e.g. 1.08. 1 keeps the numbers
    #[arg(long)]
    rate: String,
}

impl Missing {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let query = MissingPricesQuery { currency: self.currency };
        let answer = context.client.get(&op::GetMissingPrices.at([]), &query).await?;
        context.output.answer(&answer.body, |missing: &MissingPricesView| {
            let list =
                |items: Vec<String>| Cell::maybe(Some(items.join(", ")).filter(|text| !text.is_empty()));
            let names =
                |rules: &[UnpricedRule]| list(rules.iter().map(|rule| rule.name.to_string()).collect());
            vec![Table::details([
                ("no price in", Cell::of(missing.currency)),
                ("products", Cell::of(product_count(missing))),
                ("such as", list(missing.products.iter().map(|product| product.title.clone()).collect())),
                ("shipping methods", names(&missing.shipping_methods)),
                ("payment methods", names(&missing.payment_methods)),
                ("promotions", names(&missing.promotions)),
                ("priced in", list(missing.priced_in.iter().map(ToString::to_string).collect())),
            ])]
        })
    }
}

impl Convert {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut input = ConversionInput { from: self.from, to: self.to, rate: self.rate, cursor: None };
        let mut count = 0;
        for _ in 0..MAX_PAGES {
            let answer = context.client.change(&op::ConvertPrices.at([]), Payload::json(&input)?).await?;
            let done: ConversionView = output::read(&answer.body)?;
            count += done.product_count;
            input.cursor = done.next_cursor;
            if input.cursor.is_none() {
                break;
            }
        }
        context.output.say(&format!("products that got prices in {}: {count}", input.to));
        warn(context, Some(input.to)).await;
        if context.output.is_json() {
            context.output.line(
                &json!(ConversionView { product_count: count, next_cursor: input.cursor }).to_string(),
            )?;
        }
        Ok(())
    }
}

fn product_count(missing: &MissingPricesView) -> String {
    format!("{}{}", if missing.count_capped { "at least " } else { "" }, missing.product_count)
}

/// Says what has no price in the shop's currency.
pub async fn warn_of_missing_prices(context: &Context) {
    warn(context, None).await;
}

/// The change before it has succeeded, so a failure here is only a warning too.
async fn warn(context: &Context, currency: Option<Currency>) {
    let answer = context.client.get(&op::GetMissingPrices.at([]), &MissingPricesQuery { currency }).await;
    let Ok(missing) = answer.and_then(|answer| output::read::<MissingPricesView>(&answer.body)) else {
        return context
            .output
            .say("warning: could not check for missing prices: run `shopctl price missing`");
    };
    if missing.is_empty() {
        return;
    }
    let MissingPricesView { currency, shipping_methods, payment_methods, promotions, priced_in, .. } =
        &missing;
    let counts = format!(
        "products: {}, shipping methods: {}, payment methods: {}, promotions: {}",
        product_count(&missing),
        shipping_methods.len(),
        payment_methods.len(),
        promotions.len()
    );
    context.output.say(&format!(
        "warning: without a price in {currency} ({counts}): see `shopctl price missing {currency}`"
    ));
    if let Some(from) = priced_in.first() {
        context.output.say(&format!("to add them: shopctl price convert {from} {currency} --rate RATE"));
    }
}
