//! Levels: what all nodes of a cluster have to be able to compute before any of them may ask for it.
//!
//! A *level* is a number that goes up by one with each release that computes or stores something new. A
//! release supports a range of them, [`VERSIONS`]. The cluster's *active version* is the level in force: it is
//! a record of the log's own, the same on every node, and goes up by
//! [`RaiseActiveVersion`](crate::cluster::RaiseActiveVersion) alone, one step at a time, never down. Until
//! then every node computes what the oldest one does, so that it can be downgraded.
//!
//! The changelog says what each one brings.
//!
//! A new cluster's log begins at [`FIRST_VERSION`], and its first commands raise it. Nothing but these raises is in a log below
//! [`FOUNDED_AT`].

/// Where the log of a new cluster begins.
pub const FIRST_VERSION: u32 = 1;

/// The least level at which a cluster ever was in use: that of the first release.
pub const FOUNDED_AT: u32 = 7;

/// The levels that this release supports.
pub const VERSIONS: VersionRange = VersionRange { least: 7, most: 9 };

/// An inclusive range of versions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize, utoipa::ToSchema)]
#[schema(as = SupportedLevels)]
pub struct VersionRange {
    /// The lowest active version that the release supports.
    #[schema(example = 7)]
    pub least: u32,
    /// The highest active version that the release supports.
    #[schema(example = 8)]
    pub most: u32,
}

impl VersionRange {
    /// Whether a release can run with this active version. Any release can apply the raises with which a log
    /// begins.
    pub const fn has(self, level: u32) -> bool {
        level < FOUNDED_AT || self.least <= level && level <= self.most
    }
}

/// The level that a command was declared with: see [`crate::commands`].
#[doc(hidden)]
pub const fn declared(since: &[u32]) -> u32 {
    match since {
        [level] => *level,
        _ => FIRST_VERSION,
    }
}

#[cfg(test)]
mod tests {
    use super::{FIRST_VERSION, VersionRange, declared};

    #[test]
    fn both_ends_belong_to_a_stretch() {
        let check =
            |level, expect| assert_eq!(VersionRange { least: 8, most: 9 }.has(level), expect, "{level}");
        check(FIRST_VERSION, true);
        check(7, false);
        check(8, true);
        check(9, true);
        check(10, false);
    }

    #[test]
    fn a_command_without_a_level_is_of_the_first() {
        assert_eq!((declared(&[]), declared(&[8])), (FIRST_VERSION, 8));
    }
}
