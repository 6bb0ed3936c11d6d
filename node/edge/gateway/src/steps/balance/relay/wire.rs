//! The frames of a relayed request. Nodes of different releases rely on these bytes.
//!
//! ```text
//! peer    version u8 = 1, if it accepts a request. Otherwise it drops the channel, as releases without the relay do
//! sender  a `RequestHead`, then the pieces of the body, then the end of its direction
//! peer    a `ResponseHead`, then the pieces of the body, then the end
//! ```
//!
//! Heads are written as the state's values are (bincode, positional). A dropped channel fails the body, so a part of a
//! body never passes for the whole.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use anyhow::{Context, Result};
use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::response::Response;
use futures::{StreamExt, stream};
use http::header::{CONTENT_LENGTH, HeaderName};
use http::{HeaderMap, Version};
use net::{FrameReceiver, FrameSender};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout;

use crate::connection::idle::LongDownload;
use crate::connection::listener::Channel;
use crate::connection::serve::Peer;

pub(super) const GREETING: &[u8] = &[1];
const PIECE_BYTES: usize = 64 << 10;
/// How long one piece may take.
const STALL_LIMIT: Duration = Duration::from_secs(60);

type Fields = Vec<(String, Vec<u8>)>;

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct RequestHead {
    client: IpAddr,
    channel: Channel,
    is_http2: bool,
    method: String,
    target: String,
    fields: Fields,
    has_body: bool,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ResponseHead {
    status: u16,
    fields: Fields,
    has_body: bool,
    is_long_download: bool,
}

impl RequestHead {
    pub(super) fn new(request: &Request, client: IpAddr) -> RequestHead {
        let mut fields = fields(request.headers());
        // This node has found the client's address. The peer may trust other proxies.
        fields.retain(|(name, _)| name != "x-forwarded-for");
        RequestHead {
            client,
            channel: request.extensions().get().copied().unwrap_or(Channel::Http),
            is_http2: request.version() == Version::HTTP_2,
            method: request.method().to_string(),
            target: request.uri().to_string(),
            fields,
            has_body: !request.body().is_end_stream(),
        }
    }

    pub(super) fn into_request(self, body: Body) -> Result<Request> {
        let mut request = Request::new(if self.has_body { body } else { Body::empty() });
        *request.version_mut() = if self.is_http2 { Version::HTTP_2 } else { Version::HTTP_11 };
        *request.method_mut() = self.method.parse()?;
        *request.uri_mut() = self.target.parse()?;
        *request.headers_mut() = headers(self.fields)?;
        request.extensions_mut().insert(Peer(SocketAddr::new(self.client, 0)));
        request.extensions_mut().insert(self.channel);
        Ok(request)
    }
}

impl ResponseHead {
    pub(super) fn new(response: &mut Response) -> ResponseHead {
        if let Some(length) = response.body().size_hint().exact().filter(|length| *length > 0) {
            response.headers_mut().insert(CONTENT_LENGTH, length.into());
        }
        ResponseHead {
            status: response.status().as_u16(),
            fields: fields(response.headers()),
            has_body: !response.body().is_end_stream(),
            is_long_download: response.extensions().get::<LongDownload>().is_some(),
        }
    }

    pub(super) fn into_response(self, body: Body) -> Result<Response> {
        let mut response = Response::new(if self.has_body { body } else { Body::empty() });
        *response.status_mut() = self.status.try_into()?;
        *response.headers_mut() = headers(self.fields)?;
        if self.is_long_download {
            response.extensions_mut().insert(LongDownload);
        }
        Ok(response)
    }
}

pub(super) async fn send(mut sender: Box<dyn FrameSender>, head: Vec<u8>, body: Body) -> Result<()> {
    timeout(STALL_LIMIT, sender.send(head.into())).await??;
    let mut chunks = body.into_data_stream();
    while let Some(chunk) = timeout(STALL_LIMIT, chunks.next()).await? {
        let chunk = chunk?;
        for piece in chunk.chunks(PIECE_BYTES) {
            timeout(STALL_LIMIT, sender.send(chunk.slice_ref(piece))).await??;
        }
    }
    Ok(sender.finish().await?)
}

pub(super) async fn receive_head<T: DeserializeOwned>(
    receiver: &mut dyn FrameReceiver,
    limit: Duration,
) -> Result<T> {
    let frame = timeout(limit, receiver.receive()).await??;
    Ok(storage::decode(&frame.context("the channel ended before the head")?)?)
}

/// Returns the remaining frames as a body, which keeps `slot` until it ends.
pub(super) fn receive_body(receiver: Box<dyn FrameReceiver>, slot: Option<OwnedSemaphorePermit>) -> Body {
    Body::from_stream(stream::try_unfold((receiver, slot), |(mut receiver, slot)| async move {
        let piece = timeout(STALL_LIMIT, receiver.receive()).await??;
        anyhow::Ok(piece.map(|piece| (piece, (receiver, slot))))
    }))
}

fn fields(headers: &HeaderMap) -> Fields {
    headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect()
}

fn headers(fields: Fields) -> Result<HeaderMap> {
    let mut headers = HeaderMap::new();
    for (name, value) in fields {
        headers.try_append(HeaderName::try_from(name)?, value.try_into()?)?;
    }
    Ok(headers)
}

#[cfg(test)]
mod tests {
    use super::{Body, Channel, Request, RequestHead, Response, ResponseHead};

    #[test]
    fn the_bytes_are_pinned() {
        let request = Request::post("/a").header("x-forwarded-for", "192.0.2.2").header("n", "v");
        let request = request.extension(Channel::Https).body(Body::from("x")).unwrap();
        let head = RequestHead::new(&request, [10, 0, 0, 1].into());
        assert_eq!(storage::encode(&head).unwrap(), b"\0\x0a\0\0\x01\x01\0\x04POST\x02/a\x01\x01n\x01v\x01");
        let head = ResponseHead::new(&mut Response::new(Body::from("x")));
        assert_eq!(storage::encode(&head).unwrap(), b"\xc8\x01\x0econtent-length\x011\x01\0");
    }
}
