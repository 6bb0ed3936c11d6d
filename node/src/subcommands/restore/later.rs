//! Finds out what happened after the restored point, by replaying the rest of the archive on a copy of the state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use shop::email::{self, Kind};
use shop::event::{Batch, Counters};
use shop::ids::OrderId;
use shop::invoice::{self, Issued};
use shop::order::{Order, Orders};
use shop::payment::gift_card::GiftCards;
use shop::payment::{DisableGiftCard, RenewGiftCard};
use shop::user::{AccountMails, ApiKeys};
use shop::{Command, Envelope, Event, Money, oauth, order, passkey, payment, staff, user};
use shopnode_backup::archive::{Discarded, Plan, Step, Witness};
use shopnode_backup::error::BackupError;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use storage::{Fault, Read, Span, Store, Table, Txn, View};

/// What the restore discards, and what it must do again.
#[derive(Debug, Default)]
pub struct Later {
    /// The counters at the last point that could be replayed.
    pub counters: Counters,
    /// Revocations and erasures, in their order.
    pub repeat: Vec<Command>,
    pub invoices: Vec<Issued>,
    /// The emails that were sent.
    pub sent: BTreeMap<OrderId, Vec<Kind>>,
    /// The staff whose credentials were replaced, with the new ones.
    pub credentials: Vec<(shop::ids::StaffId, staff::Credentials)>,
    /// The waiting emails about accounts that were sent, or expired.
    pub account_mails: Vec<shop::ids::AccountMailId>,
    /// The sections of the report, each with its lines.
    pub lines: BTreeMap<Section, Vec<String>>,
    orders: BTreeSet<OrderId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Section {
    NotRepeated,
    PaidOrders,
    ChangedOrders,
    Invoices,
    GiftCards,
    Keys,
    Sessions,
    Repeated,
}

struct Watcher(Arc<Mutex<Later>>);

impl Witness for Watcher {
    fn applied(&mut self, envelope: &Envelope, events: &[Batch]) {
        let mut later = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        later.repeat.extend(to_repeat(&envelope.command));
        for event in events.iter().flat_map(|batch| &batch.events) {
            match event {
                Event::Invoice(invoice::Event::Issued(issued)) => later.invoices.push(issued.clone()),
                Event::Notification(email::Event::Sent { order, kind, .. }) => {
                    later.sent.entry(*order).or_default().push(*kind);
                }
                Event::Order(_) | Event::Payment(_) => {
                    later.orders.extend(event.describe().key().parse::<OrderId>())
                }
                _ => {}
            }
        }
    }
}

/// Returns the command if it takes access away or erases personal data. New signing keys replace those that were retired.
fn to_repeat(command: &Command) -> Option<Command> {
    use {oauth::Command as Grant, staff::Command as Staff, user::Command as User};
    match command {
        // The restore follows the pages of an erasure by itself.
        Command::User(User::EraseCustomer(erase)) if erase.orders_after.is_some() => None,
        Command::Staff(Staff::SetStanding(standing)) if !standing.is_disabled => None,
        Command::Staff(Staff::ResetMember(reset)) => {
            Some(staff::ResetMember { mail: None, ..reset.clone() }.into())
        }
        Command::User(
            User::EraseCustomer(_)
            | User::RevokeClient(_)
            | User::RevokeApiKey(_)
            | User::AddSigningKey(_)
            | User::RetireSigningKey(_)
            | User::RemoveSigningKey(_)
            | User::EndSessions(_)
            | User::UnlinkAccount(_),
        )
        | Command::Staff(
            Staff::SetStanding(_) | Staff::RemoveMember(_) | Staff::EndSessions(_) | Staff::UnlinkAccount(_),
        )
        | Command::Grant(
            Grant::EndGrant(_) | Grant::ForgetApp(_) | Grant::AddIdTokenKey(_) | Grant::RetireIdTokenKey(_),
        )
        | Command::Passkey(passkey::Command::RemovePasskey(_))
        | Command::Order(order::Command::EraseOrders(_))
        | Command::Payment(payment::Command::DisableGiftCard(_)) => Some(command.clone()),
        _ => None,
    }
}

impl Later {
    /// Returns what is known when the restored point is the end of the archive.
    pub fn nothing(restored: &Store) -> Result<Later, Fault> {
        let counters = shop::apply::read_counters(&restored.view().in_scope(STORE))?;
        Ok(Later { counters, ..Later::default() })
    }

    /// Copies `restored` into the empty store `scratch`, replays the rest there, and compares the two.
    pub fn find(
        plan: &Plan,
        seal: &SealKey,
        restored: &Store,
        scratch: Store,
        progress: &mut dyn FnMut(Step) -> bool,
    ) -> Result<(Later, Discarded), BackupError> {
        let (index, export) = (raft::applied_index(&restored.view())?, restored.export()?);
        let (mut frames, mut incoming) = (export.reader(&[])?, scratch.receive()?);
        while let Some(frame) = frames.next_frame()? {
            incoming.push(&frame)?;
        }
        raft::restore_as_new_group(&scratch, incoming.finish()?, index, 1, raft::NodeInfo::default())?;
        let (scratch, shared, mut unapplied) =
            (Arc::new(scratch), Arc::<Mutex<Later>>::default(), Vec::new());
        let after_gap = |envelope: Envelope| unapplied.extend(to_repeat(&envelope.command));
        let discarded =
            plan.replay_rest(seal, scratch.clone(), Watcher(shared.clone()), after_gap, progress)?;
        let mut later = std::mem::take(&mut *shared.lock().unwrap_or_else(PoisonError::into_inner));
        later.compare(&restored.view().in_scope(STORE), &scratch.view().in_scope(STORE))?;
        later.repeat.extend(unapplied);
        Ok((later, discarded))
    }

