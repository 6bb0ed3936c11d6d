//! Makes a part that many pages show only once, until what it shows changes. A part never has data of a visitor.

use shop::Timestamp;
use shopnode_cluster::replica::changes::STOREFRONT;
use shopnode_gateway::cache::{MadeAt, Part, Parts};
use shopnode_gateway::{App, ValidUntil};
use storage::Fault;

use super::visit::Dependencies;

/// When a request began to read the state. A part that the request makes shows nothing older.
#[derive(Debug, Clone, Copy)]
pub struct Reuse {
    states: u64,
    index: u64,
    now: Timestamp,
    is_on: bool,
}

impl Reuse {
    /// Call it before reading the state.
    pub fn begin(app: &App, now: Timestamp) -> Reuse {
        Reuse { states: app.core.changes().states(), index: app.core.applied(), now, is_on: true }
    }

    /// Returns a value that makes every part anew, and keeps none.
    pub fn never(self) -> Reuse {
        Reuse { is_on: false, ..self }
    }

    /// Returns the part with this key, and adds what it shows to `shows`. Every part depends on the settings, the tax and the
    /// shipping methods; `make` names the rest.
    pub fn part<T: Clone + Send + Sync + 'static>(
        self,
        app: &App,
        parts: &Parts,
        key: String,
        shows: &mut Dependencies,
        make: impl FnOnce(&mut Dependencies) -> Result<T, Fault>,
    ) -> Result<T, Fault> {
        if !self.is_on {
            return make(shows);
        }
        if let Some(part) = parts.find(&key, app.core.changes(), self.now)
            && let Some(value) = part.value.downcast_ref::<T>()
        {
            add(shows, &part);
            return Ok(value.clone());
        }
        let mut own = Dependencies::default();
        own.add(STOREFRONT);
        let value = make(&mut own)?;
        let made_at = MadeAt { index: self.index, states: self.states, until: own.until.map(ValidUntil) };
        let part = Part { value: Box::new(value.clone()), tags: Vec::from_iter(own.tags), made_at };
        add(shows, &part);
        parts.keep(key, part);
        Ok(value)
    }
}

fn add(shows: &mut Dependencies, part: &Part) {
    shows.tags.extend(part.tags.iter().cloned());
    shows.end_at(part.made_at.until.map(|until| until.0));
}
