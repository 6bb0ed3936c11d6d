//! Roles: names for scopes. Some are built in; the shop can add its own.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::table;
use crate::time::Timestamp;
use crate::user::{Scope, Scopes};

/// The maximum number of roles of the shop's own.
pub const MAX_ROLES: usize = 100;
/// The role that may do everything. At least one member keeps it.
pub const OWNER: &str = "owner";

table!(
    /// The shop's own roles, by name.
    Roles: String => Role,
    audit: Whole(|key| format!("roles/{key}")), secrets: None, files: None, personal: None;
);

/// A role of the shop's own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    pub scopes: Scopes,
    pub updated_at: Timestamp,
}

storage::versioned!(Role, 1);

/// The built-in roles. What they may do is a part of what apply computes: gate a change on the active version.
///
/// Up to 0.5.0, `support` and `warehouse` had the scopes that include their narrow ones. That needs no gate: the scopes in an older
/// log cover a narrow scope exactly if they cover the one that includes it.
pub const BUILT_IN: [(&str, &[Scope]); 5] = [
    // Every scope, also later ones: see `scopes_of`.
    (OWNER, &[]),
    (
        "manager",
        &[
            Scope::CatalogRead,
            Scope::CatalogWrite,
            Scope::StockRead,
            Scope::StockWrite,
            Scope::OrdersPlace,
            Scope::OrdersRead,
            Scope::OrdersWrite,
            Scope::PaymentsRead,
            Scope::PaymentsWrite,
            Scope::CustomersRead,
            Scope::CustomersWrite,
            Scope::EventsRead,
            Scope::SettingsWrite,
            Scope::StaffWrite,
        ],
    ),
    (
        "support",
        &[
            Scope::CatalogRead,
            Scope::StockRead,
            Scope::OrdersPlace,
            Scope::OrdersView,
            Scope::OrdersWrite,
            Scope::PaymentsView,
            Scope::PaymentsWrite,
            Scope::CustomersRead,
            Scope::CustomersWrite,
        ],
    ),
    (
        "warehouse",
        &[Scope::CatalogRead, Scope::StockRead, Scope::StockWrite, Scope::OrdersView, Scope::OrdersShip],
    ),
    ("accountant", &[Scope::CatalogRead, Scope::OrdersRead, Scope::PaymentsRead, Scope::CustomersRead]),
];

/// Returns what a role may do, or `None` if there is no such role.
pub fn scopes_of(read: &dyn ReadBytes, role: &str) -> Result<Option<Scopes>, Fault> {
    match built_in(role) {
        Some(scopes) => Ok(Some(scopes)),
        None => Ok(read.get::<Roles>(&role.to_owned())?.map(|role| role.scopes)),
    }
}

/// Returns what a built-in role may do.
pub(super) fn built_in(role: &str) -> Option<Scopes> {
    let (name, scopes) = BUILT_IN.iter().find(|(name, _)| *name == role)?;
    Some(if *name == OWNER { Scopes::EVERY } else { Scopes::of(scopes) })
}

/// Returns the shop's own roles, in the order of their names.
pub fn roles(read: &dyn ReadBytes) -> Result<Vec<(String, Role)>, Fault> {
    read.scan::<Roles>(Span::all()).take(MAX_ROLES).collect()
}

#[cfg(test)]
mod tests {
    use super::{BUILT_IN, built_in};

    /// Every node computes rights from these lists.
    #[test]
    fn the_built_in_roles_stay_as_they_are() {
        let found = BUILT_IN.map(|(name, _)| format!("{name}: {}", built_in(name).unwrap()));
        assert_eq!(
            found,
            [
                "owner: *",
                "manager: catalog:read catalog:write stock:read stock:write orders:place orders:read orders:write \
                 payments:read payments:write customers:read customers:write events:read settings:write staff:write",
                "support: catalog:read stock:read orders:place orders:write payments:write customers:read \
                 customers:write orders:view payments:view",
                "warehouse: catalog:read stock:read stock:write orders:view orders:ship",
                "accountant: catalog:read orders:read payments:read customers:read",
            ]
        );
    }
}
