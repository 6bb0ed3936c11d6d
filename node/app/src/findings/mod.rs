//! Finds what needs an operator's attention. It combines the nodes' reports with the state, and stores nothing.

mod alerts;
mod balances;
mod config;
mod connections;
mod expiring_keys;
mod guard;
mod held_orders;
mod import_keys;
mod labels;
mod meta;
mod one_stop_shop;
mod pricing;
mod private_files;
pub mod references;
mod rules;
mod store_api;
mod stripe;
mod tax;
mod test_key;
mod undecided;
mod unmatched;
mod unnamed_method;
mod upgrade;
mod webhooks;
mod weights;

use shop::email::{self, NotificationsDue};
use shop::job::{JobKind, JobStatus, Jobs};
use shop::outbox::Record;
use shop::settings::SetupStep;
use shop::sms::{self, MessagesDue};
use shop::{Timestamp, cluster};
use shopnode_api_types::cluster::FindingView;
use shopnode_gateway::{App, Problem};
use shopnode_workers::backlog::for_findings;
use storage::{Fault, Read, Span, Table, View};

pub(crate) use self::rules::backups::are_on_the_only_disk;
use self::rules::backups::{BACKUP_AGE_MS, Backups, FailedBackup, of_review, on_the_only_disk};
use self::rules::{MAX_FAILED, Messages, NEWEST, Work};
use crate::backlog::count_backlog;

/// The maximum number of messages in a queue that are searched for those that were tried in vain.
const MAX_QUEUED: usize = 200;

/// Returns what needs an operator's attention.
pub async fn find(app: &App) -> Result<Vec<FindingView>, Problem> {
    let (cluster, clocks, of_config) =
        tokio::join!(app.cluster.view(), app.cluster.clocks(), config::find(app));
    let backlog = count_backlog(app, for_findings).await?;
    let https_lifetime_ms = app.metrics.tls.certificate_lifetime_ms();
    let mut work =
        app.read_local(move |view| Ok(Work { backlog, https_lifetime_ms, ..work(view)? })).await?.value;
    work.lacks_mail_server = !app.sends_email();
    if work.settings.skipped_setup_steps.contains(&SetupStep::Email) && work.lacks_mail_server {
        // The merchant has chosen to send none, so the queued ones only wait for their end.
        work.mails = Messages::default();
    }
    let now = app.clock.now();
    let mut findings = rules::apply(&cluster, &clocks, &work, now);
    findings.extend(on_the_only_disk(&cluster, &work.backups, app.backups.shares_disk_with_data(), now));
    findings.extend(of_review(&app.backups.last_review()));
    findings.extend(upgrade::find(app, &cluster).await?);
    findings.extend(of_config?);
    findings.extend(alerts::find(app));
    let has_own_storefront = app.storefront.is_some();
    findings.extend(app.read_local(move |view| Ok(undecided::tax(view, has_own_storefront)?)).await?.value);
    findings.extend(app.read_local(|view| Ok(undecided::shipping(view)?)).await?.value);
    findings.extend(app.read_local(move |view| Ok(tax::find(view, now)?)).await?.value);
    findings.extend(tax::gaps(app, now).await?);
    findings.extend(weights::find(app).await?);
    findings.extend(one_stop_shop::find(app, now).await?);
    findings.extend(app.read_local(move |view| Ok(webhooks::find(view, now)?)).await?.value);
    findings.extend(app.read_local(move |view| Ok(import_keys::find(view, now)?)).await?.value);
    findings.extend(app.read_local(move |view| Ok(expiring_keys::find(view, now)?)).await?.value);
    findings.extend(app.read_now(|view| Ok(meta::find(view)?))?.value);
    findings.extend(app.read_local(move |view| Ok(labels::find(view, now)?)).await?.value);
    findings.extend(app.read_now(|view| Ok(connections::find(view, now)?))?.value);
    findings.extend(app.read_now(|view| Ok(guard::find(view)?))?.value);
    let version = app.health.active_version();
    let of_guests = app.read_local(move |view| Ok(pricing::promotion_open_to_guests(view, now, version)?));
    findings.extend(of_guests.await?.value);
    findings.extend(app.read_local(move |view| Ok(unnamed_method::find(view, version)?)).await?.value);
    findings.extend(app.read_now(|view| Ok(store_api::find(app, view)?))?.value);
    findings.extend(private_files::find(app).await?);
    findings.extend(held_orders::find(app).await?);
    findings.extend(app.read_local(|view| Ok(balances::find(view)?)).await?.value);
    if app.providers().stripe {
        findings.extend(app.read_local(move |view| Ok(stripe::find(view, now)?)).await?.value);
    }
    let mut processors = shop::restore::PROCESSORS.to_vec();
    processors.retain(|processor| app.payment_provider(processor.as_str()).is_some());
    findings.extend(app.read_local(move |view| Ok(unmatched::find(view, &processors, now)?)).await?.value);
    if app.providers().has_test_key {
        let is_configured = app.connections.configured_stripe.is_some();
        findings.extend(app.read_local(move |view| Ok(test_key::find(view, is_configured)?)).await?.value);
    }
    findings.extend(app.read_local(move |view| Ok(pricing::find(view, now)?)).await?.value);
    Ok(findings)
}

