//! The release whose API a client was written against.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// A release without its patch number, such as 0.5.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ApiVersion {
    major: u16,
    minor: u16,
}

impl ApiVersion {
    /// No longer served, but stored clients and commands may have it.
    pub const V0_3: Self = Self { major: 0, minor: 3 };
    /// The oldest version that is served. All from here on get the same responses.
    pub const OLDEST: Self = Self { major: 0, minor: 4 };
    pub const CURRENT: Self = Self { major: 0, minor: 6 };
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "expected a version from {} to {}. Update a program for an earlier release, and then remove its version",
    ApiVersion::OLDEST,
    ApiVersion::CURRENT
)]
pub struct ParseApiVersionError;

impl FromStr for ApiVersion {
    type Err = ParseApiVersionError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let numbers: Result<Vec<u16>, _> = text.trim().split('.').map(str::parse).collect();
        let Ok(&[major, minor] | &[major, minor, _]) = numbers.as_deref() else {
            return Err(ParseApiVersionError);
        };
        let version = Self { major, minor };
        (Self::OLDEST..=Self::CURRENT).contains(&version).then_some(version).ok_or(ParseApiVersionError)
    }
}

impl fmt::Display for ApiVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.major, self.minor)
    }
}

#[cfg(test)]
mod tests {
    use super::ApiVersion;

    #[test]
    fn a_version_is_a_release_with_or_without_its_patch_number() {
        assert_eq!(env!("CARGO_PKG_VERSION").parse(), Ok(ApiVersion::CURRENT));
        assert_eq!("0.4".parse(), Ok(ApiVersion::OLDEST));
        for wrong in ["", "4", "0.3", "0.40", "0,4", "0.4.0.0", "99.0"] {
            assert!(wrong.parse::<ApiVersion>().is_err(), "{wrong}");
        }
    }
}
