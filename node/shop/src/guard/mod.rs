//! The guard: which requests the nodes log, rate-limit or reject before any other processing, and the waiting
//! room.

mod enter_draw;
mod set_guard_rules;
mod set_waiting_room;
mod used_tickets;
mod waiting_room;

use serde::{Deserialize, Serialize};
use storage::since::is_omitted;
use storage::{Fault, Read, ReadBytes, Since};

use crate::table;
use crate::time::Timestamp;

pub use enter_draw::EnterDraw;
pub use set_guard_rules::SetGuardRules;
pub use set_waiting_room::SetWaitingRoom;
pub(crate) use used_tickets::use_ticket;
pub use used_tickets::{Buyer, TicketId, UsedTicket, UsedTickets, may_use_ticket};
pub use waiting_room::{PRE_QUEUE_MILLIS, SaleStart, WaitingRoom};

table!(
    /// The rules: one record.
    GuardTable: () => Guard,
    audit: Whole(|()| "guard".into()), secrets: None, files: None, personal: None;
);

/// The maximum number of rules.
pub const MAX_GUARD_RULES: usize = 32;

/// The beginnings of paths that a rule reaches only if its own path names them. So no rule about a country or a network
/// refuses staff, payment providers, probes or the sign-in for apps by accident.
const RESERVED: [&str; 8] =
    ["/admin", "/console", "/oauth", "/device", "/hooks", "/livez", "/readyz", "/metrics"];

/// Returns whether only rules that name this path reach it.
pub fn is_reserved(path: &str) -> bool {
    RESERVED.iter().any(|reserved| path.starts_with(reserved))
}

/// What nodes ask about a request before anything else.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Guard {
    /// In the order in which nodes ask them.
    pub rules: Vec<GuardRule>,
    /// `None` while all visitors may buy.
    pub waiting_room: Option<WaitingRoom>,
    pub updated_at: Timestamp,
    /// Counts the changes; 0: never set.
    pub revision: u64,
    /// This setting of the waiting room and the next one are kept while it is closed.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "is_omitted")]
    pub one_buyer_per_ticket: bool,
    /// Whether those who come before the start are admitted in random order.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "is_omitted")]
    pub random_order: bool,
}

storage::versioned!(Guard, 1);

/// What the node does with requests that match a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum GuardAction {
    /// Allows the requests, and counts those that would have been rejected.
    Log,
    /// Limits each IP address to `per_minute` requests per minute, and rejects the rest with `rate_limited`.
    Limit,
    /// Rejects the requests with `refused_by_rule`.
    Block,
}

impl GuardAction {
    /// Returns the word of the API, for logs and metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Limit => "limit",
            Self::Block => "block",
        }
    }
}

/// A request header and the exact value to match.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GuardHeader {
    #[schema(example = "User-Agent")]
    pub name: String,
    #[schema(example = "price-bot/1.0")]
    pub value: String,
}

/// A rule that applies to requests that match all of its conditions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GuardRule {
    /// The name used in logs and metrics: lower-case letters, digits and `-`.
    #[schema(example = "price-bots", max_length = 40)]
    pub name: String,
    pub action: GuardAction,
    #[schema(example = "GET")]
    pub method: Option<String>,
    /// The path prefix to match.
    #[schema(example = "/store/v1/products", max_length = 200)]
    pub path: Option<String>,
    pub header: Option<GuardHeader>,
    /// The IP address or IP address range to match.
    #[schema(example = "203.0.113.0/24")]
    pub network: Option<String>,
    /// The country of the IP address (ISO 3166-1 alpha-2), looked up in the file configured on each node.
    #[schema(example = "DE")]
    pub country: Option<String>,
    /// For `limit`, the maximum number of matching requests per IP address per minute. With `log`, only
    /// requests above this rate are counted.
    #[schema(minimum = 1, maximum = 100000)]
    pub per_minute: Option<u32>,
}

impl GuardRule {
    /// Returns whether the rule can be for a request with this path.
    pub fn reaches(&self, path: &str) -> bool {
        let own = self.path.as_deref().unwrap_or("/");
        path.starts_with(own) && (is_reserved(own) || !is_reserved(path))
    }

    /// Returns whether the rule may refuse staff, payment providers or probes.
    pub fn may_lock_out(&self) -> bool {
        self.action != GuardAction::Log && self.path.as_deref().is_some_and(is_reserved)
    }

    /// Returns whether the rules differ in nothing but their action.
    pub fn differs_in_action_only(&self, other: &Self) -> bool {
        Self { action: other.action, ..self.clone() } == *other
    }
}

/// Returns the current rules.
pub fn guard(read: &dyn ReadBytes) -> Result<Guard, Fault> {
    Ok(read.get::<GuardTable>(&())?.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::{GuardAction, GuardRule};

    fn at(path: Option<&str>) -> GuardRule {
        GuardRule {
            name: "r".into(),
            action: GuardAction::Block,
            method: None,
            path: path.map(Into::into),
            header: None,
            network: None,
            country: None,
            per_minute: None,
        }
    }

    #[test]
    fn staff_providers_and_probes_are_reached_by_name_only() {
        let check = |own, path, expect| assert_eq!(at(own).reaches(path), expect, "{own:?} {path}");
        check(None, "/store/v1/products", true);
        check(Some("/store/v1/p"), "/store/v1/products", true);
        check(Some("/store/v1/p"), "/store/v1/orders", false);
        for path in ["/admin/v1/orders", "/hooks/stripe", "/livez", "/oauth/token"] {
            check(None, path, false);
            check(Some("/"), path, false);
        }
        check(Some("/ad"), "/admin/v1/orders", false);
        check(Some("/admin/v1/orders"), "/admin/v1/orders", true);
        check(Some("/admin/v1/orders"), "/admin/v1/products", false);
        assert!(at(Some("/admin")).may_lock_out() && !at(Some("/ad")).may_lock_out());
        assert!(!GuardRule { action: GuardAction::Log, ..at(Some("/admin")) }.may_lock_out());
    }
}
