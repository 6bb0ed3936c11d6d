//! A cluster gets its certificate from pebble, the authority that Let's Encrypt has for tests of ACME clients. The
//! authority asks a node that has not ordered. After the node that has ordered dies, another one renews. A new
//! shop needs only `init`.

use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use rcgen::generate_simple_self_signed;
use reqwest::tls::TlsInfo;
use reqwest::{Certificate, Client, ClientBuilder};
use serde_json::{Value, json};
use shopnode_tests::dev::binary;
use shopnode_tests::network::{Network, with_network};
use shopnode_tests::node::Peer;
use shopnode_tests::{Cluster, staff, turn, wait};

const HOST: &str = "shop.example";
/// The address of the test itself, where the authority runs.
const AUTHORITY: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 1);
/// How long a certificate lives. The cluster renews it after half of that.
const LIFE_S: u32 = 180;
/// The first retry comes after a minute, and a renewal after a minute and a half.
const PATIENCE: Duration = Duration::from_secs(300);

/// Pebble, and the DNS server that it asks for the shop's address.
struct Authority {
    _dns: Peer,
    _pebble: Peer,
    files: tempfile::TempDir,
    /// The certificate of the authority's own API.
    api: Certificate,
}

impl Authority {
    /// Starts an authority that looks for the shop where nobody listens.
    async fn start() -> Result<Authority> {
        let files = tempfile::tempdir()?;
        let issued = generate_simple_self_signed([AUTHORITY.to_string()])?;
        let path = |name: &str| files.path().join(name);
        fs::write(path("cert.pem"), issued.cert.pem())?;
        fs::write(path("key.pem"), issued.signing_key.serialize_pem())?;
        let settings = json!({"pebble": {
            "listenAddress": "0.0.0.0:14000",
            "managementListenAddress": "0.0.0.0:15000",
            "certificate": path("cert.pem"),
            "privateKey": path("key.pem"),
            "httpPort": 80,
            "tlsPort": 8080,
            "certificateValidityPeriod": LIFE_S,
        }});
        fs::write(path("pebble.json"), settings.to_string())?;
        let mut dns = Command::new("pebble-challtestsrv");
        dns.args(["-dns01", "127.0.0.1:8053", "-management", "127.0.0.1:8055"]);
        dns.args(["-http01", "", "-https01", "", "-tlsalpn01", "", "-defaultIPv6", ""]);
        dns.args(["-defaultIPv4", &AUTHORITY.to_string()]);
        let mut pebble = Command::new("pebble");
        pebble.arg("-config").arg(path("pebble.json")).args(["-dnsserver", "127.0.0.1:8053"]);
        // Names are checked at once, and again for each order.
        pebble.envs([("PEBBLE_VA_NOSLEEP", "1"), ("PEBBLE_AUTHZREUSE", "0")]);
        let start = |command: &mut Command| {
            let log = File::options().append(true).create(true).open(path("authority.log"))?;
            let started = command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).spawn();
            started.context("`./tests/run counterpart` installs pebble")
        };
        let dns = start(&mut dns)?;
        let pebble = start(&mut pebble)?;
        Ok(Authority {
            _dns: Peer::on_port(dns, 8055).await?,
            _pebble: Peer::on_port(pebble, 14000).await?,
            api: Certificate::from_pem(issued.cert.pem().as_bytes())?,
            files,
        })
    }

    /// Returns the configuration with which nodes order here.
    fn settings(&self) -> Vec<(&'static str, String)> {
        let root = self.files.path().join("cert.pem").display().to_string();
        vec![
            ("SHOPNODE_HTTP__PUBLIC_URL", format!("https://{HOST}:8080")),
            ("SHOPNODE_HTTP__TLS__ACME__ENABLED", "true".to_owned()),
            ("SHOPNODE_HTTP__TLS__ACME__DIRECTORY_URL", format!("https://{AUTHORITY}:14000/dir")),
            ("SHOPNODE_HTTP__TLS__ACME__ROOT_FILE", root),
        ]
    }

    /// Sets the address at which the authority finds the shop.
    async fn find_shop_at(&self, address: Ipv4Addr) -> Result<()> {
        let url = "http://127.0.0.1:8055/set-default-ipv4";
        let set = client().build()?.post(url).json(&json!({"ip": address.to_string()}));
        set.send().await?.error_for_status()?;
        Ok(())
    }

    /// Returns the root of the certificates that the authority issues.
    async fn root(&self) -> Result<Certificate> {
        let asked = client().tls_certs_only([self.api.clone()]).build()?;
        // Pebble may open this port later than the one for ACME.
        let ask = || async { asked.get(format!("https://{AUTHORITY}:15000/roots/0")).send().await.ok() };
        let root = wait::until("the authority's root", Duration::from_secs(60), ask).await?;
        Ok(Certificate::from_pem(&root.error_for_status()?.bytes().await?)?)
    }

    fn log(&self) -> String {
        fs::read_to_string(self.files.path().join("authority.log")).unwrap_or_default()
    }
}

