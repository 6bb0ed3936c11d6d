use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::{Code, Command, Ctx, Halt, Outcome, Rejection, subscriber, user};

/// The most rows in one command.
pub const MAX_PEOPLE: usize = 100;

/// Executes the commands of several rows of customers or subscribers, all or none. Unlike a [`Step`](super::Step), it keeps
/// no previous values, because they would outlast an erasure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportPeople {
    /// All have the same name, under which the audit trail records them.
    pub commands: Vec<Command>,
}

impl ImportPeople {
    /// Returns whether this command can be one of the rows.
    pub fn takes(command: &Command) -> bool {
        use subscriber::Command::{ImportSubscriber, SuppressAddress};
        use user::Command::{CreateCustomer, UpdateCustomer};
        matches!(
            command,
            Command::User(CreateCustomer(_) | UpdateCustomer(_))
                | Command::Subscriber(ImportSubscriber(_) | SuppressAddress(_))
        )
    }
}

impl Execute for ImportPeople {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let name = self.commands.first().map(Command::name);
        let fits = |command: &Command| Self::takes(command) && Some(command.name()) == name;
        if self.commands.len() > MAX_PEOPLE || !self.commands.iter().all(fits) {
            let detail =
                format!("expected up to {MAX_PEOPLE} commands of one kind for customers or subscribers");
            return Err(Rejection::new(Code::InvalidValue, detail).into());
        }
        // Lists are sorted by id, and should have the order of the file.
        ctx.ids.keep_order();
        for command in &self.commands {
            command.execute(ctx)?;
        }
        Ok(Outcome::Done)
    }
}
