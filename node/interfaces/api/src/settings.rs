//! Routes for the shop's settings.

use http::StatusCode;
use shop::settings::settings;
use shopnode_api_types::settings::{SettingsView, TimeZoneView};
use shopnode_app::settings::update_settings;
use shopnode_app::setup::check_setup;
use shopnode_gateway::Tagged;
use shopnode_operations as op;

use crate::adapter::Api;
use crate::pricing::zone::with_zone;

pub fn routes(api: &mut Api) {
    api.add(op::GetSettings, async |call, ()| {
        let seen = call.read(|view| Ok(SettingsView::from(&settings(view)?))).await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::GetTimeZone, async |call, ()| {
        let seen =
            call.read_records(|view| Ok(TimeZoneView { time_zone: settings(view)?.time_zone })).await?;
        with_zone(&call, seen.answer()?).await
    });
    api.add(op::GetSetup, async |call, ()| check_setup(&call).await?.answer());
    api.add(op::PatchSettings, async |call, body| {
        let (done, view) = update_settings(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
}
