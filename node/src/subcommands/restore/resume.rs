//! The first commands of a shop that was restored from an archive.

use anyhow::Result;
use shop::cluster::RaiseActiveVersion;
use shop::invoice::{self, InvoiceSettings, IssueOn, UpdateInvoiceSettings};
use shop::{Actor, Code, Command, Outcome, VERSIONS, payment, staff, user};
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::Replica;

use super::later::{Later, Section};
use crate::subcommands::init::first_commands::run;

/// The longest prefix that the invoice settings accept.
const MAX_PREFIX_CHARS: usize = 24;

/// Raises the active version to this program's, because older programs cannot read what a restore has written.
pub async fn raise_version(replica: &Replica) -> Result<()> {
    for to in replica.host.active_version() + 1..=VERSIONS.most {
        run(&replica.proposer, RaiseActiveVersion { to, program: env!("CARGO_PKG_VERSION").to_owned() })
            .await?;
    }
    Ok(())
}

/// Repeats the revocations and erasures, and notes the results. Returns whether a key of the shop's staff was revoked.
pub async fn repeat(replica: &Replica, later: &mut Later) -> Result<bool> {
    let mut has_revoked_admin = false;
    for mut command in std::mem::take(&mut later.repeat) {
        let line = describe(&command);
        if let Command::User(user::Command::RevokeApiKey(revoke)) = &command {
            let key = user::api_key(&replica.store.view().in_scope(STORE), revoke.id)?;
            has_revoked_admin |= key.is_some_and(|key| key.client.is_none());
        }
        let result = loop {
            match (replica.proposer.run(Actor::System, command.clone()).await?.result, &mut command) {
                (
                    Ok(Outcome::User(user::Outcome::Erased { next: next @ Some(_) })),
                    Command::User(user::Command::EraseCustomer(erase)),
                ) => erase.orders_after = next,
                (result, _) => break result,
            }
        };
        match (result, line) {
            (Ok(_), Some(line)) => later.note(Section::Repeated, line),
            // Its subject was created after the restored point.
            (Err(rejection), _) if rejection.code == Code::NotFound => {}
            (Err(rejection), line) => {
                let line = line.unwrap_or_else(|| command.name().to_owned());
                later.note(Section::NotRepeated, format!("{line}: {}", rejection.detail));
            }
            (Ok(_), None) => {}
        }
    }
    Ok(has_revoked_admin)
}

/// Returns a command's line in the report. Sessions have a section of their own.
fn describe(command: &Command) -> Option<String> {
    use {staff::Command as Staff, user::Command as User};
    let subject = match command {
        Command::User(User::EndSessions(_))
        | Command::Staff(Staff::EndSessions(_))
        | Command::Grant(shop::oauth::Command::EndGrant(_)) => return None,
        Command::User(User::EraseCustomer(erase)) => erase.id.to_string(),
        Command::User(User::RevokeClient(revoke)) => revoke.id.to_string(),
        Command::User(User::RevokeApiKey(revoke)) => revoke.id.to_string(),
        Command::User(User::RetireSigningKey(retire)) => retire.key_id.clone(),
        Command::User(User::RemoveSigningKey(remove)) => remove.key_id.clone(),
        Command::Staff(Staff::SetStanding(disable)) => disable.id.to_string(),
        Command::Staff(Staff::RemoveMember(remove)) => remove.id.to_string(),
        Command::Staff(Staff::ResetMember(reset)) => reset.id.to_string(),
        Command::Passkey(shop::passkey::Command::RemovePasskey(remove)) => remove.id.to_string(),
        Command::Payment(payment::Command::DisableGiftCard(disable)) => disable.id.to_string(),
        Command::Payment(payment::Command::RenewGiftCard(renew)) => renew.id.to_string(),
        _ => return Some(command.name().to_owned()),
    };
    Some(format!("{} {subject}", command.name()))
}

/// Starts new series of invoices and credit notes, because the old ones may have numbers that the shop no longer knows.
/// `restores` counts this restore and the earlier ones. Returns the new prefix of invoices, if the shop issues any.
pub async fn new_series(replica: &Replica, later: &Later, restores: usize) -> Result<Option<String>> {
    let settings = invoice::invoicing(&replica.store.view().in_scope(STORE))?.settings;
    if settings.issue_on == IssueOn::Never && later.invoices.is_empty() {
        return Ok(None);
    }
    let settings = InvoiceSettings {
        invoice_prefix: next_prefix(&settings.invoice_prefix, restores),
        credit_note_prefix: next_prefix(&settings.credit_note_prefix, restores),
        ..settings
    };
    let prefix = settings.invoice_prefix.clone();
    let update = UpdateInvoiceSettings {
        if_revision: None,
        settings,
        next_invoice_number: None,
        next_credit_note_number: None,
    };
    run(&replica.proposer, update).await?;
    Ok(Some(prefix))
}

/// Appends `R1-` to a prefix, or counts on if an earlier restore has done so.
fn next_prefix(prefix: &str, restores: usize) -> String {
    let marked = prefix.strip_suffix('-').and_then(|rest| rest.rsplit_once('R'));
    let earlier = marked.and_then(|(stem, count)| Some((stem, usize::from(count.parse::<u8>().ok()?))));
    let (stem, count) = earlier.unwrap_or((prefix, 0));
    let mark = format!("R{}-", restores.max(count + 1));
    let stem: String = stem.chars().take(MAX_PREFIX_CHARS - mark.len()).collect();
    // Half a placeholder would be printed as it is.
    let whole = stem.rfind('{').filter(|at| !stem[*at..].contains('}')).map_or(&stem[..], |at| &stem[..at]);
    format!("{whole}{mark}")
}

#[cfg(test)]
mod tests {
    use super::next_prefix;

    #[test]
    fn every_restore_gives_another_prefix_that_fits() {
        assert_eq!(next_prefix("INV-{year}-", 1), "INV-{year}-R1-");
        assert_eq!(next_prefix("INV-{year}-R1-", 1), "INV-{year}-R2-");
        assert_eq!(next_prefix("INV-{year}-R1-", 5), "INV-{year}-R5-");
        assert_eq!(next_prefix("R2027-", 1), "R2027-R1-");
        assert_eq!(next_prefix("RECHNUNG-TEELADEN-{year}", 1), "RECHNUNG-TEELADEN-R1-");
    }
}
