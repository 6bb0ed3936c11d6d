//! Finds out what happened after the restored point, by replaying the rest of each timeline on a copy of the state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use shop::command::AfterRestore;
use shop::email::{self, Kind};
use shop::event::{Batch, Counters};
use shop::ids::{AccountMailId, GiftCardId, OrderId, SignInCodeId, StaffId, SubscriberId};
use shop::order::downloads::Access;
use shop::order::{self, Orders};
use shop::payment::gift_card::GiftCard;
use shop::pricing::promotion::uses::Counter;
use shop::subscriber::{self, EmailKey, Subscriber};
use shop::user::{AccountMails, SignInCodes, SignInCodesByAddress};
use shop::{Command, Envelope, Timestamp, audit, import, invoice, staff};
use shopnode_backup::Passphrase;
use shopnode_backup::archive::{Plan, Point, Restored, Until, Witness};
use shopnode_backup::error::BackupError;
use shopnode_base::terms::STORE;
use storage::{Fault, Read, Store, Txn, View};

use super::access::Lineage;
use super::narrow::still_holds;
use super::report::{self, Report, Section};
use super::resume::split_count;
use super::stock::{Owed, Units};
use super::withdrawn::Withdrawn;

/// What the restore discards, and what it must do again.
#[derive(Debug, Default)]
pub struct Later {
    /// The restored moment.
    pub moment: Timestamp,
    /// The highest counters of any state that was seen, and the highest index of one.
    pub counters: Counters,
    pub index: u64,
    /// The highest count of restores in the prefix of any state's invoices.
    pub restores: usize,
    /// The commands that may take a right away or erase data, in their order and with their times.
    pub repeat: Vec<(Command, Timestamp)>,
    /// Where the commands of the timeline that is being read begin in `repeat`.
    pub timeline_start: usize,
    /// The emails that were sent.
    pub sent: BTreeMap<OrderId, Vec<Kind>>,
    /// The staff whose credentials were replaced, with the new ones.
    pub credentials: Vec<(StaffId, staff::Credentials)>,
    /// The staff whose invitations were used or replaced.
    pub invitations: Vec<StaffId>,
    /// The customers' codes that were used, or expired.
    pub sign_in_codes: Vec<SignInCodeId>,
    /// The last version of each order whose contact details were corrected.
    pub corrected: BTreeMap<OrderId, order::Order>,
    /// The waiting emails about accounts that were sent, or expired.
    pub account_mails: Vec<AccountMailId>,
    /// The notices that have ended, or were deleted.
    pub notices: Vec<(shop::ids::NoticeId, Option<subscriber::Notice>)>,
    /// Those who have confirmed a subscription, as the newest state has them.
    pub subscribers: Vec<(SubscriberId, Subscriber)>,
    /// The [addresses](EmailKey::address) that imports have subscribed.
    pub imported_addresses: BTreeSet<[u8; 32]>,
    pub report: Report,
    /// The orders with events since the last comparison.
    pub orders: BTreeSet<OrderId>,
    /// What staff have to enter again for each order.
    pub lost_changes: BTreeMap<OrderId, BTreeSet<&'static str>>,
    /// The lines of each order whose files the buyer has lost, and why.
    pub ended_downloads: BTreeMap<OrderId, BTreeMap<u16, Access>>,
    /// The later versions of the gift cards that have changed.
    pub gift_cards: Vec<(GiftCardId, GiftCard)>,
    /// How often each promotion or code was used, where that is more often than in the restored state.
    pub promotion_uses: Vec<(Counter, u64)>,
    /// The ids of the offline methods whose money went elsewhere later.
    pub moved_methods: BTreeSet<String>,
    /// The units that each order has shipped, beyond those that it claims in the restored state.
    pub shipped: BTreeMap<OrderId, Units>,
    /// The units that each order still had to ship.
    pub owed: BTreeMap<OrderId, Owed>,
    /// The public records that were hidden or deleted.
    pub withdrawn: Withdrawn,
}

struct Watcher(Arc<Mutex<Later>>);

impl Witness for Watcher {
    fn applied(&mut self, envelope: &Envelope, at: Timestamp, events: &[Batch]) {
        let mut later = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        later.keep(&envelope.command, at);
        later.note_command(envelope);
        events.iter().flat_map(|batch| &batch.events).for_each(|event| later.note_event(event, at));
    }
}

/// The restored state, and what is needed to compare it with later ones.
pub struct Search<'a> {
    pub restored: &'a Restored,
    pub store: &'a Store,
    pub passphrase: &'a Passphrase,
    pub scratch: Arc<Store>,
}

