//! Routes for the storefront's settings.

use http::StatusCode;
use shop::settings::settings;
use shop::storefront::{live_edited_texts, storefront};
use shopnode_api_types::storefront::{PublicStorefrontView, StorefrontView, keep_third_level};
use shopnode_app::services::{list_services, set_services};
use shopnode_app::storefront::update_storefront;
use shopnode_cluster::replica::changes::STOREFRONT;
use shopnode_gateway::Tagged;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetStorefront, async |call, ()| {
        let mut seen = call.read_records(|view| Ok(StorefrontView::from(storefront(view)?))).await?;
        seen.value.is_rehearsal = call.app.backups.settings.is_rehearsal;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PatchStorefront, async |call, body| {
        let mut patch = body.value;
        keep_third_level(
            &mut patch,
            &call.read_records(|view| Ok(storefront(view)?)).await?.value.settings.menus,
        );
        let (done, mut view) = update_storefront(&call, patch, body.fingerprint).await?;
        view.is_rehearsal = call.app.backups.settings.is_rehearsal;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::GetServices, async |call, ()| {
        let seen = list_services(&call).await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PutServices, async |call, body| {
        let (done, view) = set_services(&call, body.value.read()?, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::GetStoreStorefront, async |call, ()| {
        call.catch_up().await?;
        let hidden = call.viewer()?.hidden;
        let seen = call.app.read_now(|view| {
            let edited = live_edited_texts(view)?;
            let mut shown = storefront(view)?.settings;
            for translations in shown.translations.values_mut() {
                *translations = edited.shown(translations);
            }
            Ok(PublicStorefrontView::of(settings(view)?, shown, hidden))
        });
        seen?.answer_public(&call, STOREFRONT)
    });
}
