//! The failures of calls to a connected service. They are stored so that every node shows the same.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Connection, ConnectionTable, connection};
use crate::catalog::Slug;
use crate::command::Execute;
use crate::{Ctx, Halt, Outcome, Timestamp};

/// How often a failure of one kind of call is recorded.
const RECORD_EVERY_MILLIS: u64 = 60 * 1_000;
/// Some calls are rare, so no success may come to end their failure.
const FAILING_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// A failure that does not repeat is usually a lost response, which a look-up has settled.
const SINGLE_MILLIS: u64 = 5 * 60 * 1_000;
const MAX_MESSAGE_CHARS: usize = 300;

/// The last failure of one kind of call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ConnectionFailure)]
pub struct Failure {
    pub message: String,
    /// The first failure after the last success.
    pub since: Timestamp,
    /// Updated at most once a minute.
    pub last_at: Timestamp,
    /// Whether such a call has succeeded since.
    pub has_recovered: bool,
}

impl Failure {
    /// Returns whether it still needs attention.
    pub fn is_open(&self, now: Timestamp) -> bool {
        let lasts = if self.since == self.last_at { SINGLE_MILLIS } else { FAILING_MILLIS };
        !self.has_recovered && now.since(self.last_at) < lasts
    }
}

/// Records how a call has ended. [`Connection::report`] makes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportConnection {
    pub name: Slug,
    /// The revision with which the call was made. A report about another changes nothing.
    pub revision: u64,
    pub call: String,
    pub failure: Option<String>,
}

impl Execute for ReportConnection {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let found = connection(&*ctx.tx, self.name.as_str())?;
        let Some(mut found) = found.filter(|found| found.revision == self.revision) else {
            return Ok(Outcome::Done);
        };
        let known = found.failures.get_mut(&self.call);
        if let Some(message) = self.failure.clone() {
            let since = known.filter(|known| !known.has_recovered).map_or(ctx.now, |known| known.since);
            let failure = Failure { message, since, last_at: ctx.now, has_recovered: false };
            found.failures.insert(self.call.clone(), failure);
        } else if let Some(known) = known {
            known.has_recovered = true;
        }
        ctx.tx.put::<ConnectionTable>(&self.name.to_string(), &found)?;
        Ok(Outcome::Done)
    }
}

impl Connection {
    /// Returns the command that records how a call has ended, if that is news. Ordinary calls thus add no commands.
    ///
    /// `failure` must have no secret and no personal data. A declined payment or a refused address is no failure.
    pub fn report(
        &self,
        call: &'static str,
        failure: Option<&str>,
        now: Timestamp,
    ) -> Option<ReportConnection> {
        let known = self.failures.get(call);
        let is_news = match failure {
            Some(_) => known.is_none_or(|known| now.since(known.last_at) >= RECORD_EVERY_MILLIS),
            None => known.is_some_and(|known| !known.has_recovered),
        };
        is_news.then(|| ReportConnection {
            name: self.name.clone(),
            revision: self.revision,
            call: call.to_owned(),
            failure: failure.map(|message| message.chars().take(MAX_MESSAGE_CHARS).collect()),
        })
    }

    /// Returns the latest failure that no success has followed, with its kind of call.
    pub fn failing(&self, now: Timestamp) -> Option<(&String, &Failure)> {
        let open = self.failures.iter().filter(|(_, failure)| failure.is_open(now));
        open.max_by_key(|(_, failure)| failure.last_at)
    }
}
