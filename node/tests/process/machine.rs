//! A node on machines as they come: with few open files, without CA certificates, with signals, and beside a copy of itself.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use crate::cluster::Founder;
use crate::rejoin::copy;
use crate::shopnode::{Running, command, get, init, limit_open_files, output};

fn run(data: &Path) -> Command {
    command(&["run", "--data", data.to_str().unwrap()])
}

fn stop(node: Running) -> String {
    let ended = node.end(libc::SIGTERM);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    ended.stderr
}

#[test]
fn sighup_reloads_the_certificate() {
    let home = tempfile::tempdir().unwrap();
    init(home.path());
    let plain = Running::start(home.path());
    plain.signal(libc::SIGHUP);
    plain.until_ready();
    stop(plain);

    let files = tempfile::tempdir().unwrap();
    let certificate = files.path().join("tls.crt");
    let key = files.path().join("tls.key");
    let issue = |year| {
        let pair = rcgen::KeyPair::generate().unwrap();
        let mut parameters = rcgen::CertificateParams::new(["shop.example".to_owned()]).unwrap();
        parameters.not_after = rcgen::date_time_ymd(year, 1, 1);
        std::fs::write(&certificate, parameters.self_signed(&pair).unwrap().pem()).unwrap();
        std::fs::write(&key, pair.serialize_pem()).unwrap();
        std::fs::set_permissions(&key, PermissionsExt::from_mode(0o600)).unwrap();
    };
    issue(2140);
    let mut command = run(home.path());
    command.env("SHOPNODE_HTTP__TLS__CERTIFICATE_FILE", &certificate);
    command.env("SHOPNODE_HTTP__TLS__KEY_FILE", &key);
    // The node ends before it would read the files by itself.
    command.env("SHOPNODE_HTTP__STOP_DELAY_MS", "2000");
    let node = Running::spawn(command);
    // The node names its address before it starts to serve and to watch the files. It rejects plain HTTP only after that.
    let mut probe = TcpStream::connect(node.http).unwrap();
    probe.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    probe.write_all(b"GET / HTTP/1.1\r\n\r\n").unwrap();
    let _ = probe.read_to_end(&mut Vec::new());
    issue(2141);
    node.signal(libc::SIGHUP);
    let log = stop(node);
    assert!(log.contains("2141-01-01"), "{log}");
}

#[test]
fn idle_connections_leave_descriptors_for_storage() {
    let home = tempfile::tempdir().unwrap();
    let key = init(home.path());
    let mut command = run(home.path());
    limit_open_files(&mut command, 128, 128);
    command.env("SHOPNODE_HTTP__HEADER_TIMEOUT_MS", "60000");
    let node = Running::spawn(command);
    node.until_ready();
    let mut admin = TcpStream::connect(node.http).unwrap();
    admin.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    let idle: Vec<TcpStream> = (0..140).map(|_| TcpStream::connect(node.http).unwrap()).collect();
    // It creates a file.
    let products = "Handle,Title,Variant SKU,Variant Price\ntea,Tea,TEA-1,9.99\n";
    write!(
        admin,
        "POST /admin/v1/imports HTTP/1.1\r\nHost: shop\r\nAuthorization: Bearer {}\r\nContent-Type: text/csv\r\n\
         Idempotency-Key: tea\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{products}",
        key.trim(),
        products.len()
    )
    .unwrap();
    let mut answer = String::new();
    admin.read_to_string(&mut answer).unwrap();
    assert!(answer.starts_with("HTTP/1.1 202"), "{answer}");
    drop(idle);
    node.until_ready();
    let log = stop(node);
    assert!(log.contains("the open file limit") && !log.contains("os error 24"), "{log}");
}

#[test]
fn the_soft_limit_of_open_files_is_raised() {
    let home = tempfile::tempdir().unwrap();
    init(home.path());
    let mut command = run(home.path());
    limit_open_files(&mut command, 128, 1024);
    command.env("SHOPNODE_HTTP__HEADER_TIMEOUT_MS", "60000");
    let node = Running::spawn(command);
    let idle: Vec<TcpStream> = (0..140).map(|_| TcpStream::connect(node.http).unwrap()).collect();
    assert_eq!(get(node.http, "/livez").0, 200);
    drop(idle);
    stop(node);
}

#[test]
fn only_https_needs_ca_certificates() {
    let home = tempfile::tempdir().unwrap();
    let files = tempfile::tempdir().unwrap();
    init(home.path());
    let key = files.path().join("key");
    std::fs::write(&key, "sk_test_1").unwrap();
    std::fs::set_permissions(&key, PermissionsExt::from_mode(0o600)).unwrap();
    let services = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = services.local_addr().unwrap();
    let settings = ["PAYMENTS__STRIPE__BASE_URL", "TAX__VIES_URL", "TELEMETRY__OTLP_ENDPOINT"];
    let with_http = || {
        let mut command = run(home.path());
        command.env("SSL_CERT_FILE", "/dev/null").env_remove("SSL_CERT_DIR");
        command.env("SHOPNODE_PAYMENTS__STRIPE__KEY_FILE", &key);
        command.env("SHOPNODE_PAYMENTS__STRIPE__WEBHOOK_SECRET_FILE", &key);
        for setting in settings {
            command.env(format!("SHOPNODE_{setting}"), format!("http://{address}"));
        }
        command
    };
    stop(Running::spawn(with_http()));
    for setting in settings {
        let mut command = with_http();
        command.env(format!("SHOPNODE_{setting}"), format!("https://{address}"));
        let refused = output(command);
        assert!(refused.code == Some(1) && refused.stderr.contains("ca-certificates"), "{}", refused.stderr);
    }
}

#[test]
fn a_copy_with_other_ports_does_not_run_beside_the_original() {
    let mut first = Founder::start();
    let original = first.directory("1");
    let copied = first.directory("copy");
    stop(first.node.take().unwrap());
    copy(&original, &copied);
    let node = Running::start(&original);
    node.until_ready();
    let moved = || {
        let mut command = run(&copied);
        command.env("SHOPNODE_CLUSTER__LISTEN", "127.0.0.1:0");
        command
    };
    let ended = output(moved());
    assert!(ended.code == Some(1) && ended.stderr.contains("[node_runs_elsewhere]"), "{}", ended.stderr);
    assert!(ended.stderr.contains("is already running on this machine"), "{}", ended.stderr);
    node.until_ready();
    stop(node);
    // Without the original, it is a node that has moved.
    let node = Running::spawn(moved());
    node.until_ready();
    stop(node);
}

#[test]
fn a_public_url_with_a_path_gets_a_warning() {
    let home = tempfile::tempdir().unwrap();
    init(home.path());
    for (url, warns) in [("https://example.com/shop", true), ("https://example.com/", false)] {
        let mut command = run(home.path());
        command.env("SHOPNODE_HTTP__PUBLIC_URL", url);
        let log = stop(Running::spawn(command));
        assert_eq!(log.contains("http.public_url has a path"), warns, "{log}");
    }
}