    pub fn note(&mut self, section: Section, line: String) {
        self.lines.entry(section).or_default().push(line);
    }

    fn compare(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        self.counters = shop::apply::read_counters(end)?;
        for issued in self.invoices.clone() {
            let Issued { number, kind, total, order_id, .. } = issued;
            self.note(Section::Invoices, format!("{number}: {} of {total} for {order_id}", kind.as_str()));
        }
        self.compare_orders(then, end)?;
        self.compare_gift_cards(then, end)?;
        self.compare_access(then, end)?;
        self.account_mails = gone::<AccountMails>(then, end)?.into_iter().map(|(id, _)| id).collect();
        Ok(())
    }

    fn compare_orders(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let facts = |order: &Order| {
            let money = |amount| Money { amount, currency: order.currency };
            let shipped: u32 = order.lines.iter().map(order::Line::shipped).sum();
            format!(
                "paid {}, refunded {}, shipped {shipped}",
                money(order.captured()),
                money(order.refunding())
            )
        };
        for id in std::mem::take(&mut self.orders) {
            let Some(last) = end.get::<Orders>(&id)? else { continue };
            let line = format!("#{} ({id}): {}", last.number, facts(&last));
            match then.get::<Orders>(&id)? {
                None if last.captured() > 0 => self.note(Section::PaidOrders, line),
                Some(first) if facts(&first) != facts(&last) => {
                    self.note(Section::ChangedOrders, format!("{line}; restored as {}", facts(&first)));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn compare_gift_cards(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        // The end decides: a card that was disabled and then renewed works, with its new code.
        self.repeat.retain(|command| !matches!(command, Command::Payment(_)));
        for record in end.scan::<GiftCards>(Span::all()) {
            let (id, last) = record?;
            let Some(first) = then.get::<GiftCards>(&id)? else {
                self.note(
                    Section::GiftCards,
                    format!("{id}: issued later, and gone; it had {}", last.balance),
                );
                continue;
            };
            if first.balance != last.balance {
                self.note(
                    Section::GiftCards,
                    format!("{id}: has {} again; it had {}", first.balance, last.balance),
                );
            }
            if first.code != last.code {
                self.repeat.push(RenewGiftCard { id, code: last.code.clone(), expires_at: None }.into());
            }
            if last.is_disabled && (!first.is_disabled || first.code != last.code) {
                self.repeat.push(DisableGiftCard { id }.into());
            }
        }
        Ok(())
    }

    /// Sessions and grants also end as a side effect, such as that of a new password.
    fn compare_access(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        for (id, key) in gone::<ApiKeys>(end, then)? {
            self.note(Section::Keys, format!("{id} {:?}: created later, and gone", key.name));
        }
        for ((customer, id), _) in gone::<user::SessionsByCustomer>(then, end)? {
            self.note(Section::Sessions, format!("{id} of {customer}"));
            self.repeat.push(user::EndSessions { customer, which: user::WhichSessions::One(id) }.into());
        }
        for ((member, id), _) in gone::<staff::SessionsByMember>(then, end)? {
            self.note(Section::Sessions, format!("{id} of {member}"));
            self.repeat.push(staff::EndSessions { member, which: staff::WhichSessions::One(id) }.into());
        }
        for ((_, id), _) in gone::<oauth::GrantsByPerson>(then, end)? {
            let Some(grant) = then.get::<oauth::Grants>(&id)? else { continue };
            self.note(Section::Sessions, format!("{id} of the app {}", grant.client));
            self.repeat.push(oauth::EndGrant { id, client: grant.client }.into());
        }
        for record in then.scan::<staff::Members>(Span::all()) {
            let ((id, first), mut last) = (record?, None);
            if let Some(member) = end.get::<staff::Members>(&id)? {
                if member.role != first.role {
                    self.note(
                        Section::Keys,
                        format!("{id}: has the role {:?} again; it had {:?}", first.role, member.role),
                    );
                }
                last = member.credentials.filter(|_| first.credentials.is_some());
            }
            self.credentials.extend(last.map(|credentials| (id, credentials)));
        }
        Ok(())
    }

    /// Writes what no command does into the restored state. `now` is the time of the restore.
    pub fn carry_over(&self, tx: &mut Txn<'_>, now: shop::Timestamp) -> Result<(), Fault> {
        for id in &self.account_mails {
            tx.delete::<AccountMails>(id)?;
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
            let is_discarded = |kind: &Kind| match kind {
                Kind::Invoice(at) | Kind::CreditNote(at) => usize::from(*at) >= kept,
                _ => false,
            };
            let kinds: Vec<Kind> = kinds.iter().copied().filter(|kind| !is_discarded(kind)).collect();
            if !kinds.is_empty() && tx.contains::<Orders>(order)? {
                tx.put::<email::SentBeforeRestore>(order, &email::SentEmails { kinds, restored_at: now })?;
            }
        }
        Ok(())
    }
}

type Records<T> = Vec<(<T as Table>::Key, <T as Table>::Value)>;

/// Returns the records that `from` has and `to` lacks.
fn gone<T: Table>(from: &View<'_>, to: &View<'_>) -> Result<Records<T>, Fault> {
    let mut found = Vec::new();
    for record in from.scan::<T>(Span::all()) {
        let (key, value) = record?;
        if !to.contains::<T>(&key)? {
            found.push((key, value));
        }
    }
    Ok(found)
}