impl Search<'_> {
    /// Reads all timelines of the shop that go on after the restored point.
    pub fn run(self, plan: &Plan) -> Result<Later, BackupError> {
        let point = self.restored.point;
        let counters = shop::apply::read_counters(&self.store.view().in_scope(STORE))?;
        let mut later = Later { moment: point.at, counters, index: point.index, ..Later::default() };
        if point.index < plan.end.index {
            let export = self.store.export()?;
            let mut frames = export.reader(&[])?;
            let mut incoming = self.scratch.receive()?;
            while let Some(frame) = frames.next_frame()? {
                incoming.push(&frame)?;
            }
            raft::restore_as_new_group(
                &self.scratch,
                incoming.finish()?,
                point.index,
                1,
                raft::NodeInfo::default(),
            )?;
            self.replay(plan, Lineage::Same, &mut later)?;
        }
        for other in plan.others.iter().filter(|other| other.end.at > point.at) {
            later.timeline_start = later.repeat.len();
            let is_later = other.start().is_some_and(|start| start.at > point.at);
            let lineage = if is_later { Lineage::Later } else { Lineage::Parallel };
            match self.load(other, Until::Time(point.at))? {
                Ok(_) => {
                    if is_later && !plan.has_archive()? {
                        self.bridge(plan, &mut later)?;
                    }
                    self.replay(other, lineage, &mut later)?;
                }
                Err(obstacle) => self.skip_gap(other, lineage, 0, &obstacle, &mut later)?,
            }
        }
        Ok(later)
    }

    /// Stands in for the missing log of the restored timeline. The copy has the first state of a later one.
    fn bridge(&self, plan: &Plan, later: &mut Later) -> Result<(), Fault> {
        let gap = "its log is not in the archive, so only later states were compared; staff members, webhook \
                   endpoints and other records that were deleted meanwhile may be back";
        later.report.note(Section::Gaps, &plan.timeline.name, gap);
        let then = self.store.view().in_scope(STORE);
        let end = self.scratch.view().in_scope(STORE);
        later.compare_across_gap(&then, &end, Lineage::Later)
    }

    /// Restores a point into the copy. The inner error says why the timeline does not have it.
    fn load(&self, plan: &Plan, until: Until) -> Result<Result<Point, String>, BackupError> {
        let mut progress = report::progress("finding what is discarded", plan.end.index);
        match plan.nearest(until).restore_state(self.passphrase, self.scratch.clone(), None, &mut progress) {
            Err(BackupError::Incomplete { last, .. }) => Ok(Ok(last)),
            Err(error) if error.is_damage() || matches!(error, BackupError::NoSuchPoint(_)) => {
                Ok(Err(error.to_string()))
            }
            restored => Ok(Ok(restored?.point)),
        }
    }

    fn replay(&self, plan: &Plan, lineage: Lineage, later: &mut Later) -> Result<(), BackupError> {
        let shared = Arc::new(Mutex::new(std::mem::take(later)));
        let mut progress = report::progress("finding what is discarded", plan.end.index);
        let rest = plan.replay_rest(
            &self.restored.keyring,
            self.scratch.clone(),
            Watcher(shared.clone()),
            &mut progress,
        )?;
        *later = std::mem::take(&mut *shared.lock().unwrap_or_else(PoisonError::into_inner));
        self.compare(rest.replayed, lineage, later)?;
        rest.obstacle
            .map_or(Ok(()), |obstacle| self.skip_gap(plan, lineage, rest.replayed.index, &obstacle, later))
    }

    /// Takes what a timeline still shows after the index at which its replay has ended: its commands, and its last state.
    fn skip_gap(
        &self,
        plan: &Plan,
        lineage: Lineage,
        index: u64,
        obstacle: &str,
        later: &mut Later,
    ) -> Result<(), BackupError> {
        later.report.note(Section::Gaps, &plan.timeline.name, obstacle);
        let known = later.repeat.len();
        plan.read_commands(&self.restored.keyring, index, |envelope, at| {
            if at >= self.restored.point.at {
                later.keep(&envelope.command, at);
            }
        })?;
        let Some(point) = self.load(plan, Until::End)?.ok().filter(|point| point.index > index) else {
            return Ok(());
        };
        // Commands beyond a further gap are newer than this state, so their secrets must come last.
        let older = later.repeat[known..].partition_point(|(_, at)| *at <= point.at);
        let newer = later.repeat.split_off(known + older);
        self.compare(point, lineage, later)?;
        if point.at >= self.restored.point.at {
            let then = self.store.view().in_scope(STORE);
            let end = self.scratch.view().in_scope(STORE);
            later.compare_across_gap(&then, &end, lineage)?;
        }
        later.repeat.extend(newer);
        Ok(())
    }

    fn compare(&self, point: Point, lineage: Lineage, later: &mut Later) -> Result<(), Fault> {
        let then = self.store.view().in_scope(STORE);
        let end = self.scratch.view().in_scope(STORE);
        let counters = shop::apply::read_counters(&end)?;
        later.counters.next_seq = later.counters.next_seq.max(counters.next_seq);
        later.counters.next_order_number = later.counters.next_order_number.max(counters.next_order_number);
        later.index = later.index.max(point.index);
        let (_, restores) = split_count(&invoice::invoicing(&end)?.settings.invoice_prefix);
        later.restores = later.restores.max(restores);
        // A gap may have kept the replay of another timeline before the restored point.
        if point.at >= self.restored.point.at {
            later.compare(&then, &end, lineage)?;
        }
        Ok(())
    }
}

