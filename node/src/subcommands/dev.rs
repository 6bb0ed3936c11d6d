//! `shopnode dev`: runs a shop on this machine, for trying and developing.
//!
//! The parent process creates the nodes' directories and starts a real `shopnode run` for each. It also runs the
//! external services of a shop: a fake payment processor, an email catcher and an SMS catcher. The nodes run
//! as they do in production.

mod api;
mod child;
mod cluster;
mod console;
pub mod demo;
mod file;
mod home;
mod ports;
mod seed;
mod settings;
mod welcome;

use std::io::IsTerminal;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result};
use secrecy::SecretString;
use shopnode_base::config::Telemetry;
use shopnode_fakes::{extension, mail_catcher, meta, paypal, sandbox, sendcloud, sms_catcher};
use tokio::net::TcpListener;

use crate::node::shutdown::Shutdown;
use crate::subcommands::arguments::DevArguments;
use crate::subcommands::init::Founding;
use api::Api;
use cluster::Cluster;
use console::ConsoleLink;
use file::{DevFile, Seeding};
use home::{Home, Secrets};

/// The hosts of `--console-host`. Browsers resolve them to this machine by themselves (RFC 6761, section 6.3).
const SHOP_HOST: &str = "shop.localhost";
const CONSOLE_HOST: &str = "admin.shop.localhost";

/// Runs until Ctrl-C.
///
/// # Errors
/// When the shop cannot start.
pub fn dev(arguments: &DevArguments) -> Result<()> {
    // One thread, the main one: the kernel notifies children when the thread that started them dies.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    // The log filter of the parent process. The nodes' own configuration sets theirs.
    let settings = Telemetry { log_filter: "warn".to_owned(), ..Telemetry::default() };
    let _logs = shopnode_telemetry::install(&settings, None)?;
    runtime.block_on(serve(arguments))
}

async fn serve(arguments: &DevArguments) -> Result<()> {
    let home = Home::open(arguments.data.as_deref())?;
    // An existing shop needs all of its nodes, because a majority of them must agree.
    let addresses = ports::one_after_the_other(arguments.http, arguments.nodes.max(home.nodes()))?;
    let shutdown = Shutdown::new();
    shutdown.on_signals(Duration::ZERO).context("cannot listen for signals")?;
    let secrets = Secrets::load_or_make(home.root())?;
    let stand_ins = StandIns::start(&secrets, &addresses).await?;
    let settings = settings::Settings {
        sandbox_url: stand_ins.sandbox.base_url(),
        paypal_url: stand_ins.paypal.server.base_url(),
        smtp: stand_ins.mail.smtp_address(),
        sendcloud_url: stand_ins.sendcloud.server.base_url(),
        sms_url: stand_ins.sms.base_url(),
        meta_url: stand_ins.meta.base_url(),
        secrets: &secrets,
    };
    let founding = Founding {
        active_version: shop::VERSIONS.most,
        store_name: "Demo Shop".to_owned(),
        manual_payments: true,
        demo: !arguments.no_demo,
        owner: None,
        country: None,
        protects_storefront: false,
        shared: Default::default(),
    };
    // On a terminal, the nodes' logs would hide the shop's address. Logs that go to a file or a program stay complete.
    let quiet = !arguments.verbose && std::io::stderr().is_terminal();
    let hosts = [("SHOPNODE_HTTP__PUBLIC_URL", SHOP_HOST), ("SHOPNODE_HTTP__CONSOLE_URL", CONSOLE_HOST)];
    let urls = hosts.into_iter().filter_map(|(name, host)| Some((name, own_url(arguments, host)?)));
    let mut cluster = Cluster::new(quiet, urls.collect())?;
    seed::plan(&home, founding.demo)?;
    let ended = match cluster.open(&home, &addresses, &settings, &founding, &shutdown).await {
        Ok(()) => run(arguments, &home, &stand_ins, &mut cluster, &shutdown).await,
        Err(error) => Err(error),
    };
    // The directory is removed last, also after an error, when no process writes to it any more.
    cluster.stop().await;
    stand_ins.stop().await;
    drop(home);
    ended
}

fn own_url(arguments: &DevArguments, host: &str) -> Option<String> {
    arguments.console_host.then(|| format!("http://{host}:{}", arguments.http.port()))
}

