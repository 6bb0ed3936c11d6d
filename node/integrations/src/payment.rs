//! The interface of a payment provider: its calls, one type for what a payment looks like, and three kinds of
//! failure.
//!
//! The adapter makes each call once. The caller commits the call first, and repeats it with the same key when
//! the outcome is unknown. The provider then returns the first response instead of charging a second time.

use std::fmt;
use std::time::Duration;

use futures::future::BoxFuture;
use secrecy::SecretString;
use shop::ids::PaymentId;
use shop::payment::Dispute;
use shop::user::Address;
use shop::{Money, Private, Timestamp};

/// The future of one call. It always ends within the provider's deadline.
pub type Call<'a, T> = BoxFuture<'a, Result<T, CallError>>;

/// A provider on whose own page, the session, the shopper pays. Every method reports what the response proves.
///
/// A connected provider has one id for a session and its payment, and declares [`shop::payment::Rules`]. A look-up of an
/// id that it does not have fails with [`codes::NOT_FOUND`].
pub trait HostedPayments: Send + Sync + 'static {
    /// Creates a session.
    fn create_session<'a>(&'a self, request: &'a CreateSession) -> Call<'a, ObservedSession>;
    /// Returns the session as it is now.
    fn retrieve_session<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedSession>;
    /// Returns the payment as it is now, with its refunds.
    fn retrieve<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Observed>;
    /// Captures approved or reserved money. If it is a part, the provider releases the rest.
    fn capture<'a>(&'a self, request: &'a Capture) -> Call<'a, Observed>;
    /// Refunds captured money.
    fn refund<'a>(&'a self, request: &'a Refund) -> Call<'a, ObservedRefund>;

    /// Returns the attempt's session, or of several the one that has come furthest. A provider that cannot search finds
    /// none. That is safe, because nobody has the URL of a session whose id was never committed.
    fn find_session<'a>(&'a self, _request: &'a Find) -> Call<'a, Option<ObservedSession>> {
        Box::pin(async { Ok(None) })
    }

    /// Expires a session. One that is no longer open, or that cannot be closed, is returned as it is.
    fn expire_session<'a>(&'a self, request: &'a Cancel) -> Call<'a, ObservedSession> {
        let Cancel { provider_id, traceparent, .. } = request.clone();
        Box::pin(async move { self.retrieve_session(&Retrieve { provider_id, traceparent }).await })
    }

    /// Returns the disputes of a connected provider's captured payment.
    fn disputes<'a>(&'a self, _request: &'a Retrieve) -> Call<'a, Vec<Dispute>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Returns the payments that were paid, refunded or disputed since then, as far as a connected provider can list them.
    fn changed_since(&self, _since: Timestamp) -> Call<'_, Vec<Hint>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Returns the further calls of a card processor.
    fn cards(&self) -> Option<&dyn PaymentProvider> {
        None
    }
}

/// Names a payment that may have changed at a connected provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Hint {
    /// Our id. An unknown one causes no call.
    Attempt(PaymentId),
    /// The provider's id, from a source that is known to be the provider. It also finds payments that a restore has lost.
    Reference(String),
}

/// A card processor. It also charges cards without a page, reserves money, and lists all that an account has.
pub trait PaymentProvider: HostedPayments {
    /// Returns the name that orders carry in `payment.provider`.
    fn name(&self) -> &str;
    /// Creates the payment and confirms it: the provider charges the card, or reserves the money when capture
    /// is manual. A refusal by the card's bank is an `Observed` with status `Declined`, not an error.
    fn authorize<'a>(&'a self, request: &'a Authorize) -> Call<'a, Observed>;
    /// Confirms a payment that was created and waits for its confirmation.
    fn confirm<'a>(&'a self, request: &'a Confirm) -> Call<'a, Observed>;
    /// Cancels a payment that was not captured. For a captured one, it fails with `NotDone` and the payment as
    /// it is.
    fn cancel<'a>(&'a self, request: &'a Cancel) -> Call<'a, Observed>;
    /// Returns every payment that carries the attempt's id. It serves attempts whose response, and with it the
    /// provider's id, was lost.
    fn find<'a>(&'a self, request: &'a Find) -> Call<'a, Found>;
    /// Returns a page of the account's payments, newest first, without their refunds.
    fn list_payments<'a>(&'a self, request: &'a ListSince) -> Call<'a, Listed<Observed>>;
    /// Returns a page of the account's refunds, newest first.
    fn list_refunds<'a>(&'a self, request: &'a ListSince) -> Call<'a, Listed<ObservedRefund>>;
    /// Returns a page of the account's disputes, newest first.
    fn list_disputes<'a>(&'a self, request: &'a ListSince) -> Call<'a, Listed<ObservedDispute>>;
    /// Returns the dispute as it is now.
    fn retrieve_dispute<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedDispute>;
    /// Returns the refund as it is now.
    fn retrieve_refund<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedRefund>;
    /// Returns the secret with which the provider's library in the shopper's browser continues this payment.
    /// Only the paying shopper may have it. No command, state or log holds it, so it is fetched each time.
    fn client_secret<'a>(&'a self, request: &'a Retrieve) -> Call<'a, SecretString>;
    /// Returns the key that identifies the shop to that library. It is not secret.
    fn publishable_key(&self) -> Option<&str>;
}

