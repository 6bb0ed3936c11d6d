use serde::{Deserialize, Serialize};
use storage::Read;

use crate::cluster::{ClusterSettings, ClusterSettingsTable, Event, MAX_NAME_CHARS};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};

/// As many as a cluster can have voters.
const MAX_ZONES: usize = 7;

/// Replaces the zones in which the leader should be. A zone need not have a node yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetPreferredZones {
    pub zones: Vec<String>,
}

impl Execute for SetPreferredZones {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        self.check()?;
        let before = ctx.tx.get::<ClusterSettingsTable>(&())?.unwrap_or_default();
        if before.preferred_zones != self.zones {
            let after =
                ClusterSettings { preferred_zones: self.zones.clone(), updated_at: ctx.now, ..before };
            ctx.tx.put::<ClusterSettingsTable>(&(), &after)?;
            ctx.emit(crate::Event::Cluster(Event::AutopilotUpdated));
        }
        Ok(crate::Outcome::Done)
    }
}

impl SetPreferredZones {
    fn check(&self) -> Result<(), Rejection> {
        let refuse = |pointer: &str, detail: String| Err(Rejection::at(Code::InvalidValue, pointer, detail));
        if self.zones.len() > MAX_ZONES {
            return refuse("/zones", format!("at most {MAX_ZONES} zones are allowed"));
        }
        for (place, zone) in self.zones.iter().enumerate() {
            let pointer = format!("/zones/{place}");
            if !(1..=MAX_NAME_CHARS).contains(&zone.chars().count()) || zone.chars().any(char::is_control) {
                return refuse(
                    &pointer,
                    format!("expected a single line of 1 to {MAX_NAME_CHARS} characters"),
                );
            }
            if self.zones[..place].contains(zone) {
                return refuse(&pointer, format!("the zone {zone} is listed twice"));
            }
        }
        Ok(())
    }
}
