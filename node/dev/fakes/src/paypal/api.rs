//! Executes and refuses the API's requests.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{Query, State};
use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use http::{HeaderMap, Method, StatusCode, Uri};
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::account::{Account, Action, Order};
use super::{Shared, objects};
use crate::harness::lock;

const MAX_ORDERS: usize = 100_000;

/// A status with a body, or with the name of an issue.
pub(super) type Outcome = Result<(u16, Value), (u16, &'static str)>;
const NOT_FOUND: (u16, &str) = (404, "INVALID_RESOURCE_ID");

pub(super) async fn respond(
    State(account): State<Shared>,
    Query(query): Query<BTreeMap<String, String>>,
    (method, uri, headers): (Method, Uri, HeaderMap),
    bytes: Bytes,
) -> (StatusCode, Json<Value>) {
    let header = |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let mut account = lock(&account);
    let body = serde_json::from_slice::<Value>(&bytes).unwrap_or_default();
    let key = match header("paypal-request-id") {
        "" => account.new_id(),
        key => format!("{} {key}", uri.path()),
    };
    let token = header("authorization").strip_prefix("Bearer ").unwrap_or_default();
    let path = Vec::from_iter(uri.path().split('/').skip(1));
    let outcome = match (method.as_str(), path.as_slice()) {
        ("POST", ["v1", "oauth2", "token"]) => Ok(account.issue_token(header("authorization"), &bytes)),
        _ if account.tokens.get(token).is_none() => Err((401, "")),
        ("POST", _) if !body.is_object() => Err((400, "MALFORMED_REQUEST_JSON")),
        _ if header("paypal-request-id").len() > 108 => Err((400, "INVALID_STRING_LENGTH")),
        ("POST", ["v2", "checkout", "orders"]) => account.create_order(&key, body),
        ("GET", ["v2", "checkout", "orders", id]) => account.show_order(200, id),
        ("PATCH", ["v2", "checkout", "orders", id]) => account.replace_unit(id, &body[0]),
        ("POST", ["v2", "checkout", "orders", id, "capture"]) => account.capture_order(&key, id),
        ("POST", ["v2", "payments", "captures", id, "refund"]) => account.refund_capture(&key, id, &body),
        (_, ["v1", "customer", ..]) if !account.shows_disputes => Err((403, "")),
        ("GET", ["v1", "customer", "disputes"]) => account.list_disputes(&query),
        ("GET", ["v1", "customer", "disputes", id]) => (account.orders.values())
            .find(|order| order.dispute.as_ref().is_some_and(|dispute| dispute.id == *id))
            .map(|order| (200, objects::dispute(order, true)))
            .ok_or(NOT_FOUND),
        ("GET", ["v1", "reporting", "transactions"]) => account.list_transactions(&query),
        ("GET", ["v1", "notifications", "webhooks-events"]) => account.list_events(&query),
        ("GET", ["v1", "notifications", "webhooks"]) => Ok((200, json!({"webhooks": account.webhooks}))),
        ("POST", ["v1", "notifications", "webhooks"]) => account.create_webhook(body),
        ("DELETE", ["v1", "notifications", "webhooks", id]) => {
            let removed = account.webhooks.extract_if(.., |webhook| webhook["id"] == *id).count();
            if removed == 0 { Err(NOT_FOUND) } else { Ok((204, Value::Null)) }
        }
        _ => Err(NOT_FOUND),
    };
    let is_minimal =
        method == Method::POST && path.first() == Some(&"v2") && header("prefer") != "return=representation";
    let (status, body) = match outcome {
        Ok((status, Value::Object(mut fields))) if is_minimal => {
            fields.retain(|name, _| matches!(name.as_str(), "id" | "status" | "links"));
            (status, Value::Object(fields))
        }
        Ok(response) => response,
        Err((status, issue)) => (status, error(status, issue)),
    };
    (StatusCode::from_u16(status).unwrap_or_default(), Json(body))
}

/// The documents prescribe these messages.
fn error(status: u16, issue: &str) -> Value {
    let (name, message) = match status {
        400 => {
            ("INVALID_REQUEST", "Request is not well-formed, syntactically incorrect, or violates schema.")
        }
        401 => (
            "AUTHENTICATION_FAILURE",
            "Authentication failed due to missing authorization header, or invalid authentication credentials.",
        ),
        403 => ("NOT_AUTHORIZED", "Authorization failed due to insufficient permissions."),
        404 => ("RESOURCE_NOT_FOUND", "The specified resource does not exist."),
        _ => (
            "UNPROCESSABLE_ENTITY",
            "The requested action could not be performed, semantically incorrect, or failed business validation.",
        ),
    };
    let details = Vec::from_iter((!issue.is_empty()).then(|| json!({"issue": issue})));
    json!({"name": name, "message": message, "debug_id": "fake", "details": details})
}

pub(super) fn require(holds: bool, status: u16, issue: &'static str) -> Result<(), (u16, &'static str)> {
    if holds { Ok(()) } else { Err((status, issue)) }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

impl Account {
    fn issue_token(&mut self, authorization: &str, form: &[u8]) -> (u16, Value) {
        let pair = authorization.strip_prefix("Basic ").and_then(|pair| BASE64_STANDARD.decode(pair).ok());
        if !pair.is_some_and(|pair| pair.ends_with(format!(":{}", self.secret).as_bytes())) {
            return (
                401,
                json!({"error": "invalid_client", "error_description": "Client Authentication failed"}),
            );
        }
        if form != b"grant_type=client_credentials" {
            return (400, json!({"error": "unsupported_grant_type"}));
        }
        let token = self.new_id();
        self.tokens.insert(&token, ());
        (
            200,
            json!({"access_token": token, "token_type": "Bearer", "expires_in": self.tokens.lifetime.as_secs()}),
        )
    }

    fn show_order(&self, status: u16, id: &str) -> Outcome {
        Ok((status, objects::order(&self.order(id).ok_or(NOT_FOUND)?, &self.base_url)))
    }

    fn with_capture(&self, id: &str) -> Result<Order, (u16, &'static str)> {
        let has_it = |order: &&Order| order.capture.as_ref().is_some_and(|capture| capture.id == id);
        self.orders.values().rfind(has_it).cloned().ok_or(NOT_FOUND)
    }

    fn create_order(&mut self, key: &str, request: Value) -> Outcome {
        if let Some(id) = self.order_keys.get(key) {
            return self.show_order(200, id);
        }
        let unit = &request["purchase_units"][0];
        let context = &request["payment_source"]["paypal"]["experience_context"];
        require(request["intent"] == "CAPTURE" && unit.is_object(), 400, "MISSING_REQUIRED_PARAMETER")?;
        for value in [&unit["invoice_id"], &unit["custom_id"], &unit["description"], &context["brand_name"]] {
            let fits = (1..=127).contains(&text(value).chars().count());
            require(value.is_null() || fits, 400, "INVALID_STRING_LENGTH")?;
        }
        let amount = objects::read_money(&unit["amount"]).map_err(|issue| (422, issue))?;
        if context["shipping_preference"] == "SET_PROVIDED_ADDRESS" {
            let address = &unit["shipping"]["address"];
            require(!text(&address["admin_area_2"]).is_empty(), 422, "CITY_REQUIRED")?;
            require(!text(&address["postal_code"]).is_empty(), 422, "POSTAL_CODE_REQUIRED")?;
        }
        require(self.orders.len() < MAX_ORDERS, 422, "TRANSACTION_RECEIVING_LIMIT_EXCEEDED")?;
        let id = self.new_id();
        let order = Order {
            id: id.clone(),
            invoice_id: text(&unit["invoice_id"]).to_owned(),
            custom_id: text(&unit["custom_id"]).to_owned(),
            amount,
            request,
            approval: None,
            capture: None,
            refunds: Vec::new(),
            dispute: None,
            created_at: Instant::now(),
        };
        self.orders.insert(id.clone(), order);
        self.order_keys.insert(key, id.clone());
        self.show_order(201, &id)
    }

    fn replace_unit(&mut self, id: &str, patch: &Value) -> Outcome {
        let order = self.orders.get_mut(id).ok_or(NOT_FOUND)?;
        let is_unit = patch["op"] == "replace" && patch["path"] == "/purchase_units/@reference_id=='default'";
        require(is_unit, 422, "NOT_PATCHABLE")?;
        require(order.capture.is_none(), 422, "ORDER_ALREADY_COMPLETED")?;
        let unit = &patch["value"];
        require(self.removes_addresses || unit["shipping"].is_object(), 422, "MISSING_SHIPPING_ADDRESS")?;
        order.amount = objects::read_money(&unit["amount"]).map_err(|issue| (422, issue))?;
        text(&unit["invoice_id"]).clone_into(&mut order.invoice_id);
        text(&unit["custom_id"]).clone_into(&mut order.custom_id);
        order.request["purchase_units"][0] = unit.clone();
        Ok((204, Value::Null))
    }

    fn capture_order(&mut self, key: &str, id: &str) -> Outcome {
        if self.order_keys.get(key).is_some() {
            return self.show_order(200, id);
        }
        let mut order = self.order(id).ok_or(NOT_FOUND)?;
        require(order.capture.is_none(), 422, "ORDER_ALREADY_CAPTURED")?;
        let approval = order.approval.ok_or((422, "ORDER_NOT_APPROVED"))?;
        require(approval != Action::Decline, 422, "INSTRUMENT_DECLINED")?;
        let has_address = order.request["purchase_units"][0]["shipping"].is_object();
        require(approval != Action::RefuseAddress || !has_address, 422, "SHIPPING_ADDRESS_INVALID")?;
        let is_used =
            self.orders.values().any(|it| it.capture.is_some() && it.invoice_id == order.invoice_id);
        require(order.invoice_id.is_empty() || !is_used, 422, "DUPLICATE_INVOICE_ID")?;
        let is_pending = matches!(approval, Action::PayLater | Action::AwaitMerchant);
        self.capture(&mut order, if is_pending { "PENDING" } else { "COMPLETED" });
        self.order_keys.insert(key, order.id);
        self.show_order(201, id)
    }

    fn refund_capture(&mut self, key: &str, id: &str, request: &Value) -> Outcome {
        let mut order = self.with_capture(id)?;
        if let Some(refund) = order.refunds.iter().find(|it| self.refund_keys.get(key) == Some(&it.id)) {
            return Ok((201, objects::refund(refund)));
        }
        let amount = objects::read_money(&request["amount"]).map_err(|issue| (422, issue))?;
        let left = order.captured() - order.refunded();
        let is_charged_back = (order.dispute.as_ref())
            .is_some_and(|it| it.stage != "INQUIRY" && it.outcome != Some("RESOLVED_SELLER_FAVOUR"));
        require(amount.currency == order.amount.currency, 422, "REFUND_CAPTURE_CURRENCY_MISMATCH")?;
        let is_new = order.refunds.iter().all(|refund| request["invoice_id"] != refund.invoice_id);
        require(is_new, 422, "DUPLICATE_INVOICE_ID")?;
        require(order.captured() > 0, 422, "PENDING_CAPTURE")?;
        require(!is_charged_back, 422, "REFUND_NOT_PERMITTED_DUE_TO_CHARGEBACK")?;
        require(left > 0, 422, "CAPTURE_FULLY_REFUNDED")?;
        require(amount.amount <= left, 422, "REFUND_AMOUNT_EXCEEDED")?;
        let refund = self.refund(&mut order, amount, request);
        self.refund_keys.insert(key, refund.id.clone());
        Ok((201, objects::refund(&refund)))
    }

    fn list_disputes(&self, query: &BTreeMap<String, String>) -> Outcome {
        let number = |name: &str| query.get(name).and_then(|value| value.parse::<usize>().ok());
        let size = number("page_size").unwrap_or(10);
        let from = number("next_page_token").unwrap_or(0);
        let oldest_s = Timestamp::now().as_second() - 180 * 24 * 3_600;
        let after = query.get("update_time_after");
        let after_s = after.map_or(oldest_s, |time| time.parse().map_or(0, Timestamp::as_second));
        require((1..=50).contains(&size) && after_s >= oldest_s, 400, "INVALID_PARAMETER_VALUE")?;
        let transaction = query.get("disputed_transaction_id");
        let mut found = (self.orders.values().rev())
            .filter(|order| order.dispute.as_ref().is_some_and(|it| it.updated_s >= after_s))
            .filter(|order| transaction.is_none() || order.capture.as_ref().map(|it| &it.id) == transaction)
            .skip(from);
        let items = Vec::from_iter(found.by_ref().take(size).map(|order| objects::dispute(order, false)));
        let url = format!("{}/v1/customer/disputes", self.base_url);
        let mut links = vec![json!({"rel": "first", "href": url})];
        links.extend(
            found
                .next()
                .map(|_| json!({"rel": "next", "href": format!("{url}?next_page_token={}", from + size)})),
        );
        Ok((
            200,
            if items.is_empty() { json!({"links": links}) } else { json!({"items": items, "links": links}) },
        ))
    }

    fn create_webhook(&mut self, mut webhook: Value) -> Outcome {
        let is_valid = text(&webhook["url"]).starts_with("https://") && webhook["event_types"][0].is_object();
        require(is_valid, 400, "INVALID_PARAMETER_VALUE")?;
        require(
            self.webhooks.iter().all(|it| it["url"] != webhook["url"]),
            400,
            "WEBHOOK_URL_ALREADY_EXISTS",
        )?;
        require(self.webhooks.len() < 10, 400, "WEBHOOK_NUMBER_LIMIT_EXCEEDED")?;
        webhook["id"] = json!(self.new_id());
        self.webhooks.push(webhook.clone());
        Ok((201, webhook))
    }
}
