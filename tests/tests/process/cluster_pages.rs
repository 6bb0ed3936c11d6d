//! A customer uses the pages of several nodes, and stays signed in when one of them dies.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use reqwest::header::{ACCEPT, CONTENT_TYPE, COOKIE, LOCATION, SET_COOKIE};
use reqwest::redirect::Policy;
use reqwest::{Client, Method, Response};
use serde_json::Value;
use shopnode_tests::{Dev, wait};

/// A browser without scripts. It shows a redirect instead of following it.
struct Browser {
    client: Client,
    cookies: BTreeMap<String, String>,
}

impl Browser {
    fn new() -> Result<Self> {
        let client = Client::builder().redirect(Policy::none()).timeout(Duration::from_secs(20)).no_proxy();
        Ok(Self { client: client.build()?, cookies: BTreeMap::new() })
    }

    async fn request(&mut self, method: Method, url: &str, form: String) -> Result<Response> {
        let cookies: Vec<String> =
            self.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let request = self
            .client
            .request(method, url)
            .header(ACCEPT, "text/html,*/*;q=0.8")
            .header("Sec-Fetch-Site", "same-origin")
            .header(COOKIE, cookies.join("; "));
        let request = if form.is_empty() {
            request
        } else {
            request.header(CONTENT_TYPE, "application/x-www-form-urlencoded").body(form)
        };
        let answer = request.send().await?;
        for field in answer.headers().get_all(SET_COOKIE) {
            let (name, rest) = field.to_str()?.split_once('=').unwrap_or_default();
            let value = rest.split(';').next().unwrap_or_default();
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
        Ok(answer)
    }

    /// Sends a form that has to succeed. Returns where it leads.
    async fn send(&mut self, url: &str, form: &str) -> Result<String> {
        let answer = self.request(Method::POST, url, form.to_owned()).await?;
        let status = answer.status();
        let next = answer.headers().get(LOCATION).cloned();
        let text = answer.text().await?;
        ensure!(status == 303, "{url}: {status} {text}");
        Ok(next.and_then(|next| Some(next.to_str().ok()?.to_owned())).unwrap_or_default())
    }

    /// Opens a page until it has this status. Returns its text.
    async fn see(&mut self, url: &str, status: u16) -> Result<String> {
        let started = Instant::now();
        loop {
            let answer = self.request(Method::GET, url, String::new()).await?;
            let found = answer.status();
            let text = answer.text().await?;
            if found == status {
                return Ok(text);
            }
            ensure!(started.elapsed() < Duration::from_secs(30), "{url}: {found} {text}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_node_signs_nobody_out() -> Result<()> {
    let mut dev = Dev::cluster(3, &[]).await?;
    let nodes: Vec<String> = dev.file.nodes.iter().map(|node| node.http.clone()).collect();
    let mut browser = Browser::new()?;
    browser.send(&format!("{}/login", nodes[0]), "email=ada%40example.com").await?;
    let code = wait::until("a code", Duration::from_secs(20), || async {
        let mails = dev.mail().get("/mail").await.ok()?.json();
        let ours = |mail: &&Value| mail["to"][0] == "ada@example.com";
        let subject = mails["data"].as_array()?.iter().rfind(ours)?["subject"].as_str()?.to_owned();
        Some(subject.split(' ').next()?.to_owned())
    });
    let code = code.await?;
    let form = format!("code={code}&next=%2Faccount%2Forders");
    let next = browser.send(&format!("{}/login/code", nodes[1]), &form).await?;
    ensure!(next == "/account/orders", "{next}");
    browser.send(&format!("{}/account/details", nodes[2]), "name=Ada+Lovelace&phone=").await?;

    dev.kill(0).await?;
    // The rest may have to elect a leader first.
    let page = browser.see(&format!("{}/account/details", nodes[1]), 200).await?;
    ensure!(page.contains("Ada Lovelace"), "{page}");
    ensure!(browser.send(&format!("{}/account/sign-out", nodes[2]), "x=").await? == "/login");
    browser.see(&format!("{}/account", nodes[1]), 303).await?;
    Ok(())
}
