//! Requests of devices without a browser (RFC 8628). The device shows a code of eight letters. The person types it on a page of
//! the shop, signed in on another device.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use super::Person;
use crate::ids::{ClientId, GrantId};
use crate::table;
use crate::time::Timestamp;
use crate::user::Scopes;

/// How long a device can wait: 10 minutes.
pub const DEVICE_MILLIS: u64 = 10 * 60 * 1_000;
/// The maximum number of old requests that a command removes when it adds one.
const SWEPT_PER_COMMAND: usize = 4;

table!(
    /// Requests that wait for an answer, or for their device. A grant gets the id of its request.
    DeviceRequests: GrantId => DeviceRequest,
    audit: None, secrets: Keep("hashed with the old seal key"), files: None, personal: None;

    /// The requests by the tag of the code that people type.
    DeviceRequestsByCode: [u8; 32] => GrantId,
    audit: None, secrets: None, files: None, personal: None;
);

/// The request of a device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceRequest {
    pub client: ClientId,
    pub scopes: Scopes,
    /// The tag of the code that people type.
    pub code: [u8; 32],
    pub answer: Option<DeviceAnswer>,
}

storage::versioned!(DeviceRequest, 1);

/// What a person has answered to a device. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeviceAnswer {
    Allowed { person: Person, signed_in_at: Timestamp },
    Refused,
}

/// Returns a request that is not too old.
pub fn device(read: &dyn ReadBytes, id: GrantId, now: Timestamp) -> Result<Option<DeviceRequest>, Fault> {
    Ok(read.get::<DeviceRequests>(&id)?.filter(|_| !is_over(id, now)))
}

/// Returns the request with this code, if it waits for an answer.
pub fn device_by_code(
    read: &dyn ReadBytes,
    code: [u8; 32],
    now: Timestamp,
) -> Result<Option<(GrantId, DeviceRequest)>, Fault> {
    let Some(id) = read.get::<DeviceRequestsByCode>(&code)? else { return Ok(None) };
    let found = device(read, id, now)?.filter(|request| request.answer.is_none());
    Ok(found.map(|request| (id, request)))
}

fn is_over(id: GrantId, now: Timestamp) -> bool {
    now.since(id.created_at()) >= DEVICE_MILLIS
}

pub(super) fn remove(tx: &mut Txn<'_>, id: GrantId, request: &DeviceRequest) -> Result<(), Fault> {
    tx.delete::<DeviceRequests>(&id)?;
    tx.delete::<DeviceRequestsByCode>(&request.code)?;
    Ok(())
}

/// Removes some of the requests that are too old.
pub(super) fn sweep(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    let oldest: Vec<_> =
        tx.scan::<DeviceRequests>(Span::all()).take(SWEPT_PER_COMMAND).collect::<Result<_, _>>()?;
    for (id, request) in oldest.into_iter().filter(|(id, _)| is_over(*id, now)) {
        remove(tx, id, &request)?;
    }
    Ok(())
}
