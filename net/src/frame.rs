//! The format of requests, answers and channel frames on a stream.
//!
//! Nodes of different versions exchange these bytes during a rolling upgrade, so the tests below pin them. A
//! change needs a new version number and a reader for the old one.
//!
//! ```text
//! opening  version u8 = 1 | mode u8 (0 call, 1 channel) | group u32 BE | kind u8
//! frame    length u32 BE | body
//! answer   status u8 (0 done, 1 refused) | frame: the answer, or the reason (UTF-8)
//! ```

use bytes::{BufMut, Bytes, BytesMut};

use crate::{
    error::NetError,
    transport::{GroupId, Kind},
};

/// The version of all formats in this file.
pub const VERSION: u8 = 1;

/// The largest body of a frame, in bytes. Releases up to 0.4 send appends of up to 64 entries of 256 KiB each.
pub const MAX_FRAME_BYTES: usize = 24 * 1024 * 1024;

/// The length of [`Opening::encode`].
pub const OPENING_BYTES: usize = 7;

/// The purpose of a new stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// One request, one answer.
    Call,
    /// Frames in both directions until each side finishes.
    Channel,
}

/// The first bytes of every stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Opening {
    pub mode: Mode,
    pub group: GroupId,
    pub kind: Kind,
}

impl Opening {
    /// Returns the first bytes of the stream.
    pub fn encode(self) -> [u8; OPENING_BYTES] {
        let mode = match self.mode {
            Mode::Call => 0,
            Mode::Channel => 1,
        };
        let group = self.group.0.to_be_bytes();
        [VERSION, mode, group[0], group[1], group[2], group[3], self.kind.0]
    }

    /// Reads what [`Opening::encode`] wrote.
    ///
    /// # Errors
    /// [`NetError::BadFrame`] for another version or mode.
    pub fn decode(bytes: [u8; OPENING_BYTES]) -> Result<Opening, NetError> {
        let [version, mode, g0, g1, g2, g3, kind] = bytes;
        if version != VERSION {
            return Err(NetError::BadFrame(format!("version {version}, but this node supports {VERSION}")));
        }
        let mode = match mode {
            0 => Mode::Call,
            1 => Mode::Channel,
            other => return Err(NetError::BadFrame(format!("mode {other}"))),
        };
        Ok(Opening { mode, group: GroupId(u32::from_be_bytes([g0, g1, g2, g3])), kind: Kind(kind) })
    }
}

/// Encodes a frame: its length, then the body.
///
/// # Errors
/// [`NetError::TooLarge`].
pub fn encode(body: &[u8]) -> Result<Bytes, NetError> {
    check_length(body.len())?;
    let mut out = BytesMut::with_capacity(4 + body.len());
    out.put_u32(body.len() as u32);
    out.put_slice(body);
    Ok(out.freeze())
}

/// Reads the length from a frame's first four bytes. It is checked before any memory is allocated for the
/// frame.
///
/// # Errors
/// [`NetError::TooLarge`].
pub fn length(prefix: [u8; 4]) -> Result<usize, NetError> {
    let bytes = u32::from_be_bytes(prefix) as usize;
    check_length(bytes)?;
    Ok(bytes)
}

fn check_length(bytes: usize) -> Result<(), NetError> {
    if bytes > MAX_FRAME_BYTES {
        return Err(NetError::TooLarge { bytes, limit: MAX_FRAME_BYTES });
    }
    Ok(())
}

/// Encodes the answer to a call.
///
/// # Errors
/// [`NetError::TooLarge`].
pub fn encode_answer(answer: &Result<Bytes, String>) -> Result<Bytes, NetError> {
    let (status, body) = match answer {
        Ok(body) => (0, body.as_ref()),
        Err(why) => (1, why.as_bytes()),
    };
    check_length(body.len())?;
    let mut out = BytesMut::with_capacity(5 + body.len());
    out.put_u8(status);
    out.put_u32(body.len() as u32);
    out.put_slice(body);
    Ok(out.freeze())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_are_pinned() {
        let opening = Opening { mode: Mode::Channel, group: GroupId(0x01020304), kind: Kind(9) };
        assert_eq!(opening.encode(), [1, 1, 1, 2, 3, 4, 9]);
        assert_eq!(Opening::decode(opening.encode()), Ok(opening));
        assert_eq!(encode(b"ab").unwrap().as_ref(), [0, 0, 0, 2, b'a', b'b']);
        assert_eq!(encode_answer(&Ok(Bytes::from_static(b"x"))).unwrap().as_ref(), [0, 0, 0, 0, 1, b'x']);
        assert_eq!(encode_answer(&Err("n".into())).unwrap().as_ref(), [1, 0, 0, 0, 1, b'n']);
    }

    #[test]
    fn malformed_bytes_are_rejected() {
        assert!(matches!(Opening::decode([2, 0, 0, 0, 0, 1, 0]), Err(NetError::BadFrame(_))));
        assert!(matches!(Opening::decode([1, 7, 0, 0, 0, 1, 0]), Err(NetError::BadFrame(_))));
        assert!(matches!(length([0xff; 4]), Err(NetError::TooLarge { .. })));
        assert!(encode(&vec![0; MAX_FRAME_BYTES + 1]).is_err());
    }
}
