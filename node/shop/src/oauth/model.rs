//! Grants: what a person has allowed an app.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use storage::{Fault, Key, Read, ReadBytes, Span, Txn};

use crate::codes::Code;
use crate::ids::{ClientId, CustomerId, GrantId, StaffId};
use crate::rejection::{Halt, Rejection};
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;
use crate::user::Scopes;

/// How long a code is good: a minute.
pub const CODE_MILLIS: u64 = 60 * 1_000;
/// How long the refresh token before the newest gives the same successor: 10 minutes.
pub const REPEAT_MILLIS: u64 = 10 * 60 * 1_000;
/// How long a grant without refresh tokens lasts: as long as an access token, and a little for clocks that differ.
pub const ONCE_MILLIS: u64 = 16 * 60 * 1_000;
/// How long a grant lasts after its last refresh: 90 days.
pub const KEPT_MILLIS: u64 = 90 * 24 * 60 * 60 * 1_000;
/// How long a grant lasts at most: a year.
pub const MAX_MILLIS: u64 = 365 * 24 * 60 * 60 * 1_000;
/// The maximum number of open grants of one person. One more ends the oldest.
pub const MAX_GRANTS: usize = 50;

/// The maximum number of grants of one person that a command reads, and so the maximum that can exist, open
/// or not.
const MAX_LOOKED_AT: usize = 2 * MAX_GRANTS;
/// The maximum number of old grants of others that a command removes when it adds one.
const SWEPT_PER_COMMAND: usize = 4;
/// How long a grant that has ended stays, so that its code cannot open another.
const REMEMBERED_MILLIS: u64 = 15 * 60 * 1_000;

table!(
    /// Grants, under the id that the code had.
    Grants: GrantId => Grant,
    audit: None, secrets: None, files: None, personal: None;

    /// The grants by person, oldest first.
    GrantsByPerson: (Person, GrantId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// What a person has agreed to, by app, so that nobody is asked twice.
    Consents: (Person, ClientId) => Consent,
    audit: None, secrets: None, files: None, personal: OfCustomer;
);

/// A person who signs in. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Person {
    Customer(CustomerId),
    Staff(StaffId),
}

impl fmt::Display for Person {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Customer(id) => fmt::Display::fmt(id, f),
            Self::Staff(id) => fmt::Display::fmt(id, f),
        }
    }
}

impl Key for Person {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Self::Customer(id) => (0_u8, *id).encode(out),
            Self::Staff(id) => (1_u8, *id).encode(out),
        }
    }

    fn decode(input: &mut &[u8]) -> Result<Self, Fault> {
        match <(u8, [u8; 16])>::decode(input)? {
            (0, id) => Ok(Self::Customer(CustomerId(id))),
            (1, id) => Ok(Self::Staff(StaffId(id))),
            (other, _) => Err(Fault::corrupt("the key of a person", format!("unknown kind {other}"))),
        }
    }
}

/// What a person has allowed an app on one device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    pub person: Person,
    pub client: ClientId,
    pub scopes: Scopes,
    /// When the person signed in (`auth_time`).
    pub signed_in_at: Timestamp,
    /// The number of the newest refresh token. 0: the app gets none.
    pub number: u32,
    pub refreshed_at: Timestamp,
    pub expires_at: Timestamp,
    pub ended_at: Option<Timestamp>,
}

storage::versioned!(Grant, 1);

impl Grant {
    /// Returns whether the grant is good at this time.
    pub fn is_open(&self, now: Timestamp) -> bool {
        self.ended_at.is_none() && now < self.expires_at
    }
}

/// The scopes that a person has agreed to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consent {
    pub scopes: Scopes,
    pub given_at: Timestamp,
}

storage::versioned!(Consent, 1);

/// Returns a grant if it is open.
pub fn grant(read: &dyn ReadBytes, id: GrantId, now: Timestamp) -> Result<Option<Grant>, Fault> {
    Ok(read.get::<Grants>(&id)?.filter(|grant| grant.is_open(now)))
}

/// Returns the grants of a person that are open, oldest first.
pub fn grants_of(
    read: &dyn ReadBytes,
    person: Person,
    now: Timestamp,
) -> Result<Vec<(GrantId, Grant)>, Fault> {
    let mut grants = listed(read, person)?;
    grants.retain(|(_, grant)| grant.is_open(now));
    Ok(grants)
}

