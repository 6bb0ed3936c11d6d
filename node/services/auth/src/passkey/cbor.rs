//! Reads CBOR (RFC 8949) of bounded size and depth.

use ciborium::Value;
use ciborium::de::from_reader_with_recursion_limit;

/// The most bytes of an attestation object. One with certificates has a few thousand.
const MAX_BYTES: usize = 16 * 1_024;
/// The deepest nesting. An attestation object has four levels.
const MAX_DEPTH: usize = 16;

/// Returns the first item, and the bytes after it.
pub fn first(bytes: &[u8]) -> Option<(Value, &[u8])> {
    let mut rest = Some(bytes).filter(|bytes| bytes.len() <= MAX_BYTES)?;
    let value = from_reader_with_recursion_limit(&mut rest, MAX_DEPTH).ok()?;
    Some((value, rest))
}

/// Returns the only item. Bytes after it are an error.
pub fn only(bytes: &[u8]) -> Option<Value> {
    first(bytes).filter(|(_, rest)| rest.is_empty()).map(|(value, _)| value)
}

/// Returns the value under a key of a map, or `None` if the key is there twice.
pub fn member(map: &Value, key: impl Into<Value>) -> Option<&Value> {
    let key = key.into();
    let mut values = map.as_map()?.iter().filter(|(found, _)| *found == key).map(|(_, value)| value);
    values.next().filter(|_| values.next().is_none())
}

#[cfg(test)]
mod tests {
    use ciborium::Value;

    use super::{MAX_BYTES, MAX_DEPTH, first, member, only};

    #[test]
    fn an_item_is_read_and_the_rest_left() {
        assert_eq!(first(&[0x18, 0x2a, 0xff, 0x00]), Some((Value::from(42), &[0xff, 0x00][..])));
        assert_eq!(only(&[0x18, 0x2a]), Some(Value::from(42)));
        assert_eq!(only(&[0x18, 0x2a, 0x00]), None);
    }

    #[test]
    fn a_key_that_is_there_twice_is_not_there() {
        let map = only(&[0xa3, 0x01, 0x02, 0x20, 0x03, 0x20, 0x04]).unwrap();
        assert_eq!((member(&map, 1), member(&map, -1), member(&map, 7)), (Some(&Value::from(2)), None, None));
        assert_eq!(member(&Value::from(1), 1), None);
    }

    #[test]
    fn what_says_more_than_it_has_is_refused_at_once() {
        let deep = [vec![0x81; MAX_DEPTH + 1], vec![0]].concat();
        let endless = vec![0x9f; 9_000];
        let large = [vec![0x59, 0xff, 0xff], vec![0; 0xffff]].concat();
        assert!(large.len() > MAX_BYTES);
        for wrong in [
            &[][..],
            // A byte string, a text, an array and a map of 2^64 - 1 items, and a text that goes on.
            &[0x5b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1],
            &[0x7b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1],
            &[0x9b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1],
            &[0xbb, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1],
            &[0x7f, 0x61],
            &[0x1c],
            &[0xff],
            &deep,
            &endless,
            &large,
        ] {
            assert_eq!(first(wrong), None, "{:x?}", &wrong[..wrong.len().min(9)]);
        }
    }
}
