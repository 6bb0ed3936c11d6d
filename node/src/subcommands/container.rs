//! `shopnode container`: what the container image runs. The environment takes the place of `init` and `join`.

mod environment;
mod first_start;
mod health;
mod volume;

use std::net::Ipv4Addr;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use shopnode_base::config::Http;
use shopnode_base::data_dir::DataDir;

use self::environment::Environment;
use self::volume::Volume;
use super::arguments::RunArguments;
use super::load_config::load_config;
use super::run::run;

#[derive(Debug, Subcommand)]
pub enum Container {
    /// Run the volume's node. If it has none, first create a shop or join one, as the environment says
    #[command(after_help = environment::HELP)]
    Start(VolumeArguments),
    /// Create a shop in an empty volume, and exit. `start` does not create one that has a public address
    #[command(after_help = environment::HELP)]
    Create(VolumeArguments),
    /// Succeed if the volume's node is ready for requests
    Health(VolumeArguments),
}

#[derive(Debug, Args)]
pub struct VolumeArguments {
    /// The volume; the node's data directory is DIR/node
    #[arg(long, value_name = "DIR", default_value = "/data")]
    volume: PathBuf,
}

impl Container {
    /// # Errors
    /// When the environment or the volume cannot be used, or the node fails or is not ready.
    pub fn run(self) -> Result<()> {
        match self {
            Container::Start(arguments) => start(&Volume(arguments.volume)),
            Container::Create(arguments) => create(&Volume(arguments.volume)),
            Container::Health(arguments) => health::check(&Volume(arguments.volume)),
        }
    }
}

fn create(volume: &Volume) -> Result<()> {
    let environment = Environment::read()?;
    let _lock = volume.lock()?;
    ensure!(!DataDir::is_initialised(&volume.node()), "{} already has a node: start it", volume.0.display());
    first_start::create(volume, &environment)
}

fn start(volume: &Volume) -> Result<()> {
    let environment = Environment::read()?;
    let _lock = volume.lock()?;
    if !DataDir::is_initialised(&volume.node()) {
        first_start::create_or_join(volume, &environment)?;
    }
    volume.configure(&environment.settings()?)?;
    let (data, config) = load_config(Some(&volume.node()), None)?;
    let http = &config.http;
    // A certificate is valid only for the public name.
    volume.write_profile(&if http.is_tls() { http.public_base() } else { local_url(http) })?;
    run(&RunArguments { data: Some(data), config: None, peers: Vec::new() })
}

/// Returns the URL of the node for plain HTTP from inside its container.
fn local_url(http: &Http) -> String {
    let mut address = http.listen;
    if address.ip().is_unspecified() {
        // `[::]` accepts IPv4 too, and a container often has no `::1`.
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    format!("http://{address}")
}
