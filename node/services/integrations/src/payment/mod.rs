//! The interface of a payment provider: its calls, one type for what a payment looks like, and three kinds of
//! failure.
//!
//! The adapter makes each call once. The caller commits the call first, and repeats it with the same key when
//! the outcome is unknown. The provider then returns the first response instead of charging a second time.

mod error;
mod key;
mod observed;
mod requests;
#[cfg(test)]
mod tests;

use futures::future::BoxFuture;
use secrecy::SecretString;
use shop::Timestamp;
use shop::ids::PaymentId;
use shop::payment::Dispute;

pub use self::error::{CallError, codes};
pub use self::key::{IdempotencyKey, Operation};
pub use self::observed::{
    Found, Listed, NextAction, Observed, ObservedDispute, ObservedRefund, ObservedSession, PaymentStatus,
    RefundStatus, Source,
};
pub use self::requests::{
    Authorize, Cancel, Capture, CaptureMode, Confirm, CreateSession, Find, ListSince, Purchase, Refund,
    Retrieve,
};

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

    /// Returns the disputes of a captured payment; none if the shop may not read them.
    fn disputes<'a>(&'a self, _request: &'a Retrieve) -> Call<'a, Vec<Dispute>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Returns the payments that were paid, refunded or disputed since then, as far as a connected provider can list them.
    fn changed_since(&self, _since: Timestamp) -> Call<'_, Vec<Hint>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Returns further payments that were refunded since then, if a connected provider lists those apart. One list then
    /// works while the other is refused.
    fn refunded_since(&self, _since: Timestamp) -> Call<'_, Vec<Hint>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Returns the further calls of a card processor.
    fn cards(&self) -> Option<&dyn PaymentProvider> {
        None
    }
}

/// Names a payment that may have changed at its provider.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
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
