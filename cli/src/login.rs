//! The session of a staff member: a refresh token in a file next to the profiles, which only its owner can
//! read.
//!
//! The access token in the file is valid for 15 minutes. shopctl then refreshes it automatically. Two
//! processes may refresh concurrently: the shop gives both the same tokens.

use std::cell::RefCell;
use std::fs::{self, File};
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use reqwest::Url;
use reqwest::header::HeaderValue;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use shop::oauth::SHOPCTL;
use shopnode_operations::{self as op, Operation, Target};

use crate::failure::Failure;
use crate::profile::write_private;

/// How long an access token is used: slightly less than its lifetime.
const USED_FOR: Duration = Duration::from_secs(13 * 60);
/// How long one request for tokens may take.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of the file, and of a response.
const MAX_BYTES: u64 = 64 * 1024;

/// The tokens of one sign-in.
#[derive(Clone, Serialize, Deserialize)]
pub struct Tokens {
    pub access_token: String,
    pub refresh_token: String,
}

/// An error of the authorization server (RFC 6749, section 5.2).
#[derive(Debug, Deserialize)]
pub struct Refused {
    pub error: String,
    #[serde(default)]
    pub error_description: String,
}

/// Returns the file with the sign-in of a profile.
pub fn file_of(config: &Path, profile: &str) -> PathBuf {
    config.with_file_name("logins").join(format!("{profile}.toml"))
}

/// The sign-in of a profile.
pub struct Login {
    path: PathBuf,
    tokens: RefCell<Tokens>,
    /// When the access token was issued; `None` if it is too old.
    issued: RefCell<Option<Instant>>,
}

impl std::fmt::Debug for Login {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Login").field("path", &self.path).finish_non_exhaustive()
    }
}

impl Login {
    /// Reads the sign-in of a profile; `None` if there is none.
    pub fn load(path: PathBuf) -> Result<Option<Self>, Failure> {
        let wrong = |what: String| {
            Failure::Usage(format!(
                "cannot use {}: {what}; run `shopctl login` to recreate it",
                path.display()
            ))
        };
        let file = match File::open(&path) {
            Ok(file) => file,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(wrong(error.to_string())),
        };
        let about = file.metadata().map_err(|error| wrong(error.to_string()))?;
        if about.permissions().mode() & 0o077 != 0 {
            return Err(wrong("the file is readable by other users".into()));
        }
        let mut text = String::new();
        file.take(MAX_BYTES).read_to_string(&mut text).map_err(|error| wrong(error.to_string()))?;
        // The parser's own message would quote the tokens.
        let tokens: Tokens = toml::from_str(&text).map_err(|_| wrong("the file is corrupt".into()))?;
        // The file was written when the token came.
        let age = about.modified().ok().and_then(|written| written.elapsed().ok());
        let issued = age.and_then(|age| Instant::now().checked_sub(age));
        Ok(Some(Self { path, tokens: RefCell::new(tokens), issued: RefCell::new(issued) }))
    }

    /// Returns the value of `Authorization`, with a new access token if the old one has expired.
    pub async fn authorization(
        &self,
        http: &reqwest::Client,
        servers: &[Url],
    ) -> Result<HeaderValue, Failure> {
        if self.issued.borrow().is_none_or(|issued| issued.elapsed() >= USED_FOR) {
            self.refresh(http, servers).await?;
        }
        let mut value = HeaderValue::from_str(&format!("Bearer {}", self.tokens.borrow().access_token))
            .map_err(|_| signed_out())?;
        value.set_sensitive(true);
        Ok(value)
    }

    async fn refresh(&self, http: &reqwest::Client, servers: &[Url]) -> Result<(), Failure> {
        let shown = self.tokens.borrow().refresh_token.clone();
        let form = [("grant_type", "refresh_token"), ("refresh_token", &shown)];
        let tokens: Tokens = match ask(http, servers, &op::Token.at([]), &form).await? {
            Ok(tokens) => tokens,
            Err(_) => return Err(signed_out()),
        };
        save(&self.path, &tokens)?;
        *self.tokens.borrow_mut() = tokens;
        *self.issued.borrow_mut() = Some(Instant::now());
        Ok(())
    }

