//! The arguments of each subcommand.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use clap::Args;
use reqwest::Url;
use shop::user::normalize_email;
use shopnode_api_types::country::Country;
use shopnode_base::config::{S3, SecretFile};

/// The data directory of the package's service.
pub const SERVICE_DATA: &str = "/var/lib/shopnode";

#[derive(Debug, Args)]
pub struct DevArguments {
    /// Number of nodes, 1 to 9; three nodes tolerate the failure of one
    #[arg(long, value_name = "N", default_value = "1", value_parser = clap::value_parser!(u8).range(1..=9))]
    pub nodes: u8,
    /// HTTP listen address of the first node; the other nodes use the following ports
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8080")]
    pub http: SocketAddr,
    /// Directory for the shop's data (default: a temporary directory, deleted on exit)
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Start without the demo catalogue and customers
    #[arg(long)]
    pub no_demo: bool,
    /// Serve the storefront at shop.localhost and the console at admin.shop.localhost, so that third-party services load
    #[arg(long)]
    pub console_host: bool,
    /// Show all node logs (default: only warnings on a terminal)
    #[arg(long, short)]
    pub verbose: bool,
}

#[derive(Debug, Default, Args)]
pub struct InitArguments {
    /// The data directory to create
    #[arg(long, value_name = "DIR", default_value = SERVICE_DATA)]
    pub data: PathBuf,
    /// Listen address of the HTTP API (default: 127.0.0.1:8080; with --domain, port 443 of all interfaces)
    #[arg(long, value_name = "ADDR")]
    pub http: Option<SocketAddr>,
    /// Listen address for cluster traffic
    #[arg(long, value_name = "ADDR")]
    pub cluster: Option<SocketAddr>,
    /// An unused address in this machine's network, which one ready node holds at a time; repeat it for IPv4 and IPv6
    #[arg(long = "floating-address", value_name = "IP")]
    pub floating_addresses: Vec<IpAddr>,
    /// The zone (failure domain) of this node: nodes in one zone are expected to fail together
    #[arg(long, value_name = "ZONE")]
    pub zone: Option<String>,
    /// The name of the cluster
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    /// Invite the shop's owner to the console, and print the invitation link
    #[arg(long, value_name = "EMAIL", value_parser = normalize_email)]
    pub owner: Option<String>,
    /// The shop's country, such as US, which sets its currency, time zone, language and units (default: the console asks)
    #[arg(long, value_name = "CODE")]
    pub country: Option<Country>,
    #[command(flatten)]
    pub https: HttpsArguments,
}

/// The shop's public address, and the CA that issues its certificate.
#[derive(Debug, Default, Clone, Args)]
#[command(next_help_heading = "HTTPS")]
pub struct HttpsArguments {
    /// Serve the shop at https://NAME, with a certificate from Let's Encrypt or --acme-directory. You thereby agree to
    /// that CA's terms of service
    #[arg(long, value_name = "NAME", value_parser = parse_domain)]
    pub domain: Option<Url>,
    /// Listen address for plain HTTP, which answers the CA and redirects to HTTPS (default: port 80 of all interfaces)
    #[arg(long, value_name = "ADDR", requires = "domain")]
    pub redirect: Option<SocketAddr>,
    /// The ACME directory of another CA
    #[arg(long, value_name = "URL", requires = "domain")]
    pub acme_directory: Option<Url>,
    /// The root certificates (PEM) that verify that directory's server (default: those of the system)
    #[arg(long, value_name = "FILE", requires = "acme_directory")]
    pub acme_ca: Option<PathBuf>,
}

/// Returns the shop's URL for a host name, which may have a port, or be copied from a browser's address bar.
///
/// # Errors
/// When the text has more than that, or a CA cannot issue a certificate for it.
pub fn parse_domain(text: &str) -> Result<Url, String> {
    let text = text.trim().to_ascii_lowercase();
    if text.starts_with("http://") {
        return Err("the shop serves HTTPS: omit http://".to_owned());
    }
    let wrong = || "expected only a host name, such as shop.example".to_owned();
    let host = text.trim_prefix("https://").trim_end_matches('/').trim_end_matches('.');
    let url = Url::parse(&format!("https://{host}")).map_err(|_| wrong())?;
    let name = url.domain().ok_or("a certificate needs a host name, not an IP address")?;
    // RFC 1123, section 2.1. The parser has converted an international name to ASCII.
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.trim_matches('-') == label
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let is_host = !host.contains(['/', '\\', '@', '?', '#']) && url.port() != Some(0);
    if is_host && name.len() <= 253 && name.split('.').all(is_label) { Ok(url) } else { Err(wrong()) }
}

