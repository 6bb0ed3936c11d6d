//! Personal data, wrapped so that `Debug` cannot write it to a log.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A personal value: a name, an email address, a postal address. `Debug` hides it; it is stored and sent as
/// the value itself.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Private<T>(pub T);

impl<T> Private<T> {
    /// Returns the value, for code that has a reason to read it.
    pub fn reveal(&self) -> &T {
        &self.0
    }

    /// Returns the value itself.
    pub fn into_inner(self) -> T {
        self.0
    }
}

impl<T> fmt::Debug for Private<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(private)")
    }
}

#[cfg(test)]
mod tests {
    use super::Private;

    #[test]
    fn debug_hides_it() {
        assert_eq!(format!("{:?}", Some(Private("ada@example.com"))), "Some((private))");
    }
}
