//! The first commands of a restored shop.

use anyhow::Result;
use shop::catalog::SaveProduct;
use shop::invoice::{self, InvoiceSettings, Invoicing, IssueOn, UpdateInvoiceSettings};
use shop::{Code, Command, Outcome, Timestamp, oauth, payment, staff, storefront, user, webhook};
use shopnode_base::clock::SystemClock;
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::replica::first_commands::run;
use storage::{Fault, Read, View};

use super::later::Later;
use super::narrow::narrow;
use super::report::{Section, changed_fields};

/// The longest prefix that the invoice settings accept.
const MAX_PREFIX_CHARS: usize = 24;

/// Repeats the revocations and erasures, and notes the results. Returns whether a key of the shop's staff was revoked.
pub async fn repeat(replica: &Replica, later: &mut Later, is_rehearsal: bool) -> Result<bool> {
    let mut has_revoked_admin = false;
    let now = SystemClock::start().now();
    for (command, at) in std::mem::take(&mut later.repeat) {
        let summary = command.properties().summary;
        let state = || replica.store.view().in_scope(STORE);
        let narrowed = narrow(command.clone(), now.since(at), &state())?;
        // A command without a time comes from a comparison.
        if at.millis() > 0 && !command.properties().erases && narrowed.as_ref() != Some(&command) {
            later.report.count(Section::Changes, summary, 1);
        }
        let Some(command) = narrowed else { continue };
        if is_rehearsal && adds_secret(&command) {
            continue;
        }
        let subject = subject(&command);
        let what = effect(&command, &state())?.unwrap_or_else(|| summary.to_owned());
        if let Command::User(user::Command::RevokeApiKey(revoke)) = &command {
            let key = user::api_key(&state(), revoke.id)?;
            has_revoked_admin |= key.is_some_and(|key| key.client.is_none());
        }
        let mut command = shortened(command, &state(), replica.host.active_version())?;
        let result = loop {
            match (replica.proposer.run_offline(command.clone()).await?.result, &mut command) {
                (
                    Ok(Outcome::User(user::Outcome::Erased { next: next @ Some(_) })),
                    Command::User(user::Command::EraseCustomer(erase)),
                ) => erase.orders_after = next,
                (result, _) => break result,
            }
        };
        match (result, subject) {
            (Ok(_), Some(subject)) => later.report.add(Section::Repeated, subject, what),
            // Its subject was created after the restored point, or is gone already.
            (Err(rejection), _) if rejection.code == Code::NotFound => {}
            // Both the log and a later state had this key.
            (Err(rejection), _) if rejection.code == Code::AlreadyExists && adds_secret(&command) => {}
            (Err(rejection), subject) => later.report.add(
                Section::NotRepeated,
                subject.unwrap_or_default(),
                format!("{summary}: {}", rejection.detail),
            ),
            (Ok(_), None) => {}
        }
    }
    Ok(has_revoked_admin)
}

/// Leaves out the unchanged variants of a large product. It may not fit into a log entry, and that would fail the whole restore.
fn shortened(command: Command, state: &View<'_>, active_version: u32) -> Result<Command, Fault> {
    match command {
        Command::Catalog(shop::catalog::Command::UpdateProduct(update)) => {
            let current = shop::catalog::product(state, update.id)?;
            Ok(SaveProduct::from(update).into_command(current.as_ref(), active_version))
        }
        other => Ok(other),
    }
}

/// Returns whether a command would let one of the real shop's keys into a rehearsal.
fn adds_secret(command: &Command) -> bool {
    matches!(
        command,
        Command::User(user::Command::AddSigningKey(_)) | Command::Grant(oauth::Command::AddIdTokenKey(_))
    )
}

/// Says what is left of a narrowed command, where its summary would not.
fn effect(command: &Command, state: &View<'_>) -> Result<Option<String>, Fault> {
    let fields = match command {
        Command::Broker(shop::broker::Command::UpdateSettings(update)) => {
            changed_fields(&shop::settings::settings(state)?, &update.settings)
        }
        Command::Storefront(storefront::Command::UpdateStorefront(update)) => {
            changed_fields(&storefront::storefront(state)?.settings, &*update.settings)
        }
        Command::User(user::Command::UpdateCustomer(update)) if update.personal.0.terms.group.is_none() => {
            let group = state.get::<user::Customers>(&update.id)?.and_then(|now| now.personal?.0.terms.group);
            return Ok(group.map(|group| format!("left the group {group} and is now in none")));
        }
        Command::Catalog(shop::catalog::Command::UpdateProduct(_))
        | Command::Storefront(storefront::Command::PutPage(_) | storefront::Command::PutArticle(_)) => {
            return Ok(Some("stays hidden".into()));
        }
        Command::Catalog(shop::catalog::Command::PutField(_)) => return Ok(Some("stays private".into())),
        Command::Pricing(shop::pricing::Command::PutPromotion(_)) => return Ok(Some("is paused".into())),
        Command::Order(shop::order::Command::CorrectContact(_)) => {
            return Ok(Some("keeps its corrected email address and phone number".into()));
        }
        _ => return Ok(None),
    };
    Ok((!fields.is_empty())
        .then(|| format!("restricted the settings ({})", Vec::from_iter(fields).join(", "))))
}

