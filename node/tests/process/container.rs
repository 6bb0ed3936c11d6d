//! `shopnode container start` creates a shop or joins one, as its environment says, and only once.

use std::fs::{self, File};
use std::net::UdpSocket;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Child, Command};

use crate::cluster::{Founder, peers_connected};
use crate::shopnode::{Running, command, output, request, until};

const OWNER: (&str, &str) = ("SHOPNODE_OWNER", "ada@example.com");

fn container(verb: &str, volume: &Path, variables: &[(&str, &str)]) -> Command {
    let mut command = command(&["container", verb, "--volume", volume.to_str().unwrap()]);
    for key in ["HTTP__LISTEN", "CLUSTER__LISTEN"] {
        command.env(format!("SHOPNODE_{key}"), "127.0.0.1:0");
    }
    command.envs(variables.iter().copied());
    command
}

fn read(volume: &Path, file: &str) -> String {
    fs::read_to_string(volume.join(file)).unwrap()
}

fn refused(volume: &Path, variables: &[(&str, &str)], expect: &str) {
    let done = output(container("start", volume, variables));
    assert!(done.code == Some(1) && done.stderr.contains(expect), "{variables:?}: {}", done.stderr);
    assert!(!volume.join("node/FORMAT").exists());
}

/// Kills its process when dropped.
struct Killed(Child);

impl Drop for Killed {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn the_first_start_creates_a_shop_and_logs_no_secret() {
    let home = tempfile::tempdir().unwrap();
    let volume = home.path();
    // An earlier start was killed.
    fs::create_dir_all(volume.join("node.unfinished/wal")).unwrap();
    fs::write(volume.join("node.unfinished/wal/half"), "").unwrap();
    assert_eq!(output(container("health", volume, &[])).code, Some(1));

    let variables = [OWNER, ("SHOPNODE_COUNTRY", "US"), ("SHOPNODE_DOMAIN", ""), ("SHOPNODE_JOIN", "")];
    let node = Running::spawn(container("start", volume, &variables));
    node.until_ready();
    let address = node.http.to_string();
    let health = || output(container("health", volume, &[("SHOPNODE_HTTP__LISTEN", &address)])).code;
    assert_eq!(health(), Some(0));
    let key = read(volume, "admin.key").trim().to_owned();
    let welcome = read(volume, "welcome.txt");
    let get = |node: &Running, path| request(node.http, "GET", path, &key, "").1;
    assert!(get(&node, "/admin/v1/settings").contains("\"USD\""));
    assert!(read(volume, "shopctl.toml").contains(&key));
    assert!(read(volume, "node/config.toml").contains("listen = \"0.0.0.0:8080\""));
    for file in ["admin.key", "welcome.txt", "shopctl.toml"] {
        assert_eq!(volume.join(file).metadata().unwrap().permissions().mode() & 0o777, 0o600, "{file}");
    }
    let second = output(container("start", volume, &variables));
    assert!(second.stderr.contains("[data_in_use]"), "{}", second.stderr);
    let ended = node.end(libc::SIGTERM);
    assert_eq!((ended.code, ended.stdout.as_str(), health()), (Some(0), "", Some(1)));
    let link = welcome.split_once("#c=").unwrap().1.lines().next().unwrap();
    let password = welcome.split_whitespace().last().unwrap();
    for secret in [key.as_str(), link, password, "shopnode-join_"] {
        assert!(!ended.stderr.contains(secret), "{}", ended.stderr);
    }