fn client() -> ClientBuilder {
    Client::builder().no_proxy().timeout(Duration::from_secs(20))
}

fn configure(cluster: &mut Cluster, settings: &[(&'static str, String)]) {
    let settings: Vec<(&str, &str)> = settings.iter().map(|(key, value)| (*key, value.as_str())).collect();
    cluster.configure(&settings);
}

/// Returns the certificate with which a node serves a client that trusts this root.
async fn served(cluster: &Cluster, place: usize, root: &Certificate) -> Option<Vec<u8>> {
    let address = cluster.members[place].machine.address;
    let client = client().tls_certs_only([root.clone()]).tls_info(true).resolve(HOST, (address, 0).into());
    let answer = client.build().ok()?.get(format!("https://{HOST}:8080/livez")).send().await.ok()?;
    let info = answer.error_for_status().ok()?.extensions().get::<TlsInfo>()?.clone();
    info.peer_certificate().map(<[u8]>::to_vec)
}

/// Returns the certificate that all running nodes serve, unless they still serve different ones, or none.
async fn served_by_all(cluster: &Cluster, root: &Certificate) -> Option<Vec<u8>> {
    let mut all = Vec::new();
    for place in cluster.running() {
        all.push(served(cluster, place, root).await?);
    }
    all.dedup();
    all.pop().filter(|_| all.is_empty())
}

/// Returns the node that orders certificates: the one that has taken the lease last.
fn holder(cluster: &Cluster) -> Option<usize> {
    let epoch = |place: usize| {
        let log = cluster.members[place].log();
        let lines = log
            .lines()
            .filter(|line| line.contains("lease"))
            .filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let taken =
            lines.filter(|line| line["queue"] == "certificate" && line["message"] == "acquired the lease");
        taken.filter_map(|line| line["epoch"].as_u64()).max()
    };
    let holders = cluster.running().into_iter().filter_map(|place| Some((epoch(place)?, place)));
    holders.max().map(|(_, place)| place)
}

#[test]
fn a_cluster_gets_a_certificate_and_the_living_renew_it() -> Result<()> {
    turn::idle()?;
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let authority = Authority::start().await?;
        let done = play(&mut cluster, &authority).await;
        done.map_err(|error| cluster.explain(&error.context(authority.log())))
    })
}

#[test]
fn a_certificate_whose_node_died_meanwhile_is_fetched_and_not_ordered_again() -> Result<()> {
    turn::idle()?;
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let authority = Authority::start().await?;
        let done = die_meanwhile(&mut cluster, &authority).await;
        done.map_err(|error| cluster.explain(&error.context(authority.log())))
    })
}

#[test]
fn init_leads_the_owner_to_the_console_over_https() -> Result<()> {
    turn::idle()?;
    with_network(|network| async move {
        let authority = Authority::start().await?;
        let home = tempfile::tempdir()?;
        let done = first_run(network, &authority, home.path()).await;
        done.with_context(|| {
            authority.log() + &fs::read_to_string(home.path().join("log")).unwrap_or_default()
        })
    })
}

