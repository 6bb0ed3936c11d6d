//! One visitor's browser: its cookies, its connections and the page that it shows.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use tokio::time::{sleep, timeout};

use crate::closed_loop::PATIENCE;
use crate::html::{self, Fields};
use crate::http::{Answer, Connection};
use crate::order::random;

/// Includes the reloads of a page that waits for the card processor.
const MAX_REDIRECTS: usize = 100;
/// The images of a page that a visitor scrolls to. Browsers load the others lazily.
const VISIBLE_IMAGES: usize = 8;
/// What Chromium accepts for an image.
const IMAGES: &str = "image/avif,image/webp,image/apng,image/svg+xml,image/*,*/*;q=0.8";
const SHOP: usize = 0;
const PROCESSOR: usize = 1;

pub struct Browser {
    /// The shop and the card processor. The browser goes nowhere else.
    hosts: [SocketAddr; 2],
    connections: [Option<Connection>; 2],
    /// Each visitor has a loopback address, so that the shop's rate limits can stay on.
    address: Ipv4Addr,
    cookies: BTreeMap<String, String>,
    cached: BTreeSet<String>,
    /// The place of the current page's host in `hosts`.
    host: usize,
    pub path: String,
    pub status: u16,
    pub page: String,
    /// After how many seconds the response leads on, by `Location` or `Refresh`, and where to.
    next: Option<(u64, String)>,
    /// How often the visitor reloads a page with status 429 or 5xx.
    pub max_reloads: usize,
    /// The pages that were reloaded.
    pub errors: Vec<String>,
}

impl Browser {
    pub fn new(shop: SocketAddr, processor: SocketAddr) -> Browser {
        let [a, b, c, ..] = random().to_le_bytes();
        Browser {
            hosts: [shop, processor],
            connections: [None, None],
            address: Ipv4Addr::new(127, a.clamp(1, 254), b, c),
            cookies: BTreeMap::new(),
            cached: BTreeSet::new(),
            host: SHOP,
            path: String::new(),
            status: 0,
            page: String::new(),
            next: None,
            max_reloads: 0,
            errors: Vec::new(),
        }
    }

    pub fn is_at_processor(&self) -> bool {
        self.host == PROCESSOR
    }

    /// Opens a page or submits a form, and follows the redirects.
    pub async fn open(&mut self, url: &str, form: Option<&Fields>) -> Result<()> {
        self.request(url, form).await?;
        self.follow().await
    }

    /// Follows the redirects, and fails unless they end at a page with status 200.
    pub async fn follow(&mut self) -> Result<()> {
        for _ in 0..MAX_REDIRECTS {
            let Some((wait_s, url)) = self.next.take() else { break };
            if wait_s > 0 {
                sleep(Duration::from_secs(wait_s)).await;
            }
            self.request(&url, None).await?;
        }
        ensure!(self.status == 200, self.shown());
        Ok(())
    }

    /// Waits, and opens the page again.
    pub async fn reload_after(&mut self, wait: Duration) -> Result<()> {
        sleep(wait).await;
        self.open(&self.path.clone(), None).await
    }

    /// Describes the current page, for an error message.
    pub fn shown(&self) -> String {
        format!("{} has status {}: {}", self.path, self.status, html::text(&self.page))
    }

    /// Loads the page's styles, fonts, scripts and visible images, except those that the browser has.
    pub async fn load_files(&mut self) -> Result<()> {
        let named =
            |start, name| html::tags(&self.page, start).filter_map(move |tag| html::attribute(tag, name));
        let assets =
            named("link ", "href").chain(named("script ", "src")).filter(|url| url.starts_with("/assets/"));
        let images = named("img ", "src").take(VISIBLE_IMAGES).map(|url| (url, IMAGES));
        for (url, accept) in Vec::from_iter(assets.map(|url| (url, "*/*")).chain(images)) {
            if self.cached.insert(url.clone()) {
                self.exchange(SHOP, &url, accept, None).await?.expect(200).context(url)?;
            }
        }
        Ok(())
    }

