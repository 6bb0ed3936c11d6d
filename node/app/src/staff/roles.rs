//! Lists the built-in and the custom roles.

use shop::staff::{BUILT_IN, roles, scopes_of};
use shopnode_api_types::staff::RoleView;
use storage::{Fault, View};

/// Returns the built-in roles, then the custom roles.
pub fn all_roles(view: &View<'_>) -> Result<Vec<RoleView>, Fault> {
    let mut all = Vec::new();
    for (name, _) in BUILT_IN {
        let scopes = scopes_of(view, name)?.unwrap_or_default();
        all.push(RoleView { name: name.to_owned(), scopes, is_built_in: true });
    }
    let own = roles(view)?.into_iter();
    all.extend(own.map(|(name, role)| RoleView { name, scopes: role.scopes, is_built_in: false }));
    Ok(all)
}
