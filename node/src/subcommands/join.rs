//! `shopnode join`: adds this machine to an existing cluster as a node.
//!
//! An interrupted join can be repeated with the same token. The machine stores its key before it sends anything, and
//! the cluster gives the same key the same node id. Only the last step turns the directory into a node's.

mod inherit;

use std::collections::BTreeMap;
use std::io::{BufRead, IsTerminal, Read};
use std::net::{SocketAddr, ToSocketAddrs};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use net::{ClusterId, JoinError, NodeKey, Transport, request_join};
use shop::version::{SERVED_FROM, VERSIONS, VersionRange};
use shopnode_base::config::{Cluster, Config, ConfigFile, is_loopback};
use shopnode_base::data_dir::{DataDir, DataDirError, write_private};
use shopnode_base::identity::Identity;
use shopnode_base::node_info::own_record;
use shopnode_base::peers_file::PeersFile;
use shopnode_base::secrets::SealKey;
use shopnode_cluster::enrolment::address_check::{self, ADDRESS_UNREACHABLE, NO_CLUSTER};
use shopnode_cluster::enrolment::credentials::Credentials;
use shopnode_cluster::enrolment::message::{Answer, Enrolled, Inheritance, Request, decode};
use shopnode_cluster::enrolment::token::JoinTokenText;
use zeroize::Zeroizing;

use crate::subcommands::arguments::{InitArguments, JoinArguments};
use crate::subcommands::init::setup::{Purpose, Setup};
use crate::subcommands::init::summary::start_command;

/// The limit of one exchange. The cluster commits a command during it.
const ASK_LIMIT: Duration = Duration::from_secs(20);
/// How long the join is retried while the cluster has no leader or a node is busy.
const RETRY_FOR: Duration = Duration::from_secs(30);
const RETRY_EVERY: Duration = Duration::from_millis(500);

/// The reason why the cluster did not accept this machine.
#[derive(Debug, thiserror::Error)]
pub enum Failed {
    #[error("{source} [{}]", source.code())]
    Exchange {
        #[from]
        source: JoinError,
    },
    #[error("the cluster rejected the join request: {detail} [{code}]")]
    Refused { code: String, detail: String },
    #[error("the cluster cannot add this machine right now: {detail}; retry this command [join_unavailable]")]
    Unavailable { detail: String },
    #[error(
        "{0}; correct --cluster or cluster.listen, and retry this command: the token was not used [{ADDRESS_UNREACHABLE}]"
    )]
    Listen(String),
    #[error("the join request cannot be encoded: {0}")]
    Request(String),
    #[error("the cluster's response cannot be decoded: {0} [join_bad_answer]")]
    BadAnswer(String),
    #[error(
        "that node runs a release before 0.5.0: upgrade the cluster, and retry this command [join_bad_answer]"
    )]
    OldRelease,
}

/// Enrols this machine and creates its data directory.
///
/// # Errors
/// When the token or the directory cannot be used, or the cluster rejects the machine: see [`Failed`].
pub fn join(arguments: &JoinArguments) -> Result<()> {
    let joined = enrol_here(arguments)?;
    let data = arguments.data.display();
    eprintln!("this machine is node {} of {}; its data is in {data}", joined.node, joined.cluster_name);
    for warning in &joined.warnings {
        eprintln!("warning: {warning}");
    }
    eprintln!("start the node with: {}", start_command(&arguments.data, &joined.config));
    Ok(())
}

/// `-` stands for the first line of standard input.
fn read_token(argument: &str) -> Result<JoinTokenText> {
    const MAX_BYTES: u64 = 4_096;
    if argument != "-" {
        return argument.parse().context("--token");
    }
    let input = std::io::stdin();
    if input.is_terminal() {
        eprint!("join token: ");
    }
    let mut line = String::new();
    input.lock().take(MAX_BYTES).read_line(&mut line).context("cannot read the token")?;
    line.trim().parse().context("the join token on standard input")
}

/// The node that this machine has become.
#[derive(Debug)]
pub struct Joined {
    pub node: u64,
    pub cluster_name: String,
    pub config: Config,
    /// What the node lacks in order to work as the others do.
    pub warnings: Vec<String>,
}

