//! The authenticated sender of a request, and its rights.

use shop::authority::{Authority, Credential};
use shop::ids::{ApiKeyId, ClientId, CustomerId, GrantId, SessionId, StaffId, StaffSessionId};
use shop::user::{Scope, Scopes};
use shop::{Actor, Timestamp};

/// The sender of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Principal {
    /// A sender without credentials.
    Guest,
    /// A client with an access token.
    Client { id: ClientId, scopes: Scopes },
    /// An API key, of a client or of the shop's staff.
    ApiKey { id: ApiKeyId, client: Option<ClientId>, scopes: Scopes },
    /// A customer who is signed in.
    Customer { id: CustomerId, session: SessionId },
    /// An app for which a customer has signed in.
    CustomerApp { id: CustomerId, client: ClientId, grant: GrantId, scopes: Scopes },
    /// A staff member who is signed in. The credentials are those of either a `session` or an app's `grant`.
    Staff {
        id: StaffId,
        scopes: Scopes,
        signed_in_at: Timestamp,
        session: Option<StaffSessionId>,
        grant: Option<GrantId>,
    },
}

impl Principal {
    /// Returns the sender's scopes.
    pub fn scopes(&self) -> Scopes {
        match self {
            Self::Guest | Self::Customer { .. } => Scopes::default(),
            Self::Client { scopes, .. }
            | Self::ApiKey { scopes, .. }
            | Self::CustomerApp { scopes, .. }
            | Self::Staff { scopes, .. } => *scopes,
        }
    }

    /// Returns whether the sender has the scope.
    pub fn has(&self, scope: Scope) -> bool {
        self.scopes().allows(scope)
    }

    /// Returns whether the sender acts for the shop, and not for a partner.
    pub fn is_staff(&self) -> bool {
        match self {
            Self::Guest | Self::Customer { .. } | Self::CustomerApp { .. } => false,
            Self::ApiKey { client: None, .. } | Self::Staff { .. } => true,
            Self::Client { scopes, .. } | Self::ApiKey { scopes, .. } => *scopes == Scopes::EVERY,
        }
    }

    pub fn is_guest(&self) -> bool {
        matches!(self, Self::Guest)
    }

    /// Returns the customer who is signed in, here or in an app.
    pub fn customer(&self) -> Option<CustomerId> {
        match self {
            Self::Customer { id, .. } | Self::CustomerApp { id, .. } => Some(*id),
            Self::Guest | Self::Client { .. } | Self::ApiKey { .. } | Self::Staff { .. } => None,
        }
    }

    /// Returns the client that owns the records this sender creates. Guests, customers and staff have none.
    pub fn client(&self) -> Option<ClientId> {
        match self {
            Self::Guest | Self::Customer { .. } | Self::CustomerApp { .. } | Self::Staff { .. } => None,
            Self::Client { id, .. } => Some(*id),
            Self::ApiKey { client, .. } => *client,
        }
    }

    /// Returns the credentials and their scopes, to check them again later. A guest has none.
    pub fn authority(&self) -> Option<Authority> {
        let credential = match *self {
            Self::Guest => return None,
            Self::Client { id, .. } => Credential::Client(id),
            Self::ApiKey { id, .. } => Credential::ApiKey(id),
            Self::Customer { session, .. } => Credential::CustomerSession(session),
            Self::CustomerApp { grant, .. } => Credential::Grant(grant),
            Self::Staff { session: Some(session), .. } => Credential::StaffSession(session),
            Self::Staff { grant, .. } => Credential::Grant(grant?),
        };
        Some(Authority { credential, scopes: self.scopes() })
    }

    /// Returns the actor that the replicated log records.
    pub fn actor(&self) -> Actor {
        match self {
            Self::Guest => Actor::Guest,
            Self::Client { id, .. } => Actor::Client(*id),
            Self::ApiKey { id, .. } => Actor::ApiKey(*id),
            Self::Customer { id, .. } | Self::CustomerApp { id, .. } => Actor::Customer(*id),
            Self::Staff { id, .. } => Actor::Staff(*id),
        }
    }

    /// Returns the owner of the sender's idempotency keys. A client's tokens and API keys share one owner. All
    /// guests share one, too: their keys are random, and a stored response goes only to a request with the same
    /// body.
    pub fn identity(&self) -> String {
        match self {
            Self::Guest => "guest".to_owned(),
            Self::Client { id, .. } | Self::ApiKey { client: Some(id), .. } => id.to_string(),
            Self::ApiKey { id, client: None, .. } => id.to_string(),
            Self::Customer { id, .. } => id.to_string(),
            // No app gets the stored responses of another.
            Self::CustomerApp { id, client, .. } => format!("{id} {client}"),
            Self::Staff { id, .. } => id.to_string(),
        }
    }
}
