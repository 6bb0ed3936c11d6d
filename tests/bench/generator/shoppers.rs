//! Visitors of the demo shop's storefront. Each has a new browser.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use futures::stream::{self, StreamExt, TryStreamExt};
use serde_json::{Value, json};
use tokio::task::LocalSet;

use crate::browser::Browser;
use crate::closed_loop::{Client, Work};
use crate::figures::Times;
use crate::order::random;
use crate::purchase::{STEPS, Step, buy, is_sold_out};

const VISITS_PER_PURCHASE: usize = 10;
/// The time within which all visitors of a drop arrive.
const ARRIVAL: Duration = Duration::from_secs(1);
/// How many error pages a visitor of a drop reloads before giving up.
const MAX_RELOADS: usize = 20;

#[derive(Args, Clone)]
pub struct Storefront {
    /// IP:PORT of the node, on loopback.
    #[arg(long)]
    to: SocketAddr,
    /// IP:PORT of the card processor, on loopback.
    #[arg(long)]
    processor: SocketAddr,
    /// The slugs of the products. As in the demo, each is its collection followed by the words of its title.
    #[arg(long, value_delimiter = ',', required = true)]
    products: Vec<String>,
}

impl Storefront {
    fn browser(&self) -> Browser {
        Browser::new(self.to, self.processor)
    }

    fn product(&self) -> &str {
        &self.products[random() as usize % self.products.len()]
    }

    async fn browse(&self) -> Result<Browser> {
        let mut browser = self.browser();
        let product = self.product();
        let (collection, title) = product.split_once('-').context("a slug must begin with its collection")?;
        let word = title.rsplit('-').next().unwrap_or(title);
        for path in [
            "/".to_owned(),
            format!("/collections/{collection}"),
            format!(
                "/collections/{collection}?in_stock%5B%5D=true&price_max={}&sort=price",
                20 + random() % 80
            ),
            format!("/products/{}", self.product()),
            format!("/search?q={word}"),
            format!("/products/{product}"),
        ] {
            browser.open(&path, None).await?;
            browser.load_files().await?;
        }
        Ok(browser)
    }

    /// Takes all buyers through one step at a time. After each, it prints the step's name and waits for a line of
    /// input, so that the caller can measure the node.
    pub async fn step_by_step(&self, buyers: usize, clients: usize) -> Result<Value> {
        let mut browsers = Vec::from_iter((0..buyers).map(|_| self.browser()));
        for (step, name) in STEPS {
            let taken = stream::iter(&mut browsers).map(|browser| step.take(browser, self.product()));
            taken.buffer_unordered(clients.max(1)).try_collect::<()>().await?;
            println!("{}", json!({"step": name}));
            ensure!(std::io::stdin().read_line(&mut String::new())? > 0, "the input has ended");
        }
        Ok(json!({"operations": buyers}))
    }

    /// Lets all visitors try to buy at once. The times are those of the buyers, from their arrival.
    pub async fn rush(&self, visitors: u32) -> Result<Value> {
        let local = LocalSet::new();
        let began = Instant::now();
        let tasks = Vec::from_iter((0..visitors).map(|number| {
            let mut browser = self.browser();
            let product = self.product().to_owned();
            browser.max_reloads = MAX_RELOADS;
            local.spawn_local(async move {
                let arrival = began + ARRIVAL * number / visitors;
                tokio::time::sleep_until(arrival.into()).await;
                let outcome = match buy(&mut browser, &product).await {
                    Ok(()) => Ok(Some(arrival.elapsed())),
                    Err(_) if is_sold_out(&browser) => Ok(None),
                    Err(error) => Err(error),
                };
                (outcome, browser.errors)
            })
        }));
        local.await;
        let mut times = Times::default();
        let mut too_late = 0;
        let mut errors = Vec::new();
        for task in tasks {
            let (outcome, reloaded) = task.await?;
            errors.extend(reloaded);
            match outcome {
                Ok(Some(took)) => times.add(took),
                Ok(None) => too_late += 1,
                Err(error) => errors.push(format!("{error:#}")),
            }
        }
        let mut figures = times.told(began.elapsed());
        figures["further"] = json!({"saw it sold out": too_late, "error pages": errors.len()});
        figures["first_error"] = json!(errors.first());
        Ok(figures)
    }
}

#[derive(Clone, Copy, ValueEnum)]
pub enum Operation {
    /// Ten visitors browse, and the last of them buys.
    Visits,
    /// A visitor buys, and loads nothing but the pages.
    Purchase,
    /// A product's page is read, on a connection that stays open.
    Product,
}

#[derive(Args, Clone)]
pub struct Shoppers {
    #[command(flatten)]
    storefront: Storefront,
    #[arg(long, value_enum)]
    operation: Operation,
}

pub struct Shopper {
    work: Shoppers,
    reader: Browser,
}

impl Work for Shoppers {
    type Client = Shopper;

    fn servers(&self) -> usize {
        1
    }

    async fn connect(&self, _client: usize, _server: usize) -> Result<Shopper> {
        Ok(Shopper { work: self.clone(), reader: self.storefront.browser() })
    }
}

impl Client for Shopper {
    async fn operate(&mut self, _turn: u64) -> Result<()> {
        let shop = &self.work.storefront;
        match self.work.operation {
            Operation::Visits => {
                for _ in 1..VISITS_PER_PURCHASE {
                    shop.browse().await?;
                }
                buy(&mut shop.browse().await?, shop.product()).await
            }
            Operation::Purchase => buy(&mut shop.browser(), shop.product()).await,
            Operation::Product => Step::Product.take(&mut self.reader, shop.product()).await,
        }
    }
}