    /// Ends the sign-in in the shop, and removes the file.
    pub async fn end(&self, http: &reqwest::Client, servers: &[Url]) -> Result<(), Failure> {
        let token = self.tokens.borrow().refresh_token.clone();
        let ended: Result<serde_json::Value, Refused> =
            ask(http, servers, &op::RevokeToken.at([]), &[("token", &token)]).await?;
        if let Err(refused) = ended {
            return Err(Failure::Failed(format!("sign-out failed: {}", refused.error_description)));
        }
        fs::remove_file(&self.path)
            .map_err(|error| Failure::Failed(format!("cannot remove {}: {error}", self.path.display())))
    }
}

fn signed_out() -> Failure {
    Failure::Failed("you are signed out of the shop: run `shopctl login`".into())
}

/// Stores the tokens of a profile.
pub fn save(path: &Path, tokens: &Tokens) -> Result<(), Failure> {
    let wrong = |error: String| Failure::Failed(format!("cannot write {}: {error}", path.display()));
    let text = toml::to_string(tokens).map_err(|error| wrong(error.to_string()))?;
    write_private(path, &text).map_err(|error| wrong(error.to_string()))
}

/// Removes the sign-in of a profile, if there is one. It must not go to other servers than those that gave it.
pub fn forget(config: &Path, profile: &str) -> Result<(), Failure> {
    let path = file_of(config, profile);
    match fs::remove_file(&path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(Failure::Failed(format!("cannot remove {}: {error}", path.display())))
        }
        _ => Ok(()),
    }
}

/// Returns a client for requests without credentials.
pub fn plain_client(servers: &[Url]) -> Result<reqwest::Client, Failure> {
    crate::client::http_client(servers, |builder| builder.timeout(TIMEOUT))
}

/// Sends a form as the app `shopctl`, to the first server that responds. A retry gets the same tokens.
pub async fn ask<T: DeserializeOwned>(
    http: &reqwest::Client,
    servers: &[Url],
    target: &Target,
    form: &[(&str, &str)],
) -> Result<Result<T, Refused>, Failure> {
    let client = SHOPCTL.to_string();
    let path = target.segments.join("/");
    let mut form = form.to_vec();
    form.push(("client_id", &client));
    let mut last = "no server specified".to_owned();
    for server in servers {
        let url = server.join(&path).map_err(|error| Failure::Usage(error.to_string()))?;
        let request = http.request(target.method.clone(), url).timeout(TIMEOUT).form(&form);
        let response = match request.send().await {
            Ok(response) => response,
            Err(error) => {
                last = format!("{} did not respond: {error}", server.origin().ascii_serialization());
                continue;
            }
        };
        let status = response.status();
        if status.is_server_error() {
            last = format!("{} responded with {status}", server.origin().ascii_serialization());
            continue;
        }
        let unreadable =
            |_| Failure::Unreadable(format!("the server responded with {status} but sent no tokens"));
        return if status.is_success() {
            Ok(Ok(response.json().await.map_err(unreadable)?))
        } else {
            Ok(Err(response.json().await.map_err(unreadable)?))
        };
    }
    Err(Failure::Unreachable(last))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;
    use std::path::Path;

    use super::{Login, Tokens, file_of, save};

    #[test]
    fn a_sign_in_is_private_and_read_back() {
        let home = tempfile::tempdir().unwrap();
        let path = file_of(&home.path().join("config.toml"), "prod");
        assert_eq!(path, home.path().join("logins/prod.toml"));
        assert!(Login::load(path.clone()).unwrap().is_none());
        let tokens = Tokens { access_token: "eyJ".into(), refresh_token: "grt_secret".into() };
        save(&path, &tokens).unwrap();
        let mode = |path: &Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&path), mode(path.parent().unwrap())), (0o600, 0o700));
        let login = Login::load(path.clone()).unwrap().unwrap();
        assert_eq!(login.tokens.borrow().refresh_token, "grt_secret");
        assert!(login.issued.borrow().is_some() && !format!("{login:?}").contains("secret"));

        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o644)).unwrap();
        assert!(Login::load(path).is_err());
    }
}