/// Returns what a command changes, for the report. Sessions have a section of their own, and offsets are no revocations.
fn subject(command: &Command) -> Option<String> {
    use {staff::Command as Staff, user::Command as User, webhook::Command as Webhook};
    let subject = match command {
        Command::User(User::EndSessions(_))
        | Command::Broker(shop::broker::Command::CommitKafkaOffsets(_))
        | Command::Staff(Staff::EndSessions(_))
        | Command::Grant(oauth::Command::EndGrant(_)) => return None,
        Command::User(User::EraseCustomer(erase)) => erase.id.to_string(),
        Command::User(User::RevokeClient(revoke)) => revoke.id.to_string(),
        Command::User(User::RevokeApiKey(revoke)) => revoke.id.to_string(),
        Command::User(User::RetireSigningKey(retire)) => retire.key_id.clone(),
        Command::User(User::RemoveSigningKey(remove)) => remove.key_id.clone(),
        Command::Staff(Staff::SetStanding(disable)) => format!("{} (now disabled)", disable.id),
        Command::Staff(Staff::RemoveMember(remove)) => remove.id.to_string(),
        Command::Staff(Staff::ResetMember(reset)) => format!("{} (needs a new invitation)", reset.id),
        Command::Passkey(shop::passkey::Command::RemovePasskey(remove)) => remove.id.to_string(),
        Command::Payment(payment::Command::DisableGiftCard(disable)) => disable.id.to_string(),
        Command::Payment(payment::Command::RenewGiftCard(renew)) => renew.id.to_string(),
        Command::Payment(payment::Command::MarkRefundSent(sent)) => sent.refund.to_string(),
        Command::User(User::UpdateCustomer(update)) => update.id.to_string(),
        Command::Staff(Staff::AssignRole(assign)) => assign.id.to_string(),
        Command::Staff(
            Staff::PutRole(staff::PutRole { name, .. }) | Staff::DeleteRole(staff::DeleteRole { name, .. }),
        ) => format!("role {name}"),
        Command::Grant(oauth::Command::SetApp(set)) => set.client.to_string(),
        Command::Webhook(Webhook::UpdateWebhook(update)) if update.is_enabled.is_some() => {
            format!("{} (now disabled)", update.id)
        }
        Command::Webhook(Webhook::UpdateWebhook(update)) => update.id.to_string(),
        Command::Webhook(Webhook::DeleteWebhook(delete)) => delete.id.to_string(),
        Command::Webhook(Webhook::RotateWebhookSecret(rotate)) => rotate.id.to_string(),
        Command::Storefront(storefront::Command::UpdateStorefront(update)) => match update.settings.access {
            storefront::Access::Off => "storefront (now off)".to_owned(),
            storefront::Access::Password => "storefront (now behind its password)".to_owned(),
            storefront::Access::Open => "storefront".to_owned(),
        },
        Command::Storefront(storefront::Command::PutPage(put)) => format!("page {}", put.slug),
        Command::Storefront(storefront::Command::PutArticle(put)) => {
            format!("article {}/{}", put.key.0, put.key.1)
        }
        Command::Catalog(shop::catalog::Command::UpdateProduct(update)) => {
            format!("product {}", update.content.slug)
        }
        Command::Catalog(shop::catalog::Command::PutField(put)) => {
            format!("custom field {}", put.definition.key)
        }
        Command::Catalog(shop::catalog::Command::DeleteImage(delete)) => {
            shop::catalog::image_url(storage::BlobHash(*delete.hashes.first()?))
        }
        Command::Order(shop::order::Command::CorrectContact(correct)) => correct.order.to_string(),
        Command::Pricing(shop::pricing::Command::PutPromotion(put)) => {
            format!("discount {}", put.promotion.name)
        }
        Command::Order(shop::order::Command::DeleteNote(delete)) => delete.order.to_string(),
        Command::Order(shop::order::Command::EraseOrders(erase)) => erase.orders.first()?.to_string(),
        Command::Broker(shop::broker::Command::SetConnection(set)) => {
            let state = if set.connection.is_offered { "" } else { " (now not offered)" };
            format!("connection {}{state}", set.connection.name)
        }
        Command::Subscriber(_) => "subscribers".to_owned(),
        _ => "shop".to_owned(),
    };
    Some(subject)
}

