//! Serves one connection. As in Kafka, its requests are answered one after the other, and a broken one closes it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use bytes::{BufMut, Bytes};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::api_versions_response::ApiVersion;
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::{
    ApiVersionsResponse, InitProducerIdResponse, ProduceRequest, ProduceResponse, RequestHeader,
    ResponseHeader, SaslAuthenticateResponse, SaslHandshakeResponse,
};
use kafka_protocol::protocol::{Encodable, HeaderVersion};
use shop::Actor;
use shop::user::Scope;
use shopnode_gateway::verify::{self, BearerError};
use shopnode_gateway::{ClientAddress, Problem};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_util::either::Either;
use zeroize::Zeroizing;

use crate::Broker;
use crate::groups::Client;
use crate::request::{self, Request, SERVED};

/// The first byte of TLS (RFC 8446, section 5.1). No frame is so long that its length begins with it.
const TLS_HANDSHAKE: u8 = 22;
const SIGN_IN_WITHIN: Duration = Duration::from_secs(10);
/// Kafka's default for `connections.max.idle.ms`.
const IDLE: Duration = Duration::from_secs(600);
const WRITE_WITHIN: Duration = Duration::from_secs(30);
const MAX_GUEST_FRAME_BYTES: usize = 8 << 10;
/// A producer's largest batch must fit, so that it learns why it is refused.
const MAX_FRAME_BYTES: usize = 2 << 20;
/// A node that is cut off for longer sends its consumers to the others. An election takes less.
const MAX_SILENCE: Duration = Duration::from_secs(10);
const NO_PRODUCING: &str =
    "this port only serves consumers: publish with POST /admin/v1/topics/{name}/events";

pub async fn serve(broker: Arc<Broker>, stream: TcpStream, peer: SocketAddr) {
    let served = async {
        stream.set_nodelay(true)?;
        let signed_in = async {
            let mut first = [0];
            stream.peek(&mut first).await?;
            let stream = match &broker.tls {
                Some(tls) if first[0] == TLS_HANDSHAKE => {
                    Either::Left(tls.accept(stream).await?.context("a challenge")?)
                }
                _ if peer.ip().to_canonical().is_loopback() => Either::Right(stream),
                _ => bail!("TLS is required"),
            };
            let mut connection = Connection { broker: &broker, stream, peer };
            anyhow::Ok((connection.sign_in().await?, connection))
        };
        let (key, mut connection) = timeout(SIGN_IN_WITHIN, signed_in).await??;
        connection.serve(&key).await
    };
    if let Err(error) = served.await {
        tracing::debug!(%peer, %error, "closed a Kafka connection");
    }
}

struct Connection<'a, S> {
    broker: &'a Broker,
    stream: S,
    peer: SocketAddr,
}

