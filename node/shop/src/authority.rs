//! The credentials of a request, and the rights that they had on the node that took it. That node may not have applied a
//! revocation yet. So they travel in the envelope, and apply checks them again in the step that makes the change.

mod money;

use serde::{Deserialize, Serialize};
use storage::{Fault, ReadBytes};

use crate::codes::Code;
use crate::ids::{ApiKeyId, ClientId, GrantId, SessionId, StaffSessionId};
use crate::oauth::{self, Person};
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;
use crate::user::{self, Scope, Scopes};
use crate::{Command, order, staff};

/// A time at which nothing has expired. Expiry is left to the node that takes the request, because the time in the log stays
/// ahead after a wrong clock.
const BEFORE_ANY_EXPIRY: Timestamp = Timestamp::from_millis(0);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authority {
    pub credential: Credential,
    /// The scopes with which the request was admitted.
    pub scopes: Scopes,
}

impl Authority {
    /// Rejects with `unauthenticated` if the credentials were revoked, and with `forbidden` if they have lost a scope.
    pub fn check(&self, read: &dyn ReadBytes) -> Result<(), Halt> {
        if storage::planted!("revocation-not-checked") {
            return Ok(());
        }
        let Some(current) = self.credential.scopes(read)? else {
            let detail = "the key, token or session was revoked: use other credentials, or sign in again";
            return Err(Rejection::new(Code::Unauthenticated, detail).into());
        };
        if !current.covers(self.scopes) {
            let detail = "these credentials have just lost a scope: send the request again";
            return Err(Rejection::new(Code::Forbidden, detail).into());
        }
        Ok(())
    }

    /// Rejects with `forbidden` the deletion of a restore's hold by someone who cannot enter the lost changes again.
    pub(crate) fn check_hold(&self, read: &dyn ReadBytes, command: &Command) -> Result<(), Halt> {
        let Command::Order(order::Command::DeleteNote(delete)) = command else { return Ok(()) };
        let notes = order::notes::notes(read, delete.order)?.notes;
        let is_hold = notes.iter().any(|note| note.id == delete.note && note.is_hold);
        if is_hold && !self.scopes.allows(Scope::OrdersEdit) {
            let detail =
                "this note holds the order, so deleting it requires the scope orders:edit: ask a manager";
            return Err(Rejection::new(Code::Forbidden, detail).into());
        }
        Ok(())
    }
}

/// What can be revoked. Stored by position: append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Credential {
    /// An access token of a client.
    Client(ClientId),
    ApiKey(ApiKeyId),
    CustomerSession(SessionId),
    StaffSession(StaffSessionId),
    /// An access token with which an app acts for a person.
    Grant(GrantId),
}

impl Credential {
    /// Returns the most that the credentials allow, or `None` if they were revoked.
    pub fn scopes(self, read: &dyn ReadBytes) -> Result<Option<Scopes>, Fault> {
        match self {
            Self::Client(id) => of_client(read, id),
            Self::ApiKey(id) => of_key(read, id),
            Self::CustomerSession(id) => {
                Ok(user::session(read, id, BEFORE_ANY_EXPIRY)?.map(|_| Scopes::default()))
            }
            Self::StaffSession(id) => {
                Ok(staff::session(read, id, BEFORE_ANY_EXPIRY)?.map(|(_, scopes)| scopes))
            }
            Self::Grant(id) => match oauth::grant(read, id, BEFORE_ANY_EXPIRY)? {
                Some(grant) => of_grant(read, &grant),
                None => Ok(None),
            },
        }
    }
}

fn of_client(read: &dyn ReadBytes, id: ClientId) -> Result<Option<Scopes>, Fault> {
    let client = user::client(read, id)?.filter(|client| client.revoked_at.is_none());
    Ok(client.map(|client| client.scopes))
}

fn of_key(read: &dyn ReadBytes, id: ApiKeyId) -> Result<Option<Scopes>, Fault> {
    let Some(key) = user::api_key(read, id)?.filter(|key| key.revoked_at.is_none()) else { return Ok(None) };
    match key.client {
        Some(client) => Ok(of_client(read, client)?.map(|scopes| scopes.intersection(key.scopes))),
        None => Ok(Some(key.scopes)),
    }
}

/// Returns what an open grant allows, or `None` if its app was revoked or its staff member can no longer sign in.
pub fn of_grant(read: &dyn ReadBytes, grant: &oauth::Grant) -> Result<Option<Scopes>, Fault> {
    if oauth::registered(read, grant.client)?.is_none() {
        return Ok(None);
    }
    match grant.person {
        Person::Customer(_) => Ok(Some(grant.scopes)),
        Person::Staff(member) => {
            let rights = staff::rights(read, member)?;
            Ok(rights.map(|rights| grant.scopes.intersection(rights.union(Scopes::OF_PEOPLE))))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Authority, Credential};
    use crate::ids::ApiKeyId;
    use crate::order::notes::{OrderNotes, notes};
    use crate::order::testing::{Desk, lines};
    use crate::order::{AddNote, DeleteNote};
    use crate::private::Private;

    #[test]
    fn a_packer_deletes_a_note_but_lifts_no_hold() {
        let mut desk = Desk::new();
        desk.harness.active_version = 12;
        let order = desk.place(lines(&[("TEA-1", 1)]));
        for _ in 0..2 {
            desk.harness.ok(AddNote { order, text: Private("Call first".into()) });
        }
        let mut all = notes(&desk.harness.view(), order).unwrap();
        all.notes[1].is_hold = true;
        desk.write::<OrderNotes>(&order, &all);
        let allows = |scopes: &str, note| {
            let credential = Credential::ApiKey(ApiKeyId([1; 16]));
            let authority = Authority { credential, scopes: scopes.parse().unwrap() };
            authority.check_hold(&desk.harness.view(), &DeleteNote { order, note }.into()).is_ok()
        };
        assert!(allows("orders:ship", 1) && allows("orders:edit", 2));
        assert!(!allows("orders:ship", 2));
    }
}
