//! Payments on a page of the provider, and their refunds.

use serde::{Deserialize, Serialize};
use shop::money::MAX_AMOUNT_MINOR;
use shop::user::Address;
use shop::{Money, Timestamp};
use utoipa::ToSchema;

use crate::response::{require_id, require_list, require_url};
use crate::{Call, NOT_FOUND, Violation, require};

/// Creates a page on which the buyer pays. No money moves before that. A repeated key returns the same payment.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CreatePayment {
    pub key: String,
    pub amount: Money,
    /// What the buyer pays for, such as `Order 1001`.
    pub description: String,
    pub order_number: u64,
    /// The buyer's language, such as `de`.
    pub language: Option<String>,
    /// This and the address are only sent if the merchant lets the extension see personal data.
    pub email: Option<String>,
    pub shipping_address: Option<Address>,
    /// Where the buyer goes afterwards, whatever the result. Do not log it.
    pub return_url: String,
    pub callback_url: Option<String>,
    /// When the page should expire, if the service lets you choose.
    pub expires_at: Timestamp,
}

/// Returns the payment that was created with a key. The shop asks when it has missed the response.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct FindPayment {
    pub key: String,
}

/// Returns a payment as it is now.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct GetPayment {
    pub id: String,
}

/// Takes the whole amount of an `approved` payment. A payment with another status is returned as it is.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CapturePayment {
    pub id: String,
}

/// Closes the page, so that it can no longer be paid. If that is not possible, the payment is returned as it is.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CancelPayment {
    pub id: String,
}

/// Refunds all or part of a payment. A repeated key returns the same refund.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CreateRefund {
    pub key: String,
    pub payment_id: String,
    pub amount: Money,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Payment {
    /// The service's ID, or your own.
    #[schema(pattern = "^[!-~]{1,200}$")]
    pub id: String,
    /// The key with which it was created.
    pub key: String,
    pub status: PaymentStatus,
    /// The amount as the service reports it, before refunds.
    pub amount: Money,
    /// Whether it is paid with test money.
    pub test_mode: bool,
    /// The page on which the buyer pays. Required while the payment is `open`.
    #[schema(max_length = 2048)]
    pub url: Option<String>,
    /// All its refunds, including those made outside the shop. The shop may send a refund again if it is missing here.
    #[schema(max_items = 250)]
    pub refunds: Vec<Refund>,
}

/// `open` waits for the buyer, `approved` for `payment.capture`, and `processing` for a bank. The others are final: a
/// refunded payment stays `paid`, and an expired one is `canceled`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PaymentStatus {
    Open,
    Approved,
    Processing,
    Paid,
    Failed,
    Canceled,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Refund {
    #[schema(pattern = "^[!-~]{1,200}$")]
    pub id: String,
    /// The key with which it was created, however long ago. Null if it was made outside the shop.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required = true)]
    pub key: Option<String>,
    pub status: RefundStatus,
    pub amount: Money,
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundStatus {
    Processing,
    Succeeded,
    Failed,
}

impl Call for CreatePayment {
    const TYPE: &'static str = "payment.create";
    const REFUSALS: Option<&'static [&'static str]> = None;
    const MAY_BE_PENDING: bool = true;
    type Output = Payment;

    fn check(&self, payment: &Payment) -> Result<(), Violation> {
        require(payment.key == self.key, "key", "the key of the request")?;
        require_amount(payment.amount, self.amount)?;
        payment.check(&payment.id)
    }
}

impl Call for FindPayment {
    const TYPE: &'static str = "payment.find";
    const REFUSALS: Option<&'static [&'static str]> = Some(&[NOT_FOUND]);
    const MAY_BE_PENDING: bool = true;
    type Output = Payment;

    fn check(&self, payment: &Payment) -> Result<(), Violation> {
        require(payment.key == self.key, "key", "the key of the request")?;
        payment.check(&payment.id)
    }
}

impl Call for GetPayment {
    const TYPE: &'static str = "payment.get";
    const REFUSALS: Option<&'static [&'static str]> = Some(&[NOT_FOUND]);
    type Output = Payment;

    fn check(&self, payment: &Payment) -> Result<(), Violation> {
        payment.check(&self.id)
    }
}

impl Call for CapturePayment {
    const TYPE: &'static str = "payment.capture";
    const REFUSALS: Option<&'static [&'static str]> = None;
    const MAY_BE_PENDING: bool = true;
    type Output = Payment;

    fn check(&self, payment: &Payment) -> Result<(), Violation> {
        payment.check(&self.id)
    }
}

impl Call for CancelPayment {
    const TYPE: &'static str = "payment.cancel";
    const REFUSALS: Option<&'static [&'static str]> = Some(&[NOT_FOUND]);
    type Output = Payment;

    fn check(&self, payment: &Payment) -> Result<(), Violation> {
        payment.check(&self.id)
    }
}

impl Call for CreateRefund {
    const TYPE: &'static str = "refund.create";
    const REFUSALS: Option<&'static [&'static str]> = None;
    const MAY_BE_PENDING: bool = true;
    type Output = Refund;

    fn check(&self, refund: &Refund) -> Result<(), Violation> {
        require_id(&refund.id, "id", 200)?;
        require(refund.key.as_ref() == Some(&self.key), "key", "the key of the request")?;
        require_amount(refund.amount, self.amount)
    }
}

impl Payment {
    fn check(&self, id: &str) -> Result<(), Violation> {
        let is_positive = |money: Money| (1..=MAX_AMOUNT_MINOR).contains(&money.amount);
        require_id(&self.id, "id", 200)?;
        require(self.id == id, "id", "the ID of the request")?;
        require_id(&self.key, "key", 200)?;
        require(is_positive(self.amount), "amount", "a positive amount")?;
        if self.status == PaymentStatus::Open {
            require_url(self.url.as_deref().unwrap_or_default(), "url", 2048)?;
        }
        require(
            self.refunds.is_empty() || self.status == PaymentStatus::Paid,
            "status",
            "paid, because it has refunds",
        )?;
        require_list(&self.refunds, "refunds", 250, |refund| &refund.id, &|refund| {
            require_id(&refund.id, "id", 200)?;
            refund.key.iter().try_for_each(|key| require_id(key, "key", 200))?;
            let is_valid = is_positive(refund.amount) && refund.amount.currency == self.amount.currency;
            require(is_valid, "amount", "a positive amount in the payment's currency")
        })
    }
}

/// Requires the amount that the shop has asked for.
pub fn require_amount(found: Money, requested: Money) -> Result<(), Violation> {
    require(
        found == requested,
        "amount",
        &format!("{requested} ({} minor units), not {found}", requested.amount),
    )
}
