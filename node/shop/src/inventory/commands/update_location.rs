use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ids::LocationId;
use crate::inventory::{self, LocationDetails, Locations};
use crate::rejection::check_revision;
use crate::user::Address;
use crate::{Code, Ctx, Event, Halt, Outcome, Rejection, detail};

/// Changes a location's name and address, and closes or reopens it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateLocation {
    pub id: LocationId,
    /// Rejected with `precondition_failed` if it is not the current revision.
    pub if_revision: u64,
    pub name: String,
    pub address: Option<Address>,
    pub is_closed: bool,
}

impl Execute for UpdateLocation {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut book = ctx.tx.get::<Locations>(&())?.unwrap_or_default();
        if book.locations.iter().any(|other| other.id != self.id && other.name == self.name) {
            let detail = detail!("a location named {name:?} already exists", name = self.name);
            return Err(Rejection::at(Code::AlreadyExists, "/name", detail).into());
        }
        if self.is_closed && book.default_location() == Some(self.id) {
            let detail = "the default location cannot be closed: rename it instead";
            return Err(Rejection::at(Code::Conflict, "/is_closed", detail).into());
        }
        let Some(location) = book.locations.iter_mut().find(|location| location.id == self.id) else {
            return Err(Rejection::new(Code::NotFound, format!("there is no location {}", self.id)).into());
        };
        let revision = location.details.revision;
        check_revision(Some(self.if_revision), revision, format_args!("location {}", self.id))?;
        let details = LocationDetails { address: self.address.clone(), is_closed: self.is_closed, revision };
        if location.name == self.name && location.details == details {
            return Ok(Outcome::Inventory(inventory::Outcome::LocationUpdated(location.clone())));
        }
        location.name.clone_from(&self.name);
        location.details = LocationDetails { revision: revision + 1, ..details };
        let location = location.clone();
        book.check_open()?;
        ctx.tx.put::<Locations>(&(), &book)?;
        ctx.emit(Event::Inventory(inventory::Event::LocationUpdated { location_id: self.id }));
        Ok(Outcome::Inventory(inventory::Outcome::LocationUpdated(location)))
    }
}
