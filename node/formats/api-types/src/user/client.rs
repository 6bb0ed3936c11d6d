use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::codes::Code;
use shop::ids::{ApiKeyId, ClientId};
use shop::oauth::App;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::user::{ApiKey, ApiVersion, Client, CreateApiKey, CreateClient, Scopes, SetApiVersion};
use utoipa::{IntoParams, ToSchema};

use crate::oauth::AppSettings;
use crate::{Checks, Cursor, Limit, from_value, merge_patch};

/// The body of `POST /admin/v1/clients`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClientInput {
    #[schema(min_length = 1, max_length = 100, example = "storefront")]
    pub name: String,
    /// The maximum scopes that the client's tokens and keys can have.
    pub scopes: Scopes,
    /// Set if users sign in through this client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub app: Option<AppSettings>,
}

impl ClientInput {
    /// The command that creates it. `secret_hash` is the PHC string of a secret that the node has made.
    pub fn command(self, secret_hash: String) -> Result<CreateClient, Rejection> {
        check_grant(&self.name, self.scopes)?;
        Ok(CreateClient { name: self.name, scopes: self.scopes, secret_hash })
    }
}

/// The body of `PATCH /admin/v1/clients/{id}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClientPatch {
    /// The `Shopnode-Version` of the client's requests that have none. Null removes it.
    #[schema(example = "0.5")]
    pub api_version: Option<String>,
}

impl ClientPatch {
    /// Returns the command that applies a merge patch to a client.
    pub fn command(id: ClientId, client: &Client, patch: Value) -> Result<SetApiVersion, Rejection> {
        let current = json!({"api_version": client.api_version.map(|version| version.to_string())});
        let Self { api_version } = from_value(merge_patch(current, patch))?;
        match api_version.as_deref().map(str::parse::<ApiVersion>).transpose() {
            Ok(version) => Ok(SetApiVersion { client: id, version }),
            Err(error) => Err(Rejection::at(Code::InvalidValue, "/api_version", error.to_string())),
        }
    }
}

/// The body of `POST /admin/v1/clients/{id}/keys`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ApiKeyInput {
    #[schema(min_length = 1, max_length = 100, example = "nightly export")]
    pub name: String,
    /// The key's scopes. They must be a subset of the client's scopes.
    pub scopes: Scopes,
    /// When the key expires. If omitted, it never expires.
    #[serde(default)]
    pub expires_at: Option<Timestamp>,
}

impl ApiKeyInput {
    /// The command that creates it. `secret_sha256` is the hash of a secret that the node has made.
    pub fn command(
        self,
        client: Option<ClientId>,
        secret_sha256: [u8; 32],
    ) -> Result<CreateApiKey, Rejection> {
        check_grant(&self.name, self.scopes)?;
        let Self { name, scopes, expires_at } = self;
        Ok(CreateApiKey { name, client, secret_sha256, scopes, expires_at })
    }
}

fn check_grant(name: &str, scopes: Scopes) -> Result<(), Rejection> {
    let mut checks = Checks::new();
    checks.line("/name", name, 1..=100);
    if scopes.is_empty() {
        checks.fail("/scopes", "at least one scope is required");
    }
    checks.finish()
}

/// The response to `POST /admin/v1/clients`. The secret is returned only in this response.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct ClientCreated {
    pub client_id: ClientId,
    /// Empty for a public app, which has no secret.
    pub client_secret: String,
    pub name: String,
    pub scopes: Scopes,
}

/// The response to `POST /admin/v1/clients/{id}/keys`. The key is returned only in this response.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct ApiKeyCreated {
    pub id: ApiKeyId,
    /// Send it as `Authorization: Bearer`.
    pub key: String,
    pub name: String,
    pub scopes: Scopes,
    pub expires_at: Option<Timestamp>,
}

/// A client as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClientView {
    pub id: ClientId,
    pub name: String,
    pub scopes: Scopes,
    /// The client's API keys, excluding revoked keys.
    pub keys: Vec<ApiKeyView>,
    pub created_at: Timestamp,
    pub revoked_at: Option<Timestamp>,
    /// The sign-in settings, if the client is an app.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub app: Option<AppSettings>,
    /// The `Shopnode-Version` of the client's requests that have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_version: Option<String>,
}

impl ClientView {
    /// The view of a client and those of its keys that were read.
    pub fn of(id: ClientId, client: &Client, keys: &[(ApiKeyId, ApiKey)], app: Option<App>) -> Self {
        Self {
            id,
            name: client.name.clone(),
            scopes: client.scopes,
            keys: keys.iter().map(|(id, key)| ApiKeyView::of(*id, key)).collect(),
            created_at: client.created_at,
            revoked_at: client.revoked_at,
            app: app.map(AppSettings::from),
            api_version: client.api_version.map(|version| version.to_string()),
        }
    }
}

/// An API key, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApiKeyView {
    pub id: ApiKeyId,
    pub name: String,
    pub scopes: Scopes,
    pub created_at: Timestamp,
    pub expires_at: Option<Timestamp>,
    pub revoked_at: Option<Timestamp>,
}

impl ApiKeyView {
    /// The view of a key.
    pub fn of(id: ApiKeyId, key: &ApiKey) -> Self {
        let ApiKey { name, scopes, created_at, expires_at, revoked_at, .. } = key.clone();
        Self { id, name, scopes, created_at, expires_at, revoked_at }
    }
}

/// The query of `GET /admin/v1/clients`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ClientsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

impl ClientsQuery {
    /// Returns the arguments of [`shop::user::clients`]: `after`, limit.
    pub fn read(&self) -> Result<(Option<ClientId>, usize), Rejection> {
        Ok((self.cursor.as_ref().map(Cursor::key).transpose()?, self.limit.unwrap_or_default().get()))
    }
}

/// Rejects with `forbidden` a grant of scopes that the caller lacks. Scopes that users grant to apps are
/// exempt.
pub fn check_may_grant(giver: Scopes, granted: Scopes) -> Result<(), Rejection> {
    if giver.covers(granted.without(Scopes::OF_PEOPLE)) {
        return Ok(());
    }
    Err(Rejection::at(Code::Forbidden, "/scopes", "you cannot grant scopes that you do not have"))
}
