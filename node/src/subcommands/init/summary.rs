//! What `init` tells the operator to do next.

use std::path::Path;

use shopnode_app::staff::localhost;
use shopnode_base::config::{Config, is_loopback};

use super::Founded;
use crate::subcommands::arguments::{InitArguments, SERVICE_DATA};

/// The package's service.
const UNIT: &str = "/usr/lib/systemd/system/shopnode.service";

pub(super) fn text(arguments: &InitArguments, founded: &Founded) -> String {
    let root = &arguments.data;
    let config = &founded.config;
    let mut parts =
        vec![format!("created {}; start the node with: {}", root.display(), start_command(root, config))];
    if let Some(country) = arguments.country {
        let code = country.code;
        let currency = country.currency;
        let zone = country.time_zone;
        parts.insert(
            0,
            format!("country {code}, currency {currency}, time zone {zone}; the owner can change each"),
        );
    }
    if config.http.tls.acme.enabled {
        parts.push(
            "the node then orders a certificate, which takes about a minute; if HTTPS does not work after \
             that, its log says why"
                .to_owned(),
        );
    }
    parts.push(match &founded.invitation {
        Some(link) => owner(config, link),
        None => format!("to invite the owner, first run: shopnode invite --data {} EMAIL", root.display()),
    });
    parts.push(other_nodes(arguments, founded));
    if let Some(password) = &founded.storefront_password {
        parts
            .push(format!("the storefront's password until you open the shop (shown only once): {password}"));
    }
    parts.push("the admin API key for shopctl is shown only once, on standard output".to_owned());
    parts.join("\n")
}

/// Returns the command that starts the node in `root`.
pub fn start_command(root: &Path, config: &Config) -> String {
    let address_unit = if config.floating.addresses.is_empty() { "" } else { " shopnode-address" };
    match root == Path::new(SERVICE_DATA) && Path::new(UNIT).exists() {
        true => format!("systemctl enable --now shopnode{address_unit}"),
        false => format!("shopnode run --data {}", root.display()),
    }
}

/// Returns the base of the owner's link. Without HTTPS, staff can sign in only at localhost.
pub fn link_base(config: &Config) -> String {
    match local_port(config) {
        Some(port) => format!("http://{}:{port}", localhost::NAME),
        None => config.http.console_base(),
    }
}

/// Returns the port of the console at localhost, or `None` in a shop with HTTPS.
fn local_port(config: &Config) -> Option<u16> {
    let http = &config.http;
    let published = http.public_url.as_ref().filter(|url| url.domain() == Some(localhost::NAME));
    let port = published.and_then(|url| url.port_or_known_default()).unwrap_or(http.listen.port());
    (!config.staff_sign_in() && !http.is_tls() && http.console_url.is_none()).then_some(port)
}

/// Returns the owner's link, and how to open it.
pub fn owner(config: &Config, link: &str) -> String {
    let advice = advice(config).map(|advice| format!("\n{advice}\n")).unwrap_or_default();
    format!("\nthe owner opens this link (single use, valid for 7 days):\n\n    {link}\n{advice}")
}

/// Returns what the owner's link needs besides a running node.
pub fn advice(config: &Config) -> Option<String> {
    let Some(port) = local_port(config) else {
        let needs =
            "first set http.public_url to the shop's https:// URL, and use it as the base of the link";
        return (!config.staff_sign_in()).then(|| needs.to_owned());
    };
    let mut target = config.http.listen;
    if target.ip().is_unspecified() {
        target.set_ip([127, 0, 0, 1].into());
    }
    // Nothing listens at localhost if the node has only another address.
    let here = if target.ip().is_loopback() { " on this machine, or" } else { "" };
    Some(format!(
        "the shop has no HTTPS, so open the link{here} through an SSH tunnel from the owner's \
         computer:\n\n    ssh -N -L {port}:{target} USER@THIS_MACHINE\n\n\
         if port {port} is in use there, choose another one, after -L and in the link"
    ))
}

fn other_nodes(arguments: &InitArguments, founded: &Founded) -> String {
    let Founded { address, join_tokens, .. } = founded;
    let data =
        if arguments.data == Path::new(SERVICE_DATA) && !is_loopback(address) { "" } else { " --data DIR" };
    // `echo` is part of the shell, so the token is in no process's arguments.
    let join = join_tokens.iter().map(|token| format!("echo {token} | shopnode join {address}{data}"));
    let join = Vec::from_iter(join).join("\n    ");
    let https = &arguments.https;
    if is_loopback(address) {
        let file = arguments.data.join("config.toml");
        let others = format!(
            "other machines can join once cluster.listen in {} is this machine's address",
            file.display()
        );
        return match https.domain {
            Some(_) => others,
            None => format!("to add a node on this machine, within an hour: {join}\n{others}"),
        };
    }
    format!(
        "to add two machines, run one of these on each, within an hour:\n\n    {join}\n\n\
         each token is valid for one node; create more with `shopctl token create`"
    )
}

#[cfg(test)]
mod tests {
    use shopnode_base::config::Config;

    use super::{advice, link_base};

    #[test]
    fn without_https_the_link_is_at_localhost() {
        let check = |listen: &str, public_url: &str, base: &str, expect: Option<&str>| {
            let mut config = Config::default();
            config.http.listen = listen.parse().unwrap();
            config.http.public_url = public_url.parse().ok();
            assert_eq!(link_base(&config), base);
            match (advice(&config), expect) {
                (Some(advice), Some(part)) => assert!(advice.contains(part), "{advice}"),
                (advice, part) => assert_eq!(advice.as_deref(), part),
            }
        };
        check("127.0.0.1:8080", "", "http://localhost:8080", Some("on this machine, or through"));
        check("0.0.0.0:81", "http://shop.example", "http://localhost:81", Some("-L 81:127.0.0.1:81 "));
        check("10.0.0.1:8080", "", "http://localhost:8080", Some("open the link through an SSH tunnel"));
        check("[::1]:8080", "http://localhost:9000", "http://localhost:9000", Some("-L 9000:[::1]:8080 "));
        check("127.0.0.1:8080", "https://shop.example", "https://shop.example", None);
    }
}
