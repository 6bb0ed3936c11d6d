//! `shopctl product change` and `shopctl product reprice`: change many products or prices at once.

use serde_json::json;
use shop::catalog::{Sku, Slug, Status};
use shop::ids::ProductId;
use shop::pricing::Percent;
use shop::{Currency, Money};
use shopnode_api_types::catalog::{PriceChange, ProductChanged, VariantChanges};
use shopnode_api_types::pricing::{Bound, date_or_time};
use shopnode_api_types::{Page, Reference};
use shopnode_operations as op;

use crate::failure::Failure;
use crate::output;
use crate::subcommands::input::{pair, word};
use crate::subcommands::payment::amount;
use crate::verb::{Layout, Request, Verb};

pub const CHANGE: Verb = verb! {
    /// Change the status, tags, categories or sale of up to 100 products
    "change"(
        /// Product slugs, SKUs or ids
        products: Vec<Reference<ProductId>> [Required] => "products",
        /// draft, published or archived
        --status: Option<Status> = word => "status",
        --add_tag "TAG": Vec<String> => "add_tags",
        --remove_tag "TAG": Vec<String> => "remove_tags",
        --add_category "SLUG": Option<Slug> => "add_category",
        --remove_category "SLUG": Option<Slug> => "remove_category",
        /// Start or replace the sale with this name. Needs --percent-off or --sale-price
        --sale "SLUG": Option<Slug> => "sale.list",
        --percent_off "PERCENT": Option<Percent> [Requires("sale")] => "sale.percent_off",
        /// Round the sale prices to end in these two digits, e.g. 99
        --ending "DIGITS": Option<u8> [Requires("percent_off")] => "sale.ending",
        /// Price of every variant during the sale, e.g. 9.99EUR
        --sale_price "AMOUNT": Option<Money> [Requires("sale")] = amount::parse => "sale.price",
        /// Start of the sale, e.g. 2027-01-01 or 2027-01-01T09:00:00+01:00 (default: now)
        --from "TIME": Option<String> [Requires("sale"), Day(Bound::Start)] = date_or_time => "sale.from",
        /// Last day or end of the sale (default: none)
        --until "TIME": Option<String> [Requires("sale"), Day(Bound::End)] = date_or_time => "sale.until",
        /// Remove the sale with this name
        --end_sale "SLUG": Option<Slug> => "end_sale",
    ) => change(op::ChangeProducts).says_with(typed!(changed)).shows(&[RESULTS.of("data")]) via change()
};

pub const REPRICE: Verb = verb! {
    /// Change the prices of variants: all of them, or none
    "reprice"(
        /// New amounts or changes in per cent, e.g. TEA-1=12.50 or TEA-2=-10%
        prices "SKU=PRICE": Vec<(String, String)> [Required] = pair,
        --currency: Currency,
        /// Change the compare-at prices instead
        --compare_at: bool,
        /// Round changes in per cent to the nearest price with this ending, e.g. 99 or 00
        --ending "DIGITS": Option<u8>,
    ) => change(op::ChangeVariants) via reprice(prices, currency, compare_at, ending)
};

const RESULTS: Layout = table! {
    "PRODUCT": text("product"),
    "TITLE": text("title") | dash(),
    "RESULT": text("error") | choice("is_changed", "changed", "unchanged"),
};

fn changed(Page { data, .. }: &Page<ProductChanged>) -> String {
    format!("changed {} of {} products", data.iter().filter(|result| result.is_changed).count(), data.len())
}

async fn change(request: Request<'_>) -> Result<(), Failure> {
    let answer = request.send().await?;
    request.report(&answer)?;
    let page: Page<ProductChanged> = output::read(&answer.body)?;
    match page.data.iter().filter(|result| result.error.is_some()).count() {
        0 => Ok(()),
        failed => Err(Failure::Failed(format!("{failed} of the products could not be changed"))),
    }
}

async fn reprice(
    mut request: Request<'_>,
    prices: Vec<(String, String)>,
    currency: Currency,
    compare_at: bool,
    ending: Option<u8>,
) -> Result<(), Failure> {
    let change = |(sku, price): (String, String)| {
        let percent = price.ends_with('%').then(|| price.clone());
        let amount = percent.is_none().then(|| amount::parse(&format!("{price}{currency}"))).transpose();
        let amount = amount.map_err(|_| {
            format!("{sku}={price}: expected an amount such as 12.50, or a change such as -10%")
        })?;
        let sku = word::<Sku>(&sku)?;
        let amount = amount.map(|money| money.amount);
        let ending = ending.filter(|_| percent.is_some());
        Ok(PriceChange { sku, currency, compare_at, amount, percent, ending, remove: false, if_amount: None })
    };
    let prices =
        prices.into_iter().map(change).collect::<Result<Vec<_>, String>>().map_err(Failure::Usage)?;
    let sentence = format!("changed {} prices", prices.len());
    request.fields = json!(VariantChanges { prices, stock: Vec::new() });
    request.context.ended(&request.send().await?, &sentence)
}
