//! Writes the entry of a command that has just been executed.

use std::net::IpAddr;

use storage::{Fault, Read, Span, Txn};

use super::kept;
use crate::actor::Actor;
use crate::audit::{
    self, Change, Changes, Entry, FurtherChanges, MAX_CHANGES, Subject, Trail, TrailBySubject,
};
use crate::command::{Command, Envelope};
use crate::tables::{self, Present};
use crate::time::Timestamp;
use crate::version::{KEPT_BULK_EDITS_SINCE, KEPT_DELETIONS_SINCE};
use crate::{import, payment};

/// How many of the latest entries are compared with a command: other requests come in between the steps of an import.
const COMPARED: usize = 10;
/// How many records of a bulk edit are searched for products to keep: 1,000 prices and as many counts of stock.
const MAX_BULK_RECORDS: u32 = 2_000;
/// What every command writes, also one that changes nothing else.
const WRITTEN_ALWAYS: [u8; 3] = [tables::EVENTS, tables::REPLIES, tables::REPLIES_BY_EPOCH];

/// Returns whether the trail tells of a command by this actor.
pub fn is_recorded(actor: Actor, command: &Command) -> bool {
    match actor {
        Actor::Client(_) | Actor::ApiKey(_) | Actor::Staff(_) => command.properties().audited,
        Actor::System | Actor::Guest | Actor::Worker | Actor::Provider | Actor::Customer(_) => false,
    }
}

/// Writes what the command has changed since the savepoint. A command that changed nothing leaves no entry, unless it tells of
/// an operation.
pub(crate) fn record(
    tx: &mut Txn<'_>,
    index: u64,
    now: Timestamp,
    active_version: u32,
    envelope: &Envelope,
) -> Result<(), Fault> {
    let mut found = Vec::new();
    let mut is_changed = false;
    for change in tx.changes().filter(|change| change.before != change.after) {
        is_changed |= !WRITTEN_ALWAYS.contains(&change.prefix);
        if let Some(rank) = tables::ALL.iter().position(|table| table.id.has(change.prefix, change.key))
            && let Some(audited) = &tables::ALL[rank].audit
        {
            found.push((rank, audited.change, change));
        }
    }
    let told = match &envelope.command {
        Command::Audit(audit::Command::TellOperation(told)) => Some(*told),
        _ => None,
    };
    if !is_changed && told.is_none() {
        return Ok(());
    }
    let name = told_as(&envelope.command);
    found.sort_by_key(|(rank, ..)| *rank);
    let mut earlier = of_request(tx, envelope)?;
    let same = earlier.iter().position(|(_, entry)| entry.command == name);
    let (first, mut entry) = match same {
        Some(place) => earlier.swap_remove(place),
        // The work of a job comes from the address that started the job.
        None => (index, begin(now, envelope, name, earlier.first().and_then(|(_, entry)| entry.address))),
    };
    let numbers = entry.kept()..MAX_CHANGES;
    let changes = numbers.zip(&found).map(|(number, (_, keep, change))| Ok((number, keep(change)?)));
    let changes: Vec<_> = changes.collect::<Result<_, Fault>>()?;
    let mut further = Vec::new();
    // An import keeps its own changes.
    let is_step = matches!(envelope.command, Command::Import(import::Command::Step(_)));
    // A program may rewrite the whole catalogue every night, and the trail is kept for years.
    let keeps_products = active_version >= KEPT_BULK_EDITS_SINCE && matches!(envelope.actor, Actor::Staff(_));
    if active_version >= KEPT_DELETIONS_SINCE && !is_step {
        for (number, (_, keep, change)) in (entry.records..u32::MAX).zip(&found).skip(changes.len()) {
            let is_kept_product =
                keeps_products && change.prefix == tables::PRODUCTS && number < MAX_BULK_RECORDS;
            if is_kept_product || leaves_no_time(change) {
                further.push((number, keep(change)?));
            }
        }
    }
    entry.until = now;
    entry.commands = entry.commands.saturating_add(counts_as(&envelope.command));
    entry.records = entry.records.saturating_add(u32::try_from(found.len()).unwrap_or(u32::MAX));

    let node = told.and_then(|told| told.node);
    let mut objects: Vec<String> = node.map(kept::node).into_iter().collect();
    for (number, change) in changes {
        objects.push(kept::object(change.table, &change.key)?);
        tx.insert::<Changes>(&(first, number), &change)?;
    }
    for (number, change) in further {
        tx.insert::<FurtherChanges>(&(first, number), &change)?;
        if let Some(key) = further_subject(first, &change)? {
            tx.put::<TrailBySubject>(&key, &Present)?;
        }
    }
    for object in objects {
        if !entry.objects.contains(&object) {
            list(tx, Subject::Object(object.clone()), first)?;
            entry.objects.push(object);
        }
    }
    if first == index {
        list(tx, Subject::Actor(entry.actor.to_string()), first)?;
    }
    tx.put::<Trail>(&first, &entry)
}

