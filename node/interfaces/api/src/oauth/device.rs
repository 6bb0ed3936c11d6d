//! The device authorization endpoint (RFC 8628).

use shopnode_app::oauth::device::authorize_device;
use shopnode_gateway::{ClientAddress, Raw};
use shopnode_operations as op;

use super::error::answer;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::DeviceAuthorization, async |call, Raw(body)| {
        let address = ClientAddress(call.address);
        answer(&call.app, address, authorize_device(&call, address, &call.headers, &body).await)
    });
}
