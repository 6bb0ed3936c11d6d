//! Rejections of commands: deterministic, computed by apply, the same on every replica. A rejection becomes a
//! 4xx response and changes nothing.

use serde::{Deserialize, Serialize};

use crate::Detail;
use crate::codes::Code;

/// The place of an error in the request: a JSON Pointer (RFC 6901) into its body.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct At {
    pub pointer: String,
    pub code: Code,
    pub detail: Detail,
}

/// Why the shop rejected a command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rejection {
    pub code: Code,
    /// What failed, on which object, for a person. Never a secret. It may hold personal data only before
    /// anything is proposed, and only for the sender of that data.
    pub detail: Detail,
    pub errors: Vec<At>,
}

impl Rejection {
    /// Makes a rejection. A `detail` that is too long, because it quotes the request, is cut.
    pub fn new(code: Code, detail: impl Into<Detail>) -> Self {
        let mut detail: Detail = detail.into();
        detail.drop_arguments_if_long();
        if detail.len() > MAX_TEXT_BYTES {
            detail = bounded(detail).into();
        }
        Self { code, detail, errors: Vec::new() }
    }

    /// As [`Rejection::new`], with the place of one member of the body.
    pub fn at(code: Code, pointer: impl Into<String>, detail: impl Into<Detail>) -> Self {
        Self::new(code, detail).and(pointer)
    }

    /// Adds a place, with this rejection's own code and detail.
    pub fn and(mut self, pointer: impl Into<String>) -> Self {
        self.errors.push(At { pointer: bounded(pointer), code: self.code, detail: self.detail.clone() });
        self
    }

    /// Moves the places under `/lines` to another member of the body.
    pub(crate) fn of_lines_in(mut self, member: &str) -> Self {
        for at in &mut self.errors {
            at.pointer = at.pointer.replacen("/lines", member, 1);
        }
        self
    }

    /// Moves all places into a member of the body.
    pub fn within(mut self, member: &str) -> Self {
        self.errors.iter_mut().for_each(|at| at.pointer.insert_str(0, member));
        self
    }

    /// Makes one rejection of several places; `None` if there is none. It names at most 100 places.
    pub fn of_all(code: Code, detail: impl Into<Detail>, mut errors: Vec<At>) -> Option<Self> {
        errors.truncate(100);
        (!errors.is_empty()).then(|| Self { code, detail: detail.into(), errors })
    }

    /// Leaves the plain texts, which every active version can read.
    pub fn drop_arguments(&mut self) {
        self.detail.drop_arguments();
        self.errors.iter_mut().for_each(|at| at.detail.drop_arguments());
    }
}

/// The longest detail and pointer, in bytes. A response that cannot be encoded would be a fault, on every
/// node.
const MAX_TEXT_BYTES: usize = 4_096;

fn bounded(text: impl Into<String>) -> String {
    let mut text = text.into();
    text.truncate(text.floor_char_boundary(MAX_TEXT_BYTES));
    text
}

/// Why a command stopped. Rejected: the state is rolled back, and the log goes on. A fault: the node stops.
#[derive(Debug)]
pub enum Halt {
    Rejected(Rejection),
    Fault(storage::Fault),
}

impl Halt {
    /// Moves the places of a rejection into a member of the body.
    pub(crate) fn within(self, member: &str) -> Self {
        match self {
            Self::Rejected(rejection) => rejection.within(member).into(),
            Self::Fault(_) => self,
        }
    }
}

impl From<Rejection> for Halt {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl From<storage::Fault> for Halt {
    fn from(fault: storage::Fault) -> Self {
        Self::Fault(fault)
    }
}

/// Collects the rejections of a command's parts, so that the sender learns of all of them at once.
#[derive(Debug, Default)]
pub(crate) struct Refusals(Vec<At>);

impl Refusals {
    /// Returns the result of the part at position `at` of `list`, unless it was rejected.
    pub fn note<T>(
        &mut self,
        list: &str,
        at: usize,
        result: Result<T, Halt>,
    ) -> Result<Option<T>, storage::Fault> {
        match result {
            Ok(value) => Ok(Some(value)),
            Err(Halt::Fault(fault)) => Err(fault),
            Err(Halt::Rejected(Rejection { code, detail, errors })) => {
                let within = errors.first().map_or("", |error| error.pointer.as_str());
                self.0.push(At { pointer: format!("{list}/{at}{within}"), code, detail });
                Ok(None)
            }
        }
    }

    /// Rejects the command with the code of the first part that failed.
    pub fn finish(self) -> Result<(), Rejection> {
        let Some(At { code, detail, .. }) = self.0.first().cloned() else { return Ok(()) };
        Rejection::of_all(code, detail, self.0).map_or(Ok(()), Err)
    }
}

/// Rejects a change of `object` with `precondition_failed` unless it is at the expected revision. `None` accepts any.
pub(crate) fn check_revision(
    expected: Option<u64>,
    revision: u64,
    object: impl std::fmt::Display,
) -> Result<(), Rejection> {
    if expected.is_some_and(|expected| expected != revision) {
        return Err(Rejection::new(Code::PreconditionFailed, format!("{object} is at revision {revision}")));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{MAX_TEXT_BYTES, Rejection};
    use crate::codes::Code;

    #[test]
    fn what_it_says_is_bounded() {
        let long = "\u{fc}".repeat(MAX_TEXT_BYTES);
        let rejection = Rejection::at(Code::AlreadyExists, format!("/{long}"), long.clone());
        assert_eq!((rejection.detail.len(), rejection.errors[0].detail.len()), (4_096, 4_096));
        // The slash moves the rest by one byte, and the cut must not split a character.
        assert_eq!(rejection.errors[0].pointer.len(), 4_095);
        let keyed = Rejection::new(Code::AlreadyExists, crate::detail!("{long} exists", long));
        assert_eq!((keyed.detail.len(), keyed.detail.argument("long")), (4_096, None));
    }
}