/// Returns the key in [`TrailBySubject`] of a change in [`FurtherChanges`]. Only products have one.
pub(super) fn further_subject(index: u64, change: &Change) -> Result<Option<(u8, String, u64)>, Fault> {
    if change.table != tables::PRODUCTS {
        return Ok(None);
    }
    let (kind, name) = Subject::Object(kept::object(change.table, &change.key)?).key();
    Ok(Some((kind, name, index)))
}

/// Returns whether an import could undo the change, and no record would show that it is newer than the file.
fn leaves_no_time(change: &storage::Change<'_>) -> bool {
    match change.prefix {
        tables::PRODUCTS | tables::CATEGORIES | tables::PAGES => change.after.is_none(),
        tables::REDIRECTS => true,
        _ => false,
    }
}

/// Returns the name that an entry has for a command: that of what happened.
pub(super) fn told_as(command: &Command) -> &'static str {
    match command {
        Command::Audit(audit::Command::TellOperation(told)) => told.operation.name(),
        Command::Payment(payment::Command::GiveBackWithinLimit(limited)) => limited.change.name(),
        Command::Import(import::Command::CreateImport(_)) => "broker.create_job",
        Command::Import(import::Command::Step(step)) => step.command.name(),
        Command::Import(import::Command::ImportPeople(people)) => {
            people.commands.first().unwrap_or(command).name()
        }
        command => command.name(),
    }
}

/// Returns how many commands an entry counts for this one.
fn counts_as(command: &Command) -> u32 {
    match command {
        Command::Import(import::Command::ImportPeople(people)) => people.commands.len() as u32,
        _ => 1,
    }
}

fn begin(now: Timestamp, envelope: &Envelope, name: &str, known: Option<IpAddr>) -> Entry {
    Entry {
        at: now,
        until: now,
        actor: envelope.actor,
        request: envelope.request,
        trace: envelope.trace.map(|trace| trace.trace_id),
        address: envelope.address.or(known),
        command: name.to_owned(),
        commands: 0,
        records: 0,
        objects: Vec::new(),
    }
}

/// Returns those of the latest entries that belong to the request of this command.
fn of_request(tx: &Txn<'_>, envelope: &Envelope) -> Result<Vec<(u64, Entry)>, Fault> {
    let mut entries = Vec::new();
    for row in tx.scan::<Trail>(Span::all().reversed()).take(COMPARED) {
        let (index, entry) = row?;
        if entry.request == envelope.request && entry.actor == envelope.actor {
            entries.push((index, entry));
        }
    }
    Ok(entries)
}

fn list(tx: &mut Txn<'_>, subject: Subject, index: u64) -> Result<(), Fault> {
    let (kind, name) = subject.key();
    tx.insert::<TrailBySubject>(&(kind, name, index), &Present)
}