    // Later starts ignore the variables of the first. The domain applies at each one.
    let no_ca = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let directory = format!("https://{}/dir", no_ca.local_addr().unwrap());
    let domain = [
        ("SHOPNODE_DOMAIN", "shop.example"),
        ("SHOPNODE_HTTP__TLS__ACME__DIRECTORY_URL", &directory),
        ("SHOPNODE_HTTP__TLS__REDIRECT_LISTEN", "127.0.0.1:0"),
        ("SHOPNODE_WORKERS__ENABLED", "false"),
    ];
    let node = Running::spawn(container("start", volume, &domain));
    let address = node.http.to_string();
    let health = || output(container("health", volume, &[("SHOPNODE_HTTP__LISTEN", &address)])).code;
    until("health without a certificate", || (health() == Some(0)).then_some(()));
    assert!(read(volume, "shopctl.toml").contains("[\"https://shop.example\"]"));
    node.end(libc::SIGKILL);
    let node = Running::spawn(container("start", volume, &[("SHOPNODE_OWNER", "eve@example.com")]));
    node.until_ready();
    assert!(get(&node, "/admin/v1/settings").contains("\"USD\""));
    assert_eq!(read(volume, "welcome.txt"), welcome);
    node.end(libc::SIGTERM);
}

#[test]
fn a_join_waits_for_its_token_and_its_peer_and_survives_a_kill() {
    let mut first = Founder::start();
    first.node.take().unwrap().end(libc::SIGTERM);
    let volume = first.directory("2");
    let file = first.directory("token");
    let log = first.directory("log");
    fs::create_dir(&volume).unwrap();
    let listen = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let variables = [
        OWNER,
        ("SHOPNODE_JOIN", &first.address),
        ("SHOPNODE_JOIN_TOKEN_FILE", file.to_str().unwrap()),
        ("SHOPNODE_FIRST_NODE", "first"),
        ("SHOPNODE_NODE__NAME", "second"),
        ("SHOPNODE_CLUSTER__LISTEN", &listen),
    ];
    let start = || container("start", &volume, &variables);

    let waiting = Killed(start().stderr(File::create(&log).unwrap()).spawn().unwrap());
    until("the wait for a token", || fs::read_to_string(&log).unwrap().contains("waiting").then_some(()));
    shopnode_base::data_dir::write_private(&file, first.token.as_bytes()).unwrap();
    until("the join to start", || volume.join("node/JOINING").exists().then_some(()));
    drop(waiting);
    refused(&volume, &[OWNER], "set SHOPNODE_JOIN again");

    let second = std::thread::scope(|scope| {
        let second = scope.spawn(|| Running::spawn(start()));
        first.node = Some(Running::start(&volume.with_file_name("1")));
        second.join().unwrap()
    });
    peers_connected(&second, 1);
    assert!(!second.end(libc::SIGTERM).stderr.contains(&first.token));
    assert!(!volume.join("admin.key").exists());

    let other = tempfile::tempdir().unwrap();
    let used = [("SHOPNODE_JOIN", first.address.as_str()), ("SHOPNODE_JOIN_TOKEN", &first.token)];
    refused(other.path(), &used, "rejected the join request");
    fs::remove_file(&file).unwrap();
    let second = Running::spawn(start());
    peers_connected(&second, 1);
    second.end(libc::SIGTERM);
    first.node.take().unwrap().end(libc::SIGTERM);
}

#[test]
fn a_shop_with_a_public_address_is_created_only_on_request() {
    let home = tempfile::tempdir().unwrap();
    let volume = home.path();
    let variables = [OWNER, ("SHOPNODE_HTTP__PUBLIC_URL", "https://shop.example")];
    refused(volume, &variables, "shopnode container create");
    refused(volume, &[OWNER, ("SHOPNODE_DOMAIN", "shop.example")], "shopnode container create");

    let created = output(container("create", volume, &variables));
    assert_eq!(created.code, Some(0), "{}", created.stderr);
    assert!(read(volume, "welcome.txt").contains("https://shop.example/"));
    let again = output(container("create", volume, &variables));
    assert!(again.code == Some(1) && again.stderr.contains("already has a node"), "{}", again.stderr);
}

#[test]
fn an_unclear_environment_creates_no_shop() {
    let home = tempfile::tempdir().unwrap();
    let volume = home.path();
    let peer = UdpSocket::bind("127.0.0.1:0").unwrap();
    let peer = peer.local_addr().unwrap().to_string();
    let join = ("SHOPNODE_JOIN", peer.as_str());
    let token = ("SHOPNODE_JOIN_TOKEN", "cut");
    refused(volume, &[], "set SHOPNODE_OWNER");
    refused(volume, &[("SHOPNODE_OWNER", "ada")], "SHOPNODE_OWNER: ");
    refused(volume, &[OWNER, ("SHOPNODE_COUNTRY", "Atlantis")], "SHOPNODE_COUNTRY: ");
    refused(volume, &[OWNER, token], "needs SHOPNODE_JOIN");
    refused(volume, &[OWNER, join], "needs SHOPNODE_JOIN_TOKEN");
    refused(volume, &[join, token], "SHOPNODE_JOIN_TOKEN: the join token is invalid");
    refused(volume, &[join, token, ("SHOPNODE_JOIN_TOKEN_FILE", "token")], "not both");
    refused(volume, &[join, token, ("SHOPNODE_CLUSTER__LISTEN", "0.0.0.0:0")], "SHOPNODE_CLUSTER__ADVERTISE");
    // The first node does not join.
    refused(
        volume,
        &[join, token, ("SHOPNODE_FIRST_NODE", "a"), ("SHOPNODE_NODE__NAME", "a")],
        "set SHOPNODE_OWNER",
    );
    refused(&volume.join("unmounted"), &[OWNER], "mount a volume there");
    fs::write(volume.join("FORMAT"), "1\n").unwrap();
    refused(volume, &[OWNER], "move its files into");
}
