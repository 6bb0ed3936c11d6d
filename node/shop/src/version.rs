//! Active versions: what all nodes of a cluster must be able to compute before any of them may use it.
//!
//! The version increases by one with each release that computes or stores something new, and a release supports a range
//! of them, [`VERSIONS`]. The cluster's *active version* is stored in the log, so it is the same on every node. Only
//! [`RaiseActiveVersion`](crate::cluster::RaiseActiveVersion) changes it, by one step up. Until then every node computes
//! what the oldest one does, so that it can be downgraded. The changelog lists what each version enables.
//!
//! A new cluster's log starts at [`FIRST_VERSION`], and its first commands raise it. Below [`FOUNDED_AT`], a log contains
//! nothing else.

/// Where the log of a new cluster begins.
pub const FIRST_VERSION: u32 = 1;

/// The lowest version at which a cluster ever was in use: that of the first release.
pub const FOUNDED_AT: u32 = 7;

/// The versions that this release supports.
pub const VERSIONS: VersionRange = VersionRange { least: 7, most: 10 };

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
    pub const fn has(self, version: u32) -> bool {
        version < FOUNDED_AT || self.least <= version && version <= self.most
    }
}

/// The version that a command was declared with: see [`crate::commands`].
#[doc(hidden)]
pub const fn declared(since: &[u32]) -> u32 {
    match since {
        [version] => *version,
        _ => FIRST_VERSION,
    }
}

#[cfg(test)]
mod tests {
    use super::{FIRST_VERSION, VersionRange, declared};

    #[test]
    fn both_ends_belong_to_a_range() {
        let check = |version, expect| {
            assert_eq!(VersionRange { least: 8, most: 9 }.has(version), expect, "{version}")
        };
        check(FIRST_VERSION, true);
        check(7, false);
        check(8, true);
        check(9, true);
        check(10, false);
    }

    #[test]
    fn a_command_without_a_version_is_of_the_first() {
        assert_eq!((declared(&[]), declared(&[8])), (FIRST_VERSION, 8));
    }
}
