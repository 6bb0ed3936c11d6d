//! The commands of passkeys, one file each.

mod add;
mod remove;
mod rename;
mod sign_in;

crate::commands! {
    "passkey":
    "add" => add::AddPasskey { adds_data: true, audited: true, restore: Discard, since: 8, summary: "added a passkey" },
    "rename" => rename::RenamePasskey { adds_data: false, audited: true, restore: Discard, since: 8, summary: "renamed a passkey" },
    "remove" => remove::RemovePasskey { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "removed a passkey" },
    "sign_in" => sign_in::SignInWithPasskey { adds_data: true, audited: false, restore: Discard, since: 8 },
}

#[cfg(test)]
mod fixtures;
