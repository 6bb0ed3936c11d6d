//! PayPal: the buyer approves an order on its page, and the shop captures it.
//!
//! Sources: PayPal's OpenAPI documents Orders v2, Payments v2, Disputes v1 and Webhooks v1, and its page "Currency codes".

mod client;
mod disputes;
mod objects;
mod refunded;
pub mod webhooks;

use reqwest::Method;
use serde_json::{Value, json};
use shop::Timestamp;
use shop::payment::Dispute;
use shop::user::Address;

pub use self::client::PayPal;
use self::client::{path_id, unknown};
pub use self::objects::rules;
use self::objects::{capture_of, payment, text, write_money};
use crate::payment::{
    Call, CallError, Capture, CreateSession, Hint, HostedPayments, Observed, ObservedRefund, ObservedSession,
    PaymentStatus, Refund, Retrieve, codes,
};

/// The name of the adapter and of its connection.
pub const NAME: &str = "paypal";

const ORDERS: &str = "/v2/checkout/orders";
/// PayPal refuses to list disputes from more than 180 days ago.
const REACH_MILLIS: u64 = 179 * 24 * 60 * 60 * 1_000;
const ADDRESS_ISSUES: [&str; 4] =
    [codes::ADDRESS_INVALID, "city_required", "postal_code_required", "invalid_country_code"];
/// Refusals of a capture that say nothing against the merchant's account. So do all that start with `payer_`.
const DECLINES: [&str; 7] = [
    codes::ADDRESS_INVALID,
    "instrument_declined",
    "transaction_refused",
    "redirect_payer_for_alternate_funding",
    "max_number_of_payment_attempts_exceeded",
    "declined_due_to_related_txn",
    "order_not_approved",
];

impl HostedPayments for PayPal {
    fn create_session<'a>(&'a self, request: &'a CreateSession) -> Call<'a, ObservedSession> {
        self.within_deadline(async move {
            let address = request.purchase.shipping_address.as_ref().map(|address| address.reveal());
            let order = match self.post(ORDERS, &new_order(request, address)?, Some(&request.key)).await {
                // The buyer can no longer change the address, and PayPal needs it only for seller protection.
                Err(error) if ADDRESS_ISSUES.contains(&error.code()) => {
                    self.post(ORDERS, &new_order(request, None)?, Some(&request.key.of_fallback())).await?
                }
                created => created?,
            };
            Ok(payment(&order)?.into())
        })
    }

    fn retrieve_session<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedSession> {
        Box::pin(async move { Ok(self.retrieve(request).await?.into()) })
    }

    fn retrieve<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Observed> {
        self.within_deadline(async move {
            let order = self.order(&request.provider_id).await?;
            Ok(payment(&order)?.with_refunds(objects::refunds(&order)?))
        })
    }

    fn capture<'a>(&'a self, request: &'a Capture) -> Call<'a, Observed> {
        self.within_deadline(async move {
            let refusal = match self.send_capture(request).await {
                Err(error) if error.refusal().is_some() => error,
                captured => return payment(&captured?),
            };
            // An earlier call may be the reason, so the order decides.
            let order = self.order(&request.provider_id).await?;
            let seen = payment(&order)?;
            let code = refusal.code().to_owned();
            if capture_of(&order).is_object() {
                Ok(seen)
            } else if code == "order_already_captured" {
                Err(unknown(codes::IN_PROGRESS, "the order does not show its capture yet"))
            } else if code.starts_with("payer_") || DECLINES.contains(&code.as_str()) {
                Ok(Observed::new(
                    seen.provider_id,
                    seen.attempt_id,
                    PaymentStatus::Declined { code },
                    seen.amount,
                ))
            } else {
                Err(refusal)
            }
        })
    }

    fn refund<'a>(&'a self, request: &'a Refund) -> Call<'a, ObservedRefund> {
        self.within_deadline(async move {
            let order = self.order(&request.provider_id).await?;
            let id = &request.refund_id;
            let path = format!("/v2/payments/captures/{}/refund", path_id(text(&capture_of(&order)["id"]))?);
            // A refund that a restore has lost may have used this id.
            let invoice_id =
                request.key.namesakes().map_or_else(|| id.clone(), |count| format!("{id}-{count}"));
            let body =
                json!({"amount": write_money(request.amount)?, "invoice_id": invoice_id, "custom_id": id});
            match self.post(&path, &body, Some(&request.key)).await {
                // It was made before. If it counted as failed, staff would refund again.
                Err(error) if error.code() == "duplicate_invoice_id" => {
                    let made =
                        objects::refunds(&order)?.into_iter().find(|it| it.refund_id.as_ref() == Some(id));
                    made.ok_or_else(|| unknown(codes::IN_PROGRESS, "the order does not show the refund yet"))
                }
                refund => objects::refund(&refund?),
            }
        })
    }

