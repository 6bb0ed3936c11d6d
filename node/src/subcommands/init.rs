//! `shopnode init`: creates the data directory of a new cluster's first node.

pub(super) mod first_commands;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use net::Isolated;
use shopnode_base::clock::SystemClock;
use shopnode_base::config::{Config, SHIPPED, is_loopback, read_text, text_with};
use shopnode_base::data_dir::{DataDir, DataDirError, write_private};
use shopnode_base::identity::Identity;
use shopnode_base::node_info::node_info;
use shopnode_base::secrets::SealKey;
use shopnode_cluster::enrolment::{Credentials, establish, first_token};
use shopnode_cluster::replica::Replica;
use shopnode_telemetry::Metrics;
use toml::Value;

use crate::subcommands::arguments::InitArguments;
use crate::subcommands::dev::demo::PastClock;

/// The limit for the node to elect itself, which takes a second. A slower disk cannot serve a shop.
const READY_WITHIN: Duration = Duration::from_secs(30);

/// The settings of a new cluster, beside those that every shop has.
#[derive(Debug, Clone)]
pub struct Founding {
    pub store_name: String,
    /// The newest, except in a simulation of an upgrade.
    pub active_version: u32,
    /// Whether orders may be paid outside the shop (provider `manual`).
    pub manual_payments: bool,
    /// Whether to create the demo's catalogue, stock, customers and earlier orders.
    pub demo: bool,
    /// The email address of the first owner, who is invited.
    pub owner: Option<String>,
    /// Whether to switch the storefront on, behind a generated password.
    pub protects_storefront: bool,
}

/// The secrets and the address that `init` prints.
#[derive(Debug)]
pub struct Founded {
    pub admin_key: String,
    /// The first join token, valid for an hour.
    pub join_token: String,
    /// The address that other machines join.
    pub address: String,
    /// The link with which the owner joins the staff.
    pub invitation: Option<String>,
    /// Whether staff can sign in with this configuration.
    pub staff_sign_in: bool,
    pub storefront_password: Option<String>,
}

/// Creates the directory and returns the admin's API key, which is shown only once.
///
/// # Errors
/// When the directory contains files already, or cannot be written.
pub fn init(arguments: &InitArguments) -> Result<String> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().worker_threads(1).build()?;
    let text = configuration(arguments)?;
    let root = &arguments.data;
    let store_name = arguments.name.clone().unwrap_or_else(|| "Shop".to_owned());
    let owner = arguments.owner.clone();
    let founding = Founding {
        store_name,
        active_version: shop::VERSIONS.most,
        manual_payments: false,
        demo: false,
        owner,
        protects_storefront: true,
    };
    let founded = runtime.block_on(found(root, &text, &founding))?;
    let Founded { admin_key, join_token, address, invitation, staff_sign_in, storefront_password } = founded;
    eprintln!("created {}; the admin API key is shown only once, on standard output", root.display());
    eprintln!("start the node with: shopnode run --data {}", root.display());
    let machine =
        if is_loopback(&address) { "for another node on this machine" } else { "on another machine" };
    eprintln!("then, within an hour, {machine}: shopnode join {address} --data DIR --token {join_token}");
    eprintln!("(each token is valid for one node; create more with `shopctl token create`)");
    if is_loopback(&address) {
        let file = root.join("config.toml");
        eprintln!(
            "(other machines can join once cluster.listen in {} is this machine's own address)",
            file.display()
        );
    }
    if let Some(link) = invitation {
        eprintln!("invitation link for the owner (single use, valid for 7 days): {link}");
        if !staff_sign_in {
            let file = root.join("config.toml");
            eprintln!(
                "(first set http.public_url in {} to the shop's https:// URL, and use that URL as the base \
                 of the link)",
                file.display()
            );
        }
    }
    if let Some(password) = storefront_password {
        eprintln!("the storefront's password until `shopctl storefront open` (shown only once): {password}");
    }
    Ok(admin_key)
}

