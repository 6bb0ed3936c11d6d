//! `shopctl login` and `shopctl logout`: a staff member signs in with the browser (RFC 8252), or on another
//! device (RFC 8628).

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use reqwest::Url;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use shop::oauth::SHOPCTL;
use shopnode_operations::{self as op, Operation};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::failure::Failure;
use crate::login::{Login as Kept, Tokens, ask, file_of, forget, plain_client, save};
use crate::output::Output;
use crate::profile::{Profile, Profiles, parse_name};
use crate::target::{Environment, TargetArgs, parse_servers};

/// What shopctl asks for: all that the person may do, and to stay signed in.
const SCOPE: &str = "* offline_access";
/// How long shopctl waits for the browser.
const PATIENCE: Duration = Duration::from_secs(10 * 60);
/// The maximum number of bytes read from a browser's request.
const MAX_REQUEST_BYTES: usize = 16 * 1024;
const DEVICE_CODE: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// Sign in to a shop as a staff member
///
/// Opens the browser, or prints the URL to open. The session is stored next to the profiles, in a file that
/// only you can read, and lasts until `shopctl logout`. For scripts, use an API key: see
/// `shopctl client create-key`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Example: shopctl login --server https://shop.example")]
pub struct Login {
    /// Sign in with a browser on another device, using a code that shopctl shows
    #[arg(long)]
    device: bool,
}

/// Sign out of a shop
#[derive(Debug, clap::Args)]
pub struct Logout {}

/// The addresses of the authorization server (RFC 8414).
#[derive(Deserialize)]
struct Metadata {
    issuer: String,
    authorization_endpoint: String,
}

#[derive(Deserialize)]
struct DeviceCodes {
    device_code: String,
    user_code: String,
    verification_uri: String,
    interval: u64,
    expires_in: u64,
}

impl Login {
    pub async fn run(
        self,
        target: &TargetArgs,
        environment: &Environment,
        output: &Output,
    ) -> Result<(), Failure> {
        let path = environment.config_path()?;
        let mut profiles = Profiles::load(path)?;
        let (name, servers) = named(target, environment, &profiles)?;
        let urls = parse_servers(&servers)?;
        let http = plain_client(&urls)?;
        let tokens = if self.device {
            by_device(&http, &urls, output).await?
        } else {
            by_browser(&http, &urls, output).await?
        };
        // A profile never has the tokens of another shop, also if this stops halfway.
        forget(path, &name)?;
        let token = profiles.profiles.remove(&name).and_then(|known| known.token);
        if profiles.profiles.is_empty() {
            profiles.default = Some(name.clone());
        }
        profiles.profiles.insert(name.clone(), Profile { servers, token });
        profiles.save(path)?;
        save(&file_of(path, &name), &tokens)?;
        output.say(&format!("signed in: profile `{name}`"));
        Ok(())
    }
}

impl Logout {
    pub async fn run(
        self,
        target: &TargetArgs,
        environment: &Environment,
        output: &Output,
    ) -> Result<(), Failure> {
        let path = environment.config_path()?;
        let (name, servers) = named(target, environment, &Profiles::load(path)?)?;
        let Some(login) = Kept::load(file_of(path, &name))? else {
            output.say(&format!("profile `{name}` is not signed in"));
            return Ok(());
        };
        let urls = parse_servers(&servers)?;
        login.end(&plain_client(&urls)?, &urls).await?;
        output.say(&format!("signed out: profile `{name}`"));
        Ok(())
    }
}

