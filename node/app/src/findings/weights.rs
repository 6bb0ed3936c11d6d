//! Finds goods that are shipped at the rate of a lighter parcel, because they have no weight.

use shop::pricing::shipping::Shipping;
use shopnode_api_types::cluster::FindingView;
use shopnode_gateway::{App, Problem};
use storage::Read;

use super::rules::finding;
use crate::pricing::survey::survey;

pub async fn find(app: &App) -> Result<Option<FindingView>, Problem> {
    let table = app.read_now(|view| Ok(view.get::<Shipping>(&())?))?.value;
    if !table.is_some_and(|table| table.uses_weight()) {
        return Ok(None);
    }
    let Some(sku) = survey(app).await?.weightless else { return Ok(None) };
    let cause = format!(
        "shipping depends on the weight, and variants such as {sku} have none, so buyers may pay too little"
    );
    Ok(Some(finding("weight_missing", None, cause, "shopctl explain weight_missing")))
}
