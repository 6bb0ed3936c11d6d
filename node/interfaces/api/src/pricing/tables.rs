//! Routes for the tax table and the shipping table.

use axum::response::IntoResponse;
use http::StatusCode;
use shop::pricing::SetTax;
use shop::pricing::shipping::Shipping;
use shop::pricing::tax::Tax;
use shopnode_app::pricing::shipping_table::put_shipping_table;
use shopnode_app::pricing::tax_table::put_tax_table;
use shopnode_operations as op;
use storage::Read;

use super::last_change::{RuleKind, with_last_change};
use super::zone::with_zone;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetTax, async |call, ()| {
        let seen = call.read(|view| Ok(view.get::<Tax>(&())?)).await?;
        let response =
            if seen.value.is_some() { seen.answer()? } else { StatusCode::NO_CONTENT.into_response() };
        let response = with_last_change(&call, RuleKind::Tax, response).await?;
        with_zone(&call, response).await
    });
    api.add(op::PutTax, async |call, body| {
        Ok(put_tax_table(&call, body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::DeleteTax, async |call, ()| {
        Ok(call.execute(SetTax { table: None }, call.no_body()).await?.no_content())
    });
    api.add(op::GetShipping, async |call, ()| {
        let seen = call.read(|view| Ok(view.get::<Shipping>(&())?.unwrap_or_default())).await?;
        let response = seen.answer()?;
        let response = with_last_change(&call, RuleKind::Shipping, response).await?;
        with_zone(&call, response).await
    });
    api.add(op::PutShipping, async |call, body| {
        Ok(put_shipping_table(&call, body.value, body.fingerprint).await?.no_content())
    });
}