impl<S: AsyncReadExt + AsyncWriteExt + Unpin> Connection<'_, S> {
    /// Returns the key of the client.
    async fn sign_in(&mut self) -> Result<Zeroizing<String>> {
        loop {
            let (header, request) = request::decode(self.read(MAX_GUEST_FRAME_BYTES).await?)?;
            let response = match request {
                Request::ApiVersions => api_versions(&header)?,
                Request::SaslHandshake(handshake) => {
                    let is_plain = handshake.mechanism.as_str() == "PLAIN";
                    let response = SaslHandshakeResponse::default()
                        .with_error_code(if is_plain {
                            0
                        } else {
                            ResponseError::UnsupportedSaslMechanism.code()
                        })
                        .with_mechanisms(vec!["PLAIN".into()]);
                    self.write(&encode(&header, response)?).await?;
                    if is_plain && header.request_api_version == 0 {
                        // After this version, the credentials and the response are frames of their own (KIP-152).
                        let message = self.read(MAX_GUEST_FRAME_BYTES).await?;
                        let key = self.authenticate(&message).await?.map_err(|refusal| anyhow!(refusal))?;
                        return self.write(&[]).await.map(|()| key);
                    }
                    continue;
                }
                Request::SaslAuthenticate(sasl) => {
                    let key = self.authenticate(&sasl.auth_bytes).await?;
                    let mut response = SaslAuthenticateResponse::default();
                    if let Err(refusal) = key {
                        response.error_code = ResponseError::SaslAuthenticationFailed.code();
                        response.error_message = Some(refusal.into());
                    }
                    self.write(&encode(&header, response)?).await?;
                    return key.map_err(|refusal| anyhow!(refusal));
                }
                _ => bail!("SASL/PLAIN is required"),
            };
            self.write(&response).await?;
        }
    }

    /// Returns the key in a message of RFC 4616, or why it is refused. Clients give up after a refusal, and retry after an
    /// error.
    async fn authenticate(&mut self, message: &[u8]) -> Result<Result<Zeroizing<String>, &'static str>> {
        let text = Zeroizing::new(String::from_utf8_lossy(message).into_owned());
        let [_, "key", key] = Vec::from_iter(text.split('\0'))[..] else {
            return Ok(Err("the user name must be `key`, and the password an API key"));
        };
        let app = &self.broker.app;
        let key = key.trim();
        let mut checked = verify::bearer(app, key).await.map_err(failed)?;
        if checked.is_err() {
            app.rate_limits.charge_failure(ClientAddress(self.peer.ip())).map_err(failed)?;
        }
        if checked == Err(BearerError::Unknown) {
            verify::catch_up(app).await.map_err(failed)?;
            checked = verify::bearer(app, key).await.map_err(failed)?;
        }
        Ok(match checked {
            Ok(principal) if principal.has(Scope::EventsRead) => Ok(Zeroizing::new(key.to_owned())),
            Ok(_) => Err("this key lacks the scope events:read"),
            Err(_) => Err("the key is invalid: it has expired, was revoked, or was not issued by this shop"),
        })
    }

    async fn serve(&mut self, key: &str) -> Result<()> {
        let broker = self.broker;
        loop {
            let (header, request) = request::decode(timeout(IDLE, self.read(MAX_FRAME_BYTES)).await??)?;
            let actor = broker.admit(key).await?;
            let response = match request {
                Request::ApiVersions => api_versions(&header),
                Request::Metadata(request) => {
                    encode(&header, broker.metadata(request, header.request_api_version)?)
                }
                Request::FindCoordinator(request) => encode(&header, broker.find_coordinator(&request)),
                Request::ListOffsets(request) => encode(&header, broker.list_offsets(request).await?),
                Request::Fetch(request) => {
                    let response = broker.fetch(request).await?;
                    // The key may have been revoked while the request waited.
                    broker.admit(key).await.and_then(|_| encode(&header, response))
                }
                Request::JoinGroup(request) => {
                    let id = header.client_id.as_deref().unwrap_or_default().to_owned();
                    let client = Client { id, host: self.peer.ip().to_canonical().to_string() };
                    encode(&header, broker.join(request, client).await?)
                }
                Request::SyncGroup(request) => encode(&header, broker.sync(request).await),
                Request::Heartbeat(request) => encode(&header, broker.heartbeat(&request)),
                Request::LeaveGroup(request) => encode(&header, broker.leave(&request)),
                Request::ListGroups(_) => encode(&header, broker.list_groups().await?),
                Request::DescribeGroups(request) => encode(&header, broker.describe_groups(request).await?),
                Request::OffsetFetch(request) => encode(&header, broker.committed(request).await?),
                Request::OffsetCommit(request) => encode(&header, broker.commit(request, actor).await?),
                // Such a producer expects no response.
                Request::Produce(request) if request.acks == 0 => bail!(NO_PRODUCING),
                Request::Produce(request) => encode(&header, refuse(request)),
                Request::InitProducerId(_) => {
                    let refused = ResponseError::ClusterAuthorizationFailed.code();
                    encode(&header, InitProducerIdResponse::default().with_error_code(refused))
                }
                Request::SaslHandshake(_) | Request::SaslAuthenticate(_) => {
                    bail!("the client has signed in already")
                }
            };
            self.write(&response?).await?;
        }
    }

    async fn read(&mut self, max_bytes: usize) -> Result<Bytes> {
        let length = self.stream.read_u32().await? as usize;
        ensure!(length <= max_bytes, "a frame has {length} bytes, but the maximum is {max_bytes}");
        let mut frame = vec![0; length];
        self.stream.read_exact(&mut frame).await?;
        Ok(frame.into())
    }

    async fn write(&mut self, frame: &[u8]) -> Result<()> {
        let mut bytes = Vec::with_capacity(4 + frame.len());
        bytes.put_u32(frame.len().try_into()?);
        bytes.put_slice(frame);
        let written = async { self.stream.write_all(&bytes).await.and(self.stream.flush().await) };
        Ok(timeout(WRITE_WITHIN, written).await??)
    }
}

impl Broker {
    /// Checks before each request that the key is still valid, and that this node's state is worth reading.
    async fn admit(&self, key: &str) -> Result<Actor> {
        let is_in_touch = self.app.health.silence().is_some_and(|silence| silence < MAX_SILENCE);
        ensure!(is_in_touch && self.app.core.is_trusted(), "this node cannot serve");
        let principal = verify::bearer(&self.app, key).await.map_err(failed)?.ok();
        Ok(principal
            .filter(|principal| principal.has(Scope::EventsRead))
            .context("the key is no longer valid")?
            .actor())
    }
}

pub fn failed(problem: Problem) -> anyhow::Error {
    anyhow!("{}", problem.detail())
}

fn encode<R: Encodable + HeaderVersion>(request: &RequestHeader, response: R) -> Result<Vec<u8>> {
    let version = request.request_api_version;
    let mut frame = Vec::new();
    ResponseHeader::default()
        .with_correlation_id(request.correlation_id)
        .encode(&mut frame, R::header_version(version))?;
    response.encode(&mut frame, version)?;
    Ok(frame)
}

fn api_versions(request: &RequestHeader) -> Result<Vec<u8>> {
    let served = SERVED.iter().filter_map(|(api, layouts)| {
        let min = *layouts.first()?.0.start();
        let max = *layouts.last()?.0.end();
        Some(ApiVersion::default().with_api_key(*api as i16).with_min_version(min).with_max_version(max))
    });
    let response = ApiVersionsResponse::default().with_api_keys(served.collect());
    if (0..=3).contains(&request.request_api_version) {
        return encode(request, response);
    }
    // KIP-511: the client then asks again in a version of the list.
    let oldest = request.clone().with_request_api_version(0);
    encode(&oldest, response.with_error_code(ResponseError::UnsupportedVersion.code()))
}

fn refuse(request: ProduceRequest) -> ProduceResponse {
    let refused = PartitionProduceResponse::default()
        .with_error_code(ResponseError::TopicAuthorizationFailed.code())
        .with_base_offset(-1)
        .with_error_message(Some(NO_PRODUCING.into()));
    let topics = request.topic_data.into_iter().map(|topic| {
        let partitions =
            topic.partition_data.iter().map(|partition| refused.clone().with_index(partition.index));
        TopicProduceResponse::default().with_partition_responses(partitions.collect()).with_name(topic.name)
    });
    ProduceResponse::default().with_responses(topics.collect())
}