    /// Opens a page or submits a form, without following a redirect.
    pub async fn request(&mut self, url: &str, form: Option<&Fields>) -> Result<()> {
        let (host, path) = self.resolve(url)?;
        loop {
            let answer = self.exchange(host, path, "text/html", form).await?;
            let refresh = answer.fields("refresh").filter_map(|value| value.split_once("; url="));
            let next = answer
                .fields("location")
                .map(|url| ("0", url))
                .chain(refresh)
                .find_map(|(wait_s, url)| Some((wait_s.parse().ok()?, url.to_owned())));
            let wait_s = answer.fields("retry-after").find_map(|value| value.parse().ok()).unwrap_or(1);
            let cookies =
                answer.fields("set-cookie").filter_map(|value| value.split(';').next()?.split_once('='));
            let cookies = Vec::from_iter(cookies.map(|(name, value)| (name.to_owned(), value.to_owned())));
            let status = answer.status;
            self.page = decoded(&answer)?;
            self.status = status;
            self.host = host;
            self.path = path.to_owned();
            self.next = next;
            self.cookies.extend(cookies);
            self.connections[host].take_if(|connection| connection.is_closed());
            if !matches!(self.status, 429 | 500..) || self.errors.len() >= self.max_reloads {
                return Ok(());
            }
            self.errors.push(self.shown());
            sleep(Duration::from_secs(wait_s)).await;
        }
    }

    fn resolve<'a>(&self, url: &'a str) -> Result<(usize, &'a str)> {
        let on = |host: usize| Some((host, url.strip_prefix(&format!("http://{}", self.hosts[host]))?));
        let (host, path) = on(SHOP).or_else(|| on(PROCESSOR)).unwrap_or((self.host, url));
        ensure!(path.starts_with('/'), "{url} belongs to neither the shop nor the card processor");
        Ok((host, path))
    }

    async fn exchange(
        &mut self,
        host: usize,
        path: &str,
        accept: &str,
        form: Option<&Fields>,
    ) -> Result<Answer<'_>> {
        let to = self.hosts[host];
        let method = if form.is_some() { "POST" } else { "GET" };
        let site = if host == self.host { "same-origin" } else { "cross-site" };
        let mut request = format!(
            "{method} {path} HTTP/1.1\r\nhost: {to}\r\nuser-agent: Mozilla/5.0\r\naccept: {accept}\r\n\
             accept-encoding: gzip, br\r\naccept-language: en\r\nsec-fetch-site: {site}\r\n"
        );
        if host == SHOP && !self.cookies.is_empty() {
            let cookies = Vec::from_iter(self.cookies.iter().map(|(name, value)| format!("{name}={value}")));
            write!(request, "cookie: {}\r\n", cookies.join("; "))?;
        }
        match form.map(|form| form_urlencoded::Serializer::new(String::new()).extend_pairs(form).finish()) {
            Some(body) => write!(
                request,
                "origin: http://{to}\r\ncontent-type: application/x-www-form-urlencoded\r\n\
                 content-length: {}\r\n\r\n{body}",
                body.len()
            )?,
            None => request.push_str("\r\n"),
        }
        let connection = match self.connections[host].take().filter(|connection| !connection.is_closed()) {
            Some(connection) => connection,
            None => Connection::open_from(self.address, to).await?,
        };
        let answer =
            timeout(PATIENCE, self.connections[host].insert(connection).exchange(request.as_bytes()));
        answer.await.context("no answer within a minute")?.with_context(|| format!("{method} {path}"))
    }
}

fn decoded(answer: &Answer<'_>) -> Result<String> {
    match answer.fields("content-encoding").next() {
        None => Ok(std::str::from_utf8(answer.body)?.to_owned()),
        Some("br") => Ok(std::io::read_to_string(brotli::Decompressor::new(answer.body, 4_096))?),
        Some("gzip") => Ok(std::io::read_to_string(flate2::read::GzDecoder::new(answer.body))?),
        Some(other) => bail!("the page has the encoding {other}, which was not asked for"),
    }
}
