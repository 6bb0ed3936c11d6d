//! The outbox of purchases for Meta's Conversions API, and its access token.
//!
//! The checkout adds a purchase if the buyer has consented. The command that confirms the order makes it due. What it holds
//! about the browser is gone once it is sent, has failed or has expired, when the order is canceled or erased, and when the
//! buyer withdraws their consent.

mod expire;
mod forget;
mod model;
mod report;
mod set_token;
mod track;

pub use forget::unsent;
pub use model::{
    Browser, MetaAccount, MetaAccountTable, MetaFailure, Purchase, Purchases, PurchasesByStatus,
    PurchasesDue, State, account,
};
pub use report::{Delivery, Ended};
pub(crate) use track::{erase, follow_order};

/// The queue of the worker.
pub const QUEUE: &str = "meta";
/// The place for which the token is sealed.
pub const TOKEN: &str = "meta access token";

crate::commands! {
    "meta":
    "set_token" => set_token::SetMetaToken { adds_data: false, audited: true, restore: Repeat, since: 10, summary: "changed the access token for Meta" },
    "track" => track::TrackPurchase { adds_data: true, audited: false, restore: Discard, since: 10 },
    "report" => report::ReportPurchases { adds_data: false, audited: false, restore: Discard, since: 10 },
    "expire" => expire::ExpirePurchases { adds_data: false, audited: false, restore: Discard, since: 10 },
    "forget" => forget::ForgetPurchase { adds_data: false, audited: false, restore: Repeat, since: 10, summary: "withheld a purchase from Meta" },
}