/// What distinguishes the invoice numbers of a restored shop.
#[derive(Debug, Clone, Copy)]
pub enum SeriesMark {
    /// The number of restores, with this one.
    Count(usize),
    /// The time of the restore, because a file does not tell how often it was restored.
    Time(Timestamp),
}

/// Starts new series of invoices and credit notes, because the old ones may have numbers that the shop no longer knows.
/// Returns the new prefix of invoices, if the shop issues any.
pub async fn new_series(replica: &Replica, later: &Later, mark: SeriesMark) -> Result<Option<String>> {
    let Invoicing { settings, revision, .. } = invoice::invoicing(&replica.store.view().in_scope(STORE))?;
    // A shop that has stopped issuing invoices still issues credit notes, of which a file may not know.
    let may_have_issued =
        later.report.has(Section::Invoices) || (matches!(mark, SeriesMark::Time(_)) && revision > 0);
    if settings.issue_on == IssueOn::Never && !may_have_issued {
        return Ok(None);
    }
    let settings = InvoiceSettings {
        invoice_prefix: next_prefix(&settings.invoice_prefix, mark),
        credit_note_prefix: next_prefix(&settings.credit_note_prefix, mark),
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

/// Returns a prefix without a mark such as `R1-`, and the count of restores in that mark.
pub fn split_count(prefix: &str) -> (&str, usize) {
    let marked = prefix.strip_suffix('-').and_then(|rest| rest.rsplit_once('R'));
    let earlier = marked.and_then(|(stem, count)| Some((stem, usize::from(count.parse::<u8>().ok()?))));
    earlier.unwrap_or((prefix, 0))
}

/// Appends a mark such as `R1-` to a prefix, in place of the count of an earlier restore.
fn next_prefix(prefix: &str, mark: SeriesMark) -> String {
    let (stem, count) = split_count(prefix);
    let mark = match mark {
        SeriesMark::Count(restores) => format!("R{}-", restores.max(count + 1)),
        SeriesMark::Time(at) => format!("R{:X}-", at.millis() / 1_000),
    };
    let stem: String = stem.chars().take(MAX_PREFIX_CHARS - mark.len()).collect();
    // Half a placeholder would be printed as it is.
    let whole = stem.rfind('{').filter(|at| !stem[*at..].contains('}')).map_or(&stem[..], |at| &stem[..at]);
    format!("{whole}{mark}")
}

#[cfg(test)]
mod tests {
    use shop::VERSIONS;
    use shop::catalog::fixtures::{create, with_variants};
    use shop::catalog::{self, Content, Status, UpdateProduct};
    use shop::testing::Harness;

    use super::SeriesMark::{Count, Time};
    use super::{Timestamp, next_prefix, shortened};

    #[test]
    fn a_large_product_is_hidden_without_sending_its_variants() {
        let mut harness = Harness::new();
        harness.active_version = VERSIONS.most;
        let mut content = with_variants(200);
        for variant in &mut content.variants {
            variant.options[0] += &"x".repeat(1_000);
        }
        let (id, product) = create(&mut harness, content);
        let content = Content { status: Status::Draft, ..product.content() };
        let hide = UpdateProduct { id, if_revision: product.revision, content: content.clone() };
        let command = shortened(hide.into(), &harness.view(), VERSIONS.most).unwrap();
        assert!(storage::encode(&command).unwrap().len() < 5_000);
        harness.ok(command);
        assert!(catalog::product(&harness.view(), id).unwrap().unwrap().has(&content));
    }

    #[test]
    fn every_restore_gives_another_prefix_that_fits() {
        assert_eq!(next_prefix("INV-{year}-", Count(1)), "INV-{year}-R1-");
        assert_eq!(next_prefix("INV-{year}-R1-", Count(1)), "INV-{year}-R2-");
        assert_eq!(next_prefix("INV-{year}-R1-", Count(5)), "INV-{year}-R5-");
        assert_eq!(next_prefix("R2027-", Count(1)), "R2027-R1-");
        assert_eq!(next_prefix("RECHNUNG-TEELADEN-{year}", Count(1)), "RECHNUNG-TEELADEN-R1-");
        let time = Time(Timestamp::from_millis(0x6B40_F1A2 * 1_000));
        assert_eq!(next_prefix("INV-{year}-R1-", time), "INV-{year}-R6B40F1A2-");
        assert_eq!(next_prefix("INV-{year}-R6B40F1A2-", Count(1)), "INV-{year}-R6B40F1A2-R1-");
    }
}