/// Returns the apps that may act for a person, or that need not ask again, with all that they may do and when that was last
/// granted.
pub fn apps_of(
    read: &dyn ReadBytes,
    person: Person,
    now: Timestamp,
) -> Result<BTreeMap<ClientId, Consent>, Fault> {
    let mut apps = BTreeMap::new();
    for entry in read.scan(Span::<Consents>::prefix(&person)).take(MAX_LOOKED_AT) {
        let ((_, client), consent) = entry?;
        apps.insert(client, consent);
    }
    for (_, grant) in grants_of(read, person, now)? {
        let nothing = Consent { scopes: Scopes::default(), given_at: grant.signed_in_at };
        let app = apps.entry(grant.client).or_insert(nothing);
        app.scopes = app.scopes.union(grant.scopes);
        app.given_at = app.given_at.max(grant.signed_in_at);
    }
    Ok(apps)
}

/// Returns what a person has agreed to for an app.
pub fn consent(read: &dyn ReadBytes, person: Person, client: ClientId) -> Result<Scopes, Fault> {
    Ok(read.get::<Consents>(&(person, client))?.map_or_else(Scopes::default, |consent| consent.scopes))
}

fn listed(read: &dyn ReadBytes, person: Person) -> Result<Vec<(GrantId, Grant)>, Fault> {
    let mut grants = Vec::new();
    for entry in read.scan(Span::<GrantsByPerson>::prefix(&person)).take(MAX_LOOKED_AT) {
        let ((_, id), _) = entry?;
        grants.extend(read.get::<Grants>(&id)?.map(|grant| (id, grant)));
    }
    Ok(grants)
}

/// Ends a grant. Its record stays for a while, so that its code cannot open another.
pub(super) fn end(tx: &mut Txn<'_>, id: GrantId, mut grant: Grant, now: Timestamp) -> Result<(), Fault> {
    if grant.ended_at.is_none() {
        grant.ended_at = Some(now);
        tx.put::<Grants>(&id, &grant)?;
    }
    Ok(())
}

/// Ends all grants of a person, because another person may have given them. Apps have to ask again.
pub fn end_all_grants(tx: &mut Txn<'_>, person: Person, now: Timestamp) -> Result<(), Fault> {
    for (id, grant) in listed(tx, person)? {
        end(tx, id, grant, now)?;
    }
    let agreed = tx.scan(Span::<Consents>::prefix(&person)).take(MAX_LOOKED_AT);
    let agreed: Vec<_> = agreed.collect::<Result<_, _>>()?;
    for (key, _) in agreed {
        tx.delete::<Consents>(&key)?;
    }
    Ok(())
}

/// Adds a grant. Makes room for it, and removes some that are over.
pub(super) fn add(tx: &mut Txn<'_>, id: GrantId, grant: &Grant, now: Timestamp) -> Result<(), Halt> {
    let is_over =
        |id: GrantId, grant: &Grant| !grant.is_open(now) && now.since(id.created_at()) >= REMEMBERED_MILLIS;
    let oldest: Vec<_> = tx.scan::<Grants>(Span::all()).take(SWEPT_PER_COMMAND).collect::<Result<_, _>>()?;
    let (over, mut open): (Vec<_>, Vec<_>) =
        listed(tx, grant.person)?.into_iter().partition(|(id, grant)| is_over(*id, grant));
    for (id, old) in oldest.into_iter().filter(|(id, old)| is_over(*id, old)).chain(over) {
        if tx.contains::<Grants>(&id)? {
            tx.delete::<Grants>(&id)?;
            tx.delete::<GrantsByPerson>(&(old.person, id))?;
        }
    }
    // A sign-out ends only the grants that it reads.
    if open.len() >= MAX_LOOKED_AT {
        let detail = "this user has signed in to apps too many times: wait 15 minutes";
        return Err(Rejection::new(Code::GrantInvalid, detail).into());
    }
    open.retain(|(_, grant)| grant.is_open(now));
    let too_many = (open.len() + 1).saturating_sub(MAX_GRANTS);
    for (id, grant) in open.into_iter().take(too_many) {
        end(tx, id, grant, now)?;
    }
    tx.insert::<Grants>(&id, grant)?;
    tx.insert::<GrantsByPerson>(&(grant.person, id), &Present)?;
    Ok(())
}