/// Reads all but the backlog.
fn work(view: &View<'_>) -> Result<Work, Fault> {
    let mails = email::queries::list(view, Some(email::Status::Failed), None, MAX_FAILED + 1)?;
    let mail_failed = mails.items.iter().filter_map(|(_, mail)| match &mail.state {
        email::State::Failed { at, .. } => Some(*at),
        _ => None,
    });
    let texts = sms::queries::list(view, Some(sms::Status::Failed), None, MAX_FAILED + 1)?;
    let text_failed = texts.items.iter().filter_map(|(_, text)| text.state.ended_at());
    let newest_mails = email::queries::list(view, None, None, NEWEST)?.items;
    let newest_texts = sms::queries::list(view, None, None, NEWEST)?.items;
    let sent_mails = email::queries::list(view, Some(email::Status::Sent), None, 1)?.items;
    let sent_texts = sms::queries::list(view, Some(sms::Status::Sent), None, 1)?.items;
    let queued_mails = queued::<email::Notification>(view)?;
    let queued_texts = queued::<sms::Message>(view)?;
    Ok(Work {
        mails: Messages {
            due: oldest::<NotificationsDue>(view)?,
            failed: mail_failed.collect(),
            newest_failed: newest_mails.iter().filter(|mail| mails.items.contains(mail)).count(),
            retried: queued_mails.iter().filter(|mail| mail.tries > 0).map(|mail| mail.created_at).collect(),
            newest_sent: sent_mails.first().map(|(_, mail)| mail.created_at),
        },
        texts: Messages {
            due: oldest::<MessagesDue>(view)?,
            failed: text_failed.collect(),
            newest_failed: newest_texts.iter().filter(|text| texts.items.contains(text)).count(),
            retried: queued_texts.iter().filter(|text| text.tries > 0).map(|text| text.created_at).collect(),
            newest_sent: sent_texts.first().map(|(_, text)| text.created_at),
        },
        backups: backups(view)?,
        settings: shop::settings::settings(view)?,
        ..Work::default()
    })
}

/// Returns the time of the first entry in a queue.
fn oldest<T: Table<Key = (Timestamp, u64)>>(view: &View<'_>) -> Result<Option<Timestamp>, Fault> {
    Ok(view.scan::<T>(Span::all()).next().transpose()?.map(|((at, _), _)| at))
}

/// Returns the messages that are due last. Each try makes a message due later, so no backlog of new ones can hide those that
/// were refused.
fn queued<R: Record + 'static>(view: &View<'_>) -> Result<Vec<R>, Fault> {
    let mut messages = Vec::new();
    for entry in view.scan::<R::Due>(Span::all().reversed()).take(MAX_QUEUED) {
        let ((_, seq), _) = entry?;
        messages.extend(view.get::<R::Table>(&seq)?);
    }
    Ok(messages)
}

/// Returns whether a backup from `shopctl backup create` is young enough to cause no finding.
pub(crate) fn has_recent_backup(view: &View<'_>, now: Timestamp) -> Result<bool, Fault> {
    Ok(backups(view)?.last.is_some_and(|last| now.since(last) <= BACKUP_AGE_MS))
}

fn backups(view: &View<'_>) -> Result<Backups, Fault> {
    let founded = cluster::nodes(view)?.iter().map(|(_, node)| node.joined_at).min();
    let mut backups = Backups { founded, last: None, failed: None };
    // Finished jobs are removed after a month.
    for entry in view.scan::<Jobs>(Span::all().reversed()) {
        let (_, job) = entry?;
        match job.status {
            _ if job.kind != JobKind::Backup => {}
            JobStatus::Running => {}
            JobStatus::Completed => {
                backups.last = job.finished_at;
                break;
            }
            JobStatus::Failed => {
                let why = job.detail.unwrap_or_default().into();
                backups.failed.get_or_insert(FailedBackup { node: job.node, at: job.finished_at, why });
            }
        }
    }
    Ok(backups)
}

#[cfg(test)]
mod tests {
    use shop::ids::OrderId;
    use shop::order::testing::Desk;
    use shop::sms::{Kind, Message, Messages, MessagesDue, State};
    use shop::tables::Present;

    use super::{MAX_QUEUED, work};

    #[test]
    fn a_refused_message_is_seen_behind_a_backlog_of_new_ones() {
        let mut desk = Desk::new();
        let now = desk.harness.now();
        for seq in 0..=MAX_QUEUED as u64 {
            let tries = u32::from(seq == 0);
            let next_at = if tries == 0 { now } else { now.plus_millis(60_000) };
            let state = State::Pending { since: now, next_at };
            let text =
                Message { kind: Kind::Shipped(0), order: OrderId([1; 16]), created_at: now, tries, state };
            desk.write::<Messages>(&seq, &text);
            desk.write::<MessagesDue>(&(next_at, seq), &Present);
        }
        assert_eq!(work(&desk.harness.view()).unwrap().texts.retried, [now]);
    }
}