/// Returns the text of config.toml: an existing file, else the shipped one with the arguments in it.
pub fn configuration(arguments: &InitArguments) -> Result<String> {
    let file = arguments.data.join("config.toml");
    let mut settings = Vec::new();
    let mut add = |key, value: Option<String>| {
        if let Some(value) = value {
            settings.push((key, Value::from(value)));
        }
    };
    add("http.listen", arguments.http.map(|address| address.to_string()));
    add("cluster.listen", arguments.cluster.map(|address| address.to_string()));
    add("node.zone", arguments.zone.clone());
    add("cluster.name", arguments.name.clone());
    if file.exists() {
        if let Some((key, _)) = settings.first() {
            if DataDir::is_initialised(&arguments.data) {
                return Err(DataDirError::AlreadyInitialised(arguments.data.clone()).into());
            }
            bail!("{} already exists: set {key} in that file, or remove the file", file.display());
        }
        return read_text(&file).with_context(|| format!("cannot read {}", file.display()));
    }
    text_with(SHIPPED, &settings).map_err(anyhow::Error::msg)
}

/// Creates a cluster of one node in `root`. Only the last step turns the directory into a node's, so `run` never serves
/// a half-made one.
///
/// # Errors
/// When the configuration is rejected, the directory is in use or cannot be written, or a first command fails.
pub async fn found(root: &Path, text: &str, founding: &Founding) -> Result<Founded> {
    let config = Config::parse(text, &root.join("config.toml"), std::env::vars())?;
    let directory = DataDir::create(root)?;
    let seal = match &config.node.seal_key_file {
        Some(file) => SealKey::load(Some(file), &directory.secrets())?,
        None => SealKey::create(&directory.secrets())?,
    };
    let identity = Identity::FIRST;
    let transport = Arc::new(Isolated);
    let clock = SystemClock::start();
    let past = founding.demo.then(|| Arc::new(PastClock::new(clock)));
    let log_clock: Arc<dyn raft::Clock> = match past.clone() {
        Some(past) => past,
        None => Arc::new(clock),
    };
    let (store, metrics) = (Replica::open_store(&config, &directory).await?, Metrics::new()?);
    let replica =
        Replica::start(store, &config, &identity, &directory, transport, clock, log_clock, &metrics).await?;
    replica.bootstrap(node_info(&config)).await?;
    replica.ready(READY_WITHIN).await?;
    let begin = async {
        let admin_key = first_commands::submit(&replica, &seal, founding, past.as_deref()).await?;
        let credentials = Credentials::within(&directory.secrets());
        let established = establish(&replica, &config, identity.node, &seal, &clock, &credentials).await?;
        let token = first_token(&replica.proposer, &established).await?;
        let secret = match &founding.owner {
            Some(email) => Some(first_commands::invite_owner(&replica.proposer, email).await?),
            None => None,
        };
        // With `edge.upstream`, the merchant's own storefront has the paths.
        let password = match founding.protects_storefront && config.edge.upstream.addresses.is_empty() {
            true => Some(first_commands::protect_storefront(&replica.proposer, &seal).await?),
            false => None,
        };
        Ok::<_, anyhow::Error>((admin_key, established, token, secret, password))
    };
    let begun = begin.await;
    replica.close().await;
    let (admin_key, established, token, secret, storefront_password) = begun?;

    Identity { cluster: Some(established.cluster), ..identity }.store(root)?;
    // An existing config.toml stays as it is: it may be a link to this machine's managed configuration.
    if !directory.config_file().exists() {
        write_private(&directory.config_file(), text.as_bytes())?;
    }
    directory.finish()?;
    let address = config.cluster.advertised(None);
    let invitation = secret.map(|secret| secret.link(&config.http.public_base()));
    let staff_sign_in = config.staff_sign_in();
    Ok(Founded {
        admin_key,
        join_token: token.text(),
        address,
        invitation,
        staff_sign_in,
        storefront_password,
    })
}
