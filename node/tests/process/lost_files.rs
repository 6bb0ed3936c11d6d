//! Files of a node's directory are gone or damaged. What the node still has fixes some of it by itself; for the rest it says what to do,
//! and doing that brings it back with all that it had.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use shopnode_api_types::explain::{FAULT_CODES, START_CODES};

use crate::cluster::Founder;
use crate::shopnode::{Running, command, init, output, post, request};

fn told(data: &Path, parts: &[&str]) {
    let done = output(command(&["run", "--data", data.to_str().unwrap()]));
    assert_eq!(done.code, Some(1), "{}", done.stderr);
    for part in parts {
        assert!(done.stderr.contains(part), "{part:?} is not in: {}", done.stderr);
    }
    let code = done.stderr.trim_end().rsplit('[').next().and_then(|end| end.strip_suffix(']'));
    let mut pages = [START_CODES, FAULT_CODES].into_iter().flatten();
    assert!(pages.any(|page| Some(page.code) == code), "{code:?} has no page: {}", done.stderr);
}

fn stop(node: Running) -> String {
    let ended = node.end(libc::SIGTERM);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    ended.stderr
}

fn sell(node: &Running, admin: &str, slug: &str) {
    let body = format!(
        r#"{{"title": "T", "slug": "{slug}", "status": "published",
            "variants": [{{"sku": "{slug}", "prices": [{{"amount": 1, "currency": "EUR"}}]}}]}}"#
    );
    assert_eq!(post(node.http, "/admin/v1/products", admin, &body), 201, "{slug}");
}

/// Starts the node and sees that it has the product and takes another.
fn sells_on(data: &Path, admin: &str, had: &str, takes: &str) -> String {
    let node = Running::start(data);
    node.until_ready();
    assert_eq!(request(node.http, "GET", &format!("/store/v1/products/{had}"), admin, "").0, 200, "{had}");
    sell(&node, admin, takes);
    stop(node)
}

#[test]
fn a_node_alone_makes_its_papers_again() {
    let home = tempfile::tempdir().unwrap();
    let data = home.path();
    let admin = init(home.path()).trim().to_owned();
    let node = Running::start(data);
    node.until_ready();
    sell(&node, &admin, "before");
    stop(node);

    let kept = |name: &str| std::fs::read(data.join(name)).unwrap();
    let identity = kept("identity.toml");
    let losses: [(&str, &[&str]); 5] = [
        ("no-identity", &["identity.toml"]),
        ("no-certificate", &["secrets/node.crt"]),
        ("no-authority", &["secrets/ca.crt"]),
        ("no-key", &["secrets/node.key"]),
        ("no-key-nor-certificates", &["secrets/node.key", "secrets/node.crt", "secrets/ca.crt"]),
    ];
    let mut had = "before";
    for (takes, files) in losses {
        for file in files {
            std::fs::remove_file(data.join(file)).unwrap();
        }
        let log = sells_on(data, &admin, had, takes);
        assert!(log.contains("regenerated") || log.contains("a new certificate"), "{takes}: {log}");
        assert!(files.iter().all(|file| data.join(file).exists()), "{takes}");
        had = takes;
    }
    assert_eq!(kept("identity.toml"), identity);
    // Files that a crash has left empty are no better than none.
    for (file, takes) in [("identity.toml", "empty-identity"), ("secrets/node.crt", "empty-certificate")] {
        std::fs::write(data.join(file), "").unwrap();
        sells_on(data, &admin, had, takes);
        had = takes;
    }
}

/// As the wrong one it would vote in another's name.
#[test]
fn another_node_s_identity_is_not_taken_on() {
    let home = tempfile::tempdir().unwrap();
    let data = home.path();
    let admin = init(home.path()).trim().to_owned();
    let node = Running::start(data);
    node.until_ready();
    sell(&node, &admin, "before");
    stop(node);
    let file = data.join("identity.toml");
    let own = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, own.replace("node = 1", "node = 2")).unwrap();
    told(data, &["[identity_mixed]", "move identity.toml away"]);
    std::fs::remove_file(&file).unwrap();
    sells_on(data, &admin, "before", "after");
    assert_eq!(std::fs::read_to_string(&file).unwrap(), own);
}

