//! The card processor, the mail server and the connected services. Nodes reach them through relays on their own loopback address.

use std::net::SocketAddr;
use std::path::Path;
use std::rc::Rc;

use anyhow::Result;
use serde_json::Value;
use shopnode_base::data_dir::write_private;
use shopnode_fakes::{mail_catcher, sandbox};
use shopnode_tests::Api;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::platform::{MACHINES, Platform};
use crate::services::Services;

const CARD_PORT: u16 = 4242;
const PAYPAL_PORT: u16 = 4243;
const SENDCLOUD_PORT: u16 = 4244;
pub const EXTENSION_PORT: u16 = 4245;
const MAIL_PORT: u16 = 2525;
const KEY: &str = "sk_test_faults";
const WEBHOOK_SECRET: &str = "whsec_faults";

pub struct Providers {
    pub cards: Api,
    pub mail: Api,
    pub services: Rc<Services>,
    /// During an outage, the relays close all connections.
    pub is_down: watch::Sender<bool>,
    /// The sections of a node's configuration that name them.
    pub configuration: String,
    _servers: (sandbox::Handle, mail_catcher::Handle),
}

impl Providers {
    /// `home` gets the files with their secrets.
    pub async fn start(platform: &impl Platform, home: &Path, seed: u64) -> Result<Providers> {
        let any = || TcpListener::bind("127.0.0.1:0");
        let webhook_urls = (0..MACHINES).map(|machine| webhook_url(platform, machine)).collect();
        let options =
            sandbox::Options { webhook_urls, webhook_secret: WEBHOOK_SECRET.into(), api_key: KEY.into() };
        let cards = sandbox::serve(any().await?, options)?;
        let mail = mail_catcher::serve(any().await?, any().await?)?;
        let nodes = (0..MACHINES).map(|machine| format!("http://{}", platform.addresses(machine).0));
        let services = Rc::new(Services::start(seed, nodes.collect()).await?);
        let is_down = watch::Sender::new(false);
        for (port, to) in [
            (CARD_PORT, cards.address()),
            (MAIL_PORT, mail.smtp_address()),
            (PAYPAL_PORT, services.paypal.server.address()),
            (SENDCLOUD_PORT, services.sendcloud.server.address()),
            (EXTENSION_PORT, services.extension.server.address()),
        ] {
            for listener in platform.listen(port)? {
                tokio::spawn(relay(listener, to, is_down.subscribe()));
            }
        }
        let key_file = home.join("card-key");
        let secret_file = home.join("webhook-secret");
        write_private(&key_file, KEY.as_bytes())?;
        write_private(&secret_file, WEBHOOK_SECRET.as_bytes())?;
        let configuration = format!(
            "payments.timeout_ms = 3000\n\
             payments.sandbox = {{ enabled = true, base_url = 'http://127.0.0.1:{CARD_PORT}', key_file = {key_file:?}, webhook_secret_file = {secret_file:?} }}\n\
             payments.paypal.base_url = 'http://127.0.0.1:{PAYPAL_PORT}'\n\
             shipping.sendcloud_base_url = 'http://127.0.0.1:{SENDCLOUD_PORT}'\n\
             webhooks.allow_networks = ['127.0.0.1/32']\n\
             mail = {{ smtp_url = 'smtp://127.0.0.1:{MAIL_PORT}', smtp_tls = 'none', hello_name = 'shop.example' }}\n"
        );
        Ok(Providers {
            cards: Api::new(&cards.base_url(), None)?,
            mail: Api::new(&format!("http://{}", mail.http_address()), None)?,
            services,
            is_down,
            configuration,
            _servers: (cards, mail),
        })
    }

    /// Changes the card processor's behaviour: see `node/dev/fakes/src/sandbox/control.rs`.
    pub async fn control(&self, settings: Value) -> Result<Value> {
        self.cards.post("/sandbox/control", &settings).await?.expect(200)
    }
}

pub fn webhook_url(platform: &impl Platform, machine: usize) -> String {
    format!("http://{}/hooks/sandbox", platform.addresses(machine).0)
}

async fn relay(listener: TcpListener, to: SocketAddr, is_down: watch::Receiver<bool>) {
    while let Ok((mut node, _)) = listener.accept().await {
        let mut is_down = is_down.clone();
        let copy = async move {
            let mut server = TcpStream::connect(to).await?;
            node.set_nodelay(true).and(server.set_nodelay(true))?;
            tokio::io::copy_bidirectional(&mut node, &mut server).await
        };
        tokio::spawn(async move {
            tokio::select! {
                biased;
                _ = is_down.wait_for(|is_down| *is_down) => {}
                _ = copy => {}
            }
        });
    }
}
