//! Fields that were added to a stored type after its release.
//!
//! bincode is positional, so a new field cannot take a place among the released ones. An added field takes no bytes
//! where it is declared. If it differs from its default, it goes into an appendix behind the whole value:
//!
//! ```text
//! [the value as released][Vec<(version u32, ordinal u32, bytes of the field)>]
//! ```
//!
//! `ordinal` counts the fields of that version in the order in which serde visits them, so the fields of later versions
//! do not move it. A value without such a field has no appendix, and keeps its released bytes. Older releases refuse an
//! appendix as left-over bytes; [`needed_version`] says from which version on a value can be written.
//!
//! serde gives a field no way to reach the value around it, so the codec passes the appendix in a thread-local.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};

use crate::codec;

/// The encoded fields by version and ordinal. bincode writes it as the list above, in order.
pub(crate) type Appendix = BTreeMap<(u32, u32), Vec<u8>>;

/// The value that is being encoded or decoded.
struct Walk {
    appendix: Appendix,
    /// How many fields of each version were visited.
    visited: [u32; VERSIONS],
}

/// One more than the highest version that a field can name. Raise it when a release needs more.
const VERSIONS: usize = 13;

/// Returns whether a field can name this version. The first ones came with version 9.
pub(crate) fn is_version(byte: u8) -> bool {
    (9..VERSIONS).contains(&usize::from(byte))
}

thread_local! {
    static WALK: RefCell<Option<Walk>> = const { RefCell::new(None) };
    static HIGHEST_WRITTEN: Cell<u32> = const { Cell::new(0) };
}

/// Declares a field that `VERSION` added, anywhere in a struct or an enum variant:
///
/// ```text
/// struct Refund {
///     amount: i64,
///     #[serde(with = "Since::<9>")]
///     note: Option<String>,
/// }
/// ```
///
/// Once `VERSION` is released, its fields are a format: none is added, moved or removed. In JSON the field is an
/// ordinary one; add `default` if it may be missing there. The only safe `skip_serializing_if` is [`is_omitted`].
pub struct Since<const VERSION: u32>;

impl<const VERSION: u32> Since<VERSION> {
    pub fn serialize<T, S>(field: &T, out: S) -> Result<S::Ok, S::Error>
    where
        T: Serialize + Default + PartialEq,
        S: Serializer,
    {
        if out.is_human_readable() {
            return field.serialize(out);
        }
        let bytes = (*field != T::default()).then(|| codec::encode(field));
        let bytes = bytes.transpose().map_err(ser::Error::custom)?;
        Self::visit(|appendix, place| {
            if let Some(bytes) = bytes {
                note_written(VERSION);
                appendix.insert(place, bytes);
            }
        })
        .map_err(ser::Error::custom)?;
        out.serialize_unit()
    }

    pub fn deserialize<'de, T, D>(source: D) -> Result<T, D::Error>
    where
        T: DeserializeOwned + Default,
        D: Deserializer<'de>,
    {
        if source.is_human_readable() {
            return T::deserialize(source);
        }
        <()>::deserialize(source)?;
        match Self::visit(|appendix, place| appendix.remove(&place)).map_err(de::Error::custom)? {
            Some(bytes) => codec::decode(&bytes).map_err(de::Error::custom),
            None => Ok(T::default()),
        }
    }

    /// Calls `with` with the place of the next field of this version.
    fn visit<R>(with: impl FnOnce(&mut Appendix, (u32, u32)) -> R) -> Result<R, &'static str> {
        const { assert!((VERSION as usize) < VERSIONS) };
        WALK.with_borrow_mut(|walk| {
            let walk = walk.as_mut().ok_or("a type with added fields needs the codec of `storage`")?;
            let visited = &mut walk.visited[VERSION as usize];
            *visited += 1;
            Ok(with(&mut walk.appendix, (VERSION, *visited - 1)))
        })
    }
}

/// For `skip_serializing_if`: leaves an unused field out of JSON. The codec must still visit it, or the ordinals of all
/// fields after it would be wrong.
pub fn is_omitted<T: Default + PartialEq>(field: &T) -> bool {
    WALK.with_borrow(Option::is_none) && *field == T::default()
}

/// Runs one pass of serde over a value. Encoding adds to the appendix, and decoding takes from it.
pub(crate) fn walk<R>(appendix: Appendix, pass: impl FnOnce() -> R) -> (R, Appendix) {
    let outer = WALK.replace(Some(Walk { appendix, visited: [0; VERSIONS] }));
    let result = pass();
    (result, WALK.replace(outer).map(|walk| walk.appendix).unwrap_or_default())
}

/// Records that the value being encoded needs `version`, for types that write a newer form by hand.
pub fn note_written(version: u32) {
    HIGHEST_WRITTEN.set(HIGHEST_WRITTEN.get().max(version));
}

/// Runs `work`, and returns the highest version that anything it encoded needs, or 0.
pub fn highest_written<R>(work: impl FnOnce() -> R) -> (R, u32) {
    let outer = HIGHEST_WRITTEN.replace(0);
    let result = work();
    let highest = HIGHEST_WRITTEN.get();
    note_written(outer);
    (result, highest)
}

