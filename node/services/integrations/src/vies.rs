//! Asks the European Commission's VIES whether a VAT id is valid: `POST check-vat-number` of its REST API
//! (<https://ec.europa.eu/taxation_customs/vies/#/technical-information>).
//!
//! | answer | means |
//! | --- | --- |
//! | 200 with `valid` | valid or invalid; `requestIdentifier` is the consultation number |
//! | `errorWrappers` with `INVALID_INPUT` | invalid |
//! | `INVALID_REQUESTER_INFO` | the shop's own id is unknown: ask without it |
//! | `MS_MAX_CONCURRENT_REQ`, `GLOBAL_MAX_CONCURRENT_REQ`, also with `_TIME` | busy: try again |
//! | `IP_BLOCKED` | refused |
//! | any other error, also with status 200; no response | not known |

use reqwest::{Url, redirect, retry};
use serde_json::{Value, json};
use shop::pricing::tax::VatResult;
use shopnode_base::http_client;
use shopnode_telemetry::trace_fields;

use super::stripe::is_loopback;
use super::tax::TaxError;

const MAX_ANSWER_BYTES: usize = 64 * 1024;
const INVALID_REQUESTER: &str = "INVALID_REQUESTER_INFO";

#[derive(Debug)]
pub struct Vies {
    http: reqwest::Client,
    url: Url,
}

#[derive(Debug, Clone)]
pub struct Checked {
    pub result: VatResult,
    pub consultation_number: Option<String>,
    pub is_requester_invalid: bool,
}

impl Vies {
    pub fn new(url: Url) -> Result<Self, reqwest::Error> {
        let builder =
            http_client::builder(url.as_str()).redirect(redirect::Policy::none()).retry(retry::never());
        let http = if is_loopback(&url) { builder.no_proxy() } else { builder }.build()?;
        Ok(Self { http, url })
    }

    /// Checks an id on behalf of the shop's own. The caller sets the deadline.
    pub async fn check(&self, id: &str, requester: Option<&str>) -> Result<Checked, TaxError> {
        match self.ask(id, requester).await {
            Err(TaxError::Refused(code)) if code == INVALID_REQUESTER => {
                Ok(Checked { is_requester_invalid: true, ..self.ask(id, None).await? })
            }
            checked => checked,
        }
    }

    async fn ask(&self, id: &str, requester: Option<&str>) -> Result<Checked, TaxError> {
        let unavailable = |error: reqwest::Error| TaxError::Unavailable(error.to_string());
        let (country, number) = id.split_at_checked(2).unwrap_or_default();
        let mut question = json!({"countryCode": country, "vatNumber": number});
        if let Some((country, number)) = requester.and_then(|id| id.split_at_checked(2)) {
            question["requesterMemberStateCode"] = json!(country);
            question["requesterNumber"] = json!(number);
        }
        let mut response = self
            .http
            .post(self.url.clone())
            .headers(trace_fields(None))
            .json(&question)
            .send()
            .await
            .map_err(unavailable)?;
        let mut body = Vec::new();
        while body.len() <= MAX_ANSWER_BYTES
            && let Some(chunk) = response.chunk().await.map_err(unavailable)?
        {
            body.extend_from_slice(&chunk);
        }
        let status = response.status();
        let answer = serde_json::from_slice(&body).unwrap_or(Value::Null);
        let proof = answer["requestIdentifier"].as_str().filter(|number| (1..=64).contains(&number.len()));
        let checked = |result, consultation_number| Checked {
            result,
            consultation_number,
            is_requester_invalid: false,
        };
        match (
            answer["errorWrappers"][0]["error"].as_str(),
            answer["valid"].as_bool().filter(|_| status.is_success()),
        ) {
            (None, Some(true)) => Ok(checked(VatResult::Valid, proof.map(str::to_owned))),
            (None, Some(false)) | (Some("INVALID_INPUT"), _) => Ok(checked(VatResult::Invalid, None)),
            (Some(code), _) if code.contains("_MAX_CONCURRENT_REQ") => Err(TaxError::Busy),
            (Some(code @ (INVALID_REQUESTER | "IP_BLOCKED")), _) => Err(TaxError::Refused(code.to_owned())),
            (error, _) => {
                Err(TaxError::Unavailable(format!("status {status}: {:.64}", error.unwrap_or("no result"))))
            }
        }
    }
}
