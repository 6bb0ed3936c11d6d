//! Lists of keys with numbers, packed into one value.
//!
//! A report reads many entries or sums, and each row and column that it gets from SQLite costs more than decoding
//! these bytes. An item is the length of its key, the key, and its numbers, which are zigzag varints like the length.

use rusqlite::types::Value;

pub(crate) fn pack<K: AsRef<[u8]>, const N: usize>(items: impl IntoIterator<Item = (K, [i64; N])>) -> Value {
    let mut bytes = Vec::new();
    for (key, numbers) in items {
        put(&mut bytes, key.as_ref().len() as i64);
        bytes.extend_from_slice(key.as_ref());
        numbers.into_iter().for_each(|number| put(&mut bytes, number));
    }
    Value::Blob(bytes)
}

/// Removes the first item. Returns `None` if there is no whole item.
pub(crate) fn take<'a, const N: usize>(bytes: &mut &'a [u8]) -> Option<(&'a [u8], [i64; N])> {
    let length = usize::try_from(number(bytes)?).ok()?;
    let key = bytes.split_off(..length)?;
    let mut numbers = [0; N];
    for slot in &mut numbers {
        *slot = number(bytes)?;
    }
    Some((key, numbers))
}

fn put(bytes: &mut Vec<u8>, number: i64) {
    let mut rest = ((number << 1) ^ (number >> 63)).cast_unsigned();
    while rest >= 0x80 {
        bytes.push(rest as u8 | 0x80);
        rest >>= 7;
    }
    bytes.push(rest as u8);
}

#[inline]
fn number(bytes: &mut &[u8]) -> Option<i64> {
    let mut zigzag = 0;
    for position in 0..10 {
        let byte = *bytes.split_off_first()?;
        zigzag |= u64::from(byte & 0x7f) << (7 * position);
        if byte < 0x80 {
            return Some((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed());
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::{Value, pack, take};

    #[test]
    fn items_are_read_as_they_were_packed() {
        let long = [7; 300];
        let numbers = [0, -1, 64, i64::MIN, i64::MAX];
        let Value::Blob(bytes) = pack([(&long[..], numbers), (&[], numbers)]) else { panic!("no blob") };
        let mut rest = bytes.as_slice();
        assert_eq!(take(&mut rest), Some((&long[..], numbers)));
        assert_eq!(take::<5>(&mut &rest[..rest.len() - 1]), None);
        assert_eq!((take(&mut rest), rest.len()), (Some((&long[..0], numbers)), 0));
    }
}