    fn disputes<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Vec<Dispute>> {
        self.within_deadline(self.disputes_of(&request.provider_id))
    }

    fn changed_since(&self, since: Timestamp) -> Call<'_, Vec<Hint>> {
        self.within_deadline(self.disputed_since(within_reach(since)))
    }

    fn refunded_since(&self, since: Timestamp) -> Call<'_, Vec<Hint>> {
        Box::pin(self.refunds_since(within_reach(since), now()))
    }
}

fn now() -> Timestamp {
    Timestamp::from_millis(shopnode_base::clock::wall_us() / 1_000)
}

fn within_reach(since: Timestamp) -> Timestamp {
    since.max(now().minus_millis(REACH_MILLIS))
}

impl PayPal {
    /// PayPal may check the address only now. An order is captured at most once, so a second key is safe.
    async fn send_capture(&self, request: &Capture) -> Result<Value, CallError> {
        let path = format!("{ORDERS}/{}/capture", path_id(&request.provider_id)?);
        let refusal = match self.post(&path, &json!({}), Some(&request.key)).await {
            Err(error) if error.code() == codes::ADDRESS_INVALID => error,
            result => return result,
        };
        // An earlier call may have captured the order, so a refused patch decides nothing.
        if let Err(error) = self.remove_address(&request.provider_id).await
            && error.refusal().is_none()
        {
            return Err(error);
        }
        let repeated = self.post(&path, &json!({}), Some(&request.key.of_fallback())).await;
        repeated.map_err(|error| if error.code() == "missing_shipping_address" { refusal } else { error })
    }

    /// A patch cannot remove the address alone, but it can replace the purchase unit.
    async fn remove_address(&self, id: &str) -> Result<(), CallError> {
        let order = self.order(id).await?;
        let kept = ["reference_id", "amount", "description", "invoice_id", "custom_id"];
        let field = |name| Some((name, order["purchase_units"][0].get(name)?.clone()));
        let unit: Value = kept.into_iter().filter_map(field).collect();
        let patch =
            json!([{"op": "replace", "path": "/purchase_units/@reference_id=='default'", "value": unit}]);
        self.send(Method::PATCH, &format!("{ORDERS}/{}", path_id(id)?), Some(&patch), None).await.map(drop)
    }

    async fn order(&self, id: &str) -> Result<Value, CallError> {
        self.get(&format!("{ORDERS}/{}", path_id(id)?)).await
    }
}

/// The order has no items, because PayPal refuses one whose rounded lines do not add up to the total.
fn new_order(request: &CreateSession, address: Option<&Address>) -> Result<Value, CallError> {
    let cut = |text: &str, chars| String::from_iter(text.chars().take(chars));
    // `invoice_id` must be unique in the account, which several shops with the same order numbers may share.
    let mut unit = json!({
        "amount": write_money(request.amount)?,
        "description": cut(&request.title, 127),
        "invoice_id": request.attempt_id,
        "custom_id": request.attempt_id,
    });
    if let Some(address) = address {
        let fields = [
            ("address_line_1", address.line1.clone()),
            ("address_line_2", address.line2.clone().unwrap_or_default()),
            ("admin_area_2", cut(&address.city, 120)),
            ("admin_area_1", address.region.clone().unwrap_or_default()),
            ("postal_code", address.postal_code.clone().unwrap_or_default()),
            ("country_code", address.country.clone()),
        ];
        let fields: Value = fields.into_iter().filter(|(_, value)| !value.is_empty()).collect();
        unit["shipping"] = json!({"name": {"full_name": address.name}, "address": fields});
    }
    let mut context = json!({
        "shipping_preference": if address.is_some() { "SET_PROVIDED_ADDRESS" } else { "NO_SHIPPING" },
        "user_action": "PAY_NOW",
        "return_url": request.return_url.reveal(),
        "cancel_url": request.return_url.reveal(),
    });
    if !request.purchase.shop_name.is_empty() {
        context["brand_name"] = json!(cut(&request.purchase.shop_name, 127));
    }
    let source = json!({"paypal": {"experience_context": context}});
    Ok(json!({"intent": "CAPTURE", "purchase_units": [unit], "payment_source": source}))
}