/// The kind of a call. It is part of the idempotency key, so that calls of different kinds never share one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    Authorize,
    Confirm,
    Capture,
    Cancel,
    Refund,
}

impl Operation {
    /// Returns the word that stands in keys and traces.
    pub fn as_str(self) -> &'static str {
        match self {
            Operation::Authorize => "authorize",
            Operation::Confirm => "confirm",
            Operation::Capture => "capture",
            Operation::Cancel => "cancel",
            Operation::Refund => "refund",
        }
    }
}

/// `{attempt}:{operation}:{sequence}`. The key consists only of committed values, so it is the same on every
/// node and after every crash. A new sequence makes a new call to the provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdempotencyKey(String);

impl IdempotencyKey {
    /// Returns the key of the `sequence`-th `operation` on this attempt.
    pub fn new(attempt_id: &str, operation: Operation, sequence: u32) -> Self {
        IdempotencyKey(format!("{attempt_id}:{}:{sequence}", operation.as_str()))
    }

    /// Returns the key of a call that the domain has decided on, with the same text.
    pub fn of(call: &shop::payment::Call) -> Self {
        IdempotencyKey(call.to_string())
    }

    /// Returns the key of a refund whose id so many lost refunds have had. Under their key, it would get their response.
    pub fn of_refund(call: &shop::payment::Call, namesakes: usize) -> Self {
        if namesakes == 0 { Self::of(call) } else { IdempotencyKey(format!("{call}:{namesakes}")) }
    }

    /// Returns the count with which [`IdempotencyKey::of_refund`] has made this key, unless it was 0.
    pub(crate) fn namesakes(&self) -> Option<&str> {
        self.0.split(':').nth(3)
    }

    /// Returns the key of the `time`-th confirmation of the payment that a call created.
    pub fn of_confirmation(call: &shop::payment::Call, time: u16) -> Self {
        IdempotencyKey(format!("{call}:confirm:{time}"))
    }

    /// Returns the key of the `time`-th try to cancel a payment that a failed call left behind.
    pub fn of_leftover(provider_id: &str, time: u16) -> Self {
        IdempotencyKey(format!("{provider_id}:cancel:{time}"))
    }

    /// Returns the key of the tax transaction with this reference, after so many keys have ended in a stored error.
    pub fn of_tax(reference: &str, spent_keys: u32) -> Self {
        IdempotencyKey(format!("{reference}:tax:{spent_keys}"))
    }

    /// Returns the key under which a refused call is repeated with fewer parameters.
    pub(crate) fn of_fallback(&self) -> Self {
        IdempotencyKey(format!("{self}:fallback"))
    }

    /// Returns the text that the provider gets.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for IdempotencyKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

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

/// What a connected provider may need to know beyond the amount.
#[derive(Debug, Clone, Default)]
pub struct Purchase {
    pub shop_name: String,
    pub order_number: u64,
    /// `None` if nothing is shipped, or if the connection may not see personal data.
    pub shipping_address: Option<Private<Address>>,
}

/// A Checkout Session at the provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObservedSession {
    pub session_id: String,
    /// An open session is `RequiresAction` and an expired one `Canceled`, each under the session's id. Otherwise this
    /// is the session's payment: `Processing` while it clears, and `Declined` only if it has failed for good.
    pub payment: Observed,
}

impl From<Observed> for ObservedSession {
    fn from(payment: Observed) -> Self {
        Self { session_id: payment.provider_id.clone(), payment }
    }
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
    /// [`Listed::next`] of the page before.
    pub after: Option<String>,
}

#[derive(Debug, Clone)]
pub struct Listed<T> {
    pub items: Vec<T>,
    /// `None` on the last page.
    pub next: Option<String>,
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

/// A payment at the provider, as one message shows it. Messages arrive twice, late and out of order. Merge them
/// by taking the later state and the larger amounts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Observed {
    /// The provider's id of the payment.
    pub provider_id: String,
    /// Our attempt, from the payment's metadata. `None`: this shop did not create the payment, or its metadata
    /// is gone.
    pub attempt_id: Option<String>,
    /// Our order, from the payment's metadata.
    pub order_id: Option<String>,
    pub status: PaymentStatus,
    /// The amount of the payment.
    pub amount: Money,
    /// Reserved or captured so far, as far as this message proves it, in minor units of the amount's currency.
    pub authorized_minor: i64,
    /// Captured so far, as far as this message proves it.
    pub captured_minor: i64,
    /// Refunded so far, pending refunds included, as far as this message proves it.
    pub refunded_minor: i64,
    /// The refunds that the message shows, newest first.
    pub refunds: Vec<ObservedRefund>,
    /// Whether `refunds` is complete. Webhooks and declined payments do not show all refunds.
    pub refunds_complete: bool,
    /// When the authorization expires, if the message shows it.
    pub capture_before: Option<Timestamp>,
    /// The country in which the card was issued, if the message shows it.
    pub card_country: Option<String>,
    /// Whether the message says that the payment is in the provider's test mode.
    pub is_test: bool,
    /// When the provider created the payment, in seconds since 1970.
    pub created_s: i64,
    pub source: Source,
}