/// Does the same as [`join`], but prints no summary.
///
/// # Errors
/// As [`join`].
pub fn enrol_here(arguments: &JoinArguments) -> Result<Joined> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let token = read_token(&arguments.token)?;
    let root = &arguments.data;
    if DataDir::is_initialised(root) {
        return Err(DataDirError::AlreadyInitialised(root.clone()).into());
    }
    // This machine's own address follows from the route to the peer.
    if let Err(error) = arguments.peer.to_socket_addrs() {
        let why = format!("{error}; give a node's cluster address as HOST:PORT, such as 10.0.0.1:7080");
        return Err(Failed::from(JoinError::Unreachable { address: arguments.peer.clone(), why }))
            .context("cannot join");
    }
    // Checked before anything is created, so that its errors are reported first.
    let setup = Setup::prepare(&as_init(arguments), Purpose::Join { peer: &arguments.peer })?;
    let config = &setup.config;
    let advertised = config.cluster.advertised(None);
    let is_elsewhere = !is_loopback(&arguments.peer);
    if config.cluster.is_unreachable() || is_elsewhere && config.cluster.is_for_this_machine() {
        let file = root.join("config.toml");
        let how = match file.exists() {
            true => format!("set cluster.listen, or cluster.advertise, in {}", file.display()),
            false => "pass --cluster".to_owned(),
        };
        bail!("the other nodes cannot reach {advertised}: {how} with this machine's own address and a port");
    }
    setup.apply(|| {
        let directory = DataDir::create_to_join(root)?;
        let credentials = Credentials::within(&directory.secrets());
        let key = credentials.key()?;
        let request = request(&token, &key, config, &advertised)?;
        let listen = config.cluster.listen;
        // With port 0, the node has no address until it runs.
        let enrolled = match arguments.skip_address_check || listen.port() == 0 {
            true => runtime.block_on(enrol(&arguments.peer, &token, &request)),
            false => runtime.block_on(enrol_if_reachable(&arguments.peer, &token, request, listen)),
        };
        let (enrolled, inheritance) = enrolled.context("cannot join")?;
        let mut settings = inherit::settings(arguments, config, &inheritance)?;
        if config.cluster.name == Cluster::default().name && config.cluster.name != enrolled.cluster_name {
            settings.push(("cluster.name", enrolled.cluster_name.as_str().into()));
        }
        let text = setup.extend(&settings)?;
        let file = ConfigFile::parse(&text, &directory.config_file(), std::env::vars())?;
        let config =
            file.over(&inheritance.shared, None).context("correct this, and retry with the same token")?;
        inherit::save(root, &inheritance)?;
        settle(&directory, &credentials, &key, &token, &enrolled, &config, &text)?;
        let warnings = inherit::warnings(&config, &inheritance.model);
        Ok(Joined { node: enrolled.node, cluster_name: enrolled.cluster_name.clone(), config, warnings })
    })
}

/// Returns the arguments of `init` for the same node. They give its configuration.
fn as_init(arguments: &JoinArguments) -> InitArguments {
    InitArguments {
        data: arguments.data.clone(),
        http: arguments.http,
        cluster: arguments.cluster,
        zone: arguments.zone.clone(),
        https: arguments.https.clone(),
        ..InitArguments::default()
    }
}

fn request(token: &JoinTokenText, key: &NodeKey, config: &Config, advertised: &str) -> Result<Request> {
    Ok(Request {
        token: token.id,
        secret: *token.secret.0,
        cluster: token.pin.cluster.0,
        certificate_request: key.request()?,
        info: own_record(config, advertised),
        // A cluster with older data refuses this node, which would serve nothing there.
        supports: VersionRange { least: SERVED_FROM, ..VERSIONS },
        listener_sha256: None,
    })
}

/// Listens at the node's address during the request, so that the cluster can check it.
async fn enrol_if_reachable(
    peer: &str,
    token: &JoinTokenText,
    mut request: Request,
    listen: SocketAddr,
) -> Result<(Enrolled, Inheritance), Failed> {
    let listening = address_check::listen(listen).await;
    let (endpoint, pin) = listening.map_err(|error| Failed::Listen(error.to_string()))?;
    request.listener_sha256 = Some(pin);
    let enrolled = enrol(peer, token, &request).await;
    endpoint.stop().await;
    enrolled
}

