//! The principal that sends a command.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{ApiKeyId, ClientId, CustomerId, StaffId};

/// The principal behind a command. Append-only. It holds ids, never names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Actor {
    /// The node itself, when it sets the shop up.
    System,
    /// A shopper without credentials.
    Guest,
    /// An OAuth 2 client with an access token.
    Client(ClientId),
    /// A client with an API key.
    ApiKey(ApiKeyId),
    /// A background worker.
    Worker,
    /// A payment provider, through a signed webhook.
    Provider,
    /// A customer who is signed in, from active version 8 on.
    Customer(CustomerId),
    /// A staff member who is signed in, from active version 8 on.
    Staff(StaffId),
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::System => f.write_str("system"),
            Self::Guest => f.write_str("guest"),
            Self::Client(id) => write!(f, "{id}"),
            Self::ApiKey(id) => write!(f, "{id}"),
            Self::Worker => f.write_str("worker"),
            Self::Provider => f.write_str("provider"),
            Self::Customer(id) => write!(f, "{id}"),
            Self::Staff(id) => write!(f, "{id}"),
        }
    }
}

/// The party for which a command about a cart or an order is sent. The node determines it before it proposes
/// the command. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Caller {
    /// A shopper, through a client. `None`: a guest who has shown the token of this cart or order.
    Shopper(Option<ClientId>),
    /// Staff, or the shop itself.
    Staff,
}

impl Caller {
    /// Returns whether the caller may read and change a cart or an order of this owner.
    pub fn may_touch(self, owner: Option<ClientId>) -> bool {
        match self {
            Self::Shopper(client) => client == owner,
            Self::Staff => true,
        }
    }
}