async fn first_run(mut network: Network, authority: &Authority, home: &Path) -> Result<()> {
    let program = binary("shopnode")?;
    let root = authority.root().await?;
    let other = network.machine()?;
    let directory = format!("https://{AUTHORITY}:14000/dir");
    let peer = format!("{AUTHORITY}:7080");
    let create = |mut command: Command, arguments: &[&str], name: &str| {
        let made = command.args(arguments).arg("--data").arg(home.join(name)).output()?;
        let told = String::from_utf8(made.stderr)?;
        ensure!(made.status.success(), "{told}");
        Ok(told)
    };
    let run = |mut command: Command, name: &str| {
        let log = File::options().append(true).create(true).open(home.join("log"))?;
        anyhow::Ok(Peer { child: command.args(["run", "--data"]).arg(home.join(name)).stderr(log).spawn()? })
    };
    let browser_at = |address: Ipv4Addr| {
        let browser = client().tls_certs_only([root.clone()]).redirect(reqwest::redirect::Policy::none());
        browser.resolve(HOST, (address, 0).into()).build()
    };

    let arguments = ["init", "--owner", "ada@example.com", "--country", "US", "--cluster", &peer];
    let roots = authority.files.path().join("cert.pem").display().to_string();
    let https = ["--domain", HOST, "--acme-directory", &directory, "--acme-ca", &roots];
    let told = create(Command::new(&program), &[&arguments[..], &https].concat(), "first")?;
    ensure!(told.contains("finds no address for shop.example"), "this network has no DNS: {told}");
    let word =
        |start: &str| told.split_whitespace().find(|word| word.starts_with(start)).context(told.clone());
    let (page, invitation) = word("https://shop.example/")?.split_once("#c=").context("a code")?;
    let _first = run(Command::new(&program), "first")?;
    let browser = browser_at(AUTHORITY)?;
    let opened =
        wait::until("a certificate", PATIENCE, || async { browser.get(page).send().await.ok() }).await?;
    ensure!(opened.status() == 200, "{}", opened.text().await?);
    let plain = browser.get("http://shop.example/console").send().await?;
    ensure!(plain.headers()["location"] == "https://shop.example/console");

    let asked = browser
        .post("https://shop.example/admin/v1/staff/invitation")
        .json(&json!({"invitation": invitation}));
    let shown: Value = asked.send().await?.error_for_status()?.json().await?;
    let code = staff::code_at(shown["totp"]["secret"].as_str().context("a secret")?, "now")?;
    let form = [("invitation", invitation), ("password", staff::PASSWORD), ("factor", &code)];
    let accept = browser.post(format!("{page}/accept")).header("Origin", "https://shop.example").form(&form);
    let joined = accept.send().await?.error_for_status()?;
    let cookies = joined.headers().get_all("set-cookie").iter();
    let cookies: Vec<_> = cookies.filter_map(|field| field.to_str().ok()?.split(';').next()).collect();
    let console =
        |browser: &Client| browser.get("https://shop.example/console").header("Cookie", cookies.join("; "));
    ensure!(console(&browser).send().await?.status() == 200, "the owner is not signed in");

    // A node that joins without further options serves the same certificate and session.
    create(other.command(&program), &["join", &peer, "--token", word("shopnode-join_")?], "second")?;
    let _second = run(other.command(&program), "second")?;
    let browser = browser_at(other.address)?;
    wait::until("the console at the second node", PATIENCE, || async {
        console(&browser).send().await.ok().filter(|page| page.status() == 200)
    })
    .await?;
    ensure!(authority.log().matches("Issued certificate serial").count() == 1);
    Ok(())
}

