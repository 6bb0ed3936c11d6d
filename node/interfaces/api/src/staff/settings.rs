//! Routes for the settings that apply to staff.

use shop::staff::settings;
use shopnode_api_types::staff::StaffSettings;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetStaffSettings, async |call, ()| {
        call.read(|view| Ok(StaffSettings::from(&settings(view)?))).await?.answer()
    });
    api.add(op::PutStaffSettings, async |call, body| {
        Ok(call.execute(body.value.command()?, body.fingerprint).await?.no_content())
    });
}
