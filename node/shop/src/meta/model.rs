use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};
use utoipa::ToSchema;

use crate::ids::OrderId;
use crate::outbox::Record;
use crate::tables::Present;
use crate::{Private, Timestamp, table};

const HOUR_MILLIS: u64 = 60 * 60 * 1_000;
const WEEK_MILLIS: u64 = 7 * 24 * HOUR_MILLIS;

table!(
    /// One record.
    MetaAccountTable: () => MetaAccount,
    audit: Redacted(|()| "providers/meta".into(), |account| {
        account.sealed_token.iter_mut().for_each(Vec::clear);
    }),
    secrets: Delete, files: None, personal: None;

    /// By the order's number.
    Purchases: u64 => Purchase,
    audit: None, secrets: Delete, files: None, personal: OfOrder;

    /// The worker's queue.
    PurchasesDue: (Timestamp, u64) => Present,
    audit: None, secrets: Delete, files: None, personal: None;

    /// By the position of their [`State`].
    PurchasesByStatus: (u8, u64) => Present,
    audit: None, secrets: Delete, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MetaAccount {
    pub sealed_token: Option<Vec<u8>>,
    /// Counts the changes of the token; 0: never set.
    pub revision: u64,
    /// When Meta last accepted a purchase with this token.
    pub accepted_at: Option<Timestamp>,
    /// What has gone wrong since.
    pub failure: Option<MetaFailure>,
}

storage::versioned!(MetaAccount, 1);

pub fn account(read: &dyn ReadBytes) -> Result<MetaAccount, Fault> {
    Ok(read.get::<MetaAccountTable>(&())?.unwrap_or_default())
}

/// Why the last purchase did not reach Meta.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MetaFailure {
    /// Whether Meta refuses the token, or its use for the pixel.
    pub is_token_refused: bool,
    pub message: String,
    pub since: Timestamp,
}

/// What Meta gets about the browser that placed an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = MetaBrowser)]
pub struct Browser {
    pub ip_address: String,
    pub user_agent: String,
    /// The pixel's cookie `_fbp`, which identifies the browser.
    pub fbp: Option<String>,
    /// The pixel's cookie `_fbc`, which identifies a click.
    pub fbc: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Purchase {
    pub order: OrderId,
    /// The pixel to which the buyer has consented.
    pub pixel: String,
    pub state: State,
    /// When the state began. For a pending purchase, that is the time of its event.
    pub since: Timestamp,
}

storage::versioned!(Purchase, 1);

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    Unconfirmed { browser: Private<Browser> },
    Pending { browser: Private<Browser>, due_at: Timestamp, tries: u32 },
    Sent,
    Failed,
}

impl Purchase {
    pub fn browser(&self) -> Option<&Private<Browser>> {
        match &self.state {
            State::Unconfirmed { browser } | State::Pending { browser, .. } => Some(browser),
            State::Sent | State::Failed => None,
        }
    }

    pub fn is_expired(&self, now: Timestamp) -> bool {
        let millis = match self.state {
            // A bank debit can take that long.
            State::Unconfirmed { .. } => 3 * WEEK_MILLIS,
            // Meta refuses an event after seven days, by its own clock.
            State::Pending { .. } => WEEK_MILLIS - HOUR_MILLIS,
            State::Sent | State::Failed => WEEK_MILLIS,
        };
        now.since(self.since) >= millis
    }

    pub(super) fn moved(&self, state: State, since: Timestamp) -> Purchase {
        Purchase { order: self.order, pixel: self.pixel.clone(), state, since }
    }
}

impl Record for Purchase {
    const NAME: &'static str = "purchase";
    type Table = Purchases;
    type Due = PurchasesDue;
    type ByStatus = PurchasesByStatus;

    fn status_key(&self) -> u8 {
        match self.state {
            State::Unconfirmed { .. } => 0,
            State::Pending { .. } => 1,
            State::Sent => 2,
            State::Failed => 3,
        }
    }

    fn due_at(&self) -> Option<Timestamp> {
        if let State::Pending { due_at, .. } = self.state { Some(due_at) } else { None }
    }

    fn ended_at(&self) -> Option<Timestamp> {
        self.browser().is_none().then_some(self.since)
    }

    fn retried(&self, _: Timestamp) -> Result<Self, &'static str> {
        Err("keeps no data for a retry")
    }
}
