//! Events, in commit order. The events of one command are stored once, together, under the first of their
//! gapless sequence numbers. Kafka calls that a record batch under its base offset. Only a change of
//! products that is too large for one record has several batches.

use serde::{Deserialize, Serialize};
use storage::{Fault, Value, codec};

use crate::actor::Actor;
use crate::command::Trace;
use crate::ids::RequestId;
use crate::outcome::Outcome;
use crate::time::Timestamp;
use crate::{
    broker, catalog, cluster, email, inventory, invoice, oauth, order, passkey, payment, sms, staff,
    storefront, user,
};

/// Events of all slices. Ids, amounts and states, never personal data. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    User(user::Event),
    Catalog(catalog::Event),
    Inventory(inventory::Event),
    Order(order::Event),
    Payment(payment::Event),
    Broker(broker::Event),
    Notification(email::Event),
    Cluster(cluster::Event),
    Sms(sms::Event),
    Staff(staff::Event),
    Grant(oauth::Event),
    Passkey(passkey::Event),
    Storefront(storefront::Event),
    Invoice(invoice::Event),
    Return(crate::returns::Event),
    Withdrawal(crate::withdrawal::Event),
    Subscriber(crate::subscriber::Event),
}

/// Describes an event of any slice.
pub trait Describe {
    /// CloudEvents `type`: `shopnode.<noun>.<past verb>.v1`.
    fn kind(&self) -> String;
    /// The event's topic.
    fn topic(&self) -> &str;
    /// The aggregate's id: its partition key, and CloudEvents `subject`.
    fn key(&self) -> String;
}

impl Event {
    /// Returns whether this announces a restore. It belongs to every topic and partition, because any may have lost events.
    pub fn is_restore(&self) -> bool {
        matches!(self, Self::Broker(broker::Event::Restored { .. }))
    }

    pub fn describe(&self) -> &dyn Describe {
        match self {
            Self::User(event) => event,
            Self::Catalog(event) => event,
            Self::Inventory(event) => event,
            Self::Order(event) => event,
            Self::Payment(event) => event,
            Self::Broker(event) => event,
            Self::Notification(event) => event,
            Self::Cluster(event) => event,
            Self::Sms(event) => event,
            Self::Staff(event) => event,
            Self::Grant(event) => event,
            Self::Passkey(event) => event,
            Self::Storefront(event) => event,
            Self::Invoice(event) => event,
            Self::Return(event) => event,
            Self::Withdrawal(event) => event,
            Self::Subscriber(event) => event,
        }
    }
}

/// The counters of a store. Each batch records them as they are after it. A restarted node reads them from
/// the last batch of the feed, so they need no key of their own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    /// The sequence number that the next event gets; the first event has 1.
    pub next_seq: u64,
    /// The number that the next order gets, for people.
    pub next_order_number: u64,
}

impl Default for Counters {
    fn default() -> Self {
        Self { next_seq: 1, next_order_number: 1001 }
    }
}

/// The events of one command, stored under the sequence number of the first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch {
    /// The index of the log entry that caused them.
    pub index: u64,
    pub at: Timestamp,
    pub request: RequestId,
    pub actor: Actor,
    pub trace: Option<Trace>,
    pub events: Vec<Event>,
    /// The counters after this batch.
    pub counters: Counters,
    /// The stored response for a repeated request, as long as it is kept. It is here and not under the
    /// request's hash: hashes have no order, so little should be stored under them.
    #[serde(skip)]
    pub answer: Option<Answer>,
    /// As in the command. Version 3 stores it and the optional response behind the fields of version 1.
    #[serde(skip)]
    pub tracestate: Option<String>,
}

/// An encoded outcome. Readers of events do not need it.
#[derive(Debug, Clone, Eq)]
pub struct Answer {
    bytes: Vec<u8>,
    /// Whether the bytes are known to have no appendix, so that other bytes may follow them.
    is_plain: bool,
}

impl PartialEq for Answer {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl Answer {
    /// # Errors
    /// When the outcome is too large to be stored.
    pub fn of(outcome: &Outcome) -> Result<Self, Fault> {
        match codec::encode_with_tail(outcome, &[])? {
            Some(bytes) => Ok(Self { bytes, is_plain: true }),
            None => storage::encode(outcome).map(Self::stored),
        }
    }

    fn stored(bytes: Vec<u8>) -> Self {
        Self { bytes, is_plain: false }
    }

    /// Returns the bytes, if they can be copied into the encoding of a larger value.
    pub(crate) fn plain_bytes(&self) -> Option<&[u8]> {
        self.is_plain.then_some(&self.bytes)
    }

    /// # Errors
    /// When these are not the bytes of an outcome.
    pub fn outcome(&self) -> Result<Outcome, Fault> {
        storage::decode(&self.bytes)
    }
}

/// Version 1 has no response: the request had no key, or its response was deleted. Version 2 appends the
/// response to the other fields. Version 4 takes its place where an event has an added field.
impl Value for Batch {
    const VERSION: u8 = 4;

    fn encode(&self) -> Result<Vec<u8>, Fault> {
        match (self.answer.as_ref().map(|answer| &answer.bytes), &self.tracestate) {
            (None, None) => codec::encode_versioned(1, self),
            (Some(answer), None) => match codec::encode_with_tail(&(2_u8, self), answer)? {
                Some(bytes) => Ok(bytes),
                None => codec::encode_versioned(4, &(self, answer)),
            },
            (answer, Some(tracestate)) => codec::encode_versioned(3, &(self, tracestate, answer)),
        }
    }

    fn decode(bytes: &[u8]) -> Result<Self, Fault> {
        match codec::split_version(bytes)? {
            (1, body) => storage::decode(body),
            (2, body) => {
                let (batch, tail) = codec::decode_front::<Self>(body)?;
                Ok(Self { answer: Some(Answer::stored(tail.to_vec())), ..batch })
            }
            (3, body) => {
                let (batch, tracestate, answer): (Self, String, Option<Vec<u8>>) = storage::decode(body)?;
                Ok(Self { answer: answer.map(Answer::stored), tracestate: Some(tracestate), ..batch })
            }
            (4, body) => {
                let (batch, answer): (Self, Vec<u8>) = storage::decode(body)?;
                Ok(Self { answer: Some(Answer::stored(answer)), ..batch })
            }
            (found, _) => Err(codec::unknown_version::<Self>(found, Self::VERSION)),
        }
    }
}
