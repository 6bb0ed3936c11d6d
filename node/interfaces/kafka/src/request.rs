//! The requests that are served, and how they are decoded.

use std::ops::RangeInclusive;

use anyhow::{Context, Result, anyhow, bail, ensure};
use bytes::{Buf, Bytes};
use kafka_protocol::messages::{self, ApiKey, RequestHeader};
use kafka_protocol::protocol::Decodable;

/// The most items in all arrays of a request.
const MAX_ITEMS: usize = 20_000;

/// The fields of some versions of a request, up to its last array: a digit is an integer of that many bytes, `s` a string, `b`
/// bytes, and brackets enclose the item of an array.
type Layout = (RangeInclusive<i16>, &'static str);

macro_rules! requests {
    ($($api:ident($message:ident): $($versions:expr => $layout:literal),+;)*) => {
        #[derive(Debug)]
        #[expect(dead_code, reason = "some responses do not depend on the request")]
        pub enum Request {
            /// Its body is not needed, and its response has a form for unknown versions.
            ApiVersions,
            $($api(messages::$message),)*
        }

        pub const SERVED: &[(ApiKey, &[Layout])] =
            &[(ApiKey::ApiVersions, &[(0..=3, "")]), $((ApiKey::$api, &[$(($versions, $layout)),+]),)*];

        fn decode_body(api: ApiKey, version: i16, body: &mut Bytes) -> Result<Request> {
            Ok(match api {
                $(ApiKey::$api => Request::$api(Decodable::decode(body, version)?),)*
                _ => Request::ApiVersions,
            })
        }
    };
}

// Each with an array ends before the version with compact arrays (KIP-482). Clients of Kafka 4 still speak these (KIP-896).
requests! {
    SaslHandshake(SaslHandshakeRequest): 0..=1 => "";
    SaslAuthenticate(SaslAuthenticateRequest): 0..=2 => "";
    Metadata(MetadataRequest): 0..=8 => "[s]";
    ListOffsets(ListOffsetsRequest): 1..=1 => "4[s[48]]", 2..=3 => "41[s[48]]", 4..=5 => "41[s[448]]";
    Fetch(FetchRequest): 4..=4 => "44441[s[484]]", 5..=6 => "44441[s[4884]]", 7..=8 => "4444144[s[4884]][s[4]]",
        9..=11 => "4444144[s[44884]][s[4]]";
    FindCoordinator(FindCoordinatorRequest): 0..=2 => "";
    JoinGroup(JoinGroupRequest): 0..=0 => "s4ss[sb]", 1..=4 => "s44ss[sb]", 5..=5 => "s44sss[sb]";
    SyncGroup(SyncGroupRequest): 0..=2 => "s4s[sb]", 3..=3 => "s4ss[sb]";
    Heartbeat(HeartbeatRequest): 0..=3 => "";
    LeaveGroup(LeaveGroupRequest): 0..=2 => "";
    ListGroups(ListGroupsRequest): 0..=2 => "";
    DescribeGroups(DescribeGroupsRequest): 0..=4 => "[s]";
    OffsetFetch(OffsetFetchRequest): 1..=5 => "s[s[4]]";
    OffsetCommit(OffsetCommitRequest): 2..=4 => "s4s8[s[48s]]", 5..=5 => "s4s[s[48s]]", 6..=6 => "s4s[s[484s]]",
        7..=7 => "s4ss[s[484s]]";
    Produce(ProduceRequest): 3..=8 => "s24[s[4b]]";
    InitProducerId(InitProducerIdRequest): 0..=1 => "";
}

/// Decodes a frame without its length.
pub fn decode(mut frame: Bytes) -> Result<(RequestHeader, Request)> {
    let mut start = &frame[..];
    let key = start.try_get_i16()?;
    let version = start.try_get_i16()?;
    let correlation_id = start.try_get_i32()?;
    let api = ApiKey::try_from(key).map_err(|()| anyhow!("unknown request {key}"))?;
    if api == ApiKey::ApiVersions {
        let header =
            RequestHeader::default().with_request_api_version(version).with_correlation_id(correlation_id);
        return Ok((header, Request::ApiVersions));
    }
    let mut layouts = SERVED.iter().filter(|(served, _)| *served == api).flat_map(|(_, layouts)| *layouts);
    let layout = layouts.find(|(versions, _)| versions.contains(&version));
    let (_, layout) = layout.with_context(|| format!("version {version} of {api:?} is not served"))?;
    let header = RequestHeader::decode(&mut frame, api.request_header_version(version))?;
    // The library allocates an array by the length that it claims, which would end the process.
    skip(layout.as_bytes(), &mut &frame[..], &mut 0)?;
    Ok((header, decode_body(api, version, &mut frame)?))
}

/// Checks that the body has the fields of a layout, and counts the items of its arrays.
fn skip(mut layout: &[u8], body: &mut &[u8], items: &mut usize) -> Result<()> {
    while let Some(field) = layout.split_off_first() {
        let length = match field {
            b's' => body.try_get_i16()?.max(0) as usize,
            b'b' => body.try_get_i32()?.max(0) as usize,
            b'[' => {
                let mut depth = 1;
                let is_end = |field: &u8| {
                    depth += i32::from(*field == b'[') - i32::from(*field == b']');
                    depth == 0
                };
                let (item, rest) =
                    layout.split_at(layout.iter().position(is_end).context("a layout is wrong")?);
                let count = body.try_get_i32()?.max(0) as usize;
                *items += count;
                ensure!(*items <= MAX_ITEMS, "the request has more than {MAX_ITEMS} items");
                (0..count).try_for_each(|_| skip(item, body, items))?;
                layout = rest;
                0
            }
            b']' => 0,
            digit => usize::from(digit - b'0'),
        };
        if body.split_off(..length).is_none() {
            bail!("the request is cut short");
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use bytes::{BufMut, Bytes};

    use super::{ApiKey, SERVED, decode};

    /// Returns a request with one item in each array. Zeros fill the fields after the layout.
    fn sample(api: ApiKey, version: i16, layout: &str) -> Vec<u8> {
        let mut frame = [(api as i16).to_be_bytes(), version.to_be_bytes(), [0; 2], [0, 7], [0; 2]].concat();
        if api == ApiKey::SaslAuthenticate && version == 2 {
            // A header without tagged fields, and empty compact bytes.
            frame.put_slice(&[0, 1]);
        }
        for field in layout.bytes() {
            match field {
                b's' => frame.put_slice(&[0, 1, b's']),
                b'b' => frame.put_slice(&[0, 0, 0, 1, b'b']),
                b'[' => frame.put_i32(1),
                b']' => {}
                // As the length of a string or an array, this would be refused.
                digit => frame.put_bytes(0x7f, usize::from(digit - b'0')),
            }
        }
        frame.put_bytes(0, 12);
        frame
    }

    #[test]
    fn layouts_agree_with_the_library_and_are_fuzzed() {
        let mut samples = Vec::new();
        for (api, layouts) in SERVED {
            for (versions, layout) in *layouts {
                samples.extend(versions.clone().map(|version| sample(*api, version, layout)));
            }
        }
        shopnode_fuzz::fuzz(&samples, |frame| decode(Bytes::copy_from_slice(frame)).is_ok());
    }

    #[test]
    fn credentials_may_be_compact() {
        assert!(decode(sample(ApiKey::SaslAuthenticate, 2, "").into()).is_ok());
    }

    #[test]
    fn an_array_is_not_allocated_by_the_length_that_it_claims() {
        let frame = [0, 3, 0, 1, 0, 0, 0, 7, 0, 0, 0x7f, 0xff, 0xff, 0xff];
        assert!(decode(Bytes::copy_from_slice(&frame)).unwrap_err().to_string().contains("items"));
    }
}
