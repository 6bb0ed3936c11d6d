//! A node speaks https by itself, and its certificate is replaced while clients use it.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use rcgen::{CertifiedKey, KeyPair, generate_simple_self_signed};
use reqwest::header::{LOCATION, STRICT_TRANSPORT_SECURITY};
use reqwest::redirect::Policy;
use reqwest::{Certificate, Client, Response, Version};
use shopnode_tests::node::Node;
use shopnode_tests::ports::free_port;
use shopnode_tests::wait;

const HOST: &str = "shop.example";
/// The node looks at its files every few seconds.
const TAKEN_WITHIN: Duration = Duration::from_secs(60);

fn issue() -> Result<(CertifiedKey<KeyPair>, Certificate)> {
    let issued = generate_simple_self_signed([HOST.to_owned()])?;
    let trusted = Certificate::from_pem(issued.cert.pem().as_bytes())?;
    Ok((issued, trusted))
}

/// Replaces the files as tools do: one after the other, each at once.
fn put(directory: &Path, issued: &CertifiedKey<KeyPair>) -> Result<()> {
    for (name, text) in [("key.pem", issued.signing_key.serialize_pem()), ("cert.pem", issued.cert.pem())] {
        let beside = directory.join("new");
        fs::write(&beside, text)?;
        fs::set_permissions(&beside, Permissions::from_mode(0o600))?;
        fs::rename(&beside, directory.join(name))?;
    }
    Ok(())
}

/// Sends a request as a new client that trusts only these certificates. A client with a session would resume it, and
/// would not check the certificate.
async fn get(url: &str, trusted: &[&Certificate]) -> Result<Response> {
    Ok(client(trusted)?.get(url).send().await?)
}

fn client(trusted: &[&Certificate]) -> Result<Client> {
    let client = Client::builder()
        .tls_certs_only(trusted.iter().map(|certificate| (*certificate).clone()))
        .resolve(HOST, ([127, 0, 0, 1], 0).into())
        .redirect(Policy::none())
        .timeout(Duration::from_secs(20))
        .no_proxy();
    Ok(client.build()?)
}

#[tokio::test]
async fn a_certificate_is_replaced_while_clients_use_it() -> Result<()> {
    let files = tempfile::tempdir()?;
    let file = |name: &str| files.path().join(name).display().to_string();
    let (first, old) = issue()?;
    let (second, new) = issue()?;
    put(files.path(), &first)?;
    let port = free_port()?;
    let plain = free_port()?;
    let public = format!("https://{HOST}:{port}");
    let node = Node::start_at(
        plain,
        &[
            ("SHOPNODE_HTTP__LISTEN", format!("127.0.0.1:{port}")),
            ("SHOPNODE_HTTP__PUBLIC_URL", public.clone()),
            ("SHOPNODE_HTTP__TLS__CERTIFICATE_FILE", file("cert.pem")),
            ("SHOPNODE_HTTP__TLS__KEY_FILE", file("key.pem")),
            ("SHOPNODE_HTTP__TLS__REDIRECT_LISTEN", format!("127.0.0.1:{plain}")),
            ("SHOPNODE_RATE_LIMIT__ENABLED", "false".to_owned()),
        ],
    )
    .await?;

    // The password of a new shop does not cover this path.
    let path = "/store/v1/payment-methods?amount=100&currency=EUR";
    let methods = format!("{public}{path}");
    let answer = get(&methods, &[&old]).await?;
    ensure!(answer.status() == 200 && answer.version() == Version::HTTP_2, "{answer:?}");
    ensure!(answer.headers()[STRICT_TRANSPORT_SECURITY] == "max-age=86400", "{answer:?}");
    let sent_on = get(&format!("http://127.0.0.1:{plain}{path}"), &[&old]).await?;
    ensure!(sent_on.status() == 308 && sent_on.headers()[LOCATION] == *methods, "{sent_on:?}");

    // Clients come all the time, and trust both.
    let is_over = Arc::new(AtomicBool::new(false));
    let clients = tokio::spawn({
        let methods = methods.clone();
        let is_over = Arc::clone(&is_over);
        let old = old.clone();
        let new = new.clone();
        async move {
            let mut answered = 0;
            while !is_over.load(Ordering::Relaxed) {
                get(&methods, &[&old, &new]).await?.error_for_status()?;
                answered += 1;
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            anyhow::Ok(answered)
        }
    });
    put(files.path(), &second)?;
    let taken = wait::until("the new certificate", TAKEN_WITHIN, async || get(&methods, &[&new]).await.ok());
    taken.await.with_context(|| node.output())?;
    ensure!(get(&methods, &[&old]).await.is_err(), "the old one is gone");

    // What cannot be used changes nothing.
    fs::write(files.path().join("cert.pem"), "nothing\n")?;
    let told = wait::until("the log to say why", TAKEN_WITHIN, async || {
        node.output().contains("cert.pem contains no PEM certificate").then_some(())
    });
    told.await.with_context(|| node.output())?;
    let key = node.api.token().context("no admin key")?;
    let scrape = client(&[&new])?.get(format!("{public}/metrics")).bearer_auth(key);
    let metrics = scrape.send().await?.text().await?;
    ensure!(metrics.contains("\nshopnode_tls_certificate_refused 1\n"), "{metrics}");

    is_over.store(true, Ordering::Relaxed);
    let answered = clients.await??;
    ensure!(answered > 0, "no client came");
    println!("{answered} clients came, and each was answered");
    Ok(())
}
