//! `shopctl client`: API clients with their scopes and keys.

mod view;

use shop::ids::{ApiKeyId, ClientId};
use shop::oauth::Audience;
use shop::time::Timestamp;
use shop::user::Scopes;
use shopnode_api_types::Reference;
use shopnode_api_types::oauth::AppSettings;
use shopnode_api_types::pricing::read_time;
use shopnode_api_types::user::{
    ApiKeyCreated, ApiKeyInput, ClientCreated, ClientInput, ClientView, ClientsQuery,
};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};

/// Create, list and revoke API clients and their keys
#[derive(Debug, clap::Subcommand)]
pub enum Client {
    /// Create a client. Its secret is printed once and is not stored
    Create {
        /// Display name, e.g. storefront
        name: String,
        #[command(flatten)]
        grant: Grant,
        #[command(flatten)]
        app: AppArgs,
    },
    /// No longer supported
    #[command(hide = true)]
    Set {
        /// The client's name or id
        id: Reference<ClientId>,
        /// No longer supported
        #[arg(long, value_name = "VERSION")]
        api_version: Option<String>,
    },
    /// Configure user sign-in for a client, replacing its previous app settings
    SetApp {
        /// The client's name or id
        id: Reference<ClientId>,
        #[command(flatten)]
        app: AppArgs,
    },
    /// List clients with their keys
    List {
        #[command(flatten)]
        paging: Paging,
    },
    /// Show one client with its keys
    Get {
        /// The client's name or id
        id: Reference<ClientId>,
    },
    /// Revoke a client, its tokens and its keys
    Revoke {
        /// The client's name or id
        id: Reference<ClientId>,
    },
    /// Create an API key for a client. The key is printed once and is not stored
    CreateKey {
        /// The client's name or id
        client: Reference<ClientId>,
        /// Display name of the key
        name: String,
        #[command(flatten)]
        grant: Grant,
        /// Expiry time, e.g. 2027-01-31 (00:00 UTC) or 2027-01-31T09:00:00+01:00 (default: never)
        #[arg(long, value_name = "TIME", value_parser = read_time)]
        expires_at: Option<Timestamp>,
    },
    /// Revoke an API key
    RevokeKey {
        /// The key's name or id
        id: Reference<ApiKeyId>,
    },
}

/// What is allowed.
#[derive(Debug, clap::Args)]
pub struct Grant {
    /// Comma-separated scopes to grant, e.g. orders:place; * grants all scopes
    #[arg(long = "scope", value_name = "SCOPES", required = true, value_parser = parse_scopes)]
    scopes: Vec<Scopes>,
}

/// How people sign in for a client. Any of these options makes it an app.
#[derive(Debug, clap::Args)]
pub struct AppArgs {
    /// Redirect URI that receives the result of a sign-in: https://…, http://127.0.0.1/…, or
    /// com.example.app:/… for a public app. Can be repeated
    #[arg(long = "redirect", value_name = "URI", help_heading = "Apps")]
    redirect_uris: Vec<String>,
    /// Allowed redirect URI after sign-out. Can be repeated
    #[arg(long = "post-logout", value_name = "URI", help_heading = "Apps")]
    post_logout_uris: Vec<String>,
    /// Public client that cannot keep a secret: a mobile, desktop or browser app
    #[arg(long, help_heading = "Apps")]
    public: bool,
    /// First-party app: users are not asked for consent
    #[arg(long, help_heading = "Apps")]
    own: bool,
    /// The app signs in staff members instead of customers
    #[arg(long, help_heading = "Apps")]
    staff: bool,
    /// Accept requests without PKCE from an app that has a secret
    #[arg(long, help_heading = "Apps")]
    no_pkce: bool,
}

impl AppArgs {
    /// Returns the settings, or `None` if no option is given.
    fn settings(self) -> Option<AppSettings> {
        let has_addresses = !self.redirect_uris.is_empty() || !self.post_logout_uris.is_empty();
        let is_app = has_addresses || self.public || self.own || self.staff || self.no_pkce;
        is_app.then_some(AppSettings {
            redirect_uris: self.redirect_uris,
            post_logout_redirect_uris: self.post_logout_uris,
            public: self.public,
            own: self.own,
            audience: if self.staff { Audience::Staff } else { Audience::Customers },
            requires_pkce: !self.no_pkce,
        })
    }
}

impl Grant {
    /// Returns all scopes that were given, by one option or several.
    pub fn scopes(&self) -> Result<Scopes, Failure> {
        let texts: Vec<String> = self.scopes.iter().map(Scopes::to_string).collect();
        parse_scopes(&texts.join(" ")).map_err(Failure::Usage)
    }
}

impl Client {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Create { name, grant, app } => {
                let app = app.settings();
                let body = Payload::json(&ClientInput { name, scopes: grant.scopes()?, app })?;
                let answer = context.client.change(&op::CreateClient.at([]), body).await?;
                context.changed(&answer, |made: &ClientCreated| {
                    (format!("created client {}", made.client_id), view::created(made))
                })
            }
            Self::Set { id, .. } => Err(Failure::Usage(format!(
                "`client set` is no longer supported, because all clients get the same API. To remove \
                 a stored version, run: shopctl api PATCH clients/{id} -d '{{\"api_version\": null}}'"
            ))),
            Self::SetApp { id, app } => {
                let settings = app.settings();
                let missing = || Failure::Usage("no app settings given: use --redirect URI".into());
                let body = Payload::json(&settings.ok_or_else(missing)?)?;
                let answer = context.client.change(&op::SetApp.at([&id]), body).await?;
                context.changed(&answer, |client: &ClientView| {
                    (format!("configured sign-in for client {}", client.id), view::one(client))
                })
            }
            Self::List { paging } => {
                let query = |limit, cursor| ClientsQuery { limit, cursor };
                paging::list(context, &op::ListClients.at([]), paging, query, view::list).await
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetClient.at([&id]), &()).await?;
                context.output.answer(&answer.body, |client: &ClientView| view::one(client))
            }
            Self::Revoke { id } => {
                let answer = context.client.change(&op::RevokeClient.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("revoked client {id}"))
            }
            Self::CreateKey { client, name, grant, expires_at } => {
                let body = Payload::json(&ApiKeyInput { name, scopes: grant.scopes()?, expires_at })?;
                let answer = context.client.change(&op::CreateApiKey.at([&client]), body).await?;
                context.changed(&answer, |made: &ApiKeyCreated| {
                    (format!("created key {}", made.id), view::key_created(made))
                })
            }
            Self::RevokeKey { id } => {
                let answer = context.client.change(&op::RevokeApiKey.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("revoked key {id}"))
            }
        }
    }
}

/// Reads scopes as tokens write them, separated by spaces or commas.
fn parse_scopes(text: &str) -> Result<Scopes, String> {
    text.replace(',', " ").parse::<Scopes>().map_err(|error| error.to_string())
}