/// Returns the profile and its servers. Servers of the command line make a profile with the name of their host.
fn named(
    target: &TargetArgs,
    environment: &Environment,
    profiles: &Profiles,
) -> Result<(String, Vec<String>), Failure> {
    if target.dev.is_some() {
        return Err(Failure::Usage(
            "`shopnode dev` provides an API key and needs no sign-in: use --server or --profile".into(),
        ));
    }
    let wanted = target.profile.clone().or_else(|| environment.profile.clone());
    if !target.server.is_empty() {
        let urls = parse_servers(&target.server)?;
        let host = urls.first().and_then(Url::host_str).unwrap_or_default();
        let host: String =
            host.chars().filter(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.')).collect();
        let name = target.profile.clone().unwrap_or(host);
        let name = parse_name(&name)
            .map_err(|error| Failure::Usage(format!("specify a valid --profile name: {error}")))?;
        return Ok((name, urls.iter().map(ToString::to_string).collect()));
    }
    let Some(name) = wanted.or_else(|| profiles.default.clone()) else {
        return Err(Failure::Usage("no shop specified: use --server URL or --profile NAME".into()));
    };
    match profiles.profiles.get(&name) {
        Some(profile) => Ok((name, profile.servers.clone())),
        None => Err(Failure::Usage(format!("there is no profile `{name}`: use --server URL"))),
    }
}

/// Returns an unguessable text of 43 characters.
fn secret() -> String {
    URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>())
}

async fn by_browser(http: &reqwest::Client, servers: &[Url], output: &Output) -> Result<Tokens, Failure> {
    let metadata = metadata(http, servers).await?;
    let failed = |error: std::io::Error| Failure::Failed(format!("cannot wait for the browser: {error}"));
    let listener = TcpListener::bind(("127.0.0.1", 0)).await.map_err(failed)?;
    let redirect = format!("http://127.0.0.1:{}/callback", listener.local_addr().map_err(failed)?.port());
    let verifier = secret();
    let state = secret();
    let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(&verifier));
    let client = SHOPCTL.to_string();
    let address = Url::parse_with_params(
        &metadata.authorization_endpoint,
        [
            ("client_id", client.as_str()),
            ("redirect_uri", &redirect),
            ("response_type", "code"),
            ("scope", SCOPE),
            // Some changes need a recent sign-in.
            ("max_age", "300"),
            ("state", &state),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ],
    );
    let address =
        address.map_err(|_| Failure::Unreadable("the shop returned an invalid sign-in URL".into()))?;
    if open_browser(address.as_str()) {
        output.say("Sign in with the browser. If it does not open, go to:");
    } else {
        output.say("Open this URL in a browser on this machine (or run again with --device):");
    }
    output.say(address.as_str());
    let answered = tokio::time::timeout(PATIENCE, answer(&listener, &state, &metadata.issuer)).await;
    let code = answered.map_err(|_| Failure::Failed("sign-in timed out after 10 minutes".into()))??;
    let form = [
        ("grant_type", "authorization_code"),
        ("code", &code),
        ("redirect_uri", &redirect),
        ("code_verifier", &verifier),
    ];
    ask(http, servers, &op::Token.at([]), &form).await?.map_err(refused)
}

fn refused(refused: crate::login::Refused) -> Failure {
    Failure::Failed(format!("sign-in failed: {} ({})", refused.error_description, refused.error))
}

async fn metadata(http: &reqwest::Client, servers: &[Url]) -> Result<Metadata, Failure> {
    let target = op::OauthMetadata.at([]);
    let mut last = Failure::Unreachable("no server specified".into());
    for server in servers {
        let url =
            server.join(&target.segments.join("/")).map_err(|error| Failure::Usage(error.to_string()))?;
        match http.request(target.method.clone(), url).send().await {
            Ok(response) => match response.json().await {
                Ok(metadata) => return Ok(metadata),
                Err(_) => last = Failure::Unreadable(format!("{server} returned no valid OAuth metadata")),
            },
            Err(error) => last = Failure::Unreachable(format!("{server} did not respond: {error}")),
        }
    }
    Err(last)
}

/// Opens an address in the browser of this machine. Returns false if there is none.
fn open_browser(address: &str) -> bool {
    let has_screen = ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| std::env::var_os(name).is_some());
    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
    if !has_screen && !cfg!(target_os = "macos") {
        return false;
    }
    let mut command = Command::new(program);
    command.arg(address).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    command.spawn().is_ok()
}