#[test]
fn a_directory_without_its_format_is_not_taken_for_an_empty_one() {
    let home = tempfile::tempdir().unwrap();
    let data = home.path();
    let admin = init(home.path()).trim().to_owned();
    let node = Running::start(data);
    node.until_ready();
    sell(&node, &admin, "before");
    stop(node);
    let format = data.join("FORMAT");
    for lose in [|path: &Path| std::fs::remove_file(path), |path: &Path| std::fs::write(path, "")] {
        lose(&format).unwrap();
        let mend = format!("echo 1 > {}", format.display());
        told(data, &[&mend]);
        let made = output(command(&["init", "--data", data.to_str().unwrap()]));
        assert_eq!(made.code, Some(1), "another shop was begun: {}", made.stderr);
        assert!(!made.stderr.contains("remove"), "{}", made.stderr);
        assert!(Command::new("sh").args(["-c", &mend]).status().unwrap().success());
        let node = Running::start(data);
        node.until_ready();
        assert_eq!(request(node.http, "GET", "/store/v1/products/before", &admin, "").0, 200);
        stop(node);
    }
    // Where its disk is not mounted there is nothing.
    let elsewhere = tempfile::tempdir().unwrap();
    told(elsewhere.path(), &["if its disk is not mounted, mount it"]);
}

#[test]
fn a_seal_key_is_copied_from_another_node() {
    let first = Founder::start();
    assert_eq!(first.join("2", &first.token).code, Some(0));
    let one = first.directory("1");
    let two = first.directory("2");
    let node = Running::start(&two);
    node.until_ready();
    stop(node);
    let key = two.join("secrets/seal.key");
    let other = tempfile::tempdir().unwrap();
    std::fs::remove_file(&key).unwrap();
    told(&two, &["seal.key", "copy that file from another node"]);
    // That of another shop opens nothing here.
    init(other.path());
    std::fs::copy(other.path().join("secrets/seal.key"), &key).unwrap();
    told(&two, &["seal.key", "copy that file from another node"]);
    std::fs::copy(one.join("secrets/seal.key"), &key).unwrap();
    let node = Running::start(&two);
    node.until_ready();
    sell(&node, &first.admin, "back");
    stop(node);
}

/// A new address of the machine, or a network that is not up yet.
#[test]
fn an_address_that_is_not_of_this_machine_is_told_as_that() {
    let home = tempfile::tempdir().unwrap();
    init(home.path());
    // RFC 5737: for documentation, and no machine's.
    for (variable, key) in [("SHOPNODE_HTTP__LISTEN", "http.listen"), ("SHOPNODE_CLUSTER__LISTEN", "cluster")]
    {
        let mut run = command(&["run", "--data", home.path().to_str().unwrap()]);
        run.env(variable, "192.0.2.1:7080");
        let done = output(run);
        assert_eq!(done.code, Some(1), "{}", done.stderr);
        for part in [key, "192.0.2.1:7080", "this machine has no such address"] {
            assert!(done.stderr.contains(part), "{part:?} is not in: {}", done.stderr);
        }
    }
    let taken = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let mut run = command(&["run", "--data", home.path().to_str().unwrap()]);
    run.env("SHOPNODE_CLUSTER__LISTEN", taken.local_addr().unwrap().to_string());
    let done = output(run);
    assert!(
        done.code == Some(1) && done.stderr.contains("another process uses that port"),
        "{}",
        done.stderr
    );
}

/// Started once by root, then by its own user again.
#[test]
fn files_of_another_user_are_told_with_the_way_back() {
    let home = tempfile::tempdir().unwrap();
    let programs = tempfile::tempdir().unwrap();
    init(home.path());
    // Where everybody can reach it.
    let program = programs.path().join("shopnode");
    std::fs::copy(env!("CARGO_BIN_EXE_shopnode"), &program).unwrap();
    std::fs::set_permissions(programs.path(), Permissions::from_mode(0o755)).unwrap();
    let run = || {
        let mut run = Command::new(&program);
        run.args(["run", "--data"]).arg(home.path()).uid(NOBODY).gid(NOBODY);
        run
    };
    let change = |owner: &str| {
        assert!(Command::new("chown").args(["-R", owner]).arg(home.path()).status().unwrap().success());
    };
    change("65534:65534");
    let node = Running::spawn(run());
    node.until_ready();
    stop(node);
    // This test is root, as somebody who has forgotten `runuser`.
    let node = Running::start(home.path());
    node.until_ready();
    stop(node);
    let done = output(run());
    assert!(done.code == Some(1) && done.stderr.contains("chown -R"), "{}", done.stderr);
    change("65534:65534");
    let node = Running::spawn(run());
    node.until_ready();
    stop(node);
}

const NOBODY: u32 = 65534;