/// Sends the request until it gets an answer that a retry would not change.
async fn enrol(
    peer: &str,
    token: &JoinTokenText,
    request: &Request,
) -> Result<(Enrolled, Inheritance), Failed> {
    let request = request.encode().map(Bytes::from).map_err(|fault| Failed::Request(fault.to_string()))?;
    let deadline = Instant::now() + RETRY_FOR;
    loop {
        let failed = match request_join(peer, token.pin, request.clone(), ASK_LIMIT).await {
            Ok(answer) => match decode(&answer).map_err(|error| Failed::BadAnswer(error.to_string()))? {
                Answer::Enrolled(_) => return Err(Failed::OldRelease),
                Answer::Configured(enrolled, inheritance) => return Ok((enrolled, inheritance)),
                Answer::Refused { code, detail } => return Err(Failed::Refused { code, detail }),
                Answer::Unavailable { detail } => Failed::Unavailable { detail },
            },
            Err(source @ (JoinError::Busy { .. } | JoinError::Lost { .. })) => Failed::Exchange { source },
            Err(JoinError::WrongCluster { address, found: NO_CLUSTER, .. }) => {
                let why = "it is this machine, or another one that has not joined yet".to_owned();
                return Err(JoinError::Unreachable { address, why }.into());
            }
            Err(JoinError::Unreachable { address, why }) => {
                let why = format!("{why}; check that the node is running, and that this UDP port is open");
                return Err(JoinError::Unreachable { address, why }.into());
            }
            Err(source) => return Err(Failed::Exchange { source }),
        };
        if Instant::now() + RETRY_EVERY > deadline {
            return Err(failed);
        }
        eprintln!("shopnode: {failed}; retrying");
        tokio::time::sleep(RETRY_EVERY).await;
    }
}

/// Writes the files of a node. Only the last one turns the directory into a node's.
fn settle(
    directory: &DataDir,
    credentials: &Credentials,
    key: &NodeKey,
    token: &JoinTokenText,
    enrolled: &Enrolled,
    config: &Config,
    text: &str,
) -> Result<()> {
    if config.cluster.name != enrolled.cluster_name {
        bail!(
            "config.toml sets cluster.name to {:?}, but the cluster is named {:?}: correct the setting and \
             retry this command",
            config.cluster.name,
            enrolled.cluster_name
        );
    }
    let cluster = token.pin.cluster;
    credentials.keep(&identity(cluster, key, enrolled)?)?;
    keep_seal_key(config, directory, Zeroizing::new(enrolled.seal_key))?;
    let peers: BTreeMap<u64, String> = enrolled.nodes.iter().cloned().collect();
    PeersFile::within(directory.root()).write(&peers)?;
    Identity { node: enrolled.node, cluster: Some(cluster) }.store(directory.root())?;
    // An existing config.toml stays as it is.
    if !directory.config_file().exists() {
        write_private(&directory.config_file(), text.as_bytes())?;
    }
    Ok(directory.finish()?)
}

/// Returns the node's identity. Fails if the certificate is for another key or another node id.
fn identity(cluster: ClusterId, key: &NodeKey, enrolled: &Enrolled) -> Result<net::Identity> {
    let certificate = enrolled.certificate.clone();
    if net::key_sha256(&certificate)? != key.sha256() {
        bail!("the cluster issued a certificate for another machine's key");
    }
    let identity = net::Identity::from_der(cluster, enrolled.authorities.clone(), certificate, key.der())?;
    if identity.node() != enrolled.node {
        bail!(
            "the certificate is for node {}, but the response specifies node {}",
            identity.node(),
            enrolled.node
        );
    }
    Ok(identity)
}

/// Stores the cluster's seal key where the configuration expects it. An existing key must be the same.
fn keep_seal_key(config: &Config, directory: &DataDir, key: Zeroizing<[u8; 32]>) -> Result<()> {
    let Some(file) = &config.node.seal_key_file else {
        SealKey::restore(key, &directory.secrets())?;
        return Ok(());
    };
    let present = SealKey::load(Some(file), &directory.secrets())?;
    if *present.bytes() != *key {
        bail!(
            "{file} is not the seal key of this cluster: unset node.seal_key_file so that the join stores \
             the correct key"
        );
    }
    Ok(())
}
