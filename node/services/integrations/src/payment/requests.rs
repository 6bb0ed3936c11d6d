//! The parameters of each call.

use shop::user::Address;
use shop::{Money, Private};

use super::IdempotencyKey;

/// When the provider takes the money.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CaptureMode {
    /// With the authorization.
    Automatic,
    /// Later, by `capture`.
    Manual,
}

/// Charges this card, or reserves the money.
#[derive(Debug, Clone)]
pub struct Authorize {
    pub key: IdempotencyKey,
    pub attempt_id: String,
    pub order_id: String,
    /// Above zero.
    pub amount: Money,
    /// The provider's id of the card, or one of the sandbox's methods.
    pub method: String,
    pub capture: CaptureMode,
    /// When set, one request creates the payment and takes no money, and another one confirms it under this
    /// key. The provider charges a payment at most once, so a failed request cannot charge the card twice.
    pub confirm_key: Option<IdempotencyKey>,
    /// The path at the shop's public address to which the bank sends the shopper back; the address itself when
    /// absent.
    pub return_path: Option<String>,
    /// The order's W3C Trace Context, which the request carries.
    pub traceparent: Option<String>,
}

/// Creates a Checkout Session with one line, so that the provider computes nothing.
#[derive(Debug, Clone)]
pub struct CreateSession {
    pub key: IdempotencyKey,
    pub attempt_id: String,
    pub order_id: String,
    /// Above zero.
    pub amount: Money,
    pub capture: CaptureMode,
    /// The name of the line, such as `Order 1001`.
    pub title: String,
    pub email: Option<Private<String>>,
    /// A language tag. The page is in the browser's language if the provider does not have this one.
    pub language: Option<String>,
    /// Where the shopper goes after paying, and by the link back. It may contain the order's token.
    pub return_url: Private<String>,
    /// Seconds since 1970.
    pub expires_at_s: i64,
    pub purchase: Purchase,
    pub traceparent: Option<String>,
}

/// What a provider may need to know beyond the amount.
#[derive(Debug, Clone, Default)]
pub struct Purchase {
    pub shop_name: String,
    pub order_number: u64,
    /// `None` if nothing is shipped, or if the connection may not see personal data.
    pub shipping_address: Option<Private<Address>>,
}

/// Confirms this payment.
#[derive(Debug, Clone)]
pub struct Confirm {
    pub key: IdempotencyKey,
    pub provider_id: String,
    /// As in `Authorize`.
    pub return_path: Option<String>,
    pub traceparent: Option<String>,
}

/// Captures reserved money.
#[derive(Debug, Clone)]
pub struct Capture {
    pub key: IdempotencyKey,
    pub provider_id: String,
    /// Above zero, in the payment's currency; all reserved money when absent.
    pub amount: Option<Money>,
    pub traceparent: Option<String>,
}

/// Cancels this payment.
#[derive(Debug, Clone)]
pub struct Cancel {
    pub key: IdempotencyKey,
    pub provider_id: String,
    pub traceparent: Option<String>,
}

/// Retrieves one payment or refund.
#[derive(Debug, Clone)]
pub struct Retrieve {
    pub provider_id: String,
    pub traceparent: Option<String>,
}

/// Searches the payments of one attempt. The window bounds the search. It reaches from a minute before the
/// first send to a minute after the last one, because clocks differ.
#[derive(Debug, Clone)]
pub struct Find {
    pub attempt_id: String,
    /// Seconds since 1970, inclusive.
    pub created_from_s: i64,
    /// Seconds since 1970, inclusive.
    pub created_to_s: i64,
    /// This node's time. The provider's clock may differ, and the window counts by the provider's.
    pub now_s: i64,
    pub traceparent: Option<String>,
}

/// Lists what was created since a time.
#[derive(Debug, Clone)]
pub struct ListSince {
    /// Seconds since 1970, inclusive.
    pub created_from_s: i64,
    /// [`Listed::next`](super::Listed::next) of the page before.
    pub after: Option<String>,
}

/// Refunds money.
#[derive(Debug, Clone)]
pub struct Refund {
    pub key: IdempotencyKey,
    /// The provider's id of the payment.
    pub provider_id: String,
    /// Our id of the refund; it comes back in the refund's metadata.
    pub refund_id: String,
    pub attempt_id: String,
    pub order_id: String,
    /// Above zero, in the payment's currency.
    pub amount: Money,
    pub traceparent: Option<String>,
}
