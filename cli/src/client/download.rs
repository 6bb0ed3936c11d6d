//! Reads a response of any size, without keeping it in memory.

use std::time::Duration;

use reqwest::Response;
use reqwest::header::{ACCEPT, AUTHORIZATION};
use serde::Serialize;
use shopnode_operations::Target;
use tokio::time::timeout;

use super::{Client, wire};
use crate::failure::Failure;
use crate::problem::Refusal;

/// A node has this long to prepare an export.
const PREPARATION: Duration = Duration::from_secs(600);

impl Client {
    /// Passes each part of a file to `write`. The deadline limits the wait for the next part, not the whole download.
    pub async fn download(
        &self,
        target: &Target,
        query: &impl Serialize,
        write: impl FnMut(&[u8]) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        self.receive(self.begin_download(target, &wire::pairs(query)?).await?, write).await
    }

    /// Like [`Client::download`], for a response that has begun.
    pub async fn receive(
        &self,
        mut response: Response,
        mut write: impl FnMut(&[u8]) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let broken = |reason: &str| Failure::Unreachable(format!("the download is incomplete: {reason}"));
        while let Some(chunk) = timeout(self.deadline, response.chunk())
            .await
            .map_err(|_| broken("timed out"))?
            .map_err(|error| broken(&wire::cause(&error)))?
        {
            write(&chunk)?;
        }
        Ok(())
    }

    /// Asks one server after the other, because a node that is busy or rebuilding does not pass an export on.
    async fn begin_download(&self, target: &Target, query: &[(String, String)]) -> Result<Response, Failure> {
        let mut reasons = Vec::new();
        let mut refused = None;
        for server in &self.servers {
            let url = wire::join(server, &target.segments)?;
            let mut request = self.http.request(target.method.clone(), url).header(ACCEPT, "*/*");
            if !query.is_empty() {
                request = request.query(query);
            }
            if let Some(login) = &self.login {
                request =
                    request.header(AUTHORIZATION, login.authorization(&self.http, &self.servers).await?);
            }
            let reason = match timeout(PREPARATION + self.deadline, request.send()).await {
                Ok(Ok(response)) if response.status().is_success() => return Ok(response),
                Ok(Ok(response)) => {
                    let is_final = !response.status().is_server_error();
                    refused = Some(self.refusal(target, response).await);
                    if is_final {
                        break;
                    }
                    continue;
                }
                Ok(Err(error)) => wire::cause(&error),
                Err(_) => "timed out".to_owned(),
            };
            reasons.push(format!("{} did not respond: {reason}", wire::origin(server)));
        }
        Err(refused.map_or_else(|| Failure::Unreachable(reasons.join("; ")), Failure::Refused))
    }

    async fn refusal(&self, target: &Target, mut response: Response) -> Box<Refusal> {
        let id =
            response.headers().get("shopnode-request-id").and_then(|id| id.to_str().ok()).map(str::to_owned);
        let body = timeout(self.deadline, wire::read(&mut response))
            .await
            .ok()
            .and_then(Result::ok)
            .unwrap_or_default();
        let request = format!("{} {}", target.method, response.url().path());
        let body = String::from_utf8_lossy_owned(body);
        Box::new(Refusal::read(request, response.status().as_u16(), body, id, None))
    }
}
