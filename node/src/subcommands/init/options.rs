//! Turns the options of `init` and `join` into keys of the configuration.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use shopnode_base::config::{SHIPPED, text_with};
use toml::{Table, Value};

use crate::subcommands::arguments::InitArguments;

/// `0` if the machine has IPv6, and a socket at `[::]` also accepts IPv4 (ipv6(7), `IPV6_V6ONLY`).
const BIND_V6_ONLY: &str = "/proc/sys/net/ipv6/bindv6only";

/// A dotted key and its value.
pub type Setting = (&'static str, Value);

/// Returns the keys that the options set.
///
/// # Errors
/// When the path of the data directory cannot be written into the configuration.
pub fn settings(arguments: &InitArguments) -> Result<Vec<Setting>> {
    let (https, mut settings) = (&arguments.https, Vec::new());
    let mut add = |key, value: Option<String>| settings.extend(value.map(|value| (key, Value::from(value))));
    let (mut listen, mut redirect) = (arguments.http, None);
    if let Some(url) = &https.domain {
        let everywhere = |port| SocketAddr::new(all_interfaces(), port);
        listen = listen.or(url.port_or_known_default().map(everywhere));
        redirect = https.redirect.or(Some(everywhere(80)));
    }
    add("http.listen", listen.map(|address| address.to_string()));
    add("http.public_url", https.domain.as_ref().map(|url| url.origin().ascii_serialization()));
    add("http.tls.redirect_listen", redirect.map(|address| address.to_string()));
    add("http.tls.acme.directory_url", https.acme_directory.as_ref().map(ToString::to_string));
    if https.acme_ca.is_some() {
        let copy = std::path::absolute(acme_ca_copy(&arguments.data)).context("--data")?;
        add("http.tls.acme.root_file", Some(copy.to_str().context("--data is not UTF-8")?.to_owned()));
    }
    add("cluster.listen", arguments.cluster.map(|address| address.to_string()));
    add("node.zone", arguments.zone.clone());
    add("cluster.name", arguments.name.clone());
    settings.extend(https.domain.is_some().then_some(("http.tls.acme.enabled", Value::from(true))));
    Ok(settings)
}

/// Returns the path of the node's copy of `--acme-ca`. The service cannot read the original in `/root` or `/tmp`.
pub fn acme_ca_copy(root: &Path) -> PathBuf {
    root.join("acme-ca.pem")
}

/// A CA connects over IPv6 if the domain has such an address.
fn all_interfaces() -> IpAddr {
    match std::fs::read_to_string(BIND_V6_ONLY).is_ok_and(|value| value.trim() == "0") {
        true => Ipv6Addr::UNSPECIFIED.into(),
        false => Ipv4Addr::UNSPECIFIED.into(),
    }
}

/// Returns the text of an existing file with the settings. They replace only defaults, never the operator's values.
///
/// # Errors
/// When the file has another value for a key, or no line for it.
pub fn merge(file: &Path, existing: &str, settings: &[Setting]) -> Result<String> {
    // The caller reports a syntax error, with its line.
    let Ok(present) = existing.parse::<Table>() else { return Ok(existing.to_owned()) };
    let (defaults, mut text, mut left) = (SHIPPED.parse::<Table>()?, existing.to_owned(), Vec::new());
    for setting @ (key, value) in settings {
        let found = value_at(&present, key);
        if found == Some(value) {
            continue;
        }
        match text_with(&text, std::slice::from_ref(setting)) {
            Ok(changed) if found == value_at(&defaults, key) => text = changed,
            _ => left.push(format!("{key} = {value}")),
        }
    }
    if !left.is_empty() {
        bail!(
            "{} already exists, and options replace only the default values in it: set {} in that file, or \
             change the options",
            file.display(),
            left.join(", ")
        );
    }
    Ok(text)
}

fn value_at<'a>(table: &'a Table, key: &str) -> Option<&'a Value> {
    let mut names = key.split('.');
    let section = table.get(names.next()?)?;
    names.try_fold(section, |value, name| value.get(name))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use shopnode_base::config::{Config, SHIPPED};
    use toml::Value;

    use super::{merge, settings};
    use crate::subcommands::arguments::{HttpsArguments, InitArguments, parse_domain};

    #[test]
    fn a_domain_sets_the_url_both_listeners_and_acme() {
        for (domain, port) in [("shop.example", 443), ("shop.example:8443", 8443)] {
            let https = HttpsArguments { domain: parse_domain(domain).ok(), ..HttpsArguments::default() };
            let settings = settings(&InitArguments { https, ..InitArguments::default() }).unwrap();
            let text = merge(Path::new("FILE"), SHIPPED, &settings).unwrap();
            let http = Config::parse(&text, Path::new("FILE"), []).unwrap().http;
            let redirect = http.tls.redirect_listen.unwrap();
            assert_eq!(http.public_base(), format!("https://{domain}"));
            assert_eq!((http.listen.port(), redirect.port(), http.tls.acme.enabled), (port, 80, true));
            assert!(http.listen.ip().is_unspecified() && redirect.ip().is_unspecified());
        }
    }

    #[test]
    fn options_replace_only_defaults() {
        let merged = |text| merge(Path::new("FILE"), text, &[("node.zone", Value::from("a"))]);
        assert_eq!(merged("# ours\n[node]\nzone = \"default\"\n").unwrap(), "# ours\n[node]\nzone = \"a\"\n");
        assert_eq!(merged("node.zone='a'").unwrap(), "node.zone='a'");
        for text in ["[node]\nzone = \"b\"\n", "[node]\n", ""] {
            assert!(merged(text).unwrap_err().to_string().contains("set node.zone = \"a\""), "{text}");
        }
    }
}