async fn die_meanwhile(cluster: &mut Cluster, authority: &Authority) -> Result<()> {
    let root = authority.root().await?;
    authority.find_shop_at(cluster.members[0].machine.address).await?;
    configure(cluster, &authority.settings());
    for place in 0..3 {
        cluster.stop(place).await?;
    }
    for place in 0..3 {
        cluster.start_again(place)?;
    }
    // The node fetches the certificate a second after this line.
    let ordered = issuing(cluster).await?;
    cluster.kill(ordered)?;
    one_certificate(cluster, &root).await?;
    let issued = authority.log().matches("Issued certificate serial").count();
    ensure!(issued == 1, "the authority has issued {issued} certificates");
    Ok(())
}

/// Waits until a node has asked the authority to issue a certificate.
async fn issuing(cluster: &Cluster) -> Result<usize> {
    let asks =
        |place: usize| cluster.members[place].log().contains("waiting for the CA to issue the certificate");
    wait::until("a certificate to be issued", PATIENCE, || async {
        cluster.running().into_iter().find(|place| asks(*place))
    })
    .await
}

/// Waits until all running nodes serve the same certificate.
async fn one_certificate(cluster: &Cluster, root: &Certificate) -> Result<Vec<u8>> {
    wait::until("all nodes to serve one certificate", PATIENCE, || served_by_all(cluster, root)).await
}

async fn play(cluster: &mut Cluster, authority: &Authority) -> Result<()> {
    let root = authority.root().await?;
    let mut with_port_80 = authority.settings();
    with_port_80.push(("SHOPNODE_HTTP__TLS__REDIRECT_LISTEN", "0.0.0.0:80".to_owned()));
    configure(cluster, &with_port_80);
    for place in 0..3 {
        cluster.stop(place).await?;
    }
    for place in 0..3 {
        cluster.start_again(place)?;
    }
    // The nodes are up without a certificate, and the log says what to do.
    for place in 0..3 {
        cluster.ready(place).await?;
        ensure!(served(cluster, place, &root).await.is_none(), "node {place} has a certificate already");
    }
    let refused = orders_in_vain(cluster).await?;

    // The authority asks another node than the one that orders.
    authority.find_shop_at(cluster.members[(refused + 1) % 3].machine.address).await?;
    let first = new_certificate(cluster, &root, "http-01", &[]).await?;

    // Without port 80, the others prove the name by TLS.
    let ordered = holder(cluster).context("no node orders")?;
    configure(cluster, &authority.settings());
    for place in (0..3).filter(|place| *place != ordered) {
        cluster.stop(place).await?;
        cluster.start_again(place)?;
        cluster.ready(place).await?;
    }
    cluster.kill(ordered)?;
    authority.find_shop_at(cluster.members[(ordered + 1) % 3].machine.address).await?;
    new_certificate(cluster, &root, "tls-alpn-01", &first).await?;
    Ok(())
}

/// Waits until an order has failed with advice in the log. Returns the node that has sent it.
async fn orders_in_vain(cluster: &Cluster) -> Result<usize> {
    wait::until("an order that fails", PATIENCE, || async {
        let place = holder(cluster)?;
        let log = cluster.members[place].log();
        (log.contains("did not issue a certificate") && log.contains("firewall")).then_some(place)
    })
    .await
}

/// Waits until all running nodes serve another certificate than `old`, and one of them has got it by this kind of
/// challenge.
async fn new_certificate(
    cluster: &Cluster,
    root: &Certificate,
    challenge: &str,
    old: &[u8],
) -> Result<Vec<u8>> {
    wait::until(&format!("a certificate by {challenge}"), PATIENCE, || async {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let served = served_by_all(cluster, root).await.filter(|served| served != old)?;
        let has_issued = |place: usize| has_issued(&cluster.members[place].log(), challenge);
        cluster.running().into_iter().any(has_issued).then_some(served)
    })
    .await
}

/// Returns whether a node has got a certificate by this kind of challenge.
fn has_issued(log: &str, challenge: &str) -> bool {
    let mut lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    lines.any(|line| line["challenge"] == challenge && line["message"] == "the CA issued a certificate")
}
