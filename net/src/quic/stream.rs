//! Frames over one QUIC stream.

use std::sync::Arc;

use bytes::{Buf, Bytes, BytesMut};
use quinn::{Connection, RecvStream, SendStream};

use super::endpoint::CLOSE_DONE;
use crate::{
    error::NetError,
    frame,
    transport::{BoxFuture, Channel, FrameReceiver, FrameSender, NodeId},
};

/// The bytes read from the stream at once.
const READ_BYTES: usize = 64 * 1024;

/// The error code of a stream whose sender gave up.
const ABANDONED: u32 = 1;

/// Heartbeats, votes and read indices are smaller than this.
const SMALL_BYTES: usize = 512;

/// Lets a small request or answer pass the other streams of its connection, which take turns.
pub(super) fn prefer_if_small(tx: &SendStream, message: &[u8]) {
    if message.len() <= SMALL_BYTES {
        // An error means that the stream has already ended.
        let _ = tx.set_priority(1);
    }
}

/// Opens a channel over both directions of a stream. Each half keeps `connection` open.
pub(super) fn channel(
    peer: NodeId,
    tx: SendStream,
    receiver: StreamReceiver,
    connection: Option<Arc<OwnConnection>>,
) -> Channel {
    let sender = StreamSender { peer, tx, finished: false, _connection: connection.clone() };
    Channel {
        sender: Box::new(sender),
        receiver: Box::new(StreamReceiver { _connection: connection, ..receiver }),
    }
}

/// A connection that closes when it is dropped. Other handles to it exist, for example for metrics, and would
/// keep it open.
pub(super) struct OwnConnection(pub(super) Connection);

impl Drop for OwnConnection {
    fn drop(&mut self) {
        self.0.close(CLOSE_DONE.into(), b"done");
    }
}

struct StreamSender {
    peer: NodeId,
    tx: SendStream,
    finished: bool,
    _connection: Option<Arc<OwnConnection>>,
}

impl FrameSender for StreamSender {
    fn send(&mut self, body: Bytes) -> BoxFuture<'_, Result<(), NetError>> {
        Box::pin(async move {
            let frame = frame::encode(&body)?;
            self.tx.write_chunk(frame).await.map_err(|error| lost(self.peer, &error))
        })
    }

    fn finish(&mut self) -> BoxFuture<'_, Result<(), NetError>> {
        Box::pin(async move {
            self.finished = true;
            self.tx.finish().map_err(|error| lost(self.peer, &error))
        })
    }
}

/// quinn finishes a dropped stream, and the peer would take the channel for complete.
impl Drop for StreamSender {
    fn drop(&mut self) {
        if !self.finished {
            // An error means that the stream has already ended.
            let _ = self.tx.reset(ABANDONED.into());
        }
    }
}

/// Reads frames. It keeps partial frames between calls, so dropping a future loses nothing.
pub(super) struct StreamReceiver {
    peer: NodeId,
    rx: RecvStream,
    arrived: BytesMut,
    _connection: Option<Arc<OwnConnection>>,
}

impl StreamReceiver {
    pub(super) fn new(peer: NodeId, rx: RecvStream) -> StreamReceiver {
        StreamReceiver { peer, rx, arrived: BytesMut::new(), _connection: None }
    }

    /// Returns the next frame; `None` at the end of the stream.
    pub(super) async fn next(&mut self) -> Result<Option<Bytes>, NetError> {
        loop {
            if let Some(frame) = self.take_frame()? {
                return Ok(Some(frame));
            }
            if !self.read_more().await? {
                return if self.arrived.is_empty() {
                    Ok(None)
                } else {
                    Err(NetError::BadFrame("the stream ends inside a frame".into()))
                };
            }
        }
    }

    /// Reads exactly `N` bytes before the first frame.
    pub(super) async fn prefix<const N: usize>(&mut self) -> Result<[u8; N], NetError> {
        while self.arrived.len() < N {
            if !self.read_more().await? {
                return Err(NetError::BadFrame("the stream ends before its first frame".into()));
            }
        }
        let mut bytes = [0; N];
        self.arrived.copy_to_slice(&mut bytes);
        Ok(bytes)
    }

    fn take_frame(&mut self) -> Result<Option<Bytes>, NetError> {
        let Some((prefix, rest)) = self.arrived.split_first_chunk::<4>() else { return Ok(None) };
        let length = frame::length(*prefix)?;
        if rest.len() < length {
            return Ok(None);
        }
        self.arrived.advance(4);
        Ok(Some(self.arrived.split_to(length).freeze()))
    }

    async fn read_more(&mut self) -> Result<bool, NetError> {
        let chunk = self.rx.read_chunk(READ_BYTES, true).await.map_err(|error| lost(self.peer, &error))?;
        match chunk {
            Some(chunk) => {
                self.arrived.extend_from_slice(&chunk.bytes);
                Ok(true)
            }
            None => Ok(false),
        }
    }
}

impl FrameReceiver for StreamReceiver {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, NetError>> {
        Box::pin(self.next())
    }
}

/// Converts an error together with its causes: a stream error alone does not say why the connection ended.
pub(super) fn lost(peer: NodeId, error: &dyn std::error::Error) -> NetError {
    let mut why = error.to_string();
    let mut cause = error.source();
    while let Some(deeper) = cause {
        why = format!("{why}: {deeper}");
        cause = deeper.source();
    }
    NetError::Lost { peer, why }
}