/// Waits until the browser comes back with the code of this sign-in.
async fn answer(listener: &TcpListener, state: &str, issuer: &str) -> Result<String, Failure> {
    loop {
        let Ok((mut stream, _)) = listener.accept().await else { continue };
        // Browsers also ask for an icon, and other programs may try this port.
        let read = tokio::time::timeout(Duration::from_secs(5), request(&mut stream)).await;
        let Some(url) = read.ok().flatten() else { continue };
        let get = |name: &str| {
            url.query_pairs().find(|(known, _)| known == name).map(|(_, value)| value.into_owned())
        };
        if url.path() != "/callback" || get("state").as_deref() != Some(state) {
            reply(&mut stream, "404 Not Found", "Page not found.").await;
            continue;
        }
        if let Some(error) = get("error") {
            reply(&mut stream, "200 OK", "You were not signed in. You can close this page.").await;
            let detail = get("error_description").unwrap_or_default();
            return Err(Failure::Failed(format!("sign-in failed: {detail} ({error})")));
        }
        match get("code").filter(|_| get("iss").is_none_or(|iss| iss == issuer)) {
            Some(code) => {
                reply(&mut stream, "200 OK", "You are signed in. You can close this page.").await;
                return Ok(code);
            }
            None => {
                reply(&mut stream, "400 Bad Request", "This is not a valid sign-in response from your shop.")
                    .await
            }
        }
    }
}

/// Reads the address of a browser's request.
async fn request(stream: &mut TcpStream) -> Option<Url> {
    let mut head = Vec::new();
    while !head.windows(4).any(|end| end == b"\r\n\r\n") {
        let mut piece = [0; 1024];
        let length = stream.read(&mut piece).await.ok().filter(|length| *length > 0)?;
        head.extend_from_slice(&piece[..length]);
        if head.len() > MAX_REQUEST_BYTES {
            return None;
        }
    }
    let head = String::from_utf8(head).ok()?;
    let path = head.strip_prefix("GET ")?.split(' ').next()?;
    Url::parse("http://127.0.0.1/").ok()?.join(path).ok()
}

/// Responds to the browser. It may have disconnected, which does not matter.
async fn reply(stream: &mut TcpStream, status: &str, text: &str) {
    let body = format!("<!doctype html><html lang=\"en\"><title>shopctl</title><p>{text}</p></html>");
    let answer = format!(
        "HTTP/1.1 {status}\r\nContent-Type: text/html; charset=utf-8\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    );
    let _ = stream.write_all(answer.as_bytes()).await;
    let _ = stream.shutdown().await;
}

async fn by_device(http: &reqwest::Client, servers: &[Url], output: &Output) -> Result<Tokens, Failure> {
    let codes = ask(http, servers, &op::DeviceAuthorization.at([]), &[("scope", SCOPE)]).await?;
    let codes: DeviceCodes = codes.map_err(refused)?;
    output.say(&format!(
        "Open {} on any device, and enter the code {}",
        codes.verification_uri, codes.user_code
    ));
    let end = Instant::now() + Duration::from_secs(codes.expires_in.min(PATIENCE.as_secs()));
    let mut pause = codes.interval.clamp(1, 60);
    let form = [("grant_type", DEVICE_CODE), ("device_code", codes.device_code.as_str())];
    while Instant::now() < end {
        tokio::time::sleep(Duration::from_secs(pause)).await;
        match ask(http, servers, &op::Token.at([]), &form).await {
            Ok(Ok(tokens)) => return Ok(tokens),
            Ok(Err(answer)) if answer.error == "authorization_pending" => {}
            Ok(Err(answer)) if answer.error == "slow_down" => pause += 5,
            Ok(Err(answer)) => return Err(refused(answer)),
            // A node may be unreachable for a moment.
            Err(failure) if failure.may_pass() => {}
            Err(failure) => return Err(failure),
        }
    }
    Err(Failure::Failed("the code expired before it was entered".into()))
}
