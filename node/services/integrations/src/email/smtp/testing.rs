//! An SMTP server that gives the replies of a test, with or without encryption.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use std::sync::{Arc, Mutex};
use std::time::Duration;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::ServerConfig;
use rustls_pki_types::PrivateKeyDer;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio_rustls::TlsAcceptor;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Protection {
    None,
    StartTls,
    Tls,
}

/// Commands with unusual replies. `connect` stands for the greeting, `.` for the end of the mail, and `next MAIL` for
/// `MAIL` on a connection that has had one. The reply `hang up` closes the connection instead, and `wait` delays
/// the reply until the script changes.
pub type Script = Vec<(&'static str, &'static str)>;

#[derive(Default)]
struct Heard {
    connections: usize,
    /// The connections that are served now.
    open: usize,
    max_open: Option<usize>,
    lines: Vec<String>,
    encrypted_mails: usize,
}

pub struct Scripted {
    pub port: u16,
    pub ca_pem: String,
    script: Arc<Mutex<Script>>,
    heard: Arc<Mutex<Heard>>,
}

/// A port without a server. The open socket keeps other programs from using it.
pub fn closed_port() -> (TcpSocket, u16) {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let port = socket.local_addr().unwrap().port();
    (socket, port)
}

impl Scripted {
    pub async fn start(protection: Protection, script: Script) -> Scripted {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let (acceptor, ca_pem) = identity();
        let script = Arc::new(Mutex::new(script));
        let heard = Arc::new(Mutex::new(Heard::default()));
        let server = Server { acceptor, protection, script: script.clone(), heard: heard.clone() };
        let server = Arc::new(server);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let server = server.clone();
                server.heard.lock().unwrap().connections += 1;
                // Clients in these tests close connections early on purpose.
                tokio::spawn(async move { server.serve(stream).await });
            }
        });
        Scripted { port, ca_pem, script, heard }
    }

    /// Changes the replies from now on.
    pub fn answer(&self, script: Script) {
        *self.script.lock().unwrap() = script;
    }

    /// Refuses connections as Postfix does, once `more` further ones are open.
    pub fn limit_connections(&self, more: usize) {
        let mut heard = self.heard.lock().unwrap();
        heard.max_open = Some(heard.open + more);
    }

    pub fn connections(&self) -> usize {
        self.heard.lock().unwrap().connections
    }

    pub fn encrypted_mails(&self) -> usize {
        self.heard.lock().unwrap().encrypted_mails
    }

    pub fn said(&self) -> Vec<String> {
        self.heard.lock().unwrap().lines.clone()
    }
}

/// A certificate for 127.0.0.1 and its certificate authority.
fn identity() -> (TlsAcceptor, String) {
    let mut ca = CertificateParams::new(Vec::new()).unwrap();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let ca = CertifiedIssuer::self_signed(ca, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let leaf = CertificateParams::new(vec!["127.0.0.1".to_owned()]).unwrap().signed_by(&key, &ca).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![leaf.der().clone()], PrivateKeyDer::Pkcs8(key.serialize_der().into()))
        .unwrap();
    (TlsAcceptor::from(Arc::new(config)), ca.pem())
}

struct Server {
    acceptor: TlsAcceptor,
    protection: Protection,
    script: Arc<Mutex<Script>>,
    heard: Arc<Mutex<Heard>>,
}

impl Server {
    async fn serve(&self, mut stream: TcpStream) -> std::io::Result<()> {
        let is_admitted = {
            let mut heard = self.heard.lock().unwrap();
            let has_room = heard.max_open.is_none_or(|most| heard.open < most);
            heard.open += usize::from(has_room);
            has_room
        };
        if !is_admitted {
            return stream.write_all(b"421 4.7.0 scripted Error: too many connections\r\n").await;
        }
        let served = self.serve_admitted(stream).await;
        self.heard.lock().unwrap().open -= 1;
        served
    }

    async fn serve_admitted(&self, stream: TcpStream) -> std::io::Result<()> {
        match self.protection {
            Protection::None => self.converse(stream, true, false).await.map(drop),
            Protection::Tls => self.converse(self.acceptor.accept(stream).await?, true, true).await.map(drop),
            Protection::StartTls => {
                let Some(stream) = self.converse(stream, true, false).await? else { return Ok(()) };
                self.converse(self.acceptor.accept(stream).await?, false, true).await.map(drop)
            }
        }
    }

    /// Serves the client until it leaves. Returns the stream when the client starts encryption.
    async fn converse<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: S,
        greet: bool,
        encrypted: bool,
    ) -> std::io::Result<Option<S>> {
        let mut stream = BufReader::new(stream);
        if greet && !self.say(&mut stream, "connect", "220 scripted ESMTP").await? {
            return Ok(None);
        }
        let mut in_mail = false;
        let mut has_mail = false;
        let mut line = String::new();
        loop {
            line.clear();
            if stream.read_line(&mut line).await? == 0 {
                return Ok(None);
            }
            let text = line.trim_end();
            self.heard.lock().unwrap().lines.push(text.to_owned());
            if in_mail && text != "." {
                continue;
            }
            let verb = text.split(' ').next().unwrap_or("").to_ascii_uppercase();
            has_mail |= verb == ".";
            let usual = match verb.as_str() {
                "MAIL" if has_mail => self.reply("next MAIL", "250 ok"),
                "EHLO" if self.protection == Protection::StartTls && !encrypted => {
                    "250-scripted\r\n250 STARTTLS"
                }
                "EHLO" => "250-scripted\r\n250 AUTH PLAIN",
                "AUTH" => "235 welcome",
                "DATA" => "354 go on",
                "STARTTLS" => "220 go on",
                "QUIT" => "221 bye",
                _ => "250 ok",
            };
            in_mail = verb == "DATA" && self.reply(&verb, usual).starts_with("354");
            if verb == "." && encrypted {
                self.heard.lock().unwrap().encrypted_mails += 1;
            }
            if !self.say(&mut stream, &verb, usual).await? {
                return Ok(None);
            }
            if verb == "STARTTLS" {
                return Ok(Some(stream.into_inner()));
            }
        }
    }

    fn reply(&self, command: &str, usual: &'static str) -> &'static str {
        let script = self.script.lock().unwrap();
        script.iter().find(|(scripted, _)| *scripted == command).map_or(usual, |(_, reply)| *reply)
    }

    async fn say<S: AsyncWrite + Unpin>(
        &self,
        stream: &mut S,
        command: &str,
        usual: &'static str,
    ) -> std::io::Result<bool> {
        while self.reply(command, usual) == "wait" {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let reply = self.reply(command, usual);
        if reply == "hang up" {
            return Ok(false);
        }
        stream.write_all(format!("{reply}\r\n").as_bytes()).await?;
        stream.flush().await?;
        Ok(true)
    }
}