#[derive(Debug, Args)]
pub struct InviteArguments {
    /// The email address of a staff member, whose sign-in is reset, or of a new owner
    #[arg(value_name = "EMAIL", value_parser = normalize_email)]
    pub email: String,
    /// The node's data directory; the node must be stopped
    #[arg(long, value_name = "DIR")]
    pub data: PathBuf,
    /// The configuration file (default: config.toml in the data directory)
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct ArchiveArguments {
    /// The backup directory or s3://BUCKET/PREFIX
    #[arg(long, value_name = "DIR|URL")]
    pub from: String,
    /// A file with the passphrase of the backups; repeat it for earlier passphrases
    #[arg(long, value_name = "FILE", required = true)]
    pub passphrase_file: Vec<PathBuf>,
    /// Read only this timeline
    #[arg(long, value_name = "ID")]
    pub timeline: Option<String>,
    #[command(flatten)]
    pub bucket: BucketArguments,
}

#[derive(Debug, Default, Args)]
pub struct RestoreArguments {
    /// The backup directory or s3://BUCKET/PREFIX, or one file from `shopctl backup create`
    #[arg(long, value_name = "DIR|URL|FILE")]
    pub from: String,
    /// Restore this moment, such as 2027-01-31T13:05:00+01:00 (default: the end of the archive)
    #[arg(long, value_name = "TIME", conflicts_with = "until_index")]
    pub until: Option<shop::Timestamp>,
    /// Restore the log up to and including this index; to undo an entry of the audit trail, use its index minus 1
    #[arg(long, value_name = "N")]
    pub until_index: Option<u64>,
    /// The timeline to restore, if several have the point; see `shopnode archive list`
    #[arg(long, value_name = "ID")]
    pub timeline: Option<String>,
    /// How many orders may have been placed after the end of the archive; their numbers are skipped
    #[arg(long, value_name = "ORDERS", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(..=10_000_000))]
    pub margin: u64,
    /// Create a harmless copy: new keys, and no providers, webhooks, workers or backups
    #[arg(long)]
    pub rehearse: bool,
    /// Print a new admin key; the old ones keep working
    #[arg(long)]
    pub new_admin_key: bool,
    /// Restore even if the later archive is missing or needs a newer passphrase; what was revoked or erased later is then back
    #[arg(long)]
    pub revive_revoked: bool,
    /// Publish the products, pages and articles again that were hidden or deleted after the restored moment
    #[arg(long)]
    pub republish: bool,
    /// Restore even if the old shop still archives changes; stop it before you start the new one
    #[arg(long)]
    pub ignore_running_shop: bool,
    /// The data directory to create
    #[arg(long, value_name = "DIR")]
    pub data: PathBuf,
    /// A file with the passphrase of the backup; repeat it for earlier passphrases
    #[arg(long, value_name = "FILE", required = true)]
    pub passphrase_file: Vec<PathBuf>,
    /// Listen address of the HTTP API
    #[arg(long, value_name = "ADDR")]
    pub http: Option<SocketAddr>,
    /// Listen address for cluster traffic
    #[arg(long, value_name = "ADDR")]
    pub cluster: Option<SocketAddr>,
    /// The zone (failure domain) of this node: nodes in one zone are expected to fail together
    #[arg(long, value_name = "ZONE")]
    pub zone: Option<String>,
    /// The name of the new cluster
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    #[command(flatten)]
    pub bucket: BucketArguments,
}

/// The location of the bucket of an s3:// URL.
#[derive(Debug, Default, Args)]
#[command(next_help_heading = "With s3://")]
pub struct BucketArguments {
    /// The S3 endpoint (default: AWS)
    #[arg(long = "s3-endpoint", value_name = "URL")]
    pub endpoint: Option<Url>,
    /// The region of the bucket
    #[arg(long = "s3-region", value_name = "REGION")]
    pub region: Option<String>,
    /// A file with aws_access_key_id = … and aws_secret_access_key = …
    #[arg(long = "s3-credentials-file", value_name = "FILE")]
    pub credentials_file: Option<PathBuf>,
    /// CA certificates (PEM) to trust in addition to the system's
    #[arg(long = "s3-ca-file", value_name = "FILE")]
    pub ca_file: Option<PathBuf>,
    /// Use virtual-hosted-style URLs instead of path-style URLs
    #[arg(long = "s3-virtual-hosts")]
    pub virtual_hosts: bool,
}

impl BucketArguments {
    /// Returns the same settings as the configuration file would give.
    pub fn settings(&self) -> S3 {
        let defaults = S3::default();
        S3 {
            url: None,
            endpoint: self.endpoint.clone(),
            region: self.region.clone().unwrap_or(defaults.region),
            path_style: !self.virtual_hosts,
            credentials_file: self
                .credentials_file
                .as_ref()
                .map(|file| SecretFile::new(file.to_string_lossy())),
            ca_file: self.ca_file.as_ref().map(|file| file.to_string_lossy().into_owned()),
            checksums: defaults.checksums,
        }
    }
}

impl RestoreArguments {
    /// Returns the arguments of `init` for the same node. They give its configuration.
    pub fn founding(&self) -> InitArguments {
        InitArguments {
            data: self.data.clone(),
            http: self.http,
            cluster: self.cluster,
            zone: self.zone.clone(),
            name: self.name.clone(),
            ..InitArguments::default()
        }
    }
}

#[derive(Debug, Args)]
pub struct CompactArguments {
    /// The node's data directory; the node must be stopped
    #[arg(long, value_name = "DIR")]
    pub data: PathBuf,
}

#[derive(Debug, Args)]
pub struct RejoinArguments {
    /// The node's data directory; the node must be stopped
    #[arg(long, value_name = "DIR")]
    pub data: PathBuf,
    /// Another node, as ID=HOST:PORT; required only if this node has lost its peers' addresses
    #[arg(long = "peer", value_name = "ID=HOST:PORT", value_parser = parse_peer)]
    pub peers: Vec<(u64, String)>,
}

#[derive(Debug, Args)]
pub struct RecoverArguments {
    /// The data directory of the surviving node; the node must be stopped
    #[arg(long, value_name = "DIR")]
    pub data: PathBuf,
    /// The configuration file (default: config.toml in the data directory)
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// How many orders only the lost nodes may have; their numbers are skipped
    #[arg(long, value_name = "ORDERS", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(..=10_000_000))]
    pub margin: u64,
    /// Recover even if the archive cannot be read or has later changes, which are then lost: revocations too
    #[arg(long)]
    pub ignore_archive: bool,
    /// Perform the recovery (default: only report what the node has and what may be lost)
    #[arg(long)]
    pub yes: bool,
}

fn parse_peer(text: &str) -> Result<(u64, String), String> {
    let wrong = || "expected ID=HOST:PORT, such as 2=10.0.0.2:7080".to_owned();
    let (id, address) = text.split_once('=').ok_or_else(wrong)?;
    let port = address.rsplit_once(':').ok_or_else(wrong)?.1;
    match (id.parse(), port.parse::<u16>()) {
        (Ok(id), Ok(_)) => Ok((id, address.to_owned())),
        _ => Err(wrong()),
    }
}

#[derive(Debug, Args)]
pub struct JoinArguments {
    /// The cluster address of any node
    #[arg(value_name = "HOST:PORT")]
    pub peer: String,
    /// A join token, from `shopnode init` or `shopctl token create`. `-` reads it from standard input, where other users of
    /// this machine cannot see it
    #[arg(long, value_name = "TOKEN", default_value = "-")]
    pub token: String,
    /// The data directory to create
    #[arg(long, value_name = "DIR", default_value = SERVICE_DATA)]
    pub data: PathBuf,
    /// Listen address of the HTTP API
    #[arg(long, value_name = "ADDR")]
    pub http: Option<SocketAddr>,
    /// Listen address for cluster traffic; other nodes must be able to reach it (default: port 7080 of this machine's
    /// address towards that node)
    #[arg(long, value_name = "ADDR")]
    pub cluster: Option<SocketAddr>,
    /// The zone (failure domain) of this node: nodes in one zone are expected to fail together
    #[arg(long, value_name = "ZONE")]
    pub zone: Option<String>,
    /// Join even if the cluster cannot reach this machine yet
    #[arg(long)]
    pub skip_address_check: bool,
    #[command(flatten)]
    pub https: HttpsArguments,
}

#[derive(Debug, Args)]
pub struct RunArguments {
    /// The node's data directory; can be set in the configuration file instead
    #[arg(long, value_name = "DIR", required_unless_present = "config")]
    pub data: Option<PathBuf>,
    /// The configuration file (default: config.toml in the data directory)
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Another node's new address, as ID=HOST:PORT; required once if address changes prevent a quorum
    #[arg(long = "peer", value_name = "ID=HOST:PORT", value_parser = parse_peer)]
    pub peers: Vec<(u64, String)>,
}

#[cfg(test)]
mod tests {
    use super::parse_domain;

    #[test]
    fn a_domain_is_read_as_people_type_it() {
        let read = |text| parse_domain(text).map(String::from);
        for text in ["shop.example", " Shop.EXAMPLE.", "HTTPS://shop.example/", "shop.example:443"] {
            assert_eq!(read(text).unwrap(), "https://shop.example/", "{text}");
        }
        assert_eq!(read("MÜLLER.example:8443").unwrap(), "https://xn--mller-kva.example:8443/");
        assert!(read("http://shop.example").unwrap_err().contains("omit http://"));
        for text in ["192.0.2.1", "[2001:db8::1]"] {
            assert!(read(text).unwrap_err().contains("not an IP address"), "{text}");
        }
        let more = ["shop.example/tea", "ada@shop.example", "ftp://shop.example", "a.example,b.example"];
        for text in more.into_iter().chain(["", "*.shop.example", "a..example", "-a.example", "a_b.example"])
        {
            assert!(read(text).unwrap_err().contains("only a host name"), "{text}");
        }
    }
}
