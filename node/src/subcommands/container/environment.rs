//! The variables that a container has besides those of the configuration.

use std::env::VarError;
use std::fmt::Display;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use anyhow::{Result, anyhow, bail};
use reqwest::Url;
use shop::user::normalize_email;
use shopnode_api_types::country::Country;
use shopnode_base::config::SecretFile;
use toml::Value;
use zeroize::Zeroizing;

use crate::subcommands::arguments::{HttpsArguments, InitArguments, parse_domain};
use crate::subcommands::init::options::{Setting, settings};

pub const HELP: &str = "\
Environment:
  SHOPNODE_DOMAIN           Serve HTTPS for this name, as `init --domain` does (default: HTTP on port 8080)
  SHOPNODE_OWNER            Create a shop, and invite this email address as its owner
  SHOPNODE_COUNTRY          The new shop's country, such as US
  SHOPNODE_JOIN             Join the cluster at this HOST:PORT instead
  SHOPNODE_JOIN_TOKEN       The join token
  SHOPNODE_JOIN_TOKEN_FILE  A file with the join token; the node waits for it
  SHOPNODE_FIRST_NODE       The name of the node that creates the shop although SHOPNODE_JOIN is set";

const PLAIN_PORT: u16 = 8080;

pub struct Environment {
    domain: Option<Url>,
    pub owner: Option<String>,
    country: Option<Country>,
    pub join: Option<String>,
    pub token: Option<Token>,
    pub first_node: Option<String>,
}

pub enum Token {
    Text(Zeroizing<String>),
    File(SecretFile),
}

impl Environment {
    pub fn read() -> Result<Environment> {
        let token = match (text("SHOPNODE_JOIN_TOKEN")?, text("SHOPNODE_JOIN_TOKEN_FILE")?) {
            (Some(_), Some(_)) => {
                bail!("set either SHOPNODE_JOIN_TOKEN or SHOPNODE_JOIN_TOKEN_FILE, not both")
            }
            (Some(token), None) => Some(Token::Text(Zeroizing::new(token))),
            (None, file) => file.map(|file| Token::File(SecretFile::new(file))),
        };
        Ok(Environment {
            domain: parsed("SHOPNODE_DOMAIN", parse_domain)?,
            owner: parsed("SHOPNODE_OWNER", normalize_email)?,
            country: parsed("SHOPNODE_COUNTRY", str::parse::<Country>)?,
            join: text("SHOPNODE_JOIN")?,
            token,
            first_node: text("SHOPNODE_FIRST_NODE")?,
        })
    }

    /// Returns the same options as a command line of `init` would give.
    pub fn arguments(&self, data: PathBuf) -> InitArguments {
        InitArguments {
            data,
            // A published port does not lead to the container's loopback address.
            http: self.domain.is_none().then_some(SocketAddr::from((Ipv4Addr::UNSPECIFIED, PLAIN_PORT))),
            owner: self.owner.clone(),
            country: self.country,
            https: HttpsArguments { domain: self.domain.clone(), ..HttpsArguments::default() },
            ..InitArguments::default()
        }
    }

    /// Returns the keys that follow from the domain, or from its absence.
    pub fn settings(&self) -> Result<Vec<Setting>> {
        let mut all = settings(&self.arguments(PathBuf::new()))?;
        if self.domain.is_none() {
            all.extend([
                ("http.public_url", Value::from("")),
                ("http.tls.redirect_listen", Value::from("")),
                ("http.tls.acme.enabled", Value::from(false)),
            ]);
        }
        Ok(all)
    }
}

/// An empty variable counts as not set, because templates produce such.
fn text(name: &str) -> Result<Option<String>> {
    match std::env::var(name) {
        Ok(text) => Ok(Some(text.trim().to_owned()).filter(|text| !text.is_empty())),
        Err(VarError::NotPresent) => Ok(None),
        Err(VarError::NotUnicode(_)) => bail!("{name} is not UTF-8"),
    }
}

fn parsed<T, E: Display>(name: &str, parse: fn(&str) -> Result<T, E>) -> Result<Option<T>> {
    text(name)?.map(|text| parse(&text).map_err(|error| anyhow!("{name}: {error}"))).transpose()
}