impl Later {
    pub fn compare(&mut self, then: &View<'_>, end: &View<'_>, lineage: Lineage) -> Result<(), Fault> {
        self.list_changed(then, end)?;
        self.compare_orders(then, end, lineage)?;
        self.list_settings(then, end)?;
        self.list_groups(then, end)?;
        self.compare_published(then, end, lineage)?;
        self.compare_guard(then, end)?;
        self.compare_kafka_groups(then, end)?;
        self.drop_reversed(then, end)?;
        self.compare_access(then, end, lineage)?;
        self.compare_spent(then, end)?;
        self.compare_stock(then, end)?;
        self.compare_bank_accounts(then, end)
    }

    pub fn keep(&mut self, command: &Command, at: Timestamp) {
        if let Command::Order(order::Command::EraseOrders(erase)) = command {
            // One at a time, because the restored state may lack some of them.
            let single = erase.orders.iter().map(|id| order::EraseOrders { orders: vec![*id] });
            self.repeat.extend(single.map(|erase| (Command::from(erase), at)));
        } else if let Command::Audit(audit::Command::UndoChange(undo)) = command {
            // Undoing a grant takes it away.
            undo.commands.iter().for_each(|inner| self.keep(inner, at));
        } else if let Command::Import(import::Command::ImportPeople(people)) = command {
            people.commands.iter().for_each(|inner| self.keep(inner, at));
        } else if let Command::Subscriber(subscriber::Command::ImportSubscriber(import)) = command {
            self.imported_addresses.insert(EmailKey::of(import.email.reveal()).address);
        } else if command.properties().restore == AfterRestore::Repeat {
            self.repeat.push((command.clone(), at));
        }
    }

    /// Forgets what the current timeline took away and then gave back.
    fn drop_reversed(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        for (mut command, at) in self.repeat.split_off(self.timeline_start) {
            if still_holds(&mut command, then, end)? {
                self.repeat.push((command, at));
            }
        }
        Ok(())
    }

    /// Writes what no command does into the restored state. `now` is the time of the restore.
    pub fn carry_over(&mut self, tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
        self.carry_over_contacts(tx)?;
        self.carry_over_holds(tx, now)?;
        self.carry_over_spent(tx, now)?;
        self.carry_over_stock(tx)?;
        self.carry_over_owed(tx)?;
        self.carry_over_bank_accounts(tx)?;
        for id in &self.sign_in_codes {
            let Some(code) = tx.get::<SignInCodes>(id)? else { continue };
            tx.delete::<SignInCodes>(id)?;
            tx.delete::<SignInCodesByAddress>(&(code.address, *id))?;
        }
        for id in &self.invitations {
            let Some(mut member) = tx.get::<staff::Members>(id)? else { continue };
            let Some(invitation) = member.invitation.take() else { continue };
            tx.delete::<staff::Invitations>(&invitation.secret_sha256)?;
            tx.put::<staff::Members>(id, &member)?;
        }
        for id in &self.account_mails {
            tx.delete::<AccountMails>(id)?;
        }
        for (id, last) in &self.subscribers {
            subscriber::store_after_restore(tx, *id, last)?;
            self.report.remove(Section::Accounts, id);
        }
        for (id, notice) in &self.notices {
            subscriber::store_notice(tx, *id, notice.as_ref())?;
        }
        // A replaced password and a used code must not work again.
        for (id, credentials) in &self.credentials {
            let Some(member) = tx.get::<staff::Members>(id)? else { continue };
            tx.put::<staff::Members>(
                id,
                &staff::Member { credentials: Some(credentials.clone()), ..member },
            )?;
        }
        for (order, kinds) in &self.sent {
            // A document that is issued again has a new number, so its email is no repeat.
            let kept = tx.get::<invoice::Ledgers>(order)?.map_or(0, |ledger| ledger.documents.len());
            let Some(restored) = tx.get::<Orders>(order)? else { continue };
            let is_discarded = |kind: &Kind| match kind {
                // The next edit or return gets this number, and may be quite another one.
                Kind::Edited(ordinal) => usize::from(*ordinal) > restored.edits.len(),
                Kind::Return(ordinal, _) | Kind::NewReturn(ordinal, _) => {
                    usize::from(*ordinal) > restored.returns.len()
                }
                Kind::Invoice(at) | Kind::CreditNote(at) => usize::from(*at) >= kept,
                _ => false,
            };
            let kinds: Vec<Kind> = kinds.iter().copied().filter(|kind| !is_discarded(kind)).collect();
            if !kinds.is_empty() {
                tx.put::<email::SentBeforeRestore>(order, &email::SentEmails { kinds, restored_at: now })?;
            }
        }
        Ok(())
    }
}