impl Observed {
    /// Returns a payment that is approved or captured in full, if at all. It shows no refunds.
    pub fn new(
        provider_id: String,
        attempt_id: Option<String>,
        status: PaymentStatus,
        amount: Money,
    ) -> Self {
        let captured_minor = if status == PaymentStatus::Captured { amount.amount } else { 0 };
        Self {
            provider_id,
            attempt_id,
            order_id: None,
            authorized_minor: if status == PaymentStatus::Authorized {
                amount.amount
            } else {
                captured_minor
            },
            status,
            amount,
            captured_minor,
            refunded_minor: 0,
            refunds: Vec::new(),
            refunds_complete: false,
            capture_before: None,
            card_country: None,
            is_test: false,
            created_s: 0,
            source: Source::Poll,
        }
    }

    /// Adds all refunds of the payment.
    pub fn with_refunds(self, refunds: Vec<ObservedRefund>) -> Self {
        Self { refunds, refunds_complete: true, ..self }
    }

    /// Returns the refunds, oldest first. Each names this payment and its attempt, even one without metadata.
    pub fn refunds_in_order(&self) -> impl Iterator<Item = ObservedRefund> {
        self.refunds.iter().rev().map(|refund| ObservedRefund {
            provider_id: Some(self.provider_id.clone()),
            attempt_id: self.attempt_id.clone(),
            ..refund.clone()
        })
    }
}

/// The state of a payment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PaymentStatus {
    /// Created but not confirmed: call `confirm`.
    RequiresConfirmation,
    /// Created, and waiting for a card or another method. None was refused.
    RequiresMethod,
    /// The shopper must act first.
    RequiresAction { next_action: NextAction },
    /// The bank has not answered yet.
    Processing,
    /// The money is reserved, or the buyer has approved that the shop captures it.
    Authorized,
    /// The money is captured.
    Captured,
    /// The payment is canceled.
    Canceled,
    /// The bank refused. The provider's code says why, `[a-z0-9_]{1,64}`.
    Declined { code: String },
}

impl PaymentStatus {
    /// Returns whether the payment was never confirmed.
    pub fn is_before_confirmation(&self) -> bool {
        matches!(self, PaymentStatus::RequiresConfirmation | PaymentStatus::RequiresMethod)
    }

    /// Returns whether the payment was never confirmed or is canceled. Such a payment says nothing about the
    /// attempt, which may have others.
    pub fn is_idle(&self) -> bool {
        self.is_before_confirmation() || *self == PaymentStatus::Canceled
    }
}

/// What the shopper must do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NextAction {
    /// Open this page. Its URL is https, or http on this machine.
    Redirect { url: String },
    /// An action that needs the provider's own library in the browser.
    ProviderLibrary,
}

/// The source of an observation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// The response to a call that changes the payment.
    Answer,
    /// The response to a look-up.
    Poll,
    /// A signed webhook.
    Webhook { event_id: String },
}

/// A refund at the provider, as one message shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObservedRefund {
    /// The provider's id of the refund.
    pub provider_refund_id: String,
    /// The provider's id of the payment.
    pub provider_id: Option<String>,
    /// Our refund, from the refund's metadata. `None`: staff made it at the provider.
    pub refund_id: Option<String>,
    /// Our attempt, from the refund's metadata.
    pub attempt_id: Option<String>,
    pub status: RefundStatus,
    /// Whether the refund is pending because the merchant's balance is too low.
    pub lacks_funds: bool,
    pub amount: Money,
    /// When the provider created the refund, in seconds since 1970.
    pub created_s: i64,
    pub source: Source,
}

impl ObservedRefund {
    /// Returns a refund of the payment that the call has named.
    pub fn new(
        provider_refund_id: String,
        refund_id: Option<String>,
        status: RefundStatus,
        amount: Money,
    ) -> Self {
        Self {
            provider_refund_id,
            provider_id: None,
            refund_id,
            attempt_id: None,
            status,
            lacks_funds: false,
            amount,
            created_s: 0,
            source: Source::Poll,
        }
    }
}