/// Returns the highest version that added a field which `value` uses, or 0.
pub fn needed_version<T: Serialize>(value: &T) -> u32 {
    highest_written(|| codec::encode(value)).1
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::{Since, needed_version};
    use crate::codec::{decode, encode, encode_with_tail};

    #[test]
    fn an_added_field_takes_bytes_and_needs_its_version_only_when_it_is_set() {
        #[derive(Serialize)]
        struct Refund {
            amount: i64,
            #[serde(with = "Since::<9>")]
            note: Option<String>,
        }
        assert_eq!(encode(&Refund { amount: 1, note: None }).unwrap(), [2]);
        assert_eq!(needed_version(&Refund { amount: 1, note: Some("late".into()) }), 9);
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Released {
        amount: u32,
        name: String,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Nine {
        amount: u32,
        #[serde(with = "Since::<9>", skip_serializing_if = "super::is_omitted")]
        note: Option<u8>,
        name: String,
    }

    #[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Ten {
        #[serde(with = "Since::<10>")]
        parts: Vec<Ten>,
        amount: u32,
        #[serde(with = "Since::<9>")]
        note: Option<u8>,
        name: String,
    }

    fn nine(note: Option<u8>) -> Nine {
        Nine { amount: 1, note, name: "a".into() }
    }

    fn ten(note: Option<u8>, parts: Vec<Ten>) -> Ten {
        Ten { parts, amount: 1, note, name: "a".into() }
    }

    #[test]
    fn unused_field_keeps_released_bytes() {
        let released = encode(&Released { amount: 1, name: "a".into() }).unwrap();
        assert_eq!(encode(&nine(None)).unwrap(), released);
        assert_eq!(decode::<Nine>(&released).unwrap(), nine(None));
        assert_eq!(needed_version(&nine(None)), 0);
    }

    /// These bytes are on disk: a change here is a change of format.
    #[test]
    fn golden_bytes() {
        let list = vec![nine(None), nine(Some(7))];
        let expect = [2, 1, 1, b'a', 1, 1, b'a', 1, 9, 1, 2, 1, 7];
        assert_eq!(encode(&list).unwrap(), expect);
        assert_eq!(decode::<Vec<Nine>>(&expect).unwrap(), list);
    }

    #[test]
    fn later_fields_do_not_move_earlier_ones() {
        let old = vec![nine(None), nine(Some(7))];
        let new = vec![ten(None, vec![]), ten(Some(7), vec![])];
        assert_eq!(encode(&old).unwrap(), encode(&new).unwrap());
        assert_eq!(needed_version(&new), 9);
    }

    #[test]
    fn added_field_can_contain_added_fields() {
        let list = vec![ten(Some(1), vec![ten(None, vec![]), ten(Some(2), vec![])]), ten(Some(3), vec![])];
        assert_eq!(decode::<Vec<Ten>>(&encode(&list).unwrap()).unwrap(), list);
        assert_eq!(needed_version(&list), 10);
    }

    #[test]
    fn unknown_field_is_refused_instead_of_dropped() {
        let newer = encode(&ten(Some(1), vec![Ten::default()])).unwrap();
        assert_eq!(decode::<Nine>(&newer).unwrap_err().code(), "storage_newer_kind");
        assert!(decode::<Released>(&encode(&nine(Some(1))).unwrap()).is_err());
    }

    #[test]
    fn text_that_looks_like_an_appendix_stays_text() {
        // The second one would take the real appendix for the content of its field.
        for (name, note) in [("\x01\x09\x00\x02\x01\x07", None), ("\x01\x09\x00\x06", Some(3))] {
            let value = Nine { name: name.into(), ..nine(note) };
            assert_eq!(decode::<Nine>(&encode(&value).unwrap()).unwrap(), value);
        }
    }

    #[test]
    fn a_value_is_read_once_unless_its_appendix_is_long() {
        thread_local!(static READS: std::cell::Cell<u32> = const { std::cell::Cell::new(0) });
        struct Counted;
        impl<'de> Deserialize<'de> for Counted {
            fn deserialize<D: serde::Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
                READS.set(READS.get() + 1);
                Ok(Counted)
            }
        }
        for (parts, reads) in [(0, 1), (2, 1), (100, 1), (1_000, 2)] {
            let value = ten(Some(1), (0..parts).map(|_| ten(None, vec![])).collect());
            let (Counted, read): (_, Ten) = decode(&encode(&value).unwrap()).unwrap();
            assert_eq!((read, READS.take()), (value, reads));
        }
    }

    #[test]
    fn no_tail_follows_an_appendix() {
        assert_eq!(encode_with_tail(&nine(None), &[5]).unwrap(), Some(vec![1, 1, b'a', 5]));
        assert_eq!(encode_with_tail(&nine(Some(1)), &[5]).unwrap(), None);
    }

    #[test]
    fn another_codec_cannot_lose_a_field() {
        assert!(bincode::serde::encode_to_vec(nine(Some(1)), bincode::config::standard()).is_err());
    }
}
