//! Routes for the Stripe account, the mail server, and the settings of emails.

use http::StatusCode;
use shopnode_app::providers::{email, mail_server, meta, paypal, stripe};
use shopnode_gateway::{Tagged, json};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetStripe, async |call, ()| {
        let seen = stripe::find_stripe(&call).await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::ConnectStripe, async |call, body| {
        let (done, view) = stripe::connect_stripe(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::DisconnectStripe, async |call, ()| Ok(stripe::disconnect_stripe(&call).await?.no_content()));
    api.add(op::CheckStripe, async |call, _| json(StatusCode::OK, &stripe::check_stripe(&call).await?, None));
    api.add(op::ConnectPaypal, async |call, body| {
        let (done, view) = paypal::connect_paypal(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::GetMailServer, async |call, ()| {
        let seen = mail_server::find_mail_server(&call).await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PutMailServer, async |call, body| {
        let (done, view) = mail_server::set_mail_server(&call, Some(body.value), body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::DeleteMailServer, async |call, ()| {
        Ok(mail_server::set_mail_server(&call, None, call.no_body()).await?.0.no_content())
    });
    api.add(op::GetMeta, async |call, ()| meta::find_meta(&call).await?.answer());
    api.add(op::ConnectMeta, async |call, body| {
        let (done, view) = meta::set_meta_token(&call, Some(body.value), body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::DisconnectMeta, async |call, ()| {
        Ok(meta::set_meta_token(&call, None, call.no_body()).await?.0.no_content())
    });
    api.add(op::GetEmailSettings, async |call, ()| {
        let seen = email::find_email_settings(&call).await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PatchEmailSettings, async |call, body| {
        let (done, view) = email::update_email_settings(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::PreviewEmail, async |call, body| {
        json(
            StatusCode::OK,
            &email::preview_email(&call, body.value, call.app.public_base.clone()).await?,
            None,
        )
    });
    api.add(op::SendTestEmail, async |call, body| {
        json(StatusCode::OK, &email::send_test_email(&call, body.value).await?, None)
    });
}
