use serde::{Deserialize, Serialize};

use super::{MAX_VIEWS, ViewQuery, Views, views};
use crate::command::Execute;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Creates a view, or replaces the one with this name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveView {
    pub list: String,
    pub name: String,
    pub query: String,
}

impl Execute for SaveView {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let others = views(&*ctx.tx, &self.list)?.into_iter().filter(|(name, _)| *name != self.name);
        if others.count() >= MAX_VIEWS {
            let detail = format!("a list can have at most {MAX_VIEWS} saved views: delete one first");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        ctx.tx.put::<Views>(&(self.list.clone(), self.name.clone()), &ViewQuery(self.query.clone()))?;
        Ok(Outcome::Done)
    }
}
