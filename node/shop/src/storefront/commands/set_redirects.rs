use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::storefront::{Redirects, Target};
use crate::{Code, Ctx, Halt, Outcome, Rejection};

pub const MAX_REDIRECTS_PER_COMMAND: usize = 100;

/// Creates, replaces and deletes redirects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRedirects {
    /// Old paths with their targets. `None` deletes the redirect.
    pub redirects: Vec<(String, Option<Target>)>,
}

impl Execute for SetRedirects {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if self.redirects.len() > MAX_REDIRECTS_PER_COMMAND {
            let detail = format!("at most {MAX_REDIRECTS_PER_COMMAND} redirects can be changed at once");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        for (path, target) in &self.redirects {
            match target {
                Some(target) => ctx.tx.put::<Redirects>(path, target)?,
                None => _ = ctx.tx.delete::<Redirects>(path)?,
            }
        }
        Ok(Outcome::Done)
    }
}