/// Sets the shop up, announces it in `dev.json` and on the terminal, and waits for the shutdown.
async fn run(
    arguments: &DevArguments,
    home: &Home,
    stand_ins: &StandIns,
    cluster: &mut Cluster,
    shutdown: &Shutdown,
) -> Result<()> {
    let api = cluster.api(home)?;
    seed::before_opening(home, &api).await.context("cannot set up the shop")?;
    let console = ConsoleLink::start(api.clone(), arguments.http, arguments.console_host).await?;
    let nodes = cluster.entries()?;
    let file = DevFile {
        admin_token: home.admin_token()?,
        console_url: console.url.clone(),
        seeding: if seed::is_finished(home) { Seeding::Done } else { Seeding::Running },
        sandbox: stand_ins.sandbox.base_url(),
        paypal: stand_ins.paypal.server.base_url(),
        extension: stand_ins.extension.server.base_url(),
        sendcloud: stand_ins.sendcloud.server.base_url(),
        sms: stand_ins.sms.base_url(),
        meta: stand_ins.meta.base_url(),
        mail: format!("http://{}", stand_ins.mail.http_address()),
        kafka: nodes.first().map(|node| node.kafka.clone()).unwrap_or_default(),
        nodes,
    };
    home.write_dev_file(&file)?;
    let storefront = own_url(arguments, SHOP_HOST);
    print!(
        "{}",
        welcome::text(
            &file,
            storefront.as_deref(),
            &home.dev_file(),
            !arguments.no_demo,
            home.is_temporary()
        )
    );
    tokio::select! {
        biased;
        () = cluster.watch(shutdown) => return Ok(()),
        finished = finish_seeding(home, &api, file) => finished?,
    }
    cluster.watch(shutdown).await;
    Ok(())
}

/// Adds the rest of the demo, and records the result in `dev.json`. The shop stays open if that fails.
async fn finish_seeding(home: &Home, api: &Api, mut file: DevFile) -> Result<()> {
    if file.seeding == Seeding::Done {
        return Ok(());
    }
    file.seeding = match seed::after_opening(home, api).await {
        Ok(()) => Seeding::Done,
        Err(error) => {
            eprintln!("shopnode dev: the demo is incomplete: {error:#}");
            Seeding::Failed
        }
    };
    home.write_dev_file(&file)
}

/// The fakes of a shop's external services. They run in the parent, so they outlive a killed node.
struct StandIns {
    sandbox: sandbox::Handle,
    paypal: paypal::Handle,
    mail: mail_catcher::Handle,
    sendcloud: sendcloud::Handle,
    sms: sms_catcher::Handle,
    extension: extension::Handle,
    meta: meta::Handle,
}

impl StandIns {
    async fn start(secrets: &Secrets, nodes: &[SocketAddr]) -> Result<StandIns> {
        let options = sandbox::Options {
            webhook_urls: nodes.iter().map(|node| format!("http://{node}/hooks/sandbox")).collect(),
            webhook_secret: SecretString::from(secrets.webhook.to_string()),
            api_key: SecretString::from(secrets.card_processor.to_string()),
        };
        let sandbox =
            sandbox::serve(internal().await?, options).context("cannot start the fake payment processor")?;
        let hooks = nodes.iter().map(|node| format!("http://{node}/hooks/paypal")).collect();
        let paypal = paypal::serve(internal().await?, hooks).context("cannot start the fake of PayPal")?;
        let mail = mail_catcher::serve(internal().await?, internal().await?)
            .context("cannot start the email catcher")?;
        let token = SecretString::from(secrets.sms.to_string());
        let sms = sms_catcher::serve(internal().await?, settings::SMS_ACCOUNT.to_owned(), token)
            .context("cannot start the SMS catcher")?;
        let meta = meta::serve(internal().await?).context("cannot start the fake of Meta")?;
        let shops = nodes.iter().map(|node| format!("http://{node}")).collect();
        let extension =
            extension::serve(internal().await?, shops).context("cannot start the fake extension")?;
        let sendcloud = sendcloud::serve(internal().await?).context("cannot start the fake of Sendcloud")?;
        if let Some(node) = nodes.first() {
            sendcloud.set_webhook_url(format!("http://{node}/hooks/sendcloud"));
        }
        Ok(StandIns { extension, sendcloud, sandbox, paypal, mail, sms, meta })
    }

    async fn stop(self) {
        self.sandbox.shutdown().await;
        self.mail.shutdown().await;
        self.sms.shutdown().await;
    }
}

/// Returns a listener on a free port, reachable only from this machine.
async fn internal() -> Result<TcpListener> {
    TcpListener::bind("127.0.0.1:0").await.context("cannot listen on this machine")
}
