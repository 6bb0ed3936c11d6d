//! Staff members as tables.

use shop::staff::SignInMethods;
use shopnode_api_types::staff::{StaffInvited, StaffView};

use crate::table::{Cell, Table, format_time};

/// Makes a table with one line for each member.
pub fn list(members: &[StaffView]) -> Table {
    let mut table = Table::new(&["ID", "EMAIL", "NAME", "ROLE", "STATE", "JOINED"]);
    for member in members {
        table.row(vec![
            Cell::of(member.id),
            Cell::text(member.email.reveal()),
            Cell::maybe(member.name.as_ref().map(|name| name.reveal().clone())),
            Cell::text(&member.role),
            Cell::word(&member.state),
            Cell::maybe(member.joined_at.map(format_time)),
        ]);
    }
    table
}

/// Says how a member can sign in.
fn methods(methods: &SignInMethods) -> String {
    let password = methods.has_password.then(|| "password".to_owned());
    let passkeys = match methods.passkeys {
        0 => None,
        1 => Some("1 passkey".to_owned()),
        several => Some(format!("{several} passkeys")),
    };
    let found: Vec<String> = password.into_iter().chain(passkeys).chain(methods.accounts.clone()).collect();
    if found.is_empty() { "nothing yet".to_owned() } else { found.join(", ") }
}

/// Makes the tables of one member.
pub fn one(member: &StaffView) -> Vec<Table> {
    vec![Table::details([
        ("id", Cell::of(member.id)),
        ("email", Cell::text(member.email.reveal())),
        ("name", Cell::maybe(member.name.as_ref().map(|name| name.reveal().clone()))),
        ("role", Cell::text(&member.role)),
        ("state", Cell::word(&member.state)),
        ("invited", Cell::time(member.invited_at)),
        ("joined", Cell::maybe(member.joined_at.map(format_time))),
        ("disabled", Cell::maybe(member.disabled_at.map(format_time))),
        ("signs in with", Cell::maybe(member.signs_in_with.as_ref().map(methods))),
        ("recovery codes", Cell::number(member.recovery_codes)),
    ])]
}

/// Makes the tables with an invitation, which is shown only once.
pub fn invited(made: &StaffInvited) -> Vec<Table> {
    vec![Table::details([
        ("id", Cell::of(made.id)),
        ("link", Cell::text(&made.url)),
        ("expires", Cell::time(made.expires_at)),
    ])]
}

#[cfg(test)]
mod tests {
    use shop::staff::SignInMethods;

    use super::methods;

    #[test]
    fn the_ways_to_sign_in_are_listed() {
        let check = |has_password, passkeys, accounts: &[&str], expect: &str| {
            let accounts = accounts.iter().map(|account| (*account).to_owned()).collect();
            assert_eq!(methods(&SignInMethods { has_password, passkeys, accounts }), expect);
        };
        check(false, 0, &[], "nothing yet");
        check(true, 0, &[], "password");
        check(false, 1, &[], "1 passkey");
        check(true, 2, &["https://id.example"], "password, 2 passkeys, https://id.example");
    }
}
