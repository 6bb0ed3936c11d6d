//! `init` and `invite`, from the options to a link that opens.

use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

use shopnode_base::config::SHIPPED;

use crate::refused;
use crate::shopnode::{Running, command, get, output, request};

const FREE: &str = "127.0.0.1:0";
const ADA: &str = "ada@example.com";

/// Returns the status of a request from a browser that knows the node as `host`.
fn status(node: SocketAddr, host: &str, invitation: &str) -> u16 {
    let mut stream = TcpStream::connect(node).unwrap();
    let body = format!("code={invitation}");
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    write!(
        stream,
        "POST /console/invitation HTTP/1.1\r\nHost: {host}\r\nSec-Fetch-Site: same-origin\r\nConnection: close\r\n\
         Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    )
    .unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer.split(' ').nth(1).unwrap().parse().unwrap()
}

fn code_in(text: &str) -> &str {
    let link = text.split_whitespace().find(|word| word.starts_with("http://localhost:"));
    link.unwrap_or_else(|| panic!("no link in {text}")).split_once("/console/invitation#c=").unwrap().1
}

#[test]
fn without_a_domain_the_link_opens_at_localhost_and_can_be_replaced() {
    let home = tempfile::tempdir().unwrap();
    let data = home.path().to_str().unwrap();
    let init = ["init", "--data", data, "--http", FREE, "--cluster", FREE, "--owner", ADA, "--country", "us"];
    let made = output(command(&init));
    assert!(made.stderr.contains("ssh -N -L "), "{}", made.stderr);
    let first = code_in(&made.stderr);
    let node = Running::start(home.path());
    node.until_ready();
    assert_eq!(status(node.http, "localhost:9000", first), 200);
    for elsewhere in ["shop.example", "localhost.shop.example"] {
        assert_eq!(status(node.http, elsewhere, first), 409);
    }
    assert_eq!(get(node.http, "/console/login").0, 200);
    let settings = request(node.http, "GET", "/admin/v1/settings", made.stdout.trim(), "").1;
    assert!(settings.contains(r#""currency":"USD""#), "{settings}");

    refused(&init, 1, &["already contains a node", "shopnode invite", "[data_already_initialised]"]);
    let invite = |email| ["invite", "--data", data, email];
    refused(&invite(ADA), 1, &["stop the node first", "[data_in_use]"]);
    assert_eq!(node.end(libc::SIGTERM).code, Some(0));
    let again = output(command(&invite("Ada@Example.com")));
    let other = output(command(&invite("bo@example.com")));
    assert!(
        again.stderr.contains("again") && other.stderr.contains("a new owner"),
        "{}{}",
        again.stderr,
        other.stderr
    );
    let node = Running::start(home.path());
    node.until_ready();
    let opens = [first, code_in(&again.stdout), code_in(&other.stdout)];
    assert_eq!(opens.map(|code| status(node.http, "localhost", code) == 200), [false, true, true]);
    assert_eq!(node.end(libc::SIGTERM).code, Some(0));
}

#[test]
fn a_failed_init_leaves_the_package_s_configuration_as_it_was() {
    let home = tempfile::tempdir().unwrap();
    let data = home.path().join("data");
    let file = home.path().join("shopnode.toml");
    fs::write(&file, SHIPPED).unwrap();
    fs::create_dir(&data).unwrap();
    std::os::unix::fs::symlink(&file, data.join("config.toml")).unwrap();
    let taken = TcpListener::bind(FREE).unwrap();
    let address = taken.local_addr().unwrap().to_string();
    // No node runs here, so nothing asks this directory.
    let directory = format!("https://{address}/dir");
    let init = |more: &[&str], expect: Option<&str>| {
        let https = ["--domain", "localhost", "--acme-directory", &directory, "--redirect", FREE];
        let done = output(command(&[&["init", "--data", data.to_str().unwrap()], &https[..], more].concat()));
        assert_eq!(done.code, Some(i32::from(expect.is_some())), "{}", done.stderr);
        assert!(done.stderr.contains(expect.unwrap_or("https://localhost/console/")), "{}", done.stderr);
        assert_eq!(fs::read_to_string(&file).unwrap() == SHIPPED, expect.is_some());
    };
    init(&["--http", &address], Some("another process uses that port"));
    init(&["--http", FREE, "--acme-ca", file.to_str().unwrap()], Some("contains no PEM certificate"));
    fs::write(data.join("stray"), "").unwrap();
    init(&["--http", FREE], Some("[data_not_empty]"));
    fs::remove_file(data.join("stray")).unwrap();
    init(&["--http", FREE, "--owner", ADA], None);
    assert!(data.join("config.toml").is_symlink());
    assert!(fs::read_to_string(&file).unwrap().contains("\npublic_url = \"https://localhost\"\n"));
}
