//! Reads a response line by line, while the server is still writing it.

use reqwest::Response;
use reqwest::header::AUTHORIZATION;
use shopnode_operations::Target;
use tokio::time::timeout;

use super::{Client, wire};
use crate::failure::Failure;
use crate::problem::Refusal;

const MAX_LINE_BYTES: usize = 1 << 20;

impl Client {
    /// Sends a request that changes nothing, and passes each line of the response to `each`. The deadline limits the wait for
    /// the next part of the response, not for all of it.
    pub async fn lines(
        &self,
        target: &Target,
        mut each: impl FnMut(&str) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let lost = |reason: &str| Failure::Unreachable(format!("incomplete response: {reason}"));
        let mut response = self.ask_first_server(target).await?;
        let status = response.status();
        let mut pending = Vec::new();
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
        let request = format!("{} {}", target.method, response.url().path());
        let body = String::from_utf8_lossy_owned(pending);
        Err(Failure::Refused(Box::new(Refusal::read(request, status.as_u16(), body, None, None))))
    }

    async fn ask_first_server(&self, target: &Target) -> Result<Response, Failure> {
        let mut reasons = Vec::new();
        for server in &self.servers {
            let mut request = self.http.request(target.method.clone(), wire::join(server, &target.segments)?);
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