/// The state of a refund. A refund that succeeded can still fail days later, when the bank returns the money.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RefundStatus {
    Pending,
    Succeeded,
    /// The provider's reason, `[a-z0-9_]{1,64}`.
    Failed {
        code: String,
    },
}

/// A dispute at the provider, as one message shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObservedDispute {
    /// The provider's id of the payment. A charge that another system made may have none.
    pub provider_id: Option<String>,
    pub dispute: Dispute,
}

/// The result of a search.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// At most ten. More than one means that the attempt was sent under different keys, or that a failed call
    /// left a payment behind.
    pub payments: Vec<Observed>,
    /// Whether the whole window was searched. An empty result that is not complete proves nothing.
    pub complete: bool,
}

/// Why a call brought no result. Each kind says whether the provider may have executed the call.
///
/// The error's text goes to logs, so it leaves `detail` out: the provider may quote what a shopper or this node
/// sent.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The provider did not execute the call, and refuses it again until a person changes something. The
    /// exception is the `code` `connect`: the provider was not reached, and the same call may succeed later.
    #[error("the payment provider rejected the call: {code}")]
    NotDone {
        /// Ours (see `codes`) or the provider's, `[a-z0-9_]{1,64}`.
        code: String,
        detail: String,
        /// The payment as it is, if the refusal shows it. A cancel after the capture does, for example.
        observed: Option<Box<Observed>>,
    },
    /// The provider may have executed the call. Repeat it with the same key, or look the payment up.
    #[error("the outcome at the payment provider is unknown: {code}")]
    Unknown { code: String, detail: String },
    /// The provider did not execute the call, and asks to wait.
    #[error("the payment provider asked to retry later: {code}")]
    RetryLater {
        code: String,
        /// The shortest wait, at most an hour; the caller chooses when absent.
        after: Option<Duration>,
    },
}

impl CallError {
    /// Returns the stable code of this failure.
    pub fn code(&self) -> &str {
        match self {
            CallError::NotDone { code, .. }
            | CallError::Unknown { code, .. }
            | CallError::RetryLater { code, .. } => code,
        }
    }

    /// Returns the provider's message, without keys and addresses, if it has refused the call.
    pub fn refusal(&self) -> Option<&str> {
        match self {
            CallError::NotDone { code, detail, .. }
                if code != codes::CONNECT && code != codes::INVALID_REQUEST =>
            {
                Some(detail.as_str())
            }
            _ => None,
        }
    }

    /// Whether the provider may have done what was asked.
    #[cfg(test)]
    pub fn may_be_done(&self) -> bool {
        matches!(self, CallError::Unknown { .. })
    }

    /// Returns whether the provider repeats this failure for every call under the same key, whether or not it
    /// executed the first one.
    pub fn is_kept(&self) -> bool {
        matches!(self, CallError::Unknown { code, .. } if code == codes::KEPT_ERROR || code == codes::IDEMPOTENCY_MISMATCH)
    }
}

/// The codes of `CallError` that this adapter sets; all others are the provider's.
pub mod codes {
    /// Not done: no connection to the provider (refused, no route, unknown name, TLS).
    pub const CONNECT: &str = "connect";
    /// Not done: the request is invalid (amount, currency, id), and was not sent.
    pub const INVALID_REQUEST: &str = "invalid_request";
    /// Not done: the provider does not accept our API key.
    pub const UNAUTHORIZED: &str = "unauthorized";
    /// Not done: the provider has no object with this id, or has it no longer.
    pub const NOT_FOUND: &str = "resource_missing";
    /// Unknown: no response within the deadline.
    pub const TIMEOUT: &str = "timeout";
    /// Unknown: the connection broke after the request went out.
    pub const CONNECTION_LOST: &str = "connection_lost";
    /// Unknown: the provider answered with a server error.
    pub const PROVIDER_ERROR: &str = "provider_error";
    /// Unknown: the provider answered this key with a server error, and repeats that answer.
    pub const KEPT_ERROR: &str = "kept_error";
    /// Unknown: a call with the same key is still running.
    pub const IN_PROGRESS: &str = "in_progress";
    /// Unknown: the key was used for a different request, which the provider may have executed.
    pub const IDEMPOTENCY_MISMATCH: &str = "idempotency_mismatch";
    /// Unknown: the response does not follow the protocol, or is larger than 256 KiB.
    pub const MALFORMED_ANSWER: &str = "malformed_answer";
    /// Wait: too many requests.
    pub const RATE_LIMITED: &str = "rate_limited";
}

#[cfg(test)]
mod tests {
    use super::{IdempotencyKey, Operation};

    #[test]
    fn the_key_is_made_of_attempt_operation_and_sequence() {
        assert_eq!(IdempotencyKey::new("pay_1", Operation::Capture, 3).as_str(), "pay_1:capture:3");
    }
}
