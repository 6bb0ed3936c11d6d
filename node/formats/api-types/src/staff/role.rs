use serde::{Deserialize, Serialize};
use shop::rejection::Rejection;
use shop::staff::PutRole;
use shop::user::Scopes;
use utoipa::ToSchema;

use crate::Checks;

/// The longest name of a role.
const MAX_NAME_BYTES: usize = 32;

/// The body of `PUT /admin/v1/roles/{name}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleScopes {
    pub scopes: Scopes,
}

impl RoleScopes {
    /// Returns the command for a caller with the scopes `by`.
    pub fn command(self, by: Scopes, name: &str) -> Result<PutRole, Rejection> {
        let mut checks = Checks::new();
        let is_named = name.starts_with(|c: char| c.is_ascii_lowercase())
            && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-');
        if !is_named || name.len() > MAX_NAME_BYTES {
            checks.fail(
                "",
                format!("a role name must be up to {MAX_NAME_BYTES} lowercase letters, digits and -, starting with a letter"),
            );
        }
        if self.scopes.is_empty() {
            checks.fail("/scopes", "at least one scope is required");
        }
        checks.finish()?;
        Ok(PutRole { by, name: name.to_owned(), scopes: self.scopes })
    }
}

/// A role as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RoleView {
    #[schema(example = "support")]
    pub name: String,
    pub scopes: Scopes,
    /// Whether the role is built in. Built-in roles cannot be changed or deleted.
    pub is_built_in: bool,
}

#[cfg(test)]
mod tests {
    use shop::user::Scopes;

    use super::RoleScopes;

    #[test]
    fn a_role_has_a_plain_name_and_allows_something() {
        let check = |name: &str, scopes, expect: bool| {
            assert_eq!(RoleScopes { scopes }.command(Scopes::EVERY, name).is_ok(), expect, "{name}");
        };
        check("night-shift-2", Scopes::EVERY, true);
        check("buyer", Scopes::default(), false);
        for name in ["", "Buyer", "2nd", "-x", "a b", "käufer", "a/b", &"x".repeat(33)] {
            check(name, Scopes::EVERY, false);
        }
    }
}
