use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::event::Event;
use crate::ids::LocationId;
use crate::inventory::{self, Location, LocationCreated, Locations, MAX_LOCATIONS};
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};
use crate::version::MORE_LOCATIONS_SINCE;

const EARLIER_MAX_LOCATIONS: usize = 50;

/// Creates a location. The first one becomes the default.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateLocation {
    /// Unique, 1 to 100 characters.
    pub name: String,
}

impl Execute for CreateLocation {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut book = ctx.tx.get::<Locations>(&())?.unwrap_or_default();
        if book.locations.iter().any(|location| location.name == self.name) {
            let detail = detail!("a location named {name:?} already exists", name = self.name);
            return Err(Rejection::at(Code::AlreadyExists, "/name", detail).into());
        }
        let most =
            if ctx.active_version >= MORE_LOCATIONS_SINCE { MAX_LOCATIONS } else { EARLIER_MAX_LOCATIONS };
        if book.locations.len() >= most {
            let detail = format!("a shop can have at most {most} locations");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let id = LocationId::fresh(&mut ctx.ids);
        let location =
            Location { id, name: self.name.clone(), created_at: ctx.now, details: Default::default() };
        book.locations.push(location.clone());
        book.check_open()?;
        ctx.tx.put::<Locations>(&(), &book)?;
        ctx.emit(Event::Inventory(inventory::Event::LocationCreated(LocationCreated { location_id: id })));
        Ok(Outcome::Inventory(inventory::Outcome::LocationCreated(location)))
    }
}

#[cfg(test)]
mod tests {
    use super::CreateLocation;
    use crate::Code;
    use crate::inventory::UpdateLocation;
    use crate::inventory::queries::locations;
    use crate::testing::Harness;

    #[test]
    fn a_shop_has_50_locations_and_from_version_12_has_200_open_ones() {
        let mut harness = Harness::new();
        let create = |number: usize| CreateLocation { name: number.to_string() };
        for (version, numbers) in [(11, 0..50), (12, 50..200)] {
            harness.active_version = version;
            for number in numbers {
                harness.ok(create(number));
            }
            assert_eq!(harness.refused(create(200)).code, Code::LimitReached);
        }
        let id = locations(&harness.view()).unwrap().locations[1].id;
        let update = |if_revision, is_closed| UpdateLocation {
            id,
            if_revision,
            name: "1".into(),
            address: None,
            is_closed,
        };
        harness.ok(update(0, true));
        harness.ok(create(200));
        assert_eq!(harness.refused(update(1, false)).code, Code::LimitReached);
    }
}
