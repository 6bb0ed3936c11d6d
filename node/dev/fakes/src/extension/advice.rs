//! Advice at the checkout: the same response for every cart, valid or not. `PUT /fake/advice` sets it.

use axum::extract::State;
use axum::routing::put;
use axum::{Json, Router};
use serde_json::Value;

use super::{Fake, Shared};
use crate::harness::lock;

pub(super) fn routes() -> Router<Shared> {
    let set = async |State(fake): State<Shared>, Json(advice): Json<Value>| lock(&fake).set_advice(advice);
    Router::new().route("/fake/advice", put(set))
}

impl Fake {
    /// Sets the `data` of the response, and declares advice and rates in the manifest.
    pub fn set_advice(&mut self, advice: Value) {
        self.manifest.advice = true;
        self.manifest.shipping_rates = true;
        self.advice = advice;
    }
}
