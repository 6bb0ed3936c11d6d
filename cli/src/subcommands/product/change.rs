//! `shopctl product change` and `shopctl product reprice`: change many products or prices at once.

use shop::catalog::{Sku, Slug, Status};
use shop::ids::ProductId;
use shop::pricing::Percent;
use shop::{Currency, Money, Timestamp};
use shopnode_api_types::catalog::{PriceChange, ProductChanged, ProductChanges, Sale, VariantChanges};
use shopnode_api_types::{Page, Reference};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::input::pair;
use crate::subcommands::payment::amount;
use crate::subcommands::words::word;
use crate::table::{Cell, Table};

/// Change the status, tags, categories or sale of up to 100 products
#[derive(Debug, clap::Args)]
pub struct Change {
    /// Product slugs, SKUs or ids
    #[arg(required = true)]
    products: Vec<Reference<ProductId>>,
    /// draft, published or archived
    #[arg(long, value_parser = word::<Status>)]
    status: Option<Status>,
    #[arg(long, value_name = "TAG")]
    add_tag: Vec<String>,
    #[arg(long, value_name = "TAG")]
    remove_tag: Vec<String>,
    #[arg(long, value_name = "SLUG")]
    add_category: Option<Slug>,
    #[arg(long, value_name = "SLUG")]
    remove_category: Option<Slug>,
    /// Start or replace the sale with this name. Needs --percent-off or --sale-price
    #[arg(long, value_name = "SLUG")]
    sale: Option<Slug>,
    #[arg(long, value_name = "PERCENT", requires = "sale")]
    percent_off: Option<Percent>,
    /// Round the sale prices to end in these two digits, e.g. 99
    #[arg(long, value_name = "DIGITS", requires = "percent_off")]
    ending: Option<u8>,
    /// Price of every variant during the sale, e.g. 9.99EUR
    #[arg(long, value_name = "AMOUNT", requires = "sale", value_parser = amount::parse)]
    sale_price: Option<Money>,
    /// Start of the sale, e.g. 2027-01-01T00:00:00+01:00 (default: now)
    #[arg(long, value_name = "TIME", requires = "sale")]
    from: Option<Timestamp>,
    /// End of the sale (default: none)
    #[arg(long, value_name = "TIME", requires = "sale")]
    until: Option<Timestamp>,
    /// Remove the sale with this name
    #[arg(long, value_name = "SLUG")]
    end_sale: Option<Slug>,
}

impl Change {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self {
            products, status, add_category, remove_category, end_sale, percent_off, from, until, ..
        } = self;
        let sale = self.sale.map(|list| Sale {
            list,
            percent_off,
            ending: self.ending,
            price: self.sale_price,
            from,
            until,
        });
        let add_tags = self.add_tag;
        let remove_tags = self.remove_tag;
        let body = ProductChanges {
            products,
            status,
            add_tags,
            remove_tags,
            add_category,
            remove_category,
            sale,
            end_sale,
        };
        let answer = context.client.change(&op::ChangeProducts.at([]), Payload::json(&body)?).await?;
        context.changed(&answer, |page: &Page<ProductChanged>| {
            let mut table = Table::new(&["PRODUCT", "TITLE", "RESULT"]);
            for ProductChanged { product, title, is_changed, error } in &page.data {
                let result = error.as_deref().unwrap_or(if *is_changed { "changed" } else { "unchanged" });
                table.row(vec![Cell::text(product), Cell::maybe(title.as_ref()), Cell::text(result)]);
            }
            let changed = page.data.iter().filter(|result| result.is_changed).count();
            (format!("changed {changed} of {} products", page.data.len()), vec![table])
        })?;
        let page: Page<ProductChanged> = output::read(&answer.body)?;
        match page.data.iter().filter(|result| result.error.is_some()).count() {
            0 => Ok(()),
            failed => Err(Failure::Failed(format!("{failed} of the products could not be changed"))),
        }
    }
}

/// Change the prices of variants: all of them, or none
#[derive(Debug, clap::Args)]
pub struct Reprice {
    /// New amounts or changes in per cent, e.g. TEA-1=12.50 or TEA-2=-10%
    #[arg(required = true, value_name = "SKU=PRICE", value_parser = pair)]
    prices: Vec<(String, String)>,
    #[arg(long)]
    currency: Currency,
    /// Change the compare-at prices instead
    #[arg(long)]
    compare_at: bool,
    /// Round changes in per cent to the nearest price with this ending, e.g. 99 or 00
    #[arg(long, value_name = "DIGITS")]
    ending: Option<u8>,
}

impl Reprice {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self { prices, currency, compare_at, ending } = self;
        let change = |(sku, price): (String, String)| {
            let percent = price.ends_with('%').then(|| price.clone());
            let amount = percent.is_none().then(|| amount::parse(&format!("{price}{currency}"))).transpose();
            let amount = amount.map_err(|_| {
                format!("{sku}={price}: expected an amount such as 12.50, or a change such as -10%")
            })?;
            let sku = word::<Sku>(&sku)?;
            let amount = amount.map(|money| money.amount);
            let ending = ending.filter(|_| percent.is_some());
            Ok(PriceChange {
                sku,
                currency,
                compare_at,
                amount,
                percent,
                ending,
                remove: false,
                if_amount: None,
            })
        };
        let prices =
            prices.into_iter().map(change).collect::<Result<Vec<_>, String>>().map_err(Failure::Usage)?;
        let sentence = format!("changed {} prices", prices.len());
        let body = Payload::json(&VariantChanges { prices, stock: Vec::new() })?;
        context.ended(&context.client.change(&op::ChangeVariants.at([]), body).await?, &sentence)
    }
}
