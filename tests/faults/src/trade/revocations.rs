//! Keys that are revoked at one node, and used at another in the next moment.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::api::{Answer, Api, answer};

use super::{PATIENCE, Trade, text};
use crate::invariants::revocation_holds;

pub const REVOCATION: &str = "revocation";
/// The active version from which commands carry their credentials.
const CHECKED_SINCE: u64 = 12;
const SCOPES: [&str; 3] = ["cluster:read", "catalog:write", "payments:read"];

impl Trade {
    pub(super) async fn revoke_and_use(&self) -> Result<()> {
        let Some(key) = self.new_key().await? else { return Ok(()) };
        let holder = self.any_node()?.with_token(Some(text(&key, "key")));
        // From here on, that node knows the key.
        let cluster = attempt(&holder, Method::GET, "/admin/v1/cluster", None).await;
        let version = cluster.and_then(|view| view.json()["active_version"].as_u64());

        let path = format!("/admin/v1/keys/{}", text(&key, "id"));
        let revoked = self.insist(&self.request("", Method::DELETE, path, Value::Null)).await?;
        if revoked.status != 204 || version < Some(CHECKED_SINCE) {
            return Ok(());
        }
        let name = self.name("revoked");
        let category = json!({"slug": name, "title": name});
        let (write, read) = tokio::join!(biased;
            attempt(&holder, Method::POST, "/admin/v1/categories", Some(category)),
            attempt(&holder, Method::GET, "/admin/v1/payments", None),
        );
        self.count(REVOCATION, 1);
        write.map_or(Ok(()), |response| revocation_holds::check("a write", &response))?;
        read.map_or(Ok(()), |response| revocation_holds::check("a read", &response))
    }

    /// A secret is shown only once, so these requests are not repeated.
    async fn new_key(&self) -> Result<Option<Value>> {
        let node = self.any_node()?;
        let create = async |path: &str| {
            let body = json!({"name": self.name(REVOCATION), "scopes": SCOPES});
            let response = attempt(&node, Method::POST, path, Some(body)).await?;
            (response.status == 201).then(|| response.json())
        };
        let known = self.history.borrow().created.get(REVOCATION).cloned();
        let Some(client) = known else {
            if let Some(client) = create("/admin/v1/clients").await {
                let id = text(&client, "client_id").to_owned();
                self.history.borrow_mut().created.insert(REVOCATION.to_owned(), id);
            }
            return Ok(None);
        };
        Ok(create(&format!("/admin/v1/clients/{client}/keys")).await)
    }
}

async fn attempt(node: &Api, method: Method, path: &str, body: Option<Value>) -> Option<Answer> {
    let request = node.request(method, path).timeout(PATIENCE);
    let request = match body {
        Some(body) => request.json(&body),
        None => request,
    };
    answer(request).await.ok()
}
