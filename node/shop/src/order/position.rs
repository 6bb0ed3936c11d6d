//! The positions of lines in released commands: `#[serde(with = "position")]`.
//!
//! A position was one byte until active version 10. A `u16` has the same bytes only up to 250, which is enough for records,
//! because their lines exist. A command names whichever line its sender typed, so a released log can have any byte
//! there. The low byte therefore stays in its place, and the high byte is a field of version 10.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use storage::Since;

pub(crate) fn serialize<T: Positions, S: Serializer>(field: &T, out: S) -> Result<S::Ok, S::Error> {
    if out.is_human_readable() { field.serialize(out) } else { field.split().serialize(out) }
}

pub(crate) fn deserialize<'de, T: Positions, D: Deserializer<'de>>(source: D) -> Result<T, D::Error> {
    if source.is_human_readable() {
        T::deserialize(source)
    } else {
        T::Split::deserialize(source).map(T::join)
    }
}

/// A field that has positions.
pub(crate) trait Positions: Serialize + DeserializeOwned {
    type Split: Serialize + DeserializeOwned;

    fn split(&self) -> Self::Split;
    fn join(split: Self::Split) -> Self;
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Bytes {
    low: u8,
    #[serde(with = "Since::<10>")]
    high: u8,
}

impl Positions for u16 {
    type Split = Bytes;

    fn split(&self) -> Bytes {
        let [low, high] = self.to_le_bytes();
        Bytes { low, high }
    }

    fn join(split: Bytes) -> Self {
        Self::from_le_bytes([split.low, split.high])
    }
}

impl Positions for Vec<(u16, u32)> {
    type Split = Vec<(Bytes, u32)>;

    fn split(&self) -> Self::Split {
        self.iter().map(|(line, units)| (line.split(), *units)).collect()
    }

    fn join(split: Self::Split) -> Self {
        split.into_iter().map(|(line, units)| (u16::join(line), units)).collect()
    }
}

impl<T: Positions> Positions for Option<T> {
    type Split = Option<T::Split>;

    fn split(&self) -> Self::Split {
        self.as_ref().map(T::split)
    }

    fn join(split: Self::Split) -> Self {
        split.map(T::join)
    }
}
