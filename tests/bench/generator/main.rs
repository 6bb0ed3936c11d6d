//! Generates the load of the benchmarks and prints the figures as one JSON object. Either each client has one
//! request in flight, or requests start at a fixed rate. It runs on one thread (on two where one would be the
//! limit) and prepares its requests. So it takes little from the machine that it shares with the servers.

mod browser;
mod closed_loop;
mod crowd;
mod figures;
mod gap;
mod grpc;
mod html;
mod http;
mod open_loop;
mod order;
mod page;
mod purchase;
mod put;
mod seed;
mod shoppers;
mod sign_ins;
mod words;

use std::time::Duration;

use anyhow::Result;
use clap::{Args, Parser, Subcommand};

use crate::order::{Kind, Orders};
use crate::page::Pages;
use crate::put::Puts;
use crate::shoppers::{Shoppers, Storefront};
use crate::sign_ins::SignIns;

/// Calls over HTTP/2 allocate memory, so the allocator matters.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Parser)]
#[command(
    about = "Closed loops of clients, or a fixed rate, against a shop, an etcd or a file server; prints one JSON object"
)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Publishes products of one variant each and gives them stock.
    Seed {
        #[command(flatten)]
        shop: Shop,
    },
    /// Places orders.
    Orders {
        #[command(flatten)]
        shop: Shop,
        /// Lines of each order, each another SKU.
        #[arg(long, default_value_t = 3)]
        lines: usize,
        #[arg(long, value_enum, default_value_t = Kind::Manual)]
        kind: Kind,
        #[command(flatten)]
        length: Length,
    },
    /// Reads pages.
    Get {
        /// HOST:PORT of each server; clients are spread over them.
        #[arg(long, value_delimiter = ',')]
        to: Vec<String>,
        /// What to ask for; `{}` becomes a number below `skus`.
        #[arg(long)]
        path: String,
        #[arg(long, default_value_t = 1)]
        skus: u32,
        /// A bearer token.
        #[arg(long)]
        token: Option<String>,
        #[command(flatten)]
        length: Length,
    },
    /// Browses and buys in the demo shop, through its pages.
    Shoppers {
        #[command(flatten)]
        shoppers: Shoppers,
        #[command(flatten)]
        length: Length,
    },
    /// Takes buyers through a purchase together. After each step, it prints a line and waits for one.
    Steps {
        #[command(flatten)]
        storefront: Storefront,
        #[arg(long)]
        buyers: usize,
        #[arg(long)]
        clients: usize,
    },
    /// Lets many visitors try to buy at once, through the pages.
    Drop {
        #[command(flatten)]
        storefront: Storefront,
        #[arg(long)]
        visitors: u32,
    },
    /// Tries to sign in as staff with wrong passwords, from many addresses.
    SignIns {
        #[arg(long, value_delimiter = ',')]
        to: Vec<String>,
        #[command(flatten)]
        length: Length,
    },
    /// Puts values of 256 bytes by etcd's gRPC call `KV/Put`.
    Put {
        #[arg(long, value_delimiter = ',')]
        to: Vec<String>,
        #[command(flatten)]
        length: Length,
    },
}

#[derive(Args)]
struct Shop {
    /// HOST:PORT of each node; clients are spread over them.
    #[arg(long, value_delimiter = ',')]
    to: Vec<String>,
    /// An access token or a session token. Without it, a guest sends the requests.
    #[arg(long)]
    token: Option<String>,
    /// How many SKUs there are, named BENCH-0 and so on.
    #[arg(long, default_value_t = 10_000)]
    skus: u32,
    /// Give products and buyers different names, prices and addresses.
    #[arg(long)]
    varied: bool,
}

impl Shop {
    /// Returns the header field with the token, if there is one.
    fn authorization(&self) -> String {
        self.token.as_ref().map_or(String::new(), |token| format!("authorization: Bearer {token}\r\n"))
    }
}

#[derive(Args)]
struct Length {
    #[arg(long, default_value_t = 64)]
    clients: usize,
    #[arg(long, default_value_t = 5.0)]
    seconds: f64,
    /// Stop after this many operations, if that is sooner.
    #[arg(long)]
    operations: Option<u64>,
    /// Go on at the next server after an error or 300 ms, and tell the longest time without a success.
    #[arg(long)]
    through_failures: bool,
    /// Send this many operations a second, however long the answers take, on at most `clients` connections. SIGTERM ends it early.
    #[arg(long, conflicts_with_all = ["operations", "through_failures"])]
    rate: Option<f64>,
    /// Have the clients that read pages on two threads.
    #[arg(long, conflicts_with_all = ["operations", "through_failures", "rate"])]
    two_threads: bool,
    /// Count `503 overloaded`, and go on a second later.
    #[arg(long, conflicts_with_all = ["operations", "through_failures", "rate", "two_threads"])]
    crowd: bool,
}

impl Length {
    fn duration(&self) -> Duration {
        Duration::from_secs_f64(self.seconds.clamp(0.1, 86_400.0))
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    // Without a subscriber, spans would be written as log lines.
    tracing::subscriber::set_global_default(tracing::subscriber::NoSubscriber::default())?;
    let told = match Cli::parse().command {
        Command::Seed { shop } => seed::run(&shop).await?,
        Command::Orders { shop, lines, kind, length } => {
            run(&Orders::new(&shop, lines, kind)?, &length).await?
        }
        Command::Get { to, path, skus, token, length } => {
            let pages = Pages::new(to, &path, skus, token.as_deref());
            match length {
                Length { two_threads: true, clients, .. } => {
                    closed_loop::measure_on_two_threads(&pages, clients, length.duration())?
                }
                _ => run(&pages, &length).await?,
            }
        }
        Command::Shoppers { shoppers, length } => run(&shoppers, &length).await?,
        Command::Steps { storefront, buyers, clients } => storefront.step_by_step(buyers, clients).await?,
        Command::Drop { storefront, visitors } => storefront.rush(visitors).await?,
        Command::SignIns { to, length } => run(&SignIns::new(to), &length).await?,
        Command::Put { to, length } => run(&Puts::new(to), &length).await?,
    };
    println!("{told}");
    Ok(())
}

async fn run<W: closed_loop::Work + 'static>(work: &W, length: &Length) -> Result<serde_json::Value> {
    let clients = length.clients;
    let duration = length.duration();
    match length.rate {
        Some(rate) => open_loop::measure(work, rate, clients, duration).await,
        None if length.through_failures => gap::measure(work, clients, duration).await,
        None if length.crowd => crowd::measure(work, clients, duration).await,
        None => closed_loop::measure(work, clients, duration, length.operations).await,
    }
}
