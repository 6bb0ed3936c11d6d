//! A node shows a merchant's own storefront. It goes on when one of the storefront's servers dies, and never tells it who is
//! signed in.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use shopnode_tests::shopctl::shopctl;
use shopnode_tests::{Dev, api};

/// A server that answers each request with its name, and notes the heads of requests.
struct Server {
    address: String,
    is_dead: Arc<AtomicBool>,
    heads: Arc<Mutex<String>>,
}

impl Server {
    fn start(name: &'static str) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let address = listener.local_addr()?.to_string();
        let is_dead = Arc::new(AtomicBool::new(false));
        let heads = Arc::new(Mutex::new(String::new()));
        let server = Self { address, is_dead: is_dead.clone(), heads: heads.clone() };
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                if is_dead.load(Ordering::Relaxed) {
                    break;
                }
                let _ = answer(stream, name, &heads);
            }
        });
        Ok(server)
    }

    /// Closes the server's port.
    fn kill(&self) -> Result<()> {
        self.is_dead.store(true, Ordering::Relaxed);
        drop(TcpStream::connect(&self.address)?);
        // The port is closed once nobody accepts there.
        for _ in 0..500 {
            if TcpStream::connect(&self.address).is_err() {
                return Ok(());
            }
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        anyhow::bail!("the server does not end")
    }

    fn heads(&self) -> String {
        self.heads.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

fn answer(mut stream: TcpStream, name: &str, heads: &Mutex<String>) -> std::io::Result<()> {
    let mut head = String::new();
    let mut reader = BufReader::new(stream.try_clone()?);
    while reader.read_line(&mut head)? > 2 {}
    heads.lock().unwrap_or_else(PoisonError::into_inner).push_str(&head.to_ascii_lowercase());
    let length = name.len();
    let control = if head.starts_with("GET /kept") { "max-age=600" } else { "no-store" };
    write!(
        stream,
        "HTTP/1.1 200 OK\r\nCache-Control: {control}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{name}"
    )
}

#[tokio::test]
async fn a_storefront_outlives_one_of_its_servers() -> Result<()> {
    let first = Server::start("first")?;
    let second = Server::start("second")?;
    let addresses = format!("http://{},http://{}", first.address, second.address);
    let environment = [
        ("SHOPNODE_RATE_LIMIT__ENABLED", "false"),
        ("SHOPNODE_EDGE__UPSTREAM__ADDRESSES", addresses.as_str()),
    ];
    let dev = Dev::empty_with(&environment).await?;
    let guest = dev.guest();
    let mut seen = BTreeSet::new();
    for _ in 0..10 {
        let request = guest.request(Method::GET, "/").header("Cookie", "theme=dark; __Host-shop=secret");
        let answer = api::answer(request).await?;
        ensure!(answer.status == 200, "{}: {}", answer.status, answer.text);
        seen.insert(answer.text);
    }
    ensure!(seen.len() == 2, "both servers take turns: {seen:?}");
    let heads = first.heads();
    ensure!(heads.contains("theme=dark") && heads.contains("x-forwarded-for"), "{heads}");
    ensure!(!heads.contains("secret"), "the storefront sees a session: {heads}");

    first.kill()?;
    for _ in 0..20 {
        let answer = guest.get("/tea").await?;
        ensure!(
            (answer.status, answer.text.as_str()) == (200, "second"),
            "{}: {}",
            answer.status,
            answer.text
        );
    }
    second.kill()?;
    let answer = guest.get("/tea").await?;
    ensure!((answer.status, answer.code().as_str()) == (502, "upstream_unavailable"), "{}", answer.text);
    let products = guest.get("/store/v1/products").await.context("the shop itself")?;
    ensure!(products.status == 200, "{}", products.text);
    ensure!(guest.get("/store/v1/nothing").await?.status == 404, "unknown routes stay the shop's");
    Ok(())
}

#[tokio::test]
async fn an_operator_sees_and_empties_the_stored_pages() -> Result<()> {
    let server = Server::start("page")?;
    let dev =
        Dev::empty_with(&[("SHOPNODE_EDGE__UPSTREAM__ADDRESSES", &format!("http://{}", server.address))])
            .await?;
    let cache =
        |verb| shopctl(&[("SHOPNODE_DEV_JSON", &dev.home().join("dev.json"))], &["cache", verb], "")?.done();
    for round in 1..=2 {
        for _ in 0..3 {
            dev.guest().get("/kept").await?;
        }
        ensure!(server.heads().matches("get /kept").count() == round, "{}", server.heads());
        let shown = cache("show")?.split_whitespace().collect::<Vec<_>>().join(" ");
        let expect = ["storefront's responses 1 ".to_owned(), format!("storefront's hits {}", round * 2)];
        ensure!(expect.iter().all(|part| shown.replace(':', "").contains(part)), "{shown}");
        cache("empty")?;
    }
    Ok(())
}
