//! Prepares a restored state for its new cluster, and records the restore. The functions here are no commands: they run once,
//! before the cluster has a log, and every other node receives their changes in its copy of the state.

mod record;

use storage::{Fault, Read, Span, Table, Txn};

use crate::actor::Actor;
use crate::apply::read_counters;
use crate::broker::{self, Events};
use crate::event::{Batch, Counters, Event};
use crate::ids::RequestId;
use crate::time::Timestamp;
use crate::{certificate, cluster, meta, oauth, passkey, providers, staff, user, webhook};

pub use record::{LastRestore, PROCESSORS, Reconciliation, Reconciliations, Restore};

crate::commands! {
    "restore":
    "record" => record::RecordRestore { adds_data: false, audited: false, restore: Discard, since: 10 },
    "report_reconciled" => record::ReportReconciled { adds_data: false, audited: false, restore: Discard, since: 10 },
}

/// Returns whether a table belongs to the shop, and not to the machines of the old cluster.
pub fn is_kept(prefix: u8) -> bool {
    let machines = [cluster::Nodes::PREFIX, cluster::JoinTokens::PREFIX, cluster::Authorities::PREFIX];
    storage::key::is_replicated(prefix) && !machines.contains(&prefix)
}

/// Deletes the replicated records that are not [kept](is_kept). A replay needs them until its end.
///
/// # Errors
/// A fault of the store, as in the other functions.
pub fn forget_machines(tx: &mut Txn<'_>) -> Result<(), Fault> {
    clear::<cluster::Nodes>(tx)?;
    clear::<cluster::JoinTokens>(tx)?;
    clear::<cluster::Authorities>(tx)
}

/// Deletes everything that the seal key protects, for a copy that gets a new one, and revokes the real shop's other
/// credentials. Staff need a new invitation.
///
/// # Errors
/// As [`forget_machines`].
pub fn forget_secrets(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    change_all::<user::ApiKeys>(tx, |key| key.revoked_at = key.revoked_at.or(Some(now)))?;
    change_all::<user::Clients>(tx, |client| client.revoked_at = client.revoked_at.or(Some(now)))?;
    clear::<passkey::Passkeys>(tx)?;
    clear::<passkey::PasskeysByCredential>(tx)?;
    clear::<staff::Invitations>(tx)?;
    clear::<user::SigningKeys>(tx)?;
    clear::<user::AccountMails>(tx)?;
    change_all::<crate::cart::CartCheckouts>(tx, |checkout| checkout.sealed_codes.clear())?;
    clear::<oauth::IdTokenKeys>(tx)?;
    clear::<providers::StripeTable>(tx)?;
    clear::<providers::health::StripeHealthTable>(tx)?;
    clear::<providers::ConnectionTable>(tx)?;
    clear::<providers::MailServerTable>(tx)?;
    clear::<meta::MetaAccountTable>(tx)?;
    clear::<meta::Purchases>(tx)?;
    clear::<meta::PurchasesDue>(tx)?;
    clear::<meta::PurchasesByStatus>(tx)?;
    clear::<webhook::Endpoints>(tx)?;
    clear::<webhook::Progresses>(tx)?;
    clear::<webhook::Deliveries>(tx)?;
    clear::<certificate::Accounts>(tx)?;
    clear::<certificate::Certificates>(tx)?;
    clear::<certificate::RequestedCertificate>(tx)?;
    change_all::<staff::Members>(tx, |member| (member.credentials, member.invitation) = (None, None))
}

/// Makes order numbers and event numbers continue at `next`, if that is later. The first event there announces the
/// restore. `index` is the one after which the new log begins.
///
/// # Errors
/// As [`forget_machines`].
pub fn continue_at(
    tx: &mut Txn<'_>,
    next: Counters,
    restored_index: u64,
    index: u64,
    (request, at): (RequestId, Timestamp),
) -> Result<(), Fault> {
    let before = read_counters(&*tx)?;
    let seq = next.next_seq.max(before.next_seq);
    let restored = broker::Event::Restored { index: restored_index, last_seq: before.next_seq - 1 };
    let next_order_number = next.next_order_number.max(before.next_order_number);
    let batch = Batch {
        index,
        at,
        request,
        actor: Actor::System,
        trace: None,
        events: vec![Event::Broker(restored)],
        counters: Counters { next_seq: seq + 1, next_order_number },
        answer: None,
        tracestate: None,
    };
    tx.insert::<Events>(&seq, &batch)
}

fn clear<T: Table>(tx: &mut Txn<'_>) -> Result<(), Fault> {
    for (key, _) in tx.scan::<T>(Span::all()).collect::<Result<Vec<_>, _>>()? {
        tx.delete::<T>(&key)?;
    }
    Ok(())
}

fn change_all<T: Table>(tx: &mut Txn<'_>, change: impl Fn(&mut T::Value)) -> Result<(), Fault> {
    for (key, mut value) in tx.scan::<T>(Span::all()).collect::<Result<Vec<_>, _>>()? {
        change(&mut value);
        tx.put::<T>(&key, &value)?;
    }
    Ok(())
}
