//! Reads a response line by line, while the server is still writing it.

use reqwest::Response;
use reqwest::header::AUTHORIZATION;
use tokio::time::timeout;

use super::{Client, wire};
use crate::failure::Failure;
use crate::problem::Refusal;

const MAX_LINE_BYTES: usize = 1 << 20;

impl Client {
    /// Sends a POST that changes nothing, and passes each line of the response to `each`. The deadline limits the wait for
    /// the next part of the response, not for all of it.
    pub async fn post_for_lines(
        &self,
        path: &[&str],
        mut each: impl FnMut(&str) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let lost = |reason: &str| Failure::Unreachable(format!("incomplete response: {reason}"));
        let mut response = self.post_to_first_server(path).await?;
        let (status, mut pending) = (response.status(), Vec::new());
        while let Some(chunk) = timeout(self.deadline, response.chunk())
            .await
            .map_err(|_| lost("timed out"))?
            .map_err(|error| lost(&wire::cause(&error)))?
        {
            pending.extend_from_slice(&chunk);
            while status.is_success()
                && let Some(end) = pending.iter().position(|byte| *byte == b'\n')
            {
                each(&String::from_utf8_lossy(&pending[..end]))?;
                pending.drain(..=end);
            }
            if pending.len() > MAX_LINE_BYTES {
                return Err(lost("a line is too long"));
            }
        }
        if status.is_success() {
            return Ok(());
        }
        let (request, body) = (format!("POST {}", response.url().path()), String::from_utf8_lossy(&pending));
        Err(Failure::Refused(Box::new(Refusal::read(
            request,
            status.as_u16(),
            body.into_owned(),
            None,
            None,
        ))))
    }

    async fn post_to_first_server(&self, path: &[&str]) -> Result<Response, Failure> {
        let mut reasons = Vec::new();
        for server in &self.servers {
            let mut request = self.http.post(wire::join(server, path)?);
            if let Some(login) = &self.login {
                request =
                    request.header(AUTHORIZATION, login.authorization(&self.http, &self.servers).await?);
            }
            let reason = match timeout(self.deadline, request.send()).await {
                Ok(Ok(response)) => return Ok(response),
                Ok(Err(error)) => wire::cause(&error),
                Err(_) => "timed out".to_owned(),
            };
            reasons.push(format!("{} did not respond: {reason}", wire::origin(server)));
        }
        Err(Failure::Unreachable(reasons.join("; ")))
    }
}
