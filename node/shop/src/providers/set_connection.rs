use serde::{Deserialize, Serialize};
use storage::ReadBytes;

use super::{Connection, ConnectionTable, connection, connections};
use crate::catalog::Slug;
use crate::command::Execute;
use crate::rejection::check_revision;
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

const MAX_CONNECTIONS: usize = 20;

/// Adds or replaces a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetConnection {
    /// 0 requires that the name is free.
    pub if_revision: Option<u64>,
    pub connection: Box<Connection>,
}

impl Execute for SetConnection {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut new = Connection::clone(&self.connection);
        let old = connection(&*ctx.tx, new.name.as_str())?;
        let revision = old.as_ref().map_or(0, |old| old.revision);
        if old.is_some() && self.if_revision == Some(0) {
            let detail = detail!("another connection has this name");
            return Err(Rejection::at(Code::AlreadyExists, "/name", detail).into());
        }
        check_revision(self.if_revision, revision, "the connection")?;
        if let Some(old) = &old {
            require_unused(&*ctx.tx, old, Some(&new))?;
        } else if connections(&*ctx.tx)?.len() >= MAX_CONNECTIONS {
            let detail = detail!("a shop can have at most {most} connections", most = MAX_CONNECTIONS);
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        // Failures with other credentials prove nothing about these.
        let same = old.filter(|old| old.is_same_account(&new) && old.sealed == new.sealed);
        new.failures = same.map(|old| old.failures).unwrap_or_default();
        new.revision = revision + 1;
        new.updated_at = ctx.now;
        crate::advice::connection_changed(ctx, &self.connection.name, Some(&mut new))?;
        ctx.tx.put::<ConnectionTable>(&new.name.to_string(), &new)?;
        Ok(Outcome::Done)
    }
}

/// Removes a connection with its credentials.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveConnection {
    pub name: Slug,
}

impl Execute for RemoveConnection {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let old = connection(&*ctx.tx, self.name.as_str())?;
        let old = old.ok_or_else(|| Rejection::new(Code::NotFound, "connection not found"))?;
        require_unused(&*ctx.tx, &old, None)?;
        crate::advice::connection_changed(ctx, &self.name, None)?;
        ctx.tx.delete::<ConnectionTable>(&self.name.to_string())?;
        Ok(Outcome::Done)
    }
}

/// Rejects a change that would strand unfinished work. Another account would not know its keys, and could do it twice.
fn require_unused(read: &dyn ReadBytes, old: &Connection, new: Option<&Connection>) -> Result<(), Halt> {
    let kept = new.filter(|new| old.is_same_account(new));
    if old.payments.is_some() && kept.is_none_or(|kept| kept.payments.is_none()) {
        crate::payment::require_no_payment(read, old)?;
    }
    if old.shipping.is_some()
        && kept.is_none_or(|kept| kept.shipping.is_none())
        && let Some(label) = crate::label::queries::waiting_for(read, old.name.as_str())?
    {
        let detail = detail!(
            "label {label} is still being bought or canceled: wait for the result, or force its cancellation",
            label = label.to_string()
        );
        return Err(Rejection::new(Code::Conflict, detail).into());
    }
    Ok(())
}
