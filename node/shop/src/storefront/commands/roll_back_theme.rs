use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::storefront::{Event, LiveThemeTable, live_theme};
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Undoes the latest publication of a theme.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RollBackTheme {
    /// The theme that the sender believes to be live. Two people who roll back at once undo only one publication.
    pub from: Option<u32>,
}

impl Execute for RollBackTheme {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut live = live_theme(&*ctx.tx)?;
        if live.number != self.from {
            return Err(Rejection::new(Code::Conflict, "another theme was published meanwhile").into());
        }
        let Some(earlier) = live.earlier.pop() else {
            return Err(Rejection::new(Code::Conflict, "there is no earlier theme to roll back to").into());
        };
        live.number = earlier;
        ctx.tx.put::<LiveThemeTable>(&(), &live)?;
        ctx.emit(crate::Event::Storefront(Event::ThemePublished { theme: earlier }));
        Ok(Outcome::Done)
    }
}
